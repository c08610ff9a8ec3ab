//! The history of an order, as the API and the pages show it.

use marquee_ledger::door::{GatePassage, TicketAttendance};
use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::orders::answers::AnswerChange;
use marquee_ledger::orders::history::{Actor, AuditRemark, OrderAction};
use marquee_ledger::orders::order::{GatewayRefundState, Order, Posting, Refund};

use super::view::OrderView;

/// An event in an order's history.
pub enum OrderEvent<'o> {
    /// The order was placed, by this actor if one is known.
    Placed(Option<&'o Actor>),
    /// A recorded action.
    Remark(&'o AuditRemark),
    /// Staff corrected answers to checkout questions.
    AnswersChanged(&'o AnswerChange),
    /// A posting that no remark explains. It takes its reason and actor from the refund that it created, if any.
    Posting(&'o Posting, Option<&'o Refund>),
    /// A refund or dispute began.
    Refund {
        /// Its index in the order's refunds.
        id: u16,
        /// The stored record.
        refund: &'o Refund,
        /// Whether a [`Posting`](Self::Posting) event also has it.
        has_posting: bool,
    },
    /// An entry or exit.
    Scan {
        /// The ticket's index in the order.
        ticket: u8,
        /// The stored record.
        scan: &'o GatePassage,
        /// Whether a later event undid it.
        is_undone: bool,
        /// Scans are undone newest first, because an entry cannot be undone before its exit.
        is_undoable: bool,
    },
    /// A scan was undone.
    ScanUndone {
        /// The ticket's index in the order.
        ticket: u8,
        /// The gate of the scan.
        gate: &'o str,
        /// The staff member's name or account id.
        by: &'o str,
    },
}

impl<'o> OrderView<'o> {
    /// Returns the events and their times in milliseconds, oldest first. `attendance` has one item per ticket.
    #[must_use]
    pub fn history(
        &self,
        attendance: impl IntoIterator<Item = &'o TicketAttendance>,
        answer_changes: &'o [AnswerChange],
    ) -> Vec<(u64, OrderEvent<'o>)> {
        let order = self.order;
        let placed_by =
            if order.is_paid_at_counter() || order.is_comp() { order.sold_by() } else { Some(&Actor::Buyer) };
        let mut events = vec![(order.placed_at_ms, OrderEvent::Placed(placed_by))];
        let mut refunds: Vec<(&Refund, bool)> = order.refunds.iter().map(|refund| (refund, false)).collect();
        for (index, posting) in order.postings.iter().enumerate() {
            if let Some(remark) = &posting.remark {
                events.push((posting.at_ms, OrderEvent::Remark(remark)));
            } else if !order.postings.get(index + 1).is_some_and(explains_previous_posting) {
                let created = refunds
                    .iter_mut()
                    .find(|(refund, has_posting)| !*has_posting && creates(posting, refund));
                let refund = created.map(|(refund, has_posting)| {
                    *has_posting = true;
                    *refund
                });
                events.push((posting.at_ms, OrderEvent::Posting(posting, refund)));
            }
        }
        for (id, (refund, has_posting)) in (0..).zip(refunds) {
            events.push((refund.requested_at_ms, OrderEvent::Refund { id, refund, has_posting }));
        }
        for (ticket, attendance) in (0..).zip(attendance) {
            let latest = attendance.passages.last().map(|scan| scan.key);
            for (scan, undone) in attendance.scans() {
                let is_undone = undone.is_some();
                let is_undoable = !is_undone && latest == Some(scan.key);
                events.push((scan.at_ms, OrderEvent::Scan { ticket, scan, is_undone, is_undoable }));
                if let Some(undone) = undone {
                    events.push((
                        undone.at_ms,
                        OrderEvent::ScanUndone { ticket, gate: &scan.gate, by: &undone.by },
                    ));
                }
            }
        }
        events.extend(answer_changes.iter().map(|change| (change.at_ms, OrderEvent::AnswersChanged(change))));
        events.sort_by_key(|(at_ms, _event)| *at_ms);
        events
    }
}

/// Returns the sum of a posting's lines for one account, in minor units.
#[must_use]
pub fn sum(posting: &Posting, account: PostingAccount) -> i64 {
    posting.lines.iter().filter(|line| line.0 == account).map(|line| line.1).sum()
}

/// Returns whether a bank's decision caused a posting. One that tickets or refunds cover has no `Chargebacks` line.
#[must_use]
pub fn is_dispute_posting(order: &Order, posting: &Posting) -> bool {
    let gateway = sum(posting, PostingAccount::Gateway);
    let mut disputes = order.refunds.iter().filter(|entry| {
        matches!(
            entry.status.gateway_state(),
            Some(GatewayRefundState::DisputeLost | GatewayRefundState::DisputeWon)
        ) && entry.amount == gateway.abs()
    });
    let mut remarks = order.remarks().filter(|(at_ms, _remark)| *at_ms == posting.at_ms);
    match gateway {
        ..=-1 => disputes.any(|entry| entry.requested_at_ms == posting.at_ms),
        // The disputed payment belongs to another order of the purchase.
        0 => {
            sum(posting, PostingAccount::Sales) != 0
                && remarks.any(|(_at_ms, remark)| matches!(remark.actor, Some(Actor::Gateway)))
        }
        1.. => {
            disputes.any(|entry| entry.status.gateway_state() == Some(GatewayRefundState::DisputeWon))
                && !remarks.any(|(_at_ms, remark)| matches!(remark.action, OrderAction::RefundFailed(_)))
        }
    }
}

/// Returns whether a posting is the cancellation or the grant that created a refund.
fn creates(posting: &Posting, refund: &Refund) -> bool {
    let sales = sum(posting, PostingAccount::Sales);
    let owed = sum(posting, PostingAccount::Owed);
    let untouched = [PostingAccount::Gateway, PostingAccount::Exchange, PostingAccount::Chargebacks];
    (refund.requested_at_ms, refund.amount) == (posting.at_ms, -owed)
        && refund.status.gateway_state().is_none()
        && (sales > 0 || (sales == 0 && owed < 0))
        && untouched.into_iter().all(|account| sum(posting, account) == 0)
}

/// Returns whether this is a remark that the ledger appends directly after the posting that it describes.
fn explains_previous_posting(posting: &Posting) -> bool {
    posting.remark.as_ref().is_some_and(|remark| {
        matches!(
            remark.action,
            OrderAction::PaidOut(_)
                | OrderAction::RefundPaidOtherwise(_)
                | OrderAction::RefundWrittenOff(_)
                | OrderAction::InvoicePaid(_)
                | OrderAction::InvoiceWrittenOff(1..)
        )
    })
}
