//! The one debt of a package on invoice, and marking all refunds of a purchase as paid.

use marquee_ledger::box_office::till::Tender;
use marquee_ledger::box_office::till_basket::BasketItem;
use marquee_ledger::money::{PaymentReversal, RefundsPayment};
use marquee_ledger::{AccountId, Command, OrderId, Outcome, Refusal, levels};
use marquee_schema::Level;

use super::remaining_dates::remaining;
use crate::box_office::basket_till::{BasketTill, SERIES, seat, tickets};
use crate::checkout::baskets::{Shop, performance};

const STAFF: AccountId = AccountId(9);

fn series() -> Vec<BasketItem> {
    vec![BasketItem::Package(SERIES, None, vec![(performance(0), seat(0))])]
}

/// Returns the shop, and the orders and total of the sale.
fn sell_on_invoice(level: Level, items: Vec<BasketItem>) -> (Shop, Vec<OrderId>, i64) {
    let mut till = BasketTill::open();
    till.0.0.level = level;
    let sale = till.sell(items, &[], Tender::Invoice { to: "Ann".to_owned() }).unwrap();
    (till.0, sale.orders, sale.amount)
}

fn debts(shop: &Shop, orders: &[OrderId]) -> Vec<i64> {
    orders.iter().map(|id| shop.order(*id).receivable()).filter(|debt| *debt > 0).collect()
}

fn reverse(shop: &mut Shop, order: OrderId, amount: Option<i64>) -> Result<Outcome, Refusal> {
    let reversal = PaymentReversal::new(order, amount, String::new(), STAFF);
    shop.submit(&Command::ReversePayment(Box::new(reversal)))
}

fn mark_paid(shop: &mut Shop, order: OrderId, amount: Option<i64>) -> Result<Outcome, Refusal> {
    let payment = RefundsPayment::new(order, amount, String::new(), STAFF);
    shop.submit(&Command::MarkRefundsPaid(Box::new(payment)))
}

#[test]
fn only_a_new_sale_with_a_package_has_one_debt() {
    for (level, items, count) in [
        (levels::WHOLE_PURCHASES, series(), 2),
        (levels::PACKAGE_INVOICES, series(), 1),
        (levels::PACKAGE_INVOICES, [tickets(&[1], 0), series()].concat(), 1),
        (levels::PACKAGE_INVOICES, tickets(&[0, 1, 2], 0), 3),
    ] {
        let (shop, orders, total) = sell_on_invoice(level, items);
        let debts = debts(&shop, &orders);
        assert_eq!((debts.len(), debts.iter().sum::<i64>()), (count, total), "{level:?}");
    }
}

#[test]
fn any_date_takes_payments_and_reversals_and_lowers_the_debt_when_canceled() {
    for canceled in [0, 2] {
        let (mut shop, orders, total) = sell_on_invoice(levels::PACKAGE_INVOICES, series());
        shop.record_transfer(orders[1], Some(100));
        assert_eq!(debts(&shop, &orders), [total - 100]);
        shop.cancel_performance(canceled);
        let kept: i64 = orders.iter().map(|id| shop.order(*id).net_revenue()).sum();
        assert!((101..total).contains(&kept), "{kept}");
        assert_eq!(debts(&shop, &orders), [kept - 100]);
        shop.record_transfer(orders[1], None);
        assert!(orders.iter().all(|id| !shop.order(*id).has_open_balance()));
        reverse(&mut shop, orders[1], None).unwrap();
        assert_eq!(debts(&shop, &orders), [kept]);
    }
}

#[test]
fn a_payment_can_be_reversed_after_seat_moves() {
    let (mut shop, orders, total) = sell_on_invoice(levels::PACKAGE_INVOICES, series());
    shop.record_transfer(orders[1], None);
    shop.move_subscriber(orders[0], &[1]).unwrap();
    shop.move_subscriber(shop.successor(orders[0]), &[2]).unwrap();

    shop.0.level = levels::WHOLE_PURCHASES;
    assert_eq!(reverse(&mut shop, orders[0], None), Err(Refusal::InvalidReversal(0)));
    shop.0.level = levels::PACKAGE_INVOICES;
    reverse(&mut shop, orders[1], Some(100)).unwrap();
    reverse(&mut shop, orders[0], None).unwrap();
    assert_eq!(debts(&shop, &orders), [total]);
    shop.submit(&Command::Refund(Box::new(remaining(orders[0])))).unwrap();
    assert!(orders.iter().all(|id| !shop.order(*id).has_open_balance()));
}

#[test]
fn all_refunds_of_a_purchase_are_marked_as_paid_once_or_none_is() {
    for items in [series(), tickets(&[0, 2], 0)] {
        let (mut shop, orders, total) = sell_on_invoice(levels::PACKAGE_INVOICES, items);
        shop.record_transfer(orders[0], Some(total));
        shop.submit(&Command::Refund(Box::new(remaining(orders[0])))).unwrap();
        let owed = |shop: &Shop| -> i64 {
            orders.iter().flat_map(|id| shop.order(*id).debts()).map(|debt| debt.amount).sum()
        };
        let refused = |refusal| Err(refusal);
        assert_eq!(mark_paid(&mut shop, orders[1], Some(total - 1)), refused(Refusal::AmountMismatch));
        assert_eq!(owed(&shop), total);
        let paid = mark_paid(&mut shop, orders[1], Some(total));
        assert_eq!((paid, owed(&shop)), (Ok(Outcome::Treated { count: 2 }), 0));
        assert_eq!(mark_paid(&mut shop, orders[0], None), refused(Refusal::NoDebt));
    }
}
