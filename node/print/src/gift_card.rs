//! Gift cards and passes as PDF pages to give away.

use super::PrintError;
use super::column::{Column, LayoutBlock};
use super::painter::{ACCENT_COLOR, Color, MUTED_TEXT_COLOR, PagePainter, TextRole, TextStyle};
use super::ticket::{A4_SIZE, PrintableSeller, add_page, build_document, mm_to_points};
use super::typeface::FontWeight;

/// The printable content of one card.
#[derive(Debug, Clone, Default)]
pub struct PrintableCard {
    /// The venue that accepts the card.
    pub issuer: String,
    /// The card's color as red, green and blue. White text must be legible on it.
    pub color: Option<[u8; 3]>,
    /// The product's name.
    pub name: String,
    /// The amount or the number of visits.
    pub value: String,
    /// The buyer's message. May be empty.
    pub message: String,
    /// The code, which is printed as text and as a QR code.
    pub code: String,
    /// The instructions and conditions, one paragraph each.
    pub terms: Vec<String>,
}

const MARGIN: f32 = mm_to_points(22.0);
const WIDTH: f32 = A4_SIZE.0 - 2.0 * MARGIN;
/// The columns and rows of the grid on whose edge the card's lights lie.
const LIGHTS: (u8, u8) = (30, 18);
const LIGHT_PITCH: f32 = WIDTH / LIGHTS.0 as f32;
const FACE_HEIGHT: f32 = LIGHT_PITCH * LIGHTS.1 as f32;
const PADDING: f32 = mm_to_points(15.0);
const GAP: f32 = mm_to_points(9.0);
const QR_SIZE: f32 = mm_to_points(34.0);
const WHITE: Color = (0xff, 0xff, 0xff);

/// Renders one page for each card. `language` is a BCP 47 tag.
///
/// # Errors
/// Fails if the PDF cannot be written.
pub fn render_cards_pdf(
    cards: &[PrintableCard],
    seller: &PrintableSeller,
    language: &str,
) -> Result<Vec<u8>, PrintError> {
    build_document(cards.first().map_or("", |card| card.name.as_str()), language, |document, tags| {
        cards.iter().try_for_each(|card| {
            add_page(document, tags, seller.page_size(), |pen| {
                draw_face(pen, card)?;
                draw_details(pen, card, seller)
            })
        })
    })
}

fn draw_face(pen: &mut PagePainter<'_, '_>, card: &PrintableCard) -> Result<(), PrintError> {
    let color = card.color.map_or(ACCENT_COLOR, |[red, green, blue]| (red, green, blue));
    pen.fill_rounded((MARGIN, MARGIN), (WIDTH, FACE_HEIGHT), LIGHT_PITCH, color);
    let radius = 2.0;
    let offset = |step: u8| MARGIN + f32::from(step) * LIGHT_PITCH - radius;
    for column in 1..LIGHTS.0 {
        for row in 1..LIGHTS.1 {
            if [1, LIGHTS.0 - 1].contains(&column) || [1, LIGHTS.1 - 1].contains(&row) {
                pen.fill_rounded((offset(column), offset(row)), (2.0 * radius, 2.0 * radius), radius, WHITE);
            }
        }
    }
    let white = |size: f32| TextStyle::new(FontWeight::Bold, size, WHITE);
    let mut issuer = Column::new(WIDTH - 2.0 * PADDING);
    issuer.push_styled_text(white(15.0), &card.issuer, 3);
    issuer.draw(pen, (MARGIN + PADDING, MARGIN + PADDING))?;
    let mut value = Column::new(WIDTH - 2.0 * PADDING);
    value.push(LayoutBlock::Text {
        role: TextRole::Heading,
        style: white(22.0),
        text: &card.name,
        lines_max: 2,
    });
    // The digits of a large amount must not be cut off.
    let fitting_size = 0.98 * value.width / FontWeight::Bold.text_width(1.0, &card.value);
    value.push_styled_text(white(fitting_size.min(56.0)), &card.value, 1);
    value.draw(pen, (MARGIN + PADDING, MARGIN + FACE_HEIGHT - PADDING - value.height() + 10.0))
}

fn draw_details(
    pen: &mut PagePainter<'_, '_>,
    card: &PrintableCard,
    seller: &PrintableSeller,
) -> Result<(), PrintError> {
    let mut top = MARGIN + FACE_HEIGHT + GAP;
    if !card.message.is_empty() {
        let mut message = Column::new(WIDTH);
        message.push_text(FontWeight::Regular, 15.0, &card.message, 10);
        message.push(LayoutBlock::Gap(GAP / 2.0)).push(LayoutBlock::Rule);
        message.draw(pen, (MARGIN, top))?;
        top += message.height() + GAP / 2.0;
    }
    pen.draw_qr_code((MARGIN, top + 4.0), QR_SIZE, &card.code, &card.code)?;
    if let Some(logo) = &seller.logo {
        pen.draw_image(logo, (MARGIN, top + QR_SIZE + GAP), (QR_SIZE, QR_SIZE / 2.0));
    }
    let mut terms = Column::new(WIDTH - QR_SIZE - GAP);
    terms.push_text(FontWeight::Bold, 19.0, &card.code, 2);
    for paragraph in &card.terms {
        terms.push(LayoutBlock::Gap(5.0)).push_text(FontWeight::Regular, 9.5, paragraph, 4);
    }
    let small = TextStyle::new(FontWeight::Regular, 7.0, MUTED_TEXT_COLOR);
    terms.push(LayoutBlock::Gap(12.0)).push_styled_text(small, &seller.legal_details, 4);
    terms.draw(pen, (MARGIN + QR_SIZE + GAP, top))
}
