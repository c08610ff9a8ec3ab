//! Writes CSV. Callers pass user text through [`escape_formulas`](crate::csv_escape::escape_formulas) first, because
//! only they can tell it from a negative number.

use csv::{QuoteStyle, Terminator, WriterBuilder};

/// The delimiter, line ending and quoting of a CSV file.
#[derive(Debug, Clone, Copy)]
pub struct CsvDialect {
    delimiter: u8,
    terminator: Terminator,
    quote_style: QuoteStyle,
}

impl CsvDialect {
    /// RFC 4180: commas, CRLF, and quotes only where a field needs them.
    pub const COMMA: Self =
        Self { delimiter: b',', terminator: Terminator::CRLF, quote_style: QuoteStyle::Necessary };
    /// Like [`COMMA`](Self::COMMA) with semicolons, which spreadsheets expect in locales with a decimal comma.
    pub const SEMICOLON: Self = Self { delimiter: b';', ..Self::COMMA };
    /// DATEV quotes by the type of the column instead of the content, so the caller quotes the text fields.
    pub const DATEV: Self = Self { quote_style: QuoteStyle::Never, ..Self::SEMICOLON };
    /// The line ending of decoded text, for a worksheet that is converted to CSV.
    pub(crate) const WORKSHEET: Self = Self { terminator: Terminator::Any(b'\n'), ..Self::COMMA };

    /// Formats one row with its line ending.
    #[must_use]
    pub fn format_row(self, row: impl IntoIterator<Item: AsRef<[u8]>>) -> String {
        self.format_rows([row])
    }

    /// Formats rows of UTF-8 fields, each with its line ending. The rows may differ in length.
    #[must_use]
    pub fn format_rows(self, rows: impl IntoIterator<Item: IntoIterator<Item: AsRef<[u8]>>>) -> String {
        let mut writer = WriterBuilder::new()
            .delimiter(self.delimiter)
            .terminator(self.terminator)
            .quote_style(self.quote_style)
            .flexible(true)
            .from_writer(Vec::new());
        for row in rows {
            // Writing to memory does not fail.
            _ = writer.write_record(row);
        }
        String::from_utf8(writer.into_inner().unwrap_or_default()).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_dialect_quotes_only_what_it_must() {
        let rows = [&["a,b", "c;d", "\"é\"", "", " -1.5"][..], &["e\rf", "g\nh"]];
        for (dialect, expected) in [
            (CsvDialect::COMMA, "\"a,b\",c;d,\"\"\"é\"\"\",, -1.5\r\n\"e\rf\",\"g\nh\"\r\n"),
            (CsvDialect::SEMICOLON, "a,b;\"c;d\";\"\"\"é\"\"\";; -1.5\r\n\"e\rf\";\"g\nh\"\r\n"),
            (CsvDialect::WORKSHEET, "\"a,b\",c;d,\"\"\"é\"\"\",, -1.5\n\"e\rf\",\"g\nh\"\n"),
        ] {
            assert_eq!(dialect.format_rows(rows), expected);
        }
        assert_eq!(CsvDialect::DATEV.format_row(["1,50", "\"S\"", "", "\"\""]), "1,50;\"S\";;\"\"\r\n");
    }
}
