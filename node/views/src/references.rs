//! Small types embedded in API responses: money, and references to venues and halls.

use jiff::tz::TimeZone;
use marquee_ledger::Currency;
use marquee_state::catalog::entity::{Hall, Performance, Venue};
use marquee_texts::{Language, Texts};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// An amount of money.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, ToSchema)]
#[schema(as = Money)]
pub struct MoneyBody {
    /// Minor units, such as cents.
    #[schema(example = 4500)]
    pub amount: i64,
    /// ISO 4217 code.
    #[schema(value_type = String, example = "USD")]
    pub currency: Currency,
}

impl std::fmt::Display for MoneyBody {
    /// Formats the amount for CLI output: `$45.00`.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&Texts::for_language(Language::English).money(self.amount, self.currency))
    }
}

/// Summary of a venue.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = VenueReference)]
pub struct VenueReference {
    /// The venue's id.
    id: String,
    /// Name of the venue.
    name: String,
    /// City of the venue.
    city: String,
    /// State or region.
    region: String,
    /// Postal code.
    zip: String,
    /// IANA time zone.
    time_zone: String,
    #[serde(skip)]
    country: String,
}

/// Summary of a hall.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = HallReference)]
pub struct HallReference {
    /// The hall's id.
    id: String,
    /// Name of the hall.
    name: String,
}

impl MoneyBody {
    /// Wraps an amount in minor units.
    pub const fn new(amount: i64, currency: Currency) -> Self {
        Self { amount, currency }
    }

    /// Returns the `from_price` of a performance, which ignores sell-outs.
    pub fn lowest_price(performance: &Performance, now_ms: u64) -> Option<Self> {
        Some(Self::new(performance.starting_price(now_ms)?, performance.sale.currency))
    }
}

impl VenueReference {
    /// Copies the venue's id, name, location and time zone.
    pub fn new(venue: &Venue) -> Self {
        let facts = &venue.facts;
        Self {
            id: venue.id.to_string(),
            name: facts.name.clone(),
            city: facts.city.clone(),
            region: facts.region.clone(),
            zip: facts.zip.clone(),
            time_zone: facts.time_zone.clone(),
            country: facts.country.clone(),
        }
    }

    /// Returns the venue's time zone, or UTC if the zone is unknown to this node.
    pub fn time_zone(&self) -> TimeZone {
        TimeZone::get(&self.time_zone).unwrap_or(TimeZone::UTC)
    }

    /// Returns the venue's ISO 3166 country code.
    pub fn country(&self) -> &str {
        &self.country
    }

    /// Formats the venue's location as `Oakland, CA`.
    #[must_use]
    pub fn display_location(&self) -> String {
        if self.region.is_empty() { self.city.clone() } else { format!("{}, {}", self.city, self.region) }
    }

    /// Formats the venue as `Fox Theater, Oakland, CA`.
    pub fn display_name(&self) -> String {
        let parts = [&self.name, &self.city, &self.region];
        parts.into_iter().filter(|part| !part.is_empty()).cloned().collect::<Vec<_>>().join(", ")
    }
}

impl HallReference {
    /// Copies the hall's id and name.
    pub fn new(hall: &Hall) -> Self {
        Self { id: hall.id.to_string(), name: hall.name.clone() }
    }
}
