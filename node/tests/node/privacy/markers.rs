//! Puts a unique text into each field about a person. Every kind of request must download them all, and then leave none
//! in a table, page, export, new e-mail or file, apart from the invoice that the review names.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use marquee_config::Settings;
use marquee_ledger::{PerformanceId, TicketId};
use marquee_mail::MailCatcher;
use marquee_replication::{Machine, MachineError, TableVisitor};
use marquee_services::waitlist::notifications::join_waitlist;
use marquee_state::machine::{GroupStateMachine, Subscribers};
use marquee_state::messages::WaitlistMember;
use marquee_state::wallets::{self, Device, PassId, RegistrationKey};
use redb::{Key, TableDefinition, TableHandle};
use serde_json::{Value, json};

use super::erasure::{tables_with, wait_until_erased};
use super::guest_links::{accept_ticket, ask_support, open_data_link};
use crate::accounts::email_verification::confirm_email;
use crate::back_office::organizer_browser;
use crate::box_office::{OfficeClient, best_seats_sale, expect_str, open_till, till_path};
use crate::checkout::page::{add_performance, assert_shows};
use crate::fixtures::sales_fixture::{PASSWORD, SalesFixture};
use crate::fixtures::test_cluster::with_timeout;
use crate::gift_cards::sales::{gift_card, offer};
use crate::messaging::transactional_email::{start_with_mail_settings, wait_for_email};
use crate::packages::pages::{IMPORTING, Season};
use crate::waitlist::{confirm, hold_all_seats, set_offers};
use crate::web::pages::{Browser, body_text, field_value};

const NAME: &str = "Kim markname";
const EMAIL: &str = "markmail@example.com";
const FRIEND: &str = "friend@example.com";
const MARKERS: [&str; 13] = [
    "markname",
    "markmail",
    "markanswer",
    "markbilling",
    "markattendee",
    "markdeclined",
    "markdoor",
    "markphone",
    "markstreet",
    "marknote",
    "marksubject",
    "markmessage",
    "markgreeting",
];
/// A wallet's identifier and push token are credentials, so a download omits them.
const DEVICE: &str = "markdevice";
/// The recipient of an issued invoice, which the review names as staying.
const INVOICED: &str = "markinvoice";

#[derive(Clone, Copy, PartialEq)]
enum Requester {
    Guest,
    Account,
    Seller,
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_guest_downloads_and_erases_every_marker() {
    Box::pin(download_and_erase(Requester::Guest)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_account_downloads_and_erases_every_marker() {
    Box::pin(download_and_erase(Requester::Account)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_seller_downloads_and_erases_every_marker() {
    Box::pin(download_and_erase(Requester::Seller)).await;
}

async fn download_and_erase(requester: Requester) {
    let mut settings = Settings::default();
    settings.storage.erase_within = Duration::from_secs(1);
    let (show, catcher) = Box::pin(start_with_mail_settings(settings)).await;
    let (_office, seller, clerk) = open_till(&show).await;
    let questions = json!({"questions": [{"key": "diet", "label": "Diet"}]});
    let dinner: PerformanceId =
        add_performance(&show, &questions).await.trim_start_matches("/performances/").parse().unwrap();
    let order = Box::pin(add_sales(&show, &seller, &clerk, dinner)).await;
    Box::pin(add_other_records(&show, &catcher, &order, dinner)).await;
    let folder = show.house.app.settings.storage.data_dir.clone();
    let all: Vec<&str> = MARKERS.into_iter().chain([DEVICE]).collect();
    let stored = [all.as_slice(), &[INVOICED]].concat();
    wait_for_files(&folder, &stored, &stored).await;

    let id = expect_str(&order["id"]);
    let mut staff = organizer_browser(&show.house);
    match requester {
        Requester::Guest => {
            let mut guest = Browser::new(&show.house);
            let link = open_data_link(&mut guest, &catcher, EMAIL).await;
            assert_complete(&guest.get(&format!("{link}/export.json")).await.json(), &order);
            let review = guest.get(&link).await;
            assert_shows(&review, 200, &["billing address on invoices that were already issued"]);
            assert_shows(
                &guest.submit(&review, &link, &[]).await,
                200,
                &["Your personal data has been erased."],
            );
        }
        Requester::Account => {
            let bearer = show.sign_up(EMAIL, NAME).await;
            confirm_email(&show, &catcher, EMAIL).await;
            let account = [("authorization", bearer.as_str())];
            assert_complete(&show.get("/v1/accounts/me/export", &account).await.json(), &order);
            let proof = json!({"current_password": PASSWORD});
            assert_eq!(show.send("DELETE", "/v1/accounts/me", &account, &proof).await.status, 204);
        }
        Requester::Seller => {
            assert_complete(&seller.get(&format!("customers/{id}/export")).await, &order);
            let form = format!("/organizer/customers/{id}/erasure");
            let review = staff.get(&form).await;
            assert_shows(
                &review,
                200,
                &[
                    "Support conversations",
                    "Tickets received from others",
                    "Issued invoices keep their recipient",
                ],
            );
            let version = field_value(&review, "version");
            assert_shows(
                &staff.submit(&review, &form, &[("version", &version)]).await,
                200,
                &["Data that stays"],
            );
        }
    }

    wait_until_erased(&show, &all).await;
    assert_eq!(tables_with(&show, INVOICED), ["g1/ledger_offices"]);
    for path in ["/support", "/organizer/customers", "/organizer/orders.csv?per=ticket"] {
        let page = body_text(&staff.get(path).await).to_lowercase();
        assert!(all.iter().all(|marker| !page.contains(marker)), "{path}: {page}");
    }
    let announcement = json!({"text": "Doors open early", "reply_to": "stage@example.com"});
    seller.post(&format!("performances/{dinner}/announcements"), announcement).await;
    let announced = || catcher.messages().into_iter().filter(|email| email.text.contains("Doors open early"));
    let reaches_friend = async {
        while !announced().any(|email| email.to == [FRIEND]) {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    with_timeout("the announcement", reaches_friend).await;
    assert!(announced().all(|email| email.to != [EMAIL] && !email.text.contains("markname")));
    wait_for_files(&folder, &stored, &[INVOICED]).await;
    show.close().await;
}

/// Adds a declined attempt, an online order, a gift card, a sale at the till, a reservation and a renewal. Returns the online order.
async fn add_sales(
    show: &SalesFixture,
    seller: &OfficeClient,
    clerk: &OfficeClient,
    dinner: PerformanceId,
) -> Value {
    let seats = json!({"best_available": {"quantity": 1}});
    let hold = show.post(&format!("/v1/performances/{dinner}/holds"), &[], &seats).await.json();
    let mut purchase = json!({
        "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_declined"},
        "name": NAME, "email": EMAIL, "marketing_consent": true, "answers": {"diet": "markdeclined"},
        "billing_address": "markbilling", "attendees": ["Kim markattendee"],
    });
    show.post("/v1/bookings", &[("prefer", "wait=30")], &purchase).await;
    purchase["payment"] = json!({"method": "card_ok"});
    purchase["answers"] = json!({"diet": "markanswer"});
    purchase["billing_address"] = json!(INVOICED);
    let order = show.post("/v1/bookings", &[("prefer", "wait=30")], &purchase).await.json();
    assert_eq!(order["status"], "booked", "{order}");
    let note = json!({"note": "markdoor", "is_blocked": false});
    seller.send_ok("PUT", &format!("bookings/{}/note", expect_str(&order["id"])), note).await;

    let holds = format!("/v1/card-products/{}/holds", offer(show, &gift_card()).await);
    let card = show.post(&holds, &[], &json!({"amount": 3000, "message": "markgreeting"})).await.json();
    let card = json!({
        "hold_id": card["id"], "hold_token": card["token"], "payment": {"method": "card_ok"}, "name": NAME, "email": EMAIL,
    });
    assert_eq!(show.post("/v1/bookings", &[("prefer", "wait=30")], &card).await.status, 201);

    let mut sale = best_seats_sale(show.other_performance, 1);
    sale["name"] = json!(NAME);
    sale["email"] = json!(EMAIL);
    sale["contact"] = json!({"phone": "markphone", "address": "markstreet", "note": "marknote"});
    clerk.post(&till_path(dinner.office(), "/trades"), json!({"sale": sale, "tender": "cash"})).await;

    let reservation = json!({"selection": seats, "name": NAME});
    let reservation = seller.post(&format!("performances/{dinner}/reservations"), reservation).await;
    seller
        .post(
            &format!("reservations/{}/payment-link", expect_str(&reservation["id"])),
            json!({"email": EMAIL}),
        )
        .await;

    let season = Season::new(show, json!({})).await;
    let package = season.create(&IMPORTING).await;
    season.import(&package, "", &format!("Name;E-mail;Row;Seat\n{NAME};{EMAIL};B;1\n")).await;
    order
}

/// Adds a received ticket, a conversation, a wallet pass and an entry on each kind of waitlist.
async fn add_other_records(show: &SalesFixture, catcher: &MailCatcher, order: &Value, dinner: PerformanceId) {
    let purchase = json!({
        "performance_id": dinner, "best_available": {"quantity": 2}, "payment": {"method": "card_ok"},
        "email": FRIEND, "name": "Fay Friend",
    });
    let path = format!("/v1/events/{}/bookings", show.event);
    let friends = show.post(&path, &[("prefer", "wait=30")], &purchase).await.json();
    accept_ticket(show, &friends, NAME, EMAIL).await;
    ask_support(show, order, NAME, EMAIL).await;
    wait_for_email(catcher, EMAIL, "We have received your question").await;

    let replica = &show.house.app.replica;
    let ticket: TicketId = expect_str(&order["tickets"][0]["id"]).parse().unwrap();
    let pass = PassId { ticket, serial: 0, language: "en".to_owned() };
    let key = RegistrationKey { performance: dinner, pass, device: Device::Apple(DEVICE.to_owned()) };
    let register = wallets::Command::Register { key, push_token: DEVICE.to_owned() };
    replica.submit(None, register).await.unwrap().unwrap();

    Box::pin(set_offers(show, true)).await;
    Box::pin(hold_all_seats(show)).await;
    let party = json!({"quantity": 2, "email": EMAIL});
    assert_eq!(show.post(&show.performance_path("waitlist"), &[], &party).await.status, 202);
    Box::pin(confirm(show, catcher, EMAIL)).await;
    let guest = WaitlistMember::Guest(EMAIL.parse().unwrap());
    join_waitlist(replica, show.performance, guest, "en").await.unwrap().unwrap();
}

#[track_caller]
fn assert_complete(download: &Value, order: &Value) {
    let text = download.to_string();
    let missing: Vec<&str> =
        MARKERS.into_iter().chain([INVOICED]).filter(|marker| !text.contains(marker)).collect();
    assert_eq!(missing, [""; 0], "{text}");
    let lists = [
        "bookings",
        "tickets",
        "renewals",
        "reservations",
        "conversations",
        "waitlist_entries",
        "wallet_passes",
    ];
    assert_eq!(lists.map(|list| download[list].as_array().unwrap().len()), [4, 1, 1, 1, 1, 2, 1], "{text}");
    assert!(text.contains("marketing_consent") && download["is_complete"] == true, "{text}");
    for secret in
        [expect_str(&order["token"]), expect_str(&order["tickets"][0]["code"]), DEVICE, "?key=", FRIEND]
    {
        assert!(!text.contains(secret), "{secret} is in {text}");
    }
}

/// Waits until the node's files have exactly the `expected` ones of the markers.
async fn wait_for_files(folder: &Path, markers: &[&str], expected: &[&str]) {
    let mut found = Vec::new();
    for _attempt in 0..120 {
        let text = read_files(folder);
        found = markers.iter().copied().filter(|marker| text.contains(marker)).collect();
        if found == expected {
            return;
        }
        tokio::time::sleep(Duration::from_millis(250)).await;
    }
    panic!("the files have {found:?} instead of {expected:?}");
}

fn read_files(folder: &Path) -> String {
    let mut text = String::new();
    for path in std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
        if path.is_dir() {
            text.push_str(&read_files(&path));
        } else if let Ok(bytes) = std::fs::read(&path) {
            text.push_str(&String::from_utf8_lossy(&bytes));
        }
    }
    text
}

struct TableNames(BTreeSet<String>);

impl TableVisitor for TableNames {
    fn table<K: Key + 'static, V: redb::Value + 'static>(
        &mut self,
        definition: TableDefinition<'_, K, V>,
    ) -> Result<(), MachineError> {
        self.0.insert(definition.name().rsplit('/').next().unwrap().to_owned());
        Ok(())
    }
}

#[test]
fn every_table_and_kind_of_row_has_an_entry() {
    let mut stored = TableNames(BTreeSet::new());
    let group = marquee_state::directory::DIRECTORY_GROUP;
    let machine = GroupStateMachine::new(group, marquee_ledger::Options::default(), Subscribers::empty());
    machine.visit_tables(&mut stored).unwrap();
    let kinds = block(include_str!("../../../../ledger/src/store/rows.rs"), "\nkinds! {\n");
    stored.0.extend(
        kinds
            .lines()
            .map(|line| line.split([' ', ';']).filter(|word| !word.is_empty()).nth(2).unwrap().to_owned()),
    );

    let list =
        block(include_str!("../../../services/src/privacy/inventory.rs"), "pub struct PersonalData {\n");
    let mut listed = BTreeSet::new();
    let mut entry = "";
    for line in include_str!("tables.txt").lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        if line.starts_with(' ') {
            for name in line.split_whitespace() {
                assert!(listed.insert(name.to_owned()), "{name} is listed again under {entry}");
            }
        } else {
            entry = line;
            let is_field = list.contains(&format!("pub {entry}:"));
            assert!(
                is_field || ["account", "retained", "none"].contains(&entry),
                "{entry} is no field of PersonalData"
            );
        }
    }
    let differences: Vec<&String> = stored.0.symmetric_difference(&listed).collect();
    assert!(differences.is_empty(), "add these to privacy/tables.txt, or remove them: {differences:?}");
}

/// Returns the lines of `source` between `start` and the closing brace.
fn block<'a>(source: &'a str, start: &str) -> &'a str {
    source.split_once(start).unwrap().1.split_once("\n}\n").unwrap().0
}
