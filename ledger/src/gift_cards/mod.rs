//! Gift cards, credit and passes. Requires feature level 20.
//!
//! A card is a balance that its seller owes to the holder of its code. A pass is a card that is spent in visits of a fixed
//! value. A balance changes only together with a [transaction](crate::money::Transaction), so a seller's balances
//! always equal its [liability account](crate::accounting::Account::StoredValue).
//!
//! A card's [status](CardStatus) and reserved amount are derived from orders when it is read. A decline, an expired
//! hold or a dispute therefore needs no write to the card.

mod account;
mod code;
mod command;
mod comparison;
mod payment;
pub mod products;
mod read;
pub(crate) mod rules;
mod split;

use marquee_schema::Stored;
use serde::Deserialize;

pub(crate) use self::code::secret_of_sale;
pub use self::code::{CardCode, CardCredential};
pub use self::command::{
    BalanceCorrection, CardAction, CardCommand, CardPayout, CardRefusal, CardTerms, CreditSource,
    ImportedCard,
};
pub use self::comparison::{CardComparison, CardDifference, CardField};
pub(crate) use self::payment::ReservedCards;
pub use self::payment::{CardPayment, CardRefund, Visit};
pub(crate) use self::read::{CardOfCode, CardRows, history_key};
pub use self::split::CardSplit;
pub(crate) use self::split::{SaleItem, SplitRules};
use crate::command::Secret;
use crate::exchanges::lines::set_amount;
use crate::ids::{CardId, OrderId, OrganizationId};
use crate::money::Initiator;
use crate::money::currency::Currency;
use crate::pricing::OrderLine;
use crate::store::named_enum::named;

/// Maximum number of cards and passes in one payment.
pub const MAX_CARDS_PER_PAYMENT: usize = 5;
/// Maximum number of cards in one [import command](CardAction::Import).
pub const MAX_CARDS_PER_IMPORT: usize = 500;
/// Maximum number of cards in one [write-off command](CardAction::WriteOffExpired).
pub const MAX_CARDS_PER_WRITE_OFF: usize = 200;
/// Maximum number of visits on an issued or imported pass.
pub const MAX_VISITS: i64 = 1_000;
/// Maximum length of the reason for a change to a card.
pub(crate) const MAX_REASON_CHARS: usize = 500;
/// Time for which a refund renews an expired card: 90 days.
pub const RENEWAL_MS: u64 = 90 * 86_400_000;

/// A gift card, credit or pass. It holds no personal data.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 16)]
pub struct Card {
    /// The id, which stays when the code is replaced. Its partition is the venue, and its time that of the issue.
    pub id: CardId,
    /// The organization that owes the balance. `None` if the ledger did not know the seller of `order`.
    pub seller: Option<OrganizationId>,
    /// Currency of all amounts.
    pub currency: Currency,
    /// How the card came to exist.
    pub origin: CardOrigin,
    /// The order that sold the card, or whose refund it is.
    pub order: Option<OrderId>,
    /// Minor units, including reserved amounts. Never negative.
    pub balance: i64,
    /// `None` unless the card is a pass.
    pub pass: Option<PassTerms>,
    /// The first time at which the card no longer pays, in Unix milliseconds.
    pub expires_at_ms: Option<u64>,
    /// Whether staff have blocked the card.
    pub is_blocked: bool,
    /// Whether the order's buyer may no longer see the code, because staff replaced it, or changed the buyer of credit
    /// or of a card that was spent from.
    pub is_replaced: bool,
    pub(crate) credential: CardCredential,
    /// Generates the current code, unless that was imported or preprinted.
    pub(crate) secret: Option<Secret>,
    /// The amount that was taken back after it had been spent, and written off. Later credits repay it first.
    pub(crate) shortfall: i64,
    /// The parts of pending payments. An entry counts only while its order awaits payment.
    pub(crate) reservations: Vec<CardPayment>,
    /// The tickets that the pass has paid for and not got back.
    pub(crate) visits: Vec<Visit>,
    /// The number of entries in the history.
    pub(crate) entries: u32,
    /// Whether staff have corrected the balance or paid some of it out, so that the card's sale cannot be refunded.
    #[stored(since = 21)]
    #[serde(default)]
    pub is_adjusted: bool,
    /// The sum of all corrections by staff. Nobody paid for a positive sum, so it cannot be paid out.
    #[stored(since = 21)]
    #[serde(default)]
    pub(crate) corrections: i64,
    /// The balance that the latest correction or corrected import set. Going live returns an imported card to it.
    #[stored(since = 21)]
    #[serde(default)]
    pub(crate) corrected_balance: Option<i64>,
}

/// The rules of a pass. Amounts are in minor units.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 3)]
pub struct PassTerms {
    /// The price at which a visit is sold, even if the ticket costs less.
    pub visit_value: i64,
    /// The most visits for one performance.
    pub per_performance: u16,
    /// The highest ticket price that a visit covers. The rest is a surcharge. `None` covers every price.
    pub covers_up_to: Option<i64>,
}

/// A card with the facts that depend on orders and on the time.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 3)]
pub struct CardState {
    /// The stored card.
    pub card: Card,
    /// Whether the card can pay.
    pub status: CardStatus,
    /// The balance without the parts of pending payments, in minor units.
    pub available: i64,
}

/// One line of a card's history.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 7)]
pub struct CardEntry {
    /// Time of the change, in Unix milliseconds.
    pub at_ms: u64,
    /// The kind of change.
    pub event: CardEvent,
    /// The change in the balance, in minor units.
    pub amount: i64,
    /// The balance afterward.
    pub balance: i64,
    /// The order that caused the change.
    pub order: Option<OrderId>,
    /// The person or system that made the change.
    pub by: Initiator,
    /// Free text by staff. It is empty for an order, whose own history has the reason.
    pub reason: String,
}

named! {
    /// How a card came to exist.
    CardOrigin since 20 {
        /// A buyer paid for it.
        Sold = "sold",
        /// It took the place of a refund.
        Credit = "credit",
        /// Staff issued it without a payment.
        Issued = "issued",
        /// Another system sold it.
        Imported = "imported",
    }
}

named! {
    /// Whether a card can pay. Only an active one can.
    CardStatus since 20 {
        /// The card is valid and has a balance.
        Active = "active",
        /// The balance is spent or reserved.
        Empty = "empty",
        /// The payment for the card is not confirmed yet.
        Pending = "pending",
        /// The card's expiry time has passed.
        Expired = "expired",
        /// Staff have blocked the card.
        Blocked = "blocked",
        /// The payment that funded the card is disputed or was charged back.
        Frozen = "frozen",
        /// The sale of the card was canceled.
        Canceled = "canceled",
    }
}

named! {
    /// The kind of change that a [`CardEntry`] records.
    CardEvent since 20 {
        /// The card got its value; see its [origin](Card::origin).
        Issued = "issued",
        /// The card paid for an order.
        Spent = "spent",
        /// A refund returned to the card.
        Refunded = "refunded",
        /// The payment for the card was refunded or charged back.
        Withdrawn = "withdrawn",
        /// Staff blocked the card.
        Blocked = "blocked",
        /// Staff unblocked the card.
        Unblocked = "unblocked",
        /// Staff replaced the code, or the buyer's e-mail address changed.
        Replaced = "replaced",
        /// Staff wrote off the balance.
        Expired = "expired",
    }
    since 21 {
        /// Staff set the balance.
        Corrected = "corrected",
        /// A corrected file changed the unused card.
        Reimported = "reimported",
        /// Staff recorded that they paid the holder outside Marquee.
        PaidOut = "paid_out",
        /// Staff moved the expiry time later.
        Extended = "extended",
    }
}

impl Card {
    /// Creates an empty card with a generated code.
    pub(crate) fn new(
        id: CardId,
        seller: Option<OrganizationId>,
        currency: Currency,
        origin: CardOrigin,
        secret: Secret,
    ) -> Self {
        Self {
            id,
            seller,
            currency,
            origin,
            order: None,
            balance: 0,
            pass: None,
            expires_at_ms: None,
            is_blocked: false,
            is_replaced: false,
            credential: CardCode::generate(secret, id).credential(""),
            secret: Some(secret),
            shortfall: 0,
            reservations: Vec::new(),
            visits: Vec::new(),
            entries: 0,
            is_adjusted: false,
            corrections: 0,
            corrected_balance: None,
        }
    }

    /// Returns the current code, unless it was imported or preprinted. Show it only to the staff who just created it.
    #[must_use]
    pub fn code(&self) -> Option<CardCode> {
        self.secret.map(|secret| CardCode::generate(secret, self.id))
    }

    /// Returns the code that the buyer of [`order`](Self::order) may see, which is never a replacement.
    #[must_use]
    pub fn code_for_buyer(&self) -> Option<CardCode> {
        self.code().filter(|_code| !self.is_replaced)
    }

    /// Returns the last characters of the code, by which people tell their cards apart.
    #[must_use]
    pub fn suffix(&self) -> &str {
        &self.credential.suffix
    }

    /// Gives the holder time to spend a refund. One that Marquee grants, as for a canceled performance, also extends a card
    /// that is about to expire. A buyer cannot revive a pass by canceling a visit.
    pub(crate) fn renew(&mut self, by: Initiator, now_ms: u64) {
        let may_revive = self.pass.is_none() || by != Initiator::Buyer;
        if let Some(at_ms) = self.expires_at_ms
            && (by == Initiator::System || (at_ms <= now_ms && may_revive))
        {
            self.expires_at_ms = Some(at_ms.max(now_ms.saturating_add(RENEWAL_MS)));
        }
    }

    /// Returns the visits that count toward the limit per performance.
    pub(crate) fn counted_visits(&self) -> impl Iterator<Item = &Visit> {
        self.visits.iter().chain(self.reservations.iter().flat_map(|payment| &payment.visits))
    }
}

impl PassTerms {
    /// Creates the terms of a pass that covers every ticket price.
    #[must_use]
    pub const fn new(visit_value: i64, per_performance: u16) -> Self {
        Self { visit_value, per_performance, covers_up_to: None }
    }

    /// Returns the visit's value plus the surcharge for a ticket that otherwise costs `price`.
    pub(crate) fn price_for(self, price: i64) -> i64 {
        self.visit_value + self.covers_up_to.map_or(0, |covered| (price - covered).max(0))
    }

    /// Turns a ticket's line into that of a visit.
    pub(crate) fn reprice(self, line: &mut OrderLine) {
        let price = self.price_for(line.amount());
        line.list_price = price + line.discount;
        set_amount(line, price);
    }
}

impl CardState {
    /// Returns the number of available visits, or `None` unless the card is a pass.
    #[must_use]
    pub fn visits_left(&self) -> Option<i64> {
        self.available.checked_div(self.card.pass?.visit_value)
    }

    /// Returns `false` while the payment for the card is missing, disputed or refunded.
    #[must_use]
    pub const fn is_funded(&self) -> bool {
        !matches!(self.status, CardStatus::Pending | CardStatus::Frozen | CardStatus::Canceled)
    }

    /// Returns the most that staff can pay out, in minor units. It excludes all value that staff issued or added.
    #[must_use]
    pub fn payable(&self) -> i64 {
        if self.card.origin == CardOrigin::Issued || !self.is_funded() {
            return 0;
        }
        (self.available - self.card.corrections.max(0)).max(0)
    }

    /// Returns whether the card has expired with a balance that no pending payment needs.
    #[must_use]
    pub fn awaits_write_off(&self) -> bool {
        self.status == CardStatus::Expired && self.card.balance > 0 && self.available == self.card.balance
    }
}
