//! A parsed JSON document in one buffer of about the size of its text. A tree of `serde_json::Value`s can take 80
//! times as much.
//!
//! Each value is stored as its kind (one byte), the length of its content (four bytes) and its content. The content
//! of a list is its items, and that of an object its alternating names and values.

use std::fmt;

use marquee_state::quoted::abbreviate;
use serde::de::{self, Deserialize, DeserializeSeed, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_json::{Map, Number, Value};

use crate::import::{VALUE_BYTES_MAX, scale_limit};

const NULL: u8 = 0;
const BOOLEAN: u8 = 1;
const UNSIGNED: u8 = 2;
const SIGNED: u8 = 3;
const FLOAT: u8 = 4;
const STRING: u8 = 5;
const LIST: u8 = 6;
const OBJECT: u8 = 7;
const LENGTH_BYTES: usize = 4;
/// A buffer that outgrows this size gets [`LARGE_BYTES`] at once. Unused capacity takes no physical memory, but the
/// copies left by repeated doubling do.
const SMALL_BYTES: usize = 1 << 20;
const LARGE_BYTES: usize = 40 << 20;
/// Limits for [`JsonValue::to_tree`], which fit the largest hall with each seat listed. An object takes about 20 times
/// the memory of another value.
const TREE_OBJECTS_MAX: usize = 200_000;
const TREE_VALUES_MAX: usize = 2_000_000;

/// A parsed document. Strings above [`VALUE_BYTES_MAX`], such as embedded images, are abbreviated.
#[derive(Debug)]
pub(crate) struct JsonDocument(Vec<u8>);

/// Limits on the structure of a document.
#[derive(Clone, Copy)]
pub(crate) struct JsonLimits {
    values: usize,
    list_items: usize,
    /// Bounds the time to look up a member.
    object_members: usize,
}

/// A value in a document. The default is null.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct JsonValue<'d> {
    kind: u8,
    content: &'d [u8],
}

impl JsonLimits {
    pub(crate) const NONE: Self =
        Self { values: usize::MAX, list_items: usize::MAX, object_members: usize::MAX };

    pub(crate) fn for_text(text: &str, is_upload: bool) -> Self {
        Self {
            values: scale_limit(400_000, text, is_upload),
            list_items: scale_limit(100_000, text, is_upload),
            object_members: 10_000,
        }
    }
}

impl JsonDocument {
    /// Parses a document, and stops with a data error at the first value over a limit.
    pub(crate) fn parse(text: &str, limits: JsonLimits) -> serde_json::Result<Self> {
        let mut source = serde_json::Deserializer::from_str(text);
        let document = Self::read(&mut source, limits)?;
        source.end().map(|()| document)
    }

    pub(crate) fn root(&self) -> JsonValue<'_> {
        split_values(&self.0).next().unwrap_or_default()
    }

    fn read<'de, D: Deserializer<'de>>(source: D, limits: JsonLimits) -> Result<Self, D::Error> {
        let mut encoder = Encoder { buffer: Vec::new(), limits, values: 0 };
        source.deserialize_any(&mut encoder)?;
        Ok(Self(encoder.buffer))
    }
}

impl<'de> Deserialize<'de> for JsonDocument {
    fn deserialize<D: Deserializer<'de>>(source: D) -> Result<Self, D::Error> {
        Self::read(source, JsonLimits::NONE)
    }
}

impl<'d> JsonValue<'d> {
    pub(crate) const fn is_null(self) -> bool {
        self.kind == NULL
    }

    pub(crate) const fn is_list(self) -> bool {
        self.kind == LIST
    }

    pub(crate) const fn is_object(self) -> bool {
        self.kind == OBJECT
    }

    pub(crate) fn as_str(self) -> Option<&'d str> {
        if self.kind == STRING { str::from_utf8(self.content).ok() } else { None }
    }

    pub(crate) fn as_number(self) -> Option<Number> {
        let bytes: [u8; 8] = self.content.try_into().ok()?;
        match self.kind {
            UNSIGNED => Some(u64::from_le_bytes(bytes).into()),
            SIGNED => Some(i64::from_le_bytes(bytes).into()),
            FLOAT => Number::from_f64(f64::from_le_bytes(bytes)),
            _other => None,
        }
    }

    /// Returns the items of a list, and nothing for any other value.
    pub(crate) fn items(self) -> impl Iterator<Item = Self> {
        split_values(if self.is_list() { self.content } else { &[] })
    }

    /// Returns a member of an object. If the name repeats, the last member wins.
    pub(crate) fn get(self, name: &str) -> Option<Self> {
        let mut parts = split_values(self.is_object().then_some(self.content)?);
        let mut found = None;
        while let Some((key, value)) = parts.next().zip(parts.next()) {
            if key.content == name.as_bytes() {
                found = Some(value);
            }
        }
        found
    }

    /// Returns the names and values of an object, and nothing for any other value.
    pub(crate) fn members(self) -> impl Iterator<Item = (&'d str, Self)> {
        let mut parts = split_values(if self.is_object() { self.content } else { &[] });
        std::iter::from_fn(move || Some((parts.next()?.as_str()?, parts.next()?)))
    }

    /// Copies the value without its member `omitted`, and stops at the first object or value over a limit.
    pub(crate) fn to_tree(self, omitted: Option<&str>) -> serde_json::Result<Value> {
        self.build_tree(omitted, &mut 0, &mut 0)
    }

    fn build_tree(
        self,
        omitted: Option<&str>,
        objects: &mut usize,
        values: &mut usize,
    ) -> serde_json::Result<Value> {
        increment::<serde_json::Error>(values, TREE_VALUES_MAX, "values per entry")?;
        match self.kind {
            BOOLEAN => Ok(Value::Bool(self.content == [1])),
            STRING => Ok(Value::from(self.as_str().unwrap_or_default())),
            LIST => self.items().map(|item| item.build_tree(None, objects, values)).collect(),
            OBJECT => {
                increment::<serde_json::Error>(objects, TREE_OBJECTS_MAX, "objects per entry")?;
                let mut object = Map::new();
                for (name, value) in self.members().filter(|(name, _value)| Some(*name) != omitted) {
                    object.insert(name.to_owned(), value.build_tree(None, objects, values)?);
                }
                Ok(Value::Object(object))
            }
            _other => Ok(self.as_number().map_or(Value::Null, Value::Number)),
        }
    }
}

/// Displays a string without quotes, and a list or object without its content.
impl fmt::Display for JsonValue<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.as_number(), self.kind) {
            (Some(number), _) => write!(f, "{number}"),
            (None, BOOLEAN) => write!(f, "{}", self.content == [1]),
            (None, LIST) => f.write_str("[…]"),
            (None, OBJECT) => f.write_str("{…}"),
            (None, _) => f.write_str(self.as_str().unwrap_or("null")),
        }
    }
}

fn split_values(mut bytes: &[u8]) -> impl Iterator<Item = JsonValue<'_>> {
    std::iter::from_fn(move || {
        let (&[kind, length @ ..], rest) = bytes.split_first_chunk::<{ 1 + LENGTH_BYTES }>()?;
        let (content, rest) = rest.split_at_checked(u32::from_le_bytes(length) as usize)?;
        bytes = rest;
        Some(JsonValue { kind, content })
    })
}

struct Encoder {
    buffer: Vec<u8>,
    limits: JsonLimits,
    values: usize,
}

impl Encoder {
    /// Begins a value and returns the offset of its content.
    fn begin(&mut self, kind: u8) -> usize {
        if self.buffer.len() > SMALL_BYTES {
            self.buffer.reserve(LARGE_BYTES.saturating_sub(self.buffer.len()));
        }
        self.buffer.extend_from_slice(&[kind, 0, 0, 0, 0]);
        self.buffer.len()
    }

    fn end<E: de::Error>(&mut self, start: usize) -> Result<(), E> {
        let length = u32::try_from(self.buffer.len() - start).map_err(E::custom)?;
        self.buffer[start - LENGTH_BYTES..start].copy_from_slice(&length.to_le_bytes());
        Ok(())
    }

    fn push<E: de::Error>(&mut self, kind: u8, content: &[u8]) -> Result<(), E> {
        let start = self.begin(kind);
        self.buffer.extend_from_slice(content);
        self.end(start)
    }
}

fn increment<E: de::Error>(count: &mut usize, max: usize, unit: &str) -> Result<(), E> {
    *count += 1;
    if *count <= max { Ok(()) } else { Err(E::custom(format!("the file exceeds the limit of {max} {unit}"))) }
}

impl<'de> DeserializeSeed<'de> for &mut Encoder {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, source: D) -> Result<(), D::Error> {
        source.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for &mut Encoder {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<(), A::Error> {
        let start = self.begin(LIST);
        let mut items = 0;
        while list.next_element_seed(&mut *self)?.is_some() {
            increment::<A::Error>(&mut items, self.limits.list_items, "items per list")?;
            increment::<A::Error>(&mut self.values, self.limits.values, "values")?;
        }
        self.end(start)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut object: A) -> Result<(), A::Error> {
        let start = self.begin(OBJECT);
        let mut members = 0;
        while object.next_key_seed(&mut *self)?.is_some() {
            increment::<A::Error>(&mut members, self.limits.object_members, "members per object")?;
            increment::<A::Error>(&mut self.values, self.limits.values, "values")?;
            object.next_value_seed(&mut *self)?;
        }
        self.end(start)
    }

    fn visit_unit<E: de::Error>(self) -> Result<(), E> {
        self.push(NULL, &[])
    }

    fn visit_bool<E: de::Error>(self, value: bool) -> Result<(), E> {
        self.push(BOOLEAN, &[u8::from(value)])
    }

    fn visit_i64<E: de::Error>(self, value: i64) -> Result<(), E> {
        self.push(SIGNED, &value.to_le_bytes())
    }

    fn visit_u64<E: de::Error>(self, value: u64) -> Result<(), E> {
        self.push(UNSIGNED, &value.to_le_bytes())
    }

    fn visit_f64<E: de::Error>(self, value: f64) -> Result<(), E> {
        self.push(FLOAT, &value.to_le_bytes())
    }

    fn visit_str<E: de::Error>(self, value: &str) -> Result<(), E> {
        self.push(STRING, abbreviate(value, VALUE_BYTES_MAX).as_bytes())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_of_every_kind_are_read_back() {
        let text = r#"{"a": 0, "b": "a", "\u0061": [7, -7, 2.50, "8 bytes\n", true, null, [1], {"a": 1}]}"#;
        let document = JsonDocument::parse(text, JsonLimits::NONE).unwrap();
        let list = document.root().get("a").unwrap();
        let items: Vec<String> = list.items().map(|item| item.to_string()).collect();
        assert_eq!(items, ["7", "-7", "2.5", "8 bytes\n", "true", "null", "[…]", "{…}"]);
        assert!(list.get("8 bytes\n").is_none() && document.root().items().next().is_none());
        assert_eq!(document.root().to_tree(None).unwrap(), serde_json::from_str::<Value>(text).unwrap());
    }

    #[test]
    fn limits_grow_with_the_text() {
        let parse = |item: &str| {
            let text = format!("[{}0]", item.repeat(100_000));
            JsonDocument::parse(&text, JsonLimits::for_text(&text, false))
        };
        assert!(parse("{},").unwrap_err().to_string().contains("100000 items"));
        parse(r#"{"@type":"Event","name":"Gala","startDate":"2099-05-01T19:30"},"#).unwrap();
        let text = "é".repeat(3 << 20);
        assert_eq!(JsonLimits::for_text(&text, false).values, 1_200_000);
        assert_eq!(JsonLimits::for_text(&text, true).values, 400_000);
    }

    #[test]
    fn small_objects_take_at_most_four_times_their_text() {
        let text = format!("[{}0]", r#"{"a":0},"#.repeat(1_000));
        assert!(JsonDocument::parse(&text, JsonLimits::NONE).unwrap().0.len() <= 4 * text.len());
    }
}
