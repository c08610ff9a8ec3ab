//! Dividing a sale among cards and one other payment. Quotes and orders use the same rule, online and at a till.
//!
//! 1. Passes pay first, item by item, starting with an item's most expensive ticket. Each such ticket is repriced to the
//!    visit's value plus its surcharge. Fees stay.
//! 2. Gift cards pay in the order in which they were entered, for anything but cards.
//! 3. Gift cards pay less if the rest would be below the gateway's minimum.
//! 4. If a pass leaves less than that minimum, the rest is waived as a discount, from feature level 21 on.

use std::cmp::Reverse;

use marquee_schema::{Level, Stored};
use serde::Deserialize;

use super::{
    CardCredential, CardPayment, CardRefusal, CardRows, CardState, CardStatus, MAX_CARDS_PER_PAYMENT,
    PassTerms,
};
use crate::catalog::terms::Terms;
use crate::command::PricedSeat;
use crate::exchanges::lines::set_amount;
use crate::holds::hold::Hold;
use crate::ids::{CardId, EventId, OrderId, PerformanceId};
use crate::legacy::Steps;
use crate::levels;
use crate::money::currency::Currency;
use crate::pricing::{LineKind, Pricing};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::OfficeRows;

/// The parts that cards pay of a sale. Amounts are in minor units.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 2)]
pub struct CardSplit {
    /// One part for each card and each item that it pays for. A card that is not needed has none.
    pub parts: Vec<CardPart>,
    /// The amount that is left for the other payment.
    pub rest: i64,
}

/// The amount that one card pays for one hold, or for one order at a till.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 5)]
pub struct CardPart {
    /// The index of the hold or order in the sale.
    pub item: u16,
    /// The card that pays.
    pub card: CardId,
    /// See [`Card::suffix`](super::Card::suffix).
    pub suffix: String,
    /// Minor units.
    pub amount: i64,
    /// The indices of the tickets that a pass pays for. Empty for other cards.
    pub tickets: Vec<u8>,
}

/// The priced seats that will become one order. A pass changes their prices.
pub(crate) struct SaleItem<'s> {
    pub(crate) performance: PerformanceId,
    pub(crate) event: EventId,
    pub(crate) places: &'s mut [PricedSeat],
    pub(crate) pricing: &'s mut Pricing,
    /// For an exchange, the part of the price that the replaced tickets pay.
    pub(crate) exchange_credit: Option<i64>,
}

#[derive(Clone, Copy)]
pub(crate) struct SplitRules {
    pub(crate) currency: Currency,
    /// The least that the other payment can be, or 0.
    pub(crate) minimum_charge: i64,
    /// Whether PINs are checked.
    pub(crate) is_online: bool,
}

impl<R: OfficeRows> CardRows<'_, R> {
    /// Divides `items`, which have one venue and seller, among the `entered` cards. Writes nothing.
    pub(crate) fn split(
        &self,
        entered: &[CardCredential],
        items: &mut [SaleItem<'_>],
        rules: SplitRules,
    ) -> Result<Result<CardSplit, Refusal>, FatalError> {
        let refuse = |index, reason| Ok(Err(Refusal::Card { index, reason }));
        if entered.len() > MAX_CARDS_PER_PAYMENT {
            return refuse(0, CardRefusal::TooMany);
        }
        let mut split = CardSplit::default();
        let mut cards: Vec<CardState> = Vec::new();
        for (index, credential) in (0..).zip(entered) {
            let state = match self.find_usable(credential, items, rules)? {
                Ok(state) if cards.iter().any(|known| known.card.id == state.card.id) => continue,
                Ok(state) => state,
                Err(reason) => return refuse(index, reason),
            };
            if let Some(pass) = state.card.pass
                && let Err(reason) = split.add_visits(&state, pass, items)
            {
                return refuse(index, reason);
            }
            cards.push(state);
        }
        cards.retain(|state| state.card.pass.is_none());
        split.add_gift_cards(&cards, items, rules.minimum_charge);
        Ok(Ok(split))
    }

    /// Like [`split`](Self::split), for an online checkout. `terms` has those of each hold's performance.
    pub(crate) fn split_holds(
        &self,
        entered: &[CardCredential],
        holds: &mut [Hold],
        terms: &[Terms],
        minimum_charge: i64,
        steps: Steps,
    ) -> Result<Result<CardSplit, Refusal>, FatalError> {
        let Some(first) = terms.first().filter(|_terms| !entered.is_empty()) else {
            return Ok(Ok(CardSplit { parts: Vec::new(), rest: holds.iter().map(Hold::amount_due).sum() }));
        };
        let mut items = Vec::with_capacity(holds.len());
        for (hold, terms) in holds.iter_mut().zip(terms) {
            let Some(pricing) = hold.pricing.as_deref_mut() else {
                return Ok(Err(Refusal::Card { index: 0, reason: CardRefusal::NotApplicable }));
            };
            items.push(SaleItem {
                performance: hold.performance,
                event: terms.event,
                places: &mut hold.places,
                pricing,
                exchange_credit: hold.exchange.as_ref().map(|replacement| replacement.credit),
            });
        }
        let rules = SplitRules { currency: first.currency, minimum_charge, is_online: true };
        let mut result = self.split(entered, &mut items, rules)?;
        if let Ok(split) = &mut result
            && (1..minimum_charge).contains(&split.rest)
        {
            steps.waive_rest(split, &mut items);
        }
        Ok(result)
    }

    fn find_usable(
        &self,
        entered: &CardCredential,
        items: &[SaleItem<'_>],
        rules: SplitRules,
    ) -> Result<Result<CardState, CardRefusal>, FatalError> {
        let Some(item) = items.iter().find(|item| !item.event.is_card_product()) else {
            return Ok(Err(CardRefusal::NotApplicable));
        };
        let venue = item.performance.partition();
        let seller = self.rows.event_seller(venue, item.event)?.organization;
        Ok(self.find(venue, entered, rules.is_online)?.and_then(|state| {
            if state.status != CardStatus::Active {
                Err(CardRefusal::Unusable(state.status))
            } else if state.card.seller != seller || state.card.currency != rules.currency {
                Err(CardRefusal::NotAccepted)
            } else if state.card.pass.is_some() && !items.iter().any(SaleItem::accepts_passes) {
                Err(CardRefusal::NotApplicable)
            } else {
                Ok(state)
            }
        }))
    }
}

impl Reader<'_> {
    /// Like [`quote_cards_at_level`](Self::quote_cards_at_level), for feature level 20.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record, or if a hold's performance does not exist.
    pub fn quote_cards(
        &self,
        entered: &[CardCredential],
        holds: &mut [Hold],
        minimum_charge: i64,
        now_ms: u64,
    ) -> Result<Result<CardSplit, Refusal>, FatalError> {
        self.quote_cards_at_level(entered, holds, minimum_charge, now_ms, levels::CARDS)
    }

    /// Divides [priced](Self::price_basket_at_level) holds among cards, as ordering them does. Passes change the holds'
    /// prices.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record, or if a hold's performance does not exist.
    pub fn quote_cards_at_level(
        &self,
        entered: &[CardCredential],
        holds: &mut [Hold],
        minimum_charge: i64,
        now_ms: u64,
        level: Level,
    ) -> Result<Result<CardSplit, Refusal>, FatalError> {
        let Some(cards) = self.card_rows(now_ms)? else {
            return Ok(Err(Refusal::Card { index: 0, reason: CardRefusal::Unknown }));
        };
        let terms = self.terms_of_holds(holds)?;
        cards.split_holds(entered, holds, &terms, minimum_charge, Steps::at(level))
    }
}

impl SaleItem<'_> {
    /// The prices of exchanges and packages are fixed, so a pass cannot replace them.
    fn accepts_passes(&self) -> bool {
        !self.event.is_card_product() && self.exchange_credit.is_none() && !self.pricing.is_package()
    }
}

impl CardPart {
    /// Returns the part as a payment of `order`, without any visits.
    pub(crate) fn to_payment(&self, order: OrderId) -> CardPayment {
        CardPayment {
            order,
            card: self.card,
            suffix: self.suffix.clone(),
            amount: self.amount,
            visits: Vec::new(),
        }
    }
}

impl CardSplit {
    /// Returns the sum that cards pay for one item.
    pub(crate) fn paid_for(&self, item: usize) -> i64 {
        self.parts_of(item).map(|part| part.amount).sum()
    }

    pub(crate) fn parts_of(&self, item: usize) -> impl Iterator<Item = &CardPart> {
        self.parts.iter().filter(move |part| usize::from(part.item) == item)
    }

    fn add_visits(
        &mut self,
        state: &CardState,
        pass: PassTerms,
        items: &mut [SaleItem<'_>],
    ) -> Result<(), CardRefusal> {
        let mut visited: Vec<PerformanceId> =
            state.card.counted_visits().map(|visit| visit.performance).collect();
        let mut available = state.available;
        let mut is_limited = false;
        for (index, item) in items.iter_mut().enumerate().filter(|(_index, item)| item.accepts_passes()) {
            let mut lines: Vec<_> = item.pricing.lines.iter_mut().filter(|line| line.amount() > 0).collect();
            lines.sort_by_key(|line| Reverse(line.amount()));
            let mut tickets = Vec::new();
            for line in lines {
                let LineKind::Ticket(ticket) = line.kind else { continue };
                if available < pass.visit_value
                    || self.parts_of(index).any(|part| part.tickets.contains(&ticket))
                {
                    continue;
                }
                if visited.iter().filter(|id| **id == item.performance).count()
                    >= usize::from(pass.per_performance)
                {
                    is_limited = true;
                    break;
                }
                item.places[usize::from(ticket)].price += pass.price_for(line.amount()) - line.amount();
                pass.reprice(line);
                available -= pass.visit_value;
                visited.push(item.performance);
                tickets.push(ticket);
            }
            self.add_part(index, state, pass.visit_value * tickets.len() as i64, tickets);
        }
        if is_limited && available == state.available {
            return Err(CardRefusal::VisitLimit(pass.per_performance));
        }
        Ok(())
    }

    fn add_gift_cards(&mut self, cards: &[CardState], items: &[SaleItem<'_>], minimum_charge: i64) {
        let mut payable = Vec::with_capacity(items.len());
        for (index, item) in items.iter().enumerate() {
            let due = item.pricing.total() - item.exchange_credit.unwrap_or(0) - self.paid_for(index);
            self.rest += due;
            payable.push(if item.event.is_card_product() { 0 } else { due });
        }
        let available: i64 = cards.iter().map(|state| state.available).sum();
        let mut total = available.min(payable.iter().sum());
        if (1..minimum_charge).contains(&(self.rest - total)) {
            total = (self.rest - minimum_charge).max(0);
        }
        self.rest -= total;
        for state in cards {
            let mut share = state.available.min(total);
            total -= share;
            for (index, due) in payable.iter_mut().enumerate() {
                let amount = share.min(*due);
                share -= amount;
                *due -= amount;
                self.add_part(index, state, amount, Vec::new());
            }
        }
    }

    /// Discounts every line to the amount that a pass pays for it. Gift cards pay nothing of a rest this small. Does
    /// nothing without a visit, or if a card is being sold, because that would create a balance that nobody paid for.
    pub(crate) fn waive_rest(&mut self, items: &mut [SaleItem<'_>]) {
        let has_visit = self.parts.iter().any(|part| !part.tickets.is_empty());
        if !has_visit || items.iter().any(|item| item.event.is_card_product()) {
            return;
        }
        for (index, item) in items.iter_mut().enumerate() {
            for line in &mut item.pricing.lines {
                let pays_line = |part: &&CardPart| {
                    part.tickets.iter().any(|ticket| line.kind == LineKind::Ticket(*ticket))
                };
                let visit = self.parts_of(index).find(pays_line);
                let paid = visit.map_or(0, |part| part.amount / part.tickets.len() as i64);
                if line.amount() > paid {
                    if let Some(ticket) = line.ticket() {
                        item.places[ticket].price -= line.amount() - paid;
                    }
                    set_amount(line, paid);
                }
            }
        }
        self.rest = 0;
    }

    fn add_part(&mut self, item: usize, state: &CardState, amount: i64, tickets: Vec<u8>) {
        if amount > 0 {
            let suffix = state.card.suffix().to_owned();
            // The cast is safe: a sale has few items.
            self.parts.push(CardPart { item: item as u16, card: state.card.id, suffix, amount, tickets });
        }
    }
}
