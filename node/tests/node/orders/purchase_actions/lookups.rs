//! The actions that leave a purchase as it is.

use std::collections::BTreeMap;

use marquee_state::accounts::Role;

use super::checks;
use super::purchase::Purchase;
use super::reading::{Refusal, accepted, assert_has, dollars, open, page_text, press, texts};
use super::theater::Theater;
use crate::accounts::email_verification::verify_email;
use crate::back_office::signed_in_browser;
use crate::box_office::expect_str;
use crate::fixtures::sales_fixture::STRANGER;
use crate::messaging::transactional_email::{first_link, wait_for_email};
use crate::web::pages::Browser;

/// Every search has one row for the purchase, and the number of any item leads to it.
pub(super) async fn find(theater: &Theater, purchase: &Purchase, item: usize) -> Result<(), Refusal> {
    let email = &purchase.buyer().email;
    let title = purchase.package.unwrap_or(purchase.items[0].title);
    let total = dollars(purchase.total());
    let one_row = |place: &str, rows: Vec<String>, parts: &[&str]| {
        assert_eq!(rows.len(), 1, "{place} lists {rows:?}");
        assert_has(&rows[0], parts);
    };
    let mut staff = theater.staff_browser();
    let mut support = signed_in_browser(&theater.show.house, STRANGER, &[Role::Support]);
    let orders = open(&mut staff, &format!("/organizer/orders?q={email}")).await?;
    one_row("the back office", texts(&orders, "order"), &[title, &total]);
    let found = open(&mut support, &format!("/support?q={email}")).await?;
    one_row("support", texts(&found, "found-order"), &[title]);

    let number = purchase.items[item].number();
    let opened = open(&mut staff, &format!("/organizer/search?q={number}")).await?;
    assert_has(&page_text(&opened), &[title, email]);
    let opened = open(&mut support, &format!("/support?q={number}")).await?;
    assert_has(&page_text(&opened), &[title, email]);
    assert_eq!(checks::search_at_till(theater, &number).await.len(), 1, "the till's rows for {number}");

    let mut guest = theater.guest_browser();
    open(&mut guest, &purchase.items[item].link(theater)).await?;
    let remembered = open(&mut guest, "/bookings").await?;
    one_row("a guest's My bookings", texts(&remembered, "booking-card"), &[title, &total]);
    let own = open(&mut create_account(theater, purchase).await, "/bookings").await?;
    one_row("an account's My bookings", texts(&own, "booking-card"), &[title, &total]);
    let account = open(&mut support, &format!("/support/accounts?email={email}")).await?;
    one_row("support's account page", texts(&account, "found-order"), &[title]);
    Ok(())
}

/// The link of any item opens the whole purchase, for the buyer and for support.
pub(super) async fn view(theater: &Theater, purchase: &Purchase, item: usize) -> Result<(), Refusal> {
    let viewed = &purchase.items[item];
    let link = viewed.link(theater);
    checks::buyer_page(theater, purchase, &link).await;
    let mut support = signed_in_browser(&theater.show.house, STRANGER, &[Role::Support]);
    let pages = [
        open(&mut theater.guest_browser(), &link).await?,
        open(&mut theater.staff_browser(), &viewed.staff_path()).await?,
        open(&mut support, &format!("/support/orders/{}", viewed.order)).await?,
    ];
    for text in pages.iter().map(page_text) {
        assert_has(&text, &[&dollars(purchase.total())]);
        for item in &purchase.items {
            assert_has(&text, &[item.title, &item.date()]);
        }
    }
    Ok(())
}

/// Staff send the confirmation again from the page of any item.
pub(super) async fn resend(theater: &Theater, purchase: &mut Purchase, item: usize) -> Result<(), Refusal> {
    let mut staff = theater.staff_browser();
    let page = open(&mut staff, &purchase.items[item].staff_path()).await?;
    press(&mut staff, &page, "letter-again").await?;
    let email = theater.one_email(&purchase.buyer().email).await;
    checks::delivers_purchase(&email, purchase);
    purchase.link = first_link(&email.text);
    Ok(())
}

/// The seller's exports give each item its own price, and the buyer's export has every item.
pub(super) async fn export(theater: &Theater, purchase: &Purchase, item: usize) -> Result<(), Refusal> {
    let email = &purchase.buyer().email;
    let describe = |order: &str, title: &str, amount: &str| format!("{order} {title} {amount}");
    let mut expected: Vec<String> = purchase
        .items
        .iter()
        .map(|item| describe(&item.order.to_string(), item.title, &dollars(item.price)))
        .collect();
    let rows = download(theater, &format!("/organizer/orders.csv?per=order&q={email}")).await?;
    let mut exported: Vec<String> = rows
        .iter()
        .map(|row| describe(&row["order"], &row["event_title"], &format!("${}", row["total"])))
        .collect();
    expected.sort();
    exported.sort();
    assert_eq!(exported, expected);

    let item = &purchase.items[item];
    if item.day.is_some() {
        let mut rows =
            download(theater, &format!("/organizer/performances/{}/orders.csv", item.performance)).await?;
        rows.retain(|row| row["buyer_email"] == *email);
        let tickets: Vec<&str> = rows.iter().map(|row| row["ticket"].as_str()).collect();
        assert_eq!(tickets, item.tickets.iter().map(|ticket| ticket.id.to_string()).collect::<Vec<_>>());
    }

    let export = accepted(create_account(theater, purchase).await.get("/account/export").await)?.json();
    let bookings = export["bookings"].as_array().unwrap().iter();
    let mut exported: Vec<String> = bookings
        .map(|booking| {
            let total = dollars(booking["total"]["amount"].as_i64().unwrap());
            describe(expect_str(&booking["id"]), expect_str(&booking["event_title"]), &total)
        })
        .collect();
    exported.sort();
    assert_eq!(exported, expected, "the buyer's own export");
    Ok(())
}

async fn download(theater: &Theater, path: &str) -> Result<Vec<BTreeMap<String, String>>, Refusal> {
    let file = accepted(theater.staff_browser().get(path).await)?;
    Ok(csv::Reader::from_reader(&file.body[..]).deserialize().map(Result::unwrap).collect())
}

/// Returns the browser of a new account that has confirmed the buyer's e-mail address, and so gets the purchase.
async fn create_account<'t>(theater: &'t Theater, purchase: &Purchase) -> Browser<'t> {
    let buyer = purchase.buyer();
    let bearer = theater.show.sign_up(&buyer.email, &buyer.name).await;
    let link = first_link(&wait_for_email(&theater.catcher, &buyer.email, "Confirm your address").await);
    theater.one_email(&buyer.email).await;
    let mut browser = theater.guest_browser();
    browser.cookies.insert("marquee_access".to_owned(), bearer.trim_start_matches("Bearer ").to_owned());
    assert_eq!(verify_email(&mut browser, &link).await.status, 303);
    browser
}
