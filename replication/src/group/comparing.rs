//! Comparing: is this replica's state that of the others?
//!
//! Soon after something was applied, a replica asks the other voters for the digest of their state at its own last entry.
//! It does so beside everything else, one comparison at a time, some ten a second at most, and none when nothing was applied
//! since the last agreement. A replica that was just elected does not wait for its turn: it serves only when more than half
//! of the voters have its state. See [`Standing`] for what follows when they differ.

use std::collections::BTreeMap;
use std::sync::Weak;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use marquee_retry::Backoff;
use openraft::async_runtime::watch::WatchReceiver;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until, timeout_at};

use super::standing::{Found, Standing};
use super::verdict::{Reply, Verdict, verdict};
use super::{Engine, Inner, members};
use crate::identity::NodeId;
use crate::machine::{Digest, Machine};

/// The time from one comparison to the next.
const PAUSE: Duration = Duration::from_millis(100);
/// The first pause of a home that waits for others which have not answered. It doubles each time.
const PAUSE_MIN: Duration = Duration::from_millis(20);
/// The longest pause while nobody can say who is right.
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// What a state is compared by whose digest cannot be read: no other replica says this.
const UNREADABLE: Digest = Digest([0; 32]);

/// What came of a comparison.
struct Compared {
    index: u64,
    own: Digest,
    answers: BTreeMap<NodeId, Reply>,
    verdict: Verdict,
}

/// What follows from a comparison.
enum Judgement {
    Right,
    /// This replica needs the state of this one.
    Wrong {
        right: NodeId,
    },
    Open,
}

/// Compares until the group is gone.
pub(super) async fn run<M: Machine>(group: Weak<Inner<M>>) {
    let watches = group.upgrade().map(|inner| {
        let marks = &inner.lasting.marks;
        (marks.applied.subscribe(), marks.accord.watch())
    });
    let Some((mut applied, mut found)) = watches else { return };
    let regular = Backoff::exponential(PAUSE, PAUSE_MAX).delays();
    let mut pauses = regular;
    let mut next = Instant::now();
    // The last term of this node's in which it compared.
    let mut term = 0;
    // Why the last renewal failed.
    let mut trouble = String::new();
    while wait_for_reason(&mut applied, &mut found).await.is_some() {
        tokio::select! {
            biased;
            found = found.wait_for(|found| found.is_unconfirmed() && found.elected != term) => {
                if found.is_err() {
                    return;
                }
                pauses = Backoff::exponential(PAUSE_MIN, PAUSE_MAX).delays();
            }
            () = sleep_until(next) => {}
        }
        let Some(inner) = group.upgrade() else { return };
        next = Instant::now() + pauses.peek();
        let elected = found.borrow_and_update().elected;
        term = elected;
        let compared = tokio::select! {
            biased;
            // What is awaited may be the answer of a home that is gone.
            _ = found.wait_for(|found| found.is_unconfirmed() && found.elected != elected) => continue,
            compared = inner.compare() => compared,
        };
        let Some(compared) = compared else { continue };
        let is_better = match inner.judge(&compared, elected).await {
            Judgement::Right => true,
            Judgement::Open => false,
            Judgement::Wrong { right } => match inner.renew(right, compared.index).await {
                Ok(()) => true,
                Err(error) => {
                    let error = error.to_string();
                    if trouble != error {
                        tracing::warn!(%right, error, "this replica did not get the state of the majority; it asks again");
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

/// Waits until something was applied that was not compared, or this node waits for a comparison; none when the group is gone.
async fn wait_for_reason(
    applied: &mut watch::Receiver<u64>,
    found: &mut watch::Receiver<Found>,
) -> Option<()> {
    loop {
        let (index, found_before) = (*applied.borrow_and_update(), *found.borrow_and_update());
        let is_due = match found_before.standing {
            Standing::Agrees { upto } => index > upto || found_before.is_unconfirmed(),
            Standing::Parted { .. } | Standing::NoMajority { .. } => true,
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

impl<M: Machine> Inner<M> {
    /// Asks the other voters, until it is clear how this replica stands, or nobody says anything more. None when the store is
    /// closed.
    async fn compare(&self) -> Option<Compared> {
        let options = self.engine.load().options.clone();
        let lasting = &self.lasting;
        let members = lasting.marks.members.lock().clone();
        let index = *lasting.marks.applied.borrow();
        let is_alone = !members.has(options.node) || members.voters.iter().eq([&options.node]);
        if is_alone || lasting.store.sabotage().uncompared {
            let (own, answers) = (UNREADABLE, BTreeMap::new());
            return Some(Compared { index, own, answers, verdict: Verdict::Agrees });
        }
        let own = lasting.digests.at(index).ok()?.unwrap_or(UNREADABLE);
        let patience = options.patience();
        let peers = members.voters.iter().copied().filter(|peer| *peer != options.node);
        let mut asked: FuturesUnordered<_> = peers
            .map(async |peer| (peer, lasting.network.digest_of(peer, options.id, index, patience).await))
            .collect();
        let mut answers = BTreeMap::new();
        let mut end = Instant::now() + patience;
        loop {
            let verdict = verdict(options.node, own, &answers, &members.voters);
            match verdict {
                Verdict::Agrees | Verdict::Alone { .. } => {
                    return Some(Compared { index, own, answers, verdict });
                }
                // Somebody is wrong: who does not say soon who it is cannot help.
                Verdict::NoMajority { .. } => end = end.min(Instant::now() + options.timeouts.election_max),
                Verdict::Unknown => {}
            }
            match timeout_at(end, asked.next()).await {
                Ok(Some((peer, Some(reply)))) => _ = answers.insert(peer, reply),
                Ok(Some((_peer, None))) => {}
                Ok(None) | Err(_) => return Some(Compared { index, own, answers, verdict }),
            }
        }
    }

    /// Lets this replica serve, or stops it.
    async fn judge(&self, compared: &Compared, elected: u64) -> Judgement {
        let Compared { index, own, answers, verdict } = compared;
        let accord = &self.lasting.marks.accord;
        let chosen = accord.chosen();
        let verdict = &verdict.with_word_for(chosen, *own, answers);
        let engine = self.engine.load_full();
        let (group, index) = (engine.options.id, *index);
        match verdict {
            Verdict::Agrees if accord.is_frozen() => {
                // The others changed. Consensus has to begin again where this state ends.
                accord.note_renewed();
                if let Err(error) = self.resume().await {
                    tracing::error!(%group, %error, "consensus did not begin again");
                }
                Judgement::Open
            }
            Verdict::Agrees => {
                accord.agree(index, elected);
                engine.raft.runtime_config().elect(true);
                Judgement::Right
            }
            Verdict::Alone { majority } => {
                engine.gate.freeze();
                engine.raft.runtime_config().elect(false);
                if accord.stop_serving(Standing::Parted { since: index }) {
                    tracing::error!(
                        %group, index, %own, %majority,
                        "this replica's state is not that of the majority: it does not serve any more"
                    );
                }
                let right: Vec<_> = answers
                    .iter()
                    .filter(|(_, reply)| **reply == Reply::Digest(*majority))
                    .map(|(peer, _)| *peer)
                    .collect();
                engine.step_down(&right).await;
                // The home, if it can be: it has the latest.
                let wanted = chosen.or(self.lasting.elsewhere.home()).filter(|wanted| right.contains(wanted));
                match wanted.or(right.first().copied()) {
                    Some(right) => Judgement::Wrong { right },
                    None => Judgement::Open,
                }
            }
            Verdict::NoMajority { other } => {
                if accord.stop_serving(Standing::NoMajority { since: index }) {
                    tracing::error!(
                        %group, index, %own, %other,
                        "the replicas' states differ and none has a majority: nobody serves until it is known who is right"
                    );
                }
                Judgement::Open
            }
            Verdict::Unknown => Judgement::Open,
        }
    }
}

impl<M: Machine> Engine<M> {
    /// If this node leads, asks the one of these that has most of the log to lead. If it does not, somebody does soon, since
    /// this node falls silent.
    async fn step_down(&self, heirs: &[NodeId]) {
        let lags = members::lags(&self.raft.metrics().borrow_watched());
        let Some(lags) = lags else { return };
        let heir = heirs.iter().min_by_key(|heir| lags.get(heir).copied().unwrap_or(u64::MAX));
        if let Some(heir) = heir {
            // When consensus has stopped, nobody leads here.
            let _ = self.raft.trigger().transfer_leader(*heir).await;
        }
    }
}
