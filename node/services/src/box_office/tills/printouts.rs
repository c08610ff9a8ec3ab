//! The records that a receipt's printout shows, and the rule for printing the code of a new gift card.

use std::collections::BTreeMap;

use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::box_office::till::{Receipt, ReceiptEvent};
use marquee_ledger::gift_cards::{CardState, CardStatus};
use marquee_ledger::ids::CardId;
use marquee_ledger::{Order, OrderId, TicketId, TillId};

use super::receipts::{ReceiptTickets, TillReceipt, load_card, load_receipt};
use crate::box_office::read_ledger;
use crate::box_office::staff_access::{StaffPermission, authorize};
use crate::{Problem, RequestContext};

/// The time after a card's payment during which its code can be printed.
const CODE_PRINT_WINDOW_MS: u64 = 10 * 60_000;

/// The content of a printout. Any receipt of a basket prints the whole basket.
pub struct Printout {
    /// The last receipt.
    pub receipt: TillReceipt,
    /// The tickets and vouchers, in the order of their receipts.
    pub items: Vec<PrintedItem>,
    /// The orders that were sold or returned. The order of a voided exchange is missing.
    pub orders: BTreeMap<OrderId, Order>,
    /// The current state of the gift cards and passes that paid or were refunded.
    pub balances: Vec<CardState>,
}

/// The part of a printout that one receipt adds to the slip.
pub enum PrintedItem {
    /// Tickets, and the barcodes of those that are printed on the voucher of their series.
    Tickets(Box<ReceiptTickets>, Vec<(TicketId, String)>),
    /// The voucher of a new gift card or pass, with its code unless that is withheld.
    Voucher(Box<CardState>, Option<String>),
}

/// Returns a receipt's printout for counter staff.
pub fn print_receipt(context: &RequestContext, till: TillId, number: u64) -> Result<Printout, Problem> {
    let staff = authorize(context, till.office(), StaffPermission::Counter)?;
    Printout::load(context.replica(), till, number, &staff.name)
}

impl Printout {
    /// `clerk` is the name of the person who gets the printout. The caller authorizes the request.
    pub fn load(replica: &Replica, till: TillId, number: u64, clerk: &str) -> Result<Self, Problem> {
        let supplement = |number| read_ledger(replica, |ledger| ledger.receipt_supplement(till, number));
        let numbers =
            supplement(number)?.map_or(number..=number, |basket| basket.first_receipt..=basket.last_receipt);
        let last = TillReceipt::load(replica, till, *numbers.end())?;
        let is_handout = matches!(last.receipt.event, ReceiptEvent::HandedOut { .. });
        let mut items = Vec::new();
        for number in numbers {
            if let Some(card) = supplement(number)?.and_then(|supplement| supplement.issued) {
                items.extend(card_voucher(replica, till, &last.receipt, clerk, card)?);
            } else if let Some(tickets) =
                ReceiptTickets::load(replica, till, &load_receipt(replica, till, number)?)?
            {
                let has_voucher = tickets.order.is_package() && !is_handout;
                let barcodes =
                    if has_voucher { subscription_barcodes(replica, &tickets.order)? } else { Vec::new() };
                items.push(PrintedItem::Tickets(Box::new(tickets), barcodes));
            }
        }
        Ok(Self {
            items,
            orders: listed_orders(replica, &last)?,
            balances: last.card_balances(replica)?,
            receipt: last,
        })
    }
}

fn listed_orders(replica: &Replica, last: &TillReceipt) -> Result<BTreeMap<OrderId, Order>, Failure> {
    read_ledger(replica, |ledger| {
        let mut orders = BTreeMap::new();
        for part in last.parts() {
            let ReceiptEvent::Transacted { sold, returned, .. } = &part.receipt.event else { continue };
            for lines in returned.iter().chain(sold) {
                orders.extend(
                    ledger.office_order(last.till.office(), lines.order)?.map(|order| (lines.order, order)),
                );
            }
        }
        Ok(orders)
    })
}

fn subscription_barcodes(replica: &Replica, order: &Order) -> Result<Vec<(TicketId, String)>, Failure> {
    read_ledger(replica, |ledger| {
        let mut barcodes = Vec::new();
        for index in (0..=u8::MAX).take(order.tickets.len()) {
            barcodes.extend(
                ledger.subscription_barcode(order, index)?.map(|barcode| (order.id.ticket(index), barcode)),
            );
        }
        Ok(barcodes)
    })
}

/// Returns the voucher of a card that was issued by the trade whose last receipt is `receipt`. A preprinted card needs none.
fn card_voucher(
    replica: &Replica,
    till: TillId,
    receipt: &Receipt,
    clerk: &str,
    card: CardId,
) -> Result<Option<PrintedItem>, Problem> {
    let state = load_card(replica, card)?;
    let Some(code) = state.card.code_for_buyer().filter(|_code| state.status == CardStatus::Active) else {
        return Ok(None);
    };
    let code = may_print_code(replica, till, receipt, clerk)?.then(|| code.reveal());
    Ok(Some(PrintedItem::Voucher(Box::new(state), code)))
}

/// A code is as good as cash, so only the clerk who sold it can print it, while the customer is still at the open till.
fn may_print_code(replica: &Replica, till: TillId, receipt: &Receipt, clerk: &str) -> Result<bool, Problem> {
    let current = read_ledger(replica, |ledger| ledger.till(till))?;
    let basket = read_ledger(replica, |ledger| ledger.receipt_supplement(till, receipt.number))?;
    let confirmed_at_ms = basket.and_then(|basket| basket.confirmed_at_ms);
    Ok(receipt.clerk == clerk
        && current.session.is_some()
        && current.sessions == receipt.session
        && is_in_print_window(receipt.at_ms, confirmed_at_ms, replica.now_ms()))
}

/// A terminal payment can be confirmed long after its receipt, and the card is not valid before.
fn is_in_print_window(receipt_at_ms: u64, confirmed_at_ms: Option<u64>, now_ms: u64) -> bool {
    now_ms < confirmed_at_ms.unwrap_or(receipt_at_ms) + CODE_PRINT_WINDOW_MS
}

#[cfg(test)]
mod tests {
    use super::is_in_print_window;

    #[test]
    fn a_code_prints_for_ten_minutes_after_its_payment() {
        let minute = |count: u64| count * 60_000;
        for (confirmed_at_ms, end_ms) in [(None, minute(15)), (Some(minute(30)), minute(40))] {
            assert!(is_in_print_window(minute(5), confirmed_at_ms, end_ms - 1));
            assert!(!is_in_print_window(minute(5), confirmed_at_ms, end_ms));
        }
    }
}
