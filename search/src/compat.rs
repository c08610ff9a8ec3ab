//! Former names of public items, so that programs written for earlier releases still compile. Do not use them in
//! new code.

#![doc(hidden)]

pub use crate::AvailabilityCheck as IsAvailable;

pub(crate) mod document {
    pub use crate::document::{
        DocumentKey as Key, EntityClass as Class, PriceRange as Prices, START_TIMES_MAX as STARTS_MAX,
        VenueLocation as Place,
    };
}

pub(crate) mod index {
    pub use crate::index::{EmptyReason as Emptied, OpenOutcome as Opened};
}

pub(crate) mod places {
    pub use crate::places::{
        AddressResolutionError as Unsure, LocalitySource as Source, PlaceResolver as Reader,
        ResolvedPlace as Located, VenueLocations as Listed, ZipLocation as Place, all_zips as all,
        nearest_zip as nearest, resolve_account_postal_code as home,
    };

    pub(crate) mod geonames {
        pub use crate::places::geonames::{
            ImportCounts as Imported, PlacesFileError as Unusable, TABLE_FILE_NAME as FILE,
        };
    }
}

pub(crate) mod query {
    pub use crate::query::{
        ExtractedPlace as UnderstoodPlace, LocationConstraint as Where, MatchStrictness as Effort,
        PAGE_SIZE_MAX as LIMIT_MAX, QueryInterpretation as Understood, TextWithHighlights as Marked,
        parse_amount as read_amount,
    };
}

pub(crate) mod suggest {
    pub use crate::suggest::SuggestionTarget as Suggested;
}

pub(crate) mod text {
    pub use crate::text::QueryTooLong as TextRefused;
}

pub(crate) mod writer {
    pub use crate::writer::IndexRebuild as Rebuild;
}

mod methods {

    use tantivy::TantivyError;

    use crate::AvailabilityCheck;
    use crate::document::{DocumentKey, EntityClass, Kind};
    use crate::feed::{Candidate, Interests};
    use crate::index::{Index, IndexError};
    use crate::matching::{Document, Query};
    use crate::places::{
        Address, AddressResolutionError, CityName, Country, Locality, PlaceResolver, Point, ResolvedPlace,
        UnknownPlace, VenueLocations,
    };

    impl Address<'_> {
        pub fn complete(&self, point: Option<Point>, zone: &str) -> Result<Locality, AddressResolutionError> {
            self.resolve(point, zone)
        }
        pub fn first_name(&self) -> String {
            self.primary_city_name()
        }
        pub fn listed(&self, point: Option<Point>) -> Option<Locality> {
            self.to_venue_locality(point)
        }
    }

    impl CityName {
        pub fn fits(&self, names: &[&str], region: &str, country: &str) -> bool {
            self.matches_venue(names, region, country)
        }
    }

    impl Country {
        pub fn named(text: &str) -> Option<Self> {
            Self::from_name(text)
        }
    }

    impl DocumentKey {
        pub fn engagement(event: u128, venue: u128) -> Self {
            Self::event_at_venue(event, venue)
        }
        pub fn single(class: EntityClass, id: u128) -> Self {
            Self::standalone(class, id)
        }
    }

    impl Index {
        pub fn candidates(
            &self,
            interests: &Interests,
            is_available: Option<AvailabilityCheck<'_>>,
        ) -> Result<Vec<Candidate>, TantivyError> {
            self.feed_candidates(interests, is_available)
        }
        pub fn documents(&self) -> u64 {
            self.document_count()
        }
        pub fn bytes(&self) -> Result<u64, IndexError> {
            self.size_bytes()
        }
    }

    impl Interests {
        pub fn has_no_likes(&self) -> bool {
            self.has_no_preferences()
        }
    }

    impl Kind {
        pub fn of(class: EntityClass) -> impl Iterator<Item = Self> + Clone {
            Self::all_in_class(class)
        }
    }

    impl PlaceResolver {
        pub fn read(self, text: &str, listed: &dyn VenueLocations) -> Result<ResolvedPlace, UnknownPlace> {
            self.resolve(text, listed)
        }
        pub fn code(self, text: &str, listed: &dyn VenueLocations) -> Result<ResolvedPlace, UnknownPlace> {
            self.resolve_postal_code(text, listed)
        }
        pub fn city(self, text: &str, listed: &dyn VenueLocations) -> Option<ResolvedPlace> {
            self.resolve_city(text, listed)
        }
        pub fn for_home(self, text: &str, listed: &dyn VenueLocations) -> String {
            self.qualify_account_postal_code(text, listed)
        }
    }

    impl Query {
        pub fn bits_in(&self, document: &Document) -> u32 {
            self.matched_word_mask(document)
        }
        pub fn all_bits(&self) -> u32 {
            self.full_word_mask()
        }
    }
}
