//! The history on an order's page: postings, remarks, refunds, scans and gateway calls in one chronological list.

use std::collections::BTreeMap;

use marquee_ledger::command::SeatOrArea;
use marquee_ledger::door::{GatePassage, TicketAttendance};
use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::orders::answers::AnswerChange;
use marquee_ledger::orders::history::{Actor, AuditRemark, OrderAction};
use marquee_ledger::orders::order::{GatewayRefundState, Posting, Refund, RefundId, RefundStatus};
use marquee_ledger::payments::gateway_calls::GatewayCall;
use marquee_ledger::{AccountId, BookingNumber, Order, OrderId, TicketId};
use marquee_services::orders::history::{OrderEvent, is_dispute_posting, sum};
use marquee_services::orders::view::OrderView;
use marquee_views::orders::purchase_summary::till_payment_key;

use crate::back_office::localizer::Localizer;
use crate::orders::booking::translate_reason;

/// An entry in the order history.
#[derive(PartialEq)]
pub(crate) struct HistoryEntry {
    pub(crate) at_ms: u64,
    pub(crate) text: String,
    /// The reason or gate, and the actor. Empty if neither is known.
    pub(crate) details: String,
    /// The ticket and key of a scan that can be undone.
    pub(super) undoable_scan: Option<(TicketId, u128)>,
    /// Whether the entry is about the order's payment, which other orders may share.
    pub(super) is_payment: bool,
}

/// The data that an order's history is built from.
pub(crate) struct OrderHistory<'o> {
    pub(crate) localizer: &'o Localizer,
    pub(crate) order: &'o Order,
    /// The seat label of each ticket.
    pub(crate) seats: &'o [String],
    /// The scans of each ticket.
    pub(crate) attendance: &'o [TicketAttendance],
    pub(crate) calls: &'o [GatewayCall],
    pub(crate) answer_changes: &'o [AnswerChange],
    /// The names of the [`acting_accounts`].
    pub(crate) names: &'o BTreeMap<AccountId, String>,
}

/// Returns the accounts that changed the order or scanned its tickets.
pub(crate) fn acting_accounts(order: &Order, attendance: &[TicketAttendance]) -> Vec<AccountId> {
    let mut accounts: Vec<AccountId> = order.refunds.iter().filter_map(|refund| refund.by).collect();
    accounts.extend(order.remarks().filter_map(|(_at_ms, remark)| remark.by));
    let refund_actors = order.refunds.iter().filter_map(|refund| refund.actor.as_ref());
    let remark_actors = order.remarks().filter_map(|(_at_ms, remark)| remark.actor.as_ref());
    for actor in refund_actors.chain(remark_actors) {
        if let Actor::Clerk { name, .. } = actor {
            accounts.extend(name.parse::<AccountId>().ok());
        }
    }
    for (scan, undone) in attendance.iter().flat_map(TicketAttendance::scans) {
        accounts.extend(scan.by.parse::<AccountId>().ok());
        accounts.extend(undone.and_then(|undone| undone.by.parse::<AccountId>().ok()));
    }
    accounts
}

impl HistoryEntry {
    fn new(at_ms: u64, text: String, details: &[String]) -> Self {
        Self { at_ms, text, details: join_details(details), undoable_scan: None, is_payment: false }
    }
}

impl<'o> OrderHistory<'o> {
    /// Returns the history without the records that are stored beside the order.
    pub(crate) const fn of(
        localizer: &'o Localizer,
        order: &'o Order,
        names: &'o BTreeMap<AccountId, String>,
    ) -> Self {
        Self { localizer, order, seats: &[], attendance: &[], calls: &[], answer_changes: &[], names }
    }

    /// Returns all entries, oldest first.
    pub(crate) fn entries(&self) -> Vec<HistoryEntry> {
        let events = OrderView::new(self.order).history(self.attendance, self.answer_changes);
        let entries = events.iter().filter_map(|(at_ms, event)| {
            Some(HistoryEntry { is_payment: is_about_payment(event), ..self.entry(*at_ms, event)? })
        });
        let mut entries: Vec<_> = entries.collect();
        entries.extend(self.calls.iter().map(|call| self.gateway_call_entry(call)));
        entries.sort_by_key(|entry| entry.at_ms);
        entries
    }

    fn entry(&self, at_ms: u64, event: &OrderEvent<'_>) -> Option<HistoryEntry> {
        match *event {
            OrderEvent::Placed(by) => Some(HistoryEntry::new(
                at_ms,
                self.localizer.t("org-history-placed"),
                &[self.actor(by, None)],
            )),
            OrderEvent::Remark(remark) => self.remark_entry(at_ms, remark),
            OrderEvent::AnswersChanged(change) => {
                let labels: Vec<&str> = change.questions.iter().map(|(_key, label)| label.as_str()).collect();
                let text = self.localizer.with("answers-changed", "questions", &labels.join(" · "));
                Some(HistoryEntry::new(at_ms, text, &[change.reason.clone(), self.account_name(change.by)]))
            }
            OrderEvent::Posting(posting, refund) => self.posting_entry(posting, refund),
            OrderEvent::Refund { refund, has_posting, .. } => {
                self.refund_entry(refund).filter(|_entry| !has_posting)
            }
            OrderEvent::Scan { ticket, scan, is_undone, is_undoable } => Some(HistoryEntry {
                undoable_scan: is_undoable.then(|| (self.order.id.ticket(ticket), scan.key)),
                ..self.scan_entry(ticket, scan, is_undone)
            }),
            OrderEvent::ScanUndone { ticket, by, .. } => Some(HistoryEntry::new(
                at_ms,
                self.with_seat("org-history-undo", ticket),
                &[self.staff_name(by)],
            )),
        }
    }

    /// Describes who acted. Records from below feature level 9 have at most an account, `by`. Returns an empty
    /// string if the actor is unknown.
    pub(crate) fn actor(&self, actor: Option<&Actor>, by: Option<AccountId>) -> String {
        let localizer = self.localizer;
        match actor {
            None => by.map_or_else(String::new, |account| self.account_name(account)),
            Some(Actor::Account(account)) => self.account_name(*account),
            Some(Actor::Buyer) => localizer.t("org-buyer"),
            Some(Actor::Holder) => localizer.t("org-actor-holder"),
            Some(Actor::Clerk { name, receipt: None }) => {
                localizer.with("org-actor-clerk", "name", &self.staff_name(name))
            }
            Some(Actor::Clerk { name, receipt: Some((till, receipt)) }) => {
                let values = [
                    ("name", self.staff_name(name)),
                    ("till", till.number().to_string()),
                    ("receipt", receipt.to_string()),
                ];
                localizer.texts().with_all("org-actor-clerk-receipt", &values)
            }
            Some(Actor::Reseller(name)) => localizer.with("org-actor-reseller", "name", name),
            Some(Actor::Gateway) => localizer.t("org-actor-gateway"),
            Some(Actor::System) => localizer.t("org-actor-system"),
        }
    }

    /// Returns the reason and the actor of a remark.
    pub(crate) fn remark_details(&self, remark: &AuditRemark) -> String {
        join_details(&[self.reason(&remark.reason), self.actor(remark.actor.as_ref(), remark.by)])
    }

    /// Falls back to the id if the account was deleted.
    fn account_name(&self, account: AccountId) -> String {
        self.names.get(&account).cloned().unwrap_or_else(|| account.to_string())
    }

    /// Tills and scans store the name of a staff member, or the account id of the venue's organizer or an operator.
    fn staff_name(&self, by: &str) -> String {
        by.parse::<AccountId>().map_or_else(|_not_an_id| by.to_owned(), |account| self.account_name(account))
    }

    fn reason(&self, reason: &str) -> String {
        translate_reason(self.localizer.texts(), reason)
    }

    fn refund_details(&self, refund: &Refund) -> Vec<String> {
        vec![self.reason(&refund.reason), self.actor(refund.actor.as_ref(), refund.by)]
    }

    fn with_amount(&self, key: &str, amount: i64) -> String {
        self.localizer.with(key, "amount", &self.localizer.format_money(amount, self.order.currency))
    }

    fn with_refund(&self, key: &str, refund: RefundId) -> String {
        self.with_amount(key, self.order.refunds.get(usize::from(refund.0)).map_or(0, |refund| refund.amount))
    }

    fn with_seat(&self, key: &str, ticket: u8) -> String {
        self.localizer.with(key, "seat", self.seats.get(usize::from(ticket)).map_or("", String::as_str))
    }

    fn remark_entry(&self, at_ms: u64, remark: &AuditRemark) -> Option<HistoryEntry> {
        let localizer = self.localizer;
        let number = |order: OrderId| BookingNumber::from(order).to_string();
        let text = match remark.action {
            // The first entry already names the seller.
            OrderAction::Sold => return None,
            // Another order's payment refunded these tickets, which has its own entry.
            OrderAction::Cancelled { .. }
                if self.order.remarks().any(|(other_ms, other)| {
                    other_ms == at_ms && matches!(other.action, OrderAction::RefundedThrough { .. })
                }) =>
            {
                return None;
            }
            OrderAction::Cancelled { tickets } => localizer.count("org-history-given-back", tickets.into()),
            OrderAction::BuyerChanged { .. } => localizer.t("org-history-buyer"),
            OrderAction::Printed => localizer.t("org-history-printed"),
            OrderAction::PaymentRequested { .. } => localizer.t("bank-transfer-requested"),
            OrderAction::Comped => localizer.t("comps-issued"),
            OrderAction::PaidOut(amount) => self.with_amount("org-history-paid-out", amount),
            OrderAction::UsedTicketsReturned { tickets, are_seats_freed } => {
                describe_used_return(localizer, self.order, tickets, are_seats_freed)
            }
            OrderAction::TransferOffered(ticket) => self.with_seat("org-history-transfer-offered", ticket),
            OrderAction::TransferAccepted(ticket) => self.with_seat("org-history-transfer-accepted", ticket),
            OrderAction::TransferWithdrawn(ticket) => {
                self.with_seat("org-history-transfer-withdrawn", ticket)
            }
            OrderAction::DoorNoteChanged { is_blocked: true } => localizer.t("org-history-note-blocked"),
            OrderAction::DoorNoteChanged { is_blocked: false } => localizer.t("org-history-note"),
            OrderAction::AttendanceConfirmed => localizer.t("org-history-attendance-confirmed"),
            OrderAction::LinkedToAccount => localizer.t("org-history-linked"),
            OrderAction::MarketingConsentWithdrawn => localizer.t("consent-history-withdrawn"),
            OrderAction::RefundFailed(refund) => self.with_refund("org-history-failed", refund),
            OrderAction::RefundPaidOtherwise(refund) => {
                self.with_refund("org-history-paid-otherwise", refund)
            }
            OrderAction::RefundWrittenOff(refund) => self.with_refund("org-history-written-off", refund),
            OrderAction::InvoicePaid(amount) if amount < 0 => {
                self.with_amount("org-history-payment-reversed", -amount)
            }
            OrderAction::InvoicePaid(amount)
                if self.order.intent.is_some() && !self.order.is_on_invoice() =>
            {
                self.with_amount("org-history-chargeback-paid", amount)
            }
            OrderAction::InvoicePaid(amount) => self.with_amount("org-history-invoice-paid", amount),
            OrderAction::InvoiceWrittenOff(0) => localizer.t("org-history-remainder-kept"),
            OrderAction::InvoiceWrittenOff(amount)
                if self.order.intent.is_some() && !self.order.is_on_invoice() =>
            {
                self.with_amount("org-history-chargeback-written-off", amount)
            }
            OrderAction::InvoiceWrittenOff(amount) => {
                self.with_amount("org-history-invoice-written-off", amount)
            }
            OrderAction::TicketsReissued(tickets) => localizer.count("org-history-reissued", tickets.into()),
            OrderAction::ExchangedFor(order) => {
                localizer.with("exchange-history-for", "number", &number(order))
            }
            OrderAction::ExchangedFrom(order) => {
                localizer.with("exchange-history-from", "number", &number(order))
            }
            OrderAction::RefundedThrough { order, amount } => {
                let amount = localizer.format_money(amount, self.order.currency);
                localizer.with2("exchange-history-refund", "amount", &amount, "number", &number(order))
            }
        };
        Some(HistoryEntry::new(at_ms, text, &[self.remark_details(remark)]))
    }

    /// Describes a posting and the refund that it created. Returns `None` for a posting
    /// that a remark or refund describes.
    fn posting_entry(&self, posting: &Posting, refund: Option<&Refund>) -> Option<HistoryEntry> {
        let order = self.order;
        let gateway = sum(posting, PostingAccount::Gateway);
        let sales = sum(posting, PostingAccount::Sales);
        let owed = sum(posting, PostingAccount::Owed);
        let chargebacks = sum(posting, PostingAccount::Chargebacks);
        let credited = -sum(posting, PostingAccount::Receivable);
        let refund_details = refund.map(|refund| self.refund_details(refund));
        let by_gateway = vec![self.actor((!order.is_paid_at_counter()).then_some(&Actor::Gateway), None)];
        let is_capture = order.capture_posting().is_some_and(|capture| std::ptr::eq(capture, posting));
        let is_dispute = !is_capture && is_dispute_posting(order, posting);
        let (text, details) = match (gateway, sales, chargebacks) {
            (1.., _, _) if order.is_imported() => {
                (self.with_amount("org-history-imported", gateway), vec![self.actor(order.sold_by(), None)])
            }
            (..=-1, _, _) if order.is_imported() => {
                (self.with_amount("org-history-import-reversed", -gateway), Vec::new())
            }
            (1.., _, 0) if is_dispute => {
                (self.with_amount("org-history-chargeback-reversed", gateway), by_gateway)
            }
            (..=-1, _, 0) if is_dispute => {
                (self.with_amount("org-history-charged-back", -gateway), by_gateway)
            }
            (0, _, 0) if is_dispute => return None,
            (0, _, 0) if is_capture && credited == 0 && order.paid_by_cards() > 0 => {
                (self.with_amount("cards-paid", order.paid_by_cards()), Vec::new())
            }
            (0, _, _) if sum(posting, PostingAccount::Exchange) != 0 => return None,
            (0, ..=-1, 0) => (self.with_amount("org-history-invoiced", -sales), Vec::new()),
            (1.., ..=-1, 0) if order.is_paid_at_counter() => {
                let amount = self.localizer.format_money(gateway, order.currency);
                (format!("{}: {amount}", self.localizer.t(till_payment_key(order))), Vec::new())
            }
            (1.., ..=-1, 0) => (self.with_amount("org-history-paid", gateway), by_gateway),
            (1.., _, 0) if is_capture => (self.with_amount("org-history-paid-late", gateway), by_gateway),
            (1.., _, 0) => (self.with_amount("org-history-came-back", gateway), by_gateway),
            (1.., _, _) => (self.with_amount("org-history-chargeback-reversed", gateway), by_gateway),
            (..=-1, _, 0) => (self.with_amount("org-history-refunded", -gateway), by_gateway),
            (..=-1, _, _) => (self.with_amount("org-history-charged-back", -gateway), by_gateway),
            (0, 1.., 0) => (self.describe_cancellation(posting), refund_details.unwrap_or_default()),
            (0, 0, 0) if owed < 0 => (self.with_amount("org-history-granted", -owed), refund_details?),
            // Below feature level 9, a failed refund has the same posting as a dropped refund.
            (0, 0, _) if owed > 0 => {
                let is_dropped = order.refunds.iter().any(|refund| refund.status == RefundStatus::Dropped);
                let key = if is_dropped { "org-history-dropped" } else { "org-history-failed" };
                (self.with_amount(key, owed), by_gateway)
            }
            (0, 0, 0) if credited > 0 && credited == sum(posting, PostingAccount::Goodwill) => {
                (self.with_amount("org-refund-credited", credited), Vec::new())
            }
            (0, _, _) => return None,
        };
        Some(HistoryEntry::new(posting.at_ms, text, &details))
    }

    fn describe_cancellation(&self, posting: &Posting) -> String {
        let localizer = self.localizer;
        let money = |amount: i64| localizer.format_money(amount, self.order.currency);
        // A refund to a gift card is paid at once, so it is never owed.
        let refund = money(-sum(posting, PostingAccount::Owed) - sum(posting, PostingAccount::Bank));
        let refund = match -sum(posting, PostingAccount::Fees) {
            0 => refund,
            fee => localizer.with2("org-history-kept", "back", &refund, "fee", &money(fee)),
        };
        let price = money(sum(posting, PostingAccount::Sales));
        // A posting does not name its lines, and an add-on or donation can end without a ticket.
        let key =
            if self.order.extras() > 0 { "org-history-items-canceled" } else { "org-history-cancelled" };
        let text = localizer.with2(key, "price", &price, "back", &refund);
        match -sum(posting, PostingAccount::Receivable) {
            0 => text,
            credited => format!("{text} {}", self.with_amount("org-refund-credited", credited)),
        }
    }

    /// Describes a refund that no posting describes, such as a retry, or a dispute that was not lost.
    fn refund_entry(&self, refund: &Refund) -> Option<HistoryEntry> {
        let key = match refund.status.gateway_state() {
            None if self.order.is_imported() && refund.status == RefundStatus::Settled => return None,
            None => "org-history-refund-requested",
            Some(GatewayRefundState::Disputed) => "org-history-disputed",
            Some(GatewayRefundState::DisputeWon) => "org-history-dispute-won",
            Some(
                GatewayRefundState::Refunded
                | GatewayRefundState::RefundFailed
                | GatewayRefundState::DisputeLost,
            ) => return None,
        };
        let text = self.with_amount(key, refund.amount);
        Some(HistoryEntry::new(refund.requested_at_ms, text, &self.refund_details(refund)))
    }

    fn gateway_call_entry(&self, call: &GatewayCall) -> HistoryEntry {
        let key = match (call.event.is_empty(), call.refund) {
            (true, None) => "org-history-asked-payment",
            (true, Some(_refund)) => "org-history-asked-refund",
            (false, None) => "org-history-told-payment",
            (false, Some(_refund)) => "org-history-told-refund",
        };
        let text = self.localizer.with2(key, "count", &call.tries.to_string(), "said", &call.said);
        HistoryEntry { is_payment: true, ..HistoryEntry::new(call.at_ms, text, &[]) }
    }

    fn scan_entry(&self, ticket: u8, scan: &GatePassage, is_undone: bool) -> HistoryEntry {
        let key = if scan.is_exit { "org-history-exit" } else { "org-history-entry" };
        let gate =
            (!scan.gate.is_empty()).then(|| self.localizer.with("org-history-gate", "gate", &scan.gate));
        let objection = scan.objection.map(|_denial| self.localizer.t("org-history-objection"));
        let state = is_undone.then(|| self.localizer.t("org-history-scan-undone"));
        let details =
            [gate, Some(self.staff_name(&scan.by)), objection, state].map(Option::unwrap_or_default);
        HistoryEntry::new(scan.at_ms, self.with_seat(key, ticket), &details)
    }
}

fn is_about_payment(event: &OrderEvent<'_>) -> bool {
    if let OrderEvent::Posting(posting, _refund) = event {
        // A cancellation reverses a sale of the order's own tickets.
        return sum(posting, PostingAccount::Sales) <= 0;
    }
    matches!(
        event,
        OrderEvent::Refund { .. }
            | OrderEvent::Remark(AuditRemark {
                action: OrderAction::PaymentRequested { .. }
                    | OrderAction::PaidOut(_)
                    | OrderAction::RefundFailed(_)
                    | OrderAction::RefundPaidOtherwise(_)
                    | OrderAction::RefundWrittenOff(_)
                    | OrderAction::InvoicePaid(_)
                    | OrderAction::InvoiceWrittenOff(_),
                ..
            })
    )
}

/// Describes a return of tickets that had been used for entry.
pub(crate) fn describe_used_return(
    localizer: &Localizer,
    order: &Order,
    tickets: u16,
    are_seats_freed: bool,
) -> String {
    let key = match (has_seat_tickets(order), are_seats_freed) {
        (false, _) => "org-history-used",
        (true, true) => "org-history-used-freed",
        (true, false) => "org-history-used-kept",
    };
    localizer.count(key, tickets.into())
}

pub(crate) fn has_seat_tickets(order: &Order) -> bool {
    order.tickets.iter().any(|ticket| matches!(ticket.place.place, SeatOrArea::Seat(_)))
}

fn join_details(details: &[String]) -> String {
    let details: Vec<&str> = details.iter().map(String::as_str).filter(|part| !part.is_empty()).collect();
    details.join(" · ")
}
