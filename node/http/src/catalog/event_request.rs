//! The body of a request that creates or updates an event: the released [`EventForm`] and the note for visitors.
//!
//! `#[serde(flatten)]` would accept unknown fields and lose the JSON pointer of an error, so the note is taken out while
//! the form is being read.

use std::fmt;

use marquee_formats::forms::EventForm;
use marquee_state::catalog::validation::VISITOR_NOTE_CHARS_MAX;
use serde::de::value::{MapAccessDeserializer, StringDeserializer};
use serde::de::{DeserializeSeed, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::{Value, json};

const NOTE_FIELD: &str = "visitor_note";

#[derive(Debug)]
pub(crate) struct EventRequest {
    pub(crate) form: EventForm,
    /// `None` keeps the stored note, and an empty text removes it.
    pub(crate) visitor_note: Option<String>,
}

/// Adds the note to the schema `EventForm`.
pub(crate) fn describe_visitor_note(document: &mut Value) {
    document["components"]["schemas"]["EventForm"]["properties"][NOTE_FIELD] = json!({
        "type": ["string", "null"],
        "description": format!(
            "Plain text of at most {VISITOR_NOTE_CHARS_MAX} characters for confirmations, tickets and reminders. It is \
             public. In an update, omit it to keep the current note, or send an empty string to remove it."
        ),
    });
}

impl<'de> Deserialize<'de> for EventRequest {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(RequestVisitor)
    }
}

struct RequestVisitor;

impl<'de> Visitor<'de> for RequestVisitor {
    type Value = EventRequest;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("struct EventForm")
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<EventRequest, A::Error> {
        let mut fields = FormFields { map, visitor_note: None };
        let form = EventForm::deserialize(MapAccessDeserializer::new(&mut fields))?;
        Ok(EventRequest { form, visitor_note: fields.visitor_note })
    }
}

/// The fields of a request, without the note.
struct FormFields<A> {
    map: A,
    visitor_note: Option<String>,
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for FormFields<A> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, mut seed: K) -> Result<Option<K::Value>, A::Error> {
        loop {
            match self.map.next_key_seed(KeySeed(seed))? {
                None => return Ok(None),
                Some(Key::Form(key)) => return Ok(Some(key)),
                Some(Key::Note(unused)) => {
                    self.visitor_note = self.map.next_value()?;
                    seed = unused;
                }
            }
        }
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, A::Error> {
        self.map.next_value_seed(seed)
    }
}

/// Passes every key except the note's to the form's own seed.
struct KeySeed<K>(K);

enum Key<K, F> {
    Form(F),
    Note(K),
}

impl<'de, K: DeserializeSeed<'de>> DeserializeSeed<'de> for KeySeed<K> {
    type Value = Key<K, K::Value>;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Self::Value, D::Error> {
        let name = String::deserialize(deserializer)?;
        if name == NOTE_FIELD {
            return Ok(Key::Note(self.0));
        }
        self.0.deserialize(StringDeserializer::<D::Error>::new(name)).map(Key::Form)
    }
}
