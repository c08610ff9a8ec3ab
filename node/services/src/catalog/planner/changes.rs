//! Creates, moves, removes and publishes performances.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::future::join_all;
use jiff::civil::Date;
use marquee_cluster::waiting_room::fetch_status;
use marquee_cluster::waiting_room::queue::RoomMode;
use marquee_compile_once::compile_once;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{EventId, HallId, PerformanceId, RequestKey};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::command::{Action, CreatedEntity, Outcome};
use marquee_state::catalog::entity::{Performance, Schedule};
use marquee_state::catalog::publication::PublicationAction;
use marquee_state::organizations::Resource;
use marquee_state::partition::Partition;

use super::proposals::NO_PRICE;
use super::{Planner, Proposal, Slot, fingerprint};
use crate::catalog::publishing::change_publication;
use crate::catalog::scheduling::{HALL_IN_USE, IN_FLIGHT_MAX, NewPerformance};
use crate::catalog::step_keys::derive_key;
use crate::reports::queries::sales::{Inventory, InventoryQuery};
use crate::{Problem, kinds};

/// A new schedule for one version of a performance, or its deletion.
#[derive(Clone, Copy)]
struct Edit {
    performance: PerformanceId,
    version: u64,
    schedule: Option<Schedule>,
}

impl Edit {
    const fn new(performance: &Performance, schedule: Option<Schedule>) -> Self {
        Self { performance: performance.id, version: performance.stamp.version, schedule }
    }
}

/// The settings that a performance's replacement in another hall does not get.
#[derive(Default)]
pub struct HallChangeLosses {
    /// Whether seats of the old hall are killed.
    pub has_kills: bool,
    /// Whether an area of the old hall has its own capacity or withheld tickets.
    pub has_own_capacity: bool,
    /// Whether a waiting room is scheduled.
    pub has_waiting_room: bool,
    /// The key by which imports find the performance.
    pub import_key: Option<String>,
}

impl Planner {
    /// Creates the proposals as planned performances, except those that already exist.
    ///
    /// # Errors
    /// If one has an obstacle or is rejected; none is then kept. After a server error, repeating the call creates the
    /// rest.
    #[compile_once]
    pub async fn create(&self, key: Option<RequestKey>, proposals: &[Proposal]) -> Result<(), Problem> {
        let mut performances = self.new_performances(proposals)?;
        self.copy_setups(proposals, &mut performances).await?;
        let mut created = Vec::new();
        let Err(problem) = self.writer()?.create_performances(key, &performances, &mut created).await else {
            return Ok(());
        };
        let undo: Vec<Edit> = created.iter().filter_map(undo_creation).collect();
        Err(self.roll_back(problem, &undo).await)
    }

    /// Moves a performance without orders. In another hall, a new performance replaces it. Returns false, without a
    /// change, if it has orders and must be rescheduled after a review of the consequences.
    ///
    /// # Errors
    /// If `version` is outdated, the slot is not available, or a performance with orders or holds would change its hall.
    #[compile_once]
    pub async fn move_unsold(
        &self,
        key: Option<RequestKey>,
        id: PerformanceId,
        version: u64,
        slot: Slot,
    ) -> Result<bool, Problem> {
        let writer = self.writer()?;
        let starts_at_ms = self.clock.instant_ms(slot.day, slot.minute);
        let is_in_slot =
            |known: &Performance| known.hall == slot.hall && known.schedule.starts_at_ms == starts_at_ms;
        let Some(before) = self.performance(id) else {
            let is_replaced =
                self.own_performances(slot.day, 1).iter().any(|known| is_in_slot(known) && known.id > id);
            return if is_replaced { Ok(true) } else { Err(outdated()) };
        };
        if is_in_slot(&before) {
            return Ok(true);
        }
        if before.stamp.version != version || before.status != PerformanceStatus::Scheduled {
            return Err(outdated());
        }
        let schedule = self.shifted(before.schedule, slot);
        if !before.schedule.is_planned() && schedule.on_sale_from_ms >= schedule.on_sale_until_ms {
            return Err(Problem::invalid("/starts_at", "must be after the sale begins"));
        }
        if let Some(obstacle) = self.obstacle(before.event, slot, schedule, Some(id)) {
            return Err(Problem::invalid("/starts_at", obstacle));
        }
        match (writer.has_orders(id).await?, before.hall == slot.hall) {
            (true, true) => return Ok(false),
            (true, false) => {
                return Err(Problem::invalid("/hall", "cannot change, because the performance has orders"));
            }
            (false, true) => self.apply(key, &[Edit::new(&before, Some(schedule))]).await?,
            (false, false) => self.change_hall(key, &before, slot).await?,
        }
        Ok(true)
    }

    /// Returns the settings that a move to `hall` would discard. The user must confirm them first.
    ///
    /// # Errors
    /// If the venue's leader does not respond.
    #[compile_once]
    pub async fn hall_change_losses(
        &self,
        id: PerformanceId,
        hall: HallId,
    ) -> Result<HallChangeLosses, Problem> {
        let Some(before) = self.performance(id).filter(|known| known.hall != hall) else {
            return Ok(HallChangeLosses::default());
        };
        let Some(inventory) = self.inventory(id).await?.filter(|inventory| !inventory.has_orders) else {
            return Ok(HallChangeLosses::default());
        };
        let has_waiting_room = self.has_waiting_room(id).await?;
        Ok(HallChangeLosses {
            has_kills: inventory.seats().killed > 0,
            has_own_capacity: inventory
                .area_counts()
                .iter()
                .any(|area| area.is_overridden || area.withheld > 0),
            has_waiting_room,
            import_key: before.stamp.key.clone(),
        })
    }

    pub(super) async fn has_waiting_room(&self, id: PerformanceId) -> Result<bool, Problem> {
        let replica = self.context.replica();
        let room = fetch_status(replica.context(), replica.id(), id, None).await?;
        Ok(room.is_some_and(|status| status.mode == RoomMode::Scheduled))
    }

    async fn inventory(&self, id: PerformanceId) -> Result<Option<Inventory>, Problem> {
        let venue = Partition::Venue(id.partition());
        let query = InventoryQuery::new(vec![id]);
        Ok(self.context.replica().query_nearest(venue, query).await?.pop().flatten())
    }

    /// Deletes a performance, unless it is already gone.
    ///
    /// # Errors
    /// If it has orders, is not the seller's, or `version` is outdated.
    #[compile_once]
    pub async fn remove(
        &self,
        key: Option<RequestKey>,
        id: PerformanceId,
        version: u64,
    ) -> Result<(), Problem> {
        if self.performance(id).is_none() {
            let is_gone = self.catalog().performance_or_draft(id).is_none();
            return if is_gone { Ok(()) } else { Err(Problem::not_found("performance")) };
        }
        self.apply(key, &[Edit { performance: id, version, schedule: None }]).await
    }

    /// Publishes the draft `events`, and puts a week's [unpublished](Self::unpublished) performances on sale.
    ///
    /// # Errors
    /// If `reviewed` is not their [`fingerprint`], or the seller may not publish. After a server error, some may
    /// remain planned.
    #[compile_once]
    pub async fn publish(
        &self,
        key: Option<RequestKey>,
        first: Date,
        reviewed: &str,
        events: BTreeSet<EventId>,
    ) -> Result<(), Problem> {
        let writer = self.writer()?;
        let on_sale_from_ms = self.context.now_ms();
        let planned = self.unpublished(first);
        if !planned.is_empty() && fingerprint(&planned) != reviewed {
            return Err(outdated());
        }
        let mut edits = Vec::new();
        for performance in &planned {
            writer.require_editing(Resource::Event(performance.event))?;
            edits.push(Edit::new(performance, Some(Schedule { on_sale_from_ms, ..performance.schedule })));
        }
        if !events.is_empty() {
            change_publication(&self.context, key, self.seller(), PublicationAction::Publish(events)).await?;
        }
        self.apply(key, &edits).await
    }

    /// Returns the proposals that do not exist yet, or the first obstacle.
    pub(super) fn new_performances(&self, proposals: &[Proposal]) -> Result<Vec<NewPerformance>, Problem> {
        let mut performances = Vec::new();
        for proposal in proposals {
            if let Some(obstacle) = &proposal.obstacle {
                return Err(Problem::invalid("/starts_at", obstacle));
            }
            if let Some(offer) = proposal.offer.clone() {
                let supplement = proposal.terms.supplement();
                performances.push(NewPerformance::new(
                    proposal.event.id,
                    proposal.slot.hall,
                    offer,
                    supplement,
                ));
            }
        }
        Ok(performances)
    }

    /// The replacement stays planned until the original is gone, so the two are never on sale together.
    async fn change_hall(
        &self,
        key: Option<RequestKey>,
        before: &Arc<Performance>,
        slot: Slot,
    ) -> Result<(), Problem> {
        if let Some(inventory) = self.inventory(before.id).await?
            && (inventory.seats().held > 0 || inventory.areas().iter().any(|area| area.held > 0))
        {
            return Err(Problem::invalid("/hall", "cannot change while tickets are held or reserved"));
        }
        let proposal = Proposal { original: Some(Arc::clone(before)), ..self.propose_copy(before, slot)? };
        let schedule = self.shifted(before.schedule, slot);
        self.check_replacement(before, &proposal)?;
        self.create(key, &[proposal]).await?;
        let replacement =
            self.existing(before.event, slot.hall, schedule.starts_at_ms).ok_or_else(outdated)?;
        if let Err(problem) = self.apply(key, &[Edit::new(before, None)]).await {
            // If the original is gone, a concurrent request has completed this move.
            if self.performance(before.id).is_none() {
                return Err(problem);
            }
            return Err(self.roll_back(problem, &[Edit::new(&replacement, None)]).await);
        }
        if schedule.is_planned() {
            return Ok(());
        }
        self.apply(key, &[Edit::new(&replacement, Some(schedule))]).await
    }

    /// Rejects a replacement that already exists, or that leaves a category of its new hall without a price.
    fn check_replacement(&self, before: &Performance, proposal: &Proposal) -> Result<(), Problem> {
        let Some(offer) = &proposal.offer else {
            return Err(Problem::invalid("/hall", proposal.obstacle.as_deref().unwrap_or(HALL_IN_USE)));
        };
        let old_hall = self.hall(before.hall)?;
        let new_hall = self.hall(proposal.slot.hall)?;
        for category in new_hall.categories(new_hall.latest_map_version()) {
            let is_new =
                old_hall.categories(before.seat_map_version).iter().all(|old| old.key != category.key);
            if is_new && offer.prices.iter().all(|price| price.category != category.key) {
                return Err(Problem::invalid("/hall", NO_PRICE));
            }
        }
        Ok(())
    }

    /// Undoes a rejected change, and returns the problem to report. After a server error, the outcome is unknown.
    async fn roll_back(&self, problem: Problem, undo: &[Edit]) -> Problem {
        if problem.status().is_server_error() {
            return problem;
        }
        self.apply(None, undo).await.err().unwrap_or(problem)
    }

    /// Writes edits, and waits for this node's catalog copy, from which the next page is read.
    #[compile_once]
    async fn apply(&self, key: Option<RequestKey>, edits: &[Edit]) -> Result<(), Problem> {
        let writer = self.writer()?;
        for batch in edits.chunks(IN_FLIGHT_MAX) {
            let mut writes = Vec::new();
            for &Edit { performance, version, schedule } in batch {
                let action = match schedule {
                    Some(schedule) => Action::Reschedule { performance, version: Some(version), schedule },
                    None => Action::DeletePerformance { performance, version: Some(version) },
                };
                writes.push(writer.write(derive_key(key, [performance.0, version.into(), 0]), action));
            }
            for result in join_all(writes).await {
                result?;
            }
        }
        let is_current = |catalog: &CatalogIndex| {
            edits.iter().all(|edit| {
                catalog
                    .performance_or_draft(edit.performance)
                    .is_none_or(|known| known.stamp.version > edit.version)
            })
        };
        self.context.replica().context().await_catalog(&is_current).await;
        Ok(())
    }
}

fn undo_creation(outcome: &Outcome) -> Option<Edit> {
    let Outcome::Created(created) = outcome else { return None };
    let &CreatedEntity::Performance(performance) = created.first()? else { return None };
    Some(Edit { performance, version: 1, schedule: None })
}

pub(super) fn outdated() -> Problem {
    Problem::new(kinds::PRECONDITION_FAILED)
}
