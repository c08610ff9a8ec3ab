//! Checks the route table against the node: access rules, rate limits and the generated reference page.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::path::Path;

use marquee_config::{Limits, Mail, MailServer, RateLimit, Settings};
use marquee_http::routes;
use marquee_http::routing::{
    AccessRule, Auditing, BodyLimit, RateLimitClass, Route, RouteFlag, RoutePolicy, RoutingRule,
};
use marquee_state::accounts::{Role, Roles, SessionId};
use serde_json::json as value;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::decisions::route_table::{ROWS, TABLE};
use crate::fixtures::test_node::{TestNode, TestResponse, build_request, with_json_body};
use crate::operations::administration::create_and_sign_in;
use crate::web::pages::{Browser, body_text};

/// The staff pages that people bookmark, or that e-mails link to.
const LINKED_STAFF_PAGES: [&str; 9] = [
    "/operator",
    "/operator/organizations",
    "/organizer",
    "/organizer/host-name",
    "/organizer/invoicing",
    "/organizer/orders/{id}",
    "/organizer/payouts",
    "/organizer/setup",
    "/organizer/team",
];

/// The prefixes of public paths that only Marquee's own pages and scripts use.
const INTERNAL_PREFIXES: [&str; 9] = [
    "/assets/",
    "/checkout/{id}/changes",
    "/continue/",
    "/docs/",
    "/door-worker.js",
    "/session",
    "/sign-in/return",
    "/styleguide",
    "/switch-worker.js",
];

/// Returns whether the manual lists the route: it belongs to the API, or people link to it.
fn is_in_manual(route: &Route) -> bool {
    if route.path.starts_with("/v1/") {
        return true;
    }
    if !route.method.is_safe() {
        // Mail clients submit this form for a one-click unsubscribe.
        return route.path == "/letters/{token}";
    }
    let is_public = matches!(route.who, AccessRule::Anyone | AccessRule::Holder | AccessRule::SignedIn);
    let is_internal = INTERNAL_PREFIXES.iter().any(|prefix| route.path.starts_with(prefix));
    (is_public && !is_internal) || LINKED_STAFF_PAGES.contains(&route.path)
}

/// Renders `docs/routes.md`.
fn render_routes_page() -> String {
    let mut page = "# Routes\n\n\
        This page lists the [API](#api), and the [pages and files](#pages-and-files) that people link to. It is generated \
        from `node/http/src/routes.rs`, which also has the forms and the other staff pages. For the request and response \
        bodies of the API, open `/docs` on any node.\n\n\
        - **Access**: a *holder* has the resource's token, is signed in to the account that owns it, or is its seller. \
        *Staff* are box office members, authenticated by key or account, and the venue's organizer. Operators have the \
        permissions of all other roles. A member of an organization needs the [permission](security.md#authorization) in parentheses.\n\
        - **Handled by**: *leader for X* is the Raft leader of the group that owns X. You can send the request to any \
        node, which forwards it.\n\
        - **Cost**: the number of requests that a call counts as in the [rate limits](overload.md#route-costs).\n\
        - **Shedding**: the route's class in [load shedding](overload.md#load-shedding).\n\
        - **Caching**: the [caches](security.md#caching-and-indexing) that may store a response.\n\
        - **Audit**: the [audit log](organizations.md#audit-log) records a `Change`, `Import` or `Export` by \
        members, API keys, support staff and operators, and a `Read` only by the last two. The entry's action is in parentheses.\n\
        - **Seller's host**: whether a storefront's own host name serves the route.\n\
        - ¹ A stricter rate limit applies (`limits.sign_in`). ² The body size limit is `limits.upload` instead of \
        `limits.body`. ³ The body is an [image](pictures.md).\n"
        .to_owned();
    let (listed, omitted): (Vec<&Route>, Vec<&Route>) =
        routes::ALL.iter().partition(|route| is_in_manual(route));
    let (api, pages): (Vec<&Route>, Vec<&Route>) =
        listed.iter().partition(|route| route.path.starts_with("/v1/"));
    page += "\n## API\n\n";
    page += &render_table(&api);
    page += "\n## Pages and files\n\n\
        The [monitoring listener](monitoring.md#health-checks) serves `/healthz`, `/readyz` and `/metrics`.\n\n";
    page += &render_table(&pages);
    page +=
        "\n## Audit actions of other pages\n\nThe forms and the other pages also record these actions:\n\n";
    let documented = audit_actions(&listed);
    let actions: Vec<String> =
        audit_actions(&omitted).difference(&documented).map(|action| format!("`{action}`")).collect();
    page + &actions.join(", ") + "\n"
}

fn render_table(routes: &[&Route]) -> String {
    let mut table =
        "| Method | Path | Access | Handled by | Cost | Shedding | Caching | Audit | Seller's host |\n\
        |---|---|---|---|---|---|---|---|---|\n"
            .to_owned();
    for route in routes {
        let Route { method, path, .. } = route;
        writeln!(table, "| {method} | `{path}`{} | {} |", footnote(route), policy_columns(route)).unwrap();
    }
    table
}

fn footnote(route: &Route) -> &'static str {
    match (route.rate, route.body) {
        (RateLimitClass::Guess, _) => " ¹",
        (RateLimitClass::Default, BodyLimit::Large) => " ²",
        (RateLimitClass::Default, BodyLimit::Photo) => " ³",
        (RateLimitClass::Default, BodyLimit::Small) => "",
    }
}

fn policy_columns(route: &Route) -> String {
    let who = match route.who {
        AccessRule::Anyone => "anyone",
        AccessRule::Holder => "holder",
        AccessRule::SignedIn => "signed-in user",
        AccessRule::Organizer => "organizer",
        AccessRule::Staff => "staff",
        AccessRule::Support => "support",
        AccessRule::Operator => "operator",
    };
    let who =
        route.permission.map_or_else(|| who.to_owned(), |permission| format!("{who} (`{permission:?}`)"));
    let decider = match route.decider {
        RoutingRule::Copy => "any node, from its catalog copy",
        RoutingRule::Anywhere => "any node",
        RoutingRule::Id => "leader for `{id}`",
        RoutingRule::Session if route.who == AccessRule::Organizer => "leader for the organization",
        RoutingRule::Session => "leader for the session's account",
        RoutingRule::Events => "leader for all events",
        RoutingRule::Email => "leader for the e-mail address",
        RoutingRule::RefreshToken | RoutingRule::AccountLink => "leader for the token's account",
        RoutingRule::Door => "leader for the scanner's office or the ticket",
        RoutingRule::FullNode => "any full node",
        RoutingRule::HoldId => "leader for `hold_id`",
        RoutingRule::HallId => "leader for `hall_id`",
        RoutingRule::PerformanceId => "leader for `performance_id`",
    };
    let RoutePolicy { shedding, caching, auditing, .. } = route.policy();
    let seller_host = if route.has(RouteFlag::SellerHost) { "yes" } else { "no" };
    format!(
        "{who} | {decider} | {} | {shedding:?} | {caching:?} | {auditing:?} | {seller_host}",
        route.cost()
    )
}

fn audit_actions(routes: &[&Route]) -> BTreeSet<&'static str> {
    let actions = routes.iter().filter_map(|route| match route.policy().auditing {
        Auditing::Off => None,
        Auditing::Change(name) | Auditing::Import(name) | Auditing::Read(name) | Auditing::Export(name) => {
            Some(name)
        }
    });
    actions.collect()
}

/// Set `WRITE_DOCS=1` to regenerate the page.
#[test]
fn route_reference_is_up_to_date() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/routes.md");
    if std::env::var_os("WRITE_DOCS").is_some() {
        std::fs::write(&path, render_routes_page()).unwrap();
    }
    let page = std::fs::read_to_string(&path).unwrap_or_default();
    assert_eq!(page, render_routes_page(), "run this test with WRITE_DOCS=1 and commit docs/routes.md");
}

/// Together with the reference page, this makes every change of a policy deliberate.
#[test]
fn routes_outside_the_manual_have_their_recorded_policy() {
    let mut corrections = Vec::new();
    for row in ROWS.iter() {
        let policy = format!("{}{}", policy_columns(row.route), footnote(row.route));
        if is_in_manual(row.route) {
            assert!(row.policy.is_none(), "docs/routes.md has the policy of {}", row.name());
        } else if row.policy.as_ref() != Some(&policy) {
            corrections.push(format!("{}\n  policy {policy}", row.name()));
        }
    }
    assert!(
        corrections.is_empty(),
        "review these lines, and put them in {TABLE}:\n{}",
        corrections.join("\n")
    );
}

/// The roles to test with. `None` is a guest.
const CALLER_ROLES: [Option<Role>; 6] = [
    None,
    Some(Role::Customer),
    Some(Role::Organizer),
    Some(Role::BoxOffice),
    Some(Role::Support),
    Some(Role::Operator),
];

/// Returns the problem code if the request was rejected by authentication, authorization or the CSRF check.
pub(crate) fn access_error_code(answer: &TestResponse) -> Option<&'static str> {
    let codes = ["unauthenticated", "forbidden", "csrf-token-wrong"];
    if answer.status == 303 && answer.header("location").starts_with("/sign-in?then=") {
        return Some("unauthenticated");
    }
    // The organizer pages' entrances send an account without an organization to the sign-up page.
    if answer.status == 303 && answer.header("location") == routes::PAGE_SELL.path {
        return Some("forbidden");
    }
    let is_page = answer.header("content-type").starts_with("text/html");
    match is_page {
        true => codes.into_iter().find(|code| body_text(answer).contains(&format!("data-code=\"{code}\""))),
        false if answer.status == 401 || answer.status == 403 => {
            codes.into_iter().find(|code| answer.json()["code"] == *code)
        }
        false => None,
    }
}

#[tokio::test]
async fn every_route_enforces_its_declared_access() {
    let limits = Limits { loopback_exempt: true, ..Limits::default() };
    let house =
        TestNode::start_with(Settings { limits, ..Settings::default() }, None, |_app, router| router).await;
    let token = create_and_sign_in(&house, "ann@example.com", None).await;
    let account = house.app.tokens.check(&token, house.app.now_ms()).unwrap().account;
    for route in routes::ALL {
        // The ids do not exist, so an authorized caller gets a not-found error and nothing changes.
        let path = route
            .path
            .replace("accounts/{id}", "accounts/me")
            .replace("{id}", "ord_01kc0000000000000000000000");
        let path = path.replace(['{', '}', '*'], "");
        for caller in CALLER_ROLES {
            let token = caller.map(|role| {
                let now_ms = house.app.now_ms();
                let roles = Roles::default().with(role);
                house.app.tokens.issue(account, SessionId::random(now_ms), roles, now_ms).0
            });
            let method = route.method.as_str();
            let answer = if path.starts_with("/v1/") {
                let mut request = build_request(method, &path);
                if let Some(token) = token {
                    request = request.header("authorization", format!("Bearer {token}"));
                }
                house.send(with_json_body(request, "{}")).await
            } else {
                let mut browser = Browser::new(&house);
                browser.cookies.extend(token.map(|token| ("marquee_access".to_owned(), token)));
                // Form submissions need a CSRF token from one of the node's pages.
                let home = if method == "POST" {
                    body_text(&browser.get("/").await).to_owned()
                } else {
                    String::new()
                };
                let csrf = home.split_once("name=\"csrf-token\" content=\"");
                let csrf = csrf.and_then(|(_before, rest)| rest.split('"').next()).unwrap_or_default();
                browser.send(method, &path, &format!("csrf={csrf}")).await
            };
            let expected = match (route.who, caller) {
                (AccessRule::Anyone | AccessRule::Holder, _) => continue,
                (_, None) => Some("unauthenticated"),
                (AccessRule::Staff, Some(Role::Customer | Role::Support)) => Some("forbidden"),
                (who, Some(role)) => match who.required_role() {
                    Some(needed) if !Roles::default().with(role).may_act_as(needed) => Some("forbidden"),
                    Some(_) | None => None,
                },
            };
            assert_eq!(
                access_error_code(&answer),
                expected,
                "{} {path} by {caller:?}: {answer:?}",
                route.method
            );
        }
    }
    house.close().await;
}

/// Comparing an owner with the caller bypasses teams, venue limits and security policies.
#[test]
fn owners_are_not_compared_with_callers() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut paths = ["api/src", "cluster/src", "http/src", "pages/src", "services/src", "views/src"]
        .map(|path| root.join(path))
        .to_vec();
    let mut found = Vec::new();
    while let Some(path) = paths.pop() {
        if path.is_dir() {
            paths.extend(std::fs::read_dir(&path).unwrap().map(|entry| entry.unwrap().path()));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let text = std::fs::read_to_string(&path).unwrap();
            let compares = |line: &&str| {
                line.contains("stamp.owner")
                    && line.contains("account")
                    && (line.contains("==") || line.contains("!="))
            };
            found.extend(
                text.lines().filter(compares).map(|_line| path.strip_prefix(root).unwrap().to_owned()),
            );
        }
    }
    assert_eq!(found, [] as [std::path::PathBuf; 0]);
}

#[tokio::test]
async fn unauthenticated_uploads_are_rejected_before_the_body_arrives() {
    let house = TestNode::start().await;
    for route in routes::ALL.iter().filter(|route| route.body != BodyLimit::Small) {
        let path = route.path.replace("{id}", "ven_01kc0000000000000000000000");
        let head = format!(
            "{} {path} HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\ncontent-length: 16000000\r\n\r\n",
            route.method
        );
        let mut connection = TcpStream::connect(house.address).await.unwrap();
        connection.write_all(head.as_bytes()).await.unwrap();
        let mut answer = [0; 12];
        connection.read_exact(&mut answer).await.unwrap();
        // A page leads to the sign-in.
        let expected = if route.is_api() { b"HTTP/1.1 401" } else { b"HTTP/1.1 303" };
        assert_eq!(&answer, expected, "{path}");
    }
    house.close().await;
}

#[tokio::test]
async fn guessable_routes_are_rate_limited() {
    // The limit across all accounts is five times the limit for one account.
    let sign_in = RateLimit { per_minute: 1, burst: 1 };
    for route in routes::ALL.iter().filter(|route| route.rate == RateLimitClass::Guess) {
        let limits = Limits { sign_in, ..Limits::default() };
        let mut settings = Settings { limits, ..Settings::default() };
        // The e-mail recovery routes exist only if a mail server is configured. Nothing listens on this port.
        let server = MailServer { url: "smtp://127.0.0.1:1".to_owned(), ..MailServer::default() };
        settings.cluster.mail =
            Mail { from: "tickets@example.com".to_owned(), servers: vec![server], ..Mail::default() };
        let house = TestNode::start_with(settings, None, |_app, router| router).await;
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
                browser.submit_once(&page, route.path, &fields).await
            };
            statuses.push(answer.status.as_u16());
        }
        assert!(!statuses[..5].contains(&429) && statuses[5..] == [429, 429], "{route:?}: {statuses:?}");
        house.close().await;
    }
}
