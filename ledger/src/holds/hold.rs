//! Holds: seats reserved for one customer until an expiry time.

use marquee_schema::{Level, Stored};
use serde::Deserialize;

use crate::box_office::rules::RESERVATION_HOLDER;
use crate::checkout::input::HoldOptions;
use crate::command::{Holder, Outcome, PlacedHold, PricedSeat, Secret};
use crate::exchanges::Replacement;
use crate::ids::{HoldId, OrderId, PerformanceId};
use crate::levels;
use crate::money::currency::{Currency, Money};
use crate::money::quote::quote;
use crate::orders::history::Actor;
use crate::pricing::{LineKind, Pricing, SaleKind};

/// The extension of an exchange that staff started. They send its payment link to a buyer who is not waiting for it.
const LINK_EXTENSION_MS: u64 = 24 * 3_600_000;
/// That extension ends this long before the performance, so that the seats can still be sold.
const LINK_CUTOFF_MS: u64 = 30 * 60_000;

/// An open hold. The record is deleted when the hold expires, is released or is booked.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 8)]
pub struct Hold {
    /// The performance that the seats belong to.
    pub performance: PerformanceId,
    /// The customer who owns the hold.
    pub holder: Holder,
    /// Secret that gives access to the hold.
    pub secret: Secret,
    /// The held seats, sorted by seat and then by area.
    pub places: Vec<PricedSeat>,
    /// Expiry time, in Unix milliseconds. The seats are freed only when the leader's `ExpireHolds` command is
    /// applied.
    pub expires_at_ms: u64,
    /// Whether the hold's single extension has been used.
    pub extended: bool,
    /// The order placed for this hold, while its payment is pending.
    pub order: Option<OrderId>,
    /// The customer identities whose per-customer ticket limit these seats count toward.
    pub customers: Vec<CustomerKey>,
    /// The order lines. `None` below feature level 12.
    #[stored(since = 12)]
    #[serde(default)]
    pub pricing: Option<Box<Pricing>>,
    /// The tickets that these seats replace, if the hold is for an exchange.
    #[stored(since = 12)]
    #[serde(default)]
    pub exchange: Option<Box<Replacement>>,
}

impl Hold {
    /// Returns whether a box office placed the hold, for a reservation or for a till's pending exchange.
    #[must_use]
    pub fn is_reservation(&self) -> bool {
        self.holder == RESERVATION_HOLDER
    }

    /// Returns the extension for the payment link of an exchange that staff started, or 0. It replaces the
    /// performance's extension if it is longer.
    #[must_use]
    pub fn link_extension_ms(&self, starts_at_ms: u64, level: Level) -> u64 {
        if level < levels::EXCHANGE_LINKS || self.exchange.as_ref().is_none_or(|old| old.by == Actor::Buyer) {
            return 0;
        }
        starts_at_ms.saturating_sub(LINK_CUTOFF_MS).saturating_sub(self.expires_at_ms).min(LINK_EXTENSION_MS)
    }

    /// A reservation has the box office's fees, even if it is paid online.
    pub(crate) fn sale_kind(&self) -> SaleKind {
        if self.is_reservation() { SaleKind::Counter } else { SaleKind::Online }
    }

    /// Returns the total price in minor units.
    #[must_use]
    pub fn total(&self) -> i64 {
        quote(&self.places).total + self.pricing.as_ref().map_or(0, |pricing| pricing.extras())
    }

    /// Returns the options that the hold was last priced with.
    #[must_use]
    pub fn options(&self) -> HoldOptions {
        let mut options = HoldOptions::default();
        let Some(pricing) = &self.pricing else { return options };
        options.promo_code = pricing.code.as_ref().map(|used| used.code.clone()).unwrap_or_default();
        for line in &pricing.lines {
            match &line.kind {
                LineKind::AddOn { key, quantity } => options.add_ons.push((key.clone(), *quantity)),
                LineKind::Donation => options.donation = line.amount(),
                LineKind::Ticket(_) | LineKind::TicketFee(_) | LineKind::OrderFee => {}
            }
        }
        options
    }

    pub(crate) fn into_outcome(self, id: HoldId, currency: Currency) -> Outcome {
        Outcome::Held(self.into_placed(id, currency))
    }

    pub(crate) fn into_placed(self, id: HoldId, currency: Currency) -> PlacedHold {
        let total = Money { amount: self.total(), currency };
        let Self { places, expires_at_ms, pricing, exchange, .. } = self;
        PlacedHold { hold: id, places, expires_at_ms, total, pricing, exchange }
    }
}

/// Identifies a customer for the ticket limit: a 128-bit hash of an account id, a guest session or an e-mail
/// address.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Stored, Deserialize)]
#[stored(since = 0)]
pub struct CustomerKey(pub u128);

impl CustomerKey {
    /// Returns the key for an account or a guest session.
    #[must_use]
    pub fn from_holder(holder: Holder) -> Self {
        match holder {
            Holder::Account(account) => Self::hash(b"account", &account.0.to_be_bytes()),
            Holder::Guest(session) => Self::hash(b"guest", &session.to_be_bytes()),
        }
    }

    /// Returns the key for an e-mail address, ignoring case and surrounding whitespace.
    #[must_use]
    pub fn from_email(email: &str) -> Self {
        Self::hash(b"email", email.trim().to_lowercase().as_bytes())
    }

    fn hash(kind: &[u8], who: &[u8]) -> Self {
        let mut hasher = blake3::Hasher::new();
        hasher.update(kind).update(b":").update(who);
        let mut key = [0; 16];
        hasher.finalize_xof().fill(&mut key);
        Self(u128::from_be_bytes(key))
    }
}
