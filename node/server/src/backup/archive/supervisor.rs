//! Starts, replaces and stops a node's archiver as `cluster.archive` changes.

use std::convert::Infallible;

use marquee_config::{ArchiveSettings, SecretSource};
use marquee_http::App;
use marquee_replication::Store;
use marquee_services::operations::ConditionKind;

use super::node_archiver::Archiver;
use super::{ArchiveError, ArchiveStore};
use crate::node::{SettingsWatcher, inline_secrets};

/// The owner of a node's archiver, if it has one.
pub(crate) struct ArchiveSupervisor {
    app: App,
    files: Store,
    watcher: SettingsWatcher,
    running: Option<(Destination, Archiver)>,
}

/// The values that an archiver cannot change while it runs.
#[derive(PartialEq)]
struct Destination {
    settings: ArchiveSettings,
    session_token: Option<SecretSource>,
    key_digest: [u8; 32],
}

impl ArchiveSupervisor {
    /// Starts archiving, if an archive is configured.
    pub(crate) async fn start(app: &App, files: &Store) -> Result<Self, ArchiveError> {
        let watcher = SettingsWatcher::new(app.replica.context(), ConditionKind::ArchiveSettingsUnusable);
        let mut supervisor = Self { app: app.clone(), files: files.clone(), watcher, running: None };
        supervisor.apply_settings().await?;
        Ok(supervisor)
    }

    /// Applies every change of the settings. Runs until dropped.
    pub(crate) async fn follow_settings(&mut self) -> Infallible {
        loop {
            self.watcher.wait().await;
            let failure = self.apply_settings().await.err().map(|error| ("cluster.archive", error));
            self.watcher.report(&self.app, failure.as_slice());
        }
    }

    /// Archives the last entries, unless the store is too slow, and stops.
    pub(crate) async fn stop(&mut self) {
        if let Some((_destination, archiver)) = self.running.take() {
            archiver.stop().await;
        }
    }

    async fn apply_settings(&mut self) -> Result<(), ArchiveError> {
        let ArchiveSettings { snapshot_interval, retention, log_entries, .. } = ArchiveSettings::default();
        let configured = self.app.settings().cluster.archive.clone();
        let mut settings = ArchiveSettings { snapshot_interval, retention, log_entries, ..configured };
        // A confined box office is not trusted with the archive's key.
        let is_confined = self.app.net.as_ref().is_some_and(|net| net.belonging.is_confined());
        if settings.location.is_none() || is_confined || self.app.replica.context().is_restore_unconfirmed() {
            self.stop().await;
            return Ok(());
        }
        let mut session_token = self.app.replica.context().settings().cluster.archive.session_token.clone();
        if settings.bucket().is_some() {
            inline_secrets(&mut settings.secret_access_key)?;
            inline_secrets(&mut session_token)?;
        }
        let store = ArchiveStore::open(&settings, session_token.as_ref())?;
        let destination = Destination { settings, session_token, key_digest: store.erasure_hash_key() };
        if self.running.as_ref().is_none_or(|(current, _archiver)| *current != destination) {
            self.stop().await;
            self.running = Some((destination, Archiver::start(&self.app, &self.files, store)?));
        }
        Ok(())
    }
}
