//! Erasure by guests, by support, with an account and by retention leaves no name or e-mail address in any table.

use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::replica::Replica;
use marquee_config::{Retention, Settings};
use marquee_http::routes;
use marquee_ledger::{Change, OrganizationId};
use marquee_replication::{Machine, MachineError, TableVisitor};
use marquee_server::backup;
use marquee_server::node::store_options;
use marquee_services::messaging::queueing::queue_messages;
use marquee_services::privacy::retention::{
    ReceiptCursors, RetentionChanges, RetentionSchedule, apply_retention,
};
use marquee_state::accounts::Role;
use marquee_state::machine::{CommitListener, GroupStateMachine, Subscribers};
use marquee_state::messages::{MessageDraft, MessageId, MessageSubject};
use marquee_state::rollback::erasure_record_name;
use redb::{Key, ReadTransaction, ReadableTable, TableDefinition, TableHandle, Value};
use serde_json::json;

use crate::catalog::images::write_backup;
use crate::fixtures::sales_fixture::{HoldTerms, ORGANIZER, PASSWORD, STRANGER, SalesFixture};
use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::TestNode;
use crate::imports::orders::upload;
use crate::messaging::transactional_email::{start_with_mail, wait_for_email};
use crate::operations::administration::CERTIFICATE_LIFETIME;
use crate::payments::payouts::call_gateway;
use crate::web::pages::{Browser, body_text};

/// Collects the names of the tables in which a key or value contains a lowercase word, ignoring case.
struct RowSearch<'a> {
    state: &'a ReadTransaction,
    word: &'a str,
    tables: Vec<String>,
}

impl TableVisitor for RowSearch<'_> {
    fn table<K: Key + 'static, V: Value + 'static>(
        &mut self,
        definition: TableDefinition<'_, K, V>,
    ) -> Result<(), MachineError> {
        let table = match self.state.open_table(definition) {
            Err(redb::TableError::TableDoesNotExist(_)) => return Ok(()),
            opened => opened.unwrap(),
        };
        for row in table.iter().unwrap() {
            let (key, value) = row.unwrap();
            let key = key.value();
            let value = value.value();
            let mut bytes = K::as_bytes(&key).as_ref().to_vec();
            bytes.extend_from_slice(V::as_bytes(&value).as_ref());
            if String::from_utf8_lossy(&bytes).to_lowercase().contains(self.word) {
                self.tables.push(definition.name().to_owned());
            }
        }
        Ok(())
    }
}

pub(crate) fn tables_with(show: &SalesFixture, word: &str) -> Vec<String> {
    replica_tables_with(&show.house.app.replica, word)
}

pub(crate) fn replica_tables_with(replica: &Replica, word: &str) -> Vec<String> {
    let snapshot = replica.snapshot().unwrap();
    let mut search = RowSearch { state: snapshot.parts_journal().0, word, tables: Vec::new() };
    let machine =
        GroupStateMachine::new(replica.id(), marquee_ledger::Options::default(), Subscribers::empty());
    machine.visit_tables(&mut search).unwrap();
    search.tables
}

/// Buys a seat for a person whose name and e-mail address both contain `who`.
async fn buy(show: &SalesFixture, who: &str, seat: usize, bearer: Option<&str>) -> serde_json::Value {
    let hold = show.hold(&[seat]).await;
    let body = json!({
        "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"},
        "email": format!("{who}@example.com"), "name": format!("Kim {who}"),
    });
    let mut headers = vec![("prefer", "wait=30")];
    headers.extend(bearer.map(|bearer| ("authorization", bearer)));
    show.post("/v1/bookings", &headers, &body).await.json()
}

pub(crate) async fn wait_until_erased(show: &SalesFixture, people: &[&str]) {
    let remaining = || people.iter().flat_map(|who| tables_with(show, who)).collect::<Vec<_>>();
    for _attempt in 0..300 {
        if remaining().is_empty() {
            return;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    panic!("one of {people:?} remains in {:?}", remaining());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn erased_people_remain_in_no_table() {
    let (show, catcher) = start_with_mail().await;
    let group = show.house.app.replica.group();
    group.rewrite_erased_tables(&|_step| true).unwrap();
    let account = show.sign_up("accountholder@example.com", "Kim accountholder").await;
    let draft = MessageDraft {
        id: MessageId::from_cause(&"accountholder@example.com".parse().unwrap(), &[b"invitation"]),
        to: "accountholder@example.com".parse().unwrap(),
        account: None,
        language: "en".to_owned(),
        about: MessageSubject::Invitation {
            organization: OrganizationId::from_owner(ORGANIZER),
            invitation: 1,
        },
        performance: None,
    };
    queue_messages(&show.house.app.replica, vec![draft]).await.unwrap();
    let buyers = ["apiguest", "pageguest", "supportguest", "retainedguest", "accountholder"];
    let mut orders = Vec::new();
    for (seat, who) in buyers.into_iter().enumerate() {
        orders.push(buy(&show, who, seat, (who == "accountholder").then_some(account.as_str())).await);
    }
    for who in buyers {
        wait_for_email(&catcher, &format!("{who}@example.com"), "Your tickets: Harbour Lights").await;
        assert!(tables_with(&show, who).iter().any(|table| table.ends_with("messages_messages")), "{who}");
    }
    assert_eq!(group.erased_tables().unwrap(), Vec::<String>::new(), "sales erase nothing");
    let field = |index: usize, name: &str| orders[index][name].as_str().unwrap();
    let none = serde_json::Value::Null;

    let ticket = format!("/v1/tickets/{}", orders[0]["tickets"][0]["id"].as_str().unwrap());
    let buyer = [("x-order-token", field(0, "token"))];
    let mut holder = json!({"email": "ticketholder@example.com", "name": "Kim ticketholder"});
    let offered = show.post(&format!("{ticket}/transfer"), &buyer, &holder).await.json();
    holder["token"] = offered["offer"]["token"].clone();
    let accepted = show.post(&format!("{ticket}/acceptance"), &[], &holder).await.json();

    let path = format!("/v1/bookings/{}/erasure", field(0, "id"));
    show.post(&path, &[], &none).await.assert_problem(404, "unknown-order");
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    show.post(&path, &[("authorization", &organizer)], &none).await.assert_problem(403, "forbidden");
    assert_eq!(show.post(&path, &buyer, &none).await.json()["status"], "erased");
    let holder = [("x-ticket-token", accepted["token"].as_str().unwrap())];
    assert_eq!(show.get(&ticket, &holder).await.json()["holder"]["name"], "Kim ticketholder");
    assert_eq!(show.post(&format!("{ticket}/erasure"), &holder, &none).await.json()["status"], "erased");
    assert_eq!(show.get(&ticket, &holder).await.json()["status"], "valid");

    let mut browser = Browser::new(&show.house);
    let booking = format!("/bookings/{}", field(1, "id"));
    let opened = browser.get(&format!("{booking}?key={}", field(1, "token"))).await;
    let path = format!("{booking}/erasure");
    assert!(body_text(&browser.follow(&opened).await).contains(&path));
    let review = browser.get(&path).await;
    let done = browser.submit(&review, &path, &[]).await;
    assert!(
        body_text(&done).contains("Your personal data has been erased from this booking."),
        "{}",
        body_text(&done)
    );
    assert_eq!(browser.get(&booking).await.status, 200);

    let question =
        json!({"email": "supportguest@example.com", "subject": "Erasure", "message": "Please erase me"});
    assert_eq!(show.post("/v1/support", &[], &question).await.status, 201);
    wait_for_email(&catcher, "supportguest@example.com", "We have received your question").await;
    let mut personal: Vec<String> = buyers.iter().flat_map(|who| tables_with(&show, who)).collect();
    let support = show.bearer(STRANGER, &[Role::Support]);
    let request = json!({"email": "SupportGuest@example.com", "search_all_orders": true});
    let result = show.post("/v1/guest-erasures", &[("authorization", &support)], &request).await.json();
    assert_eq!(result["orders"], json!([{"order_id": field(2, "id"), "status": "erased", "reason": null}]));

    let password = json!({"current_password": PASSWORD});
    let deleted = show.send("DELETE", "/v1/accounts/me", &[("authorization", &account)], &password).await;
    assert_eq!(deleted.status, 204);
    wait_until_erased(&show, &["apiguest", "ticketholder", "pageguest", "supportguest", "accountholder"])
        .await;

    let replica = &show.house.app.replica;
    let year = Duration::from_secs(365 * 24 * 3_600);
    let periods = Retention { orders: year, ..Retention::default() };
    let mut cursors = ReceiptCursors::new();
    let year_ms = year.as_secs() * 1_000;
    apply_retention(replica, periods, replica.now_ms() + year_ms, &mut cursors).await.unwrap();
    assert!(tables_with(&show, "retainedguest").iter().any(|table| table.ends_with("ledger_orders")));
    apply_retention(replica, periods, replica.now_ms() + 2 * year_ms, &mut cursors).await.unwrap();
    wait_until_erased(&show, &["retainedguest"]).await;

    let marked = group.erased_tables().unwrap();
    let is_marked = |table: &str| marked.iter().any(|prefix| table.starts_with(prefix.as_str()));
    personal.push(marquee_state::sales_index::table_name("g1"));
    assert!(personal.iter().all(|table| is_marked(table)), "{personal:?} are not all in {marked:?}");
    assert!(!is_marked("g1/ledger_journal") && !is_marked("g1/ledger_seats"), "{marked:?}");
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn support_erases_an_attendee_who_bought_nothing() {
    let show = SalesFixture::open().await;
    let hold = show.hold(&[0, 1]).await;
    let purchase = json!({
        "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"},
        "email": "ada@example.com", "attendees": ["Kim erasedattendee", "Kim otherattendee"],
    });
    let order = show.post("/v1/bookings", &[("prefer", "wait=30")], &purchase).await.json();
    assert!(!tables_with(&show, "erasedattendee").is_empty());
    let support = show.bearer(STRANGER, &[Role::Support]);
    let hold = show.hold(&[2]).await;
    let purchase = json!({
        "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"},
        "email": "bob@example.com", "attendees": ["Kim erasedattendee"],
    });
    let namesakes = show.post("/v1/bookings", &[("prefer", "wait=30")], &purchase).await.json();
    let erase = async |bookings: &[&serde_json::Value]| {
        let request = json!({"attendee_name": "KIM Erasedattendee", "attendee_bookings": bookings});
        show.post("/v1/guest-erasures", &[("authorization", &support)], &request).await.json()
    };
    let review = erase(&[]).await;
    assert_eq!((&review["orders"], review["attendee_matches"].as_array().unwrap().len()), (&json!([]), 2));
    let result = erase(&[&order["id"]]).await;
    assert_eq!(result["orders"], json!([{"order_id": order["id"], "status": "erased", "reason": null}]));
    assert_eq!(erase(&[]).await["attendee_matches"], json!([review["attendee_matches"][1]]));
    erase(&[&namesakes["id"]]).await;
    wait_until_erased(&show, &["erasedattendee"]).await;
    assert!(!tables_with(&show, "otherattendee").is_empty());
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn support_erases_an_imported_buyer_who_got_no_email() {
    let (show, _catcher) = start_with_mail().await;
    upload(&show, "", "order,seat,price,status,email\n7,A1,45,paid,importedguest@example.com\n").await;
    let support = show.bearer(STRANGER, &[Role::Support]);
    let request = json!({"email": "ImportedGuest@example.com"});
    let result = show.post("/v1/guest-erasures", &[("authorization", &support)], &request).await.json();
    assert_eq!(result["orders"][0]["status"], "erased", "{result}");
    wait_until_erased(&show, &["importedguest"]).await;
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn worker_completes_a_deferred_request_and_redacts_expired_receipts() {
    let show = SalesFixture::open().await;
    let till = show.performance.office().till(1);
    let replica = &show.house.app.replica;
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let support = show.bearer(STRANGER, &[Role::Support]);
    let organizer = [("authorization", organizer.as_str())];
    let support = [("authorization", support.as_str())];
    let opening = json!({"currency": "USD", "float": 0});
    assert!(show.post(&format!("/v1/tills/{till}/opening"), &organizer, &opening).await.status.is_success());
    let selection = json!({"best_available": {"quantity": 2}});
    let sale = json!({"performance_id": show.performance, "selection": selection, "name": "Ada"});
    let till_transaction = json!({"sale": sale, "tender": "invoice", "note": "Example School"});
    let till_transactions = format!("/v1/tills/{till}/trades");
    let sold = show.post(&till_transactions, &organizer, &till_transaction).await.json();
    assert!(show.post(&till_transactions, &organizer, &till_transaction).await.status.is_success());
    let id = sold["booking"]["id"].as_str().unwrap();
    let requested = show.post(&format!("/v1/bookings/{id}/erasure"), &support, &json!(null)).await.json();
    assert_eq!(requested["reason"], "invoice");
    assert_eq!(requested["retained"], json!(["contact", "invoice_recipient"]));
    let payments = format!("/v1/bookings/{id}/invoice-payments");
    assert!(show.post(&payments, &organizer, &json!({"reason": "Paid"})).await.status.is_success());

    let name =
        || show.house.app.selling.order_with_receipt(id.parse().unwrap()).unwrap().unwrap().order.buyer.name;
    let receipt = |number| {
        let state = replica.snapshot().unwrap();
        let ledger = state.ledger().unwrap();
        ledger.till_receipt(till, number).unwrap().unwrap().0
    };
    let issued = receipt(3);
    let off = Retention::default();
    let mut cursors = ReceiptCursors::new();
    let on = Retention { orders: off.invoices, ..off };
    apply_retention(replica, on, replica.now_ms(), &mut cursors).await.unwrap();
    assert_eq!((name().as_str(), &receipt(3)), ("", &issued));
    assert!(receipt(2).original_hash.is_none(), "the legal period has not ended");

    let later_ms = replica.now_ms() + off.invoices.as_secs() * 1_000 + 60_000;
    apply_retention(replica, off, later_ms, &mut cursors).await.unwrap();
    assert_eq!((name().as_str(), &receipt(3)), ("", &issued), "only the request is completed");
    assert!(receipt(2).original_hash.is_some());

    apply_retention(replica, on, later_ms, &mut cursors).await.unwrap();
    assert_eq!(Some(receipt(3)), issued.redacted());
    assert_eq!(receipt(3).follows, receipt(2).hash());
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn retention_schedule_reads_an_order_only_when_it_has_changed_or_is_due() {
    let show = SalesFixture::open().await;
    let till = show.performance.office().till(1);
    let replica = &show.house.app.replica;
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let organizer = [("authorization", organizer.as_str())];
    let opening = json!({"currency": "USD", "float": 0});
    assert!(show.post(&format!("/v1/tills/{till}/opening"), &organizer, &opening).await.status.is_success());
    let selection = json!({"best_available": {"quantity": 2}});
    let sale = json!({"performance_id": show.performance, "selection": selection, "name": "Ada"});
    let till_transaction = json!({"sale": sale, "tender": "invoice", "note": "Example School"});
    let sold = show.post(&format!("/v1/tills/{till}/trades"), &organizer, &till_transaction).await.json();
    let id = sold["booking"]["id"].as_str().unwrap();
    let order = || show.house.app.selling.order_with_receipt(id.parse().unwrap()).unwrap().unwrap().order;
    let is_deferred = || {
        let state = replica.snapshot().unwrap();
        !state.ledger().unwrap().deferred_erasures_of(order().id).unwrap().is_empty()
    };

    let changes = Arc::<RetentionChanges>::default();
    let year = Duration::from_secs(365 * 24 * 3_600);
    let report_change =
        || changes.ledger_changed(&[Change::Order { order: order().id, status: order().status }]);
    let mut schedule = RetentionSchedule::new(Arc::clone(&changes));
    let mut cursors = ReceiptCursors::new();
    let periods = Retention { orders: year, invoices: 10 * year };
    let in_years = |years: u64| replica.now_ms() + years * year.as_secs() * 1_000;
    schedule.run_round(replica, periods, in_years(0), &mut cursors).await.unwrap();
    assert!(!is_deferred());
    schedule.run_round(replica, periods, in_years(2), &mut cursors).await.unwrap();
    assert!(is_deferred(), "the performance has expired, but the invoice is unpaid");

    let payments = format!("/v1/bookings/{id}/invoice-payments");
    assert!(show.post(&payments, &organizer, &json!({"reason": "Paid"})).await.status.is_success());
    schedule.run_round(replica, periods, in_years(2), &mut cursors).await.unwrap();
    assert!(!order().buyer.name.is_empty(), "no change was reported");
    report_change();
    for _round in 0..2 {
        schedule.run_round(replica, periods, in_years(2), &mut cursors).await.unwrap();
        assert!(order().buyer.name.is_empty() && is_deferred());
    }
    schedule.run_round(replica, periods, in_years(11), &mut cursors).await.unwrap();
    assert!(!is_deferred(), "the legal period has ended");
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn page_and_api_report_the_ticket_count_that_outlasts_an_erasure() {
    let show =
        SalesFixture::open_with(HoldTerms { hold_ms: 600_000, ticket_limit: 1 }, Settings::default()).await;
    let order = buy(&show, "pageguest", 0, None).await;
    let [id, token] = ["id", "token"].map(|name| order[name].as_str().unwrap());
    let mut browser = Browser::new(&show.house);
    let path = format!("/bookings/{id}/erasure");
    browser.get(&format!("/bookings/{id}?key={token}")).await;
    let review = browser.get(&path).await;
    let done = browser.submit(&review, &path, &[]).await;
    for text in [body_text(&review), body_text(&done)] {
        assert!(text.contains("under a pseudonym") && !text.contains("legal retention"), "{text}");
    }
    let report = show.post(&format!("/v1{path}"), &[("x-order-token", token)], &json!(null)).await.json();
    assert_eq!((&report["status"], &report["retained"]), (&json!("erased"), &json!(["ticket_count"])));
    assert_eq!(buy(&show, "pageguest+2", 1, None).await["code"], "ticket-limit");
    wait_until_erased(&show, &["pageguest"]).await;
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restore_keeps_an_erasure_and_its_ticket_count() {
    let mut show =
        SalesFixture::open_with(HoldTerms { hold_ms: 600_000, ticket_limit: 1 }, Settings::default()).await;
    let order = buy(&show, "erasedguest", 0, None).await;
    buy(&show, "retainedguest", 1, None).await;
    let [id, token] = ["id", "token"].map(|name| order[name].as_str().unwrap());
    let booking = format!("/v1/bookings/{id}");
    let buyer = [("x-order-token", token)];
    let report = show.post(&format!("{booking}/erasure"), &buyer, &json!(null)).await.json();
    assert_eq!(report["retained"], json!(["ticket_count"]));
    wait_until_erased(&show, &["erasedguest"]).await;

    let [backups, data] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let key = write_backup(&show.house.app, backups.path()).await;
    let mut settings = show.house.app.settings.clone();
    show.house.close().await;
    settings.storage.data_dir = data.path().to_owned();
    let options = store_options(&settings).unwrap();
    backup::restore(&[(backups.path().join("backup"), key)], &options, CERTIFICATE_LIFETIME).unwrap();
    backup::confirm_restore(&options.data_dir).unwrap();
    show.house = TestNode::start_in(data, settings, None, |_app, router| router).await;

    assert_eq!(tables_with(&show, "erasedguest"), Vec::<String>::new());
    assert!(tables_with(&show, "retainedguest").iter().any(|table| table.ends_with("ledger_orders")));
    assert_eq!(show.get(&booking, &buyer).await.json()["tickets"][0]["status"], "valid");
    let operator = show.bearer(STRANGER, &[Role::Operator]);
    let reopened =
        show.post(routes::SALES_REOPENING.path, &[("authorization", &operator)], &json!(null)).await;
    assert_eq!(reopened.status, 200, "{reopened:?}");
    assert_eq!(buy(&show, "erasedguest+2", 2, None).await["code"], "ticket-limit");
    assert_eq!(buy(&show, "newguest", 3, None).await["status"], "booked");
    show.close().await;
}

#[tokio::test]
async fn a_buyer_whom_a_restore_marked_as_erased_gets_no_confirmation() {
    let (show, catcher) = start_with_mail().await;
    let order = show.book(&show.hold(&[0]).await, "card_two_step").await.json();
    let id = order["id"].as_str().unwrap();
    let token = [("x-order-token", order["token"].as_str().unwrap())];
    let booking = format!("/v1/bookings/{id}");
    // A restore leaves these two behind: a deferred erasure and the record.
    let erasure = show.post(&format!("{booking}/erasure"), &token, &json!(null)).await;
    assert!(erasure.status.is_success() && erasure.json()["status"] != "erased", "{erasure:?}");
    let name = erasure_record_name(&id);
    assert!(show.house.app.replica.put_named_record(&name, 0, bytes::Bytes::new()).await.unwrap());

    let url: axum::http::Uri = order["payment"]["url"].as_str().unwrap().parse().unwrap();
    let approval = format!("/control/intents/{}/complete", url.path().split('/').nth(2).unwrap());
    call_gateway(show.gateway_address(), "POST", &approval, None, &json!({})).await;
    let booked = async {
        while show.get(&booking, &token).await.json()["status"] != "booked" {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    with_timeout("the order is booked", booked).await;
    let hold = show.hold(&[1]).await;
    let later = json!({
        "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"},
        "email": "bob@example.com", "name": "Bob",
    });
    assert!(show.post("/v1/bookings", &[], &later).await.status.is_success());
    wait_for_email(&catcher, "bob@example.com", "Your tickets: Harbour Lights").await;
    assert!(catcher.messages().iter().all(|email| email.to != ["ada@example.com"]));
    show.close().await;
}
