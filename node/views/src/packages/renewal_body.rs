//! The JSON form of a renewal.

use marquee_ledger::command::SeatOrArea;
use marquee_ledger::packages::{Renewal, RenewalStatus};
use marquee_ledger::{OrderId, PackageId, RenewalId};
use marquee_services::catalog::hall::SeatIdPrefix;
use marquee_services::packages::RenewalPrices;
use serde::Serialize;
use utoipa::ToSchema;

use crate::customers::bodies::ContactBody;

/// A subscriber's right to buy their seats again.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PackageRenewal)]
pub struct RenewalBody {
    /// Unique id of the renewal within its package.
    #[schema(value_type = String)]
    id: RenewalId,
    /// The series to renew.
    #[schema(value_type = String)]
    package_id: PackageId,
    /// The subscriber's name; may be empty.
    name: String,
    /// The subscriber's e-mail address; may be empty.
    email: String,
    /// The contact details that are stored with the renewal.
    contact: ContactBody,
    /// Ids of the seats, or an area's id for each standing ticket.
    seats: Vec<String>,
    /// `open`, `renewed` or `released`.
    status: &'static str,
    /// Whether a seat could not be kept at every performance. The seller's list also counts a seat without a price.
    has_conflicts: bool,
    /// The first booking of the new subscription.
    #[schema(value_type = Option<String>)]
    booking_id: Option<OrderId>,
}

impl RenewalBody {
    /// `prefix` is `None` if all performances were deleted, which leaves no seats.
    pub fn new(renewal: Renewal, prefix: Option<SeatIdPrefix>) -> Self {
        let seats = renewal.seats.iter().filter_map(|(place, _ticket_type)| match *place {
            SeatOrArea::Seat(seat) => Some(prefix?.seat_id(seat).to_string()),
            SeatOrArea::Area(area) => Some(prefix?.area_id(area).to_string()),
        });
        let booking_id = if let RenewalStatus::Renewed(order) = renewal.status { Some(order) } else { None };
        let unrenewed = if renewal.status == RenewalStatus::Open { "open" } else { "released" };
        Self {
            id: renewal.id,
            package_id: renewal.package,
            seats: seats.collect(),
            status: booking_id.map_or(unrenewed, |_order| "renewed"),
            has_conflicts: renewal.has_conflicts(),
            booking_id,
            name: renewal.buyer.name,
            email: renewal.buyer.email,
            contact: renewal.contact.into(),
        }
    }

    /// Like [`new`](Self::new), but a seat without a price is a conflict too.
    pub fn with_prices(renewal: Renewal, prefix: Option<SeatIdPrefix>, prices: &RenewalPrices) -> Self {
        let has_conflicts = prices.has_conflicts(&renewal);
        Self { has_conflicts, ..Self::new(renewal, prefix) }
    }
}
