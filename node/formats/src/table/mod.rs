//! Reads a CSV table as people and spreadsheets write it: with title lines above the header row, one of several
//! delimiters, and blank rows or repeated header rows in between. Rows are parsed on demand, and never stored.

mod size;

use std::borrow::Cow;
use std::cmp::Reverse;

use csv::{Reader, ReaderBuilder, StringRecord};
use marquee_search::fold::fold;

/// Columns beyond this limit are ignored.
pub const COLUMNS_MAX: usize = 1_000;
/// A longer column name is unknown, and is not normalized.
pub const NAME_BYTES_MAX: usize = 1_000;
/// Number of lines searched for the header row.
const HEADER_SEARCH_LINES: usize = 30;
/// The search reads this much of each line, which bounds its memory before the table's size has been checked.
const HEADER_SEARCH_BYTES: usize = 128 << 10;
/// Candidate delimiters. In a tie, the last one wins.
const DELIMITERS: [u8; 4] = *b"|\t;,";
/// In lowercase and without accents.
const TOTALS_WORDS: [&str; 6] = ["total", "totals", "sum", "summe", "gesamt", "suma"];

/// Recognizes the header row of one kind of table.
#[derive(Clone, Copy)]
pub struct HeaderRule {
    /// Counts the different known columns that a line's cells name.
    pub count_known: fn(&StringRecord) -> usize,
    /// Fewer known columns may be a coincidence, and count as none.
    pub known_min: usize,
    /// Whether the first line with known columns is the header row, even if a later line has more of them.
    pub takes_first: bool,
}

/// A table whose header row and delimiter are known, and whose rows are within the size limits.
pub struct TableReader<'t> {
    text: Cow<'t, str>,
    /// The byte offset of the header row.
    start: usize,
    delimiter: u8,
    /// The cells of the header row.
    pub header: StringRecord,
    /// Starts at 1, like all line numbers.
    pub header_line: usize,
}

impl<'t> TableReader<'t> {
    /// Finds the header row and the delimiter.
    ///
    /// # Errors
    /// Returns the line number and a message for the first row that exceeds a size limit.
    pub fn open(text: Cow<'t, str>, rule: HeaderRule, is_upload: bool) -> Result<Self, (usize, String)> {
        let (lines_above, delimiter) = find_header_row(&text, rule).unwrap_or((0, b','));
        let start: usize = text.split_inclusive('\n').take(lines_above).map(str::len).sum();
        size::check(&text[start..], delimiter, is_upload)
            .map_err(|(line, detail)| (lines_above + line as usize, detail))?;
        let header = first_record(&text[start..], delimiter);
        Ok(Self { text, start, delimiter, header, header_line: lines_above + 1 })
    }

    /// Returns each row below the header with its line number, except blank rows and repeated header rows. Cells are
    /// not trimmed.
    pub fn rows(&self) -> impl Iterator<Item = (usize, StringRecord)> {
        let text = &self.text[self.start..];
        let records = reader(text, self.delimiter).into_records().map_while(Result::ok);
        records
            .filter(|record| !is_blank(record))
            .filter(|record| !record.iter().map(str::trim).eq(self.header.iter().map(str::trim)))
            .map(move |record| (self.header_line - 1 + line_number(&record, text), record))
    }
}

/// Returns the cells of each line that may be the header row, once for each delimiter that the line may have.
pub fn header_candidates(text: &str) -> impl Iterator<Item = StringRecord> {
    text.lines().take(HEADER_SEARCH_LINES).flat_map(parse_candidates).map(|(_delimiter, cells)| cells)
}

/// Returns whether none of a row's cells has a value.
pub fn is_blank(record: &StringRecord) -> bool {
    values(record).next().is_none()
}

/// Returns whether a row's first value is a word such as `Total`. That may also be a title or a name, so the caller
/// checks the other cells.
pub fn starts_with_totals_word(record: &StringRecord) -> bool {
    values(record).next().is_some_and(is_totals_word)
}

/// Returns whether a cell is a word such as `Total`, ignoring case.
pub fn is_totals_word(cell: &str) -> bool {
    TOTALS_WORDS.contains(&fold(cell).as_str())
}

/// A line, parsed with its most likely delimiter.
struct ParsedLine {
    index: usize,
    delimiter: u8,
    known_columns: usize,
    values: usize,
}

/// Returns the index and the delimiter of the header row. Without known columns, that is
/// the first line that is too wide for a title.
fn find_header_row(text: &str, rule: HeaderRule) -> Option<(usize, u8)> {
    let lines = text.lines().take(HEADER_SEARCH_LINES).enumerate();
    let lines: Vec<ParsedLine> = lines.filter_map(|(index, line)| parse_line(index, line, rule)).collect();
    let values_max = lines.iter().map(|line| line.values).max()?;
    let mut candidates = lines.iter().filter(|line| line.known_columns > 0);
    let known = if rule.takes_first {
        candidates.next()
    } else {
        candidates.min_by_key(|line| Reverse(line.known_columns))
    };
    let header = known.or_else(|| lines.iter().find(|line| 2 * line.values > values_max))?;
    Some((header.index, header.delimiter))
}

/// Takes the delimiter that yields the most known columns. In a tie, it prefers one that leaves no quote in a cell,
/// and then the one that yields the most cells.
fn parse_line(index: usize, line: &str, rule: HeaderRule) -> Option<ParsedLine> {
    let candidates = parse_candidates(line).map(|(delimiter, cells)| {
        let count = (rule.count_known)(&cells);
        (if count >= rule.known_min { count } else { 0 }, delimiter, cells)
    });
    let (known_columns, delimiter, cells) = candidates.max_by_key(|(known_columns, _delimiter, cells)| {
        (*known_columns, !cells.as_slice().contains('"'), cells.len())
    })?;
    Some(ParsedLine { index, delimiter, known_columns, values: values(&cells).count() })
}

/// Parses a line with each delimiter that occurs in it, or else with the comma. Any other delimiter would yield one
/// cell, in which `Ticket;Code` would pass for the column `Ticket code`.
fn parse_candidates(line: &str) -> impl Iterator<Item = (u8, StringRecord)> {
    let line = &line[..line.floor_char_boundary(HEADER_SEARCH_BYTES)];
    let mut delimiters: Vec<u8> =
        DELIMITERS.into_iter().filter(|byte| line.as_bytes().contains(byte)).collect();
    if delimiters.is_empty() {
        delimiters.push(b',');
    }
    delimiters.into_iter().map(move |delimiter| {
        (delimiter, first_record(line, delimiter).iter().take(COLUMNS_MAX).map(str::trim).collect())
    })
}

fn values(record: &StringRecord) -> impl Iterator<Item = &str> {
    record.iter().filter(|cell| !cell.trim().is_empty())
}

fn first_record(text: &str, delimiter: u8) -> StringRecord {
    reader(text, delimiter).headers().cloned().unwrap_or_default()
}

/// The reader cannot fail, because the text is valid UTF-8 in memory, and rows may have any length.
fn reader(text: &str, delimiter: u8) -> Reader<&[u8]> {
    ReaderBuilder::new().delimiter(delimiter).flexible(true).from_reader(text.as_bytes())
}

/// Returns the line on which a record starts. The `csv` crate reports the end of the previous record as the
/// position, so this adds the empty lines in between.
fn line_number(record: &StringRecord, text: &str) -> usize {
    let Some(position) = record.position() else { return 1 };
    let rest = text.get(position.byte() as usize..).unwrap_or_default();
    let ends = rest.bytes().take_while(|byte| matches!(byte, b'\r' | b'\n'));
    position.line() as usize + ends.filter(|byte| *byte == b'\n').count()
}

#[cfg(test)]
mod tests {
    use super::*;

    const RULE: HeaderRule = HeaderRule {
        count_known: |cells| cells.iter().filter(|cell| ["event", "hall", "start"].contains(cell)).count(),
        known_min: 2,
        takes_first: false,
    };

    #[test]
    fn rows_above_a_wider_header_are_read_if_the_rule_takes_the_first() {
        let text = "event,hall\nFaust,Main\nevent,hall,start\nMedea,Main,19:30\n";
        let header_line = |rule| TableReader::open(text.into(), rule, false).unwrap().header_line;
        assert_eq!([HeaderRule { takes_first: true, ..RULE }, RULE].map(header_line), [1, 3]);
    }

    /// Returns the header row and the other rows, each as its line number and cells.
    fn read(text: &str) -> Vec<String> {
        let table = TableReader::open(text.into(), RULE, false).unwrap();
        let rows = [(table.header_line, table.header.clone())].into_iter().chain(table.rows());
        rows.map(|(line, cells)| format!("{line}:{}", Vec::from_iter(&cells).join("/"))).collect()
    }

    #[test]
    fn delimiter_is_the_one_with_the_most_known_columns() {
        for (header, expected) in [
            ("event;hall;\"Notes (cast, crew, doors, bar)\"", "1:event/hall/Notes (cast, crew, doors, bar)"),
            ("event;hall;Notes (cast, crew, doors, bar)", "1:event/hall/Notes (cast, crew, doors, bar)"),
            ("\"event\",\"hall\",\"a;b;c;d\"", "1:event/hall/a;b;c;d"),
            ("event\thall\ta|b|c|d", "1:event/hall/a|b|c|d"),
            ("event | hall", "1:event / hall"),
            // One known column is below the minimum, so the number of cells decides.
            ("No;Buyer;Day, start", "1:No/Buyer/Day, start"),
            ("No;\"a, b, c\"", "1:No/a, b, c"),
        ] {
            assert_eq!(read(header), [expected]);
        }
    }

    #[test]
    fn lines_above_the_header_row_are_skipped() {
        for title in ["sep=;", "Spring, summer, fall, winter", "\"Spring", "event;Gala;hall;Main", ";;", ""] {
            assert_eq!(read(&format!("{title}\nevent;hall;start\na;b;c")), ["2:event/hall/start", "3:a/b/c"]);
        }
        assert_eq!(read("Spring\nNo,Buyer,Sum\n1,start,9"), ["2:No/Buyer/Sum", "3:1/start/9"]);
    }

    #[test]
    fn rows_have_their_line_numbers_without_blank_rows_and_repeated_headers() {
        let text = "Spring\r\nevent,hall\r\n\r\n , \r\n\"a\nb\",c\r\nevent, hall\r\n\r\nd";
        assert_eq!(read(text), ["2:event/hall", "5:a\nb/c", "9:d"]);
        assert_eq!(read(""), ["1:"]);
    }

    #[test]
    fn a_row_that_is_too_wide_is_reported_on_its_line() {
        let text = format!("Spring\nevent,hall\n{}", "é,".repeat(100_000));
        let (line, detail) = TableReader::open(text.into(), RULE, false).err().unwrap();
        assert_eq!(line, 3);
        assert!(detail.contains("16384 columns"), "{detail}");
    }
}
