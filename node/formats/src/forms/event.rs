//! The input form for events.

use marquee_state::catalog::entity::EventDetails;
use marquee_state::catalog::validation::{self, FieldFaults};
use marquee_state::catalog::{Event, EventKind};

use super::macros::form;

form! {
    /// An event, such as a play, movie or concert. Used in both requests and responses.
    pub struct EventForm {
        /// Your own identifier, unique among your events. Importing the same key again does not create a
        /// duplicate.
        #[serde(default)]
        #[schema(example = "twelfth-night")]
        pub key: Option<String>,
        /// `movie`, `concert`, `theatre`, `musical`, `opera`, `dance`, `sport`, `comedy`, `family`,
        /// `festival`, `talk` or `other`. `theater` is read as `theatre`. Defaults to `movie` under `/v1/movies`.
        #[serde(default)]
        #[schema(example = "theatre")]
        pub kind: Option<String>,
        /// URL of the trailer (`https` or `http`). In an update, omit it to keep the current URL, or send an
        /// empty string to remove it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub trailer: Option<String>,
        /// Whether freed seats are held for the earliest party on the waitlist that fits them. In an update, omit it
        /// to keep the setting; `false` deletes the waiting entries. Omitted from responses when false.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub waitlist_offers: Option<bool>,
    } with fields of EventDetails {
        /// Title of the event.
        #[schema(example = "Twelfth Night")]
        pub title: String,
        /// Short description.
        #[serde(default)]
        pub description: String,
        /// Presenter of the event.
        #[serde(default)]
        pub host: String,
        /// Names of the performers.
        #[serde(default)]
        pub performers: Vec<String>,
        /// Genres of the event.
        #[serde(default)]
        pub genres: Vec<String>,
        /// Spoken language, as a BCP 47 tag.
        #[serde(default)]
        #[schema(example = "en")]
        pub language: String,
        /// Languages of the subtitles or surtitles, as BCP 47 tags.
        #[serde(default)]
        #[schema(example = json!(["de", "fr"]))]
        pub subtitle_languages: Vec<String>,
        /// Duration in minutes.
        #[serde(default)]
        pub duration_min: Option<u32>,
        /// Age rating, in the country's own rating system.
        #[serde(default)]
        pub age_rating: String,
        /// Hours before a performance at which ticket holders get a reminder: 3 to 336, or 0 for no reminder.
        /// By default the reminder is sent the day before.
        #[serde(default)]
        #[schema(example = 72)]
        pub reminder_hours: Option<u16>,
    }
}

impl EventForm {
    /// Builds the form for an existing event.
    #[must_use]
    pub fn from_event(event: &Event) -> Self {
        let others = Self {
            key: event.stamp.key.clone(),
            kind: Some(event.facts.kind.word().to_owned()),
            trailer: Some(event.facts.trailer.clone()).filter(|trailer| !trailer.is_empty()),
            waitlist_offers: event.facts.waitlist_offers.then_some(true),
            ..Self::default()
        };
        others.with_facts(&event.facts)
    }

    /// Validates the form and converts it, adding errors to `faults`. `usual` is the default kind.
    pub fn validate(&self, default: Option<EventKind>, faults: &mut FieldFaults) -> Option<EventDetails> {
        faults.check_external_key(self.key.as_deref());
        let kind = match (&self.kind, default) {
            (Some(word), _) => faults.ok_or_record("/kind", word.parse::<EventKind>()),
            (None, Some(default)) => Some(default),
            (None, None) => {
                faults.add("/kind", "is required, for example concert");
                None
            }
        };
        let mut facts =
            self.add_to(EventDetails { kind: kind.unwrap_or_default(), ..EventDetails::default() });
        facts.trailer = self.trailer.clone().unwrap_or_default();
        facts.waitlist_offers = self.waitlist_offers.unwrap_or_default();
        validation::validate_event(&mut facts, faults);
        kind.map(|_known| facts)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invisible_characters_are_stripped_from_title() {
        let facts = |title: &str| {
            let form = EventForm {
                title: title.to_owned(),
                performers: vec!["\u{feff}Ada".to_owned()],
                ..EventForm::default()
            };
            let mut faults = FieldFaults::default();
            let facts = form.validate(Some(EventKind::Talk), &mut faults).unwrap();
            (facts, faults.finish())
        };
        let (hamlet, faults) = facts("\u{202e}Hamlet\u{200b}");
        assert_eq!((hamlet.title.as_str(), hamlet.performers[0].as_str(), faults), ("Hamlet", "Ada", Ok(())));
        let (_nothing, faults) = facts("\u{200b}\u{2060}");
        assert_eq!(faults.unwrap_err()[0].detail, "must not be empty");
    }
}
