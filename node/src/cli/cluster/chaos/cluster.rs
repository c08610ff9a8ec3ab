//! The drill's cluster: three nodes, the sandbox gateway, a mail server and one show.

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use marquee_mail::MailCatcher;
use marquee_payments::sandbox;
use marquee_state::keys::random_bytes;
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::time::{Instant, sleep};
use tokio_util::task::AbortOnDropHandle;

use super::ChaosArgs;
use super::api::{Api, ApiError, ApiRequest, text_field};
use super::faults::FaultKind;
use super::node::{DrillNode, POLL_INTERVAL, RECOVERY_TIMEOUT, Service, node_name};
use super::proxy::Proxy;
use crate::cli::{CliError, gateway};

pub(super) const NODE_COUNT: usize = 3;
/// The hall has 2,500 seats. The rest are a reserve for holds whose outcome stayed unknown.
pub(super) const SEATS_SOLD_PER_PERFORMANCE: u64 = 2_000;
const OPERATOR_EMAIL: &str = "operator@marquee.example";
/// The mail server keeps only its latest e-mails, so they are collected this often.
const INBOX_INTERVAL: Duration = Duration::from_millis(200);

/// The running cluster. Dropping it ends all of its processes and servers.
pub(super) struct Cluster {
    pub(super) nodes: Vec<DrillNode>,
    pub(super) api: Api,
    pub(super) gateway: sandbox::Server,
    pub(super) gateway_proxy: Proxy,
    pub(super) mail_proxy: Proxy,
    /// The e-mail addresses that have received an e-mail.
    pub(super) recipients: Arc<Mutex<BTreeSet<String>>>,
    password: String,
    /// The operator's `Authorization` header, or an empty string before signing in.
    authorization: String,
    _mail_server: AbortOnDropHandle<()>,
}

/// The ids of the show on sale.
pub(super) struct Show {
    pub(super) event: String,
    /// A performance whose seats are held and released, but never bought.
    pub(super) probed: String,
    pub(super) sold: Vec<String>,
}

pub(super) struct ClusterStatus {
    /// Index of the node that leads the venue's group.
    pub(super) leader: usize,
    /// The sum of the groups' Raft terms, which grows with every election.
    pub(super) terms: u64,
    /// Whether every group has three voters, and is led by its preferred node.
    is_settled: bool,
}

impl Cluster {
    pub(super) async fn start(
        arguments: &ChaosArgs,
        binary: &Path,
        directory: &Path,
    ) -> Result<Self, CliError> {
        let gateway = gateway::start(TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?, None)?;
        let catcher = MailCatcher::start().await?;
        let smtp: SocketAddr = catcher.smtp_url().trim_start_matches("smtp://").parse()?;
        let gateway_proxy = Proxy::start(gateway.address()).await?;
        let mail_proxy = Proxy::start(smtp).await?;
        let settings = format!(
            "limits.loopback_exempt = true\ncluster.payments.gateway = \"sandbox\"\ncluster.payments.url = \"http://{}\"\n\
             cluster.mail.from = \"Marquee <tickets@marquee.example>\"\ncluster.mail.servers = [{{ url = \"smtp://{}\" }}]\n{}",
            gateway_proxy.address,
            mail_proxy.address,
            arguments.settings.join("\n"),
        );
        let has_tmpfs = arguments.faults.contains(&FaultKind::FillDisk);
        let create = |index| DrillNode::create(index, binary, directory, &settings, has_tmpfs);
        let nodes = (0..NODE_COUNT).map(create).collect::<Result<_, _>>()?;
        let recipients = Arc::<Mutex<BTreeSet<String>>>::default();
        let mail_server = tokio::spawn(collect_recipients(catcher, Arc::clone(&recipients)));
        let mut cluster = Self {
            nodes,
            api: Api::new(),
            gateway,
            gateway_proxy,
            mail_proxy,
            recipients,
            password: format!("chaos-{:032x}", u128::from_be_bytes(random_bytes())),
            authorization: String::new(),
            _mail_server: AbortOnDropHandle::new(mail_server),
        };
        for index in 0..NODE_COUNT {
            if index == 0 {
                cluster.init().await?;
            } else {
                cluster.join(index).await?;
            }
            cluster.nodes[index].start().await?;
        }
        cluster.wait_until_settled().await?;
        Ok(cluster)
    }

    async fn init(&self) -> Result<(), CliError> {
        self.nodes[0].run(&["cluster", "init", "--name", "chaos"], "").await?;
        let create = format!(
            "account create --email {OPERATOR_EMAIL} --name Operator --role operator --role organizer --password-stdin"
        );
        let create: Vec<&str> = create.split(' ').collect();
        self.nodes[0].run(&create, &format!("{}\n", self.password)).await?;
        Ok(())
    }

    async fn join(&mut self, index: usize) -> Result<(), CliError> {
        let token = self.post("/v1/cluster/tokens", &json!({"lifetime_seconds": 600})).await?;
        let member = self.nodes[0].endpoint.address.to_string();
        let token = text_field(&token, "token");
        self.nodes[index].run(&["cluster", "join", member.as_str(), "--token", token.as_str()], "").await?;
        Ok(())
    }

    /// Puts a show with at least `seats` seats on sale, and waits until every node knows it.
    pub(super) async fn create_show(&mut self, seats: u64) -> Result<Show, CliError> {
        let venue = json!({
            "name": "Chaos Hall", "kind": "theater", "address": "1 Side Street", "city": "Chicago", "region": "IL",
            "country": "US", "zip": "60601", "time_zone": "America/Chicago",
        });
        let venue = text_field(&self.post("/v1/venues", &venue).await?, "id");
        let hall = json!({"name": "Main stage", "seat_map": {
            "price_categories": [{"key": "all", "name": "Standard", "color": "#8e5bd0"}],
            "sections": [{
                "key": "floor", "name": "Floor", "price_category": "all",
                "blocks": [{"rows": "1-50", "seats": 50, "at": [0, 5]}],
            }],
        }});
        let hall = text_field(&self.post(&format!("/v1/venues/{venue}/halls"), &hall).await?, "id");
        let event = json!({"kind": "concert", "title": "Chaos Drill"});
        let event = text_field(&self.post("/v1/events", &event).await?, "id");
        let mut sold = Vec::new();
        let now = jiff::Timestamp::now().as_second();
        for days in (30_i64..).take(usize::try_from(seats.div_ceil(SEATS_SOLD_PER_PERFORMANCE))? + 1) {
            let day = jiff::Timestamp::from_second(now + days * 86_400)?;
            let performance = json!({
                "event_id": event, "hall_id": hall, "starts_at": day.strftime("%Y-%m-%dT20:00").to_string(),
                "currency": "USD", "prices": [{"category": "all", "amount": 4500}],
            });
            sold.push(text_field(&self.post("/v1/performances", &performance).await?, "id"));
        }
        let probed = sold.pop().unwrap_or_default();
        for path in [format!("/v1/events/{event}"), format!("/v1/performances/{probed}")] {
            for node in &self.nodes {
                self.get_when_available(node.endpoint.address, &path).await?;
            }
        }
        Ok(Show { event, probed, sold })
    }

    async fn get_when_available(&self, server: SocketAddr, path: &str) -> Result<Value, ApiError> {
        let request = ApiRequest::get(path);
        let deadline = Instant::now() + RECOVERY_TIMEOUT;
        loop {
            match self.api.send(server, &request).await {
                Err(_not_yet) if Instant::now() < deadline => sleep(POLL_INTERVAL).await,
                result => return result,
            }
        }
    }

    async fn post(&mut self, path: &str, body: &Value) -> Result<Value, ApiError> {
        self.send_as_operator(ApiRequest::post(path, body)).await
    }

    /// Sends a request to the first node. Signs in when necessary, and retries transient failures.
    async fn send_as_operator(&mut self, request: ApiRequest) -> Result<Value, ApiError> {
        let server = self.nodes[0].endpoint.address;
        let deadline = Instant::now() + RECOVERY_TIMEOUT;
        loop {
            let result = match self.sign_in(server).await {
                Ok(()) => {
                    let request = request.clone().header("authorization", &self.authorization);
                    self.api.send(server, &request).await
                }
                Err(error) => Err(error),
            };
            match result {
                Err(error) if Instant::now() < deadline && error.status == Some(401) => {
                    self.authorization.clear()
                }
                Err(error) if Instant::now() < deadline && error.is_transient() => {}
                result => return result,
            }
            sleep(POLL_INTERVAL * 2).await;
        }
    }

    async fn sign_in(&mut self, server: SocketAddr) -> Result<(), ApiError> {
        if self.authorization.is_empty() {
            let request = ApiRequest::post(
                "/v1/sessions",
                &json!({"email": OPERATOR_EMAIL, "password": self.password}),
            );
            let session = self.api.send(server, &request).await?;
            self.authorization = format!("Bearer {}", text_field(&session, "access_token"));
        }
        Ok(())
    }

    pub(super) async fn fetch_status(&mut self) -> Result<ClusterStatus, CliError> {
        self.nodes[0].process()?.check_running()?;
        Ok(ClusterStatus::parse(&self.send_as_operator(ApiRequest::get("/v1/cluster?venues=1")).await?))
    }

    /// Waits until all nodes are ready and leadership is back in place. From then on, they must serve every request.
    pub(super) async fn wait_until_settled(&mut self) -> Result<ClusterStatus, CliError> {
        let deadline = Instant::now() + RECOVERY_TIMEOUT;
        while Instant::now() < deadline {
            let mut are_ready = true;
            for node in &mut self.nodes {
                node.process()?.check_running()?;
                let is_ready =
                    self.api.send(node.endpoint.monitor, &ApiRequest::get("/readyz")).await.is_ok();
                if is_ready && !node.endpoint.has_provided(Service::Everything, Instant::now()) {
                    node.endpoint.set_service(Service::Everything);
                }
                are_ready &= is_ready;
            }
            if are_ready {
                let status = self.fetch_status().await?;
                if status.is_settled {
                    return Ok(status);
                }
            }
            sleep(POLL_INTERVAL * 2).await;
        }
        Err(CliError::new("timed out waiting until all nodes are ready and lead their own groups"))
    }
}

impl ClusterStatus {
    fn parse(status: &Value) -> Self {
        let groups = status["groups"].as_array().map(Vec::as_slice).unwrap_or_default();
        let is_settled = |group: &Value| {
            let replicas = group["replicas"].as_array().into_iter().flatten();
            group["home"] == group["preferred"]
                && replicas.filter(|replica| replica["role"] == "voter").count() == NODE_COUNT
        };
        let venue_group = groups.iter().find(|group| group["id"] == status["venues"][0]["group"]);
        let leader =
            venue_group.and_then(|group| (0..NODE_COUNT).find(|index| group["home"] == node_name(*index)));
        Self {
            leader: leader.unwrap_or_default(),
            terms: groups.iter().filter_map(|group| group["term"].as_u64()).sum(),
            is_settled: groups.len() == NODE_COUNT && groups.iter().all(is_settled),
        }
    }
}

async fn collect_recipients(catcher: MailCatcher, recipients: Arc<Mutex<BTreeSet<String>>>) {
    loop {
        sleep(INBOX_INTERVAL).await;
        let messages = catcher.messages();
        recipients.lock().extend(messages.into_iter().flat_map(|message| message.to));
    }
}
