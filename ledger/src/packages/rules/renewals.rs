//! Preparing, importing, releasing and erasing renewals.

use std::collections::btree_map::{BTreeMap, Entry};

use crate::apply::{ApplyError, LedgerEntry};
use crate::catalog::layout::Layout;
use crate::catalog::rules::setup::seat_names;
use crate::command::{SeatOrArea, Secret};
use crate::customers::contact_records::CustomerRecord;
use crate::customers::identity::CustomerRows;
use crate::ids::{OrderId, PackageId, PerformanceId, RenewalId};
use crate::orders::order::Order;
use crate::packages::{
    MAX_RENEWALS, Package, PackageDate, PackageRefusal, RENEWALS_PER_STEP, Renewal, RenewalPhase,
    RenewalStatus, SeatMap, Subscriber, Subscription,
};
use crate::privacy::rules::erased_tables::Erased;
use crate::store::error::FatalError;
use crate::store::rows::{OfficeRows, group_scope};
use crate::store::tables;

impl LedgerEntry<'_> {
    /// Takes the package's due step, if any, and saves the package.
    pub(super) fn advance_renewals(&mut self, package: &mut Package) -> Result<(), FatalError> {
        if let Some(cursor) = package.keeping {
            package.keeping = self.keep_added_dates(package, cursor)?;
        }
        if package.has_due_renewal_step(self.at.now_ms) {
            package.phase = match package.phase {
                RenewalPhase::Preparing => self.prepare_renewals(package)?,
                RenewalPhase::Open(first) => self.release_renewals(package.id, first)?,
                RenewalPhase::Closed | RenewalPhase::Idle => {
                    let ids = self.tables.offices.items_down_from::<Renewal>(
                        package.id.0,
                        u128::MAX,
                        RENEWALS_PER_STEP,
                    )?;
                    ids.iter().try_for_each(|id| self.erase_renewal(package.id, RenewalId(*id)))?;
                    if ids.len() < RENEWALS_PER_STEP { RenewalPhase::Idle } else { RenewalPhase::Closed }
                }
            };
        }
        self.save_package(package)
    }

    /// Returns the number of new renewals.
    pub(super) fn import_subscribers(
        &mut self,
        id: PackageId,
        subscribers: &[Subscriber],
        seed: Secret,
    ) -> Result<u32, ApplyError> {
        let mut package = self.load_renewing_package(id)?;
        let dates = PackageDate::remaining(self.package_dates(&package.definition.performances)?);
        let plan =
            self.inventory(dates.first().ok_or(PackageRefusal::RenewalClosed)?.performance)?.plan.clone();
        let exists = |(place, _ticket_type): &(SeatOrArea, String)| match *place {
            SeatOrArea::Seat(seat) => (seat as usize) < plan.seats.len(),
            SeatOrArea::Area(area) => usize::from(area) < plan.areas.len(),
        };
        if subscribers.len() > RENEWALS_PER_STEP {
            return Err(PackageRefusal::TooMany.into());
        }
        let known = self.tables.offices.items_between::<Renewal>(id.0, 0, u128::MAX)?;
        let mut added: Vec<Renewal> = Vec::new();
        for subscriber in subscribers {
            subscriber.check()?;
            if !subscriber.seats.iter().all(exists) {
                return Err(PackageRefusal::InvalidSubscriber.into());
            }
            let renewal = subscriber.renewal_id(id);
            if known.binary_search(&renewal.0).is_err()
                && added.iter().all(|other| other.id != renewal)
                && !self.is_imported_under_other_id(id, subscriber)?
            {
                let mut renewal = Renewal::new(id, renewal, subscriber.clone(), seed);
                renewal.contact.enter(&subscriber.contact, self.at.now_ms);
                added.push(renewal);
            }
        }
        if known.len() + added.len() > MAX_RENEWALS {
            return Err(PackageRefusal::TooMany.into());
        }
        // All checks passed; no rejection past this point.
        let count = added.len() as u32;
        package.renewal_count += count;
        package.imported_emails +=
            added.iter().filter(|renewal| !renewal.buyer.email.is_empty()).count() as u32;
        self.save_package(&package)?;
        self.add_renewals(&dates, &mut added)?;
        if self.has_customers() {
            added.iter().try_for_each(|renewal| self.import_subscribers_customer(renewal, package.seller))?;
        }
        Ok(count)
    }

    pub(super) fn record_notices(
        &mut self,
        package: PackageId,
        ids: &[RenewalId],
        notices: u8,
    ) -> Result<(), ApplyError> {
        if ids.len() > RENEWALS_PER_STEP {
            return Err(PackageRefusal::TooMany.into());
        }
        for id in ids {
            if let Some(renewal) = self.tables.offices.one::<Renewal>(package.0, id.0)? {
                self.tables.offices.put_record(package.0, id.0, &Renewal { notices, ..renewal })?;
            }
        }
        Ok(())
    }

    /// Makes the worker that sends invitations look at the package's renewals again.
    pub(crate) fn recheck_renewal_notices(&mut self, id: PackageId) -> Result<(), FatalError> {
        let Some(mut package) = self.find_package(id)? else { return Ok(()) };
        package.renewal_count += 1;
        self.save_package(&package)
    }

    pub(super) fn release_renewal(&mut self, package: PackageId, id: RenewalId) -> Result<(), ApplyError> {
        let renewal = self.load_renewal(package, id)?;
        if matches!(renewal.status, RenewalStatus::Renewed(_)) {
            return Err(PackageRefusal::RenewalClosed.into());
        }
        Ok(self.save_renewal(&Renewal { status: RenewalStatus::Released, ..renewal })?)
    }

    pub(crate) fn erase_renewal(&mut self, package: PackageId, id: RenewalId) -> Result<(), FatalError> {
        let Some(renewal) = self.tables.offices.one::<Renewal>(package.0, id.0)? else { return Ok(()) };
        self.revive_reserved_seats(&renewal)?;
        self.update_links(CustomerRecord::Renewal(package, id), renewal.customer, None)?;
        self.note_erased(Erased::OfficeRow);
        self.tables.offices.delete_record::<Renewal>(package.0, id.0)
    }

    /// Erases the renewals that name the buyer of a package's order: the one that it completed, and next season's.
    pub(crate) fn erase_renewals_of(&mut self, order: &Order) -> Result<(), FatalError> {
        let Some(sale) = self.load_supplement(order.id)?.package else { return Ok(()) };
        let mut renewals = Vec::from_iter(sale.renewal.map(|id| (sale.package, id)));
        if let Some(first) = sale.first_order() {
            let packages =
                self.tables.offices.items_between::<Package>(group_scope(first.partition()), 0, u128::MAX)?;
            renewals.extend(packages.into_iter().map(|id| (PackageId(id), RenewalId(first.0))));
        }
        for (package, id) in renewals {
            // The erasure of another payer does not concern the subscriber.
            let subscriber = self.linked_customer(CustomerRecord::Renewal(package, id))?;
            if subscriber
                .is_none_or(|subscriber| order.buyer.is_identified() && subscriber.owns(&order.buyer))
            {
                self.erase_renewal(package, id)?;
            }
        }
        Ok(())
    }

    /// Updates next season's open renewals after the set that includes `order` was booked or canceled, or its buyer
    /// was changed.
    pub(crate) fn update_next_renewals(&mut self, order: OrderId) -> Result<(), FatalError> {
        let Some(sale) = self.load_supplement(order)?.package else { return Ok(()) };
        let Some(first) = sale.first_order().filter(|_id| sale.is_fixed) else { return Ok(()) };
        for (id, mut next) in self.tables.offices.all::<Package>(group_scope(first.partition()))? {
            if next.definition.previous() != Some(sale.package) || !next.accepts_renewals(self.at.now_ms) {
                continue;
            }
            match (self.tables.offices.one::<Renewal>(id, first.0)?, self.latest_active_order(&sale)?) {
                (None, _) => self.renew_subscriptions(&mut next, &[first])?,
                (Some(old), None) if old.status == RenewalStatus::Open => {
                    self.erase_renewal(next.id, old.id)?
                }
                (Some(old), Some(latest)) if old.status == RenewalStatus::Open => {
                    // The old link may have been e-mailed to a stranger.
                    let secret = Renewal::link_secret(next.id, old.id, latest.secret);
                    let mut renewal = Renewal { buyer: latest.buyer, secret, notices: 0, ..old };
                    self.inherit_subscriber(&mut renewal, latest.id)?;
                    self.save_renewal(&renewal)?;
                    self.note_erased(Erased::OfficeRow);
                    next.renewal_count += 1;
                }
                (Some(_closed), _) => {}
            }
            self.save_package(&next)?;
        }
        Ok(())
    }

    /// For going live: deletes the renewals of test subscriptions, and gives imported subscribers their seats back.
    pub(crate) fn reset_sandbox_renewals(&mut self, performance: PerformanceId) -> Result<(), FatalError> {
        for (id, package) in self.tables.offices.all::<Package>(group_scope(performance.partition()))? {
            if !package.definition.performances.contains(&performance) {
                continue;
            }
            package.added.iter().try_for_each(|added| self.revive_added_date(added))?;
            for (_id, mut renewal) in self.tables.offices.all::<Renewal>(id)? {
                if renewal.previous_order.is_some() {
                    self.erase_renewal(package.id, renewal.id)?;
                } else if renewal.status != RenewalStatus::Released {
                    renewal.status = RenewalStatus::Open;
                    renewal.notices = 0;
                    self.save_renewal(&renewal)?;
                }
            }
            self.save_package(&Package {
                invites: false,
                subscriptions: 0,
                phase: package
                    .definition
                    .renewal
                    .map_or(RenewalPhase::Idle, |_terms| RenewalPhase::Open(RenewalId(0))),
                ..package
            })?;
        }
        Ok(())
    }

    pub(super) fn load_renewal(&self, package: PackageId, id: RenewalId) -> Result<Renewal, ApplyError> {
        Ok(self.tables.offices.one::<Renewal>(package.0, id.0)?.ok_or(PackageRefusal::UnknownRenewal)?)
    }

    /// Stores a renewal. Its seats follow its status when the command ends.
    pub(super) fn save_renewal(&mut self, renewal: &Renewal) -> Result<(), FatalError> {
        self.package_changes.renewals.insert((renewal.package, renewal.id));
        self.put_renewal(renewal)
    }

    fn release_renewals(&mut self, package: PackageId, first: RenewalId) -> Result<RenewalPhase, FatalError> {
        let rows = self.tables.offices.some::<Renewal>(package.0, first.0, RENEWALS_PER_STEP + 1)?;
        let next = rows.get(RENEWALS_PER_STEP).map(|(_id, renewal)| renewal.id);
        for (_id, renewal) in rows.into_iter().take(RENEWALS_PER_STEP) {
            if renewal.status == RenewalStatus::Open {
                self.save_renewal(&Renewal { status: RenewalStatus::Released, ..renewal })?;
            }
        }
        Ok(next.map_or(RenewalPhase::Closed, RenewalPhase::Open))
    }

    fn prepare_renewals(&mut self, package: &mut Package) -> Result<RenewalPhase, FatalError> {
        let previous = package.definition.previous().filter(|_id| package.accepts_renewals(self.at.now_ms));
        let Some(previous) = previous else { return Ok(RenewalPhase::Open(RenewalId(0))) };
        let from = package.prepared_through.0 + 1;
        let rows = self.tables.offices.some::<Subscription>(previous.0, from, RENEWALS_PER_STEP)?;
        let ids: Vec<OrderId> = rows.into_iter().map(|(id, _entry)| OrderId(id)).collect();
        package.prepared_through = ids.last().copied().unwrap_or(package.prepared_through);
        self.renew_subscriptions(package, &ids)?;
        Ok(if ids.len() < RENEWALS_PER_STEP {
            RenewalPhase::Open(RenewalId(0))
        } else {
            RenewalPhase::Preparing
        })
    }

    /// Creates the renewals that these subscriptions lack. The caller must save the package.
    fn renew_subscriptions(&mut self, package: &mut Package, ids: &[OrderId]) -> Result<(), FatalError> {
        let dates = PackageDate::remaining(self.package_dates(&package.definition.performances)?);
        let Some(first_date) = dates.first() else { return Ok(()) };
        let mut matches = BTreeMap::new();
        let mut renewals = Vec::new();
        for id in ids {
            let Some((mut renewal, old_map)) = self.renewal_of(package.id, *id)? else { continue };
            if old_map != first_date.seat_map() {
                if let Entry::Vacant(entry) = matches.entry(old_map) {
                    entry.insert(self.match_seats(old_map, first_date.seat_map())?);
                }
                for (old, ticket_type) in std::mem::take(&mut renewal.seats) {
                    match matches[&old_map].get(&old) {
                        Some(new) => renewal.seats.push((*new, ticket_type)),
                        None => renewal.missing_seats += 1,
                    }
                }
            }
            renewals.push(renewal);
        }
        package.renewal_count += renewals.len() as u32;
        self.add_renewals(&dates, &mut renewals)
    }

    /// Returns a new renewal of the subscription that starts with `first`, and the seat map of its seats.
    fn renewal_of(
        &mut self,
        package: PackageId,
        first: OrderId,
    ) -> Result<Option<(Renewal, SeatMap)>, FatalError> {
        let Some(subscribed) = self.subscribed_seats(first)? else { return Ok(None) };
        let latest = &subscribed.latest;
        // A subscriber whom a clerk entered without a name keeps no seats, like one who was erased.
        if !latest.buyer.is_identified()
            || self.is_erasure_requested(latest)?
            || self.tables.offices.one::<Renewal>(package.0, first.0)?.is_some()
        {
            return Ok(None);
        }
        let (seats, seat_map) = subscribed.at(&self.inventory_mut(latest.performance)?.offer.terms);
        let subscriber = Subscriber::new(latest.buyer.clone(), seats);
        let mut renewal = Renewal::new(package, RenewalId(first.0), subscriber, latest.secret);
        renewal.previous_order = Some(first);
        self.inherit_subscriber(&mut renewal, latest.id)?;
        Ok(Some((renewal, seat_map)))
    }

    /// Pairs the seats and areas that have the same names in two seat maps.
    pub(super) fn match_seats(
        &self,
        old: SeatMap,
        new: SeatMap,
    ) -> Result<BTreeMap<SeatOrArea, SeatOrArea>, FatalError> {
        let read = |(hall, version): SeatMap| tables::read_layout(&*self.tables.layouts, hall, version);
        let (Some(old), Some(new)) = (read(old)?, read(new)?) else { return Ok(BTreeMap::new()) };
        let new = by_name(&new);
        let pairs = by_name(&old).into_iter().filter_map(|(name, place)| Some((place, *new.get(&name)?)));
        Ok(pairs.collect())
    }
}

fn by_name(layout: &Layout) -> BTreeMap<(&str, &str, &str), SeatOrArea> {
    let seats = seat_names(layout).into_iter().zip((0..).map(SeatOrArea::Seat));
    let areas = layout.areas.iter().map(|area| (area.name.as_str(), "", "")).zip((0..).map(SeatOrArea::Area));
    seats.chain(areas).collect()
}
