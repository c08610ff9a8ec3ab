//! The body of a request that creates or updates an event: the [`EventForm`], the note for visitors and the
//! ticket policy.
//!
//! `#[serde(flatten)]` would accept unknown fields and lose the JSON pointer of an error, so the other fields are taken
//! out while the form is being read.

use std::fmt;

use marquee_formats::forms::EventForm;
use marquee_state::catalog::EventKind;
use marquee_state::catalog::terms::{NAME_DEADLINE_HOURS_MAX, TicketPolicy};
use marquee_state::catalog::validation::{
    DESCRIPTION_CHARS_MAX, DURATION_MINUTES_RANGE, KEY_CHARS_MAX, LIST_ITEMS_MAX, REMINDER_HOURS_RANGE,
    TEXT_CHARS_MAX, TRAILER_CHARS_MAX, VISITOR_NOTE_CHARS_MAX,
};
use serde::de::value::{MapAccessDeserializer, StringDeserializer};
use serde::de::{DeserializeSeed, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Value, json};
use utoipa::ToSchema;

use crate::constraints::constraints;

const NOTE_FIELD: &str = "visitor_note";
const POLICY_FIELD: &str = "ticket_policy";

#[derive(Debug)]
pub(crate) struct EventRequest {
    pub(crate) form: EventForm,
    /// `None` keeps the stored note, and an empty text removes it.
    pub(crate) visitor_note: Option<String>,
    /// `None` keeps the stored policy.
    pub(crate) policy: Option<TicketPolicy>,
}

/// An event's rules for names on tickets and for transfers. They restrict buyers and ticket holders, but not staff.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
#[schema(as = TicketPolicy)]
pub(crate) struct TicketPolicyBody {
    /// Whether the shop's checkout requires a name for each ticket. API clients may omit the names.
    attendee_names: bool,
    /// Buyers can change the names until this many hours before the start.
    name_deadline_hours: u16,
    /// Whether buyers and holders can transfer tickets. Pending transfers can always be accepted.
    transfers: bool,
}

impl Default for TicketPolicyBody {
    fn default() -> Self {
        TicketPolicy::default().into()
    }
}

impl From<TicketPolicy> for TicketPolicyBody {
    fn from(policy: TicketPolicy) -> Self {
        Self {
            attendee_names: policy.asks_for_names,
            name_deadline_hours: policy.name_deadline_hours,
            transfers: !policy.forbids_transfers,
        }
    }
}

impl From<TicketPolicyBody> for TicketPolicy {
    fn from(body: TicketPolicyBody) -> Self {
        Self {
            asks_for_names: body.attendee_names,
            name_deadline_hours: body.name_deadline_hours,
            forbids_transfers: !body.transfers,
        }
    }
}

/// Adds the note and the policy to the schema `EventForm`.
pub(crate) fn describe_added_fields(document: &mut Value) {
    let schemas = &mut document["components"]["schemas"];
    schemas["TicketPolicy"]["properties"]["name_deadline_hours"]["maximum"] = json!(NAME_DEADLINE_HOURS_MAX);
    schemas["EventForm"]["properties"][POLICY_FIELD] = json!({
        "$ref": "#/components/schemas/TicketPolicy",
        "description": "The rules for names and transfers. In an update, omit it to keep the current ones.",
    });
    schemas["EventForm"]["properties"][NOTE_FIELD] = json!({
        "type": ["string", "null"],
        "description": format!(
            "Plain text of at most {VISITOR_NOTE_CHARS_MAX} characters for confirmations, tickets and reminders. Only the \
             seller and ticket holders get it. In an update, omit it to keep the current note, or send an empty string to remove it."
        ),
    });
}

constraints!(EventForm {
    key: non_blank_line(KEY_CHARS_MAX),
    kind: one_of(EventKind::ALL.iter().map(|kind| kind.word())),
    title: non_blank_line(TEXT_CHARS_MAX),
    description: optional_text(DESCRIPTION_CHARS_MAX),
    host: optional_line(TEXT_CHARS_MAX),
    performers: array_of(0..=LIST_ITEMS_MAX, non_blank_line(TEXT_CHARS_MAX)),
    genres: array_of(0..=LIST_ITEMS_MAX, non_blank_line(TEXT_CHARS_MAX)),
    language: optional_line(TEXT_CHARS_MAX),
    subtitle_languages: array_of(0..=LIST_ITEMS_MAX, non_blank_line(TEXT_CHARS_MAX)),
    duration_min: number_range(DURATION_MINUTES_RANGE),
    age_rating: optional_line(TEXT_CHARS_MAX),
    reminder_hours: number_range(0..=*REMINDER_HOURS_RANGE.end()),
    visitor_note: optional_text(VISITOR_NOTE_CHARS_MAX),
    trailer: combine_constraints(
        length_range(0..=TRAILER_CHARS_MAX),
        optional_url("https://example.com/trailer")
    )
});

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
        let mut fields = FormFields { map, visitor_note: None, policy: None };
        let form = EventForm::deserialize(MapAccessDeserializer::new(&mut fields))?;
        Ok(EventRequest { form, visitor_note: fields.visitor_note, policy: fields.policy.map(Into::into) })
    }
}

/// The fields of a request, without the note and the policy.
struct FormFields<A> {
    map: A,
    visitor_note: Option<String>,
    policy: Option<TicketPolicyBody>,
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
                Some(Key::Policy(unused)) => {
                    self.policy = self.map.next_value()?;
                    seed = unused;
                }
            }
        }
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, A::Error> {
        self.map.next_value_seed(seed)
    }
}

/// Passes every key except those of the note and the policy to the form's own seed.
struct KeySeed<K>(K);

enum Key<K, F> {
    Form(F),
    Note(K),
    Policy(K),
}

impl<'de, K: DeserializeSeed<'de>> DeserializeSeed<'de> for KeySeed<K> {
    type Value = Key<K, K::Value>;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Self::Value, D::Error> {
        let name = String::deserialize(deserializer)?;
        if name == NOTE_FIELD {
            return Ok(Key::Note(self.0));
        }
        if name == POLICY_FIELD {
            return Ok(Key::Policy(self.0));
        }
        self.0.deserialize(StringDeserializer::<D::Error>::new(name)).map(Key::Form)
    }
}
