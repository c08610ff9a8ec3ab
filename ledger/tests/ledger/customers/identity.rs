//! Which customer a record belongs to.

use marquee_ledger::box_office::till::RequestedSeats;
use marquee_ledger::box_office::till_basket::BasketItem;
use marquee_ledger::command::{BuyerChange, OrderRequest, Secret};
use marquee_ledger::customers::contact::ContactInput;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{CustomerAction, CustomerCommand, CustomerRef, CustomerRefusal};
use marquee_ledger::orders::order::{Buyer, OrderStatus};
use marquee_ledger::{AccountId, Command, Refusal, levels};
use redb::{ReadableTable, TableDefinition};

use super::{
    GUEST_SELLER, GUEST_SHOW, ann, buyer, new_shop, note, reservation, sale, with_contact, with_pick,
};
use crate::box_office::basket_till::{seat, tickets};
use crate::checkout::baskets::{Shop, performance, seat_request};
use crate::fixture::{self, NAMESPACE, VENUE};
use crate::gift_cards::SELLER;
use crate::packages::{DEADLINE_MS, NEXT, renewal_request};

#[test]
fn a_plain_online_purchase_reads_and_writes_no_customer_row() {
    let mut shop = new_shop();
    shop.sell_to(1, 0, ann(), note("Aisle"));
    let name = format!("{NAMESPACE}/ledger_offices");
    let offices = TableDefinition::<&[u8; 32], &[u8]>::new(&name);
    let customer_rows = |shop: &Shop| -> Vec<([u8; 32], Vec<u8>)> {
        let table = shop.0.snapshot().open_table(offices).unwrap();
        let rows = table.iter().unwrap().map(Result::unwrap);
        let rows = rows.map(|(key, value)| (*key.value(), value.value().to_vec()));
        rows.filter(|(key, _value)| (220..=224).contains(&key[15])).collect()
    };
    // Reading a corrupt row is fatal.
    let transaction = shop.0.state.begin_write().unwrap();
    for (key, _value) in customer_rows(&shop) {
        transaction.open_table(offices).unwrap().insert(&key, [0xff].as_slice()).unwrap();
    }
    transaction.commit().unwrap();
    let before = customer_rows(&shop);
    assert_eq!(before.len(), 3);

    let hold = shop.hold(seat_request(0, 0)).unwrap();
    let secret = fixture::secret_for("ann");
    let payment = fixture::sandbox_payment();
    let request = OrderRequest { hold, secret, buyer: ann(), payment };
    shop.0.apply_command(Command::PlaceOrder(request)).unwrap();
    shop.0.apply_command(fixture::capture_command(shop.newest_order(0), 1_000)).unwrap();
    assert_eq!(shop.order(shop.newest_order(0)).status, OrderStatus::Booked);
    assert_eq!(customer_rows(&shop), before);
}

#[test]
fn a_record_without_an_id_goes_by_email_address_then_name_then_age() {
    let mut shop = new_shop();
    let family = |name| buyer(name, "lee@example.org");
    let [first, second] = [(0, "Ann Lee"), (1, "Bob Lee")].map(|(seat, name)| {
        let order = shop.sell_to(1, seat, family(name), note(name));
        shop.customer_of(order).id
    });
    let strangers = shop.buy_online_as(0, buyer("Ann Lee", "other@example.org"));
    assert_eq!(shop.customer_in(CustomerRecord::Order(strangers)), None);
    for (seat, who, expected) in [(1, buyer("bob  lee", "LEE@example.org"), second), (2, family("Cy"), first)]
    {
        let order = shop.buy_online_as(seat, who);
        assert_eq!(shop.customer_of(order).id, expected);
    }
    // Typed details join only the same name, and a shared e-mail address exports nobody's.
    let again = shop.sell_to(1, 2, family("Bob Lee"), note("Aisle"));
    assert_eq!((shop.customer_of(again).id, shop.all_customers().len()), (second, 2));
    let exported = |shop: &Shop, email, name| {
        shop.0.read(|reader| reader.customers_of_account(VENUE, email, name)).unwrap().len()
    };
    assert_eq!(exported(&shop, "lee@example.org", "Ann Lee"), 0);
    shop.sell_to(1, 3, ann(), note("Aisle"));
    assert_eq!(["ann", "bob"].map(|name| exported(&shop, "ann@example.org", name)), [1, 0]);
}

#[test]
fn a_picked_reservation_gives_its_order_the_email_address_and_expires_without_a_trace() {
    let mut shop = new_shop();
    let first = shop.sell_to(1, 0, ann(), note("Aisle"));
    let hold = shop.reserve_by(&with_pick(reservation(0, "", "555"), shop.customer_of(first).id));
    let open = shop.0.read(|reader| reader.reservations(performance(0))).unwrap().remove(0).1;
    assert_eq!((open.name.as_str(), open.phone.as_str()), ("ann", "555"));
    shop.apply(sale(0, RequestedSeats::Reserved(hold), Buyer::default())).unwrap();
    assert_eq!(shop.order(shop.newest_order(0)).buyer, ann());

    shop.apply(reservation(1, "Jo", "#phone#")).unwrap();
    assert_eq!((shop.all_customers().len(), shop.rows_with(["#phone#"])), (2, [1]));
    shop.wait(100 * 86_400_000);
    assert_eq!((shop.all_customers().len(), shop.rows_with(["#phone#"])), (1, [0]));
}

#[test]
fn a_guest_seller_has_its_own_customers() {
    let mut shop = new_shop();
    let order = shop.sell_to(0, 0, ann(), note("Host"));
    let hosts = shop.customer_of(order);
    let guest_sale = sale(GUEST_SHOW, RequestedSeats::Free(seat(0)), ann());
    let other_seller = Refusal::Customer(CustomerRefusal::OtherSeller);
    assert_eq!(shop.submit(&with_pick(guest_sale.clone(), hosts.id)).unwrap_err(), other_seller);
    shop.apply(guest_sale).unwrap();
    let guests = CustomerRecord::Order(shop.newest_order(GUEST_SHOW));
    assert_eq!(shop.customer_in(guests), None);

    let order = shop.sell_to(GUEST_SHOW, 1, ann(), note("Guest"));
    let other = shop.customer_of(order).id;
    let before = shop.all_customers();
    let mut erasure = CustomerCommand::erasure(&hosts, 0);
    erasure.seller = GUEST_SELLER;
    assert_eq!(shop.submit_customer(erasure).unwrap_err(), other_seller);
    for action in [CustomerAction::Merge { other, takes: Vec::new() }, CustomerAction::Move(guests)] {
        assert_eq!(shop.change_customer(hosts.id, action).unwrap_err(), other_seller);
    }
    assert_eq!((shop.all_customers(), &before[0]), (before.clone(), &hosts));
}

#[test]
fn a_handover_unlinks_the_purchase_and_its_renewal() {
    let mut shop = new_shop();
    let kept = shop.sell_to(6, 0, ann(), note("Aisle"));
    let order = shop.sell_series_to(0, ann(), note("Aisle"));
    shop.renew_until(DEADLINE_MS);
    let buyer = fixture::guest_buyer("bob");
    let by = Some(AccountId(7));
    let change = BuyerChange { order, buyer, secret: Secret(5), reason: String::new(), by, kind: None };
    shop.apply(Command::ChangeBuyer(change)).unwrap();
    let customer = shop.customer_of(kept);
    assert_eq!(shop.0.read(|reader| reader.customer_records(customer.id)).unwrap().len(), 1);
    assert_eq!(customer.contact.note.text, "Aisle");
    assert!(shop.renewals()[0].contact.is_blank());
}

#[test]
fn another_payer_neither_replaces_nor_erases_the_subscriber() {
    let mut shop = new_shop();
    shop.sell_series_to(0, buyer("Jo Smith", ""), note("Aisle"));
    shop.renew_until(DEADLINE_MS);
    let holds = shop.hold_set(NEXT, renewal_request(&shop.renewals()[0], &[0])).unwrap();
    let order = shop.pay_online(&holds, ann());
    let subscription = shop.0.read(|reader| {
        reader
            .subscriptions(&reader.package(NEXT).unwrap().unwrap(), &[order], shop.0.now_ms)
            .unwrap()
            .remove(0)
    });
    assert_eq!(
        (subscription.buyer.name.as_str(), subscription.contact.note.text.as_str()),
        ("Jo Smith", "Aisle")
    );
    shop.apply(Command::Anonymise { orders: vec![order], account: None, erasure: None }).unwrap();
    assert_eq!(shop.renewals()[0].contact.note.text, "Aisle");
}

#[test]
fn the_details_of_another_payer_at_a_till_do_not_reach_the_subscriber() {
    let mut shop = new_shop();
    for number in 0..2 {
        shop.sell_series_to(number, buyer("Jo Smith", ""), note("Aisle"));
    }
    shop.renew_until(DEADLINE_MS);
    for (number, renewal) in (0..).zip(shop.renewals()) {
        let mut items =
            vec![BasketItem::Package(NEXT, Some(renewal.id), vec![(performance(5), seat(number))])];
        if number == 1 {
            items.extend(tickets(&[0], 8));
        }
        shop.sell_items_to(items, ann(), note("Pays"));
    }
    assert!(shop.renewals().iter().all(|renewal| renewal.contact.note.text == "Aisle"));
    let payer = shop.customer_of(shop.newest_order(0));
    assert_eq!((payer.email, payer.contact.note.text), (ann().email, "Pays".to_owned()));
}

#[test]
fn old_copies_move_to_a_customer_at_the_first_edit_or_inheritance_but_never_across_names() {
    let mut shop = new_shop();
    shop.0.level = levels::CONTACT_DETAILS;
    let series = shop.sell_series_to(0, ann(), note("#ann#"));
    let single = shop.sell_to(6, 0, ann(), ContactInput::filled("#phone#", "", ""));
    let relative = shop.sell_to(6, 1, buyer("Bob", "ann@example.org"), note("#bob#"));
    let hold = shop.reserve_by(&with_contact(reservation(5, "Jo", ""), note("#jo#")));
    shop.renew_until(DEADLINE_MS);
    let markers = ["#ann#", "#phone#", "#bob#", "#jo#"];
    assert_eq!((shop.rows_with(markers), shop.all_customers().len()), ([4, 1, 1, 1], 0));

    shop.0.level = levels::CUSTOMERS;
    let mut command = CustomerCommand::new(
        SELLER,
        CustomerRef::Record(CustomerRecord::Order(series)),
        CustomerAction::Link,
    );
    command.records = [single, relative].map(CustomerRecord::Order).into();
    shop.submit_customer(command).unwrap();
    shop.apply(sale(0, RequestedSeats::Reserved(hold), Buyer::default())).unwrap();
    assert_eq!(shop.rows_with(markers), [1; 4]);
    assert_eq!(shop.customer_of(single).contact.texts(), ["#phone#", "", "#ann#"]);
    assert_eq!(shop.customer_of(shop.newest_order(0)).contact.note.text, "#jo#");
    assert_eq!(shop.customer_in(CustomerRecord::Order(relative)), None);
}

#[test]
fn an_exchange_of_an_old_order_makes_no_further_copy() {
    let mut shop = new_shop();
    shop.0.level = levels::CONTACT_DETAILS;
    let order = shop.sell_series_to(0, buyer("Jo", ""), note("#jo#"));
    shop.0.level = levels::CUSTOMERS;
    let new = shop.swap(order, 6, 0).unwrap();
    assert_eq!((shop.rows_with(["#jo#"]), shop.customer_of(new).contact.note.text.as_str()), ([1], "#jo#"));
}

#[test]
fn the_audit_finds_each_missing_row() {
    // An order's supplement, the customer, its link and its e-mail entry.
    for kind in [211, 221, 222, 223] {
        let mut shop = new_shop();
        shop.sell_to(0, 0, ann(), note("Aisle"));
        let name = format!("{NAMESPACE}/ledger_offices");
        let transaction = shop.0.state.begin_write().unwrap();
        let offices = TableDefinition::<&[u8; 32], &[u8]>::new(&name);
        transaction.open_table(offices).unwrap().retain(|key, _value| key[15] != kind).unwrap();
        transaction.commit().unwrap();
        let report =
            marquee_ledger::audit::audit(&shop.0.snapshot(), NAMESPACE, &mut |_progress| {}).unwrap();
        assert!(report.violations.iter().any(|violation| violation.contains("customer")), "{kind}");
    }
}
