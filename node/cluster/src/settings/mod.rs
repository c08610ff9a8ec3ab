//! Replicated `[cluster.…]` settings.
//!
//! The directory stores them as one named record. A full node validates a change and writes it by compare-and-set.
//! Every node fetches the record from the directory's leader when gossip shows a later version, stores a
//! [local copy](SettingsFile), and puts it into effect. Without the record, each node uses its configuration file.
//!
//! **Architecture invariant**: the record's secrets are encrypted with a key that only full nodes have, and a
//! confined box office can fetch only the part without them. Gossip carries no value and decides nothing.

mod following;
mod local_copy;
mod offline_change;
mod record;
mod reports;
pub mod standalone_brand;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use marquee_compile_once::compile_once;
use marquee_config::{FailoverMode, InvalidSetting, Settings, SettingsSource, SharedSettings};
use marquee_replication::NodeId;
use marquee_state::directory::DIRECTORY_GROUP;
use marquee_state::keys::SecretKey;
use marquee_state::partition::Partition;
use parking_lot::Mutex;

pub use self::local_copy::SettingsFile;
use self::local_copy::{FileSettings, LocalCopy, resolve_for_node};
pub use self::offline_change::OfflineChange;
use self::record::RECORD_NAME;
pub use self::record::SettingsQuery;
pub(crate) use self::record::{Revision, Stamp};
use self::reports::FileReport;
pub use self::reports::NodeSettings;
use crate::context::NodeContext;
use crate::limits::LimitsChange;
use crate::membership::identity::MembershipFileError;
use crate::membership::net::ClusterNetwork;
use crate::payments::payment_mode::{
    GatewayRejection, admit_live_key, admit_no_gateway, admit_test_payments,
};
use crate::replica::{Failure, Replica};

/// How often a change is attempted while other changes get ahead of it.
const ATTEMPTS_MAX: usize = 5;

/// Error returned when the settings cannot be read, changed or applied. It quotes no secret.
#[derive(Debug, thiserror::Error)]
pub enum SettingsError {
    /// A setting is invalid.
    #[error("{reason}")]
    Invalid {
        /// The key of the setting, or of its section if no single setting is at fault.
        key: String,
        /// The whole message.
        reason: String,
    },
    /// The installation cannot change to these payment settings.
    #[error(transparent)]
    Gateway(#[from] GatewayRejection),
    /// The request does not fit the cluster's state, for this reason.
    #[error("{0}")]
    Refused(&'static str),
    /// Another change was committed first.
    #[error("the settings were changed concurrently; try again")]
    Conflict,
    /// The record was written with another key.
    #[error("cannot decrypt the cluster's settings with this node's keys/requests.key")]
    Undecryptable,
    /// The local copy is unusable.
    #[error(transparent)]
    File(#[from] MembershipFileError),
    /// The directory did not respond, or its feature level is too low.
    #[error(transparent)]
    Unavailable(#[from] Failure),
}

impl From<InvalidSetting> for SettingsError {
    fn from(error: InvalidSetting) -> Self {
        Self::Invalid { key: error.key().to_owned(), reason: error.to_string() }
    }
}

/// Checks that the clients of all providers can be built.
pub type ProviderCheck = fn(&Settings) -> Result<(), InvalidSetting>;

/// A running node's part in replicating the settings.
pub struct SettingsStore {
    node: NodeId,
    /// `None` on a confined box office.
    secret: Option<SecretKey>,
    check_providers: ProviderCheck,
    /// The configuration file at start-up.
    file: Option<FileSettings>,
    disk: SettingsFile,
    copy: Mutex<Option<Arc<LocalCopy>>>,
    report: Mutex<Option<FileReport>>,
    /// Whether the node started as the only one, and has yet to write its file's edits to the directory.
    is_file_pending: AtomicBool,
    /// Held from fetching a revision to applying it, so that an older one cannot replace a newer one.
    updating: tokio::sync::Mutex<()>,
}

impl SettingsStore {
    /// Loads the local copy, and reads the files that the configuration refers to.
    #[must_use]
    pub fn open(
        context: &NodeContext,
        net: &ClusterNetwork,
        request_secret: &SecretKey,
        check_providers: ProviderCheck,
    ) -> Self {
        let secret = (!net.belonging.is_confined()).then(|| request_secret.clone());
        Self::for_node(context, net.belonging.node(), secret, net.settings_source.get(), check_providers)
    }

    /// Like [`Self::open`], without a cluster network. A confined box office has no `secret`.
    #[must_use]
    pub fn for_node(
        context: &NodeContext,
        node: NodeId,
        secret: Option<SecretKey>,
        source: Option<&SettingsSource>,
        check_providers: ProviderCheck,
    ) -> Self {
        let disk = SettingsFile::new(&context.settings().storage.data_dir, &context.secret_files());
        let copy = disk.read().unwrap_or_else(|error| {
            tracing::warn!(%error, "failed to read the local copy of the cluster settings; fetching it again");
            None
        });
        let is_used = |key: &str| secret.is_some() || SharedSettings::is_public(key);
        let written = source.map(SettingsSource::shared);
        let unused =
            Vec::from_iter(written.iter().flat_map(SharedSettings::keys).filter(|key| !is_used(key)))
                .join(", ");
        if copy.is_some() && !unused.is_empty() {
            tracing::warn!(
                keys = unused,
                "a confined box office ignores these settings; remove them from its file"
            );
        }
        let file = written.map(|written| FileSettings::read(written.select(is_used)));
        let copy = copy.filter(|copy| copy.is_published() || file.is_some());
        let report = match &copy {
            Some(_copy) => Some(FileReport::Ignored(Vec::new())),
            None => file.as_ref().map(|file| FileReport::hashes(&file.values, secret.as_ref())),
        };
        Self {
            node,
            is_file_pending: AtomicBool::new(copy.as_ref().is_some_and(|copy| copy.accepts_edits)),
            secret,
            check_providers,
            file,
            disk,
            copy: Mutex::new(copy.map(Arc::new)),
            report: Mutex::new(report),
            updating: tokio::sync::Mutex::new(()),
        }
    }

    /// Returns the version in effect, or 0 while the node uses its file.
    #[must_use]
    pub fn version(&self) -> u64 {
        self.copy().map_or(0, |copy| copy.revision.stamp.version)
    }

    /// Returns the values in effect, including the secrets.
    #[must_use]
    pub fn values(&self) -> SharedSettings {
        match self.copy().filter(|copy| copy.is_published()) {
            Some(copy) => copy.revision.values.clone(),
            None => self.file.as_ref().map(|file| file.values.clone()).unwrap_or_default(),
        }
    }

    /// Returns whether [`Self::sync`] has work to do even if the record is unchanged.
    #[must_use]
    pub(crate) fn has_local_changes(&self, context: &NodeContext) -> bool {
        self.is_file_pending()
            || self.copy().is_some_and(|copy| copy.accepts_edits != self.is_only_node(context))
    }

    /// Puts the directory's current settings into effect.
    ///
    /// # Errors
    /// If they cannot be fetched or applied. The previous settings then stay in effect.
    #[compile_once]
    pub async fn sync(&self, replica: &Replica) -> Result<(), SettingsError> {
        let _updating = self.updating.lock().await;
        if let Some(copy) = self.copy().filter(|_copy| !self.is_file_pending()) {
            self.save(replica.context(), copy.revision.clone())?;
        }
        match self.current_revision(replica).await? {
            Some(revision) => self.install(replica.context(), revision),
            None => Ok(()),
        }
    }

    /// Changes the settings of all nodes, and returns the keys whose values changed. With `is_plan`, only validates.
    ///
    /// # Errors
    /// If the result is invalid on any node, which changes nothing, or if the directory does not respond.
    #[compile_once]
    pub async fn change(
        &self,
        replica: &Replica,
        set: &SharedSettings,
        unset: &[String],
        is_plan: bool,
    ) -> Result<Vec<String>, SettingsError> {
        let _updating = self.updating.lock().await;
        for _attempt in 0..ATTEMPTS_MAX {
            let current = self.current_revision(replica).await?.ok_or(SettingsError::Refused(
                "each node still uses its own file; run `marquee cluster settings adopt` first",
            ))?;
            current.values.check_change(set, unset)?;
            let values = current.values.merged(set, unset);
            let changed = changed_keys(&current.values, &values);
            check_archive_key(&current.values, &changed)?;
            let result = if is_plan || changed.is_empty() {
                self.validate(replica, &values, true).await.map(|()| current)
            } else {
                self.commit(replica, Revision { values, ..current }).await
            };
            if !matches!(result, Err(SettingsError::Conflict)) {
                self.install(replica.context(), result?)?;
                return Ok(changed);
            }
        }
        Err(SettingsError::Conflict)
    }

    /// Changes the hold limits if the settings are replicated.
    ///
    /// # Errors
    /// See [`Self::change`].
    pub async fn change_hold_limits(
        &self,
        replica: &Replica,
        change: LimitsChange,
    ) -> Result<(), SettingsError> {
        if self.copy().is_none() {
            return Ok(());
        }
        let set = change.to_settings()?;
        self.change(replica, &set, &[], false).await.map(drop)
    }

    /// Makes the settings of `source` those of all nodes, unless the cluster already has readable ones. Returns the
    /// adopted keys. With `is_plan`, only validates.
    ///
    /// # Errors
    /// See [`Self::change`].
    #[compile_once]
    pub async fn adopt(
        &self,
        replica: &Replica,
        source: &SettingsSource,
        is_plan: bool,
    ) -> Result<Vec<String>, SettingsError> {
        let _updating = self.updating.lock().await;
        let (stamp, existing) = self.fetch(replica.context(), None).await?;
        if existing.is_some() || self.version() > 0 {
            return Err(SettingsError::Refused(
                "the settings are already replicated; change them with `marquee cluster settings set KEY=VALUE`",
            ));
        }
        let mut values = source.shared();
        values.embed_files()?;
        if stamp.version == 0
            && let Some(brand) = self.standalone_brand(replica.context()).await?
        {
            values = values.merged(&brand, &["cluster.site".to_owned()]);
        }
        // The file has only the initial hold limits, which `marquee cluster set` may have replaced.
        let configured = LimitsChange::from_settings(&replica.context().settings());
        let limits = replica.fetch_group_status(DIRECTORY_GROUP).await?.limits;
        if let Some(limits) = limits.filter(|limits| configured.apply_to(*limits) != *limits) {
            let in_effect = LimitsChange {
                places_per_hold: Some(limits.places_per_hold_max),
                holds_per_buyer: Some(limits.holds_per_holder_max),
            };
            values = values.merged(&in_effect.to_settings()?, &[]);
        }
        let adopted = changed_keys(&SharedSettings::default(), &values);
        if is_plan {
            self.validate(replica, &values, true).await?;
        } else {
            let revision = self.commit(replica, Revision { stamp, values, history: Vec::new() }).await?;
            self.install(replica.context(), revision)?;
        }
        Ok(adopted)
    }

    /// Returns the current settings for a node that joins, if they are replicated.
    pub(crate) async fn for_joining_node(
        &self,
        replica: &Replica,
    ) -> Result<Option<Revision>, SettingsError> {
        if self.is_file_pending() {
            self.sync(replica).await?;
        }
        // The node fetches the settings by itself if they were adopted a moment ago.
        let Some(copy) = self.copy() else { return Ok(None) };
        let (_stamp, fetched) = self.fetch(replica.context(), Some(copy.revision.stamp)).await?;
        Ok(Some(fetched.unwrap_or_else(|| copy.revision.clone())))
    }

    /// Returns the directory's revision, after writing to it what only this node has.
    async fn current_revision(&self, replica: &Replica) -> Result<Option<Revision>, SettingsError> {
        let copy = self.copy();
        let is_file_pending = self.is_file_pending();
        let known = copy.as_ref().filter(|_copy| !is_file_pending).map(|copy| copy.revision.stamp);
        let (stamp, fetched) = self.fetch(replica.context(), known).await?;
        let Some(copy) = copy else {
            return if fetched.is_none() && stamp.version > 0 {
                Err(SettingsError::Undecryptable)
            } else {
                Ok(fetched)
            };
        };
        let own = &copy.revision;
        // A recovery from a lagging replica must not bring back a replaced gateway key.
        let is_rolled_back = own.stamp.version > stamp.version && own.stamp.changed_ms > stamp.changed_ms;
        let (mut revision, mut needs_commit) = match fetched {
            _ if !copy.is_published() || (is_rolled_back && self.secret.is_some()) => {
                (Revision { stamp, ..own.clone() }, true)
            }
            Some(fetched) => (fetched, false),
            // With a pending file, the record was fetched but not decrypted: the node's key was replaced.
            None if stamp == own.stamp || stamp.version == 0 => (own.clone(), is_file_pending),
            None => return Err(SettingsError::Undecryptable),
        };
        if let Some(file) = self.file.as_ref().filter(|_file| is_file_pending) {
            let latest = LocalCopy { revision: revision.clone(), ..LocalCopy::clone(&copy) };
            let values = latest.apply_edits(file, &file.values.without_missing_files());
            if copy.is_published() && values.has_other_gateway(&revision.values) {
                tracing::warn!(
                    "the file changes cluster.payments.gateway; refunds of earlier orders will fail"
                );
            }
            if needs_commit || values != revision.values {
                revision.add_to_history(&file.values);
                revision.values = values;
                needs_commit = true;
            }
        }
        if needs_commit {
            revision = self.commit(replica, revision).await?;
        }
        if needs_commit || is_file_pending {
            self.install(replica.context(), revision.clone())?;
        }
        Ok(Some(revision))
    }

    /// Returns no revision if the record is missing, has the `known` stamp, or cannot be decrypted.
    #[compile_once]
    async fn fetch(
        &self,
        context: &NodeContext,
        known: Option<Stamp>,
    ) -> Result<(Stamp, Option<Revision>), SettingsError> {
        let query = SettingsQuery { known, with_secrets: self.secret.is_some() };
        let (stamp, part) = context.query_owner(DIRECTORY_GROUP, Partition::Directory, query).await?;
        Ok((stamp, part.and_then(|part| Revision::decode(stamp, &part, self.secret.as_ref()))))
    }

    /// Validates `revision` and writes it over the record that has its stamp. Returns the new record.
    async fn commit(&self, replica: &Replica, mut revision: Revision) -> Result<Revision, SettingsError> {
        let secret = self.secret.as_ref().ok_or(Failure::Confined)?;
        let values = revision.values.clone();
        self.validate(replica, &values, false).await?;
        revision.add_to_history(&values);
        let encoded = revision.encode(secret)?;
        if !replica.put_named_record(RECORD_NAME, revision.stamp.version, encoded).await? {
            return Err(SettingsError::Conflict);
        }
        let (_stamp, committed) = self.fetch(replica.context(), None).await?;
        committed.ok_or(SettingsError::Unavailable(Failure::OutcomeUnknown))
    }

    /// Unless `is_plan`, valid settings with a live key or without a gateway end the sandbox mode.
    #[compile_once]
    async fn validate(
        &self,
        replica: &Replica,
        values: &SharedSettings,
        is_plan: bool,
    ) -> Result<(), SettingsError> {
        let context = replica.context();
        values.check_replicable()?;
        let settings = self.resolve(context, values)?;
        let view = context.views.current();
        for node in view.members().filter(|node| node.id != self.node) {
            let group = if view.is_box_office(node.id) { FailoverMode::Solo } else { FailoverMode::Shared };
            values.check_node_as(group, &node.facts.region, &node.facts.http).map_err(|error| {
                let reason = format!("on {} ({}), {error}", node.id, node.facts.name);
                SettingsError::Invalid { key: error.key().to_owned(), reason }
            })?;
        }
        if settings.cluster.payments.is_off() {
            return admit_no_gateway(replica, is_plan).await;
        }
        let was_test_mode =
            !context.is_gateway_turned_off() && context.settings().cluster.payments.is_test_mode();
        match (was_test_mode, settings.cluster.payments.is_test_mode()) {
            (true, true) => Ok(()),
            (false, true) => admit_test_payments(replica).await,
            (_, false) => admit_live_key(replica, is_plan).await,
        }
    }

    fn resolve(&self, context: &NodeContext, values: &SharedSettings) -> Result<Settings, SettingsError> {
        let node = context.settings();
        let resolved = resolve_for_node(values, &node, &node.storage.data_dir)?;
        (self.check_providers)(&resolved)?;
        Ok(resolved)
    }

    /// Stores a revision, and puts it into effect if it is new.
    fn install(&self, context: &NodeContext, revision: Revision) -> Result<(), SettingsError> {
        let stamp = revision.stamp;
        let known = self.copy().map(|copy| copy.revision.stamp);
        let resolved = (known != Some(stamp)).then(|| self.resolve(context, &revision.values)).transpose()?;
        self.save(context, revision)?;
        self.is_file_pending.store(false, Ordering::Release);
        if let Some(settings) = resolved {
            context.replace_settings(settings);
            tracing::info!(version = stamp.version, "applied the cluster settings");
        }
        Ok(())
    }

    /// Updates the local copy and this node's report.
    fn save(&self, context: &NodeContext, revision: Revision) -> Result<(), SettingsError> {
        let previous = self.copy();
        let baseline = match &previous {
            Some(previous) => previous.baseline.clone(),
            // Adoption supersedes the whole file.
            None => self.file.as_ref().map(|file| file.digests.clone()),
        };
        let mut copy = LocalCopy { revision, baseline, accepts_edits: self.is_only_node(context) };
        let ignored = self.file.as_ref().map(|file| copy.advance_baseline(file)).unwrap_or_default();
        if previous.as_deref() != Some(&copy) {
            self.disk.write(&copy)?;
            *self.copy.lock() = Some(Arc::new(copy));
        }
        *self.report.lock() = Some(FileReport::Ignored(ignored));
        Ok(())
    }

    fn is_only_node(&self, context: &NodeContext) -> bool {
        let view = context.views.current();
        if view.nodes().is_empty() {
            return self.copy().is_some_and(|copy| copy.accepts_edits);
        }
        self.secret.is_some() && view.members().all(|node| node.id == self.node)
    }

    fn is_file_pending(&self) -> bool {
        self.is_file_pending.load(Ordering::Acquire)
    }

    fn copy(&self) -> Option<Arc<LocalCopy>> {
        self.copy.lock().clone()
    }
}

fn changed_keys(before: &SharedSettings, after: &SharedSettings) -> Vec<String> {
    let keys: BTreeSet<&str> = before.keys().chain(after.keys()).collect();
    let changed = keys.into_iter().filter(|key| before.canonical_value(key) != after.canonical_value(key));
    changed.map(str::to_owned).collect()
}

/// An archive with objects under two keys could not be restored.
fn check_archive_key(before: &SharedSettings, changed: &[String]) -> Result<(), InvalidSetting> {
    let [key, location, endpoint] =
        ["key_file", "location", "endpoint"].map(|name| format!("cluster.archive.{name}"));
    let keeps_location =
        !before.is_default(&location) && !changed.contains(&location) && !changed.contains(&endpoint);
    if keeps_location && changed.contains(&key) {
        return Err(InvalidSetting::new(&key, "can change only together with cluster.archive.location"));
    }
    Ok(())
}
