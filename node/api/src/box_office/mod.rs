//! Box office routes. Their [use cases](marquee_services::box_office) check permissions and read the ledger. The
//! scanners' routes are in `door`.
//!
//! - Access: `staff` parses keys and ids, `members` manages people and devices, and `offices` provides the
//!   data that a till or scanner loads first.
//! - Counter: `tills`, `quotes`, `bookings`, `receipts`, and the `receipt_layout` that [`devices`] prints.
//!   `baskets`, `products` and `vouchers` add packages, gift cards and passes.
//! - Accounting: [`reports`] sums a venue's closings, voids and reseller sales.
//! - Allotments: `allotments` is the venue's side, and `branches` is the branch's.
//! - Selling offline: `assignments` assigns venues to box office nodes, and `nodes` opens and closes them.
//!
//! Amounts are in minor units of the accompanying currency. Seat labels use the language in
//! `Accept-Language`.

pub(crate) mod allotments;
pub mod assignments;
mod baskets;
pub(crate) mod bookings;
mod branches;
mod customers;
pub mod devices;
pub(crate) mod fields;
mod members;
mod nodes;
mod offices;
pub(crate) mod order_lines;
pub mod phone_orders;
mod products;
mod purchases;
mod quotes;
mod receipt_layout;
mod receipts;
pub mod reports;
mod seat_moves;
pub(crate) mod staff;
mod tills;
mod vouchers;

use marquee_http::App;
use marquee_http::routing::Routes;

use crate::door::{attendance, checkins, manifest, names, rules, sync};

pub(crate) fn router(app: &App) -> Routes {
    offices::router(app)
        .merge(members::router(app))
        .merge(nodes::router(app))
        .merge(bookings::router(app))
        .merge(customers::router(app))
        .merge(phone_orders::router(app))
        .merge(seat_moves::router(app))
        .merge(tills::router(app))
        .merge(products::router(app))
        .merge(quotes::router(app))
        .merge(receipts::router(app))
        .merge(reports::router(app))
        .merge(checkins::router(app))
        .merge(rules::router(app))
        .merge(manifest::router(app))
        .merge(names::router(app))
        .merge(attendance::router(app))
        .merge(sync::router(app))
        .merge(allotments::router(app))
        .merge(branches::router(app))
}
