//! Phone orders: reservations that their customers can pay online, through a link.
//!
//! The link and the till both sell the same holds, so only one of them can book them. A link for several performances has
//! a reservation for each. They share their secret and deadline, and are paid, sold or released together.

use marquee_schema::Stored;
use serde::Deserialize;

use super::till::Reservation;
use crate::catalog::terms::PerformanceStatus;
use crate::command::Secret;
use crate::customers::is_same_text;
use crate::customers::marketing::MarketingChoice;
use crate::holds::hold::Hold;
use crate::ids::{HoldId, PerformanceId};
use crate::levels;
use crate::orders::order::Buyer;
use crate::store::error::FatalError;
use crate::store::read::Reader;

/// The longest time to pay: 14 days.
pub const LINK_MINUTES_MAX: u32 = 14 * 24 * 60;

/// A reservation's payment link. It is deleted when the hold ends.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 3)]
pub struct PaymentLink {
    /// The customer's e-mail address.
    pub email: String,
    /// The name of the clerk who sent the link.
    pub clerk: String,
    /// The deadline in Unix milliseconds. The hold has it too, except during a payment attempt.
    pub expires_at_ms: u64,
    /// The holds that one payment covers, of which some may have ended. Empty if the link was added to a reservation.
    #[stored(since = 21)]
    #[serde(default)]
    pub holds: Vec<HoldId>,
    /// The time at which the customer agreed to marketing e-mail to `email`, in Unix milliseconds.
    #[stored(since = 23)]
    #[serde(default)]
    pub consent_at_ms: Option<u64>,
}

/// Creates or replaces a reservation's payment link.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 5)]
pub struct PaymentLinkRequest {
    /// The reservation's hold.
    pub reservation: HoldId,
    /// See [`PaymentLink::email`].
    pub email: String,
    /// See [`PaymentLink::clerk`].
    pub clerk: String,
    /// The time to pay. It is limited by [`LINK_MINUTES_MAX`] and by the reservation's pickup deadline.
    pub minutes: u32,
    /// Becomes the hold's secret if the e-mail address is new, which revokes a link that went to the wrong person.
    pub secret: Secret,
    /// Whether the customer agreed to marketing e-mail. A link that is resent to the same e-mail address keeps its consent.
    #[stored(since = 23)]
    #[serde(default)]
    pub has_marketing_consent: bool,
}

/// A reservation that has a payment link.
#[derive(Debug, Clone, Stored, Deserialize)]
#[stored(since = 20, fields = 3)]
pub struct PhoneOrder {
    /// The customer's name and phone number.
    pub reservation: Reservation,
    /// The recipient and the deadline.
    pub link: PaymentLink,
    /// The seats and their prices.
    pub hold: Hold,
    /// Those of [`PaymentLink::holds`] that can still be paid, at the prices of their common checkout.
    #[stored(since = 21)]
    #[serde(default)]
    pub basket: Vec<Hold>,
}

impl PaymentLink {
    /// Returns the consent that the customer gave on the phone, unless the order has another e-mail address. It keeps the
    /// time of the call, so that a withdrawal before the payment overrides it.
    pub(crate) fn consent_of(&self, buyer: &Buyer) -> Option<MarketingChoice> {
        let is_recipient = !self.email.is_empty() && is_same_text(&self.email, &buyer.email);
        self.consent_at_ms.filter(|_at_ms| is_recipient).map(MarketingChoice::granted_at)
    }
}

impl PaymentLinkRequest {
    /// Creates a request from its required fields.
    #[must_use]
    pub const fn new(
        reservation: HoldId,
        email: String,
        clerk: String,
        minutes: u32,
        secret: Secret,
    ) -> Self {
        Self { reservation, email, clerk, minutes, secret, has_marketing_consent: false }
    }
}

/// Derives the token of a payment link from its hold's secret. The order inherits that secret, so a link that contained
/// it would also open the tickets.
#[must_use]
pub fn link_token(secret: Secret) -> Secret {
    let hash = blake3::derive_key("marquee 2027 payment link", &secret.0.to_be_bytes());
    Secret(u128::from_be_bytes(std::array::from_fn(|index| hash[index])))
}

/// Returns the latest deadline of a link that is sent at `now_ms`.
pub(crate) fn link_deadline(now_ms: u64, minutes: u32) -> u64 {
    now_ms.saturating_add(u64::from(minutes.min(LINK_MINUTES_MAX)) * 60_000)
}

impl Reader<'_> {
    /// Returns a reservation's payment link.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn payment_link(
        &self,
        performance: PerformanceId,
        id: HoldId,
    ) -> Result<Option<PaymentLink>, FatalError> {
        self.read_office_record(performance.0, id.0)
    }

    /// Returns a reservation if it is open and has a payment link.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn phone_order(&self, id: HoldId) -> Result<Option<PhoneOrder>, FatalError> {
        let Some(hold) = self.hold(id)? else { return Ok(None) };
        let Some(link) = self.payment_link(hold.performance, id)? else { return Ok(None) };
        let reservation = self.read_office_record::<Reservation>(hold.performance.0, id.0)?;
        let reservation =
            reservation.map(|row| self.with_customers_phone(hold.performance, id, row)).transpose()?;
        let mut basket = Vec::new();
        for id in &link.holds {
            let Some(held) = self.hold(*id)? else { continue };
            let status = self.performance(held.performance)?.map(|offer| offer.status);
            basket.extend((status == Some(PerformanceStatus::Scheduled)).then_some(held));
        }
        self.price_basket_at_level(levels::BASKET_LINKS, &mut basket)?;
        Ok(reservation.map(|reservation| PhoneOrder { reservation, link, hold, basket }))
    }
}
