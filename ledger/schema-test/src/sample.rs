//! Builds sample values of any type by acting as its deserializer.
//!
//! For golden tests, only the outermost struct or enum varies. Nested structs get their required fields and nested enums
//! a fixed variant, so extending one type does not change the samples of the types that contain it.

use std::collections::BTreeMap;
use std::fmt;

use serde::de::value::U32Deserializer;
use serde::de::{self, DeserializeOwned, DeserializeSeed, Visitor};

/// A random value of `T`. Each string in it is empty or one of `words`.
///
/// # Panics
/// If `T` rejects 10,000 attempts in a row.
#[must_use]
pub fn random<T: DeserializeOwned>(seed: u64, words: &'static [&'static str]) -> T {
    let mut rng = fastrand::Rng::with_seed(seed);
    // Leave many fields unset. If all were set, the newest field would determine the required feature level
    // and hide mistakes in the levels of the others.
    let unset_percent = rng.u8(..90);
    let mut sampler =
        Sampler { random: Some(RandomSource { rng, unset_percent, words }), ..Sampler::default() };
    let value = (0..10_000).find_map(|_attempt| T::deserialize(&mut sampler).ok());
    value.unwrap_or_else(|| panic!("seed {seed} produced no valid {}", std::any::type_name::<T>()))
}

/// The names of the variants of the enum `T`.
#[must_use]
pub fn variant_names<T: DeserializeOwned>() -> &'static [&'static str] {
    let mut sampler = Sampler::default();
    // The shape is known even if the first variant cannot be sampled.
    let _sample = T::deserialize(&mut sampler);
    sampler.shape.variants
}

/// Selects one sample of the outermost type.
#[derive(Clone, Copy, Default)]
pub(crate) struct SampleSelector {
    pub(crate) variant: usize,
    /// The number of optional fields that are present.
    pub(crate) optional: usize,
    /// Bit mask of the present optional fields that are empty, zero or `None`.
    pub(crate) unset: u32,
}

/// The outermost type, as observed while the last sample was built.
#[derive(Clone, Copy, Default)]
pub(crate) struct TypeShape {
    pub(crate) variants: NameList,
    /// The number of named fields.
    pub(crate) fields: usize,
    /// The number of named fields that have no default.
    pub(crate) required: usize,
}

type NameList = &'static [&'static str];

#[derive(Default)]
pub(crate) struct Sampler {
    choice: SampleSelector,
    shape: TypeShape,
    /// The number of required fields per record, learned from rejected attempts.
    required: BTreeMap<(&'static str, NameList), usize>,
    is_nested: bool,
    is_unset: bool,
    /// Gives each scalar a different value, so that misplaced fields are detected.
    counter: u8,
    random: Option<RandomSource>,
}

struct RandomSource {
    rng: fastrand::Rng,
    unset_percent: u8,
    words: NameList,
}

#[derive(Debug)]
pub(crate) enum Error {
    /// A record ended before its last required field.
    TooShort,
    /// The sampler has discovered another required field and must build the sample again.
    Retry,
    Other(String),
}

impl Sampler {
    /// Builds the chosen sample with `build`.
    pub(crate) fn build_sample<T>(
        &mut self,
        choice: SampleSelector,
        build: &dyn Fn(&mut Self) -> Result<T, Error>,
    ) -> T {
        loop {
            *self = Self { choice, required: std::mem::take(&mut self.required), ..Self::default() };
            match build(self) {
                Ok(value) => return value,
                Err(Error::Retry) => {}
                Err(error) => panic!("failed to build a sample: {error}"),
            }
        }
    }

    pub(crate) const fn shape(&self) -> TypeShape {
        self.shape
    }

    fn should_set_value(&mut self) -> bool {
        self.random.as_mut().map_or(!self.is_unset, |random| random.rng.u8(..100) >= random.unset_percent)
    }

    fn next_number(&mut self) -> u8 {
        self.counter = self.random.as_mut().map_or(self.counter % 250 + 1, |random| random.rng.u8(1..));
        if self.should_set_value() { self.counter } else { 0 }
    }

    /// Returns the next `u8`. Unless the sample is random, it is at most 5, so that it is also a valid review
    /// rating.
    fn next_byte(&mut self) -> u8 {
        let number = self.next_number();
        if number == 0 || self.random.is_some() { number } else { number % 5 + 1 }
    }

    /// Returns the next string. Unless the sample is random, it is empty or three capital letters, which are
    /// also a valid currency code.
    fn next_string(&mut self) -> String {
        match (self.next_number(), &self.random) {
            (0, _) => String::new(),
            (number, Some(random)) => random.words[usize::from(number) % random.words.len()].to_owned(),
            (number, None) => [b'A', b'A' + number / 26, b'A' + number % 26].map(char::from).iter().collect(),
        }
    }

    fn pick_variant(&mut self, variants: NameList) -> usize {
        if let Some(random) = &mut self.random {
            random.rng.usize(..variants.len())
        } else if self.is_nested {
            // Always use the first variant of a nested enum. The enum has its own golden test, and adding a
            // variant must not change the golden bytes of the types that contain it.
            0
        } else {
            self.shape.variants = variants;
            self.choice.variant
        }
    }

    fn item_access(&mut self, count: usize) -> ItemAccess<'_> {
        self.is_nested = true;
        ItemAccess { sampler: self, count, unset: 0 }
    }

    fn collection_access(&mut self) -> ItemAccess<'_> {
        let count = if self.should_set_value() { 2 } else { 0 };
        self.item_access(count)
    }

    fn field_access(&mut self, name: &'static str, fields: NameList) -> ItemAccess<'_> {
        let required = self.required.get(&(name, fields)).copied().unwrap_or(0);
        if self.random.is_some() {
            return self.item_access(fields.len());
        }
        if self.is_nested {
            return self.item_access(required);
        }
        self.shape = TypeShape { fields: fields.len(), required, ..self.shape };
        let SampleSelector { optional, unset, .. } = self.choice;
        ItemAccess { unset: u128::from(unset) << required, ..self.item_access(required + optional) }
    }

    fn learn_required_field(&mut self, name: &'static str, fields: NameList, error: Error) -> Error {
        let Error::TooShort = error else { return error };
        *self.required.entry((name, fields)).or_default() += 1;
        Error::Retry
    }
}

macro_rules! numbers {
    ($($method:ident $visit:ident),+) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            visitor.$visit(self.next_number().into())
        }
    )+};
}

impl<'de> de::Deserializer<'de> for &mut Sampler {
    type Error = Error;

    numbers! {
        deserialize_u16 visit_u16, deserialize_u32 visit_u32, deserialize_u64 visit_u64, deserialize_u128 visit_u128,
        deserialize_i16 visit_i16, deserialize_i32 visit_i32, deserialize_i64 visit_i64, deserialize_f64 visit_f64
    }

    serde::forward_to_deserialize_any!(i8 i128 f32 char identifier ignored_any);

    fn is_human_readable(&self) -> bool {
        false
    }

    fn deserialize_any<V: Visitor<'de>>(self, _visitor: V) -> Result<V::Value, Error> {
        Err(Error::other("the sampler does not support this type"))
    }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_bool(self.should_set_value())
    }

    fn deserialize_u8<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_u8(self.next_byte())
    }

    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_str(&self.next_string())
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_str(visitor)
    }

    /// Produces 16 bytes, so that the value is also a valid id.
    fn deserialize_bytes<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_bytes(&u128::from(self.next_number()).to_be_bytes())
    }

    fn deserialize_byte_buf<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_bytes(visitor)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.is_nested = true;
        if self.should_set_value() { visitor.visit_some(self) } else { visitor.visit_none() }
    }

    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_unit()
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(self, _name: &str, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_unit()
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _name: &str, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_seq(self.item_access(1))
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_seq(self.collection_access())
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_map(self.collection_access())
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_seq(self.item_access(length))
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        _name: &str,
        length: usize,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_seq(self.item_access(length))
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        fields: NameList,
        visitor: V,
    ) -> Result<V::Value, Error> {
        match visitor.visit_seq(self.field_access(name, fields)) {
            Err(error) => Err(self.learn_required_field(name, fields, error)),
            value => value,
        }
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _name: &str,
        variants: NameList,
        visitor: V,
    ) -> Result<V::Value, Error> {
        let index = self.pick_variant(variants);
        visitor.visit_enum(SampledVariant { sampler: self, index: index as u32, name: variants[index] })
    }
}

/// The fields of a record, or the elements of a collection.
struct ItemAccess<'s> {
    sampler: &'s mut Sampler,
    count: usize,
    /// A bit for each remaining item that is unset, lowest first.
    unset: u128,
}

impl<'de> de::SeqAccess<'de> for ItemAccess<'_> {
    type Error = Error;

    fn next_element_seed<T: DeserializeSeed<'de>>(&mut self, seed: T) -> Result<Option<T::Value>, Error> {
        if self.count == 0 {
            return Ok(None);
        }
        let was_unset = self.sampler.is_unset;
        self.sampler.is_unset |= self.unset & 1 == 1;
        (self.count, self.unset) = (self.count - 1, self.unset >> 1);
        let item = seed.deserialize(&mut *self.sampler)?;
        self.sampler.is_unset = was_unset;
        Ok(Some(item))
    }
}

impl<'de> de::MapAccess<'de> for ItemAccess<'_> {
    type Error = Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, Error> {
        de::SeqAccess::next_element_seed(self, seed)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, Error> {
        seed.deserialize(&mut *self.sampler)
    }
}

struct SampledVariant<'s> {
    sampler: &'s mut Sampler,
    index: u32,
    name: &'static str,
}

impl<'de> de::EnumAccess<'de> for SampledVariant<'_> {
    type Error = Error;
    type Variant = Self;

    fn variant_seed<V: DeserializeSeed<'de>>(self, seed: V) -> Result<(V::Value, Self), Error> {
        Ok((seed.deserialize(U32Deserializer::<Error>::new(self.index))?, self))
    }
}

impl<'de> de::VariantAccess<'de> for SampledVariant<'_> {
    type Error = Error;

    fn unit_variant(self) -> Result<(), Error> {
        Ok(())
    }

    fn newtype_variant_seed<T: DeserializeSeed<'de>>(self, seed: T) -> Result<T::Value, Error> {
        self.sampler.is_nested = true;
        seed.deserialize(self.sampler)
    }

    fn tuple_variant<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_seq(self.sampler.item_access(length))
    }

    fn struct_variant<V: Visitor<'de>>(self, fields: NameList, visitor: V) -> Result<V::Value, Error> {
        de::Deserializer::deserialize_struct(self.sampler, self.name, fields, visitor)
    }
}

impl Error {
    pub(crate) fn other(message: impl fmt::Display) -> Self {
        Self::Other(message.to_string())
    }
}

impl de::Error for Error {
    fn custom<T: fmt::Display>(message: T) -> Self {
        Self::other(message)
    }

    fn invalid_length(_length: usize, _expected: &dyn de::Expected) -> Self {
        Self::TooShort
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TooShort | Self::Retry => f.write_str("a value has the wrong length"),
            Self::Other(message) => f.write_str(message),
        }
    }
}

impl std::error::Error for Error {}
