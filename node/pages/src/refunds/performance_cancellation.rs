//! `/organizer/performances/{id}/cancellation`: shows the impact of cancelling a performance, then confirms
//! it.

use askama::Template;
use axum::response::Response;
use marquee_http::extract::Id;
use marquee_ledger::PerformanceId;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_services::catalog::REASON_CHARS_MAX;
use marquee_services::checkout::guest_list;
use marquee_services::orders::queries::orders::UnreachableBuyers;
use marquee_services::problem::Problem;
use marquee_services::reports::figures::SeatStatusCounts;
use marquee_services::sales::PerformanceDetails;
use marquee_state::catalog::command::Action;
use marquee_state::organizations::{Permission, Resource};

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldGroup, FormValues, FormView, first_pointer_segment};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::{Breadcrumb, format_amounts};
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, redirect_to};

#[derive(Template)]
#[template(path = "refunds/staff/calling_off.html")]
struct CancelPerformancePage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    lead: String,
    orders_href: String,
    problem: Option<ProblemView>,
    orders: String,
    tickets: String,
    money: String,
    waiting: String,
    held: String,
    /// The warning that unpaid baskets lose their seats at other performances too.
    unpaid_baskets: Option<String>,
    unreachable: UnreachableBuyers,
    is_anybody_affected: bool,
    form: FormView,
}

/// Shows the affected orders, tickets and amounts.
pub(crate) async fn preview_cancellation(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
) -> Result<Response, Problem> {
    let details = organizer.load_performance(id)?;
    if !is_still_scheduled(&details) {
        return Ok(redirect_to(&format!("/organizer/performances/{id}")));
    }
    let form_state = FormState::from_fields(version_field(&details));
    organizer.render(&build_page(&organizer, &details, &form_state).await?)
}

fn version_field(details: &PerformanceDetails) -> FormValues {
    FormValues::from_pairs([("version", details.performance.stamp.version.to_string())])
}

/// Returns whether a performance is still scheduled. Forms for a cancelled one redirect to its page, which
/// shows the reason.
pub(crate) fn is_still_scheduled(details: &PerformanceDetails) -> bool {
    details.performance.status == PerformanceStatus::Scheduled
}

/// Cancels the performance.
pub(crate) async fn cancel_performance(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let mut form_state = FormState::from_submission(&posted);
    let version = form_state.version();
    let reason = form_state.fields.get("reason");
    let action = Action::CancelPerformance { performance: id, version, reason };
    // Do not check the status first, so that a repeated submission gets the original response.
    let details = organizer.load_performance(id)?;
    let back = format!("/organizer/performances/{id}");
    if let Some(page) = organizer.confirm_package_impact(&posted.form, vec![action.clone()], &back).await? {
        return Ok(page);
    }
    match organizer.submit_action(&posted, &mut form_state, Some(action), first_pointer_segment).await? {
        Some(_written) => Ok(redirect_to(&format!("/organizer/performances/{id}?done=cancelled"))),
        None if !is_still_scheduled(&details) => Ok(redirect_to(&format!("/organizer/performances/{id}"))),
        None => {
            form_state.refresh_after_conflict(version_field(&details));
            organizer.show_rejected_form(&form_state, &build_page(&organizer, &details, &form_state).await?)
        }
    }
}

/// Finds the buyers whom a cancellation cannot notify. Returns none if the member may not view orders.
pub(crate) async fn find_unreachable_buyers(
    organizer: &OrganizerContext,
    id: PerformanceId,
) -> Result<UnreachableBuyers, Problem> {
    if !organizer.is_allowed(Permission::ViewOrders, Resource::Performance(id)) {
        return Ok(UnreachableBuyers::default());
    }
    guest_list::list_without_email(&organizer.context(), id).await
}

async fn build_page(
    organizer: &OrganizerContext,
    details: &PerformanceDetails,
    form_state: &FormState,
) -> Result<CancelPerformancePage, Problem> {
    let localizer = &organizer.localizer;
    let performance = &details.performance;
    let event = &details.event;
    let mut takings = organizer.app.selling.uncached_revenue(performance.id).await?;
    if let Some(refunds) =
        organizer.app.selling.cancellation_refunds(&[performance.id]).await?.get(&performance.id)
    {
        takings.set_refunds(refunds);
    }
    let unreachable = find_unreachable_buyers(organizer, performance.id).await?;
    let counts = organizer
        .app
        .selling
        .ledger_performance(performance.id)?
        .map(|sold| SeatStatusCounts::from_performance(&sold));
    let held = counts.map_or(0, |counts| counts.held);
    let unpaid_baskets = organizer.app.selling.count_unpaid_baskets(performance.id)?;
    let here = format!("/organizer/performances/{}", performance.id);
    let when = localizer.format_time(performance.schedule.starts_at_ms, &details.zone);
    let reason = Field::with_kind("textarea", "reason", localizer.t("org-reason"))
        .with_hint(localizer.t("org-call-off-reason-hint"))
        .with_max_chars(REASON_CHARS_MAX)
        .full_width()
        .required();
    let groups = vec![FieldGroup::new(String::new(), vec![reason])];
    let form = FormView::new(localizer, format!("{here}/cancellation"), groups, form_state);
    Ok(CancelPerformancePage {
        frame: organizer.layout(NavItem::Organize),
        trail: Breadcrumb::performance_trail(localizer, details, &when),
        lead: format!("{}, {}", event.facts.title, when.text),
        orders_href: format!("{here}/orders"),
        problem: form_state.problem_view(),
        orders: localizer.format_number(takings.booked),
        tickets: localizer.format_number(takings.tickets),
        money: format_amounts(localizer, &takings, Some(performance.sale.currency), |sums| sums.at_stake),
        waiting: localizer.format_number(takings.waiting),
        held: localizer.format_number(held.into()),
        unpaid_baskets: (unpaid_baskets > 0)
            .then(|| localizer.count("org-call-off-unpaid-baskets", unpaid_baskets as u64)),
        unreachable,
        is_anybody_affected: takings.booked > 0 || takings.waiting > 0 || held > 0,
        form: form
            .with_hidden_field("version", form_state.fields.get("version"))
            .with_submit_label(localizer.t("org-call-off"))
            .with_cancel_link(here),
    })
}
