//! The request that creates promo codes, and its validation against the event's performances.

use std::collections::BTreeSet;
use std::sync::Arc;

use jiff::tz::TimeZone;
use marquee_formats::datetime::{parse_end_ms, parse_instant_ms};
use marquee_ledger::catalog::terms::PRICE_MAX;
use marquee_ledger::pricing::promo_codes::{
    MAX_CODE_CHARS, MAX_CODE_CONCESSIONS, MAX_CODE_TEXT_CHARS, MAX_CODES_PER_COMMAND, PromoCode,
};
use marquee_ledger::pricing::{Percent, Reduction};
use marquee_ledger::{Currency, EventId, VenueId};
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::validation::FieldFaults;
use marquee_state::sanitize::{parse_percent, parse_promo_code};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::pricing::promo_codes::RANDOM_CODE_CHARS;
use crate::{Problem, RequestContext};

/// A promo code, or several random ones. Amounts are in minor units. A time without an offset is local to the venue.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PromoCodeForm {
    /// Up to 40 letters of any script, digits, `-`, `_` and `%`. With `count`, the prefix of the random codes. If both
    /// are omitted, one random code is created.
    #[schema(example = "SPRING20")]
    pub code: Option<String>,
    /// Number of random codes, up to 1,000. Each has its own limits.
    pub count: Option<u32>,
    /// The share taken off each ticket.
    pub percent_off: Option<PercentInput>,
    /// The amount taken off each ticket.
    pub amount_off: Option<i64>,
    /// The price that replaces any higher ticket price.
    pub set_price: Option<i64>,
    /// ISO 4217 code of the amounts. Defaults to the performances' currency, if they have only one.
    #[schema(value_type = Option<String>, example = "USD")]
    pub currency: Option<Currency>,
    /// Maximum number of tickets.
    pub max_uses: Option<u32>,
    /// Maximum sum of the discounts.
    pub budget: Option<i64>,
    /// Start of the period in which the code is valid.
    pub valid_from: Option<String>,
    /// End of the period in which the code is valid. A date without a time includes that day.
    pub valid_until: Option<String>,
    /// The only venue at which the code applies. A limited code needs it if the event plays at several venues.
    #[schema(value_type = Option<String>)]
    pub venue_id: Option<VenueId>,
    /// Keys of the covered ticket types. Listing a hidden type unlocks it. Defaults to all public types.
    pub concessions: Option<Vec<String>>,
    /// The time from which the code can buy before the public sale.
    pub presale_from: Option<String>,
    /// Lets the code buy the seats that were taken off sale with this reason.
    pub kill_reason: Option<String>,
    /// Whether covered tickets pay fees. Defaults to `charged`. For a code that makes tickets free, it defaults to
    /// `waived`, and is required if the event already has a fixed fee.
    pub fees: Option<WaivedFees>,
}

/// A percentage above 0 and up to 100, with at most four decimals.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(untagged)]
#[schema(as = PromoPercent)]
pub enum PercentInput {
    /// A JSON number, such as `12.5`.
    Number(f64),
    /// A decimal string, such as `"12.5"`.
    Text(String),
}

/// Whether the tickets that a promo code covers pay fees.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = PromoFees)]
pub enum WaivedFees {
    /// They pay no fees.
    Waived,
    /// They pay the usual fees.
    Charged,
}

impl WaivedFees {
    /// Converts the flag that a code stores.
    #[must_use]
    pub const fn new(is_waived: bool) -> Self {
        if is_waived { Self::Waived } else { Self::Charged }
    }
}

impl PromoCodeForm {
    /// Returns the definition. Its `code` is the prefix if the codes are random.
    pub(super) fn validate(self, context: &RequestContext, event: EventId) -> Result<PromoCode, Problem> {
        let mut faults = FieldFaults::default();
        let (venue, performances) = self.resolve_venue(context, event, &mut faults);
        let zone = time_zone(context, &performances);
        let start = |text: &str| parse_instant_ms(text, &zone);
        let mut time =
            |pointer: &str, parsed: Option<Result<u64, String>>| faults.ok_or_record(pointer, parsed?);
        let valid_from_ms = time("/valid_from", self.valid_from.as_deref().map(start));
        let valid_until_ms =
            time("/valid_until", self.valid_until.as_deref().map(|text| parse_end_ms(text, &zone)));
        let presale_from_ms = time("/presale_from", self.presale_from.as_deref().map(start));
        check_period(valid_from_ms.max(presale_from_ms), valid_until_ms, &mut faults);
        self.check_limits(&mut faults);
        self.check_access(&performances, &mut faults);
        let reduction = self.parse_reduction(&mut faults);
        let is_free = matches!(reduction, Some(Reduction::Percent(Percent::WHOLE) | Reduction::SetPrice(0)));
        let has_fixed_fee =
            |shown: &Arc<Performance>| shown.terms().rules().fees.iter().any(|fee| fee.fixed > 0);
        if is_free && self.fees.is_none() && performances.iter().any(has_fixed_fee) {
            faults.add("/fees", "must be waived or charged, because the code makes tickets free and the event has a fixed fee");
        }
        let code = PromoCode {
            code: self.parse_code(&mut faults),
            currency: self.resolve_currency(&performances, &mut faults),
            reduction,
            max_uses: self.max_uses,
            budget: self.budget,
            valid_from_ms,
            valid_until_ms,
            venue,
            concessions: self.concessions.unwrap_or_default(),
            presale_from_ms,
            kill_reason: self.kill_reason,
            waives_fees: self.fees.map_or(is_free, |fees| fees == WaivedFees::Waived),
            is_active: true,
        };
        faults.finish().map_err(Problem::invalid_fields)?;
        let grants_access =
            !code.concessions.is_empty() || presale_from_ms.is_some() || code.kill_reason.is_some();
        if reduction.is_none() && !grants_access && !code.waives_fees {
            return Err(Problem::invalid("/percent_off", "a code needs a discount or must grant access"));
        }
        Ok(code)
    }

    /// Returns the code's venue and the performances that it applies to: those still on sale, or else all.
    pub(super) fn resolve_venue(
        &self,
        context: &RequestContext,
        event: EventId,
        faults: &mut FieldFaults,
    ) -> (Option<VenueId>, Vec<Arc<Performance>>) {
        let catalog = context.replica().catalog_cache().read();
        let selling_after = |at_ms: u64| -> Vec<Arc<Performance>> {
            let unfinished = catalog
                .unfinished_event_schedule(event, at_ms)
                .filter(|performance| self.venue_id.is_none_or(|venue| venue == performance.venue));
            unfinished.filter(|performance| performance.schedule.sold_until_ms() > at_ms).cloned().collect()
        };
        let mut performances = selling_after(context.now_ms());
        if performances.is_empty() {
            performances = selling_after(0);
        }
        performances.sort_unstable_by_key(|performance| (performance.schedule.starts_at_ms, performance.id));
        if self.venue_id.is_none() && self.max_uses.is_none() && self.budget.is_none() {
            return (None, performances);
        }
        let venues: BTreeSet<VenueId> = performances.iter().map(|shown| shown.venue).collect();
        match (venues.len(), self.venue_id) {
            (1, _) => {}
            (0, Some(_)) => faults.add("/venue_id", "must be a venue at which the event plays"),
            (0, None) => {
                faults.add("/venue_id", "a limited code needs a venue: schedule a performance first")
            }
            _several => faults.add(
                "/venue_id",
                "is required for a limited code, because the event plays at several venues",
            ),
        }
        (venues.first().copied(), performances)
    }

    fn parse_code(&self, faults: &mut FieldFaults) -> String {
        let Some(text) = &self.code else { return String::new() };
        let max = MAX_CODE_CHARS - self.count.map_or(0, |_count| RANDOM_CODE_CHARS);
        let code = parse_promo_code(text).filter(|code| code.chars().count() <= max);
        if code.is_none() {
            faults.add(
                "/code",
                format!("must have 1 to {max} letters, digits, hyphens, underscores or percent signs"),
            );
        }
        code.unwrap_or_default()
    }

    fn parse_reduction(&self, faults: &mut FieldFaults) -> Option<Reduction> {
        let percent = self.percent_off.as_ref().map(|input| match input {
            PercentInput::Number(number) => number.to_string().parse::<Percent>(),
            PercentInput::Text(text) => parse_percent(text),
        });
        if percent.is_some_and(|parsed| !parsed.is_ok_and(|percent| percent.0 > 0)) {
            faults.add("/percent_off", "must be above 0 and at most 100, with at most four decimals");
        }
        let given = [
            percent.map(|parsed| ("/percent_off", Reduction::Percent(parsed.unwrap_or_default()))),
            self.amount_off.map(|amount| ("/amount_off", Reduction::Amount(amount))),
            self.set_price.map(|price| ("/set_price", Reduction::SetPrice(price))),
        ];
        let mut given = given.into_iter().flatten();
        let first = given.next();
        for (pointer, _reduction) in given {
            faults.add(pointer, "a code can have only one kind of discount");
        }
        first.map(|(_pointer, reduction)| reduction)
    }

    pub(super) fn check_limits(&self, faults: &mut FieldFaults) {
        for (pointer, value, min, max) in [
            ("/count", self.count.map(i64::from), 1, MAX_CODES_PER_COMMAND as i64),
            ("/max_uses", self.max_uses.map(i64::from), 1, i64::from(u32::MAX)),
            ("/amount_off", self.amount_off, 1, PRICE_MAX),
            ("/set_price", self.set_price, 0, PRICE_MAX),
            ("/budget", self.budget, 1, PRICE_MAX),
        ] {
            match value {
                Some(..0) => faults.add(pointer, "must not be negative"),
                Some(value) if value < min => faults.add(pointer, "must be greater than zero"),
                Some(value) if value > max => faults.add(pointer, format!("must be at most {max}")),
                Some(_) | None => {}
            }
        }
    }

    fn check_access(&self, performances: &[Arc<Performance>], faults: &mut FieldFaults) {
        let concessions = self.concessions.as_deref().unwrap_or_default();
        if concessions.len() > MAX_CODE_CONCESSIONS {
            faults.add("/concessions", format!("must have at most {MAX_CODE_CONCESSIONS} items"));
        }
        for (index, key) in concessions.iter().take(MAX_CODE_CONCESSIONS).enumerate() {
            let pointer = format!("/concessions/{index}");
            faults.check_line(&pointer, key);
            faults.check_text(&pointer, key, MAX_CODE_TEXT_CHARS);
            if !performances.is_empty()
                && !performances.iter().any(|shown| shown.sale.concessions.contains(key))
            {
                faults.add(pointer, "must be a ticket type of the event");
            }
        }
        if let Some(reason) = &self.kill_reason {
            faults.check_line("/kill_reason", reason);
            faults.check_text("/kill_reason", reason, MAX_CODE_TEXT_CHARS);
        }
    }

    /// Returns `None` if the code has no amounts.
    pub(super) fn resolve_currency(
        &self,
        performances: &[Arc<Performance>],
        faults: &mut FieldFaults,
    ) -> Option<Currency> {
        let used: BTreeSet<Currency> = performances.iter().map(|shown| shown.sale.currency).collect();
        if let Some(other) =
            used.first().filter(|_first| self.currency.is_some_and(|own| !used.contains(&own)))
        {
            faults.add("/currency", format!("must be the currency of the performances, {other}"));
        }
        self.amount_off.or(self.set_price).or(self.budget)?;
        let currency = self.currency.or_else(|| used.first().copied().filter(|_only| used.len() == 1));
        if currency.is_none() {
            faults.add("/currency", "is required for an amount or a budget");
        }
        currency
    }
}

/// Returns the zone of times without an offset.
pub(super) fn time_zone(context: &RequestContext, performances: &[Arc<Performance>]) -> TimeZone {
    performances
        .first()
        .map_or(TimeZone::UTC, |first| context.replica().catalog_cache().read().time_zone(first.venue))
}

pub(super) fn check_period(from_ms: Option<u64>, until_ms: Option<u64>, faults: &mut FieldFaults) {
    if until_ms.is_some_and(|until_ms| until_ms <= from_ms.unwrap_or(0)) {
        faults.add("/valid_until", "must be after the code's start");
    }
}
