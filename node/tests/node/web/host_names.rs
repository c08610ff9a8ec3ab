//! Sellers' own host names: claims, DNS checks, certificates behind a proxy, and payment wallets.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::http::HeaderMap;
use axum::routing::post;
use hickory_resolver::proto::rr::rdata::{A, CNAME, TXT};
use hickory_resolver::proto::rr::{Name, RData};
use http_body_util::Full;
use marquee_config::{GatewayKind, Secret, SecretSource, Settings};
use marquee_http::App;
use marquee_http::listener::tls::{Certificate, PublicCertificate, server_config_with_resolver};
use marquee_ledger::{AccountId, OrganizationId};
use marquee_services::organizations::host_checks::{record_check, report_failing_renewal};
use marquee_services::organizations::host_names::{HostOwner, host_of_seller, owner_of_host};
use marquee_services::payments::wallet_domains::run_wallet_registration;
use marquee_state::accounts::Role;
use marquee_state::organizations::{Edit, HostCheck, HostClaim, MemberRole, PayoutAccount};
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

use crate::back_office::organizer_browser;
use crate::box_office::credentials::join;
use crate::fixtures::host_fixture::{give_host, remove_host, use_resolver};
use crate::fixtures::mock_dns;
use crate::fixtures::sales_fixture::{BUYER, ORGANIZER, STRANGER, SalesFixture};
use crate::fixtures::test_cluster::{TestCluster, with_timeout};
use crate::fixtures::test_node::{TestNode, TestResponse, build_request};
use crate::messaging::transactional_email::{start_with_mail, wait_for_email};
use crate::organizations::teams::{call, call_ok};
use crate::web::pages::{Browser, body_text};

const HOST: &str = "tickets.riverside.test";

/// The records behind a node's mock resolver.
struct Zone(Arc<Mutex<BTreeMap<String, Vec<RData>>>>);

impl Zone {
    async fn serve(app: &App) -> Self {
        let zone = Self(Arc::default());
        let records = Arc::clone(&zone.0);
        use_resolver(
            app,
            mock_dns::start(move |name| Some(records.lock().get(name).cloned().unwrap_or_default())).await,
        );
        zone
    }

    fn add(&self, name: &str, record: RData) {
        self.0.lock().entry(format!("{name}.")).or_default().push(record);
    }

    fn add_proof(&self, setup: &Value) {
        let [name, value] = ["name", "value"].map(|field| setup["records"][0][field].as_str().unwrap());
        self.add(name, RData::TXT(TXT::try_new(value.as_bytes().chunks(20)).unwrap()));
    }
}

async fn claim(show: &SalesFixture, seller: AccountId, name: &str) -> TestResponse {
    let path = format!("organizations/{}/host-name", OrganizationId::from_owner(seller));
    call(show, &show.bearer(seller, &[Role::Organizer]), "PUT", &path, json!({"name": name})).await
}

async fn verify(show: &SalesFixture, seller: AccountId) -> Value {
    let path = format!("organizations/{}/host-name/verification", OrganizationId::from_owner(seller));
    call_ok(show, &show.bearer(seller, &[Role::Organizer]), "POST", &path, Value::Null).await
}

fn stored_claim(app: &App, seller: OrganizationId) -> HostClaim {
    app.replica.catalog_cache().read().organizations().host_claim(seller).unwrap().clone()
}

#[tokio::test]
async fn a_name_belongs_to_its_latest_proven_owner() {
    let show = SalesFixture::open().await;
    let app = &show.house.app;
    let zone = Zone::serve(app).await;
    let [first, second] = [ORGANIZER, STRANGER].map(OrganizationId::from_owner);
    let rival = claim(&show, STRANGER, HOST).await.json();
    let own = claim(&show, ORGANIZER, "Tickets.Riverside.test.").await.json();
    assert_eq!(claim(&show, ORGANIZER, HOST).await.json(), own, "a repeated claim keeps its token");
    zone.add_proof(&own);
    assert_eq!(verify(&show, STRANGER).await["is_verified"], false);
    assert_eq!(owner_of_host(&app.replica, HOST), HostOwner::Platform);
    assert_eq!(verify(&show, ORGANIZER).await["is_routed"], false);
    assert_eq!(owner_of_host(&app.replica, HOST), HostOwner::Seller(first));
    assert_eq!(host_of_seller(&app.replica, first), None);

    zone.add_proof(&rival);
    assert_eq!(verify(&show, STRANGER).await["is_verified"], true);
    assert_eq!(verify(&show, ORGANIZER).await["is_verified"], false, "a leftover record proves nothing");
    let operator = show.bearer(BUYER, &[Role::Operator]);
    let path = format!("organizations/{second}/status");
    for (status, owner) in [("suspended", HostOwner::Retired), ("active", HostOwner::Seller(second))] {
        call_ok(&show, &operator, "PUT", &path, json!({"status": status})).await;
        assert_eq!(owner_of_host(&app.replica, HOST), owner);
    }

    use_resolver(app, mock_dns::start(|_name| None).await);
    let outage = verify(&show, STRANGER).await;
    assert!(outage["lookup_failed"] == true && outage["expires_at"].is_null(), "{outage}");
    Zone::serve(app).await;
    assert!(verify(&show, STRANGER).await["expires_at"].is_string());
    assert_eq!(owner_of_host(&app.replica, HOST), HostOwner::Seller(second));
    remove_host(app, second).await;
    assert_eq!(owner_of_host(&app.replica, HOST), HostOwner::Retired);
    show.close().await;
}

#[tokio::test]
async fn only_proven_ownership_takes_a_name_from_the_platform() {
    let show = SalesFixture::open().await;
    let app = &show.house.app;
    let mut browser = Browser::on_host(&show.house.address, HOST);
    let zone = Zone::serve(app).await;
    let seller = OrganizationId::from_owner(ORGANIZER);
    zone.add(HOST, RData::A(A::new(127, 0, 0, 1)));
    let setup = claim(&show, ORGANIZER, HOST).await.json();
    assert_eq!(verify(&show, ORGANIZER).await["is_routed"], true);
    assert!(!stored_claim(app, seller).needs_certificate());
    for path in ["/", "/sign-in", "/v1/events"] {
        assert_eq!(browser.get(path).await.status, 200, "{path}");
    }

    zone.add_proof(&setup);
    verify(&show, ORGANIZER).await;
    for is_verified in [true, false] {
        if !is_verified {
            remove_host(app, seller).await;
        }
        assert_eq!(claim(&show, ORGANIZER, HOST).await.json()["is_verified"], is_verified);
        for path in ["/sign-in", "/organizer"] {
            let expected = format!("{}{path}", app.shop_url());
            assert!(browser.get(path).await.header("location").starts_with(&expected), "{path}");
        }
        for path in ["/sign-in", "/v1/sessions"] {
            browser.send("POST", path, "").await.assert_problem(404, "not-found");
        }
    }
    show.close().await;
}

#[tokio::test]
async fn an_unverified_name_serves_no_page_over_plain_http() {
    let show = SalesFixture::open().await;
    let context = show.house.app.replica.context();
    context.change_settings(|settings| {
        settings.cluster.shop.hosts = vec!["shop.platform.test".to_owned().try_into().unwrap()];
    });
    assert_eq!(claim(&show, ORGANIZER, HOST).await.json()["is_verified"], false);
    let send = async |method: &str, scheme: &str, host: &str, path: &str| {
        let request = build_request(method, path).header("x-forwarded-proto", scheme);
        let mut request = request.body(Full::default()).unwrap();
        request.headers_mut().insert("host", host.parse().unwrap());
        show.house.send(request).await
    };
    for host in [HOST, "unclaimed.test"] {
        for path in ["/", "/sign-in", "/organizer"] {
            let response = send("GET", "http", host, path).await;
            assert_eq!(response.header("location"), format!("https://shop.platform.test{path}"), "{host}");
        }
        assert_eq!(send("POST", "http", host, "/sign-in").await.status, 404, "{host}");
    }
    // The claimed name may be an alias for which the operator has a certificate, or which API clients use.
    assert_eq!(send("GET", "https", HOST, "/sign-in").await.status, 200);
    assert_eq!(send("GET", "http", HOST, "/v1/events").await.status, 200);
    assert_eq!(send("GET", "http", "shop.platform.test", "/sign-in").await.status, 200);
    show.close().await;
}

#[tokio::test]
async fn owners_get_an_email_when_their_name_fails_or_changes() {
    let (show, catcher) = start_with_mail().await;
    let bearer = show.sign_up("ann@example.com", "Ann").await;
    let account = show.get("/v1/accounts/me", &[("authorization", bearer.as_str())]).await.json();
    join(&show.house.app, ORGANIZER, account["id"].as_str().unwrap().parse().unwrap(), MemberRole::Owner)
        .await;
    give_host(&show.house.app, OrganizationId::from_owner(ORGANIZER), HOST).await;
    let zone = Zone::serve(&show.house.app).await;
    verify(&show, ORGANIZER).await;
    wait_for_email(&catcher, "ann@example.com", "Your domain needs attention").await;

    let seller = OrganizationId::from_owner(ORGANIZER);
    let replica = &show.house.app.replica;
    let expect_email = async |subject: &str, host: &str| {
        let text = wait_for_email(&catcher, "ann@example.com", subject).await;
        assert!(text.contains(host), "{text}");
    };
    expect_email("Your custom domain has stopped working", HOST).await;
    report_failing_renewal(&show.house.app, HOST, jiff::Timestamp::now()).await;
    expect_email("The certificate of your domain expires soon", HOST).await;

    give_host(&show.house.app, seller, HOST).await;
    let setup = claim(&show, ORGANIZER, "new.test").await.json();
    assert_eq!(setup["replaces"], HOST);
    assert_eq!(host_of_seller(replica, seller).as_deref(), Some(HOST));
    zone.add_proof(&setup);
    assert_eq!(verify(&show, ORGANIZER).await["is_verified"], true);
    assert_eq!(owner_of_host(replica, HOST), HostOwner::Retired);
    expect_email("Your storefront has a new domain", "new.test").await;
    let path = format!("organizations/{seller}/credentials");
    let listed = call_ok(&show, &bearer, "GET", &path, Value::Null).await;
    assert_eq!(listed["items"][0]["name"], "new.test");
    assert_eq!(listed["items"][0]["created_by"]["id"], ORGANIZER.to_string());

    zone.add_proof(&claim(&show, STRANGER, "new.test").await.json());
    verify(&show, STRANGER).await;
    expect_email("Another organization now uses your domain", "new.test").await;
    give_host(&show.house.app, seller, HOST).await;
    let removal =
        call(&show, &bearer, "DELETE", &format!("organizations/{seller}/host-name"), Value::Null).await;
    assert!(removal.status.is_success(), "{removal:?}");
    expect_email("Your custom domain was removed", HOST).await;
    show.close().await;
}

#[tokio::test]
async fn the_platforms_names_and_an_eleventh_name_are_refused() {
    let show = SalesFixture::open().await;
    let context = show.house.app.replica.context();
    context.change_settings(|settings| {
        settings.cluster.shop.hosts = vec!["shop.platform.test".to_owned().try_into().unwrap()];
    });
    for name in ["shop.platform.test", "platform.test", "other.platform.test"] {
        claim(&show, ORGANIZER, name).await.assert_problem(422, "invalid");
    }
    for number in 0..10 {
        give_host(&show.house.app, OrganizationId::from_owner(ORGANIZER), &format!("{number}.test")).await;
    }
    claim(&show, ORGANIZER, HOST).await.assert_problem(422, "invalid");
    let routing = json!({"type": "CNAME", "name": "0.test", "value": "shop.platform.test"});
    assert_eq!(claim(&show, ORGANIZER, "0.test").await.json()["records"][1], routing);
    show.close().await;
}

#[tokio::test]
async fn the_page_shows_the_records_and_each_step() {
    let show = SalesFixture::open().await;
    let zone = Zone::serve(&show.house.app).await;
    let path = "/organizer/host-name";
    let id = OrganizationId::from_owner(ORGANIZER).to_string();
    let mut browser = organizer_browser(&show.house);
    let organization = ("organization", id.as_str());
    let page = browser.get(path).await;
    assert_eq!(browser.submit(&page, path, &[organization, ("name", HOST)]).await.status, 303);
    let page = browser.get(path).await;
    let setup = verify(&show, ORGANIZER).await;
    assert!(body_text(&page).contains(setup["records"][0]["value"].as_str().unwrap()));
    assert_eq!(body_text(&page).matches(">Pending<").count(), 4);

    zone.add_proof(&setup);
    zone.add(HOST, RData::A(A::new(127, 0, 0, 1)));
    assert_eq!(browser.submit(&page, path, &[organization, ("do", "check")]).await.status, 303);
    let page = browser.get(path).await;
    assert_eq!(body_text(&page).matches(">Pending<").count(), 2);
    assert_eq!(browser.submit(&page, path, &[organization, ("do", "remove")]).await.status, 303);
    assert_eq!(owner_of_host(&show.house.app.replica, HOST), HostOwner::Retired);
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn behind_a_proxy_links_wait_for_its_certificate() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("https://platform.test:{}", listener.local_addr().unwrap().port());
    let served = Arc::<PublicCertificate>::default();
    let proxy = TlsAcceptor::from(Arc::new(server_config_with_resolver(served.clone()).unwrap()));
    tokio::spawn(async move {
        loop {
            _ = proxy.accept(listener.accept().await.unwrap().0).await;
        }
    });
    let mut cluster = TestCluster::open(1, 1).await;
    cluster.stop(1).await;
    cluster.settings_mut(1).http.public_url = Some(url.try_into().unwrap());
    cluster.start(1).await;
    cluster.wait_for_leader(1, 1).await;
    let app = cluster.app(1);
    let seller = OrganizationId::from_owner(ORGANIZER);
    let zone = Zone::serve(app).await;
    zone.add("platform.test", RData::A(A::new(127, 0, 0, 1)));
    give_host(app, seller, HOST).await;
    record_check(app, seller, &stored_claim(app, seller), HostCheck::Routing(false)).await.unwrap();
    zone.add(HOST, RData::CNAME(CNAME(Name::from_ascii("platform.test.").unwrap())));
    let is_rechecked = |app: &App| {
        let claim = stored_claim(app, seller);
        claim.expires_ms.is_some() && claim.is_routed && !claim.has_certificate
    };
    cluster.wait_until("the worker finds only the alias", 1, is_rechecked).await;
    assert_eq!(host_of_seller(&app.replica, seller), None);

    let issued = rcgen::generate_simple_self_signed([HOST.to_owned()]).unwrap();
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), format!("{}{}", issued.cert.pem(), issued.signing_key.serialize_pem()))
        .unwrap();
    marquee_outbound::trust::add_ca_file(file.path()).unwrap();
    served.set_for_seller(HOST, Some(Certificate::read(file.path(), file.path()).unwrap()));
    cluster.wait_until("links use the name", 1, |app| host_of_seller(&app.replica, seller).is_some()).await;
    cluster.stop_all().await;
}

#[tokio::test]
async fn a_name_is_registered_on_the_account_that_takes_the_charges() {
    let (sender, mut registrations) = tokio::sync::mpsc::unbounded_channel();
    let respond = move |headers: HeaderMap, body: String| {
        let account = headers.get("stripe-account").map(|value| value.to_str().unwrap().to_owned());
        let wallet = json!({"status": if account.is_some() { "inactive" } else { "active" }});
        if body == format!("domain_name={HOST}") {
            sender.send(account).unwrap();
        }
        let domain = json!({"id": "pmd_1", "domain_name": HOST, "apple_pay": wallet, "google_pay": wallet, "link": wallet});
        std::future::ready(axum::Json(domain))
    };
    let stripe = axum::Router::new()
        .route("/v1/payment_method_domains", post(respond.clone()))
        .route("/v1/payment_method_domains/pmd_1/validate", post(respond));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let mut settings = Settings::default();
    let payments = &mut settings.cluster.payments;
    payments.gateway = GatewayKind::Stripe;
    payments.url = Some(format!("http://{}", listener.local_addr().unwrap()).try_into().unwrap());
    payments.api_key = Some(SecretSource::Text(Secret::new("sk_test_example".to_owned())));
    payments.webhook_secret = Some(SecretSource::Text(Secret::new("whsec_example".to_owned())));
    tokio::spawn(async move { axum::serve(listener, stripe).await });

    let node = TestNode::start_with(settings, None, |_app, router| router).await;
    let app = &node.app;
    let seller = OrganizationId::from_owner(ORGANIZER);
    give_host(app, seller, HOST).await;
    let steps = async {
        assert_eq!(registrations.recv().await.unwrap(), None);
        let payout =
            PayoutAccount { gateway: "stripe".to_owned(), account: "acct_1".to_owned(), is_ready: true };
        app.organizations().change(None, None, seller, Edit::PayoutAccount(Some(payout))).await.unwrap();
        assert_eq!(registrations.recv().await.unwrap().as_deref(), Some("acct_1"));
        while stored_claim(app, seller).has_wallets != Some(false) {
            tokio::time::sleep(std::time::Duration::from_millis(10)).await;
        }
    };
    tokio::select! {
        () = with_timeout("both registrations", Box::pin(steps)) => {}
        () = run_wallet_registration(app) => unreachable!("the worker never ends"),
    }
    node.close().await;
}
