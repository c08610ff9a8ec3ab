//! The running result of a comparison with the gateway, to which time is added from the newest to the oldest.
//!
//! The two sides stamp a movement a little apart. Both are therefore also summed for a margin around the selected time.
//! An order that agrees once the margin is included differs only in timing. Orders that agree are not kept.

use std::collections::BTreeMap;
use std::ops::Range;

use jiff::tz::TimeZone;
use marquee_ledger::{Currency, OrderId};
use marquee_payments::{DatedEvent, DisputeStatus, EventKind, IntentId, IntentStatus, RefundStatus};
use serde::{Deserialize, Serialize};

use crate::accounting::settlement::local_date;

pub(super) const DAY_MS: u64 = 86_400_000;
pub(super) const MARGIN_MS: u64 = DAY_MS;

#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Tally {
    /// The journal's and the gateway's totals, by the date at the venue.
    pub(super) days: BTreeMap<(String, Currency), (i64, i64)>,
    /// The journal's and the gateway's sums of the orders that differ so far.
    pub(crate) differences: BTreeMap<(OrderId, Currency), [Sums; 2]>,
    /// Whether an order was left out. No order is added after that, because a part of its sums could be missing.
    pub(super) is_truncated: bool,
    /// The time of the oldest known state of each failed refund and each dispute. It ends the state before it.
    next_changes: BTreeMap<String, u64>,
}

/// One side's sums for an order.
#[derive(Default, Clone, Copy, Serialize, Deserialize)]
pub(super) struct Sums {
    pub(super) inside: i64,
    pub(super) with_margin: i64,
    /// The gateway's lost disputes, whatever their time.
    pub(super) chargebacks: i64,
}

/// A change to the money at the gateway.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Movement {
    pub(crate) at_ms: u64,
    pub(crate) amount: i64,
    pub(crate) currency: Currency,
    pub(super) is_dispute: bool,
}

/// The journal's and the gateway's movements for each order.
pub(super) type OrderMovements = BTreeMap<OrderId, [Vec<Movement>; 2]>;

/// The effect of a payment, refund or dispute from some time on. At the same time, a failed refund or won dispute sorts
/// after the amount that it reverses.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ObjectState {
    effect: Movement,
    object: String,
    intent: IntentId,
}

impl ObjectState {
    /// Like the journal, counts a refund once it has succeeded, and a dispute once it is lost.
    pub(super) fn from_event(DatedEvent { event, created_ms, intent_amount }: &DatedEvent) -> Option<Self> {
        let (object, money, sign): (&str, _, i64) = match &event.kind {
            EventKind::Intent(IntentStatus::Succeeded) => (event.intent.as_str(), intent_amount.as_ref()?, 1),
            EventKind::Intent(_) => return None,
            EventKind::Refund(refund) => match refund.status {
                RefundStatus::Succeeded => (refund.id.as_str(), &refund.amount, -1),
                RefundStatus::Failed { .. } => (refund.id.as_str(), &refund.amount, 0),
                RefundStatus::Pending => return None,
            },
            EventKind::Dispute(dispute) => match dispute.status {
                DisputeStatus::Lost => (dispute.id.as_str(), &dispute.amount, -1),
                DisputeStatus::Won => (dispute.id.as_str(), &dispute.amount, 0),
                DisputeStatus::Inquiry | DisputeStatus::Open => return None,
            },
        };
        let effect = Movement {
            at_ms: u64::try_from(*created_ms).unwrap_or(0),
            amount: money.minor.saturating_mul(sign),
            currency: money.currency.parse().ok()?,
            is_dispute: matches!(event.kind, EventKind::Dispute(_)),
        };
        Some(Self { effect, object: object.to_owned(), intent: event.intent.clone() })
    }

    pub(crate) const fn at_ms(&self) -> u64 {
        self.effect.at_ms
    }
}

impl Tally {
    /// Turns states, which repeat and come in any order, into movements. They must be older than those of earlier calls.
    pub(super) fn movements(&mut self, mut states: Vec<ObjectState>) -> Vec<(IntentId, Movement)> {
        states.sort_unstable();
        let mut movements = Vec::new();
        let mut settled = Vec::new();
        for ObjectState { effect, object, intent } in states.into_iter().rev() {
            let ended_ms = self.next_changes.insert(object.clone(), effect.at_ms);
            if effect.amount == 0 {
                continue;
            }
            if let Some(at_ms) = ended_ms {
                movements.push((
                    intent.clone(),
                    Movement { at_ms, amount: effect.amount.saturating_neg(), ..effect },
                ));
            }
            movements.push((intent, effect));
            if !effect.is_dispute {
                settled.push(object);
            }
        }
        for object in settled {
            self.next_changes.remove(&object);
        }
        movements
    }

    /// Adds the movements at one venue, for which `time` is selected.
    pub(crate) fn add(
        &mut self,
        time: &Range<u64>,
        zone: &TimeZone,
        orders: &OrderMovements,
        differences_max: usize,
    ) {
        for (&order, sides) in orders {
            let mut sums: BTreeMap<Currency, [Sums; 2]> = BTreeMap::new();
            for (side, movements) in sides.iter().enumerate() {
                for movement in movements {
                    let known =
                        self.differences.get(&(order, movement.currency)).copied().unwrap_or_default();
                    sums.entry(movement.currency).or_insert(known)[side].add(time, movement);
                    if time.contains(&movement.at_ms) {
                        let date = local_date(movement.at_ms, zone).to_string();
                        let (journal, gateway) = self.days.entry((date, movement.currency)).or_default();
                        let total = if side == 0 { journal } else { gateway };
                        *total = total.saturating_add(movement.amount);
                    }
                }
            }
            for (currency, [journal, gateway]) in sums {
                let is_known = self.differences.remove(&(order, currency)).is_some();
                if (journal.inside, journal.with_margin) != (gateway.inside, gateway.with_margin) {
                    self.is_truncated |= self.differences.len() >= differences_max;
                    if is_known || !self.is_truncated {
                        self.differences.insert((order, currency), [journal, gateway]);
                    }
                }
            }
        }
    }
}

impl Sums {
    fn add(&mut self, time: &Range<u64>, movement: &Movement) {
        if time.contains(&movement.at_ms) {
            self.inside = self.inside.saturating_add(movement.amount);
        }
        if with_margin(time).contains(&movement.at_ms) {
            self.with_margin = self.with_margin.saturating_add(movement.amount);
        }
        if movement.is_dispute {
            self.chargebacks = self.chargebacks.saturating_add(movement.amount);
        }
    }
}

pub(super) const fn with_margin(time: &Range<u64>) -> Range<u64> {
    time.start.saturating_sub(MARGIN_MS)..time.end.saturating_add(MARGIN_MS)
}

#[cfg(test)]
mod tests {
    use marquee_payments::{EventId, GatewayEvent, Money, Refund, RefundId};

    use super::*;

    const TIME: Range<u64> = 0..9 * DAY_MS;

    fn payment(at_ms: u64) -> Vec<Movement> {
        vec![Movement { at_ms, amount: 100, currency: "USD".parse().unwrap(), is_dispute: false }]
    }

    #[test]
    fn repeated_and_reordered_refund_events_move_the_amount_once() {
        let state = |created_ms, status| {
            let intent = IntentId::new("pi");
            let amount = Money { minor: 700, currency: "USD".to_owned() };
            let refund =
                Refund { id: RefundId::new("re"), intent: intent.clone(), key: None, amount, status };
            let event = GatewayEvent {
                id: EventId::new("evt"),
                intent,
                order: None,
                kind: EventKind::Refund(refund),
            };
            ObjectState::from_event(&DatedEvent { event, created_ms, intent_amount: None })
        };
        let failed = || state(9, RefundStatus::Failed { code: String::new() });
        let paid = |created_ms| state(created_ms, RefundStatus::Succeeded);
        let at_once = vec![vec![failed(), paid(9), paid(5), state(1, RefundStatus::Pending)]];
        let day_by_day = vec![vec![failed()], Vec::new(), vec![paid(5), paid(5)]];
        for days in [at_once, day_by_day] {
            let mut tally = Tally::default();
            let mut moved = BTreeMap::<u64, i64>::new();
            for states in days {
                for (_intent, movement) in tally.movements(states.into_iter().flatten().collect()) {
                    *moved.entry(movement.at_ms).or_default() += movement.amount;
                }
            }
            assert_eq!(moved, BTreeMap::from([(5, -700), (9, 700)]));
        }
    }

    #[test]
    fn the_stored_result_does_not_grow_with_the_number_of_payments() {
        let mut tally = Tally::default();
        for day in (0..8_u64).rev() {
            let order = |number: u64| OrderId(u128::from(day * 10_000 + number));
            let mut orders: OrderMovements = (0..7_500)
                .map(|number| (order(number), [payment(day * DAY_MS), payment(day * DAY_MS)]))
                .collect();
            // The gateway dates one payment before midnight, and the journal after it.
            if day == 4 {
                orders.insert(OrderId(99_999), [payment(4 * DAY_MS), Vec::new()]);
            } else if day == 3 {
                orders.insert(OrderId(99_999), [Vec::new(), payment(4 * DAY_MS - 1)]);
            }
            tally.add(&TIME, &TimeZone::UTC, &orders, 10);
            assert_eq!(tally.differences.len(), usize::from(day == 4));
            let stored = rmp_serde::to_vec(&tally).unwrap();
            assert!(stored.len() < 1_000);
            tally = rmp_serde::from_slice(&stored).unwrap();
        }
        let totals: Vec<(i64, i64)> = tally.days.into_values().collect();
        assert_eq!(totals[2..5], [(750_000, 750_000), (750_000, 750_100), (750_100, 750_000)]);
    }

    #[test]
    fn an_order_that_was_left_out_never_becomes_a_difference() {
        let mut tally = Tally::default();
        for sides in [[payment(2), Vec::new()], [Vec::new(), payment(1)]] {
            let orders: OrderMovements = (0..3).map(|number| (OrderId(number), sides.clone())).collect();
            tally.add(&TIME, &TimeZone::UTC, &orders, 2);
        }
        assert!(tally.is_truncated && tally.differences.is_empty());
        assert_eq!(tally.days.into_values().collect::<Vec<_>>(), [(300, 300)]);
    }
}
