//! Counts the parts of a drawing while it is deserialized. An empty part takes up to 20 times its text in memory.

use std::fmt;

use serde::de::{Deserialize, Deserializer, Error, SeqAccess, Visitor};

use super::form::SectionForm;

/// Exceeds the sections, rows and areas of any valid hall together.
const PARTS_MAX: usize = 25_000;

pub(super) fn deserialize_parts<'de, D: Deserializer<'de>, T: Deserialize<'de>>(
    source: D,
) -> Result<Vec<T>, D::Error> {
    source.deserialize_seq(PartList::<T> { count_nested: |_part| 0 })
}

pub(super) fn deserialize_sections<'de, D: Deserializer<'de>>(
    source: D,
) -> Result<Vec<SectionForm>, D::Error> {
    source.deserialize_seq(PartList::<SectionForm> {
        count_nested: |section| {
            section.blocks.len() + section.tables.len() + section.rows.len() + section.areas.len()
        },
    })
}

struct PartList<T> {
    count_nested: fn(&T) -> usize,
}

impl<'de, T: Deserialize<'de>> Visitor<'de> for PartList<T> {
    type Value = Vec<T>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a sequence")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Vec<T>, A::Error> {
        let (mut parts, mut count) = (Vec::new(), 0);
        while let Some(part) = list.next_element::<T>()? {
            count += 1 + (self.count_nested)(&part);
            if count > PARTS_MAX {
                return Err(A::Error::custom(format!("exceeds the limit of {PARTS_MAX} parts per drawing")));
            }
            parts.push(part);
        }
        Ok(parts)
    }
}
