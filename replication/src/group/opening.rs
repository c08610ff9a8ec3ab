//! Opening and restarting a group.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use openraft::errors::{ClientWriteError, RaftError};
use openraft::{BasicNode, Raft};
use parking_lot::Mutex;
use tokio::sync::{Notify, Semaphore, mpsc, oneshot, watch};

use super::consensus::{Consensus, decode_membership};
use super::digests::Digests;
use super::home::HomeView;
use super::log::GroupLog;
use super::members::Members;
use super::network::{GroupNetwork, OpenReplica, Peers};
use super::proposer::{Answerer, Proposer};
use super::snapshot::{Place, Receiver};
use super::state::{Gate, GroupState, Marks, open_machine};
use super::{
    Engine, Group, GroupError, GroupOptions, Inner, Lasting, Timeouts, barrier, comparing, home, rescue,
};
use crate::identity::{GroupId, NodeId};
use crate::machine::Machine;
use crate::store::Store;
use crate::store::log::{LogChange, LogFound, LogJob};
use crate::store::progress::Progress;

/// The delay between attempts to write the first entry while a group opens.
const OPENING_PAUSE: Duration = Duration::from_millis(1);

/// The action to take if the group has no members yet.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum When {
    /// Wait for a leader to add this node.
    Empty,
    /// Make this node the only voter.
    Found,
}

/// See [`Group::open`] and [`Group::found`].
pub(super) async fn open<M: Machine>(
    store: &Store,
    network: &Arc<GroupNetwork>,
    options: GroupOptions,
    machine: M,
    when: When,
) -> Result<Group<M>, GroupError> {
    let group = options.id;
    let store_error = |source| GroupError::Store { group, source };
    options.consensus()?;
    let (running, mut progress, tables) = open_machine(store, group, machine).await.map_err(store_error)?;
    let mut found = find_log(store, &options, &progress).await?;
    let marks = Arc::new(Marks::default());
    let receiver = Arc::new(Receiver {
        store: store.clone(),
        group,
        tables,
        running,
        busy: Arc::default(),
        expected: Mutex::default(),
    });
    if rescue::is_needed(&progress, &found)
        && network.has_peers()
        && rescue::take_state(&receiver, network, &marks, &options, &found).await?
    {
        progress = receiver.running.lock().progress.clone();
        found = find_log(store, &options, &progress).await?;
    }
    check_files(&options, &progress, &found, when)?;

    marks.note(&progress);
    marks.applied.send_replace(progress.applied.map_or(0, |at| at.index));
    let members = decode_membership(&progress);
    let members = members.map_err(|damage| stopped(group, format!("its membership is damaged: {damage}")))?;
    marks.note_members(Members::new(&members), options.node);
    let durable = store.watch_durable(group.0, progress);
    let digests = Digests { store: store.clone(), group, at: receiver.running.lock().machine.digests() };
    let (home_sender, home) = watch::channel(HomeView::default());
    let lasting = Lasting {
        store: store.clone(),
        network: Arc::clone(network),
        receiver,
        digests,
        marks,
        counts: Arc::default(),
        durable,
        home,
        home_sender: Mutex::new(Some(home_sender)),
        elsewhere: Arc::default(),
    };
    match start(&lasting, options, &found, Some(when)).await {
        Ok(engine) => {
            let inner = Arc::new(Inner {
                lasting,
                engine: ArcSwap::from_pointee(engine),
                changing: tokio::sync::Mutex::default(),
                comparing: Mutex::default(),
            });
            *inner.comparing.lock() = Some(tokio::spawn(comparing::run(Arc::downgrade(&inner))));
            Ok(Group { inner })
        }
        Err(error) => {
            store.forget_durable(group.0);
            Err(error)
        }
    }
}

/// Starts Raft and its supporting tasks over the group's long-lived parts.
async fn start<M: Machine>(
    lasting: &Lasting<M>,
    options: GroupOptions,
    found: &LogFound,
    when: Option<When>,
) -> Result<Engine<M>, GroupError> {
    let group = options.id;
    let Lasting { store, network, receiver, marks, .. } = lasting;
    let config = options.consensus()?;
    let log =
        GroupLog::new(store.clone(), group, found).map_err(|damage| stopped(group, damage.to_string()))?;
    let gate = Arc::<Gate>::default();
    if marks.accord.is_frozen() {
        gate.freeze();
    }
    let state = GroupState {
        store: store.clone(),
        group,
        node: options.node,
        log: log.clone(),
        running: Arc::clone(&receiver.running),
        tables: Arc::clone(&receiver.tables),
        durable: lasting.durable.clone(),
        marks: Arc::clone(marks),
        gate: Arc::clone(&gate),
    };
    let peers = Peers::new(network, marks, &options);
    let raft = Raft::new(options.node, Arc::new(config), peers, log.clone(), state)
        .await
        .map_err(|error| stopped(group, error.to_string()))?;
    raft.runtime_config().elect(!marks.accord.is_parted());
    if let Some(when) = when
        && let Err(reason) = come_home(&raft, options.node, when).await
    {
        // Ignore shutdown errors and report the original failure.
        let _ = raft.shutdown().await;
        return Err(store.failure().map_or_else(
            || stopped(group, reason),
            |source| GroupError::Store { group, source: source.into() },
        ));
    }
    let replica = OpenReplica {
        raft: raft.clone(),
        receiver: Arc::clone(receiver),
        marks: Arc::clone(marks),
        digests: lasting.digests.clone(),
        node: options.node,
        renewing: Arc::new(Semaphore::new(1)),
        lease: options.timeouts.election_max,
        sabotage: store.sabotage(),
    };
    network.enter(group, Arc::new(replica), options.timeouts.heartbeat);
    Ok(surround(lasting, options, raft, log, gate))
}

/// Starts the tasks that support Raft.
fn surround<M: Machine>(
    lasting: &Lasting<M>,
    options: GroupOptions,
    raft: Raft<Consensus, GroupState<M>>,
    log: GroupLog,
    gate: Arc<Gate>,
) -> Engine<M> {
    let Lasting { network, marks, counts, durable, elsewhere, .. } = lasting;
    let (queue, waiting) = mpsc::channel(options.commands_waiting_max.max(1));
    let (in_flight, answering) = mpsc::unbounded_channel();
    let (readers, reading) = mpsc::channel(barrier::READERS_MAX);
    let (finished_sender, finished) = watch::channel(false);
    let closing = Arc::new(Notify::new());
    let readers_closing = Arc::new(Notify::new());
    let proposer = Proposer {
        raft: raft.clone(),
        options: options.clone(),
        marks: Arc::clone(marks),
        counts: Arc::clone(counts),
        queue: waiting,
        closing: Arc::clone(&closing),
        in_flight,
    };
    let answerer = Answerer {
        raft: raft.clone(),
        gate: Arc::clone(&gate),
        marks: Arc::clone(marks),
        counts: Arc::clone(counts),
        network: Arc::clone(network),
        options: options.clone(),
        in_flight: answering,
        readers_closing: Arc::clone(&readers_closing),
        finished: finished_sender,
    };
    tokio::spawn(proposer.run());
    tokio::spawn(answerer.run());
    tokio::spawn(barrier::run(raft.clone(), options.node, reading, readers_closing));
    // A group that is closing no longer publishes leadership changes.
    let home_sender = lasting.home_sender.lock().clone();
    if let Some(sender) = home_sender {
        let (elsewhere, marks) = (Arc::clone(elsewhere), Arc::clone(marks));
        tokio::spawn(home::follow(raft.clone(), options.node, sender, elsewhere, marks));
    }
    tokio::spawn(purge_behind(raft.clone(), durable.clone()));
    Engine { options, raft, queue, readers, closing, finished, log, gate }
}

/// A replacement state that has been received and staged next to the current one.
pub(super) struct Renewed {
    pub(super) progress: Progress,
    /// The first index at which the two states differ.
    pub(super) since: u64,
    /// The last index applied to the current state.
    pub(super) own: u64,
}

/// Restarts Raft with the given timeouts over the same state machine, installing the `renewed` state first if
/// there is one.
pub(super) async fn restart<M: Machine>(
    inner: &Inner<M>,
    timeouts: Timeouts,
    renewed: Option<Renewed>,
) -> Result<(), GroupError> {
    let engine = inner.engine.load_full();
    let options = GroupOptions { timeouts, ..engine.options.clone() };
    let group = options.id;
    options.consensus()?;
    engine.close().await;
    let lasting = &inner.lasting;
    let store_error = |source| GroupError::Store { group, source };
    // Wait for pending appends to be flushed, because Raft treats whatever it finds in the log as durable.
    let last = engine.log.last_index();
    if last > 0 {
        engine.log.flushed_upto(last).await.map_err(store_error)?;
    }
    if let Some(Renewed { progress, since, own }) = renewed {
        let Lasting { store, marks, receiver, .. } = lasting;
        // Install the replacement only if the applied index is unchanged. If it changed, Raft has already
        // installed the leader's snapshot and archived the diverged state.
        if *marks.applied.borrow() == own {
            let (running, tables) = (&receiver.running, &receiver.tables);
            let place = Place { store, group, node: options.node, running, tables, marks };
            let installed = place.install(progress, Some(since)).await;
            installed.map_err(|error| stopped(group, error.to_string()))?;
        }
        marks.accord.note_renewed();
    }
    let progress = lasting.receiver.running.lock().progress.clone();
    let found = find_log(&lasting.store, &options, &progress).await?;
    let engine = start(lasting, options, &found, None).await?;
    inner.engine.store(Arc::new(engine));
    Ok(())
}

fn stopped(group: GroupId, reason: String) -> GroupError {
    GroupError::Stopped { group, reason }
}

/// Makes this node the leader if it is the sole voter or is creating the group. Then waits until an entry of
/// the new term has been applied, and with it all earlier entries. Does nothing if there are other voters.
async fn come_home<M: Machine>(
    raft: &Raft<Consensus, GroupState<M>>,
    node: NodeId,
    when: When,
) -> Result<(), String> {
    let is_founded = raft.is_initialized().await.map_err(|error| error.to_string())?;
    if is_founded {
        let members = raft.with_raft_state(|state| Members::new(state.membership_state.effective()));
        let members = members.await.map_err(|error| error.to_string())?;
        if !members.voters.iter().eq([&node]) {
            return Ok(());
        }
        // No other node can be the leader, so skip the election timeout.
        raft.trigger().elect(false).await.map_err(|error| error.to_string())?;
    } else if when == When::Found {
        let founder = BTreeMap::from([(node, BasicNode::new(""))]);
        raft.initialize(founder).await.map_err(|error| error.to_string())?;
    } else {
        return Ok(());
    }
    loop {
        match raft.write_blank().await {
            Ok(_) => return Ok(()),
            Err(RaftError::APIError(ClientWriteError::ForwardToLeader(_))) => {
                tokio::time::sleep(OPENING_PAUSE).await;
            }
            Err(error) => return Err(error.to_string()),
        }
    }
}

/// Notifies Raft whenever more of the state is durable, so that it purges the log up to there.
async fn purge_behind<M: Machine>(
    raft: Raft<Consensus, GroupState<M>>,
    mut durable: watch::Receiver<Progress>,
) {
    while durable.changed().await.is_ok() {
        if raft.trigger().snapshot().await.is_err() {
            return;
        }
    }
}

/// Reads the stored vote and the first and last positions of the log. If a crash occurred between installing
/// a snapshot and purging the log, completes the purge first: the old entries are obsolete, and there may be
/// a gap after them.
async fn find_log(
    store: &Store,
    options: &GroupOptions,
    progress: &Progress,
) -> Result<LogFound, GroupError> {
    let group = options.id;
    let store_error = |source| GroupError::Store { group, source };
    let found = store.find_log(group.0).map_err(store_error)?;
    let Some(upto) = progress.arrived.filter(|arrived| found.purged < Some(*arrived)) else {
        return Ok(found);
    };
    // A different entry at the snapshot's index was never committed, and neither were the entries after it.
    let index = upto.index;
    let there = store.read_log(group.0, index, index + 1, usize::MAX);
    if there.is_ok_and(|there| there.iter().any(|record| record.at != upto)) {
        change_log(store, group, LogChange::Truncate { from: index }).await?;
    }
    change_log(store, group, LogChange::Purge { upto }).await?;
    store.find_log(group.0).map_err(store_error)
}

async fn change_log(store: &Store, group: GroupId, change: LogChange) -> Result<(), GroupError> {
    let store_error = |source| GroupError::Store { group, source };
    let (done, changed) = oneshot::channel();
    let done = Box::new(move |result| {
        // The caller may have stopped waiting.
        let _ = done.send(result);
    });
    store.send_log(LogJob { group: group.0, change, done }).map_err(store_error)?;
    let changed = changed.await.map_err(|_dropped| store_error(store.stopped()))?;
    changed.map_err(|error| GroupError::Stopped { group, reason: error.to_string() })
}

/// Checks that the log and the state are from the same point in time. With [`When::Found`], also checks that
/// an existing group includes this node. With [`When::Empty`] that check is skipped, because the node may
/// have been removed and may be added again.
fn check_files(
    options: &GroupOptions,
    progress: &Progress,
    found: &LogFound,
    when: When,
) -> Result<(), GroupError> {
    let group = options.id;
    let applied = progress.applied.map_or(0, |at| at.index);
    let disagree = |log: String| Err(GroupError::FilesDisagree { group, applied, log });
    if progress.applied > found.last {
        return disagree(
            found.last.map_or("is empty".to_owned(), |last| format!("ends at entry {}", last.index)),
        );
    }
    if let Some(purged) = found.purged.filter(|purged| Some(*purged) > progress.applied) {
        return disagree(format!("begins after entry {}", purged.index));
    }
    if when == When::Empty {
        return Ok(());
    }
    let membership = decode_membership(progress).map_err(|damage| GroupError::Stopped {
        group,
        reason: format!("its membership is damaged: {damage}"),
    })?;
    let members: Vec<_> = membership.nodes().map(|(id, _)| *id).collect();
    if !members.is_empty() && !members.contains(&options.node) {
        let members = members.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
        return Err(GroupError::NotMember { group, node: options.node, members });
    }
    Ok(())
}
