//! `/preview/{id}?key=…`: a preview of a draft event, for anyone with the link.
//!
//! The key is in the query string because query strings are not logged. The path counts as a personal page,
//! so it is neither cached nor indexed.

use axum::response::Response;
use jiff::tz::TimeZone;
use marquee_http::extract::{CanonicalUrl, Id, Pagination, Query};
use marquee_ledger::EventId;
use marquee_services::problem::Problem;
use marquee_state::catalog::Event;
use marquee_state::catalog::cache::CatalogIndex;
use serde::Deserialize;

use crate::catalog::event::{ShowtimeFilter, build_event_page};
use crate::catalog::reviews::ReviewFormView;
use crate::site::page_context::{PageContext, redirect_to};

/// A validated preview link.
pub(crate) struct DraftPreview {
    key: String,
    pub(crate) banner: String,
}

#[derive(Deserialize)]
pub(crate) struct PreviewKeyQuery {
    #[serde(default)]
    key: String,
    #[serde(default)]
    day: String,
}

/// Shows a draft, or redirects to the event once it is published.
pub(crate) async fn show_draft_preview(
    mut page_context: PageContext,
    front: CanonicalUrl,
    Id(id): Id<EventId>,
    Query(PreviewKeyQuery { key, day }): Query<PreviewKeyQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    let banner = {
        let catalog = page_context.app.replica.catalog_cache().read();
        let event = catalog.event_or_preview(id, &key).ok_or_else(|| Problem::not_found("event"))?;
        if !event.is_draft() {
            return Ok(redirect_to(&format!("/events/{id}")));
        }
        describe_publication(&page_context, &catalog, event)
    };
    page_context.preview = Some(DraftPreview { key, banner });
    let page = build_event_page(
        &page_context,
        &page_context.root_shop(),
        &front,
        id,
        ShowtimeFilter { after: page.decode_cursor()?, day: day.parse().ok(), ..ShowtimeFilter::default() },
        ReviewFormView::default(),
    )
    .await?;
    page_context.render(&page)
}

/// Describes a draft's publication schedule, in the time zone of its first venue.
pub(crate) fn describe_publication(
    page_context: &PageContext,
    catalog: &CatalogIndex,
    draft: &Event,
) -> String {
    let texts = page_context.texts();
    let Some(at_ms) = draft.publish_at_ms() else { return texts.t("draft-unscheduled").into_owned() };
    let zone = catalog
        .performances_of(draft.id)
        .next()
        .map_or(TimeZone::UTC, |first| catalog.time_zone(first.venue));
    texts.with("draft-scheduled", "when", texts.format_time(at_ms, &zone, page_context.app.now_ms()).text)
}

impl PageContext {
    /// Returns the preview key, or an empty string outside a preview.
    pub(crate) fn preview_key(&self) -> &str {
        self.preview.as_ref().map_or("", |preview| &preview.key)
    }
}
