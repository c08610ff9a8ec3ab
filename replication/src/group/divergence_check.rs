//! Divergence detection: checks that this replica's state matches the other replicas.
//!
//! Soon after applying entries, a replica asks the other voters for their state digest at its own last
//! applied index. Comparisons run in the background, one at a time, at most about ten a second, and not at
//! all if nothing was applied since the last agreement. A newly elected leader compares immediately, because
//! it serves only once a majority of the voters has its state. See [`DivergenceStatus`] for what happens when states
//! differ.

use std::collections::BTreeMap;
use std::sync::Weak;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use marquee_retry::Backoff;
use openraft::async_runtime::watch::WatchReceiver;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until, timeout_at};

use super::digest_majority::{DigestReply, DigestVerdict, tally_digests};
use super::divergence::{DivergenceStatus, TrackerState};
use super::{GroupInner, RaftEngine, members};
use crate::identity::NodeId;
use crate::machine::Digest;

/// The interval between comparisons of the replicas' state digests.
const COMPARE_INTERVAL: Duration = Duration::from_millis(100);
/// The initial retry delay of a new leader whose peers have not responded. It doubles on each retry.
const RETRY_DELAY_MIN: Duration = Duration::from_millis(20);
/// The maximum retry delay while comparisons are inconclusive.
const RETRY_DELAY_MAX: Duration = Duration::from_secs(1);
/// The placeholder for a digest that cannot be read. No other replica reports this value.
const UNREADABLE_DIGEST: Digest = Digest([0; 32]);

/// The result of comparing this replica's state digest with the other voters' digests at one log index.
struct DigestComparison {
    index: u64,
    own: Digest,
    answers: BTreeMap<NodeId, DigestReply>,
    verdict: DigestVerdict,
}

/// The action to take after comparing this replica's state digest with the other voters' digests.
enum ComparisonOutcome {
    Right,
    /// This replica has diverged and needs the state of node `right`.
    Wrong {
        right: NodeId,
    },
    Open,
}

/// Periodically compares this replica's state with the other replicas, until the group is dropped.
pub(super) async fn run_comparisons(group: Weak<GroupInner>) {
    let watches = group.upgrade().map(|inner| {
        let marks = &inner.lasting.marks;
        (marks.applied.subscribe(), marks.accord.watch())
    });
    let Some((mut applied, mut found)) = watches else { return };
    let regular = Backoff::exponential(COMPARE_INTERVAL, RETRY_DELAY_MAX).delays();
    let mut pauses = regular;
    let mut next = Instant::now();
    // The Raft term in which this node was the leader at the last comparison, or 0 if it was not.
    let mut term = 0;
    // The error of the last failed state replacement.
    let mut trouble = String::new();
    while wait_until_due(&mut applied, &mut found).await.is_some() {
        tokio::select! {
            biased;
            found = found.wait_for(|found| found.is_unconfirmed_leader() && found.elected != term) => {
                if found.is_err() {
                    return;
                }
                pauses = Backoff::exponential(RETRY_DELAY_MIN, RETRY_DELAY_MAX).delays();
            }
            () = sleep_until(next) => {}
        }
        let Some(inner) = group.upgrade() else { return };
        next = Instant::now() + pauses.peek();
        let elected = found.borrow_and_update().elected;
        term = elected;
        let compared = tokio::select! {
            biased;
            // If this node was just elected, restart the comparison: the current one may be waiting for a
            // reply from the previous leader, which has failed.
            _ = found.wait_for(|found| found.is_unconfirmed_leader() && found.elected != elected) => continue,
            compared = inner.compare_digests() => compared,
        };
        let Some(compared) = compared else { continue };
        let is_better = match inner.apply_verdict(&compared, elected).await {
            ComparisonOutcome::Right => true,
            ComparisonOutcome::Open => false,
            ComparisonOutcome::Wrong { right } => match inner.replace_state(right, compared.index).await {
                Ok(()) => true,
                Err(error) => {
                    let error = error.to_string();
                    if trouble != error {
                        tracing::warn!(%right, error, "failed to fetch the majority's state for this diverged replica; will retry");
                        trouble = error;
                    }
                    false
                }
            },
        };
        if is_better {
            pauses = regular;
        } else {
            pauses.advance();
        }
        next = next.max(Instant::now() + pauses.peek());
    }
}

/// Waits until there are applied entries to compare, or this node needs a comparison before it can serve.
/// Returns `None` if the group was dropped.
async fn wait_until_due(
    applied: &mut watch::Receiver<u64>,
    found: &mut watch::Receiver<TrackerState>,
) -> Option<()> {
    loop {
        let index = *applied.borrow_and_update();
        let found_before = *found.borrow_and_update();
        let is_due = match found_before.standing {
            DivergenceStatus::Agrees { upto } => index > upto || found_before.is_unconfirmed_leader(),
            DivergenceStatus::Diverged { .. } | DivergenceStatus::NoMajority { .. } => true,
        };
        if is_due {
            return Some(());
        }
        tokio::select! {
            changed = applied.changed() => changed.ok()?,
            changed = found.changed() => changed.ok()?,
        }
    }
}

impl GroupInner {
    /// Requests state digests from the other voters until one digest has a majority or replies stop arriving.
    /// Returns `None` if the store is closed.
    async fn compare_digests(&self) -> Option<DigestComparison> {
        let options = self.engine.load().options.clone();
        let lasting = &self.lasting;
        let members = lasting.marks.members.lock().clone();
        let index = *lasting.marks.applied.borrow();
        let is_alone = !members.contains(options.node) || members.voters.iter().eq([&options.node]);
        if is_alone || lasting.store.injected_bugs().uncompared {
            let own = UNREADABLE_DIGEST;
            let answers = BTreeMap::new();
            return Some(DigestComparison { index, own, answers, verdict: DigestVerdict::Agrees });
        }
        let own = lasting.digests.digest_at(index).ok()?.unwrap_or(UNREADABLE_DIGEST);
        let patience = options.response_timeout();
        let peers = members.voters.iter().copied().filter(|peer| *peer != options.node);
        let mut asked: FuturesUnordered<_> = peers
            .map(async |peer| (peer, lasting.network.request_digest(peer, options.id, index, patience).await))
            .collect();
        let mut answers = BTreeMap::new();
        let mut end = Instant::now() + patience;
        loop {
            let verdict = tally_digests(options.node, own, &answers, &members.voters);
            match verdict {
                DigestVerdict::Agrees | DigestVerdict::Alone { .. } => {
                    return Some(DigestComparison { index, own, answers, verdict });
                }
                // Some replica has diverged. Wait only briefly for the remaining voters to break the tie.
                DigestVerdict::NoMajority { .. } => {
                    end = end.min(Instant::now() + options.timeouts.election_max)
                }
                DigestVerdict::Unknown => {}
            }
            match timeout_at(end, asked.next()).await {
                Ok(Some((peer, Some(reply)))) => _ = answers.insert(peer, reply),
                Ok(Some((_peer, None))) => {}
                Ok(None) | Err(_) => return Some(DigestComparison { index, own, answers, verdict }),
            }
        }
    }

    /// Acts on a digest comparison: lets this replica serve if it matches the majority, and stops it from
    /// serving if it has diverged.
    async fn apply_verdict(&self, compared: &DigestComparison, elected: u64) -> ComparisonOutcome {
        let DigestComparison { index, own, answers, verdict } = compared;
        let accord = &self.lasting.marks.accord;
        let chosen = accord.authoritative_node();
        let verdict = &verdict.with_operator_choice(chosen, *own, answers);
        let engine = self.engine.load_full();
        let group = engine.options.id;
        let index = *index;
        match verdict {
            DigestVerdict::Agrees if accord.is_frozen() => {
                // This replica stopped applying entries when it appeared to have diverged, but the majority
                // matches it now. Restart Raft so that it resumes from the last applied entry.
                accord.mark_replaced();
                if let Err(error) = self.resume_raft().await {
                    tracing::error!(%group, %error, "failed to restart Raft");
                }
                ComparisonOutcome::Open
            }
            DigestVerdict::Agrees => {
                accord.record_agreement(index, elected);
                let has_caught_up = engine
                    .deleted_log_end
                    .is_none_or(|end| self.lasting.receiver.running.lock().progress.applied >= Some(end));
                if has_caught_up {
                    engine.raft.runtime_config().elect(true);
                }
                ComparisonOutcome::Right
            }
            DigestVerdict::Alone { majority } => {
                engine.gate.freeze();
                engine.raft.runtime_config().elect(false);
                if accord.stop_serving(DivergenceStatus::Diverged { since: index }) {
                    tracing::error!(
                        %group, index, %own, %majority,
                        "this replica's state has diverged from the majority; it has stopped serving"
                    );
                }
                let right: Vec<_> = answers
                    .iter()
                    .filter(|(_, reply)| **reply == DigestReply::Digest(*majority))
                    .map(|(peer, _)| *peer)
                    .collect();
                engine.step_down(&right).await;
                // Prefer the operator's choice, then the leader, which has the most recent state.
                let wanted =
                    chosen.or(self.lasting.elsewhere.leader_id()).filter(|wanted| right.contains(wanted));
                match wanted.or(right.first().copied()) {
                    Some(right) => ComparisonOutcome::Wrong { right },
                    None => ComparisonOutcome::Open,
                }
            }
            DigestVerdict::NoMajority { other } => {
                if accord.stop_serving(DivergenceStatus::NoMajority { since: index }) {
                    tracing::error!(
                        %group, index, %own, %other,
                        "replica states have diverged and none has a majority; no replica serves until \
                         the correct state is determined"
                    );
                }
                ComparisonOutcome::Open
            }
            DigestVerdict::Unknown => ComparisonOutcome::Open,
        }
    }
}

impl RaftEngine {
    /// If this node is the leader, transfers leadership to the most up-to-date of `heirs`. If the transfer
    /// fails, an election follows soon, because this node stops sending messages.
    async fn step_down(&self, heirs: &[NodeId]) {
        let lags = members::replica_lags(&self.raft.metrics().borrow_watched());
        let Some(lags) = lags else { return };
        let heir = heirs.iter().min_by_key(|heir| lags.get(heir).copied().unwrap_or(u64::MAX));
        if let Some(heir) = heir {
            // An error means that Raft has stopped, so this node is no longer the leader.
            let _ = self.raft.trigger().transfer_leader(*heir).await;
        }
    }
}
