//! Storing [cards](crate::gift_cards), and the changes that staff make to them.

use crate::accounting::TaxClass;
use crate::apply::{CommandResult, LedgerEntry};
use crate::command::{Outcome, Secret};
use crate::gift_cards::{
    Card, CardAction, CardCode, CardCommand, CardCredential, CardEntry, CardEvent, CardOfCode, CardOrigin,
    CardRefusal, CardRows, CardState, CardTerms, ImportedCard, MAX_CARDS_PER_IMPORT, MAX_REASON_CHARS,
    history_key,
};
use crate::ids::{CardId, OfficeId, OrderId};
use crate::money::{
    Amount, Charge, ChargeKind, Initiator, Movement, Seller, Tender, Transaction, TransactionCause,
};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::store::tables;
use crate::store::tables::PairKey;

/// The origin of a change to a card.
#[derive(Clone, Copy)]
pub(super) struct CardCause<'r> {
    pub(crate) order: Option<OrderId>,
    pub(crate) by: Initiator,
    pub(crate) reason: &'r str,
}

impl<'a> LedgerEntry<'a> {
    pub(crate) fn card_rows(&self) -> CardRows<'_, redb::Table<'a, &'static PairKey, &'static [u8]>> {
        let orders = &*self.tables.orders;
        CardRows {
            rows: &*self.tables.offices,
            load_order: Box::new(move |id| tables::read_order(orders, id)),
            now_ms: self.at.now_ms,
        }
    }

    pub(crate) fn apply_card_command(&mut self, command: &CardCommand) -> CommandResult {
        if command.reason.chars().count() > MAX_REASON_CHARS {
            return refuse(0, CardRefusal::Invalid);
        }
        let cause = CardCause { order: None, by: Initiator::Account(command.by), reason: &command.reason };
        match &command.action {
            CardAction::Import(cards) => self.import_cards(command, cards, cause),
            CardAction::Reimport(cards) => self.reimport_cards(command, cards, cause),
            CardAction::WriteOffExpired(ids) => self.write_off_expired_cards(command, ids, cause),
            CardAction::Issue(terms, _secret) if !terms.is_valid() => refuse(0, CardRefusal::Invalid),
            CardAction::Issue(terms, secret) => {
                let mut card = self.draft_card(command, terms, *secret);
                self.journal_card_charge(&card, ChargeKind::CardGrant, -terms.amount, cause.by)?;
                self.save_code(&card)?;
                self.change_card(&mut card, CardEvent::Issued, terms.amount, cause)?;
                self.card_outcome(card.id)
            }
            CardAction::SetBlocked(id, _)
            | CardAction::Replace(id, _)
            | CardAction::Expire(id)
            | CardAction::Correct(id, _)
            | CardAction::PayOut(id, _)
            | CardAction::Extend(id, _) => match self.own_card(command, *id)? {
                Some(state) => self.edit_card(state, &command.action, cause),
                None => refuse(0, CardRefusal::Unknown),
            },
        }
    }

    /// Returns a card if it belongs to the command's venue and seller.
    pub(super) fn own_card(
        &self,
        command: &CardCommand,
        id: CardId,
    ) -> Result<Option<CardState>, FatalError> {
        let state = self.card_rows().get(id)?;
        Ok(state.filter(|state| id.partition() == command.venue && state.card.seller == Some(command.seller)))
    }

    pub(super) fn card_outcome(&self, id: CardId) -> CommandResult {
        let state = self.card_rows().get(id)?.ok_or_else(|| missing(id))?;
        Ok(Outcome::Card(Box::new(state)))
    }

    /// Returns whether the venue has or had a card with this code.
    pub(super) fn is_code_taken(&self, venue: u32, credential: &CardCredential) -> Result<bool, FatalError> {
        Ok(self.tables.offices.one::<CardOfCode>(OfficeId::for_venue(venue).0, credential.key.0.0)?.is_some())
    }

    /// Gives a card that was just sold a preprinted code, which must be new or that of a canceled card.
    pub(crate) fn assign_printed_code(
        &mut self,
        id: CardId,
        credential: &CardCredential,
    ) -> Result<(), FatalError> {
        let card = self.load_card(id)?.ok_or_else(|| missing(id))?;
        let card = Card { credential: credential.clone(), secret: None, ..card };
        self.save_code(&card)?;
        self.save_card(&card)
    }

    pub(super) fn next_card_id(&mut self, venue: u32) -> CardId {
        self.numbers.id += 1;
        CardId::from_parts(self.at.now_ms, venue, self.numbers.id)
    }

    /// Loads a card without the reservations that have ended.
    pub(super) fn load_card(&self, id: CardId) -> Result<Option<Card>, FatalError> {
        Ok(self.card_rows().get(id)?.map(|state| state.card))
    }

    pub(super) fn save_card(&mut self, card: &Card) -> Result<(), FatalError> {
        self.tables.offices.put_record(office_of(card), card.id.0, card)
    }

    pub(super) fn save_code(&mut self, card: &Card) -> Result<(), FatalError> {
        self.tables.offices.put_record(office_of(card), card.credential.key.0.0, &CardOfCode(card.id))
    }

    /// Adds `amount` to the balance, extends the history and saves the card. The caller must journal `amount`.
    ///
    /// A bank or another history can take back more than the card has left. The excess is journaled as a bad debt.
    pub(super) fn change_card(
        &mut self,
        card: &mut Card,
        event: CardEvent,
        amount: i64,
        cause: CardCause<'_>,
    ) -> Result<(), FatalError> {
        let net = card.balance - card.shortfall + amount;
        let shortfall = (-net).max(0);
        self.journal_card_charge(card, ChargeKind::BadDebt, card.shortfall - shortfall, Initiator::System)?;
        let entry = CardEntry {
            at_ms: self.at.now_ms,
            event,
            amount: net.max(0) - card.balance,
            balance: net.max(0),
            order: cause.order,
            by: cause.by,
            reason: cause.reason.to_owned(),
        };
        self.tables.offices.put_record(office_of(card), history_key(card.id, card.entries), &entry)?;
        card.entries += 1;
        card.balance = entry.balance;
        card.shortfall = shortfall;
        self.save_card(card)
    }

    pub(super) fn replace_card_code(
        &mut self,
        mut card: Card,
        secret: Secret,
        cause: CardCause<'_>,
    ) -> Result<(), FatalError> {
        card.credential = CardCode::generate(secret, card.id).credential("");
        card.secret = Some(secret);
        // A pending payment may be a thief's.
        card.reservations.clear();
        self.save_code(&card)?;
        self.change_card(&mut card, CardEvent::Replaced, 0, cause)
    }

    /// Returns a card to its imported or last corrected balance, after going live has emptied the journal and its later
    /// history.
    pub(crate) fn keep_imported_card(&mut self, id: CardId) -> Result<(), FatalError> {
        let Some(card) = self.load_card(id)? else { return Ok(()) };
        let mut import = self
            .tables
            .offices
            .one::<CardEntry>(office_of(&card), history_key(id, 0))?
            .ok_or_else(|| missing(id))?;
        if let Some(balance) = card.corrected_balance {
            import.amount = balance;
            import.balance = balance;
            self.tables.offices.put_record(office_of(&card), history_key(id, 0), &import)?;
        }
        self.journal_card_import(&card, import.amount, import.by)?;
        self.save_card(&Card {
            balance: import.amount,
            shortfall: 0,
            reservations: Vec::new(),
            visits: Vec::new(),
            entries: 1,
            is_adjusted: false,
            corrections: 0,
            ..card
        })
    }

    pub(super) fn write_off_card(&mut self, mut card: Card, cause: CardCause<'_>) -> Result<(), FatalError> {
        let balance = card.balance;
        card.expires_at_ms = Some(card.expires_at_ms.unwrap_or(u64::MAX).min(self.at.now_ms));
        self.journal_card_charge(&card, ChargeKind::CardExpiry, balance, cause.by)?;
        self.change_card(&mut card, CardEvent::Expired, -balance, cause)
    }

    fn edit_card(&mut self, state: CardState, action: &CardAction, cause: CardCause<'_>) -> CommandResult {
        let id = state.card.id;
        match action {
            CardAction::Correct(_id, correction) => return self.correct_card(state, correction, cause),
            CardAction::PayOut(_id, payout) => return self.pay_out_card(state, payout, cause),
            CardAction::Extend(_id, expires_at_ms) => return self.extend_card(state, *expires_at_ms, cause),
            CardAction::SetBlocked(_id, is_blocked) if *is_blocked != state.card.is_blocked => {
                let event = if *is_blocked { CardEvent::Blocked } else { CardEvent::Unblocked };
                self.change_card(&mut Card { is_blocked: *is_blocked, ..state.card }, event, 0, cause)?;
            }
            CardAction::Replace(_id, secret) => {
                let card = Card { is_replaced: true, is_blocked: false, ..state.card };
                self.replace_card_code(card, *secret, cause)?;
            }
            CardAction::Expire(_id) if state.card.balance > 0 => self.write_off_card(state.card, cause)?,
            CardAction::SetBlocked(..)
            | CardAction::Expire(_)
            | CardAction::Issue(..)
            | CardAction::Import(_)
            | CardAction::Reimport(_)
            | CardAction::WriteOffExpired(_) => {}
        }
        self.card_outcome(id)
    }

    fn import_cards(
        &mut self,
        command: &CardCommand,
        cards: &[ImportedCard],
        cause: CardCause<'_>,
    ) -> CommandResult {
        if cards.len() > MAX_CARDS_PER_IMPORT {
            return refuse(0, CardRefusal::TooMany);
        }
        if let Some(index) = cards.iter().position(|card| !card.terms.is_valid()) {
            return refuse(index as u16, CardRefusal::Invalid);
        }
        // All checks passed; no rejection past this point.
        let mut added = Vec::with_capacity(cards.len());
        for ImportedCard { credential, terms } in cards {
            let is_new = !self.is_code_taken(command.venue, credential)?;
            added.push(is_new);
            if is_new {
                let mut card = Card {
                    origin: CardOrigin::Imported,
                    credential: credential.clone(),
                    secret: None,
                    ..self.draft_card(command, terms, Secret(0))
                };
                self.journal_card_import(&card, terms.amount, cause.by)?;
                self.save_code(&card)?;
                self.change_card(&mut card, CardEvent::Issued, terms.amount, cause)?;
            }
        }
        Ok(Outcome::CardsImported(added))
    }

    fn draft_card(&mut self, command: &CardCommand, terms: &CardTerms, secret: Secret) -> Card {
        let id = self.next_card_id(command.venue);
        Card {
            pass: terms.pass,
            expires_at_ms: terms.expires_at_ms,
            ..Card::new(id, Some(command.seller), terms.currency, CardOrigin::Issued, secret)
        }
    }

    pub(super) fn journal_card_import(
        &mut self,
        card: &Card,
        amount: i64,
        by: Initiator,
    ) -> Result<(), FatalError> {
        if amount == 0 {
            return Ok(());
        }
        let mut transaction = self.card_transaction(card, -amount, by);
        transaction.movements.push(Movement::new(Tender::Elsewhere, amount));
        self.append_transaction(card.id.partition(), &transaction)
    }

    /// Journals `income` that lowers the liability for a card. An expense is negative.
    pub(super) fn journal_card_charge(
        &mut self,
        card: &Card,
        kind: ChargeKind,
        income: i64,
        by: Initiator,
    ) -> Result<(), FatalError> {
        if income == 0 {
            return Ok(());
        }
        let mut transaction = self.card_transaction(card, income, by);
        transaction.charges.push(Charge {
            kind,
            line: None,
            rate: TaxClass::None,
            amount: Amount::new(income, 0),
        });
        self.append_transaction(card.id.partition(), &transaction)
    }

    pub(super) fn card_transaction(&self, card: &Card, debit: i64, by: Initiator) -> Transaction {
        let seller = Seller { organization: card.seller, host: None };
        Transaction {
            movements: vec![Movement::of_card(card.id, debit)],
            ..Transaction::new(self.at.now_ms, seller, TransactionCause::CardAdjustment, by, card.currency)
        }
    }
}

pub(super) fn missing(id: CardId) -> FatalError {
    FatalError::contradiction(format!("{id} does not exist"))
}

const fn office_of(card: &Card) -> u128 {
    OfficeId::for_venue(card.id.partition()).0
}

pub(super) fn refuse(index: u16, reason: CardRefusal) -> CommandResult {
    Err(Refusal::Card { index, reason }.into())
}
