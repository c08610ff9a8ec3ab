//! Till printouts other than tickets: receipts and cash closing reports.

use super::PrintError;
use super::column::{Block, Column, LINES_MAX};
use super::pen::{INK, Role, Style};
use super::ticket::{self, ROLL_COLUMN, Sheet, mm};
use super::typeface::Weight;

/// A receipt or a cash closing report.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Slip {
    /// The title in the PDF metadata. Use a [`Line::Heading`] for a printed title.
    pub title: String,
    /// The language of the texts, as a BCP 47 tag.
    pub language: String,
    /// The content, from top to bottom.
    pub lines: Vec<Line>,
}

/// An element of a receipt or closing report. Long text wraps to at most sixty lines, and empty text takes no
/// space.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Line {
    /// Large bold text.
    Heading(String),
    /// A paragraph.
    Text(String),
    /// A label on the left and a value on the right.
    Pair(String, String),
    /// An emphasized label and value.
    Total(String, String),
    /// A horizontal rule.
    Rule,
    /// A QR code.
    Code(String),
}

const HEADING: Style = Style::new(Weight::Bold, 13.0, INK);
const TEXT: Style = Style::new(Weight::Regular, 9.0, INK);
const TOTAL: Style = Style::new(Weight::Bold, 11.0, INK);
const CODE: f32 = mm(42.0);
/// Blank margin above and below a QR code: four modules of the smallest code (21 by 21), whose modules are
/// the largest.
const QUIET_ZONE: f32 = CODE * 4.0 / 21.0;
/// Maximum page length. Longer printouts continue on another page, because PDF viewers and printer drivers
/// limit the page size.
const PIECE_MAX: f32 = mm(2_000.0);

/// Renders a PDF for an 80 mm roll: one page per ticket, then the receipt or report in `slip`.
///
/// # Errors
/// Fails if there is nothing to print, a code is too long, or the PDF cannot be written.
pub fn pdf(tickets: Option<&Sheet>, slip: Option<&Slip>) -> Result<Vec<u8>, PrintError> {
    let tickets = tickets.filter(|sheet| !sheet.tickets.is_empty());
    let (title, language) = match (slip, tickets) {
        (Some(slip), _) => (&slip.title, &slip.language),
        (None, Some(sheet)) => (&sheet.title, &sheet.language),
        (None, None) => return Err(PrintError::Pdf("there is neither a ticket nor a slip".to_owned())),
    };
    let tickets =
        tickets.into_iter().flat_map(|sheet| sheet.tickets.iter().map(|each| ticket::receipt(sheet, each)));
    let mut pieces = tickets.chain(slip.into_iter().flat_map(columns));
    ticket::document(title, language, |document, tags| {
        pieces.try_for_each(|column| ticket::piece(document, tags, &column))
    })
}

fn columns(slip: &Slip) -> Vec<Column<'_>> {
    let mut columns = Vec::new();
    let (mut column, mut length) = (Column::new(ROLL_COLUMN), 0.0);
    for (block, gap) in slip.lines.iter().map(block) {
        let height = column.block_height(&block) + 2.0 * gap;
        if length + height > PIECE_MAX {
            columns.push(std::mem::replace(&mut column, Column::new(ROLL_COLUMN)));
            length = 0.0;
        }
        column.push(Block::Gap(gap)).push(block).push(Block::Gap(gap));
        length += height;
    }
    columns.push(column);
    columns
}

/// Returns a line's block and its margin above and below.
fn block(line: &Line) -> (Block<'_>, f32) {
    match line {
        Line::Heading(text) => {
            (Block::Text { role: Role::Heading, style: HEADING, text, lines_max: LINES_MAX }, 3.0)
        }
        Line::Text(text) => {
            (Block::Text { role: Role::Paragraph, style: TEXT, text, lines_max: LINES_MAX }, 0.0)
        }
        Line::Pair(words, value) => (Block::Pair { style: TEXT, words, value }, 0.0),
        Line::Total(words, value) => (Block::Pair { style: TOTAL, words, value }, 2.0),
        Line::Rule => (Block::Rule, 0.0),
        Line::Code(text) => (Block::Code { text, side: CODE, alt: text }, QUIET_ZONE),
    }
}
