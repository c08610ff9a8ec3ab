//! Comparing the stored state, the pages and the e-mails with the record of a purchase.

use jiff::civil::Date;
use serde_json::Value;

use super::purchase::{Item, Money, Purchase, Ticket};
use super::reading::{assert_has, assert_lacks, expect_page, page_text, shown_codes, texts};
use super::theater::{Email, Theater};
use crate::box_office::expect_str;
use crate::fixtures::test_node::TestResponse;

/// The name and e-mail address of an erased buyer.
const NOBODY: (&str, &str) = ("", "");

pub(super) async fn no_emails(theater: &Theater) {
    let emails = theater.new_emails().await;
    assert!(emails.is_empty(), "{emails:?}");
}

/// Checks the buyer, the tickets and their codes, the money and the renewal.
pub(super) async fn records(theater: &Theater, purchase: &Purchase) {
    let buyer = purchase.buyer.as_ref().map_or(NOBODY, |buyer| (&buyer.name, &buyer.email));
    let cents = |money: &Value| money["amount"].as_i64().unwrap_or(0);
    let mut money = Money::default();
    for item in &purchase.items {
        let stored = theater.order(item.order).buyer;
        assert_eq!((stored.name.as_str(), stored.email.as_str()), buyer, "the buyer of {}", item.title);
        let booking = item.booking(theater).await;
        assert_eq!(
            item.stored_tickets(theater, &booking).await,
            item.tickets,
            "the tickets of {}",
            item.title
        );
        let settled =
            booking["refunds"].as_array().unwrap().iter().filter(|refund| refund["status"] == "settled");
        money.refunded += settled.map(|refund| cents(&refund["amount"])).sum::<i64>();
        money.owed += cents(&booking["amount_owed"]);
        money.due += cents(&booking["amount_due"]);
    }
    if let Some(card) = &purchase.paying_card {
        money.card_balance =
            theater.seller.get(&format!("gift-cards/{card}")).await["balance"].as_i64().unwrap();
    }
    assert_eq!(money, purchase.money);

    if let Some(series) = &purchase.next_sequence {
        let renewals = theater.seller.get(&format!("packages/{series}/renewals?limit=100")).await;
        let is_kept = |renewal: &&Value| renewal["email"] == buyer.1 && renewal["status"] == "open";
        let kept = renewals["items"].as_array().unwrap().iter().filter(is_kept).count();
        assert_eq!(kept, usize::from(purchase.has_renewal), "the renewals of {:?}", buyer.1);
    }
}

/// Checks that a link opens the whole purchase, with exactly the valid codes and the next one first.
pub(super) async fn buyer_page(theater: &Theater, purchase: &Purchase, link: &str) {
    let page = expect_page(&mut theater.guest_browser(), link).await;
    let current = purchase.current_items();
    let status = texts(&page, "order-status").remove(0);
    assert_eq!(status == "Booked", !current.is_empty(), "the status is {status:?}");
    assert_has(&page_text(&page), purchase.package.as_slice());
    // The buyer sees only the new tickets of a seat move.
    let is_moved_away = |item: &&Item| {
        theater.order(item.order).successors().iter().any(|new| theater.order(new.order).is_seat_move())
    };
    let hidden = purchase.items.iter().filter(is_moved_away).count();
    assert_eq!(texts(&page, "seat-move-notice").len(), hidden);
    lists_some_items(&texts(&page, "purchase-date"), purchase, hidden);
    payments_add_up(&page, purchase);

    // A series code is shown once, at the first of its performances.
    let mut valid = Vec::new();
    for item in current.iter().filter(|item| item.day.is_some()) {
        for code in item.tickets.iter().filter_map(Ticket::shown_code) {
            if !valid.contains(&code) {
                valid.push(code);
            }
        }
    }
    assert_eq!(shown_codes(&page, &valid), valid, "the codes by date");

    let cards = current.iter().filter(|item| item.day.is_none()).flat_map(|item| &item.tickets);
    let endings: Vec<&str> = cards.filter_map(Ticket::shown_code).collect();
    let shown = texts(&page, "sold-card-code");
    assert!(
        shown.len() == endings.len()
            && shown.iter().zip(&endings).all(|(code, ending)| code.ends_with(ending)),
        "the page shows the cards {shown:?} instead of those that end in {endings:?}"
    );
}

/// Checks that the lines of the payment box lead to its totals, and that each names its cause.
fn payments_add_up(page: &TestResponse, purchase: &Purchase) {
    let cents = |text: &String| {
        let amount: i64 = text.replace(|character: char| !character.is_ascii_digit(), "").parse().unwrap();
        if text.contains(['−', '-']) || text.starts_with("Still to be refunded") { -amount } else { amount }
    };
    let totals = texts(page, "money-total");
    let lines = [texts(page, "total"), texts(page, "money-change")].concat();
    if totals.is_empty() {
        assert!(purchase.items.iter().all(Item::is_current), "no totals follow {lines:?}");
    } else {
        assert_eq!(
            lines.iter().map(cents).sum::<i64>(),
            totals.iter().map(cents).sum::<i64>(),
            "{lines:?} and {totals:?}"
        );
    }
    assert_lacks(&texts(page, "money").concat(), &["Other adjustments"]);
}

/// Checks that a list of an item's tickets has their attendees.
#[track_caller]
pub(super) fn names_attendees(text: &str, item: &Item) {
    assert_has(text, &Vec::from_iter(item.tickets.iter().filter_map(|ticket| ticket.attendee.as_deref())));
}

/// Checks that the back office shows the whole purchase at the URL of one item.
pub(super) async fn staff_page(theater: &Theater, purchase: &Purchase, item: usize) {
    let page = expect_page(&mut theater.staff_browser(), &purchase.items[item].staff_path()).await;
    let text = page_text(&page);
    assert_has(&text, purchase.package.as_slice());
    lists_items(&texts(&page, "purchase-item"), purchase);
    match &purchase.buyer {
        Some(buyer) => assert_has(&text, &[&buyer.name, &buyer.email]),
        None => assert_lacks(&text, &["Ada", "@example.com"]),
    }
}

/// Checks that a till finds one purchase for the buyer, with its current items.
pub(super) async fn till(theater: &Theater, purchase: &Purchase) {
    let words =
        purchase.buyer.as_ref().map_or_else(|| purchase.items[0].number(), |buyer| buyer.email.clone());
    let rows = search_at_till(theater, &words).await;
    let [row] = rows.as_slice() else { panic!("the till finds {} rows", rows.len()) };
    let details = &row["purchase_details"];
    assert_has(expect_str(&details["title"]), purchase.package.as_slice());
    lists_items(
        &details["items"].as_array().unwrap().iter().map(Value::to_string).collect::<Vec<_>>(),
        purchase,
    );
    assert_eq!(expect_str(&row["name"]), purchase.buyer.as_ref().map_or("", |buyer| &buyer.name));
}

/// Searches as the till's script does.
pub(super) async fn search_at_till(theater: &Theater, words: &str) -> Vec<Value> {
    let path =
        format!("offices/{}/bookings?all_performances=true&per_purchase=true&q={words}", theater.office);
    theater.clerk.get(&path).await["items"].as_array().unwrap().clone()
}

/// Checks that there is one row for each item: the current ones by date, and then the ended ones, marked as such.
fn lists_items(rows: &[String], purchase: &Purchase) {
    lists_some_items(rows, purchase, 0);
}

/// Like [`lists_items`], without the last `hidden` of the ended items.
fn lists_some_items(rows: &[String], purchase: &Purchase, hidden: usize) {
    assert_eq!(rows.len() + hidden, purchase.items.len(), "the items are {rows:?}");
    let mut ended: Vec<&Item> = purchase.items.iter().filter(|item| !item.is_current()).collect();
    ended.sort_by_key(|item| item.day.unwrap_or(Date::MAX));
    for (row, item) in rows.iter().zip(purchase.current_items().into_iter().chain(ended)) {
        assert_has(row, &[item.title, &item.date()]);
        let is_marked = ["canceled", "exchanged"].iter().any(|word| row.to_lowercase().contains(word));
        assert!(item.is_current() || is_marked, "an ended item looks valid: {row}");
    }
}

/// Checks an e-mail that delivers all tickets and cards of a purchase.
pub(super) fn delivers_purchase(email: &Email, purchase: &Purchase) {
    assert_has(&email.subject, &[purchase.package.unwrap_or(purchase.items[0].title)]);
    for item in purchase.current_items() {
        lists_seats(email, item);
        let file = if item.day.is_some() { "tickets.pdf" } else { "gift-cards.pdf" };
        assert_has(&email.attachments.join(" "), &[file]);
    }
}

/// Checks that an e-mail names an item with its date and seats.
pub(super) fn lists_seats(email: &Email, item: &Item) {
    assert_has(&email.text, &[item.title, &item.date()]);
    for ticket in item.tickets.iter().filter(|_ticket| item.day.is_some()) {
        assert_has(&email.text, &[&format!("row {}", ticket.row), &ticket.seat]);
    }
}

/// Checks that an e-mail is about one item, and that its subject suggests no other.
pub(super) fn names_only(email: &Email, purchase: &Purchase, item: &Item) {
    assert_has(&email.subject, &[item.title]);
    assert_has(&email.text, &[&item.date()]);
    assert_lacks(&email.subject, &[" more"]);
    assert_lacks(&email.subject, &other_titles(purchase, item));
}

pub(super) fn other_titles(purchase: &Purchase, item: &Item) -> Vec<&'static str> {
    purchase.items.iter().map(|other| other.title).filter(|title| *title != item.title).collect()
}
