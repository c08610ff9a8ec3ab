//! Finds out how the cluster takes payments and whether it sends e-mail, on a node whose own settings do not say.
//!
//! A venue's leader only queues e-mails; the leaders of the account shards send them. It must therefore queue them
//! even if it has no SMTP server itself. A confined box office also inherits the public settings of the gateway and
//! the sender. If the cluster has no gateway, every node drops its sandbox. The last result is stored, so that it
//! applies after an offline start.
//!
//! With [replicated settings](crate::settings), the node's own settings are the cluster's, so it queries no other node.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use marquee_compile_once::compile_once;
use marquee_config::{Cluster, GatewayKind, Mail, MailServer, Payments, PublicUrl};
use marquee_retry::Backoff;
use marquee_state::directory::{DIRECTORY_GROUP, SHARD_COUNT};
use marquee_state::partition::Partition;
use marquee_state::sandbox::PAYMENT_MODE_RECORD;
use serde::{Deserialize, Serialize};

use crate::context::NodeContext;
use crate::local_records::LocalRecords;
use crate::membership::net::ClusterNetwork;
use crate::payments::payment_mode::PaymentMode;
use crate::queries::{ConfinedAccess, ReadQuery};
use crate::remote_query;
use crate::replica::{Failure, Replica, Snapshot};

const RECORD: &str = "providers";
const LOOKUP_INTERVAL: Duration = Duration::from_secs(30);
const RETRY_BACKOFF: Backoff = Backoff::exponential(Duration::from_millis(100), Duration::from_secs(5));

/// Reads the public settings of a leader's providers.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ProvidersQuery;

/// The public settings of a full node's providers.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PublicProviders {
    /// The sender of e-mails, or `None` if e-mail is disabled.
    sender: Option<String>,
    is_stripe: bool,
    /// Whether the directory records that the installation is live without a gateway.
    #[serde(default)]
    has_no_gateway: bool,
    gateway_url: Option<String>,
    gateway_public_url: Option<String>,
    publishable_key: Option<String>,
}

remote_query!(Providers(ProvidersQuery));

impl ReadQuery for ProvidersQuery {
    type Answer = PublicProviders;

    const CONFINED_ACCESS: ConfinedAccess<Self> = Some(|_query, _sender| true);

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let settings = replica.context().settings();
        let mut providers = PublicProviders::new(&settings.cluster.mail, &settings.cluster.payments);
        if replica.id() == DIRECTORY_GROUP && !providers.is_stripe {
            let record = state.directory().named_record(PAYMENT_MODE_RECORD)?;
            providers.has_no_gateway = PaymentMode::from_record(&record) == PaymentMode::WithoutGateway;
        }
        Ok(providers)
    }
}

impl PublicProviders {
    fn new(mail: &Mail, payments: &Payments) -> Self {
        Self {
            sender: mail.is_enabled().then(|| mail.from.clone()),
            is_stripe: payments.gateway == GatewayKind::Stripe,
            has_no_gateway: false,
            gateway_url: payments.url.as_ref().map(|url| url.as_str().to_owned()),
            gateway_public_url: payments.public_url.as_ref().map(|url| url.as_str().to_owned()),
            publishable_key: payments.publishable_key.clone(),
        }
    }
}

/// A node's own provider settings, and the cluster's.
#[derive(Default)]
pub(crate) struct KnownProviders {
    is_confined: bool,
    mail: Mail,
    payments: Payments,
    /// `None` until the first lookup.
    fetched: Option<PublicProviders>,
}

impl KnownProviders {
    /// Records the node's own settings, and completes them.
    pub(crate) fn configure(&mut self, cluster: &mut Cluster) {
        self.mail = cluster.mail.clone();
        self.payments = cluster.payments.clone();
        self.complete(cluster);
    }

    /// Sets `cluster` to the node's own settings.
    pub(crate) fn reset(&self, cluster: &mut Cluster) {
        cluster.mail = self.mail.clone();
        cluster.payments = self.payments.clone();
    }

    /// Sets `cluster` to the node's own settings, plus those that a confined box office inherits.
    pub(crate) fn complete(&self, cluster: &mut Cluster) {
        self.reset(cluster);
        let fetched = self.fetched.clone().unwrap_or_default();
        if let Some(sender) = fetched.sender.filter(|_sender| self.is_confined && !self.mail.is_enabled()) {
            cluster.mail.from = sender;
            cluster.mail.servers =
                vec![MailServer { url: Mail::WITHHELD_SERVER_URL.to_owned(), ..MailServer::default() }];
        }
        if self.inherits_gateway() {
            // Before the first lookup, orders name the sandbox, and a full node with another gateway rejects them.
            let payments = &mut cluster.payments;
            payments.via_full_node = true;
            payments.gateway = if fetched.is_stripe { GatewayKind::Stripe } else { GatewayKind::Sandbox };
            payments.url = fetched.gateway_url.and_then(|url| PublicUrl::try_from(url).ok());
            payments.public_url = fetched.gateway_public_url.and_then(|url| PublicUrl::try_from(url).ok());
            payments.publishable_key = fetched.publishable_key;
        }
    }

    pub(crate) fn queues_email(&self) -> bool {
        self.mail.is_enabled() || self.fetched.as_ref().is_none_or(|fetched| fetched.sender.is_some())
    }

    pub(crate) fn inherits_no_gateway(&self) -> bool {
        self.payments.gateway == GatewayKind::Sandbox
            && self.fetched.as_ref().is_some_and(|fetched| fetched.has_no_gateway)
    }

    fn inherits_gateway(&self) -> bool {
        self.is_confined && self.payments.gateway == GatewayKind::Sandbox && self.payments.url.is_none()
    }
}

/// Puts the stored result into effect. Call it once the context has its settings and secret files.
pub fn load(context: &NodeContext, net: Option<&ClusterNetwork>) {
    let fetched = match net {
        Some(_net) => LocalRecords::of_node(context).read::<PublicProviders>(RECORD),
        None => Some(PublicProviders::default()),
    };
    let is_confined = net.is_some_and(|net| net.belonging.is_confined());
    context.update_providers(|known| (known.is_confined, known.fetched) = (is_confined, fetched));
}

/// Returns whether the last lookup found a node that sends e-mail.
#[must_use]
pub fn has_found_sender(context: &NodeContext) -> bool {
    context.providers.read().fetched.as_ref().is_some_and(|fetched| fetched.sender.is_some())
}

/// Repeats the lookup while the node's own settings lack a provider. Runs until dropped.
#[compile_once]
pub async fn run_lookup_worker(context: Arc<NodeContext>) {
    let worker = context.workers.register(None, "provider-lookup");
    let start = || async {
        let mut changes = context.watch_settings();
        loop {
            let mut delays = RETRY_BACKOFF.delays();
            // Box offices are expected to go offline, so an error is not a failure of the worker.
            while let Err(failure) = refresh(&context).await {
                tracing::debug!(%failure, "failed to look up the cluster's providers; will retry");
                tokio::time::sleep(delays.advance()).await;
            }
            worker.record_success();
            _ = tokio::time::timeout(LOOKUP_INTERVAL, changes.changed()).await;
        }
    };
    worker.run(start).await;
}

async fn refresh(context: &NodeContext) -> Result<(), Failure> {
    let uses_own_file = context.settings().network.is_some() && !context.has_replicated_settings();
    let (is_complete, previous) = {
        let known = context.providers.read();
        let may_inherit =
            known.inherits_gateway() || (uses_own_file && known.payments.gateway == GatewayKind::Sandbox);
        (known.mail.is_enabled() && !may_inherit, known.fetched.clone())
    };
    if is_complete {
        return Ok(());
    }
    let fetched = if context.has_replicated_settings() {
        let known = context.providers.read();
        PublicProviders::new(&known.mail, &known.payments)
    } else {
        fetch(context).await?
    };
    if previous.as_ref() != Some(&fetched) {
        let records = LocalRecords::of_node(context);
        let record = fetched.clone();
        let stored = tokio::task::spawn_blocking(move || records.write(RECORD, &record)).await;
        if let Err(error) = stored.unwrap_or_else(|panic| Err(io::Error::other(panic))) {
            tracing::warn!(%error, "failed to store the cluster's providers; the next start looks them up again");
        }
        context.update_providers(|known| known.fetched = Some(fetched));
    }
    Ok(())
}

/// Returns the gateway of the directory's leader, which makes a box office's calls, and any shard leader's sender.
async fn fetch(context: &NodeContext) -> Result<PublicProviders, Failure> {
    let view = context.views.current();
    let groups: BTreeSet<_> = (0..SHARD_COUNT).map(|shard| view.group_of_shard(shard)).collect();
    let mut providers = context.query_owner(DIRECTORY_GROUP, Partition::Here, ProvidersQuery).await?;
    for group in groups {
        if providers.sender.is_none() && group != DIRECTORY_GROUP {
            providers.sender = context.query_owner(group, Partition::Here, ProvidersQuery).await?.sender;
        }
    }
    Ok(providers)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_box_office_inherits_providers_and_only_those_that_it_lacks() {
        let sender = Some("tickets@example.com".to_owned());
        let fetched = Some(PublicProviders { sender, is_stripe: true, ..PublicProviders::default() });
        let mut known = KnownProviders { fetched, ..KnownProviders::default() };
        let mut cluster = Cluster::default();
        known.configure(&mut cluster);
        assert!(known.queues_email() && !cluster.mail.is_enabled() && !cluster.payments.via_full_node);

        known.is_confined = true;
        known.complete(&mut cluster);
        assert!(cluster.mail.is_enabled() && cluster.payments.via_full_node);
        assert_eq!(cluster.payments.gateway, GatewayKind::Stripe);

        let url = PublicUrl::try_from("https://pay.example.com".to_owned()).ok();
        let own = Payments { url, ..Payments::default() };
        cluster.payments = own.clone();
        known.configure(&mut cluster);
        assert_eq!(cluster.payments, own);
    }

    #[test]
    fn cluster_without_a_gateway_overrides_only_the_sandbox() {
        let fetched = Some(PublicProviders { has_no_gateway: true, ..PublicProviders::default() });
        let mut known = KnownProviders { fetched, ..KnownProviders::default() };
        let mut cluster = Cluster::default();
        cluster.payments.url = PublicUrl::try_from("http://127.0.0.1:1".to_owned()).ok();
        known.configure(&mut cluster);
        assert!(known.inherits_no_gateway());
        cluster.payments.gateway = GatewayKind::Stripe;
        known.configure(&mut cluster);
        assert!(!known.inherits_no_gateway());
    }
}
