//! Prices each accepted command from its arguments. A seat has one hold or order at a time, so it identifies the quote.

use marquee_ledger::box_office::OfficeCommand;
use marquee_ledger::box_office::allotment::BranchCommand;
use marquee_ledger::box_office::till::{Operation, RequestedSeats, Sale, Tender, TillCommand};
use marquee_ledger::catalog::layout::SeatIndex;
use marquee_ledger::checkout::input::{HoldOptions, Repricing};
use marquee_ledger::command::{PricedSeat, SeatOrArea, Selection};
use marquee_ledger::pricing::{LineKind, SaleKind};
use marquee_ledger::{Command, OfficeId, PerformanceId, TicketId, levels};

use super::books::OrderBooks;
use super::exchange_prices::Exchange;
use super::prices::{Quote, ticket_lines};
use super::sale_prices::{Tariff, TicketType};
use super::world::{LAYOUT, World};
use crate::fixture::PERFORMANCE;

/// The performance, or `None` at the branch, and the first seat.
pub(super) type QuoteKey = (Option<PerformanceId>, SeatIndex);

pub(super) fn quote_key(performance: PerformanceId, first: PricedSeat) -> QuoteKey {
    let SeatOrArea::Seat(seat) = first.place else { panic!("the hall has no area") };
    (Some(performance), seat)
}

impl World {
    /// Call it while the model still has the state from before the command.
    pub(super) fn quote_command(&mut self, command: &Command) {
        if let Command::Hold(hold) | Command::Buy { hold, .. } | Command::WithPass { hold, .. } = command {
            self.quote_sale(
                Some(hold.performance),
                &hold.selection,
                SaleKind::Online,
                hold.options.as_deref(),
            );
        } else if let Command::IssueComps(request) = command {
            self.quote_sale(Some(request.performance), &request.selection, SaleKind::Comp, None);
        } else if let Command::Reprice(request) = command {
            self.quote_repricing(request);
        } else if let Command::Exchange(request) = command {
            let hold = &request.hold;
            let waiver = request.by.map(|_staff| request.waives_difference);
            self.quote_exchange(
                hold.performance,
                &hold.selection,
                SaleKind::Online,
                &request.tickets,
                waiver,
            );
        } else if let Command::Office(office, command) = command {
            self.quote_at_office(*office, command);
        }
    }

    pub(super) fn quote_sale(
        &mut self,
        performance: Option<PerformanceId>,
        selection: &Selection,
        kind: SaleKind,
        options: Option<&HoldOptions>,
    ) {
        let (first, seats) = ticket_types(selection);
        let options = options.cloned().unwrap_or_default();
        let tariff = self.tariff(performance, kind);
        let mut pricing = tariff.price_sale(&seats, &options, self.code_allowance(&options.promo_code, None));
        if !self.has_order_lines() || (performance.is_none() && tariff.terms.rules.is_none()) {
            // Such a sale records only what its tickets cost.
            pricing.lines.iter_mut().for_each(|line| (line.list_price, line.discount) = (line.net, 0));
        }
        self.shop.quotes.insert((performance, first), (seats, Quote::of_sale(pricing, tariff.is_older)));
    }

    /// A changed reservation keeps the tier of the time when it was made. `reserved` identifies its earlier quote.
    pub(super) fn quote_changed_reservation(&mut self, reserved: QuoteKey, selection: &Selection) {
        let at_ms = self.shop.quotes[&reserved].1.pricing.priced_at_ms;
        let (first, seats) = ticket_types(selection);
        let tariff = Tariff { at_ms, ..self.tariff(reserved.0, SaleKind::Counter) };
        let pricing = tariff.price_sale(&seats, &HoldOptions::default(), self.code_allowance("", None));
        let quote = Quote::of_sale(pricing, tariff.is_older);
        self.shop.quotes.insert((reserved.0, first), (seats, quote));
    }

    fn quote_at_office(&mut self, office: OfficeId, command: &OfficeCommand) {
        let selection = |sale: &Sale| {
            let RequestedSeats::Free(selection) = &sale.places else {
                panic!("a reservation is quoted when it is made")
            };
            selection.clone()
        };
        if let OfficeCommand::Branch(BranchCommand::Resell(sale)) = command {
            self.quote_sale(None, &selection(sale), SaleKind::Counter, sale.options.as_deref());
        } else if let OfficeCommand::Till(_number, TillCommand::Ring { operation, .. }) = command
            && let Operation::Transact(till_transaction) | Operation::Exchange(till_transaction) = operation
            && let Some(sale) = &till_transaction.sale
            && matches!(sale.places, RequestedSeats::Free(_))
        {
            let kind = if matches!(till_transaction.tender, Tender::Free { .. }) {
                SaleKind::Comp
            } else {
                SaleKind::Counter
            };
            if let (Operation::Exchange(_), Some(back)) = (operation, &till_transaction.back) {
                self.quote_exchange(
                    sale.performance,
                    &selection(sale),
                    kind,
                    back.tickets.as_ref().unwrap(),
                    Some(false),
                );
            } else {
                self.quote_sale(
                    office.is_venue_office().then_some(sale.performance),
                    &selection(sale),
                    kind,
                    sale.options.as_deref(),
                );
            }
        }
    }

    /// A repriced hold keeps its tier and what it has reserved of its code.
    fn quote_repricing(&mut self, request: &Repricing) {
        let hold = self.ledger.read(|reader| reader.hold(request.hold)).unwrap().unwrap();
        let key = quote_key(PERFORMANCE, hold.places[0]);
        let (mut seats, Quote { pricing: before, .. }) = self.shop.quotes[&key].clone();
        let lines = before.lines.iter().filter(|line| matches!(line.kind, LineKind::Ticket(_)));
        let tariff = Tariff { at_ms: before.priced_at_ms, ..self.tariff(key.0, SaleKind::Online) }
            .replacing(seats.iter().copied().zip(lines));
        seats
            .iter_mut()
            .zip(request.concessions.iter().flatten())
            .for_each(|(seat, concession)| seat.1 = *concession);
        let allowance = self.code_allowance(&request.options.promo_code, before.code.as_deref());
        let quote = Quote::of_sale(tariff.price_sale(&seats, &request.options, allowance), tariff.is_older);
        self.shop.quotes.insert(key, (seats, quote));
    }

    /// `waiver` is whether staff waive the difference, or `None` in the buyer's own exchange.
    fn quote_exchange(
        &mut self,
        performance: PerformanceId,
        selection: &Selection,
        kind: SaleKind,
        replaced: &[TicketId],
        waiver: Option<bool>,
    ) {
        let (first, seats) = ticket_types(selection);
        let id = replaced[0].order();
        let unconverted = OrderBooks::new(self.purchases[self.index_of(id)].order.clone().unwrap());
        let mut chain = Vec::from_iter(self.books.chain(unconverted.order.purchase_id()).cloned());
        let has_ticket = |performance| {
            chain.iter().any(|books| {
                books.order.performance == performance && books.order.valid_tickets().next().is_some()
            })
        };
        let with_add_on = chain.iter().rfind(|books| books.lines.iter().any(|line| line.is_add_on));
        let with_add_on =
            with_add_on.filter(|books| has_ticket(books.order.performance)).map(|books| books.order.id);
        for OrderBooks { order, lines, .. } in &mut chain {
            // No transaction shows whether a free extra is sold.
            let has_moved = order.successors().iter().any(|new| self.quotes[&new.order].moves_extras);
            lines.iter_mut().filter(|line| line.ticket.is_none() && line.price.gross() == 0).for_each(
                |line| line.is_sold = if line.is_add_on { with_add_on == Some(order.id) } else { !has_moved },
            );
        }
        let old = chain.iter().find(|books| books.order.id == id).unwrap_or(&unconverted);
        let mut tickets = Vec::from_iter(replaced.iter().map(|ticket| usize::from(ticket.index().unwrap())));
        tickets.sort_unstable();
        let given_up = tickets.iter().map(|index| {
            let seat = old.order.tickets[*index].place;
            ((seat.category, seat.concession), ticket_lines(&old.order)[*index])
        });
        let mut tariff = self.tariff(Some(performance), kind).replacing(given_up);
        // A limited tier needs room for all new tickets.
        tariff.tier_room = tariff.tier_room.map(|room| if room < seats.len() { 0 } else { room });
        let exchange = Exchange {
            tariff,
            performance,
            seats: seats.clone(),
            chain: &chain,
            old,
            tickets,
            is_by_buyer: waiver.is_none(),
            waives_difference: waiver == Some(true),
            has_full_refund: match self.has_transactions() {
                true => self.has_full_refund(&old.order),
                false => self.is_rescheduled_since(old.order.placed_at_ms),
            },
            moves_donation: self.ledger.level < levels::DONATIONS,
            budget: self.code_allowance("BUDGET", None).1,
        };
        let quote = if self.has_transactions() {
            exchange.quote()
        } else if self.reaches_transactions {
            exchange.older_quote(self.older_funds(self.index_of(id)))
        } else {
            // Without an upgrade, rollbacks and a branch's voids bring the known losses of the older rules.
            exchange.older_quote(old.order.refundable())
        };
        self.shop.quotes.insert((Some(performance), first), (seats, quote));
    }

    fn tariff(&self, performance: Option<PerformanceId>, kind: SaleKind) -> Tariff<'_> {
        let terms = performance.map_or(&self.allotted_terms, |id| self.terms_of(id));
        Tariff {
            terms,
            kind,
            tier_room: self.shop.tier_room,
            at_ms: self.ledger.now_ms,
            is_older: !self.has_transactions(),
        }
    }
}

/// Returns the first seat, and the types of all tickets.
fn ticket_types(selection: &Selection) -> (SeatIndex, Vec<TicketType>) {
    let Selection::Seats(seats) = selection else { panic!("the model names its seats") };
    let category = |seat: SeatIndex| u8::from(seat as usize >= LAYOUT.find(' ').unwrap());
    (seats[0].0, seats.iter().map(|(seat, concession)| (category(*seat), *concession)).collect())
}
