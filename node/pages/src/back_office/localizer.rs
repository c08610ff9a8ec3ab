//! Localized formatting for the organizer pages, with one fixed current time per request.

use jiff::Timestamp;
use jiff::civil::{Date, Weekday};
use jiff::tz::TimeZone;
use marquee_formats::datetime::{self, DayMonthOrder};
use marquee_ledger::Currency;
use marquee_ledger::command::PricedSeat;
use marquee_services::catalog::hall::HallMap;
use marquee_state::catalog::entity::{Aid, TermsOfSale};
use marquee_state::catalog::{EventKind, VenueKind};
use marquee_texts::{FormattedTime, Texts};
use marquee_views::catalog::display_text::{LineItem, format_line_item};

use super::forms::form::FormValues;
use crate::site::page_context::PageContext;

/// An arbitrary Monday, in Unix milliseconds.
const REFERENCE_MONDAY_MS: u64 = 1_704_067_200_000;
const DAY_MS: u64 = 86_400_000;

/// Translates and formats values in the visitor's language.
#[derive(Clone, Copy)]
pub(crate) struct Localizer {
    texts: Texts,
    now_ms: u64,
}

impl Localizer {
    pub(crate) fn new(page_context: &PageContext) -> Self {
        Self { texts: page_context.texts(), now_ms: page_context.app.now_ms() }
    }

    pub(crate) const fn texts(&self) -> Texts {
        self.texts
    }

    pub(crate) const fn now_ms(&self) -> u64 {
        self.now_ms
    }

    pub(crate) fn t(&self, key: &str) -> String {
        self.texts.t(key).into_owned()
    }

    pub(crate) fn count(&self, key: &str, count: u64) -> String {
        self.texts.count(key, count)
    }

    pub(crate) fn with(&self, key: &str, name: &str, value: &str) -> String {
        self.texts.with(key, name, value)
    }

    pub(crate) fn with2(&self, key: &str, first: &str, value: &str, second: &str, other: &str) -> String {
        self.texts.with2(key, first, value, second, other)
    }

    pub(crate) fn format_money(&self, amount: i64, currency: Currency) -> String {
        self.texts.money(amount, currency)
    }

    pub(crate) fn format_price_range(
        &self,
        amounts: impl Iterator<Item = i64> + Clone,
        currency: Currency,
    ) -> String {
        self.texts.price_range(amounts, currency)
    }

    pub(crate) fn format_number(&self, number: u64) -> String {
        self.texts.number(number)
    }

    pub(crate) fn format_signed(&self, number: i64) -> String {
        let sign = if number < 0 { "-" } else { "" };
        format!("{sign}{}", self.format_number(number.unsigned_abs()))
    }

    /// Formats a permille value as a percentage, such as `37%`.
    pub(crate) fn format_permille(&self, permille: u32) -> String {
        let percent = u16::try_from((permille + 5) / 10).unwrap_or(u16::MAX);
        self.texts.percentage(percent.saturating_mul(100))
    }

    pub(crate) fn format_time(&self, at_ms: u64, zone: &TimeZone) -> FormattedTime {
        self.texts.format_time(at_ms, zone, self.now_ms)
    }

    /// Formats a month and year, such as `Dec 2026`.
    pub(crate) fn format_month(&self, at_ms: u64, zone: &TimeZone) -> String {
        let at = i64::try_from(at_ms).ok().and_then(|at| Timestamp::from_millisecond(at).ok());
        let year = zone.to_datetime(at.unwrap_or(Timestamp::MAX)).year();
        format!("{} {year}", self.format_time(at_ms, zone).month)
    }

    /// Formats a range of days, each with its year.
    pub(crate) fn format_period(&self, from: Date, to: Date) -> String {
        let [from, to] = [from, to].map(|day| {
            let since_epoch = day.duration_since(jiff::civil::date(1970, 1, 1));
            u64::try_from(since_epoch.as_millis()).map_or_else(
                |_error| day.to_string(),
                |at_ms| self.texts.format_time(at_ms, &TimeZone::UTC, 0).date,
            )
        });
        self.with2("accounting-period", "from", &from, "to", &to)
    }

    /// Formats a weekday, such as `Mon`.
    pub(crate) fn format_weekday(&self, day: Weekday) -> String {
        let after_monday = u64::from(day.to_monday_zero_offset().unsigned_abs());
        self.format_time(REFERENCE_MONDAY_MS + after_monday * DAY_MS, &TimeZone::UTC).weekday
    }

    /// Formats a seat and its price.
    pub(crate) fn format_ticket_line(
        &self,
        hall: &HallMap,
        sale: &TermsOfSale,
        place: &PricedSeat,
    ) -> LineItem {
        format_line_item(self.texts, hall, sale, place)
    }

    /// Returns the translated label of a concession (ticket type), such as `child`.
    pub(crate) fn concession_label(&self, key: &str) -> String {
        self.texts.word("concession", key)
    }

    /// Returns the label of an event kind.
    pub(crate) fn event_kind_label(&self, kind: EventKind) -> String {
        self.texts.word("kind", kind.word())
    }

    /// Returns the label of an accessibility feature.
    pub(crate) fn accessibility_label(&self, aid: Aid) -> String {
        self.texts.word("aid", aid.word())
    }

    /// Returns the label of a venue kind.
    pub(crate) fn venue_kind_label(&self, kind: VenueKind) -> String {
        self.texts.word("venue", kind.word())
    }

    /// Formats the note that shows a field's current value after someone else changed it.
    pub(super) fn current_value_note(&self, value: &str) -> String {
        if value.is_empty() { self.t("org-by-now-nothing") } else { self.with("org-by-now", "value", value) }
    }

    /// Normalizes a form's dates and times for validation. Day and month order depends on both the page
    /// language and the venue's country: `1/10/2027` is read as January 10 only if both put the month first,
    /// and is left ambiguous if they disagree.
    pub(crate) fn normalize_time_fields(&self, country: &str, fields: &mut FormValues) {
        let order = DayMonthOrder::for_locale(self.texts.language(), country);
        for name in ["starts_at", "doors_at", "on_sale_from", "on_sale_until"] {
            fields.map_values(name, |text| datetime::normalize_date_time(text, order));
        }
        for name in ["from", "until"] {
            fields.map_values(name, |text| datetime::normalize_date(text, order));
        }
        fields.map_values("times", datetime::normalize_times);
        for name in ["except", "except_ranges"] {
            fields.map_values(name, |text| datetime::normalize_dates(text, order));
        }
    }

    /// Translates a validation error into a sentence.
    pub(crate) fn translate_error(&self, detail: &str) -> String {
        super::forms::validation_messages::translate_error(self.texts, detail)
    }
}
