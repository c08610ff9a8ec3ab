//! The actions that depend on an event's ticket policy. Each restores the default policy, which all other cells expect.

use serde_json::json;

use super::changes::transfer_by_staff;
use super::purchase::Purchase;
use super::reading::{Refusal, accepted, assert_has, expect_page, open, texts};
use super::theater::Theater;
use crate::web::pages::body_text;

/// The buyer renames the item's second ticket. In a package, that covers every date.
pub(super) async fn change_name(
    theater: &Theater,
    purchase: &mut Purchase,
    item: usize,
) -> Result<(), Refusal> {
    let name = format!("Noor Visitor{:04}", theater.unique_number());
    let title = purchase.items[item].title;
    theater.set_policy(title, json!({"attendee_names": true})).await;
    let outcome = submit_name(theater, purchase, item, &name).await;
    theater.set_policy(title, json!({})).await;
    outcome?;

    let mut staff = theater.staff_browser();
    let search = format!("/organizer/orders?q={}", name.replace(' ', "+"));
    assert_eq!(texts(&expect_page(&mut staff, &search).await, "order").len(), 1);
    let page = expect_page(&mut staff, &purchase.items[item].staff_path()).await;
    assert_has(&texts(&page, "attendee-name").concat(), &[&name]);
    if purchase.items.len() > 1 {
        let page = expect_page(&mut theater.guest_browser(), &purchase.link).await;
        assert_has(&texts(&page, "item-contents").concat(), &[&name]);
    }
    for (position, other) in purchase.items.iter_mut().enumerate() {
        if position == item || purchase.package.is_some() {
            other.tickets[1].attendee = Some(name.clone());
        }
    }
    Ok(())
}

async fn submit_name(theater: &Theater, purchase: &Purchase, item: usize, name: &str) -> Result<(), Refusal> {
    let mut buyer = theater.guest_browser();
    let page = open(&mut buyer, &purchase.items[item].link(theater)).await?;
    let path = format!("/bookings/{}/attendees", purchase.items[item].order);
    let form = open(&mut buyer, &path).await?;
    let obstacle = texts(&form, "attendees-locked").pop();
    assert_eq!(body_text(&page).contains(&path), obstacle.is_none(), "whether the page offers the change");
    if let Some(obstacle) = obstacle {
        return Err(Refusal(obstacle));
    }
    let ticket = purchase.items[item].tickets[1].id.to_string();
    accepted(buyer.submit_once(&form, &path, &[(ticket.as_str(), name)]).await).map(drop)
}

/// The buyer can no longer transfer the item's tickets. Staff still can, and their offer can be accepted.
pub(super) async fn forbid_transfers(
    theater: &Theater,
    purchase: &mut Purchase,
    item: usize,
) -> Result<(), Refusal> {
    let title = purchase.items[item].title;
    theater.set_policy(title, json!({"transfers": false})).await;
    let outcome = match check_buyer_cannot_transfer(theater, purchase, item).await {
        Ok(()) => transfer_by_staff(theater, purchase, item).await,
        refused => refused,
    };
    theater.set_policy(title, json!({})).await;
    outcome
}

async fn check_buyer_cannot_transfer(
    theater: &Theater,
    purchase: &Purchase,
    item: usize,
) -> Result<(), Refusal> {
    let page = open(&mut theater.guest_browser(), &purchase.link).await?;
    for (position, other) in purchase.items.iter().enumerate() {
        let is_offered = body_text(&page).contains(&format!("/bookings/{}/tickets/0/transfer", other.order));
        assert_eq!(is_offered, position != item && other.day.is_some(), "the transfer of {}", other.title);
    }
    let link = purchase.items[item].link(theater);
    let headers = [("x-order-token", link.split_once("key=").unwrap().1)];
    let path = format!("/v1/tickets/{}/transfer", purchase.items[item].tickets[0].id);
    let response =
        theater.show.post(&path, &headers, &json!({"name": "Eve", "email": "eve@example.com"})).await;
    if response.status == 404 {
        return accepted(response).map(drop);
    }
    response.assert_problem(409, "transfers-disabled");
    Ok(())
}
