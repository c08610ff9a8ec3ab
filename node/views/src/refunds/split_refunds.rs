//! Puts a cancellation's refunds from several payments of a purchase into one e-mail.
//!
//! The ledger sends a notice for each payment. The cancellation's e-mail lists them all, and the others are skipped.

use marquee_ledger::change::OrderNotice;
use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::orders::history::{Actor, OrderAction};
use marquee_ledger::orders::order::{Refund, RefundId, RefundStatus};
use marquee_ledger::{BookingNumber, Order, OrderId};
use marquee_services::orders::history::sum;
use marquee_texts::Texts;

use crate::gift_cards::refund_text::{CardRefundTexts, possible_card_refund};
use crate::refunds::refund_text::describe_refund;

/// A refund from the payment of another order.
struct RefundPart<'o> {
    payer: &'o Order,
    id: RefundId,
    refund: &'o Refund,
}

/// Adds a change's further refunds to cards and from the other `orders` of the purchase, after the sum of all.
/// `paragraphs` ends with the notice's own refund, if it has one. `shown` is the booking whose number the e-mail shows.
pub(crate) fn add_other_refunds(
    texts: Texts,
    order: &Order,
    notice: OrderNotice,
    orders: &[Order],
    cards: &CardRefundTexts<'_>,
    shown: OrderId,
    paragraphs: &mut Vec<String>,
) {
    let refund = if let OrderNotice::Cancelled { refund } = notice {
        refund
    } else {
        possible_card_refund(order, notice)
    };
    let own = refund.and_then(|id| order.refunds.get(usize::from(id.0)));
    let first = paragraphs.len().saturating_sub(usize::from(own.is_some()));
    let mut amounts = Vec::<i64>::new();
    amounts.extend(own.map(|own| own.amount));
    if let Some((_main, parts)) =
        refund.and_then(|id| card_parts(order, id, orders, cards)).filter(|found| Some(found.0) == refund)
    {
        paragraphs.extend(parts.iter().filter_map(|id| cards.get(order.id, *id)));
        amounts.extend(parts.iter().map(|id| order.refunds[usize::from(id.0)].amount));
    }
    let is_cancellation = matches!(notice, OrderNotice::Cancelled { .. });
    let others = if is_cancellation { other_refunds(order, own, orders) } else { Vec::new() };
    for RefundPart { payer, id, refund } in others {
        let Some(text) = cards.get(payer.id, id).or_else(|| describe_refund(texts, payer, id)) else {
            continue;
        };
        // A date of a basket has no payment of its own to tell apart from this one.
        let source = (payer.id != shown && (payer.id != order.payer_id() || own.is_some()))
            .then(|| texts.with("email-refund-source", "number", BookingNumber::from(payer.id).to_string()));
        paragraphs.push(source.into_iter().chain([text]).collect::<Vec<_>>().join(" "));
        amounts.push(refund.amount);
    }
    if amounts.len() > 1 {
        let total = texts.money(amounts.iter().sum::<i64>(), order.currency);
        paragraphs.insert(first, texts.with("email-refund-sum", "amount", total));
    }
}

/// Returns whether the notice is about a refund that another e-mail states.
pub(crate) fn is_stated_elsewhere(
    payer: &Order,
    notice: OrderNotice,
    orders: &[Order],
    cards: &CardRefundTexts<'_>,
) -> bool {
    let OrderNotice::Refunded { refund } = notice else { return false };
    is_for_other_order(payer, refund, orders)
        || card_parts(payer, refund, orders, cards).is_some_and(|(_main, parts)| parts.contains(&refund))
}

/// Returns the main refund of the change that granted `id`, and the refunds to cards that its e-mail also states.
/// As in the notice of a cancellation, the main one is the money, or else the last card's part.
fn card_parts(
    order: &Order,
    id: RefundId,
    orders: &[Order],
    cards: &CardRefundTexts<'_>,
) -> Option<(RefundId, Vec<RefundId>)> {
    let at_ms = order.refunds.get(usize::from(id.0))?.requested_at_ms;
    let (mut parts, money): (Vec<RefundId>, Vec<RefundId>) = (0..=u16::MAX)
        .zip(&order.refunds)
        .filter(|(_index, refund)| {
            refund.requested_at_ms == at_ms && !matches!(refund.status, RefundStatus::AtGateway { .. })
        })
        .map(|(index, _refund)| RefundId(index))
        .filter(|part| !is_for_other_order(order, *part, orders))
        .partition(|part| cards.get(order.id, *part).is_some());
    let main = money.first().copied().or_else(|| parts.pop())?;
    Some((main, parts))
}

/// Returns whether the cancellation e-mail of another order states the refund.
fn is_for_other_order(payer: &Order, refund: RefundId, orders: &[Order]) -> bool {
    let Some(refund) = payer.refunds.get(usize::from(refund.0)) else { return false };
    let is_same = |part: &RefundPart<'_>| {
        (part.payer.id, part.refund.requested_at_ms, part.refund.amount)
            == (payer.id, refund.requested_at_ms, refund.amount)
    };
    orders.iter().any(|order| {
        // A cancellation leaves a remark only if the order's own payment refunds nothing.
        let has_remark = cancellation_times(order).contains(&refund.requested_at_ms);
        let own =
            order.refunds.iter().find(|own| !has_remark && own.requested_at_ms == refund.requested_at_ms);
        other_refunds(order, own, orders).iter().any(is_same)
    })
}

/// Returns the other refunds of the cancellation that granted `own`. A notice without a refund identifies its
/// cancellation only if the order has just one of that kind.
fn other_refunds<'o>(order: &Order, own: Option<&Refund>, orders: &'o [Order]) -> Vec<RefundPart<'o>> {
    let at_ms = match (own, cancellation_times(order).as_slice()) {
        (Some(own), _) => own.requested_at_ms,
        (None, [only]) => *only,
        (None, _) => return Vec::new(),
    };
    let postings = || order.postings.iter().filter(move |posting| posting.at_ms == at_ms);
    if postings().filter(|posting| sum(posting, PostingAccount::Sales) > 0).count() != 1 {
        return Vec::new();
    }
    let mut listed = Vec::new();
    let parts = postings().filter_map(|posting| {
        // A till sends its own notices, and a bank's decision is no cancellation.
        let remark = posting.remark.as_ref().filter(|remark| {
            matches!(remark.actor, Some(Actor::Buyer | Actor::Account(_) | Actor::System))
        })?;
        let OrderAction::RefundedThrough { order: id, amount } = remark.action else { return None };
        let payer = orders.iter().find(|payer| payer.id == id && payer.buyer.email == order.buyer.email)?;
        let (index, refund) = (0..=u16::MAX).zip(&payer.refunds).find(|(index, refund)| {
            (refund.requested_at_ms, refund.amount) == (at_ms, amount) && !listed.contains(&(id, *index))
        })?;
        // A gift card and the gateway can get equal amounts.
        listed.push((id, index));
        Some(RefundPart { payer, id: RefundId(index), refund })
    });
    parts.collect()
}

fn cancellation_times(order: &Order) -> Vec<u64> {
    let remarks =
        order.remarks().filter(|(_at_ms, remark)| matches!(remark.action, OrderAction::Cancelled { .. }));
    remarks.map(|(at_ms, _remark)| at_ms).collect()
}
