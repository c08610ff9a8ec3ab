//! Refunding all remaining dates, and transfers by staff. `mixed_features` has the means of payment.

use marquee_ledger::box_office::OfficeCommand;
use marquee_ledger::box_office::till::Tender;
use marquee_ledger::change::{OrderNotice, OutboxTask, TicketNotice};
use marquee_ledger::command::{BuyerChange, Secret};
use marquee_ledger::door::{DoorCommand, Scan};
use marquee_ledger::orders::eligibility::Prohibition;
use marquee_ledger::orders::history::Actor;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::refunds::command::RefundCommand;
use marquee_ledger::transfers::staff_transfer::StaffTransfer;
use marquee_ledger::{AccountId, Command, OrderId, Outcome, Refusal, levels};

use super::{DAY_MS, SERIES, SHARES, request, terms};
use crate::box_office::basket_till::{BasketTill, CASH, tickets};
use crate::checkout::baskets::{Shop, performance, seat_request};
use crate::fixture;

const STAFF: AccountId = AccountId(5);

pub(crate) fn remaining(order: OrderId) -> RefundCommand {
    RefundCommand::Remaining { order, reason: "Moving away".to_owned(), by: Some(STAFF) }
}

/// Returns a shop with a subscription for seats 0 and 1, and its orders.
pub(super) fn subscription() -> (Shop, Vec<OrderId>) {
    let mut shop = Shop::with_seasons();
    shop.0.level = levels::WHOLE_PURCHASES;
    shop.0.emits_webhook_events = true;
    shop.0.writes_to_all = true;
    let orders = shop.buy_set(SERIES, request(&[0], &[0, 1])).orders;
    (shop, orders)
}

/// Refunds the remaining dates, and returns the refund, which must equal the preview's.
fn refund(shop: &mut Shop, order: OrderId) -> i64 {
    let preview = shop.0.read(|reader| reader.preview_remaining_refund(order, shop.0.level, shop.0.now_ms));
    let result = shop.submit(&Command::Refund(Box::new(remaining(order))));
    let Ok(Outcome::Refunding { amount, .. }) = result else { panic!("{result:?}") };
    assert_eq!(preview.unwrap().unwrap().total.quote.amount, amount.amount);
    amount.amount
}

fn transfer(shop: &mut Shop, order: OrderId, indices: &[u8], to: Option<Buyer>) -> Result<Outcome, Refusal> {
    let tickets = indices.iter().map(|index| order.ticket(*index)).collect();
    let transfer = StaffTransfer::new(order, tickets, to, STAFF);
    shop.submit(&Command::TransferTickets(Box::new(transfer)))
}

/// Admits the first ticket shortly before the first performance.
pub(super) fn admit(shop: &mut Shop, order: OrderId) {
    shop.0.now_ms = terms(0).starts_at_ms - 60_000;
    let scan = Scan {
        key: 1,
        ticket: order.ticket(0),
        performance: performance(0),
        serial: 0,
        gate: String::new(),
        is_exit: false,
        passed_at_ms: None,
        by: String::new(),
        day: None,
    };
    let scan = OfficeCommand::Door(DoorCommand::Scan(scan));
    shop.apply(Command::Office(performance(0).office(), Box::new(scan))).unwrap();
}

/// Returns the notices of the latest command that become e-mails.
fn emails(shop: &Shop, first: OrderId) -> Vec<(OrderId, OrderNotice)> {
    let record = shop.0.read(|reader| reader.order_supplement(first)).unwrap().cancellation.unwrap();
    let mut emails = Vec::new();
    for (_number, task) in shop.0.read(|reader| reader.tasks(0, 1_000)).unwrap() {
        if let OutboxTask::Notify { order, notice, index } = task
            && index == shop.0.index
            && !record.replaces(order, notice, index)
        {
            emails.push((order, notice));
        }
    }
    emails
}

#[test]
fn a_past_date_stays_valid_but_earns_no_renewal() {
    let until_ms = terms(3).starts_at_ms - DAY_MS;
    for is_renewal_open in [true, false] {
        let (mut shop, orders) = subscription();
        if is_renewal_open {
            shop.renew_until(until_ms);
            assert_eq!(shop.seat_letters(3), "kk...");
        }
        shop.0.now_ms = terms(0).starts_at_ms;
        assert_eq!(refund(&mut shop, orders[0]), 2 * (SHARES[1] + SHARES[2]));
        if !is_renewal_open {
            shop.renew_until(until_ms);
        }
        assert_eq!([0, 1, 2, 3].map(|index| shop.seat_letters(index)), ["bb...", ".....", ".....", "....."]);
        assert!(shop.renewals().is_empty());
        let again = shop.submit(&Command::Refund(Box::new(remaining(orders[1]))));
        assert_eq!(again, Err(Refusal::NotBooked));
    }
}

#[test]
fn a_used_ticket_stays_valid_and_the_buyer_and_a_holder_get_one_email_each() {
    let (mut shop, orders) = subscription();
    let bob = fixture::guest_buyer("bob");
    transfer(&mut shop, orders[2], &[1], Some(bob.clone())).unwrap();
    let ticket = orders[2].ticket(1);
    shop.apply(Command::AcceptTicket { ticket, serial: 1, holder: bob, secret: Secret(4) }).unwrap();
    admit(&mut shop, orders[0]);
    assert_eq!(refund(&mut shop, orders[1]), 10_000 - SHARES[0]);
    assert_eq!(shop.seat_letters(0), "b....");

    let emails = emails(&shop, orders[0]);
    let record = shop.0.read(|reader| reader.order_supplement(orders[0])).unwrap().cancellation.unwrap();
    assert_eq!((emails.len(), record.tickets.len(), record.refunds.len()), (2, 5, 3), "{emails:?}");
    assert!(record.is_announced_by(emails[0].0, emails[0].1) && record.ends_subscription);
    assert_eq!(emails[1], (orders[2], OrderNotice::Ticket { ticket: 1, what: TicketNotice::Cancelled }));
}

#[test]
fn an_exchanged_date_with_another_buyer_gets_its_own_email() {
    let mut shop = Shop::with_seasons();
    shop.0.level = levels::WHOLE_PURCHASES;
    shop.0.emits_webhook_events = true;
    let orders = shop.buy_set(SERIES, request(&[0], &[0])).orders;
    let order = shop.exchange(orders[0], seat_request(6, 2));
    let buyer = fixture::guest_buyer("bob");
    let change =
        BuyerChange { order, buyer, secret: Secret(8), reason: String::new(), by: Some(STAFF), kind: None };
    shop.apply(Command::ChangeBuyer(change)).unwrap();
    assert_eq!(refund(&mut shop, order), 5_000);
    let addressed: Vec<OrderId> =
        emails(&shop, orders[0]).into_iter().map(|(order, _notice)| order).collect();
    assert_eq!(addressed, [orders[1], order]);
}

#[test]
fn unpaid_invoices_are_cleared_and_cash_is_owed() {
    for (tender, is_paid) in [(Tender::Invoice { to: "School".to_owned() }, false), (CASH, true)] {
        let mut till = BasketTill::open();
        till.0.0.level = levels::WHOLE_PURCHASES;
        let sale = till.sell(tickets(&[0, 2], 1), &[], tender).unwrap();
        let total: i64 = sale.orders.iter().map(|id| till.0.order(*id).total).sum();
        assert_eq!(refund(&mut till.0, sale.orders[1]), if is_paid { total } else { 0 });
        for order in sale.orders.iter().map(|id| till.0.order(*id)) {
            assert_eq!((order.valid_tickets().count(), order.receivable()), (0, 0));
        }
    }
}

#[test]
fn staff_transfer_all_chosen_tickets_or_none_under_their_own_name() {
    let (mut shop, orders) = subscription();
    let bob = || Some(fixture::guest_buyer("bob"));
    let offered = |shop: &Shop, order: OrderId| {
        shop.order(order).tickets.iter().map(|ticket| ticket.offered.is_some()).collect::<Vec<_>>()
    };
    admit(&mut shop, orders[0]);
    assert_eq!(transfer(&mut shop, orders[0], &[0, 1], bob()), Err(Refusal::from(Prohibition::TicketUsed)));
    assert_eq!(transfer(&mut shop, orders[0], &[], bob()), Err(Refusal::EmptySelection));
    transfer(&mut shop, orders[1], &[0, 1], bob()).unwrap();
    transfer(&mut shop, orders[1], &[0], None).unwrap();
    assert_eq!(transfer(&mut shop, orders[1], &[0, 1], None), Err(Refusal::NotOffered));
    let offers: Vec<_> = orders.iter().map(|order| offered(&shop, *order)).collect();
    assert_eq!(offers, [[false, false], [false, true], [false, false]]);
    let order = shop.order(orders[1]);
    assert_eq!(
        order.remarks().filter(|(_at_ms, remark)| remark.actor == Some(Actor::Account(STAFF))).count(),
        3
    );
}
