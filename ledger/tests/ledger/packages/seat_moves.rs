//! Moving a subscriber, and swapping a date. `mixed_features` has the competition for seats and the renewals.

use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::command::{BuyerChange, OrderRequest, SeatOrArea, Secret};
use marquee_ledger::door::Denial;
use marquee_ledger::exchanges::{ExchangeRefusal, ExchangeRequest};
use marquee_ledger::orders::history::Actor;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::packages::{SeatMoveRefusal, SeatMoveRequest};
use marquee_ledger::{AccountId, Command, OrderId, Outcome, Refusal, levels};

use super::added_dates::ADDED;
use super::remaining_dates::{admit, subscription};
use super::{CHOICE, DEADLINE_MS, SHARES, request, terms};
use crate::checkout::baskets::{Shop, performance, seat_request};
use crate::fixture::{self, HALL};

const STAFF: AccountId = AccountId(5);

impl Shop {
    pub(crate) fn move_subscriber(&mut self, order: OrderId, seats: &[u32]) -> Result<Outcome, Refusal> {
        let request = SeatMoveRequest::new(order, seats.to_vec(), Actor::Account(STAFF));
        self.submit(&Command::MoveSubscriber(Box::new(request)))
    }

    /// Staff exchange an order's first ticket for a seat at any performance, and waive the difference.
    pub(crate) fn swap(&mut self, order: OrderId, date: usize, seat: u32) -> Result<OrderId, Refusal> {
        let hold = seat_request(date, seat);
        let secret = hold.secret;
        let tickets = vec![order.ticket(0)];
        let request =
            ExchangeRequest { order, tickets, hold, pass: None, by: Some(STAFF), waives_difference: true };
        let Outcome::Held(held) = self.apply(Command::Exchange(Box::new(request)))? else {
            panic!("no hold")
        };
        let request = OrderRequest {
            hold: held.hold,
            secret,
            buyer: Buyer::default(),
            payment: fixture::sandbox_payment(),
        };
        let Outcome::Ordered { order, .. } = self.apply(Command::PlaceOrder(request))? else {
            panic!("no order")
        };
        Ok(order)
    }

    /// Returns the order that last replaced tickets of `order`.
    pub(crate) fn successor(&self, order: OrderId) -> OrderId {
        self.order(order).successors().last().unwrap().order
    }
}

fn refused(refusal: SeatMoveRefusal) -> Result<Outcome, Refusal> {
    Err(Refusal::SeatMove(refusal))
}

fn season(shop: &Shop) -> [String; 3] {
    [0, 1, 2].map(|index| shop.seat_letters(index))
}

fn renewal_seats(shop: &Shop) -> Vec<SeatOrArea> {
    shop.renewals()[0].seats.iter().map(|(seat, _ticket_type)| *seat).collect()
}

#[test]
fn dearer_seats_keep_the_price_and_the_link_but_not_the_series_barcode() {
    let (mut shop, orders) = subscription();
    let barcode =
        shop.0.read(|reader| reader.subscription_barcode(&shop.order(orders[0]), 0)).unwrap().unwrap();
    shop.move_subscriber(orders[1], &[11, 10]).unwrap();
    for (index, old) in orders.iter().enumerate() {
        let new = shop.order(shop.successor(*old));
        assert_eq!((new.total, new.amount_due()), (2 * SHARES[index], 0));
        assert_eq!(new.secret, shop.order(*old).secret);
        assert_eq!(shop.0.read(|reader| reader.subscription_barcode(&new, 0)).unwrap(), None);
        let scanned =
            shop.0.read(|reader| reader.ticket_by_subscription_barcode(performance(index), &barcode));
        let serial = scanned.unwrap().unwrap().serial;
        assert_eq!(shop.order(*old).denial_reason(0, serial), Some(Denial::Cancelled));
    }
    shop.move_subscriber(orders[0], &[3, 4]).unwrap();
    assert_eq!(season(&shop), ["...bb"; 3]);
    assert_eq!(shop.returned(orders[0]), 0);
}

#[test]
fn used_transferred_and_swapped_tickets_stay() {
    let (mut shop, orders) = subscription();
    shop.swap(orders[1], 4, 0).unwrap();
    let ticket = orders[2].ticket(1);
    let bob = fixture::guest_buyer("bob");
    shop.apply(Command::TransferTicket { ticket, to: bob.clone() }).unwrap();
    shop.apply(Command::AcceptTicket { ticket, serial: 1, holder: bob, secret: Secret(4) }).unwrap();
    admit(&mut shop, orders[0]);
    shop.move_subscriber(orders[0], &[3, 4]).unwrap();
    assert_eq!(season(&shop), ["b...b", "....b", ".b.b."]);
    assert_eq!(shop.seat_letters(4), "b....");
}

#[test]
fn a_seat_in_both_sets_keeps_its_ticket_and_a_reseated_date_follows() {
    let (mut shop, orders) = subscription();
    shop.swap(orders[2], 2, 4).unwrap();
    shop.move_subscriber(orders[0], &[1, 2]).unwrap();
    assert_eq!(season(&shop), [".bb.."; 3]);
    assert!(orders.iter().all(|order| shop.order(*order).valid_ticket_indices() == [1]));
    shop.renew_until(DEADLINE_MS);
    assert_eq!(renewal_seats(&shop), [2, 1].map(SeatOrArea::Seat));
}

#[test]
fn the_tickets_of_an_added_date_move_too() {
    let (mut shop, orders) = subscription();
    shop.set_added_date(true).unwrap();
    shop.hold(seat_request(ADDED, 7)).unwrap();
    let taken = SeatMoveRefusal::SeatUnavailable { performance: performance(ADDED), seat: 7 };
    assert_eq!(shop.move_subscriber(orders[0], &[6, 7]), refused(taken));
    shop.move_subscriber(orders[0], &[1, 2]).unwrap();
    assert_eq!(shop.seat_letters(ADDED), ".kk..");
    shop.take_added_date(orders[0], true).unwrap();
    shop.move_subscriber(orders[0], &[3, 4]).unwrap();
    assert_eq!(shop.seat_letters(ADDED), "...bb");
}

#[test]
fn a_new_buyer_of_a_moved_date_gets_all_dates_and_the_renewal() {
    let (mut shop, orders) = subscription();
    shop.renew_until(DEADLINE_MS);
    shop.move_subscriber(orders[0], &[3, 4]).unwrap();
    let buyer = fixture::guest_buyer("bob");
    let order = shop.successor(orders[1]);
    let change = BuyerChange {
        order,
        buyer: buyer.clone(),
        secret: Secret(8),
        reason: String::new(),
        by: Some(STAFF),
        kind: None,
    };
    shop.apply(Command::ChangeBuyer(change)).unwrap();
    assert!(orders.iter().all(|old| shop.order(shop.successor(*old)).buyer == buyer));
    assert_eq!(shop.renewals()[0].buyer, buyer);
    assert_eq!(renewal_seats(&shop), [3, 4].map(SeatOrArea::Seat));
}

#[test]
fn an_impossible_move_names_its_obstacle_and_changes_nothing() {
    let (mut shop, orders) = subscription();
    let first = orders[0];
    shop.renew_until(DEADLINE_MS);
    shop.hold(seat_request(2, 3)).unwrap();
    shop.hold(seat_request(4, 4)).unwrap();
    let choice = shop.buy_set(CHOICE, request(&[0, 1], &[8])).first_order;
    let unavailable = |date, seat| SeatMoveRefusal::SeatUnavailable { performance: performance(date), seat };
    for (order, seats, refusal) in [
        (first, &[2, 3][..], unavailable(2, 3)),
        (first, &[2, 4], unavailable(4, 4)),
        (first, &[2], SeatMoveRefusal::SeatCount(2)),
        (first, &[2, 2], SeatMoveRefusal::SeatCount(2)),
        (first, &[1, 0], SeatMoveRefusal::SameSeats),
        (choice, &[2], SeatMoveRefusal::NotMovable),
    ] {
        assert_eq!(shop.move_subscriber(order, seats), refused(refusal));
    }
    assert_eq!(shop.move_subscriber(first, &[2, 99]), Err(Refusal::UnknownSeat(99)));
    let layout = fixture::parse_layout(".......... ,,,,,,,,,, area:120");
    shop.apply(Command::DefineLayout { hall: HALL, version: 2, layout }).unwrap();
    shop.replace_terms(1, Terms { layout_version: 2, ..terms(1) });
    assert_eq!(shop.move_subscriber(first, &[5, 6]), refused(SeatMoveRefusal::OtherSeatMap(performance(1))));
    assert_eq!(season(&shop), ["bb...", "bb...", "bb.h."]);
    assert_eq!(shop.seat_letters(3), "kk...");
}

#[test]
fn a_purchase_without_room_for_all_new_orders_moves_none() {
    let (mut shop, orders) = subscription();
    shop.swap(orders[0], 0, 4).unwrap();
    // The purchase has 4 orders, and 58 of its 60 after these moves.
    for round in 0..18 {
        let seat = 2 + round % 2;
        shop.move_subscriber(orders[0], &[seat, 1]).unwrap();
    }
    let reason = Box::new(ExchangeRefusal::TooManyExchanges.into());
    let refusal = SeatMoveRefusal::Exchange { performance: performance(2), reason };
    assert_eq!(shop.move_subscriber(orders[0], &[2, 1]), refused(refusal));
    assert_eq!(season(&shop), [".b.b."; 3]);
}

#[test]
fn only_staff_swap_a_date_for_another_event() {
    let (mut shop, orders) = subscription();
    let by_buyer = ExchangeRequest {
        order: orders[0],
        tickets: vec![orders[0].ticket(0)],
        hold: seat_request(3, 0),
        pass: None,
        by: None,
        waives_difference: false,
    };
    assert_eq!(shop.0.level, levels::SUBSCRIBER_MOVES);
    assert!(matches!(shop.apply(Command::Exchange(Box::new(by_buyer))), Err(Refusal::Invalid(_))));
    let swapped = shop.swap(orders[0], 3, 0).unwrap();
    assert_eq!(shop.order(swapped).total, SHARES[0]);
}
