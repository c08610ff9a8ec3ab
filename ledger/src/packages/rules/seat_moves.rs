//! Moving a subscriber, and their open renewal, to other seats.

use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::catalog::layout::SeatIndex;
use crate::command::{HoldRequest, Holder, Outcome, PaymentChoice, PricedSeat, SeatOrArea, Selection};
use crate::exchanges::source::ExchangeTerms;
use crate::exchanges::{ExchangeRefusal, Replacement};
use crate::holds::rules::lifecycle::ValidatedHold;
use crate::holds::rules::seat_selection;
use crate::ids::{OrderId, PerformanceId, TicketId};
use crate::orders::eligibility::Party;
use crate::orders::history::Actor;
use crate::orders::order::Order;
use crate::packages::{
    MovableSubscription, MovedSeats, Package, PackageDate, Renewal, RenewalStatus, SEAT_MOVE_GATEWAY,
    SeatMap, SeatMoveRefusal, SeatMoveRequest,
};
use crate::pricing::{Pricing, SaleKind};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::{OfficeRows, group_scope};

/// The tickets of one order that move.
struct OrderMove {
    performance: PerformanceId,
    /// Never empty.
    tickets: Vec<TicketId>,
    /// The new seats at their configured prices.
    seats: Vec<PricedSeat>,
}

/// An open renewal before and after the move.
struct RenewalMove {
    old: Renewal,
    new: Renewal,
    dates: Vec<PackageDate>,
}

impl LedgerEntry<'_> {
    /// Counts the new orders.
    pub(crate) fn move_subscriber(&mut self, request: &SeatMoveRequest) -> CommandResult {
        let id = self.load_order(request.order)?.id;
        self.check_sales_open(id.partition())?;
        let tables = &self.tables;
        let series = MovableSubscription::read(
            &*tables.orders,
            &*tables.offers,
            &*tables.offices,
            id,
            self.at.now_ms,
        )?
        .ok_or(SeatMoveRefusal::NotMovable)?;
        let seats =
            series.pair_seats(&request.seats).ok_or(SeatMoveRefusal::SeatCount(series.seats.len() as u32))?;
        let known = self.inventory(series.dates[0].performance)?.plan.seats.len();
        if let Some(seat) = seats.iter().find(|seat| **seat as usize >= known) {
            return Err(Refusal::UnknownSeat(*seat).into());
        }
        let moves = self.select_moved_seats(&series, &seats)?;
        let are_same = series.seats.iter().zip(&seats).all(|(old, new)| old.0 == SeatOrArea::Seat(*new));
        if moves.is_empty() && are_same {
            return Err(SeatMoveRefusal::SameSeats.into());
        }
        self.check_moves(&moves, &request.by)?;
        let renewals = self.check_renewal_moves(&series, &seats)?;
        // All checks passed; no rejection past this point.
        for change in &moves {
            // An exchange changes its purchase, so the next one is priced only now.
            self.book_move(change, &request.by).map_err(|error| error.into_fatal(id))?;
        }
        let (hall, layout_version) = series.dates[0].seat_map;
        let seats = series.indices.iter().copied().zip(seats).collect();
        let mut supplement = self.load_supplement(series.first_order)?;
        supplement.moved_seats = Some(MovedSeats { hall, layout_version, seats });
        self.save_supplement(series.first_order, &supplement)?;
        self.package_changes.orders.insert(series.first_order);
        renewals.into_iter().try_for_each(|renewal| self.move_renewal(renewal))?;
        Ok(Outcome::Treated { count: moves.len() as u32 })
    }

    /// Moves the open renewals to the subscription's current seats. Seats that are taken become conflicts of the renewal.
    pub(super) fn follow_adopted_move(&mut self, first: OrderId) -> Result<(), FatalError> {
        let Some(subscribed) = self.subscribed_seats(first)? else { return Ok(()) };
        let (seats, seat_map) =
            subscribed.at(&self.inventory_mut(subscribed.latest.performance)?.offer.terms);
        let moves = self.plan_renewal_moves(first, seat_map, &seats)?;
        moves.into_iter().try_for_each(|renewal| self.move_renewal(renewal))
    }

    fn select_moved_seats(
        &mut self,
        series: &MovableSubscription,
        seats: &[SeatIndex],
    ) -> Result<Vec<OrderMove>, ApplyError> {
        let mut moves = Vec::new();
        for date in &series.dates {
            let performance = date.performance;
            if date.seat_map != series.dates[0].seat_map {
                return Err(SeatMoveRefusal::OtherSeatMap(performance).into());
            }
            let inventory = self.inventory(performance)?;
            for changes in series.changes(date, seats).chunk_by(|one, other| one.0.order() == other.0.order())
            {
                let mut change = OrderMove { performance, tickets: Vec::new(), seats: Vec::new() };
                for (ticket, wanted) in changes {
                    let seat = seat_selection::select_seats(inventory, &Selection::Seats(vec![*wanted]), 1)
                        .map_err(|_refusal| SeatMoveRefusal::SeatUnavailable {
                        performance,
                        seat: wanted.0,
                    })?;
                    change.tickets.push(*ticket);
                    change.seats.extend(seat);
                }
                change.seats.sort_by_key(|seat| seat.place);
                moves.push(change);
            }
        }
        for performance in series.reserved_dates.iter().copied() {
            let inventory = self.inventory(performance)?;
            let terms = &inventory.offer.terms;
            if (terms.hall, terms.layout_version) != series.dates[0].seat_map {
                return Err(SeatMoveRefusal::OtherSeatMap(performance).into());
            }
            let is_lost = |seat: &SeatIndex| {
                series.position(SeatOrArea::Seat(*seat)).is_none() && !inventory.is_free(*seat)
            };
            if let Some(seat) = seats.iter().copied().find(is_lost) {
                return Err(SeatMoveRefusal::SeatUnavailable { performance, seat }.into());
            }
        }
        Ok(moves)
    }

    fn check_moves(&mut self, moves: &[OrderMove], by: &Actor) -> Result<(), ApplyError> {
        let mut purchases = Vec::new();
        for change in moves {
            let performance = change.performance;
            let refuse = |reason| {
                ApplyError::from(SeatMoveRefusal::Exchange { performance, reason: Box::new(reason) })
            };
            let (order, ..) = match self.price_move(change, by) {
                Err(ApplyError::Refused(reason)) => return Err(refuse(reason)),
                priced => priced?,
            };
            purchases.push(order.purchase_id());
            let added = purchases.iter().filter(|id| **id == order.purchase_id()).count();
            if added > order.room_for_exchanges(&self.other_orders(&order)?) {
                return Err(refuse(ExchangeRefusal::TooManyExchanges.into()));
            }
        }
        Ok(())
    }

    /// Returns the old order, and the seats, lines and credit of the new one.
    fn price_move(
        &mut self,
        change: &OrderMove,
        by: &Actor,
    ) -> Result<(Order, Vec<PricedSeat>, Pricing, Replacement), ApplyError> {
        let performance = change.performance;
        let now_ms = self.at.now_ms;
        let order = self.load_order(change.tickets[0].order())?;
        let source = self.check_exchange(order, &change.tickets, Party::Seller, performance)?;
        let available = &self.available_quantities(performance, source.replaced())?;
        let exchange = ExchangeTerms {
            performance,
            terms: &source.terms,
            available,
            kind: SaleKind::Counter,
            by: by.clone(),
            waives_difference: true,
            now_ms,
        };
        let mut seats = change.seats.clone();
        let (pricing, replacement) = source.price(&mut seats, exchange)?;
        if replacement.difference(pricing.total()) != 0 {
            return Err(Refusal::AmountMismatch.into());
        }
        Ok((source.order, seats, pricing, replacement))
    }

    fn book_move(&mut self, change: &OrderMove, by: &Actor) -> Result<(), ApplyError> {
        let performance = change.performance;
        self.upgrade_counts(performance)?;
        let (old, places, pricing, replacement) = self.price_move(change, by)?;
        let granted = ValidatedHold {
            places,
            // The new tickets take the place of the old ones in the buyer's ticket limit.
            customers: old.customers,
            ticket_limit: 0,
            currency: old.currency,
            expires_at_ms: self.at.now_ms,
            pricing: Some(Box::new(pricing)),
        };
        let request = HoldRequest {
            performance,
            holder: Holder::Guest(old.id.0),
            // The seats are already selected.
            selection: Selection::Seats(Vec::new()),
            secret: old.secret,
            options: None,
        };
        let (id, mut hold) = self.make_hold(&request, granted)?;
        self.reserve_stock(id, &hold, Some(&replacement))?;
        hold.exchange = Some(Box::new(replacement));
        let payment = PaymentChoice {
            gateway: SEAT_MOVE_GATEWAY.to_owned(),
            method: String::new(),
            return_url: String::new(),
            seller: old.choice.seller,
            connected: None,
            marketing: None,
            checkout: None,
        };
        self.make_order(id, hold, &[], &old.buyer, &payment, old.details)?;
        Ok(())
    }

    /// Rejects seats that the subscriber's open renewals could not keep.
    fn check_renewal_moves(
        &mut self,
        series: &MovableSubscription,
        seats: &[SeatIndex],
    ) -> Result<Vec<RenewalMove>, ApplyError> {
        let typed = seats.iter().zip(&series.seats);
        let typed: Vec<_> =
            typed.map(|(seat, (_old, ticket_type))| (SeatOrArea::Seat(*seat), ticket_type.clone())).collect();
        let moves = self.plan_renewal_moves(series.first_order, series.dates[0].seat_map, &typed)?;
        for RenewalMove { old, new, dates } in &moves {
            let mut gained = new.numbered_seats();
            gained.retain(|seat| !old.numbered_seats().contains(seat));
            for date in dates.iter().filter(|date| date.seat_map() == dates[0].seat_map()) {
                let inventory = self.inventory_for_subscriber(date.performance, Some(old))?;
                if let Some(seat) = gained.iter().copied().find(|seat| !inventory.is_free(*seat)) {
                    return Err(
                        SeatMoveRefusal::SeatUnavailable { performance: date.performance, seat }.into()
                    );
                }
            }
        }
        Ok(moves)
    }

    /// A renewal that is being paid stays as it is.
    fn plan_renewal_moves(
        &mut self,
        first: OrderId,
        seat_map: SeatMap,
        seats: &[(SeatOrArea, String)],
    ) -> Result<Vec<RenewalMove>, FatalError> {
        let mut moves = Vec::new();
        for (id, next) in self.tables.offices.all::<Package>(group_scope(first.partition()))? {
            let Some(old) = self.tables.offices.one::<Renewal>(id, first.0)? else { continue };
            let dates = PackageDate::remaining(self.package_dates(&next.definition.performances)?);
            if dates.is_empty()
                || old.status != RenewalStatus::Open
                || self.renewal_holds(&old)?.iter().any(|(_id, hold)| hold.order.is_some())
            {
                continue;
            }
            let matches = self.match_seats(seat_map, dates[0].seat_map())?;
            let mut new =
                Renewal { conflicts: Vec::new(), kept: Vec::new(), holds: Vec::new(), ..old.clone() };
            let matched = seats
                .iter()
                .filter_map(|(seat, ticket_type)| Some((*matches.get(seat)?, ticket_type.clone())));
            new.seats = matched.collect();
            new.missing_seats = (seats.len() - new.seats.len()) as u16;
            moves.push(RenewalMove { old, new, dates });
        }
        Ok(moves)
    }

    fn move_renewal(&mut self, RenewalMove { old, new, dates }: RenewalMove) -> Result<(), FatalError> {
        // A checkout that has begun would buy the old seats.
        for (id, hold) in self.renewal_holds(&old)? {
            self.free_hold(id, &hold)?;
        }
        self.revive_reserved_seats(&old)?;
        self.add_renewals(&dates, &mut [new])
    }
}

impl From<SeatMoveRefusal> for ApplyError {
    fn from(refusal: SeatMoveRefusal) -> Self {
        Self::Refused(Refusal::SeatMove(refusal))
    }
}
