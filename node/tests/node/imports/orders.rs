//! Importing tickets that another system sold, through the API.

use std::time::Duration;

use http_body_util::Full;
use marquee_formats::import::builder::format_local_time;
use marquee_ledger::orders::order::Order;
use marquee_ledger::{AccountId, OrganizationId};
use marquee_services::RequestContext;
use marquee_services::imports::order_file;
use marquee_services::imports::order_file::{OrderFile, ReadOptions};
use marquee_services::imports::orders::{ImportOptions, ImportProgress, can_reuse, import_orders};
use marquee_state::accounts::{Role, Roles, SessionId};
use marquee_state::organizations::{Permission, Resource};
use serde_json::{Value, json};

use crate::accounts::email_verification::confirm_email;
use crate::fixtures::sales_fixture::{ORGANIZER, PASSWORD, STRANGER, SalesFixture};
use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::{self, TestResponse, build_request};
use crate::fixtures::three_nodes::ThreeNodeCluster;
use crate::imports::limits::build_workbook;
use crate::imports::{files, limits};
use crate::messaging::transactional_email::{start_with_mail, wait_for_email};
use crate::organizations::status::Seller;
use crate::web::pages::Browser;

const FILE: &str = "order,seat,price,status,email,barcode\n\
    7,A1,45,paid,ada@example.com,001\n7,A2,20.50,checked in,,002\n8,,15,paid,,003\n9,A3,45,refunded,,004\n";

async fn send(
    show: &SalesFixture,
    account: AccountId,
    method: &str,
    suffix: &str,
    file: &str,
) -> TestResponse {
    let request = build_request(method, &format!("/v1/order-imports{suffix}"))
        .header("authorization", show.bearer(account, &[Role::Organizer]));
    show.house.send(request.body(Full::from(file.to_owned())).unwrap()).await
}

pub(crate) async fn upload(show: &SalesFixture, query: &str, file: &str) -> Value {
    send(show, ORGANIZER, "POST", &format!("?performance={}&{query}", show.performance), file).await.json()
}

async fn undo(show: &SalesFixture, account: AccountId, import: &Value) -> TestResponse {
    send(show, account, "POST", &format!("/{}/undo", import["id"].as_str().unwrap()), "").await
}

pub(crate) fn order_of(show: &SalesFixture, barcode: &str) -> Order {
    let snapshot = show.house.app.replica.snapshot().unwrap();
    let ledger = snapshot.ledger().unwrap();
    let ticket = ledger.ticket_by_barcode(show.performance, barcode).unwrap().unwrap();
    ledger.order(ticket.order()).unwrap().unwrap()
}

fn organizer_context(show: &SalesFixture) -> RequestContext {
    let app = &show.house.app;
    let now_ms = app.now_ms();
    let roles = Roles::default().with(Role::Organizer);
    let (_token, claims) = app.tokens.issue(ORGANIZER, SessionId::random(now_ms), roles, now_ms);
    RequestContext::new(app.clone(), Some(claims))
}

fn read_file(show: &SalesFixture, text: &str) -> OrderFile {
    let context = organizer_context(show);
    let seller = OrganizationId::from_owner(ORGANIZER);
    let grant = context.authorize(Permission::EditOrders, Resource::AnyVenueOf(seller)).unwrap();
    order_file::read(text.as_bytes(), &ReadOptions::default(), &show.house.app.replica, &grant).unwrap()
}

/// Imports up to 100 orders, because the deadline has passed.
async fn import_batch(show: &SalesFixture, file: &mut OrderFile, sends_email: bool) -> ImportProgress {
    let context = organizer_context(show);
    let seller = OrganizationId::from_owner(ORGANIZER);
    let report = file.report.clone();
    let options = ImportOptions { sends_email, ..ImportOptions::default() };
    let expired = tokio::time::Instant::now();
    import_orders(&context, seller, &mut file.orders, report, options, expired).await.unwrap()
}

async fn is_reusable(show: &SalesFixture, file: &OrderFile, sends_email: bool) -> bool {
    let context = organizer_context(show);
    let seller = OrganizationId::from_owner(ORGANIZER);
    let options = ImportOptions { sends_email, ..ImportOptions::default() };
    can_reuse(&context, seller, &file.orders, &options).await.unwrap()
}

fn counts(progress: &ImportProgress) -> (bool, usize, usize) {
    (progress.is_complete, progress.report.tickets.imported, progress.report.tickets.new)
}

fn error_positions(result: &Value) -> Value {
    result["errors"]
        .as_array()
        .unwrap()
        .iter()
        .map(|error| json!([error["line"], error["pointer"]]))
        .collect()
}

/// Returns each value of a kind with its number of rows and its target.
fn targets(result: &Value, kind: &str) -> Value {
    let values = result["values"].as_array().unwrap().iter().filter(|item| item["kind"] == kind);
    values.map(|item| json!([item["value"], item["rows"], item["target"]])).collect()
}

fn values_query(values: &Value) -> String {
    form_urlencoded::Serializer::new(String::new()).append_pair("values", &values.to_string()).finish()
}

/// Converts [`FILE`] to a workbook. Prices are numbers, and the other cells are shared strings.
fn file_as_workbook() -> Vec<u8> {
    const PRICE_COLUMN: usize = 2;
    let mut sheet = String::new();
    let mut strings = Vec::new();
    for (row, line) in FILE.lines().enumerate() {
        sheet.push_str("<row>");
        for (column, value) in line.split(',').enumerate() {
            if row > 0 && column == PRICE_COLUMN {
                sheet.push_str(&format!("<c><v>{value}</v></c>"));
            } else {
                sheet.push_str(&format!(r#"<c t="s"><v>{}</v></c>"#, strings.len()));
                strings.push(format!("<si><t>{value}</t></si>"));
            }
        }
        sheet.push_str("</row>");
    }
    build_workbook(&sheet, &strings.concat())
}

#[tokio::test]
async fn the_sellers_country_decides_an_ambiguous_encoding() {
    let show = SalesFixture::open().await;
    let file = b"order,seat,price,status,note\n1,A1,45,paid,\xa345\n";
    let path = format!("/v1/order-imports?performance={}&dry_run=true&interactive=true", show.performance);
    let request =
        build_request("POST", &path).header("authorization", show.bearer(ORGANIZER, &[Role::Organizer]));
    let preview = show.house.send(request.body(Full::from(file.to_vec())).unwrap()).await.json();
    assert_eq!(preview["sample"][0]["cells"]["note"], "£45", "{preview}");
    show.close().await;
}

#[tokio::test]
async fn file_is_previewed_imported_once_and_undone() {
    let show = SalesFixture::open().await;
    let unsold = show.seat_statuses().await;
    let preview = upload(&show, "dry_run=true", FILE).await;
    assert_eq!(
        preview["tickets"],
        json!({"new": 3, "imported": 0, "checked_in": 0, "canceled": 0, "skipped": 1})
    );
    assert_eq!(preview["amounts"], json!([{"currency": "USD", "decimal": "80.50"}]));
    assert_eq!(show.seat_statuses().await, unsold);

    let import = upload(&show, "name=spring.csv", FILE).await;
    assert_eq!(import["complete"], true, "{import}");
    let repeat = upload(&show, "", &FILE.replace(',', ";")).await;
    assert_eq!((&repeat["id"], &repeat["tickets"]["imported"]), (&Value::Null, &json!(3)));
    let sold = (format!("bb{}", &unsold.0[2..]), 99);
    assert_eq!(show.seat_statuses().await, sold);
    let list = send(&show, ORGANIZER, "GET", "", "").await.json();
    assert_eq!((&list["items"][0]["name"], &list["items"][0]["tickets"]), (&json!("spring.csv"), &json!(3)));

    assert_eq!(undo(&show, STRANGER, &import).await.status, 404);
    let operator = Seller::of_fixture(&show).operator();
    operator.ok("PUT", "~/controls", json!({"refunds_frozen": true})).await;
    let refused = undo(&show, ORGANIZER, &import).await;
    assert_eq!(refused.assert_problem(403, "forbidden")["restriction"], "refunds_frozen");
    operator.ok("PUT", "~/controls", json!({})).await;
    assert_eq!(undo(&show, ORGANIZER, &import).await.json()["status"], "undone");
    assert_eq!(show.seat_statuses().await, unsold);
    assert_ne!(upload(&show, "", FILE).await["id"], import["id"]);
    assert_eq!(show.seat_statuses().await, sold);
    show.close().await;
}

#[tokio::test]
async fn workbook_imports_the_same_orders_as_csv() {
    let mut outcomes = Vec::new();
    for file in [FILE.as_bytes().to_vec(), file_as_workbook()] {
        let show = SalesFixture::open().await;
        let path = format!("/v1/order-imports?performance={}", show.performance);
        let import = limits::upload(&show, "POST", &path, file).await.json();
        assert_eq!(import["tickets"]["imported"], 3, "{import}");
        let orders = ["001", "002", "003"].map(|barcode| {
            let order = order_of(&show, barcode);
            (order.buyer, order.status, order.total, order.tickets)
        });
        outcomes.push((import["tickets"].clone(), orders, show.seat_statuses().await));
        show.close().await;
    }
    assert_eq!(outcomes[0], outcomes[1]);
}

#[tokio::test]
async fn unknown_column_names_are_rejected_until_they_are_mapped() {
    let show = SalesFixture::open().await;
    let unsold = show.seat_statuses().await;
    let file = format!("Sale,Chair,Charge,Stage,Contact,Token\n{}", FILE.split_once('\n').unwrap().1);
    let rejected = send(&show, ORGANIZER, "POST", &format!("?performance={}", show.performance), &file).await;
    let problem = rejected.assert_problem(422, "invalid");
    assert_eq!(error_positions(&problem), json!([[1, "order"], [1, "status"]]));
    let detail = problem["errors"][0]["detail"].as_str().unwrap();
    assert!(detail.contains("the column with the order reference"), "{problem}");
    assert_eq!(show.seat_statuses().await, unsold);

    let columns = json!({
        "order": "Sale", "seat": "Chair", "price": "Charge", "status": "Stage", "email": "Contact",
        "barcode": "Token",
    });
    let encoded: String = form_urlencoded::byte_serialize(columns.to_string().as_bytes()).collect();
    let import = upload(&show, &format!("columns={encoded}"), &file).await;
    assert_eq!((&import["complete"], &import["tickets"]["imported"]), (&json!(true), &json!(3)), "{import}");
    let order = order_of(&show, "001");
    assert_eq!((order.buyer.email.as_str(), order.total, order.tickets.len()), ("ada@example.com", 6_550, 2));
    assert_eq!(show.seat_statuses().await, (format!("bb{}", &unsold.0[2..]), 99));
    show.close().await;
}

#[tokio::test]
async fn errors_are_reported_by_row_and_block_the_import() {
    let show = SalesFixture::open().await;
    show.hold(&[5]).await;
    let before = show.seat_statuses().await;
    let file =
        format!("{FILE}10,Z9,1,paid,,5\n11,B1,1,paid,,6\n12,B2,1,paid,,001\n13,A1,1,paid,,7\n14,B3,1,?,,8\n");
    let expected = json!([[6, "seat"], [7, "seat"], [8, "barcode"], [9, "seat"], [10, "status"]]);
    for query in ["dry_run=true", ""] {
        assert_eq!(error_positions(&upload(&show, query, &file).await), expected);
        assert_eq!(show.seat_statuses().await, before);
    }
    let partial = upload(&show, "skip_errors=true", &file).await;
    assert_eq!((&partial["tickets"]["imported"], error_positions(&partial)), (&json!(3), expected));
    show.close().await;
}

#[tokio::test]
async fn performances_are_found_by_local_time_and_only_for_their_seller() {
    let show = SalesFixture::open().await;
    let details = show.house.app.selling.performance_details(show.performance).unwrap();
    let start = format_local_time(details.performance.schedule.starts_at_ms, &details.zone);
    let year = &start[..4];
    let month = &start[5..7];
    let day = &start[8..10];
    let time = &start[11..];
    let file = format!(
        "order,price,area,performance,start,hall\n1,9,Floor,{},,\n2,9,Floor,HARBOUR LIGHTS,{start},Main\n\
         3,9,Floor,Harbour Lights,{day}.{month}.{year} {time},Main\n4,9,Floor,Hamlet,{start},Main\n",
        show.performance
    );
    let query = "?all_paid=true&skip_errors=true";
    assert_eq!(send(&show, STRANGER, "POST", query, &file).await.json()["error_count"], 4);
    let result = send(&show, ORGANIZER, "POST", query, &file).await.json();
    assert_eq!(error_positions(&result), json!([[5, "performance"]]), "{result}");
    assert_eq!(show.seat_statuses().await.1, 97);
    show.close().await;
}

#[tokio::test]
async fn import_that_runs_out_of_time_continues_under_its_id() {
    let show = SalesFixture::open().await;
    let performances = [show.performance, show.other_performance];
    let rows: Vec<String> =
        (1..=150).map(|number| format!("{number},9,paid,Floor,{}", performances[number % 2])).collect();
    let text = format!("order,price,status,area,performance\n{}", rows.join("\n"));
    let mut file = read_file(&show, &text);
    let undone = import_batch(&show, &mut file, false).await;
    assert_eq!(counts(&undone), (false, 100, 50));
    assert_eq!(file.orders.iter().filter(|entry| entry.order().is_none()).count(), 100);
    assert!(is_reusable(&show, &file, false).await);
    assert!(!is_reusable(&show, &file, true).await, "e-mail quotas need a preview of the dropped orders");
    assert_eq!(undo(&show, ORGANIZER, &json!({"id": undone.id})).await.json()["status"], "undone");
    assert!(!is_reusable(&show, &file, false).await, "an undone import starts over");
    let mut file = read_file(&show, &text);
    let first = import_batch(&show, &mut file, false).await;
    assert_eq!(counts(&first), (false, 100, 50));

    // This request parses the file again, as another node would.
    let rest = send(&show, ORGANIZER, "POST", "", &text).await.json();
    assert_eq!((&rest["id"], &rest["tickets"]["imported"]), (&json!(first.id), &json!(150)));
    let last = import_batch(&show, &mut file, false).await;
    assert_eq!((last.id, counts(&last)), (first.id, (true, 150, 0)));
    assert_eq!(last.report.amounts.values().sum::<i64>(), 150 * 900);
    assert_eq!(show.seat_statuses().await.1, 25);
    show.close().await;
}

#[tokio::test]
async fn performance_is_deletable_once_its_import_is_undone() {
    let show = SalesFixture::open().await;
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let owner = [("authorization", bearer.as_str())];
    let hall = files::import_defaults(&show).await.hall.unwrap();
    let query = format!("event={}&hall={hall}", show.event);
    let program = "key,starts_at,currency,prices\ngala,2198-05-07 19:30,USD,45\n";
    files::upload(&show, &bearer, &query, program).await;
    let catalog = show.house.app.replica.catalog_cache();
    let listed = || catalog.read().performances_of(show.event).map(|known| known.id).max().unwrap();
    let id = listed();
    let path = format!("/v1/performances/{id}");
    let import = send(&show, ORGANIZER, "POST", &format!("?performance={id}"), FILE).await.json();
    show.send("DELETE", &path, &owner, &Value::Null).await.assert_problem(409, "has-orders");

    assert_eq!(undo(&show, ORGANIZER, &import).await.json()["status"], "undone");
    assert!(show.house.app.selling.is_performance_deletable(id).unwrap());
    assert_eq!(show.send("DELETE", &path, &owner, &Value::Null).await.status, 204);
    assert_ne!(listed(), id);
    assert!(show.house.app.selling.performance_details(id).is_none());
    assert_eq!(show.get(&path, &[]).await.status, 404);
    let orders =
        show.house.app.replica.snapshot().unwrap().ledger().unwrap().performance_orders(id, None, 1).unwrap();
    assert_eq!(show.get(&format!("/v1/bookings/{}", orders[0].id), &owner).await.status, 200);

    // The key and the hall's time are free again.
    let again = files::upload(&show, &bearer, &query, program).await.json();
    assert_eq!(again["changes"][0]["action"], "create", "{again}");
    assert!(listed() > id);
    show.close().await;
}

#[tokio::test]
async fn used_import_is_not_undone() {
    let show = SalesFixture::open().await;
    let import = upload(&show, "", FILE).await;
    let sold = show.seat_statuses().await;
    let order = order_of(&show, "003").id;
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let refund = json!({"amount": 100, "reason": "Late start"});
    let refunded = show
        .post(&format!("/v1/bookings/{order}/refunds"), &[("authorization", bearer.as_str())], &refund)
        .await;
    assert!(refunded.status.is_success(), "{refunded:?}");
    assert_eq!(undo(&show, ORGANIZER, &import).await.json()["orders"], json!([order]));
    assert_eq!(show.seat_statuses().await, sold);
    show.close().await;
}

#[tokio::test]
async fn tickets_are_emailed_only_on_request() {
    let (show, catcher) = start_with_mail().await;
    assert_eq!(upload(&show, "", FILE).await["complete"], true);
    upload(&show, "send_email=true", &format!("{FILE}10,B1,45,paid,bo@example.com,005\n")).await;
    wait_for_email(&catcher, "bo@example.com", "Your tickets: Harbour Lights").await;
    assert!(catcher.messages().iter().all(|message| message.to != ["ada@example.com"]));
    show.close().await;
}

#[tokio::test]
async fn order_without_an_email_is_listed_for_its_guest_and_joins_their_account() {
    let (show, catcher) = start_with_mail().await;
    upload(&show, "", FILE).await;
    let id = order_of(&show, "001").id.to_string();
    let mut browser = Browser::new(&show.house);
    let form = browser.get("/find-bookings").await;
    browser.submit(&form, "/find-bookings", &[("email", "ada@example.com")]).await;
    let list = wait_for_email(&catcher, "ada@example.com", "Your bookings").await;
    assert!(list.contains(&id), "{list}");

    let ada = show.sign_up("ada@example.com", "Ada").await;
    let headers = [("authorization", ada.as_str())];
    assert_eq!(show.get("/v1/accounts/me/bookings", &headers).await.json()["items"], json!([]));
    confirm_email(&show, &catcher, "ada@example.com").await;
    let linked = async {
        while show.get("/v1/accounts/me/bookings", &headers).await.json()["items"][0]["id"] != id.as_str() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    with_timeout("the order joins the account", linked).await;
    show.close().await;
}

#[tokio::test]
async fn deleting_an_account_erases_its_imported_order_that_was_never_listed() {
    let (show, catcher) = start_with_mail().await;
    let ada = show.sign_up("ada@example.com", "Ada").await;
    confirm_email(&show, &catcher, "ada@example.com").await;
    upload(&show, "", FILE).await;
    assert_eq!(order_of(&show, "001").buyer.email, "ada@example.com");
    let headers = [("authorization", ada.as_str())];
    let proof = json!({"current_password": PASSWORD});
    assert_eq!(show.send("DELETE", "/v1/accounts/me", &headers, &proof).await.status, 204);
    let erased = async {
        while !order_of(&show, "001").buyer.email.is_empty() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    with_timeout("the order is erased", erased).await;
    show.close().await;
}

#[tokio::test]
async fn one_mailbox_gets_a_limited_number_of_emails() {
    let (show, _catcher) = start_with_mail().await;
    let rows: Vec<String> =
        (1..=22).map(|number| format!("{number},9,paid,Floor,ada+{number}@example.com,{number}")).collect();
    let file = format!("order,price,status,area,email,barcode\n{}", rows.join("\n"));
    let import = upload(&show, "send_email=true", &file).await;
    assert_eq!((&import["tickets"]["imported"], &import["not_emailed"]), (&json!(22), &json!(2)));
    let silent = (1..=22).filter(|number| order_of(&show, &number.to_string()).is_silent_import()).count();
    assert_eq!(silent, 2);
    // A repeat submits no command, so it cannot send anything.
    let repeat = upload(&show, "send_email=true", &file).await;
    assert_eq!((&repeat["id"], &repeat["not_emailed"]), (&Value::Null, &json!(0)));
    assert_eq!(undo(&show, ORGANIZER, &import).await.json()["status"], "undone");
    assert_eq!(upload(&show, "send_email=true", &file).await["not_emailed"], 22);
    show.close().await;
}

#[tokio::test]
async fn rows_that_another_node_imported_count_once_toward_the_email_quota() {
    let (show, _catcher) = start_with_mail().await;
    // Orders are imported by performance, so the first batch leaves exactly the 15 orders with a recipient.
    let mut performances = [show.performance, show.other_performance];
    performances.sort_unstable();
    let rows: Vec<String> = (1..=115)
        .map(|number| {
            let email = if number > 100 { "ada@example.com" } else { "" };
            format!("{number},9,paid,Floor,{email},{}", performances[usize::from(number > 60)])
        })
        .collect();
    let text = format!("order,price,status,area,email,performance\n{}", rows.join("\n"));
    let mut file = read_file(&show, &text);
    assert_eq!(counts(&import_batch(&show, &mut file, true).await), (false, 100, 15));

    // This request parses the file again, as another node would.
    let rest = send(&show, ORGANIZER, "POST", "?send_email=true", &text).await.json();
    assert_eq!((&rest["tickets"]["imported"], &rest["not_emailed"]), (&json!(115), &json!(0)), "{rest}");
    // Counting the 15 orders again would exceed the recipient's quota of 20.
    let last = import_batch(&show, &mut file, true).await;
    assert_eq!((last.id, last.not_emailed, counts(&last)), (None, 0, (true, 115, 0)));
    show.close().await;
}

#[tokio::test]
async fn german_pretix_export_keeps_its_dates_and_check_ins_and_skips_other_products() {
    let show = SalesFixture::open().await;
    let file = "Bestellnummer,Position,Status,Bestelldatum,Bestelluhrzeit,Produkt,Preis,Pseudonyme ID,Ticket-Code,\
        Sitzreihe,Sitzplatz-Nummer,Zusatzprodukt zu Position,Rechnungsadresse: Name,Check-in-Listen\n\
        Q7,1,bezahlt,2020-03-01,10:15:00,Karte,45.00,P1,k1,A,1,,Ada Roth,\n\
        Q7,2,bezahlt,2020-03-01,10:15:00,Sekt,6.00,P2,k2,,,1,Ada Roth,\n\
        Q7,3,bezahlt,2020-03-01,10:15:00,T-Shirt,20.00,P3,k3,,,,Ada Roth,\n\
        Q8,1,storniert,2020-03-02,11:00:00,Karte,45.00,P4,k4,A,2,,,\n";
    let import = upload(&show, "skip_types=t-shirt", file).await;
    assert_eq!(import["source"], "pretix", "{import}");
    assert_eq!((&import["tickets"]["imported"], &import["tickets"]["skipped"]), (&json!(1), &json!(3)));
    let order = order_of(&show, "k1");
    let details = show.house.app.selling.performance_details(show.performance).unwrap();
    assert_eq!(order.buyer.name, "Ada Roth");
    assert!(format_local_time(order.placed_at_ms, &details.zone).starts_with("2020-03-01T10:15"));
    let later = upload(&show, "skip_types=t-shirt", &file.replace("Roth,", "Roth,Einlass")).await;
    assert_eq!(later["tickets"]["checked_in"], 1);
    show.close().await;
}

#[tokio::test]
async fn unpaid_rows_need_a_decision_and_products_can_be_mapped() {
    let show = SalesFixture::open().await;
    let unsold = show.seat_statuses().await;
    let file =
        "order,seat,status,product,add_on_to\n1,,paid,Package,\n1,A1,paid,Entry,1\n2,A2,pending,Entry,\n";
    assert_eq!(error_positions(&upload(&show, "", file).await), json!([[4, "status"]]));
    assert_eq!(show.seat_statuses().await, unsold);
    let preview = upload(&show, "dry_run=true", file).await;
    assert_eq!(targets(&preview, "status"), json!([["paid", 2, "import"], ["pending", 1, null]]));
    assert_eq!(targets(&preview, "add_on"), json!([["Entry", 1, ""]]));

    let ticket_type = targets(&preview, "product")[0][2].take();
    let values = json!({"status": {"pending": "import"}, "product": {"Package": ""}, "add_on": {"Entry": ticket_type}});
    let import = upload(&show, &values_query(&values), file).await;
    assert_eq!(import["amounts"][0]["decimal"], "0.00", "{import}");
    assert_eq!(show.seat_statuses().await, (format!("bb{}", &unsold.0[2..]), unsold.1));
    show.close().await;
}

#[tokio::test]
async fn a_row_for_a_party_becomes_tickets_that_share_its_price() {
    let show = SalesFixture::open().await;
    let file = "order,seat,quantity,price,status,barcode,name,phone\n1,A1-3,,50,paid,001,Ada,555 0100\n2,,2,30,paid,002;003,Bo,\n";
    let unchanged = upload(&show, "dry_run=true", file).await;
    assert_eq!(error_positions(&unchanged), json!([[2, "seat"], [3, "quantity"]]));
    let preview = upload(&show, "dry_run=true&interactive=true", file).await;
    assert_eq!(targets(&preview, "price"), json!([["price", 2, null]]));
    let query =
        |target: &str| format!("interactive=true&{}", values_query(&json!({"price": {"price": target}})));
    let each = upload(&show, &format!("dry_run=true&{}", query("per_ticket")), file).await;
    assert_eq!(each["amounts"][0]["decimal"], "210.00");
    for _repetition in 0..2 {
        let import = upload(&show, &query("per_row"), file).await;
        assert_eq!(import["tickets"]["imported"], 5, "{import}");
        assert_eq!(import["sample"][0]["cells"]["price"], "1 × 16.68 USD + 2 × 16.66 USD");
    }
    assert_eq!(order_of(&show, "002").id, order_of(&show, "003").id);
    let id = order_of(&show, "001").id;
    let supplement =
        show.house.app.replica.snapshot().unwrap().ledger().unwrap().order_supplement(id).unwrap();
    assert_eq!(supplement.contact.phone.text, "555 0100");
    let refunded = upload(&show, &query("per_row"), &file.replace("paid", "refunded")).await;
    assert_eq!(refunded["tickets"]["canceled"], 5);
    show.close().await;
}

#[tokio::test]
async fn past_dates_are_left_out_and_a_contradicting_date_needs_a_decision() {
    let show = SalesFixture::open().await;
    let file = "order,status,product,start\n1,paid,General,2001-02-03 19:30\n";
    let past = send(&show, ORGANIZER, "POST", "", file).await.json();
    assert_eq!(targets(&past, "performance"), json!([["2001-02-03 19:30", 1, ""]]));
    assert_eq!(error_positions(&upload(&show, "", file).await), json!([[2, "performance"]]));
    let values = json!({"performance": {"2001-02-03 19:30": show.performance}, "area": {"General": "Floor"}});
    assert_eq!(upload(&show, &values_query(&values), file).await["tickets"]["imported"], 1);
    show.close().await;
}

#[tokio::test]
async fn newer_export_reports_the_tickets_that_it_no_longer_lists() {
    let show = SalesFixture::open().await;
    upload(&show, "", FILE).await;
    assert_eq!(upload(&show, "dry_run=true", FILE).await["unlisted"]["count"], 0);
    let ticket = json!({"order_id": order_of(&show, "003").id, "reference": "8", "barcode": "003"});
    for newer in [FILE.replace("003", "103"), FILE.replace("8,,15,paid,,003\n", "")] {
        assert_eq!(
            upload(&show, "dry_run=true", &newer).await["unlisted"],
            json!({"count": 1, "tickets": [ticket]})
        );
    }
    show.close().await;
}

#[tokio::test]
async fn orders_beyond_the_allowance_lose_only_their_email_address() {
    let show = SalesFixture::open().await;
    let path = format!("/v1/organizations/{}/controls", OrganizationId::from_owner(ORGANIZER));
    let operator = show.bearer(STRANGER, &[Role::Operator]);
    let controls = json!({"imported_emails_max": 1});
    assert_eq!(show.send("PUT", &path, &[("authorization", operator.as_str())], &controls).await.status, 200);
    assert_eq!(upload(&show, "", FILE).await["over_allowance"], 0);
    let newer = format!("{FILE}10,B1,45,paid,bo@example.com,005\n");
    assert_eq!(upload(&show, "", &newer).await["over_allowance"], 1);
    assert_eq!(["001", "005"].map(|barcode| order_of(&show, barcode).buyer.email), ["ada@example.com", ""]);
    show.close().await;
}

#[tokio::test]
async fn imported_recipient_gets_twenty_emails_a_day_and_the_rest_later() {
    let (show, catcher) = start_with_mail().await;
    let rows: Vec<String> = (1..=22).map(|number| format!("{number},paid,Floor,ada@example.com")).collect();
    upload(&show, "", &format!("order,status,area,email\n{}", rows.join("\n"))).await;
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let path = format!("/v1/performances/{}/cancellation", show.performance);
    let canceled = show.post(&path, &[("authorization", bearer.as_str())], &json!({"reason": "Storm"})).await;
    assert!(canceled.status.is_success(), "{canceled:?}");
    let is_settled = || {
        let snapshot = show.house.app.replica.snapshot().unwrap();
        let queued = snapshot.messages().orders(&"ada@example.com".parse().unwrap(), 100).unwrap();
        let mut postponed = Vec::new();
        snapshot
            .messages()
            .for_each_pending_email(&mut |email| postponed.push(email.failures() > 0))
            .unwrap();
        queued.len() == rows.len() && postponed == [true; 2]
    };
    let settled = async {
        while !is_settled() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    with_timeout("only two postponed e-mails remain", settled).await;
    assert_eq!(catcher.messages().iter().filter(|message| message.to == ["ada@example.com"]).count(), 20);
    show.close().await;
}

#[tokio::test]
async fn chosen_performance_does_not_take_the_rows_of_another() {
    let show = SalesFixture::open().await;
    let other = show.other_performance;
    let chosen = show.performance;
    let file = format!("order,price,status,seat,performance\n1,9,paid,A1,{other}\n2,9,paid,A2,{chosen}\n");
    assert_eq!(error_positions(&upload(&show, "dry_run=true", &file).await), json!([[2, "performance"]]));
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_import_covers_venues_in_several_groups() {
    let trio = ThreeNodeCluster::unreplicated().await;
    let first = trio.put_on_sale_in(2, 1).await.performance;
    let second = trio.put_on_sale_in(3, 1).await.performance;
    let app = trio.town.app(1);
    let roles = Roles::default().with(Role::Organizer);
    let (token, _claims) = app.tokens.issue(ORGANIZER, SessionId::random(app.now_ms()), roles, app.now_ms());
    let post = |path: &str, file: String| {
        let request = build_request("POST", path).header("authorization", format!("Bearer {token}"));
        test_node::send(trio.town.address(1), request.body(Full::from(file)).unwrap())
    };
    for id in [first, second] {
        let performance = app.selling.performance(id).unwrap();
        trio.town
            .wait_until("the seat map is known", 1, |app| app.selling.seat_map(&performance).is_ok())
            .await;
    }
    let file =
        format!("order,row,seat,price,status,performance\n7,1,1,9,paid,{first}\n7,1,1,9,paid,{second}\n");
    let import = post("/v1/order-imports", file).await.json();
    assert_eq!(import["tickets"]["imported"], 2, "{import}");
    let path = format!("/v1/order-imports/{}/undo", import["id"].as_str().unwrap());
    let undone = post(&path, String::new()).await.json();
    assert_eq!((&undone["status"], &undone["tickets"]), (&json!("undone"), &json!(2)));
    trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn erasing_a_guest_reports_an_offline_venue_and_a_repeat_completes_it() {
    let mut trio = ThreeNodeCluster::with_box_office(Some(3)).await;
    let online = trio.put_on_sale_in(1, 1).await;
    let offline = trio.put_on_sale_in(3, 1).await;
    let app = trio.town.app(1);
    let roles = Roles::default().with(Role::Organizer);
    let (token, _claims) = app.tokens.issue(ORGANIZER, SessionId::random(app.now_ms()), roles, app.now_ms());
    for id in [online.performance, offline.performance] {
        let performance = app.selling.performance(id).unwrap();
        trio.town
            .wait_until("the seat map is known", 1, |app| app.selling.seat_map(&performance).is_ok())
            .await;
        let file =
            format!("order,row,seat,price,status,email,performance\n7,1,1,9,paid,ada@example.com,{id}\n");
        let request =
            build_request("POST", "/v1/order-imports").header("authorization", format!("Bearer {token}"));
        let import =
            test_node::send(trio.town.address(1), request.body(Full::from(file)).unwrap()).await.json();
        assert_eq!(import["tickets"]["imported"], 1, "{import}");
    }

    trio.town.stop(3).await;
    let guest = json!({"email": "ada@example.com"});
    let result = trio.send(1, "POST", "/v1/guest-erasures", &guest).await.json();
    assert_eq!(result["unavailable_venues"], json!([offline.venue]), "{result}");
    assert_eq!(result["has_more"], true, "{result}");
    assert_eq!((&result["orders"][0]["status"], &result["orders"][1]), (&json!("erased"), &Value::Null));

    trio.town.start(3).await;
    trio.town.wait_for_leader(3, 3).await;
    let completed = async {
        while trio.send(1, "POST", "/v1/guest-erasures", &guest).await.json()["has_more"] != false {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    with_timeout("the erasure is complete", completed).await;
    assert!(trio.town.app(3).selling.search_orders("ada@example.com", None).await.orders.is_empty());
    trio.close().await;
}
