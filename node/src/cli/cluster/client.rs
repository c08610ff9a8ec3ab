//! HTTP client for a node's operator API.

use std::collections::VecDeque;
use std::io::IsTerminal;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use axum::http::{Method, Request, Response, StatusCode, Uri, header};
use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Incoming;
use hyper_rustls::HttpsConnector;
use hyper_util::client::legacy;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use marquee_cluster::geo::public_url;
use marquee_cluster::membership::identity::ClusterMembership;
use marquee_http::extract::headers::CODE_HEADER;
use marquee_outbound::connector;
use marquee_server::control;
use marquee_services::operations::status_types::ClusterStatusBody;
use marquee_services::problem::kinds::CODE_REQUIRED;
use marquee_state::accounts::tokens::AccessTokens;
use marquee_state::keys::{KeyError, KeyFolder};
use marquee_state::secret_files::SecretFiles;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use zeroize::Zeroizing;

use super::ConnectionArgs;
use super::printed_commands::ConnectionOptions;
use crate::cli::deadline::Deadline;
use crate::cli::{CliError, account, format_error_chain, load_file_settings};

/// The node to call if the options name none.
pub(super) const DEFAULT_NODE_URL: &str = "http://127.0.0.1:8080";

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// Response timeout. A node normally responds within its own request timeout, unless that was raised.
pub(super) const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);
/// Maximum response size. Enough for a cluster with 100,000 venues.
const RESPONSE_BYTES_MAX: usize = 64 << 20;

/// An authenticated client for one node.
pub(in crate::cli) struct OperatorClient {
    http: legacy::Client<HttpsConnector<HttpConnector>, Full<Bytes>>,
    node: String,
    /// The data directory of a local node, which is called through its control socket instead of at `node`.
    local: Option<PathBuf>,
    credentials: Option<Credentials>,
    /// The unused values of `--code`.
    codes: VecDeque<String>,
    access_token: Option<Zeroizing<String>>,
    unreadable_keys: Option<UnreadableKeys>,
    pub(in crate::cli) options: ConnectionOptions,
}

/// A local node whose keys this command cannot read, usually for lack of the storage key. If the node is running,
/// it issues the access token instead.
struct UnreadableKeys {
    data_dir: PathBuf,
    reason: String,
}

impl UnreadableKeys {
    async fn request_token(&self) -> Result<Zeroizing<String>, CliError> {
        let mut token = Zeroizing::new(String::new());
        let append = |chunk: &[u8]| -> std::io::Result<()> {
            token.push_str(&String::from_utf8_lossy(chunk));
            Ok(())
        };
        let request = Box::pin(control::send_request(&self.data_dir, control::OPERATOR_TOKEN_ROUTE, append));
        let response = tokio::time::timeout(RESPONSE_TIMEOUT, request).await;
        if matches!(response, Ok(Ok(Some(())))) {
            return Ok(token);
        }
        Err(CliError::new(format!("{}; no running node issued an access token either", self.reason)))
    }
}

struct Credentials {
    email: String,
    password: Zeroizing<String>,
}

/// The fields of a problem document that are shown to the user.
#[derive(Deserialize)]
struct ProblemResponse {
    title: String,
    detail: String,
    code: String,
}

/// Returns whether an error of [`OperatorClient`] reports a problem document with this code.
pub(super) fn is_refusal(error: &CliError, code: &str) -> bool {
    error.words.starts_with(&format!("refused ({code}):"))
}

/// Issues an operator access token signed with the local node's keys. This grants no new privilege: anyone
/// who can read those keys already controls the node.
fn issue_local_token(config: &Path) -> Result<Result<Zeroizing<String>, UnreadableKeys>, CliError> {
    let storage = load_file_settings(config)?.storage;
    let folder = &storage.data_dir;
    let no_keys = || {
        let folder = folder.display();
        CliError::usage(format!("{folder} has no keys: the node with this configuration has not started yet"))
    };
    if !folder.join("keys").is_dir() {
        return Err(no_keys());
    }
    if ClusterMembership::is_confined_directory(folder).unwrap_or(false) {
        let words = "a confined box office's keys cannot authenticate an operator; use --email, and specify another \
         node with --node";
        return Err(CliError::usage(words.to_owned()));
    }
    let keys = KeyFolder::open(folder)?;
    // Loading would generate the missing key, and could replace the one that a starting node generates.
    if matches!(keys.require_key("access"), Err(KeyError::Lost { .. })) {
        return Err(no_keys());
    }
    let keys = keys.with_files(&SecretFiles::from_settings(&storage));
    let tokens = match AccessTokens::open(&keys, control::LOCAL_TOKEN_LIFETIME, Arc::default()) {
        Ok(tokens) => tokens,
        Err(error) => {
            return Ok(Err(UnreadableKeys {
                data_dir: storage.data_dir,
                reason: format_error_chain(&error),
            }));
        }
    };
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let now_ms = u64::try_from(now.as_millis()).unwrap_or(u64::MAX);
    Ok(Ok(Zeroizing::new(control::sign_operator_token(&tokens, now_ms))))
}

impl ConnectionArgs {
    /// Returns the options for calling the local node that has this configuration file.
    pub(in crate::cli) fn local(config: &Path) -> Self {
        Self { config: Some(config.to_owned()), ..Self::default() }
    }
}

impl OperatorClient {
    /// Creates a client, reading the password if needed. Sends no request yet.
    pub(in crate::cli) fn new(asking: &ConnectionArgs) -> Result<Self, CliError> {
        let local = asking.config.as_deref().filter(|_config| asking.node.is_none()).map(load_file_settings);
        let local = local.transpose()?;
        let node = match &local {
            // This URL is used only if the node is too old to serve the API on its control socket.
            Some(settings) if settings.http.terminates_tls() => {
                public_url(settings, settings.http.listen.socket_addr())
            }
            Some(settings) => format!("http://{}", settings.http.listen),
            None => asking.node.as_deref().unwrap_or(DEFAULT_NODE_URL).trim_end_matches('/').to_owned(),
        };
        let local = local.map(|settings| settings.storage.data_dir);
        let uri = node.parse::<Uri>().ok();
        let is_base = uri.is_some_and(|uri| {
            matches!(uri.scheme_str(), Some("http" | "https"))
                && uri.host().is_some()
                && uri.query().is_none()
        });
        if !is_base {
            let words = format!("--node {node:?} is not a URL such as https://london-1.example.com");
            return Err(CliError::usage(words));
        }
        let (access_token, unreadable_keys) =
            match asking.config.as_deref().map(issue_local_token).transpose()? {
                Some(Ok(token)) => (Some(token), None),
                Some(Err(keys)) => (None, Some(keys)),
                None => (asking.access_token.clone().map(Zeroizing::new), None),
            };
        let credentials = match (access_token.is_some() || unreadable_keys.is_some(), &asking.email) {
            (true, _) => None,
            (false, Some(email)) => {
                let password = match &asking.password {
                    Some(password) if !asking.password_stdin => password.clone(),
                    Some(_) | None => account::read_password(asking.password_stdin)?,
                };
                Some(Credentials { email: email.clone(), password: Zeroizing::new(password) })
            }
            (false, None) => {
                let words = "operator credentials required: use --email (with a password) or --access-token; on a \
                 node's own machine, you can use --config instead";
                return Err(CliError::usage(words.to_owned()));
            }
        };
        let http = legacy::Client::builder(TokioExecutor::new()).build(connector(CONNECT_TIMEOUT));
        let codes = asking.codes.iter().cloned().collect();
        let options = ConnectionOptions::new(asking);
        Ok(Self { http, node, local, credentials, codes, access_token, unreadable_keys, options })
    }

    /// Fetches the cluster status, including at most `venues` venues.
    pub(in crate::cli) async fn fetch_status(
        &mut self,
        venues: usize,
    ) -> Result<ClusterStatusBody, CliError> {
        self.request_json("GET", &format!("/v1/cluster?venues={venues}"), None).await
    }

    /// Sends an authenticated request. Signs in first, and again if the session has expired.
    pub(in crate::cli) async fn request_json<T: DeserializeOwned>(
        &mut self,
        method: &str,
        path: &str,
        body: Option<&Value>,
    ) -> Result<T, CliError> {
        let (status, answer) = self.send_authenticated(method, path, body).await?;
        self.parse_response(status, &answer)
    }

    /// Fetches a resource, returning `None` on 404.
    pub(in crate::cli) async fn get_optional<T: DeserializeOwned>(
        &mut self,
        path: &str,
    ) -> Result<Option<T>, CliError> {
        let (status, answer) = self.send_authenticated("GET", path, None).await?;
        if status == StatusCode::NOT_FOUND {
            Ok(None)
        } else {
            self.parse_response(status, &answer).map(Some)
        }
    }

    async fn send_authenticated(
        &mut self,
        method: &str,
        path: &str,
        body: Option<&Value>,
    ) -> Result<(StatusCode, Bytes), CliError> {
        if self.access_token.is_none() {
            self.sign_in().await?;
        }
        let mut response = self.send(method, path, body, None).await?;
        if response.0 == StatusCode::UNAUTHORIZED && self.credentials.is_some() {
            self.sign_in().await?;
            response = self.send(method, path, body, None).await?;
        }
        match self.code_if_required(&response)? {
            Some(code) => self.send(method, path, body, Some(&code)).await,
            None => Ok(response),
        }
    }

    /// Returns the next one-time code if the response asks for one.
    fn code_if_required(
        &mut self,
        (status, answer): &(StatusCode, Bytes),
    ) -> Result<Option<String>, CliError> {
        let is_required = *status == StatusCode::FORBIDDEN
            && serde_json::from_slice::<ProblemResponse>(answer)
                .is_ok_and(|problem| problem.code == CODE_REQUIRED.code);
        if !is_required {
            return Ok(None);
        }
        if let Some(code) = self.codes.pop_front() {
            return Ok(Some(code));
        }
        if !std::io::stdin().is_terminal() {
            let words =
                "an unused one-time code is required, and there is no terminal to read it from; add --code";
            return Err(CliError::usage(words.to_owned()));
        }
        Ok(Some(rpassword::prompt_password("Unused one-time code: ")?))
    }

    /// Sends a request and discards the response body.
    pub(in crate::cli) async fn send_ignoring_body(
        &mut self,
        method: &str,
        path: &str,
        body: &Value,
    ) -> Result<(), CliError> {
        let (status, answer) = self.send_authenticated(method, path, Some(body)).await?;
        if status == StatusCode::NO_CONTENT {
            return Ok(());
        }
        let _words: Value = self.parse_response(status, &answer)?;
        Ok(())
    }

    async fn sign_in(&mut self) -> Result<(), CliError> {
        #[derive(Deserialize)]
        struct Session {
            access_token: String,
        }
        if let Some(keys) = &self.unreadable_keys {
            self.access_token = Some(keys.request_token().await?);
            return Ok(());
        }
        let Some(Credentials { email, password }) = &self.credentials else { return Ok(()) };
        let mut body = json!({"email": email, "password": password.as_str()});
        self.access_token = None;
        let mut response = self.send("POST", "/v1/sessions", Some(&body), None).await?;
        if let Some(code) = self.code_if_required(&response)? {
            body["code"] = code.into();
            response = self.send("POST", "/v1/sessions", Some(&body), None).await?;
        }
        let session: Session = self.parse_response(response.0, &response.1)?;
        self.access_token = Some(Zeroizing::new(session.access_token));
        Ok(())
    }

    /// Ends the session created by this client, because sessions per account are limited.
    pub(in crate::cli) async fn sign_out(&mut self) {
        if self.credentials.is_some() && self.access_token.is_some() {
            // Ignore errors: the command is done, and the session expires anyway.
            let _ = self.send("DELETE", "/v1/sessions/current", None, None).await;
        }
    }

    async fn send(
        &self,
        method: &str,
        path: &str,
        body: Option<&Value>,
        code: Option<&str>,
    ) -> Result<(StatusCode, Bytes), CliError> {
        let method: Method = method.parse()?;
        let mut request = Request::builder().method(&method).uri(format!("{}{path}", self.node));
        if let Some(token) = &self.access_token {
            request = request.header(header::AUTHORIZATION, format!("Bearer {}", token.as_str()));
        }
        if let Some(code) = code {
            request = request.header(CODE_HEADER, code);
        }
        // The key lets the node resend a command to the next leader.
        if matches!(method, Method::POST | Method::PUT) {
            let key = u128::from_be_bytes(marquee_state::keys::random_bytes());
            request = request.header("idempotency-key", format!("cli-{key:032x}"));
        }
        if body.is_some() {
            request = request.header(header::CONTENT_TYPE, "application/json");
        }
        let body = body.map(Value::to_string).unwrap_or_default();
        let request = request.body(Full::from(body)).map_err(|error| CliError::usage(error.to_string()))?;
        let exchange = async {
            let response = self.exchange(request).await?;
            let (head, body) = response.into_parts();
            let body = Limited::new(body, RESPONSE_BYTES_MAX).collect().await;
            let body = body.map_err(|error| self.unreachable_error(&error.to_string()))?;
            Ok((head.status, body.to_bytes()))
        };
        let advice = "A change may still take effect. Run `marquee doctor` on that node, or specify another with --node";
        let deadline = Deadline::new(format!("{method} {path}"), RESPONSE_TIMEOUT, advice);
        deadline.run(Box::pin(exchange), || (0, format!("no response from {}", self.node))).await?
    }

    async fn exchange(&self, mut request: Request<Full<Bytes>>) -> Result<Response<Incoming>, CliError> {
        if let Some(data_dir) = &self.local {
            *request.uri_mut() = request.uri().path_and_query().cloned().map(Uri::from).unwrap_or_default();
            return control::exchange(data_dir, request).await?.ok_or_else(|| {
                CliError::new(format!(
                    "no node is running on {}; start it, or specify another node with --node",
                    data_dir.display()
                ))
            });
        }
        self.http.request(request).await.map_err(|error| self.unreachable_error(&format_error_chain(&error)))
    }

    fn unreachable_error(&self, why: &str) -> CliError {
        let advice = match why.contains("UnknownIssuer") {
            true => "if the node's certificate is private, specify its CA with --ca-file",
            false => "specify another node with --node",
        };
        CliError::new(format!("cannot reach {}: {why}; {advice}", self.node))
    }

    fn parse_response<T: DeserializeOwned>(&self, status: StatusCode, answer: &[u8]) -> Result<T, CliError> {
        if status.is_success() {
            return serde_json::from_slice(answer).map_err(|error| {
                CliError::new(format!(
                    "unexpected response from {}; is it a Marquee node? {error}",
                    self.node
                ))
            });
        }
        match serde_json::from_slice::<ProblemResponse>(answer) {
            Ok(ProblemResponse { title, detail, code }) => {
                let hint = if code == "not-home" && self.credentials.is_some() {
                    " On a node's own machine, use --config instead of --email; it works even while \
                     sign-in is unavailable."
                } else {
                    ""
                };
                Err(CliError::new(format!("refused ({code}): {title}. {detail}{hint}")))
            }
            Err(_no_problem) => Err(CliError::new(format!("{} responded with status {status}", self.node))),
        }
    }
}
