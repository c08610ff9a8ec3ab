//! An event as it is written down.

use marquee_state::catalog::checks::{self, Faults};
use marquee_state::catalog::entity::EventFacts;
use marquee_state::catalog::{Event, EventKind};

use super::written::form;

form! {
    /// An event: what is shown. Programs write it so, and read it so.
    pub struct EventForm {
        /// Your own name for it, unique among your events: importing twice makes it once.
        #[serde(default)]
        #[schema(example = "twelfth-night")]
        pub key: Option<String>,
        /// `movie`, `concert`, `theatre`, `musical`, `opera`, `dance`, `sport`, `comedy`, `family`, `festival`, `talk` or
        /// `other`. Under `/v1/movies` it is `movie` unless it is said.
        #[serde(default)]
        #[schema(example = "theatre")]
        pub kind: Option<String>,
        /// The web address of its trailer, `https` or `http`. Left out of a change, it stays; an empty one removes it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub trailer: Option<String>,
    } with fields of EventFacts {
        /// Its title.
        #[schema(example = "Twelfth Night")]
        pub title: String,
        /// Some sentences.
        #[serde(default)]
        pub description: String,
        /// Who presents it.
        #[serde(default)]
        pub host: String,
        /// Who performs.
        #[serde(default)]
        pub performers: Vec<String>,
        /// Its genres.
        #[serde(default)]
        pub genres: Vec<String>,
        /// The language that is spoken, as a BCP 47 tag.
        #[serde(default)]
        #[schema(example = "en")]
        pub language: String,
        /// The languages of its subtitles or surtitles, as BCP 47 tags.
        #[serde(default)]
        #[schema(example = json!(["de", "fr"]))]
        pub subtitle_languages: Vec<String>,
        /// How long it lasts, in minutes.
        #[serde(default)]
        pub duration_min: Option<u32>,
        /// For whom it is fit, in the words of its country.
        #[serde(default)]
        pub age_rating: String,
        /// How many hours before a date people are reminded: 3 to 336, or 0 for not at all. Unless it is said, it is on the day
        /// before.
        #[serde(default)]
        #[schema(example = 72)]
        pub reminder_hours: Option<u16>,
    }
}

impl EventForm {
    /// What is told of an event.
    #[must_use]
    pub fn of(event: &Event) -> Self {
        let others = Self {
            key: event.stamp.key.clone(),
            kind: Some(event.facts.kind.word().to_owned()),
            trailer: Some(event.facts.trailer.clone()).filter(|trailer| !trailer.is_empty()),
            ..Self::default()
        };
        others.with_facts(&event.facts)
    }

    /// The facts, if nothing is wrong with them. `usual` is the kind when the form names none.
    pub fn facts(&self, usual: Option<EventKind>, faults: &mut Faults) -> Option<EventFacts> {
        faults.key(self.key.as_deref());
        let kind = match (&self.kind, usual) {
            (Some(word), _) => faults.take("/kind", word.parse::<EventKind>()),
            (None, Some(usual)) => Some(usual),
            (None, None) => {
                faults.add("/kind", "must be said, such as concert");
                None
            }
        };
        let mut facts = self.add_to(EventFacts { kind: kind.unwrap_or_default(), ..EventFacts::default() });
        facts.trailer = self.trailer.clone().unwrap_or_default();
        checks::event(&mut facts, faults);
        kind.map(|_known| facts)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_nobody_sees_is_no_title() {
        let facts = |title: &str| {
            let form = EventForm {
                title: title.to_owned(),
                performers: vec!["\u{feff}Ada".to_owned()],
                ..EventForm::default()
            };
            let mut faults = Faults::default();
            let facts = form.facts(Some(EventKind::Talk), &mut faults).unwrap();
            (facts, faults.finish())
        };
        let (hamlet, faults) = facts("\u{202e}Hamlet\u{200b}");
        assert_eq!((hamlet.title.as_str(), hamlet.performers[0].as_str(), faults), ("Hamlet", "Ada", Ok(())));
        let (_nothing, faults) = facts("\u{200b}\u{2060}");
        assert_eq!(faults.unwrap_err()[0].detail, "must not be empty");
    }
}
