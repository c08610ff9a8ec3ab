//! Limits on the numbers and lists in a drawing, shared by validation and the API documentation.

use std::ops::RangeInclusive;

use marquee_ledger::layout::ROW_SEATS_MAX;

/// Maximum number of sections per hall.
pub const SECTIONS_MAX: usize = 1_000;
/// Number of price categories per hall.
pub const CATEGORIES: RangeInclusive<usize> = 1..=50;
/// Maximum number of general-admission areas per hall.
pub const AREAS_MAX: usize = 200;
/// Capacity of an area, in people.
pub const AREA_CAPACITY: RangeInclusive<u32> = 1..=500_000;
/// Number of points in an outline.
pub const OUTLINE_POINTS: RangeInclusive<usize> = 3..=500;
/// Maximum length of a key, in characters.
pub const KEY_CHARS_MAX: usize = 50;
/// Maximum number of labels in one list.
pub const LABELS_MAX: usize = 2_000;
/// Maximum length of a label, in characters.
pub const LABEL_CHARS_MAX: usize = 20;
/// Maximum label length of a row defined seat by seat. It leaves room for a table's prefix plus its label.
pub const ROW_LABEL_CHARS_MAX: usize = 2 * LABEL_CHARS_MAX;
/// Number of seats per row.
pub const ROW_SEATS: RangeInclusive<usize> = 1..=ROW_SEATS_MAX;
/// Maximum rank of a section.
pub const SECTION_RANK_MAX: u32 = 1_000_000;
/// Maximum rank of a row.
pub const RANK_MAX: u32 = 1_000_000_000;

/// Width and height of a drawing.
pub const SIZE: RangeInclusive<f64> = 1.0..=1e6;
/// Coordinates of seats and outline points.
pub const PLACE: RangeInclusive<f64> = -1e6..=1e6;
/// Coordinates of blocks, tables and bowls.
pub const GROUP_PLACE: RangeInclusive<f64> = -1e5..=1e5;
/// An angle, in degrees.
pub const ANGLE: RangeInclusive<f64> = -360.0..=360.0;
/// Distance from the front row to the focus of its curve.
pub const CURVE: RangeInclusive<f64> = 0.0..=1e5;
/// Spacing between rows, seats or tables.
pub const GAP: RangeInclusive<f64> = 0.1..=100.0;
/// Width of an aisle.
pub const AISLE: RangeInclusive<f64> = 0.0..=100.0;
/// Number of seats added per row.
pub const GROWTH: RangeInclusive<f64> = -100.0..=100.0;
/// Angle that the rows of a wedge span, in degrees.
pub const WEDGE: RangeInclusive<f64> = 0.1..=360.0;

/// Number of chairs per table.
pub const CHAIRS: RangeInclusive<u32> = 1..=30;
/// Number of columns in a grid of tables.
pub const COLUMNS: RangeInclusive<u32> = 1..=1_000;

/// Width and height of a bowl's field.
pub const FIELD: RangeInclusive<f64> = 1.0..=1e5;
/// Distance from the edge of the field to the front row.
pub const DISTANCE: RangeInclusive<f64> = 0.0..=1e4;
/// The radius of a bowl's corners.
pub const CORNER: RangeInclusive<f64> = 1.0..=1e4;
/// Number of sections along one side of a bowl.
pub const SIDE_PARTS: RangeInclusive<u32> = 1..=100;
/// Number of sections around one corner of a bowl.
pub const CORNER_PARTS: RangeInclusive<u32> = 0..=100;
/// Maximum number for a bowl's first section.
pub const FIRST_NUMBER_MAX: u32 = 1_000_000;
/// Maximum rank of a bowl's best sections.
pub const BOWL_RANK_MAX: u32 = 100_000;
