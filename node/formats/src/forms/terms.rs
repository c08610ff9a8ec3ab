//! Input forms for a performance's schedule and sale terms.

use std::collections::BTreeSet;
use std::time::Duration;

use jiff::tz::TimeZone;
use marquee_config::SalesDefaults;
use marquee_ledger::Currency;
use marquee_ledger::catalog::terms::{HallOccupancy, Price, RefundPolicy};
use marquee_ledger::money::currency::NotACurrency;
use marquee_state::catalog::command::{OfferedPrice, PerformanceOffer};
use marquee_state::catalog::entity::{
    Aid, Format, HoldTimeouts, Performance, Schedule, SeatMapSummary, TermsOfSale,
};
use marquee_state::catalog::rules::RuleChange;
use marquee_state::catalog::terms::TermsRequest;
use marquee_state::catalog::validation::{self, FieldFaults};
use marquee_state::quoted::abbreviate;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::amount::normalize_currency_code;
use crate::datetime;

/// Codes starting with X that are multinational currencies. The other X codes are metals, funds and test
/// codes.
const MULTINATIONAL_CURRENCIES: [&str; 5] = ["XAF", "XCD", "XCG", "XOF", "XPF"];
/// The ticket type used if the sale terms list no concessions.
const DEFAULT_CONCESSION: &str = "adult";
const HOUR_MS: u64 = 60 * 60 * 1_000;
const MINUTE_MS: u64 = 60 * 1_000;
/// Maximum cancellation deadline, in hours before the start.
pub const REFUND_HOURS_MAX: u32 = 24 * 366;
/// Maximum duration of a hold, a hold extension or the payment window, in minutes.
pub const TIMEOUT_MINUTES_MAX: u32 = 24 * 60;

/// Sale terms of a performance.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TermsForm {
    /// ISO 4217 currency code for all prices.
    #[schema(example = "USD")]
    pub currency: String,
    /// Keys of the concessions (ticket types), with the default one first. Defaults to `["adult"]`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(example = json!(["adult", "child"]))]
    pub concessions: Vec<String>,
    /// Ticket prices. A price category without a price is not sold.
    pub prices: Vec<PriceForm>,
    /// Refund policy. Defaults to a full refund until 24 hours before the start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refund_policy: Option<RefundPolicyForm>,
    /// Maximum number of tickets per customer, or 0 for no limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ticket_limit: Option<u16>,
    /// Duration of a hold on selected seats, in minutes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hold_minutes: Option<u32>,
    /// Minutes by which a hold can be extended, once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub extension_minutes: Option<u32>,
    /// Minimum time left to pay after an order is placed, in minutes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment_minutes: Option<u32>,
    /// Accessibility services: `captions`, `audio_description`, `sign_language`, `hearing` (a hearing loop or
    /// headsets), `relaxed`. Wheelchair spaces are defined in the hall's seat map.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(example = json!(["captions"]))]
    pub accessibility: Vec<String>,
    /// Screening formats: `3d`, `imax`, `original`, `dubbed`, `subtitled`. Omit it in an update to keep the
    /// current formats.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub formats: Option<Vec<String>>,
    /// Allows the performance to overlap with others in the same hall. By default an overlap is rejected,
    /// because each seat would be sold twice.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub shares_hall: bool,
    /// The sales rules to replace; see `RulesForm::to_changes`. Import documents do
    /// not have this field.
    #[serde(skip)]
    pub rules: Vec<RuleChange>,
}

/// The price of a ticket.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PriceForm {
    /// Key of a price category of the seat map.
    #[schema(example = "stalls")]
    pub category: String,
    /// Key of a concession (ticket type). Defaults to the first one in `concessions`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "adult")]
    pub concession: Option<String>,
    /// Amount in minor units, such as cents.
    #[schema(example = 4500)]
    pub amount: i64,
}

/// Deadline and refund share for cancellations by the buyer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RefundPolicyForm {
    /// Cancellation deadline, in hours before the start.
    pub until_hours_before: u32,
    /// Percentage of the price that is refunded.
    #[schema(example = 100)]
    pub share_percent: u16,
}

/// Start time and sale period of a performance.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TimesForm {
    /// Start time, either with a UTC offset or as local time at the venue: `2026-12-05T19:30`.
    #[schema(example = "2026-12-05T19:30")]
    pub starts_at: String,
    /// Time at which the doors open.
    #[serde(default)]
    pub doors_at: Option<String>,
    /// Start of the sale. Defaults to immediately.
    #[serde(default)]
    pub on_sale_from: Option<String>,
    /// End of the sale. Defaults to the start of the performance.
    #[serde(default)]
    pub on_sale_until: Option<String>,
}

impl TimesForm {
    /// Validates the times and converts them, adding errors to `faults`. By default the sale begins at
    /// `from_ms` and ends `ends_before` before the start. With [`Schedule::NO_SALE_START`], a planned
    /// performance stays planned by default.
    pub fn to_schedule(
        &self,
        zone: &TimeZone,
        from_ms: u64,
        ends_before: Duration,
        faults: &mut FieldFaults,
    ) -> Option<Schedule> {
        let starts_at_ms =
            faults.ok_or_record("/starts_at", datetime::parse_start_time_ms(&self.starts_at, zone));
        let doors_at =
            self.doors_at.as_deref().map(|text| datetime::parse_start_time_ms(text, zone)).transpose();
        let doors_at_ms = faults.ok_or_record("/doors_at", doors_at);
        let from = self.on_sale_from.as_deref().map(|text| datetime::parse_instant_ms(text, zone));
        let from = faults.ok_or_record("/on_sale_from", from.transpose());
        let until = self.on_sale_until.as_deref().map(|text| datetime::parse_end_ms(text, zone));
        let until = faults.ok_or_record("/on_sale_until", until.transpose());
        let starts_at_ms = starts_at_ms?;
        let mut schedule = Schedule {
            starts_at_ms,
            doors_at_ms: doors_at_ms?,
            on_sale_from_ms: from?.unwrap_or(from_ms),
            on_sale_until_ms: until?.unwrap_or_else(|| starts_at_ms.saturating_sub(millis(ends_before))),
            occupancy: None,
        };
        if schedule.on_sale_from_ms == Schedule::NO_SALE_START {
            schedule = schedule.into_planned();
        } else if schedule.is_planned() && from_ms != Schedule::NO_SALE_START {
            faults.add("/on_sale_until", "must be after the sale begins");
        }
        validation::validate_schedule(&schedule, faults);
        Some(schedule)
    }
}

impl TimesForm {
    /// Returns the schedule of a rescheduled performance, adding errors to `faults`. Unless specified, the
    /// door time and the end of the sale keep their offset from the start, and the start of the sale is
    /// unchanged.
    pub fn reschedule(
        &self,
        before: Schedule,
        zone: &TimeZone,
        faults: &mut FieldFaults,
    ) -> Option<Schedule> {
        let until_start = |ms: u64| before.starts_at_ms.saturating_sub(ms);
        let ends_before = Duration::from_millis(until_start(before.on_sale_until_ms));
        let mut schedule = self.to_schedule(zone, before.default_sale_start_ms(), ends_before, faults)?;
        if self.doors_at.is_none() {
            let doors = before.doors_at_ms;
            schedule.doors_at_ms =
                doors.map(|doors| schedule.starts_at_ms.saturating_sub(until_start(doors)));
        }
        schedule.occupancy = before.occupancy;
        Some(schedule)
    }
}

impl TermsForm {
    /// Builds the form for existing sale terms. `summary` describes the seat map that the sale uses.
    #[must_use]
    pub fn from_sale(sale: &TermsOfSale, summary: &SeatMapSummary) -> Self {
        let price = |price: &Price| {
            Some(PriceForm {
                category: summary.categories.get(usize::from(price.category))?.key.clone(),
                concession: sale.concessions.get(usize::from(price.concession)).cloned(),
                amount: price.amount,
            })
        };
        let minutes = |ms: u64| u32::try_from(ms / MINUTE_MS).unwrap_or(u32::MAX);
        Self {
            currency: sale.currency.code().to_owned(),
            concessions: sale.concessions.clone(),
            prices: sale.prices.iter().filter_map(price).collect(),
            refund_policy: Some(RefundPolicyForm {
                until_hours_before: u32::try_from(sale.refund.until_ms_before / HOUR_MS).unwrap_or(u32::MAX),
                share_percent: sale.refund.share_basis_points / 100,
            }),
            ticket_limit: Some(sale.ticket_limit),
            hold_minutes: Some(minutes(sale.pace.hold_ms)),
            extension_minutes: Some(minutes(sale.pace.extension_ms)),
            payment_minutes: Some(minutes(sale.pace.payment_ms)),
            accessibility: Vec::new(),
            formats: None,
            shares_hall: false,
            rules: sale.rule_changes(),
        }
    }

    /// Builds the form for a performance, including its accessibility services and formats.
    #[must_use]
    pub fn from_performance(performance: &Performance, summary: &SeatMapSummary) -> Self {
        let accessibility = performance.accessibility.iter().map(|aid| aid.word().to_owned());
        Self {
            accessibility: accessibility.collect(),
            formats: Some(performance.formats.iter().map(Format::to_string).collect()),
            shares_hall: performance.schedule.shares_hall(),
            ..Self::from_sale(&performance.sale, summary)
        }
    }

    /// Validates the terms and builds an offer, adding errors to `faults`. The ticket limit and timeouts
    /// default to the settings in `selling`.
    pub fn to_offer(
        &self,
        schedule: Schedule,
        seat_map_version: Option<u32>,
        selling: &SalesDefaults,
        faults: &mut FieldFaults,
    ) -> Option<PerformanceOffer> {
        let currency = faults.ok_or_record("/currency", self.parse_currency());
        let pace = self.parse_timeouts(selling, faults);
        let refund =
            self.refund_policy.unwrap_or(RefundPolicyForm { until_hours_before: 24, share_percent: 100 });
        if refund.until_hours_before > REFUND_HOURS_MAX {
            let words = format!("must be at most {REFUND_HOURS_MAX}");
            faults.add("/refund_policy/until_hours_before", words);
        }
        let concessions = match self.concessions.as_slice() {
            [] => vec![DEFAULT_CONCESSION.to_owned()],
            named => named.to_vec(),
        };
        // Each price copies this name, so keep only enough of an invalid name or price list to reject it.
        let default_concession = abbreviate(&concessions[0], 4 * validation::TEXT_CHARS_MAX).into_owned();
        let price = |price: &PriceForm| OfferedPrice {
            category: price.category.clone(),
            concession: price.concession.clone().unwrap_or_else(|| default_concession.clone()),
            amount: price.amount,
        };
        let accessibility = self.parse_accessibility(faults);
        let formats = self.parse_formats(faults);
        let offer = PerformanceOffer {
            seat_map_version,
            schedule: self.with_occupancy(schedule),
            currency: currency?,
            prices: self.prices.iter().take(validation::PRICES_MAX + 1).map(price).collect(),
            concessions,
            refund: RefundPolicy {
                until_ms_before: u64::from(refund.until_hours_before) * HOUR_MS,
                share_basis_points: refund.share_percent.saturating_mul(100),
                halves_up: false,
            },
            ticket_limit: self.ticket_limit.unwrap_or(selling.ticket_limit),
            pace,
            accessibility,
            formats,
            rules: self.rules.clone(),
        };
        validation::validate_terms(&offer, faults);
        Some(offer)
    }

    /// Passes the fields that are never inherited to a request, and returns the schedule for its offer.
    pub fn describe_performance(
        &self,
        request: &mut TermsRequest,
        schedule: Schedule,
        faults: &mut FieldFaults,
    ) -> Schedule {
        request.starts_at_ms = schedule.starts_at_ms;
        request.accessibility = self.parse_accessibility(faults);
        if let Some(formats) = self.parse_formats(faults) {
            request.formats = formats;
        }
        self.with_occupancy(schedule)
    }

    const fn with_occupancy(&self, schedule: Schedule) -> Schedule {
        // `until_ms` is a placeholder. The real end time is set when the performance is written to the
        // catalog.
        let occupancy = HallOccupancy {
            until_ms: schedule.starts_at_ms,
            is_shared: self.shares_hall,
            ends_sale: true,
            moved: None,
        };
        Schedule { occupancy: Some(occupancy), ..schedule }
    }

    pub(crate) fn parse_accessibility(&self, faults: &mut FieldFaults) -> BTreeSet<Aid> {
        let named = self.accessibility.iter().enumerate();
        named
            .filter_map(|(nth, word)| faults.ok_or_record(&format!("/accessibility/{nth}"), word.parse()))
            .collect()
    }

    pub(crate) fn parse_formats(&self, faults: &mut FieldFaults) -> Option<BTreeSet<Format>> {
        let named = self.formats.as_ref()?.iter().map(|word| word.trim().to_lowercase().parse()).enumerate();
        Some(
            named
                .filter_map(|(nth, format)| faults.ok_or_record(&format!("/formats/{nth}"), format))
                .collect(),
        )
    }

    pub(crate) fn parse_currency(&self) -> Result<Currency, String> {
        let code = normalize_currency_code(&self.currency);
        let currency = code.parse().map_err(|error: NotACurrency| error.to_string())?;
        match iso_currency::Currency::from_code(&code) {
            Some(former) if former.is_superseded().is_some() => {
                Err(format!("{code} is no longer in use: cards cannot be charged in it"))
            }
            Some(_in_use) if code.starts_with('X') && !MULTINATIONAL_CURRENCIES.contains(&&*code) => {
                Err(format!("{code} is not a payment currency"))
            }
            Some(_in_use) => Ok(currency),
            None => Err(format!("{code} is not an ISO 4217 currency")),
        }
    }

    fn parse_timeouts(&self, selling: &SalesDefaults, faults: &mut FieldFaults) -> HoldTimeouts {
        let mut of = |field: &str, minutes: Option<u32>, least: u32, default: Duration| {
            let Some(minutes) = minutes else { return millis(default) };
            if !(least..=TIMEOUT_MINUTES_MAX).contains(&minutes) {
                faults.add(field, format!("must be between {least} and {TIMEOUT_MINUTES_MAX} minutes"));
            }
            u64::from(minutes) * MINUTE_MS
        };
        HoldTimeouts {
            hold_ms: of("/hold_minutes", self.hold_minutes, 1, selling.hold),
            extension_ms: of("/extension_minutes", self.extension_minutes, 0, selling.extension),
            payment_ms: of("/payment_minutes", self.payment_minutes, 1, selling.payment),
        }
    }
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
