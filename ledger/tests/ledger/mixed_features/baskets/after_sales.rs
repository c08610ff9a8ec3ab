//! The actions of buyers, staff and banks after a sale.

use marquee_ledger::command::{CancellingParty, Secret};
use marquee_ledger::gift_cards::{CardAction, CardCommand, CardTerms, CreditSource};
use marquee_ledger::ids::CardId;
use marquee_ledger::operations::sandbox::SandboxSales;
use marquee_ledger::orders::order::GatewayRefundState::{DisputeLost, DisputeWon, Disputed};
use marquee_ledger::orders::order::RefundId;
use marquee_ledger::{AccountId, Command, Outcome};

use super::model::{Basket, CARD_PRICE, Channel, Line, Model, SEATS};
use crate::checkout::baskets::{PRICES, seat_request, terms};
use crate::fixture::VENUE;
use crate::gift_cards::{SELLER, cancellation};

impl Basket {
    /// Ends a line, and returns its money, with the order fee if it was the last ticket.
    fn end_line(&mut self, position: usize) -> i64 {
        self.lines[position].is_live = false;
        let line = self.lines[position];
        line.money() + if line.is_card() || self.has_tickets() { 0 } else { self.fee }
    }

    /// Ends a line and refills the gift cards that paid for it. Returns the rest of its refund.
    pub(super) fn refund_line(&mut self, position: usize) -> i64 {
        let mut money = self.end_line(position);
        if !self.lines[position].is_card() {
            for (_card, part) in self.parts.iter_mut().rev() {
                let returned = money.min(*part);
                *part -= returned;
                money -= returned;
            }
        }
        money
    }

    fn is_disputable(&self) -> bool {
        self.is_paid && self.channel == Channel::Gateway && self.rest > 0
    }
}

impl Model {
    pub(super) fn issue_card(&mut self) -> Option<()> {
        let value = self.rng.i64(1..4_000);
        let id = self.change_card(CardAction::Issue(CardTerms::new(terms(0).currency, value), Secret(1)));
        self.add_card(id, value, false, None);
        Some(())
    }

    pub(super) fn toggle_block(&mut self) -> Option<()> {
        let card = self.rng.choice(&mut self.cards)?;
        card.is_blocked = !card.is_blocked;
        let action = CardAction::SetBlocked(card.id, card.is_blocked);
        self.change_card(action);
        Some(())
    }

    /// Cancels a line to credit, or else where it was bought.
    pub(super) fn cancel_line(&mut self) -> Option<()> {
        let (index, position) = self.pick_line()?;
        let line = self.baskets[index].lines[position];
        let is_online = self.baskets[index].channel != Channel::Till;
        let by_seller = cancellation(line.order, CancellingParty::Seller);
        if let Some(card) = self.sold_card(&line) {
            let result = self.shop().apply(Command::Cancel(by_seller));
            let is_adjusted = self.cards[card].is_adjusted;
            assert_eq!(result.is_ok(), self.available(card) == CARD_PRICE && !is_adjusted, "{result:?}");
            self.reach("AdjustedCardKept", is_adjusted);
            result.ok()?;
            self.cards[card].value = 0;
            self.cards[card].is_canceled = true;
        } else if self.rng.u8(..3) == 0 {
            let source = Box::new(CreditSource::Cancellation(by_seller));
            self.shop().submit(&Command::RefundToCredit { source, secret: Secret(2) }).unwrap();
            let credit = Some(self.baskets[index].refund_line(position)).filter(|credit| *credit > 0)?;
            let order = self.shop().order(line.order);
            let newest =
                self.ledger().read(|reader| reader.cards_of_purchase(&order, 0)).unwrap().pop().unwrap();
            self.add_card(newest.card.id, credit, false, Some(index));
            return self.reach("Credit", true);
        } else if is_online && line.is_in_series {
            assert_eq!(self.shop().cancel(line.order), 0);
            let retained = self.baskets[index].end_line(position);
            self.baskets[index].retained += retained;
            return self.reach("SeriesCanceledByBuyer", true);
        } else if is_online {
            self.shop().cancel(line.order);
        } else {
            self.till.take_back(line.order).unwrap();
            self.till.approve_all();
        }
        let money = self.baskets[index].refund_line(position);
        self.baskets[index].refunded += money;
        self.reach("SplitRefund", (1..line.money()).contains(&money));
        self.reach("VisitReturned", line.pass.is_some())
    }

    pub(super) fn change_seat(&mut self) -> Option<()> {
        let (index, position) = self.pick_line()?;
        let old = self.baskets[index].lines[position];
        if old.is_card()
            || old.pass.is_some_and(|pass| !self.is_valid(pass))
            || (self.baskets[index].channel == Channel::Till && !old.is_in_series)
        {
            return None;
        }
        let seat = (0..SEATS).find(|seat| self.is_free(&Line { seat: *seat, ..old }))?;
        let order = self.shop().exchange(old.order, seat_request(old.performance, seat));
        self.baskets[index].lines[position] = Line { seat, order, ..old };
        self.reach("VisitMoved", old.pass.is_some());
        self.reach("Exchanged", true)
    }

    pub(super) fn cancel_performance(&mut self) -> Option<()> {
        let canceled = self.rng.usize(..PRICES.len());
        self.canceled.insert(canceled);
        self.shop().cancel_performance(canceled);
        for affected in &mut self.baskets {
            let Some(position) =
                affected.lines.iter().position(|line| line.is_live && line.performance == canceled)
            else {
                continue;
            };
            self.reached.extend(affected.awaits_payment().then_some("CanceledDuringPayment"));
            if affected.is_paid {
                let money = affected.refund_line(position);
                affected.refunded += money;
            } else if affected.channel == Channel::Transfer {
                affected.set_live(false);
            } else {
                affected.lines[position].is_live = false;
            }
        }
        Some(())
    }

    /// Opens or wins a dispute.
    pub(super) fn dispute(&mut self) -> Option<()> {
        let index =
            self.pick(|paid| paid.is_disputable() && matches!(paid.dispute, None | Some(Disputed)))?;
        let Basket { payer, rest, dispute, .. } = self.baskets[index];
        let state = if dispute.is_some() { DisputeWon } else { Disputed };
        self.shop().report(payer?, rest, state);
        self.baskets[index].dispute = Some(state);
        self.reach("Disputed", true)
    }

    /// Pays the pending refunds, and then loses a dispute over the rest of a payment that covers exactly the live lines.
    pub(super) fn charge_back(&mut self) -> Option<()> {
        let index = self.pick(|paid| {
            let is_exact =
                !paid.uses_cards() && paid.worth() > 0 && paid.worth() == paid.rest - paid.refunded;
            paid.is_disputable() && paid.dispute.is_none() && is_exact
        })?;
        let paid = self.baskets[index].clone();
        let order = paid.payer?;
        let refunds = self.shop().order(order).refunds.len();
        for refund in (0..=u16::MAX).take(refunds).map(RefundId) {
            self.shop().apply(Command::SettleRefund { order, refund, result: Ok(()) }).unwrap();
        }
        self.shop().report(order, paid.worth(), DisputeLost);
        let card = paid.lines.iter().filter(|line| line.is_live).find_map(|line| self.sold_card(line));
        self.baskets[index] = Basket { refunded: paid.rest, dispute: Some(DisputeLost), ..paid };
        self.baskets[index].set_live(false);
        let card = card?;
        self.cards[card].value -= CARD_PRICE;
        self.reach("SpentCardChargedBack", self.balance(card) < 0)
    }

    pub(super) fn move_venue(&mut self) -> Option<()> {
        self.epoch += 2;
        self.till.0.move_to_new_group(self.epoch);
        self.reach("Moved", true)
    }

    pub(super) fn go_live(&mut self) {
        let steps =
            self.ledger().read(|reader| reader.plan_sandbox_removal(&mut SandboxSales::default())).unwrap();
        for step in steps {
            self.shop().0.submit(None, &Command::RemoveSandboxSales(step)).unwrap();
        }
        self.ledger().audit();
        assert!(self.ledger().read(|reader| reader.cards(VENUE, None, 1)).unwrap().is_empty());
    }

    /// Returns the index of an undisputed basket, and the position of one of its booked lines.
    fn pick_line(&mut self) -> Option<(usize, usize)> {
        let index = self
            .pick(|paid| paid.is_paid && !paid.is_disputed() && paid.lines.iter().any(|line| line.is_live))?;
        let lines = &self.baskets[index].lines;
        let live: Vec<usize> = (0..lines.len()).filter(|position| lines[*position].is_live).collect();
        Some((index, self.rng.choice(live)?))
    }

    fn sold_card(&self, line: &Line) -> Option<usize> {
        self.cards.iter().position(|card| card.id == CardId::sold_as(line.order.ticket(0)))
    }

    fn change_card(&mut self, action: CardAction) -> CardId {
        let command = CardCommand::new(VENUE, SELLER, action, AccountId(5));
        let result = self.shop().submit(&Command::Card(Box::new(command)));
        let Ok(Outcome::Card(state)) = result else { panic!("{result:?}") };
        state.card.id
    }
}
