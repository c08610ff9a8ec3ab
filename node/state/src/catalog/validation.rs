//! Validation of catalog input: lengths, ranges and known names. Every input path strips invisible characters
//! and validates here, because the state machine trusts its commands.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use jiff::civil::{Date, DateTime};
use jiff::tz::{AmbiguousOffset, TimeZone};
use jiff::{SignedDuration, Timestamp};

use super::command::PerformanceOffer;
use super::entity::{EventDetails, Schedule, VenueDetails};
use crate::quoted::{MESSAGE_BYTES_MAX, abbreviate};
use crate::sanitize::{normalize_street_address, normalize_text, strip_invisible_in_place};

/// The maximum length of a description, in characters.
pub const DESCRIPTION_CHARS_MAX: usize = 10_000;
/// The maximum length of other text fields, in characters.
pub const TEXT_CHARS_MAX: usize = 300;
/// The maximum length of a note for visitors, in characters. It has to fit on a printed ticket.
pub const VISITOR_NOTE_CHARS_MAX: usize = 300;
/// The maximum length of a trailer URL, in characters.
pub const TRAILER_CHARS_MAX: usize = 500;
/// The maximum length of an external key, in characters.
pub const KEY_CHARS_MAX: usize = 200;
/// The maximum number of performers, genres or subtitle languages.
pub const LIST_ITEMS_MAX: usize = 50;
/// The maximum number of prices per performance.
pub const PRICES_MAX: usize = 500;
/// The maximum number of concessions per performance.
pub const CONCESSIONS_MAX: usize = 20;
/// The highest price, in minor units.
pub const PRICE_MAX: i64 = 100_000_000_000;
/// How many hours before a performance a reminder may be sent: from three hours, so that it arrives before
/// people leave home, to two weeks.
pub const REMINDER_HOURS_RANGE: RangeInclusive<u16> = 3..=336;
/// The allowed duration of an event, in minutes.
pub const DURATION_MINUTES_RANGE: RangeInclusive<u32> = 1..=100_000;
/// The maximum refund share, in percent.
pub const REFUND_PERCENT_MAX: u16 = 100;
/// The allowed range of years.
pub(crate) const YEAR_RANGE: RangeInclusive<i16> = 1970..=2200;
/// The maximum number of errors that are reported for one document.
const FAULTS_MAX: usize = 1_000;

/// A validation error for one field.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FieldFault {
    /// JSON pointer to the field.
    pub pointer: String,
    /// A description of the problem and of the valid values.
    pub detail: String,
}

/// Collects the first 1,000 validation errors of a document, so that they can be reported together.
#[derive(Debug, Default)]
pub struct FieldFaults {
    list: Vec<FieldFault>,
}

impl FieldFaults {
    /// Records a validation error.
    pub fn add(&mut self, pointer: impl Into<String>, detail: impl Into<String>) {
        if self.list.len() < FAULTS_MAX {
            let detail: String = detail.into();
            let detail = abbreviate(&detail, MESSAGE_BYTES_MAX).into_owned();
            self.list.push(FieldFault { pointer: pointer.into(), detail });
        }
    }

    /// Returns the value, or records the error and returns `None`.
    pub fn ok_or_record<T, E: std::fmt::Display>(&mut self, pointer: &str, value: Result<T, E>) -> Option<T> {
        value.map_err(|error| self.add(pointer, error.to_string())).ok()
    }

    /// Validates a required single-line text.
    pub fn check_line(&mut self, pointer: &str, text: &str) {
        if text.trim().is_empty() {
            self.add(pointer, "must not be empty");
        }
        self.check_optional_line(pointer, text);
    }

    /// Validates a single-line text that may be empty.
    pub fn check_optional_line(&mut self, pointer: &str, text: &str) {
        self.check_text(pointer, text, TEXT_CHARS_MAX);
        if text.contains('\n') {
            self.add(pointer, "must be one line");
        }
    }

    /// Validates a text's length, and rejects control characters other than line breaks.
    pub fn check_text(&mut self, pointer: &str, text: &str, chars_max: usize) {
        if text.chars().count() > chars_max {
            self.add(pointer, format!("must have at most {chars_max} characters"));
        }
        if text.chars().any(|letter| letter.is_control() && letter != '\n') {
            self.add(pointer, "must not contain control characters");
        }
    }

    /// Validates a note for visitors, and returns it without invisible characters and surrounding whitespace.
    pub fn check_visitor_note(&mut self, note: &str) -> String {
        let note = normalize_text(note);
        self.check_text("/visitor_note", &note, VISITOR_NOTE_CHARS_MAX);
        note
    }

    /// Validates an external key: the owner's own identifier for an entity, used by imports.
    pub fn check_external_key(&mut self, key: Option<&str>) {
        if let Some(key) = key {
            self.check_line("/key", key);
            self.check_text("/key", key, KEY_CHARS_MAX);
        }
    }

    /// Runs `check`, and prefixes the pointers of its errors with `pointer`.
    pub fn with_prefix<T>(&mut self, pointer: &str, check: impl FnOnce(&mut Self) -> T) -> T {
        let mut inner = Self::default();
        let checked = check(&mut inner);
        for fault in inner.list {
            self.add(format!("{pointer}{}", fault.pointer), fault.detail);
        }
        checked
    }

    /// Returns whether no errors were recorded.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.list.is_empty()
    }

    /// Finishes the validation.
    ///
    /// # Errors
    /// Returns all recorded errors, if there are any.
    pub fn finish(self) -> Result<(), Vec<FieldFault>> {
        if self.list.is_empty() { Ok(()) } else { Err(self.list) }
    }
}

/// Strips invisible characters from a venue's fields and validates them.
pub fn validate_venue(facts: &mut VenueDetails, faults: &mut FieldFaults) {
    let VenueDetails { name, kind: _, address, city, region, country, zip, point: _, time_zone, tax: _ } =
        facts;
    *address = normalize_street_address(address);
    for text in [name, city, region, country, zip, time_zone] {
        *text = normalize_text(text);
    }
    faults.check_line("/name", &facts.name);
    faults.check_optional_line("/address", &facts.address);
    faults.check_line("/city", &facts.city);
    faults.check_optional_line("/region", &facts.region);
    faults.check_optional_line("/zip", &facts.zip);
    if facts.country.len() != 2 || !facts.country.bytes().all(|letter| letter.is_ascii_uppercase()) {
        faults.add("/country", "must be an ISO 3166 code of two capital letters, such as US");
    }
    if TimeZone::get(&facts.time_zone).is_err() {
        faults.add("/time_zone", "must be a zone of the IANA database, such as America/New_York");
    }
}

/// Strips invisible characters from an event's fields and validates them.
pub fn validate_event(facts: &mut EventDetails, faults: &mut FieldFaults) {
    let texts =
        [&mut facts.title, &mut facts.host, &mut facts.language, &mut facts.age_rating, &mut facts.trailer];
    let lists = [&mut facts.performers, &mut facts.genres, &mut facts.subtitle_languages];
    for text in texts.into_iter().chain(lists.into_iter().flatten()) {
        *text = normalize_text(text);
    }
    strip_invisible_in_place(&mut facts.description);
    faults.check_line("/title", &facts.title);
    faults.check_text("/description", &facts.description, DESCRIPTION_CHARS_MAX);
    faults.check_optional_line("/host", &facts.host);
    faults.check_optional_line("/language", &facts.language);
    faults.check_optional_line("/age_rating", &facts.age_rating);
    validate_trailer(&mut facts.trailer, faults);
    for (pointer, names) in [
        ("/performers", &facts.performers),
        ("/genres", &facts.genres),
        ("/subtitle_languages", &facts.subtitle_languages),
    ] {
        if names.len() > LIST_ITEMS_MAX {
            faults.add(pointer, format!("must be at most {LIST_ITEMS_MAX}"));
        }
        for (nth, name) in names.iter().take(LIST_ITEMS_MAX).enumerate() {
            faults.check_line(&format!("{pointer}/{nth}"), name);
        }
    }
    if facts.duration_min.is_some_and(|minutes| !DURATION_MINUTES_RANGE.contains(&minutes)) {
        let least = DURATION_MINUTES_RANGE.start();
        let most = DURATION_MINUTES_RANGE.end();
        faults.add("/duration_min", format!("must be between {least} and {most} minutes"));
    }
    if facts.reminder_hours.is_some_and(|hours| hours != 0 && !REMINDER_HOURS_RANGE.contains(&hours)) {
        let least = REMINDER_HOURS_RANGE.start();
        let most = REMINDER_HOURS_RANGE.end();
        faults.add(
            "/reminder_hours",
            format!("must be between {least} and {most} hours, or 0 for no reminder"),
        );
    }
}

/// Validates a trailer URL. Pages link to it, so it must use HTTP or HTTPS, and must have no user info that
/// could be mistaken for the host.
pub fn validate_trailer(address: &mut String, faults: &mut FieldFaults) {
    *address = address.trim().to_owned();
    if address.is_empty() {
        return;
    }
    faults.check_text("/trailer", address, TRAILER_CHARS_MAX);
    let (scheme, rest) = address.split_once("://").unwrap_or_default();
    // Phone keyboards capitalize the first letter.
    let scheme = scheme.to_ascii_lowercase();
    let host = rest.split(['/', '?', '#']).next().unwrap_or_default();
    let is_host = !host.is_empty() && !host.contains(['@', '\\']);
    if matches!(scheme.as_str(), "http" | "https") && is_host && !rest.contains(char::is_whitespace) {
        *address = format!("{scheme}://{rest}");
    } else {
        faults.add("/trailer", "must be a web address that begins with https:// or http://");
    }
}

/// Validates a performance's door and sale times.
pub fn validate_schedule(schedule: &Schedule, faults: &mut FieldFaults) {
    if schedule.doors_at_ms.is_some_and(|doors| doors > schedule.starts_at_ms) {
        faults.add("/doors_at", "must not be after the start");
    }
    // An empty sales window marks a planned performance.
    if schedule.on_sale_from_ms > schedule.on_sale_until_ms {
        faults.add("/on_sale_until", "must be after the sale begins");
    }
}

/// Validates a performance's schedule and terms of sale.
pub fn validate_offer(offer: &PerformanceOffer, faults: &mut FieldFaults) {
    validate_schedule(&offer.schedule, faults);
    validate_terms(offer, faults);
}

/// Validates a performance's terms of sale.
pub fn validate_terms(offer: &PerformanceOffer, faults: &mut FieldFaults) {
    validate_concessions(&offer.concessions, faults);
    if offer.prices.is_empty() {
        faults.add("/prices", "there must be at least one price");
    }
    let prices = offer
        .prices
        .iter()
        .map(|price| (Some(price.category.as_str()), Some(price.concession.as_str()), price.amount));
    validate_prices(&prices.collect::<Vec<_>>(), faults);
    validate_refund_share(offer.refund.share_basis_points, faults);
    super::rules::validate_rules(&offer.rules, &offer.concessions, Some(offer.currency), faults);
}

pub(super) fn validate_concessions(concessions: &[String], faults: &mut FieldFaults) {
    if concessions.is_empty() || concessions.len() > CONCESSIONS_MAX {
        faults.add("/concessions", format!("must be between 1 and {CONCESSIONS_MAX}"));
    }
    let mut seen = BTreeSet::new();
    for (nth, concession) in concessions.iter().take(CONCESSIONS_MAX).enumerate() {
        let pointer = format!("/concessions/{nth}");
        faults.check_line(&pointer, concession);
        if !seen.insert(concession) {
            faults.add(pointer, "must not be named twice");
        }
    }
}

/// Validates prices, each given as its category, concession and amount.
pub(super) fn validate_prices(prices: &[(Option<&str>, Option<&str>, i64)], faults: &mut FieldFaults) {
    if prices.len() > PRICES_MAX {
        faults.add("/prices", format!("must be at most {PRICES_MAX}"));
    }
    let mut seen = BTreeSet::new();
    for (nth, (category, concession, amount)) in prices.iter().take(PRICES_MAX).enumerate() {
        if !(0..=PRICE_MAX).contains(amount) {
            faults.add(
                format!("/prices/{nth}/amount"),
                format!("must be between 0 and {PRICE_MAX} minor units"),
            );
        }
        if !seen.insert((category, concession)) {
            faults.add(format!("/prices/{nth}"), "this category and concession has a price already");
        }
    }
}

pub(super) fn validate_refund_share(share_basis_points: u16, faults: &mut FieldFaults) {
    if share_basis_points > REFUND_PERCENT_MAX * 100 {
        faults.add("/refund_policy/share_percent", format!("must be between 0 and {REFUND_PERCENT_MAX}"));
    }
}

/// Parses a time, either with a UTC offset or as local time in `zone`, into Unix milliseconds.
///
/// # Errors
/// Returns a message if the text is not a time, the local time is skipped or ambiguous in `zone`, or the year
/// is out of range.
pub fn parse_instant(text: &str, zone: &TimeZone) -> Result<u64, String> {
    let at = match (text.parse::<Timestamp>(), text.parse::<DateTime>()) {
        (Ok(at), _) => at,
        (Err(_), Ok(local)) => resolve_local_time(local, zone)?,
        (Err(_), Err(_)) => return Err(INVALID_TIME_MESSAGE.to_owned()),
    };
    let year = zone.to_datetime(at).year();
    if !YEAR_RANGE.contains(&year) {
        return Err(format!("must be in a year between {} and {}", YEAR_RANGE.start(), YEAR_RANGE.end()));
    }
    // East of Greenwich, the first hours of 1970 are before the Unix epoch.
    u64::try_from(at.as_millisecond()).map_err(|_negative| "must not be before 1970 in UTC".to_owned())
}

const INVALID_TIME_MESSAGE: &str =
    "must be a time such as 2026-12-01T19:30:00-05:00, or 2026-12-01T19:30 by the clock of the venue";

/// Parses a start time. Rejects a date without a time of day, which would otherwise mean midnight.
///
/// # Errors
/// Same as [`parse_instant`].
pub fn parse_start_time(text: &str, zone: &TimeZone) -> Result<u64, String> {
    let is_day = text.parse::<Date>().is_ok() && !text.contains(['T', 't', ' ']);
    if is_day { Err(INVALID_TIME_MESSAGE.to_owned()) } else { parse_instant(text, zone) }
}

fn resolve_local_time(local: DateTime, zone: &TimeZone) -> Result<Timestamp, String> {
    let name = zone.iana_name().unwrap_or("this zone");
    let at = zone.to_ambiguous_timestamp(local);
    match at.offset() {
        AmbiguousOffset::Unambiguous { .. } => at.compatible().map_err(|error| error.to_string()),
        AmbiguousOffset::Gap { before, after } => {
            let skipped = SignedDuration::from_secs(i64::from(after.seconds() - before.seconds()));
            Err(format!(
                "there is no {local} in {name}: the clocks go forward by {} minutes then; choose another time",
                skipped.as_mins()
            ))
        }
        AmbiguousOffset::Fold { before, after } => Err(format!(
            "{local} comes twice in {name}, since the clocks go back then: \
             add the offset that is meant, {before} or {after}"
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_parse_with_an_offset_or_as_local_time() {
        let york = TimeZone::get("America/New_York").unwrap();
        let at = parse_instant("2026-12-01T19:30:00-05:00", &york);
        assert_eq!(at, Ok(1_796_171_400_000));
        assert_eq!(parse_instant("2026-12-01T19:30", &york), at);
        assert_eq!(parse_instant("2026-12-02T00:30:00Z", &TimeZone::UTC), at);
        let error = |text| parse_instant(text, &york).unwrap_err();
        assert_eq!(
            error("2027-03-14T02:30"),
            "there is no 2027-03-14T02:30:00 in America/New_York: the clocks go forward by 60 minutes then; \
             choose another time"
        );
        assert_eq!(
            error("2026-11-01T01:30"),
            "2026-11-01T01:30:00 comes twice in America/New_York, since the clocks go back then: \
             add the offset that is meant, -04 or -05"
        );
        assert!(parse_instant("2026-11-01T01:30-05:00", &york).is_ok());
        assert!(error("tomorrow").starts_with("must be a time such as"));
        assert!(error("9999-01-01T00:00").contains("1970 and 2200"));
        assert!(error("1912-04-14T23:40").contains("1970 and 2200"));
        assert!(parse_instant("1970-01-01T00:00", &TimeZone::get("Asia/Tokyo").unwrap()).is_err());
    }

    #[test]
    fn all_validation_errors_are_reported_together() {
        let mut faults = FieldFaults::default();
        let mut facts = VenueDetails {
            name: " \u{200b}".to_owned(),
            kind: super::super::VenueKind::Club,
            address: "1 Main Street\nback door".to_owned(),
            city: "x".repeat(TEXT_CHARS_MAX + 1),
            region: "a\nb".to_owned(),
            country: "usa".to_owned(),
            zip: String::new(),
            point: None,
            time_zone: "America/Gotham".to_owned(),
            tax: None,
        };
        validate_venue(&mut facts, &mut faults);
        let pointers: Vec<_> = faults.finish().unwrap_err().into_iter().map(|fault| fault.pointer).collect();
        assert_eq!(pointers, ["/name", "/city", "/region", "/country", "/time_zone"]);
        assert_eq!(facts.address, "1 Main Street, back door");
    }
}
