//! The ledger's in-memory caches and indexes. All of them derive from the tables, so a restart cannot change
//! any result.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Weak};

use redb::ReadableTable;

use crate::accounting::JournalHead;
use crate::catalog::compiled_layout::CompiledLayout;
use crate::catalog::hall_schedule::HallSchedule;
use crate::catalog::terms::PerformanceStatus;
use crate::command::Holder;
use crate::holds::hold::Hold;
use crate::holds::inventory::Inventory;
use crate::ids::{EventId, HallId, HoldId, PerformanceId};
use crate::money::Seller;
use crate::operations::migration::{CleanupCursors, MigrationState};
use crate::recovery::rollback;
use crate::recovery::rollback::Rollback;
use crate::refusal::Refusal;
use crate::reports::sales_totals::SalesTotals;
use crate::store::error::FatalError;
use crate::store::log_position::LogPosition;
use crate::store::tables::{PerformanceRecord, Tables};
use crate::store::{record, tables};

/// Fixed memory overhead of an inventory, expressed as a number of seats.
const INVENTORY_OVERHEAD_SEATS: usize = 256;

/// Interval between searches for idle inventories, in milliseconds of log time.
const IDLE_SWEEP_INTERVAL_MS: u64 = 3_600_000;

#[derive(Default)]
pub(crate) struct LedgerCache {
    inventories: BTreeMap<PerformanceId, Inventory>,
    /// An upper bound on the seats of `inventories`, so that an entry need not count them.
    seats_bound: usize,
    /// The ids of all stored performances, by venue.
    performances: BTreeMap<u32, BTreeSet<PerformanceId>>,
    /// Performances changed by the current entry.
    touched: BTreeSet<PerformanceId>,
    /// See [`Ledger::take_erased_tables`](crate::Ledger::take_erased_tables).
    pub(crate) erased_tables: BTreeSet<&'static str>,
    plans: BTreeMap<(HallId, u32), Weak<CompiledLayout>>,
    /// Open holds, ordered by expiry time.
    pub(crate) expiries: BTreeSet<(u64, HoldId)>,
    /// The same holds, by performance.
    holds: BTreeSet<(PerformanceId, HoldId)>,
    /// The same holds, by holder.
    holders: BTreeSet<(Holder, HoldId)>,
    /// Migration state by venue. A venue without an entry has never migrated, so this group is assumed to own
    /// it.
    standings: BTreeMap<u32, MigrationState>,
    /// The latest rollback by venue or branch group. An entry is current only while this group owns the venue.
    pub(crate) rollbacks: BTreeMap<u32, Rollback>,
    /// The last accounting journal entry of each venue that got one since its migration state last changed.
    pub(crate) journal_heads: BTreeMap<u32, JournalHead>,
    /// The sellers that were used since the last sweep or change of a migration state, by venue and event.
    pub(crate) sellers: BTreeMap<(u32, EventId), Seller>,
    /// Hall schedules by venue. A missing one is loaded on first use.
    halls: BTreeMap<u32, HallSchedule<HallId, PerformanceId>>,
    /// The progress of each venue whose rows are being deleted below feature level 19.
    pub(crate) cleanups: BTreeMap<u32, CleanupCursors>,
    /// Sales totals used by the current log entry. `None` means that the performance has no record of totals
    /// yet.
    turnovers: BTreeMap<PerformanceId, Option<SalesTotals>>,
    /// The entry after which idle inventories were last evicted.
    last_sweep: Option<LogPosition>,
}

impl LedgerCache {
    /// Resets all caches, and loads the migration states, rollbacks, performance ids, hall schedules and open holds.
    pub(crate) fn reload(&mut self, tables: &Tables<'_>) -> Result<(), FatalError> {
        *self = Self { standings: tables::read_migration_states(&tables.standings)?, ..Self::default() };
        for partition in rollback::office_partitions(&*tables.offices)? {
            self.load_rollback(tables, partition)?;
        }
        for row in tables.offers.iter()? {
            self.index_performance(PerformanceId(u128::from_be_bytes(*row?.0.value())));
        }
        let venues: Vec<u32> = self.performances.keys().copied().collect();
        for venue in venues {
            // An unreadable performance must not prevent the start. The venue's next overlap check reports it.
            let _ = self.hall_schedule(tables, venue);
        }
        for row in tables.holds.iter()? {
            let (id, bytes) = row?;
            let id = HoldId(u128::from_be_bytes(*id.value()));
            let hold: Hold = record::decode(bytes.value())?;
            if self
                .migration_state(id.partition())
                .unwrap_or(MigrationState::NEVER_MIGRATED)
                .should_expire_hold(hold.order)
            {
                self.index_hold(id, &hold);
            }
        }
        Ok(())
    }

    /// Reads the latest rollback of a venue or branch group from the tables.
    pub(crate) fn load_rollback(&mut self, tables: &Tables<'_>, partition: u32) -> Result<(), FatalError> {
        match rollback::read_latest(&*tables.offices, partition)? {
            Some(latest) => self.rollbacks.insert(partition, latest),
            None => self.rollbacks.remove(&partition),
        };
        Ok(())
    }

    /// Returns the venue's migration state, or `None` if it never migrated.
    pub(crate) fn migration_state(&self, venue: u32) -> Option<MigrationState> {
        self.standings.get(&venue).copied()
    }

    /// Returns whether this group sells the venue.
    pub(crate) fn sells_venue(&self, venue: u32) -> bool {
        self.standings.get(&venue).is_none_or(|standing| standing.is_selling())
    }

    /// Rejects an online sale while the venue's sales are paused after a rollback.
    pub(crate) fn check_sales_open(&self, venue: u32) -> Result<(), Refusal> {
        let is_paused = self.rollbacks.get(&venue).is_some_and(|latest| latest.are_sales_paused);
        if is_paused { Err(Refusal::SalesPaused) } else { Ok(()) }
    }

    pub(crate) fn set_migration_state(&mut self, venue: u32, standing: MigrationState) {
        self.standings.insert(venue, standing);
        self.sellers.clear();
        self.journal_heads.remove(&venue);
        self.cleanups.remove(&venue);
    }

    /// Returns the venues whose row changes are tracked for a migration.
    pub(crate) fn tracked_venues(&self) -> BTreeSet<u32> {
        let noted = self.standings.iter().filter(|(_venue, standing)| standing.tracks_changes());
        noted.map(|(venue, _standing)| *venue).collect()
    }

    pub(crate) fn index_performance(&mut self, performance: PerformanceId) {
        self.performances.entry(performance.partition()).or_default().insert(performance);
    }

    pub(crate) fn unindex_performance(&mut self, performance: PerformanceId) {
        if let Some(performances) = self.performances.get_mut(&performance.partition()) {
            performances.remove(&performance);
        }
    }

    /// Returns a venue's performance ids in ascending order.
    pub(crate) fn venue_performances(&self, venue: u32) -> Vec<PerformanceId> {
        self.performances.get(&venue).into_iter().flatten().copied().collect()
    }

    /// Returns a performance's open holds in ascending order. The list is complete while this group sells the venue.
    pub(crate) fn performance_holds(&self, performance: PerformanceId) -> impl Iterator<Item = HoldId> + '_ {
        let holds = self.holds.range((performance, HoldId(0))..=(performance, HoldId(u128::MAX)));
        holds.map(|(_performance, hold)| *hold)
    }

    /// Adds a hold to the indexes.
    pub(crate) fn index_hold(&mut self, id: HoldId, hold: &Hold) {
        self.expiries.insert((hold.expires_at_ms, id));
        self.holds.insert((hold.performance, id));
        self.holders.insert((hold.holder, id));
    }

    /// Removes a hold from the indexes.
    pub(crate) fn unindex_hold(&mut self, id: HoldId, hold: &Hold) {
        self.expiries.remove(&(hold.expires_at_ms, id));
        self.holds.remove(&(hold.performance, id));
        self.holders.remove(&(hold.holder, id));
    }

    /// Returns the holder's open holds across all performances.
    pub(crate) fn holds_of(&self, holder: Holder) -> impl Iterator<Item = HoldId> + '_ {
        self.holders.range((holder, HoldId(0))..=(holder, HoldId(u128::MAX))).map(|(_holder, hold)| *hold)
    }

    /// Returns whether the holder has at least `limit` open holds. A limit of 0 is never reached.
    pub(crate) fn has_open_holds(&self, holder: Holder, limit: u32) -> bool {
        limit > 0 && self.holds_of(holder).nth(limit as usize - 1).is_some()
    }

    /// Returns the earliest hold expiry, or `u64::MAX` if no hold is open.
    pub(crate) fn next_expiry_ms(&self) -> u64 {
        self.expiries.first().map_or(u64::MAX, |(at_ms, _hold)| *at_ms)
    }

    /// Returns a performance's inventory, loading it if necessary, or `None` if the performance does not
    /// exist.
    pub(crate) fn inventory(
        &mut self,
        tables: &Tables<'_>,
        performance: PerformanceId,
        used_at: u64,
    ) -> Result<Option<&mut Inventory>, FatalError> {
        if !self.inventories.contains_key(&performance) {
            let Some(offer) = tables::read_record::<PerformanceRecord>(&*tables.offers, performance.0)?
            else {
                return Ok(None);
            };
            let hall = offer.terms.hall;
            let version = offer.terms.layout_version;
            let plan = self.compiled_layout(tables, hall, version)?.ok_or_else(|| {
                FatalError::contradiction(format!(
                    "the layout of {performance} is missing: {hall}, version {version}"
                ))
            })?;
            self.count_cached_seats(&plan);
            let inventory = Inventory::load(tables, performance, offer, plan)?;
            self.inventories.insert(performance, inventory);
        }
        let inventory = self.inventories.get_mut(&performance);
        let Some(inventory) = inventory else { return Ok(None) };
        inventory.used_at = used_at;
        Ok(Some(inventory))
    }

    /// Records that an inventory is about to use this layout.
    pub(crate) fn count_cached_seats(&mut self, plan: &CompiledLayout) {
        self.seats_bound = self.seats_bound.saturating_add(plan.seats.len() + INVENTORY_OVERHEAD_SEATS);
    }

    /// Returns a compiled layout, or `None` if the layout does not exist.
    pub(crate) fn compiled_layout(
        &mut self,
        tables: &Tables<'_>,
        hall: HallId,
        version: u32,
    ) -> Result<Option<Arc<CompiledLayout>>, FatalError> {
        if let Some(known) = self.plans.get(&(hall, version)).and_then(Weak::upgrade) {
            return Ok(Some(known));
        }
        let Some(layout) = tables::read_layout(&*tables.layouts, hall, version)? else { return Ok(None) };
        let plan = Arc::new(CompiledLayout::new(&layout));
        self.plans.insert((hall, version), Arc::downgrade(&plan));
        Ok(Some(plan))
    }

    /// Returns a venue's hall schedules, which exclude cancelled performances.
    pub(crate) fn hall_schedule(
        &mut self,
        tables: &Tables<'_>,
        venue: u32,
    ) -> Result<&HallSchedule<HallId, PerformanceId>, FatalError> {
        match self.halls.entry(venue) {
            Entry::Occupied(known) => Ok(known.into_mut()),
            Entry::Vacant(unknown) => {
                let mut halls = HallSchedule::default();
                for id in self.performances.get(&venue).into_iter().flatten() {
                    if let Some(offer) = tables::read_record::<PerformanceRecord>(&*tables.offers, id.0)? {
                        update_hall_slot(&mut halls, *id, &offer);
                    }
                }
                Ok(unknown.insert(halls))
            }
        }
    }

    /// Updates the hall schedules after a performance's terms or status changed.
    pub(crate) fn update_hall_schedule(&mut self, performance: PerformanceId, offer: &PerformanceRecord) {
        if let Some(halls) = self.halls.get_mut(&performance.partition()) {
            update_hall_slot(halls, performance, offer);
        }
    }

    /// Updates the indexes for a performance's row that a migration stores or deletes.
    pub(crate) fn import_performance(&mut self, performance: PerformanceId, row: Option<&[u8]>) {
        let venue = performance.partition();
        let Some(row) = row else {
            self.unindex_performance(performance);
            if let Some(halls) = self.halls.get_mut(&venue) {
                halls.remove(performance);
            }
            return;
        };
        if self.performances.get(&venue).is_none_or(BTreeSet::is_empty) {
            self.halls.insert(venue, HallSchedule::default());
        }
        self.index_performance(performance);
        match record::decode::<PerformanceRecord>(row) {
            Ok(offer) => self.update_hall_schedule(performance, &offer),
            Err(_unreadable) => _ = self.halls.remove(&venue),
        }
    }

    /// Marks a performance as changed, so that its seats are written to the tables when the log entry
    /// finishes.
    pub(crate) fn mark_changed(&mut self, performance: PerformanceId) {
        self.touched.insert(performance);
    }

    /// Returns a performance's sales totals for updating. The slot is `None` if the totals have not been
    /// created yet.
    pub(crate) fn sales_totals_mut(
        &mut self,
        tables: &Tables<'_>,
        performance: PerformanceId,
    ) -> Result<&mut Option<SalesTotals>, FatalError> {
        match self.turnovers.entry(performance) {
            Entry::Occupied(known) => Ok(known.into_mut()),
            Entry::Vacant(unknown) => {
                Ok(unknown.insert(tables::read_record(&*tables.turnovers, performance.0)?))
            }
        }
    }

    /// Drains the sales totals that must be written to their table, in order of performance id.
    pub(crate) fn take_sales_totals(&mut self) -> impl Iterator<Item = (PerformanceId, SalesTotals)> + use<> {
        let turnovers = std::mem::take(&mut self.turnovers).into_iter();
        turnovers.filter_map(|(performance, turnover)| Some((performance, turnover?)))
    }

    /// Drains the set of performances to write back.
    pub(crate) fn take_changed_performances(&mut self) -> BTreeSet<PerformanceId> {
        std::mem::take(&mut self.touched)
    }

    pub(crate) fn inventory_count(&self) -> usize {
        self.inventories.len()
    }

    /// Returns a performance's inventory if it is in memory.
    pub(crate) fn peek_inventory(&self, performance: PerformanceId) -> Option<&Inventory> {
        self.inventories.get(&performance)
    }

    pub(crate) fn cached_inventory(&mut self, performance: PerformanceId) -> Option<&mut Inventory> {
        self.inventories.get_mut(&performance)
    }

    /// Evicts a deleted performance from all caches.
    pub(crate) fn evict_performance(&mut self, performance: PerformanceId) {
        self.inventories.remove(&performance);
        self.touched.remove(&performance);
        self.turnovers.remove(&performance);
        if let Some(halls) = self.halls.get_mut(&performance.partition()) {
            halls.remove(performance);
        }
    }

    /// Once an hour, evicts the inventories of past performances that were not used since the previous sweep.
    /// Call it only between entries, when all inventories have been written back.
    pub(crate) fn evict_past_performances(&mut self, at: LogPosition) {
        let last = *self.last_sweep.get_or_insert(at);
        if at.now_ms.abs_diff(last.now_ms) < IDLE_SWEEP_INTERVAL_MS {
            return;
        }
        self.last_sweep = Some(at);
        self.sellers.clear();
        self.inventories.retain(|_id, inventory| {
            inventory.used_at > last.index || inventory.offer.terms.occupancy_end_ms() > at.now_ms
        });
        self.plans.retain(|_version, plan| plan.strong_count() > 0);
    }

    /// Evicts the least recently used inventories if the cache holds more than `seats_max` seats. Call it
    /// only between entries, when all inventories have been written back.
    pub(crate) fn evict_to_limit(&mut self, seats_max: usize) {
        if self.seats_bound <= seats_max {
            return;
        }
        let cost = |inventory: &Inventory| inventory.plan.seats.len() + INVENTORY_OVERHEAD_SEATS;
        self.seats_bound = self.inventories.values().map(cost).sum();
        if self.seats_bound <= seats_max {
            return;
        }
        let by_age: BTreeSet<_> = self.inventories.iter().map(|(id, it)| (it.used_at, *id)).collect();
        for (_used_at, id) in by_age {
            // Shrink to 7/8 of the limit so that not every entry evicts, and always keep one inventory.
            if self.seats_bound <= seats_max / 8 * 7 || self.inventories.len() == 1 {
                break;
            }
            if let Some(dropped) = self.inventories.remove(&id) {
                self.seats_bound -= cost(&dropped);
            }
        }
        self.plans.retain(|_version, plan| plan.strong_count() > 0);
    }
}

fn update_hall_slot(
    halls: &mut HallSchedule<HallId, PerformanceId>,
    performance: PerformanceId,
    offer: &PerformanceRecord,
) {
    let terms = &offer.terms;
    match offer.status {
        PerformanceStatus::Scheduled => {
            halls.put(performance, terms.hall, terms.starts_at_ms, terms.occupancy_end_ms());
        }
        PerformanceStatus::Cancelled => halls.remove(performance),
    }
}
