//! Synchronizes branches with their venues; see the [protocol](marquee_ledger::office::allotment).
//!
//! The branch initiates every exchange. Each round reads both ledgers and derives its steps from them, so a
//! round can be interrupted at any point and two leaders can run it concurrently. A branch returns an
//! allotment only in a round in which it has reached its venue, because nobody else could sell those seats
//! while it is offline.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::stream::{FuturesUnordered, StreamExt};
use marquee_cluster::queries::branches::{AllottedTo, BranchNews, due_back_ms, fingerprint};
use marquee_cluster::replica::{Failure, Replica};
use marquee_cluster::workers::Worker;
use marquee_ledger::office::allotment::{BranchAct, Claim, Consignment, StandingRule, VenueAct};
use marquee_ledger::office::{OfficeAct, OfficeOutcome};
use marquee_ledger::{AllotmentId, OfficeId, PerformanceId};
use marquee_state::levels;
use tokio::time::{sleep, timeout};

use super::read;
use crate::selling::{NotDone, misplaced};

/// The pause between two rounds.
const ROUND: Duration = Duration::from_millis(500);
/// The timeout for a request to the venue. It is short so that a restored connection is used promptly.
const ANSWER_MAX: Duration = Duration::from_secs(3);
/// The maximum number of sales and voids that a branch reports to its venue in one command.
const ENTRIES_MAX: u32 = 200;
/// The number of rounds between catalog scans for performances that the branch is allotted automatically.
const ROUNDS_PER_LOOK: u32 = 10;

/// Synchronizes a group's branches whenever this node is its leader. Never returns.
pub async fn tend_all(replica: Replica) {
    let worker = replica.worker("branch-sync");
    worker.run(|| sync_branches(&worker, &replica)).await;
}

async fn sync_branches(worker: &Worker, replica: &Replica) {
    let (mut known, mut tending) = (BTreeSet::new(), FuturesUnordered::new());
    loop {
        let branches =
            read(replica, |ledger| ledger.branches_here(replica.id().0 as u32)).unwrap_or_default();
        for (branch, _name) in branches.into_iter().filter(|(branch, _name)| known.insert(*branch)) {
            tending
                .push(Keeper { replica, branch, rounds: 0, rule: None, asked: BTreeSet::new() }.run(worker));
        }
        tokio::select! {
            biased;
            Some(()) = tending.next() => {}
            () = sleep(2 * ROUND) => {}
        }
    }
}

/// Returns the action for an orderly return of an allotment at this group's feature level.
#[must_use]
pub fn giving_back(replica: &Replica, id: AllotmentId) -> BranchAct {
    if replica.group().level() >= levels::COUNTER_SALES {
        BranchAct::GiveBack(id)
    } else {
        BranchAct::Relinquish(id)
    }
}

/// Synchronizes one branch.
struct Keeper<'r> {
    replica: &'r Replica,
    branch: OfficeId,
    rounds: u32,
    rule: Option<StandingRule>,
    /// The upcoming performances for which an allotment has already been requested under `rule`.
    asked: BTreeSet<PerformanceId>,
}

impl Keeper<'_> {
    async fn run(mut self, worker: &Worker) {
        let mut was_in_step = true;
        loop {
            // Branches are expected to go offline, so an error here is not a failure of the worker.
            if let Some(round) = worker.leader_round(self.round()).await {
                match (&round, was_in_step) {
                    (Err(why), true) => {
                        tracing::warn!(branch = %self.branch, %why, "failed to synchronize a branch with its venue; it keeps selling and will retry")
                    }
                    (Ok(()), false) => {
                        tracing::info!(branch = %self.branch, "branch is synchronized with its venue again")
                    }
                    (Ok(()), true) | (Err(_), false) => {}
                }
                was_in_step = round.is_ok();
            }
            sleep(ROUND).await;
        }
    }

    async fn round(&mut self) -> Result<(), NotDone> {
        let (replica, branch) = (self.replica, self.branch);
        // Read the branch's allotments before querying the venue. Any that the response then omits have been
        // reclaimed by the venue.
        let held: Vec<Consignment> = read(replica, |ledger| {
            let open = ledger.open_allotments(branch)?.into_iter();
            open.filter_map(|(id, _performance)| ledger.consignment(branch, id).transpose()).collect()
        })?;
        let accepted = held.iter().map(|held| (held.id, (held.seq, fingerprint(&held.terms)))).collect();
        let question = AllottedTo { branch, accepted };
        let asked =
            timeout(ANSWER_MAX, replica.context().query_venue(replica.id(), branch.venue(), &question));
        let BranchNews { now_ms, rule, open, grants } =
            asked.await.unwrap_or(Err(Failure::OutcomeUnknown))?;
        for grant in grants {
            self.here(BranchAct::Accept(Box::new(grant))).await?;
        }
        let mut all: BTreeMap<_, _> = held.iter().map(|held| (held.id, (0, true))).collect();
        all.extend(
            open.iter().map(|(allotment, is_wanted)| (allotment.id, (allotment.reported, *is_wanted))),
        );
        let mut refused = Ok(());
        for (id, (reported, is_wanted)) in all {
            match self.tend(id, reported, is_wanted).await {
                // One rejected allotment must not block the others.
                Err(NotDone::Refused(refusal)) => refused = Err(refusal.into()),
                tended => tended?,
            }
        }
        self.follow_rule(rule, now_ms).await?;
        refused
    }

    async fn tend(&self, id: AllotmentId, mut reported: u32, is_wanted: bool) -> Result<(), NotDone> {
        let Some(held) = read(self.replica, |ledger| ledger.consignment(self.branch, id))? else {
            return Ok(());
        };
        let has_forgotten = reported > held.entries;
        if has_forgotten && !held.is_relinquished {
            tracing::error!(branch = %self.branch, %id, "a branch has lost sales that it had already reported and stops selling the allotment; \
             recall it with accept_loss");
        }
        if !held.is_relinquished && (has_forgotten || self.is_to_give_back(&held, is_wanted)?) {
            // A later round sees that the allotment is relinquished, and reports its final sales.
            let act = if has_forgotten { BranchAct::Relinquish(id) } else { giving_back(self.replica, id) };
            self.here(act).await?;
        }
        while reported < held.entries {
            let entries =
                read(self.replica, |ledger| ledger.entries(self.branch, id, reported, ENTRIES_MAX))?;
            let outcome = self.claim(held.performance, Claim::Report(id, reported, entries)).await?;
            reported = match outcome {
                Some(OfficeOutcome::Reported(known)) if known != reported => known,
                _no_progress => return Err(misplaced(&reported)),
            };
        }
        if held.is_relinquished {
            self.claim(held.performance, Claim::Reclaim(id, held.entries)).await?;
            self.here(BranchAct::Settle(id)).await?;
        }
        Ok(())
    }

    /// Returns whether to take the next step in returning an allotment. Sales stop as soon as the venue wants
    /// it back. The return then waits for the card payments that are still open at the tills.
    fn is_to_give_back(&self, held: &Consignment, is_wanted: bool) -> Result<bool, Failure> {
        read(self.replica, |ledger| {
            if !ledger.has_stopped_selling(self.branch, held.id)? {
                return Ok(is_wanted);
            }
            Ok(!ledger.tills(self.branch)?.iter().any(|(_id, till)| held.is_unpaid_at(till)))
        })
    }

    async fn follow_rule(&mut self, rule: Option<StandingRule>, now_ms: u64) -> Result<(), NotDone> {
        self.rounds = (self.rounds + 1) % ROUNDS_PER_LOOK;
        if rule != self.rule {
            (self.rule, self.asked, self.rounds) = (rule, BTreeSet::new(), 0);
        }
        let (Some(rule), 0) = (&self.rule, self.rounds) else { return Ok(()) };
        let due: BTreeSet<PerformanceId> = (self.replica.catalog_copy().read())
            .starting(now_ms, now_ms.saturating_add(rule.from_ms_before))
            .filter(|performance| performance.id.partition() == self.branch.venue())
            .filter(|performance| {
                now_ms < due_back_ms(performance.schedule.starts_at_ms, rule.back_ms_before)
            })
            .map(|performance| performance.id)
            .collect();
        self.asked.retain(|performance| due.contains(performance));
        for performance in &due - &self.asked {
            match self.claim(performance, Claim::ByRule).await {
                Err(NotDone::Refused(why)) => {
                    tracing::info!(branch = %self.branch, %performance, %why, "the venue rejected an allotment request under a standing rule")
                }
                claimed => drop(claimed?),
            }
            self.asked.insert(performance);
        }
        Ok(())
    }

    async fn here(&self, act: BranchAct) -> Result<(), NotDone> {
        super::act(self.replica, None, self.branch, OfficeAct::Branch(act)).await.map(drop)
    }

    async fn claim(
        &self,
        performance: PerformanceId,
        claim: Claim,
    ) -> Result<Option<OfficeOutcome>, NotDone> {
        let act = OfficeAct::Venue(VenueAct::Claim(self.branch, performance, claim));
        let claimed = timeout(ANSWER_MAX, super::act(self.replica, None, performance.office(), act)).await;
        claimed.unwrap_or_else(|_late| Err(Failure::OutcomeUnknown.into()))
    }
}
