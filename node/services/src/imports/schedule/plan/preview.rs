//! Preview of a plan's performances, for review before anything is written.

use std::fmt;

use jiff::civil::DateTime;
use marquee_formats::amount::format_decimal;
use marquee_formats::datetime::format_long;
use marquee_formats::import::builder::format_local_time;
use marquee_formats::import::check::CheckedPerformance;
use marquee_ledger::Currency;
use marquee_state::catalog::command::OfferedPrice;
use serde::Serialize;

use super::{Plan, PlannedPerformance};

/// Preview of one performance as it would be sold. Times are ISO 8601, local to the venue.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct PerformancePreview {
    /// The key that identifies the performance in later imports.
    pub key: String,
    /// The event's title.
    pub title: String,
    /// The hall's name.
    pub hall: String,
    /// Start time, such as `2027-05-07T19:30`.
    pub starts_at: String,
    /// Door time, if there is one.
    pub doors_at: Option<String>,
    /// Start of the sale, if the file specifies it.
    pub on_sale_from: Option<String>,
    /// IANA name of the venue's time zone.
    pub time_zone: String,
    /// ISO 4217 code.
    pub currency: String,
    /// Prices in the format `stalls/adult=45.00`.
    pub prices: Vec<String>,
}

impl Plan<'_> {
    /// Returns a preview of every performance, in the order of [`Self::steps`].
    pub fn performance_previews(&self) -> impl Iterator<Item = PerformancePreview> {
        let both = self.checked.performances.iter().zip(&self.performances);
        both.map(|(checked, planned)| self.preview_performance(checked, planned))
    }

    fn preview_performance(
        &self,
        checked: &CheckedPerformance,
        planned: &PlannedPerformance,
    ) -> PerformancePreview {
        let hall = &self.checked.halls[checked.hall];
        let venue = &self.checked.venues[hall.venue];
        let offer = planned.offer.as_ref().ok();
        let zone = &self.zones[hall.venue];
        let at = |at_ms: u64| format_local_time(at_ms, zone);
        let is_sale_said = checked.on_sale_days.is_some() || checked.on_sale_from_ms.is_some();
        PerformancePreview {
            key: planned.key.clone(),
            title: self.checked.events[checked.event].facts.title.clone(),
            hall: hall.name.clone(),
            starts_at: at(planned.schedule.starts_at_ms),
            doors_at: planned.schedule.doors_at_ms.map(at),
            on_sale_from: (is_sale_said && !planned.schedule.is_planned())
                .then(|| at(planned.schedule.on_sale_from_ms)),
            time_zone: zone.iana_name().unwrap_or(&venue.facts.time_zone).to_owned(),
            currency: offer.map(|offer| offer.currency.code().to_owned()).unwrap_or_default(),
            prices: offer.map(|offer| format_prices(&offer.prices, offer.currency)).unwrap_or_default(),
        }
    }
}

/// Formats each price like `stalls/adult=45.00`.
pub(super) fn format_prices(prices: &[OfferedPrice], currency: Currency) -> Vec<String> {
    let format_price = |price: &OfferedPrice| {
        format!("{}/{}={}", price.category, price.concession, format_decimal(price.amount, currency))
    };
    prices.iter().map(format_price).collect()
}

/// Prints two lines: title, hall and time, then the prices.
impl fmt::Display for PerformancePreview {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}, {}: {} ({})", self.title, self.hall, format_long(&self.starts_at), self.time_zone)?;
        if let Some(doors) = self.doors_at.as_ref().and_then(|doors| doors.parse::<DateTime>().ok()) {
            write!(f, ", doors {}", doors.strftime("%H:%M"))?;
        }
        write!(f, "\n{} {}", self.currency, self.prices.join("; "))?;
        self.on_sale_from.as_ref().map_or(Ok(()), |from| write!(f, ", on sale from {}", format_long(from)))
    }
}
