//! Synchronizes branches with their venues; see the [protocol](marquee_ledger::box_office::allotment).
//!
//! The branch initiates every exchange. Each round reads both ledgers and derives its steps from them, so a
//! round can be interrupted at any point and two leaders can run it concurrently. A branch returns an
//! allotment only in a round in which it has reached its venue, because nobody else could sell those seats
//! while it is offline.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::stream::{FuturesUnordered, StreamExt};
use marquee_cluster::public_cache::offline_copy;
use marquee_cluster::replica::{Failure, Replica};
use marquee_cluster::workers::Worker;
use marquee_ledger::box_office::allotment::{
    AllotmentCommand, AutoAllotmentRule, BranchCommand, BranchRequest, Consignment,
};
use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::{AllotmentId, Command, OfficeId, OrderId, PerformanceId};
use tokio::time::{sleep, timeout};

use super::read_ledger;
use crate::box_office::queries::branches::{
    AllotmentsQuery, AllotmentsResponse, grant_fingerprint, return_deadline_ms,
};
use crate::sales::{SalesError, unexpected_outcome};

/// The pause between two rounds.
const SYNC_INTERVAL: Duration = Duration::from_millis(500);
/// The timeout for a request to the venue. It is short so that a restored connection is used promptly.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);
/// The maximum number of sales and voids that a branch reports to its venue in one command.
const MAX_ENTRIES_PER_REPORT: u32 = 200;
/// The number of rounds between catalog scans for performances that the branch is allotted automatically.
const ROUNDS_PER_CATALOG_SCAN: u32 = 10;

/// Synchronizes a group's branches whenever this node is its leader. Never returns.
pub async fn run_branch_sync_worker(replica: Replica) {
    let worker = replica.register_worker("branch-sync");
    worker.run(|| sync_branches(&worker, &replica)).await;
}

async fn sync_branches(worker: &Worker, replica: &Replica) {
    let mut known = BTreeSet::new();
    let mut tending = FuturesUnordered::new();
    loop {
        let branches =
            read_ledger(replica, |ledger| ledger.hosted_branches(replica.id().0 as u32)).unwrap_or_default();
        for (branch, _name) in branches.into_iter().filter(|(branch, _name)| known.insert(*branch)) {
            let (asked, open_cards) = Default::default();
            tending
                .push(BranchSyncer { replica, branch, rounds: 0, rule: None, asked, open_cards }.run(worker));
        }
        tokio::select! {
            biased;
            Some(()) = tending.next() => {}
            () = sleep(2 * SYNC_INTERVAL) => {}
        }
    }
}

/// Synchronizes one branch.
struct BranchSyncer<'r> {
    replica: &'r Replica,
    branch: OfficeId,
    rounds: u32,
    rule: Option<AutoAllotmentRule>,
    /// The upcoming performances for which an allotment has already been requested under `rule`.
    asked: BTreeSet<PerformanceId>,
    /// The sales that the venue blocks until their card is confirmed. They are unknown for a missing allotment.
    open_cards: BTreeMap<AllotmentId, Vec<OrderId>>,
}

impl BranchSyncer<'_> {
    async fn run(mut self, worker: &Worker) {
        let mut was_in_step = true;
        loop {
            // Branches are expected to go offline, so an error here is not a failure of the worker.
            let round = worker.run_round_if_leader(self.sync_once()).await;
            if !matches!(round, Some(Ok(()) | Err(SalesError::Refused(_)))) {
                // Another leader may report, or the venue may be restored.
                self.open_cards.clear();
            }
            if let Some(round) = round {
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
            sleep(SYNC_INTERVAL).await;
        }
    }

    async fn sync_once(&mut self) -> Result<(), SalesError> {
        let replica = self.replica;
        let branch = self.branch;
        // Read the branch's allotments before querying the venue. Any that the response then omits have been
        // reclaimed by the venue.
        let held: Vec<Consignment> = read_ledger(replica, |ledger| {
            let open = ledger.open_allotments(branch)?.into_iter();
            open.filter_map(|(id, _performance)| ledger.consignment(branch, id).transpose()).collect()
        })?;
        let accepted = held
            .iter()
            .map(|held| (held.id, (held.seq, grant_fingerprint(&held.terms, &held.codes))))
            .collect();
        let question = AllotmentsQuery { branch, accepted };
        let asked =
            timeout(REQUEST_TIMEOUT, replica.context().query_venue(replica.id(), branch.venue(), &question));
        let AllotmentsResponse { now_ms, rule, open, grants } =
            asked.await.unwrap_or(Err(Failure::OutcomeUnknown))?;
        let mut refused = Ok(());
        if !grants.is_empty() {
            offline_copy::save(replica).await;
        }
        for grant in grants {
            self.submit_to_branch(BranchCommand::Accept(Box::new(grant))).await?;
        }
        let mut all: BTreeMap<_, _> = held.iter().map(|held| (held.id, (0, true))).collect();
        all.extend(
            open.iter().map(|(allotment, is_wanted)| (allotment.id, (allotment.reported, *is_wanted))),
        );
        for (id, (reported, is_wanted)) in all {
            match self.sync_allotment(id, reported, is_wanted).await {
                // One rejected allotment must not block the others.
                Err(SalesError::Refused(refusal)) => refused = Err(refusal.into()),
                tended => tended?,
            }
        }
        self.request_automatic_allotments(rule, now_ms).await?;
        refused
    }

    async fn sync_allotment(
        &mut self,
        id: AllotmentId,
        mut reported: u32,
        is_wanted: bool,
    ) -> Result<(), SalesError> {
        let found = read_ledger(self.replica, |ledger| {
            let Some(held) = ledger.consignment(self.branch, id)? else { return Ok(None) };
            Ok(Some((ledger.open_card_sales(self.branch, &held)?, held)))
        })?;
        let Some((open, held)) = found else { return Ok(()) };
        // Sales are blocked before their report, and released after that of their void.
        let has_card_changes = self.open_cards.remove(&id).as_ref() != Some(&open) && held.orders > 0;
        if has_card_changes && !open.is_empty() {
            self.report_open_cards(id, open.clone(), 0).await?;
        }
        let has_forgotten = reported > held.entries;
        if has_forgotten && !held.is_relinquished {
            tracing::error!(branch = %self.branch, %id, "a branch has lost sales that it had already reported and stops selling the allotment; \
             recall it with accept_loss");
        }
        if !held.is_relinquished && (has_forgotten || self.should_return_allotment(&held, is_wanted)?) {
            // A later round sees that the allotment is relinquished, and reports its final sales.
            let act = if has_forgotten { BranchCommand::Relinquish(id) } else { BranchCommand::GiveBack(id) };
            self.submit_to_branch(act).await?;
        }
        let end = if reported < held.entries {
            read_ledger(self.replica, |ledger| ledger.reportable_entries(self.branch, &held))?
        } else {
            held.entries
        };
        // A later sale may have a card that `open` lacks.
        let limit = |first: u32| MAX_ENTRIES_PER_REPORT.min(end - first);
        while reported < end {
            let entries = read_ledger(self.replica, |ledger| {
                ledger.sales_log_entries(self.branch, id, reported, limit(reported))
            })?;
            let outcome =
                self.submit_to_venue(held.performance, BranchRequest::Report(id, reported, entries)).await?;
            reported = match outcome {
                Some(OfficeOutcome::Reported(known)) if known != reported => known,
                _no_progress => return Err(unexpected_outcome(&reported)),
            };
        }
        if has_card_changes {
            self.report_open_cards(id, open.clone(), held.orders).await?;
        }
        if held.is_relinquished {
            self.submit_to_venue(held.performance, BranchRequest::Reclaim(id, held.entries)).await?;
            self.submit_to_branch(BranchCommand::Settle(id)).await?;
        } else {
            self.open_cards.insert(id, open);
        }
        Ok(())
    }

    async fn report_open_cards(
        &self,
        allotment: AllotmentId,
        open: Vec<OrderId>,
        decided: u32,
    ) -> Result<(), Failure> {
        let command = Command::ReportOpenCards { branch: self.branch, allotment, open, decided };
        let submitted = timeout(REQUEST_TIMEOUT, self.replica.submit(None, command)).await;
        submitted.unwrap_or(Err(Failure::OutcomeUnknown)).map(drop)
    }

    /// Returns whether to take the next step in returning an allotment. Sales stop as soon as the venue wants
    /// it back. The return then waits for the card payments that are still open at the tills.
    fn should_return_allotment(&self, held: &Consignment, is_wanted: bool) -> Result<bool, Failure> {
        read_ledger(self.replica, |ledger| {
            if !ledger.has_stopped_selling(self.branch, held.id)? {
                return Ok(is_wanted);
            }
            Ok(!ledger.tills(self.branch)?.iter().any(|(_id, till)| held.has_unconfirmed_payment(till)))
        })
    }

    async fn request_automatic_allotments(
        &mut self,
        rule: Option<AutoAllotmentRule>,
        now_ms: u64,
    ) -> Result<(), SalesError> {
        self.rounds = (self.rounds + 1) % ROUNDS_PER_CATALOG_SCAN;
        if rule != self.rule {
            self.rule = rule;
            self.asked = BTreeSet::new();
            self.rounds = 0;
        }
        let (Some(rule), 0) = (&self.rule, self.rounds) else { return Ok(()) };
        let due: BTreeSet<PerformanceId> = (self.replica.catalog_cache().read())
            .performances_between(now_ms, now_ms.saturating_add(rule.from_ms_before))
            .filter(|performance| performance.id.partition() == self.branch.venue())
            .filter(|performance| {
                now_ms < return_deadline_ms(performance.schedule.starts_at_ms, rule.back_ms_before)
            })
            .map(|performance| performance.id)
            .collect();
        self.asked.retain(|performance| due.contains(performance));
        for performance in &due - &self.asked {
            match self.submit_to_venue(performance, BranchRequest::ByRule).await {
                Err(SalesError::Refused(why)) => {
                    tracing::info!(branch = %self.branch, %performance, %why, "the venue rejected an allotment request under a standing rule")
                }
                claimed => drop(claimed?),
            }
            self.asked.insert(performance);
        }
        Ok(())
    }

    async fn submit_to_branch(&self, act: BranchCommand) -> Result<(), SalesError> {
        super::submit_action(self.replica, None, self.branch, OfficeCommand::Branch(act)).await.map(drop)
    }

    async fn submit_to_venue(
        &self,
        performance: PerformanceId,
        claim: BranchRequest,
    ) -> Result<Option<OfficeOutcome>, SalesError> {
        let act = OfficeCommand::Venue(AllotmentCommand::Claim(self.branch, performance, claim));
        let claimed =
            timeout(REQUEST_TIMEOUT, super::submit_action(self.replica, None, performance.office(), act))
                .await;
        claimed.unwrap_or_else(|_late| Err(Failure::OutcomeUnknown.into()))
    }
}
