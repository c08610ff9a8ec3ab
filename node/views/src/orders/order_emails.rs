//! The subject and text of e-mails to buyers and ticket holders.

use marquee_http::App;
use marquee_ledger::accounting::documents::BankDetails;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::change::{OrderNotice, TicketNotice};
use marquee_ledger::orders::eligibility::{Action, Party, Prohibition};
use marquee_ledger::orders::order::RefundStatus;
use marquee_ledger::{BookingNumber, Order};
use marquee_state::messages::RefundAlert;
use marquee_texts::Texts;

use crate::catalog::display_text::format_order_refund_terms;
use crate::catalog::start_text::format_start;
use crate::gift_cards::sold_cards::wording;
use crate::messaging::email_dates::{DatesPurpose, EmailDates, format_item};
use crate::messaging::emails::EmailContent;
use crate::messaging::notification_text::{describe_venue_change, kind_and_title_key};
use crate::orders::purchase_details::PurchaseDetails;
use crate::packages::pass_wording::pass_key;
use crate::payments::failure_text::describe_payment_failure;
use crate::refunds::refund_text::{
    describe_cancellation, describe_exchange, describe_owed_transfer, describe_refund,
    describe_transfer_request,
};

/// A request for a bank transfer that is sent later than this after the order is worded as a reminder.
const FIRST_REQUEST_MS: u64 = 3_600_000;

/// Context for composing an e-mail about an order.
pub(crate) struct OrderEmailContext<'s> {
    pub(crate) app: &'s App,
    pub(crate) texts: Texts,
    /// The order that the notice is addressed to. It has the notice's payment or refund.
    pub(crate) order: &'s Order,
    /// Everything that the recipient may see.
    pub(crate) purchase: &'s PurchaseDetails,
    /// The items that the e-mail is about.
    pub(crate) about: &'s PurchaseDetails,
    /// The seller's account, for a request to pay by bank transfer.
    pub(crate) bank: Option<&'s BankDetails>,
    /// For a rescheduling, the indices of the recipient's valid tickets that were scanned.
    pub(crate) scanned: &'s [usize],
}

impl OrderEmailContext<'_> {
    pub(crate) fn compose_notice(&self, notice: OrderNotice) -> EmailContent {
        let purpose = match notice {
            OrderNotice::Booked
            | OrderNotice::Exchanged
            | OrderNotice::Reissued
            | OrderNotice::Ticket { what: TicketNotice::Accepted | TicketNotice::ValidAgain, .. } => {
                DatesPurpose::Visit
            }
            OrderNotice::Cancelled { .. } | OrderNotice::ChargedBack => DatesPurpose::Cancellation,
            OrderNotice::Unfulfilled
            | OrderNotice::Refunded { .. }
            | OrderNotice::RefundFailed { .. }
            | OrderNotice::RefundSent { .. }
            | OrderNotice::Moved { .. }
            | OrderNotice::VenueChanged(_)
            | OrderNotice::Declined
            | OrderNotice::PaymentDue
            | OrderNotice::Expired
            | OrderNotice::Ticket { .. } => DatesPurpose::Change,
        };
        EmailContent {
            paragraphs: self.paragraphs(notice),
            dates: EmailDates::new(self.app, self.texts, self.about, purpose),
            starts_with_dates: purpose == DatesPurpose::Visit
                && self.has_dates()
                && !has_blocked_tickets(self.order),
            ..EmailContent::with_title(self.texts, self.subject(notice))
        }
    }

    /// Returns a text about tickets, or its counterpart if the e-mail is only about gift cards and passes.
    pub(crate) fn translate(&self, key: &str) -> String {
        self.texts.t(wording(key, !self.has_dates())).into_owned()
    }

    fn has_dates(&self) -> bool {
        self.about.items.iter().any(|item| item.date.is_some())
    }

    fn subject(&self, notice: OrderNotice) -> String {
        let Self { texts, order, about, .. } = *self;
        if let (OrderNotice::Booked, Some(name)) = (notice, &about.package) {
            return texts.with(pass_key("season-email", about.is_pass()), "name", name);
        }
        if notice == OrderNotice::Exchanged && order.is_seat_move() {
            return texts.with("email-seat-move", "title", &about.title);
        }
        let item = about.leading_item();
        let is_one_item = about.items.len() == 1;
        let is_partial_return = matches!(notice, OrderNotice::Cancelled { .. })
            && is_one_item
            && item.performance.performance.status != PerformanceStatus::Cancelled
            && order.valid_tickets().next().is_some();
        let is_reminder = self.app.now_ms().saturating_sub(order.placed_at_ms) > FIRST_REQUEST_MS
            || order.invoice_payments() > 0;
        let key = if is_partial_return {
            "confirmation-partly-canceled"
        } else if notice == OrderNotice::PaymentDue && is_reminder {
            "email-payment-reminder"
        } else {
            let performance = is_one_item.then_some(&item.performance);
            wording(kind_and_title_key(notice, performance).1, !self.has_dates())
        };
        texts.with(key, "title", if is_one_item { &item.performance.event.facts.title } else { &about.title })
    }

    fn paragraphs(&self, notice: OrderNotice) -> Vec<String> {
        let Self { texts, order, bank, .. } = *self;
        // Canceling any of its performances ends an unpaid basket.
        let canceled = self.about.items.iter().find(|item| {
            notice == OrderNotice::Expired
                && item.performance.performance.status == PerformanceStatus::Cancelled
        });
        let showing = &canceled.unwrap_or_else(|| self.about.leading_item()).performance;
        let now_ms = self.app.now_ms();
        let when = |at_ms| texts.format_time(at_ms, &showing.zone, 0);
        let translate = |key: &str| self.translate(key);
        let is_blocked = self.about.items.iter().any(|item| has_blocked_tickets(&item.order));
        let unless_blocked = |key: &str| translate(if is_blocked { "letter-blocked-words" } else { key });
        let moved = |from_ms: u64| {
            // Staff may still undo the scans, so the text must be true either way.
            let validity = translate(if self.scanned.is_empty() {
                "letter-moved-valid"
            } else {
                "letter-moved-scanned"
            });
            let moved =
                format!("{} {validity}", texts.with("letter-moved-words", "before", when(from_ms).text));
            let starts =
                format_start(texts, showing.performance.schedule.starts_at_ms, &showing.zone, 0).text;
            [texts.with("confirmation-new-time", "when", starts), moved]
                .into_iter()
                .chain(is_blocked.then(|| translate("letter-blocked-words")))
        };
        let is_off = showing.performance.status == PerformanceStatus::Cancelled;
        let reason = (is_off && !showing.performance.cancelled_because.is_empty())
            .then(|| texts.with("letter-off-words", "reason", &showing.performance.cancelled_because));
        match notice {
            OrderNotice::Booked => vec![unless_blocked("letter-booked-words")],
            OrderNotice::Unfulfilled if order.is_paid_by_transfer() => {
                let refund = describe_owed_transfer(texts, order);
                std::iter::once(translate("bank-transfer-too-late")).chain(refund).collect()
            }
            OrderNotice::Unfulfilled => {
                let exchange = order.replacement().map(|_failed| translate("email-exchange-failed"));
                std::iter::once(translate("letter-unfulfilled-words")).chain(exchange).collect()
            }
            OrderNotice::Exchanged if order.is_seat_move() => {
                vec![translate("email-seat-move-words"), unless_blocked("letter-booked-words")]
            }
            OrderNotice::Exchanged => {
                let replaced =
                    order.replacement().and_then(|replacement| self.purchase.item(replacement.order));
                let mut paragraphs =
                    describe_exchange(texts, order, replaced.map(|item| format_item(texts, item)));
                paragraphs.extend(self.about.package.is_some().then(|| translate("email-exchanged-codes")));
                paragraphs.push(unless_blocked("letter-booked-words"));
                paragraphs.push(format_order_refund_terms(texts, order, when, now_ms));
                paragraphs
            }
            OrderNotice::Cancelled { refund } => {
                // Without a refund, the cancellation lowers the debt of the order's payer, which another buyer may have.
                let stated = if refund.is_some() { Some(order) } else { self.purchase.debtor(order) };
                reason
                    .into_iter()
                    .chain(stated.and_then(|order| describe_cancellation(texts, order, refund)))
                    .collect()
            }
            OrderNotice::Refunded { refund }
            | OrderNotice::RefundFailed { refund }
            | OrderNotice::RefundSent { refund } => {
                describe_refund(texts, order, refund).into_iter().collect()
            }
            OrderNotice::ChargedBack => {
                let unpaid = is_blocked.then(|| translate("payment-charged-back-unpaid"));
                std::iter::once(translate("letter-charged-back-words")).chain(unpaid).collect()
            }
            OrderNotice::Reissued => vec![unless_blocked("letter-reissued-words")],
            OrderNotice::Moved { from_ms } => {
                // Even if all tickets are scanned, staff may undo the scans after this e-mail is sent.
                let mut terms = format_order_refund_terms(texts, order, when, now_ms);
                if !self.scanned.is_empty() {
                    terms = texts.with("letter-moved-unused-terms", "terms", terms);
                }
                moved(from_ms).chain([terms]).collect()
            }
            OrderNotice::VenueChanged(change)
            | OrderNotice::Ticket { what: TicketNotice::VenueChanged(change), .. } => {
                let mut paragraphs = describe_venue_change(texts, showing, change);
                paragraphs.push(unless_blocked("letter-venue-changed-words"));
                paragraphs
            }
            OrderNotice::Declined => {
                vec![
                    translate("letter-unpaid-words"),
                    describe_payment_failure(texts, &order.payment).into_owned(),
                ]
            }
            OrderNotice::PaymentDue => {
                let Some(due) = order.transfer_due() else { return Vec::new() };
                let mut paragraphs = vec![describe_transfer_request(
                    texts,
                    order,
                    &when(due.due_at_ms).text,
                    due.due_at_ms < now_ms,
                )];
                paragraphs.extend(
                    due.instructions_with(bank).lines().filter(|line| !line.is_empty()).map(str::to_owned),
                );
                paragraphs.push(texts.with2(
                    "labeled-value",
                    "label",
                    translate("bank-transfer-reference"),
                    "value",
                    BookingNumber::from(order.id),
                ));
                paragraphs.extend([translate("bank-transfer-next"), translate("bank-transfer-see-booking")]);
                paragraphs
            }
            OrderNotice::Expired => reason
                .into_iter()
                .chain([translate(if is_off {
                    "bank-transfer-canceled-words"
                } else {
                    "bank-transfer-ended-words"
                })])
                .chain(describe_owed_transfer(texts, order))
                .collect(),
            OrderNotice::Ticket { ticket, what: TicketNotice::Offered } => {
                vec![texts.with("letter-offered-words", "name", self.transfer_sender_name(ticket))]
            }
            OrderNotice::Ticket { what: TicketNotice::Accepted, .. } => {
                vec![unless_blocked("letter-booked-words")]
            }
            OrderNotice::Ticket { what: TicketNotice::Cancelled, .. } => {
                let key = if order.is_free_of_charge() {
                    "letter-holder-free-canceled"
                } else {
                    "letter-holder-cancelled-words"
                };
                reason.into_iter().chain([translate(key)]).collect()
            }
            OrderNotice::Ticket { what: TicketNotice::Blocked, .. } => {
                vec![translate("letter-blocked-words")]
            }
            OrderNotice::Ticket { what: TicketNotice::ValidAgain, .. } => {
                vec![translate("letter-valid-again-words")]
            }
            OrderNotice::Ticket { what: TicketNotice::Moved { from_ms }, .. } => moved(from_ms).collect(),
        }
    }

    fn transfer_sender_name(&self, ticket: u8) -> String {
        let giver = self
            .order
            .tickets
            .get(usize::from(ticket))
            .map(|transferred| &self.order.holder(transferred).name);
        giver
            .filter(|name| is_plain_name(name))
            .map_or_else(|| self.texts.t("somebody").into_owned(), Clone::clone)
    }
}

/// Returns whether an e-mail may show a name. Names are user input and mail clients linkify URLs, so a name must not look
/// like a URL or an e-mail address.
pub(crate) fn is_plain_name(name: &str) -> bool {
    !name.is_empty()
        && !name.contains(['/', '@', ':'])
        && name.split('.').skip(1).all(|rest| rest.is_empty() || rest.starts_with(' '))
}

/// Returns whether a dispute keeps the order's valid tickets from admitting.
pub(crate) fn has_blocked_tickets(order: &Order) -> bool {
    (0..order.tickets.len())
        .any(|index| order.permits(Action::Admit, Party::Scanner, index, false) == Err(Prohibition::Disputed))
}

/// Returns whether a later change has made a notice to the buyer wrong. That change has its own e-mail.
pub(crate) fn is_outdated(order: &Order, notice: OrderNotice) -> bool {
    let has_valid = order.valid_tickets().next().is_some();
    match notice {
        OrderNotice::Booked
        | OrderNotice::Reissued
        | OrderNotice::Exchanged
        | OrderNotice::Moved { .. }
        | OrderNotice::VenueChanged(_) => !has_valid,
        OrderNotice::ChargedBack => has_valid && !order.tickets.iter().any(|ticket| ticket.is_charged_back),
        OrderNotice::PaymentDue => !order.awaits_transfer(),
        OrderNotice::Expired => !order.has_missed_transfer(),
        OrderNotice::RefundFailed { refund } => !RefundAlert::Failed(refund).applies_to(order),
        OrderNotice::RefundSent { refund } => !order
            .refunds
            .get(usize::from(refund.0))
            .is_some_and(|refund| refund.status == RefundStatus::Requested || refund.status.is_refunded()),
        OrderNotice::Unfulfilled
        | OrderNotice::Cancelled { .. }
        | OrderNotice::Refunded { .. }
        | OrderNotice::Declined
        | OrderNotice::Ticket { .. } => false,
    }
}
