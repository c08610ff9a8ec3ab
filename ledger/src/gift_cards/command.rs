//! The changes that staff make to cards, and the reasons why a card is refused.

use marquee_schema::Stored;
use serde::Deserialize;

use super::{CardCredential, CardStatus, MAX_VISITS, PassTerms};
use crate::catalog::terms::PRICE_MAX;
use crate::command::{Cancellation, Secret};
use crate::ids::{AccountId, CardId, OrderId, OrganizationId};
use crate::money::currency::Currency;
use crate::refunds::command::RefundCommand;

/// Arguments of [`Command::Card`](crate::Command::Card).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 5)]
pub struct CardCommand {
    /// The venue's number.
    pub venue: u32,
    /// The acting organization. Another seller's card counts as unknown.
    pub seller: OrganizationId,
    /// The change.
    pub action: CardAction,
    /// Free text for the card's history.
    pub reason: String,
    /// The acting account or API key.
    pub by: AccountId,
}

/// A change to cards. The proposing node generates each secret at random.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum CardAction {
    /// Issues a card at the seller's expense.
    #[stored(since = 20, fields = 2)]
    Issue(CardTerms, Secret),
    /// Adds cards that another system sold. Skips each code that the venue has ever had.
    #[stored(since = 20)]
    Import(Vec<ImportedCard>),
    /// Blocks or unblocks a card. Idempotent.
    #[stored(since = 20, fields = 2)]
    SetBlocked(CardId, bool),
    /// Gives a card a new code, and unblocks it. The old code stops working.
    #[stored(since = 20, fields = 2)]
    Replace(CardId, Secret),
    /// Ends a card's validity, and books its balance as income.
    #[stored(since = 20)]
    Expire(CardId),
    /// Sets a card's balance.
    #[stored(since = 21, fields = 2)]
    Correct(CardId, BalanceCorrection),
    /// Records that the holder received some of the balance outside Marquee.
    #[stored(since = 21, fields = 2)]
    PayOut(CardId, CardPayout),
    /// Sets a later expiry time in Unix milliseconds.
    #[stored(since = 21, fields = 2)]
    Extend(CardId, u64),
    /// Gives [unused](super::CardDifference::can_update) imported cards the values of a corrected file, and skips all
    /// other rows. A row with the amount 0 only empties its card.
    #[stored(since = 21)]
    Reimport(Vec<ImportedCard>),
    /// Writes off those of the cards that [await it](super::CardState::awaits_write_off).
    #[stored(since = 21)]
    WriteOffExpired(Vec<CardId>),
}

/// A new balance for a card. Amounts are in minor units.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 21, fields = 2)]
pub struct BalanceCorrection {
    /// The balance that the caller saw. The correction fails if the card has another one.
    pub previous: i64,
    /// The new balance, including reserved amounts.
    pub balance: i64,
}

/// Money that a card's holder received. Amounts are in minor units.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 21, fields = 3)]
pub struct CardPayout {
    /// The balance that the caller saw. The payout fails if the card has another one.
    pub previous: i64,
    /// At most the [payable](super::CardState::payable) amount.
    pub amount: i64,
    /// Whether it was cash from outside the tills' drawers. Otherwise it left the bank account.
    pub is_cash: bool,
}

/// The value and validity of a new card.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 4)]
pub struct CardTerms {
    /// Currency of the balance.
    pub currency: Currency,
    /// The balance in minor units. For a pass, it is the number of visits times their value.
    pub amount: i64,
    /// See [`Card::pass`](super::Card::pass).
    pub pass: Option<PassTerms>,
    /// See [`Card::expires_at_ms`](super::Card::expires_at_ms).
    pub expires_at_ms: Option<u64>,
}

/// A card that another system sold.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 2)]
pub struct ImportedCard {
    /// The card's code and PIN.
    pub credential: CardCredential,
    /// The remaining value.
    pub terms: CardTerms,
}

/// The refund that [`Command::RefundToCredit`](crate::Command::RefundToCredit) pays into a new card.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum CreditSource {
    /// Like [`Command::Cancel`](crate::Command::Cancel).
    #[stored(since = 20)]
    Cancellation(Cancellation),
    /// Like [`Command::Refund`](crate::Command::Refund).
    #[stored(since = 20)]
    Refund(RefundCommand),
}

/// The reason why a card was refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum CardRefusal {
    /// The venue has no such card, or the PIN is wrong or missing.
    #[error("the code or PIN is wrong")]
    #[stored(since = 20)]
    Unknown,
    /// The card has a newer code.
    #[error("the code was replaced")]
    #[stored(since = 20)]
    Replaced,
    /// The card is not active.
    #[error("the card is not active")]
    #[stored(since = 20)]
    Unusable(CardStatus),
    /// The card belongs to another seller at the venue, or has another currency.
    #[error("the card is for another seller or currency")]
    #[stored(since = 20)]
    NotAccepted,
    /// The sale has only cards, or a pass was entered for an exchange or package.
    #[error("the card cannot pay for these items")]
    #[stored(since = 20)]
    NotApplicable,
    /// The pass has already paid for its limit of visits to the performance.
    #[error("the pass allows {0} visits per performance")]
    #[stored(since = 20)]
    VisitLimit(u16),
    /// The payment or import has too many cards.
    #[error("there are too many cards")]
    #[stored(since = 20)]
    TooMany,
    /// An amount, the terms of a pass or the length of the reason is out of range.
    #[error("an amount, the terms of a pass or the length of the reason is out of range")]
    #[stored(since = 20)]
    Invalid,
    /// The venue already has a card with a preprinted code.
    #[error("the code is already in use")]
    #[stored(since = 20)]
    CodeTaken,
    /// The card no longer has the balance that the caller saw.
    #[error("the card's balance has changed")]
    #[stored(since = 21)]
    BalanceChanged,
    /// A correction would take the part of a pending payment.
    #[error("a pending payment has reserved more than the new balance")]
    #[stored(since = 21)]
    Reserved,
    /// Nobody paid for the card.
    #[error("a card that staff issued cannot be paid out")]
    #[stored(since = 21)]
    StaffIssued,
    /// The payout exceeds the [payable](super::CardState::payable) amount.
    #[error(
        "a payout cannot exceed the balance, or include money that is reserved or that a correction added"
    )]
    #[stored(since = 21)]
    PayoutLimit,
    /// A pass would keep a part of a visit.
    #[error("a pass must keep a whole number of visits")]
    #[stored(since = 21)]
    PartialVisit,
    /// The new expiry time is not later than both the current one and the present.
    #[error("the new expiry must be in the future, and later than the current one")]
    #[stored(since = 21)]
    NotExtended,
}

impl BalanceCorrection {
    /// Creates a correction from `previous` to `balance`.
    #[must_use]
    pub const fn new(previous: i64, balance: i64) -> Self {
        Self { previous, balance }
    }
}

impl CardPayout {
    /// Creates a payout of `amount` from the bank account.
    #[must_use]
    pub const fn new(previous: i64, amount: i64) -> Self {
        Self { previous, amount, is_cash: false }
    }
}

impl CardCommand {
    /// Creates a command without a reason.
    #[must_use]
    pub const fn new(venue: u32, seller: OrganizationId, action: CardAction, by: AccountId) -> Self {
        Self { venue, seller, action, reason: String::new(), by }
    }
}

impl CardTerms {
    /// Creates the terms of a gift card that never expires.
    #[must_use]
    pub const fn new(currency: Currency, amount: i64) -> Self {
        Self { currency, amount, pass: None, expires_at_ms: None }
    }

    /// Returns whether all amounts are possible prices above zero, and a pass has a whole number of visits.
    #[must_use]
    pub fn is_valid(&self) -> bool {
        let is_price =
            |amount: i64| (1..=PRICE_MAX).contains(&amount) && amount % self.currency.price_step() == 0;
        is_price(self.amount)
            && self.pass.is_none_or(|pass| {
                is_price(pass.visit_value)
                    && self.amount % pass.visit_value == 0
                    && self.amount / pass.visit_value <= MAX_VISITS
                    && pass.per_performance > 0
                    && pass.covers_up_to.is_none_or(|price| is_price(price) && price >= pass.visit_value)
            })
    }
}

impl ImportedCard {
    /// Creates one row of an import.
    #[must_use]
    pub const fn new(credential: CardCredential, terms: CardTerms) -> Self {
        Self { credential, terms }
    }
}

impl CreditSource {
    /// Returns the order that is refunded.
    #[must_use]
    pub const fn order(&self) -> OrderId {
        match self {
            Self::Cancellation(cancellation) => cancellation.order,
            Self::Refund(command) => command.order(),
        }
    }
}
