//! Killed seats, capacities, admission windows and waiting rooms, which a copy does not get with its original's terms.

use std::sync::Arc;

use futures_util::future::join_all;
use marquee_compile_once::compile_once;
use marquee_ledger::catalog::layout::SeatIndex;
use marquee_ledger::{PerformanceId, RequestKey};
use marquee_state::catalog::entity::Performance;

use super::changes::outdated;
use super::{Planner, Proposal};
use crate::Problem;
use crate::catalog::scheduling::NewPerformance;
use crate::catalog::setup::copy_capacity;
use crate::catalog::step_keys::derive_key;
use crate::door::admission_window::rules_for_copy;
use crate::holds::inventory::kill_seats;
use crate::holds::kill_queries::{SeatKills, SeatKillsQuery};

/// Maximum number of performances whose seats are read or killed at the same time.
const CONCURRENT_MAX: usize = 16;

/// The settings of an original that [`Planner::create`] does not give to its copy.
#[derive(Default)]
pub struct CopyLosses {
    /// Whether seats are killed in another version of the seat map than the copy's. They cannot be copied.
    pub has_outdated_kills: bool,
    /// Whether a waiting room is scheduled.
    pub has_waiting_room: bool,
    killed: Vec<SeatIndex>,
}

impl CopyLosses {
    /// Returns whether there are seats for [`Planner::copy_kills`].
    #[must_use]
    pub const fn has_kills(&self) -> bool {
        !self.killed.is_empty()
    }
}

impl Planner {
    /// Returns the losses of each proposal, in the same order. The user must confirm them first.
    ///
    /// # Errors
    /// If the proposals cannot be created, or the venue's leader does not respond.
    #[compile_once]
    pub async fn copy_losses(&self, proposals: &[Proposal]) -> Result<Vec<CopyLosses>, Problem> {
        self.writer()?.check_performances(&self.new_performances(proposals)?)?;
        let mut losses = Vec::new();
        for batch in proposals.chunks(CONCURRENT_MAX) {
            let mut reads = Vec::new();
            for proposal in batch {
                reads.push(self.read_losses(proposal));
            }
            for result in join_all(reads).await {
                losses.push(result?);
            }
        }
        Ok(losses)
    }

    /// Kills the originals' killed seats in the created copies. `losses` is the result of [`Self::copy_losses`].
    ///
    /// # Errors
    /// If a copy no longer exists, or the ledger rejects a kill. Repeating the call kills the remaining seats.
    #[compile_once]
    pub async fn copy_kills(
        &self,
        key: Option<RequestKey>,
        proposals: &[Proposal],
        losses: &[CopyLosses],
        reason: &str,
    ) -> Result<(), Problem> {
        let mut targets = Vec::new();
        for (proposal, lost) in proposals.iter().zip(losses) {
            if lost.has_kills() {
                targets.push((self.existing_copy(proposal).ok_or_else(outdated)?.id, lost.killed.clone()));
            }
        }
        for batch in targets.chunks(CONCURRENT_MAX) {
            let mut writes = Vec::new();
            for (id, seats) in batch {
                writes.push(self.kill_free_seats(key, *id, seats.clone(), reason.to_owned()));
            }
            for result in join_all(writes).await {
                result?;
            }
        }
        Ok(())
    }

    /// Gives each copy among `performances` its original's admission window, and in the same hall also its capacity and
    /// withheld tickets. They must be the [new performances](Self::new_performances) of `proposals`.
    pub(super) async fn copy_setups(
        &self,
        proposals: &[Proposal],
        performances: &mut [NewPerformance],
    ) -> Result<(), Problem> {
        let missing: Vec<&Proposal> = proposals.iter().filter(|proposal| proposal.offer.is_some()).collect();
        for (sources, batch) in missing.chunks(CONCURRENT_MAX).zip(performances.chunks_mut(CONCURRENT_MAX)) {
            let mut reads = Vec::new();
            for (proposal, new) in sources.iter().zip(batch) {
                reads.push(self.read_setup(proposal, new));
            }
            for result in join_all(reads).await {
                result?;
            }
        }
        Ok(())
    }

    async fn read_setup(&self, proposal: &Proposal, new: &mut NewPerformance) -> Result<(), Problem> {
        let Some(original) = &proposal.original else { return Ok(()) };
        if original.hall == new.hall {
            new.setup = copy_capacity(&self.context, original, new).await?;
        }
        new.setup.admission = rules_for_copy(self.context.replica(), original.id).await?;
        Ok(())
    }

    async fn read_losses(&self, proposal: &Proposal) -> Result<CopyLosses, Problem> {
        let Some(original) = &proposal.original else { return Ok(CopyLosses::default()) };
        // An existing draft may be left from an interrupted copy, and still lack its kills.
        let seat_map_version = match self.existing_copy(proposal) {
            Some(copy) if copy.schedule.is_planned() => copy.seat_map_version,
            Some(_published) => return Ok(CopyLosses::default()),
            None => self.hall(proposal.slot.hall)?.latest_map_version(),
        };
        let killed = self.read_kills(original.id, None).await?.killed;
        let has_waiting_room = self.has_waiting_room(original.id).await?;
        Ok(if seat_map_version == original.seat_map_version {
            CopyLosses { has_outdated_kills: false, has_waiting_room, killed }
        } else {
            CopyLosses { has_outdated_kills: !killed.is_empty(), has_waiting_room, killed: Vec::new() }
        })
    }

    async fn kill_free_seats(
        &self,
        key: Option<RequestKey>,
        id: PerformanceId,
        seats: Vec<SeatIndex>,
        reason: String,
    ) -> Result<(), Problem> {
        let free = self.read_kills(id, Some(seats)).await?.free;
        if free.is_empty() {
            return Ok(());
        }
        kill_seats(&self.context, derive_key(key, [id.0, 0, 1]), id, free, reason).await
    }

    async fn read_kills(
        &self,
        performance: PerformanceId,
        seats: Option<Vec<SeatIndex>>,
    ) -> Result<SeatKills, Problem> {
        let replica = self.context.replica();
        let query = SeatKillsQuery { performance, seats };
        Ok(Box::pin(replica.context().query_performances(replica.id(), performance, &query)).await?)
    }

    fn existing_copy(&self, proposal: &Proposal) -> Option<Arc<Performance>> {
        self.existing(proposal.event.id, proposal.slot.hall, proposal.schedule.starts_at_ms)
    }
}
