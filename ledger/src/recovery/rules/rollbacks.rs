//! Recording a [rollback](crate::recovery::rollback), and pausing online sales after it.

use redb::ReadableTable;

use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::command::Outcome;
use crate::ids::GROUP_PARTITION_FLAG;
use crate::levels;
use crate::operations::migration::venue_from_key;
use crate::orders::order::Order;
use crate::recovery::rollback;
use crate::recovery::rollback::{Rollback, RollbackCause};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::{AllottedSeatList, HostedBranch, OfficeRows, OpenAllotment, group_scope};
use crate::store::tables::SeatsKey;

impl LedgerEntry<'_> {
    /// Records a rollback for every venue that this group owns and for the branches that it hosts.
    pub(crate) fn record_group_rollback(&mut self, cause: RollbackCause, clock_ms: u64) -> CommandResult {
        let lost_since_ms = self.journal.head().now_ms.saturating_sub(self.limits.ahead_ms);
        let last_counter = self.numbers.id;
        self.numbers.id = rollback::counter_after_loss(last_counter, lost_since_ms, clock_ms);
        let mut partitions = rollback::office_partitions(&*self.tables.offices)?;
        for row in self.tables.layouts.range::<&SeatsKey>(..)? {
            partitions.insert(venue_from_key(row?.0.value()));
        }
        // An arriving venue gets its rollback from the source, with its other rows.
        partitions.retain(|partition| self.migration_state(*partition).ownership_epoch().is_some());
        for partition in partitions {
            let is_venue = partition < GROUP_PARTITION_FLAG;
            let rollback = Rollback {
                epoch: clock_ms,
                cause,
                lost_since_ms,
                last_counter,
                next_counter: self.numbers.id,
                are_sales_paused: is_venue && self.pauses_sales(cause),
            };
            self.add_rollback(partition, rollback)?;
            if !is_venue {
                self.stop_hosted_branches(partition)?;
            }
        }
        Ok(Outcome::Done)
    }

    /// Records the rollback of a venue that was taken over from a replica whose last entry had the time
    /// `lost_since_ms` and the id counter `last_counter`.
    pub(crate) fn record_takeover(
        &mut self,
        venue: u32,
        lost_since_ms: u64,
        last_counter: u64,
    ) -> Result<(), FatalError> {
        self.numbers.id = self.numbers.id.max(rollback::counter_at(self.at.now_ms));
        let rollback = Rollback {
            epoch: self.at.now_ms,
            cause: RollbackCause::Takeover,
            lost_since_ms,
            last_counter,
            next_counter: self.numbers.id,
            are_sales_paused: self.pauses_sales(RollbackCause::Takeover),
        };
        self.add_rollback(venue, rollback)
    }

    /// Records that a diverged replica made sales that this ledger cannot restore. No ids are skipped, because the
    /// group has kept issuing them since the divergence.
    pub(crate) fn record_divergence(&mut self, venue: u32, lost_since_ms: u64) -> CommandResult {
        let earlier = rollback::read_all(&*self.tables.offices, venue)?;
        if earlier.iter().all(|earlier| earlier.lost_since_ms != lost_since_ms) {
            let rollback = Rollback {
                epoch: self.at.now_ms,
                cause: RollbackCause::Recovery,
                lost_since_ms,
                last_counter: self.numbers.id,
                next_counter: self.numbers.id,
                are_sales_paused: true,
            };
            self.add_rollback(venue, rollback)?;
        }
        Ok(Outcome::Done)
    }

    /// Reopens the online sales of the venue `only`, or of all venues.
    pub(crate) fn reopen_sales(&mut self, only: Option<u32>) -> CommandResult {
        let mut paused = self.memory.rollbacks.clone();
        paused.retain(|venue, latest| {
            only.is_none_or(|only| only == *venue)
                && latest.are_sales_paused
                && self.memory.sells_venue(*venue)
        });
        for (venue, latest) in &paused {
            self.save_rollback(*venue, Rollback { are_sales_paused: false, ..*latest })?;
        }
        Ok(Outcome::Treated { count: paused.len() as u32 })
    }

    /// Rejects an online sale while the venue's sales are paused. Tills and reservations do not call this.
    pub(crate) fn check_sales_open(&self, venue: u32) -> Result<(), Refusal> {
        self.memory.check_sales_open(venue)
    }

    /// Rejects returning money for an online payment while sales are paused. The gateway may already have
    /// refunded it, which the ledger learns only from a reconciliation.
    pub(crate) fn check_refunds_open(&self, order: &Order) -> Result<(), ApplyError> {
        if order.total == 0 || (order.is_paid_without_gateway() && !order.has_other_orders()) {
            return Ok(());
        }
        Ok(self.check_sales_open(order.performance.partition())?)
    }

    /// Returns the latest rollback of a venue, or of the branches of a group.
    pub(crate) fn latest_rollback(&self, partition: u32) -> Option<Rollback> {
        self.memory.rollbacks.get(&partition).copied()
    }

    /// Returns the epoch of the venue's latest rollback, or 0 if it had none.
    pub(crate) fn rollback_epoch(&self, venue: u32) -> u64 {
        self.latest_rollback(venue).map_or(0, |latest| latest.epoch)
    }

    /// Returns the number that tells this entry's notifications from all others about the venue. The log index
    /// alone recurs after a rollback.
    pub(crate) fn notification_index(&self, venue: u32) -> u64 {
        self.at.index.wrapping_add(self.rollback_epoch(venue))
    }

    fn pauses_sales(&self, cause: RollbackCause) -> bool {
        cause == RollbackCause::Restore || self.level >= levels::ROLLBACK_PAUSES
    }

    /// Appends a rollback. Sales that an earlier one paused stay paused.
    fn add_rollback(&mut self, partition: u32, mut rollback: Rollback) -> Result<(), FatalError> {
        rollback.epoch = rollback.epoch.max(self.rollback_epoch(partition).saturating_add(1));
        rollback.are_sales_paused |= self.check_sales_open(partition).is_err();
        self.save_rollback(partition, rollback)
    }

    fn save_rollback(&mut self, partition: u32, rollback: Rollback) -> Result<(), FatalError> {
        self.memory.rollbacks.insert(partition, rollback);
        self.tables.offices.put_record(group_scope(partition), rollback.epoch.into(), &rollback)
    }

    /// Stops all sales from the allotments that a group's branches hold. The next sale would reuse the order id and
    /// the seats of a lost one.
    fn stop_hosted_branches(&mut self, partition: u32) -> Result<(), FatalError> {
        let rows = &mut self.tables.offices;
        for (branch, _name) in rows.all::<HostedBranch>(group_scope(partition))? {
            for (allotment, _performance) in rows.all::<OpenAllotment>(branch)? {
                rows.delete_record::<AllottedSeatList>(branch, allotment)?;
            }
        }
        Ok(())
    }
}
