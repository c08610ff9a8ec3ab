//! PDF tickets.

use std::str::FromStr;

use krilla::geom::Size;
use krilla::image::Image;
use krilla::metadata::Metadata;
use krilla::page::PageSettings;
use krilla::tagging::{Tag, TagGroup, TagTree};
use krilla::{Document, SerializeSettings};

use super::PrintError;
use super::column::{Column, LayoutBlock};
use super::painter::{ACCENT_COLOR, MUTED_TEXT_COLOR, PagePainter, TEXT_COLOR, TextRole, TextStyle};
use super::pdf_compression::compress_streams;
use super::typeface::FontWeight;

/// The printable content of a booking.
#[derive(Debug, Clone, Default)]
pub struct PrintableBooking {
    /// The title in the PDF metadata.
    pub title: String,
    /// The language of the texts, as a BCP 47 tag.
    pub language: String,
    /// The organization's name, which heads each ticket. If empty, the product's name is printed.
    pub brand_name: String,
    /// The color of that name as red, green and blue. It must be legible on white.
    pub brand_color: Option<[u8; 3]>,
    /// The event's title.
    pub event: String,
    /// The start in the venue's time zone, with the zone's abbreviation.
    pub when: String,
    /// A note on the time zone and the door opening time.
    pub when_more: String,
    /// The hall and venue.
    pub place: String,
    /// The venue's street address.
    pub address: String,
    /// Heading of the terms.
    pub terms_heading: String,
    /// The terms, one paragraph each.
    pub terms: Vec<String>,
    /// Label of the fold mark.
    pub fold: String,
    /// The tickets to print.
    pub tickets: Vec<PrintableTicket>,
}

impl PrintableBooking {
    pub(super) fn heading(&self) -> &str {
        if self.brand_name.is_empty() { BRAND_NAME } else { &self.brand_name }
    }
}

/// The printable content of one ticket.
#[derive(Debug, Clone, Default)]
pub struct PrintableTicket {
    /// The position in the booking, such as "Ticket 1 of 2".
    pub counted: String,
    /// Section, row and seat, as label and value.
    pub place: Vec<(String, String)>,
    /// Type, price, holder and booking number, as label and value. A last value that is longer than a line, such as a
    /// note, is printed in full.
    pub facts: Vec<(String, String)>,
    /// Content of the QR code scanned at the door.
    pub code: String,
    /// Alt text of the QR code.
    pub code_alt: String,
    /// The ticket id, for manual entry.
    pub id: String,
}

/// The seller's legal details and logo, which are printed beside each ticket's code.
#[derive(Default)]
pub struct PrintableSeller {
    pub(super) legal_details: String,
    pub(super) logo: Option<Image>,
    uses_letter_paper: bool,
}

impl PrintableSeller {
    /// Creates a seller without a logo.
    #[must_use]
    pub const fn new(legal_details: String) -> Self {
        Self { legal_details, logo: None, uses_letter_paper: false }
    }

    /// Replaces A4 with US Letter if that is the usual paper in `country`, an ISO 3166 code. An empty code selects A4.
    pub fn use_paper_of(&mut self, country: &str) {
        self.uses_letter_paper = LETTER_COUNTRIES.contains(&country);
    }

    /// Returns the width and height of a page, in points.
    pub(super) const fn page_size(&self) -> (f32, f32) {
        if self.uses_letter_paper { LETTER_SIZE } else { A4_SIZE }
    }

    /// Sets the logo, unless it is an invalid JPEG. The file is embedded once, without being decoded.
    pub fn set_logo(&mut self, jpeg: Vec<u8>) {
        self.logo = Image::from_jpeg(jpeg.into(), true).ok();
    }
}

/// A paper format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum PaperFormat {
    /// Two tickets per page, which is A4 or [US Letter](PrintableSeller::use_paper_of).
    #[default]
    A4,
    /// One ticket per such page with its terms, to be folded twice.
    Home,
    /// One ticket per section of an 80 mm roll.
    Receipt,
}

/// The error for an unknown paper format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("must be one of: a4, home, receipt")]
pub struct UnknownPaperFormat;

impl FromStr for PaperFormat {
    type Err = UnknownPaperFormat;

    fn from_str(text: &str) -> Result<Self, UnknownPaperFormat> {
        match text {
            "a4" => Ok(Self::A4),
            "home" => Ok(Self::Home),
            "receipt" => Ok(Self::Receipt),
            _ => Err(UnknownPaperFormat),
        }
    }
}

pub(super) const BRAND_NAME: &str = "Marquee";
pub(super) const A4_SIZE: (f32, f32) = (mm_to_points(210.0), mm_to_points(297.0));
const LETTER_SIZE: (f32, f32) = (612.0, 792.0);
const LETTER_COUNTRIES: [&str; 14] =
    ["BZ", "CA", "CL", "CO", "CR", "GT", "MX", "NI", "PA", "PH", "PR", "SV", "US", "VE"];
const MARGIN: f32 = mm_to_points(12.0);
/// Letter paper is shorter than A4, and gets smaller margins so that the same texts fit.
const TICKET_HEIGHT: f32 = A4_SIZE.1 / 2.0 - 2.0 * MARGIN;
const PADDING: f32 = mm_to_points(7.0);
/// Width of the tear-off stub that carries the QR code. At 150 dpi, each square of the densest code is still
/// four dots wide.
const STUB_WIDTH: f32 = mm_to_points(56.0);
const QR_SIZE: f32 = mm_to_points(46.0);
const LOGO_HEIGHT: f32 = mm_to_points(13.0);
/// The lines that fit on the stub below the code.
const SELLER_LINES_MAX: usize = 7;
const ROLL_WIDTH: f32 = mm_to_points(80.0);
const ROLL_MARGIN: f32 = mm_to_points(5.0);
pub(super) const ROLL_CONTENT_WIDTH: f32 = ROLL_WIDTH - 2.0 * ROLL_MARGIN;
const ROLL_QR_SIZE: f32 = mm_to_points(56.0);
const SMALL_STYLE: TextStyle = TextStyle::new(FontWeight::Regular, 6.8, MUTED_TEXT_COLOR);
const NOTE_STYLE: TextStyle = TextStyle::new(FontWeight::Regular, 9.0, MUTED_TEXT_COLOR);
const PARAGRAPH_STYLE: TextStyle = TextStyle::new(FontWeight::Regular, 8.0, TEXT_COLOR);
/// Enough for 300 full-width characters on a roll.
const PARAGRAPH_LINES_MAX: usize = 14;
const LOGO_STYLE: TextStyle = TextStyle::new(FontWeight::Bold, 11.0, ACCENT_COLOR);

/// Converts millimeters to points.
pub(super) const fn mm_to_points(length: f32) -> f32 {
    length * 72.0 / 25.4
}

/// Renders a booking's tickets as a PDF in a paper format.
///
/// # Errors
/// Fails if a code is too long or the PDF cannot be written.
pub fn render_pdf(sheet: &PrintableBooking, paper: PaperFormat) -> Result<Vec<u8>, PrintError> {
    render_pdf_with_seller(sheet, &PrintableSeller::default(), paper)
}

/// Like [`render_pdf`], with the seller's details. Roll paper has no logo.
///
/// # Errors
/// Fails if a code is too long or the PDF cannot be written.
pub(crate) fn render_pdf_with_seller(
    sheet: &PrintableBooking,
    seller: &PrintableSeller,
    paper: PaperFormat,
) -> Result<Vec<u8>, PrintError> {
    render_bookings_pdf(std::slice::from_ref(sheet), seller, paper)
}

/// Like `render_pdf_with_seller`, for several bookings. Each starts on a new page, and the first names the document.
///
/// # Errors
/// Fails if there is no booking, a code is too long or the PDF cannot be written.
pub fn render_bookings_pdf(
    sheets: &[PrintableBooking],
    seller: &PrintableSeller,
    paper: PaperFormat,
) -> Result<Vec<u8>, PrintError> {
    let first = sheets.first().ok_or_else(|| PrintError::Pdf("no booking to print".to_owned()))?;
    build_document(&first.title, &first.language, |document, tags| {
        sheets.iter().try_for_each(|sheet| match paper {
            PaperFormat::A4 => sheet.tickets.chunks(2).try_for_each(|pair| {
                add_page(document, tags, seller.page_size(), |pen| draw_two_tickets(pen, sheet, seller, pair))
            }),
            PaperFormat::Home => sheet.tickets.iter().try_for_each(|ticket| {
                add_page(document, tags, seller.page_size(), |pen| {
                    draw_foldable_ticket(pen, sheet, seller, ticket)
                })
            }),
            PaperFormat::Receipt => sheet.tickets.iter().try_for_each(|ticket| {
                let mut column = lay_out_roll_ticket(sheet, ticket);
                column.push_styled_text(SMALL_STYLE, &seller.legal_details, SELLER_LINES_MAX);
                add_roll_page(document, tags, &column)
            }),
        })
    })
}

/// Builds a tagged PDF from the pages that `fill` adds.
pub(super) fn build_document(
    title: &str,
    language: &str,
    fill: impl FnOnce(&mut Document, &mut TagTree) -> Result<(), PrintError>,
) -> Result<Vec<u8>, PrintError> {
    let settings = SerializeSettings { compress_content_streams: false, ..SerializeSettings::default() };
    let mut document = Document::new_with(settings);
    document.set_metadata(Metadata::new().title(title.to_owned()).language(language.to_owned()));
    let mut tags = TagTree::new().with_lang(Some(language.to_owned()));
    fill(&mut document, &mut tags)?;
    document.set_tag_tree(tags);
    let pdf = document.finish().map_err(|error| PrintError::Pdf(format!("{error:?}")))?;
    Ok(compress_streams(&pdf).unwrap_or(pdf))
}

/// Adds a roll-width page that is as long as its column.
pub(super) fn add_roll_page(
    document: &mut Document,
    tags: &mut TagTree,
    column: &Column<'_>,
) -> Result<(), PrintError> {
    let size = (ROLL_WIDTH, column.height() + 2.0 * ROLL_MARGIN);
    add_page(document, tags, size, |pen| column.draw(pen, (ROLL_MARGIN, ROLL_MARGIN)))
}

pub(super) fn add_page(
    document: &mut Document,
    tags: &mut TagTree,
    (width, height): (f32, f32),
    draw: impl FnOnce(&mut PagePainter<'_, '_>) -> Result<(), PrintError>,
) -> Result<(), PrintError> {
    let size = Size::from_wh(width, height)
        .ok_or_else(|| PrintError::Pdf(format!("invalid page size: {width} by {height} points")))?;
    let mut page = document.start_page_with(PageSettings::new(size));
    let mut surface = page.surface();
    let mut part = TagGroup::new(Tag::Section);
    let drawn = draw(&mut PagePainter { surface: &mut surface, part: &mut part });
    surface.finish();
    page.finish();
    tags.push(part);
    drawn
}

/// Draws up to two tickets with a cut line between them.
fn draw_two_tickets(
    pen: &mut PagePainter<'_, '_>,
    sheet: &PrintableBooking,
    seller: &PrintableSeller,
    pair: &[PrintableTicket],
) -> Result<(), PrintError> {
    let (width, height) = seller.page_size();
    let half = height / 2.0;
    for (nth, ticket) in pair.iter().enumerate() {
        let top = half * nth as f32 + (half - TICKET_HEIGHT) / 2.0;
        draw_ticket(pen, sheet, seller, ticket, (MARGIN, top), (width - 2.0 * MARGIN, TICKET_HEIGHT))?;
    }
    if pair.len() > 1 {
        pen.draw_rule((0.0, half), (width, half), true);
    }
    Ok(())
}

/// Draws a ticket on the upper half, the terms on the lower half, and the fold marks.
fn draw_foldable_ticket(
    pen: &mut PagePainter<'_, '_>,
    sheet: &PrintableBooking,
    seller: &PrintableSeller,
    ticket: &PrintableTicket,
) -> Result<(), PrintError> {
    let (width, height) = seller.page_size();
    let middle = width / 2.0;
    let half = height / 2.0;
    draw_ticket(
        pen,
        sheet,
        seller,
        ticket,
        (MARGIN, (half - TICKET_HEIGHT) / 2.0),
        (width - 2.0 * MARGIN, TICKET_HEIGHT),
    )?;
    pen.draw_rule((0.0, half), (MARGIN, half), true);
    pen.draw_rule((width - MARGIN, half), (width, half), true);
    pen.draw_rule((middle, 0.0), (middle, MARGIN / 2.0), true);
    pen.draw_rule((middle, height - MARGIN / 2.0), (middle, height), true);
    let mut fold = Column::new(mm_to_points(40.0));
    fold.push_styled_text(SMALL_STYLE, &sheet.fold, 1);
    fold.draw(pen, (MARGIN + 3.0, half - SMALL_STYLE.size / 2.0 - 1.0))?;
    let mut terms = Column::new(width - 2.0 * (MARGIN + PADDING));
    terms.push_text(FontWeight::Bold, 12.0, &sheet.terms_heading, 1);
    for words in &sheet.terms {
        terms.push(LayoutBlock::Gap(6.0)).push_styled_text(
            TextStyle::new(FontWeight::Regular, 10.0, TEXT_COLOR),
            words,
            6,
        );
    }
    terms.draw(pen, (MARGIN + PADDING, half + MARGIN))
}

/// Draws a ticket: details on the left, and the code on a tear-off stub on the right.
fn draw_ticket(
    pen: &mut PagePainter<'_, '_>,
    sheet: &PrintableBooking,
    seller: &PrintableSeller,
    ticket: &PrintableTicket,
    (x, y): (f32, f32),
    (width, height): (f32, f32),
) -> Result<(), PrintError> {
    pen.draw_frame((x, y), (width, height), mm_to_points(4.0));
    let tear = x + width - STUB_WIDTH;
    pen.draw_rule((tear, y), (tear, y + height), true);

    let room = (width - STUB_WIDTH - 2.0 * PADDING, height - 2.0 * PADDING);
    lay_out_details(sheet, ticket, room).draw(pen, (x + PADDING, y + PADDING))?;

    let mut stub = Column::new(QR_SIZE);
    stub.push(LayoutBlock::Code { text: &ticket.code, side: QR_SIZE, alt: &ticket.code_alt });
    stub.push(LayoutBlock::Gap(8.0)).push_text(FontWeight::Bold, 10.0, &ticket.counted, 1);
    stub.push_styled_text(SMALL_STYLE, &ticket.id, 2);
    // Center the code on the stub, which leaves a quiet zone of at least four modules.
    let top = y + (height - stub.height()) / 2.0;
    let left = tear + (STUB_WIDTH - QR_SIZE) / 2.0;
    if let Some(logo) = &seller.logo {
        pen.draw_image(logo, (left, y + PADDING), (QR_SIZE, LOGO_HEIGHT));
    }
    stub.push(LayoutBlock::Gap(10.0)).push_styled_text(SMALL_STYLE, &seller.legal_details, SELLER_LINES_MAX);
    stub.draw(pen, (left, top))
}

/// Lays out the left part of a ticket. The title and the seat get smaller type if the texts would not fit otherwise.
fn lay_out_details<'t>(
    sheet: &'t PrintableBooking,
    ticket: &'t PrintableTicket,
    (width, height): (f32, f32),
) -> Column<'t> {
    let color = sheet.brand_color.map_or(LOGO_STYLE.color, |[red, green, blue]| (red, green, blue));
    let lay_out = |scale: f32| {
        let mut column = Column::new(width);
        column
            .push_styled_text(TextStyle { color, ..LOGO_STYLE }, sheet.heading(), 1)
            .push(LayoutBlock::Gap(10.0 * scale));
        push_event_details(&mut column, sheet, 22.0 * scale, 2);
        column
            .push(LayoutBlock::Gap(12.0 * scale))
            .push(LayoutBlock::Facts { facts: &ticket.place, size: 20.0 * scale });
        push_facts(&mut column, &ticket.facts);
        column
    };
    let full = lay_out(1.0);
    if full.height() <= height { full } else { lay_out(0.6) }
}

fn push_facts<'t>(column: &mut Column<'t>, facts: &'t [(String, String)]) {
    const SIZE: f32 = 9.5;
    let paragraph =
        facts.last().filter(|(_label, value)| FontWeight::Bold.text_width(SIZE, value) > column.width);
    let facts = &facts[..facts.len() - usize::from(paragraph.is_some())];
    column.push(LayoutBlock::Rule).push(LayoutBlock::Facts { facts, size: SIZE });
    if let Some((label, value)) = paragraph {
        column.push(LayoutBlock::Gap(6.0));
        column.push_styled_text(TextStyle { color: MUTED_TEXT_COLOR, ..PARAGRAPH_STYLE }, label, 1);
        column.push_styled_text(PARAGRAPH_STYLE, value, PARAGRAPH_LINES_MAX);
    }
}

pub(super) fn lay_out_roll_ticket<'t>(
    sheet: &'t PrintableBooking,
    ticket: &'t PrintableTicket,
) -> Column<'t> {
    let mut column = Column::new(ROLL_CONTENT_WIDTH);
    column
        .push_styled_text(TextStyle::new(FontWeight::Bold, 11.0, TEXT_COLOR), sheet.heading(), 1)
        .push(LayoutBlock::Gap(6.0));
    push_event_details(&mut column, sheet, 15.0, 4);
    column.push(LayoutBlock::Gap(8.0)).push(LayoutBlock::Facts { facts: &ticket.place, size: 15.0 });
    push_facts(&mut column, &ticket.facts);
    column.push(LayoutBlock::Gap(14.0));
    column.push(LayoutBlock::Code { text: &ticket.code, side: ROLL_QR_SIZE, alt: &ticket.code_alt });
    column.push(LayoutBlock::Gap(10.0)).push_text(FontWeight::Bold, 10.0, &ticket.counted, 1);
    column.push_styled_text(SMALL_STYLE, &ticket.id, 2);
    column
}

fn push_event_details<'t>(column: &mut Column<'t>, sheet: &'t PrintableBooking, size: f32, lines_max: usize) {
    let style = TextStyle::new(FontWeight::Bold, size, TEXT_COLOR);
    column.push(LayoutBlock::Text { role: TextRole::Heading, style, text: &sheet.event, lines_max });
    column.push(LayoutBlock::Gap(6.0)).push_text(FontWeight::Bold, 11.0, &sheet.when, 3).push_styled_text(
        NOTE_STYLE,
        &sheet.when_more,
        2,
    );
    column.push(LayoutBlock::Gap(5.0)).push_text(FontWeight::Bold, 11.0, &sheet.place, 2).push_styled_text(
        NOTE_STYLE,
        &sheet.address,
        2,
    );
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample_booking(tickets: usize) -> PrintableBooking {
        let fact = |word: &str, value: &str| (word.to_owned(), value.to_owned());
        let ticket = |nth: usize| PrintableTicket {
            counted: format!("Ticket {nth} of {tickets}"),
            place: vec![fact("Section", "Orchestra left"), fact("Row", "M"), fact("Seat", "104")],
            facts: vec![
                fact("Kind", "Adult, Premium"),
                fact("Price", "$145.00"),
                fact("Name", &"Ada Lovelace ".repeat(12)),
                fact("Order", "ord_01kc0000000000000000000000"),
            ],
            code: format!("MQ1.{}", "x".repeat(148)),
            code_alt: "QR code".to_owned(),
            id: "tkt_01kc0000000000000000000000".to_owned(),
        };
        PrintableBooking {
            title: "Tickets".to_owned(),
            language: "en".to_owned(),
            brand_name: "Riverside Theater ".repeat(12),
            brand_color: Some([0x1a, 0x2b, 0x3c]),
            event: "A very long title ".repeat(20),
            when: "Saturday, December 5, 2026, 7:30 PM PST".to_owned(),
            when_more: "America/Los_Angeles. Doors open at 6:30 PM.".to_owned(),
            place: "Main hall, Fox Theater".to_owned(),
            address: "1807 Telegraph Ave, Oakland, CA, 94612".to_owned(),
            terms_heading: "Good to know".to_owned(),
            terms: vec!["Bring it. ".repeat(30), "Be there.".to_owned()],
            fold: "Fold here".to_owned(),
            tickets: (1..=tickets).map(ticket).collect(),
        }
    }

    fn count_pages(pdf: &[u8]) -> usize {
        let text = String::from_utf8_lossy(pdf);
        text.matches("/Type/Page").count() + text.matches("/Type /Page").count()
            - text.matches("/Type/Pages").count()
            - text.matches("/Type /Pages").count()
    }

    #[test]
    fn every_paper_format_yields_the_expected_page_count() {
        for (paper, count, expected) in [
            (PaperFormat::A4, 1, 1),
            (PaperFormat::A4, 2, 1),
            (PaperFormat::A4, 3, 2),
            (PaperFormat::Home, 3, 3),
            (PaperFormat::Receipt, 3, 3),
        ] {
            let pdf = render_pdf(&sample_booking(count), paper).unwrap();
            assert!(pdf.starts_with(b"%PDF-"), "{paper:?}");
            assert_eq!(count_pages(&pdf), expected, "{paper:?} {count}");
        }
    }

    #[test]
    fn longest_texts_still_fit_on_the_ticket() {
        let mut sheet = sample_booking(1);
        let width = A4_SIZE.0 - 2.0 * MARGIN - STUB_WIDTH - 2.0 * PADDING;
        let room = TICKET_HEIGHT - 2.0 * PADDING;
        let height = lay_out_details(&sheet, &sheet.tickets[0], (width, room)).height();
        assert!(height <= room, "{height} of {room}");

        sheet.tickets[0].facts.push(("Note".to_owned(), "Use the side door. ".repeat(16)));
        let with_note = lay_out_details(&sheet, &sheet.tickets[0], (width, room)).height();
        assert!(with_note <= room + PADDING, "the note crosses the frame: {with_note} of {room}");
    }

    #[test]
    fn a_code_that_is_too_long_is_refused() {
        let mut sheet = sample_booking(1);
        sheet.tickets[0].code = "x".repeat(5_000);
        assert!(matches!(render_pdf(&sheet, PaperFormat::A4), Err(PrintError::Code(_))));
    }
}
