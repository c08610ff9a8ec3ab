//! Organizations through the API: sign-up, teams, API keys and suspension.

use std::time::Duration;

use http_body_util::Full;
use marquee_ledger::OrganizationId;
use marquee_services::organizations::api_keys;
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::back_office::{organizer_browser, signed_in_browser};
use crate::catalog::images::generate_gif;
use crate::fixtures::sales_fixture::{ORGANIZER, STRANGER, SalesFixture};
use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::{TestResponse, build_request};
use crate::operations::workers::fetch_metrics;
use crate::web::pages::{Browser, body_text, field_value};

pub(crate) async fn call(
    show: &SalesFixture,
    bearer: &str,
    method: &str,
    path: &str,
    body: Value,
) -> TestResponse {
    show.send(method, &format!("/v1/{path}"), &[("authorization", bearer)], &body).await
}

pub(crate) async fn call_ok(
    show: &SalesFixture,
    bearer: &str,
    method: &str,
    path: &str,
    body: Value,
) -> Value {
    let response = call(show, bearer, method, path, body).await;
    assert!(response.status.is_success(), "{method} {path}: {response:?}");
    if response.body.is_empty() { Value::Null } else { response.json() }
}

/// Waits until the earlier requests are in the audit log. A slow node stores an entry after its response.
pub(crate) async fn wait_for_audit_entries(show: &SalesFixture) {
    let stored = async {
        while !fetch_metrics(&show.house.app).await.contains("\nmarquee_audit_entries_pending 0\n") {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    with_timeout("the audit log entries are stored", Box::pin(stored)).await;
}

#[tokio::test]
async fn audit_log_records_changes_once_and_support_access_to_personal_data() {
    let show = SalesFixture::without_webhooks().await;
    let ann = show.sign_up("ann@example.com", "Ann").await;
    let [operator, support] = [Role::Operator, Role::Support].map(|role| show.bearer(STRANGER, &[role]));
    let created = call_ok(&show, &ann, "POST", "organizations", json!({"name": "Riverside"})).await;
    let path = |rest: &str| format!("organizations/{}{rest}", created["id"].as_str().unwrap());
    call_ok(&show, &operator, "PUT", &path("/status"), json!({"status": "active"})).await;
    let headers = [("authorization", ann.as_str()), ("idempotency-key", "invite-bob")];
    let invite = json!({"email": "bob@example.com", "role": "finance"});
    for _attempt in 0..2 {
        let response = show.send("POST", &format!("/v1/{}", path("/invitations")), &headers, &invite).await;
        assert!(response.status.is_success(), "{response:?}");
    }
    let rejected = call(&show, &ann, "PATCH", &path(""), json!({"color": "red"})).await;
    assert!(rejected.status.is_client_error());

    wait_for_audit_entries(&show).await;
    let log = call_ok(&show, &ann, "GET", &path("/audit-log"), Value::Null).await;
    assert_eq!(log["items"].as_array().unwrap().len(), 3, "{log}");
    assert!(!log.to_string().contains("bob@"));
    let log = call_ok(&show, &ann, "GET", &path("/audit-log?action=invitations"), Value::Null).await;
    let invited = &log["items"][0];
    assert_eq!(
        (&invited["actor_name"], &invited["detail"]),
        (&json!("Ann"), &json!("invited role=finance venues=all"))
    );

    call_ok(&show, &ann, "GET", "customers", Value::Null).await;
    wait_for_audit_entries(&show).await;
    let log = call_ok(&show, &ann, "GET", &path("/audit-log?action=customers"), Value::Null).await;
    assert_eq!(log["items"][0]["action"], "customers.view", "{log}");

    call_ok(&show, &support, "GET", "support", Value::Null).await;
    let found = call_ok(&show, &support, "GET", "accounts?email=ann@example.com", Value::Null).await;
    let search = format!("audit-log?to=9999-12-31&target={}", found["items"][0]["id"].as_str().unwrap());
    wait_for_audit_entries(&show).await;
    let lookups = call_ok(&show, &operator, "GET", &search, Value::Null).await;
    assert_eq!(lookups["items"][0]["action"], "accounts.view", "{lookups}");
    let platform = call_ok(&show, &operator, "GET", "audit-log", Value::Null).await;
    let entries = platform["items"].as_array().unwrap();
    for (action, capacity) in [("support.view", "support"), ("organizations.status.update", "operator")] {
        assert!(
            entries.iter().any(|entry| entry["action"] == action && entry["capacity"] == capacity),
            "{platform}"
        );
    }
    assert!(entries.iter().all(|entry| entry["capacity"] != "member"));
}

#[tokio::test]
async fn an_organization_is_approved_and_gets_a_team_and_an_api_key() {
    let show = SalesFixture::without_webhooks().await;
    let ann = show.sign_up("ann@example.com", "Ann").await;
    let bob = show.sign_up("bob@example.com", "Bob").await;
    let operator = show.bearer(STRANGER, &[Role::Operator]);
    let created = call_ok(&show, &ann, "POST", "organizations", json!({"name": " Riverside "})).await;
    assert_eq!((&created["name"], &created["status"]), (&json!("Riverside"), &json!("pending")));
    let path = |rest: &str| format!("organizations/{}{rest}", created["id"].as_str().unwrap());
    let pending =
        call_ok(&show, &operator, "GET", "organizations?all=true&status=pending", Value::Null).await;
    assert_eq!(pending["items"][0]["id"], created["id"]);
    call_ok(&show, &operator, "PUT", &path("/status"), json!({"status": "active"})).await;
    call_ok(&show, &operator, "PUT", &path("/fee"), json!({"basis_points": 250, "fixed": 30})).await;
    call_ok(&show, &ann, "PATCH", &path(""), json!({"color": "#1A2B3C"})).await;
    let read = call_ok(&show, &ann, "GET", &path(""), Value::Null).await;
    assert_eq!((&read["color"], &read["fee"]["fixed"]), (&json!("#1a2b3c"), &json!(30)));
    call_ok(&show, &operator, "DELETE", &path("/fee"), Value::Null).await;
    call(&show, &ann, "PUT", &path("/policy"), json!({"requires_second_factor": true}))
        .await
        .assert_problem(403, "forbidden");
    call_ok(&show, &ann, "PUT", &path("/policy"), json!({"requires_second_factor": false})).await;

    let invite = json!({"email": "bob@example.com", "role": "support"});
    let first = call_ok(&show, &ann, "POST", &path("/invitations"), invite.clone()).await;
    let revoke = path(&format!("/invitations/{}", first["id"].as_str().unwrap()));
    call_ok(&show, &ann, "DELETE", &revoke, Value::Null).await;
    assert_eq!(call_ok(&show, &ann, "GET", &path("/invitations"), Value::Null).await["items"], json!([]));
    let second = call_ok(&show, &ann, "POST", &path("/invitations"), invite).await;
    let token = json!({"token": second["url"].as_str().unwrap().rsplit('/').next()});
    assert_eq!(call_ok(&show, &bob, "POST", "invitations/acceptance", token).await["role"], "support");
    let members = call_ok(&show, &bob, "GET", &path("/members"), Value::Null).await;
    let [owner, member] =
        [0, 1].map(|nth| path(&format!("/members/{}", members["items"][nth]["id"].as_str().unwrap())));
    call(&show, &bob, "DELETE", &owner, Value::Null).await.assert_problem(403, "forbidden");
    call(&show, &ann, "DELETE", &owner, Value::Null).await.assert_problem(409, "last-owner");
    call_ok(&show, &ann, "PUT", &member, json!({"role": "finance"})).await;
    call_ok(&show, &bob, "DELETE", &path("/members/me"), Value::Null).await;

    let keys = format!("/v1/{}", path("/api-keys"));
    let headers = [("authorization", ann.as_str()), ("idempotency-key", "1")];
    let form = json!({"name": "CRM", "role": "read_only"});
    let key = show.post(&keys, &headers, &form).await.json();
    assert_eq!(show.post(&keys, &headers, &form).await.json(), key, "a retry returns the same key");
    let listed = call_ok(&show, &ann, "GET", &path("/api-keys"), Value::Null).await;
    assert_eq!((&listed["items"][0]["id"], &listed["items"][0]["key"]), (&key["id"], &Value::Null));
    let is_valid =
        |text: &str| api_keys::verify(&show.house.app.replica.catalog_cache().read(), text, 0).is_some();
    let text = key["key"].as_str().unwrap();
    assert!(is_valid(text) && !is_valid(&text[..text.len() - 1]));
    call_ok(&show, &ann, "DELETE", &path(&format!("/api-keys/{}", key["id"].as_str().unwrap())), Value::Null)
        .await;
    assert!(!is_valid(text));
    show.close().await;
}

#[tokio::test]
async fn buyers_see_an_organizations_profile_and_logo() {
    let show = SalesFixture::open().await;
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let id = OrganizationId::from_owner(ORGANIZER);
    let own = format!("organizations/{id}");
    let public = format!("/sellers/{id}");
    call_ok(&show, &organizer, "PATCH", &own, json!({"name": "Riverside"})).await;
    assert_eq!(show.house.get(&public).await.status, 404, "a name alone is not published");
    let profile = json!({"tax_number": "DE123", "terms": "<b>No dogs</b>", "color": "#ffff00"});
    call_ok(&show, &organizer, "PATCH", &own, profile).await;
    let upload = build_request("PUT", &format!("/v1/{own}/logo")).header("authorization", &organizer);
    let uploaded = show.house.send(upload.body(Full::from(generate_gif(200, 100))).unwrap()).await.json();
    let logo = uploaded["logo_url"].as_str().unwrap();
    assert_eq!(show.house.get(logo).await.status, 200);
    let image_bytes = || show.house.app.replica.catalog_cache().read().usage(ORGANIZER).image_bytes;
    assert!(image_bytes() > 0);

    let page = show.house.get(&public).await;
    let text = body_text(&page);
    assert!(text.contains("DE123") && text.contains("No dogs") && !text.contains("<b>No dogs"), "{text}");
    let mut browser = Browser::new(&show.house);
    let token = organizer.trim_start_matches("Bearer ").to_owned();
    browser.cookies.insert("marquee_access".to_owned(), token);
    let order = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let page = browser.get(&format!("/bookings/{}", order["id"].as_str().unwrap())).await;
    for expected in [logo, public.as_str(), "/brand/ffff00.css"] {
        assert!(body_text(&page).contains(expected), "{expected}: {page:?}");
    }
    assert!(body_text(&browser.get("/organizer/logo").await).contains(logo));

    call_ok(&show, &organizer, "DELETE", &format!("{own}/logo"), Value::Null).await;
    assert_eq!(image_bytes(), 0);
    show.close().await;
}

#[tokio::test]
async fn an_operator_declines_approves_and_suspends_on_the_pages() {
    let show = SalesFixture::without_webhooks().await;
    let ann = show.sign_up("ann@example.com", "Ann").await;
    let mut applicant = Browser::new(&show.house);
    applicant.cookies.insert("marquee_access".to_owned(), ann.trim_start_matches("Bearer ").to_owned());
    let form = applicant.get("/sell").await;
    assert_eq!(applicant.submit(&form, "/sell", &[("name", " ")]).await.status, 422);
    let created =
        applicant.submit(&form, "/sell", &[("name", "Riverside"), ("legal_name", "Bühne e.V.")]).await;
    assert_eq!(created.header("location"), "/organizer/setup");
    let listed = call_ok(&show, &ann, "GET", "organizations", Value::Null).await;
    let id = listed["items"][0]["id"].as_str().unwrap();

    let mut operator = signed_in_browser(&show.house, STRANGER, &[Role::Operator]);
    let path = "/operator/organizations";
    let list = operator.get(path).await;
    assert!(body_text(&list).split("data-status=\"").nth(1).unwrap().starts_with("pending"));
    assert!(body_text(&operator.get(&format!("{path}?q=buhne")).await).contains(id));
    assert!(!body_text(&operator.get(&format!("{path}?q=lakeside")).await).contains(id));
    for (action, status, may_add_venue) in
        [("declined", 303, false), ("suspended", 409, false), ("active", 303, true), ("declined", 409, true)]
    {
        assert_eq!(
            operator.submit(&list, path, &[("id", id), ("action", action)]).await.status,
            status,
            "{action}"
        );
        let checklist = applicant.get("/organizer/setup").await;
        assert_eq!(body_text(&checklist).contains("\"step-venue\""), may_add_venue, "{action}");
        assert!(body_text(&checklist).contains("\"step-logo\""), "{action}");
        assert!(!body_text(&checklist).contains("\"step-purchase\""), "nothing is published");
    }

    let seller = OrganizationId::from_owner(ORGANIZER).to_string();
    for (action, is_closed) in [("suspended", true), ("active", false)] {
        operator.submit(&list, path, &[("id", seller.as_str()), ("action", action)]).await;
        let seats = Browser::new(&show.house).get(&format!("/performances/{}", show.performance)).await;
        assert_eq!(body_text(&seats).contains("data-testid=\"closed\""), is_closed, "{action}");
    }
    show.close().await;
}

#[tokio::test]
async fn support_finds_an_account_and_only_operators_change_its_roles_or_end_its_sessions() {
    let show = SalesFixture::without_webhooks().await;
    let ann = show.sign_up("ann@example.com", "Ann").await;
    let search = "accounts?email=ANN@example.com";
    let agent = show.bearer(STRANGER, &[Role::Support]);
    assert_eq!(call(&show, &ann, "GET", search, Value::Null).await.status, 403);
    let none = call_ok(&show, &agent, "GET", "accounts?email=bob@example.com", Value::Null).await;
    assert_eq!(none["items"], json!([]));
    let found = call_ok(&show, &agent, "GET", search, Value::Null).await;
    let id = found["items"][0]["id"].as_str().unwrap();

    for (role, status) in [(Role::Support, 403), (Role::Operator, 303)] {
        let mut browser = signed_in_browser(&show.house, STRANGER, &[role]);
        assert!(body_text(&browser.get("/support?q=ann@example.com").await).contains("found-account"));
        let page = browser.get("/support/accounts?email=ann@example.com").await;
        assert!(body_text(&page).contains(id));
        let version = field_value(&page, "version");
        let fields = [("version", version.as_str()), ("box_office", "on")];
        assert_eq!(
            browser.submit(&page, &format!("/support/accounts/{id}/roles"), &fields).await.status,
            status
        );
    }
    let found = call_ok(&show, &agent, "GET", search, Value::Null).await;
    assert_eq!(found["items"][0]["roles"], json!(["customer", "box_office"]));

    assert_eq!(call(&show, &ann, "GET", "accounts/me", Value::Null).await.status, 200);
    let mut operator = signed_in_browser(&show.house, STRANGER, &[Role::Operator]);
    let page = operator.get("/support/accounts?email=ann@example.com").await;
    let ended = operator.submit(&page, &format!("/support/accounts/{id}/sign-out"), &[]).await;
    assert!(body_text(&operator.follow(&ended).await).contains("The account was signed out"));
    assert_eq!(call(&show, &ann, "GET", "accounts/me", Value::Null).await.status, 401);
    show.close().await;
}

#[tokio::test]
async fn an_invited_person_joins_through_pages_and_gets_the_access_of_the_role() {
    let show = SalesFixture::without_webhooks().await;
    let mut owner = organizer_browser(&show.house);
    let mut bob = Browser::new(&show.house);
    let id = OrganizationId::from_owner(ORGANIZER).to_string();
    let own = ("organization", id.as_str());
    let settings = owner.get("/organizer/settings").await;
    assert_eq!(owner.submit(&settings, "/organizer/settings", &[("name", "Riverside")]).await.status, 409);
    assert_eq!(
        owner.submit(&settings, "/organizer/settings", &[own, ("name", "Riverside")]).await.status,
        303
    );
    assert_eq!(owner.submit(&settings, "/organizer/settings/policy", &[own]).await.status, 303);
    let team = owner.get("/organizer/team").await;
    let invited = owner
        .submit(&team, "/organizer/team", &[own, ("email", "bob@example.com"), ("role", "finance")])
        .await;
    let (_before, rest) = body_text(&invited).split_once("/invitations/").unwrap();
    let link = format!("/invitations/{}", rest.split('<').next().unwrap());
    let page = bob.get(&link).await;
    assert!(
        body_text(&page).contains("Riverside") && body_text(&page).contains(&format!("/sign-up?then={link}"))
    );
    assert_eq!(page.header("cache-control"), "no-store");

    let bearer = show.sign_up("bob@example.com", "Bob").await;
    bob.cookies.insert("marquee_access".to_owned(), bearer.trim_start_matches("Bearer ").to_owned());
    assert_eq!(bob.get("/organizer/payouts").await.status, 403);
    let page = bob.get(&link).await;
    assert_eq!(bob.submit(&page, &link, &[]).await.header("location"), "/organizer");
    assert_eq!(bob.cookies["organization"], id);
    assert_eq!(bob.get("/organizer/payouts").await.status, 200);
    assert_eq!(bob.get("/organizer/api-keys").await.status, 403);
    assert!(bob.get(&link).await.status.is_client_error());

    let keys = owner.get("/organizer/api-keys").await;
    let created =
        owner.submit(&keys, "/organizer/api-keys", &[own, ("name", "CRM"), ("role", "read_only")]).await;
    assert!(body_text(&created).contains(api_keys::PREFIX), "{}", body_text(&created));
    assert_eq!(created.header("cache-control"), "no-store");
    assert!(!body_text(&owner.get("/organizer/api-keys").await).contains(api_keys::PREFIX));
    show.close().await;
}

#[tokio::test]
async fn an_organizers_own_organization_shares_a_venue_and_is_suspended() {
    let show = SalesFixture::open().await;
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let operator = show.bearer(STRANGER, &[Role::Operator]);
    let own = format!("organizations/{}", OrganizationId::from_owner(ORGANIZER));
    assert_eq!(
        call_ok(&show, &organizer, "GET", "organizations", Value::Null).await["items"][0]["role"],
        "owner"
    );
    let guest = call_ok(&show, &operator, "POST", "organizations", json!({"name": "Touring"})).await;
    let venues = call_ok(&show, &organizer, "GET", "venues", Value::Null).await;
    let venue = venues["items"][0]["id"].as_str().unwrap();
    let guest = guest["id"].as_str().unwrap();
    let share = json!({"venue_id": venue, "organization_id": guest});
    assert_eq!(
        call_ok(&show, &organizer, "POST", &format!("{own}/shares"), share.clone()).await["shares"][0],
        share
    );
    call_ok(&show, &organizer, "DELETE", &format!("{own}/shares/{venue}/{guest}"), Value::Null).await;

    let status = format!("{own}/status");
    let holds = show.performance_path("holds");
    let seats = json!({"seats": [show.seat_id(1).await]});
    let held = show.hold(&[0]).await;
    call_ok(&show, &operator, "PUT", &status, json!({"status": "suspended"})).await;
    show.post(&holds, &[("idempotency-key", "1")], &seats).await.assert_problem(409, "sales-suspended");
    show.book(&held, "card_ok").await.assert_problem(409, "sales-suspended");
    call_ok(&show, &operator, "PUT", &status, json!({"status": "active"})).await;
    show.hold(&[1]).await;
    show.close().await;
}

#[tokio::test]
async fn a_guest_sells_in_a_shared_hall_and_the_host_runs_the_door() {
    let mut show = SalesFixture::without_webhooks().await;
    let guest = show.sign_up("ann@example.com", "Ann").await;
    let host = show.bearer(ORGANIZER, &[Role::Organizer]);
    let operator = show.bearer(STRANGER, &[Role::Operator]);
    let created = call_ok(&show, &guest, "POST", "organizations", json!({"name": "Touring"})).await;
    let guest_id = created["id"].as_str().unwrap();
    let status = format!("organizations/{guest_id}/status");
    call_ok(&show, &operator, "PUT", &status, json!({"status": "active"})).await;
    let event = call_ok(&show, &guest, "POST", "events", json!({"title": "Hamlet", "kind": "theatre"})).await;
    let hosted =
        call_ok(&show, &host, "GET", &format!("performances/{}", show.performance), Value::Null).await;
    let [venue, hall] = ["venue", "hall"].map(|name| hosted[name]["id"].as_str().unwrap());
    let form = |day: u8| {
        json!({
            "event_id": event["id"], "hall_id": hall, "starts_at": format!("2099-06-{day}T19:30"),
            "currency": "USD", "concessions": ["adult"],
            "prices": [{"category": "best", "amount": 4_500}, {"category": "floor", "amount": 1_500}],
        })
    };
    call(&show, &guest, "POST", "performances", form(10)).await.assert_problem(403, "forbidden");

    let shares = format!("organizations/{}/shares", OrganizationId::from_owner(ORGANIZER));
    call_ok(&show, &host, "POST", &shares, json!({"venue_id": venue, "organization_id": guest_id})).await;
    let scheduled = call_ok(&show, &guest, "POST", "performances", form(10)).await;
    let performance = format!("/v1/performances/{}", scheduled["id"].as_str().unwrap());
    let hall_path = format!("/v1/halls/{hall}");
    for (bearer, path, body, expected) in [
        (&guest, &hall_path, json!({"name": "Renamed"}), 403),
        (&host, &performance, form(11), 403),
        (&guest, &performance, form(11), 200),
    ] {
        let headers = [("authorization", bearer.as_str()), ("if-match", "\"1\"")];
        let response = show.send("PUT", path, &headers, &body).await;
        assert_eq!(response.status, expected, "{path}: {response:?}");
    }

    show.performance = scheduled["id"].as_str().unwrap().parse().unwrap();
    let order = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let booking = format!("bookings/{}", order["id"].as_str().unwrap());
    let refunds = format!("{booking}/refunds");
    let refund = json!({"amount": 500, "reason": "restricted view"});
    call_ok(&show, &guest, "GET", &booking, Value::Null).await;
    // An order that the caller may not read is reported as not found.
    assert_eq!(call(&show, &host, "POST", &refunds, refund.clone()).await.status, 404);
    let scan = json!({"code": order["tickets"][0]["code"], "performance_ids": [scheduled["id"]]});
    call(&show, &guest, "POST", "checkins", scan.clone()).await.assert_problem(403, "forbidden");
    let verdict = call_ok(&show, &host, "POST", "checkins", scan).await;
    assert_eq!(verdict["result"], "admitted", "{verdict}");

    call_ok(&show, &host, "DELETE", &format!("{shares}/{venue}/{guest_id}"), Value::Null).await;
    call(&show, &guest, "POST", "performances", form(12)).await.assert_problem(403, "forbidden");
    show.hold(&[1]).await;

    call_ok(&show, &operator, "PUT", &status, json!({"status": "suspended"})).await;
    let seats = json!({"seats": [show.seat_id(2).await]});
    show.post(&show.performance_path("holds"), &[], &seats).await.assert_problem(409, "sales-suspended");
    let refunded = call_ok(&show, &guest, "POST", &refunds, refund).await;
    assert_eq!(refunded["refunds"][0]["amount"]["amount"], 500, "{refunded}");
    // The host's own performance stays on sale.
    show.performance = show.other_performance;
    show.hold(&[0]).await;
    show.close().await;
}
