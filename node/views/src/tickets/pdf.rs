//! Printable PDF tickets.

use std::sync::LazyLock;

use axum::http::header;
use axum::response::{IntoResponse, Response};
use marquee_compile_once::compile_once;
use marquee_formats::calendar;
use marquee_http::App;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::orders::order::Ticket;
use marquee_ledger::tickets::attendees::Attendees;
use marquee_ledger::{BookingNumber, Order};
use marquee_print::PrintError;
use marquee_print::ticket::{self, PaperFormat, PrintableBooking, PrintableSeller};
use marquee_services::catalog::hall::HallMap;
use marquee_services::orders::permissions::CallerCredentials;
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::organizations::branding::Branding;
use marquee_services::problem::{Problem, kinds};
use marquee_services::sales::PerformanceDetails;
use marquee_texts::Texts;
use serde::Deserialize;
use tokio::sync::Semaphore;

use crate::catalog::display_text::{
    distinct_hall_name, format_door_time, format_legal_seller, format_line_item, format_order_refund_terms,
    format_venue, seat_label_parts, test_sale_notice, title_with_formats,
};
use crate::catalog::start_text::{format_program_day, late_show_label};
use crate::packages::subscription_codes::subscription_codes;

/// Limits the PDFs rendered concurrently to one per core, but allows at least four.
static RENDER_PERMITS: LazyLock<Semaphore> =
    LazyLock::new(|| Semaphore::new(std::thread::available_parallelism().map_or(1, usize::from).max(4)));

/// Paper format of a PDF ticket.
#[derive(Debug, Default, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub struct PaperSizeQuery {
    /// `a4`: two tickets per A4 page; `home`: one ticket per A4 page, to be folded twice; `receipt`: an 80 mm roll.
    #[serde(default)]
    #[param(example = "a4")]
    size: String,
    #[serde(skip)]
    uses_local_paper: bool,
}

#[derive(Clone, Copy)]
struct Paper {
    format: PaperFormat,
    /// Whether the venue's country decides between A4 and US Letter. Otherwise, pages are A4.
    is_local: bool,
}

impl PaperSizeQuery {
    /// Selects US Letter if that is usual in the venue's country, unless the query asks for `a4`.
    #[must_use]
    pub fn with_local_paper(self) -> Self {
        Self { uses_local_paper: self.size != "a4", ..self }
    }

    fn parse_size(&self) -> Result<PaperFormat, Problem> {
        match self.size.as_str() {
            "" => Ok(PaperFormat::default()),
            word => word.parse().map_err(|error: ticket::UnknownPaperFormat| {
                Problem::new(kinds::INVALID_QUERY).with_field_error("size", error.to_string())
            }),
        }
    }
}

/// Returns a PDF response with the order's valid tickets that the caller holds. If `only` is set, includes
/// just the ticket with that index. Otherwise, an order of a basket brings those of its whole purchase.
///
/// # Errors
/// `unknown-ticket` if there is no such ticket; `invalid-query` for an unknown paper format.
#[compile_once]
pub async fn tickets_pdf_response(
    app: &App,
    order: &Order,
    only: Option<u8>,
    asker: &CallerCredentials,
    query: &PaperSizeQuery,
    texts: Texts,
) -> Result<Response, Problem> {
    let orders = if only.is_some() { vec![order.clone()] } else { app.selling.dated_orders(order, asker)? };
    orders_pdf_response(app, &orders, only, asker, query, texts).await
}

/// Like [`tickets_pdf_response`], for the given orders of one purchase.
///
/// # Errors
/// As for [`tickets_pdf_response`].
#[compile_once]
pub async fn orders_pdf_response(
    app: &App,
    orders: &[Order],
    only: Option<u8>,
    asker: &CallerCredentials,
    query: &PaperSizeQuery,
    texts: Texts,
) -> Result<Response, Problem> {
    let paper = Paper { format: query.parse_size()?, is_local: query.uses_local_paper };
    let printed = render_on_paper(app, orders, only, asker, paper, texts).await?;
    let (bytes, order) = printed.zip(orders.first()).ok_or_else(|| {
        let words = "the order has no valid ticket that you hold";
        Problem::not_found("ticket").detail(words)
    })?;
    Ok(pdf_response(&Branding::for_performance(&app.selling, order.performance), bytes))
}

/// Returns a PDF of tickets as a response whose file name has the seller's brand.
pub fn pdf_response(brand: &Branding, bytes: Vec<u8>) -> Response {
    named_pdf_response(&brand.file_name("tickets.pdf"), bytes)
}

/// Returns a PDF that the browser shows inline and does not cache. `name` is not escaped, so it must have no quotes.
pub(crate) fn named_pdf_response(name: &str, bytes: Vec<u8>) -> Response {
    let disposition = format!("inline; filename=\"{name}\"");
    let headers = [
        (header::CONTENT_TYPE, "application/pdf"),
        (header::CONTENT_DISPOSITION, disposition.as_str()),
        (header::CACHE_CONTROL, "private, no-store"),
    ];
    (headers, bytes).into_response()
}

/// Renders the tickets of one seller's orders, with two on each page of the paper that is usual in the venue's country.
///
/// # Errors
/// If rendering fails.
pub(crate) async fn render_orders_on_local_paper(
    app: &App,
    orders: &[Order],
    only: Option<u8>,
    asker: &CallerCredentials,
    texts: Texts,
) -> Result<Option<Vec<u8>>, Problem> {
    let paper = Paper { format: PaperFormat::default(), is_local: true };
    render_on_paper(app, orders, only, asker, paper, texts).await
}

async fn render_on_paper(
    app: &App,
    orders: &[Order],
    only: Option<u8>,
    asker: &CallerCredentials,
    paper: Paper,
    texts: Texts,
) -> Result<Option<Vec<u8>>, Problem> {
    let ids: Vec<_> = orders.iter().map(|order| order.id).collect();
    let records = RemoteRecords::fetch(&app.replica, &ids).await?;
    let mut sheets = Vec::new();
    if only.is_none() {
        for code in subscription_codes(app, orders, asker).await? {
            sheets.push(code.build_sheet(app, orders, &records, asker, texts)?);
        }
    }
    for order in orders {
        sheets.push(build_ticket_sheet(
            app,
            order,
            &records,
            only,
            &asker.within_purchase(orders, order),
            texts,
        )?);
    }
    sheets.retain(|sheet| !sheet.tickets.is_empty());
    let Some(order) = orders.first().filter(|_order| !sheets.is_empty()) else { return Ok(None) };
    let mut seller = printable_seller(app, order, texts).await?;
    if !paper.is_local {
        seller.use_paper_of("");
    }
    run_render_job(move || ticket::render_bookings_pdf(&sheets, &seller, paper.format)).await.map(Some)
}

pub(crate) async fn printable_seller(
    app: &App,
    order: &Order,
    texts: Texts,
) -> Result<PrintableSeller, Problem> {
    let details = app
        .selling
        .performance_details_or_draft(order.performance)
        .ok_or_else(|| Problem::not_found("order"))?;
    let legal = format_legal_seller(texts, &app.selling.legal_seller(&details, Some(order)));
    let mut seller = branded_seller(app, Branding::for_event(&app.selling, &details.event), legal).await;
    seller.use_paper_of(&details.venue.facts.country);
    Ok(seller)
}

pub(crate) async fn branded_seller(app: &App, branding: Branding, legal: String) -> PrintableSeller {
    let mut seller = PrintableSeller::new(legal);
    if let Some(logo) = branding.logo
        && let Some(jpeg) = app.images.renditions.logo_jpeg(&logo).await
    {
        seller.set_logo(jpeg.to_vec());
    }
    seller
}

/// Runs a rendering job on the blocking pool, with limited concurrency, because rendering is slow.
pub async fn run_render_job(
    set: impl FnOnce() -> Result<Vec<u8>, PrintError> + Send + 'static,
) -> Result<Vec<u8>, Problem> {
    let _permit = RENDER_PERMITS.acquire().await.map_err(|closed| Problem::internal(&closed))?;
    let printed = tokio::task::spawn_blocking(set).await;
    let bytes = printed.map_err(|panicked| Problem::internal(&panicked))?;
    bytes.map_err(|error| Problem::internal(&error))
}

/// Collects the texts and codes to print for the tickets that `asker` may use, or for the one at index `only`.
pub fn build_ticket_sheet(
    app: &App,
    order: &Order,
    records: &RemoteRecords,
    only: Option<u8>,
    asker: &CallerCredentials,
    texts: Texts,
) -> Result<PrintableBooking, Problem> {
    let showing = app
        .selling
        .performance_details_or_draft(order.performance)
        .ok_or_else(|| Problem::not_found("order"))?;
    let hall = app.selling.seat_map(&showing.performance)?;
    let schedule = &showing.performance.schedule;
    // A printed ticket may be read in a later year, so always include the year.
    let when = |at_ms| texts.format_time(at_ms, &showing.zone, 0);
    let start = when(schedule.starts_at_ms);
    let day = format_program_day(texts, schedule.starts_at_ms, &showing.zone, 0);
    let night = late_show_label(texts, &day, &start).map(|night| format!(" ({night})")).unwrap_or_default();
    let doors = format_door_time(texts, &showing);
    let zone = Some(texts.with("local-time", "city", &showing.venue.facts.city));
    // The next line says "local time", so a zone without an abbreviation does not repeat it.
    let abbreviation =
        if start.zone == texts.t("time-at-venue") { String::new() } else { format!(" {}", start.zone) };
    let hall_name = distinct_hall_name(&showing);
    let venue = format_venue(&showing);
    let title = &showing.event.facts.title;
    let refund = format_order_refund_terms(texts, order, when, app.now_ms());
    let printed = (0..).zip(&order.tickets).filter_map(|(index, ticket)| {
        let code = app.selling.ticket_code(order, index, &showing.performance, asker)?;
        Some((index, ticket, code)).filter(|_printed| only.is_none_or(|only| only == index))
    });
    let printed: Vec<(u8, &Ticket, String)> = printed.collect();
    let giver = printed.iter().find_map(|(_index, ticket, _code)| ticket.transferred.as_ref());
    let refund = match giver.filter(|_transferred| only.is_some()) {
        // The holder cannot cancel, so a transferred ticket shows no refund policy.
        Some(transferred) if transferred.from.name.is_empty() => texts.t("printed-given").into_owned(),
        Some(transferred) => texts.with("printed-given-by", "name", &transferred.from.name),
        None => refund,
    };
    let count = printed.len();
    let attendees = records.attendees(&app.selling, order)?;
    let number = records.booking_number(&app.selling, order)?;
    let note = app.selling.visitor_note(showing.event.id).unwrap_or_default();
    let tickets = printed.into_iter().zip(1..).map(|((index, ticket, code), nth)| {
        let counted = texts.with2("ticket-counted", "nth", nth, "count", count);
        TicketPrintContext {
            order,
            number,
            attendees: &attendees,
            showing: &showing,
            hall: &hall,
            note: &note,
            texts,
        }
        .build_ticket((index, code), ticket, counted)
    });
    let brand = Branding::for_event(&app.selling, &showing.event);
    let terms = vec![
        texts.t("printed-admits").into_owned(),
        refund,
        texts.t("printed-changes").into_owned(),
        texts.t("printed-fold-hint").into_owned(),
    ];
    Ok(PrintableBooking {
        brand_color: brand.dark_color(),
        brand_name: match test_sale_notice(app, texts, order) {
            // The heading is cut off after one line, so the warning comes first.
            Some(notice) => format!("{notice} · {}", brand.name),
            None => brand.name,
        },
        title: texts.with("printed-title", "title", title),
        language: texts.tag().to_owned(),
        event: title_with_formats(texts, &showing),
        when: format!("{}, {}{abbreviation}{night}", start.date, start.time),
        when_more: [doors, zone].into_iter().flatten().collect::<Vec<_>>().join(" "),
        place: if hall_name.is_empty() { venue } else { format!("{hall_name}, {venue}") },
        address: calendar::format_street_address(&showing.venue.facts),
        terms_heading: texts.t("printed-terms").into_owned(),
        terms,
        fold: texts.t("printed-fold").into_owned(),
        tickets: tickets.collect(),
    })
}

/// Data shared by all printed tickets of an order.
struct TicketPrintContext<'b> {
    order: &'b Order,
    number: BookingNumber,
    attendees: &'b Attendees,
    showing: &'b PerformanceDetails,
    hall: &'b HallMap,
    /// The event's note for visitors, or an empty text.
    note: &'b str,
    texts: Texts,
}

impl TicketPrintContext<'_> {
    /// Builds one printed ticket with its code.
    fn build_ticket(
        &self,
        (index, code): (u8, String),
        ticket: &Ticket,
        counted: String,
    ) -> ticket::PrintableTicket {
        let Self { order, texts, .. } = self;
        let words = format_line_item(*texts, self.hall, &self.showing.performance.sale, &ticket.place);
        // The booking number lets someone collect the whole booking at a till, so omit it from transferred
        // tickets.
        let number = ticket.transferred.is_none().then(|| self.number.to_string());
        // The price is the buyer's business, and a transferred ticket is often a gift.
        let price = ticket.transferred.is_none().then(|| texts.money(ticket.place.price, order.currency));
        let facts = [
            self.labeled_field("printed-kind", &words.kind),
            self.labeled_field("printed-price", &price.unwrap_or_default()),
            self.labeled_field("printed-name", self.attendees.ticket_name(order, index.into())),
            self.labeled_field("printed-booking", &number.unwrap_or_default()),
            self.labeled_field("visitor-note", self.note),
        ];
        ticket::PrintableTicket {
            counted,
            place: self.seat_fields(ticket.place.place),
            facts: facts.into_iter().filter(|(_word, value)| !value.is_empty()).collect(),
            code_alt: texts.with("printed-code", "place", &words.place),
            code,
            id: order.id.ticket(index).to_string(),
        }
    }

    fn seat_fields(&self, place: SeatOrArea) -> Vec<(String, String)> {
        match place {
            SeatOrArea::Seat(seat) => self.hall.seat(seat).map_or_else(Vec::new, |seat| {
                seat_label_parts(seat).map(|(key, value)| self.labeled_field(key, value)).into()
            }),
            SeatOrArea::Area(area) => self.hall.area(area).map_or_else(Vec::new, |(area, _section)| {
                let mut fields = vec![self.labeled_field("printed-area", &area.name)];
                if self.showing.has_seats() {
                    fields.push(self.labeled_field("printed-seat", &self.texts.t("printed-free-choice")));
                }
                fields
            }),
        }
    }

    fn labeled_field(&self, key: &str, value: &str) -> (String, String) {
        (self.texts.t(key).into_owned(), value.to_owned())
    }
}
