//! Finds a row's seat or area by its labels.

use std::collections::{HashMap, HashSet};

use marquee_ledger::command::SeatOrArea;
use marquee_search::fold::fold;
use marquee_state::catalog::seat_map::SeatMap;
use marquee_state::quoted::QuotedText;

use super::CellError;
use super::columns::Field;
use super::table::Row;

/// Words that may precede a label.
const LABEL_PREFIXES: [&str; 7] = ["section ", "row ", "seat ", "reihe ", "platz ", "fila ", "asiento "];

/// Maps labels to their seat or area, or to `None` if they fit several.
type Labels = HashMap<String, Option<SeatOrArea>>;

#[derive(Default)]
pub(super) struct SeatFinder {
    /// By section, row and seat, and again with an empty section.
    seats: Labels,
    /// By section and area, either of which may be empty.
    areas: Labels,
    /// The name of each area, or its key if the name is ambiguous.
    pub(super) area_names: Vec<String>,
    /// The sections that have seats.
    pub(super) section_names: Vec<String>,
    section_keys: HashSet<String>,
}

impl SeatFinder {
    pub(super) fn new(map: &SeatMap) -> Self {
        let mut finder = Self::default();
        let section_name = |index: u16| map.sections[usize::from(index)].name.as_str();
        let rows = map.rows.iter().flat_map(|row| std::iter::repeat_n(row, row.seats as usize));
        for ((index, row), label) in (0..).zip(rows).zip(&map.seats.labels) {
            for section in [section_name(row.section), ""] {
                insert(
                    &mut finder.seats,
                    &[section, row.label.as_str(), label.as_str()],
                    SeatOrArea::Seat(index),
                );
            }
        }
        for name in map.rows.iter().map(|row| section_name(row.section)) {
            if finder.section_keys.insert(key(&[name])) {
                finder.section_names.push(name.to_owned());
            }
        }
        for (index, area) in (0..).zip(&map.areas) {
            for section in [section_name(area.section), ""] {
                for name in [area.name.as_str(), area.key.as_str(), ""] {
                    insert(&mut finder.areas, &[section, name], SeatOrArea::Area(index));
                }
            }
        }
        for area in &map.areas {
            let name =
                if finder.area_named(&area.name).is_some() { area.name.as_str() } else { area.key.as_str() };
            finder.area_names.push(name.to_owned());
        }
        finder
    }

    /// An empty name stands for any section.
    pub(super) fn has_section(&self, name: &str) -> bool {
        fold(name).is_empty() || self.section_keys.contains(&key(&[name]))
    }

    pub(super) fn area_named(&self, name: &str) -> Option<SeatOrArea> {
        self.areas.get(&key(&["", name])).copied().flatten()
    }

    /// Returns whether the row could be a standing ticket, but does not identify its area.
    pub(super) fn needs_area(&self, row: &Row<'_>) -> bool {
        !self.areas.is_empty()
            && row.get(Field::Row).is_empty()
            && row.get(Field::Seat).is_empty()
            && self.find_area(row).is_err()
    }

    pub(super) fn find(&self, row: &Row<'_>) -> Result<SeatOrArea, CellError> {
        let [section, row_label, seat] =
            [Field::Section, Field::Row, Field::Seat].map(|field| row.get(field));
        if row_label.is_empty() && seat.is_empty() {
            return self.find_area(row);
        }
        self.find_seat(section, row_label, seat)
    }

    pub(super) fn find_seat(
        &self,
        section: &str,
        row_label: &str,
        seat: &str,
    ) -> Result<SeatOrArea, CellError> {
        let found = self.seats.get(&key(&[section, row_label, seat])).or_else(|| {
            // One cell may have both labels, as in `A12`.
            let letters = seat.trim_end_matches(|letter: char| letter.is_ascii_digit());
            self.seats
                .get(&key(&[section, letters, &seat[letters.len()..]]))
                .filter(|_seat| row_label.is_empty())
        });
        let detail = match found {
            Some(Some(seat)) => return Ok(*seat),
            Some(None) => "matches several seats: add a column for the section",
            None => "is not a seat of the performance's hall",
        };
        Err((Field::Seat, format!("{} {detail}", QuotedText(format!("{section} {row_label} {seat}").trim()))))
    }

    fn find_area(&self, row: &Row<'_>) -> Result<SeatOrArea, CellError> {
        let find = |section: &str, area: &str| self.areas.get(&key(&[section, area])).copied().flatten();
        let section = row.get(Field::Section);
        if !row.get(Field::Area).is_empty() {
            return find(section, row.get(Field::Area))
                .ok_or_else(|| row.error(Field::Area, "does not identify a standing area of the hall"));
        }
        // Without a seat column, a seated ticket must not become a standing one while its seat stays on sale.
        let is_standing = self.seats.is_empty() || row.has(Field::Seat);
        let names = [section, row.get(Field::TicketType)].into_iter();
        let named = names.filter(|name| !fold(name).is_empty()).find_map(|name| find("", name));
        named
            .or_else(|| find(section, "").filter(|_area| is_standing))
            .ok_or_else(|| (Field::Seat, "the row needs a seat, or the name of a standing area".to_owned()))
    }
}

/// Names seats and areas for people, as in `Stalls A 1, A 2`.
pub(super) fn describe_places(map: &SeatMap, places: impl Iterator<Item = SeatOrArea>) -> String {
    let mut section = None;
    let describe = |place: SeatOrArea| match place {
        SeatOrArea::Area(area) => Some(map.areas.get(usize::from(area))?.name.clone()),
        SeatOrArea::Seat(seat) => {
            let row = map
                .rows
                .iter()
                .flat_map(|row| std::iter::repeat_n(row, row.seats as usize))
                .nth(seat as usize)?;
            let label = format!("{} {}", row.label, map.seats.labels.get(seat as usize)?);
            let is_same_section = section.replace(row.section) == Some(row.section);
            Some(if is_same_section {
                label
            } else {
                format!("{} {label}", map.sections[usize::from(row.section)].name)
            })
        }
    };
    let mut names: Vec<String> = places.filter_map(describe).collect();
    names.dedup();
    names.join(", ")
}

fn insert(labels: &mut Labels, parts: &[&str], target: SeatOrArea) {
    labels.entry(key(parts)).or_insert(Some(target)).take_if(|known| *known != target);
}

/// Ignores case, accents, punctuation, leading zeros and the `.0` of an exported number.
fn key(parts: &[&str]) -> String {
    let mut key = String::new();
    for part in parts {
        let folded = fold(part.strip_suffix(".0").unwrap_or(part));
        let label = LABEL_PREFIXES.iter().find_map(|prefix| folded.strip_prefix(*prefix)).unwrap_or(&folded);
        let short = label.trim_start_matches('0');
        key.push_str(if short.is_empty() { label } else { short });
        key.push('/');
    }
    key
}
