//! The customer, the details and the consent of an order whose buyer is corrected or replaced.

use marquee_ledger::checkout::input::Checkout;
use marquee_ledger::command::{BuyerChange, Secret};
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::marketing::MarketingChoice;
use marquee_ledger::orders::buyer_change::BuyerChangeKind;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::{AccountId, Command, OrderId, levels};

use super::{buyer, note};
use crate::checkout::baskets::{Shop, basket, seat_request};
use crate::packages::DEADLINE_MS;

const STAFF: Option<AccountId> = Some(AccountId(7));

fn new_shop() -> Shop {
    let mut shop = super::new_shop();
    shop.0.level = levels::HANDOVERS;
    shop
}

fn mistyped() -> Buyer {
    buyer("Jo Smiht", "jo@exmaple.com")
}

fn corrected() -> Buyer {
    buyer("Jo Smith", "jo@example.com")
}

fn change(shop: &mut Shop, order: OrderId, buyer: Buyer, kind: BuyerChangeKind, by: Option<AccountId>) {
    let change =
        BuyerChange { order, buyer, secret: Secret(55), reason: String::new(), by, kind: Some(kind) };
    shop.apply(Command::ChangeBuyer(change)).unwrap();
}

#[test]
fn a_correction_keeps_the_billing_address_and_consent_and_a_handover_deletes_them() {
    let mut shop = new_shop();
    let hold = shop.hold(seat_request(0, 0)).unwrap();
    let mut request = basket(&[hold]);
    request.buyer = mistyped();
    request.payment.marketing = MarketingChoice::at_checkout(true);
    request.payment.checkout =
        Some(Box::new(Checkout { billing_address: "Acme".to_owned(), ..Checkout::default() }));
    let placed = shop.place(request).unwrap();
    shop.capture(&placed);
    let id = placed.first_order;
    let read = |shop: &Shop| shop.0.read(|reader| reader.order(id)).unwrap().unwrap();
    let ended = |shop: &Shop| -> Vec<String> {
        let supplement = shop.0.read(|reader| reader.order_supplement(id)).unwrap();
        supplement.ended_consents.into_iter().map(|ended| ended.email).collect()
    };
    let before = read(&shop);
    assert!(before.details.is_some() && before.choice.marketing.is_some());

    change(&mut shop, id, corrected(), BuyerChangeKind::CORRECTION, STAFF);
    let after = read(&shop);
    assert_eq!((after.details, after.choice.marketing), (before.details, before.choice.marketing));
    assert!(after.secret != before.secret && after.tickets[0].serial != before.tickets[0].serial);
    assert_eq!(ended(&shop), ["jo@exmaple.com"]);
    assert!(shop.all_customers().is_empty());

    // A relative who shares the mailbox is another person too.
    change(&mut shop, id, buyer("Kai Smith", "jo@example.com"), BuyerChangeKind::Handover, STAFF);
    let after = read(&shop);
    assert_eq!((after.details, after.choice.marketing), (None, None));
    assert_eq!(ended(&shop), [""]);
}

#[test]
fn a_corrected_subscriber_keeps_their_details_and_loses_the_typo() {
    let mut shop = new_shop();
    let order = shop.sell_series_to(0, mistyped(), note("Aisle"));
    shop.renew_until(DEADLINE_MS);
    let id = shop.customer_of(order).id;
    change(&mut shop, order, corrected(), BuyerChangeKind::CORRECTION, STAFF);
    let customer = shop.customer_of(order);
    assert_eq!((customer.id, &*customer.name, &*customer.contact.note.text), (id, "Jo Smith", "Aisle"));
    assert_eq!(customer.emails().collect::<Vec<_>>(), ["jo@example.com"]);
    assert_eq!(shop.renewals()[0].buyer.email, "jo@example.com");

    change(&mut shop, order, buyer("Kai", "jo@example.com"), BuyerChangeKind::Handover, STAFF);
    assert_eq!(shop.rows_with(["Aisle"]), [0]);
}

#[test]
fn other_purchases_stay_with_the_corrected_customer() {
    let mut shop = new_shop();
    let first = shop.buy_online_as(0, mistyped());
    let second = shop.buy_online_as(1, mistyped());
    change(&mut shop, first, corrected(), BuyerChangeKind::Correction { has_other_purchases: true }, STAFF);
    let customer = shop.customer_of(first);
    assert_eq!(customer.emails().collect::<Vec<_>>(), ["jo@example.com", "jo@exmaple.com"]);
    assert_eq!(shop.customer_of(second).id, customer.id);

    change(&mut shop, second, corrected(), BuyerChangeKind::CORRECTION, STAFF);
    let customer = shop.customer_of(second);
    assert_eq!((&*customer.name, customer.emails().count()), ("Jo Smith", 1));
    assert_eq!(shop.all_customers(), [customer]);
}

#[test]
fn a_buyer_cannot_correct_their_way_into_a_customer() {
    let mut shop = new_shop();
    shop.sell_to(1, 0, corrected(), note("Aisle"));
    let customers = shop.all_customers();
    let order = shop.buy_online_as(0, corrected());
    change(&mut shop, order, buyer("Jo Smith", "eve@example.com"), BuyerChangeKind::CORRECTION, None);
    assert_eq!(shop.all_customers(), customers);
    assert_eq!(shop.customer_in(CustomerRecord::Order(order)), None);
}

#[test]
fn an_order_stays_its_customers_own_after_separate_corrections_of_name_and_email() {
    let mut shop = new_shop();
    shop.sell_to(1, 0, mistyped(), note("Aisle"));
    let order = shop.sell_to(0, 0, mistyped(), note("Aisle"));
    let kind = BuyerChangeKind::Correction { has_other_purchases: true };
    change(&mut shop, order, Buyer { name: corrected().name, ..mistyped() }, kind, STAFF);
    change(&mut shop, order, corrected(), BuyerChangeKind::CORRECTION, STAFF);
    let customer = shop.customer_of(order);
    assert_eq!(customer.name, mistyped().name);
    assert!(customer.owns(&shop.order(order).buyer));
}
