//! The catalog's entities: venues, halls, events and performances.
//!
//! An entity consists of its identity (id, owner, version) and its *facts*: the descriptive fields, which the
//! owner replaces as a whole. Times are Unix milliseconds. Hall and performance ids contain their venue's
//! number, so requests can be routed by id alone.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use marquee_ledger::box_office::closing::default_closing_ms;
use marquee_ledger::catalog::terms::{
    DEFAULT_DURATION_MS, HallOccupancy, PerformanceStatus, Price, RefundPolicy, Terms,
};
use marquee_ledger::pricing::SalesRules;
use marquee_ledger::{AccountId, Currency, EventId, HallId, PerformanceId, VenueId};
use marquee_replication::Level;
use marquee_schema::Stored;
use serde::Deserialize;

use super::presentation::{CatalogImage, EventPresentation};
use super::rules::TaxSetting;
use crate::levels;

/// The metadata common to all entities.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 5)]
pub struct EntityMetadata {
    /// Starts at 1 and is incremented on every write. Updates specify the version they expect.
    pub version: u64,
    /// The creation time.
    pub created_ms: u64,
    /// The time of the last write.
    pub updated_ms: u64,
    /// The account that may modify the entity.
    pub owner: AccountId,
    /// The owner's own identifier for the entity (its *external key*), used by imports. Unique per owner and
    /// entity kind.
    pub key: Option<String>,
}

/// A location that hosts performances.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct Venue {
    /// The venue's id. It contains the venue number, by which requests are routed.
    pub id: VenueId,
    /// Version and owner.
    pub stamp: EntityMetadata,
    /// The descriptive fields.
    pub facts: VenueDetails,
    /// The venue's images, in gallery order. Added in feature level 8.
    #[stored(since = 8)]
    #[serde(default)]
    #[serde(rename = "pictures")]
    pub images: Vec<CatalogImage>,
    /// When the street address or time zone last changed, in Unix milliseconds. Added in feature level 9.
    #[stored(since = 9)]
    #[serde(default)]
    pub relocated_ms: Option<u64>,
}

/// The descriptive fields of a venue.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 9)]
pub struct VenueDetails {
    /// The display name.
    pub name: String,
    /// The type of venue.
    pub kind: VenueKind,
    /// The street address.
    pub address: String,
    /// The city.
    pub city: String,
    /// The state or region, abbreviated where customary. May be empty.
    pub region: String,
    /// The two-letter ISO 3166 country code.
    pub country: String,
    /// Postal code.
    pub zip: String,
    /// The geographic coordinates.
    pub point: Option<Point>,
    /// The IANA time zone name.
    pub time_zone: String,
    /// The tax of performances that have none of their own. In an update, `None` leaves it unchanged.
    #[stored(since = 12)]
    #[serde(default)]
    pub tax: Option<TaxSetting>,
}

/// Geographic coordinates in millionths of a degree, which is a precision of 11 cm.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct Point {
    /// The latitude; positive is north.
    pub lat_micro: i32,
    /// The longitude; positive is east.
    pub lon_micro: i32,
}

/// A room with seats.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 5)]
pub struct Hall {
    /// The unique id of the hall.
    pub id: HallId,
    /// Version and owner.
    pub stamp: EntityMetadata,
    /// The venue that contains the hall.
    pub venue: VenueId,
    /// The display name.
    pub name: String,
    /// A summary of each seat map version; version `n` is at index `n - 1`. Never empty.
    pub maps: Vec<SeatMapSummary>,
}

/// A summary of a seat map, available without loading the map.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct SeatMapSummary {
    /// The price categories; prices refer to them by index.
    pub categories: Vec<PriceCategory>,
    /// The number of numbered seats.
    pub seats: u32,
    /// The total capacity of the general-admission areas.
    pub standing: u32,
    /// The number of seats that are wheelchair spaces.
    #[serde(default)]
    pub accessible: u32,
}

/// A price category of a seat map.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct PriceCategory {
    /// The key that prices refer to.
    pub key: String,
    /// The display name.
    pub name: String,
    /// The color, as `#rrggbb`.
    pub color: String,
}

/// An event, such as a movie, play or concert, which can have many performances.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct Event {
    /// The unique id of the event.
    pub id: EventId,
    /// Version and owner. The owner is the organizer.
    pub stamp: EntityMetadata,
    /// The descriptive fields.
    pub facts: EventDetails,
    /// Images, promotion and draft status. Added in feature level 8.
    #[stored(since = 8)]
    #[serde(default)]
    pub showcase: EventPresentation,
}

/// The descriptive fields of an event. Serialized by position, omitting trailing optional fields that have
/// their defaults.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 9)]
pub struct EventDetails {
    /// The type of event.
    pub kind: EventKind,
    /// The display title.
    pub title: String,
    /// A free-text description. May be empty.
    pub description: String,
    /// The presenter. May be empty.
    pub host: String,
    /// The performers' names.
    pub performers: Vec<String>,
    /// The genres.
    pub genres: Vec<String>,
    /// The spoken language, as a BCP 47 tag. May be empty.
    pub language: String,
    /// The duration in minutes.
    pub duration_min: Option<u32>,
    /// The age rating, in the local rating system. May be empty.
    pub age_rating: String,
    /// The languages of its subtitles or surtitles, as BCP 47 tags.
    #[stored(since = 2)]
    #[serde(default)]
    pub subtitle_languages: Vec<String>,
    /// How many hours before each performance reminders are sent. 0 disables them; the default is the day
    /// before. Added in feature level 6.
    #[stored(since = 6)]
    #[serde(default)]
    pub reminder_hours: Option<u16>,
    /// The trailer's URL. May be empty. Added in feature level 8.
    #[stored(since = 8)]
    #[serde(default)]
    pub trailer: String,
    /// Whether freed seats are offered to the parties on a [waitlist](marquee_ledger::waitlist).
    #[stored(since = 12)]
    #[serde(default)]
    pub waitlist_offers: bool,
}

impl EventDetails {
    /// Returns how long a performance occupies its hall: the duration, or a default if none is set.
    #[must_use]
    pub fn length_ms(&self) -> u64 {
        self.duration_min.map_or(DEFAULT_DURATION_MS, |minutes| u64::from(minutes) * 60_000)
    }

    /// The required feature level, considering only fields up to level 8. Use [`Stored::required_level`].
    #[must_use]
    pub const fn level(&self) -> Level {
        match (self.reminder_hours, self.subtitle_languages.is_empty()) {
            _ if !self.trailer.is_empty() => levels::IMAGES_AND_DRAFTS,
            (Some(_hours), _) => levels::SCHEDULED_MESSAGES,
            (None, false) => levels::SUBTITLES,
            (None, true) => Level::FIRST,
        }
    }
}

/// One showing of an event, at a specific time in one hall.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 12)]
pub struct Performance {
    /// The unique id of the performance.
    pub id: PerformanceId,
    /// Version and owner.
    pub stamp: EntityMetadata,
    /// The event being performed.
    pub event: EventId,
    /// The hall's venue.
    pub venue: VenueId,
    /// The hall where it takes place.
    pub hall: HallId,
    /// The version of the hall's seat map that is on sale.
    pub seat_map_version: u32,
    /// The start and sale times.
    pub schedule: Schedule,
    /// The terms of sale, usually shared among an event's performances.
    pub sale: Arc<TermsOfSale>,
    /// Whether the performance is scheduled or canceled.
    pub status: PerformanceStatus,
    /// The cancellation reason given to buyers. Empty unless the performance is canceled.
    pub cancelled_because: String,
    /// The start time before the most recent rescheduling.
    #[serde(default)]
    pub moved_from_ms: Option<u64>,
    /// The accessibility services offered. Wheelchair spaces are a property of the hall.
    #[serde(default)]
    pub accessibility: BTreeSet<Aid>,
    /// The presentation formats, such as 3D or dubbed. Added in feature level 8.
    #[stored(since = 8)]
    #[serde(default)]
    pub formats: BTreeSet<Format>,
    /// The other starts that issued ticket codes may contain, oldest first. Before feature level 23, only
    /// `moved_from_ms` was recorded.
    #[stored(since = 23)]
    #[serde(default)]
    pub earlier_starts_ms: Vec<u64>,
}

/// The start and sale times of a performance.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 4)]
pub struct Schedule {
    /// The start time.
    pub starts_at_ms: u64,
    /// When the doors open.
    pub doors_at_ms: Option<u64>,
    /// The start of the sale.
    pub on_sale_from_ms: u64,
    /// The end of the sale.
    pub on_sale_until_ms: u64,
    /// How long the performance occupies its hall. Set by the group's leader.
    #[stored(since = 2)]
    #[serde(default)]
    pub occupancy: Option<HallOccupancy>,
}

impl Schedule {
    /// A placeholder schedule, for validating terms before the times are known.
    pub const PLACEHOLDER: Self =
        Self { starts_at_ms: 1, doors_at_ms: None, on_sale_from_ms: 0, on_sale_until_ms: 1, occupancy: None };

    /// The required feature level, considering only fields up to level 8. Use [`Stored::required_level`].
    #[must_use]
    pub const fn level(&self) -> Level {
        if self.occupancy.is_none() { Level::FIRST } else { levels::HALL_OCCUPANCY }
    }

    /// Returns whether other performances may use the hall at the same time.
    #[must_use]
    pub fn shares_hall(&self) -> bool {
        self.occupancy.is_some_and(|occupancy| occupancy.is_shared)
    }

    /// Returns when buying stops: at the end of the sale or of the performance, whichever comes first.
    #[must_use]
    pub fn sold_until_ms(&self) -> u64 {
        self.occupancy.map_or(u64::MAX, |occupancy| occupancy.sales_end_ms()).min(self.on_sale_until_ms)
    }

    /// Returns the end of the performance, or `None` if its event has no duration.
    #[must_use]
    pub fn known_end_ms(&self) -> Option<u64> {
        self.occupancy.filter(|occupancy| occupancy.ends_sale).map(|occupancy| occupancy.until_ms)
    }

    /// Returns the [`default_closing_ms`] of the performance in a group at `level`.
    #[must_use]
    pub const fn default_closing_ms(&self, level: Level) -> u64 {
        default_closing_ms(self.starts_at_ms, self.occupancy, level)
    }

    /// Returns when wallet passes and offline copies of the performance's tickets expire.
    #[must_use]
    pub const fn ticket_expiry_ms(&self) -> u64 {
        self.default_closing_ms(levels::LATEST)
    }

    /// Returns the time until which the hall is occupied.
    #[must_use]
    pub fn occupied_until_ms(&self) -> u64 {
        let typical_ms = self.starts_at_ms.saturating_add(DEFAULT_DURATION_MS);
        self.occupancy.map_or(typical_ms, |occupancy| occupancy.until_ms)
    }
}

/// The terms on which a performance is sold.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 6)]
pub struct TermsOfSale {
    /// The currency of all prices.
    pub currency: Currency,
    /// Keys of the concessions; the first is the default.
    pub concessions: Vec<String>,
    /// The prices, by index of seat map category and concession.
    pub prices: Vec<Price>,
    /// The refund deadline and the share of the price that is refunded.
    pub refund: RefundPolicy,
    /// The maximum number of valid tickets per customer; 0 for no limit.
    pub ticket_limit: u16,
    /// The hold and payment timeouts.
    pub pace: HoldTimeouts,
    /// The sales rules, with the effective tax. `None` if they are empty.
    #[stored(since = 12)]
    #[serde(default)]
    pub rules: Option<Arc<SalesRules>>,
    /// Whether the tax in `rules` is the performance's own. Otherwise it follows the venue's.
    #[stored(since = 12)]
    #[serde(default)]
    pub has_own_tax: bool,
}

/// The timeouts for holding seats while a customer decides and pays.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct HoldTimeouts {
    /// How long a hold lasts.
    pub hold_ms: u64,
    /// The length of a hold's one allowed extension.
    pub extension_ms: u64,
    /// The minimum time allowed for payment after the order is placed.
    pub payment_ms: u64,
}

impl Point {
    /// Converts from degrees. Returns `None` if either value is out of range.
    #[must_use]
    pub fn from_degrees(lat: f64, lon: f64) -> Option<Self> {
        let on_earth = (-90.0..=90.0).contains(&lat) && (-180.0..=180.0).contains(&lon);
        // 180 million fits in an `i32`.
        on_earth
            .then(|| Self { lat_micro: (lat * 1e6).round() as i32, lon_micro: (lon * 1e6).round() as i32 })
    }

    /// Returns the latitude in degrees.
    #[must_use]
    pub fn lat(self) -> f64 {
        f64::from(self.lat_micro) / 1e6
    }

    /// Returns the longitude in degrees.
    #[must_use]
    pub fn lon(self) -> f64 {
        f64::from(self.lon_micro) / 1e6
    }
}

impl Hall {
    /// Returns the latest seat map version, which is the default for new performances.
    #[must_use]
    pub fn latest_map_version(&self) -> u32 {
        // A hall has at most `MAP_VERSIONS_MAX` versions, so the cast is safe.
        self.maps.len() as u32
    }

    /// Returns the summary of a seat map version.
    #[must_use]
    pub fn map_summary(&self, version: u32) -> Option<&SeatMapSummary> {
        self.maps.get((version as usize).checked_sub(1)?)
    }
}

impl SeatMapSummary {
    /// Returns the total capacity, seated and standing.
    #[must_use]
    pub const fn capacity(&self) -> u64 {
        self.seats as u64 + self.standing as u64
    }
}

impl Performance {
    /// Returns whether this stands for a [gift card or pass](marquee_ledger::gift_cards::products), without a date or
    /// seats.
    #[must_use]
    pub const fn is_undated(&self) -> bool {
        self.event.is_card_product()
    }

    /// Returns the performance's terms for the ledger.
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
            rules: self.sale.rules.clone(),
        }
    }
}

macro_rules! words {
    ($(#[$doc:meta])* $name:ident { $($(#[$variant_doc:meta])* $variant:ident = $word:literal $(| $alias:literal)?),+ $(,)? }) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Stored, Deserialize)]
        pub enum $name {
            $($(#[$variant_doc])* $variant),+
        }

        impl $name {
            /// All variants.
            pub const ALL: &'static [Self] = &[$(Self::$variant),+];

            /// Returns the name used in API documents and URLs.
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
            type Err = UnknownVariant;

            fn from_str(text: &str) -> Result<Self, UnknownVariant> {
                // Ignore case, and accept spaces in place of underscores.
                let text = crate::sanitize::normalize_to_ascii(text).replace(' ', "_");
                let spellings = [$(($word, Self::$variant) $(, ($alias, Self::$variant))?),+];
                let found = spellings.into_iter().find(|(word, _value)| word.eq_ignore_ascii_case(&text));
                found.map(|(_word, value)| value).ok_or(UnknownVariant { allowed: concat!($($word, " "),+).trim_ascii_end() })
            }
        }
    };
}

/// The error for a value that is not one of the allowed names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("write one of: {allowed}")]
pub struct UnknownVariant {
    /// The allowed names, separated by spaces.
    pub allowed: &'static str,
}

words! {
    /// The type of a venue.
    #[derive(Default)]
    VenueKind {
        /// For plays and shows.
        #[stored(since = 0)]
        Theater = "theater" | "theatre",
        /// For movies.
        #[stored(since = 0)]
        Cinema = "cinema",
        /// Indoors, for sports and large concerts.
        #[stored(since = 0)]
        Arena = "arena",
        /// Outdoors, for sports.
        #[stored(since = 0)]
        Stadium = "stadium",
        /// For music.
        #[stored(since = 0)]
        ConcertHall = "concert_hall",
        /// For opera and ballet.
        #[stored(since = 0)]
        OperaHouse = "opera_house",
        /// A club with standing room or a dance floor.
        #[stored(since = 0)]
        Club = "club",
        /// For stand-up comedy.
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
    /// The type of an event.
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
        Theatre = "theatre" | "theater",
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
        /// For children and families.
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
    /// An accessibility service offered at a performance.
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
        /// A relaxed performance, with softer sound and light and open doors.
        #[stored(since = 0)]
        Relaxed = "relaxed",
    }
}

words! {
    /// The presentation format of a performance.
    Format {
        /// Stereoscopic.
        #[stored(since = 8)]
        ThreeD = "3d",
        /// On an IMAX screen.
        #[stored(since = 8)]
        Imax = "imax",
        /// In the original language.
        #[stored(since = 8)]
        Original = "original",
        /// Dubbed into the local language.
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
    fn trailing_default_fields_are_omitted_without_shifting_others() {
        let subtitles = || vec!["de".to_owned()];
        for (subtitle_languages, reminder_hours, fields, level) in [
            (Vec::new(), None, 9, Level::FIRST),
            (subtitles(), None, 10, levels::SUBTITLES),
            (Vec::new(), Some(48), 11, levels::SCHEDULED_MESSAGES),
            (subtitles(), Some(0), 11, levels::SCHEDULED_MESSAGES),
        ] {
            let title = "Hamlet".to_owned();
            let facts = EventDetails { title, subtitle_languages, reminder_hours, ..EventDetails::default() };
            let bytes = rmp_serde::to_vec(&facts).unwrap();
            // The first byte is a MessagePack array header with the field count.
            assert_eq!((bytes[0], facts.required_level()), (0x90 + fields, level));
            assert_eq!(rmp_serde::from_slice::<EventDetails>(&bytes).unwrap(), facts);
        }
    }

    #[test]
    fn names_round_trip_and_error_lists_allowed_values() {
        for kind in EventKind::ALL {
            assert_eq!(kind.word().parse(), Ok(*kind));
        }
        for kind in VenueKind::ALL {
            assert_eq!(kind.word().parse(), Ok(*kind));
        }
        for aid in Aid::ALL {
            assert_eq!(aid.word().parse(), Ok(*aid));
        }
        assert_eq!("theater".parse(), Ok(EventKind::Theatre));
        assert_eq!("theatre".parse(), Ok(VenueKind::Theater));
        let error = "circus".parse::<EventKind>().unwrap_err().to_string();
        assert!(error.starts_with("write one of: movie concert ") && error.ends_with(" other"), "{error}");
    }
}
