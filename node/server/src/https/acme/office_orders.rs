//! Orders confined box offices' certificates, on a full node. See [`delegation`](super::delegation) for the other side.
//!
//! A box office may be stolen, so it chooses only its key. The name comes from the operator's assignment, the CA from this
//! node's settings, and the number of orders is limited.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use jiff::Timestamp;
use marquee_cluster::box_office::certificates::{OrderHandler, OrderReply, OrderRequest};
use marquee_http::listener::tls::parse_validity;
use marquee_outbound::format_error_chain;
use marquee_replication::NodeId;
use marquee_services::organizations::host_names::{is_host_of_others, staff_host};
use parking_lot::Mutex;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use tokio_util::task::TaskTracker;

use super::order::{RetryAfter, order_certificate};
use super::renewer::RETRY_BACKOFF;
use super::sharing::WAIT_SECONDS_MAX;
use super::{AcmeClient, csr};

/// The most certificates that a box office gets within one renewal period. Let's Encrypt allows five a week.
const CERTIFICATES_MAX: usize = 3;
/// The wait after a request that did not reach the CA. It is short, because an assignment may be on its way.
const REJECTION_RETRY_SECONDS: u64 = 2;

pub(super) struct OfficeOrders {
    client: AcmeClient,
    tasks: TaskTracker,
    histories: Mutex<BTreeMap<NodeId, OrderHistory>>,
}

/// One box office's orders since this node started. Times are in Unix seconds.
#[derive(Default)]
struct OrderHistory {
    is_ordering: bool,
    /// The latest CSR that was granted, and its chain.
    issued: Option<(Vec<u8>, String)>,
    /// The time at which each recent certificate is due for renewal.
    renewal_times: Vec<i64>,
    failure: Option<OrderFailure>,
}

struct OrderFailure {
    host: String,
    reason: String,
    /// The number of consecutive failures.
    count: u32,
    retry_at: i64,
}

impl OfficeOrders {
    pub(super) fn new(client: AcmeClient, tasks: TaskTracker) -> Self {
        Self { client, tasks, histories: Mutex::default() }
    }

    /// Returns the host name to order, or the reason for rejecting the request.
    fn authorize(&self, office: NodeId, request: &OrderRequest) -> Result<String, String> {
        let replica = &self.client.app.replica;
        if replica
            .context()
            .views
            .current()
            .offices()
            .get(&office)
            .is_none_or(|known| known.stolen_ms.is_some())
        {
            return Err("the node is not a box office of this cluster".to_owned());
        }
        if request.directory != self.client.settings.directory {
            return Err("the box office and the full node differ in http.acme.directory".to_owned());
        }
        let host = staff_host(replica, office).ok_or("the box office has no staff URL")?;
        if is_host_of_others(replica, office, &host) {
            return Err(format!(
                "{host} is a host name of the shop, of another node or of a seller, or is within the cookie domain"
            ));
        }
        if !csr::requests_only(&request.csr, &host) {
            return Err(format!("the certificate signing request is not for {host} alone"));
        }
        Ok(host)
    }

    async fn order(self: Arc<Self>, office: NodeId, host: String, csr: Vec<u8>) {
        let _permit = self.client.order_permits.acquire().await;
        tracing::info!(%office, host, "ordering a box office's HTTPS certificate");
        let retry_after = RetryAfter::default();
        let result =
            order_certificate(&self.client, &BTreeSet::from([host.clone()]), &csr, &retry_after).await;
        let now = Timestamp::now().as_second();
        let mut histories = self.histories.lock();
        let history = histories.entry(office).or_default();
        match result {
            Ok(chain) => history.record_certificate(csr, chain, now),
            Err(error) => {
                let reason = format_error_chain(&error);
                tracing::warn!(%office, host, error = reason, "failed to obtain an HTTPS certificate for a box office, which will retry");
                history.record_failure(host, reason, retry_after.get(), now);
            }
        }
    }
}

impl OrderHandler for OfficeOrders {
    fn handle(self: Arc<Self>, office: NodeId, request: OrderRequest) -> OrderReply {
        let host = match self.authorize(office, &request) {
            Ok(host) => host,
            Err(reason) => return OrderReply::Failed { reason, retry_in_seconds: REJECTION_RETRY_SECONDS },
        };
        let now = Timestamp::now().as_second();
        let known = self.histories.lock().entry(office).or_default().reply_or_begin(&host, &request.csr, now);
        known.unwrap_or_else(|| {
            let ordering = Box::pin(Arc::clone(&self).order(office, host, request.csr));
            self.tasks.spawn(self.client.app.stopping.clone().run_until_cancelled_owned(ordering));
            OrderReply::Pending
        })
    }
}

impl OrderHistory {
    /// Returns `None` if the caller must now place an order and record its result.
    fn reply_or_begin(&mut self, host: &str, csr: &[u8], now: i64) -> Option<OrderReply> {
        if let Some((_csr, chain)) = self.issued.as_ref().filter(|(granted, _chain)| granted == csr) {
            return Some(OrderReply::Issued(chain.clone()));
        }
        if self.is_ordering {
            return Some(OrderReply::Pending);
        }
        let wait_until =
            |reason: String, time: i64| OrderReply::Failed { reason, retry_in_seconds: time.abs_diff(now) };
        // An operator who corrects the name need not wait.
        self.failure.take_if(|failure| failure.host != host);
        if let Some(failure) = self.failure.as_ref().filter(|failure| now < failure.retry_at) {
            return Some(wait_until(failure.reason.clone(), failure.retry_at));
        }
        self.renewal_times.retain(|time| now < *time);
        if self.renewal_times.len() >= CERTIFICATES_MAX {
            let reason =
                format!("it already has {CERTIFICATES_MAX} certificates that are not due for renewal");
            return Some(wait_until(reason, self.renewal_times.iter().copied().min().unwrap_or(now)));
        }
        self.is_ordering = true;
        None
    }

    fn record_certificate(&mut self, csr: Vec<u8>, chain: String, now: i64) {
        let validity =
            CertificateDer::from_pem_slice(chain.as_bytes()).ok().and_then(|der| parse_validity(&der));
        let lifetime = validity
            .map_or(WAIT_SECONDS_MAX, |validity| validity.end.as_second() - validity.start.as_second());
        self.renewal_times.push(now + super::renewer::renewal_age(lifetime, true));
        self.issued = Some((csr, chain));
        self.failure = None;
        self.is_ordering = false;
    }

    /// `requested_at` is the time until which the CA asked to wait.
    fn record_failure(&mut self, host: String, reason: String, requested_at: Option<i64>, now: i64) {
        let earlier = self.failure.as_ref().map_or(0, |failure| failure.count);
        let retry_at = now
            .saturating_add_unsigned(RETRY_BACKOFF.delay(earlier).as_secs())
            .max(requested_at.unwrap_or(0).min(now + WAIT_SECONDS_MAX));
        self.failure = Some(OrderFailure { host, reason, count: earlier + 1, retry_at });
        self.is_ordering = false;
    }
}

#[cfg(test)]
mod tests {
    use rcgen::{CertificateParams, KeyPair, date_time_ymd};

    use super::*;

    const HOST: &str = "door.test";
    const DAY: i64 = 86_400;

    fn wait_seconds(reply: Option<OrderReply>) -> Option<u64> {
        if let OrderReply::Failed { retry_in_seconds, .. } = reply? { Some(retry_in_seconds) } else { None }
    }

    #[test]
    fn a_box_office_gets_one_order_at_a_time_and_three_certificates_in_a_renewal_period() {
        let mut params = CertificateParams::default();
        params.not_before = date_time_ymd(2030, 1, 1);
        params.not_after = date_time_ymd(2030, 4, 1);
        let chain = params.self_signed(&KeyPair::generate().unwrap()).unwrap().pem();
        let mut history = OrderHistory::default();
        for csr in [b"a", b"b", b"c"] {
            assert_eq!(history.reply_or_begin(HOST, csr, 0), None);
            assert_eq!(history.reply_or_begin(HOST, b"other", 0), Some(OrderReply::Pending));
            history.record_certificate(csr.to_vec(), chain.clone(), 0);
            assert_eq!(history.reply_or_begin(HOST, csr, 0), Some(OrderReply::Issued(chain.clone())));
        }
        assert_eq!(wait_seconds(history.reply_or_begin(HOST, b"d", 29 * DAY)), Some(86_400));
        assert_eq!(history.reply_or_begin(HOST, b"d", 30 * DAY), None);
    }

    #[test]
    fn failed_orders_back_off_until_the_operator_changes_the_name() {
        let mut history = OrderHistory::default();
        for (now, requested_at, expected) in [(0, None, 60), (60, None, 120), (180, Some(7_380), 7_200)] {
            assert_eq!(history.reply_or_begin(HOST, b"a", now), None);
            history.record_failure(HOST.to_owned(), String::new(), requested_at, now);
            assert_eq!(wait_seconds(history.reply_or_begin(HOST, b"new key", now)), Some(expected));
        }
        assert_eq!(history.reply_or_begin("gate.test", b"a", 181), None);
    }
}
