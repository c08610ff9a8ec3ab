//! Chooses between the [frozen](super) and the current rules for money. Each `by_level!` line defines a method
//! that calls the first of two others below feature level 15, and the second from then on.

use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::box_office::till_exchange::RefundSource;
use crate::command::CancellingParty;
use crate::ids::{OrderId, PerformanceId};
use crate::levels;
use crate::money::commit::SeatRelease;
use crate::orders::history::Actor;
use crate::orders::order::{Order, RefundId};
use crate::orders::rules::history::Cause;
use crate::payments::debts::{Debt, DebtAction};
use crate::payments::rules::gateway_updates::GatewayUpdate;
use crate::payments::rules::payment_results::CaptureTiming;
use crate::recovery::lost_payments::{GatewayRefund, PaymentRecovery};
use crate::refunds::rules::cancellations::Refunded;
use crate::store::error::FatalError;

macro_rules! by_level {
    ($($(#[$doc:meta])* $name:ident($($argument:ident: $type:ty),*) -> $result:ty = $legacy:ident | $current:ident;)*) => {
        impl LedgerEntry<'_> {$(
            $(#[$doc])*
            pub(crate) fn $name(&mut self, $($argument: $type),*) -> $result {
                if self.level < levels::TRANSACTIONS { self.$legacy($($argument),*) } else { self.$current($($argument),*) }
            }
        )*}
    };
}

by_level! {
    /// Books and refunds a captured payment that gets no seats. The caller must save the order.
    book_unfulfilled(order: &mut Order, amount: i64, reason: &str) -> Result<(), FatalError>
        = post_unfulfilled | commit_unfulfilled;

    /// Cancels valid tickets and requests their refund. For the buyer, the order needs its current
    /// [`whole_until_ms`](Order::whole_until_ms). The caller must save the order.
    book_cancellation(order: &mut Order, tickets: &[usize], party: CancellingParty, seats: SeatRelease, cause: &Cause<'_>)
        -> Result<Refunded, FatalError> = post_cancellation | commit_cancellation;

    /// Refunds an amount without canceling a ticket. The caller must save the order.
    book_reduction(order: &mut Order, amount: Option<i64>, cause: &Cause<'_>) -> Result<Refunded, ApplyError>
        = post_goodwill | commit_reduction;

    /// Records the gateway's result for a refund.
    settle_refund(order: OrderId, refund: RefundId, result: &Result<(), String>) -> CommandResult
        = post_refund_result | commit_refund_result;

    /// Loads the records that decide what a till refunds for an order.
    refund_source(order: &Order) -> Result<RefundSource, FatalError> = refund_by_postings | refund_by_plan;

    /// Records that a box office paid out what the order's payment owes, if anything. The caller must save the order.
    pay_out(order: &mut Order, cash_increment: i64, clerk: &Actor) -> Result<(), FatalError> = post_payout | commit_payout;

    /// Records a till's payouts for other orders of a purchase, and saves them.
    pay_out_shares(payers: &[(OrderId, i64)], cash_increment: i64, clerk: &Actor) -> Result<(), FatalError>
        = post_shares | commit_shares;

    /// Moves due dates that would be too close to a performance's new start, and notifies every buyer who has yet to pay.
    reschedule_transfers(performance: PerformanceId, starts_at_ms: u64) -> Result<(), FatalError>
        = move_due_times | move_transfer_deadlines;

    /// Releases the seats of an order that awaits a transfer, at the buyer's or the seller's request.
    withdraw_transfer(order: Order, cause: &Cause<'_>) -> CommandResult = post_withdrawal | commit_withdrawal;

    /// Declines an unpaid order whose seats were released. The caller must save the order.
    end_transfer(order: &mut Order) -> Result<(), FatalError> = post_transfer_end | commit_transfer_end;

    /// Records a transfer for an order without tickets. The total books the seats if they are still held or free, and is
    /// otherwise owed back. The caller must save the order.
    record_transfer(order: &mut Order, amount: Option<i64>, timing: CaptureTiming, cause: &Cause<'_>)
        -> Result<(), ApplyError> = post_transfer | commit_transfer;

    /// Replaces a failed refund with a new one, unless that could pay it twice. The caller must save the order.
    retry_refund(order: &mut Order, debt: Debt, cause: &Cause<'_>) -> Result<(), FatalError> = post_retry | commit_retry;

    /// Pays, retries or writes off a refund or an invoice, and saves the order.
    book_debt_action(order: Order, action: DebtAction, cause: &Cause<'_>) -> CommandResult
        = post_debt_action | commit_debt_action;

    /// Books a checked refund or dispute that originated at the gateway, and saves the order.
    book_gateway_update(order: Order, update: GatewayUpdate<'_>) -> CommandResult
        = post_gateway_report | commit_gateway_report;

    /// Books the refunds of an order's payment that a rollback lost, and cancels their tickets.
    recover_refunds(order: OrderId, intent: &str, refunds: &[GatewayRefund]) -> CommandResult
        = post_recovered_refunds | commit_lost_refunds;

    /// Creates the order of a payment that a rollback lost, and rebooks or refunds it.
    recover_payment(lost: &PaymentRecovery) -> CommandResult = post_lost_payment | commit_lost_payment;
}
