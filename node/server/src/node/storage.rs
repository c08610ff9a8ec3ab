//! The storage options, and the checks that a data directory passes before a node starts on it.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::sync::Arc;

use marquee_cluster::membership::identity::ClusterMembership;
use marquee_cluster::settings::{SettingsError, SettingsFile};
use marquee_config::{Encryption, FailoverMode, Settings, SettingsSource};
use marquee_replication::{StorageKey, Store, StoreOptions};
use marquee_state::secret_files::SecretFiles;

use super::OpenError;

/// Builds the store options from the configuration.
///
/// # Errors
/// If the storage key is unusable.
pub fn store_options(settings: &Settings) -> Result<StoreOptions, OpenError> {
    let storage = &settings.storage;
    if let Encryption::KeyFile(file) = &storage.encryption
        && fs::metadata(file).is_ok_and(|known| known.permissions().mode() & 0o077 != 0)
    {
        tracing::warn!(
            file = %file.display(),
            "the storage key file is accessible to other users; set its mode to 600"
        );
    }
    let key = storage.encryption.read_key()?.map(|key| StorageKey::new(*key.bytes())).transpose()?;
    Ok(StoreOptions {
        // redb counts a page as 4 KiB. With its reference counts, it falls into the allocator's size class of 5 KiB.
        cache_bytes: storage.cache.as_usize() / 5 * 4,
        key,
        sync_interval: storage.sync_interval,
        ..StoreOptions::new(&storage.data_dir)
    })
}

/// Returns the settings to start with; see [`SettingsFile::apply_to`].
pub fn with_replicated_settings(
    configured: Settings,
    source: Option<&SettingsSource>,
    options: &StoreOptions,
) -> Result<Settings, OpenError> {
    marquee_replication::check_storage_key(options)?;
    let file = SettingsFile::new(&options.data_dir, &SecretFiles::new(options.key.as_ref()));
    file.apply_to(configured, source).map_err(|error| {
        if let SettingsError::File(unreadable) = error {
            return OpenError::from(unreadable);
        }
        file.error(&format!("these replicated settings conflict with the configuration file: {error}")).into()
    })
}

/// Loads the cluster membership from the data directory, and checks that it matches the configuration.
pub fn load_membership(
    settings: &Settings,
    files: &SecretFiles,
) -> Result<Option<Arc<ClusterMembership>>, OpenError> {
    let folder = settings.storage.data_dir.clone();
    match (ClusterMembership::read_with(&folder, files)?, &settings.network) {
        (None, None) => Ok(None),
        (Some(belonging), Some(_network)) => {
            belonging.check_not_banned()?;
            Ok(Some(Arc::new(belonging)))
        }
        (None, Some(_network)) => Err(OpenError::NotJoined { folder }),
        (Some(_belonging), None) => Err(OpenError::NoNetwork { folder }),
    }
}

/// Returns whether other nodes have all of this node's state and can restore it after corruption.
pub fn is_replicated_elsewhere(settings: &Settings, belonging: Option<&ClusterMembership>) -> bool {
    settings.node.group != FailoverMode::Solo
        && settings.cluster.replication.replicas >= 2
        && belonging.is_some_and(|belonging| !belonging.is_confined() && !belonging.peers().is_empty())
}

/// Checks that a cluster member's database files are the ones that it created at its first start, and were
/// not deleted or replaced.
pub(super) fn check_storage_files(belonging: &ClusterMembership, store: &Store) -> Result<(), OpenError> {
    let files = store.files_id(u64::from_be_bytes(marquee_state::keys::random_bytes()))?;
    Ok(belonging.check_storage_id(files)?)
}
