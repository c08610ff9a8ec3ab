//! Builds the text of a wallet pass. A pass contains no price, and names its attendee only while it admits, because after
//! a ticket transfer the previous holder's phone still receives updates to the voided pass.

use std::sync::Arc;

use marquee_cluster::replica::Failure;
use marquee_formats::calendar;
use marquee_http::App;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::orders::order::TicketStatus;
use marquee_ledger::{Order, PerformanceId};
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::organizations::branding::Branding;
use marquee_services::sales::PerformanceDetails;
use marquee_services::tickets::wallets;
use marquee_services::tickets::wallets::subscriptions::SubscriptionWalletPass;
use marquee_services::tickets::wallets::{PassComposer, timestamp_from_ms};
use marquee_state::wallets::PassId;
use marquee_texts::Texts;
use marquee_wallets::{Pass, PassField, PassPerformance};

use crate::catalog::display_text::{
    distinct_hall_name, format_door_time, format_line_item, format_venue, presentation_formats_text,
    seat_label_parts, test_sale_notice,
};
use crate::catalog::start_text::{format_program_day, late_show_label};
use crate::packages::pass_wording::pass_key;

/// Returns the builder of a node's wallet passes.
#[must_use]
pub fn pass_composer(app: App) -> Arc<dyn PassComposer> {
    Arc::new(WalletPasses(app))
}

struct WalletPasses(App);

impl PassComposer for WalletPasses {
    fn pass(&self, order: &Order, id: &PassId) -> Result<Option<Pass>, Failure> {
        self.pass_with_records(order, RemoteRecords::none(), id)
    }

    fn logo_url(&self, performance: PerformanceId) -> Option<String> {
        let details = self.0.selling.performance_details_or_draft(performance)?;
        let logo = Branding::for_event(&self.0.selling, &details.event).logo?;
        Some(format!("{}{}", self.0.shop_url(), logo.path))
    }

    fn pass_with_records(
        &self,
        order: &Order,
        records: &RemoteRecords,
        id: &PassId,
    ) -> Result<Option<Pass>, Failure> {
        let series = if id.is_for_subscription() {
            SubscriptionWalletPass::read(&self.0.selling, order, records, id, self.0.now_ms())?
        } else {
            None
        };
        let number = records.booking_number(&self.0.selling, order)?;
        let order = series.as_ref().map_or(order, |series| &series.order);
        let ticket = id.ticket.index().and_then(|index| order.tickets.get(usize::from(index)));
        let Some((ticket, showing)) =
            ticket.zip(self.0.selling.performance_details_or_draft(order.performance))
        else {
            return Ok(None);
        };
        let performance = &showing.performance;
        let hall = self.0.selling.seat_map(performance)?;
        let texts = Texts::for_tag(&id.language);
        let field =
            |key, value: &str| PassField { label: texts.t(key).into_owned(), value: value.to_owned() };
        let code = match &series {
            Some(series) => Some(series.barcode.clone()),
            None => wallets::pass_ticket_code(&self.0.selling, order, performance, id),
        };
        let is_exchanged = id.ticket.index().is_some_and(|index| order.exchanged_for(index.into()).is_some());
        let status = match code {
            // The pass keeps its code, so it admits as soon as staff lift the block.
            Some(_) if records.door_status(&self.0.selling, order)?.is_blocked_by_staff => {
                texts.t("ticket-blocked")
            }
            Some(_) => texts.t("ticket-valid"),
            None if ticket.serial != id.serial => texts.t("wallet-void"),
            None if is_exchanged => texts.t("exchange-status"),
            None if performance.status == PerformanceStatus::Cancelled => texts.t("wallet-called-off"),
            None if ticket.status == TicketStatus::Cancelled => texts.t("ticket-cancelled"),
            None if order.is_blocked() => texts.t("ticket-blocked"),
            None => texts.t("wallet-void"),
        };
        let place = match ticket.place.place {
            SeatOrArea::Seat(seat) => hall.seat(seat).map(|seat| {
                seat_label_parts(seat).map(|(key, value)| (!value.is_empty()).then(|| field(key, value)))
            }),
            SeatOrArea::Area(area) => {
                hall.area(area).map(|(area, _section)| [Some(field("printed-area", &area.name)), None, None])
            }
        };
        let [section, row, seat] = place.unwrap_or_default();
        let mut notes = vec![
            field("printed-kind", &format_line_item(texts, &hall, &performance.sale, &ticket.place).kind),
            // The booking number lets someone collect the whole booking at a till, so omit it from
            // transferred tickets.
            match ticket.transferred {
                Some(_) => field("ticket-number", &id.ticket.to_string()),
                None => field("booking-number", &number.to_string()),
            },
        ];
        if !performance.formats.is_empty() {
            notes.push(field("org-formats", &presentation_formats_text(texts, performance)));
        }
        let mut attendee = None;
        if code.is_some() {
            let attendees = records.attendees(&self.0.selling, order)?;
            let name = id.ticket.index().and_then(|index| attendees.get(index.into()));
            attendee = name.map(|name| field("printed-name", name));
            let start = texts.format_time(performance.schedule.starts_at_ms, &showing.zone, 0);
            let day = format_program_day(texts, performance.schedule.starts_at_ms, &showing.zone, 0);
            notes.extend(late_show_label(texts, &day, &start).map(|night| field("wallet-start", &night)));
            notes.extend(format_door_time(texts, &showing).map(|doors| field("wallet-start", &doors)));
            let terms = match series {
                Some(_) => ["season-code", "season-code-terms"]
                    .map(|key| texts.t(pass_key(key, !showing.has_seats())))
                    .join(" "),
                None => texts.t("printed-admits").into_owned(),
            };
            notes.push(field("printed-terms", &terms));
        }
        notes.extend(test_sale_notice(&self.0, texts, order).map(|notice| field("wallet-status", &notice)));
        notes.push(field("seller", &self.0.selling.legal_seller(&showing, Some(order)).name));
        let mut pass = Pass {
            id: id.to_string(),
            language: id.language.clone(),
            occasion: pass_event_details(&self.0, &showing),
            code,
            status: field("wallet-status", &status),
            section,
            row,
            seat,
            attendee,
            notes,
            start_label: texts.t("wallet-start").into_owned(),
            venue_label: texts.t("wallet-venue").into_owned(),
            moved: texts.with("wallet-moved", "time", "%@"),
        };
        if id.is_for_subscription() {
            // Google stores the start in a class, and each seat of a series has its own next performance.
            pass.occasion.id = format!("{}-{}", id.ticket, id.serial);
        }
        if let Some(series) = &series {
            describe_subscription(&mut pass, series, &showing, texts);
        }
        Ok(Some(pass))
    }
}

/// Turns the pass for the next performance of a series into the pass for the series.
fn describe_subscription(
    pass: &mut Pass,
    series: &SubscriptionWalletPass,
    next: &PerformanceDetails,
    texts: Texts,
) {
    if let Some(name) = series.order.package_name() {
        pass.occasion.title = format!("{name}: {}", pass.occasion.title);
    }
    pass.occasion.expires_at = timestamp_from_ms(series.expires_at_ms).to_zoned_datetime(next.zone.clone());
    pass.start_label = texts.t("wallet-next").into_owned();
    pass.moved = format!("{}: %@", pass.start_label);
}

fn pass_event_details(app: &App, showing: &PerformanceDetails) -> PassPerformance {
    let brand = Branding::for_event(&app.selling, &showing.event);
    let hall = distinct_hall_name(showing);
    let venue = format_venue(showing);
    let schedule = &showing.performance.schedule;
    let local = |at_ms| timestamp_from_ms(at_ms).to_zoned_datetime(showing.zone.clone());
    PassPerformance {
        id: showing.performance.id.to_string(),
        color: brand.dark_color(),
        seller: brand
            .custom_name()
            .map_or_else(|| app.selling.legal_seller(showing, None).name, str::to_owned),
        title: showing.event.facts.title.clone(),
        venue: if hall.is_empty() { venue } else { format!("{hall}, {venue}") },
        address: calendar::format_street_address(&showing.venue.facts),
        starts_at: local(schedule.starts_at_ms),
        doors_at: schedule.doors_at_ms.map(local),
        expires_at: local(schedule.ticket_expiry_ms()),
    }
}
