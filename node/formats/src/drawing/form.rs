//! The JSON schema of drawings.

use marquee_state::sanitize::strip_invisible;
use serde::{Deserialize, Deserializer, Serialize};
use utoipa::ToSchema;

use super::part_limit::{deserialize_parts, deserialize_rows, deserialize_sections};

/// The definition of a seat map.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Drawing {
    /// Width and height. If omitted, the drawing is shifted and cropped to fit its contents with a margin.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub size: Option<[f64; 2]>,
    /// The stage, screen or field that the audience faces.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stage: Option<StageForm>,
    /// The ideal seating position. Best-available selection prefers the seats nearest to it, and uses ranks
    /// only to break ties. If omitted in a hall whose stage shape is `screen`, it is the center, two thirds
    /// of the way back. If omitted in any other hall, seats are selected by rank alone.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub focal_point: Option<[f64; 2]>,
    /// Price categories, most expensive first.
    pub price_categories: Vec<CategoryForm>,
    /// Sections of the hall.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "deserialize_sections")]
    pub sections: Vec<SectionForm>,
    /// Stadium tiers around a field. Each generates many sections.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "deserialize_parts")]
    pub bowls: Vec<BowlForm>,
}

/// The stage, screen or field that the audience faces.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StageForm {
    /// Kind of stage, such as `stage`, `screen` or `pitch`.
    #[schema(example = "stage")]
    pub shape: String,
    /// Text shown on the stage.
    #[serde(default, deserialize_with = "deserialize_visible_text")]
    pub label: String,
    /// Outline as a list of points.
    pub outline: Vec<[f64; 2]>,
}

/// A price category.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CategoryForm {
    /// Key that prices use to refer to this category.
    #[schema(example = "premium")]
    pub key: String,
    /// Display name.
    #[serde(deserialize_with = "deserialize_visible_text")]
    pub name: String,
    /// Color as `#rrggbb`.
    #[schema(example = "#b8860b")]
    pub color: String,
}

/// A section of the hall.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SectionForm {
    /// Key that identifies the section in documents.
    #[schema(example = "stalls")]
    pub key: String,
    /// Display name.
    #[serde(deserialize_with = "deserialize_visible_text")]
    #[schema(example = "Stalls")]
    pub name: String,
    /// Best-available selection tries sections with a lower rank first.
    #[serde(default)]
    pub rank: u32,
    /// Key of the default price category for the section's seats and areas.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price_category: Option<String>,
    /// Background color of the section, as `#rrggbb`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "#3b6fd4")]
    pub color: Option<String>,
    /// Blocks of rows.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "deserialize_parts")]
    pub blocks: Vec<BlockForm>,
    /// Tables with chairs around them.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "deserialize_parts")]
    pub tables: Vec<TablesForm>,
    /// Rows defined seat by seat.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "deserialize_rows")]
    pub rows: Vec<RowForm>,
    /// General-admission areas.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "deserialize_parts")]
    pub areas: Vec<AreaForm>,
}

/// A block of consecutive rows.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BlockForm {
    /// Row labels from front to back: `A-M`, `1-20`, `A-H,J-N`, `AA-DD` (AA, BB, CC, DD).
    #[schema(example = "A-H,J-N")]
    pub rows: String,
    /// Number of seats in the front row. Exactly one of `seats`, `seats_by_row` and `wedge` is required.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seats: Option<u32>,
    /// Seats added per row. Fractions accumulate: 0.5 adds a seat every second row.
    #[serde(default, skip_serializing_if = "is_default")]
    pub growth: f64,
    /// Number of seats in each row.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seats_by_row: Option<Vec<u32>>,
    /// Angle that the rows span around the curve's focus, in degrees.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wedge: Option<f64>,
    /// Center of the front row.
    pub at: [f64; 2],
    /// Direction that the audience faces, in degrees: 0 is up, 90 is right.
    #[serde(default, skip_serializing_if = "is_default")]
    pub facing: f64,
    /// Distance from the front row to the curve's focus, or 0 for straight rows.
    #[serde(default, skip_serializing_if = "is_default")]
    pub curve: f64,
    /// Rotation of the block around the focus toward the audience's right, in degrees.
    #[serde(default, skip_serializing_if = "is_default")]
    pub turn: f64,
    /// Spacing between rows.
    #[serde(default = "default_row_gap", skip_serializing_if = "is_default_row_gap")]
    pub row_gap: f64,
    /// Spacing between seats.
    #[serde(default = "default_seat_gap", skip_serializing_if = "is_default_seat_gap")]
    pub seat_gap: f64,
    /// Aisle positions, as the number of seats from the left. Negative numbers count from the right.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub aisle_after: Vec<i32>,
    /// Width of the aisles.
    #[serde(default = "default_aisle_width", skip_serializing_if = "is_default_aisle_width")]
    pub aisle: f64,
    /// Seat numbering scheme.
    #[serde(default, skip_serializing_if = "is_default")]
    pub numbering: SeatNumbering,
    /// First seat number. Defaults to 1, or to 2 for even numbering.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_number: Option<u32>,
    /// Key of the price category.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price_category: Option<String>,
    /// Rows with a different price category than the block.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub price_rows: Vec<PriceRowsForm>,
    /// Seats with a different price category than their row.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub price_seats: Vec<PriceSeatsForm>,
    /// Wheelchair spaces.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub accessible: Vec<SeatsForm>,
    /// Seats reserved for companions of wheelchair users.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub companion: Vec<SeatsForm>,
    /// Seats with a restricted view, such as behind a pillar or rail, or under a balcony.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub restricted_view: Vec<SeatsForm>,
    /// Positions without a seat, such as a pillar or a sound desk.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub without: Vec<SeatsForm>,
    /// Rank of the front row. By default it is derived from the section's rank.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rank: Option<u32>,
}

/// Numbering scheme for the seats in a row.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = Numbering)]
pub enum SeatNumbering {
    /// 1, 2, 3, … from the left.
    #[default]
    Left,
    /// 1, 2, 3, … from the right.
    Right,
    /// 1, 3, 5, … from the right: the left side of a theater, counted from the center.
    Odd,
    /// 2, 4, 6, … from the left: the right side of a theater, counted from the center.
    Even,
    /// 1, 3, 5, … from the center to the left, and 2, 4, 6, … to the right.
    Center,
}

/// Assigns a price category to rows.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PriceRowsForm {
    /// Row labels, in the same syntax as the block's `rows`.
    #[schema(example = "A-C")]
    pub rows: String,
    /// Key of the price category.
    pub price_category: String,
}

/// Assigns a price category to individual seats.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PriceSeatsForm {
    /// Row labels, in the same syntax as the block's `rows`.
    #[schema(example = "A-C")]
    pub rows: String,
    /// Seat numbers within those rows.
    #[schema(example = "1,2,23-24")]
    pub seats: String,
    /// Key of the price category.
    pub price_category: String,
}

/// A selection of seats by row and number.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SeatsForm {
    /// Row labels, in the same syntax as the block's `rows`.
    #[schema(example = "M")]
    pub rows: String,
    /// Seat numbers within those rows.
    #[schema(example = "1,2,23-24")]
    pub seats: String,
}

/// Tables in a grid, each with chairs around it. A table is sold like a row.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TablesForm {
    /// Table labels in grid order, row by row: `1-12`.
    #[schema(example = "1-12")]
    pub labels: String,
    /// Prefix of each label. Defaults to `Table `.
    #[serde(default = "default_table_prefix")]
    pub prefix: String,
    /// Number of chairs per table.
    pub chairs: u32,
    /// Center of the first table.
    pub at: [f64; 2],
    /// Number of columns in the grid.
    pub columns: u32,
    /// Horizontal and vertical spacing between tables.
    #[serde(default = "default_table_gap")]
    pub gap: [f64; 2],
    /// Distance from the center of a table to its chairs.
    #[serde(default = "default_table_radius")]
    pub radius: f64,
    /// Key of the price category.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price_category: Option<String>,
    /// Labels of the tables whose first chair is a wheelchair space, with a companion seat next to it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub accessible: String,
    /// Rank of the first row of tables. By default it is derived from the section's rank.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rank: Option<u32>,
}

/// A row defined seat by seat.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RowForm {
    /// Row label.
    #[serde(deserialize_with = "deserialize_visible_text")]
    pub label: String,
    /// Best-available selection tries rows with a lower rank first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rank: Option<u32>,
    /// Seats in order from one end of the row to the other.
    #[serde(deserialize_with = "deserialize_parts")]
    pub seats: Vec<SeatForm>,
}

/// A seat.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SeatForm {
    /// Seat number as shown on the seat.
    #[serde(deserialize_with = "deserialize_visible_text")]
    pub number: String,
    /// Distance from the left.
    pub x: f64,
    /// Distance from the top.
    pub y: f64,
    /// Key of the price category.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price_category: Option<String>,
    /// Whether this is a wheelchair space.
    #[serde(default, skip_serializing_if = "is_default")]
    pub accessible: bool,
    /// Whether this is a companion seat.
    #[serde(default, skip_serializing_if = "is_default")]
    pub companion: bool,
    /// Whether the seat has a restricted view.
    #[serde(default, skip_serializing_if = "is_default")]
    pub restricted_view: bool,
    /// Whether an aisle or gap separates the seat from the previous one.
    #[serde(default, skip_serializing_if = "is_default")]
    pub apart: bool,
}

/// A general-admission area.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AreaForm {
    /// Key that identifies the area in documents.
    pub key: String,
    /// Display name.
    #[serde(deserialize_with = "deserialize_visible_text")]
    pub name: String,
    /// Maximum number of people.
    pub capacity: u32,
    /// Key of the price category.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price_category: Option<String>,
    /// Outline as a list of points.
    pub outline: Vec<[f64; 2]>,
}

/// One tier around a field, with straight sections along the sides and wedges at the corners. Sections are
/// numbered clockwise from the upper left.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BowlForm {
    /// Prefix of the section names, as in `Section 101`.
    #[serde(default = "default_section_prefix", deserialize_with = "deserialize_visible_text")]
    pub name: String,
    /// Number of the first section. Each section's key is `s` followed by its number.
    pub first_number: u32,
    /// Center of the field.
    #[serde(default, skip_serializing_if = "is_default")]
    pub at: [f64; 2],
    /// The field's width and height.
    pub field: [f64; 2],
    /// Distance from the edge of the field to the front row.
    pub distance: f64,
    /// Corner radius of the front row. Defaults to `distance`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub corner: Option<f64>,
    /// Row labels from front to back.
    #[schema(example = "1-28")]
    pub rows: String,
    /// Spacing between rows.
    #[serde(default = "default_row_gap", skip_serializing_if = "is_default_row_gap")]
    pub row_gap: f64,
    /// Number of sections on each of the upper and lower sides, and on each of the left and right sides.
    pub sides: [u32; 2],
    /// Number of sections per corner.
    pub corners: u32,
    /// Section numbers to omit, for example behind a stage: `113-117`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub without: String,
    /// Width of the aisles between sections.
    #[serde(default = "default_aisle_width", skip_serializing_if = "is_default_aisle_width")]
    pub aisle: f64,
    /// Key of the price category of the sections along the upper and the lower side.
    pub price_long: String,
    /// Key of the price category of the sections along the left and the right side.
    pub price_short: String,
    /// Key of the price category of the corners.
    pub price_corner: String,
    /// Rows that have a wheelchair space and a companion seat at both ends, in every section.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub accessible_rows: String,
    /// Rank of the best sections, which are at the center of each side.
    #[serde(default)]
    pub rank: u32,
}

/// Deserializes display text and removes invisible characters.
fn deserialize_visible_text<'de, D: Deserializer<'de>>(source: D) -> Result<String, D::Error> {
    Ok(strip_invisible(&String::deserialize(source)?))
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

fn default_row_gap() -> f64 {
    1.2
}

fn is_default_row_gap(gap: &f64) -> bool {
    *gap == default_row_gap()
}

fn default_seat_gap() -> f64 {
    1.0
}

fn is_default_seat_gap(gap: &f64) -> bool {
    *gap == default_seat_gap()
}

fn default_aisle_width() -> f64 {
    1.5
}

fn is_default_aisle_width(width: &f64) -> bool {
    *width == default_aisle_width()
}

fn default_table_prefix() -> String {
    "Table ".to_owned()
}

fn default_table_gap() -> [f64; 2] {
    [5.0, 5.0]
}

fn default_table_radius() -> f64 {
    1.3
}

fn default_section_prefix() -> String {
    "Section ".to_owned()
}

impl BlockForm {
    /// Creates a block of straight rows with default settings.
    #[must_use]
    pub fn new(rows: &str, at: [f64; 2]) -> Self {
        Self {
            rows: rows.to_owned(),
            seats: None,
            growth: 0.0,
            seats_by_row: None,
            wedge: None,
            at,
            facing: 0.0,
            curve: 0.0,
            turn: 0.0,
            row_gap: default_row_gap(),
            seat_gap: default_seat_gap(),
            aisle_after: Vec::new(),
            aisle: default_aisle_width(),
            numbering: SeatNumbering::Left,
            first_number: None,
            price_category: None,
            price_rows: Vec::new(),
            price_seats: Vec::new(),
            accessible: Vec::new(),
            companion: Vec::new(),
            restricted_view: Vec::new(),
            without: Vec::new(),
            rank: None,
        }
    }
}
