//! The performances and events that the exchange form offers.

use std::collections::BTreeMap;
use std::sync::Arc;

use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{EventId, Order, PerformanceId};
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::problem::Problem;
use marquee_services::sales::{PerformanceDetails, SalesService};
use marquee_state::catalog::entity::Performance;
use marquee_state::organizations::{Capability, Resource};
use marquee_views::catalog::display_text::distinct_hall_name;
use marquee_views::catalog::start_text::format_start;

use super::buyer_exchange::{ChoiceView, ExchangeChoices, ExchangeFlow};
use crate::catalog::day_picker::{DayPicker, PLAIN_LIST_MAX, Run};
use crate::catalog::event::showtimes::listed_day;
use crate::catalog::sale_state::sold_out_label;

impl ExchangeFlow<'_> {
    /// Returns whether to offer a performance. The use case and the ledger enforce these conditions, except for
    /// the dates that a pass includes.
    pub(super) fn is_target(&self, other: &Performance) -> bool {
        let app = &self.page_context.app;
        let now_ms = app.now_ms();
        let is_open = match self.by {
            Some(_staff) => now_ms < other.schedule.ticket_expiry_ms(),
            None => (other.schedule.on_sale_from_ms..other.schedule.sold_until_ms()).contains(&now_ms),
        };
        is_open
            && !self.included.contains(&other.id)
            && !other.schedule.is_planned()
            && other.status == PerformanceStatus::Scheduled
            && other.id.partition() == self.order.id.partition()
            && other.sale.currency == self.order.currency
            && self.is_target_event(other.event)
            && app.selling.have_same_seller(self.order.performance, other.id)
    }

    /// Returns the day picker, if the event of `shown` needs one, and the performances to list.
    pub(crate) fn dates(
        &self,
        choices: &ExchangeChoices,
        current: &PerformanceDetails,
        shown: &Performance,
    ) -> (Option<DayPicker>, Vec<ChoiceView>) {
        let app = &self.page_context.app;
        let now_ms = app.now_ms();
        let (picker, targets) = {
            let catalog = app.replica.catalog_cache().read();
            let unfinished = catalog.unfinished_in_run(shown.event, shown.venue, now_ms);
            let run = Run {
                catalog: &catalog,
                event: shown.event,
                venue: Some(shown.venue),
                started: unfinished.take_while(|other| other.schedule.starts_at_ms < now_ms).collect(),
                is_offered: &|other| self.is_target(other),
                now_ms,
            };
            let wanted =
                choices.day.or_else(|| self.is_target(shown).then(|| listed_day(&catalog, shown, now_ms)));
            let picker = DayPicker::new(app, self.page_context.texts(), &run, wanted, PLAIN_LIST_MAX);
            let targets: Vec<Arc<Performance>> = picker
                .as_ref()
                .map_or_else(|| run.all().cloned().collect(), |picker| picker.performances.clone());
            (picker, targets)
        };
        let mut dates: Vec<ChoiceView> =
            targets.iter().map(|target| self.describe(choices, current, target, picker.as_ref())).collect();
        if picker.is_none()
            && let [only] = dates.as_mut_slice()
        {
            only.is_chosen = true;
        }
        let path = format!("{}/exchange", self.back);
        (
            picker.map(|picker| DayPicker {
                path,
                anchor: "dates",
                kept: choices.to_query(shown.id),
                ..picker
            }),
            dates,
        )
    }

    /// Links to the next performance of each event at the venue, except for the event of `shown`.
    pub(super) fn other_events(
        &self,
        choices: &ExchangeChoices,
        shown: &Performance,
    ) -> Vec<(String, String)> {
        let now_ms = self.page_context.app.now_ms();
        let catalog = self.page_context.app.replica.catalog_cache().read();
        let mut next: Vec<_> = catalog
            .current_events_at(shown.venue, now_ms)
            .filter(|event| event.id != shown.event && !event.is_draft() && self.is_target_event(event.id))
            .filter_map(|event| {
                let first = catalog
                    .showtimes_at(event.id, shown.venue, now_ms)
                    .find(|other| self.is_target(other))?;
                Some((first.schedule.starts_at_ms, first.id, event.facts.title.clone()))
            })
            .collect();
        next.sort_unstable();
        next.into_iter().map(|(_starts_at_ms, id, title)| (title, self.url(choices, id))).collect()
    }

    fn is_target_event(&self, event: EventId) -> bool {
        if event == self.order.event {
            return true;
        }
        let replica = &self.page_context.app.replica;
        let may_swap = self.by.is_some();
        (!self.order.is_package() || may_swap)
            && replica.catalog_cache().read().allows(Capability::BePublic, Resource::Event(event))
    }

    /// Returns a performance's radio button. Under the heading of its date, the time is enough.
    fn describe(
        &self,
        choices: &ExchangeChoices,
        current: &PerformanceDetails,
        target: &Performance,
        picker: Option<&DayPicker>,
    ) -> ChoiceView {
        let app = &self.page_context.app;
        let texts = self.page_context.texts();
        let details = app.selling.performance_details(target.id);
        let mut notes = vec![details.as_ref().map(distinct_hall_name).unwrap_or_default()];
        if let Some(details) = details.filter(|details| details.event.id != current.event.id) {
            notes.insert(0, details.event.facts.title.clone());
        }
        if target.id == self.order.performance {
            notes.push(texts.t("exchange-current-date").into_owned());
        }
        let availability = app.selling.public_availability(target.id);
        let left = availability.left().filter(|_left| self.by.is_some() || availability.is_nearly_sold_out());
        notes.extend(
            sold_out_label(texts, &availability)
                .or_else(|| left.map(|left| texts.count("places-left", left))),
        );
        // A package's tickets are not exchanged at the single price.
        if let Some(price) =
            availability.starting_price().filter(|price| *price > 0 && !self.order.is_package())
        {
            let from = texts.cut_with("from-price", "price", texts.money(price, target.sale.currency));
            notes.push([from.before, from.marked, from.after].concat());
        }
        notes.retain(|note| !note.is_empty());
        let start = format_start(texts, target.schedule.starts_at_ms, &current.zone, app.now_ms());
        let is_on_heading = picker.is_some_and(|picker| picker.chosen.when.date == start.date);
        ChoiceView {
            value: target.id.to_string(),
            label: if is_on_heading { start.time } else { start.text },
            note: notes.join(" · "),
            is_chosen: choices.performance == Some(target.id),
        }
    }
}

/// Returns the other dates on which every holder of the pass of `order` already has a ticket. It is empty for any other order.
pub(super) fn included_dates(selling: &SalesService, order: &Order) -> Result<Vec<PerformanceId>, Problem> {
    let details = selling.performance_details_or_draft(order.performance);
    if !order.is_package() || details.is_none_or(|details| details.has_seats()) {
        return Ok(Vec::new());
    }
    let mut orders = selling.purchase_orders(order, RemoteRecords::none())?;
    orders.extend(selling.subscription_orders(&orders)?);
    orders.retain(|other| other.package_name() == order.package_name());
    let holders = orders.iter().map(|other| other.tickets.len()).max().unwrap_or(0);
    let mut tickets = BTreeMap::<PerformanceId, usize>::new();
    for other in orders.iter().filter(|other| other.performance != order.performance) {
        *tickets.entry(other.performance).or_default() += other.valid_tickets().count();
    }
    Ok(tickets.into_iter().filter(|(_date, count)| *count >= holders).map(|(date, _count)| date).collect())
}
