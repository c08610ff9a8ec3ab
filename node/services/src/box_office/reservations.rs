//! Makes and releases reservations, and determines which of their customers staff should call. A customer is
//! e-mailed only if the performance is canceled and the reservation has a payment link.

use marquee_compile_once::compile_once;
use marquee_ledger::box_office::till::{DeskCommand, Reservation};
use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::command::{Secret, Selection};
use marquee_ledger::customers::contact::{ContactDetails, ContactInput};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::{Hold, HoldId, OfficeId, PerformanceId, RequestKey};

use super::contact_privacy::{DetailsGuard, has_guest_seller, phone_only};
use super::customer_picks::{SaleCustomer, resolve_pick};
use super::seating::Seating;
use super::staff_access::{StaffPermission, authorize};
use super::{Parsed, read_ledger, submit_action, submit_with_customer};
use crate::holds::use_cases::seat_problem;
use crate::sales::PerformanceDetails;
use crate::{NodeServices, Problem, RequestContext};

/// An open reservation: its id, its customer and the hold on its seats.
pub(super) type OpenReservation = (HoldId, Reservation, Hold);

/// Seats to reserve without payment.
pub struct ReservationRequest {
    /// The seats.
    pub selection: Selection,
    /// The customer's name and phone number, and the deadline.
    pub reservation: Reservation,
    /// The known customer that the clerk picked.
    pub customer: Option<String>,
    /// Further details, which the order that buys the seats inherits.
    pub contact: ContactInput,
    /// The hold's secret, which is equal for retries.
    pub secret: Secret,
}

/// A reservation as staff see it.
pub struct StaffReservation {
    /// The reservation's own seats.
    pub seats: ReservedSeats,
    /// The customer's name.
    pub name: String,
    /// The customer's phone number; may be empty.
    pub phone: String,
    /// The customer's details, as far as the caller may see them. `None` for door staff.
    pub contact: Option<ContactDetails>,
    /// The recipient of the payment link, if there is one.
    pub email: Option<String>,
    /// The time at which the seats go back on sale, in Unix milliseconds.
    pub expires_at_ms: u64,
    /// A change that the customer does not know of.
    pub call_reason: Option<CallReason>,
    /// If the payment link was sent for a basket, all of its reservations that can be paid.
    pub linked: Vec<ReservedSeats>,
}

/// The seats of one reservation.
pub struct ReservedSeats {
    /// The reservation's id.
    pub id: HoldId,
    /// The hold on the seats.
    pub hold: Hold,
    /// The hold's performance.
    pub seating: Seating,
}

/// Reserves seats for counter staff.
///
/// # Errors
/// The hold has expired if the request is a retry and the reservation has ended since.
#[compile_once]
pub async fn reserve(
    context: &RequestContext,
    key: Option<RequestKey>,
    performance: PerformanceId,
    request: Parsed<ReservationRequest>,
) -> Result<StaffReservation, Problem> {
    let replica = context.replica();
    let office = performance.office();
    let staff = authorize(context, office, StaffPermission::Counter)?;
    let ReservationRequest { selection, mut reservation, customer, mut contact, secret } = request?;
    // The phone number belongs in the customer's record, unless it is longer than that allows.
    let typed = ContactInput::filled(&reservation.phone, "", "");
    if typed.check().is_ok() {
        contact.phone = contact.phone.or(typed.phone);
    }
    let customer = if let Some(pick) = &customer {
        let mut buyer = Buyer { name: reservation.name.clone(), ..Buyer::default() };
        let typed_note = contact.note.clone();
        let mut customer =
            resolve_pick(replica, key, office, pick, &[performance], &mut buyer, contact).await?;
        // A reservation shows its customer's note, and a guest organization's notes are not for clerks.
        if has_guest_seller(replica, performance) {
            customer.id = None;
            customer.contact.note = customer.contact.note.and(typed_note);
        }
        if customer.id.is_none() {
            reservation.phone = customer.contact.phone.clone().unwrap_or_default();
        }
        customer
    } else {
        SaleCustomer::from(contact)
    };
    let reserve = OfficeCommand::Desk(DeskCommand::Reserve { performance, selection, reservation, secret });
    let outcome = submit_with_customer(replica, key, office, reserve, customer)
        .await
        .map_err(|error| seat_problem(context.selling(), performance, error))?;
    let open = read_ledger(replica, |ledger| ledger.reservations(performance))?;
    let made = open.into_iter().find(|(id, ..)| outcome == Some(OfficeOutcome::Reserved(*id)));
    StaffReservation::created(
        context.node(),
        made.ok_or_else(Problem::hold_expired)?,
        &DetailsGuard::new(&staff, office, true),
    )
}

/// Cancels a reservation and puts its seats back on sale.
pub async fn release(context: &RequestContext, key: Option<RequestKey>, id: HoldId) -> Result<(), Problem> {
    let office = OfficeId::for_venue(id.partition());
    authorize(context, office, StaffPermission::Counter)?;
    submit_action(context.replica(), key, office, OfficeCommand::Desk(DeskCommand::Release(id))).await?;
    Ok(())
}

impl StaffReservation {
    /// Loads a reservation that a clerk has just made. The rate limit must not turn that into an error.
    pub(super) fn created(
        node: &dyn NodeServices,
        open: OpenReservation,
        guard: &DetailsGuard,
    ) -> Result<Self, Problem> {
        let (reservation, contact) = Self::load(node, open)?;
        let contact = guard.show(node, contact.clone()).unwrap_or_else(|_limited| phone_only(contact));
        Ok(Self { contact: Some(contact), ..reservation })
    }

    /// Loads a search result. `guard` is `None` for door staff.
    pub(super) fn found(
        node: &dyn NodeServices,
        open: OpenReservation,
        guard: Option<&DetailsGuard>,
    ) -> Result<Self, Problem> {
        let (reservation, contact) = Self::load(node, open)?;
        Ok(Self { contact: guard.map(|guard| guard.show(node, contact)).transpose()?, ..reservation })
    }

    /// Returns the contact details separately, because they have not passed the guard.
    fn load(node: &dyn NodeServices, open: OpenReservation) -> Result<(Self, ContactDetails), Problem> {
        let (id, Reservation { name, phone, .. }, hold) = open;
        let seating = Seating::published(node, hold.performance)?;
        let details = node.selling().performance_details(hold.performance);
        let (mut contact, link) = read_ledger(node.replica(), |ledger| {
            Ok((
                ledger.reservation_contact(hold.performance, id)?,
                ledger.payment_link(hold.performance, id)?,
            ))
        })?;
        // A link's e-mail address can join the reservation to a guest organization's customer, whose note is not for clerks.
        if link.is_some() && has_guest_seller(node.replica(), hold.performance) {
            contact.note.text.clear();
        }
        let reservation = Self {
            name,
            phone: if phone.is_empty() { contact.phone.text.clone() } else { phone },
            contact: None,
            expires_at_ms: hold.expires_at_ms.max(link.as_ref().map_or(0, |link| link.expires_at_ms)),
            call_reason: details.and_then(|details| CallReason::for_reservation(&details, id)),
            linked: payable_reservations(node, link.as_ref().map_or(&[], |link| link.holds.as_slice()))?,
            email: link.map(|link| link.email),
            seats: ReservedSeats { id, hold, seating },
        };
        Ok((reservation, contact))
    }
}

fn payable_reservations(node: &dyn NodeServices, holds: &[HoldId]) -> Result<Vec<ReservedSeats>, Problem> {
    let mut payable = Vec::new();
    for &id in holds {
        let Some(hold) = read_ledger(node.replica(), |ledger| ledger.hold(id))? else { continue };
        let seating = Seating::published_or_draft(node, hold.performance)?;
        if seating.performance.status != PerformanceStatus::Cancelled {
            payable.push(ReservedSeats { id, hold, seating });
        }
    }
    Ok(payable)
}

/// A change since a reservation was made that its customer needs to know about.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CallReason {
    /// The performance is canceled.
    Cancelled,
    /// The performance has a new start time.
    Rescheduled,
    /// The venue has a new street address or time zone.
    Relocated,
}

impl CallReason {
    /// Returns the most important reason to call a reservation's customer, if there is one.
    #[must_use]
    pub fn for_reservation(showing: &PerformanceDetails, reservation: HoldId) -> Option<Self> {
        let is_later = |at_ms: u64| reservation.millis() <= at_ms;
        let rescheduling = showing.performance.schedule.occupancy.and_then(|occupancy| occupancy.moved);
        if showing.performance.status == PerformanceStatus::Cancelled {
            Some(Self::Cancelled)
        } else if rescheduling.is_some_and(|moved| is_later(moved.bought_before_ms)) {
            Some(Self::Rescheduled)
        } else {
            showing.venue.relocated_ms.is_some_and(is_later).then_some(Self::Relocated)
        }
    }

    /// Returns the reason's name in the API and in translation keys.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Cancelled => "cancelled",
            Self::Rescheduled => "rescheduled",
            Self::Relocated => "relocated",
        }
    }
}
