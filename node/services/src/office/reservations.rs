//! Makes and releases reservations, and determines which of their customers staff should call. The customer of a
//! reservation is not notified of changes.

use marquee_cluster::replica::Replica;
use marquee_ledger::command::{Secret, Selection};
use marquee_ledger::contact::ContactInput;
use marquee_ledger::office::till::{DeskCommand, Reservation};
use marquee_ledger::office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::terms::PerformanceStatus;
use marquee_ledger::{Hold, HoldId, OfficeId, PerformanceId, RequestKey};

use super::customer_picks::SaleCustomer;
use super::{read_ledger, submit_action, submit_with_customer};
use crate::selling::{PerformanceDetails, SalesError};

/// An open reservation: its id, its customer and the hold on its seats.
pub type OpenReservation = (HoldId, Reservation, Hold);

/// Reserves seats without payment. Returns `None` if the request is a retry and the reservation has ended since.
pub async fn reserve(
    replica: &Replica,
    key: Option<RequestKey>,
    performance: PerformanceId,
    selection: Selection,
    reservation: Reservation,
    secret: Secret,
) -> Result<Option<OpenReservation>, SalesError> {
    reserve_for_customer(replica, key, performance, selection, reservation, secret, ContactInput::default())
        .await
}

/// Like [`reserve`], and stores further details, which the order that buys the seats inherits.
pub(crate) async fn reserve_for_customer(
    replica: &Replica,
    key: Option<RequestKey>,
    performance: PerformanceId,
    selection: Selection,
    reservation: Reservation,
    secret: Secret,
    contact: ContactInput,
) -> Result<Option<OpenReservation>, SalesError> {
    reserve_for_pick(replica, key, performance, selection, reservation, secret, contact.into()).await
}

/// Like [`reserve_for_customer`], and links the reservation to a picked customer.
pub async fn reserve_for_pick(
    replica: &Replica,
    key: Option<RequestKey>,
    performance: PerformanceId,
    selection: Selection,
    reservation: Reservation,
    secret: Secret,
    customer: SaleCustomer,
) -> Result<Option<OpenReservation>, SalesError> {
    let reserve = OfficeCommand::Desk(DeskCommand::Reserve { performance, selection, reservation, secret });
    let outcome = submit_with_customer(replica, key, performance.office(), reserve, customer).await?;
    let open = read_ledger(replica, |ledger| ledger.reservations(performance))?;
    Ok(open.into_iter().find(|(id, ..)| outcome == Some(OfficeOutcome::Reserved(*id))))
}

/// Cancels a reservation and puts its seats back on sale.
pub async fn release(replica: &Replica, key: Option<RequestKey>, id: HoldId) -> Result<(), SalesError> {
    let office = OfficeId::for_venue(id.partition());
    submit_action(replica, key, office, OfficeCommand::Desk(DeskCommand::Release(id))).await.map(drop)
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
