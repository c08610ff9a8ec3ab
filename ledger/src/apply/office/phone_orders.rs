//! The payment links of [phone orders](crate::office::phone_orders).
//!
//! During a payment attempt, the hold belongs to its order and no till can sell it. An attempt has the usual time for a
//! payment. If it fails or is abandoned, the hold becomes a reservation again, until the link's deadline.

use crate::apply::ticket_limits::key_difference;
use crate::apply::{CommandResult, LedgerEntry};
use crate::command::Outcome;
use crate::error::FatalError;
use crate::hold::Hold;
use crate::ids::{HoldId, OfficeId, OrderId};
use crate::office::phone_orders::{LINK_MINUTES_MAX, PaymentLink, PaymentLinkRequest};
use crate::office::rows::OfficeRows;
use crate::order::OrderStatus;
use crate::refusal::Refusal;
use crate::tables;

impl LedgerEntry<'_> {
    pub(in crate::apply) fn issue_payment_link(&mut self, request: &PaymentLinkRequest) -> CommandResult {
        let id = request.reservation;
        let (mut hold, reservation) = self.load_reservation(OfficeId::for_venue(id.partition()), id)?;
        if hold.expires_at_ms <= self.at.now_ms {
            return Err(Refusal::UnknownHold.into());
        }
        self.check_sales_open(id.partition())?;
        let starts_at_ms = self.scheduled_inventory(hold.performance)?.offer.terms.starts_at_ms;
        let pickup_ms = starts_at_ms.saturating_sub(reservation.until_ms_before);
        let lifetime_ms = u64::from(request.minutes.min(LINK_MINUTES_MAX)) * 60_000;
        let expires_at_ms = self.at.now_ms.saturating_add(lifetime_ms).min(pickup_ms);
        let previous = self.load_payment_link(id, &hold)?;
        // All checks passed; no rejection past this point.
        if previous.is_none() {
            // The reservation now counts as an online checkout.
            self.count_hold(hold.performance, id)?;
        }
        if previous.is_none_or(|previous| previous.email != request.email) {
            hold.secret = request.secret;
        }
        // Only staff can move the deadline.
        hold.extended = true;
        self.set_expiry(id, &mut hold, expires_at_ms);
        self.save_hold(id, &hold)?;
        let link = PaymentLink { email: request.email.clone(), clerk: request.clerk.clone(), expires_at_ms };
        self.tables.offices.put_record(hold.performance.0, id.0, &link)?;
        Ok(Outcome::Done)
    }

    pub(in crate::apply) fn load_payment_link(
        &self,
        id: HoldId,
        hold: &Hold,
    ) -> Result<Option<PaymentLink>, FatalError> {
        if hold.is_reservation() { self.tables.offices.one(hold.performance.0, id.0) } else { Ok(None) }
    }

    /// Marks a new order as a phone order, and limits the time for its payment. A bank transfer keeps its due date.
    pub(in crate::apply) fn start_link_payment(
        &mut self,
        id: HoldId,
        order: OrderId,
        link: PaymentLink,
    ) -> Result<(), FatalError> {
        let mut extension = self.load_extension(order)?;
        extension.taken_by = Some(link.clerk);
        self.save_extension(order, &extension)?;
        // A free order is already booked.
        let Some(mut hold) = tables::read_hold(&*self.tables.holds, id.0)? else { return Ok(()) };
        if self.is_held_for_transfer(&hold)? {
            return Ok(());
        }
        let payment_ms = self.inventory_mut(hold.performance)?.offer.terms.payment_ms;
        let expires_at_ms = self.at.now_ms.saturating_add(payment_ms);
        self.set_expiry(id, &mut hold, expires_at_ms);
        self.save_hold(id, &hold)
    }

    /// If an expired hold has only reached the end of a payment attempt, expires its order and keeps the seats until the
    /// link's deadline. Returns whether it did.
    pub(in crate::apply) fn abandon_link_payment(
        &mut self,
        id: HoldId,
        hold: &mut Hold,
    ) -> Result<bool, FatalError> {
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
        order.status = OrderStatus::Lapsed;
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
        Ok(if hold.order.is_some() { hold.expires_at_ms } else { link.expires_at_ms })
    }
}
