//! Applies the commands for [packages](crate::packages).

mod added_dates;
mod holds;
mod renewals;
mod reserved_seats;
mod sales;
mod seat_moves;

use std::collections::BTreeSet;

pub(crate) use self::sales::CheckedPackage;
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::command::Outcome;
use crate::ids::{OrderId, OrganizationId, PackageId, PerformanceId, RenewalId};
use crate::levels;
use crate::packages::{
    KeepingCursor, MAX_PACKAGES, Package, PackageAction, PackageCommand, PackageDate, PackageDefinition,
    PackageKind, PackageRefusal, Renewal, RenewalPhase, Subscription,
};
use crate::store::error::FatalError;
use crate::store::rows::{OfficeRows, group_scope};

/// The package orders and renewals that the current command has touched. Their seats and indexes are updated when it
/// ends, so that no other rule sees a seat change between its check and its use.
#[derive(Default)]
pub(crate) struct PackageChanges {
    pub(crate) orders: BTreeSet<OrderId>,
    /// The first orders of the subscriptions that another history has moved to other seats.
    pub(crate) adopted_moves: BTreeSet<OrderId>,
    renewals: BTreeSet<(PackageId, RenewalId)>,
    /// The first orders of the subscriptions whose seats on added dates may have to change.
    subscriptions: BTreeSet<(PackageId, OrderId)>,
}

impl PackageChanges {
    pub(crate) fn is_empty(&self) -> bool {
        self.orders.is_empty()
            && self.adopted_moves.is_empty()
            && self.renewals.is_empty()
            && self.subscriptions.is_empty()
    }
}

impl LedgerEntry<'_> {
    pub(crate) fn apply_package_command(&mut self, command: &PackageCommand) -> CommandResult {
        let id = command.package;
        let counted = |count: u32| Outcome::Treated { count };
        match &command.action {
            PackageAction::Hold(request) => {
                return self.hold_package(id, request).map(Outcome::PackageHeld);
            }
            PackageAction::Import { subscribers, seed } => {
                return self.import_subscribers(id, subscribers, *seed).map(counted);
            }
            PackageAction::Advance => {
                let mut package = self.load_package(id)?;
                self.advance_renewals(&mut package)?;
                return Ok(counted(package.has_due_step(self.at.now_ms).into()));
            }
            PackageAction::Save { seller, definition } => {
                self.define_package(id, *seller, definition)?;
                return Ok(Outcome::PackageSaved(id));
            }
            PackageAction::Delete => {
                // Deleting the package must not reset the seller's allowance of imported e-mail addresses.
                if self.load_package(id)?.imported_emails > 0 || self.has_subscribers(id)? {
                    return Err(PackageRefusal::InUse.into());
                }
                self.tables.offices.delete_record::<Package>(group_scope(id.partition()), id.0)?;
            }
            PackageAction::Invite => {
                let package = self.load_renewing_package(id)?;
                self.save_package(&Package { invites: true, ..package })?;
            }
            PackageAction::Notified { renewals, notices } => self.record_notices(id, renewals, *notices)?,
            PackageAction::Release(renewal) => self.release_renewal(id, *renewal)?,
            PackageAction::Erase(renewal) => self.erase_renewal(id, *renewal)?,
            PackageAction::TakeAddedDate(request) => {
                return self.take_added_date(id, request);
            }
            PackageAction::ReleaseAddedDate { performance, subscription } => {
                self.release_added_date(id, *performance, *subscription)?;
            }
        }
        Ok(Outcome::Done)
    }

    pub(crate) fn finish_package_changes(&mut self) -> Result<(), FatalError> {
        while let Some(order) = self.package_changes.orders.pop_first() {
            if self.memory.sells_venue(order.partition()) {
                self.update_subscription(order)?;
            }
        }
        while let Some(first) = self.package_changes.adopted_moves.pop_first() {
            self.follow_adopted_move(first)?;
        }
        while let Some((package, id)) = self.package_changes.renewals.pop_first() {
            if self.memory.sells_venue(package.partition())
                && let Some(renewal) = self.tables.offices.one::<Renewal>(package.0, id.0)?
            {
                self.update_reserved_seats(&renewal)?;
            }
        }
        // A renewal that was just booked has freed its seats by now.
        while let Some((id, first)) = self.package_changes.subscriptions.pop_first() {
            if self.memory.sells_venue(id.partition())
                && let Some(package) = self.find_package(id)?.filter(|package| !package.added.is_empty())
            {
                self.update_reserved_dates(&package, first)?;
            }
        }
        Ok(())
    }

    fn define_package(
        &mut self,
        id: PackageId,
        seller: OrganizationId,
        definition: &PackageDefinition,
    ) -> Result<(), ApplyError> {
        definition.check()?;
        if definition.performances[0].partition() != id.partition() {
            return Err(PackageRefusal::InvalidPerformances.into());
        }
        let old = self.find_package(id)?;
        if let Some(old) = &old {
            self.check_package_edit(old, seller, definition)?;
        } else if self
            .tables
            .offices
            .items_between::<Package>(group_scope(id.partition()), 0, u128::MAX)?
            .len()
            >= MAX_PACKAGES
        {
            return Err(PackageRefusal::TooMany.into());
        }
        if let Some(previous) = definition.previous()
            && (previous == id
                || previous.partition() != id.partition()
                || self
                    .find_package(previous)?
                    .is_none_or(|known| !known.is_fixed() || known.seller != seller))
        {
            return Err(PackageRefusal::InvalidRenewal.into());
        }
        let dates = self.package_dates(&definition.performances)?;
        let currency = dates.first().ok_or(PackageRefusal::InvalidPerformances)?.terms.currency;
        // The shares change only with the package's own prices, not with those of single tickets.
        let unchanged = old.as_ref().filter(|old| {
            let before = &old.definition;
            old.currency == currency
                && before.kind == definition.kind
                && before.performances == definition.performances
                && before.prices == definition.prices
        });
        let shares =
            unchanged.map_or_else(|| definition.derive_shares(&dates), |old| Ok(old.shares.clone()))?;
        let series = old
            .as_ref()
            .filter(|_old| definition.kind == PackageKind::Fixed && self.level >= levels::ADDED_DATES);
        if let Some(old) = series
            && self.has_subscribers(id)?
        {
            self.check_added_dates(old, &dates)?;
        }
        // All checks passed; no rejection past this point.
        let added =
            series.map(|old| self.change_added_dates(old, definition)).transpose()?.unwrap_or_default();
        let keeping = series.and_then(|old| {
            let has_new_date = added.iter().any(|date| !old.added.contains(date));
            if has_new_date { Some(KeepingCursor::Subscription(OrderId(0))) } else { old.keeping }
        });
        let (subscriptions, renewal_count, imported_emails) =
            old.as_ref().map_or((0, 0, 0), |old| (old.subscriptions, old.renewal_count, old.imported_emails));
        let continued = old.filter(|old| old.definition.previous() == definition.previous());
        let mut package = Package {
            id,
            seller,
            currency,
            definition: definition.clone(),
            shares,
            invites: continued.as_ref().is_some_and(|old| old.invites),
            subscriptions,
            renewal_count,
            imported_emails,
            phase: if definition.renewal.is_some() { RenewalPhase::Preparing } else { RenewalPhase::Idle },
            prepared_through: continued.map_or(OrderId(0), |old| old.prepared_through),
            ends_at_ms: dates.iter().map(|date| date.terms.starts_at_ms).max().unwrap_or(0),
            added,
            keeping,
        };
        Ok(self.advance_renewals(&mut package)?)
    }

    fn check_package_edit(
        &self,
        old: &Package,
        seller: OrganizationId,
        new: &PackageDefinition,
    ) -> Result<(), ApplyError> {
        if old.seller != seller {
            return Err(PackageRefusal::Unknown.into());
        }
        let before = &old.definition;
        // Below this level, no seats would be kept at an added performance.
        let extends_series = self.level < levels::ADDED_DATES
            && new.kind == PackageKind::Fixed
            && new.performances.iter().any(|id| !before.performances.contains(id));
        if ((before.kind != new.kind || extends_series) && self.has_subscribers(old.id)?)
            || (new.renewal.is_none() && self.tables.offices.has_any::<Renewal>(old.id.0)?)
        {
            return Err(PackageRefusal::InUse.into());
        }
        Ok(())
    }

    fn has_subscribers(&self, id: PackageId) -> Result<bool, FatalError> {
        Ok(self.tables.offices.has_any::<Subscription>(id.0)?
            || self.tables.offices.has_any::<Renewal>(id.0)?)
    }

    /// Skips the performances that were withdrawn.
    fn package_dates(&mut self, performances: &[PerformanceId]) -> Result<Vec<PackageDate>, FatalError> {
        let mut dates = Vec::new();
        for id in performances {
            if let Some(inventory) = self.memory.inventory(&self.tables, *id, self.at.index)? {
                let categories = inventory.plan.category_keys.clone();
                let date = PackageDate::new(*id, &inventory.offer, categories, self.at.now_ms);
                dates.push(date.with_stock(self.load_stock(*id)?));
            }
        }
        Ok(dates)
    }

    fn find_package(&self, id: PackageId) -> Result<Option<Package>, FatalError> {
        self.tables.offices.one(group_scope(id.partition()), id.0)
    }

    fn load_package(&self, id: PackageId) -> Result<Package, ApplyError> {
        Ok(self.find_package(id)?.ok_or(PackageRefusal::Unknown)?)
    }

    fn load_renewing_package(&self, id: PackageId) -> Result<Package, ApplyError> {
        let package = self.load_package(id)?;
        if package.accepts_renewals(self.at.now_ms) {
            Ok(package)
        } else {
            Err(PackageRefusal::RenewalClosed.into())
        }
    }

    fn save_package(&mut self, package: &Package) -> Result<(), FatalError> {
        self.tables.offices.put_record(group_scope(package.id.partition()), package.id.0, package)
    }
}

impl From<PackageRefusal> for ApplyError {
    fn from(refusal: PackageRefusal) -> Self {
        Self::Refused(refusal.into())
    }
}
