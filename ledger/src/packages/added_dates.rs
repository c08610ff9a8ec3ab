//! Performances that a series gained after it was created.
//!
//! Earlier subscribers have no ticket for such a date, so their seats are killed until staff sell, give or release them.
//! The ticket is a purchase of its own, at the date's share of the price.

use marquee_schema::Stored;
use serde::Deserialize;

use super::ReservedSeats;
use crate::catalog::terms::PerformanceStatus;
use crate::command::Secret;
use crate::ids::{AccountId, HoldId, OrderId, PerformanceId, RenewalId};
use crate::store::tables::PerformanceRecord;

/// Arguments of [`PackageAction::TakeAddedDate`](super::PackageAction::TakeAddedDate).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 21, fields = 4)]
pub struct AddedDateRequest {
    /// The first order of the subscription.
    pub subscription: OrderId,
    /// The added performance.
    pub performance: PerformanceId,
    /// The secret of the new reservation or order.
    pub secret: Secret,
    /// The account that gives the tickets for free. Without one, the seats become a reservation that a till can sell.
    pub comp_by: Option<AccountId>,
}

/// A performance that a series gained.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 21, fields = 3)]
pub(crate) struct AddedDate {
    pub(crate) performance: PerformanceId,
    /// The kill that all subscriptions share. Renewals have their own.
    pub(crate) kill: u128,
    pub(crate) is_released: bool,
}

/// The next row whose seats are to be kept on the added dates.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub(crate) enum KeepingCursor {
    #[stored(since = 21)]
    Subscription(OrderId),
    #[stored(since = 21)]
    Renewal(RenewalId),
}

/// The state of one subscription on an added date.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 21, fields = 4)]
pub(crate) struct ReservedDate {
    pub(crate) kept: ReservedSeats,
    /// The open reservation of the seats.
    pub(crate) reservation: Option<HoldId>,
    /// The order for this date, while it or its replacement has a valid ticket.
    pub(crate) order: Option<OrderId>,
    pub(crate) is_released: bool,
}

impl AddedDateRequest {
    /// Creates a request for a reservation.
    #[must_use]
    pub const fn new(subscription: OrderId, performance: PerformanceId, secret: Secret) -> Self {
        Self { subscription, performance, secret, comp_by: None }
    }
}

impl ReservedDate {
    pub(crate) const fn new(date: &AddedDate) -> Self {
        let kept = ReservedSeats { performance: date.performance, kill: date.kill, seats: Vec::new() };
        Self { kept, reservation: None, order: None, is_released: false }
    }
}

/// Returns whether seats are still kept and sold on an added date. That outlasts its online sales.
pub(crate) fn is_upcoming(record: &PerformanceRecord, now_ms: u64) -> bool {
    record.status == PerformanceStatus::Scheduled && now_ms < record.terms.starts_at_ms
}
