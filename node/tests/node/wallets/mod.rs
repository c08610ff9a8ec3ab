//! Wallet passes: who can get one, and how it changes after a reschedule, cancellation or transfer.

mod providers;

use std::net::SocketAddr;

use marquee_config::Settings;
use marquee_ledger::PerformanceId;
use marquee_node::accounts::Role;
use marquee_node::http::App;
use marquee_state::wallets::{Command, DEVICES_MAX, Registration, Wallets};
use providers::{DEAD, PASS_TYPE, Providers, shell};
use serde_json::{Value, json};

use crate::holders::move_start;
use crate::house::{self, Answer, ask, send};
use crate::pages::{Browser, text};
use crate::show::{ORGANIZER, Show, Terms};
use crate::town::guarded;
use crate::trio::Trio;

fn word(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is not a string"))
}

fn code(pass: &Value) -> &Value {
    &pass["barcodes"][0]["message"]
}

fn status(pass: &Value) -> &str {
    assert_eq!(pass["voided"], !pass.to_string().contains("MQ1."), "{pass}");
    word(&pass["eventTicket"]["headerFields"][0]["value"])
}

/// A mock phone that knows only the node's socket address and the contents of a pass. The string is both its
/// device id and its push token.
struct Phone<'p>(&'p str, SocketAddr);

impl Phone<'_> {
    async fn ask(&self, pass: &Value, method: &str, path: &str, body: &str) -> Answer {
        let root = word(&pass["webServiceURL"]).strip_prefix("https://tickets.example").unwrap();
        let token = format!("ApplePass {}", word(&pass["authenticationToken"]));
        let request = ask(method, &format!("{root}/v1/{path}")).header("authorization", token);
        send(self.1, house::json(request, body)).await
    }

    async fn registration(&self, method: &str, pass: &Value) -> u16 {
        let path = format!("devices/{}/registrations/{PASS_TYPE}/{}", self.0, word(&pass["serialNumber"]));
        self.ask(pass, method, &path, &json!({"pushToken": self.0}).to_string()).await.status.as_u16()
    }

    async fn changes(&self, pass: &Value, since: &str) -> Answer {
        self.ask(
            pass,
            "GET",
            &format!("devices/{}/registrations/{PASS_TYPE}?passesUpdatedSince={since}", self.0),
            "",
        )
        .await
    }

    async fn fetch(&self, pass: &Value) -> Answer {
        self.ask(pass, "GET", &format!("passes/{PASS_TYPE}/{}", word(&pass["serialNumber"])), "").await
    }
}

/// Waits until all registrations for a performance satisfy `is_so`, and returns them.
async fn registered(
    app: &App,
    of: PerformanceId,
    is_so: impl Fn(&Registration) -> bool,
) -> Vec<Registration> {
    let mut applied = app.replica.group().applied();
    loop {
        let all = app.replica.snapshot().unwrap().wallets().of_performance(of, None, 1_000).unwrap();
        if all.iter().all(&is_so) {
            return all;
        }
        guarded("a change of registrations", applied.changed()).await.unwrap();
    }
}

/// Two tickets bought by Ada, a guest.
struct Sale {
    show: Show,
    order: Value,
}

impl Sale {
    async fn with(settings: Settings) -> Self {
        let show = Show::with(Terms { hold_ms: 600_000, ticket_limit: 0 }, settings).await;
        let order = show.book(&show.hold(&[0, 1]).await, "card_ok").await.json();
        Self { show, order }
    }

    fn ada(&self) -> [(&str, &str); 1] {
        [("x-order-token", word(&self.order["token"]))]
    }

    fn path(&self, below: &str) -> String {
        format!("/v1/tickets/{}{below}", word(&self.order["tickets"][0]["id"]))
    }

    /// Requests the Apple and the Google pass for the first ticket.
    async fn ask(&self, by: &[(&str, &str)]) -> [Answer; 2] {
        let google = self.show.post(&self.path("/google-wallet"), by, &Value::Null).await;
        [self.show.get(&self.path("/ticket.pkpass"), by).await, google]
    }

    /// Returns the Apple pass and the id of the Google pass.
    async fn passes(&self, providers: &Providers, by: &[(&str, &str)]) -> (Value, String) {
        let [apple, google] = self.ask(by).await;
        (providers.open(&apple), providers.saved_by(word(&google.json()["url"])))
    }

    async fn refuses(&self, by: &[(&str, &str)], problem: &str) {
        for answer in self.ask(by).await {
            answer.problem(404, problem);
        }
    }

    async fn settled(&self) -> Vec<Registration> {
        registered(&self.show.house.app, self.show.performance, |known| known.is_settled).await
    }

    fn booking_link(&self) -> String {
        format!("/bookings/{}?key={}", word(&self.order["id"]), self.ada()[0].1)
    }

    /// Opens the page behind `link` and returns the response to each wallet button.
    async fn buttons(&self, link: &str) -> Vec<Answer> {
        let mut browser = Browser::new(&self.show.house);
        let through = browser.get(link).await;
        let page = browser.follow(&through).await;
        assert!(text(&page).contains("data-testid=\"qr\""));
        let mut answers = Vec::new();
        for address in text(&page).split('"').filter(|part| part.contains("/wallets/")) {
            answers.push(browser.get(address).await);
        }
        answers
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn passes_follow_reschedules_through_an_outage_until_cancellation() {
    // The periodic recheck never runs in this test, so only catalog changes trigger updates.
    let providers = Providers::start("1h").await;
    let sale = Sale::with(providers.settings()).await;
    let (show, phone) = (&sale.show, Phone("a1", sale.show.house.address));
    let (pass, object) = sale.passes(&providers, &[sale.ada()[0], ("accept-language", "de")]).await;
    assert!(pass["passTypeIdentifier"] == PASS_TYPE && pass["teamIdentifier"] == "TEAM123456", "{pass}");
    assert_eq!(word(code(&pass)), sale.order["tickets"][0]["code"]);
    assert_eq!(providers.resource(&object)["barcode"]["value"], *code(&pass));
    assert_eq!(
        [phone.registration("POST", &pass).await, phone.registration("POST", &pass).await],
        [201, 200]
    );
    assert_eq!(Phone(DEAD, phone.1).registration("POST", &pass).await, 201);

    // The fourth reschedule exceeds Google's limit of three notifications.
    for moves in 1..=4 {
        let seen = phone.changes(&pass, "").await.json();
        providers.told.send_modify(|told| (told.is_out, told.pushes) = (moves == 2, Vec::new()));
        move_start(show).await;
        if moves == 2 {
            providers.until("both providers were tried", |told| told.missed.len() >= 2).await;
            sale.ask(&sale.ada()).await[1].problem(502, "wallet-failed");
            providers.told.send_modify(|told| told.is_out = false);
        }
        let ticket = show.get(&sale.path(""), &sale.ada()).await.json();
        assert_ne!(ticket["code"], *code(&pass));
        providers
            .until("the new code", |told| told.resources[&object]["barcode"]["value"] == ticket["code"])
            .await;
        assert_eq!(sale.settled().await.len(), 2, "the unregistered phone is removed");
        assert!(providers.told.borrow().pushes.contains(&phone.0.to_owned()));
        let changed = phone.changes(&pass, word(&seen["lastUpdated"])).await.json();
        assert_eq!(changed["serialNumbers"], json!([pass["serialNumber"]]));
        assert_eq!(phone.changes(&pass, word(&changed["lastUpdated"])).await.status, 204);
        let moved = providers.open(&phone.fetch(&pass).await);
        assert_eq!(*code(&moved), ticket["code"]);
        let class = providers.resource(&format!("33.{}", show.performance));
        let second = |at: &Value| word(at).parse::<jiff::Timestamp>().unwrap().as_second();
        let starts = [&moved["eventTicket"]["secondaryFields"][0]["value"], &class["dateTime"]["start"]];
        assert_eq!(starts.map(second), [second(&ticket["starts_at"]); 2]);
        assert_eq!(providers.told.borrow().announcements, moves.min(3));
    }

    providers.told.send_modify(|told| told.pushes.clear());
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    show.post(&show.path("cancellation"), &[("authorization", &organizer)], &json!({"reason": "Storm"}))
        .await;
    providers
        .until("the cancellation", |told| {
            told.resources[&object]["state"] == "INACTIVE" && told.pushes == ["a1"]
        })
        .await;
    assert_eq!(status(&providers.open(&phone.fetch(&pass).await)), "Abgesagt");
    assert_eq!(providers.told.borrow().tokens, 1);
    sale.show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pass_never_shows_the_code_of_the_next_holder() {
    let providers = Providers::start("1s").await;
    let sale = Sale::with(providers.settings()).await;
    let (show, ada, phone) = (&sale.show, sale.ada(), Phone("a1", sale.show.house.address));
    sale.refuses(&[], "unknown-ticket").await;
    let buttons = sale.buttons(&sale.booking_link()).await;
    assert_eq!(word(code(&providers.open(&buttons[2]))), sale.order["tickets"][1]["code"]);
    let (hers, her_object) = (providers.open(&buttons[0]), providers.saved_by(buttons[1].header("location")));

    let mut person = json!({"email": "gus@example.com", "name": "Gus"});
    person["token"] = show.post(&sale.path("/transfer"), &ada, &person).await.json()["offer"]["token"].take();
    assert_eq!(status(&providers.open(&phone.fetch(&hers).await)), "No longer valid");
    sale.refuses(&ada, "unknown-ticket").await;
    sale.refuses(&[("x-ticket-token", word(&person["token"]))], "unknown-ticket").await;
    let accepted = show.post(&sale.path("/acceptance"), &[], &person).await.json();
    let buttons =
        sale.buttons(&format!("/tickets/{}?key={}", word(&accepted["id"]), word(&accepted["token"]))).await;
    let (his, his_object) = (providers.open(&buttons[0]), providers.saved_by(buttons[1].header("location")));
    assert_eq!(word(code(&providers.open(&phone.fetch(&his).await))), accepted["code"]);

    sale.refuses(&ada, "unknown-ticket").await;
    sale.refuses(&[("authorization", &show.bearer(ORGANIZER, &[Role::Organizer]))], "unknown-ticket").await;
    assert_eq!(sale.buttons(&sale.booking_link()).await.len(), 2);
    assert_eq!(status(&providers.open(&phone.fetch(&hers).await)), "No longer valid");
    let mut mixed = hers.clone();
    mixed["serialNumber"] = his["serialNumber"].clone();
    phone.fetch(&mixed).await.problem(401, "token-invalid");
    assert_eq!(
        [phone.registration("POST", &mixed).await, phone.registration("DELETE", &mixed).await],
        [401; 2]
    );
    providers.until("her pass is void", |told| told.resources[&her_object]["state"] == "INACTIVE").await;
    assert!(!providers.resource(&her_object).to_string().contains("MQ1."));
    assert_eq!(providers.resource(&his_object)["barcode"]["value"], accepted["code"]);

    let cancellation = format!("/v1/bookings/{}/cancellation", word(&sale.order["id"]));
    assert_eq!(show.post(&cancellation, &ada, &json!({"tickets": [accepted["id"]]})).await.status, 200);
    assert_eq!(status(&providers.open(&phone.fetch(&his).await)), "Cancelled");
    providers.until("his pass is void", |told| told.resources[&his_object]["barcode"].is_null()).await;
    sale.show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn registrations_are_validated_limited_and_settled_per_revision() {
    let providers = Providers::start("1s").await;
    let sale = Sale::with(providers.settings()).await;
    let (pass, _object) = sale.passes(&providers, &sale.ada()).await;
    let (at, replica) = (sale.show.house.address, &sale.show.house.app.replica);
    for name in ["no-hex", "a%00", &"a".repeat(201)] {
        assert_eq!(Phone(name, at).registration("POST", &pass).await, 422, "{name}");
    }
    for nth in 0..DEVICES_MAX {
        assert_eq!(Phone(&format!("a{nth}"), at).registration("POST", &pass).await, 201);
    }
    let (first, further) = (Phone("a0", at), Phone("a", at));
    assert_eq!(further.registration("POST", &pass).await, 422);
    assert_eq!(further.changes(&pass, "").await.status, 204);
    assert_eq!(first.changes(&pass, "99999999").await.status, 200);
    assert_eq!(first.registration("DELETE", &pass).await, 200);
    assert_eq!(first.changes(&pass, "").await.status, 204);
    assert_eq!(further.registration("POST", &pass).await, 201);
    first
        .ask(&pass, "GET", "devices/a/registrations/pass.other", "")
        .await
        .problem(404, "wallet-not-offered");
    assert_eq!(first.ask(&pass, "POST", "log", r#"{"logs": ["Hm"]}"#).await.status, 200);

    let key = sale.settled().await.remove(0).key;
    providers.told.send_modify(|told| told.is_out = true);
    for command in [Command::Revise(vec![(key.clone(), 2)]), Command::Settle(vec![(key, 1)])] {
        replica.ask::<Wallets>(None, command).await.unwrap().unwrap();
    }
    assert!(!registered(&sale.show.house.app, sale.show.performance, |_any| true).await[0].is_settled);
    providers.told.send_modify(|told| (told.is_out, told.pushes) = (false, Vec::new()));
    sale.settled().await;
    assert!(providers.told.borrow().pushes.is_empty(), "unchanged passes trigger no push");
    sale.show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_leader_sends_pending_pass_updates_after_a_venue_move() {
    let (providers, mut trio) = (Providers::start("2s").await, Trio::open().await);
    for node in 1..=3 {
        trio.town.stop(node).await;
        trio.town.settings_mut(node).cluster.wallets = providers.settings().cluster.wallets;
        trio.town.start(node).await;
        trio.town.until_home(node, node).await;
    }
    let on_sale = trio.sell(1).await;
    let performance = format!("/v1/performances/{}", on_sale.performance);
    let hold = trio
        .ask(3, "POST", &format!("{performance}/holds"), &json!({"seats": [on_sale.seats[0]]}))
        .await
        .json();
    let wish = json!({"hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"}});
    let order = trio.ask(3, "POST", "/v1/bookings", &wish).await.json();
    let ticket = format!("/v1/tickets/{}", word(&order["tickets"][0]["id"]));
    let pass = providers.open(&trio.ask(3, "GET", &format!("{ticket}/ticket.pkpass"), &Value::Null).await);
    let phone = Phone("a1", trio.addresses()[2]);
    assert_eq!(phone.registration("POST", &pass).await, 201);
    trio.move_venue(&on_sale, 2).await;
    let link = trio.ask(3, "POST", &format!("{ticket}/google-wallet"), &Value::Null).await.json();
    let object = providers.saved_by(word(&link["url"]));
    assert_eq!(registered(trio.town.app(1), on_sale.performance, |known| known.is_settled).await.len(), 2);

    providers.told.send_modify(|told| (told.is_out, told.pushes) = (true, Vec::new()));
    let later = word(&pass["relevantDate"]).parse::<jiff::Timestamp>().unwrap()
        + jiff::SignedDuration::from_hours(48);
    let moved = trio.ask(3, "POST", &format!("{performance}/reschedule"), &json!({"starts_at": later})).await;
    assert_eq!(moved.status, 200, "{moved:?}");
    let next = trio.ask(3, "GET", &ticket, &Value::Null).await.json()["code"].take();
    providers.until("both providers were tried", |told| told.missed.len() >= 2).await;
    trio.town.stop(1).await;
    providers.told.send_modify(|told| told.is_out = false);
    providers
        .until("both providers were updated", |told| {
            told.resources[&object]["barcode"]["value"] == next && !told.pushes.is_empty()
        })
        .await;
    assert_eq!(*code(&providers.open(&phone.fetch(&pass).await)), next);
    trio.close().await;
}

#[tokio::test]
async fn wallets_are_not_offered_without_settings_or_with_an_expired_certificate() {
    let providers = Providers::start("1h").await;
    let renew = "openssl x509 -x509toreq -copy_extensions copy -in pass.pem -key pass.key \
                 | openssl x509 -req -copy_extensions copy -CA between.pem -CAkey between.key -days 0 -out ended.pem";
    shell(providers.folder.path(), &format!("{renew}; cat ended.pem between.pem > chain.pem"));
    let mut ended = providers.settings();
    ended.cluster.wallets.google = None;
    for settings in [Settings::default(), ended] {
        let sale = Sale::with(settings).await;
        sale.refuses(&sale.ada(), "wallet-not-offered").await;
        assert!(sale.buttons(&sale.booking_link()).await.is_empty());
        sale.show.close().await;
    }
}

#[tokio::test]
async fn invalid_wallet_settings_are_explained() {
    let providers = Providers::start("1h").await;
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
        let told = match Settings::parse(&providers.toml.replace(right, wrong), "x") {
            Ok(settings) => {
                marquee_wallets::Providers::new(&settings.cluster.wallets).err().unwrap().to_string()
            }
            Err(mistake) => mistake.to_string(),
        };
        assert!(told.contains(expected), "{wrong}: {told}");
    }
}
