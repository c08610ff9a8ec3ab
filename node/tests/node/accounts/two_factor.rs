//! Two-factor authentication, the staff policy, and roles that are granted during a session.

use std::net::SocketAddr;
use std::time::Duration;

use marquee_config::{RateLimit, Settings};
use marquee_http::limits::rate_limits::RateLimiter;
use marquee_mail::MailCatcher;
use marquee_services::accounts::second_factor::ChangeRequest;
use marquee_state::accounts::second_factor::TotpSecret;
use marquee_state::accounts::{Password, Role, Roles, SessionId};
use marquee_state::levels;
use serde_json::{Value, json};

use crate::accounts::email_verification::confirm_email;
use crate::fixtures::sales_fixture::{PASSWORD, STRANGER, SalesFixture};
use crate::fixtures::test_cluster::{TestCluster, with_timeout};
use crate::fixtures::test_node::{TestResponse, build_request, send, with_json_body};
use crate::messaging::transactional_email::{
    first_link, start_with_mail, start_with_mail_settings, wait_for_email,
};
use crate::operations::administration;
use crate::operations::administration::{create_and_sign_in, send_with_token};
use crate::web::pages::{Browser, body_text, field_value};

const TWO_FACTOR: &str = "/v1/accounts/me/two-factor";

async fn call(
    node: SocketAddr,
    method: &str,
    path: &str,
    headers: &[(&str, &str)],
    body: &Value,
) -> TestResponse {
    let request = headers
        .iter()
        .fold(build_request(method, path), |request, (name, value)| request.header(*name, *value));
    send(node, with_json_body(request, &body.to_string())).await
}

/// Enrolls the session's account. Returns the next unused code from its app, and its recovery codes.
pub(crate) async fn enroll(
    node: SocketAddr,
    bearer: &str,
    password: &str,
    now_ms: u64,
) -> (String, Vec<String>) {
    let headers = [("authorization", bearer)];
    assert!(call(node, "GET", TWO_FACTOR, &headers, &json!({})).await.json()["secret"].is_null());
    let confirmation = json!({"current_password": password});
    let key = call(node, "POST", &format!("{TWO_FACTOR}/key"), &headers, &confirmation).await.json();
    let secret = data_encoding::BASE32_NOPAD.decode(key["secret"].as_str().unwrap().as_bytes()).unwrap();
    let secret = TotpSecret(secret.try_into().unwrap());
    let body = json!({"current_password": password, "code": secret.code_at(now_ms)});
    let enabled = call(node, "POST", TWO_FACTOR, &headers, &body).await;
    assert_eq!(enabled.status, 200, "{enabled:?}");
    (
        secret.code_at(now_ms + 30_000),
        serde_json::from_value(enabled.json()["recovery_codes"].clone()).unwrap(),
    )
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_code_at_two_nodes_at_once_works_once() {
    let town = TestCluster::open(2, 1).await;
    for node in [1, 2] {
        let is_current = |app: &marquee_http::App| app.replica.group().level() >= levels::SECOND_FACTORS;
        town.wait_until("the group supports second factors", node, is_current).await;
    }
    let bearer = format!("Bearer {}", town.operator_token());
    let (code, recovery) =
        enroll(town.address(1), &bearer, administration::PASSWORD, town.app(1).now_ms()).await;
    let marked = async {
        let app = town.app(2);
        while !app.tokens.check(town.operator_token(), app.now_ms()).unwrap().roles.has_second_factor() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    with_timeout("the other node learns of the session's new roles", marked).await;

    let body = json!({"email": "ops@example.com", "password": administration::PASSWORD, "code": code});
    let sign_in = async |node: u64, key: &str| {
        call(town.address(node), "POST", "/v1/sessions", &[("idempotency-key", key)], &body).await
    };
    let (one, two) = tokio::join!(sign_in(1, "one"), sign_in(2, "two"));
    let (winner, key, loser) = if one.status == 201 { (one, "one", two) } else { (two, "two", one) };
    assert_eq!(winner.status, 201, "{winner:?}");
    loser.assert_problem(403, "code-wrong");
    assert_eq!(sign_in(2, key).await.json(), winner.json(), "a retry gets the same session");

    let issue_token = async |node: u64, code: &str| {
        let headers = [("authorization", bearer.as_str()), ("marquee-otp", code)];
        call(town.address(node), "POST", "/v1/cluster/tokens", &headers, &json!({})).await
    };
    issue_token(2, "").await.assert_problem(403, "code-required");
    assert_eq!(issue_token(2, &recovery[0]).await.status, 200);
    issue_token(1, &recovery[0]).await.assert_problem(403, "code-wrong");
    town.stop_all().await;
}

#[tokio::test]
async fn password_reset_asks_for_a_code() {
    let (show, catcher) = start_with_mail().await;
    let ann = show.sign_up("ann@example.com", "Ann Archer").await;
    confirm_email(&show, &catcher, "ann@example.com").await;
    let (code, _recovery) = enroll(show.house.address, &ann, PASSWORD, show.house.app.now_ms()).await;
    wait_for_email(&catcher, "ann@example.com", "Two-factor authentication was turned on").await;

    let mut browser = Browser::new(&show.house);
    let form = browser.get("/forgotten-password").await;
    browser.submit(&form, "/forgotten-password", &[("email", "ann@example.com")]).await;
    let path = first_link(&wait_for_email(&catcher, "ann@example.com", "Choose a new password").await);
    let form = browser.get(&path).await;
    let chosen = [("token", path.split_once("token=").unwrap().1), ("password", "a staple of horses")];
    let second_step = browser.submit(&form, "/new-password", &chosen).await;
    assert!(!body_text(&second_step).contains("a staple of horses"));
    assert!(!browser.cookies.contains_key("marquee_access"));
    let session = |password: &str| json!({"email": "ann@example.com", "password": password});
    show.post("/v1/sessions", &[], &session(PASSWORD)).await.assert_problem(401, "credentials-wrong");
    show.post("/v1/sessions", &[], &session("a staple of horses")).await.assert_problem(403, "code-required");

    let token = field_value(&second_step, "token");
    let fields = |code| [("token", token.as_str()), ("code", code), ("then", "/account/two-factor")];
    let wrong = browser.submit(&second_step, "/sign-in/code", &fields("guess")).await;
    assert!(body_text(&wrong).contains("data-code=\"code-wrong\""), "{}", body_text(&wrong));
    let signed_in = browser.submit(&wrong, "/sign-in/code", &fields(code.as_str())).await;
    assert!(body_text(&browser.follow(&signed_in).await).contains("data-testid=\"two-factor-on\""));
    show.close().await;
}

#[tokio::test]
async fn staff_policy_withholds_roles_and_granted_roles_apply_at_once() {
    let mut settings = Settings::default();
    settings.cluster.accounts.staff_requires_second_factor = true;
    settings.cluster.accounts.staff_session_max = Some(Duration::from_secs(3_600));
    let (show, _catcher) = start_with_mail_settings(settings).await;
    let house = &show.house;
    let now_ms = show.house.app.now_ms();
    let operator = create_and_sign_in(house, "ops@example.org", Some(Role::Operator)).await;
    let ann = create_and_sign_in(house, "ann@example.com", None).await;
    let account_of = |token: &str| house.app.tokens.check(token, now_ms).unwrap().account;
    let path = format!("/v1/accounts/{}/roles", account_of(&ann));
    let body = json!({"roles": ["organizer"]});
    send_with_token(house, &operator, "PUT", &path, &body)
        .await
        .assert_problem(403, "staff-two-factor-required");
    let mut browser = Browser::new(house);
    browser.cookies.insert("marquee_access".to_owned(), operator.clone());
    assert_eq!(browser.get("/support").await.header("location"), "/account/two-factor");
    let start = browser.get("/account/two-factor").await;
    assert!(!body_text(&start).contains("otpauth://totp/"));
    for (password, shows_key) in [("not the password", false), (administration::PASSWORD, true)] {
        let fields = [("change", "show_key"), ("current_password", password)];
        let page = browser.submit(&start, "/account/two-factor", &fields).await;
        assert_eq!(body_text(&page).contains("otpauth://totp/"), shows_key);
    }

    let bearer = format!("Bearer {operator}");
    let (code, _recovery) =
        enroll(house.address, &bearer, administration::PASSWORD, house.app.now_ms()).await;
    send_with_token(house, &operator, "PUT", &path, &body).await.assert_problem(403, "code-required");
    browser.cookies.insert("marquee_access".to_owned(), ann.clone());
    assert_ne!(browser.get("/organizer").await.status, 200);
    let headers = [("authorization", bearer.as_str()), ("marquee-otp", code.as_str())];
    assert_eq!(call(house.address, "PUT", &path, &headers, &body).await.status, 200);
    assert_eq!(browser.get("/organizer").await.status, 200);

    assert!(body_text(&browser.get("/sign-in?again").await).contains("data-code=\"session-too-old\""));

    let roles = Roles::default().with(Role::Operator).with_second_factor();
    let old_session = SessionId::random(now_ms - 3_600_001);
    let (old, _claims) = house.app.tokens.issue(account_of(&operator), old_session, roles, now_ms);
    send_with_token(house, &old, "PUT", &path, &body).await.assert_problem(403, "staff-session-expired");
    show.close().await;
}

async fn request_reset_link(show: &SalesFixture, catcher: &MailCatcher, email: &str) -> String {
    let mut browser = Browser::new(&show.house);
    let form = browser.get("/forgotten-password").await;
    browser.submit(&form, "/forgotten-password", &[("email", email)]).await;
    first_link(&wait_for_email(catcher, email, "Choose a new password").await)
}

async fn choose_password(show: &SalesFixture, link: &str) -> TestResponse {
    let mut browser = Browser::new(&show.house);
    let (path, token) = link.split_once("?token=").unwrap();
    let form = browser.get(link).await;
    browser.submit_once(&form, path, &[("token", token), ("password", "a staple of horses")]).await
}

#[tokio::test]
async fn owner_of_the_email_address_takes_over_an_unconfirmed_account() {
    const ACCOUNT: &str = "/v1/accounts/me";
    const CHANGED: &str = "changed by the stranger";
    let preferences = marquee_http::routes::NOTIFICATION_PREFERENCES.path;
    let (show, catcher) = start_with_mail().await;
    for (email, uses_reset) in [("ann@example.com", true), ("bob@example.com", false)] {
        let stranger = show.sign_up(email, "Eve").await;
        let headers = [("authorization", stranger.as_str()), ("if-match", "*")];
        let key =
            show.post(&format!("{TWO_FACTOR}/key"), &headers, &json!({"current_password": PASSWORD})).await;
        key.assert_problem(409, "address-unproved");
        let enrollment = json!({"current_password": PASSWORD, "code": "123456"});
        show.post(TWO_FACTOR, &headers, &enrollment).await.assert_problem(409, "address-unproved");

        let reset = request_reset_link(&show, &catcher, email).await;
        let change = json!({"email": "eve@example.org", "password": CHANGED, "current_password": PASSWORD});
        assert_eq!(show.send("PATCH", ACCOUNT, &headers, &change).await.status, 200);
        let keep = first_link(&wait_for_email(&catcher, email, "Your e-mail address is being changed").await);
        assert_eq!(show.send("PUT", preferences, &headers, &json!({"push": ["bookings"]})).await.status, 200);
        // Enroll as earlier releases allowed.
        let app = &show.house.app;
        let password = || Some(Password::new(CHANGED));
        let by = app.tokens.check(stranger.trim_start_matches("Bearer "), app.now_ms()).unwrap();
        let code = app.accounts().enrollment_key(&by, password()).await.unwrap().0.code_at(app.now_ms());
        let request = ChangeRequest { by: &by, key: None, code: Some(&code) };
        app.accounts().enable_second_factor(request, password(), [1; 32]).await.unwrap();

        let link = if uses_reset { &reset } else { &keep };
        assert_eq!(choose_password(&show, link).await.header("location"), "/account?saved=password");
        for link in [&reset, &keep] {
            assert_eq!(choose_password(&show, link).await.status, 410);
        }
        show.get(ACCOUNT, &headers).await.assert_problem(401, "session-ended");
        // Signing in ignores an invalid access token.
        let session = show
            .post("/v1/sessions", &headers, &json!({"email": email, "password": "a staple of horses"}))
            .await;
        let owner = format!("Bearer {}", session.json()["access_token"].as_str().unwrap());
        let account = show.get(ACCOUNT, &[("authorization", &owner)]).await.json();
        assert_eq!((&account["email_proved"], &account["next_email"]), (&json!(true), &Value::Null));
        assert_eq!(show.get(preferences, &[("authorization", &owner)]).await.json()["push"], json!([]));
    }
    show.close().await;
}

#[tokio::test]
async fn unconfirmed_operator_keeps_the_second_factor_after_a_password_reset() {
    let (show, catcher) = start_with_mail().await;
    let token = create_and_sign_in(&show.house, "ops@example.org", Some(Role::Operator)).await;
    enroll(show.house.address, &format!("Bearer {token}"), administration::PASSWORD, show.house.app.now_ms())
        .await;
    let link = request_reset_link(&show, &catcher, "ops@example.org").await;
    assert!(body_text(&choose_password(&show, &link).await).contains("action=\"/sign-in/code\""));
    show.close().await;
}

#[tokio::test]
async fn customer_enrolls_without_confirmation_if_email_is_disabled() {
    let show = SalesFixture::without_webhooks().await;
    let ann = show.sign_up("ann@example.com", "Ann").await;
    let (_code, recovery) = enroll(show.house.address, &ann, PASSWORD, show.house.app.now_ms()).await;
    assert_eq!(recovery.len(), 10);
    show.close().await;
}

#[test]
fn known_browser_of_a_previous_holder_does_not_lock_out_the_owner() {
    let sign_in = RateLimit { per_minute: 1, burst: 2 };
    let limits = marquee_config::Limits { sign_in, ..marquee_config::Limits::default() };
    let limiter = RateLimiter::new(&limits, &[]);
    let may_try = |host: u8| limiter.start_auth_attempt("ann", [192, 0, 2, host].into(), true).is_ok();
    assert_eq!((0..99).filter(|_guess| may_try(1)).count(), 4);
    assert!(may_try(2));
}

#[tokio::test]
async fn second_factor_survives_a_reset_after_an_operator_changes_the_email_address() {
    let (show, catcher) = start_with_mail().await;
    let ann = show.sign_up("ann@example.com", "Ann").await;
    confirm_email(&show, &catcher, "ann@example.com").await;
    let account = show.get("/v1/accounts/me", &[("authorization", &ann)]).await.json();
    enroll(show.house.address, &ann, PASSWORD, show.house.app.now_ms()).await;
    let operator = show.bearer(STRANGER, &[Role::Operator]);
    let path = format!("/v1/accounts/{}", account["id"].as_str().unwrap());
    for email in ["ann@example.net", "ann@example.org"] {
        let headers = [("authorization", operator.as_str()), ("if-match", "*")];
        assert_eq!(
            show.send("PATCH", &path, &headers, &json!({"email": email})).await.json()["email_proved"],
            false
        );
    }
    let link = request_reset_link(&show, &catcher, "ann@example.org").await;
    assert!(body_text(&choose_password(&show, &link).await).contains("action=\"/sign-in/code\""));
    show.close().await;
}

#[tokio::test]
async fn unconfirmed_member_of_an_approved_organization_keeps_the_second_factor() {
    use marquee_state::organizations::{Command, OrganizationStatus};
    let (show, catcher) = start_with_mail().await;
    let app = &show.house.app;
    let ann = show.sign_up("ann@example.com", "Ann").await;
    let owner = app.tokens.check(ann.trim_start_matches("Bearer "), app.now_ms()).unwrap().account;
    let create = Command::Create { owner, status: OrganizationStatus::Active, profile: Vec::new() };
    app.replica.submit(None, create).await.unwrap().unwrap();
    enroll(show.house.address, &ann, PASSWORD, app.now_ms()).await;
    let link = request_reset_link(&show, &catcher, "ann@example.com").await;
    assert!(body_text(&choose_password(&show, &link).await).contains("action=\"/sign-in/code\""));
    show.close().await;
}

#[tokio::test]
async fn only_one_of_two_simultaneous_claims_succeeds() {
    let (show, catcher) = start_with_mail().await;
    show.sign_up("ann@example.com", "Eve").await;
    let link = request_reset_link(&show, &catcher, "ann@example.com").await;
    let (first, second) = tokio::join!(choose_password(&show, &link), choose_password(&show, &link));
    let mut statuses = [first.status.as_u16(), second.status.as_u16()];
    statuses.sort_unstable();
    assert_eq!(statuses, [303, 410]);
    show.close().await;
}
