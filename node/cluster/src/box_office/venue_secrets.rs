//! A request secret for each venue, so that idempotency keys, buyer proofs and queue passes stay valid when the venue
//! moves to or from a confined box office.
//!
//! Such a box office must not learn the cluster's request secret. Full nodes therefore derive one secret per venue from
//! it, and a box office fetches and stores those of its own venues. A cluster uses them for all venues once it has a box
//! office, because a request can precede the decision to move its venue. Reporting a box office as stolen replaces the
//! secrets of its venues.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use marquee_compile_once::compile_once;
use marquee_ledger::RequestKey;
use marquee_ledger::ids::GROUP_PARTITION_FLAG;
use marquee_replication::NodeId;
use marquee_state::directory::{DIRECTORY_GROUP, DirectoryView};
use marquee_state::keys::SecretKey;
use marquee_state::partition::Partition;
use parking_lot::RwLock;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::context::NodeContext;
use crate::local_records::LocalRecords;
use crate::queries::{ConfinedAccess, ReadQuery};
use crate::remote_query;
use crate::replica::{Failure, Replica, Snapshot};
use crate::waiting_room::queue::QueueKey;

const RECORD_NAME: &str = "venue-secrets";
/// How long after its first use of a venue's secret a node also searches for keys under its own request secret.
const EARLIER_KEYS_WINDOW: Duration = Duration::from_secs(3_600);
/// The interval between fetches. Only a restore can change a secret without changing a box office's record.
const REFRESH_INTERVAL: Duration = Duration::from_secs(60);
const RETRY_DELAY: Duration = Duration::from_secs(3);

type SecretsByVenue = BTreeMap<u32, [u8; 32]>;

/// A node's access to the venues' secrets.
#[derive(Default)]
pub(crate) struct VenueSecrets {
    /// The cluster's request secret, on a full node.
    pub(super) cluster_secret: OnceLock<SecretKey>,
    received: OnceLock<Arc<ReceivedSecrets>>,
    first_used: RwLock<BTreeMap<u32, Instant>>,
}

/// The secrets that a confined box office has fetched.
struct ReceivedSecrets {
    records: LocalRecords,
    secrets: RwLock<SecretsByVenue>,
    /// Held during a fetch, so that an older response cannot replace a newer one.
    fetching: tokio::sync::Mutex<()>,
}

/// Fetches the secrets of a box office's venues from the directory's leader.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct VenueSecretsQuery {
    pub(crate) office: NodeId,
}

remote_query!(VenueSecrets(VenueSecretsQuery));

impl ReadQuery for VenueSecretsQuery {
    type Answer = SecretsByVenue;

    const CONFINED_ACCESS: ConfinedAccess<Self> = Some(|query, sender| query.office == sender.node());

    fn read(self, replica: &Replica, _state: &Snapshot) -> Result<Self::Answer, Failure> {
        let context = replica.context();
        let view = context.views.current();
        let cluster_secret = context.venue_secrets.cluster_secret.get().ok_or(Failure::Stopping)?;
        let venues = view.offices().get(&self.office).into_iter().flat_map(|office| &office.venues);
        Ok(venues.map(|venue| (*venue, derive(cluster_secret, &view, *venue))).collect())
    }
}

/// Lets a full node derive the secrets from the cluster's request secret.
pub fn open_on_full_node(context: &NodeContext, request_secret: &SecretKey) {
    context.venue_secrets.cluster_secret.get_or_init(|| request_secret.clone());
}

/// Loads the secrets that a confined box office has stored. [`run_fetch_worker`] keeps them up to date.
pub fn open_on_box_office(context: &NodeContext) {
    let records = LocalRecords::of_node(context);
    let secrets = RwLock::new(records.read(RECORD_NAME).unwrap_or_default());
    let received = ReceivedSecrets { records, secrets, fetching: tokio::sync::Mutex::default() };
    context.venue_secrets.received.get_or_init(|| Arc::new(received));
}

/// Fetches a confined box office's secrets whenever the directory's box offices change. Runs until dropped.
#[compile_once]
pub async fn run_fetch_worker(context: Arc<NodeContext>) {
    let mut changes = context.views.subscribe();
    loop {
        let view = context.views.current();
        let result = fetch(&context).await;
        if let Err(failure) = &result {
            tracing::debug!(%failure, "failed to fetch the request secrets of the venues; will retry");
        }
        let has_changed = async {
            while context.views.current().offices() == view.offices() && changes.changed().await.is_ok() {}
        };
        _ = tokio::time::timeout(if result.is_ok() { REFRESH_INTERVAL } else { RETRY_DELAY }, has_changed)
            .await;
    }
}

/// Makes sure that a confined box office has the secret of a venue that is moving to it.
pub(crate) async fn fetch_if_missing(replica: &Replica, venue: u32) -> Result<(), Failure> {
    let context = replica.context();
    let is_missing = context
        .venue_secrets
        .received
        .get()
        .is_some_and(|received| !received.secrets.read().contains_key(&venue));
    if is_missing {
        fetch(context).await?;
    }
    Ok(())
}

impl Replica {
    /// Returns the key for a venue's waiting rooms. It also accepts tokens from before the venue had a secret.
    #[must_use]
    pub fn queue_key(&self, request_secret: &[u8; 32], venue: u32) -> QueueKey {
        let own = QueueKey::derive(request_secret);
        let Some(secret) = self.venue_secret(venue) else { return own };
        let of_venue = QueueKey::derive(&secret);
        of_venue.also_accepting(own)
    }

    /// Returns the secret that replaces this node's request secret for a venue, if there is one. Whatever was signed
    /// with the request secret must stay valid.
    #[must_use]
    pub fn venue_secret(&self, venue: u32) -> Option<SecretKey> {
        // Events and branches never move.
        if venue == 0 || venue >= GROUP_PARTITION_FLAG {
            return None;
        }
        let context = self.context();
        let secret = if let Some(received) = context.venue_secrets.received.get() {
            *received.secrets.read().get(&venue)?
        } else {
            let cluster_secret = context.venue_secrets.cluster_secret.get()?;
            let view = context.views.current();
            (!view.offices().is_empty()).then(|| derive(cluster_secret, &view, venue))?
        };
        Some(SecretKey::new(secret))
    }

    /// Returns whether a request is the retry of one from before the venue had a secret. `key_ids` are its idempotency
    /// keys under this node's request secret. Call it on the venue's leader.
    ///
    /// # Errors
    /// If too many lookups are waiting, or the venue is leaving this group.
    #[compile_once]
    pub async fn predates_venue_secret(&self, venue: u32, key_ids: Vec<u128>) -> Result<bool, Failure> {
        let first_used = &self.context().venue_secrets.first_used;
        let known = first_used.read().get(&venue).copied();
        // A request can name any venue number, but only existing venues are remembered.
        if known.is_none() && self.context().views.current().placements().contains_key(&venue) {
            first_used.write().entry(venue).or_insert_with(Instant::now);
        }
        if known.is_some_and(|since| since.elapsed() >= EARLIER_KEYS_WINDOW) {
            return Ok(false);
        }
        for id in key_ids {
            if self.may_know_key(venue, RequestKey { id, body: 0 }).await? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

fn derive(cluster_secret: &SecretKey, view: &DirectoryView, venue: u32) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new_derive_key("marquee 2027 request secret of a venue");
    hasher.update(cluster_secret.as_slice()).update(&venue.to_be_bytes());
    for office in view.offices().values() {
        if office.stolen_ms.is_some() && office.covers_partition(venue) {
            hasher.update(&office.node.0.to_be_bytes());
        }
    }
    hasher.finalize().into()
}

async fn fetch(context: &NodeContext) -> Result<(), Failure> {
    let Some(received) = context.venue_secrets.received.get() else { return Ok(()) };
    let _fetching = received.fetching.lock().await;
    let query = VenueSecretsQuery { office: context.home_client.local_node() };
    let secrets = context.query_owner(DIRECTORY_GROUP, Partition::Directory, query).await?;
    if secrets == *received.secrets.read() {
        return Ok(());
    }
    let received = Arc::clone(received);
    let store = move || {
        // Keys that were stored under a secret that a restart loses could not be found again.
        received.records.write(RECORD_NAME, &secrets).inspect_err(|error| {
            tracing::error!(%error, "failed to save the request secrets of the venues; will retry");
        })?;
        *received.secrets.write() = secrets;
        std::io::Result::Ok(())
    };
    let is_stored = tokio::task::spawn_blocking(store).await.is_ok_and(|result| result.is_ok());
    is_stored.then_some(()).ok_or(Failure::Overloaded)
}
