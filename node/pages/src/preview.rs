//! `/preview/{id}?key=…`: a draft's page as it will be, for whoever has its link.
//!
//! The key stands in the query, which is not logged. The address is among the personal ones, which are neither cached nor indexed.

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

/// A preview link that was found good.
pub(super) struct Preview {
    key: String,
    pub(super) banner: String,
}

#[derive(Deserialize)]
pub(super) struct Link {
    #[serde(default)]
    key: String,
}

/// Shows a draft; once that is published, its link leads to the event.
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

/// Whether and when a draft is published, by the clock of its first venue.
pub(super) fn publication_words(visit: &Visit, catalog: &CatalogIndex, draft: &Event) -> String {
    let texts = visit.texts();
    let Some(at_ms) = draft.publish_at_ms() else { return texts.t("draft-unscheduled").into_owned() };
    let zone =
        catalog.performances_of(draft.id).next().map_or(TimeZone::UTC, |first| catalog.zone(first.venue));
    texts.with("draft-scheduled", "when", texts.when(at_ms, &zone, visit.app.now_ms()).text)
}

impl Visit {
    /// Empty outside of a preview.
    pub(super) fn preview_key(&self) -> &str {
        self.preview.as_ref().map_or("", |preview| &preview.key)
    }
}
