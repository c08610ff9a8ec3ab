//! `/organizer/performances/{id}/cancellation`: shows the impact of cancelling a performance, then confirms
//! it.

use askama::Template;
use axum::response::Response;
use marquee_http::Problem;
use marquee_http::extract::Id;
use marquee_ledger::PerformanceId;
use marquee_ledger::terms::PerformanceStatus;
use marquee_services::catalog::REASON_CHARS_MAX;
use marquee_services::selling::Showing;
use marquee_services::selling::books::asking::PlaceCounts;
use marquee_state::catalog::command::Action;

use super::super::visit::{Frame, Here, Posted, Visit, go_to};
use super::filled::Filled;
use super::form::{Field, Fields, FormView, Group, first_part};
use super::rights::Desk;
use super::shown::{Crumb, amounts};
use crate::problems::ProblemView;

#[derive(Template)]
#[template(path = "organizer/calling_off.html")]
struct CallingOffPage {
    frame: Frame,
    trail: Vec<Crumb>,
    lead: String,
    orders_href: String,
    problem: Option<ProblemView>,
    orders: String,
    tickets: String,
    money: String,
    waiting: String,
    held: String,
    is_anybody_affected: bool,
    form: FormView,
}

/// Shows the affected orders, tickets and amounts.
pub(super) async fn preview(visit: Visit, Id(id): Id<PerformanceId>) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let showing = desk.showing(id)?;
    if !takes_place(&showing) {
        return Ok(go_to(&format!("/organizer/performances/{id}")));
    }
    let filled = Filled::with(version_of(&showing));
    desk.visit.show(&page(&desk, &showing, &filled).await?)
}

fn version_of(showing: &Showing) -> Fields {
    Fields::of([("version", showing.performance.stamp.version.to_string())])
}

/// Returns whether a performance is still scheduled. Forms for a cancelled one redirect to its page, which
/// shows the reason.
pub(super) fn takes_place(showing: &Showing) -> bool {
    showing.performance.status == PerformanceStatus::Scheduled
}

/// Cancels the performance.
pub(super) async fn call_off(
    visit: Visit,
    Id(id): Id<PerformanceId>,
    posted: Posted<Fields>,
) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let mut filled = Filled::sent(&posted);
    let (version, reason) = (filled.version(), filled.fields.get("reason"));
    let action = Action::CancelPerformance { performance: id, version, reason };
    // Do not check the status first, so that a repeated submission gets the original response.
    let showing = desk.showing(id)?;
    match desk.write(&posted, &mut filled, Some(action), first_part).await? {
        Some(_written) => Ok(go_to(&format!("/organizer/performances/{id}?done=cancelled"))),
        None if !takes_place(&showing) => Ok(go_to(&format!("/organizer/performances/{id}"))),
        None => {
            filled.catch_up(version_of(&showing));
            desk.refuse(&filled, &page(&desk, &showing, &filled).await?)
        }
    }
}

async fn page(desk: &Desk, showing: &Showing, filled: &Filled) -> Result<CallingOffPage, Problem> {
    let say = &desk.say;
    let performance = &showing.performance;
    let event = &showing.event;
    let takings = desk.visit.app.selling.takings_now(performance.id).await?;
    let counts = desk.visit.app.selling.sold(performance.id)?.map(|sold| PlaceCounts::of(&sold));
    let held = counts.map_or(0, |counts| counts.held);
    let here = format!("/organizer/performances/{}", performance.id);
    let when = say.when(performance.schedule.starts_at_ms, &showing.zone);
    let reason = Field::of("textarea", "reason", say.t("org-reason"))
        .hint(say.t("org-call-off-reason-hint"))
        .chars(REASON_CHARS_MAX)
        .wide()
        .required();
    let groups = vec![Group::new(String::new(), vec![reason])];
    let form = FormView::new(say, format!("{here}/cancellation"), groups, filled);
    Ok(CallingOffPage {
        frame: desk.visit.frame(Here::Organize),
        trail: Crumb::to_performance(say, showing, &when),
        lead: format!("{}, {}", event.facts.title, when.text),
        orders_href: format!("{here}/orders"),
        problem: filled.told(),
        orders: say.number(takings.booked),
        tickets: say.number(takings.tickets),
        money: amounts(say, &takings, Some(performance.sale.currency), |sums| sums.at_stake),
        waiting: say.number(takings.waiting),
        held: say.number(held.into()),
        is_anybody_affected: takings.booked > 0 || takings.waiting > 0 || held > 0,
        form: form.hide("version", filled.fields.get("version")).submit(say.t("org-call-off")).back(here),
    })
}
