//! Till printouts other than tickets: receipts and cash closing reports.

use super::PrintError;
use super::column::{Column, LINES_MAX, LayoutBlock};
use super::painter::{TEXT_COLOR, TextRole, TextStyle};
use super::ticket::{self, PrintableBooking, ROLL_CONTENT_WIDTH, mm_to_points};
use super::typeface::FontWeight;

/// A receipt or a cash closing report.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ReceiptPrintout {
    /// The title in the PDF metadata. Use a [`PrintoutLine::Heading`] for a printed title.
    pub title: String,
    /// The language of the texts, as a BCP 47 tag.
    pub language: String,
    /// The content, from top to bottom.
    pub lines: Vec<PrintoutLine>,
}

/// An element of a receipt or closing report. Long text wraps to at most sixty lines, and empty text takes no
/// space.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PrintoutLine {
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

const HEADING_STYLE: TextStyle = TextStyle::new(FontWeight::Bold, 13.0, TEXT_COLOR);
const TEXT_STYLE: TextStyle = TextStyle::new(FontWeight::Regular, 9.0, TEXT_COLOR);
const TOTAL_STYLE: TextStyle = TextStyle::new(FontWeight::Bold, 11.0, TEXT_COLOR);
const QR_SIZE: f32 = mm_to_points(42.0);
/// Blank margin above and below a QR code: four modules of the smallest code (21 by 21), whose modules are
/// the largest.
const QR_QUIET_ZONE: f32 = QR_SIZE * 4.0 / 21.0;
/// Maximum page length. Longer printouts continue on another page, because PDF viewers and printer drivers
/// limit the page size.
const PAGE_LENGTH_MAX: f32 = mm_to_points(2_000.0);

/// Renders a PDF for an 80 mm roll: one page per ticket, then the receipt or report in `slip`.
///
/// # Errors
/// Fails if there is nothing to print, a code is too long, or the PDF cannot be written.
pub fn render_pdf(
    tickets: Option<&PrintableBooking>,
    slip: Option<&ReceiptPrintout>,
) -> Result<Vec<u8>, PrintError> {
    let tickets = tickets.filter(|sheet| !sheet.tickets.is_empty());
    render_roll_pdf(tickets.cloned().as_slice(), slip.cloned().as_slice())
}

/// Like [`render_pdf`], for several bookings and slips. The last slip gives the title.
///
/// # Errors
/// See [`render_pdf`].
pub fn render_roll_pdf(
    tickets: &[PrintableBooking],
    slips: &[ReceiptPrintout],
) -> Result<Vec<u8>, PrintError> {
    let (title, language) = match (slips.last(), tickets.first()) {
        (Some(slip), _) => (&slip.title, &slip.language),
        (None, Some(sheet)) => (&sheet.title, &sheet.language),
        (None, None) => return Err(PrintError::Pdf("there is neither a ticket nor a slip".to_owned())),
    };
    let tickets = tickets
        .iter()
        .flat_map(|sheet| sheet.tickets.iter().map(|each| ticket::lay_out_roll_ticket(sheet, each)));
    let mut pieces = tickets.chain(slips.iter().flat_map(paginate));
    ticket::build_document(title, language, |document, tags| {
        pieces.try_for_each(|column| ticket::add_roll_page(document, tags, &column))
    })
}

fn paginate(slip: &ReceiptPrintout) -> Vec<Column<'_>> {
    let mut columns = Vec::new();
    let mut column = Column::new(ROLL_CONTENT_WIDTH);
    let mut length = 0.0;
    for (block, gap) in slip.lines.iter().map(line_to_block) {
        let height = column.block_height(&block) + 2.0 * gap;
        if length + height > PAGE_LENGTH_MAX {
            columns.push(std::mem::replace(&mut column, Column::new(ROLL_CONTENT_WIDTH)));
            length = 0.0;
        }
        column.push(LayoutBlock::Gap(gap)).push(block).push(LayoutBlock::Gap(gap));
        length += height;
    }
    columns.push(column);
    columns
}

/// Returns a line's block and its margin above and below.
pub(super) fn line_to_block(line: &PrintoutLine) -> (LayoutBlock<'_>, f32) {
    match line {
        PrintoutLine::Heading(text) => (
            LayoutBlock::Text { role: TextRole::Heading, style: HEADING_STYLE, text, lines_max: LINES_MAX },
            3.0,
        ),
        PrintoutLine::Text(text) => (
            LayoutBlock::Text { role: TextRole::Paragraph, style: TEXT_STYLE, text, lines_max: LINES_MAX },
            0.0,
        ),
        PrintoutLine::Pair(words, value) => (LayoutBlock::Pair { style: TEXT_STYLE, words, value }, 0.0),
        PrintoutLine::Total(words, value) => (LayoutBlock::Pair { style: TOTAL_STYLE, words, value }, 2.0),
        PrintoutLine::Rule => (LayoutBlock::Rule, 0.0),
        PrintoutLine::Code(text) => (LayoutBlock::Code { text, side: QR_SIZE, alt: text }, QR_QUIET_ZONE),
    }
}
