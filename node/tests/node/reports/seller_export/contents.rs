//! The files of a standalone node's sellers.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

use marquee_ledger::{AccountId, OrderId, OrganizationId, PerformanceId};
use marquee_state::accounts::Role;
use marquee_state::catalog::{Action, Actor, CreatedEntity, Outcome};
use serde_json::{Value, json};

use super::{Backup, Export, Record, list_paths, name_seller};
use crate::accounting::donations::add_benefit;
use crate::box_office::{expect_str, open_till, till_path};
use crate::fixtures::sales_fixture::{
    HoldTerms, ORGANIZER, STRANGER, SalesFixture, default_offer, event_facts,
};
use crate::gift_cards::sales::offer;
use crate::gift_cards::spending::{import, issue, venue};
use crate::imports::orders::{order_of, upload};

/// Schedules an event of [`STRANGER`] in the fixture's hall.
async fn schedule_guest(show: &SalesFixture) -> PerformanceId {
    let app = &show.house.app;
    let create = async |operator, action| {
        let command =
            marquee_state::catalog::ActionRequest { by: Actor { account: STRANGER, operator }, action };
        let outcome = app.replica.submit_catalog(None, command).await.unwrap().unwrap();
        let Outcome::Created(created) = outcome else { panic!("{outcome:?}") };
        created[0]
    };
    let mut facts = event_facts();
    "Guestmark Quartet".clone_into(&mut facts.title);
    let CreatedEntity::Event(event) =
        create(false, Action::CreateEvents { events: vec![(None, facts)] }).await
    else {
        panic!("no event")
    };
    let hall = app.selling.performance(show.performance).unwrap().hall;
    let offer = default_offer(&HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, app.now_ms() + 86_400_000);
    let action = Action::CreatePerformance { key: None, event, event_owner: Some(STRANGER), hall, offer };
    let CreatedEntity::Performance(id) = create(true, action).await else { panic!("no performance") };
    id
}

async fn as_seller(show: &SalesFixture, seller: AccountId, path: &str, body: Value) -> Value {
    let bearer = show.bearer(seller, &[Role::Organizer]);
    let response = show.post(&format!("/v1/{path}"), &[("authorization", &bearer)], &body).await;
    assert!(response.status.is_success(), "{path}: {response:?}");
    response.json()
}

async fn buy(show: &SalesFixture, performance: PerformanceId, name: &str, email: &str) -> Value {
    let path = format!("/v1/performances/{performance}/holds");
    let hold = show.post(&path, &[], &json!({"best_available": {"quantity": 1}})).await.json();
    let body = json!({
        "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"}, "name": name, "email": email,
    });
    let booked = show.post("/v1/bookings", &[("prefer", "wait=30")], &body).await;
    assert_eq!(booked.status, 201, "{booked:?}");
    booked.json()
}

/// Returns the names and contents of all files, with PDFs as text.
fn all_text(export: &Export) -> String {
    let read = |path: &Path| match path.extension().and_then(|extension| extension.to_str()) {
        Some("pdf") => Command::new("pdftotext").arg(path).arg("-").output().unwrap().stdout,
        Some(_) => fs::read(path).unwrap(),
        None => Vec::new(),
    };
    let files = list_paths(&export.path).into_iter().skip(1);
    files.map(|path| format!("{:?}\n{}", path.file_name(), String::from_utf8(read(&path)).unwrap())).collect()
}

fn columns<const N: usize>(rows: &[Record], names: [&str; N]) -> Vec<[String; N]> {
    let mut cells: Vec<_> = rows.iter().map(|row| names.map(|name| row[name].clone())).collect();
    cells.sort();
    cells
}

#[tokio::test]
async fn a_host_and_its_guest_get_private_files_without_each_others_data() {
    let show = Box::pin(SalesFixture::open()).await;
    let (office, _organizer, clerk) = open_till(&show).await;
    let sellers =
        [(ORGANIZER, show.performance, "Hostmark"), (STRANGER, schedule_guest(&show).await, "Guestmark")];
    let mut markers = Vec::new();
    for (seller, performance, marker) in sellers {
        name_seller(&show, seller, &format!("{marker} Ltd")).await;
        // Both sellers know this e-mail address.
        let online = buy(&show, performance, &format!("={marker} Buyer"), "shared@example.com").await;
        let id = expect_str(&online["id"]);
        as_seller(&show, seller, &format!("bookings/{id}/documents"), json!({})).await;
        let sale = json!({
            "performance_id": performance, "selection": {"best_available": {"quantity": 1}},
            "name": format!("{marker} Caller"), "contact": {"note": format!("{marker} note")},
        });
        let receipt =
            clerk.post(&till_path(office, "/trades"), json!({"sale": sale, "tender": "cash"})).await;
        let refunded = buy(&show, performance, &format!("={marker} Buyer"), "shared@example.com").await;
        let path = format!("bookings/{}/cancellation", expect_str(&refunded["id"]));
        as_seller(&show, seller, &path, json!({"as_credit": true})).await;
        let ids = [performance.to_string(), OrganizationId::from_owner(seller).to_string()];
        let texts = [marker, id, expect_str(&receipt["booking"]["id"]), expect_str(&refunded["id"])];
        markers.push(Vec::from_iter(texts.map(str::to_owned).into_iter().chain(ids)));
    }
    let backup = Backup::of(&show.house.app).await;
    show.close().await;

    for (position, (seller, _performance, marker)) in sellers.into_iter().enumerate() {
        let export = backup.export(seller).await;
        let text = all_text(&export);
        for (own, other) in markers[position].iter().zip(&markers[1 - position]) {
            assert!(text.contains(own), "{own} is missing");
            assert!(!text.contains(other), "{other} is in the files of {marker}");
        }
        assert!(text.contains(&format!("{marker} Ltd\n")), "no PDF names the seller");
        for path in list_paths(&export.path) {
            assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o077, 0, "{path:?}");
        }
        assert_eq!(
            columns(&export.table("customers.csv"), ["name", "note"]),
            [
                [format!("'={marker} Buyer"), String::new()],
                [format!("{marker} Caller"), format!("{marker} note")]
            ]
        );
        assert!(export.summary.contains("3 orders, 2 valid tickets and 1 gift card"), "{}", export.summary);
        let journal = export.table("journal.csv");
        let is_host = seller == ORGANIZER;
        assert_eq!(journal.iter().any(|line| line["account"] == "due_to_guests"), is_host);
        assert_eq!(export.path.join("halls").exists(), is_host);
    }
}

#[tokio::test]
async fn active_cards_import_into_an_empty_installation_with_their_balances() {
    let show = Box::pin(SalesFixture::open()).await;
    name_seller(&show, ORGANIZER, "Riverside Ltd").await;
    let terms = json!({
        "venue_id": venue(&show), "currency": "USD", "amount": 10_000, "reason": "Prize", "expires_at": "2096-01-31",
    });
    let spent = as_seller(&show, ORGANIZER, "gift-cards", terms).await;
    let hold = show.hold(&[0]).await;
    let holds = json!([{"hold_id": hold["id"], "hold_token": hold["token"]}]);
    let body = json!({"holds": holds, "gift_cards": [spent["code"]], "email": "ada@example.com"});
    assert_eq!(show.post("/v1/purchases", &[("prefer", "wait=30")], &body).await.status, 201);
    let mut changed = Vec::new();
    for action in ["replace", "block"] {
        let path = format!("gift-cards/{}/changes", expect_str(&issue(&show, 2_000).await["id"]));
        changed.push(as_seller(&show, ORGANIZER, &path, json!({"action": action, "reason": "Lost"})).await);
    }
    let pass = json!({"visits": 10, "visit_value": 900, "visits_per_performance": 3});
    let product = offer(&show, &json!({"name": "Ten visits", "currency": "USD", "pass": pass})).await;
    let hold = show.post(&format!("/v1/card-products/{product}/holds"), &[], &json!({})).await.json();
    assert_eq!(show.book(&hold, "card_ok").await.status, 201);
    assert_eq!(import(&show, "", "code,balance\nPRINTED-ELSEWHERE-7731,12\n").await.status, 200);
    let backup = Backup::of(&show.house.app).await;
    let export = backup.export(ORGANIZER).await;

    assert!(export.summary.contains("last characters of 1 card,"), "{}", export.summary);
    let others = export.table("gift-cards/other.csv");
    assert_eq!(columns(&others, ["status", "balance"]), [["active", "12.00"], ["blocked", "20.00"]]);
    assert!(columns(&others, ["suffix", "code"]).contains(&["7731".to_owned(), String::new()]));
    let name = format!("gift-cards/venue-{}-USD.csv", show.performance.partition());
    let cards = export.table(&name);
    assert_eq!(columns(&cards, ["balance"]), [["20.00"], ["55.00"], ["90.00"]]);
    assert!(cards.iter().any(|card| changed[0]["code"] == card["code"]));

    let empty = Box::pin(SalesFixture::open()).await;
    let imported = import(&empty, "", &fs::read_to_string(export.path.join(name)).unwrap()).await;
    assert_eq!(imported.json()["counts"]["imported"], 3, "{imported:?}");
    for card in &cards {
        let mut answers = Vec::new();
        for node in [&show, &empty] {
            let path = format!("/v1/venues/{}/gift-card-lookups", venue(node));
            let found = node.post(&path, &[], &json!({"code": card["code"]})).await.json();
            assert_eq!(found["status"], "active", "{found}");
            answers.push(["balance", "visits_left", "expires_at"].map(|field| found[field].clone()));
        }
        assert_eq!(answers[0], answers[1]);
    }
    show.close().await;
    empty.close().await;
}

#[tokio::test]
async fn tickets_import_into_an_empty_installation_with_their_seats_and_buyers() {
    let show = Box::pin(SalesFixture::open()).await;
    name_seller(&show, ORGANIZER, "Riverside Ltd").await;
    let booking = show.book(&show.hold(&[0, 1, 7]).await, "card_ok").await.json();
    let path = format!("bookings/{}/cancellation", expect_str(&booking["id"]));
    as_seller(&show, ORGANIZER, &path, json!({"tickets": [booking["tickets"][1]["id"]]})).await;
    let backup = Backup::of(&show.house.app).await;
    show.close().await;
    let export = backup.export(ORGANIZER).await;

    let empty = Box::pin(SalesFixture::open()).await;
    let report = upload(&empty, "", &fs::read_to_string(export.path.join("tickets.csv")).unwrap()).await;
    assert_eq!(empty.seat_statuses().await.0, "bffffffbff", "{report}");
    let imported = order_of(&empty, expect_str(&booking["tickets"][2]["code"]));
    assert_eq!((imported.buyer.email.as_str(), imported.total), ("ada@example.com", 9_000));
    empty.close().await;
}

#[tokio::test]
async fn a_buyer_whose_erasure_waits_for_a_payment_is_left_out() {
    let show = Box::pin(SalesFixture::open()).await;
    name_seller(&show, ORGANIZER, "Riverside Ltd").await;
    let performance = add_benefit(&show, 5).await;
    let (office, _organizer, clerk) = open_till(&show).await;
    let sale = json!({
        "performance_id": performance, "selection": {"best_available": {"quantity": 1}}, "donation": 1_000,
        "name": "Erasemark", "email": "erasemark@example.com", "contact": {"note": "Call Erasemark"},
    });
    let till_transaction = json!({"sale": sale, "tender": "invoice", "note": "School, 1 Main St"});
    let receipt = clerk.post(&till_path(office, "/trades"), till_transaction).await;
    let id: OrderId = expect_str(&receipt["booking"]["id"]).parse().unwrap();
    let stored = || show.house.app.replica.snapshot().unwrap().ledger().unwrap().order(id).unwrap().unwrap();
    let order = stored();
    show.house.app.selling.erase(&order, order.buyer_erasure_scope()).await.unwrap();
    assert_eq!(stored().buyer.name, "Erasemark");
    let backup = Backup::of(&show.house.app).await;
    show.close().await;

    let export = backup.export(ORGANIZER).await;
    assert_eq!(export.table("orders.csv").len(), 1);
    assert_eq!(columns(&export.table("donations.csv"), ["cause", "amount"]), [["New roof", "10.00"]]);
    assert!(!all_text(&export).to_lowercase().contains("erasemark"));
}

#[tokio::test]
async fn a_failed_export_changes_no_file() {
    let show = Box::pin(SalesFixture::open()).await;
    name_seller(&show, ORGANIZER, "Riverside Ltd").await;
    let backup = Backup::of(&show.house.app).await;
    show.close().await;
    let archive =
        "[cluster.archive]\nlocation = \"/nonexistent/archive\"\nkey_file = \"/nonexistent/archive.key\"\n";
    fs::write(backup.0.path().join("node.toml"), archive).unwrap();
    for (owner, to, flags, message) in [
        (ORGANIZER, "backup", &[][..], "backup already exists"),
        (ORGANIZER, "missing/out", &[], "cannot create missing/out"),
        (STRANGER, "out", &[], "there is no organization"),
        // The erasures that followed the backup would be undone.
        (ORGANIZER, "out", &["--config", "node.toml"], "cannot read the archive's key"),
    ] {
        let error = backup.failure(owner, to, flags).await;
        assert!(error.contains(message), "{error}");
    }
}
