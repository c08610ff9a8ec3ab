//! Correcting [cards](crate::gift_cards), paying them out, extending them, and writing off the expired ones.

use super::management::{CardCause, refuse};
use crate::apply::{CommandResult, LedgerEntry};
use crate::command::Outcome;
use crate::gift_cards::products::CARD_VALUE_MAX;
use crate::gift_cards::{
    BalanceCorrection, Card, CardCommand, CardComparison, CardEvent, CardOrigin, CardPayout, CardRefusal,
    CardState, CardStatus, ImportedCard, MAX_CARDS_PER_IMPORT, MAX_CARDS_PER_WRITE_OFF, MAX_VISITS,
};
use crate::ids::CardId;
use crate::money::currency::Money;
use crate::money::{ChargeKind, Movement, Tender, TransactionCause};
use crate::store::error::FatalError;

impl LedgerEntry<'_> {
    pub(super) fn correct_card(
        &mut self,
        state: CardState,
        correction: &BalanceCorrection,
        cause: CardCause<'_>,
    ) -> CommandResult {
        if let Err(reason) = check_correction(&state, correction) {
            return refuse(0, reason);
        }
        let mut card = state.card;
        // A credit repays the shortfall before it reaches the balance.
        let amount = correction.balance - card.balance + card.shortfall;
        // Reviving a card that was written off does not change what the other system collected.
        let history = self.card_rows().history(&card)?;
        if card.origin == CardOrigin::Imported
            && history.iter().all(|entry| entry.event != CardEvent::Expired)
        {
            self.journal_card_import(&card, amount, cause.by)?;
        } else {
            self.journal_card_charge(&card, ChargeKind::CardCorrection, -amount, cause.by)?;
        }
        card.corrections += amount;
        card.corrected_balance = Some(correction.balance);
        card.is_adjusted = true;
        self.change_card(&mut card, CardEvent::Corrected, amount, cause)?;
        self.card_outcome(card.id)
    }

    pub(super) fn pay_out_card(
        &mut self,
        state: CardState,
        payout: &CardPayout,
        cause: CardCause<'_>,
    ) -> CommandResult {
        if let Err(reason) = check_payout(&state, payout) {
            return refuse(0, reason);
        }
        let mut card = state.card;
        let mut transaction = self.card_transaction(&card, payout.amount, cause.by);
        transaction.cause = TransactionCause::CardPayout;
        let tender = if payout.is_cash { Tender::Safe } else { Tender::Bank };
        transaction.movements.push(Movement::new(tender, -payout.amount));
        self.append_transaction(card.id.partition(), &transaction)?;
        card.is_adjusted = true;
        self.change_card(&mut card, CardEvent::PaidOut, -payout.amount, cause)?;
        self.card_outcome(card.id)
    }

    pub(super) fn extend_card(
        &mut self,
        state: CardState,
        expires_at_ms: u64,
        cause: CardCause<'_>,
    ) -> CommandResult {
        if state.status == CardStatus::Canceled {
            return refuse(0, CardRefusal::Unusable(state.status));
        }
        let mut card = state.card;
        if card.expires_at_ms.is_none_or(|current_ms| expires_at_ms <= current_ms.max(self.at.now_ms)) {
            return refuse(0, CardRefusal::NotExtended);
        }
        card.expires_at_ms = Some(expires_at_ms);
        self.change_card(&mut card, CardEvent::Extended, 0, cause)?;
        self.card_outcome(card.id)
    }

    pub(super) fn reimport_cards(
        &mut self,
        command: &CardCommand,
        rows: &[ImportedCard],
        cause: CardCause<'_>,
    ) -> CommandResult {
        if rows.len() > MAX_CARDS_PER_IMPORT {
            return refuse(0, CardRefusal::TooMany);
        }
        if let Some(index) = rows.iter().position(|row| row.terms.amount != 0 && !row.terms.is_valid()) {
            return refuse(index as u16, CardRefusal::Invalid);
        }
        // All checks passed; no rejection past this point.
        let mut updated = Vec::with_capacity(rows.len());
        for row in rows {
            let comparison = self.card_rows().compare(command.venue, command.seller, row)?;
            if let CardComparison::Differs(difference) = comparison
                && difference.can_update
            {
                self.reimport_card(difference.card, row, cause)?;
                updated.push(true);
            } else {
                updated.push(false);
            }
        }
        Ok(Outcome::CardsImported(updated))
    }

    pub(super) fn write_off_expired_cards(
        &mut self,
        command: &CardCommand,
        ids: &[CardId],
        cause: CardCause<'_>,
    ) -> CommandResult {
        if ids.len() > MAX_CARDS_PER_WRITE_OFF {
            return refuse(0, CardRefusal::TooMany);
        }
        let mut balances = Vec::new();
        for id in ids {
            if let Some(state) = self.own_card(command, *id)?.filter(CardState::awaits_write_off) {
                balances.push(Money { amount: state.card.balance, currency: state.card.currency });
                self.write_off_card(state.card, cause)?;
            }
        }
        Ok(Outcome::CardsWrittenOff(balances))
    }

    fn reimport_card(
        &mut self,
        mut card: Card,
        row: &ImportedCard,
        cause: CardCause<'_>,
    ) -> Result<(), FatalError> {
        let amount = row.terms.amount - card.balance;
        if row.terms.amount > 0 {
            card.credential.clone_from(&row.credential);
            card.pass = row.terms.pass;
            card.expires_at_ms = row.terms.expires_at_ms;
        }
        card.corrected_balance = Some(row.terms.amount);
        self.journal_card_import(&card, amount, cause.by)?;
        self.change_card(&mut card, CardEvent::Reimported, amount, cause)
    }
}

fn check_correction(state: &CardState, correction: &BalanceCorrection) -> Result<(), CardRefusal> {
    let card = &state.card;
    let most = card.pass.map_or(CARD_VALUE_MAX, |pass| pass.visit_value.saturating_mul(MAX_VISITS));
    check_adjustable(state, correction.previous)?;
    if !(0..=most.max(card.balance)).contains(&correction.balance) || correction.balance == card.balance {
        return Err(CardRefusal::Invalid);
    }
    if correction.balance < card.balance - state.available {
        return Err(CardRefusal::Reserved);
    }
    check_step(card, correction.balance)
}

fn check_payout(state: &CardState, payout: &CardPayout) -> Result<(), CardRefusal> {
    if state.card.origin == CardOrigin::Issued {
        return Err(CardRefusal::StaffIssued);
    }
    check_adjustable(state, payout.previous)?;
    if payout.amount <= 0 {
        return Err(CardRefusal::Invalid);
    }
    if payout.amount > state.payable() {
        return Err(CardRefusal::PayoutLimit);
    }
    check_step(&state.card, state.card.balance - payout.amount)
}

fn check_adjustable(state: &CardState, previous: i64) -> Result<(), CardRefusal> {
    if !state.is_funded() {
        return Err(CardRefusal::Unusable(state.status));
    }
    if state.card.balance == previous { Ok(()) } else { Err(CardRefusal::BalanceChanged) }
}

/// Rejects a balance whose remainder could never be spent.
fn check_step(card: &Card, balance: i64) -> Result<(), CardRefusal> {
    match card.pass {
        Some(pass) if balance.checked_rem(pass.visit_value) != Some(0) => Err(CardRefusal::PartialVisit),
        None if balance % card.currency.price_step() != 0 => Err(CardRefusal::Invalid),
        Some(_) | None => Ok(()),
    }
}
