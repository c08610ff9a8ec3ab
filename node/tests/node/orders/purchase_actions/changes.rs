//! The actions that change a purchase. Each checks its pages and e-mails, and records the effect that it must have.

use marquee_ledger::gift_cards::CardCode;
use serde_json::json;

use super::checks::{delivers_purchase, lists_seats, names_attendees, names_only, other_titles};
use super::purchase::{Item, Person, Purchase};
use super::reading::{
    Refusal, accepted, assert_has, assert_lacks, dollars, expect_page, open, page_text, press, shown_codes,
    texts,
};
use super::sales::{best_seats, old_barcode};
use super::table::Payment;
use super::theater::{Email, PLAYS, Theater};
use crate::back_office::poll_page;
use crate::box_office::{expect_str, till_path};
use crate::messaging::transactional_email::first_link;
use crate::web::pages::body_text;

/// The handover covers the whole purchase, says so first, and ends the old link and codes.
pub(super) async fn correct_buyer(
    theater: &Theater,
    purchase: &mut Purchase,
    item: usize,
) -> Result<(), Refusal> {
    let buyer = Person::new(theater);
    let mut staff = theater.staff_browser();
    let path = format!("{}/buyer", purchase.items[item].staff_path());
    let form = open(&mut staff, &path).await?;
    let fields = [
        ("name", buyer.name.as_str()),
        ("email", buyer.email.as_str()),
        ("kind", "handover"),
        ("reason", "Given away"),
    ];
    let review = accepted(staff.submit_once(&form, &path, &fields).await)?;
    let affected = texts(&review, "buyer-affected").join(" | ");
    assert_eq!(affected.contains("Renewal for Next season"), purchase.has_renewal, "{affected}");
    // A till prints a card's code on paper, so only a card from the shop gets a new one.
    let keeps_code = |item: &Item, payment: Payment| item.day.is_none() && payment == Payment::Cash;
    for item in &purchase.items {
        assert_has(&affected, &[item.title, &item.date()]);
        if item.day.is_none() {
            let effect =
                if keeps_code(item, purchase.payment) { "stays the same" } else { "gets a new code" };
            assert_has(&affected, &[item.tickets[0].shown_code().unwrap(), effect]);
        }
    }
    press(&mut staff, &review, "buyer-confirm").await?;

    let email = theater.one_email(&buyer.email).await;
    delivers_purchase(&email, purchase);
    assert!(open(&mut theater.guest_browser(), &purchase.link).await.is_err(), "the old link still works");
    purchase.link = first_link(&email.text);
    purchase.buyer = Some(buyer);
    purchase.remove_attendees();
    for item in &mut purchase.items {
        let old = item.tickets.clone();
        item.load_tickets(theater).await;
        for (old, new) in old.iter().zip(&item.tickets) {
            assert_eq!((old.id, &old.row, &old.seat), (new.id, &new.row, &new.seat));
            let is_same = old.shown_code() == new.shown_code();
            assert_eq!(is_same, keeps_code(item, purchase.payment), "whether {} keeps its code", item.title);
        }
    }
    Ok(())
}

/// The details reach every item and the renewal, and stay hidden from the buyer.
pub(super) async fn correct_contact(
    theater: &Theater,
    purchase: &Purchase,
    item: usize,
) -> Result<(), Refusal> {
    let note = format!("Remember {}", theater.unique_number());
    let path = format!("bookings/{}/customer", purchase.items[item].order);
    accepted(theater.seller.send("PATCH", &path, json!({"note": note})).await)?;
    {
        let state = theater.show.house.app.replica.snapshot().unwrap();
        let ledger = state.ledger().unwrap();
        for item in &purchase.items {
            assert_eq!(
                ledger.order_supplement(item.order).unwrap().contact.note.text,
                note,
                "{}",
                item.title
            );
        }
        let renewals = ledger.next_renewals(purchase.items[0].order).unwrap();
        let notes: Vec<&String> =
            renewals.iter().map(|(_series, renewal)| &renewal.contact.note.text).collect();
        assert_eq!(notes, Vec::from_iter(purchase.has_renewal.then_some(&note)));
    }
    assert_lacks(body_text(&open(&mut theater.guest_browser(), &purchase.link).await?), &[&note]);
    Ok(())
}

pub(super) async fn transfer_by_buyer(
    theater: &Theater,
    purchase: &mut Purchase,
    item: usize,
) -> Result<(), Refusal> {
    let friend = Person::new(theater);
    let mut buyer = theater.guest_browser();
    let page = open(&mut buyer, &purchase.link).await?;
    let path = format!("/bookings/{}/tickets/0/transfer", purchase.items[item].order);
    let response = buyer.submit_once(&page, &path, &[("name", &friend.name), ("email", &friend.email)]).await;
    assert_eq!(
        body_text(&page).contains(&path),
        response.status == 303,
        "whether the page offers the transfer"
    );
    accepted(response)?;
    accept_transfer(theater, purchase, item, friend).await
}

pub(super) async fn transfer_by_staff(
    theater: &Theater,
    purchase: &mut Purchase,
    item: usize,
) -> Result<(), Refusal> {
    let friend = Person::new(theater);
    let passed = &purchase.items[item];
    let mut staff = theater.staff_browser();
    let path = format!("{}/transfer", passed.staff_path());
    let form = open(&mut staff, &path).await?;
    if let Some(obstacle) = texts(&form, "transfer-obstacle").pop() {
        return Err(Refusal(obstacle));
    }
    assert_has(&page_text(&form), &[passed.title, &passed.date()]);
    names_attendees(&page_text(&form), passed);
    let ticket = passed.tickets[0].id.to_string();
    let fields =
        [("ticket", ticket.as_str()), ("name", friend.name.as_str()), ("email", friend.email.as_str())];
    accepted(staff.submit_once(&form, &path, &fields).await)?;
    accept_transfer(theater, purchase, item, friend).await
}

/// The friend gets the item's first ticket with a new code, and learns nothing about the rest of the purchase.
async fn accept_transfer(
    theater: &Theater,
    purchase: &mut Purchase,
    item: usize,
    friend: Person,
) -> Result<(), Refusal> {
    let passed = &purchase.items[item];
    let ticket = &passed.tickets[0];
    let offer = theater.one_email(&friend.email).await;
    let token = first_link(&offer.text).split_once("key=").unwrap().1.to_owned();
    let acceptance = json!({"token": token, "name": friend.name, "email": friend.email});
    let received =
        theater.seller.anonymous().post(&format!("tickets/{}/acceptance", ticket.id), acceptance).await;
    let delivery = theater.one_email(&friend.email).await;
    let page = open(&mut theater.guest_browser(), &first_link(&delivery.text)).await?;
    for text in [&offer.text, &delivery.text, &page_text(&page)] {
        assert_has(text, &[passed.title, &passed.date()]);
        assert_lacks(text, &other_titles(purchase, passed));
    }
    assert_lacks(&delivery.attachments.join(" "), &["gift-cards.pdf"]);
    let code = expect_str(&received["code"]);
    assert_eq!(shown_codes(&page, &[code]), [code]);
    assert_ne!(theater.scan(ticket.shown_code().unwrap(), &passed.performance).await, "admitted");
    assert_eq!(theater.scan(code, &passed.performance).await, "admitted");

    let ticket = &mut purchase.items[item].tickets[0];
    ticket.withhold_codes();
    ticket.holder = Some(friend.email);
    ticket.attendee = None;
    ticket.is_used = true;
    Ok(())
}

/// Staff exchange one item for a later performance of its event, at the same price.
pub(super) async fn exchange(theater: &Theater, purchase: &mut Purchase, item: usize) -> Result<(), Refusal> {
    exchange_for(theater, purchase, item, None).await
}

/// Like [`exchange`], for another play. A clerk swaps what was paid in cash.
pub(super) async fn swap(theater: &Theater, purchase: &mut Purchase, item: usize) -> Result<(), Refusal> {
    exchange_for(theater, purchase, item, Some(PLAYS[2].title)).await
}

async fn exchange_for(
    theater: &Theater,
    purchase: &mut Purchase,
    item: usize,
    other_play: Option<&'static str>,
) -> Result<(), Refusal> {
    let old = purchase.items[item].clone();
    let play = if old.day.is_some() { old.title } else { PLAYS[0].title };
    let title = other_play.unwrap_or(play);
    let later = theater.schedule_at_price_of(title, play).await;
    let path = format!("bookings/{}/exchanges", old.order);
    let request = json!({"performance_id": later.id, "selection": best_seats()});
    if purchase.payment == Payment::Invoice {
        let Err(Refusal(reason)) = accepted(theater.seller.send("POST", &path, request.clone()).await) else {
            panic!("the tickets of an unpaid invoice were exchanged")
        };
        assert_has(&reason, &["paid"]);
        assert!(
            texts(&open(&mut theater.staff_browser(), &old.staff_path()).await?, "exchange-link").is_empty()
        );
        pay_invoices(theater, purchase).await;
    }
    if other_play.is_some() && old.day.is_some() {
        let form = open(&mut theater.staff_browser(), &format!("{}/exchange", old.staff_path())).await?;
        assert_has(&texts(&form, "exchange-other-events").concat(), &[title]);
        names_attendees(&page_text(&form), &old);
    }
    let booking = if other_play.is_some() && old.day.is_some() && purchase.payment == Payment::Cash {
        let back = json!({"booking_id": old.order, "reason": "Seen it"});
        let till_transaction =
            json!({"is_exchange": true, "sale": request, "return": back, "tender": "cash"});
        let mut receipt = theater.clerk.post(&till_path(theater.office, "/trades"), till_transaction).await;
        assert_eq!(receipt["amount"], 0);
        receipt["booking"].take()
    } else {
        let hold = accepted(theater.seller.send("POST", &path, request).await)?.json();
        if other_play.is_some() {
            let path = format!("{}/exchange?hold={}", old.staff_path(), expect_str(&hold["id"]));
            let review = texts(&open(&mut theater.staff_browser(), &path).await?, "exchange-review").concat();
            for attendee in old.tickets.iter().filter_map(|ticket| ticket.attendee.as_deref()) {
                assert_eq!(review.matches(attendee).count(), 2, "{review}");
            }
        }
        let checkout = json!({"hold_id": hold["id"], "hold_token": hold["token"]});
        theater.seller.anonymous().post("bookings", checkout).await
    };

    let order = expect_str(&booking["id"]).parse().unwrap();
    let mut new = Item { order, title, performance: later.id, day: Some(later.day), ..old.clone() };
    new.load_tickets(theater).await;
    let email = theater.one_email(&purchase.buyer().email).await;
    names_only(&email, purchase, &new);
    lists_seats(&email, &new);
    assert_ne!(theater.scan(old.tickets[0].shown_code().unwrap(), &old.performance).await, "admitted");
    if other_play.is_some() {
        // The browser knows the whole purchase, whose other dates come sooner.
        let mut buyer = theater.guest_browser();
        open(&mut buyer, &purchase.link).await?;
        let page = open(&mut buyer, &new.link(theater)).await?;
        assert_has(&texts(&page, "confirmation").concat(), &["Your tickets have been exchanged"]);
        assert_has(&texts(&page, "purchase-date")[0], &[&new.date()]);
    }
    purchase.items[item].end();
    purchase.items.push(new);
    Ok(())
}

/// Records a payment without an amount for each debt, which must pay only that debt. A package has one.
pub(super) async fn pay_invoices(theater: &Theater, purchase: &mut Purchase) {
    let is_package = purchase.package.is_some();
    for item in purchase.items.iter().take(if is_package { 1 } else { usize::MAX }) {
        assert_eq!(
            item.booking(theater).await["amount_due"]["amount"],
            if is_package { purchase.total() } else { item.price },
            "the invoice for {}",
            item.title
        );
        theater
            .seller
            .post(&format!("bookings/{}/invoice-payments", item.order), json!({"reason": "Statement 1"}))
            .await;
    }
    purchase.money.due = 0;
    theater.new_emails().await;
}

pub(super) async fn refund_item(
    theater: &Theater,
    purchase: &mut Purchase,
    item: usize,
) -> Result<(), Refusal> {
    let refunded = &purchase.items[item];
    let review = refund(theater, refunded, "what=all").await?;
    assert_has(&review, &[refunded.title, &refunded.date(), &dollars(refunded.price)]);
    let email = theater.one_email(&purchase.buyer().email).await;
    names_only(&email, purchase, refunded);
    lists_seats(&email, refunded);
    names_attendees(&review, refunded);
    names_attendees(&email.text, refunded);
    assert_has(&email.text, &[&purchase.refund_text(refunded.price)]);
    purchase.refund(item);
    Ok(())
}

pub(super) async fn refund_remaining(
    theater: &Theater,
    purchase: &mut Purchase,
    item: usize,
) -> Result<(), Refusal> {
    let (email, amount) = end_remaining(theater, purchase, item, "what=remaining").await?;
    assert_has(&email.text, &[&purchase.refund_text(amount)]);
    purchase.return_money(amount);
    Ok(())
}

/// The buyer gets one credit code for all dates. An invoice is reduced and a gift card refilled, as without credit.
pub(super) async fn credit_remaining(
    theater: &Theater,
    purchase: &mut Purchase,
    item: usize,
) -> Result<(), Refusal> {
    let (email, amount) = end_remaining(theater, purchase, item, "what=remaining&credit=yes").await?;
    assert_has(&email.text, &[&purchase.refund_text(amount)]);
    let is_code =
        |word: &&str| word.len() == 19 && word.matches('-').count() == 3 && CardCode::parse(word).is_some();
    let mut balances = Vec::new();
    for code in email.text.split_whitespace().filter(is_code) {
        let lookup = format!("venues/{}/gift-card-lookups", theater.venue);
        let card = theater.seller.anonymous().post(&lookup, json!({"code": code})).await;
        balances.push(card["balance"].as_i64().unwrap());
    }
    match purchase.payment {
        Payment::Online | Payment::Link | Payment::Cash | Payment::Elsewhere => {
            assert_eq!(balances, [amount], "{}", email.text)
        }
        Payment::Invoice | Payment::GiftCard => {
            assert!(balances.is_empty(), "{}", email.text);
            purchase.return_money(amount);
        }
    }
    Ok(())
}

/// One step and one e-mail cover all performances, and end a subscription. A gift card stays. Returns that e-mail and
/// the price of the performances.
async fn end_remaining(
    theater: &Theater,
    purchase: &mut Purchase,
    item: usize,
    query: &str,
) -> Result<(Email, i64), Refusal> {
    let review = refund(theater, &purchase.items[item], query).await?;
    let email = theater.one_email(&purchase.buyer().email).await;
    let mut amount = 0;
    for item in &mut purchase.items {
        assert_has(&review, &[item.title, &item.date()]);
        if item.day.is_some() {
            lists_seats(&email, item);
            names_attendees(&review, item);
            amount += item.price;
            item.end();
        }
    }
    assert_has(&review, &[&dollars(amount)]);
    purchase.has_renewal = false;
    Ok((email, amount))
}

/// Submits the refund form with the fields in `query`, and confirms. Returns the text of the review page.
async fn refund(theater: &Theater, item: &Item, query: &str) -> Result<String, Refusal> {
    let mut staff = theater.staff_browser();
    let review =
        open(&mut staff, &format!("{}/refund?{query}&reason=Moving&review=yes", item.staff_path())).await?;
    press(&mut staff, &review, "refund-confirm").await?;
    Ok(page_text(&review))
}

/// The performance reports its own money before the cancellation, and its unpaid refunds afterward.
pub(super) async fn cancel_performance(
    theater: &Theater,
    purchase: &mut Purchase,
    item: usize,
) -> Result<(), Refusal> {
    let canceled = &purchase.items[item];
    let mut staff = theater.staff_browser();
    let path = format!("/organizer/performances/{}", canceled.performance);
    let preview = open(&mut staff, &format!("{path}/cancellation")).await;
    let cancellation = format!("performances/{}/cancellation", canceled.performance);
    accepted(theater.seller.send("POST", &cancellation, json!({"reason": "Storm"})).await)?;
    if purchase.payment != Payment::Invoice {
        assert_eq!(
            texts(&preview?, "affected-money"),
            [dollars(canceled.price)],
            "the amount to be refunded"
        );
    }
    let email = theater.one_email(&purchase.buyer().email).await;
    names_only(&email, purchase, canceled);
    lists_seats(&email, canceled);
    assert_has(&email.text, &["Storm", &purchase.refund_text(canceled.price)]);
    purchase.refund(item);

    let progress = texts(&poll_page(&mut staff, &path, |_page| true).await, "cancelled").remove(0);
    let expected =
        if purchase.money.owed > 0 { "Refunds not yet paid: 1." } else { "no refunds are outstanding" };
    assert_has(&progress, &[expected]);
    Ok(())
}

/// The performance moves behind all others, and the tickets that the buyer already has still admit.
pub(super) async fn move_performance(
    theater: &Theater,
    purchase: &mut Purchase,
    item: usize,
) -> Result<(), Refusal> {
    let old = purchase.items[item].clone();
    let day = theater.next_day();
    let path = format!("performances/{}/reschedule", old.performance);
    accepted(theater.seller.send("POST", &path, json!({"starts_at": format!("{day}T19:30")})).await)?;
    let email = theater.one_email(&purchase.buyer().email).await;
    assert_has(&email.text, &[&old.date()]);
    assert_eq!(theater.scan(old.tickets[0].shown_code().unwrap(), &old.performance).await, "admitted");

    // A ticket's own code contains the start, so it is the only field to read again.
    let stored = old.stored_tickets(theater, &old.booking(theater).await).await;
    let moved = &mut purchase.items[item];
    moved.day = Some(day);
    moved.tickets[0].is_used = true;
    for (ticket, stored) in moved.tickets.iter_mut().zip(stored) {
        ticket.code = Some(stored.code.expect("the ticket has a code"));
    }
    names_only(&email, purchase, &purchase.items[item]);
    Ok(())
}

/// The code that the buyer has admits once, and only to its own performances.
pub(super) async fn scan(theater: &Theater, purchase: &mut Purchase, item: usize) -> Result<(), Refusal> {
    let scanned = &purchase.items[item];
    let ticket = &scanned.tickets[0];
    let elsewhere = theater.show.performance.to_string();
    if scanned.day.is_none() {
        let page = open(&mut theater.guest_browser(), &purchase.link).await?;
        let verdict = theater.scan(&texts(&page, "sold-card-code")[0], &elsewhere).await;
        return if verdict == "admitted" { Ok(()) } else { Err(Refusal(verdict)) };
    }
    let imported = old_barcode(purchase.buyer(), 0);
    let code =
        if purchase.payment == Payment::Elsewhere { imported.as_str() } else { ticket.shown_code().unwrap() };
    assert_ne!(theater.scan(code, &elsewhere).await, "admitted");
    assert_eq!(theater.scan(code, &scanned.performance).await, "admitted");
    for code in [code, ticket.code.as_deref().unwrap()] {
        assert_eq!(theater.scan(code, &scanned.performance).await, "used");
    }
    purchase.items[item].tickets[0].is_used = true;
    Ok(())
}

/// An erasure from the link of any item covers all items and the renewal. It waits while an invoice is unpaid.
pub(super) async fn erase(theater: &Theater, purchase: &mut Purchase, item: usize) -> Result<(), Refusal> {
    let mut buyer = theater.guest_browser();
    let page = open(&mut buyer, &purchase.items[item].link(theater)).await?;
    let link = body_text(&page)
        .split('"')
        .find(|href| href.ends_with("/erasure"))
        .expect("the page offers an erasure");
    let form = open(&mut buyer, link).await?;
    let result = page_text(&press(&mut buyer, &form, "erasure-confirm").await?);
    purchase.has_renewal = false;
    if purchase.payment == Payment::Invoice {
        assert_has(&result, &["We have recorded your request."]);
        return Ok(());
    }
    assert_has(&result, &["Your personal data has been erased from this booking."]);
    let search = format!("/organizer/orders?q={}", purchase.buyer().email);
    assert_eq!(texts(&expect_page(&mut theater.staff_browser(), &search).await, "order"), [""; 0]);
    purchase.buyer = None;
    purchase.remove_attendees();
    Ok(())
}
