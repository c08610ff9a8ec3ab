//! The changes that staff make to one card.

use jiff::tz::TimeZone;
use marquee_compile_once::compile_once;
use marquee_formats::datetime;
use marquee_ledger::RequestKey;
use marquee_ledger::gift_cards::{BalanceCorrection, CardAction, CardPayout, CardState};
use marquee_ledger::ids::CardId;
use marquee_state::organizations::{Capability, Permission};
use marquee_texts::{Language, Texts};
use serde::Deserialize;
use utoipa::ToSchema;

use super::load_card;
use super::management::venue_cards_of;
use crate::holds::use_cases::random_secret;
use crate::{Problem, RequestContext};

/// A change to a card.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum CardChange {
    /// Stops the card from paying.
    Block,
    /// Lifts a block.
    Unblock,
    /// Gives the card a new code, and unblocks it.
    Replace,
    /// Ends the card's validity, and books its balance as income.
    WriteOff,
    /// Sets the balance.
    Correct,
    /// Records that the holder received some of the balance outside Marquee.
    PayOut,
    /// Sets a later expiry.
    Extend,
}

/// The values that some changes require. Amounts are in minor units.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct CardChangeValues {
    /// The balance that the caller saw, for a correction or payout.
    pub expected_balance: Option<i64>,
    /// The new balance of a correction.
    pub balance: Option<i64>,
    /// The amount of a payout.
    pub amount: Option<i64>,
    /// Whether a payout was cash instead of a bank transfer.
    pub is_cash: bool,
    /// The last valid day at the venue, or a time, for an extension.
    pub expires_at: Option<String>,
}

impl CardChange {
    /// Returns the permission that the change requires.
    #[must_use]
    pub const fn permission(self) -> Permission {
        match self {
            Self::Block | Self::Unblock | Self::Replace => Permission::Refund,
            Self::WriteOff | Self::Correct | Self::PayOut | Self::Extend => Permission::SettleBalances,
        }
    }

    /// Returns the capability that the seller needs. A suspended seller cannot end the claim of a card's holder.
    #[must_use]
    pub const fn capability(self) -> Capability {
        match self {
            Self::Block | Self::Unblock | Self::Extend => Capability::Refund,
            Self::Replace | Self::WriteOff | Self::Correct | Self::PayOut => Capability::Operate,
        }
    }
}

/// Makes a change that needs no values, and returns the card.
///
/// # Errors
/// See [`change_card_with`].
#[compile_once]
pub async fn change_card(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: CardId,
    change: CardChange,
    reason: &str,
) -> Result<CardState, Problem> {
    change_card_with(context, key, id, change, CardChangeValues::default(), reason).await
}

/// Changes a card, and returns it.
///
/// # Errors
/// If there is no such card, the caller may not make the change, a value is missing, unused or invalid, or the card's
/// state prevents the change.
#[compile_once]
pub async fn change_card_with(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: CardId,
    change: CardChange,
    mut values: CardChangeValues,
    reason: &str,
) -> Result<CardState, Problem> {
    let (state, _history) = load_card(context, id).await?;
    let cards = venue_cards_of(&state)?;
    cards.authorize(context, change.permission())?;
    context.require_capability(change.capability(), cards.seller)?;
    let money = |amount: i64| Texts::for_language(Language::English).money(amount, state.card.currency);
    let (action, verb) = match change {
        CardChange::Block => (CardAction::SetBlocked(id, true), "blocked".to_owned()),
        CardChange::Unblock => (CardAction::SetBlocked(id, false), "unblocked".to_owned()),
        CardChange::Replace => (CardAction::Replace(id, random_secret()), "replaced the code of".to_owned()),
        CardChange::WriteOff => {
            (CardAction::Expire(id), format!("wrote off {} from", money(state.card.balance)))
        }
        CardChange::Correct => {
            let correction = values.take_correction()?;
            (
                CardAction::Correct(id, correction),
                format!("corrected the balance of {} on", money(correction.previous)),
            )
        }
        CardChange::PayOut => {
            let payout = values.take_payout()?;
            (CardAction::PayOut(id, payout), format!("paid out {} from", money(payout.amount)))
        }
        CardChange::Extend => {
            (CardAction::Extend(id, values.take_expiry_ms(context, id.partition())?), "extended".to_owned())
        }
    };
    // Ignoring an amount would write off a whole card for a caller who meant a part of it.
    if values != CardChangeValues::default() {
        return Err(Problem::invalid("/action", "does not take all of the given fields"));
    }
    cards.change(context, key, action, &verb, reason).await
}

impl CardChangeValues {
    fn take_correction(&mut self) -> Result<BalanceCorrection, Problem> {
        let balance = take_amount(&mut self.balance, "/balance")?;
        let previous = take_amount(&mut self.expected_balance, "/expected_balance")?;
        if balance == previous {
            return Err(Problem::invalid("/balance", "must differ from the current balance"));
        }
        Ok(BalanceCorrection::new(previous, balance))
    }

    fn take_payout(&mut self) -> Result<CardPayout, Problem> {
        let amount = take_amount(&mut self.amount, "/amount")?;
        if amount == 0 {
            return Err(Problem::invalid("/amount", "must be greater than zero"));
        }
        let mut payout =
            CardPayout::new(take_amount(&mut self.expected_balance, "/expected_balance")?, amount);
        payout.is_cash = std::mem::take(&mut self.is_cash);
        Ok(payout)
    }

    fn take_expiry_ms(&mut self, context: &RequestContext, venue: u32) -> Result<u64, Problem> {
        let text = self.expires_at.take().ok_or_else(|| Problem::invalid("/expires_at", "is required"))?;
        let catalog = context.replica().catalog_cache().read();
        let zone = catalog.venue_by_number(venue).map_or(TimeZone::UTC, |venue| catalog.time_zone(venue.id));
        datetime::parse_end_ms(&text, &zone).map_err(|detail| Problem::invalid("/expires_at", &detail))
    }
}

fn take_amount(value: &mut Option<i64>, pointer: &str) -> Result<i64, Problem> {
    match value.take() {
        None => Err(Problem::invalid(pointer, "is required")),
        Some(amount) if amount < 0 => Err(Problem::invalid(pointer, "must not be negative")),
        Some(amount) => Ok(amount),
    }
}
