//! Limits the size of a drawing before it is built. An empty part takes up to 20 times its text in memory.

use std::fmt;

use marquee_ledger::catalog::layout::SEATS_MAX;
use serde::de::{Deserialize, Deserializer, Error, SeqAccess, Visitor};

use super::form::{Drawing, RowForm, SectionForm};

/// Exceeds the sections, rows and areas of any valid hall together.
const PARTS_MAX: usize = 25_000;
/// Allows 17 bytes per seat in the largest hall. Storing a seat map copies its labels several times.
const LABEL_BYTES_MAX: usize = 2 << 20;

/// Checks the rows that are defined seat by seat, including those converted from a seating plan.
pub(super) fn check_label_bytes(drawing: &Drawing) -> Result<(), String> {
    let rows = drawing.sections.iter().flat_map(|section| &section.rows);
    let labels = rows.flat_map(|row| row.seats.iter().map(|seat| &seat.number).chain([&row.label]));
    if labels.map(String::len).sum::<usize>() > LABEL_BYTES_MAX {
        return Err(format!("exceeds the limit of {LABEL_BYTES_MAX} bytes of row labels and seat numbers"));
    }
    Ok(())
}

pub(super) fn deserialize_parts<'de, D: Deserializer<'de>, T: Deserialize<'de>>(
    source: D,
) -> Result<Vec<T>, D::Error> {
    source.deserialize_seq(PartList::<T> { count_nested: |_part| 0, count_seats: |_part| 0 })
}

pub(super) fn deserialize_rows<'de, D: Deserializer<'de>>(source: D) -> Result<Vec<RowForm>, D::Error> {
    source.deserialize_seq(PartList::<RowForm> { count_nested: |_row| 0, count_seats: |row| row.seats.len() })
}

pub(super) fn deserialize_sections<'de, D: Deserializer<'de>>(
    source: D,
) -> Result<Vec<SectionForm>, D::Error> {
    source.deserialize_seq(PartList::<SectionForm> {
        count_nested: |section| {
            section.blocks.len() + section.tables.len() + section.rows.len() + section.areas.len()
        },
        count_seats: |section| section.rows.iter().map(|row| row.seats.len()).sum(),
    })
}

struct PartList<T> {
    count_nested: fn(&T) -> usize,
    count_seats: fn(&T) -> usize,
}

impl<'de, T: Deserialize<'de>> Visitor<'de> for PartList<T> {
    type Value = Vec<T>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a sequence")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Vec<T>, A::Error> {
        let mut parts = Vec::new();
        let mut count = 0;
        let mut seats = 0;
        while let Some(part) = list.next_element::<T>()? {
            count += 1 + (self.count_nested)(&part);
            if count > PARTS_MAX {
                return Err(A::Error::custom(format!("exceeds the limit of {PARTS_MAX} parts per drawing")));
            }
            seats += (self.count_seats)(&part);
            if seats > SEATS_MAX {
                return Err(A::Error::custom(format!("exceeds the limit of {SEATS_MAX} seats per hall")));
            }
            parts.push(part);
        }
        parts.shrink_to_fit();
        Ok(parts)
    }
}
