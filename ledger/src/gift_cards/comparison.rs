//! Comparing the rows of a corrected import with the cards that have their codes.

use marquee_schema::Stored;
use serde::Deserialize;

use super::{Card, CardEvent, CardOrigin, CardRefusal, CardRows, ImportedCard};
use crate::ids::OrganizationId;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::OfficeRows;

/// The relation of an imported row to the venue's cards.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum CardComparison {
    /// The venue has never had the code.
    #[stored(since = 21)]
    New,
    /// The card has the row's values, or had them before it was spent from.
    #[stored(since = 21)]
    Same,
    /// The code was replaced, or belongs to another seller or to a card that was not imported.
    #[stored(since = 21)]
    Taken,
    /// The seller's imported card has other values.
    #[stored(since = 21)]
    Differs(Box<CardDifference>),
}

/// An imported card that differs from its row in a later file.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 21, fields = 3)]
pub struct CardDifference {
    /// The card as it is now.
    pub card: Card,
    /// The values that differ. Never empty.
    pub fields: Vec<CardField>,
    /// Whether [`CardAction::Reimport`](super::CardAction::Reimport) updates the card. It must have the row's currency,
    /// and no payment or staff member may have changed it, except by blocking it.
    pub can_update: bool,
}

/// A value of an imported card.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum CardField {
    /// The balance or its currency.
    #[stored(since = 21)]
    Balance,
    /// The expiry time.
    #[stored(since = 21)]
    Expiry,
    /// The PIN.
    #[stored(since = 21)]
    Pin,
    /// The number of visits, or the terms of the pass.
    #[stored(since = 21)]
    Visits,
}

impl<R: OfficeRows> CardRows<'_, R> {
    /// See [`Reader::compare_card`].
    pub(crate) fn compare(
        &self,
        venue: u32,
        seller: OrganizationId,
        row: &ImportedCard,
    ) -> Result<CardComparison, FatalError> {
        let is_own = |card: &Card| card.seller == Some(seller) && card.origin == CardOrigin::Imported;
        let card = match self.find(venue, &row.credential, false)? {
            Ok(state) if is_own(&state.card) => state.card,
            Err(CardRefusal::Unknown) => return Ok(CardComparison::New),
            Ok(_) | Err(_) => return Ok(CardComparison::Taken),
        };
        let history = self.history(&card)?;
        let imported = card.corrected_balance.or(history.first().map(|entry| entry.amount));
        let terms = row.terms;
        let has_currency = terms.currency == card.currency;
        let has_balance = terms.amount == card.balance || Some(terms.amount) == imported;
        let mut checks = vec![(CardField::Balance, has_balance && has_currency)];
        if terms.amount > 0 {
            checks.push((CardField::Expiry, terms.expires_at_ms == card.expires_at_ms));
            checks.push((CardField::Pin, row.credential == card.credential));
            checks.push((CardField::Visits, terms.pass == card.pass && (has_balance || card.pass.is_none())));
        }
        let fields: Vec<CardField> =
            checks.into_iter().filter(|(_field, is_same)| !is_same).map(|(field, _is_same)| field).collect();
        if fields.is_empty() {
            return Ok(CardComparison::Same);
        }
        let harmless = [CardEvent::Issued, CardEvent::Reimported, CardEvent::Blocked, CardEvent::Unblocked];
        let can_update = has_currency
            && card.reservations.is_empty()
            && history.iter().all(|entry| harmless.contains(&entry.event));
        Ok(CardComparison::Differs(Box::new(CardDifference { card, fields, can_update })))
    }
}

impl Reader<'_> {
    /// Compares a row of `seller` with the card that has its code. Of a row with the amount 0, only the balance counts.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn compare_card(
        &self,
        venue: u32,
        seller: OrganizationId,
        row: &ImportedCard,
    ) -> Result<CardComparison, FatalError> {
        self.card_rows(0)?.map_or(Ok(CardComparison::New), |cards| cards.compare(venue, seller, row))
    }
}
