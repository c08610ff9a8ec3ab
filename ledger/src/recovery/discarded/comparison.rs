//! Compares the restored, the discarded and the current version of an order.

use marquee_schema::Stored;
use serde::{Deserialize, Serialize};

use super::{Difference, DiscardedOrder};
use crate::door::{GatePassage, MAX_PASSAGES_PER_TICKET, TicketAttendance};
use crate::legacy::Steps;
use crate::orders::history::{Actor, OrderAction};
use crate::orders::order::{GatewayRefundState, Order, Refund, RefundId, RefundStatus, TicketStatus};
use crate::store::record;

/// Hashes of an order's effect on its buyer, however it came about. An erasure changes neither. The default describes a
/// missing order.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 2)]
pub(crate) struct OrderDigest {
    /// Covers the tickets' statuses and the balances. Zero if the order entitles the buyer to nothing yet.
    sale: u128,
    /// Covers the ticket codes and the changes of buyer. Zero if there were none.
    holders: u128,
}

impl OrderDigest {
    pub(crate) fn of(order: Option<&Order>) -> Self {
        let has_effect = |order: &&Order| was_sold(order) || order.awaits_transfer() || received(order) != 0;
        let Some(order) = order.filter(has_effect) else { return Self::default() };
        let statuses: Vec<TicketStatus> = order.tickets.iter().map(|ticket| ticket.status).collect();
        // The gateway pays a requested refund in either history, but a debt needs a person.
        let debts = sum_refunds(order, |status| {
            status.is_unsent() || (status.is_owed() && order.is_paid_without_gateway())
        });
        let write_offs = order.remarks().filter(|(_at_ms, remark)| {
            matches!(remark.action, OrderAction::InvoiceWrittenOff(_) | OrderAction::RefundWrittenOff(_))
        });
        let balances = (order.refundable(), order.receivable(), debts, write_offs.count() as u64);
        let codes: Vec<(u32, bool, bool)> = order
            .tickets
            .iter()
            .map(|ticket| (ticket.serial, ticket.offered.is_some(), ticket.transferred.is_some()))
            .collect();
        let buyer_changes = order
            .remarks()
            .filter(|(_at_ms, remark)| matches!(remark.action, OrderAction::BuyerChanged { .. }));
        let buyer_changes: Vec<u64> = buyer_changes.map(|(at_ms, _remark)| at_ms).collect();
        let is_original = buyer_changes.is_empty() && codes.iter().all(|code| *code == (0, false, false));
        Self {
            sale: hash(&(
                order.status,
                statuses,
                balances,
                order.is_blocked(),
                order.successors().len() as u64,
            )),
            holders: if is_original { 0 } else { hash(&(codes, buyer_changes)) },
        }
    }
}

impl DiscardedOrder {
    /// Returns the changes to the order itself that the discarded history made and `stored` lacks.
    pub(crate) fn differences(&self, stored: Option<&Order>) -> Vec<Difference> {
        let current = OrderDigest::of(stored);
        let discarded = OrderDigest::of(Some(&self.order));
        let mut differences = Vec::new();
        if discarded.sale != self.base.sale && discarded.sale != current.sale {
            differences.push(if stored.is_some() { Difference::Payment } else { Difference::Order });
        }
        if discarded.holders != self.base.holders && discarded.holders != current.holders {
            differences.push(Difference::Transfer);
        }
        differences
    }

    /// Returns whether the payment was refunded in full through the gateway since the restore, which leaves the buyer
    /// no claim.
    pub(crate) fn is_superseded_by(&self, stored: &Order) -> bool {
        OrderDigest::of(Some(stored)).sale != self.base.sale
            && (stored.intent.is_some() || stored.is_basket_member())
            && !stored.is_paid_without_gateway()
            && was_sold(stored)
            && !stored.occupies_seats()
            && stored.net_revenue() == 0
            && stored.refunds.iter().all(|refund| !refund.status.is_unsent())
    }

    /// Returns whether the discarded version includes everything that has happened to `stored` since the restore.
    pub(crate) fn includes(&self, stored: &Order, steps: Steps) -> bool {
        let order = &self.order;
        let current = OrderDigest::of(Some(stored));
        let discarded = OrderDigest::of(Some(order));
        let revives_ticket = stored.tickets.iter().zip(&order.tickets).any(|(before, after)| {
            before.status == TicketStatus::Cancelled && after.status != TicketStatus::Cancelled
        });
        let includes_sale = !revives_ticket
            && received(stored) <= received(order)
            && (!stored.was_booked() || order.was_booked());
        let has_exchange = |id| order.successors().iter().any(|later| later.order == id);
        stored
            .tickets
            .iter()
            .map(|ticket| ticket.place.place)
            .eq(order.tickets.iter().map(|ticket| ticket.place.place))
            && [self.base.holders, discarded.holders].contains(&current.holders)
            && (current.sale == self.base.sale || includes_sale)
            && stored.successors().iter().all(|later| has_exchange(later.order))
            && includes_refunds(order, stored, steps.ignores_dropped_refunds(self, stored))
    }

    /// Returns whether the discarded version need not include the refunds that `stored` has dropped.
    pub(crate) fn ignores_dropped_refunds(&self, stored: &Order) -> bool {
        OrderDigest::of(Some(stored)).sale == self.base.sale
    }
}

/// Adds the scans and corrections that only `discarded` has to a ticket's attendance.
pub(crate) fn merge_scans(stored: &TicketAttendance, discarded: &TicketAttendance) -> TicketAttendance {
    let mut merged = stored.clone();
    for undone in &discarded.undone {
        let Some(index) = merged.passages.iter().position(|passage| passage.key == undone.passage.key) else {
            continue;
        };
        let count =
            if merged.passages.remove(index).is_exit { &mut merged.exits } else { &mut merged.entries };
        *count = count.saturating_sub(1);
        merged.undone.push(undone.clone());
    }
    let known = stored.scans();
    let is_new = |passage: &&GatePassage| known.iter().all(|(other, _undone)| other.key != passage.key);
    for passage in discarded.passages.iter().filter(is_new) {
        merged.exits += u32::from(passage.is_exit);
        merged.entries += u32::from(!passage.is_exit);
        if merged.passages.len() == MAX_PASSAGES_PER_TICKET {
            merged.passages.remove(1);
        }
        let position = merged.passages.iter().rposition(|other| other.at_ms <= passage.at_ms);
        merged.passages.insert(position.map_or(0, |index| index + 1), passage.clone());
    }
    merged.exits = merged.exits.min(merged.entries);
    merged
}

/// Returns whether each refund of `stored` corresponds to a different one of `discarded`.
/// With `skips_dropped`, a dropped refund needs none, because the discarded history may have booked its late success.
fn includes_refunds(discarded: &Order, stored: &Order, skips_dropped: bool) -> bool {
    let has_failed = |(number, refund): (u16, &Refund)| {
        let failure = OrderAction::RefundFailed(RefundId(number));
        !refund.is_unconfirmed() && discarded.remarks().any(|(_at_ms, remark)| remark.action == failure)
    };
    let mut unmatched: Vec<(&Refund, bool)> =
        (0..).zip(&discarded.refunds).map(|entry| (entry.1, has_failed(entry))).collect();
    stored.refunds.iter().all(|refund| {
        let index =
            unmatched.iter().position(|(other, has_failed)| is_same_refund(refund, other, *has_failed));
        // The reconciliation records the unexplained rest of a canceled ticket's price as a debt. No money has moved.
        let is_presumed_debt =
            matches!(refund.status, RefundStatus::Unpaid { .. }) && refund.actor == Some(Actor::System);
        index.map(|index| unmatched.remove(index)).is_some()
            || is_presumed_debt
            || (skips_dropped && refund.status == RefundStatus::Dropped)
    })
}

fn is_same_refund(stored: &Refund, discarded: &Refund, has_failed: bool) -> bool {
    let is_sent = matches!(discarded.status, RefundStatus::Requested | RefundStatus::Settled);
    let RefundStatus::AtGateway { name, act } = &stored.status else {
        // A refund with a task has the same idempotency key in both histories, and a paid one can still fail.
        let is_paid_once = stored.status == RefundStatus::Settled && (discarded.task.is_some() || has_failed);
        return (stored.requested_at_ms, stored.epoch) == (discarded.requested_at_ms, discarded.epoch)
            && (stored.status == discarded.status || stored.status.is_owed() || is_paid_once);
    };
    if let RefundStatus::AtGateway { name: other, .. } = &discarded.status {
        return name == other;
    }
    // The reconciliation books a lost refund under the gateway's id, which the original lacks.
    stored.amount == discarded.amount
        && match act {
            GatewayRefundState::Refunded => is_sent,
            GatewayRefundState::RefundFailed => discarded.status != RefundStatus::Settled,
            GatewayRefundState::Disputed
            | GatewayRefundState::DisputeWon
            | GatewayRefundState::DisputeLost => false,
        }
}

fn was_sold(order: &Order) -> bool {
    order.tickets.iter().any(|ticket| ticket.status != TicketStatus::Pending)
}

/// Returns the money that arrived for the order, before refunds.
fn received(order: &Order) -> i64 {
    order.own_funds() + sum_refunds(order, |status| status.is_refunded() || status.is_owed())
}

fn sum_refunds(order: &Order, counts: impl Fn(&RefundStatus) -> bool) -> i64 {
    order.refunds.iter().filter(|refund| counts(&refund.status)).map(|refund| refund.amount).sum()
}

fn hash(value: &impl Serialize) -> u128 {
    let mut bytes = [0; 16];
    blake3::Hasher::new().update(&record::encode(value)).finalize_xof().fill(&mut bytes);
    u128::from_be_bytes(bytes)
}
