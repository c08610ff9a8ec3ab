//! The branch's side of allotments: accepting them, selling from them and returning them.

use super::{invalid_refusal, not_found_refusal};
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::box_office::allotment::{AllotmentGrant, AllottedSeat, BranchCommand, Consignment, CounterSale};
use crate::box_office::till::{INVOICE_METHOD, RequestedSeats, Sale, Till};
use crate::box_office::{OfficeOutcome, OfficeRefusal};
use crate::catalog::layout::{SeatIndex, SeatKind};
use crate::command::{BestAvailable, Outcome, PricedSeat, SeatOrArea, Selection};
use crate::holds::rules::seat_selection;
use crate::ids::{AllotmentId, OfficeId, OrderId};
use crate::levels;
use crate::orders::eligibility::{Action, Party};
use crate::orders::history::Actor;
use crate::orders::order::Buyer;
use crate::pricing::SaleKind;
use crate::privacy::rules::erased_tables::Erased;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::{
    AllottedSeatList, BranchOrder, HostedBranch, OfficeRows, OpenAllotment, SalesLogRecord, group_scope,
    sales_log_key,
};

/// The allotment from which a branch makes a sale, as the branch has recorded it.
pub(super) struct ConsignmentStock {
    pub(super) consignment: Consignment,
    /// The branch's name.
    pub(super) channel: String,
    /// The allotment's unsold seats before the sale.
    lots: Vec<AllottedSeat>,
}

impl LedgerEntry<'_> {
    pub(super) fn apply_branch_command(&mut self, branch: OfficeId, act: &BranchCommand) -> CommandResult {
        match act {
            BranchCommand::Found(_) if branch.group().is_none() => return Err(not_found_refusal("branch")),
            BranchCommand::Found(name) => self.tables.offices.put_record(
                group_scope(branch.partition()),
                branch.0,
                &HostedBranch(name.clone()),
            )?,
            BranchCommand::Accept(grant) => self.accept_allotment(branch, grant)?,
            BranchCommand::Resell(sale) => return self.sell_as_reseller(branch, sale),
            BranchCommand::Void(order) => {
                let (consignment, sold) = self.check_void(branch, *order, None)?;
                let reseller = Actor::Reseller(self.branch_name(branch)?);
                self.check_branch_rules(&consignment, &sold, Action::Void, Party::Reseller)?;
                self.void_branch_sale(branch, consignment, sold, &reseller)?;
            }
            BranchCommand::Relinquish(id) => self.stop_selling(branch, *id, true)?,
            BranchCommand::GiveBack(id) => {
                let held = self.load_consignment(branch, *id)?;
                let tills = self.tables.offices.all::<Till>(branch.0)?;
                let is_paid = !tills.iter().any(|(_number, till)| held.has_unconfirmed_payment(till));
                self.stop_selling(branch, *id, is_paid)?;
            }
            BranchCommand::Settle(id) => self.settle_consignment(branch, *id)?,
        }
        Ok(Outcome::Done)
    }

    fn accept_allotment(&mut self, branch: OfficeId, grant: &AllotmentGrant) -> Result<(), ApplyError> {
        let AllotmentGrant { allotment, terms, seq, lots, codes } = grant;
        let id = allotment.id;
        if allotment.branch != branch || allotment.performance.partition() != branch.venue() {
            return Err(not_found_refusal("allotment"));
        }
        // A branch never deletes its record of an allotment, so the same seats cannot be accepted twice.
        let consignment = match self.tables.offices.one::<Consignment>(branch.0, id.0)? {
            Some(known) if known.seq >= *seq => return Ok(()),
            Some(known) => Consignment { terms: terms.clone(), seq: *seq, codes: codes.clone(), ..known },
            // The venue has received sales reports for this allotment, but this branch has no record of it.
            // Accepting it could sell the reported seats again.
            None if allotment.reported > 0 => return Err(not_found_refusal("allotment")),
            None => {
                // The lost history may have sold from an allotment that predates a rollback. Without a seat list, the
                // branch returns it instead of reusing those seats, order ids and entry numbers.
                if self.level < levels::BRANCH_RECOVERY
                    || id.millis() >= self.rollback_epoch(branch.partition())
                {
                    self.tables.offices.put_record(branch.0, id.0, &AllottedSeatList(lots.clone()))?;
                }
                self.tables.offices.put_record(branch.0, id.0, &OpenAllotment(allotment.performance))?;
                Consignment {
                    id,
                    performance: allotment.performance,
                    terms: terms.clone(),
                    seq: *seq,
                    back_ms_before: allotment.back_ms_before,
                    orders: 0,
                    entries: 0,
                    is_relinquished: false,
                    codes: codes.clone(),
                }
            }
        };
        Ok(self.tables.offices.put_record(branch.0, id.0, &consignment)?)
    }

    fn sell_as_reseller(&mut self, branch: OfficeId, sale: &Sale) -> CommandResult {
        let (pick, places) = self.select_allotted_seats(branch, sale)?;
        seat_selection::check_sale_times(&pick.consignment.terms, self.at.now_ms)?;
        let priced =
            self.price_at_branch(&pick.consignment, places, SaleKind::Counter, sale.options.as_deref())?;
        // All checks passed; no rejection past this point.
        let order = pick.next_order_id();
        let reseller = Actor::Reseller(pick.channel.clone());
        let made =
            self.build_counter_sale(order, sale, priced, INVOICE_METHOD, pick.channel.clone(), &reseller);
        self.record_branch_sale(branch, pick, made, None)?;
        Ok(OfficeOutcome::Resold(order).into())
    }

    /// Selects the seats for a sale. They must all come from one allotment.
    pub(super) fn select_allotted_seats(
        &self,
        branch: OfficeId,
        sale: &Sale,
    ) -> Result<(ConsignmentStock, Vec<PricedSeat>), ApplyError> {
        let RequestedSeats::Free(wanted) = &sale.places else {
            return Err(OfficeRefusal::OtherOffice.into());
        };
        seat_selection::check_quantity(wanted, self.limits.max_seats_per_hold())?;
        let channel = self.branch_name(branch)?;
        let mut picks = Vec::new();
        for (id, OpenAllotment(performance)) in self.tables.offices.all(branch.0)? {
            if performance == sale.performance
                && let Some(AllottedSeatList(lots)) = self.tables.offices.one(branch.0, id)?
            {
                picks.push(ConsignmentStock {
                    consignment: self.load_consignment(branch, AllotmentId(id))?,
                    channel: channel.clone(),
                    lots,
                });
            }
        }
        match wanted {
            Selection::Seats(seats) => select_exact_seats(picks, seats),
            Selection::BestAvailable(wish) => {
                let free = picks.iter().map(|pick| pick.lots.len() as u32).sum();
                let found = picks
                    .into_iter()
                    .find_map(|pick| pick.find_adjacent_seats(wish).map(|places| (pick, places)));
                Ok(found.ok_or(Refusal::NoneSideBySide { quantity: wish.concessions.len() as u32, free })?)
            }
            Selection::Areas(_) => Err(OfficeRefusal::OtherOffice.into()),
        }
    }

    pub(super) fn record_branch_sale(
        &mut self,
        branch: OfficeId,
        pick: ConsignmentStock,
        mut sale: CounterSale,
        session: Option<(u8, u32)>,
    ) -> Result<(), FatalError> {
        let ConsignmentStock { mut consignment, mut lots, .. } = pick;
        lots.retain(|lot| {
            sale.places.binary_search_by_key(&SeatOrArea::Seat(lot.seat), |place| place.place).is_err()
        });
        self.tables.offices.put_record(branch.0, consignment.id.0, &AllottedSeatList(lots))?;
        consignment.orders += 1;
        // Rules or a code prove that the venue's group can read order lines. Without them, the lines add nothing.
        sale.pricing =
            sale.pricing.filter(|pricing| consignment.terms.rules.is_some() || pricing.code.is_some());
        let sold = BranchOrder { allotment: consignment.id, sale, session, is_void: false, voided_by: None };
        self.append_sales_log(branch, consignment, &sold)
    }

    /// Checks that an order can be voided: only by the till session that sold it, and only until the branch
    /// has relinquished the allotment.
    pub(super) fn check_void(
        &self,
        branch: OfficeId,
        order: OrderId,
        session: Option<(u8, u32)>,
    ) -> Result<(Consignment, BranchOrder), ApplyError> {
        let sold: BranchOrder = self.tables.offices.one(branch.0, order.0)?.ok_or(Refusal::UnknownOrder)?;
        let consignment = self.load_consignment(branch, sold.allotment)?;
        if sold.is_void {
            return Err(Refusal::NotBooked.into());
        }
        if sold.session != session || consignment.is_relinquished {
            return Err(OfficeRefusal::OtherOffice.into());
        }
        Ok((consignment, sold))
    }

    pub(super) fn void_branch_sale(
        &mut self,
        branch: OfficeId,
        consignment: Consignment,
        sold: BranchOrder,
        actor: &Actor,
    ) -> Result<(), FatalError> {
        let voided_by = self.stored_actor(actor);
        self.append_sales_log(branch, consignment, &BranchOrder { is_void: true, voided_by, ..sold })
    }

    /// Checks the rules against the branch's record of a sale. A branch does not see scans, so the venue handles a
    /// used ticket when the void is reported.
    pub(super) fn check_branch_rules(
        &self,
        consignment: &Consignment,
        sold: &BranchOrder,
        action: Action,
        party: Party,
    ) -> Result<(), ApplyError> {
        if self.has_after_sales_rules() {
            sold.sale
                .to_order(consignment.performance, &consignment.terms)
                .permits(action, party, 0, false)?;
        }
        Ok(())
    }

    fn append_sales_log(
        &mut self,
        branch: OfficeId,
        mut consignment: Consignment,
        sold: &BranchOrder,
    ) -> Result<(), FatalError> {
        let rows = &mut self.tables.offices;
        let id = consignment.id;
        let order = sold.sale.order;
        // Reread the length of the sales log, because in an exchange the return has already appended an entry
        // before the sale does.
        let number = rows.one::<Consignment>(branch.0, id.0)?.map_or(0, |stored| stored.entries);
        consignment.entries = number + 1;
        rows.put_record(branch.0, order.0, sold)?;
        rows.put_record(
            branch.0,
            sales_log_key(id, number),
            &SalesLogRecord { order, is_void: sold.is_void },
        )?;
        rows.put_record(branch.0, id.0, &consignment)
    }

    fn stop_selling(
        &mut self,
        branch: OfficeId,
        id: AllotmentId,
        relinquishes: bool,
    ) -> Result<(), ApplyError> {
        let mut consignment = self.load_consignment(branch, id)?;
        consignment.is_relinquished |= relinquishes;
        self.tables.offices.put_record(branch.0, id.0, &consignment)?;
        Ok(self.tables.offices.delete_record::<AllottedSeatList>(branch.0, id.0)?)
    }

    fn settle_consignment(&mut self, branch: OfficeId, id: AllotmentId) -> Result<(), ApplyError> {
        let consignment = self.load_consignment(branch, id)?;
        if !consignment.is_relinquished {
            return Err(Refusal::StaleStep.into());
        }
        // All checks passed; no rejection past this point. Keep the sales: a venue that is taken over from a
        // stale replica may request them again.
        self.note_erased(Erased::OfficeRow);
        let rows = &mut self.tables.offices;
        for (order, mut sold) in rows.some::<BranchOrder>(branch.0, id.0, consignment.orders as usize)? {
            sold.sale.buyer = Buyer::default();
            rows.put_record(branch.0, order, &sold)?;
        }
        Ok(rows.delete_record::<OpenAllotment>(branch.0, id.0)?)
    }

    fn load_consignment(&self, branch: OfficeId, id: AllotmentId) -> Result<Consignment, ApplyError> {
        self.tables.offices.one(branch.0, id.0)?.ok_or_else(|| not_found_refusal("allotment"))
    }
}

impl ConsignmentStock {
    /// Returns the id for the next order.
    pub(super) const fn next_order_id(&self) -> OrderId {
        self.consignment.id.order(self.consignment.orders)
    }

    fn find_seat(&self, seat: SeatIndex) -> Option<&AllottedSeat> {
        self.lots.iter().find(|lot| lot.seat == seat)
    }

    fn price_seat(&self, lot: &AllottedSeat, concession: u8) -> Option<PricedSeat> {
        let mut prices = self.consignment.terms.prices.iter();
        let price = prices.find(|price| (price.category, price.concession) == (lot.category, concession))?;
        Some(PricedSeat {
            place: SeatOrArea::Seat(lot.seat),
            category: lot.category,
            concession,
            price: price.amount,
        })
    }

    /// Returns the first adjacent seats that match the request.
    fn find_adjacent_seats(&self, wish: &BestAvailable) -> Option<Vec<PricedSeat>> {
        let fits = |lot: &AllottedSeat| {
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
                    .map(|(lot, concession)| self.price_seat(lot, *concession))
                    .collect()
            })
    }
}

fn select_exact_seats(
    picks: Vec<ConsignmentStock>,
    seats: &[(SeatIndex, u8)],
) -> Result<(ConsignmentStock, Vec<PricedSeat>), ApplyError> {
    let seats = seat_selection::sort_distinct_seats(seats)?;
    let is_missing = |seat: &SeatIndex| picks.iter().all(|pick| pick.find_seat(*seat).is_none());
    let missing: Vec<_> = seats.iter().map(|(seat, _concession)| *seat).filter(is_missing).collect();
    if !missing.is_empty() {
        return Err(Refusal::SeatsTaken { seats: missing }.into());
    }
    let pick = picks
        .into_iter()
        .find(|pick| seats.iter().all(|(seat, _concession)| pick.find_seat(*seat).is_some()));
    let pick = pick.ok_or_else(|| {
        invalid_refusal("the seats are of different allotments: sell them one after the other")
    })?;
    let places: Option<_> =
        seats.iter().map(|(seat, concession)| pick.price_seat(pick.find_seat(*seat)?, *concession)).collect();
    Ok((pick, places.ok_or(Refusal::UnknownPrice)?))
}
