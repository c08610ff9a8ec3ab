//! Access by members and API keys, beyond the matrix of routes and callers in `decisions/routes.txt`.

use marquee_http::App;
use marquee_ledger::{AccountId, OrganizationId, VenueId};
use marquee_replication::GroupId;
use marquee_services::organizations::api_keys::NewApiKey;
use marquee_state::accounts::{Claims, EmailAddress, Role, SessionId};
use marquee_state::catalog::command::{Action, CreatedEntity};
use marquee_state::levels;
use marquee_state::organizations::{Command, Edit, MemberRole, Membership, ProfileField};
use marquee_state::partition::Partition;
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{ORGANIZER, STRANGER, SalesFixture, create_in_catalog, venue_facts};
use crate::fixtures::test_cluster::TestCluster;
use crate::fixtures::test_node::{build_request, send, with_json_body};
use crate::web::pages::{Browser, body_text};

fn claims(app: &App, account: AccountId, roles: &[Role]) -> Claims {
    let now_ms = app.now_ms();
    app.tokens.issue(account, SessionId::random(now_ms), roles.iter().copied().collect(), now_ms).1
}

async fn create_organization(app: &App, owner: AccountId, roles: &[Role]) -> OrganizationId {
    let profile = vec![ProfileField::Name("Touring".to_owned())];
    app.organizations().create(None, &claims(app, owner, roles), profile).await.unwrap().id
}

/// Adds a member and returns an access token.
pub(crate) async fn add_member(
    app: &App,
    organization: OrganizationId,
    id: u8,
    membership: Membership,
) -> String {
    let account = AccountId(id.into());
    let hash = [id; 32];
    let email: EmailAddress = format!("member{id}@example.com").parse().unwrap();
    let invite = Edit::Invite { id: id.into(), hash, email: email.clone(), membership };
    app.organizations().change(None, None, organization, invite).await.unwrap();
    let accept = Command::Accept { organization, hash, account, email };
    app.replica.submit(None, accept).await.unwrap().unwrap();
    app.tokens.sign(&claims(app, account, &[]))
}

async fn add_key(app: &App, organization: OrganizationId, role: MemberRole) -> (AccountId, String) {
    let membership = Membership { role, venues: Vec::new() };
    let new = NewApiKey {
        name: "CRM".to_owned(),
        membership,
        expires_ms: None,
        return_origins: Vec::new(),
        secret: [7; 32],
    };
    let operator = claims(app, STRANGER, &[Role::Operator]);
    let (key, text) = app.organizations().create_api_key(None, &operator, organization, new).await.unwrap();
    (key.id, text)
}

#[tokio::test]
async fn an_api_key_is_not_a_customer_and_cannot_manage_the_team() {
    let show = SalesFixture::open().await;
    let booking = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let own = OrganizationId::from_owner(ORGANIZER);
    let (id, key) = add_key(&show.house.app, own, MemberRole::Owner).await;
    let key = format!("Bearer {key}");
    let token = show.house.app.tokens.sign(&Claims::for_api_key(id, u64::MAX));
    for bearer in [&key, &format!("Bearer {token}")] {
        let headers = [("authorization", bearer.as_str())];
        let seats = json!({"seats": [show.seat_id(1).await]});
        show.post(&show.performance_path("holds"), &headers, &seats)
            .await
            .assert_problem(403, "api-key-refused");
        for path in ["/v1/accounts/me", "/v1/accounts/me/bookings", "/v1/sessions", "/v1/cluster"] {
            show.get(path, &headers).await.assert_problem(403, "api-key-refused");
        }
        for path in ["/v1/organizations", "/v1/events", "/v1/drafts"] {
            assert_eq!(show.get(path, &headers).await.status, 200, "{path}");
        }
        assert_eq!(show.get(&format!("/v1/organizations/{own}/api-keys"), &headers).await.status, 403);
    }
    show.get("/organizer", &[("authorization", &key)]).await.assert_problem(403, "api-key-refused");
    assert_ne!(show.get("/organizer", &[("cookie", &format!("marquee_access={token}"))]).await.status, 200);
    show.get("/v1/drafts", &[("authorization", &format!("{key}0"))])
        .await
        .assert_problem(401, "api-key-invalid");

    let refunds = format!("/v1/bookings/{}/refunds", booking["id"].as_str().unwrap());
    let refund = json!({"amount": 1, "reason": "Goodwill"});
    let order = show.post(&refunds, &[("authorization", &key)], &refund).await.json();
    assert!(
        order["history"].as_array().unwrap().iter().any(|entry| entry["actor"]["name"] == "CRM"),
        "{order}"
    );
    show.close().await;
}

#[tokio::test]
async fn membership_elsewhere_gives_no_access_to_an_organization() {
    let show = SalesFixture::open().await;
    let app = &show.house.app;
    let own = OrganizationId::from_owner(ORGANIZER);
    add_member(app, own, 10, Membership::OWNER).await;
    let other = create_organization(app, ORGANIZER, &[Role::Operator]).await.to_string();
    app.organizations().change(None, None, own, Edit::RemoveMember(ORGANIZER)).await.unwrap();
    // The removed founder's account still has the organization's id.
    let founder = show.bearer(ORGANIZER, &[Role::Organizer]);
    let encoded = own.to_string().replace('_', "%5F");
    for path in
        [format!("/v1/events/{}/messages", show.event), format!("/v1/organizations/{encoded}/members")]
    {
        let headers = [("authorization", founder.as_str()), ("marquee-organization", other.as_str())];
        show.get(&path, &headers).await.assert_problem(403, "forbidden");
    }
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn keys_and_members_work_through_any_node_until_they_are_revoked() {
    let town = TestCluster::open(3, 1).await;
    town.wait_until("organizations are enabled", 1, |app| {
        app.replica.group().level() >= levels::ORGANIZATIONS
    })
    .await;
    let app = town.app(1);
    let organization = create_organization(app, STRANGER, &[Role::Operator]).await;
    let shard = app.replica.context().owning_group(Partition::Shard(organization.partition()), GroupId(1));
    // This node leads neither the organization's record nor its webhooks.
    let entry = if shard == GroupId(2) { 3 } else { 2 };
    let call = async |node: u64, token: &str, method: &str, path: &str, body: &Value| {
        let request = build_request(method, path).header("authorization", format!("Bearer {token}"));
        send(town.address(node), with_json_body(request.header("if-match", "*"), &body.to_string())).await
    };
    let manager = Membership { role: MemberRole::Manager, venues: Vec::new() };
    let member = add_member(app, organization, 10, manager).await;
    let (id, key) = add_key(app, organization, MemberRole::Manager).await;
    assert_eq!(
        call(entry, &key, "GET", "/v1/organizations", &Value::Null).await.status,
        200,
        "works at once"
    );

    let form = json!({"kind": "theater", "name": "Annex", "address": "1 Main Street", "city": "Oakland",
        "region": "CA", "country": "US", "zip": "94612", "time_zone": "America/Los_Angeles"});
    let venue = call(1, &key, "POST", "/v1/venues", &form).await.json();
    let venue: VenueId = venue["id"].as_str().unwrap().parse().unwrap();
    let is_current = |app: &App| {
        let catalog = app.replica.catalog_cache().read();
        let key = catalog.organizations().api_key(id);
        catalog.venue(venue).is_some() && key.is_some_and(|(_record, key)| key.last_used_ms.is_some())
    };
    for node in 1..=3 {
        town.wait_until("the venue and the key's last use have propagated", node, is_current).await;
    }
    for token in [&key, &member] {
        let edited = call(entry, token, "PUT", &format!("/v1/venues/{venue}"), &form).await;
        assert_eq!(edited.status, 200, "{edited:?}");
    }
    // Nothing is on sale, so the endpoints are never called.
    for (nth, token) in [&key, &member].into_iter().enumerate() {
        let form = json!({"url": format!("https://hooks.example.com/{nth}")});
        let added = call(entry, token, "POST", "/v1/webhook-endpoints", &form).await;
        assert_eq!(added.status, 201, "{added:?}");
    }
    let listed = call(1, &member, "GET", "/v1/webhook-endpoints", &Value::Null).await.json();
    assert_eq!(listed["items"].as_array().unwrap().len(), 2, "{listed}");

    for edit in [Edit::RemoveMember(AccountId(10)), Edit::RevokeApiKey(id)] {
        app.organizations().change(None, None, organization, edit).await.unwrap();
    }
    let is_revoked = |app: &App| app.replica.catalog_cache().read().organizations().api_key(id).is_none();
    for node in 1..=3 {
        town.wait_until("the revocation has propagated", node, is_revoked).await;
    }
    call(entry, &key, "GET", "/v1/webhook-endpoints", &Value::Null)
        .await
        .assert_problem(401, "api-key-invalid");
    call(entry, &member, "GET", "/v1/webhook-endpoints", &Value::Null).await.assert_problem(403, "forbidden");
    town.stop_all().await;
}

#[tokio::test]
async fn event_sales_are_the_same_on_the_page_and_in_the_api() {
    let show = SalesFixture::open().await;
    show.book(&show.hold(&[0]).await, "card_ok").await;
    let app = &show.house.app;
    let organization = OrganizationId::from_owner(ORGANIZER);
    let action = Action::CreateVenue { number: None, key: None, facts: venue_facts("Annex") };
    let CreatedEntity::Venue(annex) = create_in_catalog(&show.house, action).await else {
        panic!("no venue")
    };
    for (id, venues, sees_sale) in [(101, vec![], true), (102, vec![annex], false)] {
        add_member(app, organization, id, Membership { role: MemberRole::Manager, venues }).await;
        // As an organizer, the member acts for their own organization by default.
        let token = app.tokens.sign(&claims(app, AccountId(id.into()), &[Role::Organizer]));
        let bearer = format!("Bearer {token}");
        let query = format!("?event={}", show.event);
        let api = show.get(&format!("/v1/analytics{query}"), &[("authorization", &bearer)]).await;
        assert_eq!((api.status.as_u16(), api.json()["currencies"][0]["tickets"] == 1), (200, sees_sale));
        let mut browser = Browser::new(&show.house);
        browser.cookies.insert("marquee_access".to_owned(), token);
        let table = browser.get(&format!("/organizer/analytics.csv{query}")).await;
        assert_eq!((table.status.as_u16(), body_text(&table).contains("USD")), (200, sees_sale));
        let page = browser.get(&format!("/organizer/analytics{query}")).await;
        assert_eq!((page.status.as_u16(), body_text(&page).contains("data-testid=\"heat")), (200, sees_sale));
    }
    show.close().await;
}
