//! Seat maps as buyers see them: the public ids and the labels of seats and areas.
//!
//! A seat's id is `TAG-INDEX`, and an area's is `TAG-aINDEX`. The tag is four characters of a hash of the
//! hall and its seat map version. An id from another hall or an older map therefore matches nothing instead
//! of the wrong seat.

use std::fmt;
use std::sync::Arc;

use marquee_cluster::replica::Failure;
use marquee_ledger::catalog::layout::{SeatIndex, SeatKind};
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::{FatalError, HallId};
use marquee_state::catalog::seat_map::{SeatFlags, SeatMap, StandingArea};
use moka::sync::Cache;
use parking_lot::Mutex;

use super::table_detection;

/// The total number of seats in cached maps, at about 70 bytes each.
const MAX_CACHED_SEATS: u64 = 500_000;
/// The cache weight of a seat map's fixed overhead, as an equivalent number of seats.
const MAP_BASE_WEIGHT: u32 = 64;
const TAG_ALPHABET: &[u8; 32] = b"0123456789abcdefghjkmnpqrstvwxyz";

/// One version of a hall's seat map.
pub struct HallMap {
    /// The hall's id.
    pub hall: HallId,
    /// The seat map's version.
    pub version: u32,
    /// The seat map's data.
    pub map: SeatMap,
    tag: SeatIdPrefix,
    // The index of each row's first seat.
    first_seats: Vec<SeatIndex>,
    // Whether each row is a table.
    tables: Vec<bool>,
}

/// The prefix of the seat and area ids of one seat map version.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct SeatIdPrefix([u8; 4]);

/// The labels and attributes of a seat.
#[derive(Debug, Clone, Copy)]
pub struct SeatLabel<'m> {
    /// The section's name.
    pub section: &'m str,
    /// The row's label.
    pub row: &'m str,
    /// The table's number if the row is a table: `1` for `Table 1`.
    pub table: Option<&'m str>,
    /// The seat's label.
    pub number: &'m str,
    /// The price category's key.
    pub category: &'m str,
    /// The seat's attributes, such as wheelchair access.
    pub flags: SeatFlags,
}

/// The public id of a seat or an area.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SeatOrAreaId {
    tag: SeatIdPrefix,
    is_area: bool,
    index: u32,
}

impl SeatIdPrefix {
    /// Returns the tag of a hall's seat map version.
    #[must_use]
    pub fn new(hall: HallId, version: u32) -> Self {
        let mut hasher = blake3::Hasher::new_derive_key("marquee 2026 seat map tag");
        hasher.update(&hall.0.to_be_bytes()).update(&version.to_be_bytes());
        let hash = hasher.finalize();
        let mut tag = [0; 4];
        tag.iter_mut().zip(hash.as_bytes()).for_each(|(letter, byte)| {
            *letter = TAG_ALPHABET[usize::from(byte & 31)];
        });
        Self(tag)
    }

    /// Returns the tag as text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        // The bytes come from `TAG_ALPHABET`, so they are ASCII.
        std::str::from_utf8(&self.0).unwrap_or("")
    }

    /// Returns the id of a seat.
    #[must_use]
    pub const fn seat_id(self, index: SeatIndex) -> SeatOrAreaId {
        SeatOrAreaId { tag: self, is_area: false, index }
    }

    /// Returns the id of an area.
    #[must_use]
    pub fn area_id(self, index: u16) -> SeatOrAreaId {
        SeatOrAreaId { tag: self, is_area: true, index: u32::from(index) }
    }

    /// Parses the index from an id that has this tag, followed by `mark`.
    fn parse_index(self, id: &str, mark: &str) -> Option<u32> {
        let digits = id.strip_prefix(self.as_str())?.strip_prefix('-')?.strip_prefix(mark)?;
        let is_plain =
            digits.bytes().all(|byte| byte.is_ascii_digit()) && (digits == "0" || !digits.starts_with('0'));
        digits.parse().ok().filter(|_number| is_plain)
    }
}

impl fmt::Debug for SeatIdPrefix {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl fmt::Display for SeatOrAreaId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}{}", self.tag.as_str(), if self.is_area { "a" } else { "" }, self.index)
    }
}

impl SeatLabel<'_> {
    /// Returns `wheelchair` for a wheelchair space, `companion` for a companion seat, and otherwise `None`.
    #[must_use]
    pub const fn kind_name(&self) -> Option<&'static str> {
        match self.flags.kind() {
            SeatKind::Standard => None,
            SeatKind::Accessible => Some("wheelchair"),
            SeatKind::Companion => Some("companion"),
        }
    }
}

impl HallMap {
    /// Indexes a hall's seat map. Returns `None` if the map is inconsistent.
    #[must_use]
    pub fn new(hall: HallId, version: u32, map: SeatMap) -> Option<Self> {
        if !map.is_consistent() {
            return None;
        }
        let mut next: SeatIndex = 0;
        let rows = map.rows.iter().map(|row| {
            let first = next;
            next += row.seats;
            let seats = first as usize..next as usize;
            (first, table_detection::is_table(&row.label, &map.seats.x[seats.clone()], &map.seats.y[seats]))
        });
        let (first_seats, tables) = rows.unzip();
        Some(Self { hall, version, tag: SeatIdPrefix::new(hall, version), first_seats, tables, map })
    }

    /// Returns the prefix of this map's seat and area ids.
    #[must_use]
    pub const fn id_prefix(&self) -> SeatIdPrefix {
        self.tag
    }

    /// Returns the index of the seat with this id.
    #[must_use]
    pub fn seat_index(&self, id: &str) -> Option<SeatIndex> {
        self.tag.parse_index(id, "").filter(|index| (*index as usize) < self.map.seats.len())
    }

    /// Returns the index of the area with this id.
    #[must_use]
    pub fn area_index(&self, id: &str) -> Option<u16> {
        let index = u16::try_from(self.tag.parse_index(id, "a")?).ok()?;
        (usize::from(index) < self.map.areas.len()).then_some(index)
    }

    /// Returns the index of the section with this name or key.
    #[must_use]
    pub fn section_index(&self, name: &str) -> Option<u16> {
        let sections = &self.map.sections;
        let by_name = sections.iter().position(|section| section.name == name);
        let found = by_name.or_else(|| sections.iter().position(|section| section.key == name));
        found.and_then(|index| u16::try_from(index).ok())
    }

    /// Returns the index of the price category with this key.
    #[must_use]
    pub fn category_index(&self, key: &str) -> Option<u8> {
        let found = self.map.categories.iter().position(|category| category.key == key);
        found.and_then(|index| u8::try_from(index).ok())
    }

    /// Returns a price category's key, or an empty string if there is no such category.
    #[must_use]
    pub fn category(&self, index: u8) -> &str {
        self.map.categories.get(usize::from(index)).map_or("", |category| &category.key)
    }

    /// Returns a seat's labels and attributes.
    #[must_use]
    pub fn seat(&self, index: SeatIndex) -> Option<SeatLabel<'_>> {
        let at = index as usize;
        let number = self.map.seats.labels.get(at)?;
        // An empty row has the same first index as the next row, so take the last row that starts at or
        // before the seat.
        let row = self.first_seats.partition_point(|first| *first <= index).checked_sub(1)?;
        let is_table = self.tables[row];
        let row = &self.map.rows[row];
        Some(SeatLabel {
            section: &self.map.sections[usize::from(row.section)].name,
            row: &row.label,
            table: is_table.then(|| table_detection::table_number(&row.label)),
            number,
            category: self.category(self.map.seats.categories[at]),
            flags: self.map.seats.flags[at],
        })
    }

    /// Returns the `seat_kind` of the API and the exports: a seat's [`SeatLabel::kind_name`], or `None` for an area.
    #[must_use]
    pub fn seat_kind(&self, place: SeatOrArea) -> Option<&'static str> {
        match place {
            SeatOrArea::Seat(seat) => self.seat(seat)?.kind_name(),
            SeatOrArea::Area(_area) => None,
        }
    }

    /// Returns the wheelchair spaces and companion seats.
    pub fn accessible_seats(&self) -> impl Iterator<Item = SeatIndex> {
        let seats = (0..).zip(&self.map.seats.flags);
        seats.filter(|(_seat, flags)| flags.kind() != SeatKind::Standard).map(|(seat, _flags)| seat)
    }

    /// Returns an area and the name of its section.
    #[must_use]
    pub fn area(&self, index: u16) -> Option<(&StandingArea, &str)> {
        let area = self.map.areas.get(usize::from(index))?;
        Some((area, &self.map.sections[usize::from(area.section)].name))
    }
}

/// A cache of seat maps. Entries never become stale, because changing a map creates a new version.
pub(crate) struct HallMapCache {
    maps: Cache<MapVersion, Arc<HallMap>>,
    /// The map that was used last. An on-sale asks for one map throughout, and this is cheaper to read than `maps`.
    latest: Mutex<Option<(MapVersion, Arc<HallMap>)>>,
}

type MapVersion = (HallId, u32);

impl HallMapCache {
    pub(crate) fn new() -> Self {
        let weigh = |_key: &MapVersion, map: &Arc<HallMap>| {
            // A map has at most 120,000 seats, so the cast cannot truncate.
            MAP_BASE_WEIGHT + map.map.seats.len() as u32
        };
        let maps = Cache::builder().weigher(weigh).max_capacity(MAX_CACHED_SEATS).build();
        Self { maps, latest: Mutex::new(None) }
    }

    /// Returns a seat map version from the cache, or loads it with `read`.
    pub(crate) fn get(
        &self,
        hall: HallId,
        version: u32,
        read: impl FnOnce() -> Result<Option<SeatMap>, Failure>,
    ) -> Result<Arc<HallMap>, Failure> {
        let key = (hall, version);
        if let Some((latest, map)) = &*self.latest.lock()
            && *latest == key
        {
            return Ok(Arc::clone(map));
        }
        if let Some(known) = self.maps.get(&key) {
            *self.latest.lock() = Some((key, Arc::clone(&known)));
            return Ok(known);
        }
        let map = read()?.and_then(|map| HallMap::new(hall, version, map)).ok_or_else(|| {
            FatalError::Contradiction { what: format!("{hall} has no usable seat map {version}") }
        })?;
        let map = Arc::new(map);
        self.maps.insert(key, Arc::clone(&map));
        Ok(map)
    }
}

#[cfg(test)]
mod tests {
    use marquee_state::catalog::example::small_map;
    use marquee_state::catalog::seat_map::MapRow;

    use super::*;

    #[test]
    fn ids_match_only_their_own_seat_map() {
        let here = HallMap::new(HallId::from_parts(1, 1, 1), 1, small_map()).unwrap();
        let other_hall = HallMap::new(HallId::from_parts(1, 1, 2), 1, small_map()).unwrap();
        let other_version = HallMap::new(HallId::from_parts(1, 1, 1), 2, small_map()).unwrap();
        for index in 0..5 {
            let id = here.id_prefix().seat_id(index).to_string();
            assert_eq!(here.seat_index(&id), Some(index));
            assert_eq!((other_hall.seat_index(&id), other_version.seat_index(&id)), (None, None));
            assert_eq!(here.area_index(&id), None);
        }
        assert_eq!(here.area_index(&here.id_prefix().area_id(0).to_string()), Some(0));
    }

    #[test]
    fn malformed_ids_match_nothing() {
        let here = HallMap::new(HallId::from_parts(1, 1, 1), 1, small_map()).unwrap();
        let tag = here.id_prefix().as_str().to_owned();
        for wrong in ["-5", "-05", "-+1", "-", "", "-a1", "-a", "1", "- 1", "-1 ", "-4294967296", "-99999"] {
            let id = format!("{tag}{wrong}");
            assert_eq!((here.seat_index(&id), here.area_index(&id)), (None, None), "{id}");
        }
        let upper = format!("{}-1", tag.to_uppercase());
        assert!(here.seat_index(&upper).is_none() || upper.starts_with(&tag));
        assert_eq!(here.seat_index("1"), None);
    }

    #[test]
    fn a_seat_is_found_in_its_row() {
        let mut map = small_map();
        map.rows.insert(1, MapRow { section: 0, label: "empty".to_owned(), rank: 9, seats: 0 });
        let hall = HallMap::new(HallId(1), 1, map).unwrap();
        let row = |index| hall.seat(index).map(|seat| (seat.row.to_owned(), seat.number.to_owned()));
        let expected = [("A", "1"), ("A", "2"), ("A", "3"), ("B", "1"), ("B", "2")];
        for (index, (label, number)) in (0..).zip(expected) {
            assert_eq!(row(index), Some((label.to_owned(), number.to_owned())));
        }
        assert_eq!(row(5), None);
        assert_eq!((hall.section_index("Stalls"), hall.section_index("stalls")), (Some(0), Some(0)));
        assert_eq!((hall.section_index("Pit"), hall.category_index("floor")), (None, Some(1)));
    }
}
