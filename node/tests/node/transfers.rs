//! Ticket transfers: who can see which code, and how long each link stays valid.

use std::time::Duration;

use http_body_util::Full;
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{ORGANIZER, PASSWORD, STRANGER, SalesFixture};
use crate::fixtures::test_node::{TestResponse, build_request, send};
use crate::fixtures::three_nodes::ThreeNodeCluster;
use crate::web::pages::{Browser, assert_page, body_text};

fn expect_str(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is not a string"))
}

/// Polls `path` until the response satisfies `is_so`, because a deleted account's orders are anonymized in the background.
async fn poll_until(show: &SalesFixture, path: &str, by: &str, is_so: impl Fn(&Value) -> bool) -> Value {
    let asked = async {
        loop {
            let answer = show.get(path, &[("authorization", by)]).await.json();
            if is_so(&answer) {
                return answer;
            }
        }
    };
    tokio::time::timeout(Duration::from_secs(30), asked).await.unwrap()
}

/// An order placed by Ada, a guest.
struct TransferFixture {
    show: SalesFixture,
    order: Value,
    /// Ada's order token.
    token: String,
    /// API path of the first ticket.
    path: String,
}

impl TransferFixture {
    async fn buy(seats: &[usize]) -> Self {
        let show = SalesFixture::without_webhooks().await;
        let order = show.book(&show.hold(seats).await, "card_ok").await.json();
        let token = expect_str(&order["token"]).to_owned();
        let path = format!("/v1/tickets/{}", expect_str(&order["tickets"][0]["id"]));
        Self { show, order, token, path }
    }

    fn buyer_headers(&self) -> [(&str, &str); 1] {
        [("x-order-token", &self.token)]
    }

    async fn offer_transfer(&self, by: &[(&str, &str)], name: &str) -> Value {
        let to = json!({"email": format!("{}@example.com", name.to_lowercase()), "name": name});
        let offered = self.show.post(&format!("{}/transfer", self.path), by, &to).await;
        assert_eq!(offered.status, 200, "{offered:?}");
        offered.json()
    }

    async fn accept_transfer(&self, by: &[(&str, &str)], token: &Value, name: Option<&str>) -> TestResponse {
        let email = name.map(|name| format!("{}@example.com", name.to_lowercase()));
        let wish = json!({"token": token, "name": name, "email": email});
        self.show.post(&format!("{}/acceptance", self.path), by, &wish).await
    }

    async fn get_ticket(&self, by: &[(&str, &str)]) -> Value {
        self.show.get(&self.path, by).await.json()
    }

    fn code_serial(&self, ticket: &Value) -> u32 {
        let now_ms = self.show.house.app.now_ms();
        self.show.house.app.selling.ticket_keys().verify(expect_str(&ticket["code"]), now_ms).unwrap().serial
    }

    /// Asserts that no endpoint reveals the ticket's code to this caller.
    async fn assert_code_hidden(&self, by: &[(&str, &str)]) {
        assert_eq!(self.get_ticket(by).await["code"], Value::Null);
        self.show.get(&format!("{}/qr.svg", self.path), by).await.assert_problem(404, "unknown-ticket");
        self.show.get(&format!("{}/ticket.pdf", self.path), by).await.assert_problem(404, "unknown-ticket");
        let order = self.show.get(&format!("/v1/bookings/{}", expect_str(&self.order["id"])), by).await;
        if order.status == 200 {
            assert_eq!(order.json()["tickets"][0]["code"], Value::Null);
            let printed = format!("/v1/bookings/{}/tickets.pdf", expect_str(&self.order["id"]));
            self.show.get(&printed, by).await.assert_problem(404, "unknown-ticket");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_the_holder_sees_a_transferred_tickets_code() {
    let scene = TransferFixture::buy(&[0]).await;
    let show = &scene.show;
    let grace = show.sign_up("grace@example.com", "Grace Hopper").await;
    let grace = [("authorization", grace.as_str())];
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let support = show.bearer(STRANGER, &[Role::Support]);
    let organizer = [("authorization", &*organizer)];
    let support = [("authorization", &*support)];
    assert_eq!(
        scene.code_serial(&scene.get_ticket(&organizer).await),
        0,
        "a ticket that was never transferred can be reprinted"
    );

    // While the transfer is pending, nobody can see the code.
    let offered = scene.offer_transfer(&scene.buyer_headers(), "Grace").await;
    assert_eq!(
        (&offered["code"], &offered["offer"]["name"], &offered["offer"]["email"]),
        (&Value::Null, &json!("Grace"), &json!("grace@example.com"))
    );
    let offer = offered["offer"]["token"].clone();
    let link = format!("{}?key={}", scene.path.strip_prefix("/v1").unwrap(), expect_str(&offer));
    assert_eq!(offered["offer"]["link"], link);
    for by in [&scene.buyer_headers()[..], &organizer, &support, &[("x-ticket-token", expect_str(&offer))]] {
        scene.assert_code_hidden(by).await;
    }
    for by in [&organizer, &support] {
        assert_eq!(
            scene.get_ticket(by).await["offer"]["token"],
            Value::Null,
            "only the sender sees the transfer link"
        );
    }
    let invited = scene.get_ticket(&[("x-ticket-token", expect_str(&offer))]).await;
    assert_eq!((&invited["offer"]["name"], &invited["offer"]["email"]), (&json!("Grace"), &Value::Null));
    show.get(&scene.path, &grace).await.assert_problem(404, "unknown-ticket");

    // Accepting issues a new code. A retry with the same idempotency key gets the same response.
    let with_key = [grace[0], ("idempotency-key", "grace-accepts")];
    let accepted = scene.accept_transfer(&with_key, &offer, None).await.json();
    assert_eq!((scene.code_serial(&accepted), &accepted["token"]), (2, &Value::Null));
    assert_eq!(
        (&accepted["holder"]["name"], &accepted["holder"]["email"], &accepted["given_by"]),
        (&json!("Grace Hopper"), &json!("grace@example.com"), &json!("Ada"))
    );
    assert_eq!(scene.accept_transfer(&with_key, &offer, None).await.json(), accepted);
    for by in [&scene.buyer_headers()[..], &organizer, &support] {
        scene.assert_code_hidden(by).await;
    }
    let transferred = scene.get_ticket(&scene.buyer_headers()).await;
    assert_eq!(
        (&transferred["holder"]["name"], &transferred["holder"]["email"]),
        (&json!("Grace Hopper"), &Value::Null)
    );
    for (of, kind) in [("qr.svg", "image/svg+xml"), ("ticket.pdf?size=receipt", "application/pdf")] {
        let shown = show.get(&format!("{}/{of}", scene.path), &grace).await;
        assert_eq!((shown.status.as_u16(), shown.header("content-type")), (200, kind));
    }

    let paper = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&paper, show.get(&format!("{}/ticket.pdf", scene.path), &grace).await.body).unwrap();
    let words = std::process::Command::new("pdftotext").arg(paper.path()).arg("-").output().unwrap().stdout;
    let words = String::from_utf8(words).unwrap();
    assert!(words.contains("Grace Hopper") && !words.contains(expect_str(&scene.order["number"])), "{words}");

    // The ticket appears in the recipient's list and export. The order still belongs to the buyer.
    let listed = show.get("/v1/accounts/me/tickets", &grace).await.json();
    assert_eq!(listed["items"], json!([scene.get_ticket(&grace).await]));
    let reported = show.get("/v1/accounts/me/export", &grace).await.json();
    let exported = &reported["tickets"][0];
    assert_eq!((&exported["id"], &exported["code"]), (&listed["items"][0]["id"], &Value::Null));
    assert_eq!(reported["bookings"], json!([]));
    assert_eq!(show.get("/v1/accounts/me/bookings", &grace).await.json()["items"], json!([]));
    let order = format!("/v1/bookings/{}", expect_str(&scene.order["id"]));
    show.get(&order, &grace).await.assert_problem(404, "unknown-order");
    scene.show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn transfer_link_is_valid_until_used_replaced_or_cancelled() {
    let scene = TransferFixture::buy(&[0]).await;
    let show = &scene.show;
    let transfer = format!("{}/transfer", scene.path);
    let bob = show.sign_up("bob@example.com", "Bob").await;
    let eve = show.sign_up("eve@example.com", "Eve").await;
    let bob = [("authorization", bob.as_str())];
    let eve = [("authorization", eve.as_str())];
    show.send("DELETE", &transfer, &scene.buyer_headers(), &Value::Null)
        .await
        .assert_problem(404, "unknown-ticket");

    let first = scene.offer_transfer(&scene.buyer_headers(), "Bob").await["offer"]["token"].clone();
    let second = scene.offer_transfer(&scene.buyer_headers(), "Eve").await["offer"]["token"].clone();
    assert_ne!(first, second);
    scene.accept_transfer(&bob, &first, None).await.assert_problem(404, "unknown-ticket");

    // Cancelling the transfer returns the ticket to Ada with a new code. A retry gets the same response.
    let with_key = [scene.buyer_headers()[0], ("idempotency-key", "ada-calls-back")];
    let back = show.send("DELETE", &transfer, &with_key, &Value::Null).await.json();
    assert_eq!((scene.code_serial(&back), &back["offer"]), (3, &Value::Null));
    assert_eq!(show.send("DELETE", &transfer, &with_key, &Value::Null).await.json(), back);
    for spent in [&first, &second, &json!("AAAAAAAAAAAAAAAAAAAAAA"), &json!("")] {
        scene.accept_transfer(&eve, spent, None).await.assert_problem(404, "unknown-ticket");
    }

    let third = scene.offer_transfer(&scene.buyer_headers(), "Bob").await["offer"]["token"].clone();
    assert_eq!(scene.code_serial(&scene.accept_transfer(&bob, &third, None).await.json()), 5);
    for by in [&bob[..], &eve, &[]] {
        let name = by.is_empty().then_some("Mallory");
        scene.accept_transfer(by, &third, name).await.assert_problem(404, "unknown-ticket");
    }
    assert_eq!(scene.code_serial(&scene.get_ticket(&bob).await), 5);

    // Only Bob can transfer it further. Ada and the organizer cannot, and Ada does not see the next
    // recipient.
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let to = json!({"email": "eve@example.com", "name": "Eve"});
    for by in [&scene.buyer_headers()[..], &[("authorization", &organizer)]] {
        show.post(&transfer, by, &to).await.assert_problem(403, "forbidden");
        show.send("DELETE", &transfer, by, &Value::Null).await.assert_problem(403, "forbidden");
    }
    let fourth = scene.offer_transfer(&bob, "Eve").await["offer"]["token"].clone();
    assert_eq!(scene.get_ticket(&scene.buyer_headers()).await["offer"], Value::Null);
    scene.assert_code_hidden(&bob).await;
    let given_on = scene.accept_transfer(&eve, &fourth, None).await.json();
    assert_eq!((scene.code_serial(&given_on), &given_on["given_by"]), (7, &json!("Bob")));
    show.get(&scene.path, &bob).await.assert_problem(404, "unknown-ticket");
    assert_ne!(show.get("/v1/accounts/me/tickets", &eve).await.json()["items"], json!([]));
    assert_eq!(show.get("/v1/accounts/me/tickets", &bob).await.json()["items"], json!([]));
    scene.show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn guest_recipient_gets_a_ticket_token() {
    let scene = TransferFixture::buy(&[0, 1]).await;
    let offer = scene.offer_transfer(&scene.buyer_headers(), "Gus").await["offer"]["token"].clone();
    let nameless = json!({"token": offer});
    let acceptance = format!("{}/acceptance", scene.path);
    let refused = scene.show.post(&acceptance, &[], &nameless).await.assert_problem(422, "invalid");
    assert_eq!(refused["errors"][0]["pointer"], "/email");
    let accepted = scene.accept_transfer(&[], &offer, Some("Gus")).await.json();
    let token = expect_str(&accepted["token"]).to_owned();
    assert_ne!(accepted["token"], offer);
    let gus = [("x-ticket-token", token.as_str())];
    assert_eq!(scene.code_serial(&scene.get_ticket(&gus).await), 2);
    assert_eq!(scene.get_ticket(&gus).await["token"], Value::Null, "the token is returned only once");

    // The token is valid for this ticket only. The transfer token and the order token cannot replace it.
    let other = format!("/v1/tickets/{}", expect_str(&scene.order["tickets"][1]["id"]));
    scene.show.get(&other, &gus).await.assert_problem(404, "unknown-ticket");
    scene
        .show
        .get(&scene.path, &[("x-ticket-token", expect_str(&offer))])
        .await
        .assert_problem(404, "unknown-ticket");
    scene
        .show
        .get(&scene.path, &[("x-ticket-token", &scene.token)])
        .await
        .assert_problem(404, "unknown-ticket");

    // Only the seller can cancel the ticket. The recipient then sees it as cancelled.
    let order = format!("/v1/bookings/{}", expect_str(&scene.order["id"]));
    let tickets = json!({"tickets": [scene.order["tickets"][0]["id"]]});
    scene
        .show
        .post(&format!("{order}/cancellation"), &gus, &tickets)
        .await
        .assert_problem(404, "unknown-order");
    let cancellation = format!("{order}/cancellation");
    scene
        .show
        .post(&cancellation, &scene.buyer_headers(), &tickets)
        .await
        .assert_problem(409, "ticket-transferred");
    let organizer = scene.show.bearer(ORGANIZER, &[Role::Organizer]);
    let cancelled = scene.show.post(&cancellation, &[("authorization", &organizer)], &tickets).await.json();
    assert_eq!(cancelled["tickets"][0]["status"], "cancelled");
    let lost = scene.get_ticket(&gus).await;
    assert_eq!((&lost["status"], &lost["code"]), (&json!("cancelled"), &Value::Null));
    let to = json!({"email": "x@example.com", "name": "X"});
    scene
        .show
        .post(&format!("{}/transfer", scene.path), &gus, &to)
        .await
        .assert_problem(404, "unknown-ticket");
    scene.show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deleting_an_account_keeps_transferred_tickets_and_orders() {
    let show = SalesFixture::without_webhooks().await;
    let ada = show.sign_up("ada@example.com", "Ada").await;
    let bob = show.sign_up("bob@example.com", "Bob").await;
    let ada = [("authorization", ada.as_str())];
    let bob = [("authorization", bob.as_str())];
    let wish = json!({"best_available": {"quantity": 2}});
    let hold = show.post(&show.performance_path("holds"), &ada, &wish).await.json();
    let body = json!({"hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"}});
    let order = show.post("/v1/bookings", &[ada[0], ("prefer", "wait=30")], &body).await.json();
    let path = format!("/v1/tickets/{}", expect_str(&order["tickets"][0]["id"]));
    let scene = TransferFixture { show, order, token: String::new(), path };
    let offer = scene.offer_transfer(&ada, "Bob").await["offer"]["token"].clone();
    scene.accept_transfer(&bob, &offer, None).await;
    assert_ne!(scene.show.get("/v1/accounts/me/tickets", &bob).await.json()["items"], json!([]));

    // The buyer deletes her account. Bob keeps the ticket, and the sender's name is erased.
    let gone = json!({"current_password": PASSWORD});
    assert_eq!(scene.show.send("DELETE", "/v1/accounts/me", &ada, &gone).await.status, 204);
    let ticket = |ticket: &Value| ticket["given_by"] == "";
    let kept = poll_until(&scene.show, &scene.path, bob[0].1, ticket).await;
    assert_eq!((&kept["holder"]["name"], scene.code_serial(&kept)), (&json!("Bob"), 2));

    // The holder deletes his account. The organizer sees the ticket without personal data.
    assert_eq!(scene.show.send("DELETE", "/v1/accounts/me", &bob, &gone).await.status, 204);
    let organizer = scene.show.bearer(ORGANIZER, &[Role::Organizer]);
    let nobody = |ticket: &Value| ticket["holder"] == json!({"name": "", "email": ""});
    let left = poll_until(&scene.show, &scene.path, &organizer, nobody).await;
    assert_eq!((&left["status"], &left["code"]), (&json!("valid"), &Value::Null));
    scene.show.close().await;
}

/// Returns the text between `mark` and the next quotation mark.
fn value_after<'p>(page: &'p TestResponse, mark: &str) -> &'p str {
    let (_before, rest) =
        body_text(page).split_once(mark).unwrap_or_else(|| panic!("{mark}: {}", body_text(page)));
    rest.split('"').next().unwrap()
}

/// Returns the transfer link on a page, without its origin.
fn transfer_link(page: &TestResponse) -> String {
    let field = body_text(page).split_once("id=\"offer-1\" value=\"").unwrap().1.split('"').next().unwrap();
    field[field.find("/tickets/").unwrap()..].to_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn pages_offer_cancel_and_accept_a_transfer() {
    let show = SalesFixture::without_webhooks().await;
    let order = show.book(&show.hold(&[0, 1]).await, "card_ok").await.json();
    let booking = format!("/bookings/{}", expect_str(&order["id"]));
    let id = expect_str(&order["tickets"][0]["id"]);
    let mut ada = Browser::new(&show.house);
    let through = ada.get(&format!("{booking}?key={}", expect_str(&order["token"]))).await;
    let page = ada.follow(&through).await;

    // Validation errors are shown with the form.
    let transfer = format!("{booking}/tickets/0/transfer");
    let wrong = ada.submit(&page, &transfer, &[("name", "Grace"), ("email", "grace")]).await;
    assert_page(&wrong, 422, "Your tickets");
    let to = [("name", "Grace <b>🎭"), ("email", "grace@example.com")];
    let offered = ada.submit(&page, &transfer, &to).await;
    assert_eq!(offered.header("location"), format!("{booking}#{id}"));
    let page = ada.get(&booking).await;
    assert_page(&page, 200, "Your tickets");
    assert!(body_text(&page).contains("Waiting for Grace &#60;b&#62;🎭 to accept"), "{}", body_text(&page));
    assert_eq!(body_text(&page).matches("data-testid=\"qr\"").count(), 1);
    let first = transfer_link(&page);

    // After the transfer is cancelled, its link shows an error page. The next transfer's link works.
    let back = ada.submit(&page, &format!("{booking}/tickets/0/call-back"), &[]).await;
    assert!(body_text(&page).contains("the ticket gets a new code"));
    let page = ada.follow(&back).await;
    assert!(body_text(&page).contains("The ticket has a new code"), "{}", body_text(&page));
    assert_eq!(body_text(&page).matches("data-testid=\"qr\"").count(), 2);
    assert_page(&Browser::new(&show.house).get(&first).await, 410, "This link is no longer valid");
    ada.submit(&page, &transfer, &to).await;
    let page = ada.follow(&back).await;
    assert!(!body_text(&page).contains("The ticket has a new code"), "the old URL confirms nothing");
    let link = transfer_link(&page);

    // A guest accepts. The link redirects to a URL without the token, and validation errors are shown with
    // the form.
    let mut grace = Browser::new(&show.house);
    let through = grace.get(&link).await;
    assert_eq!(through.header("location"), format!("/tickets/{id}"));
    let asked = grace.follow(&through).await;
    assert_page(&asked, 200, "Ada has sent you a ticket");
    assert!(!body_text(&asked).contains("data-testid=\"qr\"") && !body_text(&asked).contains("MQ1."));
    let acceptance = format!("/tickets/{id}/acceptance");
    let wrong = grace.submit(&asked, &acceptance, &[("name", "Grace"), ("email", "x")]).await;
    assert_page(&wrong, 422, "Ada has sent you a ticket");
    assert!(body_text(&wrong).contains("value=\"Grace\""), "the form keeps its input");
    let person = [("name", "Grace"), ("email", "grace@example.com")];
    let accepted = grace.submit(&wrong, &acceptance, &person).await;
    let again = grace.submit(&wrong, &acceptance, &person).await;
    assert_eq!(accepted.header("location"), again.header("location"), "a form submitted twice accepts once");
    let ticket = grace.follow(&accepted).await;
    assert_page(&ticket, 200, "Your ticket");
    assert!(
        body_text(&ticket).contains("data-testid=\"qr\"")
            && body_text(&ticket).contains("Transferred to you by Ada")
    );
    for (link, kind) in [
        ("ticket.pdf", "application/pdf"),
        ("ticket.pdf?size=home", "application/pdf"),
        ("ticket.pdf?size=receipt", "application/pdf"),
        ("calendar.ics", "text/calendar; charset=utf-8"),
    ] {
        let paper = grace.get(&format!("/tickets/{id}/{link}")).await;
        assert_eq!((paper.status.as_u16(), paper.header("content-type")), (200, kind), "{link}");
    }

    // The transfer link is now used up, but following it again does not lock out the holder.
    assert_page(&Browser::new(&show.house).get(&link).await, 410, "This link is no longer valid");
    let stays = grace.get(&link).await;
    assert_page(&grace.follow(&stays).await, 200, "Your ticket");
    let own = value_after(&ticket, &format!("href=\"/tickets/{id}?key=")).to_owned();
    let mut elsewhere = Browser::new(&show.house);
    let through = elsewhere.get(&format!("/tickets/{id}?key={own}")).await;
    assert_page(&elsewhere.follow(&through).await, 200, "Your ticket");
    let is_listed = |list: &TestResponse| body_text(list).contains("Transferred to you by Ada");
    assert!(is_listed(&grace.get("/bookings").await));
    let list = elsewhere.get("/bookings").await;
    assert!(is_listed(&list));
    let forgotten = elsewhere.submit(&list, "/bookings", &[]).await;
    assert!(!is_listed(&elsewhere.follow(&forgotten).await));
    assert_eq!(elsewhere.get(&format!("/tickets/{id}")).await.status, 303, "the token is forgotten too");
    let page = ada.get(&booking).await;
    assert!(
        body_text(&page).contains("Transferred to Grace")
            && body_text(&page).matches("data-testid=\"qr\"").count() == 1
    );
    let choose = ada.get(&format!("{booking}/cancel")).await;
    assert!(body_text(&choose).contains("ask its holder to transfer it back"));

    // The new holder can cancel a transfer too.
    let eve = [("name", "Eve"), ("email", "eve@example.org")];
    let offered = grace.submit(&ticket, &format!("/tickets/{id}/transfer"), &eve).await;
    let pending = grace.follow(&offered).await;
    let cancelled = grace.submit(&pending, &format!("/tickets/{id}/call-back"), &[]).await;
    let ticket = grace.follow(&cancelled).await;
    assert!(body_text(&ticket).contains("The ticket has a new code"));
    assert!(body_text(&ticket).contains("data-testid=\"qr\""));

    // A ticket transferred to an account appears in its bookings. Visitors without a session are asked to
    // sign in.
    let on = format!("/tickets/{id}/transfer");
    let on = grace.submit(&ticket, &on, &[("name", "Bob"), ("email", "bob@example.org")]).await;
    assert_eq!(on.header("location"), format!("/tickets/{id}"));
    let waiting = grace.get(&format!("/tickets/{id}")).await;
    assert!(
        body_text(&waiting).contains("Waiting for Bob to accept")
            && !body_text(&waiting).contains("data-testid=\"qr\"")
    );
    let link = transfer_link(&waiting);
    let mut bob = Browser::new(&show.house);
    let form = bob.get("/sign-up?then=/").await;
    let person = [("name", "Bob Brown"), ("email", "bob@example.org"), ("zip", ""), ("then", "/")];
    bob.submit(&form, "/sign-up", &[&person[..], &[("password", "a quiet evening")]].concat()).await;
    let through = bob.get(&link).await;
    let asked = bob.follow(&through).await;
    assert_page(&asked, 200, "Grace has sent you a ticket");
    assert!(body_text(&asked).contains("Bob Brown") && !body_text(&asked).contains("name=\"email\""));
    let accepted = bob.submit(&asked, &acceptance, &[]).await;
    assert_page(&bob.follow(&accepted).await, 200, "Your ticket");
    assert!(body_text(&bob.get("/bookings").await).contains("Transferred to you by Grace"));
    assert!(!body_text(&grace.get("/bookings").await).contains("booking-card\""), "she has passed it on");
    assert_page(&grace.get(&format!("/tickets/{id}")).await, 410, "This link is no longer valid");
    let stranger = Browser::new(&show.house).get(&format!("/tickets/{id}")).await;
    assert!(stranger.header("location").starts_with("/sign-in?then=%2Ftickets%2F"), "{stranger:?}");
    assert_page(
        &Browser::new(&show.house).get("/tickets/tkt_00000000000000000000000000?key=x").await,
        410,
        "This link is no longer valid",
    );
    show.close().await;
}

/// Sends a request to one of the three nodes, with an optional authentication header.
async fn send_to_node(
    trio: &ThreeNodeCluster,
    node: u64,
    (method, path): (&str, &str),
    by: AuthHeader<'_>,
    body: &Value,
) -> TestResponse {
    let mut request =
        build_request(method, path).header("content-type", "application/json").header("prefer", "wait=30");
    if let Some((name, value)) = by {
        request = request.header(name, value);
    }
    let body = if body.is_null() { String::new() } else { body.to_string() };
    send(trio.town.address(node), request.body(Full::from(body)).unwrap()).await
}

type AuthHeader<'h> = Option<(&'h str, &'h str)>;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn transfer_works_through_any_node_and_after_a_venue_move() {
    let trio = ThreeNodeCluster::open().await;
    let on_sale = trio.put_on_sale(1).await;
    let person = json!({"email": "grace@example.com", "password": "correct horse", "name": "Grace"});
    assert_eq!(send_to_node(&trio, 2, ("POST", "/v1/accounts"), None, &person).await.status, 201);
    let wish = json!({"email": "grace@example.com", "password": "correct horse"});
    let session = send_to_node(&trio, 3, ("POST", "/v1/sessions"), None, &wish).await.json();
    let bearer = format!("Bearer {}", expect_str(&session["access_token"]));
    let grace: AuthHeader<'_> = Some(("authorization", &bearer));

    let holds = format!("/v1/performances/{}/holds", on_sale.performance);
    let hold =
        send_to_node(&trio, 3, ("POST", &holds), None, &json!({"seats": [on_sale.seats[0]]})).await.json();
    let body = json!({
        "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"},
        "email": "ada@example.com", "name": "Ada",
    });
    let order = send_to_node(&trio, 2, ("POST", "/v1/bookings"), None, &body).await.json();
    let id = expect_str(&order["tickets"][0]["id"]);
    let path = format!("/v1/tickets/{id}");
    let token = expect_str(&order["token"]);
    let to = json!({"email": "grace@example.com", "name": "Grace"});
    let transfer = format!("{path}/transfer");
    let offered =
        send_to_node(&trio, 3, ("POST", &transfer), Some(("x-order-token", token)), &to).await.json();

    // The pending transfer moves with the venue.
    trio.move_venue(&on_sale, 2).await;
    let link = expect_str(&offered["offer"]["link"]).to_owned();
    let followed = send_to_node(&trio, 1, ("GET", &link), None, &Value::Null).await;
    assert_eq!((followed.status.as_u16(), followed.header("location")), (303, &*format!("/tickets/{id}")));
    let wish = json!({"token": offered["offer"]["token"]});
    let acceptance = format!("{path}/acceptance");
    let accepted = send_to_node(&trio, 1, ("POST", &acceptance), grace, &wish).await.json();
    assert!(accepted["code"].as_str().is_some_and(|code| code.starts_with("MQ1.")), "{accepted}");
    send_to_node(&trio, 3, ("POST", &acceptance), grace, &wish).await.assert_problem(404, "unknown-ticket");
    let giver =
        send_to_node(&trio, 3, ("GET", &path), Some(("x-order-token", token)), &Value::Null).await.json();
    assert_eq!((&giver["code"], &giver["holder"]["name"]), (&Value::Null, &json!("Grace")));

    // Every node lists the ticket for the recipient and includes it in her export.
    let listed = async {
        while send_to_node(&trio, 3, ("GET", "/v1/accounts/me/tickets"), grace, &Value::Null).await.json()["items"]
            == json!([])
        {}
    };
    tokio::time::timeout(Duration::from_secs(30), listed).await.unwrap();
    for node in 1..=3 {
        for (list, items, field) in [("me/tickets", "items", "code"), ("me/export", "tickets", "id")] {
            let path = format!("/v1/accounts/{list}");
            let reported = send_to_node(&trio, node, ("GET", &path), grace, &Value::Null).await.json();
            assert_eq!(reported[items][0][field], accepted[field], "node {node}, {list}: {reported}");
        }
    }
    trio.audit_ledgers().await;
    trio.close().await;
}
