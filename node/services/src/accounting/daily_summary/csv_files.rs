//! The comma-separated journal imports of Xero and Intuit. Each row is one line of an entry.

use marquee_formats::csv_escape::escape_formulas;
use marquee_formats::csv_writer::CsvDialect;
use marquee_state::organizations::AccountMapping;
use marquee_texts::{Language, Texts};

use super::entries::{Entry, Line};
use super::{SummaryFile, exceeds_limit};
use crate::Problem;

struct Layout {
    file_prefix: &'static str,
    header: &'static str,
    /// Includes the header row.
    rows_max: usize,
}

const XERO: Layout = Layout {
    file_prefix: "xero",
    header: "*Narration,*Date,Description,*AccountCode,*TaxRate,*Amount,TrackingName1,TrackingOption1,TrackingName2,TrackingOption2",
    rows_max: 300,
};
const QUICKBOOKS: Layout = Layout {
    file_prefix: "quickbooks",
    header: "*JournalNo,*JournalDate,*AccountName,*Debits,*Credits,Description,Name,Currency,Location,Class",
    rows_max: 1_000,
};

pub(super) fn write_xero(entries: &[Entry], mapping: &AccountMapping) -> Result<Vec<SummaryFile>, Problem> {
    let no_tax = if mapping.no_tax_code.is_empty() { "Tax Exempt" } else { mapping.no_tax_code.as_str() };
    XERO.write(entries, |entry, line| {
        let narration = format!("{} {}", entry.title, entry.number);
        // The month's name makes the date mean the same in every region.
        let date = entry.day.strftime("%d %b %Y").to_string();
        let code = escape_formulas(&line.code);
        let tax_code =
            escape_formulas(if line.tax_code.is_empty() { no_tax } else { line.tax_code.as_str() });
        let amount = format!("{}{}", if line.hundredths < 0 { "-" } else { "" }, line.magnitude('.'));
        CsvDialect::COMMA.format_row([
            narration.as_str(),
            &date,
            &describe(line),
            &code,
            &tax_code,
            &amount,
            "",
            "",
            "",
            "",
        ])
    })
}

pub(super) fn write_quickbooks(entries: &[Entry]) -> Result<Vec<SummaryFile>, Problem> {
    QUICKBOOKS.write(entries, |entry, line| {
        let date = entry.day.strftime("%m/%d/%Y").to_string();
        let code = escape_formulas(&line.code);
        let amount = line.magnitude('.');
        let (debit, credit) = if line.hundredths > 0 { (amount.as_str(), "") } else { ("", amount.as_str()) };
        let currency = entry.currency.code();
        CsvDialect::COMMA.format_row([
            entry.number.as_str(),
            &date,
            &code,
            debit,
            credit,
            &describe(line),
            "",
            currency,
            "",
            "",
        ])
    })
}

impl Layout {
    /// Starts another file whenever the next entry would exceed the row limit.
    fn write(
        &self,
        mut entries: &[Entry],
        format_row: impl Fn(&Entry, &Line) -> String,
    ) -> Result<Vec<SummaryFile>, Problem> {
        let mut files = Vec::new();
        while let Some(first) = entries.first() {
            let mut text = format!("{}\r\n", self.header);
            let mut rows = 1;
            let mut count = 0;
            for entry in entries {
                rows += entry.lines.len();
                if rows > self.rows_max {
                    break;
                }
                text.extend(entry.lines.iter().map(|line| format_row(entry, line)));
                count += 1;
            }
            if count == 0 {
                return Err(exceeds_limit(first.day, "more lines than one file can hold"));
            }
            let (written, rest) = entries.split_at(count);
            files.push(SummaryFile::new(
                self.file_prefix,
                files.len(),
                written,
                "text/csv; charset=utf-8",
                text.into_bytes(),
            ));
            entries = rest;
        }
        Ok(files)
    }
}

fn describe(line: &Line) -> String {
    escape_formulas(&line.description(Texts::for_language(Language::English)))
}
