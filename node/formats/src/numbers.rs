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

/// Parses an integer such as `30` or `30.0`. Accepts `30 min` if the field name contains that unit, as
/// `doors_minutes` does.
#[must_use]
pub fn parse_integer<T: FromStr>(text: &str, field: &str) -> Option<T> {
    let text = normalize_to_ascii(text).to_lowercase();
    let number = text.trim_end_matches(|letter: char| !letter.is_ascii_digit());
    let unit = text[number.len()..].trim_matches([' ', '.']);
    let is_own = |(name, words): &(&str, &str)| {
        field.split('_').any(|part| part == *name) && words.split(' ').any(|word| word == unit)
    };
    if !unit.is_empty() && !UNIT_SUFFIXES.iter().any(is_own) {
        return None;
    }
    match number.split_once(['.', ',']) {
        None => number.parse().ok(),
        // Accept `30.0` and `30.00`, but not `30.000`, which could mean thirty thousand.
        Some((whole, "0" | "00")) => whole.parse().ok(),
        Some(_fraction) => None,
    }
}

/// Parses a yes/no cell. An empty cell means no.
pub(crate) fn parse_yes_no(text: &str) -> Option<bool> {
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
            assert_eq!(parse_integer::<u32>(text, field), number, "{text} in {field}");
        }
    }
}
