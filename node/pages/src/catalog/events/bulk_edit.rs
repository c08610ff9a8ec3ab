//! `/organizer/events/{id}/bulk-edit`: applies one change to many performances of an event. The steps are the
//! form, the preview and the result; hidden fields carry the state from one to the next.

use std::collections::{BTreeMap, BTreeSet};

use askama::Template;
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use futures_util::future::join_all;
use marquee_http::extract::Id;
use marquee_ledger::{EventId, HallId, PerformanceId, RequestKey, VenueId};
use marquee_services::catalog::derive_idempotency_key;
use marquee_services::problem::Problem;
use marquee_services::reports::queries::revenue::RevenueTotals;
use marquee_services::sales::PerformanceDetails;
use marquee_state::catalog::entity::Event;
use marquee_views::catalog::display_text::format_venue_and_hall;

use super::bulk_change::{Change, NotChanged, Reviewed, describe_refunds};
use super::bulk_kinds::{self, ChangeKind};
use super::performance_table::parse_day_start;
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{FieldOption, FormValues, FormView};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::back_office::view_models::{Badge, Breadcrumb};
use crate::catalog::capacity;
use crate::catalog::venues::outdated_maps::is_outdated;
use crate::pricing::terms_editor::bulk::add_price_grid;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm};

/// Maximum number of performances in one edit. Their requests run concurrently, so that an unreachable venue
/// delays the page by only one timeout.
const PERFORMANCES_MAX: usize = 200;
/// The field with the selected performances. Its name is short because it is repeated in a URL.
const SELECTED: &str = "p";

#[derive(Template)]
#[template(path = "catalog/staff/bulk_edit.html")]
struct BulkEditPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    summary: String,
    warning: Option<String>,
    package_warnings: Vec<String>,
    /// The totals that a cancellation refunds.
    refunds: Option<String>,
    rows: Vec<OutcomeRow>,
    /// The form of the first step.
    form: Option<FormView>,
    /// The form that confirms a preview, or retries after a failure.
    confirmation: Option<FormView>,
    is_preview: bool,
    is_destructive: bool,
    event_href: String,
}

/// The planned or actual outcome for one performance.
struct OutcomeRow {
    id: PerformanceId,
    name: String,
    status: Badge,
    lines: Vec<String>,
}

/// The selected performances.
struct Selection {
    /// Those that the caller may edit, in start order.
    editable: Vec<PerformanceDetails>,
    /// Those that were deleted, belong to another event, or may not be edited by the caller.
    unavailable: Vec<PerformanceId>,
}

impl Selection {
    /// Returns `None` if there are no performances, or too many.
    fn load(organizer: &OrganizerContext, event: EventId, fields: &FormValues) -> Option<Self> {
        let ids: BTreeSet<PerformanceId> =
            fields.get_all(SELECTED).iter().filter_map(|id| id.parse().ok()).collect();
        if ids.is_empty() || ids.len() > PERFORMANCES_MAX {
            return None;
        }
        let mut editable = Vec::new();
        let mut unavailable = Vec::new();
        for id in ids {
            match organizer.load_performance(id) {
                Ok(details) if details.event.id == event => editable.push(details),
                Ok(_) | Err(_) => unavailable.push(id),
            }
        }
        editable.sort_by_key(|details| details.performance.schedule.starts_at_ms);
        Some(Self { editable, unavailable })
    }

    fn unavailable_rows(&self, localizer: &Localizer) -> Vec<OutcomeRow> {
        let row = |id: &PerformanceId| OutcomeRow {
            id: *id,
            name: id.to_string(),
            status: skipped_badge(localizer),
            lines: vec![localizer.t("bulk-skip-unavailable")],
        };
        self.unavailable.iter().map(row).collect()
    }
}

/// Shows the form for the performances and the kind of change that were chosen on the event's page.
pub(crate) async fn show_form(
    organizer: OrganizerContext,
    Id(id): Id<EventId>,
    uri: Uri,
) -> Result<Response, Problem> {
    let event = organizer.load_event(id)?;
    let mut fields = FormValues::from_query(&uri);
    if capacity::bulk::is_requested(&fields) {
        return capacity::bulk::show_form(&organizer, &event, fields);
    }
    let mut page = BulkEditPage::new(&organizer, &event, &fields);
    if fields.contains("upcoming") {
        let upcoming = upcoming_ids(&organizer, id, &fields);
        if upcoming.len() > PERFORMANCES_MAX {
            page.warning =
                Some(organizer.localizer.with("bulk-first-only", "most", &PERFORMANCES_MAX.to_string()));
        }
        fields.remove_matching(|name| name == SELECTED);
        upcoming.iter().take(PERFORMANCES_MAX).for_each(|id| fields.push(SELECTED, id.to_string()));
    }
    let Some(selection) = Selection::load(&organizer, id, &fields) else {
        return page.reject_selection(&organizer);
    };
    fields.remove_matching(|name| ![SELECTED, "change", "source", "rule"].contains(&name));
    if ChangeKind::from_fields(&fields) == ChangeKind::Prices {
        add_price_grid(&organizer.localizer, &selection.editable, &mut fields);
    }
    page.add_form(&organizer, id, &selection, &FormState::from_fields(fields));
    organizer.render(&page)
}

/// Previews the change, applies it (button `confirm`), or returns to the form (button `edit`).
pub(crate) async fn submit_form(
    organizer: OrganizerContext,
    Id(id): Id<EventId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let event = organizer.load_event(id)?;
    if capacity::bulk::is_requested(&posted.form) {
        return capacity::bulk::submit_form(&organizer, &event, &posted).await;
    }
    let mut form_state = FormState::from_submission(&posted);
    let mut page = BulkEditPage::new(&organizer, &event, &form_state.fields);
    let Some(selection) = Selection::load(&organizer, id, &form_state.fields) else {
        return page.reject_selection(&organizer);
    };
    if form_state.fields.contains("edit") {
        page.add_form(&organizer, id, &selection, &form_state);
        return organizer.render(&page);
    }
    let Some(change) = bulk_kinds::parse_change(&organizer, &selection.editable, &mut form_state).await?
    else {
        page.add_form(&organizer, id, &selection, &form_state);
        return organizer.show_rejected_form(&form_state, &page);
    };
    if form_state.fields.contains("confirm") {
        page.apply(&organizer, &selection, &change, &form_state.fields, posted.content_idempotency_key())
            .await;
    } else {
        page.preview(&organizer, &selection, &change, &form_state.fields).await?;
    }
    page.rows.extend(selection.unavailable_rows(&organizer.localizer));
    organizer.render(&page)
}

/// Returns the performances that start after now, up to one more than the maximum. The optional fields of `filter` are
/// the first day (`from`), the `venue`, and a hall whose latest seat map they do not have (`outdated_in`).
fn upcoming_ids(organizer: &OrganizerContext, event: EventId, filter: &FormValues) -> Vec<PerformanceId> {
    let day = filter.get("from");
    let venue: Option<VenueId> = filter.get("venue").parse().ok();
    let outdated_in: Option<HallId> = filter.get("outdated_in").parse().ok();
    let catalog = organizer.app.replica.catalog_cache().read();
    let from_ms =
        parse_day_start(&catalog, event, &day).ok().flatten().unwrap_or(0).max(organizer.localizer.now_ms());
    let is_at_venue = |found: VenueId| venue.is_none_or(|venue| venue == found);
    catalog
        .upcoming_for_event(event, from_ms)
        .filter(|found| is_at_venue(found.venue))
        .filter(|found| outdated_in.is_none_or(|hall| found.hall == hall && is_outdated(&catalog, found)))
        .take(PERFORMANCES_MAX + 1)
        .map(|found| found.id)
        .collect()
}

/// Lists the performances to copy from: the selected ones, then other upcoming ones and the `chosen` one.
fn source_options(
    organizer: &OrganizerContext,
    event: EventId,
    selection: &Selection,
    chosen: Option<PerformanceId>,
) -> Vec<FieldOption> {
    let upcoming = upcoming_ids(organizer, event, &FormValues::default())
        .into_iter()
        .chain(chosen)
        .filter_map(|id| organizer.load_performance(id).ok());
    let mut seen = BTreeSet::new();
    let all = selection.editable.iter().cloned().chain(upcoming);
    all.filter(|details| seen.insert(details.performance.id))
        .map(|details| {
            FieldOption::new(
                details.performance.id.to_string(),
                performance_name(&organizer.localizer, &details),
            )
        })
        .collect()
}

fn performance_name(localizer: &Localizer, details: &PerformanceDetails) -> String {
    let when = localizer.format_time(details.performance.schedule.starts_at_ms, &details.zone);
    format!(
        "{} · {}",
        when.without_zone(),
        format_venue_and_hall(&details.venue.facts.name, &details.hall.name)
    )
}

fn skipped_badge(localizer: &Localizer) -> Badge {
    Badge { key: "skipped", name: localizer.t("bulk-skipped"), kind: "warn" }
}

impl OutcomeRow {
    fn new(localizer: &Localizer, details: &PerformanceDetails, status: Badge, lines: Vec<String>) -> Self {
        Self { id: details.performance.id, name: performance_name(localizer, details), status, lines }
    }

    fn not_changed(localizer: &Localizer, details: &PerformanceDetails, reason: NotChanged) -> Self {
        match reason {
            NotChanged::Skipped(line) => Self::new(localizer, details, skipped_badge(localizer), vec![line]),
            NotChanged::Failed(problem) => {
                let text = ProblemView::new(&problem).translate(localizer.texts());
                let status = if problem.status().is_server_error() {
                    Badge { key: "unknown", name: localizer.t("bulk-unknown"), kind: "bad" }
                } else {
                    Badge { key: "failed", name: localizer.t("bulk-failed"), kind: "bad" }
                };
                Self::new(localizer, details, status, vec![text.title, text.words])
            }
        }
    }
}

impl BulkEditPage {
    fn new(organizer: &OrganizerContext, event: &Event, fields: &FormValues) -> Self {
        let localizer = &organizer.localizer;
        let kind = ChangeKind::from_fields(fields);
        let event_href = format!("/organizer/events/{}", event.id);
        Self {
            frame: organizer.layout(NavItem::Organize),
            trail: vec![
                Breadcrumb::dashboard(localizer),
                Breadcrumb::new(event_href.clone(), event.facts.title.clone()),
            ],
            heading: kind.label(localizer),
            problem: None,
            summary: event.facts.title.clone(),
            warning: None,
            package_warnings: Vec::new(),
            refunds: None,
            rows: Vec::new(),
            form: None,
            confirmation: None,
            is_preview: false,
            is_destructive: kind == ChangeKind::Cancel,
            event_href,
        }
    }

    fn reject_selection(mut self, organizer: &OrganizerContext) -> Result<Response, Problem> {
        self.warning =
            Some(organizer.localizer.with("bulk-select-some", "most", &PERFORMANCES_MAX.to_string()));
        organizer.render_with_status(StatusCode::UNPROCESSABLE_ENTITY, &self)
    }

    fn action(&self) -> String {
        format!("{}/bulk-edit", self.event_href)
    }

    fn add_form(
        &mut self,
        organizer: &OrganizerContext,
        event: EventId,
        selection: &Selection,
        form_state: &FormState,
    ) {
        let localizer = &organizer.localizer;
        let sources =
            source_options(organizer, event, selection, form_state.fields.get("source").parse().ok());
        let group = bulk_kinds::field_group(organizer, &selection.editable, sources, &form_state.fields);
        let mut form = FormView::new(localizer, self.action(), vec![group], form_state);
        for (name, value) in form_state.fields.iter() {
            if [SELECTED, "change", "currency", "category", "concession"].contains(&name) {
                form = form.with_hidden_field(name, value);
            }
        }
        self.summary = localizer.count("bulk-selected", selection.editable.len() as u64);
        self.form = Some(
            form.with_submit_label(localizer.t("bulk-preview")).with_cancel_link(self.event_href.clone()),
        );
    }

    /// Builds a form that submits `fields` again, in the same order.
    fn repeat_fields(&self, localizer: &Localizer, fields: &FormValues) -> FormView {
        let mut form = FormView::new(localizer, self.action(), Vec::new(), &FormState::default());
        for (name, value) in fields.iter().filter(|(name, _)| !["csrf", "request", "confirm"].contains(name))
        {
            form = form.with_hidden_field(name, value);
        }
        form
    }

    async fn preview(
        &mut self,
        organizer: &OrganizerContext,
        selection: &Selection,
        change: &Change,
        fields: &FormValues,
    ) -> Result<(), Problem> {
        let localizer = &organizer.localizer;
        let plans = change.plan_all(organizer, &selection.editable).await?;
        let mut form = self.repeat_fields(localizer, fields);
        let mut count = 0_u64;
        let mut revenue = RevenueTotals::default();
        let mut currency = None;
        let mut actions = Vec::new();
        for (details, plan) in selection.editable.iter().zip(plans) {
            self.rows.push(match plan {
                Ok(plan) => {
                    count += 1;
                    actions.extend(change.action_for_packages(organizer, details));
                    revenue.merge(&plan.revenue);
                    currency = Some(details.performance.sale.currency);
                    form = form.with_hidden_field("reviewed", plan.reviewed.to_token());
                    let status = Badge { key: "planned", name: localizer.t("bulk-planned"), kind: "good" };
                    OutcomeRow::new(localizer, details, status, plan.lines)
                }
                Err(reason) => OutcomeRow::not_changed(localizer, details, reason),
            });
        }
        self.summary = localizer.count("bulk-will-change", count);
        if self.is_destructive && count > 0 {
            self.refunds = Some(describe_refunds(localizer, &revenue, currency));
            self.warning = Some(localizer.t("org-call-off-words"));
        }
        self.package_warnings = organizer.writer.package_warnings(localizer.texts(), actions).await;
        self.is_preview = true;
        // Without a label, the template omits the confirm button.
        let label = if count == 0 { String::new() } else { self.heading.clone() };
        self.confirmation = Some(form.with_submit_label(label));
        Ok(())
    }

    async fn apply(
        &mut self,
        organizer: &OrganizerContext,
        selection: &Selection,
        change: &Change,
        fields: &FormValues,
        key: Option<RequestKey>,
    ) {
        let localizer = &organizer.localizer;
        // A key depends on the token's position, which is the same in every repetition of the form.
        let mut tokens = BTreeMap::new();
        for (nth, token) in (0_u64..).zip(fields.get_all("reviewed")) {
            if let Some(reviewed) = Reviewed::from_token(&token) {
                tokens.insert(reviewed.id, (reviewed, key.map(|key| derive_idempotency_key(key, nth))));
            }
        }
        let mut requests = Vec::new();
        for details in &selection.editable {
            let token = tokens.get(&details.performance.id);
            requests.push(async move {
                match token {
                    Some((reviewed, key)) => change.apply(organizer, details, reviewed, *key).await,
                    None => Err(NotChanged::Skipped(localizer.t("bulk-skip-preview"))),
                }
            });
        }
        let results = join_all(requests).await;
        self.summary =
            localizer.count("bulk-changed", results.iter().filter(|result| result.is_ok()).count() as u64);
        for (details, result) in selection.editable.iter().zip(results) {
            self.rows.push(match result {
                Ok(()) => {
                    let status = Badge { key: "done", name: localizer.t("bulk-done"), kind: "good" };
                    OutcomeRow::new(localizer, details, status, Vec::new())
                }
                Err(reason) => OutcomeRow::not_changed(localizer, details, reason),
            });
        }
        if self.rows.iter().any(|row| row.status.key == "unknown") {
            self.warning = Some(localizer.t("bulk-unknown-words"));
            let retry = self.repeat_fields(localizer, fields).with_submit_label(localizer.t("bulk-retry"));
            self.confirmation = Some(FormView { request: fields.get("request"), ..retry });
        }
    }
}
