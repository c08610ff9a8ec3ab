//! What the catalog knows: venues, halls, events and performances.
//!
//! An entity is its identity (id, owner, version) and its facts, which its owner writes as a whole. Instants are
//! milliseconds since 1970, UTC. The ids of halls and performances carry their venue's number, so that they route
//! themselves.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use marquee_ledger::terms::{LENGTH_USUAL_MS, Occupancy, PerformanceStatus, Price, RefundPolicy, Terms};
use marquee_ledger::{AccountId, Currency, EventId, HallId, PerformanceId, VenueId};
use marquee_replication::Level;
use marquee_schema::Stored;
use serde::Deserialize;

use super::showcase::{Picture, Showcase};
use crate::levels;

/// What every entity has.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 5)]
pub struct Stamp {
    /// Counts the writes, from 1. An update names the version that it changes.
    pub version: u64,
    /// When it was made.
    pub created_ms: u64,
    /// When it was last written.
    pub updated_ms: u64,
    /// Who may write it.
    pub owner: AccountId,
    /// The name that its owner knows it by, for imports: unique for an owner and a kind of entity.
    pub key: Option<String>,
}

/// A place where events take place.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct Venue {
    /// Its id; the id's owner field is the venue's number.
    pub id: VenueId,
    /// Version and owner.
    pub stamp: Stamp,
    /// What is told of it.
    pub facts: VenueFacts,
    /// In the order of the gallery. Of level 8.
    #[stored(since = 8)]
    #[serde(default)]
    pub pictures: Vec<Picture>,
}

/// What is told of a venue.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 9)]
pub struct VenueFacts {
    /// Its name.
    pub name: String,
    /// What it is.
    pub kind: VenueKind,
    /// Street and number.
    pub address: String,
    /// Its city.
    pub city: String,
    /// State or region, abbreviated where that is the custom. May be empty.
    pub region: String,
    /// ISO 3166 code of two letters.
    pub country: String,
    /// Postal code.
    pub zip: String,
    /// Where on earth.
    pub point: Option<Point>,
    /// Name of its time zone in the IANA database.
    pub time_zone: String,
}

/// A point on earth, in millionths of a degree: exact to eleven centimetres.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct Point {
    /// North of the equator.
    pub lat_micro: i32,
    /// East of Greenwich.
    pub lon_micro: i32,
}

/// A room with seats.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 5)]
pub struct Hall {
    /// Its id.
    pub id: HallId,
    /// Version and owner.
    pub stamp: Stamp,
    /// The venue that it is in.
    pub venue: VenueId,
    /// Its name.
    pub name: String,
    /// What is known of its seat maps without reading them: version `n` stands at `n - 1`. Never empty.
    pub maps: Vec<MapSummary>,
}

/// What is known of a seat map without reading it.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct MapSummary {
    /// The price categories; prices refer to them by index.
    pub categories: Vec<Category>,
    /// How many numbered seats it has.
    pub seats: u32,
    /// How many people its general-admission areas admit.
    pub standing: u32,
    /// How many of the seats are places for wheelchairs.
    #[serde(default)]
    pub accessible: u32,
}

/// A price category of a seat map.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct Category {
    /// What prices refer to it by.
    pub key: String,
    /// What people read.
    pub name: String,
    /// `#rrggbb`.
    pub color: String,
}

/// What is shown.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct Event {
    /// Its id.
    pub id: EventId,
    /// Version and owner: the organizer.
    pub stamp: Stamp,
    /// What is told of it.
    pub facts: EventFacts,
    /// How it is presented. Of level 8.
    #[stored(since = 8)]
    #[serde(default)]
    pub showcase: Showcase,
}

/// What is told of an event. It is written by position, up to its last field that says something.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 9)]
pub struct EventFacts {
    /// What it is.
    pub kind: EventKind,
    /// Its title.
    pub title: String,
    /// Some sentences. May be empty.
    pub description: String,
    /// Who presents it. May be empty.
    pub host: String,
    /// Who performs.
    pub performers: Vec<String>,
    /// Its genres.
    pub genres: Vec<String>,
    /// The language that is spoken, as a BCP 47 tag. May be empty.
    pub language: String,
    /// How long it lasts, in minutes.
    pub duration_min: Option<u32>,
    /// For whom it is fit, in the words of its country. May be empty.
    pub age_rating: String,
    /// The languages of its subtitles or surtitles, as BCP 47 tags.
    #[stored(since = 2)]
    #[serde(default)]
    pub subtitle_languages: Vec<String>,
    /// How many hours before its dates people are reminded: 0 if they are not, and on the day before unless it is said. Of level 6.
    #[stored(since = 6)]
    #[serde(default)]
    pub reminder_hours: Option<u16>,
    /// The web address of its trailer. May be empty. Of level 8.
    #[stored(since = 8)]
    #[serde(default)]
    pub trailer: String,
}

impl EventFacts {
    /// How long it has its hall.
    #[must_use]
    pub fn length_ms(&self) -> u64 {
        self.duration_min.map_or(LENGTH_USUAL_MS, |minutes| u64::from(minutes) * 60_000)
    }

    /// The required feature level, considering only fields up to level 8. Use [`Stored::required_level`].
    #[doc(hidden)]
    #[must_use]
    pub const fn level(&self) -> Level {
        match (self.reminder_hours, self.subtitle_languages.is_empty()) {
            _ if !self.trailer.is_empty() => levels::SHOWCASE,
            (Some(_hours), _) => levels::TIMED,
            (None, false) => levels::SUBTITLES,
            (None, true) => Level::FIRST,
        }
    }
}

/// One dated showing of an event in one hall.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 12)]
pub struct Performance {
    /// Its id.
    pub id: PerformanceId,
    /// Version and owner.
    pub stamp: Stamp,
    /// What is shown.
    pub event: EventId,
    /// The hall's venue.
    pub venue: VenueId,
    /// Where.
    pub hall: HallId,
    /// Which version of the hall's seat map is sold.
    pub seat_map_version: u32,
    /// When.
    pub schedule: Schedule,
    /// On which terms. Performances of one event mostly share them.
    pub sale: Arc<Sale>,
    /// Whether it takes place.
    pub status: PerformanceStatus,
    /// What the buyers were told when it was called off. Empty while it takes place.
    pub cancelled_because: String,
    /// When it was to start before its start was moved for the last time.
    #[serde(default)]
    pub moved_from_ms: Option<u64>,
    /// What it has for those who need it; places for wheelchairs are the hall's.
    #[serde(default)]
    pub accessibility: BTreeSet<Aid>,
    /// In which version it is shown. Of level 8.
    #[stored(since = 8)]
    #[serde(default)]
    pub formats: BTreeSet<Format>,
}

/// When a performance takes place and is sold.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct Schedule {
    /// When it starts.
    pub starts_at_ms: u64,
    /// When the doors open.
    pub doors_at_ms: Option<u64>,
    /// When the sale begins.
    pub on_sale_from_ms: u64,
    /// When it ends.
    pub on_sale_until_ms: u64,
    /// How long it has its hall; the group's home says so.
    #[stored(since = 2)]
    #[serde(default)]
    pub occupancy: Option<Occupancy>,
}

impl Schedule {
    /// A schedule with which terms can be checked while their times are not known.
    pub const NOMINAL: Self =
        Self { starts_at_ms: 1, doors_at_ms: None, on_sale_from_ms: 0, on_sale_until_ms: 1, occupancy: None };

    /// The required feature level, considering only fields up to level 8. Use [`Stored::required_level`].
    #[doc(hidden)]
    #[must_use]
    pub const fn level(&self) -> Level {
        if self.occupancy.is_none() { Level::FIRST } else { levels::HALLS }
    }

    /// Whether others are meant to be in the hall at the same time.
    #[must_use]
    pub fn shares_hall(&self) -> bool {
        self.occupancy.is_some_and(|occupancy| occupancy.is_shared)
    }

    /// From when on nobody can buy: the sale is over, or the performance is.
    #[must_use]
    pub fn sold_until_ms(&self) -> u64 {
        self.occupancy.map_or(u64::MAX, |occupancy| occupancy.sold_until_ms()).min(self.on_sale_until_ms)
    }

    /// Until when the hall is taken.
    #[must_use]
    pub fn hall_until_ms(&self) -> u64 {
        let usual_ms = self.starts_at_ms.saturating_add(LENGTH_USUAL_MS);
        self.occupancy.map_or(usual_ms, |occupancy| occupancy.until_ms)
    }
}

/// The terms on which a performance is sold.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 6)]
pub struct Sale {
    /// Of all prices.
    pub currency: Currency,
    /// Keys of the concessions; the first is the default.
    pub concessions: Vec<String>,
    /// By index of the seat map's categories and of the concessions.
    pub prices: Vec<Price>,
    /// When a buyer gets how much back.
    pub refund: RefundPolicy,
    /// The most live tickets of one customer; 0 for no limit.
    pub ticket_limit: u16,
    /// How long seats are kept.
    pub pace: Pace,
}

/// How long seats are kept while somebody decides and pays.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct Pace {
    /// How long a hold lasts.
    pub hold_ms: u64,
    /// By how much it can be extended, once.
    pub extension_ms: u64,
    /// The least time to pay from placing the order.
    pub payment_ms: u64,
}

impl Point {
    /// From degrees; none if they are not on earth.
    #[must_use]
    pub fn from_degrees(lat: f64, lon: f64) -> Option<Self> {
        let on_earth = (-90.0..=90.0).contains(&lat) && (-180.0..=180.0).contains(&lon);
        // 180 million fits.
        on_earth
            .then(|| Self { lat_micro: (lat * 1e6).round() as i32, lon_micro: (lon * 1e6).round() as i32 })
    }

    /// Degrees north.
    #[must_use]
    pub fn lat(self) -> f64 {
        f64::from(self.lat_micro) / 1e6
    }

    /// Degrees east.
    #[must_use]
    pub fn lon(self) -> f64 {
        f64::from(self.lon_micro) / 1e6
    }
}

impl Hall {
    /// The version of the seat map that performances get unless they say otherwise.
    #[must_use]
    pub fn latest_map(&self) -> u32 {
        // The part keeps at most `MAPS_MAX` versions.
        self.maps.len() as u32
    }

    /// What is known of a version of the seat map.
    #[must_use]
    pub fn map(&self, version: u32) -> Option<&MapSummary> {
        self.maps.get((version as usize).checked_sub(1)?)
    }
}

impl MapSummary {
    /// How many tickets it can sell.
    #[must_use]
    pub const fn capacity(&self) -> u64 {
        self.seats as u64 + self.standing as u64
    }
}

impl Performance {
    /// What the ledger has to know of it.
    #[must_use]
    pub fn terms(&self) -> Terms {
        Terms {
            event: self.event,
            hall: self.hall,
            layout_version: self.seat_map_version,
            starts_at_ms: self.schedule.starts_at_ms,
            on_sale_from_ms: self.schedule.on_sale_from_ms,
            on_sale_until_ms: self.schedule.on_sale_until_ms,
            currency: self.sale.currency,
            concessions: self.sale.concessions.clone(),
            prices: self.sale.prices.clone(),
            refund: self.sale.refund,
            ticket_limit: self.sale.ticket_limit,
            hold_ms: self.sale.pace.hold_ms,
            extension_ms: self.sale.pace.extension_ms,
            payment_ms: self.sale.pace.payment_ms,
            occupancy: self.schedule.occupancy,
        }
    }
}

macro_rules! words {
    ($(#[$doc:meta])* $name:ident { $($(#[$variant_doc:meta])* $variant:ident = $word:literal),+ $(,)? }) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Stored, Deserialize)]
        pub enum $name {
            $($(#[$variant_doc])* $variant),+
        }

        impl $name {
            /// All of them.
            pub const ALL: &'static [Self] = &[$(Self::$variant),+];

            /// Its word in documents and addresses.
            #[must_use]
            pub const fn word(self) -> &'static str {
                match self {
                    $(Self::$variant => $word),+
                }
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(self.word())
            }
        }

        impl FromStr for $name {
            type Err = UnknownWord;

            fn from_str(text: &str) -> Result<Self, UnknownWord> {
                // Capitals, and blanks between two words, make no difference.
                let text = crate::visible::plain(text).replace(' ', "_");
                let found = Self::ALL.iter().find(|known| known.word().eq_ignore_ascii_case(&text));
                found.copied().ok_or(UnknownWord { allowed: concat!($($word, " "),+).trim_ascii_end() })
            }
        }
    };
}

/// A word that is not one of a list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("write one of: {allowed}")]
pub struct UnknownWord {
    /// The words of the list, with spaces between them.
    pub allowed: &'static str,
}

words! {
    /// What a venue is.
    #[derive(Default)]
    VenueKind {
        /// For plays and shows.
        #[stored(since = 0)]
        Theater = "theater",
        /// For movies.
        #[stored(since = 0)]
        Cinema = "cinema",
        /// For sport and large concerts, under a roof.
        #[stored(since = 0)]
        Arena = "arena",
        /// For sport, open to the sky.
        #[stored(since = 0)]
        Stadium = "stadium",
        /// For music.
        #[stored(since = 0)]
        ConcertHall = "concert_hall",
        /// For opera and ballet.
        #[stored(since = 0)]
        OperaHouse = "opera_house",
        /// For standing and dancing.
        #[stored(since = 0)]
        Club = "club",
        /// For comedians.
        #[stored(since = 0)]
        ComedyClub = "comedy_club",
        /// Open air.
        #[stored(since = 0)]
        OpenAir = "open_air",
        /// Any other.
        #[default]
        #[stored(since = 0)]
        Other = "other",
    }
}

words! {
    /// What an event is.
    #[derive(Default)]
    EventKind {
        /// A film.
        #[stored(since = 0)]
        Movie = "movie",
        /// Music.
        #[stored(since = 0)]
        Concert = "concert",
        /// A play.
        #[stored(since = 0)]
        Theatre = "theatre",
        /// A musical.
        #[stored(since = 0)]
        Musical = "musical",
        /// An opera.
        #[stored(since = 0)]
        Opera = "opera",
        /// Ballet and dance.
        #[stored(since = 0)]
        Dance = "dance",
        /// A match or a race.
        #[stored(since = 0)]
        Sport = "sport",
        /// Stand-up and the like.
        #[stored(since = 0)]
        Comedy = "comedy",
        /// For children and those who bring them.
        #[stored(since = 0)]
        Family = "family",
        /// Several days or stages.
        #[stored(since = 0)]
        Festival = "festival",
        /// A lecture or a reading.
        #[stored(since = 0)]
        Talk = "talk",
        /// Any other.
        #[default]
        #[stored(since = 0)]
        Other = "other",
    }
}

words! {
    /// What a performance has for those who need it.
    Aid {
        /// Captions or surtitles.
        #[stored(since = 0)]
        Captions = "captions",
        /// An audio description.
        #[stored(since = 0)]
        AudioDescription = "audio_description",
        /// Sign language.
        #[stored(since = 0)]
        SignLanguage = "sign_language",
        /// A hearing loop or headsets.
        #[stored(since = 0)]
        Hearing = "hearing",
        /// With softer sound and light, and doors that stay open.
        #[stored(since = 0)]
        Relaxed = "relaxed",
    }
}

words! {
    /// In which version a performance is shown.
    Format {
        /// Stereoscopic.
        #[stored(since = 8)]
        ThreeD = "3d",
        /// On an IMAX screen.
        #[stored(since = 8)]
        Imax = "imax",
        /// In the language in which it was made.
        #[stored(since = 8)]
        Original = "original",
        /// In the language of the place.
        #[stored(since = 8)]
        Dubbed = "dubbed",
        /// With subtitles.
        #[stored(since = 8)]
        Subtitled = "subtitled",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_an_event_does_not_say_is_not_written_and_nothing_moves_to_its_place() {
        let subtitles = || vec!["de".to_owned()];
        for (subtitle_languages, reminder_hours, fields, level) in [
            (Vec::new(), None, 9, Level::FIRST),
            (subtitles(), None, 10, levels::SUBTITLES),
            (Vec::new(), Some(48), 11, levels::TIMED),
            (subtitles(), Some(0), 11, levels::TIMED),
        ] {
            let title = "Hamlet".to_owned();
            let facts = EventFacts { title, subtitle_languages, reminder_hours, ..EventFacts::default() };
            let bytes = rmp_serde::to_vec(&facts).unwrap();
            // A list of so many.
            assert_eq!((bytes[0], facts.required_level()), (0x90 + fields, level));
            assert_eq!(rmp_serde::from_slice::<EventFacts>(&bytes).unwrap(), facts);
        }
    }

    #[test]
    fn words_read_back_and_others_are_told_what_is_allowed() {
        for kind in EventKind::ALL {
            assert_eq!(kind.word().parse(), Ok(*kind));
        }
        for kind in VenueKind::ALL {
            assert_eq!(kind.word().parse(), Ok(*kind));
        }
        for aid in Aid::ALL {
            assert_eq!(aid.word().parse(), Ok(*aid));
        }
        let error = "circus".parse::<EventKind>().unwrap_err().to_string();
        assert!(error.starts_with("write one of: movie concert ") && error.ends_with(" other"), "{error}");
    }
}
