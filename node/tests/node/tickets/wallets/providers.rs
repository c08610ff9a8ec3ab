//! Local mocks of the wallet providers: a certificate authority created with openssl, an Apple push service
//! that requires a client certificate, and the Google Wallet API.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;

use axum::Router;
use axum::http::request::Parts;
use axum::http::{StatusCode, Version};
use data_encoding::BASE64URL_NOPAD;
use hyper_util::rt::{TokioExecutor, TokioIo};
use hyper_util::service::TowerToHyperService;
use marquee_config::Settings;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::WebPkiClientVerifier;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;

use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::TestResponse;

pub(super) const PASS_TYPE: &str = "pass.example.tickets";
/// A push token that the mock reports as unregistered.
pub(super) const UNREGISTERED_TOKEN: &str = "dead";

const CERTIFICATE_SCRIPT: &str = r#"
    make() { name=$1 subject=$2; shift 2; openssl req -x509 -nodes -days 90 -keyout $name.key -out $name.pem -subj $subject "$@"; }
    curve='-newkey ec -pkeyopt ec_paramgen_curve:P-256' leaf='-addext basicConstraints=CA:FALSE'
    make root /CN=Root $curve
    make between /CN=Intermediate $curve -CA root.pem -CAkey root.key
    make push /CN=Push $curve $leaf -CA root.pem -CAkey root.key -addext subjectAltName=IP:127.0.0.1
    make pass /UID=pass.example.tickets/OU=TEAM123456 -newkey rsa:2048 $leaf -CA between.pem -CAkey between.key
    cat pass.pem between.pem > chain.pem
    openssl genrsa -out google.key 2048
"#;

/// State of the mocks: the requests they received and whether they simulate an outage.
#[derive(Default)]
pub(super) struct ProviderState {
    pub(super) pushes: Vec<String>,
    /// Google's classes and objects, by id.
    pub(super) resources: BTreeMap<String, Value>,
    pub(super) announcements: usize,
    pub(super) tokens: usize,
    /// How many of the next Google API calls get a 429.
    pub(super) rate_limited_calls: usize,
    pub(super) class_patches: usize,
    pub(super) is_out: bool,
    /// Whether Google fails to fetch images.
    rejects_images: bool,
    /// Paths requested during the outage.
    pub(super) missed: Vec<String>,
}

pub(crate) struct MockProviders {
    pub(super) state: watch::Sender<ProviderState>,
    /// Node settings that point at these mocks.
    pub(crate) toml: String,
    pub(super) folder: TempDir,
    _serving: JoinSet<()>,
}

impl MockProviders {
    pub(crate) async fn start(recheck: &str) -> Self {
        let folder = tempfile::tempdir().unwrap();
        run_shell(folder.path(), CERTIFICATE_SCRIPT);
        let apple = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let google = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let push = apple.local_addr().unwrap();
        let api = google.local_addr().unwrap();
        let at = folder.path().display();
        let key = std::fs::read_to_string(folder.path().join("google.key")).unwrap();
        let account = json!({"client_email": "till@example.com", "private_key": key, "token_uri": format!("http://{api}/token")});
        std::fs::write(folder.path().join("google.json"), account.to_string()).unwrap();
        let toml = format!(
            "[cluster.wallets]\nrecheck = '{recheck}'\n\
             [cluster.wallets.apple]\ncertificates.file = '{at}/chain.pem'\nkey.file = '{at}/pass.key'\n\
             service_url = 'https://tickets.example'\npush_url = 'https://{push}'\npush_authority.file = '{at}/root.pem'\n\
             [cluster.wallets.google]\nissuer = '33'\nservice_account.file = '{at}/google.json'\nurl = 'http://{api}'"
        );
        let state = watch::Sender::new(ProviderState::default());
        let notifying = state.clone();
        let keys = folder.path().to_owned();
        let router = Router::new().fallback(move |request: Parts, body: String| {
            let mut answer = (500, Value::Null);
            notifying.send_modify(|state| answer = state.handle_request(&keys, &request, &body));
            std::future::ready((StatusCode::from_u16(answer.0).unwrap(), axum::Json(answer.1)))
        });
        let mut serving = JoinSet::new();
        serving.spawn(serve_tls(apple, tls_acceptor(folder.path()), router.clone()));
        serving.spawn(async { axum::serve(google, router).await.unwrap() });
        Self { state, toml, folder, _serving: serving }
    }

    pub(crate) fn settings(&self) -> Settings {
        Settings::parse(&self.toml, "wallets.toml").unwrap()
    }

    pub(super) async fn wait_until(&self, what: &str, is_so: impl FnMut(&ProviderState) -> bool) {
        drop(with_timeout(what, self.state.subscribe().wait_for(is_so)).await.unwrap());
    }

    /// Verifies a pass archive's signature chain and manifest, and returns its `pass.json`.
    pub(crate) fn verify_pass(&self, answer: &TestResponse) -> Value {
        assert_eq!(answer.header("content-type"), "application/vnd.apple.pkpass", "{answer:?}");
        let unpacked = tempfile::tempdir_in(&self.folder).unwrap();
        let run = |script| run_shell(unpacked.path(), script);
        std::fs::write(unpacked.path().join("pass.zip"), &answer.body).unwrap();
        run("unzip -q pass.zip; rm pass.zip; test -s icon.png");
        let manifest = run(
            "openssl smime -verify -binary -inform DER -in signature -content manifest.json -CAfile ../root.pem",
        );
        assert!(run("openssl cms -cmsout -print -inform DER -in signature").contains("signingTime"));
        let hashes = run("rm signature manifest.json; openssl sha1 -r *");
        let hashes: Value = hashes.lines().map(|line| (&line[42..], &line[..40])).collect();
        assert_eq!(serde_json::from_str::<Value>(&manifest).unwrap(), hashes);
        serde_json::from_str(&run("cat pass.json")).unwrap()
    }

    /// Returns the id of the object that a Google save link adds.
    pub(super) fn saved_object_id(&self, link: &str) -> String {
        let claims =
            verify_jwt(self.folder.path(), link.strip_prefix("https://pay.google.com/gp/v/save/").unwrap());
        assert!(
            link.len() < 1_800 && claims["aud"] == "google" && claims["typ"] == "savetowallet",
            "{claims}"
        );
        claims["payload"]["eventTicketObjects"][0]["id"].as_str().unwrap().to_owned()
    }

    pub(super) fn google_resource(&self, id: &str) -> Value {
        self.state.borrow().resources[id].clone()
    }

    pub(super) fn reject_images(&self) {
        self.state.send_modify(|state| state.rejects_images = true);
    }
}

impl ProviderState {
    fn handle_request(&mut self, keys: &Path, request: &Parts, body: &str) -> (u16, Value) {
        let path = request.uri.path();
        if self.is_out {
            self.missed.push(path.to_owned());
            return (503, Value::Null);
        }
        if let Some(token) = path.strip_prefix("/3/device/") {
            assert_eq!((request.version, request.method.as_str(), body), (Version::HTTP_2, "POST", "{}"));
            assert_eq!(request.headers["apns-topic"], PASS_TYPE);
            self.pushes.push(token.to_owned());
            return if token == UNREGISTERED_TOKEN {
                (410, json!({"reason": "Unregistered"}))
            } else {
                (200, Value::Null)
            };
        }
        if path == "/token" {
            let form: BTreeMap<_, _> = form_urlencoded::parse(body.as_bytes()).collect();
            assert_eq!(form["grant_type"], "urn:ietf:params:oauth:grant-type:jwt-bearer");
            assert_eq!(verify_jwt(keys, &form["assertion"])["aud"], request.uri.to_string());
            self.tokens += 1;
            return (200, json!({"access_token": "let-in", "expires_in": 3_599}));
        }
        assert_eq!(request.headers["authorization"], "Bearer let-in");
        if self.rate_limited_calls > 0 {
            self.rate_limited_calls -= 1;
            return (429, Value::Null);
        }
        self.class_patches += usize::from(request.method.as_str() == "PATCH");
        let path = path.strip_prefix("/walletobjects/v1/eventTicket").unwrap();
        self.handle_google_api(request.method.as_str(), path, &serde_json::from_str(body).unwrap_or_default())
    }

    fn handle_google_api(&mut self, method: &str, path: &str, body: &Value) -> (u16, Value) {
        let (kind, id) = path.split_once('/').unwrap_or_else(|| (path, body["id"].as_str().unwrap()));
        let is_whole = match kind {
            "Class" => body["reviewStatus"] == "UNDER_REVIEW",
            _object => self.resources.contains_key(body["classId"].as_str().unwrap()),
        };
        let announces = body["notifyPreference"] == "NOTIFY_ON_UPDATE";
        match (method, self.resources.get(id)) {
            ("GET", Some(known)) => (200, known.clone()),
            ("GET" | "PUT" | "PATCH", None) => (404, Value::Null),
            ("POST", Some(_)) => (409, Value::Null),
            _ if self.rejects_images && !body["wideLogo"].is_null() => (400, Value::Null),
            _ if !is_whole => (400, Value::Null),
            _ if announces && self.announcements == 3 => (429, Value::Null),
            (_, known) => {
                let mut kept = known.filter(|_known| method == "PATCH").cloned().unwrap_or(json!({}));
                kept.as_object_mut().unwrap().extend(body.as_object().unwrap().clone());
                self.announcements += usize::from(announces);
                self.resources.insert(id.to_owned(), kept.clone());
                (200, kept)
            }
        }
    }
}

/// Verifies that the service account signed a JWT, and returns its claims.
fn verify_jwt(keys: &Path, jwt: &str) -> Value {
    let decoded = |part: &str| BASE64URL_NOPAD.decode(part.as_bytes()).unwrap();
    let (signed, signature) = jwt.rsplit_once('.').unwrap();
    let folder = tempfile::tempdir_in(keys).unwrap();
    std::fs::write(folder.path().join("signed"), signed).unwrap();
    std::fs::write(folder.path().join("signature"), decoded(signature)).unwrap();
    run_shell(folder.path(), "openssl sha256 -prverify ../google.key -signature signature signed");
    serde_json::from_slice(&decoded(signed.split_once('.').unwrap().1)).unwrap()
}

fn tls_acceptor(keys: &Path) -> TlsAcceptor {
    let certificate = |name| CertificateDer::from_pem_file(keys.join(name)).unwrap();
    let mut roots = rustls::RootCertStore::empty();
    let ring = Arc::new(rustls::crypto::ring::default_provider());
    roots.add(certificate("root.pem")).unwrap();
    let clients =
        WebPkiClientVerifier::builder_with_provider(roots.into(), Arc::clone(&ring)).build().unwrap();
    let tls =
        rustls::ServerConfig::builder_with_provider(ring).with_safe_default_protocol_versions().unwrap();
    let key = PrivateKeyDer::from_pem_file(keys.join("push.key")).unwrap();
    let mut tls =
        tls.with_client_cert_verifier(clients).with_single_cert(vec![certificate("push.pem")], key).unwrap();
    tls.alpn_protocols = vec![b"h2".to_vec()];
    Arc::new(tls).into()
}

async fn serve_tls(listener: TcpListener, tls: TlsAcceptor, router: Router) {
    let mut connections = JoinSet::new();
    while let Ok((stream, _from)) = listener.accept().await {
        let Ok(stream) = tls.accept(stream).await else { continue };
        let http = hyper::server::conn::http2::Builder::new(TokioExecutor::new());
        connections
            .spawn(http.serve_connection(TokioIo::new(stream), TowerToHyperService::new(router.clone())));
    }
}

pub(super) fn run_shell(folder: &Path, script: &str) -> String {
    let output = Command::new("sh").args(["-ec", script]).current_dir(folder).output().unwrap();
    assert!(output.status.success(), "{script}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}
