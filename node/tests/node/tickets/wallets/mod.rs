//! Wallet passes: who can get one, and how it changes after a reschedule, cancellation or transfer.

mod branding;
mod ending;
pub(crate) mod providers;
mod series;

use std::net::SocketAddr;

use marquee_config::Settings;
use marquee_http::App;
use marquee_http::credentials::guest_tokens;
use marquee_ledger::PerformanceId;
use marquee_ledger::command::Secret;
use marquee_state::accounts::Role;
use marquee_state::wallets::{Command, DEVICES_MAX, Registration};
use providers::{MockProviders, PASS_TYPE, UNREGISTERED_TOKEN, run_shell};
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{HoldTerms, ORGANIZER, SalesFixture};
use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::{self, TestResponse, build_request, send};
use crate::fixtures::three_nodes::ThreeNodeCluster;
use crate::imports::orders::{order_of, upload};
use crate::messaging::holder_notifications::postpone_performance;
use crate::web::pages::{Browser, body_text};

fn expect_str(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is not a string"))
}

fn pass_barcode(pass: &Value) -> &Value {
    &pass["barcodes"][0]["message"]
}

fn pass_status(pass: &Value) -> &str {
    assert_eq!(pass["voided"], !pass.to_string().contains("MQ1."), "{pass}");
    expect_str(&pass["eventTicket"]["headerFields"][0]["value"])
}

/// A mock phone that knows only the node's socket address and the contents of a pass. The string is both its
/// device id and its push token.
struct MockPhone<'p>(&'p str, SocketAddr);

impl MockPhone<'_> {
    async fn send(&self, pass: &Value, method: &str, path: &str, body: &str) -> TestResponse {
        let root = expect_str(&pass["webServiceURL"]).strip_prefix("https://tickets.example").unwrap();
        let token = format!("ApplePass {}", expect_str(&pass["authenticationToken"]));
        let request = build_request(method, &format!("{root}/v1/{path}")).header("authorization", token);
        send(self.1, test_node::with_json_body(request, body)).await
    }

    async fn send_registration(&self, method: &str, pass: &Value) -> u16 {
        let path =
            format!("devices/{}/registrations/{PASS_TYPE}/{}", self.0, expect_str(&pass["serialNumber"]));
        self.send(pass, method, &path, &json!({"pushToken": self.0}).to_string()).await.status.as_u16()
    }

    async fn list_updated_passes(&self, pass: &Value, since: &str) -> TestResponse {
        self.send(
            pass,
            "GET",
            &format!("devices/{}/registrations/{PASS_TYPE}?passesUpdatedSince={since}", self.0),
            "",
        )
        .await
    }

    async fn fetch_pass(&self, pass: &Value) -> TestResponse {
        self.send(pass, "GET", &format!("passes/{PASS_TYPE}/{}", expect_str(&pass["serialNumber"])), "").await
    }
}

/// Waits until all registrations for a performance satisfy `is_so`, and returns them.
async fn wait_for_registrations(
    app: &App,
    of: PerformanceId,
    is_so: impl Fn(&Registration) -> bool,
) -> Vec<Registration> {
    let mut applied = app.replica.group().watch_applied_index();
    loop {
        let all =
            app.replica.snapshot().unwrap().wallets().performance_registrations(of, None, 1_000).unwrap();
        if all.iter().all(&is_so) {
            return all;
        }
        with_timeout("a change of registrations", applied.changed()).await.unwrap();
    }
}

/// Two tickets bought by Ada, a guest.
struct WalletFixture {
    show: SalesFixture,
    order: Value,
}

impl WalletFixture {
    async fn open_with(settings: Settings) -> Self {
        let show = SalesFixture::open_with(HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, settings).await;
        let order = show.book(&show.hold(&[0, 1]).await, "card_ok").await.json();
        Self { show, order }
    }

    fn buyer_headers(&self) -> [(&str, &str); 1] {
        [("x-order-token", expect_str(&self.order["token"]))]
    }

    fn ticket_path(&self, below: &str) -> String {
        format!("/v1/tickets/{}{below}", expect_str(&self.order["tickets"][0]["id"]))
    }

    /// Requests the Apple and the Google pass for the first ticket.
    async fn request_passes(&self, by: &[(&str, &str)]) -> [TestResponse; 2] {
        let google = self.show.post(&self.ticket_path("/google-wallet"), by, &Value::Null).await;
        [self.show.get(&self.ticket_path("/ticket.pkpass"), by).await, google]
    }

    /// Returns the Apple pass and the id of the Google pass.
    async fn fetch_passes(&self, providers: &MockProviders, by: &[(&str, &str)]) -> (Value, String) {
        let [apple, google] = self.request_passes(by).await;
        (providers.verify_pass(&apple), providers.saved_object_id(expect_str(&google.json()["url"])))
    }

    async fn assert_passes_refused(&self, by: &[(&str, &str)], problem: &str) {
        for answer in self.request_passes(by).await {
            answer.assert_problem(404, problem);
        }
    }

    async fn wait_until_settled(&self) -> Vec<Registration> {
        wait_for_registrations(&self.show.house.app, self.show.performance, |known| known.is_settled).await
    }

    fn booking_link(&self) -> String {
        format!("/bookings/{}?key={}", expect_str(&self.order["id"]), self.buyer_headers()[0].1)
    }

    /// Opens the page behind `link` and returns the response to each wallet button.
    async fn click_wallet_buttons(&self, link: &str) -> Vec<TestResponse> {
        let mut browser = Browser::new(&self.show.house);
        let through = browser.get(link).await;
        let page = browser.follow(&through).await;
        assert!(body_text(&page).contains("data-testid=\"qr\""));
        let mut answers = Vec::new();
        for address in body_text(&page).split('"').filter(|part| part.contains("/wallets/")) {
            answers.push(browser.get(address).await);
        }
        answers
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pass_keeps_a_locale_with_a_region() {
    let providers = MockProviders::start("1h").await;
    let sale = WalletFixture::open_with(providers.settings()).await;
    let (pass, _object) =
        sale.fetch_passes(&providers, &[sale.buyer_headers()[0], ("accept-language", "pt")]).await;
    assert!(expect_str(&pass["serialNumber"]).ends_with("-pt-BR"), "{pass}");
    let updated = providers.verify_pass(&MockPhone("a1", sale.show.house.address).fetch_pass(&pass).await);
    assert_eq!(updated["eventTicket"]["secondaryFields"][0]["label"], "Início");
    sale.show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn passes_follow_reschedules_through_an_outage_until_cancellation() {
    // The periodic recheck never runs in this test, so only catalog changes trigger updates.
    let providers = MockProviders::start("1h").await;
    let sale = WalletFixture::open_with(providers.settings()).await;
    let show = &sale.show;
    let phone = MockPhone("a1", sale.show.house.address);
    let (pass, object) =
        sale.fetch_passes(&providers, &[sale.buyer_headers()[0], ("accept-language", "de")]).await;
    assert!(pass["passTypeIdentifier"] == PASS_TYPE && pass["teamIdentifier"] == "TEAM123456", "{pass}");
    assert_eq!(expect_str(pass_barcode(&pass)), sale.order["tickets"][0]["code"]);
    assert_eq!(providers.google_resource(&object)["barcode"]["value"], *pass_barcode(&pass));
    assert_eq!(
        [phone.send_registration("POST", &pass).await, phone.send_registration("POST", &pass).await],
        [201, 200]
    );
    assert_eq!(MockPhone(UNREGISTERED_TOKEN, phone.1).send_registration("POST", &pass).await, 201);

    // A rate-limited call is retried, and an unchanged class is not patched.
    providers.state.send_modify(|state| state.rate_limited_calls = 1);
    let (_pass, again) =
        sale.fetch_passes(&providers, &[sale.buyer_headers()[0], ("accept-language", "de")]).await;
    assert_eq!(again, object);
    assert_eq!(providers.state.borrow().class_patches, 0);

    // The fourth reschedule exceeds Google's limit of three notifications.
    for moves in 1..=4 {
        let seen = phone.list_updated_passes(&pass, "").await.json();
        providers.state.send_modify(|state| (state.is_out, state.pushes) = (moves == 2, Vec::new()));
        postpone_performance(show).await;
        if moves == 2 {
            providers.wait_until("both providers were tried", |state| state.missed.len() >= 2).await;
            sale.request_passes(&sale.buyer_headers()).await[1].assert_problem(502, "wallet-failed");
            providers.state.send_modify(|state| state.is_out = false);
        }
        let ticket = show.get(&sale.ticket_path(""), &sale.buyer_headers()).await.json();
        assert_ne!(ticket["code"], *pass_barcode(&pass));
        providers
            .wait_until("the new code", |state| {
                state.resources[&object]["barcode"]["value"] == ticket["code"]
            })
            .await;
        assert_eq!(sale.wait_until_settled().await.len(), 2, "the unregistered phone is removed");
        assert!(providers.state.borrow().pushes.contains(&phone.0.to_owned()));
        let changed = phone.list_updated_passes(&pass, expect_str(&seen["lastUpdated"])).await.json();
        assert_eq!(changed["serialNumbers"], json!([pass["serialNumber"]]));
        assert_eq!(phone.list_updated_passes(&pass, expect_str(&changed["lastUpdated"])).await.status, 204);
        let moved = providers.verify_pass(&phone.fetch_pass(&pass).await);
        assert_eq!(*pass_barcode(&moved), ticket["code"]);
        let class = providers.google_resource(&format!("33.{}", show.performance));
        let second = |at: &Value| expect_str(at).parse::<jiff::Timestamp>().unwrap().as_second();
        let starts = [&moved["eventTicket"]["secondaryFields"][0]["value"], &class["dateTime"]["start"]];
        assert_eq!(starts.map(second), [second(&ticket["starts_at"]); 2]);
        assert_eq!(providers.state.borrow().announcements, moves.min(3));
    }

    providers.state.send_modify(|state| state.pushes.clear());
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    show.post(
        &show.performance_path("cancellation"),
        &[("authorization", &organizer)],
        &json!({"reason": "Storm"}),
    )
    .await;
    providers
        .wait_until("the cancellation", |state| {
            state.resources[&object]["state"] == "INACTIVE" && state.pushes == ["a1"]
        })
        .await;
    assert_eq!(pass_status(&providers.verify_pass(&phone.fetch_pass(&pass).await)), "Abgesagt");
    assert_eq!(providers.state.borrow().tokens, 1);
    sale.show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pass_never_shows_the_code_of_the_next_holder() {
    let providers = MockProviders::start("1s").await;
    let sale = WalletFixture::open_with(providers.settings()).await;
    let show = &sale.show;
    let ada = sale.buyer_headers();
    let phone = MockPhone("a1", sale.show.house.address);
    sale.assert_passes_refused(&[], "unknown-ticket").await;
    let buttons = sale.click_wallet_buttons(&sale.booking_link()).await;
    assert_eq!(
        expect_str(pass_barcode(&providers.verify_pass(&buttons[2]))),
        sale.order["tickets"][1]["code"]
    );
    let hers = providers.verify_pass(&buttons[0]);
    let her_object = providers.saved_object_id(buttons[1].header("location"));

    let mut person = json!({"email": "gus@example.com", "name": "Gus"});
    person["token"] =
        show.post(&sale.ticket_path("/transfer"), &ada, &person).await.json()["offer"]["token"].take();
    assert_eq!(pass_status(&providers.verify_pass(&phone.fetch_pass(&hers).await)), "No longer valid");
    sale.assert_passes_refused(&ada, "unknown-ticket").await;
    sale.assert_passes_refused(&[("x-ticket-token", expect_str(&person["token"]))], "unknown-ticket").await;
    let accepted = show.post(&sale.ticket_path("/acceptance"), &[], &person).await.json();
    let buttons = sale
        .click_wallet_buttons(&format!(
            "/tickets/{}?key={}",
            expect_str(&accepted["id"]),
            expect_str(&accepted["token"])
        ))
        .await;
    let his = providers.verify_pass(&buttons[0]);
    let his_object = providers.saved_object_id(buttons[1].header("location"));
    assert_eq!(
        expect_str(pass_barcode(&providers.verify_pass(&phone.fetch_pass(&his).await))),
        accepted["code"]
    );

    sale.assert_passes_refused(&ada, "unknown-ticket").await;
    sale.assert_passes_refused(
        &[("authorization", &show.bearer(ORGANIZER, &[Role::Organizer]))],
        "unknown-ticket",
    )
    .await;
    assert_eq!(sale.click_wallet_buttons(&sale.booking_link()).await.len(), 2);
    assert_eq!(pass_status(&providers.verify_pass(&phone.fetch_pass(&hers).await)), "No longer valid");
    let mut mixed = hers.clone();
    mixed["serialNumber"] = his["serialNumber"].clone();
    phone.fetch_pass(&mixed).await.assert_problem(401, "token-invalid");
    assert_eq!(
        [phone.send_registration("POST", &mixed).await, phone.send_registration("DELETE", &mixed).await],
        [401; 2]
    );
    providers
        .wait_until("her pass is void", |state| state.resources[&her_object]["state"] == "INACTIVE")
        .await;
    assert!(!providers.google_resource(&her_object).to_string().contains("MQ1."));
    assert_eq!(providers.google_resource(&his_object)["barcode"]["value"], accepted["code"]);

    let cancellation = format!("/v1/bookings/{}/cancellation", expect_str(&sale.order["id"]));
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let named = json!({"tickets": [accepted["id"]]});
    assert_eq!(show.post(&cancellation, &[("authorization", &organizer)], &named).await.status, 200);
    assert_eq!(pass_status(&providers.verify_pass(&phone.fetch_pass(&his).await)), "Canceled");
    providers.wait_until("his pass is void", |state| state.resources[&his_object]["barcode"].is_null()).await;
    sale.show.close().await;
}

#[tokio::test]
async fn an_old_barcode_gets_no_pass_and_transfers_no_ticket() {
    let providers = MockProviders::start("1s").await;
    let show =
        SalesFixture::open_with(HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, providers.settings()).await;
    // A barcode with the form of a token gets past the parser.
    let barcode = guest_tokens::encode(Secret(u128::MAX / 7));
    upload(
        &show,
        "",
        &format!("order,seat,price,status,email,barcode\n7,A1,45,paid,ada@example.com,{barcode}\n"),
    )
    .await;
    let imported = order_of(&show, &barcode);
    let order = json!({"token": guest_tokens::encode(imported.secret), "tickets": [{"id": imported.id.ticket(0).to_string()}]});
    let sale = WalletFixture { show, order };
    let transfer = sale.ticket_path("/transfer");
    let mut person = json!({"email": "gus@example.com", "name": "Gus"});
    for header in ["x-order-token", "x-ticket-token"] {
        let guess = [(header, barcode.as_str())];
        sale.assert_passes_refused(&guess, "unknown-ticket").await;
        assert_eq!(sale.show.post(&transfer, &guess, &person).await.status, 404);
    }
    sale.fetch_passes(&providers, &sale.buyer_headers()).await;
    assert!(sale.show.post(&transfer, &sale.buyer_headers(), &person).await.status.is_success());
    person["token"] = json!(barcode);
    assert!(sale.show.post(&sale.ticket_path("/acceptance"), &[], &person).await.status.is_client_error());
    sale.show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pass_is_suspended_while_a_door_note_blocks_its_ticket() {
    let providers = MockProviders::start("1h").await;
    let sale = WalletFixture::open_with(providers.settings()).await;
    let show = &sale.show;
    let phone = MockPhone("a1", sale.show.house.address);
    let (pass, _object) = sale.fetch_passes(&providers, &sale.buyer_headers()).await;
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let path = format!("/v1/bookings/{}/note", expect_str(&sale.order["id"]));
    for (is_blocked, status) in [(true, "Suspended"), (false, "Valid")] {
        let note = json!({"note": "Internal note", "is_blocked": is_blocked});
        assert_eq!(
            show.send("PUT", &path, &[("authorization", organizer.as_str())], &note).await.status,
            204
        );
        let current = providers.verify_pass(&phone.fetch_pass(&pass).await);
        assert_eq!(pass_status(&current), status);
        assert_eq!(pass_barcode(&current), pass_barcode(&pass));
    }
    sale.show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn registrations_are_validated_limited_and_settled_per_revision() {
    let providers = MockProviders::start("1s").await;
    let sale = WalletFixture::open_with(providers.settings()).await;
    let (pass, _object) = sale.fetch_passes(&providers, &sale.buyer_headers()).await;
    let at = sale.show.house.address;
    let replica = &sale.show.house.app.replica;
    for name in ["no-hex", "a%00", &"a".repeat(201)] {
        assert_eq!(MockPhone(name, at).send_registration("POST", &pass).await, 422, "{name}");
    }
    for nth in 0..DEVICES_MAX {
        assert_eq!(MockPhone(&format!("a{nth}"), at).send_registration("POST", &pass).await, 201);
    }
    let first = MockPhone("a0", at);
    let further = MockPhone("a", at);
    assert_eq!(further.send_registration("POST", &pass).await, 422);
    assert_eq!(further.list_updated_passes(&pass, "").await.status, 204);
    assert_eq!(first.list_updated_passes(&pass, "99999999").await.status, 200);
    assert_eq!(first.send_registration("DELETE", &pass).await, 200);
    assert_eq!(first.list_updated_passes(&pass, "").await.status, 204);
    assert_eq!(further.send_registration("POST", &pass).await, 201);
    first
        .send(&pass, "GET", "devices/a/registrations/pass.other", "")
        .await
        .assert_problem(404, "wallet-not-offered");
    assert_eq!(first.send(&pass, "POST", "log", r#"{"logs": ["Hm"]}"#).await.status, 200);

    let key = sale.wait_until_settled().await.remove(0).key;
    providers.state.send_modify(|state| state.is_out = true);
    for command in [Command::Revise(vec![(key.clone(), 2)]), Command::Settle(vec![(key, 1)])] {
        replica.submit(None, command).await.unwrap().unwrap();
    }
    assert!(
        !wait_for_registrations(&sale.show.house.app, sale.show.performance, |_any| true).await[0].is_settled
    );
    providers.state.send_modify(|state| (state.is_out, state.pushes) = (false, Vec::new()));
    sale.wait_until_settled().await;
    assert!(providers.state.borrow().pushes.is_empty(), "unchanged passes trigger no push");
    sale.show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_leader_sends_pending_pass_updates_after_a_venue_move() {
    let providers = MockProviders::start("2s").await;
    let mut trio = ThreeNodeCluster::open().await;
    for node in 1..=3 {
        trio.town.stop(node).await;
        trio.town.settings_mut(node).cluster.wallets = providers.settings().cluster.wallets;
        trio.town.start(node).await;
        trio.town.wait_for_leader(node, node).await;
    }
    let on_sale = trio.put_on_sale(1).await;
    let performance = format!("/v1/performances/{}", on_sale.performance);
    let hold = trio
        .send(3, "POST", &format!("{performance}/holds"), &json!({"seats": [on_sale.seats[0]]}))
        .await
        .json();
    let wish = json!({"hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"}});
    let order = trio.send(3, "POST", "/v1/bookings", &wish).await.json();
    let ticket = format!("/v1/tickets/{}", expect_str(&order["tickets"][0]["id"]));
    let pass =
        providers.verify_pass(&trio.send(3, "GET", &format!("{ticket}/ticket.pkpass"), &Value::Null).await);
    let phone = MockPhone("a1", trio.addresses()[2]);
    assert_eq!(phone.send_registration("POST", &pass).await, 201);
    trio.move_venue(&on_sale, 2).await;
    let link = trio.send(3, "POST", &format!("{ticket}/google-wallet"), &Value::Null).await.json();
    let object = providers.saved_object_id(expect_str(&link["url"]));
    assert_eq!(
        wait_for_registrations(trio.town.app(1), on_sale.performance, |known| known.is_settled).await.len(),
        2
    );

    providers.state.send_modify(|state| (state.is_out, state.pushes) = (true, Vec::new()));
    let later = expect_str(&pass["relevantDate"]).parse::<jiff::Timestamp>().unwrap()
        + jiff::SignedDuration::from_hours(48);
    let moved =
        trio.send(3, "POST", &format!("{performance}/reschedule"), &json!({"starts_at": later})).await;
    assert_eq!(moved.status, 200, "{moved:?}");
    let next = trio.send(3, "GET", &ticket, &Value::Null).await.json()["code"].take();
    providers.wait_until("both providers were tried", |state| state.missed.len() >= 2).await;
    trio.town.stop(1).await;
    providers.state.send_modify(|state| state.is_out = false);
    providers
        .wait_until("both providers were updated", |state| {
            state.resources[&object]["barcode"]["value"] == next && !state.pushes.is_empty()
        })
        .await;
    assert_eq!(*pass_barcode(&providers.verify_pass(&phone.fetch_pass(&pass).await)), next);
    trio.close().await;
}

#[tokio::test]
async fn wallets_are_not_offered_without_settings_or_with_an_expired_certificate() {
    let providers = MockProviders::start("1h").await;
    let renew = "openssl x509 -x509toreq -copy_extensions copy -in pass.pem -key pass.key \
                 | openssl x509 -req -copy_extensions copy -CA between.pem -CAkey between.key -days 0 -out ended.pem";
    run_shell(providers.folder.path(), &format!("{renew}; cat ended.pem between.pem > chain.pem"));
    let mut ended = providers.settings();
    ended.cluster.wallets.google = None;
    for settings in [Settings::default(), ended] {
        let sale = WalletFixture::open_with(settings).await;
        sale.assert_passes_refused(&sale.buyer_headers(), "wallet-not-offered").await;
        assert!(sale.click_wallet_buttons(&sale.booking_link()).await.is_empty());
        sale.show.close().await;
    }
}

#[tokio::test]
async fn invalid_wallet_settings_are_explained() {
    let providers = MockProviders::start("1h").await;
    for (right, wrong, expected) in [
        ("'1h'", "'0s'", "from 1s"),
        ("https://tickets", "http://tickets", "phones reject"),
        ("https://127", "http://127", "push_url"),
        ("http://127.0.0.1", "http://wallet.example", "on this machine"),
        ("'33'", "'BCR2'", "numeric issuer id"),
        ("chain.pem", "absent.pem", "absent.pem"),
        ("chain.pem", "pass.key", "certificates in PEM"),
        ("chain.pem", "root.pem", "Pass Type ID"),
        ("chain.pem", "pass.pem", "intermediate"),
        ("pass.key", "root.key", "RSA key"),
        ("pass.key", "google.key", "another certificate"),
        ("root.pem", "root.key", "push_authority"),
        ("google.json", "google.key", "JSON key"),
    ] {
        let state = match Settings::parse(&providers.toml.replace(right, wrong), "x") {
            Ok(settings) => {
                marquee_wallets::Providers::new(&settings.cluster.wallets).err().unwrap().to_string()
            }
            Err(mistake) => mistake.to_string(),
        };
        assert!(state.contains(expected), "{wrong}: {state}");
    }
}
