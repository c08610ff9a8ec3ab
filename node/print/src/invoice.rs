//! Receipts, invoices and credit notes on A4 pages.

use super::PrintError;
use super::column::{Column, LayoutBlock};
use super::painter::{MUTED_TEXT_COLOR, TextStyle};
use super::receipt::{ReceiptPrintout, line_to_block};
use super::ticket::{A4_SIZE, add_page, build_document, mm_to_points};
use super::typeface::FontWeight;

const MARGIN: f32 = mm_to_points(20.0);
const CONTENT_WIDTH: f32 = A4_SIZE.0 - 2.0 * MARGIN;
const CONTENT_HEIGHT: f32 = A4_SIZE.1 - 2.0 * MARGIN;
/// Space between lines, in addition to that on a till receipt.
const LINE_GAP: f32 = 3.0;
const FOOTER_STYLE: TextStyle = TextStyle::new(FontWeight::Regular, 8.0, MUTED_TEXT_COLOR);

/// Renders a document on as many pages as it needs. Each page's footer has the title and the page number.
///
/// # Errors
/// Fails if a code is too long or the PDF cannot be written.
pub fn render_pdf(printout: &ReceiptPrintout) -> Result<Vec<u8>, PrintError> {
    render_joined_pdf(&printout.title, std::slice::from_ref(printout))
}

/// Like [`render_pdf`], for several documents in one file. Each starts on a new page, and numbers its own pages.
///
/// # Errors
/// See [`render_pdf`].
pub fn render_joined_pdf(title: &str, printouts: &[ReceiptPrintout]) -> Result<Vec<u8>, PrintError> {
    let language = printouts.first().map_or("en", |first| first.language.as_str());
    build_document(title, language, |document, tags| {
        for printout in printouts {
            let pages = paginate(printout);
            for (index, column) in pages.iter().enumerate() {
                let page_number = format!("{} / {}", index + 1, pages.len());
                let mut footer = Column::new(CONTENT_WIDTH);
                footer.push(LayoutBlock::Pair {
                    style: FOOTER_STYLE,
                    words: &printout.title,
                    value: &page_number,
                });
                add_page(document, tags, A4_SIZE, |pen| {
                    column.draw(pen, (MARGIN, MARGIN))?;
                    footer.draw(pen, (MARGIN, A4_SIZE.1 - 0.75 * MARGIN))
                })?;
            }
        }
        Ok(())
    })
}

fn paginate(printout: &ReceiptPrintout) -> Vec<Column<'_>> {
    let mut pages = Vec::new();
    let mut column = Column::new(CONTENT_WIDTH);
    let mut length = 0.0;
    for (block, gap) in printout.lines.iter().map(line_to_block) {
        let height = column.block_height(&block) + 2.0 * gap + LINE_GAP;
        if length + height > CONTENT_HEIGHT {
            pages.push(std::mem::replace(&mut column, Column::new(CONTENT_WIDTH)));
            length = 0.0;
        }
        column.push(LayoutBlock::Gap(gap)).push(block).push(LayoutBlock::Gap(gap + LINE_GAP));
        length += height;
    }
    pages.push(column);
    pages
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::receipt::PrintoutLine;

    #[test]
    fn a_long_document_continues_on_further_pages() {
        let lines = vec![PrintoutLine::Pair("Ticket".to_owned(), "$10.00".to_owned()); 200];
        let printout = ReceiptPrintout { title: "Invoice".to_owned(), language: "en".to_owned(), lines };
        let pages = paginate(&printout);
        assert_eq!(pages.len(), 5);
        assert!(pages.iter().all(|page| page.height() <= CONTENT_HEIGHT));
        assert!(render_pdf(&printout).unwrap().starts_with(b"%PDF-"));
    }
}
