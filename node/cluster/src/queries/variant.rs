//! The wire form of queries and their results, which the transport passes on without knowing their types.

use std::borrow::Cow;
use std::fmt;

use bytes::Bytes;
use serde::de::{self, DeserializeOwned, DeserializeSeed, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_transcode::{Transcoder, transcode};

use crate::rpc::{PROTOCOL_VERSION, decode_message, encode_message};

/// A name with an optional value. It travels like the variant of an enum: as the name, or as a map with one entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Variant {
    name: Cow<'static, str>,
    /// The output of [`encode_message`].
    value: Option<Bytes>,
}

impl Variant {
    pub(crate) const fn unit(name: &'static str) -> Self {
        Self { name: Cow::Borrowed(name), value: None }
    }

    pub(crate) fn new(name: &'static str, value: &impl Serialize) -> Self {
        Self { name: Cow::Borrowed(name), value: Some(encode_message(value)) }
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// Returns the encoded value, if the variant has this name.
    pub(crate) fn encoded(&self, name: &str) -> Option<&Bytes> {
        self.value.as_ref().filter(|_value| self.name == name)
    }

    /// Returns the value, if the variant has this name and the value is well-formed.
    pub(crate) fn decode<T: DeserializeOwned>(&self, name: &str) -> Option<T> {
        decode_message(self.encoded(name)?)
    }
}

impl Serialize for Variant {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Some(value) = &self.value else { return serializer.serialize_str(&self.name) };
        let mut value = rmp_serde::Deserializer::from_read_ref(&value[1..]);
        serializer.collect_map([(&self.name, Transcoder::new(&mut value))])
    }
}

impl<'de> Deserialize<'de> for Variant {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(VariantVisitor)
    }
}

struct VariantVisitor;

impl<'de> Visitor<'de> for VariantVisitor {
    type Value = Variant;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a name, or a map with one entry")
    }

    fn visit_str<E: de::Error>(self, name: &str) -> Result<Variant, E> {
        Ok(Variant { name: name.to_owned().into(), value: None })
    }

    fn visit_map<M: MapAccess<'de>>(self, mut map: M) -> Result<Variant, M::Error> {
        let name: String = map.next_key()?.ok_or_else(|| de::Error::invalid_length(0, &self))?;
        Ok(Variant { name: name.into(), value: Some(map.next_value_seed(EncodedValue)?) })
    }
}

/// Copies any value into a message of its own.
struct EncodedValue;

impl<'de> DeserializeSeed<'de> for EncodedValue {
    type Value = Bytes;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Bytes, D::Error> {
        let mut message = vec![PROTOCOL_VERSION];
        transcode(deserializer, &mut rmp_serde::Serializer::new(&mut message)).map_err(de::Error::custom)?;
        Ok(message.into())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
    enum Typed {
        Unit,
        Value(Box<Sample>),
    }

    #[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
    struct Sample {
        id: u128,
        amounts: BTreeMap<u32, i64>,
        share: (f32, f64),
        bytes: Bytes,
        missing: Option<String>,
        nested: Vec<Typed>,
    }

    #[test]
    fn variant_has_the_bytes_of_an_enum() {
        let mut sample = Sample {
            id: u128::MAX - 1,
            amounts: BTreeMap::from([(1, -1), (70_000, i64::MIN), (3, i64::MAX)]),
            share: (0.1, 0.2),
            bytes: Bytes::from_static(&[0xc1, 0xff]),
            missing: None,
            nested: vec![Typed::Unit],
        };
        sample.nested.push(Typed::Value(Box::new(sample.clone())));
        let with_value = (Variant::new("Value", &sample), Typed::Value(Box::new(sample)));
        for (variant, typed) in [with_value, (Variant::unit("Unit"), Typed::Unit)] {
            assert_eq!(encode_message(&variant), encode_message(&typed));
            assert_eq!(decode_message(&encode_message(&typed)), Some(variant));
        }
    }

    #[test]
    fn map_with_another_number_of_entries_is_rejected() {
        for entries in [BTreeMap::new(), BTreeMap::from([("First", 1), ("Second", 2)])] {
            assert_eq!(decode_message::<Variant>(&encode_message(&entries)), None);
        }
    }
}
