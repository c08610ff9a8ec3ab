//! Escapes user text in CSV exports to prevent formula injection.

/// Inserts an apostrophe wherever a spreadsheet would start a formula, so that it treats the cell as text.
/// This also applies after characters that separate cells in other locales.
#[must_use]
pub fn escape_formulas(text: &str) -> String {
    let mut written = String::with_capacity(text.len());
    let mut begins = true;
    for letter in text.chars() {
        if begins && matches!(letter, '=' | '+' | '-' | '@' | '\t' | '\r') {
            written.push('\'');
        }
        begins = matches!(letter, ';' | '\t' | '\n') || begins && letter == ' ';
        written.push(letter);
    }
    written
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formulas_are_escaped() {
        for (text, written) in [
            ("=HYPERLINK(\"http://evil.example\")", "'=HYPERLINK(\"http://evil.example\")"),
            ("+1", "'+1"),
            ("x;=cmd|' /C calc'!A0;", "x;'=cmd|' /C calc'!A0;"),
            (" =1+1", " '=1+1"),
            ("Ann-Marie", "Ann-Marie"),
            ("", ""),
        ] {
            assert_eq!(escape_formulas(text), written);
        }
    }
}
