//! A series gains a date after its sale.

use marquee_services::box_office::read_ledger;
use serde_json::json;

use super::purchase::Purchase;
use super::reading::{Refusal, accepted, assert_has, expect_page, texts};
use super::theater::Theater;
use crate::box_office::expect_str;

/// The subscriber's seats are kept. Nothing is charged or sent, and the series code does not admit to the new date.
pub(super) async fn add_date(theater: &Theater, purchase: &mut Purchase, item: usize) -> Result<(), Refusal> {
    let item = &purchase.items[item];
    let supplement =
        read_ledger(&theater.show.house.app.replica, |ledger| ledger.order_supplement(item.order));
    let path = format!("packages/{}", supplement.unwrap().package.unwrap().package);
    let added = theater.schedule(item.title).await;
    let mut definition = theater.seller.get(&path).await["definition"].clone();
    definition["performance_ids"].as_array_mut().unwrap().push(json!(added.id));
    accepted(theater.seller.send("PUT", &path, definition).await)?;

    let map = theater.seller.get(&format!("performances/{}/seats", added.id)).await;
    let kept = map["seats"].as_array().unwrap().iter().filter(|seat| expect_str(&seat["status"]) == "killed");
    assert_eq!(kept.count(), item.tickets.len());
    let page = expect_page(&mut theater.staff_browser(), &format!("/organizer/{path}/renewals")).await;
    let row = texts(&page, "renewal").remove(0);
    assert_has(&row, &[&purchase.buyer().name, &format!("seat {}", item.tickets[0].seat), "Seats kept"]);
    assert_ne!(theater.scan(item.tickets[0].shown_code().unwrap(), &added.id).await, "admitted");
    Ok(())
}
