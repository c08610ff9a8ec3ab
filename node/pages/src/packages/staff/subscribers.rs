//! A package's subscriptions and outstanding renewals as one list, and its download.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use axum::http::Uri;
use axum::response::Response;
use marquee_cluster::queries::indexed::{Gaps, Selection};
use marquee_http::extract::Id;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::customers::contact::ContactDetails;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::packages::{AddedDateStatus, PackageOffer, Renewal, RenewalStatus};
use marquee_ledger::{BookingNumber, OrderId, PackageId, PerformanceId};
use marquee_search::fold::fold;
use marquee_services::catalog::hall::HallMap;
use marquee_services::customers::contacts::read_local_contacts;
use marquee_services::packages;
use marquee_services::packages::RenewalPrices;
use marquee_services::problem::{Problem, kinds};
use marquee_texts::Texts;
use marquee_views::catalog::display_text::{format_seat, format_seat_with_kind};
use marquee_views::orders::performance_text::describe_performance;

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::FormValues;
use crate::back_office::spreadsheet::{Cell, Format, Spreadsheet};
use crate::packages::renewal::name_of_status;

const SUBSCRIBERS: Spreadsheet = Spreadsheet {
    name: "subscribers",
    columns: &[
        "name",
        "email",
        "phone",
        "address",
        "note",
        "status",
        "next_season",
        "booking_number",
        "seat_count",
        "seats",
        "dates_without_ticket",
        "wheelchair_spaces",
        "companion_seats",
    ],
};

pub(super) struct SubscriberList {
    pub(super) offer: PackageOffer,
    /// Sorted by name.
    pub(super) subscribers: Vec<Subscriber>,
    /// The title and start of each performance of a series.
    dates: BTreeMap<PerformanceId, String>,
    texts: Texts,
}

/// Has either an order or a renewal.
#[derive(Default)]
pub(super) struct Subscriber {
    pub(super) buyer: Buyer,
    pub(super) contact: ContactDetails,
    /// `subscribed` if the package has no renewals, and otherwise `new`, `renewed`, `open` or `released`.
    pub(super) status: &'static str,
    /// The status of the renewal for a later series, or empty.
    pub(super) next_season: &'static str,
    pub(super) order: Option<OrderId>,
    pub(super) renewal: Option<Renewal>,
    pub(super) added_dates: Vec<(PerformanceId, AddedDateStatus)>,
    /// The added dates whose seats are kept although the subscriber has other tickets.
    ticketed_dates: Vec<PerformanceId>,
    pub(super) seats: Vec<(SeatOrArea, String)>,
    /// The seats of an open renewal that the series does not sell.
    unpriced_seats: Vec<SeatOrArea>,
    /// Whether an open renewal has no seat to buy, and therefore gets no e-mail.
    pub(super) cannot_renew: bool,
    /// `None` for choose-your-own, whose seats differ by date.
    hall: Option<Arc<HallMap>>,
}

/// Downloads the subscribers that match the page's filters.
pub(crate) async fn export(
    organizer: OrganizerContext,
    Id(id): Id<PackageId>,
    uri: Uri,
) -> Result<Response, Problem> {
    let mut list = SubscriberList::load(&organizer, id).await?;
    list.filter(&FormValues::from_query(&uri));
    if !list.update_contacts(&organizer).await?.is_empty() {
        return Err(Problem::new(kinds::RESULT_INCOMPLETE));
    }
    let rows = list.subscribers.iter().map(|row| {
        let lacking: Vec<&str> = row.dates_without_ticket().map(|date| list.date_name(&date)).collect();
        vec![
            Cell::text(&row.buyer.name),
            Cell::text(&row.buyer.email),
            Cell::text(&row.contact.phone.text),
            Cell::text(&row.contact.address.text),
            Cell::text(&row.contact.note.text),
            Cell::text(row.status),
            Cell::text(row.next_season),
            row.order.map_or(Cell::Empty, |order| Cell::text(BookingNumber::from(order).to_string())),
            Cell::Integer(row.seats.len() as i64),
            list.seats_cell(row, None),
            Cell::text(lacking.join("; ")),
            list.seats_cell(row, Some("wheelchair")),
            list.seats_cell(row, Some("companion")),
        ]
    });
    Ok(SUBSCRIBERS.respond(Format::from_uri(&uri), rows.collect()))
}

impl SubscriberList {
    pub(super) async fn load(organizer: &OrganizerContext, id: PackageId) -> Result<Self, Problem> {
        let context = organizer.context();
        let subscriptions = packages::list_subscriptions(&context, id).await?;
        let renewals = packages::list_renewals(&context, id).await?;
        let offer = packages::managed_package(&context, id).await?;
        let texts = organizer.localizer.texts();
        let mut dates = BTreeMap::new();
        let mut halls = Vec::new();
        // Renewals have the seat map of the remaining dates, so those come first.
        let ids = offer.dates.iter().chain(&offer.package.definition.performances);
        for id in ids.filter(|_id| offer.package.is_fixed()) {
            let Some(date) = context.selling().performance_details_or_draft(*id) else { continue };
            dates.insert(*id, describe_performance(texts, &date, context.now_ms()));
            let seat_map = (date.performance.hall, date.performance.seat_map_version);
            halls.push((seat_map, context.selling().seat_map(&date.performance)?));
        }
        let mut subscribers = Vec::new();
        let added: BTreeSet<PerformanceId> =
            subscriptions.iter().flat_map(|known| &known.added_dates).map(|date| date.0).collect();
        let mut ticketed: BTreeMap<PerformanceId, BTreeSet<OrderId>> = BTreeMap::new();
        for date in added {
            ticketed.insert(date, packages::find_other_tickets(&context, date, &subscriptions)?);
        }
        let unrenewed = if offer.package.definition.renewal.is_some() { "new" } else { "subscribed" };
        for subscription in subscriptions {
            let mut ticketed_dates: Vec<PerformanceId> = Vec::new();
            for (date, status) in &subscription.added_dates {
                if matches!(status, AddedDateStatus::Kept(_))
                    && ticketed[date].contains(&subscription.first_order)
                {
                    ticketed_dates.push(*date);
                }
            }
            subscribers.push(Subscriber {
                status: if subscription.is_renewed { "renewed" } else { unrenewed },
                ticketed_dates,
                next_season: subscription.next_renewal.map_or("", name_of_status),
                order: Some(subscription.first_order),
                hall: halls
                    .iter()
                    .find(|hall| hall.0 == subscription.seat_map)
                    .map(|hall| Arc::clone(&hall.1)),
                buyer: subscription.buyer,
                contact: subscription.contact,
                added_dates: subscription.added_dates,
                seats: subscription.seats,
                unpriced_seats: Vec::new(),
                cannot_renew: false,
                renewal: None,
            });
        }
        let prices = RenewalPrices::load(context.selling(), &offer)?;
        for renewal in
            renewals.into_iter().filter(|renewal| !matches!(renewal.status, RenewalStatus::Renewed(_)))
        {
            subscribers.push(Subscriber {
                buyer: renewal.buyer.clone(),
                contact: renewal.contact.clone(),
                status: name_of_status(renewal.status),
                seats: renewal.seats.clone(),
                hall: halls.first().map(|hall| Arc::clone(&hall.1)),
                unpriced_seats: prices.unpriced_seats(&renewal),
                cannot_renew: renewal.status == RenewalStatus::Open && !prices.can_be_bought(&renewal),
                renewal: Some(renewal),
                ..Subscriber::default()
            });
        }
        subscribers.sort_by_cached_key(|row| (row.buyer.name.is_empty(), row.folded_name()));
        Ok(Self { offer, subscribers, dates, texts })
    }

    pub(super) fn filter(&mut self, query: &FormValues) {
        let wanted = fold(&query.get("q"));
        let status = query.get("status");
        let digits = |text: &str| text.replace(|character: char| !character.is_ascii_digit(), "");
        let number = Some(digits(&wanted))
            .filter(|number| !number.is_empty() && !wanted.contains(char::is_alphabetic));
        self.subscribers.retain(|row| {
            let has_number = number
                .as_ref()
                .is_some_and(|number| digits(&row.contact.phone.text).contains(number.as_str()));
            row.matches(&status) && (has_number || row.folded_name().contains(&wanted))
        });
    }

    /// Adds the details of the subscribers whose records store no customer's id, such as online buyers.
    pub(super) async fn update_contacts(&mut self, organizer: &OrganizerContext) -> Result<Gaps, Problem> {
        let replica = organizer.app.replica.clone();
        let package = &self.offer.package;
        let selection = Selection::new(Some(package.seller), [package.id.partition()]);
        let records: Vec<CustomerRecord> = self.subscribers.iter().filter_map(Subscriber::record).collect();
        let read = tokio::task::spawn_blocking(move || read_local_contacts(&replica, &selection, &records));
        let (contacts, gaps) = read.await.map_err(|panicked| Problem::internal(&panicked))??;
        for (row, contact) in self.subscribers.iter_mut().zip(contacts) {
            row.contact.merge(&contact);
        }
        Ok(gaps)
    }

    pub(super) fn date_name(&self, id: &PerformanceId) -> &str {
        self.dates.get(id).map_or("", String::as_str)
    }

    pub(super) fn seat_names(&self, row: &Subscriber) -> Vec<String> {
        let Some(hall) = row.hall.as_ref().filter(|hall| !hall.map.seats.is_empty()) else {
            return Vec::new();
        };
        row.seats.iter().map(|(seat, _ticket_type)| format_seat_with_kind(self.texts, hall, *seat)).collect()
    }

    /// Lists a subscriber's seats for the download: all of them, or only those of one [kind](HallMap::seat_kind).
    fn seats_cell(&self, row: &Subscriber, kind: Option<&str>) -> Cell {
        let Some(hall) = &row.hall else { return Cell::text("") };
        let seats = row.seats.iter().map(|(seat, _ticket_type)| *seat);
        let listed = seats.filter(|seat| kind.is_none() || hall.seat_kind(*seat) == kind);
        Cell::text(listed.map(|seat| format_seat(self.texts, hall, seat)).collect::<Vec<_>>().join("; "))
    }

    pub(super) fn describe_conflicts(&self, row: &Subscriber) -> Vec<String> {
        let Some(hall) = &row.hall else { return Vec::new() };
        let taken = row.taken_seats().into_iter().map(|(date, seat)| {
            let seat = format_seat_with_kind(self.texts, hall, seat);
            self.texts.with2("renewals-seat-taken", "seat", seat, "when", self.date_name(&date))
        });
        let ticketed = row
            .ticketed_dates
            .iter()
            .map(|date| self.texts.with("subscribers-has-other-tickets", "when", self.date_name(date)));
        let unpriced = row.unpriced_seats.iter().map(|seat| {
            self.texts.with("renewals-seat-unpriced", "seat", format_seat_with_kind(self.texts, hall, *seat))
        });
        let taken = ticketed.chain(taken).chain(unpriced);
        let missing = row.open_renewal().map(|renewal| renewal.missing_seats).filter(|number| *number > 0);
        taken
            .chain(missing.map(|number| self.texts.with("renewals-seats-missing", "number", number)))
            .chain(row.cannot_renew.then(|| self.texts.t("renewals-not-invited").into_owned()))
            .collect()
    }
}

impl Subscriber {
    fn record(&self) -> Option<CustomerRecord> {
        let renewal =
            self.renewal.as_ref().map(|renewal| CustomerRecord::Renewal(renewal.package, renewal.id));
        self.order.map(CustomerRecord::Order).or(renewal)
    }

    pub(super) fn matches(&self, filter: &str) -> bool {
        match filter {
            "" | "all" => true,
            "conflict" => {
                !self.taken_seats().is_empty()
                    || !self.ticketed_dates.is_empty()
                    || !self.unpriced_seats.is_empty()
                    || self.open_renewal().is_some_and(Renewal::has_conflicts)
            }
            "no-ticket" => self.dates_without_ticket().next().is_some(),
            status => self.status == status,
        }
    }

    pub(super) fn customer_path(&self) -> String {
        match &self.renewal {
            Some(renewal) => {
                format!("/organizer/packages/{}/renewals/{}/customer", renewal.package, renewal.id)
            }
            None => self.order.map(|order| format!("/organizer/orders/{order}/customer")).unwrap_or_default(),
        }
    }

    /// Leaves out the added dates on which the seats were released, or for which the subscriber has other tickets.
    pub(super) fn dates_without_ticket(&self) -> impl Iterator<Item = PerformanceId> {
        let dates = self.added_dates.iter();
        dates
            .filter(|date| matches!(date.1, AddedDateStatus::Kept(_) | AddedDateStatus::Reserved))
            .map(|date| date.0)
            .filter(|date| !self.ticketed_dates.contains(date))
    }

    fn taken_seats(&self) -> Vec<(PerformanceId, SeatOrArea)> {
        let conflicts = self.open_renewal().into_iter().flat_map(|renewal| &renewal.conflicts);
        let mut taken: Vec<_> = conflicts.map(|(date, seat)| (*date, SeatOrArea::Seat(*seat))).collect();
        for (date, status) in &self.added_dates {
            if let AddedDateStatus::Kept(seats) = status {
                taken.extend(seats.iter().map(|seat| (*date, *seat)));
            }
        }
        taken
    }

    fn open_renewal(&self) -> Option<&Renewal> {
        self.renewal.as_ref().filter(|renewal| renewal.status == RenewalStatus::Open)
    }

    fn folded_name(&self) -> String {
        fold(&format!("{} {}", self.buyer.name, self.buyer.email))
    }
}
