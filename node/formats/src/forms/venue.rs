//! The input form for venues.

use marquee_search::places::{self, AddressResolutionError, Country, LocalitySource};
use marquee_state::catalog::entity::{Point, VenueDetails};
use marquee_state::catalog::rules::TaxSetting;
use marquee_state::catalog::validation::{self, FieldFaults};
use marquee_state::catalog::{Venue, VenueKind};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::macros::form;
use super::rules::{TaxForm, nullable};

form! {
    /// A venue. Used in both requests and responses.
    pub struct VenueForm {
        /// Your own identifier, unique among your venues. Importing the same key again does not create a
        /// duplicate.
        #[serde(default)]
        #[schema(example = "fox-oakland")]
        pub key: Option<String>,
        /// `theater`, `cinema`, `arena`, `stadium`, `concert_hall`, `opera_house`, `club`, `comedy_club`, `open_air` or
        /// `other`. `theatre` is read as `theater`.
        #[schema(example = "theater")]
        pub kind: String,
        /// Geographic coordinates.
        #[serde(default)]
        pub point: Option<CoordinatesForm>,
        /// The tax of performances that have none of their own. In an update, omit it to keep it, or send `null` to
        /// remove it.
        #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<TaxForm>)]
        pub tax: Option<Option<TaxForm>>,
    } with fields of VenueDetails {
        /// Name of the venue.
        #[schema(example = "Fox Theater")]
        pub name: String,
        /// Street and number.
        #[serde(default)]
        pub address: String,
        /// City. If omitted, it is derived from the postal code.
        #[serde(default)]
        #[schema(example = "Oakland")]
        pub city: String,
        /// State or region, abbreviated where customary.
        #[serde(default)]
        #[schema(example = "CA")]
        pub region: String,
        /// Two-letter ISO 3166 code, or a name such as `Germany`. If omitted, it is derived from the city and
        /// postal code.
        #[serde(default)]
        #[schema(example = "US")]
        pub country: String,
        /// Postal code.
        #[serde(default)]
        #[schema(example = "94612")]
        pub zip: String,
        /// IANA time zone name. If omitted, it is derived from the city and postal code.
        #[serde(default)]
        #[schema(example = "America/Los_Angeles")]
        pub time_zone: String,
    }
}

/// Geographic coordinates, in degrees.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = PointForm)]
pub struct CoordinatesForm {
    /// Latitude, positive north of the equator.
    pub lat: f64,
    /// Longitude, positive east of Greenwich.
    pub lon: f64,
}

impl VenueForm {
    /// Builds the form for an existing venue.
    #[must_use]
    pub fn from_venue(venue: &Venue) -> Self {
        let VenueDetails { kind, point, .. } = &venue.facts;
        let others = Self {
            key: venue.stamp.key.clone(),
            kind: kind.word().to_owned(),
            point: point.map(|point| CoordinatesForm { lat: point.lat(), lon: point.lon() }),
            tax: venue.facts.tax().map(|tax| Some(tax.into())),
            ..Self::default()
        };
        others.with_facts(&venue.facts)
    }

    /// Validates the form and converts it, adding errors to `faults`.
    pub fn validate(&self, faults: &mut FieldFaults) -> Option<VenueDetails> {
        faults.check_external_key(self.key.as_deref());
        let kind = faults.ok_or_record("/kind", self.kind.parse::<VenueKind>());
        let point = self.point.map(|point| {
            let found = Point::from_degrees(point.lat, point.lon);
            faults.ok_or_record(
                "/point",
                found.ok_or("must be between -90 and 90, and between -180 and 180 degrees"),
            )
        });
        let others = VenueDetails {
            kind: kind.unwrap_or_default(),
            point: point.flatten(),
            tax: self.tax.as_ref().map(|tax| {
                tax.as_ref().map_or(TaxSetting::Cleared, |tax| TaxSetting::Set(tax.to_tax(faults)))
            }),
            ..VenueDetails::default()
        };
        let mut facts = self.add_to(others);
        let mut unsure = fill_in_location(&mut facts).err();
        // Once the country is chosen, the postal code may determine the city.
        let awaits_country = facts.city.is_empty()
            && facts.country.is_empty()
            && matches!(unsure, Some(AddressResolutionError::Several(_)));
        let mut found = FieldFaults::default();
        validation::validate_venue(&mut facts, &mut found);
        for fault in found.finish().err().unwrap_or_default() {
            if awaits_country && fault.pointer == "/city" {
                continue;
            }
            let is_open = [("/country", &facts.country), ("/time_zone", &facts.time_zone)]
                .iter()
                .any(|(pointer, text)| fault.pointer == *pointer && text.is_empty());
            // Pass other errors through. If both the country and the time zone are missing, report only the
            // first, because the country usually determines the time zone.
            if !is_open {
                faults.add(fault.pointer, fault.detail);
            } else if let Some(unsure) = unsure.take() {
                faults.add(fault.pointer, unsure.to_string());
            }
        }
        kind.map(|_known| facts)
    }
}

/// Fills in a venue's missing city, country or time zone from the rest of its street address. When it does,
/// it also fills in a missing US state. Values that are already set are kept.
///
/// # Errors
/// Returns [`AddressResolutionError`] if the country or time zone cannot be determined.
pub fn fill_in_location(facts: &mut VenueDetails) -> Result<(), AddressResolutionError> {
    // Called only to normalize the fields, so that a whitespace-only field counts as empty.
    validation::validate_venue(facts, &mut FieldFaults::default());
    if let Some(country) = Country::from_name(&facts.country) {
        facts.country = country.to_string();
    }
    if ![&facts.city, &facts.country, &facts.time_zone].iter().any(|text| text.is_empty()) {
        return Ok(());
    }
    let point = facts.point.and_then(|point| places::Point::new(point.lat(), point.lon()));
    let place = facts.postal_address().resolve(point, &facts.time_zone)?;
    let fill = |field: &mut String, text: &str| {
        if field.is_empty() {
            field.push_str(text);
        }
    };
    // A postal code prefix only identifies a nearby town, which must not be printed on tickets.
    if place.source != LocalitySource::Prefix {
        fill(&mut facts.city, &place.city);
    }
    if place.country == Country::US && !facts.zip.is_empty() {
        fill(&mut facts.region, &place.region);
    }
    fill(&mut facts.country, place.country.code());
    fill(&mut facts.time_zone, place.zone.as_deref().unwrap_or_default());
    if facts.time_zone.is_empty() { Err(AddressResolutionError::Unknown) } else { Ok(()) }
}
