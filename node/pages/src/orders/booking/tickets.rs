//! The tickets of one item on the booking page.

use std::borrow::Cow;

use data_encoding::BASE64;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::ids::TICKETS_PER_ORDER_MAX;
use marquee_ledger::orders::eligibility::{Action, Party};
use marquee_print::qr_code::QrMatrix;
use marquee_services::catalog::hall::HallMap;
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::orders::view::OrderView;
use marquee_services::problem::Problem;
use marquee_texts::Texts;
use marquee_views::catalog::display_text::{format_line_item, seat_label_parts};
use marquee_views::packages::pass_wording::pass_key;

use super::items::ItemContext;
use crate::catalog::event::details::LabeledValue;
use crate::refunds::buyer_cancellation::describe_restriction;
use crate::transfers::buyer_transfer::{TransferControls, describe_recipient};

pub(super) struct TicketView {
    pub(super) id: String,
    /// Tells apart the forms of the page's tickets.
    pub(super) number: usize,
    pub(super) status: &'static str,
    pub(super) place: Vec<LabeledValue>,
    pub(super) kind: String,
    pub(super) price: String,
    /// A series barcode is shown only with the first item to which it admits.
    pub(super) qr: Option<String>,
    /// Whether the seat's barcode for a whole series admits in place of the ticket's own code.
    pub(super) is_fixed: bool,
    /// The key of the text that refers to that barcode.
    pub(super) series_hint_key: &'static str,
    /// States the performances to which the series barcode in `qr` admits.
    pub(super) subscription_scope: Option<String>,
    pub(super) attendee: Option<String>,
    /// The holder or the recipient of a pending transfer, if that is not the buyer.
    pub(super) whose: Option<String>,
    /// The reason why the ticket does not admit, or why the buyer cannot cancel it.
    pub(super) restriction: Option<Cow<'static, str>>,
    /// Transfer actions, if the viewer holds the ticket.
    pub(super) passing: Option<TransferControls>,
}

impl TicketView {
    pub(super) fn list(context: &ItemContext<'_>) -> Result<Vec<Self>, Problem> {
        let ItemContext { page_context, item, position, credentials, door, codes, .. } = context;
        let texts = page_context.texts();
        let selling = &page_context.app.selling;
        let order = &item.order;
        let performance = &item.performance.performance;
        let hall = selling.seat_map(performance)?;
        let view = OrderView::new(order);
        let attendees = RemoteRecords::none().attendees(selling, order)?;
        let is_next = codes.first().is_some_and(|code| code.items[0] == *position);
        let render_qr: fn(&str) -> String = if is_next { render_qr_svg } else { render_qr_image };
        let tickets = order.tickets.iter().zip(0u8..).map(|(ticket, index)| {
            let code = codes.iter().find(|code| code.index == index && code.items.contains(position));
            let shown = code.filter(|code| code.items[0] == *position);
            let base = format!("/bookings/{}/tickets/{index}", order.id);
            let passing =
                TransferControls::new(page_context, credentials, order, (index, ticket), door, &base);
            let offset = usize::from(index);
            let restriction = if door.is_blocked(order, offset) {
                // The page's payment notice explains a dispute.
                door.is_blocked_by_staff.then(|| texts.t("ticket-blocked-by-staff"))
            } else {
                let cancellation = order.permits(Action::Cancel, Party::Buyer, offset, door.is_used(offset));
                cancellation.err().and_then(|prohibition| describe_restriction(texts, prohibition))
            };
            let shows_offer = passing.as_ref().is_some_and(|passing| passing.offered.is_some());
            let role = selling.ticket_role(order, index, credentials);
            Self {
                id: order.id.ticket(index).to_string(),
                number: position * TICKETS_PER_ORDER_MAX + offset + 1,
                status: view.ticket(offset, performance, &hall, Some(door)).status,
                place: seat_details(texts, &hall, ticket.place.place),
                kind: format_line_item(texts, &hall, &performance.sale, &ticket.place).kind,
                price: texts.money(ticket.place.price, order.currency),
                qr: shown.map(|code| render_qr(&code.code)),
                is_fixed: code.is_some_and(|code| code.is_fixed),
                series_hint_key: pass_key("booking-use-series-code", !context.item.performance.has_seats()),
                subscription_scope: shown
                    .filter(|code| code.is_fixed)
                    .map(|code| context.subscription_scope(code)),
                attendee: attendees.get(offset).map(str::to_owned),
                whose: describe_recipient(texts, ticket, role).filter(|_whose| !shows_offer),
                restriction,
                passing: passing.map(|passing| TransferControls { covers: context.covers(), ..passing }),
            }
        });
        Ok(tickets.filter(|ticket| ticket.status != "pending").collect())
    }

    pub(super) fn has_pending_transfer(&self) -> bool {
        self.passing.as_ref().is_some_and(|passing| passing.offered.is_some())
    }
}

/// Returns a ticket's section, row and seat number, or its general admission area, as labeled values.
pub(crate) fn seat_details(texts: Texts, hall: &HallMap, place: SeatOrArea) -> Vec<LabeledValue> {
    let fact = |name, value: &str| LabeledValue { name: texts.t(name), value: value.to_owned() };
    match place {
        SeatOrArea::Seat(seat) => hall
            .seat(seat)
            .map_or_else(Vec::new, |seat| seat_label_parts(seat).map(|(key, value)| fact(key, value)).into()),
        SeatOrArea::Area(area) => {
            hall.area(area).map_or_else(Vec::new, |(area, _section)| vec![fact("area", &area.name)])
        }
    }
}

/// Renders a ticket code as an SVG QR code, dark on light regardless of the page theme.
pub(crate) fn render_qr_svg(code: &str) -> String {
    QrMatrix::encode(code).map(|code| code.to_svg_element(208)).unwrap_or_default()
}

/// Renders a code as an inline image, so that the offline copy has it and 20 performances fit the page budget.
fn render_qr_image(code: &str) -> String {
    let png = QrMatrix::encode(code).ok().and_then(|code| code.to_small_png().ok());
    png.map(|png| format!("<img src=\"data:image/png;base64,{}\" alt=\"\">", BASE64.encode(&png)))
        .unwrap_or_default()
}
