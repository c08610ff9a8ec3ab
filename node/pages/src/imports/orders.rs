//! `/organizer/order-imports`: imports tickets that were sold elsewhere. The page's script calls `/v1/order-imports`.
//! Other spreadsheet imports use the same page with their own texts and API path.

use askama::Template;
use axum::response::Response;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_services::imports::order_file::{FIELD_NAMES, ROWS_MAX, TEXT_BYTES_MAX};
use marquee_services::problem::Problem;

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::FieldOption;
use crate::back_office::view_models::Breadcrumb;
use crate::site::page_context::{NavItem, PageLayout};

/// The number of upcoming performances that the form offers. It also has a field for any other one's id.
const OFFERED_PERFORMANCES: usize = 1_000;
/// The texts that the script uses, without their prefix `order-import-`.
const SCRIPT_TEXTS: &str = "no-column recognized new imported checked_in canceled skipped amount errors first-errors \
    apply apply-valid progress interrupted empty undo undo-confirm undone kept touched not-emailed rows choose leave-out \
    as-valid status-hint values-performance values-status values-product values-add_on values-area undecided \
    undecided-hint missing missing-hint over-allowance over-allowance-hint values-section values-price values-series \
    values-expiry values-date_order values-visit_value target-per_ticket target-per_row target-never target-day_first \
    target-month_first sample unused unused-hint unused-confirm not-imported example differences card card-unused \
    card-used difference balance-now balance-in-file updated updatable not-updatable not-updatable-hint apply-update \
    erased erased-hint already-imported nothing";

#[derive(Template)]
#[template(path = "imports/order_import.html")]
pub(crate) struct SheetImportPage {
    frame: PageLayout,
    /// The prefix of the page's text keys. A missing text is taken from the order import.
    prefix: &'static str,
    /// The path that receives the file.
    api: String,
    /// Set for the import of orders, which has further choices.
    performances: Option<Vec<FieldOption>>,
    /// The name of the object that receives the rows.
    pub(crate) subject: Option<String>,
    /// The initial value of the `currency` parameter, if the import takes one.
    pub(crate) currency: Option<String>,
    pub(crate) trail: Vec<Breadcrumb>,
    fields: &'static [&'static str],
    limits: String,
    bytes_max: usize,
}

impl SheetImportPage {
    pub(crate) fn new(
        organizer: &OrganizerContext,
        prefix: &'static str,
        api: String,
        fields: &'static [&'static str],
        rows_max: usize,
    ) -> Self {
        let rows = organizer.localizer.format_number(rows_max as u64);
        let size = (TEXT_BYTES_MAX >> 20).to_string();
        Self {
            frame: organizer.layout(NavItem::Organize),
            prefix,
            api,
            performances: None,
            subject: None,
            currency: None,
            trail: Vec::new(),
            fields,
            limits: organizer.localizer.with2(&format!("{prefix}-limits"), "max", &rows, "size", &size),
            bytes_max: TEXT_BYTES_MAX,
        }
    }

    fn text(&self, name: &str) -> String {
        let texts = self.frame.texts();
        texts
            .try_translate(&format!("{}-{}", self.prefix, name.replace('_', "-")))
            .unwrap_or_else(|| texts.word("order-import", name))
    }

    fn field_labels(&self) -> Vec<FieldOption> {
        self.fields.iter().map(|name| FieldOption::new(*name, self.text(&format!("field-{name}")))).collect()
    }

    fn script_texts(&self) -> Vec<FieldOption> {
        SCRIPT_TEXTS.split(' ').map(|name| FieldOption::new(name, self.text(name))).collect()
    }
}

pub(crate) async fn show_order_import(organizer: OrganizerContext) -> Result<Response, Problem> {
    let mut page = SheetImportPage::new(
        &organizer,
        "order-import",
        "/v1/order-imports".to_owned(),
        FIELD_NAMES,
        ROWS_MAX,
    );
    page.performances = Some(upcoming_performances(&organizer));
    organizer.render(&page)
}

fn upcoming_performances(organizer: &OrganizerContext) -> Vec<FieldOption> {
    let catalog = organizer.app.replica.catalog_cache().read();
    let grant = &organizer.grant;
    let localizer = &organizer.localizer;
    catalog
        .unfinished_organization_schedule(grant.organization, localizer.now_ms())
        .filter(|performance| {
            performance.status == PerformanceStatus::Scheduled
                && grant.covers(grant.organization.owner(), Some(performance.id.partition()))
        })
        .filter_map(|performance| {
            let event = catalog.event_or_draft(performance.event)?;
            let hall = catalog.hall(performance.hall)?;
            let start = localizer
                .format_time(performance.schedule.starts_at_ms, &catalog.time_zone(performance.venue));
            let label = format!("{} · {} · {}", start.text, event.facts.title, hall.name);
            Some(FieldOption::new(performance.id.to_string(), label))
        })
        .take(OFFERED_PERFORMANCES)
        .collect()
}
