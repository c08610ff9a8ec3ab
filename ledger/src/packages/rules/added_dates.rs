//! Keeping, selling and releasing subscribers' seats on [added dates](crate::packages::AddedDateRequest).

use super::reserved_seats::revive;
use crate::apply::{ApplyError, LedgerEntry};
use crate::box_office::OfficeOutcome;
use crate::box_office::counter_pricing::PricedSale;
use crate::box_office::rules::RESERVATION_HOLDER;
use crate::box_office::till::Reservation;
use crate::command::{HoldRequest, Holder, Outcome, SeatOrArea};
use crate::customers::contact_records::CustomerRecord;
use crate::holds::hold::Hold;
use crate::holds::rules::lifecycle::ValidatedHold;
use crate::holds::rules::seat_selection;
use crate::ids::{HoldId, OrderId, PackageId, PerformanceId, RenewalId};
use crate::orders::history::Actor;
use crate::orders::order::{Buyer, Order};
use crate::orders::rules::history::Cause;
use crate::packages::{
    AddedDate, AddedDateRequest, KeepingCursor, Package, PackageDate, PackageDefinition, PackageHold,
    PackageRefusal, PackageSale, RENEWALS_PER_STEP, Renewal, RenewalStatus, ReservedDate, ReservedSeats,
    Subscription, is_upcoming, select_typed_seats,
};
use crate::pricing::SaleKind;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::store::tables;
use crate::store::tables::KillRecord;

/// A subscription on an added date.
struct Subscriber {
    latest: Order,
    /// Empty if the date has another seat map.
    seats: Vec<(SeatOrArea, String)>,
}

impl LedgerEntry<'_> {
    /// Rejects a new date on which the subscribers' seats could not be kept. `dates` are those of the new definition.
    pub(super) fn check_added_dates(
        &mut self,
        old: &Package,
        dates: &[PackageDate],
    ) -> Result<(), ApplyError> {
        let before = self.package_dates(&old.definition.performances)?;
        let last = before.iter().max_by_key(|date| date.terms.starts_at_ms);
        for date in dates.iter().filter(|date| !old.definition.performances.contains(&date.performance)) {
            if self.upcoming_date(date.performance)?.is_none() {
                return Err(PackageRefusal::DateNotUpcoming.into());
            }
            if last.is_some_and(|last| last.seat_map() != date.seat_map()) {
                return Err(PackageRefusal::SeatMapsDiffer.into());
            }
        }
        Ok(())
    }

    /// Returns the added dates of a changed series, and frees the seats on those that it loses.
    pub(super) fn change_added_dates(
        &mut self,
        old: &Package,
        new: &PackageDefinition,
    ) -> Result<Vec<AddedDate>, FatalError> {
        let (mut added, removed): (Vec<AddedDate>, Vec<AddedDate>) =
            old.added.iter().partition(|date| new.performances.contains(&date.performance));
        removed.iter().try_for_each(|date| self.revive_added_date(date))?;
        for id in new.performances.iter().filter(|id| !old.definition.performances.contains(id)) {
            added.push(AddedDate { performance: *id, kill: self.next_id(*id), is_released: false });
        }
        Ok(added)
    }

    /// Keeps seats for a bounded number of subscriptions and then of open renewals. Returns the next cursor.
    pub(super) fn keep_added_dates(
        &mut self,
        package: &Package,
        cursor: KeepingCursor,
    ) -> Result<Option<KeepingCursor>, FatalError> {
        let from = match cursor {
            KeepingCursor::Renewal(from) => from,
            KeepingCursor::Subscription(from) => {
                let rows =
                    self.tables.offices.some::<Subscription>(package.id.0, from.0, RENEWALS_PER_STEP + 1)?;
                for (id, _entry) in rows.iter().take(RENEWALS_PER_STEP) {
                    self.update_reserved_dates(package, OrderId(*id))?;
                }
                if let Some((next, _entry)) = rows.get(RENEWALS_PER_STEP) {
                    return Ok(Some(KeepingCursor::Subscription(OrderId(*next))));
                }
                RenewalId(0)
            }
        };
        let ids = self.tables.offices.some::<Renewal>(package.id.0, from.0, RENEWALS_PER_STEP + 1)?;
        let next = ids.get(RENEWALS_PER_STEP).map(|(_id, renewal)| KeepingCursor::Renewal(renewal.id));
        let mut renewals: Vec<Renewal> = ids.into_iter().take(RENEWALS_PER_STEP).map(|row| row.1).collect();
        renewals.retain(|renewal| renewal.status == RenewalStatus::Open);
        for added in &package.added {
            let Some(date) = self.upcoming_date(added.performance)? else { continue };
            let lacks_date =
                |renewal: &mut Renewal| renewal.kept.iter().all(|kept| kept.performance != date.performance);
            let mut lacking: Vec<Renewal> = renewals.extract_if(.., lacks_date).collect();
            self.add_renewals(&[date], &mut lacking)?;
            renewals.append(&mut lacking);
        }
        Ok(next)
    }

    /// Makes the kept seats and reservations of a subscription match its current state.
    pub(super) fn update_reserved_dates(
        &mut self,
        package: &Package,
        first: OrderId,
    ) -> Result<(), FatalError> {
        let Some(sale) = self.load_supplement(first)?.package else { return Ok(()) };
        for added in package.added.iter().filter(|added| !sale.includes(added.performance)) {
            let Some(date) = self.upcoming_date(added.performance)? else { continue };
            let mut row = self.load_reserved_date(added, first)?;
            let subscriber = self.subscriber_on(&date, first)?.filter(|_subscriber| !row.is_released);
            self.revive_kill_part(&row.kept)?;
            row.kept = ReservedDate::new(added).kept;
            if let Some(id) = row.reservation {
                row.reservation = self.end_outdated_reservation(id, subscriber.as_ref())?;
            }
            let has_no_seats = row.order.is_none() && row.reservation.is_none();
            if let Some(subscriber) = subscriber.filter(|_subscriber| has_no_seats && !added.is_released) {
                let inventory = self.inventory_mut(added.performance)?;
                for (place, _ticket_type) in subscriber.seats {
                    if let SeatOrArea::Seat(seat) = place
                        && inventory.is_free(seat)
                    {
                        row.kept.seats.push(seat);
                    }
                }
                row.kept.seats.sort_unstable();
                let kill = self.added_date_kill(&row.kept);
                self.restore_kills(added.performance, vec![(added.kill, kill)])?;
            }
            self.tables.offices.put_record(added.performance.0, first.0, &row)?;
        }
        Ok(())
    }

    /// Records whether the order for an added date has a valid ticket. A new one inherits the subscriber's customer.
    pub(super) fn update_added_order(
        &mut self,
        sale: &PackageSale,
        first: OrderId,
    ) -> Result<(), FatalError> {
        let Some((performance, order)) = sale.orders.first().copied() else { return Ok(()) };
        let Some(mut row) = self.tables.offices.one::<ReservedDate>(performance.0, first.0)? else {
            return Ok(());
        };
        if let Some(booked) = sale.latest_active_order(&*self.tables.orders)? {
            if row.order.replace(order).is_none()
                && let Some(own) = self.subscribed_seats(first)?
                && !self
                    .pass_customer_on(CustomerRecord::Order(own.latest.id), CustomerRecord::Order(order))?
                && own.latest.buyer.email.eq_ignore_ascii_case(&booked.buyer.email)
            {
                let mut supplement = self.load_supplement(order)?;
                if supplement.customer.is_none() {
                    supplement.contact.merge(&self.load_supplement(own.latest.id)?.contact);
                }
                self.save_supplement(order, &supplement)?;
            }
        } else if row.order == Some(order) {
            row.order = None;
        }
        self.package_changes.subscriptions.insert((sale.package, first));
        self.tables.offices.put_record(performance.0, first.0, &row)
    }

    /// Returns the subscriber for whom one of these sets was reserved on an added date.
    pub(crate) fn subscriber_of_added_date(&self, sets: &[PackageHold]) -> Result<Option<Buyer>, FatalError> {
        let Some(first) = sets.iter().find_map(|set| set.added_to) else { return Ok(None) };
        Ok(self.subscribed_seats(first)?.map(|subscribed| subscribed.latest.buyer))
    }

    /// Books or reserves those of a subscriber's seats that are kept or free.
    pub(super) fn take_added_date(
        &mut self,
        id: PackageId,
        request: &AddedDateRequest,
    ) -> Result<Outcome, ApplyError> {
        let AddedDateRequest { subscription: first, performance, secret, comp_by } = *request;
        let package = self.load_package(id)?;
        let mut row = self.load_open_date(&package, performance, first)?;
        self.check_sales_open(id.partition())?;
        let date = self.upcoming_date(performance)?.ok_or(PackageRefusal::DateNotUpcoming)?;
        let Subscriber { latest, mut seats } =
            self.subscriber_on(&date, first)?.ok_or(PackageRefusal::NoReservedSeats)?;
        let mut inventory = self.inventory(performance)?.clone();
        revive(&mut inventory, &row.kept)?;
        seats.retain(|(place, _type)| !matches!(place, SeatOrArea::Seat(seat) if !inventory.is_free(*seat)));
        if seats.is_empty() || row.reservation.is_some() || self.is_erasure_requested(&latest)? {
            return Err(PackageRefusal::NoReservedSeats.into());
        }
        let selection = select_typed_seats(&seats, &date.terms.concessions);
        let chosen = seat_selection::select_seats(&inventory, &selection, self.limits.max_seats_per_hold())?;
        let kind = if comp_by.is_some() { SaleKind::Comp } else { SaleKind::Counter };
        let expires_at_ms = date.terms.starts_at_ms;
        let mut set =
            package.price_set(&[date], &[(performance, chosen)], kind, self.at.now_ms, self.steps)?;
        // All checks passed; no rejection past this point.
        self.revive_kill_part(&row.kept)?;
        let (_performance, PricedSale { places, pricing }) = set.dates.remove(0);
        let currency = package.currency;
        let granted = ValidatedHold {
            places,
            customers: Vec::new(),
            ticket_limit: 0,
            currency,
            expires_at_ms,
            pricing,
        };
        let holder = comp_by.map_or(RESERVATION_HOLDER, Holder::Account);
        let (hold_id, hold) =
            self.make_hold(&HoldRequest { performance, holder, selection, secret, options: None }, granted)?;
        let set = PackageHold {
            package: id,
            is_fixed: false,
            renewal: None,
            holds: vec![(performance, hold_id)],
            shares: set.shares.remove(0),
            added_to: Some(first),
        };
        row.kept.seats.clear();
        row.is_released = false;
        row.reservation = comp_by.is_none().then_some(hold_id);
        self.tables.offices.put_record(performance.0, first.0, &row)?;
        let Some(by) = comp_by else {
            let mut phone = self.load_supplement(latest.id)?.contact.phone.text;
            if latest.buyer.name.is_empty() {
                // Only a change of the name shows that an erasure must end the reservation.
                phone.clear();
            }
            let reservation = Reservation { name: latest.buyer.name, phone, until_ms_before: 0 };
            self.save_hold(hold_id, &hold)?;
            self.tables.offices.put_record(performance.0, hold_id.0, &reservation)?;
            self.tables.offices.put_record(performance.0, hold_id.0, &set)?;
            self.pass_customer_on(
                CustomerRecord::Order(latest.id),
                CustomerRecord::Reservation(performance, hold_id),
            )?;
            return Ok(OfficeOutcome::Reserved(hold_id).into());
        };
        let outcome =
            self.book_comp(hold_id, hold, &latest.buyer, &Cause { reason: "", actor: Actor::Account(by) })?;
        if let Outcome::Ordered { order, .. } = outcome {
            let order = self.load_order(order)?;
            self.record_ordered_sets(vec![set], &[order])?;
        }
        Ok(outcome)
    }

    /// Puts the kept seats of one subscription on sale, or those of all.
    pub(super) fn release_added_date(
        &mut self,
        id: PackageId,
        performance: PerformanceId,
        subscription: Option<OrderId>,
    ) -> Result<(), ApplyError> {
        let mut package = self.load_package(id)?;
        if let Some(first) = subscription {
            let row = self.load_open_date(&package, performance, first)?;
            self.package_changes.subscriptions.insert((id, first));
            self.tables.offices.put_record(
                performance.0,
                first.0,
                &ReservedDate { is_released: true, ..row },
            )?;
            return Ok(());
        }
        let added = package.added.iter_mut().find(|added| added.performance == performance);
        let added = added.ok_or(PackageRefusal::NoReservedSeats)?;
        added.is_released = true;
        self.revive_added_date(added)?;
        Ok(self.save_package(&package)?)
    }

    /// Frees the seats of all subscriptions. The work is bounded by the size of the hall.
    pub(super) fn revive_added_date(&mut self, added: &AddedDate) -> Result<(), FatalError> {
        let Some(mut kill) = tables::read_record::<KillRecord>(&*self.tables.kills, added.kill)? else {
            return Ok(());
        };
        let seats = std::mem::take(&mut kill.seats);
        self.save_kill(added.kill, &kill)?;
        let kept = ReservedSeats { performance: added.performance, kill: added.kill, seats };
        revive(self.inventory_mut(added.performance)?, &kept)
    }

    /// Returns the reservation if it stays open. One that is being paid always does.
    fn end_outdated_reservation(
        &mut self,
        id: HoldId,
        subscriber: Option<&Subscriber>,
    ) -> Result<Option<HoldId>, FatalError> {
        let Some(hold) = tables::read_hold(&*self.tables.holds, id.0)? else { return Ok(None) };
        let reservation = self.tables.offices.one::<Reservation>(hold.performance.0, id.0)?;
        let is_current = subscriber.zip(reservation).is_some_and(|(subscriber, reservation)| {
            subscriber.latest.buyer.name == reservation.name && subscriber.has_seats_of(&hold)
        });
        if is_current || hold.order.is_some() {
            return Ok(Some(id));
        }
        self.free_hold(id, &hold)?;
        Ok(None)
    }

    /// Returns the row of a subscription that has no ticket for an added date.
    fn load_open_date(
        &self,
        package: &Package,
        performance: PerformanceId,
        first: OrderId,
    ) -> Result<ReservedDate, ApplyError> {
        let is_added = package.added.iter().any(|added| added.performance == performance);
        let is_subscribed = self.tables.offices.one::<Subscription>(package.id.0, first.0)?.is_some();
        let row = self.tables.offices.one::<ReservedDate>(performance.0, first.0)?;
        Ok(row
            .filter(|row| is_added && is_subscribed && row.order.is_none())
            .ok_or(PackageRefusal::NoReservedSeats)?)
    }

    fn load_reserved_date(&self, added: &AddedDate, first: OrderId) -> Result<ReservedDate, FatalError> {
        Ok(self.tables.offices.one(added.performance.0, first.0)?.unwrap_or_else(|| ReservedDate::new(added)))
    }

    fn subscriber_on(
        &mut self,
        date: &PackageDate,
        first: OrderId,
    ) -> Result<Option<Subscriber>, FatalError> {
        let Some(subscribed) = self.subscribed_seats(first)? else { return Ok(None) };
        let Some(own) = self.package_dates(&[subscribed.latest.performance])?.pop() else { return Ok(None) };
        let (mut seats, seat_map) = subscribed.at(&own.terms);
        seats.retain(|_seat| seat_map == date.seat_map());
        Ok(Some(Subscriber { latest: subscribed.latest, seats }))
    }

    fn upcoming_date(&mut self, performance: PerformanceId) -> Result<Option<PackageDate>, FatalError> {
        let now_ms = self.at.now_ms;
        let inventory = self.memory.inventory(&self.tables, performance, self.at.index)?;
        if !inventory.is_some_and(|inventory| is_upcoming(&inventory.offer, now_ms)) {
            return Ok(None);
        }
        Ok(self.package_dates(&[performance])?.pop())
    }

    fn added_date_kill(&self, kept: &ReservedSeats) -> KillRecord {
        KillRecord {
            performance: kept.performance,
            reason: "Kept for subscribers".to_owned(),
            at_ms: self.at.now_ms,
            seats: kept.seats.clone(),
        }
    }
}

impl Subscriber {
    fn has_seats_of(&self, hold: &Hold) -> bool {
        hold.places.iter().all(|held| self.seats.iter().any(|(place, _ticket_type)| *place == held.place))
    }
}
