//! The sellable contents of a hall: rows of seats and general-admission areas.
//!
//! A layout is immutable; changing a hall creates a new version. Seats are numbered consecutively in row
//! order, so a performance's seats fit in an array and adjacent seats have adjacent indices. Seat coordinates
//! and appearance belong to the catalog.

use marquee_schema::Stored;
use serde::Deserialize;

/// Index of a seat in its layout, counting row by row and from one end of each row to the other.
pub type SeatIndex = u32;

/// Maximum number of seats in a layout.
pub const SEATS_MAX: usize = 120_000;

/// Maximum number of seats in a row.
pub const ROW_SEATS_MAX: usize = 2_000;

/// One version of a hall's seating.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct Layout {
    /// Names of the sections; rows and areas refer to them by index.
    pub sections: Vec<String>,
    /// Keys of the price categories; seats and areas refer to them by index.
    pub categories: Vec<String>,
    /// The rows, in the order that determines seat indices.
    pub rows: Vec<Row>,
    /// The general-admission areas.
    pub areas: Vec<Area>,
    /// View data that ranks seats more precisely than row rank does. Omitted from the encoding when absent.
    #[stored(since = 8)]
    #[serde(default)]
    pub sight: Option<Sightlines>,
}

/// Quality of the view from each seat.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 8, fields = 2)]
pub struct Sightlines {
    /// Squared distance of each seat from the hall's focal point, in any consistent unit. Empty if the hall
    /// has no focal point.
    pub remoteness: Vec<u32>,
    /// The seats with a restricted view.
    pub restricted: Vec<SeatIndex>,
}

/// A row of adjacent seats.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct Row {
    /// Index into [`Layout::sections`].
    pub section: u16,
    /// Row label as shown to customers.
    pub label: String,
    /// Preference order; lower is better. Rows of equal rank are offered in layout order. If the hall has a
    /// focal point, rank only breaks ties.
    pub rank: u32,
    /// The seats, from one end to the other.
    pub seats: Vec<Seat>,
}

/// A numbered seat.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct Seat {
    /// Seat label as shown to customers.
    pub label: String,
    /// Index into [`Layout::categories`].
    pub category: u8,
    /// Accessibility role of the seat.
    pub kind: SeatKind,
    /// Whether an aisle or gap separates this seat from the previous seat in the row.
    pub apart: bool,
}

/// Accessibility role of a seat.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum SeatKind {
    /// An ordinary seat.
    #[stored(since = 0)]
    Standard,
    /// A wheelchair space. Best-available selection offers it only on request.
    #[stored(since = 0)]
    Accessible,
    /// A seat next to a wheelchair space, reserved for that customer's companion.
    #[stored(since = 0)]
    Companion,
}

/// A general-admission area.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct Area {
    /// Index into [`Layout::sections`].
    pub section: u16,
    /// Display name.
    pub name: String,
    /// Index into [`Layout::categories`].
    pub category: u8,
    /// Maximum number of admissions.
    pub capacity: u32,
}

impl Layout {
    /// Returns the number of numbered seats.
    #[must_use]
    pub fn seat_count(&self) -> usize {
        self.rows.iter().map(|row| row.seats.len()).sum()
    }
}
