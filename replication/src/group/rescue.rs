//! Rescue: a replica that lost its state, and not its log, takes the state of its home.
//!
//! `state.redb` may rot, or an older copy of it may have been put back, so that the log begins after its end. What the replica
//! promised to the others is in its log, which it keeps: it goes on [voting](super::stateless) as before, since the others may
//! need it to have a home. Until it has a state it serves nobody. The home speaks to its members, and so is known.
//! While there is none, a candidate is asked: this replica may have the longest log, so that nobody else can be elected.

use std::sync::Arc;
use std::time::Duration;

use openraft::{Config, Raft};
use tokio::sync::watch;
use tokio::time::Instant;

use super::consensus::Consensus;
use super::log::GroupLog;
use super::network::{GroupNetwork, Peers, WaitingReplica};
use super::renewal::{RenewalError, take_from};
use super::snapshot::{Arrived, Place, Receiver};
use super::state::Marks;
use super::stateless::Stateless;
use super::{GroupError, GroupOptions};
use crate::machine::Machine;
use crate::store::log::LogFound;
use crate::store::progress::Progress;

/// How long to wait for a home that speaks, and gives its state. It may have to be elected first.
const HOME_PATIENCE: Duration = Duration::from_secs(20);
/// How long to wait before a home that gave nothing is asked again.
const PAUSE: Duration = Duration::from_millis(200);

/// Whether entries are missing between a state and the log.
pub(super) fn is_needed(progress: &Progress, found: &LogFound) -> bool {
    found.purged.is_some_and(|purged| Some(purged) > progress.applied)
}

/// Takes a state that ends where the log has begun, or later. Tells whether one came.
pub(super) async fn take_state<M: Machine>(
    receiver: &Arc<Receiver<M>>,
    network: &Arc<GroupNetwork>,
    marks: &Arc<Marks>,
    options: &GroupOptions,
    found: &LogFound,
) -> Result<bool, GroupError> {
    let group = options.id;
    let stopped = |reason: String| GroupError::Stopped { group, reason };
    let store = &receiver.store;
    let log = GroupLog::new(store.clone(), group, found).map_err(|damage| stopped(damage.to_string()))?;
    let raft = vote(network, marks, options, &log, found).await?;
    let (sender, home) = watch::channel(None);
    let waiting = WaitingReplica { raft: raft.clone(), receiver: Arc::clone(receiver), home: sender };
    tracing::warn!(%group, "the state of this group is older than its log, or gone; it is taken from the group's home");
    network.enter(group, Arc::new(waiting), options.timeouts.heartbeat);
    let arrived = from_home(receiver, network, options, found, home).await;
    network.leave(group);
    // Another consensus begins over the same log: this one has to be through with it.
    raft.shutdown().await.map_err(|error| stopped(error.to_string()))?;
    log.flushed_upto(log.last_index()).await.map_err(|source| GroupError::Store { group, source })?;
    let Some(Arrived { progress, .. }) = &arrived else { return Ok(false) };
    let Receiver { running, tables, .. } = receiver.as_ref();
    let place = Place { store, group, node: options.node, running, tables, marks };
    let installed = place.install(progress.clone(), None).await;
    installed.map_err(|error| stopped(error.to_string()))?;
    Ok(true)
}

/// Lets the replica take part as far as it can without a state. It never stands for election.
async fn vote(
    network: &Arc<GroupNetwork>,
    marks: &Arc<Marks>,
    options: &GroupOptions,
    log: &GroupLog,
    found: &LogFound,
) -> Result<Raft<Consensus, Stateless>, GroupError> {
    let config = Config { enable_elect: false, ..options.consensus()? };
    let peers = Peers::new(network, marks, options);
    let state = Stateless::new(log.clone(), found.purged);
    let raft = Raft::new(options.node, Arc::new(config), peers, log.clone(), state).await;
    raft.map_err(|error| GroupError::Stopped { group: options.id, reason: error.to_string() })
}

async fn from_home<M: Machine>(
    receiver: &Receiver<M>,
    network: &GroupNetwork,
    options: &GroupOptions,
    found: &LogFound,
    mut home: watch::Receiver<Option<crate::identity::NodeId>>,
) -> Option<Arrived> {
    let least = found.purged.map_or(0, |purged| purged.index);
    let deadline = Instant::now() + HOME_PATIENCE;
    loop {
        let speaks = tokio::time::timeout_at(deadline, home.wait_for(Option::is_some)).await;
        let from = (*speaks.ok()?.ok()?)?;
        let error: RenewalError = match take_from(receiver, network, from, least, options.patience()).await {
            Ok(arrived) => return Some(arrived),
            Err(error) => error,
        };
        tracing::debug!(group = %options.id, %error, "a home gave no state");
        if Instant::now() >= deadline {
            return None;
        }
        tokio::time::sleep(PAUSE).await;
    }
}
