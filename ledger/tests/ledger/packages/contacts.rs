//! Contact details of subscriptions and renewals.

use marquee_ledger::command::{BuyerChange, SeatOrArea, Secret};
use marquee_ledger::customers::contact::{ContactInput, InvalidContact};
use marquee_ledger::customers::contact_records::{ContactCorrection, CustomerRecord};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::packages::{PackageAction, Subscriber};
use marquee_ledger::privacy::erasure::{Erasure, ErasureScope};
use marquee_ledger::{AccountId, Command, OrderId, Outcome, Refusal, levels};

use super::{DEADLINE_MS, NEXT, SERIES, renewal_request, request};
use crate::checkout::baskets::Shop;
use crate::fixture::{self, VENUE};

const ANN: &str = "ANN@example.org";

fn new_shop() -> Shop {
    let mut shop = Shop::with_seasons();
    shop.0.level = levels::CONTACT_DETAILS;
    shop
}

fn correct(shop: &mut Shop, record: CustomerRecord, email: &str, phone: &str) -> Result<Outcome, Refusal> {
    let input = ContactInput::new(Some(phone), None, None);
    let correction = ContactCorrection::new(VENUE, vec![record], email.to_owned(), input);
    shop.submit(&Command::CorrectContact(Box::new(correction)))
}

fn phones(shop: &Shop, orders: &[OrderId]) -> Vec<String> {
    let phone = |id: &OrderId| shop.0.read(|reader| reader.order_supplement(*id)).unwrap().contact.phone.text;
    orders.iter().map(phone).collect()
}

fn renewal_phones(shop: &Shop) -> Vec<String> {
    shop.renewals().into_iter().map(|renewal| renewal.contact.phone.text).collect()
}

#[test]
fn details_pass_from_season_to_season_and_a_correction_reaches_them_all() {
    let mut shop = new_shop();
    let old = shop.buy_set(SERIES, request(&[0], &[1])).orders;
    correct(&mut shop, CustomerRecord::Order(old[1]), ANN, "1").unwrap();
    shop.renew_until(DEADLINE_MS);
    let renewal = shop.renewals().remove(0);
    let new = shop.buy_set(NEXT, renewal_request(&renewal, &[1])).orders;
    let all = [old, new].concat();
    assert_eq!(phones(&shop, &all), ["1"; 6]);

    correct(&mut shop, CustomerRecord::Order(all[5]), ANN, "").unwrap();
    assert_eq!(phones(&shop, &all), [""; 6]);
    assert_eq!(renewal_phones(&shop), [""]);
}

#[test]
fn a_handover_clears_the_details_and_a_corrected_name_keeps_them() {
    let mut shop = new_shop();
    let orders = shop.buy_set(SERIES, request(&[0], &[1])).orders;
    shop.renew_until(DEADLINE_MS);
    let record = CustomerRecord::Order(orders[0]);
    correct(&mut shop, record, ANN, "1").unwrap();
    let renamed = Buyer { name: "Anne".to_owned(), ..fixture::guest_buyer("ann") };
    for (secret, buyer, phone) in [(8, renamed, "1"), (9, fixture::guest_buyer("bob"), "")] {
        let by = Some(AccountId(7));
        let change = BuyerChange {
            order: orders[0],
            buyer,
            secret: Secret(secret),
            reason: String::new(),
            by,
            kind: None,
        };
        shop.apply(Command::ChangeBuyer(change)).unwrap();
        assert_eq!(phones(&shop, &orders), [phone; 3]);
        assert_eq!(renewal_phones(&shop), [phone]);
    }
    // A correction that was prepared before the handover.
    assert_eq!(correct(&mut shop, record, ANN, "2"), Err(Refusal::Contact(InvalidContact::NoCustomer)));
}

#[test]
fn namesakes_without_an_email_address_stay_apart_and_an_erasure_is_final() {
    let mut shop = new_shop();
    shop.renew_until(DEADLINE_MS);
    let subscribers = [1, 2].map(|seat| {
        let buyer = Buyer { name: "Jo Smith".to_owned(), ..Buyer::default() };
        let mut subscriber = Subscriber::new(buyer, vec![(SeatOrArea::Seat(seat), "adult".to_owned())]);
        subscriber.contact = ContactInput::filled("1", "", "");
        subscriber
    });
    let id = subscribers[0].renewal_id(NEXT);
    shop.change_package(NEXT, PackageAction::Import { subscribers: subscribers.into(), seed: Secret(3) })
        .unwrap();
    correct(&mut shop, CustomerRecord::Renewal(NEXT, id), "", "2").unwrap();
    let renewal = shop.renewals().into_iter().find(|renewal| renewal.id == id).unwrap();
    let orders = shop.buy_set(NEXT, renewal_request(&renewal, &[1])).orders;
    assert_eq!(phones(&shop, &orders), ["2"; 3]);

    let erasure = Some(Erasure { scope: ErasureScope::Buyer { changes: 0 }, invoices_before_ms: 0 });
    shop.apply(Command::Anonymise { orders: vec![orders[0]], account: None, erasure }).unwrap();
    assert!(correct(&mut shop, CustomerRecord::Order(orders[1]), "", "3").is_err());
    assert_eq!(phones(&shop, &orders), [""; 3]);
    assert_eq!(renewal_phones(&shop), ["1"]);
}
