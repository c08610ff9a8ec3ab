//! Changes of settings, and their audit.
//!
//! Two operators each raise one setting by 1 per round, at the same time. A value that decreases on any node is
//! therefore a lost update, or an outdated copy.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use futures_util::future::join;
use marquee_cluster::membership::net::PeerLiveness as _;
use marquee_cluster::settings::{SettingsError, SettingsFile, SettingsStore};
use marquee_config::{Settings, SettingsSource, SharedSettings};
use marquee_replication::NodeId;
use marquee_state::keys::SecretKey;
use tempfile::TempDir;

use super::Scenario;
use super::node::NodeServices;
use crate::cluster::sim_node::{GroupManager, node_name};
use crate::cluster::trace::note;

const FILE_NAME: &str = "node.toml";
const CONFIGURATION: &str =
    "[cluster.repair]\nenabled = true\ndead_after = '1s'\n[cluster.selling]\nticket_limit = 1000\n";
/// The ticket limit, and the grace period in milliseconds, in [`CONFIGURATION`].
pub(super) const INITIAL_VALUE: u64 = 1_000;
/// A valid ticket limit that is only ever sent together with an invalid setting.
pub(super) const REFUSED_LIMIT: u64 = 9_999;
const DEAD_AFTER: &str = "cluster.repair.dead_after";
const INVALID_SETTINGS: [(&str, &str); 5] = [
    (DEAD_AFTER, "0s"),
    ("cluster.repair.enabled", "perhaps"),
    ("cluster.replication.replicas", "0"),
    ("cluster.selling.no_such_key", "1"),
    ("node.name", "other"),
];
/// Interval at which a node publishes its version. Same as in production.
const GOSSIP_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Default)]
pub(super) struct SettingsAudit {
    /// The number of rounds that have started.
    rounds: u64,
    /// The latest values of each node, also from before a restart.
    observed: BTreeMap<NodeId, [u64; 2]>,
}

/// Creates the directory with the configuration file of all nodes.
pub(super) fn create_directory() -> std::io::Result<TempDir> {
    // Random names repeat between processes, because clocks and random numbers are simulated.
    let directory = TempDir::with_prefix(format!("marquee-simulation-{}-", std::process::id()))?;
    std::fs::write(directory.path().join(FILE_NAME), CONFIGURATION)?;
    Ok(directory)
}

/// Returns the ticket limit, and the grace period in milliseconds.
pub(super) fn values_in_effect(node: &NodeServices) -> [u64; 2] {
    let settings = node.context().settings();
    [settings.cluster.selling.ticket_limit.into(), settings.cluster.repair.dead_after.as_millis() as u64]
}

pub(super) fn ticket_limit(limit: u64) -> SharedSettings {
    assignment("cluster.selling.ticket_limit", &limit.to_string())
}

fn assignment(key: &str, value: &str) -> SharedSettings {
    let mut values = SharedSettings::default();
    values.assign(key, value).expect("only tables and arrays can be malformed");
    values
}

impl Scenario {
    /// Puts the configuration file and the local copy into effect, before a node opens its groups.
    pub(in crate::cluster) fn load_settings(&self, groups: &GroupManager) -> anyhow::Result<()> {
        let node = groups.own();
        let context = &groups.context;
        let source = self.read_configuration()?;
        let mut settings = Settings::parse(CONFIGURATION, FILE_NAME)?;
        settings.storage.data_dir = self.directory.path().join(node_name(node));
        std::fs::create_dir_all(&settings.storage.data_dir)?;
        let copy = SettingsFile::new(&settings.storage.data_dir, &context.secret_files());
        let settings = copy.apply_to(settings, Some(&source))?;
        context.replace_settings(settings);
        // The simulated gateway does not depend on the settings, so there are no providers to check.
        let store =
            SettingsStore::for_node(context, node, Some(SecretKey::default()), Some(&source), |_settings| {
                Ok(())
            });
        context.set_settings_store(Arc::new(store));
        Ok(())
    }

    /// Runs a node's settings worker.
    pub(super) async fn follow_settings(self: Arc<Self>, node: Arc<NodeServices>) {
        let publisher = Arc::clone(&node);
        tokio::spawn(async move {
            loop {
                publisher.settings.gossip(&publisher.groups.gossip);
                tokio::time::sleep(GOSSIP_INTERVAL).await;
            }
        });
        let report = |has_failed: bool| {
            if has_failed {
                self.fail(format!("{} cannot apply the settings; `--log error` shows the reason", node.id));
            }
        };
        node.settings.follow_directory(&node.replica, &node.groups.gossip, &report).await;
    }

    pub(super) async fn adopt_settings(self: Arc<Self>) {
        let source = match self.read_configuration() {
            Ok(source) => Arc::new(source),
            Err(error) => return self.fail(error.to_string()),
        };
        let adoption = self.request(move |node| {
            let source = Arc::clone(&source);
            async move {
                match node.settings.adopt(&node.replica, &source, false).await {
                    // An earlier attempt may have succeeded without a response.
                    Ok(_) | Err(SettingsError::Refused(_)) => Ok(None),
                    Err(error @ (SettingsError::Unavailable(_) | SettingsError::Conflict)) => Err(error),
                    Err(error) => Ok(Some(error)),
                }
            }
        });
        if let Some(error) = adoption.await {
            self.fail(format!("failed to adopt the settings: {error}"));
        }
    }

    /// Makes two valid changes and an invalid one concurrently. Rounds must not overlap.
    pub(super) async fn run_settings_round(self: Arc<Self>) {
        self.settings.lock().rounds += 1;
        let value = self.latest_value();
        let (key, text) = INVALID_SETTINGS[self.random(INVALID_SETTINGS.len() as u64) as usize];
        let invalid = ticket_limit(REFUSED_LIMIT).merged(&assignment(key, text), &[]);
        let grace_period = assignment(DEAD_AFTER, &format!("{value}ms"));
        let valid = join(self.change_settings(ticket_limit(value)), self.change_settings(grace_period));
        match join(valid, self.change_settings(invalid)).await {
            ((Ok(()), Ok(())), Err(SettingsError::Invalid { reason, .. })) => {
                note!(self.clients.trace, "operator: the settings are {value}; refused {reason}");
                self.reach("settings-changed");
            }
            (valid, invalid) => self.fail(format!(
                "changing the settings to {value} returned {valid:?}, and the invalid {key} = {text} returned {invalid:?}"
            )),
        }
    }

    /// Repeats a change until it is accepted or rejected.
    pub(super) async fn change_settings(&self, values: SharedSettings) -> Result<(), SettingsError> {
        let change = self.request(move |node| {
            let values = values.clone();
            async move {
                match node.settings.change(&node.replica, &values, &[], false).await {
                    Err(error @ (SettingsError::Unavailable(_) | SettingsError::Conflict)) => Err(error),
                    result => Ok(result.map(drop)),
                }
            }
        });
        change.await
    }

    pub(super) fn audit_settings(&self) {
        let latest = self.latest_value();
        for node in self.running_nodes() {
            let id = node.id;
            let values = values_in_effect(&node);
            let before = self.settings.lock().observed.insert(id, values).unwrap_or([INITIAL_VALUE; 2]);
            if values.iter().any(|value| *value > latest) {
                self.fail(format!(
                    "{id} has the settings {values:?}, but no valid change has set more than {latest}"
                ));
            } else if values.iter().zip(&before).any(|(value, before)| value < before) {
                self.fail(format!("the settings of {id} went back from {before:?} to {values:?}"));
            }
        }
    }

    pub(super) fn has_latest_settings(&self, node: &NodeServices) -> bool {
        node.settings.version() > 0 && values_in_effect(node) == [self.latest_value(); 2]
    }

    fn latest_value(&self) -> u64 {
        INITIAL_VALUE + self.settings.lock().rounds
    }

    fn read_configuration(&self) -> anyhow::Result<SettingsSource> {
        SettingsSource::load(&self.directory.path().join(FILE_NAME))
            .context("failed to read the configuration file")
    }
}
