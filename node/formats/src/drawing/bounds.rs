//! Limits on the numbers and lists in a drawing, shared by validation and the API documentation.

use std::ops::RangeInclusive;

use marquee_ledger::catalog::layout::ROW_SEATS_MAX;

/// Maximum number of sections per hall.
pub const SECTIONS_MAX: usize = 1_000;
/// Maximum number of rows and tables per hall.
pub(crate) const ROWS_MAX: usize = 20_000;
/// Allowed number of price categories per hall.
pub const CATEGORY_COUNT_RANGE: RangeInclusive<usize> = 1..=50;
/// Maximum number of general-admission areas per hall.
pub const AREAS_MAX: usize = 200;
/// Allowed capacity of a general-admission area, in people.
pub const AREA_CAPACITY_RANGE: RangeInclusive<u32> = 1..=500_000;
/// Allowed number of points in the outline of a stage or area.
pub const OUTLINE_POINTS_RANGE: RangeInclusive<usize> = 3..=500;
/// Maximum length of a key, in characters.
pub const KEY_CHARS_MAX: usize = 50;
/// Maximum number of labels in one list.
pub(crate) const LABELS_MAX: usize = 2_000;
/// Maximum length of a label, in characters.
pub const LABEL_CHARS_MAX: usize = 20;
/// Maximum label length of a row defined seat by seat. It leaves room for a table's prefix plus its label.
pub const ROW_LABEL_CHARS_MAX: usize = 2 * LABEL_CHARS_MAX;
/// Allowed number of seats per row.
pub const ROW_SEATS_RANGE: RangeInclusive<usize> = 1..=ROW_SEATS_MAX;
/// Maximum rank of a section. Best-available selection prefers lower ranks.
pub const SECTION_RANK_MAX: u32 = 1_000_000;
/// Maximum rank of a row. Best-available selection prefers lower ranks.
pub const RANK_MAX: u32 = 1_000_000_000;

/// Allowed width and height of a drawing, in seat spacings.
pub const SIZE_RANGE: RangeInclusive<f64> = 1.0..=1e6;
/// Allowed coordinates of seats and outline points.
pub const COORDINATE_RANGE: RangeInclusive<f64> = -1e6..=1e6;
/// Allowed coordinates of seat blocks, tables and stadium tiers.
pub const BLOCK_COORDINATE_RANGE: RangeInclusive<f64> = -1e5..=1e5;
/// Allowed direction or rotation of a block of seats, in degrees.
pub const ANGLE_RANGE: RangeInclusive<f64> = -360.0..=360.0;
/// Allowed radius of a curved front row. Zero means straight rows.
pub const CURVE_RADIUS_RANGE: RangeInclusive<f64> = 0.0..=1e5;
/// Allowed spacing between rows, seats or tables.
pub const SPACING_RANGE: RangeInclusive<f64> = 0.1..=100.0;
/// Allowed width of an aisle, in seat spacings.
pub const AISLE_WIDTH_RANGE: RangeInclusive<f64> = 0.0..=100.0;
/// Allowed number of seats that each row has more than the row in front of it.
pub const ROW_GROWTH_RANGE: RangeInclusive<f64> = -100.0..=100.0;
/// Allowed angle that the rows of a wedge-shaped block span, in degrees.
pub const WEDGE_ANGLE_RANGE: RangeInclusive<f64> = 0.1..=360.0;

/// Allowed number of chairs per table.
pub const TABLE_CHAIRS_RANGE: RangeInclusive<u32> = 1..=30;
/// Allowed number of columns in a grid of tables.
pub const TABLE_COLUMNS_RANGE: RangeInclusive<u32> = 1..=1_000;

/// Allowed width and height of a stadium's playing field.
pub const FIELD_SIZE_RANGE: RangeInclusive<f64> = 1.0..=1e5;
/// Allowed distance from the edge of the playing field to the front row.
pub const FIELD_DISTANCE_RANGE: RangeInclusive<f64> = 0.0..=1e4;
/// Allowed corner radius of a stadium tier's front row.
pub const CORNER_RADIUS_RANGE: RangeInclusive<f64> = 1.0..=1e4;
/// Allowed number of sections along one side of a stadium tier.
pub const SIDE_SECTIONS_RANGE: RangeInclusive<u32> = 1..=100;
/// Allowed number of sections around one corner of a stadium tier.
pub const CORNER_SECTIONS_RANGE: RangeInclusive<u32> = 0..=100;
/// Highest number at which the section numbering of a stadium tier may start.
pub const FIRST_SECTION_NUMBER_MAX: u32 = 1_000_000;
/// Maximum best-available rank of the best sections in a stadium tier.
pub const BOWL_RANK_MAX: u32 = 100_000;
