//! Golden-bytes tests and sample values for stored types.
//!
//! `#[derive(Stored)]` generates a test that calls [`assert_golden`], so no stored type can lack one. A crate's
//! `golden.txt` has a line for each struct or variant at each length that it can be read at:
//!
//! ```text
//! order::Buyer/4 4 0123456789ab
//! ```
//!
//! The columns are the type with its variant and number of named fields, the feature level of a sample that sets all of
//! those fields, and a BLAKE3 digest. The digest covers positional MessagePack, named MessagePack and JSON for every
//! combination of set and unset optional fields.
//!
//! Adding a field or a variant only adds lines. **If an existing line changes, the change breaks stored data or a rolling
//! upgrade.** The one exception is the path in the first column, after a Rust type or module is renamed.

// The tests that the derive generates refer to this crate by name.
#[cfg(test)]
extern crate self as marquee_schema_test;

mod sample;
#[cfg(test)]
mod tests;

use std::fs;
use std::path::{Path, PathBuf};

use marquee_schema::Stored;
use serde::Serialize;
use serde::de::DeserializeOwned;

use self::sample::{SampleSelector, Sampler};
pub use self::sample::{random, variant_names};

/// Compares the bytes and feature levels of `T` with its lines in the file at `path`.
///
/// # Panics
/// If they differ, or if a sample does not survive a round trip.
pub fn assert_golden<T: Stored + Serialize + DeserializeOwned>(path: &str) {
    compare_with_golden(path, std::any::type_name::<T>(), &|sampler| {
        let value = T::deserialize(sampler)?;
        let bytes = rmp_serde::to_vec(&value).map_err(sample::Error::other)?;
        let decoded: T = rmp_serde::from_slice(&bytes).map_err(sample::Error::other)?;
        let named = rmp_serde::to_vec_named(&value).map_err(sample::Error::other)?;
        assert_eq!(
            rmp_serde::to_vec_named(&decoded).ok().as_ref(),
            Some(&named),
            "a round trip changed the value"
        );
        // JSON cannot represent a map whose keys are tuples.
        let json = serde_json::to_vec(&value).unwrap_or_default();
        Ok(EncodedSample { level: value.required_level().0, bytes: [bytes, named, json].concat() })
    });
}

/// The Rust files below `folder` with their text, without tests.
///
/// # Panics
/// If a file cannot be read.
#[must_use]
#[expect(clippy::expect_used, reason = "only tests call this")]
pub fn read_rust_sources(folder: &Path) -> Vec<(PathBuf, String)> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).expect("the folder exists") {
        let path = entry.expect("the folder is readable").path();
        if path.is_dir() {
            found.extend(read_rust_sources(&path));
        } else if path.extension().is_some_and(|extension| extension == "rs")
            && !path.ends_with("tests.rs")
            && !path.ends_with("tests/mod.rs")
        {
            let mut source = fs::read_to_string(&path).expect("the file is readable");
            source.truncate(source.find("#[cfg(test)]\nmod tests {").unwrap_or(source.len()));
            found.push((path, source));
        }
    }
    found
}

/// One sample's feature level and its concatenated encodings in all formats.
struct EncodedSample {
    level: u16,
    bytes: Vec<u8>,
}

type EncodeFn<'a> = &'a dyn Fn(&mut Sampler) -> Result<EncodedSample, sample::Error>;

/// The part of [`assert_golden`] that is not generic, and so is compiled only once.
fn compare_with_golden(path: &str, type_name: &str, encode: EncodeFn<'_>) {
    let name = type_name.split_once("::").map_or(type_name, |(_crate, name)| name);
    let file = fs::read_to_string(path).unwrap_or_default();
    let mut golden: Vec<_> =
        file.lines().filter(|line| line.split(['.', '/']).next() == Some(name)).collect();
    let mut actual = golden_lines(name, encode);
    golden.sort_unstable();
    actual.sort_unstable();
    let missing = golden.iter().filter(|line| !actual.iter().any(|actual| actual == *line));
    let added = actual.iter().filter(|line| !golden.contains(&line.as_str()));
    let difference: Vec<_> =
        missing.map(|line| format!("- {line}")).chain(added.map(|line| format!("+ {line}"))).collect();
    assert!(
        difference.is_empty(),
        "{name} differs from {path}.\nA `-` line means that existing data or a feature level changed: undo that.\n\
         If there are only `+` lines, add them to the file.\n{}\n",
        difference.join("\n")
    );
}

fn golden_lines(name: &str, encode: EncodeFn<'_>) -> Vec<String> {
    let mut sampler = Sampler::default();
    let mut lines = Vec::new();
    for variant in 0.. {
        sampler.build_sample(SampleSelector { variant, optional: 0, unset: 0 }, encode);
        let shape = sampler.shape();
        let label = shape.variants.get(variant).map(|variant| format!(".{variant}")).unwrap_or_default();
        for optional in 0..=shape.fields - shape.required {
            let mut hasher = blake3::Hasher::new();
            let mut level = 0;
            for unset in 0..1 << optional {
                let encoded = sampler.build_sample(SampleSelector { variant, optional, unset }, encode);
                hasher.update(&encoded.bytes);
                level = level.max(encoded.level);
            }
            let length = shape.required + optional;
            let digest = hasher.finalize().to_hex();
            lines.push(format!("{name}{label}/{length} {level} {}", &digest[..12]));
        }
        if variant + 1 >= shape.variants.len() {
            break;
        }
    }
    lines
}
