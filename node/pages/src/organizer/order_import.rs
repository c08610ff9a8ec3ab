//! `/organizer/order-imports`: imports tickets that were sold elsewhere. The page's script calls `/v1/order-imports`.

use askama::Template;
use axum::response::Response;
use marquee_formats::order_file::{FIELD_NAMES, ROWS_MAX, TEXT_BYTES_MAX};
use marquee_http::Problem;
use marquee_ledger::terms::PerformanceStatus;

use super::super::web::visit::{NavItem, PageContext, PageLayout};
use super::access::OrganizerContext;
use super::form::FieldOption;

/// The number of upcoming performances that the form offers. It also has a field for any other one's id.
const OFFERED_PERFORMANCES: usize = 1_000;
/// The texts that the script uses, without their prefix `order-import-`.
const SCRIPT_TEXTS: &str = "no-column recognized new imported checked_in canceled skipped amount errors first-errors \
    apply apply-valid progress interrupted empty undo undo-confirm undone kept touched not-emailed rows choose leave-out \
    as-valid status-hint values-performance values-status values-product values-add_on values-area undecided \
    undecided-hint missing missing-hint over-allowance over-allowance-hint";

#[derive(Template)]
#[template(path = "organizer/order_import.html")]
struct OrderImportPage {
    frame: PageLayout,
    performances: Vec<FieldOption>,
    fields: Vec<FieldOption>,
    script_texts: Vec<FieldOption>,
    limits: String,
    bytes_max: usize,
}

pub(super) async fn show_order_import(page_context: PageContext) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize(page_context)?;
    let localizer = &organizer.localizer;
    let text = |name: &str| FieldOption::new(name.to_owned(), localizer.texts().word("order-import", name));
    let field = |name: &&str| {
        FieldOption::new((*name).to_owned(), localizer.texts().word("order-import-field", name))
    };
    let (rows, size) = (localizer.format_number(ROWS_MAX as u64), (TEXT_BYTES_MAX >> 20).to_string());
    organizer.page_context.render(&OrderImportPage {
        frame: organizer.page_context.layout(NavItem::Organize),
        performances: upcoming_performances(&organizer),
        fields: FIELD_NAMES.iter().map(field).collect(),
        script_texts: SCRIPT_TEXTS.split(' ').map(text).collect(),
        limits: localizer.with2("order-import-limits", "max", &rows, "size", &size),
        bytes_max: TEXT_BYTES_MAX,
    })
}

fn upcoming_performances(organizer: &OrganizerContext) -> Vec<FieldOption> {
    let catalog = organizer.page_context.app.replica.catalog_cache().read();
    let (grant, localizer) = (&organizer.grant, &organizer.localizer);
    catalog
        .unfinished_organization_schedule(grant.organization, localizer.now_ms())
        .filter(|performance| {
            performance.status == PerformanceStatus::Scheduled
                && grant.covers(grant.organization.owner(), Some(performance.id.partition()))
        })
        .filter_map(|performance| {
            let (event, hall) = (catalog.event_or_draft(performance.event)?, catalog.hall(performance.hall)?);
            let start = localizer
                .format_time(performance.schedule.starts_at_ms, &catalog.time_zone(performance.venue));
            let label = format!("{} · {} · {}", start.text, event.facts.title, hall.name);
            Some(FieldOption::new(performance.id.to_string(), label))
        })
        .take(OFFERED_PERFORMANCES)
        .collect()
}
