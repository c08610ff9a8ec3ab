//! Finding cards, and deriving their status. No lookup scans a venue's cards.

use marquee_schema::{Level, Stored};
use serde::Deserialize;

use super::{Card, CardCredential, CardEntry, CardEvent, CardOrigin, CardRefusal, CardState, CardStatus};
use crate::ids::{CardId, OfficeId, OrderId, TicketId};
use crate::levels;
use crate::money::read_purchase;
use crate::orders::eligibility::DisputeState;
use crate::orders::order::{Order, OrderStatus, TicketStatus};
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::{OfficeRows, UnconfirmedSale};
use crate::store::snapshot::OfficeTable;

/// The card that has or had a code. The row outlives a replacement, so that an import cannot add the code again.
#[derive(Stored, Deserialize)]
#[stored(since = 20)]
pub(crate) struct CardOfCode(pub(crate) CardId);

/// The cards of a ledger at one time, in a read or write transaction.
pub(crate) struct CardRows<'r, R> {
    pub(crate) rows: &'r R,
    pub(crate) load_order: Box<dyn Fn(OrderId) -> Result<Option<Order>, FatalError> + 'r>,
    pub(crate) now_ms: u64,
}

/// Returns the item key of a history entry: the card's id without its venue, followed by the entry's number.
pub(crate) const fn history_key(card: CardId, number: u32) -> u128 {
    ((card.millis() as u128) << 80) | ((card.0 & 0xffff_ffff_ffff) << 32) | number as u128
}

impl<R: OfficeRows> CardRows<'_, R> {
    pub(crate) fn get(&self, id: CardId) -> Result<Option<CardState>, FatalError> {
        let card = self.rows.one(OfficeId::for_venue(id.partition()).0, id.0)?;
        card.map(|card| self.state(card)).transpose()
    }

    /// Finds the card that has a code. Staff need no PIN.
    pub(crate) fn find(
        &self,
        venue: u32,
        entered: &CardCredential,
        is_online: bool,
    ) -> Result<Result<CardState, CardRefusal>, FatalError> {
        let listed: Option<CardOfCode> = self.rows.one(OfficeId::for_venue(venue).0, entered.key.0.0)?;
        Ok(match listed.map(|listed| self.get(listed.0)).transpose()?.flatten() {
            Some(state) if state.card.credential.key != entered.key => Err(CardRefusal::Replaced),
            Some(state) if !is_online || state.card.credential.accepts_online(entered) => Ok(state),
            Some(_) | None => Err(CardRefusal::Unknown),
        })
    }

    /// See [`Reader::card_stays_with_holder`].
    pub(crate) fn stays_with_holder(&self, card: &Card, level: Level) -> Result<bool, FatalError> {
        if card.origin == CardOrigin::Credit || level < levels::WHOLE_PURCHASES {
            return Ok(card.origin == CardOrigin::Credit);
        }
        Ok(self.history(card)?.iter().any(|entry| entry.event == CardEvent::Spent))
    }

    /// Returns a card's history, oldest first.
    pub(crate) fn history(&self, card: &Card) -> Result<Vec<CardEntry>, FatalError> {
        let office = OfficeId::for_venue(card.id.partition()).0;
        (0..card.entries)
            .filter_map(|number| self.rows.one(office, history_key(card.id, number)).transpose())
            .collect()
    }

    fn state(&self, mut card: Card) -> Result<CardState, FatalError> {
        for payment in std::mem::take(&mut card.reservations) {
            if (self.load_order)(payment.order)?
                .is_some_and(|order| order.status == OrderStatus::AwaitingPayment)
            {
                card.reservations.push(payment);
            }
        }
        let reserved: i64 = card.reservations.iter().map(|payment| payment.amount).sum();
        let available = (card.balance - reserved).max(0);
        let status = match self.funding_status(&card)? {
            Some(status) => status,
            None if card.is_blocked => CardStatus::Blocked,
            None if card.expires_at_ms.is_some_and(|at_ms| at_ms <= self.now_ms) => CardStatus::Expired,
            None if available < card.pass.map_or(1, |pass| pass.visit_value) => CardStatus::Empty,
            None => CardStatus::Active,
        };
        Ok(CardState { card, status, available })
    }

    /// Returns the status of a card whose order keeps it from paying.
    fn funding_status(&self, card: &Card) -> Result<Option<CardStatus>, FatalError> {
        let Some(id) = card.order else { return Ok(None) };
        let Some(order) = (self.load_order)(id)? else { return Ok(Some(CardStatus::Pending)) };
        let accounts =
            read_purchase(self.rows, &order)?.map(|purchase| purchase.accounts).unwrap_or_default();
        // Credit outlives its order's tickets, so a chargeback freezes it only until the buyer has repaid that.
        let is_unfunded = if card.origin == CardOrigin::Credit {
            order.is_charged_back()
                && accounts.iter().any(|account| account.charged_back + account.bad_debt > 0)
        } else {
            order.is_blocked()
        };
        if is_unfunded || order.dispute_state() == DisputeState::Open {
            return Ok(Some(CardStatus::Frozen));
        }
        if self.rows.one::<UnconfirmedSale>(order.performance.office().0, id.0)?.is_some() {
            return Ok(Some(CardStatus::Pending));
        }
        let ticket = TicketId(card.id.0).index().and_then(|index| order.tickets.get(usize::from(index)));
        Ok(match ticket.map(|ticket| ticket.status) {
            Some(TicketStatus::Pending) if order.occupies_seats() => Some(CardStatus::Pending),
            Some(TicketStatus::Pending | TicketStatus::Cancelled) => Some(CardStatus::Canceled),
            Some(TicketStatus::Valid) if accounts.iter().any(|account| account.receivable > 0) => {
                Some(CardStatus::Pending)
            }
            Some(TicketStatus::Valid) | None => None,
        })
    }
}

/// Each query fails on a storage error or a corrupt record.
impl Reader<'_> {
    /// Returns a card as of `now_ms`.
    pub fn card(&self, id: CardId, now_ms: u64) -> Result<Option<CardState>, FatalError> {
        self.card_rows(now_ms)?.map_or(Ok(None), |cards| cards.get(id))
    }

    /// Finds a venue's card by its code, whatever its status. The PIN is checked only if `is_online`.
    pub fn find_card(
        &self,
        venue: u32,
        entered: &CardCredential,
        is_online: bool,
        now_ms: u64,
    ) -> Result<Result<CardState, CardRefusal>, FatalError> {
        let Some(cards) = self.card_rows(now_ms)? else { return Ok(Err(CardRefusal::Unknown)) };
        cards.find(venue, entered, is_online)
    }

    /// Returns up to `limit` stored cards of a venue that are older than `before`, newest first.
    pub fn cards(&self, venue: u32, before: Option<CardId>, limit: usize) -> Result<Vec<Card>, FatalError> {
        let Some(rows) = self.open_office_table()? else { return Ok(Vec::new()) };
        let office = OfficeId::for_venue(venue).0;
        let last = before.map_or(u128::MAX, |id| id.0.saturating_sub(1));
        let ids = rows.items_down_from::<Card>(office, last, limit)?;
        ids.into_iter().filter_map(|id| rows.one(office, id).transpose()).collect()
    }

    /// Returns the latest `limit` entries of a card's history, newest first.
    pub fn card_history(&self, card: &Card, limit: usize) -> Result<Vec<CardEntry>, FatalError> {
        let office = OfficeId::for_venue(card.id.partition()).0;
        let read = |number| self.read_office_record(office, history_key(card.id, number)).transpose();
        (0..card.entries).rev().take(limit).filter_map(read).collect()
    }

    /// Returns whether a card keeps its code, hidden from the new buyer, if staff change its order's e-mail address.
    /// Credit does, and from feature level 21 on so does a card that has ever paid for an order.
    pub fn card_stays_with_holder(&self, card: &Card, level: Level) -> Result<bool, FatalError> {
        self.card_rows(0)?.map_or(Ok(false), |cards| cards.stays_with_holder(card, level))
    }

    /// Returns the cards that the purchase of `order` sold or issued as credit, oldest first.
    pub fn cards_of_purchase(&self, order: &Order, now_ms: u64) -> Result<Vec<CardState>, FatalError> {
        let Some(cards) = self.card_rows(now_ms)? else { return Ok(Vec::new()) };
        let Some(purchase) = read_purchase(cards.rows, order)? else { return Ok(Vec::new()) };
        let issued = purchase.card_totals().into_keys().filter(|key| key.0 == CardEvent::Issued);
        let mut ids: Vec<CardId> = issued.map(|(_event, card, _order)| card).collect();
        ids.dedup();
        ids.into_iter().filter_map(|id| cards.get(id).transpose()).collect()
    }

    /// Returns the tickets of the order's purchase that passes paid for.
    pub fn pass_visits(&self, order: &Order) -> Result<Vec<TicketId>, FatalError> {
        let Some(rows) = self.open_office_table()? else { return Ok(Vec::new()) };
        let payments = read_purchase(rows, order)?.into_iter().flat_map(|purchase| purchase.card_payments);
        Ok(payments.flat_map(|payment| payment.visits).map(|visit| visit.ticket).collect())
    }

    pub(crate) fn card_rows(&self, now_ms: u64) -> Result<Option<CardRows<'_, OfficeTable>>, FatalError> {
        let Some(rows) = self.open_office_table()? else { return Ok(None) };
        Ok(Some(CardRows { rows, load_order: Box::new(move |id| self.order(id)), now_ms }))
    }
}
