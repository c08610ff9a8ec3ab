//! Moving a subscriber to other seats, in the back office or at a till.

use serde_json::{Value, json};

use super::changes::pay_invoices;
use super::checks::{lists_seats, names_attendees};
use super::purchase::{Item, Purchase};
use super::reading::{Refusal, accepted, assert_has, open, page_text, texts};
use super::table::Payment;
use super::theater::Theater;
use crate::box_office::expect_str;
use crate::web::pages::body_text;

/// Returns the seats that are free on all dates.
pub(super) async fn free_seats(theater: &Theater, purchase: &Purchase) -> Vec<Value> {
    let mut free: Option<Vec<Value>> = None;
    for item in &purchase.items {
        let listed = theater.seller.get(&format!("performances/{}/seats", item.performance)).await;
        let there = listed["seats"].as_array().unwrap();
        free.get_or_insert_with(|| there.clone())
            .retain(|seat| there.iter().any(|same| same["id"] == seat["id"] && same["status"] == "free"));
    }
    free.unwrap()
}

/// All dates get the new seats and their own codes with one e-mail, and the renewal follows.
pub(super) async fn move_seats(
    theater: &Theater,
    purchase: &mut Purchase,
    item: usize,
) -> Result<(), Refusal> {
    let mut staff = theater.staff_browser();
    let order = purchase.items[item].order;
    let path = format!("{}/seats", purchase.items[item].staff_path());
    let form = open(&mut staff, &path).await?;
    if let Some(obstacle) = texts(&form, "seat-move-unavailable").pop() {
        return Err(Refusal(obstacle));
    }
    assert_eq!(texts(&form, "seat-move-date").len(), purchase.items.len());
    let first = purchase.items[0].clone();
    names_attendees(&page_text(&form), &first);
    let listed = theater.seller.get(&format!("performances/{}/seats", first.performance)).await;
    let mut taken = listed["seats"].as_array().unwrap().iter().filter(|seat| seat["status"] != "free");
    let free = free_seats(theater, purchase).await;
    let is_own =
        |seat: &Value| first.tickets.iter().any(|own| seat["row"] == own.row && seat["number"] == own.seat);
    let other = taken.find(|seat| !is_own(seat)).expect("the bystander has seats");
    let seats = json!({"seats": [free[0]["id"], free[1]["id"]]});

    let path = format!("{path}?seat=0&seat=1");
    let map = open(&mut staff, &path).await?;
    assert_has(body_text(&map), &[&format!("data-series=\"{}", purchase.items[1].performance)]);
    let impossible = json!({"seats": [free[0]["id"], other["id"]]}).to_string();
    let refused = staff.submit_once(&map, &path, &[("selection", &impossible)]).await;
    let seat = format!("row {}, seat {}", expect_str(&other["row"]), expect_str(&other["number"]));
    assert_has(
        &page_text(&refused),
        &[&format!("{seat} is not available for {}", first.title), &first.date()],
    );
    if purchase.payment == Payment::Invoice {
        let refused =
            theater.seller.send("POST", &format!("bookings/{order}/seat-move"), seats.clone()).await;
        refused.assert_problem(409, "seat-move-impossible");
        assert_has(body_text(&refused), &[first.title, "invoice-unpaid"]);
        pay_invoices(theater, purchase).await;
    }
    if purchase.payment == Payment::Cash {
        accepted(
            theater.clerk.send("POST", &format!("bookings/{order}/till-seat-move"), seats.clone()).await,
        )?;
    } else {
        accepted(staff.submit(&map, &path, &[("selection", &seats.to_string())]).await)?;
    }

    let email = theater.one_email(&purchase.buyer().email).await;
    assert_has(&email.subject, &["Your new seats", purchase.package.unwrap()]);
    assert_has(&email.attachments.join(" "), &["tickets.pdf"]);
    for index in 0..purchase.items.len() {
        let old = purchase.items[index].clone();
        let mut new = Item { order: theater.order(old.order).successors()[0].order, ..old.clone() };
        new.load_tickets(theater).await;
        for (ticket, seat) in new.tickets.iter().zip(&free) {
            assert!(seat["row"] == ticket.row && seat["number"] == ticket.seat, "{ticket:?}");
            assert_eq!(ticket.series_code, None);
        }
        lists_seats(&email, &new);
        let scan = json!({"code": old.tickets[0].shown_code(), "performance_ids": [old.performance]});
        let verdict = theater.clerk.post("checkins", scan).await;
        assert_eq!(verdict["reason"], "cancelled");
        let seat = format!("row {}, seat {}", new.tickets[0].row, new.tickets[0].seat);
        assert_has(expect_str(&verdict["ticket"]["exchanged_for"]), &[&seat]);
        assert_eq!(theater.scan(new.tickets[0].shown_code().unwrap(), &new.performance).await, "admitted");
        new.tickets[0].is_used = true;
        purchase.items[index].end();
        purchase.items.push(new);
    }
    let series = purchase.next_sequence.as_ref().unwrap();
    let renewals = theater.seller.get(&format!("packages/{series}/renewals?limit=100")).await;
    let mut renewals = renewals["items"].as_array().unwrap().iter();
    assert_eq!(
        renewals.find(|renewal| renewal["email"] == purchase.buyer().email).unwrap()["seats"],
        seats["seats"]
    );
    Ok(())
}
