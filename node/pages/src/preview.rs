//! `/preview/{id}?key=…`: a preview of a draft event, for anyone with the link.
//!
//! The key is in the query string because query strings are not logged. The path counts as a personal page,
//! so it is neither cached nor indexed.

use axum::response::Response;
use jiff::tz::TimeZone;
use marquee_http::Problem;
use marquee_http::extract::{Id, Page, Query, Storefront};
use marquee_ledger::EventId;
use marquee_state::catalog::Event;
use marquee_state::catalog::copy::CatalogIndex;
use serde::Deserialize;

use super::event::{Excerpt, event_page};
use super::reviewing::Reviewing;
use super::visit::{Visit, go_to};

/// A validated preview link.
pub(super) struct Preview {
    key: String,
    pub(super) banner: String,
}

#[derive(Deserialize)]
pub(super) struct Link {
    #[serde(default)]
    key: String,
}

/// Shows a draft, or redirects to the event once it is published.
pub(super) async fn preview(
    mut visit: Visit,
    front: Storefront,
    Id(id): Id<EventId>,
    Query(Link { key }): Query<Link>,
    page: Page,
) -> Result<Response, Problem> {
    let banner = {
        let catalog = visit.app.replica.catalog_copy().read();
        let event = catalog.event_or_preview(id, &key).ok_or_else(|| Problem::not_found("event"))?;
        if !event.is_draft() {
            return Ok(go_to(&format!("/events/{id}")));
        }
        publication_words(&visit, &catalog, event)
    };
    visit.preview = Some(Preview { key, banner });
    let page = event_page(
        &visit,
        &front,
        id,
        Excerpt { after: page.position()?, ..Excerpt::default() },
        Reviewing::default(),
    )
    .await?;
    visit.show(&page)
}

/// Describes a draft's publication schedule, in the time zone of its first venue.
pub(super) fn publication_words(visit: &Visit, catalog: &CatalogIndex, draft: &Event) -> String {
    let texts = visit.texts();
    let Some(at_ms) = draft.publish_at_ms() else { return texts.t("draft-unscheduled").into_owned() };
    let zone =
        catalog.performances_of(draft.id).next().map_or(TimeZone::UTC, |first| catalog.zone(first.venue));
    texts.with("draft-scheduled", "when", texts.when(at_ms, &zone, visit.app.now_ms()).text)
}

impl Visit {
    /// Returns the preview key, or an empty string outside a preview.
    pub(super) fn preview_key(&self) -> &str {
        self.preview.as_ref().map_or("", |preview| &preview.key)
    }
}
