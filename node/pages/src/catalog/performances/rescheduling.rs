//! `/organizer/performances/{id}/reschedule`: changes the start, after showing the effect on ticket holders.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use marquee_formats::forms::TimesForm;
use marquee_formats::forms::recurrence::format_local_minute;
use marquee_http::extract::Id;
use marquee_ledger::PerformanceId;
use marquee_services::catalog::rescheduling_impact::ReschedulingImpact;
use marquee_services::catalog::strict_times;
use marquee_services::door::{scan_reset, scanning};
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_state::catalog::command::Action;
use marquee_state::catalog::entity::{Performance, Schedule};
use marquee_state::catalog::program_day;
use marquee_state::catalog::terms::TermsRequest;
use marquee_state::catalog::validation::FieldFaults;
use marquee_texts::FormattedTime;

use super::calendar::describe_terms;
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldGroup, FormValues, FormView, first_pointer_segment};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::door::earlier_scans::EarlierScans;
use crate::refunds::performance_cancellation::is_still_scheduled;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, redirect_to};

#[derive(Template)]
#[template(path = "catalog/staff/rescheduling.html")]
struct ReschedulingPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    lead: String,
    problem: Option<ProblemView>,
    form: FormView,
    calendar: Option<String>,
    preview: Option<ReschedulePreview>,
}

/// The effect of the rescheduling, shown before confirmation.
struct ReschedulePreview {
    before: FormattedTime,
    after: FormattedTime,
    doors: Option<FormattedTime>,
    sale_until: FormattedTime,
    orders: String,
    tickets: String,
    may_cancel: String,
    at_most: String,
    hall_is_taken: bool,
    new_terms: Option<String>,
    scans: Option<EarlierScans>,
    /// Whether the program day changes. The guests have then gone home, so their scans are undone by default.
    is_other_day: bool,
    /// Replaces `at_most` if the scans are undone.
    at_most_without_scans: String,
    /// Hidden fields of the confirmation form.
    schedule: Vec<(&'static str, String)>,
}

/// Shows the rescheduling form, or the review step if the query has `review`.
pub(crate) async fn show_reschedule_form(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
    uri: Uri,
) -> Result<Response, Problem> {
    let details = organizer.load_performance(id)?;
    if !is_still_scheduled(&details) {
        return Ok(redirect_to(&format!("/organizer/performances/{id}")));
    }
    let mut form_state = FormState::from_fields(FormValues::from_query(&uri));
    organizer.localizer.normalize_time_fields(&details.venue.facts.country, &mut form_state.fields);
    let mut shown = None;
    if form_state.fields.contains("review") {
        if let Some(schedule) = parse_new_schedule(&organizer, &details, &mut form_state) {
            shown = Some(build_preview(&organizer, &details, &form_state.fields, schedule).await?);
        }
    } else {
        let start = format_local_minute(details.performance.schedule.starts_at_ms, &details.zone);
        form_state.fields.push("starts_at", start);
    }
    let mut page = build_page(&organizer, &details, &form_state);
    page.preview = shown;
    if form_state.errors.is_empty() {
        organizer.render(&page)
    } else {
        organizer.show_rejected_form(&form_state, &page)
    }
}

/// Applies the reviewed start time, and undoes the reviewed scans if the form asks for that.
pub(crate) async fn reschedule_performance(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let details = organizer.load_performance(id)?;
    let mut form_state = FormState::from_submission(&posted);
    organizer.localizer.normalize_time_fields(&details.venue.facts.country, &mut form_state.fields);
    let version = form_state.version();
    let schedule = parse_new_schedule(&organizer, &details, &mut form_state);
    let action = schedule.map(|schedule| Action::Reschedule { performance: id, version, schedule });
    let context = organizer.context();
    let undo_before_ms: Option<u64> = form_state.fields.parse_number("undo_scans", &mut form_state.errors);
    if undo_before_ms.is_some() && !scanning::may_undo_any_scan(&context, id.office()) {
        return Err(Problem::forbidden("only the venue's organization can undo scans"));
    }
    let back = format!("/organizer/performances/{id}");
    if let Some(page) =
        organizer.confirm_package_impact(&posted.form, action.iter().cloned().collect(), &back).await?
    {
        return Ok(page);
    }
    if organizer.submit_action(&posted, &mut form_state, action, first_pointer_segment).await?.is_none() {
        return organizer.show_rejected_form(&form_state, &build_page(&organizer, &details, &form_state));
    }
    // A rejected rescheduling must keep the scans. If this step fails, the performance's page offers it again.
    if undo_before_ms.is_some() {
        scan_reset::undo_scans_before(&context, id, undo_before_ms).await?;
    }
    Ok(redirect_to(&match calendar_url(&form_state.fields) {
        Some(calendar) => format!("{calendar}&done=move"),
        None => format!("/organizer/performances/{id}?done=rescheduled"),
    }))
}

/// Returns the planner's week to return to, if the move began there.
fn calendar_url(fields: &FormValues) -> Option<String> {
    fields.get_non_empty("calendar").filter(|url| {
        url.starts_with("/organizer/calendar?") && url.bytes().all(|byte| byte.is_ascii_graphic())
    })
}

/// Describes the terms at a new start, if another price list applies then.
fn describe_new_terms(
    organizer: &OrganizerContext,
    performance: &Performance,
    starts_at_ms: u64,
) -> Option<String> {
    let request = TermsRequest::for_performance(&organizer.app.replica.catalog_cache().read(), performance)?;
    let before = organizer.writer.resolve_terms(&request);
    let after = organizer.writer.resolve_terms(&request.at(starts_at_ms));
    (after.price_list != before.price_list).then(|| describe_terms(&organizer.localizer, &after))
}

fn parse_new_schedule(
    organizer: &OrganizerContext,
    details: &PerformanceDetails,
    form_state: &mut FormState,
) -> Option<Schedule> {
    let FormState { fields, errors, .. } = form_state;
    let before = details.performance.schedule;
    let form = TimesForm {
        starts_at: fields.get("starts_at"),
        doors_at: fields.get_non_empty("doors_at"),
        on_sale_from: None,
        on_sale_until: fields.get_non_empty("on_sale_until"),
    };
    let mut faults = FieldFaults::default();
    let schedule = form.reschedule(before, &details.zone, &mut faults);
    if let Some(schedule) = schedule {
        strict_times::check(&schedule, None, organizer.localizer.now_ms(), &mut faults);
    }
    // A form with an older version may be a repetition, which must succeed like the first submission.
    let is_current =
        fields.contains("review") || fields.get("version") == details.performance.stamp.version.to_string();
    let times = |schedule: Schedule| (schedule.starts_at_ms, schedule.doors_at_ms, schedule.on_sale_until_ms);
    if is_current && schedule.map(times) == Some(times(before)) {
        faults.add("/starts_at", "must differ from the current time");
    }
    errors.add_faults(faults, first_pointer_segment);
    schedule.filter(|_schedule| errors.is_empty())
}

async fn build_preview(
    organizer: &OrganizerContext,
    details: &PerformanceDetails,
    fields: &FormValues,
    schedule: Schedule,
) -> Result<ReschedulePreview, Problem> {
    let localizer = &organizer.localizer;
    let performance = &details.performance;
    let id = performance.id;
    let ReschedulingImpact { affected, without_scans } =
        organizer.app.selling.rescheduling_impact(id).await?;
    let scans = EarlierScans::load(organizer, id, organizer.app.replica.now_ms() + 1).await?;
    let at = |at_ms: u64| localizer.format_time(at_ms, &details.zone);
    let from_ms = schedule.starts_at_ms;
    let lasts_ms = details.event.facts.length_ms();
    let hall_is_taken = {
        let catalog = organizer.app.replica.catalog_cache().read();
        catalog.find_hall_conflict(&details.hall, Some(performance.id), from_ms, from_ms + lasts_ms).is_some()
    };
    Ok(ReschedulePreview {
        before: at(performance.schedule.starts_at_ms),
        after: at(schedule.starts_at_ms),
        doors: schedule.doors_at_ms.map(at),
        sale_until: at(schedule.on_sale_until_ms),
        orders: localizer.format_number(affected.orders),
        tickets: localizer.format_number(affected.tickets),
        may_cancel: localizer.format_number(affected.may_cancel),
        at_most: localizer.format_money(affected.at_most, performance.sale.currency),
        hall_is_taken,
        scans,
        is_other_day: program_day::at(&details.zone, from_ms)
            != program_day::at(&details.zone, performance.schedule.starts_at_ms),
        at_most_without_scans: localizer.format_money(without_scans.at_most, performance.sale.currency),
        new_terms: describe_new_terms(organizer, performance, from_ms),
        schedule: vec![
            ("starts_at", fields.get("starts_at")),
            ("doors_at", fields.get("doors_at")),
            ("on_sale_until", fields.get("on_sale_until")),
            ("version", performance.stamp.version.to_string()),
        ],
    })
}

fn build_page(
    organizer: &OrganizerContext,
    details: &PerformanceDetails,
    form_state: &FormState,
) -> ReschedulingPage {
    let localizer = &organizer.localizer;
    let performance = &details.performance;
    let event = &details.event;
    let here = format!("/organizer/performances/{}", performance.id);
    let when = localizer.format_time(performance.schedule.starts_at_ms, &details.zone);
    let at = |name: &str, label: String| Field::with_kind("datetime-local", name, label).with_max_chars(40);
    let times = vec![
        at("starts_at", localizer.t("org-starts-at")).required(),
        at("doors_at", localizer.t("org-doors-at")).with_hint(localizer.t("org-moves-along")),
        at("on_sale_until", localizer.t("org-on-sale-until")).with_hint(localizer.t("org-moves-along")),
    ];
    let zone = &details.venue.facts.time_zone;
    let group = FieldGroup::new(localizer.t("org-when"), times).with_hint(localizer.with(
        "org-when-hint",
        "zone",
        zone,
    ));
    let form = FormView::new(localizer, format!("{here}/reschedule"), vec![group], form_state);
    ReschedulingPage {
        frame: organizer.layout(NavItem::Organize),
        trail: Breadcrumb::performance_trail(localizer, details, &when),
        lead: format!("{}, {}", event.facts.title, when.text),
        problem: form_state.problem_view(),
        form: form
            .with_submit_label(localizer.t("org-reschedule-see"))
            .with_cancel_link(calendar_url(&form_state.fields).unwrap_or(here)),
        calendar: calendar_url(&form_state.fields),
        preview: None,
    }
}
