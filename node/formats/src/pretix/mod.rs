//! Import and export of pretix seating plans.
//!
//! The format is pretix's `seating-plan.schema.json`, version 0.0.1. A plan has categories and zones. Zones
//! have rows of seats and decorative areas. Lengths are in pixels, and positions are relative to the parent
//! element.
//!
//! [`read`] converts a plan to a [`Drawing`](crate::drawing::Drawing) or reports all errors with their JSON
//! pointers. [`write()`] converts a seat map to a plan. A round trip from plan to seat map to plan preserves:
//!
//! * the categories in order, with name and color as `#rrggbb` (`#ccc` is expanded);
//! * the zones that have seats, in order and by name; a duplicate zone name gets a number appended;
//! * each zone's rows in order, by `row_number` (formatted with `row_label`, such as `Table %s`), and each
//!   row's seats in order, by `seat_number` and category;
//! * each seat's position, to a quarter of a pixel. The plan is scaled uniformly if its seats are not 12 to
//!   60 pixels apart, and shifted as a whole if anything lies outside its bounds;
//! * the size, unless anything lies outside it;
//! * the text and outline of one area that its text or zone id identifies as the stage, screen or pitch.
//!
//! A seat map does not store uuids, radii, texts beside rows, custom seat labels or other areas
//! ([`ImportedSeatingPlan::left_out`] lists the last two). It does not store `seat_guid`s either: exports use
//! `zone-row-seat`.
//!
//! A plan cannot represent accessible seats, companion seats, restricted views or section colors, and
//! general-admission areas become decorative areas. The schema allows no extension fields, so [`LostFeatures`] counts
//! the affected seats for the user who exports the plan.
//!
//! Seat numbers must be unique within a row of a zone, because a ticket shows only zone, row and seat.
//! `seat_guid`s may repeat. A plan without categories gets those that its seats name, or a single default
//! category.

mod read;
pub mod write;

#[cfg(test)]
mod tests;

pub use read::{ImportedSeatingPlan, PlanDocument, read};
pub use write::{LostFeatures, write};

/// Distance between adjacent seats in an exported plan, in pixels.
const SEAT_SPACING_PIXELS: f64 = 25.0;

/// Returns the id of the zone that holds the stage in an exported plan.
fn stage_zone_id(shape: &str) -> String {
    format!("{shape}-zone")
}
