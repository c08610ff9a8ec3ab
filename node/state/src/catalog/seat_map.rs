//! Seat maps: the geometry of a hall, seat by seat.
//!
//! Seats are stored in columns, because a stadium can have fifty thousand of them. A record takes about 11
//! bytes per seat. Index `i` in the columns is seat `i` of the [layout](to_ledger_layout) that the ledger sells
//! from.

use marquee_ledger::catalog::layout::{Area, Layout, Row, SEATS_MAX, Seat, SeatKind};
use marquee_schema::Stored;
use serde::Deserialize;

use super::best_seats::{BestSeatsRule, sight_from_map};
use super::entity::{PriceCategory, SeatMapSummary};

/// One version of a hall's seat map. Lengths are hundredths of the distance between two seats.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 8)]
pub struct SeatMap {
    /// The width of the map.
    pub width: u32,
    /// The height of the map.
    pub height: u32,
    /// The stage, screen or playing field.
    pub stage: Option<Stage>,
    /// The price categories.
    pub categories: Vec<PriceCategory>,
    /// The sections.
    pub sections: Vec<Section>,
    /// The rows, which divide the seats into consecutive ranges.
    pub rows: Vec<MapRow>,
    /// The seats.
    pub seats: SeatColumns,
    /// The general-admission areas.
    pub areas: Vec<StandingArea>,
    /// The drawing from which the seat map editor generated this map, as JSON. Omitted if it is too large. It
    /// describes blocks and tables rather than single seats.
    #[stored(since = 0)]
    #[serde(default)]
    pub drawing: Option<String>,
    /// The rule for choosing the best seats. If `None`, only row ranks count, even for seats with a
    /// restricted view.
    #[stored(since = 8)]
    #[serde(default)]
    pub best: Option<BestSeatsRule>,
}

/// The stage, screen or playing field that the audience faces.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct Stage {
    /// The kind of stage, such as `stage`, `screen` or `pitch`.
    pub shape: String,
    /// The label on the map. May be empty.
    pub label: String,
    /// The outline, as a polygon.
    pub outline: Vec<(u32, u32)>,
}

/// A section of a hall.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct Section {
    /// The key that seat map documents refer to.
    pub key: String,
    /// The display name.
    pub name: String,
    /// The position in the order of seat quality; lower ranks are offered first.
    pub rank: u32,
    /// The background color behind its seats, as `#rrggbb`. Omitted from the record if `None`.
    #[stored(since = 0)]
    #[serde(default)]
    pub color: Option<String>,
}

/// A row of seats.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct MapRow {
    /// Index into [`SeatMap::sections`].
    pub section: u16,
    /// The row label.
    pub label: String,
    /// The position in the order of seat quality; lower ranks are offered first.
    pub rank: u32,
    /// The number of seats in the row.
    pub seats: u32,
}

/// The seats in columnar form. All columns have the same length.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 5)]
pub struct SeatColumns {
    /// The distances from the left edge.
    pub x: Vec<u32>,
    /// The distances from the top edge.
    pub y: Vec<u32>,
    /// The seat labels.
    pub labels: Vec<String>,
    /// Index into [`SeatMap::categories`].
    pub categories: Vec<u8>,
    /// The attributes of each seat.
    pub flags: Vec<SeatFlags>,
}

/// A seat's attributes, as bit flags.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[serde(transparent)]
#[stored(since = 0)]
pub struct SeatFlags(pub u8);

/// A general-admission area.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 6)]
pub struct StandingArea {
    /// The key that seat map documents refer to.
    pub key: String,
    /// The display name.
    pub name: String,
    /// Index into [`SeatMap::sections`].
    pub section: u16,
    /// Index into [`SeatMap::categories`].
    pub category: u8,
    /// The number of people it admits.
    pub capacity: u32,
    /// The outline, as a polygon.
    pub outline: Vec<(u32, u32)>,
}

impl SeatFlags {
    /// A wheelchair space.
    pub const ACCESSIBLE: u8 = 1;
    /// Reserved for the companion of the person in the adjacent wheelchair space.
    pub const COMPANION: u8 = 2;
    /// An aisle or gap separates the seat from the previous one.
    pub(crate) const GAP_BEFORE: u8 = 4;
    /// The view is restricted, for example by a pillar, railing or balcony edge.
    pub const RESTRICTED_VIEW: u8 = 8;

    /// Creates flags from the ledger's seat attributes.
    #[must_use]
    pub const fn new(kind: SeatKind, apart: bool) -> Self {
        let kind = match kind {
            SeatKind::Standard => 0,
            SeatKind::Accessible => Self::ACCESSIBLE,
            SeatKind::Companion => Self::COMPANION,
        };
        Self(kind | if apart { Self::GAP_BEFORE } else { 0 })
    }

    /// Adds the restricted view flag if `is_restricted` is true.
    #[must_use]
    pub const fn with_restricted_view(self, is_restricted: bool) -> Self {
        Self(if is_restricted { self.0 | Self::RESTRICTED_VIEW } else { self.0 })
    }

    /// Returns the ledger's seat kind.
    #[must_use]
    pub const fn kind(self) -> SeatKind {
        if self.0 & Self::ACCESSIBLE != 0 {
            SeatKind::Accessible
        } else if self.0 & Self::COMPANION != 0 {
            SeatKind::Companion
        } else {
            SeatKind::Standard
        }
    }

    /// Returns whether an aisle or gap separates the seat from the previous one.
    #[must_use]
    pub const fn has_gap_before(self) -> bool {
        self.0 & Self::GAP_BEFORE != 0
    }

    /// Returns whether the seat has a restricted view.
    #[must_use]
    pub const fn is_restricted(self) -> bool {
        self.0 & Self::RESTRICTED_VIEW != 0
    }
}

impl SeatColumns {
    /// Returns the number of seats.
    #[must_use]
    pub const fn len(&self) -> usize {
        self.x.len()
    }

    /// Returns whether there are no seats.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.x.is_empty()
    }
}

impl SeatMap {
    /// Returns whether all columns have the same length, the rows cover them exactly, and every index is in
    /// range.
    #[must_use]
    pub fn is_consistent(&self) -> bool {
        let seats = self.seats.len();
        let columns = [
            self.seats.y.len(),
            self.seats.labels.len(),
            self.seats.categories.len(),
            self.seats.flags.len(),
            self.rows.iter().map(|row| row.seats as usize).sum(),
        ];
        let sections =
            self.rows.iter().map(|row| row.section).chain(self.areas.iter().map(|area| area.section));
        let categories =
            self.seats.categories.iter().copied().chain(self.areas.iter().map(|area| area.category));
        seats <= SEATS_MAX
            && columns.iter().all(|length| *length == seats)
            && sections.into_iter().all(|section| usize::from(section) < self.sections.len())
            && categories.into_iter().all(|category| usize::from(category) < self.categories.len())
    }

    /// Returns the summary that is kept in memory.
    #[must_use]
    pub fn summary(&self) -> SeatMapSummary {
        SeatMapSummary {
            categories: self.categories.clone(),
            // A consistent map has at most `SEATS_MAX` seats.
            seats: self.seats.len() as u32,
            standing: self.areas.iter().fold(0, |sum, area| sum.saturating_add(area.capacity)),
            accessible: self.seats.flags.iter().filter(|flags| flags.kind() == SeatKind::Accessible).count()
                as u32,
        }
    }
}

/// Converts a seat map to the ledger's layout: the same seats in the same order, without coordinates.
#[must_use]
pub fn to_ledger_layout(map: &SeatMap) -> Layout {
    let mut next = 0;
    let rows = map.rows.iter().map(|row| {
        let first = next;
        next += row.seats as usize;
        let seats = (first..next).map(|seat| Seat {
            label: map.seats.labels[seat].clone(),
            category: map.seats.categories[seat],
            kind: map.seats.flags[seat].kind(),
            apart: map.seats.flags[seat].has_gap_before(),
        });
        Row { section: row.section, label: row.label.clone(), rank: row.rank, seats: seats.collect() }
    });
    Layout {
        rows: rows.collect(),
        sight: sight_from_map(map),
        sections: map.sections.iter().map(|section| section.name.clone()).collect(),
        categories: map.categories.iter().map(|category| category.key.clone()).collect(),
        areas: map
            .areas
            .iter()
            .map(|area| Area {
                section: area.section,
                name: area.name.clone(),
                category: area.category,
                capacity: area.capacity,
            })
            .collect(),
    }
}

#[cfg(test)]
mod tests {
    use marquee_ledger::store::record::{decode, encode};

    use super::*;
    use crate::catalog::example::small_map;

    #[test]
    fn layout_has_the_same_seats_in_the_same_order() {
        let map = small_map();
        assert!(map.is_consistent());
        let layout = to_ledger_layout(&map);
        let seats: Vec<_> =
            layout.rows.iter().flat_map(|row| row.seats.iter().map(move |s| (row, s))).collect();
        assert_eq!(layout.seat_count(), map.seats.len());
        for (index, (row, seat)) in seats.iter().enumerate() {
            assert_eq!(seat.label, map.seats.labels[index]);
            assert_eq!(SeatFlags::new(seat.kind, seat.apart), map.seats.flags[index]);
            assert_eq!(row.label, if map.seats.y[index] == 300 { "A" } else { "B" });
        }
        assert_eq!(map.summary().capacity(), 105);
    }

    #[test]
    fn optional_fields_round_trip_in_every_combination() {
        let drawing = Some("{}");
        let best = Some(BestSeatsRule::Around(100, 300));
        for (drawing, best, fields) in
            [(None, None, 8), (drawing, None, 9), (None, best, 10), (drawing, best, 10)]
        {
            let map = SeatMap { drawing: drawing.map(str::to_owned), best, ..small_map() };
            let record = encode(&map);
            assert_eq!(record[0], 0x90 + fields, "the array header has the expected field count");
            assert_eq!(decode::<SeatMap>(&record).unwrap(), map);
        }
    }

    #[test]
    fn section_color_is_backward_compatible() {
        #[derive(serde::Serialize)]
        struct Before<'a>(&'a str, &'a str, u32);
        let old = encode(&Before("stalls", "Stalls", 3));
        let plain = Section { key: "stalls".to_owned(), name: "Stalls".to_owned(), rank: 3, color: None };
        assert_eq!(decode::<Section>(&old).unwrap(), plain);
        assert_eq!(encode(&plain), old);
        let tinted = Section { color: Some("#3b6fd4".to_owned()), ..plain };
        let record = encode(&tinted);
        assert_eq!(decode::<Section>(&record).unwrap(), tinted);
    }

    #[test]
    fn inconsistent_map_is_detected() {
        let broken = |change: fn(&mut SeatMap)| {
            let mut map = small_map();
            change(&mut map);
            !map.is_consistent()
        };
        assert!(broken(|map| map.seats.categories[4] = 2));
        assert!(broken(|map| map.rows[1].section = 1));
        assert!(broken(|map| map.rows[1].seats = 3));
        assert!(broken(|map| map.areas[0].category = 9));
        assert!(broken(|map| _ = map.seats.labels.pop()));
    }
}
