//! The branch's side of allotments: accepting them, selling from them and returning them.

use super::{invalid, unknown};
use crate::apply::{Decided, LedgerEntry, Stop, selection};
use crate::broken::Broken;
use crate::command::{BestAvailable, Outcome, Place, PricedPlace, Selection};
use crate::ids::{AllotmentId, OfficeId, OrderId};
use crate::layout::{SeatIndex, SeatKind};
use crate::office::allotment::{BranchAct, Consignment, CounterSale, Grant, Lot};
use crate::office::rows::{BranchOrder, Founded, Logged, Lots, OfficeRows, Open, entry_item, group_scope};
use crate::office::till::{Sale, Till, Wanted};
use crate::office::{OfficeOutcome, OfficeRefusal};
use crate::order::Buyer;
use crate::refusal::Refusal;

/// The allotment from which a branch makes a sale, as the branch has recorded it.
pub(super) struct Pick {
    pub(super) consignment: Consignment,
    /// The branch's name.
    pub(super) channel: String,
    /// The allotment's unsold seats before the sale.
    lots: Vec<Lot>,
}

impl LedgerEntry<'_> {
    pub(super) fn branch(&mut self, branch: OfficeId, act: &BranchAct) -> Decided {
        match act {
            BranchAct::Found(_) if branch.group().is_none() => return Err(unknown("branch")),
            BranchAct::Found(name) => {
                self.tables.offices.keep(group_scope(branch.partition()), branch.0, &Founded(name.clone()))?
            }
            BranchAct::Accept(grant) => self.accept(branch, grant)?,
            BranchAct::Resell(sale) => return self.resell(branch, sale),
            BranchAct::Void(order) => {
                let (consignment, sold) = self.check_void(branch, *order, None)?;
                self.void(branch, consignment, sold)?;
            }
            BranchAct::Relinquish(id) => self.stop_selling(branch, *id, true)?,
            BranchAct::GiveBack(id) => {
                let (held, tills) =
                    (self.consignment(branch, *id)?, self.tables.offices.all::<Till>(branch.0)?);
                let is_paid = !tills.iter().any(|(_number, till)| held.is_unpaid_at(till));
                self.stop_selling(branch, *id, is_paid)?;
            }
            BranchAct::Settle(id) => self.settle_consignment(branch, *id)?,
        }
        Ok(Outcome::Done)
    }

    fn accept(&mut self, branch: OfficeId, grant: &Grant) -> Result<(), Stop> {
        let Grant { allotment, terms, seq, lots } = grant;
        let id = allotment.id;
        if allotment.branch != branch || allotment.performance.partition() != branch.venue() {
            return Err(unknown("allotment"));
        }
        // A branch never deletes its record of an allotment, so the same seats cannot be accepted twice.
        let consignment = match self.tables.offices.one::<Consignment>(branch.0, id.0)? {
            Some(known) if known.seq >= *seq => return Ok(()),
            Some(known) => Consignment { terms: terms.clone(), seq: *seq, ..known },
            // The venue has received sales reports for this allotment, but this branch has no record of it.
            // Accepting it could sell the reported seats again.
            None if allotment.reported > 0 => return Err(unknown("allotment")),
            None => {
                self.tables.offices.keep(branch.0, id.0, &Lots(lots.clone()))?;
                self.tables.offices.keep(branch.0, id.0, &Open(allotment.performance))?;
                Consignment {
                    id,
                    performance: allotment.performance,
                    terms: terms.clone(),
                    seq: *seq,
                    back_ms_before: allotment.back_ms_before,
                    orders: 0,
                    entries: 0,
                    is_relinquished: false,
                }
            }
        };
        Ok(self.tables.offices.keep(branch.0, id.0, &consignment)?)
    }

    fn resell(&mut self, branch: OfficeId, sale: &Sale) -> Decided {
        let (pick, places) = self.pick(branch, sale)?;
        selection::check_sale_times(&pick.consignment.terms, self.at.now_ms)?;
        // All checks passed; no rejection past this point.
        let order = pick.order();
        let made = self.counter_sale(order, sale, places, "invoice", pick.channel.clone());
        self.sell_pick(branch, pick, made, None)?;
        Ok(OfficeOutcome::Resold(order).into())
    }

    /// Selects the seats for a sale. They must all come from one allotment.
    pub(super) fn pick(&self, branch: OfficeId, sale: &Sale) -> Result<(Pick, Vec<PricedPlace>), Stop> {
        let Wanted::Free(wanted) = &sale.places else { return Err(OfficeRefusal::OtherOffice.into()) };
        selection::check_quantity(wanted, self.limits.places_max())?;
        let (channel, mut picks) = (self.branch_name(branch)?, Vec::new());
        for (id, Open(performance)) in self.tables.offices.all(branch.0)? {
            if performance == sale.performance
                && let Some(Lots(lots)) = self.tables.offices.one(branch.0, id)?
            {
                picks.push(Pick {
                    consignment: self.consignment(branch, AllotmentId(id))?,
                    channel: channel.clone(),
                    lots,
                });
            }
        }
        match wanted {
            Selection::Seats(seats) => these_lots(picks, seats),
            Selection::BestAvailable(wish) => {
                let free = picks.iter().map(|pick| pick.lots.len() as u32).sum();
                let found = picks.into_iter().find_map(|pick| pick.best(wish).map(|places| (pick, places)));
                Ok(found.ok_or(Refusal::NoneSideBySide { quantity: wish.concessions.len() as u32, free })?)
            }
            Selection::Areas(_) => Err(OfficeRefusal::OtherOffice.into()),
        }
    }

    pub(super) fn sell_pick(
        &mut self,
        branch: OfficeId,
        pick: Pick,
        sale: CounterSale,
        session: Option<(u8, u32)>,
    ) -> Result<(), Broken> {
        let Pick { mut consignment, mut lots, .. } = pick;
        lots.retain(|lot| {
            sale.places.binary_search_by_key(&Place::Seat(lot.seat), |place| place.place).is_err()
        });
        self.tables.offices.keep(branch.0, consignment.id.0, &Lots(lots))?;
        consignment.orders += 1;
        let sold = BranchOrder { allotment: consignment.id, sale, session, is_void: false };
        self.log_entry(branch, consignment, &sold)
    }

    /// Checks that an order can be voided: only by the till session that sold it, and only until the branch
    /// has relinquished the allotment.
    pub(super) fn check_void(
        &self,
        branch: OfficeId,
        order: OrderId,
        session: Option<(u8, u32)>,
    ) -> Result<(Consignment, BranchOrder), Stop> {
        let sold: BranchOrder = self.tables.offices.one(branch.0, order.0)?.ok_or(Refusal::UnknownOrder)?;
        let consignment = self.consignment(branch, sold.allotment)?;
        if sold.is_void {
            return Err(Refusal::NotBooked.into());
        }
        if sold.session != session || consignment.is_relinquished {
            return Err(OfficeRefusal::OtherOffice.into());
        }
        Ok((consignment, sold))
    }

    pub(super) fn void(
        &mut self,
        branch: OfficeId,
        consignment: Consignment,
        sold: BranchOrder,
    ) -> Result<(), Broken> {
        self.log_entry(branch, consignment, &BranchOrder { is_void: true, ..sold })
    }

    fn log_entry(
        &mut self,
        branch: OfficeId,
        mut consignment: Consignment,
        sold: &BranchOrder,
    ) -> Result<(), Broken> {
        let (rows, id, order) = (&mut self.tables.offices, consignment.id, sold.sale.order);
        // Reread the length of the sales log, because in an exchange the return has already appended an entry
        // before the sale does.
        let number = rows.one::<Consignment>(branch.0, id.0)?.map_or(0, |stored| stored.entries);
        consignment.entries = number + 1;
        rows.keep(branch.0, order.0, sold)?;
        rows.keep(branch.0, entry_item(id, number), &Logged { order, is_void: sold.is_void })?;
        rows.keep(branch.0, id.0, &consignment)
    }

    fn stop_selling(&mut self, branch: OfficeId, id: AllotmentId, relinquishes: bool) -> Result<(), Stop> {
        let mut consignment = self.consignment(branch, id)?;
        consignment.is_relinquished |= relinquishes;
        self.tables.offices.keep(branch.0, id.0, &consignment)?;
        Ok(self.tables.offices.discard::<Lots>(branch.0, id.0)?)
    }

    fn settle_consignment(&mut self, branch: OfficeId, id: AllotmentId) -> Result<(), Stop> {
        let consignment = self.consignment(branch, id)?;
        if !consignment.is_relinquished {
            return Err(Refusal::StaleStep.into());
        }
        // All checks passed; no rejection past this point. Keep the sales: a venue that is taken over from a
        // stale replica may request them again.
        let rows = &mut self.tables.offices;
        for (order, mut sold) in rows.some::<BranchOrder>(branch.0, id.0, consignment.orders as usize)? {
            sold.sale.buyer = Buyer::default();
            rows.keep(branch.0, order, &sold)?;
        }
        Ok(rows.discard::<Open>(branch.0, id.0)?)
    }

    fn consignment(&self, branch: OfficeId, id: AllotmentId) -> Result<Consignment, Stop> {
        self.tables.offices.one(branch.0, id.0)?.ok_or_else(|| unknown("allotment"))
    }
}

impl Pick {
    /// Returns the id for the next order.
    pub(super) const fn order(&self) -> OrderId {
        self.consignment.id.order(self.consignment.orders)
    }

    fn lot(&self, seat: SeatIndex) -> Option<&Lot> {
        self.lots.iter().find(|lot| lot.seat == seat)
    }

    fn priced(&self, lot: &Lot, concession: u8) -> Option<PricedPlace> {
        let mut prices = self.consignment.terms.prices.iter();
        let price = prices.find(|price| (price.category, price.concession) == (lot.category, concession))?;
        Some(PricedPlace {
            place: Place::Seat(lot.seat),
            category: lot.category,
            concession,
            price: price.amount,
        })
    }

    /// Returns the first adjacent seats that match the request.
    fn best(&self, wish: &BestAvailable) -> Option<Vec<PricedPlace>> {
        let fits = |lot: &Lot| {
            wish.section.is_none_or(|section| section == lot.section)
                && wish.category.is_none_or(|category| category == lot.category)
                && (wish.accessible || lot.kind == SeatKind::Standard)
        };
        let runs = self.lots.chunk_by(|one, next| one.seat + 1 == next.seat && !next.apart);
        runs.flat_map(|run| run.windows(wish.concessions.len()))
            .filter(|lots| lots.iter().all(fits))
            .filter(|lots| !wish.accessible || lots.iter().any(|lot| lot.kind == SeatKind::Accessible))
            .find_map(|lots| {
                lots.iter()
                    .zip(&wish.concessions)
                    .map(|(lot, concession)| self.priced(lot, *concession))
                    .collect()
            })
    }
}

fn these_lots(picks: Vec<Pick>, seats: &[(SeatIndex, u8)]) -> Result<(Pick, Vec<PricedPlace>), Stop> {
    let seats = selection::in_order(seats)?;
    let is_missing = |seat: &SeatIndex| picks.iter().all(|pick| pick.lot(*seat).is_none());
    let missing: Vec<_> = seats.iter().map(|(seat, _concession)| *seat).filter(is_missing).collect();
    if !missing.is_empty() {
        return Err(Refusal::SeatsTaken { seats: missing }.into());
    }
    let pick =
        picks.into_iter().find(|pick| seats.iter().all(|(seat, _concession)| pick.lot(*seat).is_some()));
    let pick =
        pick.ok_or_else(|| invalid("the seats are of different allotments: sell them one after the other"))?;
    let places: Option<_> =
        seats.iter().map(|(seat, concession)| pick.priced(pick.lot(*seat)?, *concession)).collect();
    Ok((pick, places.ok_or(Refusal::UnknownPrice)?))
}
