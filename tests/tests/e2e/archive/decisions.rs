//! Erasures and revocations that follow the restore point.

use hyper::Method;
use serde_json::{Value, json};

use super::ArchiveFixture;
use crate::backup::run_json;
use crate::client::Client;
use crate::process::{create_temp_dir, poll_until};
use crate::venue::{order_body, resource_id};

impl ArchiveFixture {
    async fn open_session(&self, demo_account: &str) -> Value {
        let login = json!({"email": format!("{demo_account}@marquee.example"), "password": "marquee-demo"});
        Client::new(&self.url).post("/v1/sessions", &login).await.expect_status(201)
    }

    pub(super) async fn sign_in(&self, demo_account: &str) -> Client {
        self.client(&self.open_session(demo_account).await["access_token"])
    }

    fn client(&self, token: &Value) -> Client {
        Client::new(&self.url).with_bearer(token)
    }

    /// Returns the current time, once the archive can restore it. No ticket may have been sold.
    async fn restore_point(&self) -> String {
        self.wait_until_archived(0, &[]).await;
        let point = jiff::Timestamp::now().to_string();
        self.wait_until_archived(0, &["--until", &point]).await;
        point
    }

    /// Returns the report of a dry run, once it lists the decision `last`.
    pub(super) async fn wait_for_decision(&self, point: &str, last: &str) -> Value {
        let config = self.config("unused");
        let verify = ["backup", "verify", "--config", config.to_str().unwrap(), "--until", point];
        poll_until(last, async || {
            Some(run_json(&verify).await.1).filter(|report| report.to_string().contains(last))
        })
        .await
    }

    /// Adds a demo account to an organization, and returns the account's id.
    async fn add_manager(&self, owner: &Client, organization: &str, demo_account: &str) -> String {
        let form = json!({"email": format!("{demo_account}@marquee.example"), "role": "manager"});
        let invited = owner.post(&format!("{organization}/invitations"), &form).await.expect_status(201);
        let token = json!({"token": invited["url"].as_str().unwrap().rsplit('/').next()});
        let member = self.sign_in(demo_account).await;
        member.post("/v1/invitations/acceptance", &token).await.expect_status(200);
        account_id(&member).await
    }
}

async fn account_id(client: &Client) -> String {
    resource_id(&client.get("/v1/accounts/me").await.expect_status(200))
}

fn own_organization(account: &str) -> String {
    format!("/v1/organizations/{}", account.replace("acc_", "org_"))
}

async fn delete(client: &Client, path: &str) -> u16 {
    client.send(Method::DELETE, path, &[], None).await.status
}

/// Returns the only decision whose description contains `text`.
fn decision<'r>(report: &'r Value, text: &str) -> &'r Value {
    let all = report["decisions"].as_array().unwrap().iter();
    let found: Vec<&Value> =
        all.filter(|listed| listed["description"].as_str().unwrap().contains(text)).collect();
    assert_eq!(found.len(), 1, "{text}: {report}");
    found[0]
}

#[tokio::test]
async fn revoked_credentials_stay_revoked_and_a_changed_password_is_listed() {
    let folder = create_temp_dir();
    let fixture = ArchiveFixture::with_directory(folder.path(), "");
    fixture.create("first").await;
    let node = fixture.start("first").await;
    let owner = fixture.sign_in("organizer").await;
    let operator = fixture.sign_in("operator").await;
    let owner_id = account_id(&owner).await;
    let keys = format!("{}/api-keys", own_organization(&owner_id));
    let revoked = owner.post(&keys, &json!({"name": "Old", "role": "read_only"})).await.expect_status(201);
    let kept = owner.post(&keys, &json!({"name": "New", "role": "read_only"})).await.expect_status(201);
    let members =
        format!("/v1/offices/{}/members", resource_id(&owner.get("/v1/offices").await.body["items"][0]));
    let scanner = owner.post(&members, &json!({"name": "North", "duty": "scanner"})).await.body;
    let earlier = fixture.open_session("support").await;
    let point = fixture.restore_point().await;

    let later = fixture.open_session("support").await;
    for session in [&earlier, &later] {
        assert_eq!(delete(&fixture.client(&session["access_token"]), "/v1/sessions/current").await, 204);
    }
    assert_eq!(delete(&owner, &format!("{members}/{}", scanner["number"])).await, 204);
    let intruder = fixture.sign_in("demo").await;
    let change = json!({"password": "an intruder chose this", "current_password": "marquee-demo"});
    intruder
        .send(Method::PATCH, "/v1/accounts/me", &[("if-match", "*")], Some(&change))
        .await
        .expect_status(200);
    let rotation = json!({"kind": "ticket", "delay_seconds": 0});
    operator.post("/v1/cluster/keys/rotations", &rotation).await.expect_status(200);
    poll_until("the retirement", async || {
        let response =
            operator.post("/v1/cluster/keys/retirements", &json!({"kind": "ticket", "number": 1})).await;
        (response.status == 200).then_some(())
    })
    .await;
    assert_eq!(delete(&owner, &format!("{keys}/{}", resource_id(&revoked))).await, 204);
    let report = fixture.wait_for_decision(&point, "revoked API key").await;
    assert_eq!(decision(&report, "removed office member")["actors"], json!([owner_id]));
    assert_eq!(decision(&report, "retired ticket key 1")["actors"], json!([account_id(&operator).await]));
    assert_eq!(decision(&report, "changed the password")["status"], "review");
    node.kill();

    assert_eq!(
        fixture.count_tickets("restored", &["restore", "--replace-cluster", "--until", &point]).await,
        Ok(0)
    );
    let _node = fixture.start("restored").await;
    for session in [&earlier, &later] {
        assert_eq!(fixture.client(&session["access_token"]).get("/v1/accounts/me").await.status, 401);
        let refresh = json!({"refresh_token": session["refresh_token"]});
        assert_eq!(Client::new(&fixture.url).post("/v1/sessions/refresh", &refresh).await.status, 401);
    }
    for (key, status) in [(&revoked, 401), (&kept, 200)] {
        assert_eq!(fixture.client(&key["key"]).get("/v1/customers").await.status, status);
    }
    // The earlier password applies.
    fixture.sign_in("demo").await;
    assert_eq!(fixture.sign_in("organizer").await.get(&members).await.body["items"], json!([]));
    let listed = fixture.sign_in("operator").await.get("/v1/cluster/keys").await.expect_status(200);
    let tickets = listed["keys"].as_array().unwrap().iter().filter(|key| key["kind"] == "ticket");
    let states: Vec<&str> = tickets.take(2).map(|key| key["state"].as_str().unwrap()).collect();
    assert_eq!(states, ["retired", "signing"]);
}

#[tokio::test]
async fn removals_survive_two_restores_except_excluded_ones_and_the_last_owners() {
    let folder = create_temp_dir();
    let fixture = ArchiveFixture::with_directory(folder.path(), "");
    fixture.create("first").await;
    let node = fixture.start("first").await;
    let owner = fixture.sign_in("organizer").await;
    let owner_id = account_id(&owner).await;
    let organization = own_organization(&owner_id);
    let path = |member: &str| format!("{organization}/members/{member}");
    let leaver = fixture.add_manager(&owner, &organization, "support").await;
    let victim = fixture.add_manager(&owner, &organization, "boxoffice").await;
    let point = fixture.restore_point().await;

    assert_eq!(delete(&owner, &path(&owner_id)).await, 409, "a rejected removal must not be listed");
    assert_eq!(delete(&owner, &path(&leaver)).await, 204);
    let intruder_id = fixture.add_manager(&owner, &organization, "demo").await;
    owner
        .send(Method::PUT, &path(&intruder_id), &[], Some(&json!({"role": "owner"})))
        .await
        .expect_status(204);
    let intruder = fixture.sign_in("demo").await;
    for member in [&owner_id, &victim] {
        assert_eq!(delete(&intruder, &path(member)).await, 204);
    }
    let report = fixture.wait_for_decision(&point, &format!("removed member {victim}")).await;
    node.kill();
    assert_eq!(decision(&report, &owner_id)["status"], "last_owner");
    assert_eq!(decision(&report, &victim)["actors"], json!([intruder_id]));
    fixture.assert_rejected(&["--until", &point, "--exclude", "0123456789ab"], "no decision").await;

    let id = resource_id(decision(&report, &victim));
    let mut restore =
        vec!["restore", "--replace-cluster", "--until", point.as_str(), "--exclude", id.as_str()];
    for name in ["second", "third"] {
        assert_eq!(fixture.count_tickets(name, &restore).await, Ok(0));
        let node = fixture.start(name).await;
        let team = fixture
            .sign_in("organizer")
            .await
            .get(&format!("{organization}/members"))
            .await
            .expect_status(200);
        let ids: Vec<String> = team["items"].as_array().unwrap().iter().map(resource_id).collect();
        assert!(ids.len() == 2 && ids.contains(&owner_id) && ids.contains(&victim), "{name}: {team}");
        if name == "second" {
            let archive = folder.path().join("archive");
            poll_until("the new history", async || super::objects(&archive, "snapshots").get(1).cloned())
                .await;
            fixture.restore_point().await;
            restore.truncate(1);
        }
        node.kill();
    }
}

#[tokio::test]
async fn erased_buyer_of_a_lost_booking_is_rebooked_without_personal_data() {
    let folder = create_temp_dir();
    let fixture = ArchiveFixture::with_directory(folder.path(), "");
    let venue = fixture.create("first").await;
    let node = fixture.start("first").await;
    let point = fixture.restore_point().await;
    fixture.buy(&venue, 1).await;
    let guest = Client::new(&fixture.url);
    let order = order_body(&venue.hold(&guest, 1).await, "card_ok");
    let order = guest.post("/v1/bookings", &order).await.expect_status(201);
    let booking = format!("/v1/bookings/{}", resource_id(&order));
    let token = [("x-order-token", order["token"].as_str().unwrap())];
    assert_eq!(
        guest.send(Method::POST, &format!("{booking}/erasure"), &token, None).await.body["status"],
        "erased"
    );
    let report = fixture.wait_for_decision(&point, "erased personal data").await;
    node.kill();
    let id = resource_id(decision(&report, "erased personal data"));
    fixture.assert_rejected(&["--until", &point, "--exclude", &id], "an erasure is always repeated").await;

    assert_eq!(
        fixture.count_tickets("restored", &["restore", "--replace-cluster", "--until", &point]).await,
        Ok(0)
    );
    let _node = fixture.start("restored").await;
    let config = fixture.config("restored");
    let (status, result) = run_json(&[
        "payments",
        "reconcile",
        "--rebook",
        "--node",
        &fixture.url,
        "--config",
        config.to_str().unwrap(),
    ])
    .await;
    assert_eq!(status, Some(0), "{result}");
    let organizer = fixture.sign_in("organizer").await;
    let rebooked = organizer.get(&booking).await.expect_status(200);
    assert_eq!(rebooked["status"], "booked");
    let customers = organizer.get("/v1/customers").await.expect_status(200);
    assert_eq!(customers["items"].as_array().unwrap().len(), 1, "only the other buyer returns: {customers}");
    for text in [result, rebooked, customers].map(|body| body.to_string()) {
        assert!(!text.contains("guest@example.org"), "{text}");
    }
}

#[tokio::test]
async fn withdrawn_marketing_consent_stays_withdrawn() {
    let folder = create_temp_dir();
    let fixture = ArchiveFixture::with_directory(folder.path(), "");
    let venue = fixture.create("first").await;
    let node = fixture.start("first").await;
    let guest = Client::new(&fixture.url);
    let mut order = order_body(&venue.hold(&guest, 1).await, "card_ok");
    order["marketing_consent"] = json!(true);
    let order = guest.post("/v1/bookings", &order).await.expect_status(201);
    fixture.wait_until_archived(1, &[]).await;
    let point = jiff::Timestamp::now().to_string();
    fixture.wait_until_archived(1, &["--until", &point]).await;
    let has_consent = async || {
        let customers = fixture.sign_in("organizer").await.get("/v1/customers").await.expect_status(200);
        customers["items"][0]["marketing_consent"].as_bool().unwrap()
    };
    assert!(has_consent().await);

    let path = format!("/v1/bookings/{}/consent-withdrawal", resource_id(&order));
    let token = [("x-order-token", order["token"].as_str().unwrap())];
    assert!(guest.send(Method::POST, &path, &token, None).await.status < 300);
    fixture.wait_for_decision(&point, "withdrew the marketing consent").await;
    node.kill();
    assert_eq!(
        fixture.count_tickets("restored", &["restore", "--replace-cluster", "--until", &point]).await,
        Ok(1)
    );
    let _node = fixture.start("restored").await;
    assert!(!has_consent().await);
}

#[tokio::test]
async fn unsubscription_is_added_to_the_restored_ones() {
    const PATH: &str = "/v1/notifications/choices";
    let folder = create_temp_dir();
    let fixture = ArchiveFixture::with_directory(folder.path(), "");
    let venue = fixture.create("first").await;
    let node = fixture.start("first").await;
    let choices = |reminders: bool, news: bool| json!({ "reminders": reminders, "news": news, "announcements": true, "returns": true });
    let user = fixture.sign_in("organizer").await;
    let guest = Client::new(&fixture.url);
    assert!(user.send(Method::PUT, PATH, &[], Some(&choices(false, true))).await.status < 300);
    let order = order_body(&venue.hold(&guest, 1).await, "card_ok");
    guest.post("/v1/bookings", &order).await.expect_status(201);
    fixture.wait_until_archived(1, &[]).await;
    let point = jiff::Timestamp::now().to_string();
    fixture.wait_until_archived(1, &["--until", &point]).await;

    assert!(user.send(Method::PUT, PATH, &[], Some(&choices(true, false))).await.status < 300);
    fixture.wait_for_decision(&point, "unsubscribed").await;
    node.kill();
    assert_eq!(
        fixture.count_tickets("restored", &["restore", "--replace-cluster", "--until", &point]).await,
        Ok(1)
    );
    let _node = fixture.start("restored").await;
    assert_eq!(fixture.sign_in("organizer").await.get(PATH).await.expect_status(200), choices(false, false));
}
