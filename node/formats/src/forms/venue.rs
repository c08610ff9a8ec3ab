//! A venue as it is written down.

use marquee_search::places::{self, Country, Source, Unsure};
use marquee_state::catalog::checks::{self, Faults};
use marquee_state::catalog::entity::{Point, VenueFacts};
use marquee_state::catalog::{Venue, VenueKind};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::written::form;

form! {
    /// A venue. Programs write it so, and read it so.
    pub struct VenueForm {
        /// Your own name for it, unique among your venues: importing twice makes it once.
        #[serde(default)]
        #[schema(example = "fox-oakland")]
        pub key: Option<String>,
        /// `theater`, `cinema`, `arena`, `stadium`, `concert_hall`, `opera_house`, `club`, `comedy_club`, `open_air` or
        /// `other`.
        #[schema(example = "theater")]
        pub kind: String,
        /// Where on earth.
        #[serde(default)]
        pub point: Option<PointForm>,
    } with fields of VenueFacts {
        /// Its name.
        #[schema(example = "Fox Theater")]
        pub name: String,
        /// Street and number.
        #[serde(default)]
        pub address: String,
        /// Its city. Left out, it follows from the postal code.
        #[serde(default)]
        #[schema(example = "Oakland")]
        pub city: String,
        /// State or region, abbreviated where that is the custom.
        #[serde(default)]
        #[schema(example = "CA")]
        pub region: String,
        /// ISO 3166 code of two letters; a name such as `Germany` is taken too. Left out, it follows from city and postal code.
        #[serde(default)]
        #[schema(example = "US")]
        pub country: String,
        /// Postal code.
        #[serde(default)]
        #[schema(example = "94612")]
        pub zip: String,
        /// Name of its time zone in the IANA database. Left out, it follows from city and postal code.
        #[serde(default)]
        #[schema(example = "America/Los_Angeles")]
        pub time_zone: String,
    }
}

/// A point on earth, in degrees.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PointForm {
    /// North of the equator.
    pub lat: f64,
    /// East of Greenwich.
    pub lon: f64,
}

impl VenueForm {
    /// What is told of a venue.
    #[must_use]
    pub fn of(venue: &Venue) -> Self {
        let VenueFacts { kind, point, .. } = &venue.facts;
        let others = Self {
            key: venue.stamp.key.clone(),
            kind: kind.word().to_owned(),
            point: point.map(|point| PointForm { lat: point.lat(), lon: point.lon() }),
            ..Self::default()
        };
        others.with_facts(&venue.facts)
    }

    /// The facts, if nothing is wrong with them.
    pub fn facts(&self, faults: &mut Faults) -> Option<VenueFacts> {
        faults.key(self.key.as_deref());
        let kind = faults.take("/kind", self.kind.parse::<VenueKind>());
        let point = self.point.map(|point| {
            let found = Point::from_degrees(point.lat, point.lon);
            faults.take("/point", found.ok_or("must be between -90 and 90, and between -180 and 180 degrees"))
        });
        let others =
            VenueFacts { kind: kind.unwrap_or_default(), point: point.flatten(), ..VenueFacts::default() };
        let mut facts = self.add_to(others);
        let mut unsure = complete(&mut facts).err();
        let mut found = Faults::default();
        checks::venue(&mut facts, &mut found);
        for fault in found.finish().err().unwrap_or_default() {
            let is_open = [("/country", &facts.country), ("/time_zone", &facts.time_zone)]
                .iter()
                .any(|(pointer, text)| fault.pointer == *pointer && text.is_empty());
            // One question at a time: the country usually settles the zone.
            if !is_open {
                faults.add(fault.pointer, fault.detail);
            } else if let Some(unsure) = unsure.take() {
                faults.add(fault.pointer, unsure.to_string());
            }
        }
        kind.map(|_known| facts)
    }
}

/// Fills in the city, the country and the time zone where they are empty, and with them a state. What was said stays.
///
/// # Errors
/// [`Unsure`] whenever country or zone stay empty.
pub fn complete(facts: &mut VenueFacts) -> Result<(), Unsure> {
    // For its clearing: a field of blanks is empty.
    checks::venue(facts, &mut Faults::default());
    if let Some(country) = Country::named(&facts.country) {
        facts.country = country.to_string();
    }
    if ![&facts.city, &facts.country, &facts.time_zone].iter().any(|text| text.is_empty()) {
        return Ok(());
    }
    let point = facts.point.and_then(|point| places::Point::new(point.lat(), point.lon()));
    let place = facts.postal_address().complete(point, &facts.time_zone)?;
    let fill = |field: &mut String, text: &str| {
        if field.is_empty() {
            field.push_str(text);
        }
    };
    // A prefix names a town nearby, which has no place on a ticket.
    if place.source != Source::Prefix {
        fill(&mut facts.city, &place.city);
    }
    if place.country == Country::US && !facts.zip.is_empty() {
        fill(&mut facts.region, &place.region);
    }
    fill(&mut facts.country, place.country.code());
    fill(&mut facts.time_zone, place.zone.as_deref().unwrap_or_default());
    if facts.time_zone.is_empty() { Err(Unsure::Unknown) } else { Ok(()) }
}
