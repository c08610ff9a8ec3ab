//! Keeping [cards](crate::gift_cards) in step with the purchases that sell them, spend them and refund to them.

use super::management::{CardCause, missing};
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::command::Secret;
use crate::exchanges::ExchangeRefusal;
use crate::gift_cards::products::CardProductKind;
use crate::gift_cards::{
    Card, CardEvent, CardOrigin, CardPayment, CardSplit, CardState, CardStatus, CreditSource, PassTerms,
    ReservedCards, Visit, history_key, secret_of_sale,
};
use crate::ids::{CardId, OrderId, PerformanceId, TicketId};
use crate::levels;
use crate::money::{Initiator, Item, Plan, Purchase, read_purchase};
use crate::orders::eligibility::{Party, Prohibition};
use crate::orders::order::Order;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;

impl LedgerEntry<'_> {
    /// Lets the checkout of `payer` spend the parts of `split` for one item, which becomes the order `covered`. The sale
    /// debits them. `payer` must be an exchange, or have an [open purchase](Self::open_purchase).
    pub(crate) fn reserve_cards(
        &mut self,
        payer: &mut Order,
        split: &CardSplit,
        item: usize,
        covered: (OrderId, PerformanceId),
    ) -> Result<(), FatalError> {
        for part in split.parts_of(item) {
            payer.purchase_part();
            let mut payments = self.reserved_cards(payer)?;
            let visit = |index: &u8| Visit { performance: covered.1, ticket: covered.0.ticket(*index) };
            let visits = part.tickets.iter().map(visit);
            if let Some(payment) = payments.iter_mut().find(|payment| payment.card == part.card) {
                payment.amount += part.amount;
                payment.visits.extend(visits);
            } else {
                payments.push(CardPayment { visits: visits.collect(), ..part.to_payment(payer.id) });
            }
            self.tables.offices.put_record(
                payer.performance.office().0,
                payer.id.0,
                &ReservedCards(payments),
            )?;
        }
        Ok(())
    }

    /// Keeps other buyers from spending the order's reserved amounts while it awaits payment.
    pub(crate) fn hold_balances(&mut self, payer: &Order) -> Result<(), FatalError> {
        for payment in self.reserved_cards(payer)? {
            let mut card = self.load_card(payment.card)?.ok_or_else(|| missing(payment.card))?;
            card.reservations.push(payment);
            self.save_card(&card)?;
        }
        Ok(())
    }

    pub(crate) fn reserved_cards(&self, payer: &Order) -> Result<Vec<CardPayment>, FatalError> {
        ReservedCards::read(&*self.tables.offices, payer)
    }

    /// Returns whether the cards can still pay their parts. A card that expires during the payment can.
    pub(crate) fn can_debit_cards(&self, payments: &[CardPayment]) -> Result<bool, FatalError> {
        for payment in payments {
            let Some(state) = self.card_rows().get(payment.card)? else { return Ok(false) };
            let card = &state.card;
            let can_pay = if card.reservations.contains(payment) {
                matches!(state.status, CardStatus::Active | CardStatus::Empty | CardStatus::Expired)
                    && card.balance >= payment.amount
            } else {
                let visited: Vec<&Visit> = card.counted_visits().chain(&payment.visits).collect();
                let is_allowed = |visit: &Visit| {
                    let count = visited.iter().filter(|other| other.performance == visit.performance).count();
                    card.pass.is_some_and(|pass| count <= usize::from(pass.per_performance))
                };
                state.status == CardStatus::Active
                    && state.available >= payment.amount
                    && card.suffix() == payment.suffix
                    && payment.visits.iter().all(is_allowed)
            };
            if !can_pay {
                return Ok(false);
            }
        }
        Ok(true)
    }

    pub(crate) fn refund_to_credit(&mut self, source: &CreditSource, secret: Secret) -> CommandResult {
        self.check_sale_confirmed(&self.load_order(source.order())?)?;
        self.with_credit(source.order().partition(), secret, |entry| match source {
            CreditSource::Cancellation(cancellation) => entry.cancel_tickets(cancellation, true, None),
            CreditSource::Refund(command) => entry.apply_refund_command(command),
        })
    }

    /// Runs `refund`, and pays the money that it refunds into one new card.
    pub(crate) fn with_credit<T>(
        &mut self,
        venue: u32,
        secret: Secret,
        refund: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let id = self.next_card_id(venue);
        let counter = self.numbers.id;
        self.credit = Some((id, secret));
        let result = refund(self);
        self.credit = None;
        // A refused command must change nothing, not even the id counter.
        if self.numbers.id == counter && self.load_card(id).is_ok_and(|card| card.is_none()) {
            self.numbers.id -= 1;
        }
        result
    }

    /// Rejects taking back sold cards whose value is spent, reserved, corrected or paid out.
    pub(crate) fn check_cards_unspent(&self, order: &Order, tickets: &[usize]) -> Result<(), ApplyError> {
        if order.kind().is_admission() {
            return Ok(());
        }
        for line in self.order_account(order)?.lines {
            let Some(index) = line.ticket.filter(|index| tickets.contains(&usize::from(*index))) else {
                continue;
            };
            let state = self.card_rows().get(CardId::sold_as(order.id.ticket(index)))?;
            if state.is_some_and(|state| state.card.is_adjusted || state.available < line.open().gross()) {
                return Err(Prohibition::TicketUsed.into());
            }
        }
        Ok(())
    }

    /// Rejects a refund by staff that takes a part of a sold card, or one that is spent.
    pub(crate) fn check_card_refund(&self, order: &Order, plan: &Plan) -> Result<(), ApplyError> {
        let Some(account) =
            plan.state.purchase.account(order.id).filter(|_account| !order.kind().is_admission())
        else {
            return Ok(());
        };
        let mut tickets = Vec::new();
        for (before, after) in self.order_account(order)?.lines.iter().zip(&account.lines) {
            if before != after {
                if after.open().gross() > 0 {
                    return Err(Refusal::AmountMismatch.into());
                }
                tickets.extend(after.ticket.map(usize::from));
            }
        }
        self.check_cards_unspent(order, &tickets)
    }

    /// Rejects an exchange of `tickets` that would give a pass more visits to `target` than it allows.
    /// Only staff can move the visit of an expired or blocked pass.
    pub(crate) fn check_visit_limits(
        &self,
        order: &Order,
        tickets: &[usize],
        target: PerformanceId,
        party: Party,
    ) -> Result<(), ApplyError> {
        let Some(purchase) = read_purchase(&*self.tables.offices, order)? else { return Ok(()) };
        // The cast is safe: an order has at most 200 tickets.
        let moved: Vec<TicketId> = tickets.iter().map(|index| order.id.ticket(*index as u8)).collect();
        let is_moved = |visit: &Visit| moved.contains(&visit.ticket);
        for payment in purchase.card_payments.iter().filter(|payment| payment.visits.iter().any(is_moved)) {
            let CardState { card, status, .. } =
                self.card_rows().get(payment.card)?.ok_or_else(|| missing(payment.card))?;
            if party == Party::Buyer && !matches!(status, CardStatus::Active | CardStatus::Empty) {
                return Err(ExchangeRefusal::NotAllowed.into());
            }
            let count =
                card.counted_visits().filter(|visit| visit.performance == target || is_moved(visit)).count();
            if let Some(pass) = card.pass.filter(|pass| count > usize::from(pass.per_performance)) {
                return Err(Refusal::TicketLimit { limit: pass.per_performance }.into());
            }
        }
        Ok(())
    }

    /// Applies the difference between the stored purchase and `purchase` to their cards. The caller must journal that
    /// difference, and store `purchase` afterward. `orders` start with the purchase's first order.
    pub(crate) fn update_cards(
        &mut self,
        purchase: &Purchase,
        orders: &[Order],
        by: Initiator,
    ) -> Result<(), FatalError> {
        let office = orders[0].performance.office().0;
        let stored: Option<Purchase> = self.tables.offices.one(office, orders[0].id.0)?;
        let mut changes = purchase.card_totals();
        for (key, amount) in stored.iter().flat_map(Purchase::card_totals) {
            *changes.entry(key).or_default() -= amount;
        }
        for ((mut event, id, order), amount) in changes.into_iter().filter(|change| change.1 != 0) {
            let order = orders.iter().find(|known| known.id == order).unwrap_or(&orders[0]);
            let mut card = match self.load_card(id)? {
                Some(card) if event != CardEvent::Issued || card.order.is_some() => card,
                earlier => self.open_card(id, event, order, purchase, earlier.as_ref())?,
            };
            if event == CardEvent::Spent {
                card.reservations.retain(|payment| payment.order != order.id);
                self.tables.offices.delete_record::<ReservedCards>(office, order.id.0)?;
            } else if event == CardEvent::Refunded {
                card.renew(by, self.at.now_ms);
            } else if event == CardEvent::Issued && amount < 0 {
                event = CardEvent::Withdrawn;
            }
            self.change_card(&mut card, event, amount, CardCause { order: Some(order.id), by, reason: "" })?;
        }
        // An exchange moves visits without changing a balance.
        for payment in purchase.card_payments.iter().filter(|payment| !payment.visits.is_empty()) {
            let mut card = self.load_card(payment.card)?.ok_or_else(|| missing(payment.card))?;
            card.visits.retain(|visit| purchase.account(visit.ticket.order()).is_none());
            card.visits.extend(payment.visits.iter().filter(|visit| is_sold(purchase, visit.ticket)));
            self.save_card(&card)?;
        }
        Ok(())
    }

    /// Derives new codes for an online order's cards from its new secret, because a stranger may have received the old ones.
    /// If staff change the buyer, credit and cards that are in use keep their codes, which the order no longer shows.
    pub(crate) fn rotate_card_codes(&mut self, order: &Order, by: Initiator) -> Result<(), FatalError> {
        let Some(purchase) = read_purchase(&*self.tables.offices, order)? else { return Ok(()) };
        let funded =
            purchase.card_totals().into_keys().filter(|key| key.0 == CardEvent::Issued && key.2 == order.id);
        for (_event, id, _order) in funded {
            let Some(card) = self.load_card(id)?.filter(|card| !card.is_replaced) else { continue };
            if by != Initiator::Buyer && self.card_rows().stays_with_holder(&card, self.level)? {
                self.save_card(&Card { is_replaced: true, ..card })?;
            } else if !order.is_paid_at_counter() {
                let cause = CardCause { order: Some(order.id), by, reason: "" };
                self.replace_card_code(card, secret_of_sale(order.secret, id), cause)?;
            }
        }
        Ok(())
    }

    /// Offers `clear` the reasons in the history of each card that `order` funded, spent or refunded to. Those of a card that
    /// it funded count as being about its buyer.
    pub(crate) fn erase_card_reasons(
        &mut self,
        order: &Order,
        clear: impl Fn(&mut String, bool) -> bool,
    ) -> Result<(), FatalError> {
        if self.level < levels::CARD_CORRECTIONS {
            return Ok(());
        }
        let Some(purchase) = read_purchase(&*self.tables.offices, order)? else { return Ok(()) };
        let office = order.performance.office().0;
        for (event, id, _order) in purchase.card_totals().into_keys().filter(|key| key.2 == order.id) {
            let Some(card) = self.load_card(id)? else { continue };
            let history = self.card_rows().history(&card)?;
            for (number, mut entry) in (0..).zip(history) {
                if clear(&mut entry.reason, event == CardEvent::Issued) {
                    self.tables.offices.put_record(office, history_key(id, number), &entry)?;
                }
            }
        }
        Ok(())
    }

    /// Gives the cards that an adopted order funded the codes and terms that they had in the other history.
    pub(crate) fn adopt_cards(&mut self, order: &Order, cards: &[Card]) -> Result<(), FatalError> {
        for other in cards {
            let is_own = |card: &Card| card.order == Some(order.id) && !card.is_replaced;
            let Some(mut card) = self.load_card(other.id)?.filter(is_own) else { continue };
            if !self.is_code_taken(card.id.partition(), &other.credential)? {
                card.credential.clone_from(&other.credential);
                card.secret = other.secret;
                card.is_replaced = other.is_replaced;
                self.save_code(&card)?;
            }
            // A correction or payout is not adopted, so staff must repeat it before the card pays again.
            card.is_blocked |= other.is_blocked || (other.is_adjusted && !card.is_adjusted);
            self.save_card(&card)?;
        }
        Ok(())
    }

    /// Creates the card that `order` funds. An adopted purchase can spend a card that this history lacks. That gets a
    /// blocked placeholder, which is the `earlier` card if its sale is adopted later.
    fn open_card(
        &mut self,
        id: CardId,
        event: CardEvent,
        order: &Order,
        purchase: &Purchase,
        earlier: Option<&Card>,
    ) -> Result<Card, FatalError> {
        let secret = self
            .credit
            .filter(|credit| credit.0 == id)
            .map_or_else(|| secret_of_sale(order.secret, id), |credit| credit.1);
        let mut card =
            Card::new(id, purchase.seller.organization, order.currency, CardOrigin::Credit, secret);
        if event != CardEvent::Issued {
            return Ok(Card { origin: CardOrigin::Issued, is_blocked: true, ..card });
        }
        card.order = Some(order.id);
        if let Some(earlier) = earlier {
            card.balance = earlier.balance;
            card.shortfall = earlier.shortfall;
            card.entries = earlier.entries;
            card.visits.clone_from(&earlier.visits);
        }
        if let Some(ticket) = TicketId(id.0).index().and_then(|index| order.tickets.get(usize::from(index)))
            && let Some(product) = self.card_product(order.performance)?
        {
            card.origin = CardOrigin::Sold;
            card.expires_at_ms = product.expires_at_ms(self.at.now_ms);
            if let CardProductKind::Pass { visits, per_performance, covers_up_to, .. } = product.kind {
                let visit_value = ticket.place.price / i64::from(visits);
                card.pass = Some(PassTerms { visit_value, per_performance, covers_up_to });
            }
        }
        self.save_code(&card)?;
        Ok(card)
    }
}

fn is_sold(purchase: &Purchase, ticket: TicketId) -> bool {
    let mut lines = purchase.account(ticket.order()).into_iter().flat_map(|account| &account.lines);
    lines.any(|line| line.is_sold && line.item == Item::Ticket && line.ticket == ticket.index())
}
