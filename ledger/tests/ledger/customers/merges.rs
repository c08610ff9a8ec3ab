//! The names that a merge or a correction replaces.

use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{CustomerAction, CustomerField};
use marquee_ledger::tickets::attendees::NameChange;
use marquee_ledger::{Command, OrderId, levels};

use super::{buyer, new_shop, note, reservation, with_pick};
use crate::checkout::baskets::Shop;
use crate::fixture::VENUE;
use crate::packages::DEADLINE_MS;

fn name_ticket(shop: &mut Shop, order: OrderId, name: &str) {
    let change = NameChange::new(VENUE, vec![(order.ticket(0), name.to_owned())], true);
    shop.submit(&Command::NameTickets(Box::new(change))).unwrap();
}

fn attendee(shop: &Shop, order: OrderId) -> String {
    shop.0.read(|reader| reader.attendees(order)).unwrap().get(0).unwrap().to_owned()
}

#[test]
fn a_merge_replaces_the_rejected_name_of_either_customer_from_its_feature_level() {
    for (level, takes_name) in
        [(levels::COMPLETE_MERGES, false), (levels::COMPLETE_MERGES, true), (levels::CUSTOMERS, false)]
    {
        let mut shop = new_shop();
        shop.0.level = level;
        let right = shop.sell_to(6, 0, buyer("Ada Right", "ada@example.org"), note("Aisle"));
        let relative = shop.sell_to(6, 1, buyer("Bob", "bob@example.org"), note("Son"));
        let wrong = shop.sell_series_to(0, buyer("Ada Wrong", "work@example.org"), note("Donor"));
        let [kept, ended] = [right, wrong].map(|order| shop.customer_of(order).id);
        shop.change_customer(ended, CustomerAction::Move(CustomerRecord::Order(relative))).unwrap();
        shop.renew_until(DEADLINE_MS);
        let hold = shop.reserve_by(&with_pick(reservation(5, "", ""), ended));
        name_ticket(&mut shop, right, "ada wrong");
        name_ticket(&mut shop, relative, "Cy");

        let (survivor, other, takes) =
            if takes_name { (ended, kept, vec![CustomerField::Name]) } else { (kept, ended, Vec::new()) };
        shop.change_customer(survivor, CustomerAction::Merge { other, takes }).unwrap();
        let records = shop.0.read(|reader| reader.customer_records(survivor)).unwrap();
        assert!(
            records.iter().any(|of| matches!(of.record, CustomerRecord::Reservation(_, id) if id == hold))
        );
        assert!(records.iter().any(|of| matches!(of.record, CustomerRecord::Renewal(..))));
        let is_replaced = level == levels::COMPLETE_MERGES;
        assert_eq!(records.iter().all(|of| of.buyer.name != "Ada Wrong"), is_replaced);
        assert_eq!(attendee(&shop, right), if is_replaced { "Ada Right" } else { "ada wrong" });
        assert_eq!([shop.order(relative).buyer.name, attendee(&shop, relative)], ["Bob", "Cy"]);
        assert_eq!(shop.order(wrong).buyer.email, "work@example.org");
    }
}

#[test]
fn a_correction_and_a_merge_at_another_venue_rename_attendees() {
    let mut shop = new_shop();
    shop.0.level = levels::COMPLETE_MERGES;
    let order = shop.sell_to(0, 0, buyer("Ada Abbot", ""), note("Aisle"));
    let id = shop.customer_of(order).id;
    name_ticket(&mut shop, order, "Ada Abbot");
    shop.change_customer(id, CustomerAction::Rename("Ada Abbott".to_owned())).unwrap();
    assert_eq!(attendee(&shop, order), "Ada Abbott");
    name_ticket(&mut shop, order, "A. Abbott");
    shop.change_customer(id, CustomerAction::ReplaceName("A. Abbott".to_owned())).unwrap();
    assert_eq!(attendee(&shop, order), "Ada Abbott");
}
