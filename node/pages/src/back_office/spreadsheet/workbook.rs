//! A streaming writer of workbooks (ECMA-376 part 1, section 12.2).
//!
//! A workbook is a ZIP archive of XML parts. Each part's size and checksum follow its data in a data descriptor,
//! so no sheet is held in memory. The parts that list the sheets come last, because a long table continues on further
//! sheets. Text is stored in inline strings, which are never evaluated.

use std::io::{self, Write};
use std::mem;

use flate2::write::DeflateEncoder;
use flate2::{Compression, Crc};
use jiff::Timestamp;
use jiff::tz::TimeZone;
use marquee_formats::amount::format_decimal;
use marquee_texts::currency::decimal_places;

use super::{Cell, Row};

pub(super) const CONTENT_TYPE: &str = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet";

/// Excel's limits on the rows of a sheet and on the UTF-16 code units of a cell.
const ROWS_MAX: u32 = 1_048_576;
const TEXT_UNITS_MAX: usize = 32_767;
/// A sheet also ends at this size, so that wide rows do not overflow the archive's 32-bit sizes.
const SHEET_BYTES_MAX: usize = 2_000_000_000;
/// The serial number of 1970-01-01 in the 1900 date system.
const UNIX_EPOCH_SERIAL: f64 = 25_569.0;

/// The fields that a part's two ZIP headers share: version 2.0, a data descriptor, deflate, midnight on 1980-01-01.
const ZIP_ENTRY_FIELDS: [u8; 10] = [20, 0, 8, 0, 8, 0, 0, 0, 0x21, 0];

const XML_DECLARATION: &str = r#"<?xml version="1.0" encoding="UTF-8" standalone="yes"?>"#;
const MAIN_NAMESPACE: &str = "http://schemas.openxmlformats.org/spreadsheetml/2006/main";
const RELATIONSHIP_TYPES: &str = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
const CONTENT_TYPES_START: &str = concat!(
    r#"<Types xmlns="http://schemas.openxmlformats.org/package/2006/content-types">"#,
    r#"<Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>"#,
    r#"<Default Extension="xml" ContentType="application/xml"/>"#,
    r#"<Override PartName="/xl/workbook.xml" "#,
    r#"ContentType="application/vnd.openxmlformats-officedocument.spreadsheetml.sheet.main+xml"/>"#,
    r#"<Override PartName="/xl/styles.xml" "#,
    r#"ContentType="application/vnd.openxmlformats-officedocument.spreadsheetml.styles+xml"/>"#,
);
const SHEET_TYPE: &str = "application/vnd.openxmlformats-officedocument.spreadsheetml.worksheet+xml";
/// Style 0 is the default, 1 is a date and time, and 2 and 3 are numbers with that many decimal places.
const STYLES: &str = concat!(
    r#"<numFmts count="2"><numFmt numFmtId="164" formatCode="yyyy\-mm\-dd\ hh:mm"/>"#,
    r#"<numFmt numFmtId="165" formatCode="0.000"/></numFmts>"#,
    r#"<fonts count="1"><font><sz val="11"/><name val="Calibri"/></font></fonts>"#,
    r#"<fills count="2"><fill><patternFill patternType="none"/></fill>"#,
    r#"<fill><patternFill patternType="gray125"/></fill></fills>"#,
    r#"<borders count="1"><border/></borders><cellStyleXfs count="1"><xf numFmtId="0"/></cellStyleXfs>"#,
    r#"<cellXfs count="4"><xf numFmtId="0" xfId="0"/><xf numFmtId="164" xfId="0" applyNumberFormat="1"/>"#,
    r#"<xf numFmtId="2" xfId="0" applyNumberFormat="1"/><xf numFmtId="165" xfId="0" applyNumberFormat="1"/>"#,
    r#"</cellXfs><cellStyles count="1"><cellStyle name="Normal" xfId="0" builtinId="0"/></cellStyles>"#,
);
/// Freezes the header row, and makes the columns wide enough for a date and time.
const SHEET_START: &str = concat!(
    r#"<sheetViews><sheetView workbookViewId="0">"#,
    r#"<pane ySplit="1" topLeftCell="A2" activePane="bottomLeft" state="frozen"/></sheetView></sheetViews>"#,
    r#"<sheetFormatPr defaultColWidth="18" defaultRowHeight="15"/><sheetData>"#,
);

/// Concatenating the results of [`write_rows`](Self::write_rows) and [`finish`](Self::finish) gives the file.
pub(super) struct WorkbookWriter {
    sheet_name: &'static str,
    /// The first row of every sheet.
    header_row: Row,
    sheets: usize,
    /// The number of rows in the last sheet.
    rows: u32,
    /// Output that has not been returned yet, and the number of bytes that have.
    pending: Vec<u8>,
    returned: usize,
    /// The central directory's entries for the finished parts.
    directory: Vec<u8>,
    parts: u16,
    sheet: Option<OpenPart>,
}

struct OpenPart {
    name: String,
    header_offset: usize,
    encoder: DeflateEncoder<Vec<u8>>,
    checksum: Crc,
    size: usize,
    compressed_size: usize,
}

impl WorkbookWriter {
    pub(super) const fn new(sheet_name: &'static str, header_row: Row) -> Self {
        Self {
            sheet_name,
            header_row,
            sheets: 0,
            rows: 0,
            pending: Vec::new(),
            returned: 0,
            directory: Vec::new(),
            parts: 0,
            sheet: None,
        }
    }

    /// Appends rows and returns the next bytes of the file, which may be none.
    pub(super) fn write_rows(&mut self, rows: &[Row]) -> io::Result<Vec<u8>> {
        let mut sheet = self.take_sheet()?;
        let mut xml = String::new();
        for row in rows {
            if self.rows == ROWS_MAX || sheet.size + xml.len() >= SHEET_BYTES_MAX {
                self.append(&mut sheet, &mem::take(&mut xml))?;
                self.close_sheet(sheet)?;
                sheet = self.open_sheet()?;
            }
            self.rows += 1;
            push_row(&mut xml, row, self.rows);
        }
        self.append(&mut sheet, &xml)?;
        self.sheet = Some(sheet);
        self.returned += self.pending.len();
        Ok(mem::take(&mut self.pending))
    }

    /// Returns the last bytes of the file.
    pub(super) fn finish(mut self) -> io::Result<Vec<u8>> {
        let sheet = self.take_sheet()?;
        self.close_sheet(sheet)?;
        self.write_sheet_lists()?;
        let size = zip_number(self.directory.len())?;
        let offset = zip_number(self.position())?;
        let parts = self.parts.to_le_bytes();
        let end: [&[u8]; 8] =
            [&self.pending, &self.directory, b"PK\x05\x06\0\0\0\0", &parts, &parts, &size, &offset, &[0; 2]];
        Ok(end.concat())
    }

    /// Returns the open sheet. The first call writes the parts that precede it.
    fn take_sheet(&mut self) -> io::Result<OpenPart> {
        if let Some(sheet) = self.sheet.take() {
            return Ok(sheet);
        }
        self.write_part(
            "_rels/.rels",
            &format_relationships(&[("officeDocument", "xl/workbook.xml".to_owned())]),
        )?;
        self.write_part(
            "xl/styles.xml",
            &format!(r#"<styleSheet xmlns="{MAIN_NAMESPACE}">{STYLES}</styleSheet>"#),
        )?;
        self.open_sheet()
    }

    fn open_sheet(&mut self) -> io::Result<OpenPart> {
        self.sheets += 1;
        self.rows = 1;
        let mut xml = format!(r#"<worksheet xmlns="{MAIN_NAMESPACE}">{SHEET_START}"#);
        push_row(&mut xml, &self.header_row, 1);
        let name = format!("xl/worksheets/sheet{}.xml", self.sheets);
        self.open_part(&name, &xml)
    }

    fn close_sheet(&mut self, mut sheet: OpenPart) -> io::Result<()> {
        self.append(&mut sheet, "</sheetData></worksheet>")?;
        self.close_part(sheet)
    }

    fn write_sheet_lists(&mut self) -> io::Result<()> {
        let mut sheets = String::new();
        let mut types = String::new();
        let mut targets = Vec::new();
        for number in 1..=self.sheets {
            let name = self.sheet_name;
            let path = format!("worksheets/sheet{number}.xml");
            let name = if number == 1 { name.to_owned() } else { format!("{name}-{number}") };
            sheets.push_str(&format!(r#"<sheet name="{name}" sheetId="{number}" r:id="rId{number}"/>"#));
            types.push_str(&format!(r#"<Override PartName="/xl/{path}" ContentType="{SHEET_TYPE}"/>"#));
            targets.push(("worksheet", path));
        }
        targets.push(("styles", "styles.xml".to_owned()));
        let workbook = format!(
            "<workbook xmlns=\"{MAIN_NAMESPACE}\" xmlns:r=\"{RELATIONSHIP_TYPES}\">\
             <bookViews><workbookView/></bookViews><sheets>{sheets}</sheets></workbook>"
        );
        self.write_part("xl/workbook.xml", &workbook)?;
        self.write_part("xl/_rels/workbook.xml.rels", &format_relationships(&targets))?;
        self.write_part("[Content_Types].xml", &format!("{CONTENT_TYPES_START}{types}</Types>"))
    }

    fn write_part(&mut self, name: &str, xml: &str) -> io::Result<()> {
        let part = self.open_part(name, xml)?;
        self.close_part(part)
    }

    fn open_part(&mut self, name: &str, xml: &str) -> io::Result<OpenPart> {
        let mut part = OpenPart {
            name: name.to_owned(),
            header_offset: self.position(),
            encoder: DeflateEncoder::new(Vec::new(), Compression::fast()),
            checksum: Crc::new(),
            size: 0,
            compressed_size: 0,
        };
        let name_length = (name.len() as u16).to_le_bytes();
        let header: [&[u8]; 6] =
            [b"PK\x03\x04", &ZIP_ENTRY_FIELDS, &[0; 12], &name_length, &[0; 2], name.as_bytes()];
        self.pending.extend(header.concat());
        self.append(&mut part, &format!("{XML_DECLARATION}{xml}"))?;
        Ok(part)
    }

    fn append(&mut self, part: &mut OpenPart, xml: &str) -> io::Result<()> {
        part.checksum.update(xml.as_bytes());
        part.size += xml.len();
        part.encoder.write_all(xml.as_bytes())?;
        part.compressed_size += part.encoder.get_ref().len();
        self.pending.append(part.encoder.get_mut());
        Ok(())
    }

    fn close_part(&mut self, part: OpenPart) -> io::Result<()> {
        let rest = part.encoder.finish()?;
        let compressed_size = zip_number(part.compressed_size + rest.len())?;
        let sums = [part.checksum.sum().to_le_bytes(), compressed_size, zip_number(part.size)?].concat();
        let end: [&[u8]; 3] = [&rest, b"PK\x07\x08", &sums];
        self.pending.extend(end.concat());
        let name = part.name.as_bytes();
        let offset = zip_number(part.header_offset)?;
        let name_length = (name.len() as u16).to_le_bytes();
        let entry: [&[u8]; 7] =
            [b"PK\x01\x02\x14\0", &ZIP_ENTRY_FIELDS, &sums, &name_length, &[0; 12], &offset, name];
        self.directory.extend(entry.concat());
        self.parts += 1;
        Ok(())
    }

    const fn position(&self) -> usize {
        self.returned + self.pending.len()
    }
}

/// Encodes a size or offset. Fails at 4 GiB, which would need ZIP64.
fn zip_number(number: usize) -> io::Result<[u8; 4]> {
    u32::try_from(number).map(u32::to_le_bytes).map_err(io::Error::other)
}

fn format_relationships(targets: &[(&str, String)]) -> String {
    let mut xml =
        r#"<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships">"#.to_owned();
    for (id, (kind, target)) in (1_u32..).zip(targets) {
        xml.push_str(&format!(
            r#"<Relationship Id="rId{id}" Type="{RELATIONSHIP_TYPES}/{kind}" Target="{target}"/>"#
        ));
    }
    xml + "</Relationships>"
}

fn push_row(xml: &mut String, cells: &[Cell], number: u32) {
    xml.push_str(&format!(r#"<row r="{number}">"#));
    xml.extend(cells.iter().enumerate().map(|(column, cell)| format_cell(cell, column, number)));
    xml.push_str("</row>");
}

fn format_cell(cell: &Cell, column: usize, row: u32) -> String {
    let column = column_name(column);
    let (style, value) = match cell {
        Cell::Empty => return String::new(),
        Cell::Text(text) if text.is_empty() => return String::new(),
        Cell::Text(text) => {
            let text = escape_text(text);
            return format!(
                r#"<c r="{column}{row}" t="inlineStr"><is><t xml:space="preserve">{text}</t></is></c>"#
            );
        }
        Cell::Integer(number) => (0, number.to_string()),
        Cell::Money(amount, currency) => {
            let places = decimal_places(currency.code());
            (if matches!(places, 2 | 3) { places } else { 0 }, format_decimal(*amount, *currency))
        }
        Cell::LocalTime(at_ms, zone) | Cell::Timestamp(at_ms, zone) => {
            (1, serial_time(*at_ms, zone).to_string())
        }
    };
    format!(r#"<c r="{column}{row}" s="{style}"><v>{value}</v></c>"#)
}

/// Returns `A` for column 0, and `AA` for column 26.
fn column_name(column: usize) -> String {
    let mut name = if column < 26 { String::new() } else { column_name(column / 26 - 1) };
    name.push(char::from(b'A' + (column % 26) as u8));
    name
}

/// Returns a local time in days, as spreadsheets count them.
fn serial_time(at_ms: u64, zone: &TimeZone) -> f64 {
    let at = i64::try_from(at_ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    let at = at.unwrap_or(Timestamp::MAX);
    let local_seconds = at.as_second() + i64::from(zone.to_offset(at).seconds());
    UNIX_EPOCH_SERIAL + local_seconds as f64 / 86_400.0
}

/// Escapes text for XML. A character that XML forbids becomes `_xHHHH_`, so a literal `_x` is escaped too.
fn escape_text(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    let mut units = 0;
    for (at, letter) in text.char_indices() {
        units += letter.len_utf16();
        if units > TEXT_UNITS_MAX {
            break;
        }
        match letter {
            '&' => escaped.push_str("&amp;"),
            '<' => escaped.push_str("&lt;"),
            '>' => escaped.push_str("&gt;"),
            '_' if starts_with_escape(&text.as_bytes()[at..]) => escaped.push_str("_x005F_"),
            '\0'..='\x08' | '\x0b'..='\x1f' | '\u{fffe}' | '\u{ffff}' => {
                escaped.push_str(&format!("_x{:04X}_", u32::from(letter)));
            }
            _other => escaped.push(letter),
        }
    }
    escaped
}

/// Ignores the closing underscore, because the escape of the following character could supply it.
fn starts_with_escape(text: &[u8]) -> bool {
    text.starts_with(b"_x") && text.get(2..6).is_some_and(|digits| digits.iter().all(u8::is_ascii_hexdigit))
}

#[cfg(test)]
mod tests {
    use super::super::tests::unzip;
    use super::*;

    /// Returns the parts of a workbook to which `count` rows are added when its first sheet has room for two.
    fn nearly_full_workbook(count: i64) -> Vec<(String, String)> {
        let mut writer = WorkbookWriter::new("journal", vec![Cell::text("entry")]);
        let mut file = writer.write_rows(&[]).unwrap();
        writer.rows = ROWS_MAX - 2;
        let rows: Vec<Row> = (1..=count).map(|number| vec![Cell::Integer(number)]).collect();
        file.extend(writer.write_rows(&rows).unwrap());
        file.extend(writer.finish().unwrap());
        unzip(&file)
    }

    #[test]
    fn long_table_continues_on_a_further_sheet() {
        assert_eq!(nearly_full_workbook(2).len(), 6, "an exactly full sheet is the last one");
        let parts = nearly_full_workbook(3);
        for (name, expected) in [
            ("xl/worksheets/sheet1.xml", r#"<c r="A1048576" s="0"><v>2</v></c></row></sheetData>"#),
            ("xl/worksheets/sheet2.xml", r#"entry</t></is></c></row><row r="2"><c r="A2" s="0"><v>3</v>"#),
            ("xl/workbook.xml", r#"<sheet name="journal-2" sheetId="2" r:id="rId2"/></sheets>"#),
            ("xl/_rels/workbook.xml.rels", r#"Target="worksheets/sheet2.xml"/><Relationship Id="rId3""#),
            ("[Content_Types].xml", r#"PartName="/xl/worksheets/sheet2.xml""#),
        ] {
            let text = &parts.iter().find(|part| part.0 == name).unwrap().1;
            assert!(text.contains(expected), "{name}: {text}");
        }
    }
}
