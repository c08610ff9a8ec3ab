//! A relative pays a subscriber's renewal.

use marquee_ledger::box_office::till_basket::BasketItem;
use marquee_ledger::command::{BuyerChange, Secret};
use marquee_ledger::customers::contact::ContactInput;
use marquee_ledger::orders::buyer_change::BuyerChangeKind;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::privacy::erasure::Erasure;
use marquee_ledger::{AccountId, Command, OrderId, levels};

use super::{ann, buyer, new_shop, note};
use crate::box_office::basket_till::seat;
use crate::checkout::baskets::{Shop, performance};
use crate::packages::{DEADLINE_MS, NEXT};

const SUBSCRIBER: &str = "jo@example.org";

/// Returns the shop and the order with which `payer` has renewed Jo's seat at a till.
fn renew(subscribers: ContactInput, payer: Buyer) -> (Shop, OrderId) {
    let mut shop = new_shop();
    shop.0.level = levels::RENEWAL_PAYERS;
    shop.sell_series_to(0, buyer("Jo Smith", SUBSCRIBER), subscribers);
    shop.renew_until(DEADLINE_MS);
    let item = BasketItem::Package(NEXT, Some(shop.renewals()[0].id), vec![(performance(5), seat(0))]);
    shop.sell_items_to(vec![item], payer, note("#payer#"));
    let order = shop.newest_order(5);
    (shop, order)
}

fn change_buyer(shop: &mut Shop, order: OrderId, buyer: Buyer, kind: BuyerChangeKind) {
    let by = Some(AccountId(7));
    let change = BuyerChange { order, buyer, secret: Secret(5), reason: String::new(), by, kind: Some(kind) };
    shop.apply(Command::ChangeBuyer(change)).unwrap();
}

fn payers_note(shop: &Shop, order: OrderId) -> String {
    shop.0.read(|reader| reader.payer_details(order)).unwrap().note.text
}

fn notified(shop: &Shop, order: OrderId) -> Option<String> {
    shop.0.read(|reader| reader.subscriber_paid_for(order)).unwrap().map(|subscriber| subscriber.email)
}

#[test]
fn the_payer_keeps_their_details_and_outlives_the_subscriber() {
    let (mut shop, order) = renew(note("#jo#"), ann());
    let subscriber = shop.customer_of(order);
    assert_eq!([payers_note(&shop, order), subscriber.contact.note.text.clone()], ["#payer#", "#jo#"]);
    assert_eq!(notified(&shop, order).as_deref(), Some(SUBSCRIBER));
    shop.erase_customer(&subscriber);
    assert_eq!((notified(&shop, order), shop.rows_with(["#jo#"])), (None, [0]));
    assert_eq!((shop.order(order).buyer, payers_note(&shop, order)), (ann(), "#payer#".to_owned()));
}

#[test]
fn erasing_the_payer_leaves_the_subscriber_and_their_notices() {
    let (mut shop, order) = renew(note("#jo#"), ann());
    let erasure = Some(Erasure { scope: shop.order(order).buyer_erasure_scope(), invoices_before_ms: 0 });
    shop.apply(Command::Anonymise { orders: vec![order], account: None, erasure }).unwrap();
    assert_eq!(shop.rows_with(["#payer#", "#jo#"]), [0, 1]);
    assert_eq!(notified(&shop, order).as_deref(), Some(SUBSCRIBER));
}

#[test]
fn a_subscriber_without_a_customer_record_is_notified() {
    let (shop, order) = renew(ContactInput::default(), ann());
    assert_eq!(notified(&shop, order).as_deref(), Some(SUBSCRIBER));
}

#[test]
fn a_subscriber_who_pays_gets_no_copy_even_after_a_handover() {
    let (shop, order) = renew(note("#jo#"), buyer("Jo Smith", "new@example.org"));
    assert_eq!(notified(&shop, order), None);
    let (mut shop, order) = renew(note("#jo#"), buyer("Jo Smith", SUBSCRIBER));
    assert_eq!(notified(&shop, order), None);
    change_buyer(&mut shop, order, ann(), BuyerChangeKind::Handover);
    assert_eq!(notified(&shop, order), None);
}

#[test]
fn correcting_the_payer_does_not_give_their_email_to_the_subscriber() {
    for email in ["", SUBSCRIBER] {
        let (mut shop, order) = renew(note("#jo#"), buyer("Kai Smith", email));
        change_buyer(&mut shop, order, buyer("Kai Smith", "kai@example.org"), BuyerChangeKind::CORRECTION);
        assert_eq!(shop.customer_of(order).emails().collect::<Vec<_>>(), [SUBSCRIBER]);
        assert_eq!(notified(&shop, order).as_deref(), Some(SUBSCRIBER));
    }
}

#[test]
fn a_subscriber_without_a_customer_record_is_notified_until_a_handover() {
    let (mut shop, order) = renew(ContactInput::default(), buyer("Kai Smith", "kai@exmaple.org"));
    change_buyer(&mut shop, order, buyer("Kai Smith", "kai@example.org"), BuyerChangeKind::CORRECTION);
    assert_eq!(notified(&shop, order).as_deref(), Some(SUBSCRIBER));
    for kind in [BuyerChangeKind::Handover, BuyerChangeKind::CORRECTION] {
        change_buyer(&mut shop, order, ann(), kind);
        assert_eq!(notified(&shop, order), None);
    }
}

#[test]
fn a_corrected_subscriber_gets_no_copy_at_their_old_email() {
    let (mut shop, order) = renew(ContactInput::default(), buyer("Jo Smith", SUBSCRIBER));
    change_buyer(&mut shop, order, buyer("Joe Smith", "joe@example.org"), BuyerChangeKind::CORRECTION);
    assert_eq!(notified(&shop, order), None);
}
