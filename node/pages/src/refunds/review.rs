//! The review step of the [refund form](super::staff_refund).

use marquee_ledger::money::PurchaseView;
use marquee_ledger::money::quote::Payout;
use marquee_ledger::packages::RenewalStatus;
use marquee_ledger::refunds::remaining_dates::RemainingDate;
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::problem::Problem;
use marquee_views::gift_cards::wording::describe_card_refunds;
use marquee_views::messaging::email_dates::count_seats;
use marquee_views::orders::purchase_details::{PurchaseDetails, PurchaseItem};

use super::staff_refund::{ItemCheckbox, RefundSelection, ticket_id};
use crate::back_office::access::OrganizerContext;
use crate::orders::staff::order_history::has_seat_tickets;
use crate::packages::added_date_bookings;

/// The refund awaiting confirmation.
pub(super) struct RefundReview {
    pub(crate) words: String,
    pub(crate) lines: Vec<(String, String)>,
    /// The label, seats and amount of each remaining date.
    pub(crate) dates: Vec<(String, String, String)>,
    /// The tickets and cards that a refund of all remaining dates leaves valid.
    pub(crate) unaffected: Vec<String>,
    /// The effects on a subscription and on other ticket holders.
    pub(crate) notes: Vec<String>,
    /// Explains why the amount is lower than the price of the tickets.
    pub(super) deductions: Vec<String>,
    /// Explains how the buyer gets the money, unless the gateway pays it at once.
    pub(super) payout_warnings: Vec<String>,
    pub(super) used_warning: Option<String>,
    /// Whether the caller can choose to put the seats of used tickets back on sale.
    pub(super) can_free_seats: bool,
    pub(crate) amount: String,
    /// The reviewed amount in minor units, used to detect changes made after the review.
    pub(super) expected: i64,
    /// The ids of the selected tickets, or the indices of the selected lines.
    pub(crate) tickets: String,
    pub(super) confirm_label: String,
}

impl RefundReview {
    /// Lists what a refund of all remaining `dates` covers, and what it leaves alone.
    pub(super) fn add_remaining_dates(
        &mut self,
        organizer: &OrganizerContext,
        purchase: &PurchaseDetails,
        dates: &[RemainingDate],
    ) -> Result<(), Problem> {
        let localizer = &organizer.localizer;
        self.words = localizer.count("org-refund-review-remaining", dates.len() as u64);
        for item in &purchase.items {
            let date = dates.iter().find(|date| date.order == item.order.id);
            let canceled = date.map_or(&[][..], |date| date.tickets.as_slice());
            let mut seats = Vec::new();
            let mut kept = Vec::new();
            for ((index, ticket), seat) in item.order.valid_tickets().zip(item.named_seats(&organizer.app)?) {
                if !canceled.contains(&index) {
                    kept.push(seat);
                    continue;
                }
                seats.push(seat);
                if ticket.transferred.is_some() {
                    self.add_note(localizer.t("org-refund-holders-told"));
                }
            }
            if let Some(date) = date {
                let amount = localizer.format_money(date.amount, item.order.currency);
                self.dates.push((item.label(), count_seats(&seats).join("; "), amount));
                self.add_subscription_notes(organizer, item)?;
            }
            let key = match &item.date {
                _ if item.order.valid_tickets().count() == canceled.len() => continue,
                None => "org-refund-left-card",
                Some(date) if date.starts_at_ms <= localizer.now_ms() => "org-refund-left-past",
                Some(_upcoming) => "org-refund-left-used",
            };
            self.unaffected.push(localizer.with2(
                key,
                "item",
                &item.label(),
                "seats",
                &count_seats(&kept).join("; "),
            ));
        }
        Ok(())
    }

    fn add_subscription_notes(
        &mut self,
        organizer: &OrganizerContext,
        item: &PurchaseItem,
    ) -> Result<(), Problem> {
        let Some(name) = item.order.package_name() else { return Ok(()) };
        let localizer = &organizer.localizer;
        let selling = &organizer.app.selling;
        let sale = RemoteRecords::none().supplement(selling, &item.order)?.package;
        if sale.is_some_and(|sale| sale.is_fixed) && item.performance.has_seats() {
            self.add_note(localizer.with("org-refund-ends-subscription", "name", name));
        }
        for (_order, date) in added_date_bookings(&organizer.page_context, &item.order)? {
            self.add_note(localizer.with("season-added-stays", "item", &date));
        }
        for (series, renewal) in selling.next_renewals(item.order.id)? {
            let name = &series.definition.name;
            if renewal.status == RenewalStatus::Open {
                self.add_note(localizer.with("org-refund-renewal-released", "name", name));
            } else if matches!(renewal.status, RenewalStatus::Renewed(_)) {
                self.add_note(localizer.with("org-refund-renewal-stays", "name", name));
            }
        }
        Ok(())
    }

    fn add_note(&mut self, note: String) {
        if !self.notes.contains(&note) {
            self.notes.push(note);
        }
    }
}

/// `text_key` adapts a text to what the order sells.
pub(super) fn build_review(
    organizer: &OrganizerContext,
    purchase: &PurchaseView<'_>,
    tickets: &[ItemCheckbox],
    selection: &RefundSelection,
    text_key: impl Fn(&'static str) -> &'static str,
) -> RefundReview {
    let order = purchase.order();
    let localizer = &organizer.localizer;
    let money = |amount: i64| localizer.format_money(amount, order.currency);
    let RefundSelection { cancels, tickets: chosen, preview, .. } = selection;
    let words = if *cancels {
        localizer.count(text_key("org-refund-review-tickets"), chosen.len() as u64)
    } else {
        localizer.t("org-refund-review-amount")
    };
    let ids: Vec<String> = chosen
        .iter()
        .map(|index| ticket_id(order, *index).to_string())
        .chain(selection.lines.iter().map(u16::to_string))
        .collect();
    let shown: Vec<&ItemCheckbox> = tickets.iter().filter(|ticket| ids.contains(&ticket.id)).collect();
    let used = shown.iter().filter(|ticket| *cancels && ticket.is_used).count();
    let quote = preview.quote;
    let deductions = [
        ("org-refund-retained", quote.fee),
        ("org-refund-credited", quote.credited),
        ("org-refund-already-returned", quote.already_returned),
    ];
    let payout_warnings = preview.payouts.iter().filter_map(|(payout, amount)| {
        let warning = localizer.t(match payout {
            _ if selection.is_credit && order.buyer.email.is_empty() => "cards-credit-without-email",
            _ if selection.is_credit => "cards-credit-hint",
            Payout::Gateway => return None,
            Payout::AfterDispute => "org-refund-after-dispute",
            Payout::BoxOffice => "counter-refund-warning",
            Payout::BankTransfer => "org-refund-bank-transfer",
        });
        Some(if *amount == quote.amount { warning } else { format!("{}: {warning}", money(*amount)) })
    });
    RefundReview {
        words,
        dates: Vec::new(),
        unaffected: Vec::new(),
        notes: Vec::new(),
        lines: shown.iter().map(|ticket| (ticket.place.clone(), ticket.price.clone())).collect(),
        deductions: deductions
            .into_iter()
            .filter(|(_key, amount)| *amount > 0)
            .map(|(key, amount)| localizer.with(key, "amount", &money(amount)))
            .collect(),
        payout_warnings: describe_card_refunds(localizer.texts(), purchase, preview)
            .into_iter()
            .chain(payout_warnings)
            .collect(),
        used_warning: (used > 0).then(|| localizer.count("org-refund-used", used as u64)),
        can_free_seats: used > 0 && has_seat_tickets(order),
        amount: money(quote.amount),
        expected: selection.reviewed_amount(),
        tickets: ids.join(" "),
        confirm_label: match preview.payouts.as_slice() {
            _ if selection.is_credit => localizer.t("cards-refund-as-credit"),
            [(Payout::Gateway, _)] if preview.cards.is_empty() => {
                localizer.with(text_key("till-refund-card"), "amount", &money(quote.amount))
            }
            _ if quote.amount > 0 => localizer.with("org-refund-confirm", "amount", &money(quote.amount)),
            _ if *cancels => localizer.t("org-refund-confirm-nothing"),
            _ => localizer.with("till-refund-invoice", "amount", &money(quote.credited)),
        },
    }
}
