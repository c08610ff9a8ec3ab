//! Feature levels and backward-compatible serialization for stored and replicated types.
//!
//! Commands and records are positional MessagePack, and nodes of different versions share them during a rolling
//! upgrade. `#[derive(Stored)]` takes the place of `#[derive(Serialize)]` for these types and generates three things:
//!
//! - `Serialize`, which omits added fields from the end of a record while they have their default values. A value that
//!   uses no added field therefore has the bytes that it had before the field existed.
//! - [`Stored::required_level`], the lowest feature level at which every node can read the value.
//! - A unit test that compares the type's bytes and feature levels with the crate's `golden.txt`. The crate needs
//!   `marquee-schema-test` as a development dependency.
//!
//! ```text
//! #[derive(Stored, Deserialize)]
//! #[stored(since = 0, fields = 2)]
//! struct Buyer {
//!     email: String,
//!     name: String,
//!     #[stored(since = 4)]
//!     #[serde(default)]
//!     language: String,
//! }
//! ```
//!
//! | attribute | on | meaning |
//! |---|---|---|
//! | `since = N` | every struct and enum variant | The feature level that introduced it and its original fields. |
//! | `fields = N` | every struct and enum variant, except unit and newtype ones | The number of original fields. They are always written. This number never changes. |
//! | `since = N` | every field after the original ones | The feature level that a value needs unless the field has its default. The field also needs `#[serde(default)]`, `Default` and `PartialEq`. |
//! | `level = function` | any field | A `fn(&Field) -> Level` for a field in which only some values need a higher feature level. |
//! | `prefixed` | some variants of commands, outcomes and refusals | Feature levels 13 to 22 introduced the variant behind a prefix byte; see `marquee_ledger::store::codec`. New variants have none. |
//!
//! A missing `since` is a compile error, and so is a field whose type is not `Stored`. The derive supports the serde
//! attributes `default`, `rename`, `alias`, `transparent`, `try_from`, `into` and `deserialize_with`, and rejects all others.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::SocketAddr;
use std::num::NonZeroU64;
use std::sync::Arc;

use bytes::Bytes;
pub use marquee_schema_derive::Stored;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize};

/// A feature level: the version of the rules by which a Raft group writes and applies its log.
///
/// Each release that changes a state machine's responses or stored formats adds a level. A log entry raises
/// the group's level, and the level never decreases.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Level(pub u16);

impl Level {
    /// The level of a new group.
    pub const FIRST: Self = Self(0);

    /// Whether this is [`FIRST`](Self::FIRST).
    #[must_use]
    pub const fn is_first(&self) -> bool {
        self.0 == Self::FIRST.0
    }
}

impl fmt::Display for Level {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// A type that is stored in a table or replicated through the log. Derive it; see the [crate] documentation.
pub trait Stored {
    /// The highest feature level among the variants and fields that this value uses, including nested values.
    fn required_level(&self) -> Level;

    /// The stored name of this variant, for metrics. It is empty for other types than derived enums.
    fn variant_name(&self) -> &'static str {
        ""
    }

    /// Whether this is a variant with `#[stored(prefixed)]`. Only codecs need to know.
    fn is_prefixed(&self) -> bool {
        false
    }
}

/// Implements [`Stored`] for types that have no fields or variants that could evolve, such as ids.
#[macro_export]
macro_rules! scalar {
    ($($scalar:ty),+) => {$(
        impl $crate::Stored for $scalar {
            #[inline]
            fn required_level(&self) -> $crate::Level {
                $crate::Level::FIRST
            }
        }
    )+};
}

scalar!((), bool, u8, u16, u32, u64, u128, i16, i32, i64, f64, NonZeroU64, String, Bytes, SocketAddr);

macro_rules! collections {
    ($([$($generics:tt)*] $collection:ty),+) => {$(
        impl<T: Stored, $($generics)*> Stored for $collection {
            fn required_level(&self) -> Level {
                self.iter().map(T::required_level).max().unwrap_or(Level::FIRST)
            }
        }
    )+};
}

collections!([] Option<T>, [] Vec<T>, [] BTreeSet<T>, [const N: usize] [T; N]);

impl<K: Stored, V: Stored> Stored for BTreeMap<K, V> {
    fn required_level(&self) -> Level {
        let levels = self.keys().map(K::required_level).chain(self.values().map(V::required_level));
        levels.max().unwrap_or(Level::FIRST)
    }
}

impl<T: Stored, E: Stored> Stored for Result<T, E> {
    fn required_level(&self) -> Level {
        self.as_ref().map_or_else(E::required_level, T::required_level)
    }

    fn is_prefixed(&self) -> bool {
        self.as_ref().map_or_else(E::is_prefixed, T::is_prefixed)
    }
}

impl<A: Stored, B: Stored> Stored for (A, B) {
    fn required_level(&self) -> Level {
        self.0.required_level().max(self.1.required_level())
    }
}

impl<T: Stored> Stored for Box<T> {
    fn required_level(&self) -> Level {
        T::required_level(self)
    }

    fn is_prefixed(&self) -> bool {
        T::is_prefixed(self)
    }
}

impl<T: Stored> Stored for Arc<T> {
    fn required_level(&self) -> Level {
        T::required_level(self)
    }
}

/// Deserializes the field through which an enum contains itself, and rejects another such field within it. Without
/// this limit, a deeply nested value from another node would overflow the stack.
///
/// # Errors
/// If the value is malformed or nested too deeply.
pub fn unnested<'de, D: Deserializer<'de>, T: Deserialize<'de>>(deserializer: D) -> Result<T, D::Error> {
    thread_local!(static IS_INSIDE: Cell<bool> = const { Cell::new(false) });
    if IS_INSIDE.replace(true) {
        return Err(D::Error::custom("the value is nested too deeply"));
    }
    let value = T::deserialize(deserializer);
    IS_INSIDE.set(false);
    value
}

/// Called by derived code to decide whether a value uses an added field.
#[doc(hidden)]
pub fn is_set<T: Default + PartialEq>(field: &T) -> bool {
    *field != T::default()
}
