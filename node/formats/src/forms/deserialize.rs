//! Deserializes JSON into a form and reports the position of any mismatch.

use marquee_state::catalog::validation::FieldFault;
use serde::de::DeserializeOwned;
use serde_json::Value;
use serde_path_to_error::{Path, Segment};

/// Deserializes a form.
///
/// # Errors
/// Fails if `value` does not match the form's schema. The error's pointer is relative to `value`.
pub fn deserialize_form<T: DeserializeOwned>(value: Value) -> Result<T, FieldFault> {
    serde_path_to_error::deserialize(value).map_err(|error| FieldFault {
        pointer: to_json_pointer(error.path()),
        detail: error.inner().to_string(),
    })
}

/// Converts a path to a JSON pointer (RFC 6901).
#[must_use]
pub fn to_json_pointer(path: &Path) -> String {
    let mut pointer = String::new();
    for segment in path.iter() {
        let name = match segment {
            Segment::Seq { index } => index.to_string(),
            Segment::Map { key } => key.replace('~', "~0").replace('/', "~1"),
            Segment::Enum { variant } => variant.clone(),
            Segment::Unknown => continue,
        };
        pointer.push('/');
        pointer.push_str(&name);
    }
    pointer
}
