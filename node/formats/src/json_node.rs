//! Lenient access to JSON values that tracks their position. Errors are recorded and parsing continues.

use marquee_state::catalog::validation::FieldFaults;
use serde_json::Value;

/// A JSON value with its pointer.
#[derive(Clone)]
pub(super) struct JsonNode<'v> {
    pub(super) value: &'v Value,
    pub(super) pointer: String,
}

impl<'v> JsonNode<'v> {
    /// Returns the root of a document.
    pub(super) const fn root(value: &'v Value) -> Self {
        Self { value, pointer: String::new() }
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
        match self.value {
            Value::Array(items) => {
                let item = |(nth, value)| Self { value, pointer: format!("{}/{nth}", self.pointer) };
                items.iter().enumerate().map(item).collect()
            }
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) | Value::Object(_) => {
                faults.add(&*self.pointer, "must be a list");
                Vec::new()
            }
        }
    }

    /// Returns the items of an array, or else the value itself.
    pub(super) fn one_or_many(&self) -> Vec<Self> {
        match self.value {
            Value::Array(_) => self.items(&mut FieldFaults::default()),
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) | Value::Object(_) => {
                vec![self.clone()]
            }
        }
    }

    /// Returns a string. Numbers are accepted too, because people write row 1 without quotes.
    pub(super) fn text(&self, faults: &mut FieldFaults) -> Option<String> {
        match self.value {
            Value::String(text) => Some(text.clone()),
            Value::Number(number) => Some(number.to_string()),
            Value::Null | Value::Bool(_) | Value::Array(_) | Value::Object(_) => {
                faults.add(&*self.pointer, "must be a string");
                None
            }
        }
    }

    /// Returns a finite number, or records an error.
    pub(super) fn number(&self, faults: &mut FieldFaults) -> Option<f64> {
        let number = self.value.as_f64().filter(|number| number.is_finite());
        if number.is_none() {
            faults.add(&*self.pointer, "must be a number");
        }
        number
    }
}
