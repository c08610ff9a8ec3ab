//! Converts the table in an `.xlsx` workbook (ECMA-376) to CSV, so that both formats share one parser.
//!
//! Line numbers of the CSV text equal the sheet's row numbers. Memory use depends only on the limits in this
//! module, never on a size that the file declares.

mod number_format;
mod package;
mod sheet;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::ops::Range;

use marquee_state::quoted::QuotedText;
use quick_xml::events::BytesStart;

use self::number_format::NumberFormat;
use self::package::{
    NAME_BYTES_MAX, PARTS_MAX, Package, Part, TOKEN_BYTES_MAX, UNPACKED_BYTES_MAX, Xml, attribute, walk,
};
pub use self::sheet::NO_RESULT;
use crate::csv_table::has_header_row;

/// Maximum number of sheets.
const SHEETS_MAX: usize = 256;
/// Maximum number of shared strings, and of cells in the used range of a program's sheet.
const CELLS_MAX: usize = 1_000_000;
/// Maximum number of cell styles or number formats. Excel allows 65,490 styles.
const DEFINITIONS_MAX: usize = 100_000;
/// The shared strings serve all sheets, so they may have this many times the text of one.
const SHARED_TEXT_FACTOR: usize = 4;
/// Maximum size of the id of a number format, which is a 32-bit number.
const FORMAT_ID_BYTES_MAX: usize = 10;
/// Stands in for a struck-through value, so that a column that needs the value reports an error.
pub const STRUCK: &str = "(struck through)";

/// The kind of table to read from a workbook, and its limits.
#[derive(Clone, Copy)]
pub struct TableKind {
    /// Recognizes the sheet by its CSV text.
    pub has_header_row: fn(&str) -> bool,
    /// Whether numbers may be barcodes; see `NumberFormat::format_code`.
    pub has_codes: bool,
    /// Maximum number of cells in a sheet's used range.
    pub cells_max: usize,
    /// Maximum size of the text of one sheet.
    pub sheet_bytes_max: usize,
    /// Maximum size of the strings that all sheets share.
    pub shared_bytes_max: usize,
    /// Maximum total size of the parts that are read, after decompression.
    pub unpacked_bytes_max: usize,
}

impl TableKind {
    /// A table of performances.
    pub(crate) fn program(sheet_bytes_max: usize) -> Self {
        Self {
            has_header_row,
            has_codes: false,
            cells_max: CELLS_MAX,
            sheet_bytes_max,
            shared_bytes_max: SHARED_TEXT_FACTOR * sheet_bytes_max,
            unpacked_bytes_max: UNPACKED_BYTES_MAX,
        }
    }
}

/// One sheet as CSV.
#[derive(Debug)]
pub struct Table {
    /// The text, whose line numbers equal the sheet's row numbers.
    pub csv: String,
    /// Notes for the user, each with its row number.
    pub notes: Vec<(usize, String)>,
}

/// The parts of a workbook that cells refer to.
#[derive(Default)]
struct CellContext {
    shared_text: TextBuffer,
    strings: Vec<Range<u32>>,
    styles: Vec<CellStyle>,
    /// Whether a conditional format can strike cells through.
    has_conditional_strike: bool,
    /// Whether serial dates count from 1904 instead of 1900.
    is_1904: bool,
}

#[derive(Default)]
struct CellStyle {
    format: NumberFormat,
    is_struck: bool,
}

/// Many short texts in one allocation.
#[derive(Default)]
struct TextBuffer(String);

impl TextBuffer {
    /// Appends a text and returns its position. `bytes_max` limits the whole buffer, and must be below 4 GiB.
    fn push(&mut self, text: &str, bytes_max: usize) -> Result<Range<u32>, String> {
        let start = self.0.len();
        check_limit(start + text.len(), bytes_max, "bytes of text")?;
        self.0.push_str(text);
        Ok(start as u32..self.0.len() as u32)
    }

    fn get(&self, position: &Range<u32>) -> &str {
        &self.0[position.start as usize..position.end as usize]
    }
}

struct SheetEntry {
    name: String,
    is_hidden: bool,
    relationship: String,
}

/// A link from one part of the package to another.
struct Relationship {
    id: String,
    /// The last segment of the type's URL, such as `worksheet`.
    kind: String,
    path: String,
}

/// Reads the first visible sheet that has a header row, or else the first visible sheet with any values.
///
/// # Errors
/// Returns a message if the file is no workbook, is damaged or exceeds a limit.
pub fn read(bytes: &[u8], kind: TableKind) -> Result<Table, String> {
    let mut package = Package::open(bytes, kind.unpacked_bytes_max)?;
    let root = read_relationships(&mut package, "")?;
    let main = find_path(&root, "officeDocument").unwrap_or("xl/workbook.xml");
    let mut context = CellContext::default();
    let sheets = read_sheet_list(package.read(main)?, &mut context)?;
    if sheets.is_empty() {
        return Err("it is not an .xlsx workbook: save its table as .xlsx or as \"CSV UTF-8\"".to_owned());
    }
    let links = read_relationships(&mut package, main)?;
    if let Some(path) = find_path(&links, "sharedStrings") {
        read_shared_strings(package.read(path)?, kind.shared_bytes_max, &mut context)?;
    }
    if let Some(path) = find_path(&links, "styles") {
        read_styles(package.read(path)?, &mut context)?;
    }
    let mut chosen = None;
    let mut text_bytes = 0;
    for (nth, entry) in sheets.iter().enumerate().filter(|(_nth, entry)| !entry.is_hidden) {
        let link = links.iter().find(|link| link.id == entry.relationship && link.kind == "worksheet");
        let Some(link) = link else { continue };
        let xml = package.read(&link.path)?.ok_or_else(|| damaged("a sheet is missing"))?;
        let table = sheet::read(xml, &context, kind)?;
        if (kind.has_header_row)(&table.csv) {
            chosen = Some((nth, table));
            break;
        }
        text_bytes += table.csv.len();
        check_limit(text_bytes, UNPACKED_BYTES_MAX, "bytes of text")?;
        if chosen.is_none() && !table.csv.is_empty() {
            chosen = Some((nth, table));
        }
    }
    let (chosen, mut table) = chosen.ok_or("it has no visible sheet with values")?;
    if sheets.len() > 1 {
        let others = sheets.iter().enumerate().filter(|(nth, _entry)| *nth != chosen);
        let others = others.map(|(_nth, entry)| {
            format!("{}{}", QuotedText(&entry.name), if entry.is_hidden { " (hidden)" } else { "" })
        });
        let name = QuotedText(&sheets[chosen].name);
        let others = others.collect::<Vec<_>>().join(", ");
        table.notes.insert(0, (1, format!("read the sheet {name} and left out {others}")));
    }
    Ok(table)
}

fn find_path<'r>(links: &'r [Relationship], kind: &str) -> Option<&'r str> {
    links.iter().find(|link| link.kind == kind).map(|link| link.path.as_str())
}

/// Reads the relationships of a part, or of the package itself if `part` is empty.
fn read_relationships(package: &mut Package<'_>, part: &str) -> Result<Vec<Relationship>, String> {
    let (folder, name) = part.split_at(part.rfind('/').map_or(0, |slash| slash + 1));
    let xml = package.read(&format!("{folder}_rels/{name}.rels"))?;
    let mut links = Vec::new();
    walk(xml, &mut |event| {
        if let Xml::Open(b"Relationship", tag) = event {
            check_limit(links.len() + 1, PARTS_MAX, "parts")?;
            let [id, kind, target] =
                ["Id", "Type", "Target"].map(|name| attribute(tag, name).unwrap_or_default());
            let path = target.strip_prefix('/').map_or_else(|| format!("{folder}{target}"), str::to_owned);
            check_limit(
                path.len().max(id.len()).max(kind.len()),
                NAME_BYTES_MAX,
                "bytes in the name of a part",
            )?;
            links.push(Relationship {
                id,
                kind: kind.rsplit('/').next().unwrap_or_default().to_owned(),
                path,
            });
        }
        Ok(())
    })?;
    Ok(links)
}

fn read_sheet_list(xml: Option<Part<'_>>, context: &mut CellContext) -> Result<Vec<SheetEntry>, String> {
    let mut sheets = Vec::new();
    walk(xml, &mut |event| {
        if let Xml::Open(b"workbookPr", tag) = event {
            // Excel repeats this element in an extension, without the attribute.
            context.is_1904 |= is_true(attribute(tag, "date1904").as_deref());
        } else if let Xml::Open(b"sheet", tag) = event {
            check_limit(sheets.len() + 1, SHEETS_MAX, "sheets")?;
            sheets.push(SheetEntry {
                name: attribute(tag, "name").unwrap_or_default().chars().take(100).collect(),
                is_hidden: attribute(tag, "state").is_some_and(|state| state != "visible"),
                relationship: attribute(tag, "id")
                    .filter(|id| id.len() <= NAME_BYTES_MAX)
                    .unwrap_or_default(),
            });
        }
        Ok(())
    })?;
    Ok(sheets)
}

fn read_shared_strings(
    xml: Option<Part<'_>>,
    bytes_max: usize,
    context: &mut CellContext,
) -> Result<(), String> {
    let mut text = CellText::default();
    walk(xml, &mut |event| {
        text.feed(event)?;
        if let Xml::Close(b"si") = event {
            check_limit(context.strings.len() + 1, CELLS_MAX, "different texts")?;
            // Blank text does not count toward the size of a sheet, so cells must not copy it.
            context.strings.push(context.shared_text.push(text.take_decoded().trim(), bytes_max)?);
        }
        Ok(())
    })
}

fn read_styles(xml: Option<Part<'_>>, context: &mut CellContext) -> Result<(), String> {
    let mut custom = BTreeMap::new();
    let mut struck_fonts = Vec::<bool>::new();
    let mut in_formats = false;
    let mut in_styles = false;
    let mut in_fonts = false;
    walk(xml, &mut |event| {
        match event {
            Xml::Open(b"numFmts", _) => in_formats = true,
            Xml::Close(b"numFmts") => in_formats = false,
            Xml::Open(b"cellXfs", _) => in_styles = true,
            Xml::Close(b"cellXfs") => in_styles = false,
            Xml::Open(b"fonts", _) => in_fonts = true,
            Xml::Close(b"fonts") => in_fonts = false,
            Xml::Open(b"font", _) if in_fonts => struck_fonts.push(false),
            Xml::Open(b"strike", tag) => match struck_fonts.last_mut() {
                Some(is_struck) if in_fonts => *is_struck = is_enabled(tag),
                Some(_) | None => context.has_conditional_strike |= is_enabled(tag),
            },
            Xml::Open(b"numFmt", tag) if in_formats => {
                let format = NumberFormat::parse(&attribute(tag, "formatCode").unwrap_or_default());
                let id = attribute(tag, "numFmtId").unwrap_or_default();
                check_limit(id.len(), FORMAT_ID_BYTES_MAX, "bytes in the id of a number format")?;
                custom.insert(id, format);
            }
            Xml::Open(b"xf", tag) if in_styles => {
                let id = attribute(tag, "numFmtId").unwrap_or_default();
                let built_in = || NumberFormat::built_in(id.parse().unwrap_or(0));
                let font: usize = attribute(tag, "fontId").and_then(|font| font.parse().ok()).unwrap_or(0);
                context.styles.push(CellStyle {
                    format: custom.get(&id).cloned().unwrap_or_else(built_in),
                    is_struck: struck_fonts.get(font) == Some(&true),
                });
            }
            Xml::Open(..) | Xml::Close(_) | Xml::Text(_) => {}
        }
        check_limit(custom.len().max(context.styles.len()).max(struck_fonts.len()), DEFINITIONS_MAX, "styles")
    })
}

/// Collects a cell's value, or the runs of a plain or rich string without its phonetic guides and
/// struck-through runs.
#[derive(Default)]
struct CellText {
    text: String,
    in_text: bool,
    in_phonetic: bool,
    in_struck_run: bool,
    struck_bytes: usize,
}

impl CellText {
    fn feed(&mut self, event: Xml<'_>) -> Result<(), String> {
        match event {
            Xml::Open(b"c" | b"si", _) => self.text.clear(),
            Xml::Open(b"t" | b"v", _) => self.in_text = true,
            Xml::Close(b"t" | b"v") => self.in_text = false,
            Xml::Open(b"rPh", _) => self.in_phonetic = true,
            Xml::Close(b"rPh") => self.in_phonetic = false,
            Xml::Open(b"strike", tag) => self.in_struck_run = is_enabled(tag),
            Xml::Close(b"r") => self.in_struck_run = false,
            Xml::Text(text) if self.in_text && self.in_struck_run => self.struck_bytes += text.trim().len(),
            Xml::Text(text) if self.in_text && !self.in_phonetic => self.text.push_str(text),
            Xml::Open(..) | Xml::Close(_) | Xml::Text(_) => {}
        }
        check_limit(self.text.len(), TOKEN_BYTES_MAX, "bytes in one cell")
    }

    /// Takes the collected text, with escapes such as `_x000D_` decoded.
    fn take_decoded(&mut self) -> String {
        let text = std::mem::take(&mut self.text);
        if std::mem::take(&mut self.struck_bytes) > 0 && text.trim().is_empty() {
            return STRUCK.to_owned();
        }
        let mut decoded = String::new();
        let mut rest = text.as_str();
        while let Some((before, after)) = rest.split_once("_x") {
            decoded.push_str(before);
            let digits = after.get(..5).and_then(|escape| escape.strip_suffix('_'));
            match digits.and_then(|digits| char::from_u32(u32::from_str_radix(digits, 16).ok()?)) {
                Some(letter) => {
                    decoded.push(letter);
                    rest = &after[5..];
                }
                None => {
                    decoded.push_str("_x");
                    rest = after;
                }
            }
        }
        decoded.push_str(rest);
        decoded
    }
}

/// Reads a font property such as `<strike/>`. Some programs write `val="false"` instead of omitting it.
fn is_enabled(tag: &BytesStart<'_>) -> bool {
    attribute(tag, "val").is_none_or(|value| is_true(Some(&value)))
}

fn is_true(value: Option<&str>) -> bool {
    matches!(value, Some("1" | "true"))
}

fn check_limit(count: usize, max: usize, unit: &str) -> Result<(), String> {
    if count <= max {
        return Ok(());
    }
    Err(format!("it has more than {max} {unit}: copy the table to a smaller workbook"))
}

fn damaged(cause: impl std::fmt::Display) -> String {
    format!("it is damaged ({cause}): save it again")
}
