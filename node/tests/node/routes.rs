//! Checks the route table against the node: access rules, rate limits and the generated reference page.

use std::fmt::Write;
use std::path::Path;

use marquee_config::{ByteSize, Limits, Mail, MailServer, PasswordCost, RateLimit, Settings};
use marquee_node::accounts::{Role, Roles, SessionId};
use marquee_node::http::routes;
use marquee_node::http::routing::{Body, Decider, Rate, Route, Who};
use serde_json::json as value;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::cluster::signed_in;
use crate::house::{Answer, House, ask, json};
use crate::pages::{Browser, text};

/// Renders `docs/routes.md`.
fn manual() -> String {
    let mut page = "# Routes\n\n\
        This page lists every route that a node serves. It is generated from `node/http/src/routes.rs`. For the request \
        and response bodies of the API, open `/docs` on any node.\n\n\
        - **Access**: a *holder* has the resource's token, is signed in to the account that owns it, or is its seller. \
        *Staff* are box office members, authenticated by key or account, and the venue's organizer. Operators have the \
        permissions of all other roles. Ownership of the event, venue or order is checked separately.\n\
        - **Handled by**: *leader for X* is the Raft leader of the group that owns X. You can send the request to any \
        node, which forwards it.\n\
        - ¹ A stricter rate limit applies (`limits.sign_in`). ² The body size limit is `limits.upload` instead of \
        `limits.body`. ³ The body is an [image](pictures.md).\n\n\
        | Method | Path | Access | Handled by |\n|---|---|---|---|\n"
        .to_owned();
    for Route { method, path, decider, who, rate, body, .. } in routes::ALL {
        let mark = match (rate, body) {
            (Rate::Guess, _) => " ¹",
            (Rate::Usual, Body::Large) => " ²",
            (Rate::Usual, Body::Photo) => " ³",
            (Rate::Usual, Body::Small) => "",
        };
        let who = match who {
            Who::Anyone => "anyone",
            Who::Holder => "holder",
            Who::SignedIn => "signed-in user",
            Who::Organizer => "organizer",
            Who::Staff => "staff",
            Who::Support => "support",
            Who::Operator => "operator",
        };
        let decider = match decider {
            Decider::Copy => "any node, from its catalog copy",
            Decider::Anywhere => "any node",
            Decider::Id => "leader for `{id}`",
            Decider::Session => "leader for the session's account",
            Decider::Events => "leader for all events",
            Decider::Email => "leader for the e-mail address",
            Decider::RefreshToken | Decider::AccountLink => "leader for the token's account",
            Decider::Door => "leader for the scanner's office or the ticket",
            Decider::FullNode => "any full node",
            Decider::HoldId => "leader for `hold_id`",
            Decider::HallId => "leader for `hall_id`",
            Decider::PerformanceId => "leader for `performance_id`",
        };
        writeln!(page, "| {method} | `{path}`{mark} | {who} | {decider} |").unwrap();
    }
    page
}

/// Set `WRITE_DOCS=1` to regenerate the page.
#[test]
fn route_reference_is_up_to_date() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/routes.md");
    if std::env::var_os("WRITE_DOCS").is_some() {
        std::fs::write(&path, manual()).unwrap();
    }
    let page = std::fs::read_to_string(&path).unwrap_or_default();
    assert_eq!(page, manual(), "run this test with WRITE_DOCS=1 and commit docs/routes.md");
}

/// The roles to test with. `None` is a guest.
const CALLERS: [Option<Role>; 6] = [
    None,
    Some(Role::Customer),
    Some(Role::Organizer),
    Some(Role::BoxOffice),
    Some(Role::Support),
    Some(Role::Operator),
];

/// Returns the problem code if the request was rejected by authentication, authorization or the CSRF check.
fn refusal(answer: &Answer) -> Option<&'static str> {
    let codes = ["unauthenticated", "forbidden", "csrf-token-wrong"];
    if answer.status == 303 && answer.header("location").starts_with("/sign-in?then=") {
        return Some("unauthenticated");
    }
    let is_page = answer.header("content-type").starts_with("text/html");
    match is_page {
        true => codes.into_iter().find(|code| text(answer).contains(&format!("data-code=\"{code}\""))),
        false if answer.status == 401 || answer.status == 403 => {
            codes.into_iter().find(|code| answer.json()["code"] == *code)
        }
        false => None,
    }
}

#[tokio::test]
async fn every_route_enforces_its_declared_access() {
    let limits = Limits { loopback_exempt: true, ..Limits::default() };
    let house = House::with(Settings { limits, ..Settings::default() }, None, |_app, router| router).await;
    let token = signed_in(&house, "ann@example.com", None).await;
    let account = house.app.tokens.check(&token, house.app.now_ms()).unwrap().account;
    for route in routes::ALL {
        // The ids do not exist, so an authorized caller gets a not-found error and nothing changes.
        let path = route
            .path
            .replace("accounts/{id}", "accounts/me")
            .replace("{id}", "ord_01kc0000000000000000000000");
        let path = path.replace(['{', '}', '*'], "");
        for caller in CALLERS {
            let token = caller.map(|role| {
                let (now_ms, roles) = (house.app.now_ms(), Roles::default().with(role));
                house.app.tokens.issue(account, SessionId::random(now_ms), roles, now_ms).0
            });
            let method = route.method.as_str();
            let answer = if path.starts_with("/v1/") {
                let mut request = ask(method, &path);
                if let Some(token) = token {
                    request = request.header("authorization", format!("Bearer {token}"));
                }
                house.send(json(request, "{}")).await
            } else {
                let mut browser = Browser::new(&house);
                browser.cookies.extend(token.map(|token| ("marquee_access".to_owned(), token)));
                // Form submissions need a CSRF token from one of the node's pages.
                let home =
                    if method == "POST" { text(&browser.get("/").await).to_owned() } else { String::new() };
                let csrf = home.split_once("name=\"csrf-token\" content=\"");
                let csrf = csrf.and_then(|(_before, rest)| rest.split('"').next()).unwrap_or_default();
                browser.send(method, &path, &format!("csrf={csrf}")).await
            };
            let expected = match (route.who, caller) {
                (Who::Anyone | Who::Holder, _) => continue,
                (_, None) => Some("unauthenticated"),
                (Who::Staff, Some(Role::Customer | Role::Support)) => Some("forbidden"),
                (who, Some(role)) => match who.role() {
                    Some(needed) if !Roles::default().with(role).may_act_as(needed) => Some("forbidden"),
                    Some(_) | None => None,
                },
            };
            assert_eq!(refusal(&answer), expected, "{} {path} by {caller:?}: {answer:?}", route.method);
        }
    }
    house.close().await;
}

#[tokio::test]
async fn unauthenticated_uploads_are_rejected_before_the_body_arrives() {
    let house = House::open().await;
    for route in routes::ALL.iter().filter(|route| route.body != Body::Small) {
        let path = route.path.replace("{id}", "ven_01kc0000000000000000000000");
        let head = format!(
            "{} {path} HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\ncontent-length: 16000000\r\n\r\n",
            route.method
        );
        let mut connection = TcpStream::connect(house.address).await.unwrap();
        connection.write_all(head.as_bytes()).await.unwrap();
        let mut answer = [0; 12];
        connection.read_exact(&mut answer).await.unwrap();
        assert_eq!(&answer, b"HTTP/1.1 401", "{path}");
    }
    house.close().await;
}

#[tokio::test]
async fn guessable_routes_are_rate_limited() {
    // The limit across all accounts is five times the limit for one account.
    let sign_in = RateLimit { per_minute: 1, burst: 1 };
    for route in routes::ALL.iter().filter(|route| route.rate == Rate::Guess) {
        let limits = Limits { sign_in, ..Limits::default() };
        let mut settings = Settings { limits, ..Settings::default() };
        settings.cluster.accounts.password =
            PasswordCost { memory: ByteSize::kib(64), iterations: 1, parallelism: 1 };
        // The e-mail recovery routes exist only if a mail server is configured. Nothing listens on this port.
        let server = MailServer { url: "smtp://127.0.0.1:1".to_owned(), ..MailServer::default() };
        settings.cluster.mail =
            Mail { from: "tickets@example.com".to_owned(), servers: vec![server], ..Mail::default() };
        let house = House::with(settings, None, |_app, router| router).await;
        let mut statuses = Vec::new();
        for nth in 0..7 {
            let email = format!("ann{nth}@example.com");
            let answer = if route.path.starts_with("/v1/") {
                let mut body = value!({"email": email, "password": "correct horse"});
                if std::ptr::eq(*route, &routes::ACCOUNTS) {
                    body["name"] = value!("Ann");
                }
                if std::ptr::eq(*route, &routes::OFFICE_SHIFTS_POST) {
                    body = value!({"name": email, "password": "correct horse"});
                }
                let path = route.path.replace("{id}", "ven_01kc0000000000000000000000");
                house.post(&path, &body.to_string()).await
            } else {
                let mut browser = Browser::new(&house);
                let page = browser.get(route.path).await;
                let fields = [("email", email.as_str()), ("name", "Ann"), ("password", "correct horse")];
                browser.submit(&page, route.path, &fields).await
            };
            statuses.push(answer.status.as_u16());
        }
        assert!(!statuses[..5].contains(&429) && statuses[5..] == [429, 429], "{route:?}: {statuses:?}");
        house.close().await;
    }
}
