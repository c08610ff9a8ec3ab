//! `/organizer/performances/{id}/reschedule`: changes the start, after showing the effect on ticket holders.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use marquee_cluster::books::takings::for_each_order;
use marquee_cluster::replica::Failure;
use marquee_formats::forms::TimesForm;
use marquee_formats::forms::series::{local_minute, not_past};
use marquee_http::Problem;
use marquee_http::extract::Id;
use marquee_ledger::order::OrderStatus;
use marquee_ledger::{Order, PerformanceId};
use marquee_services::selling::Showing;
use marquee_state::catalog::checks::Faults;
use marquee_state::catalog::command::Action;
use marquee_state::catalog::entity::Schedule;
use marquee_texts::When;

use super::super::problems::ProblemView;
use super::super::visit::{Frame, Here, Posted, Visit, go_to};
use super::calling_off::takes_place;
use super::filled::Filled;
use super::form::{Field, Fields, FormView, Group, first_part};
use super::rights::Desk;
use super::shown::Crumb;

#[derive(Template)]
#[template(path = "organizer/rescheduling.html")]
struct ReschedulingPage {
    frame: Frame,
    trail: Vec<Crumb>,
    lead: String,
    problem: Option<ProblemView>,
    form: FormView,
    preview: Option<Preview>,
}

/// The effect of the rescheduling, shown before confirmation.
struct Preview {
    before: When,
    after: When,
    doors: Option<When>,
    sale_until: When,
    orders: String,
    tickets: String,
    may_cancel: String,
    at_most: String,
    hall_is_taken: bool,
    /// Hidden fields of the confirmation form.
    schedule: Vec<(&'static str, String)>,
}

/// Totals of the orders affected by a rescheduling.
#[derive(Default)]
struct Affected {
    orders: u64,
    tickets: u64,
    /// Number of orders whose buyers can then cancel for a refund.
    may_cancel: u64,
    /// Total refund if all of them cancel, in minor units of the orders' currency.
    at_most: i64,
}

/// Shows the rescheduling form, or the review step if the query has `review`.
pub(super) async fn ask(visit: Visit, Id(id): Id<PerformanceId>, uri: Uri) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let showing = desk.showing(id)?;
    if !takes_place(&showing) {
        return Ok(go_to(&format!("/organizer/performances/{id}")));
    }
    let mut filled = Filled::with(Fields::asked(&uri));
    desk.say.read_times(&showing.venue.facts.country, &mut filled.fields);
    let mut shown = None;
    if filled.fields.has("review") {
        if let Some(schedule) = read(&desk, &showing, &mut filled) {
            shown = Some(preview(&desk, &showing, &filled.fields, schedule).await?);
        }
    } else {
        let start = local_minute(showing.performance.schedule.starts_at_ms, &showing.zone);
        filled.fields.push("starts_at", start);
    }
    let mut page = page(&desk, &showing, &filled);
    page.preview = shown;
    if filled.faulty.is_empty() { desk.visit.show(&page) } else { desk.refuse(&filled, &page) }
}

/// Applies the reviewed start time.
pub(super) async fn reschedule(
    visit: Visit,
    Id(id): Id<PerformanceId>,
    posted: Posted<Fields>,
) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let showing = desk.showing(id)?;
    let mut filled = Filled::sent(&posted);
    desk.say.read_times(&showing.venue.facts.country, &mut filled.fields);
    let version = filled.version();
    let schedule = read(&desk, &showing, &mut filled);
    let action = schedule.map(|schedule| Action::Reschedule { performance: id, version, schedule });
    match desk.write(&posted, &mut filled, action, first_part).await? {
        Some(_written) => Ok(go_to(&format!("/organizer/performances/{id}?done=rescheduled"))),
        None => desk.refuse(&filled, &page(&desk, &showing, &filled)),
    }
}

fn read(desk: &Desk, showing: &Showing, filled: &mut Filled) -> Option<Schedule> {
    let Filled { fields, faulty, .. } = filled;
    let before = showing.performance.schedule;
    let form = TimesForm {
        starts_at: fields.get("starts_at"),
        doors_at: fields.some("doors_at"),
        on_sale_from: None,
        on_sale_until: fields.some("on_sale_until"),
    };
    let mut faults = Faults::default();
    let schedule = form.moved(before, &showing.zone, &mut faults);
    if let Some(schedule) = schedule {
        not_past("/starts_at", schedule.starts_at_ms, desk.say.now_ms(), &mut faults);
    }
    faulty.take(faults, first_part);
    schedule.filter(|_schedule| faulty.is_empty())
}

async fn preview(
    desk: &Desk,
    showing: &Showing,
    fields: &Fields,
    schedule: Schedule,
) -> Result<Preview, Problem> {
    let say = &desk.say;
    let performance = &showing.performance;
    let (app, id) = (desk.visit.app.clone(), performance.id);
    let read = move || -> Result<Affected, Failure> {
        let mut affected = Affected::default();
        let snapshot = app.replica.snapshot()?;
        for_each_order(&snapshot.ledger()?, id, |order| affected.add(order))?;
        Ok(affected)
    };
    let affected = tokio::task::spawn_blocking(read).await.map_err(|_stopped| Failure::Stopping)??;
    let at = |at_ms: u64| say.when(at_ms, &showing.zone);
    let (from_ms, lasts_ms) = (schedule.starts_at_ms, showing.event.facts.length_ms());
    let hall_is_taken = {
        let catalog = desk.visit.app.replica.catalog_copy().read();
        catalog.in_hall(&showing.hall, Some(performance.id), from_ms, from_ms + lasts_ms).is_some()
    };
    Ok(Preview {
        before: at(performance.schedule.starts_at_ms),
        after: at(schedule.starts_at_ms),
        doors: schedule.doors_at_ms.map(at),
        sale_until: at(schedule.on_sale_until_ms),
        orders: say.number(affected.orders),
        tickets: say.number(affected.tickets),
        may_cancel: say.number(affected.may_cancel),
        at_most: say.money(affected.at_most, performance.sale.currency),
        hall_is_taken,
        schedule: vec![
            ("starts_at", fields.get("starts_at")),
            ("doors_at", fields.get("doors_at")),
            ("on_sale_until", fields.get("on_sale_until")),
            ("version", performance.stamp.version.to_string()),
        ],
    })
}

impl Affected {
    /// Counts an order. After a rescheduling, every buyer can get a full refund for a limited time.
    fn add(&mut self, order: &Order) {
        if order.status != OrderStatus::Booked {
            return;
        }
        let prices: Vec<i64> = order.valid_tickets().map(|(_, ticket)| ticket.place.price).collect();
        self.orders += 1;
        self.tickets += prices.len() as u64;
        let back = prices.iter().sum::<i64>().min(order.refundable()).max(0);
        if back > 0 {
            self.may_cancel += 1;
            self.at_most += back;
        }
    }
}

fn page(desk: &Desk, showing: &Showing, filled: &Filled) -> ReschedulingPage {
    let say = &desk.say;
    let performance = &showing.performance;
    let event = &showing.event;
    let here = format!("/organizer/performances/{}", performance.id);
    let when = say.when(performance.schedule.starts_at_ms, &showing.zone);
    let at = |name: &str, label: String| Field::of("datetime-local", name, label).chars(40);
    let times = vec![
        at("starts_at", say.t("org-starts-at")).required(),
        at("doors_at", say.t("org-doors-at")).hint(say.t("org-moves-along")),
        at("on_sale_until", say.t("org-on-sale-until")).hint(say.t("org-moves-along")),
    ];
    let zone = &showing.venue.facts.time_zone;
    let group = Group::new(say.t("org-when"), times).hint(say.with("org-when-hint", "zone", zone));
    let form = FormView::new(say, format!("{here}/reschedule"), vec![group], filled);
    ReschedulingPage {
        frame: desk.visit.frame(Here::Organize),
        trail: Crumb::to_performance(say, showing, &when),
        lead: format!("{}, {}", event.facts.title, when.text),
        problem: filled.told(),
        form: form.submit(say.t("org-reschedule-see")).back(here),
        preview: None,
    }
}
