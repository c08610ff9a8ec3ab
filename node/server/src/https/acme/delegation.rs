//! Gets a confined box office's certificate through a full node, because the CA usually cannot reach a venue's network.
//!
//! The box office sends only a CSR, so its key stays at the venue. See [`office_orders`](super::office_orders) for the
//! other side.

use std::collections::BTreeSet;
use std::time::Duration;

use marquee_cluster::box_office::certificates::{OrderReply, OrderRequest, request_order};
use marquee_cluster::membership::net::ClusterNetwork;
use marquee_replication::NodeId;
use marquee_services::NodeServices;
use marquee_services::operations::{Condition, ConditionKind};
use marquee_services::organizations::host_names::staff_host;
use tokio::sync::Mutex;
use tokio::time::Instant;
use zeroize::Zeroizing;

use super::AcmeClient;
use super::csr::KeyAndCsr;

/// Starts the file of a certificate that a full node has ordered. PEM parsers skip it.
pub(super) const FILE_HEADING: &str = "Ordered through a full node\n";
/// The wait after a full node has not responded.
const RETRY_DELAY: Duration = Duration::from_secs(2);
/// The longest wait between requests. A restarted full node, or another one, may accept an order sooner than announced.
const RETRY_DELAY_MAX: Duration = Duration::from_secs(300);

pub(super) enum Progress {
    /// The key and the chain, in PEM format.
    Issued(Zeroizing<String>),
    /// A full node is ordering, or none is reachable.
    Waiting,
    /// The status has the reason.
    Blocked,
}

pub(super) struct Delegation<'a> {
    client: &'a AcmeClient,
    net: &'a ClusterNetwork,
    order: Mutex<Option<DelegatedOrder>>,
}

struct DelegatedOrder {
    host: String,
    key: KeyAndCsr,
    /// Selects the full node, so that one that cannot order does not block the others.
    failures: usize,
    retry_at: Instant,
}

impl<'a> Delegation<'a> {
    /// Returns `None` unless the node is a confined box office.
    pub(super) fn new(client: &'a AcmeClient) -> Option<Self> {
        let net = client.app.net.as_deref().filter(|net| net.belonging.is_confined())?;
        Some(Self { client, net, order: Mutex::default() })
    }

    /// Starts or continues an order for `names`. Cancel safe.
    pub(super) async fn poll(&self, names: &BTreeSet<String>) -> Progress {
        let app = &self.client.app;
        let host = staff_host(&app.replica, self.net.belonging.node()).filter(|host| names.contains(host));
        self.report(ConditionKind::StaffUrlMissing, host.is_none().then_some(&app.public_url));
        let Some(host) = host else {
            self.report(ConditionKind::HttpsOrderFailed, None);
            return Progress::Blocked;
        };
        if names.len() > 1 {
            return self.fail("a full node orders no http.acme.extra_domains");
        }
        let mut current = self.order.lock().await;
        let order = match current.take().filter(|order| order.host == host) {
            Some(order) => order,
            None => match KeyAndCsr::generate(names) {
                Ok(key) => DelegatedOrder { host, key, failures: 0, retry_at: Instant::now() },
                Err(error) => return self.fail(&format!("cannot generate a key: {error}")),
            },
        };
        let progress = self.request(current.insert(order)).await;
        if matches!(progress, Progress::Issued(_)) {
            *current = None;
        }
        progress
    }

    /// Forgets the order and its problems, once no certificate is due.
    pub(super) fn reset(&mut self) {
        *self.order.get_mut() = None;
        self.report(ConditionKind::StaffUrlMissing, None);
        self.report(ConditionKind::HttpsOrderFailed, None);
    }

    async fn request(&self, order: &mut DelegatedOrder) -> Progress {
        if Instant::now() < order.retry_at {
            return Progress::Blocked;
        }
        let Some(peer) = self.full_node(order.failures) else { return Progress::Waiting };
        let request = OrderRequest::new(self.client.settings.directory.clone(), order.key.csr.clone());
        let (reason, delay) = match request_order(self.net, peer, request).await {
            Some(OrderReply::Pending) => return Progress::Waiting,
            Some(OrderReply::Issued(chain)) => {
                return Progress::Issued(Zeroizing::new(
                    [FILE_HEADING, &order.key.with_chain(&chain)].concat(),
                ));
            }
            Some(OrderReply::Failed { reason, retry_in_seconds }) => {
                (reason, Duration::from_secs(retry_in_seconds))
            }
            None => (
                format!("{peer} does not respond, needs an upgrade, or has neither http.acme nor http.tls"),
                RETRY_DELAY,
            ),
        };
        order.failures += 1;
        order.retry_at = Instant::now() + delay.min(RETRY_DELAY_MAX);
        self.fail(&reason)
    }

    fn full_node(&self, failures: usize) -> Option<NodeId> {
        let view = self.client.app.replica.context().views.current();
        let mut peers = self.net.live_peers();
        peers.retain(|peer| !view.is_box_office(*peer));
        peers.get(failures.checked_rem(peers.len())?).copied()
    }

    fn fail(&self, reason: &str) -> Progress {
        self.report(ConditionKind::HttpsOrderFailed, Some(reason));
        Progress::Blocked
    }

    fn report(&self, kind: ConditionKind, subject: Option<&str>) {
        let app = &self.client.app;
        let condition = subject.map(|subject| Condition::new(kind, app.now_ms()).with_subject(subject));
        app.health().report(kind, Vec::from_iter(condition));
    }
}
