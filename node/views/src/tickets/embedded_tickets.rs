//! The QR codes in the body of an e-mail, with which a visitor gets in without opening a link or an attachment.

use marquee_mail::Attachment;
use marquee_print::qr_code::QrMatrix;
use marquee_services::orders::permissions::CallerCredentials;
use marquee_services::problem::Problem;
use marquee_texts::Texts;

use crate::catalog::display_text::format_line_item;
use crate::messaging::email_dates::format_item;
use crate::messaging::emails::MessageComposer;
use crate::orders::purchase_details::{PurchaseDetails, PurchaseItem};

/// An e-mail with more codes shows none, because some of them could be mistaken for all.
const EMBEDDED_TICKETS_MAX: usize = 8;

pub(crate) struct EmbeddedTicket {
    /// The performances that the code admits to, if the e-mail is about several.
    pub(crate) performance: String,
    /// Empty unless the ticket has an attendee and the view has [fetched](PurchaseDetails::fetch_attendees) the names.
    pub(crate) attendee: String,
    pub(crate) seat: String,
    pub(crate) kind: String,
    pub(crate) alt: String,
    pub(crate) image: Attachment,
}

impl MessageComposer {
    /// Returns the codes that the pages show to `holder`, or `only` that of one ticket.
    pub(crate) async fn embedded_tickets(
        &self,
        texts: Texts,
        view: &PurchaseDetails,
        holder: &CallerCredentials,
        only: Option<u8>,
    ) -> Result<Vec<EmbeddedTicket>, Problem> {
        let mut codes = view.fetch_tickets(&self.0, holder).await?;
        codes.retain(|code| only.is_none_or(|only| only == code.index));
        if codes.len() > EMBEDDED_TICKETS_MAX {
            return Ok(Vec::new());
        }
        codes.sort_by_key(|code| !code.is_fixed);
        let mut tickets = Vec::new();
        for code in codes {
            let item = &view.items[code.items[0]];
            let PurchaseItem { order, performance: details, .. } = item;
            let ticket = &order.tickets[usize::from(code.index)];
            let hall = self.0.selling.seat_map(&details.performance)?;
            let line = format_line_item(texts, &hall, &details.performance.sale, &ticket.place);
            let performance = if view.items.len() == 1 {
                String::new()
            } else if code.is_fixed {
                view.subscription_scope(texts, &code.items)
            } else {
                format_item(texts, item)
            };
            let image = Attachment {
                // A content id must be unique, or a mail client may show the image of an earlier e-mail.
                name: format!("{}.{}@tickets.invalid", order.id.ticket(code.index), ticket.serial),
                media_type: "image/png",
                content: render_png(&code.code)?,
            };
            let alt = texts.with("printed-code", "place", &line.place);
            let attendee = item.attendees.get(code.index.into()).unwrap_or_default().to_owned();
            tickets.push(EmbeddedTicket {
                performance,
                attendee,
                seat: line.place,
                kind: line.kind,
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
