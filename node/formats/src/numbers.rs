//! Lenient parsing of integers and booleans from typed input and spreadsheets.

use std::str::FromStr;

use marquee_state::sanitize::normalize_to_ascii;

/// Unit suffixes accepted after a number. Each entry pairs a word in the field name, such as `hours`, with
/// the space-separated suffixes allowed in that field.
const UNIT_SUFFIXES: [(&str, &str); 5] = [
    ("minutes", MINUTE_SUFFIXES),
    ("min", MINUTE_SUFFIXES),
    ("hours", "h hrs hour hours std stunde stunden hora horas"),
    ("days", "d day days tag tage día días"),
    ("percent", "%"),
];
const MINUTE_SUFFIXES: &str = "min mins minute minutes minuten minutos";

/// The characters that separate thousands.
const GROUP_SEPARATORS: [char; 5] = [',', '.', ' ', '\'', '’'];

/// Parses a typed integer. It is like [`parse_integer_cell`], but also accepts thousands separators: `1,200`, `1.200`
/// or `1 200`.
#[must_use]
pub fn parse_integer<T: FromStr>(text: &str, field: &str) -> Option<T> {
    parse_integer_cell(text, field).or_else(|| remove_grouping(&strip_unit(text, field)?)?.parse().ok())
}

/// Parses an integer in a file, such as `30` or `30.0`. Accepts `30 min` if the field name contains that unit, as
/// `doors_minutes` does.
#[must_use]
pub fn parse_integer_cell<T: FromStr>(text: &str, field: &str) -> Option<T> {
    let number = strip_unit(text, field)?;
    match number.split_once(['.', ',']) {
        None => number.parse().ok(),
        // Accept `30.0` and `30.00`, but not `30.000`, which could mean thirty thousand.
        Some((whole, "0" | "00")) => whole.parse().ok(),
        Some(_fraction) => None,
    }
}

/// Returns the normalized text up to its last digit, or `None` if the rest is not a unit of the field.
fn strip_unit(text: &str, field: &str) -> Option<String> {
    let text = normalize_to_ascii(text).to_lowercase();
    let number = text.trim_end_matches(|letter: char| !letter.is_ascii_digit());
    let unit = text[number.len()..].trim_matches([' ', '.']);
    let is_own = |(name, words): &(&str, &str)| {
        field.split('_').any(|part| part == *name) && words.split(' ').any(|word| word == unit)
    };
    (unit.is_empty() || UNIT_SUFFIXES.iter().any(is_own)).then(|| number.to_owned())
}

/// Returns a number without its thousands separators, or `None` if it is not grouped in threes.
fn remove_grouping(number: &str) -> Option<String> {
    let separator = number.chars().find(|sign| GROUP_SEPARATORS.contains(sign))?;
    let (first, rest) = number.split_once(separator)?;
    let is_grouped = (1..=3).contains(&first.len())
        && first.starts_with(|digit: char| matches!(digit, '1'..='9'))
        && rest.split(separator).all(|group| group.len() == 3);
    is_grouped.then(|| number.replace(separator, ""))
}

/// Parses a yes/no cell. An empty cell means no.
#[must_use]
pub fn parse_yes_no(text: &str) -> Option<bool> {
    match normalize_to_ascii(text).to_lowercase().as_str() {
        "yes" | "y" | "true" | "1" | "x" | "ja" | "wahr" | "sí" | "si" | "verdadero" => Some(true),
        "" | "no" | "n" | "false" | "0" | "-" | "nein" | "falsch" | "falso" => Some(false),
        _other => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn number_accepts_only_the_unit_of_its_field() {
        for (text, field, number) in [
            ("３０\u{a0}", "ticket_limit", Some(30)),
            ("30,00", "ticket_limit", Some(30)),
            ("90 Min.", "duration_min", Some(90)),
            ("50\u{202f}%", "refund_percent", Some(50)),
            ("2 h", "refund_until_hours", Some(2)),
            ("2 h", "doors_minutes", None),
            ("30 min", "reminder_hours", None),
            ("1.000", "ticket_limit", None),
            ("0.5", "refund_percent", None),
            ("-1", "ticket_limit", None),
            ("", "ticket_limit", None),
        ] {
            assert_eq!(parse_integer_cell::<u32>(text, field), number, "{text} in {field}");
        }
    }

    #[test]
    fn typed_number_may_have_thousands_separators() {
        for text in ["1200", "1200.0", "1,200", "1.200", "1\u{202f}200", "1’200", "1,200 min"] {
            assert_eq!(parse_integer::<u32>(text, "doors_minutes"), Some(1_200), "{text}");
        }
        assert_eq!(parse_integer::<u32>("1.000.000", "capacity"), Some(1_000_000));
        for text in ["1,20", "1,2000", "0.500", ",200", "1200,000", "1,200.500", "1,200.5", "1 2", "1,200 h"]
        {
            assert_eq!(parse_integer::<u32>(text, "doors_minutes"), None, "{text}");
        }
    }
}
