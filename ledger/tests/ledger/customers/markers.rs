//! Crosses the paths by which details travel with people and endings. Each person's details are unique markers, which
//! must be in exactly one row until their erasure, and in none afterward.

use marquee_ledger::box_office::till::RequestedSeats;
use marquee_ledger::command::{OrderRequest, SeatOrArea, Secret};
use marquee_ledger::customers::contact::ContactInput;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{Customer, CustomerAction, CustomerField};
use marquee_ledger::ids::ImportId;
use marquee_ledger::imports::{ImportBatch, ImportKey, ImportedOrder, ImportedTicket};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::packages::{PackageAction, Subscriber};
use marquee_ledger::privacy::erasure::{Erasure, ErasureScope};
use marquee_ledger::{AccountId, Command, OrderId, Outcome};

use super::{buyer, new_shop, reservation, sale, with_contact, with_pick};
use crate::box_office::basket_till::{seat, tickets};
use crate::checkout::baskets::{Shop, performance};
use crate::checkout::phone_orders::link_command;
use crate::fixture::{self, VENUE};
use crate::gift_cards::SELLER;
use crate::imports::imported_orders::go_live;
use crate::packages::added_dates::ADDED;
use crate::packages::{DEADLINE_MS, NEXT, renewal_request};
use crate::recovery::two_histories;
use crate::recovery::two_histories::Fork;

/// Two people who share an e-mail address, and two namesakes without one. A person's index is also their seat.
const PEOPLE: [(&str, &str); 4] =
    [("Ann Lee", "lee@example.org"), ("Bob Lee", "lee@example.org"), ("Jo Smith", ""), ("Jo Smith", "")];

#[derive(Debug, Clone, Copy, PartialEq)]
enum Path {
    Sale,
    Basket,
    Pick,
    Reservation,
    /// Paid by a relative.
    Link,
    Exchange,
    SeatMove,
    AddedDate,
    /// Paid by a relative.
    Renewal,
    ImportedOrders,
    ImportedSubscriber,
}

#[derive(Debug, Clone, Copy)]
enum Ending {
    Correction,
    Merge,
    Erasure,
    BuyersErasure,
    Retention,
    Recovery(two_histories::Path),
    VenueMove,
    GoingLive,
}

const PATHS: [Path; 11] = [
    Path::Sale,
    Path::Basket,
    Path::Pick,
    Path::Reservation,
    Path::Link,
    Path::Exchange,
    Path::SeatMove,
    Path::AddedDate,
    Path::Renewal,
    Path::ImportedOrders,
    Path::ImportedSubscriber,
];

#[test]
fn corrections_and_merges_leave_one_copy() {
    cross(&[Ending::Correction, Ending::Merge]);
}

#[test]
fn every_erasure_leaves_no_copy() {
    cross(&[Ending::Erasure, Ending::BuyersErasure, Ending::Retention]);
}

#[test]
fn takeovers_and_restores_leave_one_copy() {
    cross(&two_histories::PATHS.map(Ending::Recovery));
}

#[test]
fn venue_moves_keep_all_customers_and_going_live_the_imported_ones() {
    cross(&[Ending::VenueMove, Ending::GoingLive]);
}

fn cross(endings: &[Ending]) {
    for path in PATHS {
        for ending in endings {
            let mut shop = new_shop();
            let records = travel(&mut shop, path);
            let customers: Vec<Customer> =
                records.iter().map(|record| shop.customer_in(*record).unwrap()).collect();
            let case = format!("{path:?} {ending:?}");
            for (person, customer) in customers.iter().enumerate() {
                assert_eq!(customer.contact.texts().map(str::to_owned), markers(person), "{case}");
                assert_rows(&shop, person, 1, &case);
            }
            end(&mut shop, path, *ending, &customers, &case);
        }
    }
}

fn markers(person: usize) -> [String; 3] {
    ["phone", "address", "note"].map(|field| format!("#{field}{person}#"))
}

fn details(person: usize) -> ContactInput {
    let [phone, address, note] = markers(person);
    ContactInput::filled(&phone, &address, &note)
}

fn named(person: usize) -> Buyer {
    buyer(PEOPLE[person].0, PEOPLE[person].1)
}

#[track_caller]
fn assert_rows(shop: &Shop, person: usize, count: usize, case: &str) {
    let markers = markers(person);
    assert_eq!(shop.rows_with(markers.each_ref().map(String::as_str)), [count; 3], "{case}, person {person}");
}

/// Returns the record at which each person's details have arrived.
fn travel(shop: &mut Shop, path: Path) -> Vec<CustomerRecord> {
    let mut subscriptions = Vec::new();
    if [Path::Exchange, Path::SeatMove, Path::AddedDate, Path::Renewal].contains(&path) {
        for person in 0..PEOPLE.len() {
            subscriptions.push(shop.sell_series_to(person as u32, named(person), details(person)));
        }
    }
    if path == Path::AddedDate {
        shop.set_added_date(true).unwrap();
    } else if [Path::Renewal, Path::ImportedSubscriber].contains(&path) {
        shop.renew_until(DEADLINE_MS);
    }
    (0..PEOPLE.len()).map(|person| take_path(shop, path, person, &subscriptions)).collect()
}

fn take_path(shop: &mut Shop, path: Path, person: usize, subscriptions: &[OrderId]) -> CustomerRecord {
    let number = person as u32;
    let relative = fixture::guest_buyer("relative");
    CustomerRecord::Order(match path {
        Path::Sale => shop.sell_to(0, number, named(person), details(person)),
        Path::Basket => shop.sell_items_to(tickets(&[0, 1, 2], number), named(person), details(person)),
        Path::Pick => {
            let first = shop.sell_to(0, number, named(person), details(person));
            let again = sale(1, RequestedSeats::Free(seat(number)), Buyer::default());
            shop.submit(&with_pick(again, shop.customer_of(first).id)).unwrap();
            shop.newest_order(1)
        }
        Path::Reservation | Path::Link => {
            let reserve = reservation(number, PEOPLE[person].0, &markers(person)[0]);
            let hold = shop.reserve_by(&with_contact(reserve, details(person)));
            assert_rows(shop, person, 1, "an open reservation");
            if path == Path::Reservation {
                shop.apply(sale(0, RequestedSeats::Reserved(hold), Buyer::default())).unwrap();
            } else {
                shop.submit(&link_command(hold, "relative", 60)).unwrap();
                let secret = fixture::secret_for("relative");
                let request =
                    OrderRequest { hold, secret, buyer: relative, payment: fixture::sandbox_payment() };
                let Ok(Outcome::Ordered { order, total, .. }) = shop.apply(Command::PlaceOrder(request))
                else {
                    panic!("no order")
                };
                shop.apply(fixture::capture_command(order, total.amount)).unwrap();
                assert!(shop.0.read(|reader| reader.order_supplement(order)).unwrap().contact.is_blank());
            }
            shop.newest_order(0)
        }
        Path::Exchange => shop.swap(subscriptions[person], 6, number).unwrap(),
        Path::SeatMove => {
            shop.move_subscriber(subscriptions[person], &[number + 5]).unwrap();
            shop.newest_order(2)
        }
        Path::AddedDate => {
            shop.take_added_date(subscriptions[person], true).unwrap();
            shop.newest_order(ADDED)
        }
        Path::Renewal => {
            let renewal = shop.renewals().remove(person);
            let holds = shop.hold_set(NEXT, renewal_request(&renewal, &[number])).unwrap();
            let order = shop.pay_online(&holds, relative);
            assert!(shop.0.read(|reader| reader.order_supplement(order)).unwrap().contact.is_blank());
            order
        }
        Path::ImportedOrders => {
            (0..2).for_each(|date| import_order(shop, date, person));
            shop.newest_order(1)
        }
        Path::ImportedSubscriber => {
            let mut subscriber =
                Subscriber::new(named(person), vec![(SeatOrArea::Seat(number), "adult".to_owned())]);
            subscriber.contact = details(person);
            let id = subscriber.renewal_id(NEXT);
            shop.change_package(
                NEXT,
                PackageAction::Import { subscribers: vec![subscriber], seed: Secret(3) },
            )
            .unwrap();
            return CustomerRecord::Renewal(NEXT, id);
        }
    })
}

fn import_order(shop: &mut Shop, date: usize, person: usize) {
    let currency = fixture::default_terms().currency;
    let mut order = ImportedOrder::new(performance(date), 1, currency, format!("R{person}"), Secret(4));
    order.buyer = named(person);
    order.contact = details(person);
    order.tickets = vec![ImportedTicket::new(SeatOrArea::Seat(person as u32), 0, 1_000, String::new())];
    let key = ImportKey::new(VENUE, SELLER, ImportId::from_parts(1, VENUE, 1));
    let mut batch = ImportBatch::new(key, AccountId(9), "Old system".to_owned());
    batch.orders = vec![order];
    shop.submit(&Command::ImportOrders(Box::new(batch))).unwrap();
}

fn end(shop: &mut Shop, path: Path, ending: Ending, customers: &[Customer], case: &str) {
    // The markers of nobody, for new details.
    let new = PEOPLE.len();
    let mut expected = [1, 1, 1, 1, 0];
    match ending {
        Ending::Correction => {
            shop.change_customer(customers[1].id, CustomerAction::Correct(details(new))).unwrap();
            expected = [1, 0, 1, 1, 1];
        }
        Ending::Merge => {
            let takes = vec![CustomerField::Phone, CustomerField::Address, CustomerField::Note];
            shop.change_customer(customers[2].id, CustomerAction::Merge { other: customers[3].id, takes })
                .unwrap();
            expected[2] = 0;
        }
        Ending::Erasure => {
            shop.erase_customer(&customers[0]);
            shop.erase_customer(&customers[2]);
            assert_eq!(shop.rows_with([PEOPLE[0].0]), [0], "{case}");
            expected = [0, 1, 0, 1, 0];
        }
        Ending::BuyersErasure => {
            anonymize(shop, &customers[1], ErasureScope::Buyer { changes: 0 });
            expected[1] = 0;
        }
        Ending::Retention => {
            customers.iter().for_each(|customer| anonymize(shop, customer, ErasureScope::Expired));
            expected = [0; 5];
        }
        Ending::Recovery(kind) => {
            let (fork, current) = Fork::new(kind, &mut shop.0);
            let mut lost = std::mem::replace(shop, Shop(current));
            lost.change_customer(customers[1].id, CustomerAction::Correct(details(new))).unwrap();
            lost.change_customer(customers[2].id, CustomerAction::Correct(details(2))).unwrap();
            shop.erase_customer(&customers[2]);
            if path == Path::ImportedSubscriber {
                assert_eq!(fork.listed(&lost.0, &mut shop.0).len(), 1, "{case}");
                expected[2] = 0;
            } else {
                fork.recover(&mut lost.0, &mut shop.0).unwrap();
                expected = [1, 0, 0, 1, 1];
            }
        }
        Ending::VenueMove => shop.move_to_new_group(1),
        Ending::GoingLive => {
            go_live(&mut shop.0);
            if ![Path::ImportedOrders, Path::ImportedSubscriber].contains(&path) {
                expected = [0; 5];
            }
        }
    }
    shop.0.audit();
    for (person, count) in expected.into_iter().enumerate() {
        assert_rows(shop, person, count, case);
    }
}

/// Erases a customer's records one by one, without a command for the customer.
fn anonymize(shop: &mut Shop, customer: &Customer, scope: ErasureScope) {
    for person in shop.0.read(|reader| reader.customer_records(customer.id)).unwrap() {
        if let CustomerRecord::Renewal(package, id) = person.record {
            shop.change_package(package, PackageAction::Erase(id)).unwrap();
        } else {
            let orders = Vec::from_iter(person.record.order());
            let erasure = Some(Erasure { scope, invoices_before_ms: 0 });
            shop.apply(Command::Anonymise { orders, account: None, erasure }).unwrap();
        }
    }
}
