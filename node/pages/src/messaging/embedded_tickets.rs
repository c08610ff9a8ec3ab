//! The QR codes in the body of a confirmation, with which a visitor gets in without opening a link or an attachment.

use marquee_http::Problem;
use marquee_http::api::display_text::format_line_item;
use marquee_ledger::Order;
use marquee_mail::Attachment;
use marquee_print::qr_code::QrMatrix;
use marquee_services::selling::PerformanceDetails;
use marquee_services::selling::permissions::CallerCredentials;
use marquee_texts::Texts;

use crate::messaging::emails::MessageComposer;

/// A larger group has its tickets only in the PDF, because some of its codes could be mistaken for all of them.
pub(super) const EMBEDDED_TICKETS_MAX: usize = 8;

pub(crate) struct EmbeddedTicket {
    /// Set if the e-mail has tickets for several performances.
    pub(super) performance: String,
    pub(super) seat: String,
    pub(super) kind: String,
    pub(super) alt: String,
    pub(super) image: Attachment,
}

impl EmbeddedTicket {
    /// Shows the seat's series barcode instead of the code of one performance.
    pub(super) fn for_series(mut self, texts: Texts, barcode: &str) -> Result<Self, Problem> {
        self.performance = texts.t("season-code").into_owned();
        self.image.name.insert_str(0, "series.");
        self.image.content = render_png(barcode)?;
        Ok(self)
    }
}

impl MessageComposer {
    /// Returns the tickets whose codes `holder` may see, or `only` one of them.
    pub(super) fn embedded_tickets(
        &self,
        texts: Texts,
        order: &Order,
        only: Option<u8>,
        details: &PerformanceDetails,
        holder: &CallerCredentials,
    ) -> Result<Vec<EmbeddedTicket>, Problem> {
        let mut tickets = Vec::new();
        if only.is_none() && order.valid_tickets().count() > EMBEDDED_TICKETS_MAX {
            return Ok(tickets);
        }
        let hall = self.0.selling.seat_map(&details.performance)?;
        for (index, ticket) in (0..).zip(&order.tickets) {
            if only.is_some_and(|only| only != index) {
                continue;
            }
            let Some(code) = self.0.selling.ticket_code(order, index, &details.performance, holder) else {
                continue;
            };
            let image = Attachment {
                // A content id must be unique, or a mail client may show the image of an earlier e-mail.
                name: format!("{}.{}@tickets.invalid", order.id.ticket(index), ticket.serial),
                media_type: "image/png",
                content: render_png(&code)?,
            };
            let item = format_line_item(texts, &hall, &details.performance.sale, &ticket.place);
            let alt = texts.with("printed-code", "place", &item.place);
            tickets.push(EmbeddedTicket {
                performance: String::new(),
                seat: item.place,
                kind: item.kind,
                alt,
                image,
            });
        }
        Ok(tickets)
    }
}

fn render_png(code: &str) -> Result<Vec<u8>, Problem> {
    let matrix = QrMatrix::encode(code).map_err(|error| Problem::internal(&error))?;
    matrix.to_png().map_err(|error| Problem::internal(&error))
}
