//! Patches stored venues and events with the fields that a file states.

use marquee_state::catalog::entity::{Event, EventDetails, Venue, VenueDetails};
use serde_json::json;

use super::fields::{ImportField, compare_forms};
use crate::forms::{EventForm, VenueForm};
use crate::import::check::{CheckedEvent, CheckedVenue};

/// Builds details in which each field comes from the file if it is stated there, and else from the stored record.
macro_rules! patched {
    ($details:ident, $checked:expr, $stored:expr, [$($field:ident),*]) => {
        $details {
            $($field: {
                let is_stated = $checked.stated.as_ref().is_none_or(|names| names.contains(stringify!($field)));
                Clone::clone(if is_stated { &$checked.facts.$field } else { &$stored.facts.$field })
            },)*
        }
    };
}

impl CheckedVenue {
    /// Returns the stored venue's details, with the fields that the file states replaced.
    pub fn patch(&self, stored: &Venue) -> VenueDetails {
        patched!(
            VenueDetails,
            self,
            stored,
            [name, kind, address, city, region, country, zip, point, time_zone, tax]
        )
    }

    /// Lists the fields that [`patch`](Self::patch) changes, with their old and new values.
    pub fn changed_fields(&self, stored: &Venue) -> Vec<ImportField> {
        let after = Venue { facts: self.patch(stored), ..stored.clone() };
        compare_forms(&json!(VenueForm::from_venue(stored)), &json!(VenueForm::from_venue(&after)))
    }
}

impl CheckedEvent {
    /// Returns the stored event's details, with the fields that the file states replaced.
    pub fn patch(&self, stored: &Event) -> EventDetails {
        patched!(
            EventDetails,
            self,
            stored,
            [
                kind,
                title,
                description,
                host,
                performers,
                genres,
                language,
                duration_min,
                age_rating,
                subtitle_languages,
                reminder_hours,
                trailer,
                waitlist_offers
            ]
        )
    }

    /// Lists the fields that [`patch`](Self::patch) changes. An event that the file only refers to has none.
    pub fn changed_fields(&self, stored: &Event) -> Vec<ImportField> {
        if !self.is_from_file {
            return Vec::new();
        }
        let after = Event { facts: self.patch(stored), ..stored.clone() };
        compare_forms(&json!(EventForm::from_event(stored)), &json!(EventForm::from_event(&after)))
    }
}
