//! Lenient access to JSON values that tracks their position. Errors are recorded and parsing continues.

use marquee_state::catalog::validation::FieldFaults;

use crate::json_document::{JsonDocument, JsonValue};

/// A JSON value with its pointer.
#[derive(Clone)]
pub(super) struct JsonNode<'v> {
    pub(super) value: JsonValue<'v>,
    pub(super) pointer: String,
}

impl<'v> JsonNode<'v> {
    /// Returns the root of a document.
    pub(super) fn root(document: &'v JsonDocument) -> Self {
        Self { value: document.root(), pointer: String::new() }
    }

    /// Returns a member, unless it is missing or null.
    pub(super) fn get(&self, name: &str) -> Option<Self> {
        let value = self.value.get(name).filter(|value| !value.is_null())?;
        Some(Self {
            value,
            pointer: format!("{}/{}", self.pointer, name.replace('~', "~0").replace('/', "~1")),
        })
    }

    /// Returns a required member, recording an error if it is missing.
    pub(super) fn require(&self, name: &str, faults: &mut FieldFaults) -> Option<Self> {
        let found = self.get(name);
        if found.is_none() {
            faults.add(&*self.pointer, format!("must have \"{name}\""));
        }
        found
    }

    /// Returns the items of an array. For any other value, records an error and returns nothing.
    pub(super) fn items(&self, faults: &mut FieldFaults) -> Vec<Self> {
        if !self.value.is_list() {
            faults.add(&*self.pointer, "must be a list");
        }
        let item = |(nth, value)| Self { value, pointer: format!("{}/{nth}", self.pointer) };
        self.value.items().enumerate().map(item).collect()
    }

    /// Returns the items of an array, or else the value itself.
    pub(super) fn one_or_many(&self) -> Vec<Self> {
        if self.value.is_list() { self.items(&mut FieldFaults::default()) } else { vec![self.clone()] }
    }

    /// Returns a string. Numbers are accepted too, because people write row 1 without quotes.
    pub(super) fn text(&self, faults: &mut FieldFaults) -> Option<String> {
        let text =
            self.value.as_str().map(str::to_owned).or_else(|| Some(self.value.as_number()?.to_string()));
        if text.is_none() {
            faults.add(&*self.pointer, "must be a string");
        }
        text
    }

    /// Returns a finite number, or records an error.
    pub(super) fn number(&self, faults: &mut FieldFaults) -> Option<f64> {
        let number = self.value.as_number().and_then(|number| number.as_f64());
        if number.is_none() {
            faults.add(&*self.pointer, "must be a number");
        }
        number
    }
}
