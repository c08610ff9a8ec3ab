//! The voids, returns and payouts of a till's receipts, for the clerk report and the closing.

use marquee_ledger::box_office::till::{Receipt, ReceiptEvent, ReceiptLines};
use marquee_ledger::orders::history::Actor;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{FatalError, Order, TillId};

/// The amounts that a till took back or paid out, in minor units.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Reversals {
    /// The price of the tickets and cards that were returned, but not exchanged, in the session that sold them.
    pub voided: i64,
    /// The price of all other returned tickets and cards, including exchanges.
    pub returned: i64,
    /// The part of `voided` and `returned` that was for gift cards and passes.
    pub cards: i64,
    /// The refunds that were already owed when the till paid them.
    pub paid_out: i64,
}

impl Reversals {
    /// Sums a till's receipts with the numbers `first..=last`.
    ///
    /// # Errors
    /// If reading the ledger fails.
    pub(crate) fn of_session(
        ledger: &Reader<'_>,
        till: TillId,
        first: u64,
        last: u64,
    ) -> Result<Self, FatalError> {
        let mut sums = Self::default();
        let mut up_to = last;
        while let Some(number) =
            ledger.receipt_numbers(till, up_to, 1)?.pop().filter(|number| *number >= first)
        {
            up_to = number - 1;
            if let Some((receipt, _notes)) = ledger.till_receipt(till, number)? {
                sums.add(ledger, till, &receipt)?;
            }
        }
        Ok(sums)
    }

    /// Adds a receipt, and returns whether it is a void.
    pub(super) fn add(
        &mut self,
        ledger: &Reader<'_>,
        till: TillId,
        receipt: &Receipt,
    ) -> Result<bool, FatalError> {
        let ReceiptEvent::Transacted { returned: Some(lines), .. } = &receipt.event else { return Ok(false) };
        let order = ledger.office_order(till.office(), lines.order)?;
        // An exchange that did not take effect has no order. Its own receipt counts, and that of its void does not.
        if order.is_none() && lines.places.is_empty() {
            return Ok(false);
        }
        let sold = receipt.ticket_order_id().map(|id| ledger.office_order(till.office(), id)).transpose()?;
        let is_undone = matches!(sold, Some(None));
        let is_exchange = sold.flatten().is_some_and(|sold| sold.replacement().is_some());
        let is_void =
            is_undone || (!is_exchange && is_sold_in_session(ledger, till, receipt.session, order.as_ref())?);
        *(if is_void { &mut self.voided } else { &mut self.returned }) += lines.price();
        if order.as_ref().is_some_and(Order::is_card_sale) {
            self.cards += lines.price();
        }
        if !is_undone && !is_exchange {
            self.paid_out += earlier_refunds(ledger, till, receipt.number, lines)?;
        }
        Ok(is_void)
    }
}

fn is_sold_in_session(
    ledger: &Reader<'_>,
    till: TillId,
    session: u32,
    order: Option<&Order>,
) -> Result<bool, FatalError> {
    let Some(Actor::Clerk { receipt: Some((sold_at, number)), .. }) = order.and_then(Order::sold_by) else {
        return Ok(false);
    };
    let sale = ledger.till_receipt(*sold_at, *number)?;
    Ok(*sold_at == till && sale.is_some_and(|(sale, _notes)| sale.session == session))
}

/// Returns the owed refunds that a receipt paid. A settlement or an older return has no record of them, so they are the
/// amount that it gave back beyond the price of its lines.
fn earlier_refunds(
    ledger: &Reader<'_>,
    till: TillId,
    number: u64,
    lines: &ReceiptLines,
) -> Result<i64, FatalError> {
    if let Some(amount) = ledger.receipt_owed_payout(till, number)? {
        return Ok(amount);
    }
    let to_cards = -ledger.receipts_paid_by_cards(till, number, number)?;
    Ok((lines.amount + to_cards - lines.price()).clamp(0, lines.amount.max(0)))
}
