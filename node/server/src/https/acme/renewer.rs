//! Keeps one of the node's certificates current: copies a better one, or orders one when it is this node's turn.
//!
//! A confined box office has two ways to order: by itself, and [through a full node](super::delegation). It starts with
//! the way that got its current certificate, or else with the full node, and adds the other if that fails.

use std::collections::BTreeSet;
use std::fs;
use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;

use jiff::Timestamp;
use marquee_cluster::key_rotation::{fetch_https_certificate, set_https_certificate_offer};
use marquee_cluster::membership::net::ClusterNetwork;
use marquee_cluster::workers::Worker;
use marquee_http::listener::tls::{Certificate, TlsError};
use marquee_outbound::format_error_chain;
use marquee_replication::NodeId;
use marquee_retry::{Backoff, jitter};
use marquee_services::organizations::host_checks::report_failing_renewal;
use marquee_state::keys::random_bytes;
use marquee_state::secret_files::SecretFiles;
use tokio::time::Instant;
use zeroize::Zeroizing;

use super::csr::KeyAndCsr;
use super::delegation::{self, Delegation, Progress};
use super::order::{OrderError, RetryAfter, order_certificate};
use super::sharing::{Peer, Rank, Status, Step, WAIT_SECONDS_MAX, may_order, next_step};
use super::{AcmeClient, Slot, write_private_file};
use crate::workers::host_names::is_renewal_overdue;

const ROUND_INTERVAL: Duration = Duration::from_millis(500);
/// The interval while a seller's certificate is current. A node may have thousands of them.
const IDLE_SELLER_INTERVAL: Duration = Duration::from_secs(5);
/// Delays after failed orders. They keep the cluster near Let's Encrypt's limit of five failed validations an hour.
pub(super) const RETRY_BACKOFF: Backoff =
    Backoff::exponential(Duration::from_secs(60), Duration::from_secs(3_600));
/// The time that a cluster member allows, after a start or a change of names, for its peers' statuses to arrive.
const GOSSIP_DELAY: Duration = Duration::from_secs(5);
/// The same while no peer has sent any status.
const SILENT_PEERS_DELAY: Duration = Duration::from_secs(30);

pub(super) struct Renewer<'a> {
    client: &'a AcmeClient,
    slot: Slot,
    /// Holds both the key and the chain, so that one rename replaces them together.
    file: PathBuf,
    certificate: Option<Certificate>,
    /// Whether `certificate` was in `file`. Deleting the file then requests a replacement.
    is_stored: bool,
    names: BTreeSet<String>,
    names_changed_at: Instant,
    status: Status,
    /// The expiry time of the last certificate whose owners were warned.
    reported_expiry: Option<Timestamp>,
    /// `None` unless this is a confined box office's own certificate.
    delegation: Option<Delegation<'a>>,
    /// Whether `certificate` was ordered without a full node's help.
    is_self_ordered: bool,
    /// No kind of order starts before this time, in Unix seconds.
    paused_until: i64,
}

impl<'a> Renewer<'a> {
    /// Serves the slot's stored certificate, if it has one.
    pub(super) fn load(client: &'a AcmeClient, slot: Slot) -> Self {
        let mut renewer = Self {
            client,
            file: client.file(&slot),
            delegation: Delegation::new(client).filter(|_delegation| slot == Slot::Own),
            is_self_ordered: false,
            paused_until: 0,
            slot,
            certificate: None,
            is_stored: false,
            names: BTreeSet::new(),
            names_changed_at: Instant::now(),
            status: Status::default(),
            reported_expiry: None,
        };
        // `start` has reported a file that is unusable.
        if let Ok(pem) = client.files.read(&renewer.file)
            && let Ok(certificate) = Certificate::from_pem(&pem, &renewer.file)
        {
            renewer.serve(certificate, &pem);
            renewer.is_stored = true;
        }
        renewer
    }

    /// Failures count against `worker`, and so reach the cluster status.
    pub(super) async fn run(mut self, worker: Option<&Worker>) {
        loop {
            self.run_round(worker).await;
            self.publish_status();
            self.warn_owners().await;
            let is_idle = matches!(self.slot, Slot::Seller(_)) && !self.is_expiring();
            tokio::time::sleep(if is_idle { IDLE_SELLER_INTERVAL } else { ROUND_INTERVAL }).await;
        }
    }

    async fn run_round(&mut self, worker: Option<&Worker>) {
        self.follow_names();
        self.status.rank = self.rank();
        let is_deleted = self.is_stored && matches!(self.file.try_exists(), Ok(false));
        let is_incomplete = self.status.rank.covered_names < self.names.len();
        let is_due = !self.names.is_empty() && (is_deleted || is_incomplete || self.is_expiring());
        if !is_due {
            self.status.failures = 0;
            self.status.retry_at = 0;
            if let Some(worker) = worker {
                worker.record_success();
            }
            if let Some(delegation) = &mut self.delegation {
                delegation.reset();
            }
            self.paused_until = 0;
        } else if self.order_through_full_node().await {
            return;
        }
        let mut peers = self.read_peers();
        let delay = if peers.is_empty() { SILENT_PEERS_DELAY } else { GOSSIP_DELAY };
        peers.retain(|peer| peer.status.id == self.status.id);
        let now = Timestamp::now().as_second();
        let has_turn = match next_step(self.client.app.geo.local_node_id(), &self.status, &peers, now) {
            Step::Fetch(sources) => return self.fetch(sources, worker).await,
            Step::Order => true,
            Step::Wait => is_deleted && may_order(&self.status, &peers, now),
        };
        if is_due && has_turn && (self.names_changed_at.elapsed() >= delay || self.is_alone()) {
            self.renew(&peers, worker).await;
        }
    }

    /// Returns whether an order by this node itself is unnecessary for now.
    async fn order_through_full_node(&mut self) -> bool {
        let Some(delegation) = self.active_delegation() else { return false };
        match delegation.poll(&self.names).await {
            Progress::Issued(pem) => {
                if let Err(error) = self.install_new(&pem) {
                    tracing::warn!(%error, "a full node sent an unusable HTTPS certificate; will retry");
                }
                true
            }
            // A box office that can order by itself keeps retrying that.
            Progress::Waiting => !self.is_self_ordered,
            Progress::Blocked => false,
        }
    }

    fn active_delegation(&self) -> Option<&Delegation<'a>> {
        let is_paused = Timestamp::now().as_second() < self.paused_until;
        let is_needed = !self.is_self_ordered || self.status.failures > 0;
        self.delegation.as_ref().filter(|_delegation| is_needed && !is_paused)
    }

    /// Never returns on a node that orders only by itself.
    async fn wait_for_full_node(&self) -> Zeroizing<String> {
        let Some(delegation) = self.active_delegation() else { return std::future::pending().await };
        loop {
            tokio::time::sleep(ROUND_INTERVAL).await;
            if let Progress::Issued(pem) = delegation.poll(&self.names).await {
                return pem;
            }
        }
    }

    /// Warns a seller once renewals have failed into the second half of the renewal period.
    async fn warn_owners(&mut self) {
        let Slot::Seller(host) = &self.slot else { return };
        let Some(validity) = self.certificate.as_ref().and_then(Certificate::validity) else { return };
        if self.status.failures > 0
            && self.reported_expiry != Some(validity.end)
            && is_renewal_overdue(&validity, Timestamp::now())
        {
            report_failing_renewal(&self.client.app, host, validity.end).await;
            self.reported_expiry = Some(validity.end);
        }
    }

    /// Starts over if the settings have changed the slot's names.
    fn follow_names(&mut self) {
        let (names, other_slot) = match &self.slot {
            Slot::Own => (self.client.app.listener_names().own, Some(Slot::Shared)),
            Slot::Shared => (self.client.app.listener_names().shared, Some(Slot::Own)),
            Slot::Seller(host) => (BTreeSet::from([host.clone()]), None),
        };
        if names == self.names {
            return;
        }
        let list = Vec::from_iter(names.iter().map(String::as_str)).join(" ");
        let id = blake3::hash(format!("{} {list}", self.client.settings.directory).as_bytes()).to_string();
        let stored = fs::read_to_string(self.retry_file()).unwrap_or_default();
        let retry_at =
            stored.strip_prefix(id.as_str()).and_then(|time| time.trim().parse().ok()).unwrap_or(0);
        self.status = Status { id, retry_at, ..Status::default() };
        self.paused_until = 0;
        self.names = names;
        self.names_changed_at = Instant::now();
        // A name may have moved between the slots, and earlier versions had one certificate for all names.
        if let Some(slot) = other_slot
            && let Ok(pem) = self.client.files.read(&self.client.file(&slot))
        {
            self.install_if_better(&pem);
        }
    }

    async fn fetch(&mut self, sources: Vec<(NodeId, Slot)>, worker: Option<&Worker>) {
        let Some(net) = self.net() else { return };
        for (peer, slot) in sources {
            let pem = fetch_https_certificate(net, peer, &slot.name()).await;
            if pem.is_some_and(|pem| self.install_if_better(&pem)) {
                tracing::info!(%peer, domains = ?self.names, "received an HTTPS certificate from a peer");
                return;
            }
            tracing::debug!(%peer, domains = ?self.names, "failed to fetch a peer's HTTPS certificate; will retry");
        }
        if let Some(worker) = worker {
            worker.record_error();
        }
    }

    async fn renew(&mut self, peers: &[Peer], worker: Option<&Worker>) {
        self.status.is_ordering = true;
        self.publish_status();
        let mut names = self.names.clone();
        let retry_after = RetryAfter::default();
        let result = self.order(&names, &retry_after).await;
        // A new name that fails its validation must not let the certificate of the other names expire.
        names.retain(|name| self.certificate.as_ref().is_some_and(|certificate| certificate.covers(name)));
        let has_new_name = !names.is_empty() && names != self.names;
        if result.is_err()
            && has_new_name
            && self.is_expiring()
            && retry_after.get().is_none()
            && let Err(error) = self.order(&names, &retry_after).await
        {
            tracing::warn!(
                error = format_error_chain(&error),
                domains = ?names,
                "failed to renew the HTTPS certificate without its new names; will retry"
            );
        }
        self.status.is_ordering = false;
        let now = Timestamp::now().as_second();
        if let Err(error) = result {
            if let Some(worker) = worker {
                worker.record_error();
            }
            self.schedule_retry(peers, retry_after.get(), now);
            tracing::warn!(
                error = format_error_chain(&error),
                domains = ?self.names,
                retry_in_seconds = self.status.retry_at - now,
                current_expires_at = self.expires_at(),
                "failed to obtain an HTTPS certificate; will retry"
            );
        } else {
            // The next round clears this, unless the CA left out a name.
            self.schedule_retry(peers, None, now);
        }
    }

    async fn order(&mut self, names: &BTreeSet<String>, retry_after: &RetryAfter) -> Result<(), OrderError> {
        let client = self.client;
        let ordering = async {
            let _permit = client.order_permits.acquire().await;
            tracing::info!(domains = ?names, directory = client.settings.directory.as_str(), "ordering an HTTPS certificate");
            let key = KeyAndCsr::generate(names)?;
            Ok::<_, OrderError>(
                key.with_chain(&order_certificate(client, names, &key.csr, retry_after).await?),
            )
        };
        // A CA that hangs must not delay a certificate that a peer already has.
        let pem = tokio::select! {
            result = ordering => result?,
            pem = self.wait_for_full_node() => pem,
            () = self.wait_for_better_peer() => return Err(OrderError::Superseded),
        };
        Ok(self.install_new(&pem)?)
    }

    fn install_new(&mut self, pem: &str) -> Result<(), TlsError> {
        self.install(pem.as_bytes())?;
        tracing::info!(domains = ?self.names, expires_at = self.expires_at(), "obtained an HTTPS certificate");
        if self.is_expiring() {
            // Ordering again right away would exhaust the CA's rate limit.
            tracing::warn!(
                "the new HTTPS certificate is already due for renewal; check the system clock. \
                 Will order again in a day"
            );
            self.paused_until = Timestamp::now().as_second() + 86_400;
            self.status.retry_at = self.paused_until;
        }
        Ok(())
    }

    async fn wait_for_better_peer(&self) {
        while !self.has_better_peer() {
            tokio::time::sleep(ROUND_INTERVAL).await;
        }
    }

    fn has_better_peer(&self) -> bool {
        self.read_peers()
            .iter()
            .any(|peer| peer.status.id == self.status.id && peer.status.rank > self.status.rank)
    }

    /// Backs off by the failures of all nodes, and at least until the time that the CA requested.
    fn schedule_retry(&mut self, peers: &[Peer], requested_at: Option<i64>, now: i64) {
        let peer_failures: u32 = peers.iter().map(|peer| peer.status.failures).sum();
        let delay = RETRY_BACKOFF.delay(self.status.failures + peer_failures);
        self.status.failures += 1;
        // Jitter separates nodes that failed because they validated the same name at the same time.
        self.status.retry_at = now.saturating_add_unsigned(jitter(delay, 0.25, random_bytes()).as_secs());
        self.status.retry_at = self.status.retry_at.max(self.paused_until);
        let Some(requested_at) = requested_at.map(|at| at.min(now + WAIT_SECONDS_MAX)) else { return };
        self.status.retry_at = self.status.retry_at.max(requested_at);
        let text = format!("{} {requested_at}\n", self.status.id);
        if let Err(error) = write_private_file(&SecretFiles::default(), &self.retry_file(), text.as_bytes()) {
            tracing::warn!(%error, "failed to store the CA's retry time; a restart will order earlier");
        }
    }

    fn install_if_better(&mut self, pem: &[u8]) -> bool {
        let Ok(certificate) = Certificate::from_pem(pem, &self.file) else { return false };
        Rank::of(&certificate, &self.names, Timestamp::now().as_second()) > self.rank()
            && self.install(pem).is_ok()
    }

    fn install(&mut self, pem: &[u8]) -> Result<(), TlsError> {
        let certificate = Certificate::from_pem(pem, &self.file)?;
        let stored = write_private_file(&self.client.files, &self.file, pem);
        self.is_stored = stored.is_ok();
        if let Err(error) = stored {
            tracing::error!(
                %error,
                file = %self.file.display(),
                "failed to store the new HTTPS certificate; serving it from memory until the next restart"
            );
        }
        self.serve(certificate, pem);
        Ok(())
    }

    fn serve(&mut self, certificate: Certificate, pem: &[u8]) {
        self.slot.serve(&self.client.app, certificate.clone());
        self.certificate = Some(certificate);
        self.is_self_ordered = !pem.starts_with(delegation::FILE_HEADING.as_bytes());
        self.status.rank = self.rank();
        if let Some(net) = self.net() {
            set_https_certificate_offer(net, &self.slot.name(), Some(pem));
        }
    }

    fn publish_status(&self) {
        if let Some(net) = self.net() {
            // Encoding numbers and strings cannot fail.
            net.gossip_authenticated(
                &self.slot.name(),
                &serde_json::to_string(&self.status).unwrap_or_default(),
            );
        }
    }

    fn read_peers(&self) -> Vec<Peer> {
        let Some(net) = self.net() else { return Vec::new() };
        let mut peers = Vec::new();
        let slots = match self.slot {
            Slot::Own | Slot::Shared => Vec::from(Slot::PLATFORM),
            Slot::Seller(_) => vec![self.slot.clone()],
        };
        for slot in slots {
            for (node, json) in net.authenticated_gossip(&slot.name()) {
                peers.extend(serde_json::from_str(&json).ok().map(|status| Peer {
                    node,
                    slot: slot.clone(),
                    status,
                }));
            }
        }
        peers
    }

    /// Returns `None` on a standalone node and on a confined box office, which shares no keys.
    fn net(&self) -> Option<&'a ClusterNetwork> {
        self.client.app.net.as_deref().filter(|net| !net.belonging.is_confined())
    }

    fn is_alone(&self) -> bool {
        self.net().is_none_or(|net| net.belonging.peers().is_empty())
    }

    fn retry_file(&self) -> PathBuf {
        self.file.with_extension("retry")
    }

    fn rank(&self) -> Rank {
        let now = Timestamp::now().as_second();
        self.certificate
            .as_ref()
            .map_or_else(Rank::default, |certificate| Rank::of(certificate, &self.names, now))
    }

    fn is_expiring(&self) -> bool {
        let validity = self.certificate.as_ref().and_then(Certificate::validity);
        let is_box_office = self.client.app.is_box_office();
        validity.is_none_or(|validity| is_renewal_due(&validity, is_box_office, Timestamp::now()))
    }

    fn expires_at(&self) -> Option<String> {
        Some(self.certificate.as_ref()?.validity()?.end.to_string())
    }
}

fn is_renewal_due(validity: &Range<Timestamp>, is_box_office: bool, now: Timestamp) -> bool {
    let start = validity.start.as_second();
    now.as_second() >= start + renewal_age(validity.end.as_second() - start, is_box_office)
}

/// Returns the age at which a certificate is renewed, in the unit of `lifetime`. A box office renews early, because
/// the remaining time is all that it has during an outage.
pub(super) const fn renewal_age(lifetime: i64, is_box_office: bool) -> i64 {
    if is_box_office { lifetime / 3 } else { lifetime - lifetime / 3 }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn renewal_is_due_after_two_thirds_of_the_validity_and_at_a_box_office_after_one() {
        let day = |number: i64| Timestamp::from_second(number * 86_400).unwrap();
        let is_due = |is_box_office, today| is_renewal_due(&(day(100)..day(190)), is_box_office, day(today));
        assert_eq!([99, 159, 160, 200].map(|today| is_due(false, today)), [false, false, true, true]);
        assert_eq!([99, 129, 130, 200].map(|today| is_due(true, today)), [false, false, true, true]);
    }
}
