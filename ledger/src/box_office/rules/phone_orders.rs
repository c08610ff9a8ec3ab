//! The payment links of [phone orders](crate::box_office::phone_orders).
//!
//! During a payment attempt, the hold belongs to its order and no till can sell it. An attempt has the usual time for a
//! payment. If it fails or is abandoned, the hold becomes a reservation again, until the link's deadline.

use super::invalid_refusal;
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::box_office::phone_orders::{PaymentLink, PaymentLinkRequest, link_deadline};
use crate::catalog::terms::PerformanceStatus;
use crate::command::{Outcome, Secret};
use crate::holds::hold::Hold;
use crate::holds::rules::ticket_limits::key_difference;
use crate::ids::{HoldId, OfficeId, OrderId};
use crate::levels;
use crate::orders::order::OrderStatus;
use crate::packages::derive_bits;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::store::tables;

impl LedgerEntry<'_> {
    pub(crate) fn issue_payment_link(&mut self, request: &PaymentLinkRequest) -> CommandResult {
        let id = request.reservation;
        let (hold, reservation) = self.load_reservation(OfficeId::for_venue(id.partition()), id)?;
        if hold.expires_at_ms <= self.at.now_ms {
            return Err(Refusal::UnknownHold.into());
        }
        self.check_sales_open(id.partition())?;
        self.scheduled_inventory(hold.performance)?;
        let holds = self.idle_link_holds(id, &hold)?;
        let mut expires_at_ms = link_deadline(self.at.now_ms, request.minutes);
        for (_id, held) in &holds {
            let offer = &self.inventory(held.performance)?.offer;
            if offer.status == PerformanceStatus::Scheduled {
                expires_at_ms =
                    expires_at_ms.min(offer.terms.starts_at_ms.saturating_sub(reservation.until_ms_before));
            }
        }
        let previous = self.load_payment_link(id, &hold)?;
        // All checks passed; no rejection past this point.
        let is_resent = previous.as_ref().is_some_and(|previous| previous.email == request.email);
        let kept_consent_ms = previous.as_ref().filter(|_link| is_resent).and_then(|link| link.consent_at_ms);
        let link = PaymentLink {
            email: request.email.clone(),
            clerk: request.clerk.clone(),
            expires_at_ms,
            holds: previous.map(|previous| previous.holds).unwrap_or_default(),
            consent_at_ms: request.has_marketing_consent.then_some(self.at.now_ms).or(kept_consent_ms),
        };
        self.save_payment_link(holds, &link, if is_resent { hold.secret } else { request.secret })?;
        Ok(Outcome::Done)
    }

    /// Gives holds the link with its deadline, and saves them.
    pub(super) fn save_payment_link(
        &mut self,
        holds: Vec<(HoldId, Hold)>,
        link: &PaymentLink,
        secret: Secret,
    ) -> Result<(), FatalError> {
        for (id, mut hold) in holds {
            if self.load_payment_link(id, &hold)?.is_none() {
                // The reservation now counts as an online checkout.
                self.count_hold(hold.performance, id)?;
            }
            hold.secret = secret;
            // Only staff can move the deadline.
            hold.extended = true;
            self.set_expiry(id, &mut hold, link.expires_at_ms);
            self.save_hold(id, &hold)?;
            self.tables.offices.put_record(hold.performance.0, id.0, link)?;
        }
        Ok(())
    }

    /// Releases a hold and the others of its payment link, unless one is being paid.
    pub(crate) fn release_with_link(&mut self, id: HoldId, hold: &Hold) -> CommandResult {
        for (id, hold) in self.idle_link_holds(id, hold)? {
            self.free_hold(id, &hold)?;
        }
        Ok(Outcome::Done)
    }

    /// Rejects a sale of `holds` that has only a part of a payment link. It may lack canceled performances.
    pub(crate) fn check_whole_links<'h>(
        &mut self,
        holds: impl Iterator<Item = (HoldId, &'h Hold)>,
    ) -> Result<(), ApplyError> {
        let listed: Vec<(HoldId, &Hold)> = holds.collect();
        for &(id, hold) in &listed {
            for (other, held) in self.other_link_holds(id, hold)? {
                if listed.iter().all(|(known, _hold)| *known != other)
                    && self.inventory(held.performance)?.offer.status == PerformanceStatus::Scheduled
                {
                    return Err(invalid_refusal("the reservations of a payment link must be paid together"));
                }
            }
        }
        Ok(())
    }

    /// Ends the reservations that a link keeps for canceled performances, so that the caller's details stay only with the
    /// orders. Call it before a hold that is sold is removed.
    pub(crate) fn end_canceled_link_holds(&mut self, id: HoldId, hold: &Hold) -> Result<(), FatalError> {
        for (other, held) in self.other_link_holds(id, hold)? {
            if self.inventory_mut(held.performance)?.offer.status == PerformanceStatus::Cancelled {
                self.free_hold(other, &held)?;
            }
        }
        Ok(())
    }

    /// Returns the secret of a hold's new order. Several browsers can try to pay a link, and each learns the secret of
    /// its attempt, so that must not open the booking of a later one.
    pub(crate) fn order_secret(&self, hold: &Hold) -> Secret {
        if self.level < levels::BASKET_LINKS || !hold.is_reservation() || hold.exchange.is_some() {
            return hold.secret;
        }
        let attempt = self.notification_index(hold.performance.partition());
        Secret(derive_bits("marquee 2027 payment link attempt", hold.secret.0, &attempt.to_be_bytes()))
    }

    pub(crate) fn load_payment_link(
        &self,
        id: HoldId,
        hold: &Hold,
    ) -> Result<Option<PaymentLink>, FatalError> {
        if hold.is_reservation() { self.tables.offices.one(hold.performance.0, id.0) } else { Ok(None) }
    }

    /// Marks the new orders of a link's holds as a phone order, and limits the time for their payment. A bank transfer
    /// keeps its due date.
    pub(crate) fn start_link_payment(
        &mut self,
        orders: impl IntoIterator<Item = (HoldId, OrderId)>,
        link: &PaymentLink,
    ) -> Result<(), FatalError> {
        let mut deadline_ms = None;
        for (id, order) in orders {
            let mut supplement = self.load_supplement(order)?;
            supplement.taken_by = Some(link.clerk.clone());
            self.save_supplement(order, &supplement)?;
            self.inherit_link_consent(order, link)?;
            // A free order is already booked.
            let Some(mut hold) = tables::read_hold(&*self.tables.holds, id.0)? else { continue };
            if !self.is_held_for_transfer(&hold)? {
                let payment_ms = self.inventory_mut(hold.performance)?.offer.terms.payment_ms;
                let expires_at_ms = *deadline_ms.get_or_insert(self.at.now_ms.saturating_add(payment_ms));
                self.set_expiry(id, &mut hold, expires_at_ms);
                self.save_hold(id, &hold)?;
            }
        }
        Ok(())
    }

    /// If an expired hold has only reached the end of a payment attempt, expires its order and keeps the seats until the
    /// link's deadline. Returns whether it did.
    pub(crate) fn abandon_link_payment(&mut self, id: HoldId, hold: &mut Hold) -> Result<bool, FatalError> {
        let (Some(order), Some(link)) = (hold.order, self.load_payment_link(id, hold)?) else {
            return Ok(false);
        };
        if link.expires_at_ms <= self.at.now_ms || self.is_held_for_transfer(hold)? {
            return Ok(false);
        }
        let mut order = self.load_linked_order(order)?;
        let counted = key_difference(&order.customers, &hold.customers);
        self.subtract_live_tickets(order.performance, &counted, order.tickets.len())?;
        hold.order = None;
        self.set_expiry(id, hold, link.expires_at_ms);
        self.save_hold(id, hold)?;
        order.status = OrderStatus::Expired;
        self.save_order(&mut order)?;
        Ok(true)
    }

    /// Returns a reservation's expiry time for a new pickup deadline. The deadline of a link only ever moves earlier,
    /// and a payment in progress keeps its time.
    pub(super) fn move_pickup_deadline(
        &mut self,
        id: HoldId,
        hold: &Hold,
        pickup_ms: u64,
    ) -> Result<u64, FatalError> {
        let Some(mut link) = self.load_payment_link(id, hold)? else { return Ok(pickup_ms) };
        link.expires_at_ms = link.expires_at_ms.min(pickup_ms);
        self.tables.offices.put_record(hold.performance.0, id.0, &link)?;
        for (other, mut held) in self.other_link_holds(id, hold)? {
            self.tables.offices.put_record(held.performance.0, other.0, &link)?;
            if held.order.is_none() {
                self.set_expiry(other, &mut held, link.expires_at_ms);
                self.save_hold(other, &held)?;
            }
        }
        Ok(if hold.order.is_some() { hold.expires_at_ms } else { link.expires_at_ms })
    }

    /// Returns a hold with the others of its payment link, if none of them is being paid.
    fn idle_link_holds(&self, id: HoldId, hold: &Hold) -> Result<Vec<(HoldId, Hold)>, ApplyError> {
        let mut holds = vec![(id, hold.clone())];
        holds.extend(self.other_link_holds(id, hold)?);
        let ordered = holds.iter().find_map(|(_id, hold)| hold.order);
        ordered.map_or(Ok(holds), |order| Err(Refusal::HoldOrdered { order }.into()))
    }

    fn other_link_holds(&self, id: HoldId, hold: &Hold) -> Result<Vec<(HoldId, Hold)>, FatalError> {
        let listed = self.load_payment_link(id, hold)?.map(|link| link.holds).unwrap_or_default();
        let mut holds = Vec::new();
        for other in listed.into_iter().filter(|other| *other != id) {
            holds.extend(tables::read_hold(&*self.tables.holds, other.0)?.map(|held| (other, held)));
        }
        Ok(holds)
    }
}
