//! The list of reservations on a performance's page.

use marquee_services::box_office::reservations::CallReason;
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;

use crate::back_office::access::OrganizerContext;

pub(crate) struct ReservationRow {
    pub(crate) name: String,
    pub(crate) phone: String,
    pub(crate) tickets: String,
    /// The reason to call the customer; empty if there is none.
    pub(crate) call: String,
}

/// Returns the performance's open reservations, oldest first.
pub(crate) fn reservation_rows(
    organizer: &OrganizerContext,
    details: &PerformanceDetails,
) -> Result<Vec<ReservationRow>, Problem> {
    let open = organizer.app.selling.open_reservations(details.performance.id)?;
    let rows = open.into_iter().map(|(id, reservation, hold)| ReservationRow {
        name: reservation.name,
        phone: reservation.phone,
        tickets: organizer.localizer.format_number(hold.places.len() as u64),
        call: CallReason::for_reservation(details, id).map_or_else(String::new, |reason| {
            organizer.localizer.t(match reason {
                CallReason::Cancelled => "till-call-cancelled",
                CallReason::Rescheduled => "till-call-rescheduled",
                CallReason::Relocated => "till-call-relocated",
            })
        }),
    });
    Ok(rows.collect())
}
