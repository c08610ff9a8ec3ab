//! Counts the items of a JSON document before it is parsed. Parsing can take 80 times the document's size in
//! memory, so the body size limit alone does not protect a node.

use std::fmt;

use marquee_ledger::catalog::layout::SEATS_MAX;
use marquee_state::catalog::command::EVENT_BATCH_MAX;
use marquee_state::quoted::{MESSAGE_BYTES_MAX, abbreviate};
use serde::de::{self, DeserializeSeed, Deserializer, MapAccess, SeqAccess, Visitor};

/// Maximum size of a string or a member name. Error messages repeat them, escaped to several times their size.
const STRING_BYTES_MAX: usize = 1 << 20;

/// Limits on the structure of a JSON document.
#[derive(Debug, Clone, Copy)]
pub(super) struct JsonLimits {
    /// Items in any one list. It is the smallest of the limits.
    list_items: usize,
    /// Objects and lists in the document.
    containers: usize,
    /// Values of any type in the document.
    values: usize,
}

/// The reason a document failed the size check.
#[derive(Debug)]
pub(super) enum JsonSizeError {
    /// The value at `pointer` exceeds a limit.
    TooLarge { pointer: String, detail: String },
    /// The document is not valid JSON.
    Malformed(serde_json::Error),
}

impl JsonLimits {
    /// Fits the largest valid request: a pretix plan with two objects and about ten values per seat.
    pub(super) const DEFAULT: Self = Self { list_items: SEATS_MAX, containers: 400_000, values: 2_000_000 };
    /// Fits a full batch of events whose lists are all full.
    pub(super) const BATCH: Self = Self { list_items: EVENT_BATCH_MAX, containers: 10_000, values: 100_000 };

    /// Checks a document without storing its values, and stops at the first item over a limit.
    pub(super) fn check(self, json: &[u8]) -> Result<(), JsonSizeError> {
        // Every item takes at least one byte.
        if json.len() <= self.list_items {
            return Ok(());
        }
        let mut counter = Counter { limits: self, containers: 0, values: 0, exceeded: None };
        let counted =
            DeserializeSeed::deserialize(&mut counter, &mut serde_json::Deserializer::from_slice(json));
        match counter.exceeded {
            Some((pointer, detail)) => Err(JsonSizeError::TooLarge { pointer, detail }),
            None => counted.map_err(JsonSizeError::Malformed),
        }
    }
}

struct Counter {
    limits: JsonLimits,
    containers: usize,
    values: usize,
    /// The JSON pointer and message of an exceeded limit. The pointer grows as the error propagates.
    exceeded: Option<(String, String)>,
}

impl Counter {
    fn require<E: de::Error>(&mut self, count: usize, max: usize, what: &str) -> Result<(), E> {
        if count <= max {
            return Ok(());
        }
        self.exceeded = Some((String::new(), format!("exceeds the limit of {max} {what}")));
        Err(E::custom("too large"))
    }

    fn count_container<E: de::Error>(&mut self) -> Result<(), E> {
        self.containers += 1;
        self.require(self.containers, self.limits.containers, "objects and lists per request")
    }

    fn prepend_segment(&mut self, segment: &str) {
        if let Some((pointer, _detail)) = &mut self.exceeded {
            let segment = abbreviate(segment, MESSAGE_BYTES_MAX);
            pointer.insert_str(0, &format!("/{}", segment.replace('~', "~0").replace('/', "~1")));
        }
    }
}

impl<'de> DeserializeSeed<'de> for &mut Counter {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, source: D) -> Result<(), D::Error> {
        self.values += 1;
        self.require::<D::Error>(self.values, self.limits.values, "values per request")?;
        source.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for &mut Counter {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<(), A::Error> {
        self.count_container::<A::Error>()?;
        let mut count = 0_usize;
        loop {
            let item = list.next_element_seed(&mut *self);
            if item.inspect_err(|_error| self.prepend_segment(&count.to_string()))?.is_none() {
                return Ok(());
            }
            count += 1;
            self.require::<A::Error>(count, self.limits.list_items, "items per list")?;
        }
    }

    fn visit_map<A: MapAccess<'de>>(self, mut object: A) -> Result<(), A::Error> {
        self.count_container::<A::Error>()?;
        while let Some(key) = object.next_key::<String>()? {
            self.require::<A::Error>(key.len(), STRING_BYTES_MAX, "bytes per name")?;
            let value = object.next_value_seed(&mut *self);
            value.inspect_err(|_error| self.prepend_segment(&key))?;
        }
        Ok(())
    }

    fn visit_unit<E: de::Error>(self) -> Result<(), E> {
        Ok(())
    }

    fn visit_bool<E: de::Error>(self, _value: bool) -> Result<(), E> {
        Ok(())
    }

    fn visit_i64<E: de::Error>(self, _value: i64) -> Result<(), E> {
        Ok(())
    }

    fn visit_u64<E: de::Error>(self, _value: u64) -> Result<(), E> {
        Ok(())
    }

    fn visit_f64<E: de::Error>(self, _value: f64) -> Result<(), E> {
        Ok(())
    }

    fn visit_str<E: de::Error>(self, value: &str) -> Result<(), E> {
        self.require(value.len(), STRING_BYTES_MAX, "bytes per string")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(json: &str) -> String {
        let limits = JsonLimits { list_items: 3, containers: 4, values: 8 };
        match limits.check(json.as_bytes()) {
            Ok(()) => "ok".to_owned(),
            Err(JsonSizeError::TooLarge { pointer, detail }) => format!("{pointer} {detail}"),
            Err(JsonSizeError::Malformed(_)) => "malformed".to_owned(),
        }
    }

    #[test]
    fn counting_stops_at_the_first_item_over_a_limit() {
        assert_eq!(check(r#"{"a": [1, -1, 0.5], "b": [null, true]}"#), "ok");
        assert_eq!(
            check(r#"{"a": [["w", "x", "y", "z", unread"#),
            "/a/0 exceeds the limit of 3 items per list"
        );
        assert_eq!(check("[[{}, {}], [], unread"), "/1 exceeds the limit of 4 objects and lists per request");
        assert_eq!(check("[[1, 2, 3], [4, 5, 6]]"), "/1/2 exceeds the limit of 8 values per request");
        assert_eq!(check("[1, 2, }"), "malformed");
    }
}
