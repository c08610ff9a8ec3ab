//! Accounts and sessions over real sockets.

use std::time::Duration;

use axum::http::Request;
use bytes::Bytes;
use http_body_util::Full;
use marquee_config::{Limits, RateLimit, Settings};
use marquee_ledger::catalog::layout::Area;
use marquee_ledger::catalog::terms::{Price, RefundPolicy, Terms};
use marquee_ledger::command::{
    AreaRequest, Command, HoldRequest, Holder, Outcome, PaymentChoice, Secret, Selection,
};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::{AccountId, EventId, HallId, Layout, Order, OrderId, PerformanceId};
use marquee_services::accounts::{NewAccount, create_account};
use marquee_state::accounts::{Password, Role, Roles};
use marquee_state::catalog::{Action, Actor, CreatedEntity};
use serde_json::{Value, json as value};

use crate::fixtures::sales_fixture::{HoldTerms as SaleTerms, SalesFixture, default_offer, event_facts};
use crate::fixtures::test_node::{TestNode, TestResponse, build_request, with_json_body};

const PASSWORD: &str = "correct horse";

fn test_settings() -> Settings {
    let mut settings = Settings::default();
    settings.limits.loopback_exempt = true;
    settings
}

async fn start_node() -> TestNode {
    TestNode::start_with(test_settings(), None, |_app, router| router).await
}

/// A signed-in user.
struct SignedInUser {
    id: String,
    access: String,
    refresh: String,
}

impl SignedInUser {
    fn from_session(session: &Value) -> Self {
        let text = |name: &str| session[name].as_str().unwrap().to_owned();
        Self { id: text("account_id"), access: text("access_token"), refresh: text("refresh_token") }
    }

    fn build_request(&self, method: &str, path: &str) -> axum::http::request::Builder {
        build_request(method, path).header("authorization", format!("Bearer {}", self.access))
    }

    async fn get(&self, house: &TestNode, path: &str) -> TestResponse {
        house.send(with_empty_body(self.build_request("GET", path))).await
    }

    async fn patch(&self, house: &TestNode, path: &str, version: &str, body: &Value) -> TestResponse {
        let request = self.build_request("PATCH", path).header("if-match", version);
        house.send(with_json_body(request, &body.to_string())).await
    }

    async fn delete(&self, house: &TestNode, path: &str, body: Option<Value>) -> TestResponse {
        let request = self.build_request("DELETE", path);
        house
            .send(body.map_or_else(
                || with_empty_body(self.build_request("DELETE", path)),
                |body| with_json_body(request, &body.to_string()),
            ))
            .await
    }
}

fn with_empty_body(request: axum::http::request::Builder) -> Request<Full<Bytes>> {
    request.body(Full::default()).unwrap()
}

fn sign_up_body(email: &str) -> String {
    value!({"email": email, "password": PASSWORD, "name": "Ann Archer", "zip": "94612"}).to_string()
}

async fn sign_up(house: &TestNode, email: &str) -> TestResponse {
    house.post("/v1/accounts", &sign_up_body(email)).await
}

async fn try_sign_in(house: &TestNode, email: &str, password: &str) -> TestResponse {
    house.post("/v1/sessions", &value!({"email": email, "password": password}).to_string()).await
}

async fn sign_in(house: &TestNode, email: &str) -> SignedInUser {
    let answer = try_sign_in(house, email, PASSWORD).await;
    assert_eq!(answer.status, 201, "{answer:?}");
    SignedInUser::from_session(&answer.json())
}

async fn create_user(house: &TestNode, email: &str) -> SignedInUser {
    assert_eq!(sign_up(house, email).await.status, 201);
    sign_in(house, email).await
}

async fn create_staff_user(house: &TestNode, email: &str, role: Role) -> SignedInUser {
    let account = NewAccount {
        email: email.parse().unwrap(),
        name: "Staff".parse().unwrap(),
        zip: None,
        password: Password::new(PASSWORD),
    };
    let roles = Roles::default().with(role);
    create_account(&house.app.replica, &house.app.passwords, None, account, roles).await.unwrap();
    sign_in(house, email).await
}

async fn refresh_session(house: &TestNode, token: &str) -> TestResponse {
    house.post("/v1/sessions/refresh", &value!({"refresh_token": token}).to_string()).await
}

#[tokio::test]
async fn users_sign_up_sign_in_and_sign_out() {
    let house = start_node().await;
    let made = sign_up(&house, "Ann@Example.com").await;
    assert_eq!((made.status.as_u16(), made.header("etag")), (201, "\"1\""));
    let account = made.json();
    let id = account["id"].as_str().unwrap();
    assert_eq!(made.header("location"), format!("/v1/accounts/{id}"));
    assert_eq!(account["email"], "Ann@Example.com");
    assert_eq!((&account["name"], &account["zip"]), (&value!("Ann Archer"), &value!("94612")));
    assert_eq!(account["roles"], value!(["customer"]));
    assert!(account["created_at"].as_str().unwrap().ends_with('Z'));
    assert!(!account.to_string().contains("hash") && account.as_object().unwrap().len() == 9, "{account}");

    let ann = sign_in(&house, "ann@EXAMPLE.com").await;
    assert_eq!(ann.id, id);
    for path in ["/v1/accounts/me", &format!("/v1/accounts/{id}")] {
        let read = ann.get(&house, path).await;
        assert_eq!((read.status.as_u16(), read.json()), (200, account.clone()));
        let known = house
            .send(with_empty_body(
                ann.build_request("GET", path).header("if-none-match", read.header("etag")),
            ))
            .await;
        assert_eq!(known.status, 304);
    }
    let other = sign_in(&house, "ann@example.com").await;
    assert_eq!(ann.delete(&house, "/v1/sessions/current", None).await.status, 204);
    ann.get(&house, "/v1/accounts/me").await.assert_problem(401, "session-ended");
    refresh_session(&house, &ann.refresh).await.assert_problem(401, "refresh-invalid");
    assert_eq!(other.get(&house, "/v1/accounts/me").await.status, 200, "other sessions stay valid");
    assert_eq!(other.delete(&house, "/v1/sessions", None).await.status, 204);
    other.get(&house, "/v1/accounts/me").await.assert_problem(401, "session-ended");
    house.close().await;
}

#[tokio::test]
async fn users_list_and_revoke_their_sessions() {
    let house = start_node().await;
    let ann = create_user(&house, "ann@example.com").await;
    let body = value!({"email": "ann@example.com", "password": PASSWORD}).to_string();
    let request =
        build_request("POST", "/v1/sessions").header("user-agent", "Mozilla/5.0 (iPhone) Safari/604.1");
    let phone = SignedInUser::from_session(&house.send(with_json_body(request, &body)).await.json());
    let bob = create_user(&house, "bob@example.com").await;

    let items = ann.get(&house, "/v1/sessions").await.json()["items"].as_array().unwrap().clone();
    let current: Vec<_> = items.iter().map(|stay| stay["is_current"].as_bool().unwrap()).collect();
    assert_eq!(current.iter().filter(|is_current| **is_current).count(), 1, "{items:?}");
    let other = items.iter().find(|stay| stay["is_current"] == false).unwrap();
    assert_eq!(other["user_agent"], "Mozilla/5.0 (iPhone) Safari/604.1");
    let path = format!("/v1/sessions/{}", other["id"].as_str().unwrap());

    assert_eq!(
        bob.delete(&house, &path, None).await.status,
        204,
        "revoking another user's session is a no-op"
    );
    assert_eq!(phone.get(&house, "/v1/accounts/me").await.status, 200);
    assert_eq!(ann.delete(&house, &path, None).await.status, 204);
    phone.get(&house, "/v1/accounts/me").await.assert_problem(401, "session-ended");
    assert_eq!(ann.delete(&house, &path, None).await.status, 204, "revoking is idempotent");
    assert_eq!(ann.get(&house, "/v1/sessions").await.json()["items"].as_array().unwrap().len(), 1);
    for wrong in ["ses_1", "current1", "ses_+0000000000000000000000000000000"] {
        ann.delete(&house, &format!("/v1/sessions/{wrong}"), None).await.assert_problem(404, "not-found");
    }
    house.get("/v1/sessions").await.assert_problem(401, "unauthenticated");
    house.close().await;
}

#[tokio::test]
async fn wrong_password_and_unknown_email_get_the_same_response() {
    let house = start_node().await;
    sign_up(&house, "ann@example.com").await;
    let wrong =
        try_sign_in(&house, "ann@example.com", "wrong horse").await.assert_problem(401, "credentials-wrong");
    let unknown =
        try_sign_in(&house, "bob@example.com", PASSWORD).await.assert_problem(401, "credentials-wrong");
    assert_eq!(wrong, unknown);
    try_sign_in(&house, "not an address", PASSWORD).await.assert_problem(401, "credentials-wrong");
    house.get("/v1/accounts/me").await.assert_problem(401, "unauthenticated");
    let forged = build_request("GET", "/v1/accounts/me").header("authorization", "Bearer v1.AAAA");
    house.send(with_empty_body(forged)).await.assert_problem(401, "token-invalid");
    house.close().await;
}

#[tokio::test]
async fn refresh_token_rotates_and_reuse_ends_the_session() {
    let house = start_node().await;
    let first = create_user(&house, "ann@example.com").await;
    let answer = refresh_session(&house, &first.refresh).await;
    assert_eq!(answer.status, 200);
    let second = SignedInUser::from_session(&answer.json());
    assert_ne!(second.refresh, first.refresh);
    assert_eq!(second.get(&house, "/v1/accounts/me").await.status, 200);
    let repeated = SignedInUser::from_session(&refresh_session(&house, &first.refresh).await.json());
    assert_eq!(repeated.refresh, second.refresh, "a retry after a lost response gets the same token");

    let third = SignedInUser::from_session(&refresh_session(&house, &second.refresh).await.json());
    refresh_session(&house, &first.refresh).await.assert_problem(401, "refresh-invalid");
    refresh_session(&house, &third.refresh).await.assert_problem(401, "refresh-invalid");
    third.get(&house, "/v1/accounts/me").await.assert_problem(401, "session-ended");
    for garbage in ["", "r1.AAAA", &third.access] {
        refresh_session(&house, garbage).await.assert_problem(401, "refresh-invalid");
    }
    house.close().await;
}

#[tokio::test]
async fn expired_access_token_is_reported_as_expired() {
    let mut settings = test_settings();
    settings.cluster.accounts.access_token_lifetime = Duration::ZERO;
    let house = TestNode::start_with(settings, None, |_app, router| router).await;
    let ann = create_user(&house, "ann@example.com").await;
    ann.get(&house, "/v1/accounts/me").await.assert_problem(401, "token-expired");
    assert_eq!(refresh_session(&house, &ann.refresh).await.status, 200);
    house.close().await;
}

#[tokio::test]
async fn email_uniqueness_ignores_case() {
    let house = start_node().await;
    let ann = create_user(&house, "ann@example.com").await;
    sign_up(&house, "ANN@Example.COM").await.assert_problem(409, "email-taken");
    create_user(&house, "bob@example.com").await;
    let body = value!({"email": "Bob@example.com", "name": "Eve", "current_password": PASSWORD});
    ann.patch(&house, "/v1/accounts/me", "*", &body).await.assert_problem(409, "email-taken");
    assert_eq!(
        ann.get(&house, "/v1/accounts/me").await.json()["name"],
        "Ann Archer",
        "a rejected update changes nothing"
    );
    house.close().await;
}

#[tokio::test]
async fn invalid_bodies_are_reported_field_by_field() {
    let house = start_node().await;
    let body = value!({"email": "ann", "password": PASSWORD, "name": " ", "zip": "???"}).to_string();
    let refused = house.post("/v1/accounts", &body).await.assert_problem(422, "invalid");
    let places: Vec<_> =
        refused["errors"].as_array().unwrap().iter().map(|error| &error["pointer"]).collect();
    assert_eq!(places, ["/email", "/name", "/zip"]);
    for (body, place) in [
        (value!({"email": 1, "password": PASSWORD, "name": "Ann"}), "/email"),
        (value!({"email": "a@b.co", "password": ["x"], "name": "Ann"}), "/password"),
        (value!({"email": "a@b.co", "password": PASSWORD}), ""),
        (value!({"email": "a@b.co", "password": PASSWORD, "name": "Ann", "roles": ["operator"]}), "/roles"),
    ] {
        let refused = house.post("/v1/accounts", &body.to_string()).await.assert_problem(422, "invalid-body");
        assert_eq!(refused["errors"][0]["pointer"], place, "{refused}");
    }
    house.post("/v1/accounts", "{").await.assert_problem(400, "malformed-json");
    for password in ["short", "ann@example.com", &"x".repeat(257)] {
        let body = value!({"email": "Ann@example.com", "password": password, "name": "Ann"}).to_string();
        house.post("/v1/accounts", &body).await.assert_problem(422, "password-unfit");
    }
    let large = value!({"email": "a@b.co", "password": "x".repeat(2 << 20), "name": "Ann"}).to_string();
    house.post("/v1/accounts", &large).await.assert_problem(413, "body-too-large");
    try_sign_in(&house, "ann@example.com", PASSWORD).await.assert_problem(401, "credentials-wrong");
    house.close().await;
}

#[tokio::test]
async fn updates_need_a_version_and_credential_changes_the_password() {
    let house = start_node().await;
    let ann = create_user(&house, "ann@example.com").await;
    let elsewhere = sign_in(&house, "ann@example.com").await;
    let me = "/v1/accounts/me";
    let no_version = with_json_body(ann.build_request("PATCH", me), "{\"name\": \"Anne\"}");
    house.send(no_version).await.assert_problem(428, "precondition-required");
    let changed = ann.patch(&house, me, "\"1\"", &value!({"name": "Anne", "zip": null})).await;
    assert_eq!((changed.status.as_u16(), changed.header("etag")), (200, "\"2\""));
    assert_eq!((&changed.json()["name"], &changed.json()["zip"]), (&value!("Anne"), &Value::Null));
    ann.patch(&house, me, "\"1\"", &value!({"name": "Anna"}))
        .await
        .assert_problem(412, "precondition-failed");

    let fresh = "battery staple";
    ann.patch(&house, me, "*", &value!({"password": fresh})).await.assert_problem(403, "password-wrong");
    let wrong = value!({"password": fresh, "current_password": "wrong horse"});
    ann.patch(&house, me, "*", &wrong).await.assert_problem(403, "password-wrong");
    let moved = value!({"email": "ann@other.example"});
    ann.patch(&house, me, "*", &moved).await.assert_problem(403, "password-wrong");
    let right = value!({"password": fresh, "current_password": PASSWORD});
    assert_eq!(ann.patch(&house, me, "\"2\"", &right).await.status, 200);
    elsewhere.get(&house, me).await.assert_problem(401, "session-ended");
    assert_eq!(ann.get(&house, me).await.status, 200, "the session that changed the password stays valid");
    try_sign_in(&house, "ann@example.com", PASSWORD).await.assert_problem(401, "credentials-wrong");
    assert_eq!(try_sign_in(&house, "ann@example.com", fresh).await.status, 201);
    house.close().await;
}

#[tokio::test]
async fn access_to_other_accounts_depends_on_role() {
    let house = start_node().await;
    let ann = create_user(&house, "ann@example.com").await;
    let bob = create_user(&house, "bob@example.com").await;
    let support = create_staff_user(&house, "support@example.com", Role::Support).await;
    let operator = create_staff_user(&house, "operator@example.com", Role::Operator).await;
    let of = |person: &SignedInUser| format!("/v1/accounts/{}", person.id);
    let absent = format!("/v1/accounts/{}", AccountId::from_parts(1, 0, 1));
    for path in [of(&bob), absent.clone()] {
        ann.get(&house, &path).await.assert_problem(403, "forbidden");
        ann.patch(&house, &path, "*", &value!({"name": "Eve"})).await.assert_problem(403, "forbidden");
        ann.delete(&house, &path, Some(value!({"current_password": PASSWORD})))
            .await
            .assert_problem(403, "forbidden");
    }
    ann.get(&house, "/v1/accounts/42").await.assert_problem(404, "unknown-account");
    support.get(&house, &absent).await.assert_problem(404, "unknown-account");

    assert_eq!(support.get(&house, &of(&bob)).await.status, 200);
    assert_eq!(support.patch(&house, &of(&bob), "*", &value!({"name": "Rob"})).await.status, 200);
    let taken_over = value!({"password": "battery staple", "current_password": PASSWORD});
    support.patch(&house, &of(&bob), "*", &taken_over).await.assert_problem(403, "forbidden");
    support
        .patch(&house, &of(&operator), "*", &value!({"name": "Eve"}))
        .await
        .assert_problem(403, "forbidden");
    support.delete(&house, &of(&operator), None).await.assert_problem(403, "forbidden");
    let organizer = create_staff_user(&house, "organizer@example.com", Role::Organizer).await;
    support.delete(&house, &of(&organizer), None).await.assert_problem(403, "forbidden");
    assert_eq!(operator.delete(&house, &of(&organizer), None).await.status, 204);

    let put = |by: &SignedInUser, of: &SignedInUser, roles: Value| {
        let request = by.build_request("PUT", &format!("/v1/accounts/{}/roles", of.id));
        with_json_body(request, &value!({"roles": roles}).to_string())
    };
    for by in [&ann, &support] {
        house.send(put(by, &ann, value!(["operator"]))).await.assert_problem(403, "forbidden");
    }
    house.send(put(&operator, &operator, value!([]))).await.assert_problem(403, "forbidden");
    house.send(put(&operator, &ann, value!(["king"]))).await.assert_problem(422, "invalid-body");
    let given = house.send(put(&operator, &ann, value!(["organizer"]))).await;
    assert_eq!((given.status.as_u16(), &given.json()["roles"]), (200, &value!(["customer", "organizer"])));
    assert_eq!(ann.get(&house, "/v1/accounts/me").await.status, 200);
    assert_eq!(house.send(put(&operator, &ann, value!([]))).await.status, 200);
    ann.get(&house, "/v1/accounts/me").await.assert_problem(401, "session-ended");
    assert_eq!(support.delete(&house, &of(&bob), None).await.status, 204);
    bob.get(&house, "/v1/accounts/me").await.assert_problem(401, "session-ended");
    house.close().await;
}

#[tokio::test]
async fn organizer_with_performances_on_sale_cannot_be_deleted() {
    let show = SalesFixture::without_webhooks().await;
    let house = &show.house;
    let olga = create_staff_user(house, "olga@example.com", Role::Organizer).await;
    let operator = create_staff_user(house, "operator@example.com", Role::Operator).await;
    let by = Actor { account: olga.id.parse().unwrap(), operator: true };
    let write = async |action| match house
        .app
        .replica
        .submit_catalog(None, marquee_state::catalog::ActionRequest { by, action })
        .await
    {
        Ok(Ok(marquee_state::catalog::Outcome::Created(made))) => Some(made[0]),
        Ok(Ok(_)) => None,
        refused => panic!("{refused:?}"),
    };
    let made = write(Action::CreateEvents { events: vec![(None, event_facts())] }).await;
    let event = made.and_then(CreatedEntity::event).unwrap();
    let hall = house.app.replica.catalog_cache().read().performance(show.performance).unwrap().hall;
    let offer = default_offer(&SaleTerms { hold_ms: 600_000, ticket_limit: 0 }, house.app.now_ms());
    let made = write(Action::CreatePerformance { key: None, event, event_owner: None, hall, offer }).await;
    let performance = made.and_then(CreatedEntity::performance).unwrap();

    let proof = || Some(value!({"current_password": PASSWORD}));
    let refused = olga.delete(house, "/v1/accounts/me", proof()).await;
    assert_eq!(refused.assert_problem(409, "still-selling")["event"], event.to_string());
    operator
        .delete(house, &format!("/v1/accounts/{}", olga.id), None)
        .await
        .assert_problem(409, "still-selling");
    write(Action::CancelPerformance { performance, version: None, reason: "Ill".to_owned() }).await;
    assert_eq!(olga.delete(house, "/v1/accounts/me", proof()).await.status, 204);
    show.close().await;
}

#[tokio::test]
async fn equivalent_email_encodings_map_to_one_account() {
    let house = start_node().await;
    let typed = "jan@bücher.example";
    let sent = "jan@xn--bcher-kva.example";
    assert_eq!(sign_up(&house, typed).await.json()["email"], sent);
    sign_up(&house, sent).await.assert_problem(409, "email-taken");
    for email in [typed, sent, "\u{202a}Jan@Bücher.example\u{202c}"] {
        assert_eq!(try_sign_in(&house, email, PASSWORD).await.status, 201, "{email:?}");
    }

    // Accounts created by earlier versions store the e-mail address without normalization.
    for (kept, other) in [
        ("ida@bücher.example", "ida@xn--bcher-kva.example"),
        ("lea@example.org\u{200b}", "lea@example.org\u{200b} "),
    ] {
        let account = NewAccount {
            email: serde_json::from_value(value!(kept)).unwrap(),
            name: "Ida".parse().unwrap(),
            zip: None,
            password: Password::new(PASSWORD),
        };
        create_account(&house.app.replica, &house.app.passwords, None, account, Roles::default())
            .await
            .unwrap();
        for email in [kept, other] {
            assert_eq!(try_sign_in(&house, email, PASSWORD).await.status, 201, "{email:?}");
        }
    }
    sign_up(&house, "ida@bücher.example").await.assert_problem(409, "email-taken");
    let ann = create_user(&house, "ann@example.com").await;
    let patch = value!({"email": "ida@bücher.example", "current_password": PASSWORD});
    ann.patch(&house, "/v1/accounts/me", "*", &patch).await.assert_problem(409, "email-taken");
    house.close().await;
}

#[tokio::test]
async fn retry_with_the_same_idempotency_key_gets_the_first_response() {
    let house = start_node().await;
    let keyed = |path: &str, key: &str, body: &str| {
        with_json_body(build_request("POST", path).header("idempotency-key", key), body)
    };
    let body = sign_up_body("ann@example.com");
    let first = house.send(keyed("/v1/accounts", "one", &body)).await;
    let again = house.send(keyed("/v1/accounts", "one", &body)).await;
    assert_eq!((first.status.as_u16(), again.status.as_u16()), (201, 201));
    assert_eq!(first.json(), again.json());
    let other = sign_up_body("bob@example.com");
    house.send(keyed("/v1/accounts", "one", &other)).await.assert_problem(422, "key-reused");
    try_sign_in(&house, "bob@example.com", PASSWORD).await.assert_problem(401, "credentials-wrong");

    let body = value!({"email": "ann@example.com", "password": PASSWORD}).to_string();
    let first = house.send(keyed("/v1/sessions", "two", &body)).await.json();
    let again = house.send(keyed("/v1/sessions", "two", &body)).await.json();
    assert_eq!(first, again, "the same tokens");
    assert_ne!(
        first["refresh_token"],
        house.send(keyed("/v1/sessions", "three", &body)).await.json()["refresh_token"]
    );
    let ann = SignedInUser::from_session(&first);
    assert_eq!(ann.get(&house, "/v1/accounts/me").await.status, 200);
    house.close().await;
}

#[tokio::test]
async fn password_guessing_is_rate_limited() {
    let rate = RateLimit { per_minute: 1, burst: 3 };
    let limits = Limits { sign_in: rate, ..Limits::default() };
    let mut settings = Settings { limits, ..test_settings() };
    settings.http.trusted_proxies = vec!["127.0.0.0/8".parse().unwrap()];
    let house = TestNode::start_with(settings, None, |_app, router| router).await;
    let ann = create_user(&house, "ann@example.com").await;
    for _right in 0..9 {
        sign_in(&house, "ann@example.com").await;
    }
    for _wrong in 0..3 {
        try_sign_in(&house, "ann@example.com", "wrong horse").await.assert_problem(401, "credentials-wrong");
    }
    let refused = try_sign_in(&house, "ann@example.com", PASSWORD).await;
    refused.assert_problem(429, "rate-limited");
    assert!(refused.header("retry-after").parse::<u64>().unwrap() > 0);
    let elsewhere = build_request("POST", "/v1/sessions").header("x-forwarded-for", "203.0.113.9");
    let right = value!({"email": "ann@example.com", "password": PASSWORD}).to_string();
    assert_eq!(
        house.send(with_json_body(elsewhere, &right)).await.status,
        201,
        "failures from one IP address do not lock out another"
    );
    let guess = value!({"current_password": "wrong horse"});
    for _wrong in 0..3 {
        ann.delete(&house, "/v1/accounts/me", Some(guess.clone()))
            .await
            .assert_problem(403, "password-wrong");
    }
    ann.delete(&house, "/v1/accounts/me", Some(guess)).await.assert_problem(429, "rate-limited");
    assert_eq!(ann.get(&house, "/v1/accounts/me").await.status, 200, "existing sessions keep working");
    house.close().await;
}

#[tokio::test]
async fn deleting_an_account_removes_its_personal_data() {
    let house = start_node().await;
    let ann = create_user(&house, "ann@example.com").await;
    let id: AccountId = ann.id.parse().unwrap();
    let order = place_free_order(&house, id).await;
    let order_now = || house.app.replica.snapshot().unwrap().ledger().unwrap().order(order).unwrap().unwrap();
    let listed = || house.app.replica.snapshot().unwrap().accounts().orders(id, None, 9).unwrap();
    wait_until(|| listed() == [order]).await;
    assert_eq!(order_now().buyer.email, "ann@example.com");

    let me = "/v1/accounts/me";
    ann.delete(&house, me, None).await.assert_problem(403, "password-wrong");
    let wrong = value!({"current_password": "wrong horse"});
    ann.delete(&house, me, Some(wrong)).await.assert_problem(403, "password-wrong");
    assert_eq!(ann.delete(&house, me, Some(value!({"current_password": PASSWORD}))).await.status, 204);
    ann.get(&house, me).await.assert_problem(401, "session-ended");
    refresh_session(&house, &ann.refresh).await.assert_problem(401, "refresh-invalid");
    try_sign_in(&house, "ann@example.com", PASSWORD).await.assert_problem(401, "credentials-wrong");

    let is_anonymous = |order: &Order| order.buyer.email.is_empty() && order.buyer.account.is_none();
    wait_until(|| is_anonymous(&order_now())).await;
    wait_until(|| listed().is_empty()).await;
    assert_eq!(order_now().tickets.len(), 1, "sold tickets remain");
    assert_ne!(create_user(&house, "ann@example.com").await.id, ann.id, "the e-mail address can be reused");
    house.close().await;
}

/// Waits until the condition holds, which the outbox brings about asynchronously.
async fn wait_until(mut so: impl FnMut() -> bool) {
    while !so() {
        tokio::task::yield_now().await;
    }
}

/// Creates an order for one free general-admission ticket.
async fn place_free_order(house: &TestNode, account: AccountId) -> OrderId {
    let hall = HallId::from_parts(1, 1, 1);
    let performance = PerformanceId::from_parts(2, 1, 2);
    let area = Area { section: 0, name: "Floor".to_owned(), category: 0, capacity: 10 };
    let layout = Layout {
        sections: vec!["Floor".to_owned()],
        categories: vec!["A".to_owned()],
        rows: Vec::new(),
        areas: vec![area],
        sight: None,
    };
    let always = 4_000_000_000_000;
    let terms = Terms {
        event: EventId::from_parts(3, 1, 3),
        hall,
        layout_version: 1,
        starts_at_ms: always,
        on_sale_from_ms: 0,
        on_sale_until_ms: always,
        currency: "USD".parse().unwrap(),
        concessions: vec!["adult".to_owned()],
        prices: vec![Price { category: 0, concession: 0, amount: 0 }],
        refund: RefundPolicy { until_ms_before: 0, share_basis_points: 10_000, halves_up: false },
        ticket_limit: 0,
        hold_ms: 600_000,
        extension_ms: 300_000,
        payment_ms: 600_000,
        occupancy: None,
        rules: None,
    };
    let hold = HoldRequest {
        performance,
        holder: Holder::Account(account),
        selection: Selection::Areas(vec![AreaRequest { area: 0, concession: 0, quantity: 1 }]),
        secret: Secret(7),
        options: None,
    };
    let buyer = Buyer {
        account: Some(account),
        email: "ann@example.com".to_owned(),
        name: "Ann Archer".to_owned(),
        language: String::new(),
    };
    let payment = PaymentChoice {
        gateway: "sandbox".to_owned(),
        method: "card_ok".to_owned(),
        return_url: String::new(),
        seller: String::new(),
        connected: None,
        marketing: None,
        checkout: None,
    };
    apply_ledger_command(house, Command::DefineLayout { hall, version: 1, layout }).await;
    apply_ledger_command(house, Command::OpenPerformance { performance, terms }).await;
    let bought = apply_ledger_command(house, Command::Buy { hold, buyer, payment }).await;
    let Outcome::Ordered { order, .. } = bought else { panic!("{bought:?}") };
    order
}

pub(crate) async fn apply_ledger_command(house: &TestNode, command: Command) -> Outcome {
    let request = marquee_ledger::Request { key: None, command };
    house.app.replica.submit_ledger(request).await.unwrap().result.unwrap()
}
