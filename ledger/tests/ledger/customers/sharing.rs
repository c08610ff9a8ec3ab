//! Many people under one e-mail address or one name.

use marquee_ledger::command::{SeatOrArea, Secret};
use marquee_ledger::customers::MAX_SHARING;
use marquee_ledger::customers::contact::ContactInput;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::ids::ImportId;
use marquee_ledger::imports::{ImportBatch, ImportKey, ImportedOrder, ImportedTicket};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::store::rows_read::RowCounter;
use marquee_ledger::{AccountId, Command, OrderId, levels};

use super::{buyer, new_shop};
use crate::checkout::baskets::{Shop, performance};
use crate::fixture::{self, VENUE};
use crate::gift_cards::SELLER;

const SHARED: &str = "none@example.org";
const DATE: usize = 6;

/// Each order is its number, its buyer and its phone number, which may be empty.
fn import(orders: impl IntoIterator<Item = (usize, Buyer, String)>) -> Command {
    let key = ImportKey::new(VENUE, SELLER, ImportId::from_parts(1, VENUE, 1));
    let mut batch = ImportBatch::new(key, AccountId(9), "Old system".to_owned());
    for (number, buyer, phone) in orders {
        let currency = fixture::default_terms().currency;
        let mut order = ImportedOrder::new(performance(DATE), 1, currency, format!("R{number}"), Secret(4));
        order.buyer = buyer;
        order.contact = ContactInput::filled(&phone, "", "");
        order.tickets = vec![ImportedTicket::new(SeatOrArea::Area(0), 0, 1_000, String::new())];
        batch.orders.push(order);
    }
    Command::ImportOrders(Box::new(batch))
}

fn guest(number: usize) -> (usize, Buyer, String) {
    (number, buyer(&format!("Guest {number}"), SHARED), format!("555 {number}"))
}

fn namesake(number: usize) -> (usize, Buyer, String) {
    (number, buyer("Walk-up", ""), format!("555 {number}"))
}

fn import_one(shop: &mut Shop, number: usize, buyer: Buyer, phone: &str) -> OrderId {
    shop.submit(&import([(number, buyer, phone.to_owned())])).unwrap();
    shop.newest_order(DATE)
}

fn rows_read(work: impl FnOnce()) -> u64 {
    let counter = RowCounter::named("test", "shared-customers");
    let before = counter.rows();
    let _attribution = counter.enter();
    work();
    counter.rows() - before
}

#[test]
fn rows_read_do_not_grow_with_the_people_who_share_an_email_address_or_a_name() {
    let costs = |count: usize, level| {
        // These customers are older than the upgrade.
        let mut shop = new_shop();
        shop.submit(&import((0..count).map(guest))).unwrap();
        shop.submit(&import((100..100 + count).map(namesake))).unwrap();
        shop.0.level = level;
        let without_details = (200, buyer("Newcomer", SHARED), String::new());
        let [newcomer, walk_up] = [without_details, namesake(201)]
            .map(|order| rows_read(|| drop(shop.0.apply_command(import([order])).unwrap())));
        let order = shop.0.read(|reader| {
            let orders = reader.performance_orders(performance(DATE), None, usize::MAX).unwrap();
            assert_eq!(orders.len(), 2 * count + 2);
            orders.into_iter().find(|order| order.buyer.name == "Newcomer").unwrap().id
        });
        let lookup = rows_read(|| {
            shop.customer_in(CustomerRecord::Order(order));
            shop.0.read(|reader| {
                assert_eq!(reader.customers_sharing(VENUE, SHARED).unwrap(), None);
                assert_eq!(reader.customers_named(VENUE, SHARED, "guest 3").unwrap().len(), 1);
                assert_eq!(reader.customers_of_account(VENUE, SHARED, "Guest 3").unwrap(), []);
            });
        });
        [newcomer, walk_up, lookup]
    };
    assert_eq!(costs(15, levels::BOUNDED_SHARING), costs(50, levels::BOUNDED_SHARING));
    // The older rule still reads them all, so the counts can tell.
    let [few, many] = [15, 50].map(|count| costs(count, levels::CUSTOMERS));
    assert!(many[0] > few[0] + 35 && many[1] > few[1] + 35, "{few:?} {many:?}");
}

#[test]
fn a_further_name_belongs_to_nobody_once_too_many_share_the_email_address() {
    let mut shop = new_shop();
    shop.0.level = levels::BOUNDED_SHARING;
    shop.submit(&import((0..MAX_SHARING).map(guest))).unwrap();
    let further = CustomerRecord::Order(shop.buy_online_as(0, buyer("Cy", SHARED)));
    let known = shop.buy_online_as(1, buyer("Guest 4", SHARED));
    assert_eq!(shop.customer_in(further).unwrap().name, "Guest 0");
    shop.submit(&import([guest(MAX_SHARING)])).unwrap();
    assert_eq!(shop.customer_in(further), None);
    assert_eq!(shop.customer_of(known).contact.phone.text, "555 4");
}

#[test]
fn an_import_finds_a_person_among_many_namesakes_until_they_are_erased() {
    let mut shop = new_shop();
    shop.0.level = levels::BOUNDED_SHARING;
    let first = import_one(&mut shop, 100, buyer("Walk-up", ""), "555 0100");
    shop.submit(&import((0..2 * MAX_SHARING).map(namesake))).unwrap();
    let second = import_one(&mut shop, 101, buyer("walk-up", ""), "555 0100");
    let customer = shop.customer_of(first);
    assert_eq!(shop.customer_of(second).id, customer.id);
    shop.erase_customer(&customer);
    let third = import_one(&mut shop, 102, buyer("Walk-up", ""), "555 0100");
    assert_ne!(shop.customer_of(third).id, customer.id);
}
