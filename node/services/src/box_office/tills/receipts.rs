//! A till's receipts, with the ledger's records about them.

use std::collections::BTreeSet;

use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::box_office::till::{Receipt, ReceiptAnnotations, ReceiptEvent};
use marquee_ledger::gift_cards::CardState;
use marquee_ledger::ids::CardId;
use marquee_ledger::pricing::TaxTotal;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{FatalError, Order, TillId};

use crate::box_office::reports::Reversals;
use crate::box_office::staff_access::{StaffPermission, authorize};
use crate::box_office::staff_orders::StaffOrder;
use crate::box_office::{Parsed, read_ledger, run_blocking};
use crate::{NodeServices, Problem, RequestContext};

/// A receipt with the records that complete it. Amounts are in minor units.
pub struct TillReceipt {
    /// The till that issued the receipt.
    pub till: TillId,
    /// The immutable record.
    pub receipt: Receipt,
    /// The card approval and the fiscal signature.
    pub annotations: ReceiptAnnotations,
    /// The amounts that gift cards and passes paid; negative for refunds to them.
    pub cards: Vec<(CardId, i64)>,
    /// The pending card amount; negative for a refund.
    pub card_due: Option<i64>,
    /// Whether the receipt is an exchange that waits for its card payment.
    pub is_exchange_pending: bool,
    /// The returned amount by tax rate, if the ledger has recorded it.
    pub returned_tax: Option<Vec<TaxTotal>>,
    /// The session's sums, if the receipt closes one. Otherwise zero.
    pub closing: ClosingSums,
    /// All receipts of a basket including this one, if this is its last. Otherwise empty.
    pub basket: Vec<Self>,
    /// The number of the first receipt of the basket that this one ends.
    basket_start: Option<u64>,
}

/// The sums of a closed session that its own record lacks, in minor units.
#[derive(Default)]
pub struct ClosingSums {
    /// Sales minus returns by tax rate.
    pub tax: Vec<TaxTotal>,
    /// The gift cards and passes sold, minus those returned.
    pub gift_cards_sold: i64,
    /// The sum that gift cards and passes paid.
    pub paid_by_gift_cards: i64,
    /// The returns of tickets that resellers had sold.
    pub reseller_returns: i64,
    /// The voids, returns and payouts.
    pub reversals: Reversals,
}

/// The receipt of an operation, for the clerk who has just performed it.
pub struct IssuedReceipt {
    /// The operation's last receipt.
    pub receipt: TillReceipt,
    /// The order that was sold or handed out, with its ticket codes.
    pub order: Option<StaffOrder>,
    /// The current state of the gift cards and passes that paid or were refunded.
    pub balances: Vec<CardState>,
}

/// The tickets that a receipt hands out. Every response and printout of a receipt gets its codes through this.
pub struct ReceiptTickets {
    /// The order that has the tickets.
    pub order: Order,
    /// Indices of the valid tickets that still have the code that the receipt was issued with. A newer code needs a
    /// new hand-out, which the order's history records.
    pub unchanged: Vec<usize>,
}

/// Returns up to `limit` receipts with numbers below `before`, newest first, and the number of the last if more follow.
pub fn list_receipts(
    context: &RequestContext,
    till: TillId,
    before: Parsed<Option<u64>>,
    limit: usize,
) -> Result<(Vec<TillReceipt>, Option<u64>), Problem> {
    authorize(context, till.office(), StaffPermission::Counter)?;
    let last = before?.map_or(u64::MAX, |before| before.saturating_sub(1));
    let mut numbers = read_ledger(context.replica(), |ledger| ledger.receipt_numbers(till, last, limit + 1))?;
    let has_more = numbers.len() > limit;
    numbers.truncate(limit);
    let receipts = numbers.iter().map(|number| TillReceipt::load(context.replica(), till, *number));
    Ok((receipts.collect::<Result<_, _>>()?, numbers.last().copied().filter(|_last| has_more)))
}

/// Returns the number of a receipt's session, and that session's receipts from its opening up to `last`.
#[compile_once]
pub async fn list_session(
    context: &RequestContext,
    till: TillId,
    last: u64,
) -> Result<(u32, Vec<TillReceipt>), Problem> {
    authorize(context, till.office(), StaffPermission::Counter)?;
    let session = load_receipt(context.replica(), till, last)?.session;
    run_blocking(context, move |node| {
        let mut receipts = Vec::new();
        let mut up_to = last;
        while let Some(number) =
            read_ledger(node.replica(), |ledger| ledger.receipt_numbers(till, up_to, 1))?.pop()
        {
            up_to = number - 1;
            let found = TillReceipt::load_alone(node.replica(), till, number)?;
            if found.receipt.session != session {
                break;
            }
            receipts.push(found);
        }
        receipts.reverse();
        Ok((session, receipts))
    })
    .await
}

/// Returns only the immutable record of a receipt. The caller authorizes the request.
pub fn load_receipt(replica: &Replica, till: TillId, number: u64) -> Result<Receipt, Problem> {
    let found = read_ledger(replica, |ledger| ledger.till_receipt(till, number))?;
    found.map(|(receipt, _annotations)| receipt).ok_or_else(|| Problem::not_found("receipt"))
}

impl TillReceipt {
    /// Loads a receipt, with its basket if it is the last of one. The caller authorizes the request.
    pub fn load(replica: &Replica, till: TillId, number: u64) -> Result<Self, Problem> {
        let mut found = Self::load_alone(replica, till, number)?;
        if let Some(first) = found.basket_start {
            found.basket = (first..=number)
                .map(|part| Self::load_alone(replica, till, part))
                .collect::<Result<_, _>>()?;
        }
        Ok(found)
    }

    pub(super) fn load_alone(replica: &Replica, till: TillId, number: u64) -> Result<Self, Problem> {
        read_ledger(replica, |ledger| Self::read(ledger, till, number))?
            .ok_or_else(|| Problem::not_found("receipt"))
    }

    /// Returns the receipts of the basket, or else only this one.
    pub(super) fn parts(&self) -> &[Self] {
        if self.basket.is_empty() { std::slice::from_ref(self) } else { &self.basket }
    }

    /// Returns the current state of each gift card and pass that paid or was refunded.
    pub(super) fn card_balances(&self, replica: &Replica) -> Result<Vec<CardState>, Problem> {
        let cards: BTreeSet<CardId> =
            self.parts().iter().flat_map(|part| &part.cards).map(|(card, _amount)| *card).collect();
        cards.into_iter().map(|card| load_card(replica, card)).collect()
    }

    fn read(ledger: &Reader<'_>, till: TillId, number: u64) -> Result<Option<Self>, FatalError> {
        let Some((receipt, annotations)) = ledger.till_receipt(till, number)? else { return Ok(None) };
        let supplement = ledger.receipt_supplement(till, number)?;
        let is_exchange =
            matches!(receipt.event, ReceiptEvent::Transacted { sold: Some(_), returned: Some(_), .. })
                && receipt.paid_order_id().is_none();
        let ended_basket =
            supplement.as_ref().filter(|supplement| supplement.last_receipt == number && !is_exchange);
        let basket_start = ended_basket.map(|supplement| supplement.first_receipt);
        let is_exchange_pending = match receipt.ticket_order_id() {
            Some(order) => ledger.quote_exchange_void(till.office(), order)?.is_some(),
            None => false,
        };
        let has_return = matches!(receipt.event, ReceiptEvent::Transacted { returned: Some(_), .. });
        let closing = if let ReceiptEvent::Closed { session } = &receipt.event {
            ClosingSums::read(ledger, till, session.first_receipt, number)?
        } else {
            ClosingSums::default()
        };
        let unpaid = ledger.till(till)?.unpaid;
        Ok(Some(Self {
            till,
            receipt,
            annotations,
            cards: supplement.map(|supplement| supplement.cards).unwrap_or_default(),
            card_due: unpaid.iter().find(|unpaid| unpaid.receipt == number).map(|unpaid| unpaid.amount),
            is_exchange_pending,
            returned_tax: if has_return { ledger.returned_tax(till, number)? } else { None },
            closing,
            basket: Vec::new(),
            basket_start,
        }))
    }
}

impl ClosingSums {
    fn read(ledger: &Reader<'_>, till: TillId, first: u64, last: u64) -> Result<Self, FatalError> {
        let (tax, gift_cards_sold) = ledger.receipts_takings(till, first, last)?;
        Ok(Self {
            tax,
            gift_cards_sold,
            paid_by_gift_cards: ledger.receipts_paid_by_cards(till, first, last)?,
            reseller_returns: ledger.reseller_returns(till, first, last)?,
            reversals: Reversals::of_session(ledger, till, first, last)?,
        })
    }
}

impl IssuedReceipt {
    pub(crate) fn load(node: &dyn NodeServices, till: TillId, number: u64) -> Result<Self, Problem> {
        let replica = node.replica();
        let record = load_receipt(replica, till, number)?;
        let order = match (ReceiptTickets::load(replica, till, &record)?, record.ticket_order_id()) {
            (Some(tickets), _) => {
                Some(StaffOrder::load(node, till.office(), tickets.order, &tickets.unchanged)?)
            }
            (None, Some(order)) => StaffOrder::of_pending_exchange(node, till.office(), order)?,
            (None, None) => None,
        };
        let receipt = TillReceipt::load(replica, till, number)?;
        let balances =
            if receipt.is_exchange_pending { Vec::new() } else { receipt.card_balances(replica)? };
        Ok(Self { receipt, order, balances })
    }
}

impl ReceiptTickets {
    /// Returns `None` for a receipt without a sale or hand-out.
    pub(crate) fn load(replica: &Replica, till: TillId, receipt: &Receipt) -> Result<Option<Self>, Failure> {
        let Some(id) = receipt.ticket_order_id() else { return Ok(None) };
        let order = read_ledger(replica, |ledger| ledger.office_order(till.office(), id))?;
        Ok(order.map(|order| {
            let mut unchanged = order.valid_ticket_indices();
            unchanged
                .retain(|index| !order.has_new_code_since(*index, (till, receipt.number), receipt.at_ms));
            Self { order, unchanged }
        }))
    }
}

pub(super) fn load_card(replica: &Replica, id: CardId) -> Result<CardState, Problem> {
    read_ledger(replica, |ledger| ledger.card(id, replica.now_ms()))?
        .ok_or_else(|| Problem::not_found("card"))
}
