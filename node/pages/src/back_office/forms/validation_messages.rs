//! Translates form validation errors into the visitor's language.
//!
//! Validators produce the API's English messages. Those that forms can trigger are matched here by pattern;
//! any other message is shown untranslated.

use jiff::tz::TimeZone;
use marquee_formats::datetime::parse_instant_ms;
use marquee_texts::Texts;

/// Each entry is a message pattern with `*` for its variable parts, the message key, and the variable names.
const MESSAGE_PATTERNS: &[(&str, &str, &[&str])] = &[
    ("must not be empty", "org-fault-empty", &[]),
    ("must be one line", "org-fault-one-line", &[]),
    ("the name must be one line *", "season-fault-name", &[]),
    ("choose 2 to * performances (* for choose-your-own) *", "season-fault-performances", &["max", "most"]),
    ("the performances of a series must use *", "season-fault-maps", &[]),
    ("an added performance must be *", "season-fault-added", &[]),
    ("enter 1 to * valid prices, *", "season-fault-prices", &["max"]),
    ("the minimum must be from 2 to *, *", "season-fault-minimum", &["max"]),
    ("the description can have at most * characters", "org-fault-characters", &["most"]),
    ("only a series can be renewed, *", "season-fault-renewal", &[]),
    ("a venue can have * packages, *", "season-fault-count", &["max"]),
    ("the sale ends before it begins", "season-fault-period", &[]),
    ("must have at most * characters", "org-fault-characters", &["most"]),
    ("must not contain control characters", "org-fault-control", &[]),
    ("is not an allowed answer", "answers-fault-choice", &[]),
    ("the order has no buyer, or its buyer asked for erasure", "answers-fault-no-buyer", &[]),
    ("must be an e-mail address, such as name@example.com", "wrong-email", &[]),
    ("cannot be confirmed, because this site sends no e-mail", "customer-fault-no-mail", &[]),
    (
        "would reach no booking, because an account's bookings follow only the account",
        "customer-fault-account",
        &[],
    ),
    ("must be the customer's own bookings without an account", "customer-fault-bookings", &[]),
    ("must be an ISO 3166 code of two capital letters, such as US", "org-fault-country", &[]),
    ("must be a country code that the gateway supports, such as US", "payouts-country-fault", &[]),
    ("must be a zone of the IANA database, such as America/New_York", "org-fault-zone", &[]),
    ("is required: it cannot be determined from this city and postal code", "org-fault-place-unknown", &[]),
    ("is required because the location could be *", "org-fault-place-several", &["places"]),
    ("must be between -90 and 90, and between -180 and 180 degrees", "org-fault-point", &[]),
    ("must be a number of degrees such as 37.8083", "org-fault-degrees", &[]),
    ("must be there if the latitude is", "org-fault-both-degrees", &[]),
    ("must be there if the longitude is", "org-fault-both-degrees", &[]),
    ("must be between * and * minor units", "org-fault-price", &["least", "most"]),
    ("must be between * and * minutes", "org-fault-minutes", &["least", "most"]),
    ("must be between * and *", "org-fault-between", &["least", "most"]),
    ("must be from * to *", "org-fault-between", &["least", "most"]),
    ("must cover the tickets that are sold or held: *", "form-fault-capacity", &["taken"]),
    (
        "must be at least *, the number of sold and held tickets for *",
        "capacity-fault-taken",
        &["taken", "when"],
    ),
    ("must not exceed the * tickets that would be left for *", "capacity-fault-withheld", &["max", "when"]),
    ("must be a general admission area of the performances", "capacity-fault-area", &[]),
    ("there is no such price list for this venue", "form-fault-list", &[]),
    ("must be one of the ticket types", "form-fault-type", &[]),
    ("is required", "org-fault-empty", &[]),
    ("must have at most * items", "org-fault-items", &["most"]),
    (
        "must have 1 to * letters, digits, hyphens, underscores or percent signs",
        "promo-fault-code",
        &["most"],
    ),
    ("must be above 0 and at most 100, with at most four decimals", "promo-fault-percent", &[]),
    ("a code can have only one kind of discount", "promo-fault-one-discount", &[]),
    ("a code needs a discount or must grant access", "promo-fault-no-effect", &[]),
    ("must be after the code's start", "promo-fault-period", &[]),
    ("must be waived or charged, *", "promo-fault-fees", &[]),
    ("a limited code needs a venue: *", "promo-fault-no-venue", &[]),
    ("a code that is split between venues needs a limit", "promo-fault-split", &[]),
    ("is required for a limited code, *", "promo-fault-venue", &[]),
    ("is required for an amount or a budget", "promo-fault-no-currency", &[]),
    ("must be the currency of the performances, *", "promo-fault-currency", &["currency"]),
    ("must be a ticket type of the event", "promo-fault-type", &[]),
    ("the event already has the promo code *", "promo-fault-duplicate", &[]),
    ("an event can have at most * promo codes of this kind", "promo-fault-too-many", &["most"]),
    ("add 1 to * guests at a time", "guests-fault-count", &["most"]),
    ("add at most * tickets at a time", "guests-fault-tickets", &["most"]),
    ("must be an IBAN with correct check digits, *", "invoicing-fault-iban", &[]),
    ("must be entered again, *", "launch-fault-secret", &[]),
    ("must be typed again, *", "launch-fault-secret-removed", &[]),
    ("must not contain the user or password", "launch-fault-credentials", &[]),
    ("must be for the same mode as the API key", "launch-fault-mode", &[]),
    ("cannot go live until every operator has a second factor", "launch-fault-second-factor", &[]),
    ("must be s3://BUCKET/PREFIX or an absolute path", "launch-fault-location", &[]),
    ("must be an e-mail address, optionally with a name", "launch-fault-sender", &[]),
    ("must be the URL of an SMTP server with TLS", "launch-fault-smtp-url", &[]),
    ("must be a publishable key", "launch-fault-publishable", &[]),
    ("must be an HTTPS URL", "launch-fault-https", &[]),
    ("cannot go live while there may be test sales", "launch-fault-test-sales", &[]),
    ("cannot return to test mode", "launch-fault-live", &[]),
    ("cannot be turned off after Stripe payments", "launch-fault-gateway-in-use", &[]),
    ("must be the bucket's region", "launch-fault-region", &[]),
    ("must be a key with access to the bucket", "launch-fault-access", &[]),
    ("must be an existing bucket", "launch-fault-bucket", &[]),
    ("must be a reachable S3 server", "launch-fault-endpoint", &[]),
    ("failed its check: *", "launch-fault-check", &["reason"]),
    ("must be a host name such as *", "host-fault-name", &[]),
    ("must be outside the platform's own domains", "host-fault-reserved", &[]),
    ("must be a name that you used before: the limit is * names", "host-fault-quota", &["most"]),
    (
        "must have * to * characters: a-z, 0-9 and hyphens between words",
        "storefront-fault-slug",
        &["least", "most"],
    ),
    ("is reserved for another storefront", "storefront-fault-taken", &[]),
    ("must be a former slug: a storefront can have at most *", "storefront-fault-limit", &["most"]),
    ("must be a BIC of 8 or 11 letters and digits", "invoicing-fault-bic", &[]),
    ("must differ from the other tax rates", "invoicing-fault-duplicate", &[]),
    ("must be the sum of the components' rates", "invoicing-fault-sum", &[]),
    ("must be empty for a rate above 0", "invoicing-fault-exemption", &[]),
    ("must be one of the listed values", "statement-fault-choice", &[]),
    ("must be empty for this kind of entry", "statement-fault-unused", &[]),
    ("must be a guest with performances at this venue", "statement-fault-guest", &[]),
    ("must not be zero or above *", "statement-fault-amount", &[]),
    ("must be one line of 1 to * characters", "statement-fault-line", &["most"]),
    ("enter a value date between the year 2000 and 31 days from now", "statement-fault-date", &[]),
    ("must be empty for the tax account and for QuickBooks", "mapping-fault-no-tax-code", &[]),
    ("must be the tax rate's posting key, *", "mapping-fault-key", &[]),
    ("must be an account number of up to * digits", "mapping-fault-number", &["most"]),
    ("must differ from the clearing account", "mapping-fault-clearing", &[]),
    ("must not start with =, *", "mapping-fault-formula", &[]),
    ("must be at least the lowest amount, *", "card-sale-fault-bounds", &[]),
    ("must be up to * amounts between the lowest and the highest", "card-sale-fault-suggested", &["most"]),
    ("must be at least the value per visit", "card-sale-fault-covers", &[]),
    ("cannot change; create another gift card or pass instead", "card-sale-fault-fixed", &[]),
    ("must be at the same venue", "org-fault-same-venue", &[]),
    ("must have at most * entries", "rules-fault-entries", &["most"]),
    ("must be at most 50 for a grossed-up fee", "rules-fault-grossed-up", &[]),
    ("must be a multiple of * minor units in *", "rules-fault-step", &["step", "currency"]),
    ("expected a percentage from 0 to 100 *", "rules-fault-percent", &[]),
    ("set exactly one of `until` and `hours_before`", "rules-fault-tier-end", &[]),
    ("set exactly one of `percent_off`, `amount_off` and `price`", "rules-fault-tier-discount", &[]),
    ("another price list has this name", "lists-fault-name", &[]),
    ("there is no such price list", "statement-fault-choice", &[]),
    ("must be a time of day other than the start of the range", "lists-fault-time", &[]),
    ("a performance with sales keeps its currency *", "lists-fault-sales", &[]),
    ("the default ticket type cannot be hidden", "rules-fault-default-hidden", &[]),
    ("cannot change unless you also replace *", "rules-fault-currency-change", &[]),
    ("must be at most *", "org-fault-at-most", &["most"]),
    ("must be a whole number", "org-fault-whole", &[]),
    ("must not be after the start", "org-fault-doors", &[]),
    ("must differ from the current time", "org-fault-same-time", &[]),
    ("must be after the sale begins", "org-fault-sale-order", &[]),
    ("must be before the sale of the first performance ends", "org-fault-sale-order", &[]),
    ("must be within a day of the start", "org-fault-sale-late", &[]),
    ("must not be named twice", "org-fault-twice", &[]),
    ("must be a time such as *", "org-fault-time", &["rest"]),
    ("must be in a year between * and *", "org-fault-year", &["least", "most"]),
    (
        "there is no * in *: the clocks go forward by * minutes then; choose another time, or leave that day out",
        "org-fault-gap-day",
        &["time", "zone", "minutes"],
    ),
    (
        "there is no * in *: the clocks go forward by * minutes then; choose another time",
        "org-fault-gap",
        &["time", "zone", "minutes"],
    ),
    (
        "* comes twice in *, since the clocks go back then: add the offset that is meant, *, or leave that day out",
        "org-fault-fold-day",
        &["time", "zone", "offsets"],
    ),
    (
        "* comes twice in *, since the clocks go back then: add the offset that is meant, *",
        "org-fault-fold",
        &["time", "zone", "offsets"],
    ),
    ("not a currency code: write three capital letters, such as USD", "org-fault-currency", &[]),
    ("* is not an ISO 4217 currency", "org-fault-currency-unknown", &["code"]),
    ("must be an amount such as 45 or 45.50", "org-fault-amount", &[]),
    ("there must be at least one price", "org-fault-no-price", &[]),
    ("must not be negative", "org-fault-negative", &[]),
    ("must have at most * decimal places", "org-fault-digits", &["digits"]),
    ("must be a whole number: the currency has no smaller unit", "org-fault-no-cents", &[]),
    ("is too large", "org-fault-too-much", &[]),
    ("is ambiguous: write it without a thousands separator", "org-fault-thousands", &[]),
    ("is not in the selected currency", "org-fault-other-currency", &[]),
    ("must be greater than zero", "org-fault-nothing", &[]),
    ("is required: the buyers will see it", "org-fault-reason", &[]),
    ("must be one line of at most * characters", "org-fault-characters", &["most"]),
    ("must be a day such as 2026-12-01", "org-fault-day", &[]),
    ("* is not a day: write days such as 2026-12-24", "org-fault-no-day", &["word"]),
    ("* is not a time: write times such as 19:30", "org-fault-no-time", &["word"]),
    ("* may be * or *: write the one that is meant", "org-fault-either", &["word", "one", "other"]),
    ("* is not in the calendar", "org-fault-no-such-day", &["word"]),
    ("* falls on another day of the week", "org-fault-weekday", &["word"]),
    ("* reads as two times: write only the first", "org-fault-span", &["word"]),
    ("* ends before it begins", "org-fault-backward-range", &["word"]),
    ("* is not between the first and the last day", "org-fault-outside-period", &["word"]),
    ("* is a spreadsheet's number for a day: *", "org-fault-no-day", &["word"]),
    ("write at least one time, such as 19:30", "org-fault-no-times", &[]),
    ("choose at least one day of the week", "org-fault-no-weekday", &[]),
    ("none of these weekdays falls between the first and the last day", "org-fault-no-days", &[]),
    ("* performances exceed the limit of *", "org-fault-many", &["count", "most"]),
    ("must not be before the first time", "org-fault-time-order", &[]),
    (
        "the clocks change in the night after *: choose another time, or leave that day out",
        "org-fault-night-change",
        &["day"],
    ),
    ("must not be before the first day", "org-fault-backwards", &[]),
    ("must be within five years of the first day", "org-fault-long", &[]),
    ("must be a color such as #1a2b3c", "settings-color-hint", &[]),
    ("must be from 5 minutes to one year", "settings-fault-session", &[]),
    ("must be an organization's id", "settings-fault-guest", &[]),
    ("only the venue's host can allow an overlap", "settings-fault-overlap", &[]),
    ("cannot change, because the host no longer shares the venue", "settings-fault-share-ended", &[]),
    ("must be another organization", "settings-fault-guest", &[]),
    ("an owner cannot be limited to venues", "team-fault-limited-owner", &[]),
    ("must be in the future", "org-fault-past", &[]),
    ("is out of range", "cards-fault-range", &[]),
    ("must differ from the current balance", "cards-fault-unchanged", &[]),
    ("a pending payment has reserved more than the new balance", "cards-fault-reserved", &[]),
    ("a payout cannot exceed the balance, *", "cards-fault-payout", &[]),
    ("the new expiry must be in the future, *", "cards-fault-expiry", &[]),
    ("the hall is in use at that time", "org-hall-is-taken", &[]),
    ("no price list or other terms set the prices for this hall and time", "planner-fault-no-price", &[]),
    ("does not exist, because the clocks go forward", "planner-fault-skipped", &[]),
    ("must not overlap the days that are copied", "planner-fault-same-days", &[]),
    ("has no performance to copy", "planner-fault-empty", &[]),
    ("cannot change, because the performance has orders", "planner-fault-orders", &[]),
    ("cannot change while tickets are held or reserved", "planner-fault-holds", &[]),
    ("from * until * the hall has *", "org-fault-hall", &["from", "until", "title"]),
    ("the first performance would begin in the past", "org-fault-past", &[]),
    ("choose at least one event", "draft-fault-none", &[]),
    ("must be a web address that begins with https:// or http://", "org-fault-trailer", &[]),
    ("choose at least one ticket", "org-fault-no-ticket", &[]),
    ("there is no valid ticket left to cancel", "org-fault-no-ticket-left", &[]),
    ("other prices are needed: fill in the table and save again", "org-fault-table", &[]),
    ("the key * is taken", "org-fault-key-taken", &["key"]),
];

/// Translates a validation message for display.
pub(crate) fn translate_error(texts: Texts, detail: &str) -> String {
    for (shape, key, names) in MESSAGE_PATTERNS {
        let Some(found) = match_pattern(shape, detail) else { continue };
        return match (*names, found.as_slice()) {
            ([], _) => texts.t(key).into_owned(),
            ([name], [value, ..]) => texts.with(key, name, value),
            ([first, "when"], [one, time, ..]) => {
                let when = format_local_time(texts, time).unwrap_or_else(|| (*time).to_owned());
                texts.with2(key, first, one, "when", when)
            }
            ([first, second], [one, two, ..]) => texts.with2(key, first, one, second, two),
            ([first, second, third], [one, two, three, ..]) => {
                texts.with3(key, (*first, *one), (*second, *two), (*third, *three))
            }
            _others => to_sentence(detail),
        };
    }
    to_sentence(detail)
}

/// Rewrites a local time such as `2027-03-18 19:30 (America/Chicago)` in the pages' format, always with its year.
fn format_local_time(texts: Texts, time: &str) -> Option<String> {
    let (local, zone) = time.strip_suffix(')')?.split_once(" (")?;
    let zone = TimeZone::get(zone).ok()?;
    let at_ms = parse_instant_ms(&local.replace(' ', "T"), &zone).ok()?;
    Some(texts.format_time(at_ms, &zone, 0).text)
}

/// Returns the text matched by each `*`, or `None` if the pattern does not match.
fn match_pattern<'d>(shape: &str, detail: &'d str) -> Option<Vec<&'d str>> {
    let mut parts = shape.split('*');
    let mut rest = detail.strip_prefix(parts.next()?)?;
    let mut found = Vec::new();
    for part in parts {
        let at = if part.is_empty() { rest.len() } else { rest.find(part)? };
        found.push(&rest[..at]);
        rest = &rest[at + part.len()..];
    }
    rest.is_empty().then_some(found)
}

fn to_sentence(detail: &str) -> String {
    let mut letters = detail.chars();
    let first = letters.next().map(|first| first.to_uppercase().to_string()).unwrap_or_default();
    let end = if detail.ends_with(['.', '!', '?']) { "" } else { "." };
    format!("{first}{}{end}", letters.as_str())
}

#[cfg(test)]
mod tests {
    use marquee_texts::Language;

    use super::*;

    #[test]
    fn patterns_must_match_the_whole_message() {
        assert_eq!(match_pattern("must be at most *", "must be at most 50"), Some(vec!["50"]));
        assert_eq!(match_pattern("must be between * and *", "must be between 1 and 9"), Some(vec!["1", "9"]));
        assert_eq!(
            match_pattern("* is not a day: *", "xmas is not a day: write"),
            Some(vec!["xmas", "write"])
        );
        assert_eq!(match_pattern("must not be empty", "must not be empty at all"), None);
        assert_eq!(match_pattern("must be one line", "must be one line of at most 5 characters"), None);
    }

    #[test]
    fn known_messages_are_translated_and_others_pass_through() {
        let english = Texts::for_language(Language::English);
        let german = Texts::for_language(Language::German);
        let gap = "there is no 2027-03-14T02:30:00 in America/New_York: the clocks go forward by 60 minutes \
                   then; choose another time";
        let reported_in = |texts| translate_error(texts, gap);
        for texts in [english, german] {
            for part in ["2027-03-14T02:30:00", "America/New_York", "60"] {
                assert!(reported_in(texts).contains(part), "{}", reported_in(texts));
            }
        }
        assert_ne!(reported_in(english), reported_in(german));
        assert_eq!(translate_error(german, "something else"), "Something else.");
    }

    #[test]
    fn a_start_time_is_shown_in_its_venues_zone() {
        let detail =
            "must not exceed the 3 tickets that would be left for 2027-06-18 20:00 (America/Chicago)";
        let shown = translate_error(Texts::for_language(Language::English), detail);
        assert!(shown.contains("8:00 PM CDT"), "{shown}");
    }

    #[test]
    fn every_pattern_has_a_translation() {
        for (_shape, key, _names) in MESSAGE_PATTERNS {
            assert!(Texts::for_language(Language::German).try_translate(key).is_some(), "{key}");
        }
    }
}
