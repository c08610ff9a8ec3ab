//! The credentials of members who are removed or demoted.

use marquee_config::{AllowedEndpoints, Settings};
use marquee_http::App;
use marquee_ledger::box_office::member::{ClerkPermissions, OfficeRole};
use marquee_ledger::{AccountId, OfficeId, OrganizationId};
use marquee_services::box_office::members::add;
use marquee_state::accounts::{EmailAddress, Role};
use marquee_state::organizations::{Command, Edit, MemberRole, Membership};
use serde_json::{Value, json};

use super::branches::operator_client;
use super::{OfficeClient, expect_str, set_up_box_office};
use crate::back_office::{organizer_browser, signed_in_browser};
use crate::fixtures::sales_fixture::{ORGANIZER, PASSWORD, STRANGER, SalesFixture};
use crate::fixtures::three_nodes::ThreeNodeCluster;
use crate::messaging::transactional_email::{start_with_mail, wait_for_email};
use crate::payments::payouts::call_gateway;
use crate::web::pages::{Browser, body_text};

pub(crate) async fn join(app: &App, owner: AccountId, account: AccountId, role: MemberRole) {
    let organization = OrganizationId::from_owner(owner);
    let hash = [7; 32];
    let email: EmailAddress = "member@example.com".parse().unwrap();
    let membership = Membership { role, venues: Vec::new() };
    let edit = Box::new(Edit::Invite { id: 1, hash, email: email.clone(), membership });
    let invite =
        Command::Change { organization, implicit_name: Some("Riverside".to_owned()), by: None, edit };
    for command in [invite, Command::Accept { organization, hash, account, email }] {
        app.replica.submit(None, command).await.unwrap().unwrap();
    }
}

async fn add_member(show: &SalesFixture, name: &str, role: MemberRole) -> (AccountId, OfficeClient) {
    let bearer = show.sign_up(&format!("{name}@example.com"), name).await;
    let client = OfficeClient { at: show.house.address, bearer };
    let id = expect_str(&client.get("accounts/me").await["id"]).parse().unwrap();
    join(&show.house.app, ORGANIZER, id, role).await;
    (id, client)
}

fn team_path(rest: &str) -> String {
    format!("organizations/{}/{rest}", OrganizationId::from_owner(ORGANIZER))
}

async fn works(client: &OfficeClient, office: OfficeId) -> bool {
    client.send("GET", &format!("offices/{office}"), Value::Null).await.status.is_success()
}

pub(super) async fn new_clerk(creator: &OfficeClient, office: OfficeId, name: &str) -> OfficeClient {
    creator
        .post(
            &format!("offices/{office}/members"),
            json!({"name": name, "duty": "clerk", "password": PASSWORD}),
        )
        .await;
    let shift = json!({"name": name, "password": PASSWORD});
    creator.with_key(&creator.anonymous().post(&format!("offices/{office}/shifts"), shift).await)
}

#[tokio::test]
async fn the_api_ends_sign_ins_and_the_page_also_ends_integrations() {
    let mut settings = Settings::default();
    settings.cluster.webhooks.receivers = AllowedEndpoints::Any;
    let (show, office, owner, owners_clerk) = set_up_box_office(settings).await;
    let (id, leaver) = add_member(&show, "lee", MemberRole::Owner).await;
    let key = leaver.post(&team_path("api-keys"), json!({"name": "CRM", "role": "manager"})).await;
    assert_eq!(key["created_by"], json!({"id": id, "name": "lee"}));
    let key = leaver.with_key(&key);
    let clerk = new_clerk(&leaver, office, "Till 2").await;
    let keys_clerk = new_clerk(&key, office, "Till 3").await;
    let scanner = leaver.set_up_device(office, json!({"name": "North", "duty": "scanner"})).await;
    let unused =
        leaver.post(&format!("offices/{office}/members"), json!({"name": "South", "duty": "scanner"})).await;
    let hook = json!({"url": format!("http://{}/hook", show.house.address)});
    leaver.post("webhook-endpoints", hook.clone()).await;
    let rotated = owner.post("webhook-endpoints", hook.clone()).await;
    leaver.post(&format!("webhook-endpoints/{}/secret", expect_str(&rotated["id"])), Value::Null).await;
    let untouched = owner.post("webhook-endpoints", hook).await;
    let older = OfficeRole::Scanner { gate: "West".to_owned(), may_search: false };
    let permissions = ClerkPermissions::default();
    add(&show.house.app.replica, None, office, "Older".to_owned(), older, permissions, None).await.unwrap();
    assert!(owner.get(&team_path("audit-log")).await.to_string().contains(r#"added clerk \"Till 2\""#));

    let member = team_path(&format!("members/{id}"));
    owner.send_ok("PUT", &member, json!({"role": "manager"})).await;
    assert!(works(&clerk, office).await, "a manager can still create clerks");
    owner.send_ok("PUT", &member, json!({"role": "support"})).await;
    assert!(!works(&clerk, office).await && !works(&keys_clerk, office).await);
    let code = json!({"code": unused["setup"]["code"]});
    owner
        .anonymous()
        .send("POST", &format!("offices/{office}/keys"), code)
        .await
        .assert_problem(410, "invitation-spent");
    assert!(works(&key, office).await && works(&scanner, office).await);
    let listed = owner.get(&team_path("credentials")).await;
    let flagged = listed["items"].as_array().unwrap().iter().filter(|item| item["needs_review"] == true);
    assert_eq!(
        flagged.map(|item| expect_str(&item["kind"])).collect::<Vec<_>>(),
        ["api_key", "webhook", "webhook", "scanner"]
    );
    leaver
        .send("DELETE", &format!("{member}?revoke_credentials=true"), Value::Null)
        .await
        .assert_problem(403, "forbidden");

    owner.send_ok("PUT", &member, json!({"role": "manager"})).await;
    let again = new_clerk(&leaver, office, "Till 2").await;
    assert!(works(&again, office).await && !works(&clerk, office).await);
    let mut browser = organizer_browser(&show.house);
    let page = browser.get(&format!("/organizer/team?member={id}")).await;
    for text in ["CRM", "North", "Till 2", "Creator unknown"] {
        assert!(body_text(&page).contains(text), "{text}");
    }
    let organization = OrganizationId::from_owner(ORGANIZER).to_string();
    let id = id.to_string();
    let form = [("organization", organization.as_str()), ("member", id.as_str())];
    assert_eq!(browser.submit_once(&page, "/organizer/team/removal", &form).await.status, 303);
    for revoked in [&key, &scanner, &again] {
        assert!(!works(revoked, office).await);
    }
    assert!(works(&owners_clerk, office).await);
    for endpoint in owner.get("webhook-endpoints").await["items"].as_array().unwrap() {
        assert_eq!(endpoint["status"] == "on", endpoint["id"] == untouched["id"], "{endpoint}");
    }
    assert_eq!(owner.get(&format!("offices/{office}/members")).await["items"][1]["name"], "Older");
    show.close().await;
}

#[tokio::test]
async fn a_support_member_undoes_scans_and_loses_booking_links_on_leaving() {
    let (show, _office, _owner, clerk) = set_up_box_office(Settings::default()).await;
    let (id, member) = add_member(&show, "sam", MemberRole::Support).await;
    let order = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let scan = json!({"code": order["tickets"][0]["code"]});
    assert_eq!(clerk.scan(scan.clone()).await, "admitted");
    assert_eq!(member.post("checkins/undo", scan).await["admitted"], 0);

    let order_id = expect_str(&order["id"]);
    let buyers_token = expect_str(&order["token"]);
    let page = signed_in_browser(&show.house, id, &[]).get(&format!("/organizer/orders/{order_id}")).await;
    let token = body_text(&page).split_once("?key=").unwrap().1.split('"').next().unwrap();
    let mut guest = Browser::new(&show.house);
    let opened = guest.get(&format!("/bookings/{order_id}?key={token}")).await;
    let booking = guest.follow(&opened).await;
    assert_eq!(booking.status, 200);
    assert!(!body_text(&booking).contains(buyers_token));
    let exchange = json!({"selection": {"best_available": {"quantity": 1}}});
    show.post(&format!("/v1/bookings/{order_id}/exchanges"), &[("x-order-token", token)], &exchange)
        .await
        .assert_problem(403, "forbidden");
    member.send_ok("DELETE", &team_path("members/me"), Value::Null).await;
    for (token, status) in [(token, 404), (buyers_token, 200)] {
        assert_eq!(
            show.get(&format!("/v1/bookings/{order_id}"), &[("x-order-token", token)]).await.status,
            status
        );
    }
    show.close().await;
}

#[tokio::test]
async fn owners_are_notified_and_confirm_or_replace_a_former_members_payout_account() {
    let (show, catcher) = start_with_mail().await;
    let (_id, owner) = add_member(&show, "ann", MemberRole::Owner).await;
    let (_id, leaver) = add_member(&show, "lee", MemberRole::Owner).await;
    let payouts = team_path("payouts");
    let office = show.performance.office();
    let approve = async |account: &Value| {
        let path = format!("/control/accounts/{}", expect_str(account));
        call_gateway(show.gateway_address(), "POST", &path, None, &json!({"status": "ready"})).await;
    };
    leaver.post(&team_path("api-keys"), json!({"name": "CRM", "role": "read_only"})).await;
    wait_for_email(&catcher, "ann@example.com", "A new API key was created").await;
    leaver.post(&team_path("payouts/onboarding"), Value::Null).await;
    wait_for_email(&catcher, "ann@example.com", "Your payout settings changed").await;
    let first = leaver.get(&payouts).await;
    assert_eq!(json!([first["created_by"]["name"], first["needs_confirmation"]]), json!(["lee", false]));
    approve(&first["account"]).await;

    let clerk = new_clerk(&leaver, office, "Till 2").await;
    wait_for_email(&catcher, "ann@example.com", "A clerk or reseller was added").await;
    leaver.send_ok("DELETE", "accounts/me", json!({"current_password": PASSWORD})).await;
    assert!(!works(&clerk, office).await);
    wait_for_email(&catcher, "ann@example.com", "Review your credentials after a team change").await;
    let kept = owner.get(&payouts).await;
    assert_eq!(json!([kept["status"], kept["needs_confirmation"]]), json!(["ready", true]));
    wait_for_email(&catcher, "ann@example.com", "Your payout account is ready").await;
    let finance = OfficeClient { at: owner.at, bearer: show.bearer(STRANGER, &[Role::Organizer]) };
    join(&show.house.app, ORGANIZER, STRANGER, MemberRole::Finance).await;
    for action in ["payouts/confirmation", "payouts/replacement"] {
        finance.send("POST", &team_path(action), Value::Null).await.assert_problem(403, "forbidden");
        owner.post(&team_path(action), Value::Null).await;
    }
    let pending = owner.get(&payouts).await;
    assert_eq!(json!([pending["account"], pending["needs_confirmation"]]), json!([first["account"], false]));
    approve(&pending["replacement"]).await;
    let replaced = owner.get(&payouts).await;
    assert_eq!(
        json!([replaced["account"], replaced["created_by"]["name"]]),
        json!([pending["replacement"], "ann"])
    );
    show.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_confined_office_that_missed_the_removal_revokes_when_it_reconnects() {
    let mut trio = ThreeNodeCluster::with_confined().await;
    let on_sale = trio.put_on_sale(2).await;
    let has_level = |app: &App| app.replica.group().level() >= marquee_state::levels::EXTENSIONS;
    trio.wait_until("the groups record creators", has_level).await;
    let leaver = operator_client(&trio, 2);
    let branch = json!({"name": "Foyer", "node": trio.town.settings(3).node.name.to_string()});
    let branch = leaver.post(&format!("venues/{}/branches", on_sale.venue), branch).await;
    let branch: OfficeId = expect_str(&branch["id"]).parse().unwrap();
    let clerk = new_clerk(&leaver, branch, "Kim").await;
    let members = leaver.get(&format!("offices/{branch}/members")).await;
    let creator: AccountId = expect_str(&members["items"][0]["created_by"]["id"]).parse().unwrap();
    let owner = trio.town.app(2).replica.catalog_cache().read().venue(on_sale.venue).unwrap().stamp.owner;
    join(trio.town.app(2), owner, creator, MemberRole::Manager).await;

    trio.town.stop(3).await;
    let organization = format!("organizations/{}", OrganizationId::from_owner(owner));
    leaver.send_ok("DELETE", &format!("{organization}/members/me"), Value::Null).await;
    assert_eq!(leaver.get(&format!("{organization}/credentials")).await["is_partial"], true);
    trio.town.start(3).await;
    let clerk = OfficeClient { at: trio.town.address(3), ..clerk };
    clerk.poll_until(&format!("offices/{branch}"), "/code", json!("key-ended")).await;
    let shift = json!({"name": "Kim", "password": PASSWORD});
    assert_eq!(clerk.anonymous().send("POST", &format!("offices/{branch}/shifts"), shift).await.status, 401);
    assert!(works(&new_clerk(&operator_client(&trio, 3), branch, "Kim").await, branch).await);
    trio.close().await;
}
