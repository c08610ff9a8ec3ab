//! The conventions of countries for postal addresses and phone numbers. A country is an ISO 3166 code.

/// The countries in which the house number precedes the street.
const NUMBER_FIRST: [&str; 12] = ["AU", "CA", "FR", "GB", "IE", "IN", "LU", "NZ", "PR", "SG", "US", "ZA"];
/// The countries in which a phone number starts with 0 unless it has a country code.
const TRUNK_PREFIX_ZERO: [&str; 13] =
    ["AT", "AU", "BE", "CH", "DE", "FI", "FR", "GB", "IE", "JP", "NL", "NZ", "SE"];
/// Shorter phone numbers may be local ones, which have no area code.
const NATIONAL_DIGITS_MIN: usize = 9;

/// The parts of a postal address. Each may be empty.
pub(super) struct PostalAddress<'a> {
    pub(super) street: &'a str,
    pub(super) house_number: &'a str,
    pub(super) more_lines: [&'a str; 2],
    pub(super) postal_code: &'a str,
    pub(super) city: &'a str,
    pub(super) state: &'a str,
    /// Empty for the venue's own country.
    pub(super) foreign_country: &'a str,
}

impl PostalAddress<'_> {
    /// Returns the lines in the order of `country`.
    pub(super) fn format(&self, country: &str) -> String {
        let Self { street, house_number, more_lines, postal_code, city, state, foreign_country } = *self;
        let street = if NUMBER_FIRST.contains(&country) {
            join(&[house_number, street], " ")
        } else {
            join(&[street, house_number], " ")
        };
        let town = match country {
            "US" | "PR" if state.is_empty() => join(&[city, postal_code], " "),
            "US" | "PR" => join(&[city, &join(&[state, postal_code], " ")], ", "),
            "AU" | "CA" | "IN" | "JP" | "NZ" | "SG" => join(&[city, state, postal_code], " "),
            "GB" | "IE" | "ZA" => join(&[city, state, postal_code], "\n"),
            "BR" => join(&[&join(&[city, state], " - "), postal_code], "\n"),
            "IT" => join(&[postal_code, city, state], " "),
            "MX" => join(&[&join(&[postal_code, city], " "), state], ", "),
            _ => join(&[&join(&[postal_code, city], " "), state], "\n"),
        };
        let lines = join(&[&street, more_lines[0], more_lines[1], &town], "\n");
        // Forms preselect a country, even if the buyer enters no postal address.
        if lines.is_empty() { lines } else { join(&[&lines, foreign_country], "\n") }
    }
}

/// Returns whether a numeric postal code is shorter than those of its country.
pub(super) fn lacks_leading_zero(postal_code: &str, country: &str) -> bool {
    let lengths: &[usize] = match country {
        "AU" | "NO" | "NZ" => &[4],
        "DE" | "ES" | "FI" | "FR" | "IT" | "MX" => &[5],
        "US" | "PR" => &[5, 9],
        "JP" => &[7],
        "BR" => &[8],
        _ => &[],
    };
    is_digits(postal_code) && lengths.iter().any(|length| (length - 2..*length).contains(&postal_code.len()))
}

/// Returns whether a phone number consists only of digits, and lacks the zero with which its country's numbers start.
pub(super) fn lacks_trunk_prefix(phone: &str, country: &str) -> bool {
    TRUNK_PREFIX_ZERO.contains(&country)
        && phone.len() >= NATIONAL_DIGITS_MIN
        && is_digits(phone)
        && !phone.starts_with('0')
}

fn is_digits(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_digit())
}

fn join(parts: &[&str], separator: &str) -> String {
    Vec::from_iter(parts.iter().copied().filter(|part| !part.is_empty())).join(separator)
}
