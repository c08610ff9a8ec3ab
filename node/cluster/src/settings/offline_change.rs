//! Changes the settings of a cluster's only node while it is stopped.
//!
//! The change goes into the local copy, with a stamp ahead of the directory's. At its next start, the node writes such
//! a copy to the directory, as it does after a rollback.

use marquee_config::{Settings, SettingsSource, SharedSettings};
use marquee_state::directory::NamedRecord;

use super::local_copy::{FileSettings, LocalCopy, resolve_for_node};
use super::record::Stamp;
use super::{SettingsError, SettingsFile};
use crate::membership::identity::MembershipFileError;

/// A validated change that is not stored yet.
pub struct OfflineChange {
    /// The settings with which the node will start.
    pub settings: Settings,
    file: SettingsFile,
    copy: LocalCopy,
}

impl SettingsFile {
    /// Applies the edits in the configuration file `source`, then removes `unset` and adds `set`. Writes nothing.
    ///
    /// # Errors
    /// If the settings are not replicated, the copy is unreadable, or the result is invalid.
    pub fn plan_change(
        self,
        node: &Settings,
        source: Option<&SettingsSource>,
        set: &SharedSettings,
        unset: &[String],
    ) -> Result<OfflineChange, SettingsError> {
        let mut copy = self.read()?.ok_or(SettingsError::Refused("the settings are not replicated"))?;
        if let Some(source) = source.filter(|_source| copy.accepts_edits) {
            let file = FileSettings::read(source.shared());
            copy.revision.values = copy.apply_edits(&file, &file.values.without_missing_files());
            // Otherwise the next start would apply these edits again, over the change.
            copy.advance_baseline(&file);
        }
        copy.revision.values = copy.revision.values.merged(set, unset);
        copy.revision.values.check_replicable()?;
        let settings = resolve_for_node(&copy.revision.values, node, &node.storage.data_dir)?;
        Ok(OfflineChange { settings, file: self, copy })
    }
}

impl OfflineChange {
    /// Stores the change as the successor of `record`, the directory's current record of the settings. The caller must
    /// have the node's store open, and have checked that the cluster has no other node.
    ///
    /// # Errors
    /// If the copy cannot be written.
    pub fn store(mut self, record: &NamedRecord) -> Result<(), MembershipFileError> {
        self.copy.revision.stamp = Stamp { version: record.version + 1, changed_ms: record.changed_ms + 1 };
        self.copy.accepts_edits = true;
        self.file.write(&self.copy)
    }
}
