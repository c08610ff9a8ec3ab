//! Maintains the cluster's webhook endpoints at Stripe, unless the operator has configured a webhook secret.
//!
//! The directory's leader creates the endpoints, and stores their ids and secrets in an encrypted named record. Every
//! full node reads the secrets from there. An endpoint that names this cluster but is not in the record has a lost
//! secret: its response never arrived, its leader was deposed, or a restore rolled the record back. The leader deletes it.
//!
//! **Architecture invariant**: an endpoint is deleted only after the record was rewritten since Stripe listed that
//! endpoint. A former leader that has just created it then fails its compare-and-set, and cannot store a dead secret.

use std::collections::BTreeMap;
use std::time::Duration;

use marquee_cluster::payments::webhook_secrets::CreatedWebhookSecrets;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_config::{Payments, Secret, SecretSource};
use marquee_http::App;
use marquee_payments::GatewayError;
use marquee_payments::stripe::{CreatedEndpoint, EndpointKind};
use marquee_retry::Backoff;
use marquee_services::NodeServices;
use marquee_services::operations::{Condition, ConditionKind};
use marquee_state::directory::{DIRECTORY_GROUP, NamedRecord};
use marquee_state::sandbox::WEBHOOK_ENDPOINTS_RECORD;
use marquee_state::secret_files::SecretFiles;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::node::{OpenError, build_stripe, inline_secrets};

const ROUND_INTERVAL: Duration = Duration::from_secs(2);
/// Interval at which the leader looks for changes that were made at Stripe.
const CHECK_INTERVAL: Duration = Duration::from_secs(3_600);
const RETRY_DELAYS: Backoff = Backoff::exponential(Duration::from_secs(5), Duration::from_secs(5 * 60));
const ENCRYPTION_CONTEXT: &str = "marquee 2027 stripe webhook secrets";
const CLUSTER_ID_CONTEXT: &str = "marquee 2027 stripe webhook owner";

#[derive(Debug, thiserror::Error)]
enum SyncError {
    #[error(transparent)]
    Client(#[from] OpenError),
    #[error(transparent)]
    Stripe(#[from] GatewayError),
    #[error(transparent)]
    Directory(#[from] Failure),
    #[error("cannot encrypt the signing secrets")]
    Encryption,
    #[error("another node has changed the endpoints")]
    Conflict,
}

/// The content of the named record.
#[derive(Default, Serialize, Deserialize)]
struct StoredEndpoints {
    #[serde(skip)]
    version: u64,
    is_test_mode: bool,
    endpoints: BTreeMap<EndpointKind, CreatedEndpoint>,
}

impl StoredEndpoints {
    /// A record that is missing, or was written with another `requests.key`, has no endpoints.
    fn decode(app: &App, record: &NamedRecord) -> Self {
        let json = SecretFiles::derived(ENCRYPTION_CONTEXT, &app.request_secret).decrypt_value(&record.value);
        let stored = json.and_then(|json| serde_json::from_slice::<Self>(&json).ok());
        Self { version: record.version, ..stored.unwrap_or_default() }
    }

    async fn save(&mut self, app: &App) -> Result<(), SyncError> {
        let cipher = SecretFiles::derived(ENCRYPTION_CONTEXT, &app.request_secret);
        let value = serde_json::to_vec(&*self).ok().and_then(|json| cipher.encrypt_value(&json));
        let value = value.ok_or(SyncError::Encryption)?;
        if !app.replica.put_named_record(WEBHOOK_ENDPOINTS_RECORD, self.version, value.into()).await? {
            return Err(SyncError::Conflict);
        }
        self.version += 1;
        Ok(())
    }

    fn secrets(&self) -> CreatedWebhookSecrets {
        let secret = |kind: EndpointKind| {
            self.endpoints.get(&kind).map(|endpoint| SecretSource::Text(Secret::new(endpoint.secret.clone())))
        };
        CreatedWebhookSecrets {
            is_test_mode: self.is_test_mode,
            account: secret(EndpointKind::Account),
            connect: secret(EndpointKind::Connect),
        }
    }
}

/// The facts that determine the endpoints. When one changes, the leader checks them at once.
#[derive(PartialEq, Eq)]
struct Requirements {
    payments: Payments,
    /// The URL for a new or repaired endpoint, and then the others that an endpoint may keep. Never empty.
    base_urls: Vec<String>,
    has_connected_account: bool,
}

impl Requirements {
    fn new(app: &App, payments: Payments) -> Self {
        let context = app.replica.context();
        let mut base_urls = vec![app.shop_url()];
        // Without a shared host name, the endpoint stays with any live full node, so that it need not follow the leader.
        if context.settings().cluster.shop.hosts.is_empty() {
            let live = app.net.as_ref().map(|net| net.live_peers()).unwrap_or_default();
            let view = context.views.current();
            let peers = view.members().filter(|node| live.contains(&node.id) && !view.is_box_office(node.id));
            base_urls.extend(peers.map(|node| node.facts.http.clone()));
        }
        let catalog = app.replica.catalog_cache().read();
        let has_connected_account = catalog
            .organizations()
            .all()
            .any(|seller| seller.payout_account.as_ref().is_some_and(|payout| payout.gateway == "stripe"));
        Self { payments, base_urls, has_connected_account }
    }
}

/// One node's schedule of checks.
#[derive(Default)]
pub struct EndpointWorker {
    /// The requirements of the latest check, and the time of the next one.
    checked: Option<(Requirements, Instant)>,
    failures: u32,
}

impl EndpointWorker {
    /// Runs until dropped.
    pub(crate) async fn run(app: &App) {
        let mut worker = Self::default();
        loop {
            worker.run_round(app).await;
            tokio::time::sleep(ROUND_INTERVAL).await;
        }
    }

    /// Checks the endpoints if this node leads the directory and a check is due. Then loads their secrets.
    #[compile_once]
    pub async fn run_round(&mut self, app: &App) {
        let context = app.replica.context();
        let payments = context.settings().cluster.payments.clone();
        let is_automatic = payments.creates_webhook_endpoints() && !context.is_gateway_turned_off();
        let is_leader = context.replica(DIRECTORY_GROUP).is_some_and(|directory| directory.is_leader());
        // A rehearsal has the id of the real cluster, and would take over its endpoints.
        if is_automatic && is_leader && !context.is_restore_unconfirmed() {
            let requirements = Requirements::new(app, payments);
            self.check_if_due(app, requirements).await;
        } else {
            *self = Self::default();
            NodeServices::health(app).report(ConditionKind::WebhookSetupFailed, Vec::new());
        }
        if is_automatic && let Err(failure) = load_secrets(app).await {
            tracing::debug!(%failure, "failed to load the secrets of Stripe's webhook endpoints; will retry");
        }
    }

    async fn check_if_due(&mut self, app: &App, requirements: Requirements) {
        match &self.checked {
            Some((checked, _due)) if *checked != requirements => self.failures = 0,
            Some((_checked, due)) if Instant::now() < *due => return,
            Some(_) | None => {}
        }
        let kind = ConditionKind::WebhookSetupFailed;
        let mut conditions = Vec::new();
        let delay = if let Err(error) = sync_endpoints(app, &requirements).await {
            let url = requirements.base_urls[0].as_str();
            tracing::warn!(url, %error, "failed to set up Stripe's webhook endpoints; will retry");
            let is_rejected = matches!(
                error,
                SyncError::Stripe(GatewayError::Refused { .. } | GatewayError::Unauthorized { .. })
            );
            // A single timeout or election needs no operator.
            if is_rejected || self.failures > 0 {
                conditions.push(Condition::new(kind, app.now_ms()).with_subject(url));
            }
            let delay = RETRY_DELAYS.delay(self.failures);
            self.failures = self.failures.saturating_add(1);
            delay
        } else {
            self.failures = 0;
            CHECK_INTERVAL
        };
        NodeServices::health(app).report(kind, conditions);
        self.checked = Some((requirements, Instant::now() + delay));
    }
}

/// Prefers this node's own replica of the directory, which needs no quorum.
async fn load_secrets(app: &App) -> Result<(), Failure> {
    let context = app.replica.context();
    let record = match context.replica(DIRECTORY_GROUP) {
        Some(directory) => directory.snapshot()?.directory().named_record(WEBHOOK_ENDPOINTS_RECORD)?,
        None => context.named_record(WEBHOOK_ENDPOINTS_RECORD).await?,
    };
    context.set_created_webhook_secrets(StoredEndpoints::decode(app, &record).secrets());
    Ok(())
}

/// Identifies the cluster in the metadata of its endpoints. All full nodes and backups have the key that it derives from.
fn cluster_id(app: &App) -> String {
    let id = blake3::derive_key(CLUSTER_ID_CONTEXT, app.request_secret.as_slice());
    data_encoding::HEXLOWER.encode(&id[..16])
}

async fn sync_endpoints(app: &App, requirements: &Requirements) -> Result<(), SyncError> {
    let Requirements { payments, base_urls, has_connected_account } = requirements;
    // Read the key once, so that the stored mode is that of the key in use.
    let mut payments = payments.clone();
    inline_secrets(&mut payments.api_key).map_err(OpenError::from)?;
    let stripe = build_stripe(&payments)?;
    let cluster = cluster_id(app);
    let record = app.replica.context().named_record(WEBHOOK_ENDPOINTS_RECORD).await?;
    let mut stored = StoredEndpoints::decode(app, &record);
    let listed = stripe.list_endpoints(&cluster).await?;

    let mut kinds = vec![EndpointKind::Account];
    // Stripe needs no Connect endpoint before the first seller. It then stays, because former accounts get disputes.
    let uses_connect = *has_connected_account || stored.endpoints.contains_key(&EndpointKind::Connect);
    if uses_connect && payments.connect_webhook_secret.is_none() {
        kinds.push(EndpointKind::Connect);
    }

    // The list lacks an endpoint that was deleted, or that belongs to the account or mode of an earlier key.
    let stored_count = stored.endpoints.len();
    stored.endpoints.retain(|_kind, endpoint| listed.iter().any(|found| found.id == endpoint.id));
    stored.is_test_mode = payments.is_test_mode();
    if stored.endpoints.len() != stored_count || stored.endpoints.len() != listed.len() {
        stored.save(app).await?;
    }
    // Deleting comes first, because an account can have only 16 endpoints.
    for found in &listed {
        if stored.endpoints.values().all(|endpoint| endpoint.id != found.id) {
            stripe.delete_endpoint(&found.id).await?;
            tracing::info!(id = %found.id, "deleted a Stripe webhook endpoint whose secret this cluster has lost");
        }
    }

    let url = base_urls[0].as_str();
    for kind in kinds {
        let own = stored.endpoints.get(&kind);
        let existing = listed.iter().find(|found| own.is_some_and(|own| own.id == found.id));
        match existing {
            Some(found) if found.delivers_to(kind, base_urls) => {}
            Some(found) => {
                stripe.repair_endpoint(&found.id, kind, url).await?;
                tracing::info!(id = %found.id, url, "updated a Stripe webhook endpoint");
            }
            None => {
                let created = stripe.create_endpoint(&cluster, kind, url).await?;
                tracing::info!(id = %created.id, ?kind, url, "created a Stripe webhook endpoint");
                stored.endpoints.insert(kind, created);
                stored.save(app).await?;
            }
        }
    }
    Ok(())
}
