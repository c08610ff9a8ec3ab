//! The shop's host names: links, allowed origins, the shared certificate, readiness and DNS.

use std::fs;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::extract::FromRequestParts;
use axum::http::Request;
use http_body_util::{BodyExt, Full};
use marquee_cluster::key_rotation::fetch_https_certificate;
use marquee_config::{Acme, Encryption, Settings};
use marquee_http::extract::StorefrontUrl;
use marquee_http::listener::tls::acme_certificate_file;
use marquee_http::{App, monitor};
use marquee_launcher::ReservedPort;
use marquee_replication::NodeId;
use marquee_services::payments::wallet_domains::wallet_domains;
use marquee_state::secret_files::SecretFiles;
use rustls::pki_types::{CertificateDer, ServerName};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsConnector;
use tower::ServiceExt;

use crate::fixtures::test_cluster::{TestCluster, with_timeout};
use crate::fixtures::test_node::{TestNode, build_request, send, wait_until_ready};
use crate::operations::status::wait_for_status;

const SHOP: &str = "tickets.test";
const OFFICE: u64 = 4;

fn set_hosts(app: &App, hosts: &[&str]) {
    let shop = Settings::parse(&format!("cluster.shop.hosts = {hosts:?}"), "x.toml").unwrap().cluster.shop;
    app.replica.context().change_settings(|settings| settings.cluster.shop = shop);
}

/// Stops a node, and configures it for ACME with the names `node-N.tickets.test` and `tickets.test`.
async fn switch_to_acme(cluster: &mut TestCluster, node: u64, ca: &TcpListener) {
    cluster.stop(node).await;
    let http = &mut cluster.settings_mut(node).http;
    http.public_url = Some(format!("https://node-{node}.{SHOP}").try_into().unwrap());
    http.acme = Some(Acme {
        directory: format!("https://{}/dir", ca.local_addr().unwrap()),
        email: None,
        extra_domains: vec![SHOP.to_owned().try_into().unwrap()],
    });
}

/// Stores a certificate as the node's own, as if a CA had issued it.
fn store_certificate(settings: &Settings, names: &[&str]) -> CertificateDer<'static> {
    let names: Vec<String> = names.iter().map(ToString::to_string).collect();
    let issued = rcgen::generate_simple_self_signed(names).unwrap();
    let file = acme_certificate_file(&settings.storage.data_dir, settings.http.acme.as_ref().unwrap());
    fs::create_dir_all(file.parent().unwrap()).unwrap();
    let pem = format!("{}{}", issued.signing_key.serialize_pem(), issued.cert.pem());
    SecretFiles::from_settings(&settings.storage).write(&file, pem.as_bytes()).unwrap();
    issued.cert.der().clone()
}

async fn assert_serves(
    cluster: &TestCluster,
    node: u64,
    name: &'static str,
    certificate: &CertificateDer<'static>,
) {
    let mut roots = rustls::RootCertStore::empty();
    roots.add(certificate.clone()).unwrap();
    let client =
        rustls::ClientConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(roots)
            .with_no_client_auth();
    let stream = TcpStream::connect(cluster.address(node)).await.unwrap();
    TlsConnector::from(Arc::new(client)).connect(ServerName::try_from(name).unwrap(), stream).await.unwrap();
}

fn listed_nodes(app: &App) -> Vec<u64> {
    let nearest = app.geo.nearest_ready(&app.geo.geography().default_location());
    let mut nodes: Vec<u64> = nearest.iter().map(|node| node.candidate.node.0).collect();
    nodes.sort_unstable();
    nodes
}

#[tokio::test]
async fn links_follow_the_setting_without_a_restart() {
    let node = TestNode::start().await;
    assert_eq!(node.app.shop_url(), node.app.public_url);
    for hosts in [["a.test", "b.test"], ["b.test", "a.test"]] {
        set_hosts(&node.app, &hosts);
        let url = format!("https://{}", hosts[0]);
        assert_eq!(node.app.shop_url(), url);
        for (path, link) in [("/robots.txt", "/sitemap.xml"), ("/help", "/help")] {
            let request = Request::get(path).header("host", hosts[1]).body(Full::default()).unwrap();
            let response = node.send(request).await;
            assert!(
                String::from_utf8_lossy(&response.body).contains(&format!("{url}{link}")),
                "{response:?}"
            );
        }
        // A buyer returns from the gateway to the host that has their cookies.
        for (host, expected) in [(hosts[1], hosts[1]), ("other.test", hosts[0])] {
            let (mut parts, ()) = Request::get("/").header("host", host).body(()).unwrap().into_parts();
            let Ok(storefront) = StorefrontUrl::from_request_parts(&mut parts, &node.app).await;
            assert_eq!(storefront.0, format!("https://{expected}"));
        }
        assert_eq!(Vec::from_iter(wallet_domains(&node.app)), ["a.test", "b.test"]);
    }
    node.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_without_a_certificate_gets_customers_once_a_peer_shares_one() {
    let folder = tempfile::tempdir().unwrap();
    let key_file = folder.path().join("storage-key");
    fs::write(&key_file, "1".repeat(64) + &"f".repeat(64)).unwrap();
    let mut cluster = TestCluster::with_encryption(3, 3, None, None, Encryption::KeyFile(key_file)).await;
    cluster.join_confined(OFFICE, 3).await;
    // This CA never responds.
    let ca = TcpListener::bind("127.0.0.1:0").await.unwrap();

    // Node 1 serves plain HTTP and the DNS zone.
    cluster.stop(1).await;
    let dns = &mut cluster.settings_mut(1).dns;
    dns.zone = Some(SHOP.to_owned().try_into().unwrap());
    dns.listen = ReservedPort::find_at(std::net::Ipv4Addr::LOCALHOST.into()).unwrap().keep().into();
    cluster.start(1).await;
    switch_to_acme(&mut cluster, 2, &ca).await;
    let own = store_certificate(&cluster.settings(2), &["node-2.tickets.test"]);
    cluster.start(2).await;

    let readiness = async {
        loop {
            let request = Request::get("/readyz").body(Body::empty()).unwrap();
            let response = monitor::router(cluster.app(2).clone()).oneshot(request).await.unwrap();
            let status = response.status();
            let body = response.into_body().collect().await.unwrap().to_bytes();
            if body.ends_with(b"no valid HTTPS certificate for tickets.test\n") {
                return status;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    assert_eq!(with_timeout("/readyz names the missing certificate", readiness).await, 503);
    let status = wait_for_status("the missing certificate", cluster.app(1), &|status| {
        status
            .findings
            .iter()
            .any(|finding| finding.code == "https-missing" && finding.words.contains("node-2"))
    })
    .await;
    assert!(!status.healthy);
    let is_left_out =
        |app: &App| app.geo.all_nodes().iter().all(|node| node.healthy) && listed_nodes(app) == [1, 3];
    cluster.wait_until("DNS leaves out node 2", 1, is_left_out).await;
    for (origin, expected) in [("http://tickets.test", "http://tickets.test"), ("http://other.test", "")] {
        let request = build_request("GET", "/health").header("origin", origin).body(Full::default()).unwrap();
        assert_eq!(send(cluster.address(1), request).await.header("access-control-allow-origin"), expected);
    }

    switch_to_acme(&mut cluster, 3, &ca).await;
    cluster.start(3).await;
    let omits_one = |app: &App| {
        app.geo.all_nodes().iter().all(|node| node.healthy)
            && app.geo.nearest_with_certificate(&app.geo.geography().default_location()).len() == 2
    };
    cluster.wait_until("node 3 reports that it has no certificate", 1, omits_one).await;
    let request = build_request("GET", "/v1/nearest").body(Full::default()).unwrap();
    let nearest = send(cluster.address(1), request).await.json().to_string();
    assert!(nearest.contains("node-2") && !nearest.contains("node-3"), "{nearest}");

    // Node 3 has one certificate for both of its names, as after an upgrade.
    switch_to_acme(&mut cluster, 3, &ca).await;
    let shared = store_certificate(&cluster.settings(3), &["node-3.tickets.test", SHOP]);
    cluster.start(3).await;
    cluster.wait_until("node 2 has the certificate", 2, |app| app.name_coverage().missing.is_empty()).await;
    wait_until_ready(cluster.app(2)).await;
    cluster.wait_until("DNS lists all full nodes", 1, |app| listed_nodes(app) == [1, 2, 3]).await;
    assert_serves(&cluster, 2, SHOP, &shared).await;
    assert_serves(&cluster, 2, "node-2.tickets.test", &own).await;

    let settings = cluster.settings(2);
    let file = acme_certificate_file(&settings.storage.data_dir, settings.http.acme.as_ref().unwrap());
    let file = file.with_file_name("shared.pem");
    assert!(SecretFiles::from_settings(&settings.storage).read(&file).is_ok());
    assert!(SecretFiles::default().read(&file).is_err(), "the key is encrypted");
    for (node, is_served) in [(1, true), (OFFICE, false)] {
        cluster
            .wait_until("node 2 is reachable", node, |app| app.net.as_ref().unwrap().is_alive(NodeId(2)))
            .await;
        let pem =
            fetch_https_certificate(cluster.app(node).net.as_ref().unwrap(), NodeId(2), "acme-shared").await;
        assert_eq!(pem.is_some(), is_served, "node {node}");
    }
    cluster.stop_all().await;
}
