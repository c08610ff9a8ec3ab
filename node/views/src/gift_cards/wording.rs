//! The wording of the parts that gift cards and passes pay or get back.

use marquee_ledger::gift_cards::{CardCode, CardRefund};
use marquee_ledger::money::{Purchase, PurchaseView, RefundPreview};
use marquee_ledger::{Currency, Order};
use marquee_texts::Texts;

/// Names a gift card, or a pass with a number of its visits.
#[must_use]
pub fn card_label(texts: Texts, suffix: &str, visits: usize) -> String {
    if visits == 0 {
        return texts.with("cards-gift-card", "suffix", suffix);
    }
    format!("{} ({})", texts.with("cards-pass", "suffix", suffix), texts.count("cards-visits", visits))
}

/// States the amount or the visits that return to the card that paid them.
#[must_use]
pub(crate) fn describe_card_refund(
    texts: Texts,
    purchase: &Purchase,
    refund: &CardRefund,
    currency: Currency,
) -> String {
    let suffix = payment_suffix(purchase, refund);
    match refund.visits {
        0 => texts.with2(
            "cards-refund-amount",
            "amount",
            texts.money(refund.amount, currency),
            "suffix",
            suffix,
        ),
        visits => texts.count_with("cards-refund-visits", usize::from(visits), "suffix", suffix),
    }
}

/// Returns a sentence for each card to which a quoted refund returns something.
#[must_use]
pub fn describe_card_refunds(texts: Texts, view: &PurchaseView<'_>, preview: &RefundPreview) -> Vec<String> {
    let Some(state) = view.state() else { return Vec::new() };
    preview
        .cards
        .iter()
        .map(|refund| describe_card_refund(texts, &state.purchase, refund, view.order().currency))
        .collect()
}

/// Announces credit, with its code if the reader may see that.
#[must_use]
pub fn describe_credit(texts: Texts, amount: &str, venue: &str, code: Option<CardCode>) -> String {
    let mut sentences = vec![texts.with2("cards-credit-given", "amount", amount, "venue", venue)];
    sentences.extend(code.map(|code| texts.with("cards-credit-code", "code", code.reveal())));
    sentences.join(" ")
}

/// Adds the part that cards paid to the description of an order's `other` payment.
#[must_use]
pub fn with_card_part(texts: Texts, order: &Order, other: String) -> String {
    let paid = order.paid_by_cards();
    if paid == 0 {
        return other;
    }
    let cards = texts.with("cards-paid", "amount", texts.money(paid, order.currency));
    match order.amount_due() - paid {
        ..=0 => cards,
        rest => format!("{cards} · {}: {other}", texts.money(rest, order.currency)),
    }
}

pub(crate) fn refund_label(texts: Texts, purchase: &Purchase, refund: &CardRefund) -> String {
    if refund.is_credit {
        return texts.t("cards-as-credit").into_owned();
    }
    card_label(texts, payment_suffix(purchase, refund), usize::from(refund.visits))
}

fn payment_suffix<'p>(purchase: &'p Purchase, refund: &CardRefund) -> &'p str {
    let payment = purchase.card_payments.iter().find(|payment| payment.card == refund.card);
    payment.map_or("", |payment| payment.suffix.as_str())
}
