//! The money of each invoice and performance of a basket. `mixed_features::steps::till_invoices` covers the sequences
//! of payments.

use marquee_ledger::accounting::documents::{InvoiceRequest, InvoiceSettings, IssueMode};
use marquee_ledger::box_office::till::Tender;
use marquee_ledger::command::CancellingParty;
use marquee_ledger::money::PaymentReversal;
use marquee_ledger::orders::order::RefundId;
use marquee_ledger::payments::debts::{DebtAction, DebtSettlement};
use marquee_ledger::pricing::FeeScope;
use marquee_ledger::{AccountId, Command, Order, OrderId, Refusal, levels};

use super::{Shop, basket, by_transfer, performance, seat_request, terms};
use crate::accounting::documents::document_request;
use crate::box_office::basket_till::{BasketTill, tickets};
use crate::gift_cards::cancellation;
use crate::pricing::order_lines::sale::sale;

impl Shop {
    fn reverse_payment(&mut self, order: OrderId) -> Result<(), Refusal> {
        let reversal = PaymentReversal::new(order, None, String::new(), AccountId(9));
        self.submit(&Command::ReversePayment(Box::new(reversal))).map(drop)
    }

    /// Issues or corrects an invoice. Returns its amount due, whether it has a date of payment, and its other payer.
    fn invoice(&mut self, order: OrderId, address: &str) -> (i64, bool, Option<OrderId>) {
        let mut document = document_request(1, order, address);
        document.tickets.truncate(1);
        let request = InvoiceRequest::new(IssueMode::Reissue, document, InvoiceSettings::default());
        self.submit(&Command::Invoice(Box::new(request))).unwrap();
        let invoice = self.0.read(|reader| reader.order_documents(order)).unwrap().pop().unwrap();
        let details = self.0.read(|reader| reader.document_details(invoice.number)).unwrap().unwrap();
        (invoice.payment.amount_due, details.paid_at.is_some(), details.payer)
    }

    fn refunds_owed_for(&self, order: OrderId) -> Vec<i64> {
        let order = self.order(order);
        let refunds = self.0.read(|reader| reader.refunds_owed_for(&order)).unwrap();
        refunds.iter().map(|refund| refund.amount).collect()
    }
}

fn shop() -> Shop {
    let mut shop = Shop::new();
    shop.0.level = levels::WHOLE_PURCHASES;
    shop
}

fn sell_on_invoice(till: &mut BasketTill) -> Vec<OrderId> {
    till.sell(tickets(&[0, 1, 2], 0), &[], Tender::Invoice { to: "School".to_owned() }).unwrap().orders
}

#[test]
fn a_corrected_invoice_asks_only_for_its_own_unpaid_amount() {
    let mut till = BasketTill::open_at_newest_level();
    let orders = sell_on_invoice(&mut till);
    let mut shop = till.0;
    let invoices = |shop: &mut Shop, address| [0, 1, 2].map(|index| shop.invoice(orders[index], address));
    assert_eq!(
        invoices(&mut shop, "School"),
        [(1_100, false, None), (2_200, false, None), (3_000, false, None)]
    );
    shop.record_transfer(orders[1], None);
    assert_eq!(invoices(&mut shop, "Trust"), [(1_100, false, None), (0, true, None), (3_000, false, None)]);
    shop.record_transfer(orders[2], Some(4_100));
    assert_eq!(invoices(&mut shop, "Board"), [(0, true, None); 3]);
}

#[test]
fn the_invoices_of_a_bank_transfer_have_one_reference_and_one_debt() {
    let mut shop = shop();
    let holds = shop.fill(0);
    let placed = shop.place(by_transfer(basket(&holds))).unwrap();
    let first = placed.first_order;
    let payers: Vec<_> = placed.orders.iter().map(|order| shop.invoice(*order, "School").2).collect();
    assert_eq!(payers, [None, Some(first), Some(first)]);
    shop.record_transfer(placed.orders[1], None);
    shop.reverse_payment(placed.orders[2]).unwrap();
    assert_eq!(shop.each(&placed, Order::open_amount), [6_300, 0, 0]);
}

#[test]
fn an_earlier_basket_keeps_its_one_debt_and_reverses_all_but_refunded_money() {
    let mut till = BasketTill::open();
    let orders = sell_on_invoice(&mut till);
    let mut shop = till.0;
    shop.record_transfer(orders[1], None);
    shop.reverse_payment(orders[0]).unwrap();
    assert_eq!(shop.order(orders[0]).open_amount(), 1_000);
    assert_eq!(shop.reverse_payment(orders[0]), Err(Refusal::InvalidReversal(0)));

    shop.0.level = levels::WHOLE_PURCHASES;
    // The ticket of 20.00 settles the open 10.00 first. The order fee stays.
    shop.cancel_performance(1);
    let action = DebtAction::PaidOtherwise(RefundId(0));
    let paid = DebtSettlement { order: orders[0], action, reason: String::new(), by: AccountId(9) };
    shop.apply(Command::SettleDebt(paid)).unwrap();
    shop.reverse_payment(orders[2]).unwrap();
    assert_eq!([0, 1, 2].map(|index| shop.order(orders[index]).open_amount()), [4_600, 0, 0]);
}

#[test]
fn a_refund_is_owed_for_its_own_order_until_it_is_paid() {
    let mut shop = shop();
    let placed = shop.buy();
    let order = placed.first_order;
    shop.cancel_performance(1);
    shop.cancel_performance(2);
    let owed = |shop: &Shop| placed.orders.iter().map(|id| shop.refunds_owed_for(*id)).collect::<Vec<_>>();
    assert_eq!(owed(&shop), [vec![], vec![2_200], vec![3_000]]);

    shop.apply(Command::SettleRefund { order, refund: RefundId(1), result: Ok(()) }).unwrap();
    shop.apply(Command::SettleRefund { order, refund: RefundId(0), result: Err("Closed".to_owned()) })
        .unwrap();
    shop.0.now_ms += 1_000;
    let action = DebtAction::Retry(RefundId(0));
    shop.apply(Command::SettleDebt(DebtSettlement {
        order,
        action,
        reason: String::new(),
        by: AccountId(9),
    }))
    .unwrap();
    assert_eq!(owed(&shop), [vec![], vec![2_200], vec![]]);
}

#[test]
fn canceling_a_performance_ends_an_unpaid_basket_and_owes_its_partial_payment() {
    let mut shop = shop();
    let holds = shop.fill(0);
    let placed = shop.place(by_transfer(basket(&holds))).unwrap();
    let alone = shop.hold(seat_request(2, 1)).unwrap();
    shop.place(by_transfer(basket(&[alone]))).unwrap();
    shop.record_transfer(placed.first_order, Some(500));
    let count =
        |shop: &Shop, index| shop.0.read(|reader| reader.count_unpaid_baskets(performance(index))).unwrap();
    assert_eq!([0, 2, 3].map(|index| count(&shop, index)), [1, 1, 0]);
    shop.cancel_performance(2);
    assert_eq!((count(&shop, 0), shop.refunds_owed_for(placed.orders[2])), (0, vec![500]));
}

#[test]
fn a_percentage_ends_with_its_own_tickets_and_the_fixed_part_with_the_last() {
    let mut shop = shop();
    let both = sale("USD", &[0]).fee(FeeScope::Order, 150, "5").rules.fees;
    shop.amend_rules(2, |rules| rules.fees = both);
    let holds = shop.fill(0);
    let quoted = shop.0.read(|reader| {
        let mut holds = holds.map(|id| reader.hold(id).unwrap().unwrap());
        reader.price_basket_at_level(levels::WHOLE_PURCHASES, &mut holds).unwrap();
        holds.map(|hold| hold.total())
    });
    assert_eq!(quoted, [1_000, 2_200, 3_300]);
    let placed = shop.place(basket(&holds)).unwrap();
    shop.capture(&placed);
    assert_eq!(shop.each(&placed, |order| order.total), quoted);

    // The two parts have the same name and amount, and an exchange moves both.
    let moved = shop.exchange(placed.orders[2], seat_request(2, 1));
    assert_eq!(shop.cancel(moved), 3_150);
    assert_eq!(shop.cancel(placed.orders[1]), 2_200);
    shop.apply(Command::Cancel(cancellation(placed.orders[0], CancellingParty::Seller))).unwrap();
    assert_eq!(shop.returned(placed.first_order), 6_500);
}

#[test]
fn an_exchange_charges_no_percentage_of_the_other_performances() {
    let mut shop = shop();
    let mut dearer = terms(1);
    dearer.starts_at_ms += 9 * super::DAY_MS;
    dearer.prices[0].amount = 4_000;
    shop.apply(Command::OpenPerformance { performance: performance(4), terms: dearer }).unwrap();
    let holds = [1, 2].map(|index| shop.hold(seat_request(index, 0)).unwrap());
    let placed = shop.place(basket(&holds)).unwrap();
    shop.capture(&placed);
    let new = shop.exchange(placed.orders[0], seat_request(4, 0));
    assert_eq!(shop.charges(), [(new, 2_200)]);
}
