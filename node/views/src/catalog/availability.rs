//! The tickets that the public can buy, as the API, the waiting room and JSON-LD report them.

use marquee_cluster::availability::PublicAvailability;
use marquee_cluster::replica::Replica;
use marquee_cluster::waiting_room::queue::RoomStatus;
use marquee_formats::jsonld::TicketsLeft;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{Currency, PerformanceId};
use serde::Serialize;
use utoipa::ToSchema;

use crate::references::MoneyBody;

/// A performance's capacity and free seats, and the tickets that the public can buy.
#[derive(Debug, Clone, Copy, Serialize, ToSchema)]
#[schema(as = Availability)]
pub struct AvailabilityBody {
    /// Numbered seats plus general-admission capacity.
    capacity: u64,
    /// Number of seats that are not sold, held or off sale, including those that the public cannot buy.
    free: u64,
    /// Number of free seats and standing places with a public price, without wheelchair spaces and companion seats.
    /// Null until the counts have reached this node.
    left: Option<u32>,
    /// Number of free wheelchair spaces with a public price. They stay on sale when the performance is sold out.
    wheelchair_spaces: u32,
    /// Whether no ticket is left. False if the performance is canceled or needs a code.
    sold_out: bool,
    /// Whether seats are free, but every price needs a promo code.
    needs_code: bool,
    /// The lowest price of the default ticket type among the tickets that are left, including tax and per-ticket fees.
    lowest_price_left: Option<MoneyBody>,
}

/// The tickets that a visitor of a waiting room can hope for.
#[derive(Debug, Default, Serialize, ToSchema)]
#[schema(as = WaitingRoomTickets)]
pub struct RoomTickets {
    /// Number of tickets that the public can buy, summed over the room's performances. Wheelchair spaces, companion
    /// seats and tickets that need a promo code are not counted.
    pub left: u64,
    /// The "from" price of this performance's tickets that are left.
    lowest_price: Option<MoneyBody>,
    /// The highest price of this performance's tickets that are left.
    highest_price: Option<MoneyBody>,
    /// Names of this performance's price categories that have no ticket left.
    pub sold_out_categories: Vec<String>,
    /// The room's performances that have no ticket left.
    #[schema(value_type = Vec<String>)]
    pub sold_out_performance_ids: Vec<PerformanceId>,
}

impl AvailabilityBody {
    /// Describes a performance's availability. The capacity and the free seats are 0 while the totals are unknown.
    pub fn new(availability: &PublicAvailability, currency: Currency) -> Self {
        let totals = availability.totals();
        Self {
            capacity: totals.map_or(0, |totals| totals.capacity.into()),
            free: totals.map_or(0, |totals| totals.free.into()),
            left: availability.left(),
            wheelchair_spaces: availability.wheelchair_spaces(),
            sold_out: availability.is_sold_out() && totals.is_some_and(|totals| totals.is_scheduled),
            needs_code: availability.needs_code(),
            lowest_price_left: availability.starting_price().map(|amount| MoneyBody::new(amount, currency)),
        }
    }
}

impl RoomTickets {
    /// Describes the room of the performance `id`. Every waiting visitor polls this, so it reads only memory.
    #[must_use]
    pub fn new(replica: &Replica, id: PerformanceId, status: &RoomStatus, now_ms: u64) -> Self {
        let catalog = replica.catalog_cache().read();
        let mut tickets = Self::default();
        for shared in &status.performances {
            let Some(performance) = catalog.performance(*shared) else { continue };
            if performance.status == PerformanceStatus::Cancelled
                || now_ms >= performance.schedule.sold_until_ms()
            {
                continue;
            }
            let availability = replica.context().spread.public_availability(performance, now_ms);
            tickets.left += availability.left().map_or(status.sale.free_seats, u64::from);
            tickets.sold_out_performance_ids.extend(availability.is_sold_out().then_some(*shared));
            if *shared != id {
                continue;
            }
            let money = |amount| MoneyBody::new(amount, performance.sale.currency);
            tickets.lowest_price = availability.starting_price().map(money);
            tickets.highest_price = availability.price_range().map(|(_lowest, highest)| money(highest));
            let map = catalog
                .hall(performance.hall)
                .and_then(|hall| hall.map_summary(performance.seat_map_version));
            let name = |index: &u8| Some(map?.categories.get(usize::from(*index))?.name.clone());
            tickets.sold_out_categories =
                availability.sold_out_categories().iter().filter_map(name).collect();
        }
        // The room's status is more recent than the published counts.
        tickets.left = tickets.left.min(status.sale.free_seats);
        tickets
    }

    /// Returns the lowest and the highest price in minor units, or nothing if no ticket is left.
    pub fn prices(&self) -> impl Iterator<Item = i64> + Clone {
        self.lowest_price.into_iter().chain(self.highest_price).map(|price| price.amount)
    }
}

/// Converts a performance's availability for the JSON-LD export.
#[must_use]
pub fn tickets_left(availability: &PublicAvailability) -> TicketsLeft {
    TicketsLeft {
        is_sold_out: availability.is_sold_out(),
        price_range: availability.price_range(),
        sold_out_categories: availability.sold_out_categories().to_vec(),
    }
}
