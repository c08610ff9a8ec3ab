//! The subscriptions and outstanding renewals of all packages, in the importer's columns and with one row per seat.

use std::sync::Arc;

use marquee_cluster::queries::indexed::Selection;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::customers::contact::ContactDetails;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::packages::{Package, RenewalStatus};
use marquee_ledger::{CustomerId, HallId};
use marquee_services::catalog::hall::HallMap;
use marquee_services::customers::contacts::read_local_contacts;
use marquee_services::reports::seller_records::VenueRecords;

use super::folder::CsvFile;
use super::{BATCH_SIZE, ExportError, SellerExport, require_complete, seat_cells};
use crate::back_office::spreadsheet::{Cell, Row};

const COLUMNS: &[&str] = &[
    "series",
    "customer_no",
    "status",
    "name",
    "email",
    "phone",
    "address",
    "note",
    "booking_id",
    "ticket_type",
    "section",
    "row",
    "seat",
    "area",
];

struct Subscriber {
    record: CustomerRecord,
    customer: Option<CustomerId>,
    /// One of the importer's statuses.
    status: &'static str,
    buyer: Buyer,
    contact: ContactDetails,
    seats: Vec<(SeatOrArea, String)>,
    /// The hall and version of the seat map. `None` for choose-your-own, whose seats differ by date.
    seat_map: Option<(HallId, u32)>,
}

/// Writes the rows of one package.
struct PackageRows<'p> {
    export: &'p SellerExport<'p>,
    records: &'p VenueRecords,
    package: Package,
}

pub(super) fn write(export: &SellerExport<'_>) -> Result<(), ExportError> {
    let mut table = export.folder.table("subscribers.csv", COLUMNS)?;
    for venue in export.selection().venues {
        let records = export.open_venue(venue)?;
        for package in records.packages()? {
            let rows = PackageRows { export, records: &records, package };
            rows.write_subscriptions(&mut table)?;
            rows.write_renewals(&mut table)?;
        }
    }
    table.finish()
}

impl PackageRows<'_> {
    fn write_subscriptions(&self, table: &mut CsvFile<'_>) -> Result<(), ExportError> {
        for ids in self.records.subscription_ids(&self.package)?.chunks(BATCH_SIZE) {
            let mut batch = Vec::new();
            for subscription in self.records.subscriptions(&self.package, ids)? {
                batch.push(Subscriber {
                    record: CustomerRecord::Order(subscription.first_order),
                    customer: subscription.customer,
                    status: "paid",
                    buyer: subscription.buyer,
                    contact: subscription.contact,
                    seats: subscription.seats,
                    seat_map: self.package.is_fixed().then_some(subscription.seat_map),
                });
            }
            table.write(&self.rows(batch)?)?;
        }
        Ok(())
    }

    fn write_renewals(&self, table: &mut CsvFile<'_>) -> Result<(), ExportError> {
        let offer = self.records.package_offer(self.package.clone())?;
        // Renewals have the seat map of the remaining dates, so those come first.
        let mut dates = offer.dates.iter().chain(&self.package.definition.performances);
        let first = dates.find_map(|id| self.export.selling.performance_or_draft(*id));
        let seat_map = first.map(|date| (date.hall, date.seat_map_version));
        let mut after = None;
        while let Some(renewals) = self.records.next_outstanding_renewals(self.package.id, &mut after)? {
            let batch = renewals.into_iter().map(|renewal| Subscriber {
                record: CustomerRecord::Renewal(renewal.package, renewal.id),
                customer: renewal.customer,
                status: if renewal.status == RenewalStatus::Open { "reserved" } else { "expired" },
                buyer: renewal.buyer,
                contact: renewal.contact,
                seats: renewal.seats,
                seat_map,
            });
            table.write(&self.rows(batch.collect())?)?;
        }
        Ok(())
    }

    fn rows(&self, subscribers: Vec<Subscriber>) -> Result<Vec<Row>, ExportError> {
        let records: Vec<CustomerRecord> = subscribers.iter().map(|subscriber| subscriber.record).collect();
        let selection = Selection::new(Some(self.package.seller), [self.package.id.partition()]);
        let (contacts, gaps) = read_local_contacts(self.records.replica(), &selection, &records)?;
        require_complete(&gaps)?;
        let mut rows: Vec<Row> = Vec::new();
        for (mut subscriber, contact) in subscribers.into_iter().zip(contacts) {
            subscriber.contact.merge(&contact);
            let hall = subscriber.seat_map.map(|(hall, version)| self.export.selling.hall_map(hall, version));
            let hall: Option<Arc<HallMap>> = hall.transpose()?;
            let person = self.person_cells(&subscriber);
            let seats = subscriber.seats.iter().map(|(place, ticket_type)| {
                let labels = hall.iter().flat_map(|hall| seat_cells(hall, *place));
                person.iter().cloned().chain([Cell::text(ticket_type)]).chain(labels).collect()
            });
            rows.extend(seats);
            // A renewal loses the seats that the new seat map lacks.
            if subscriber.seats.is_empty() {
                rows.push(person);
            }
        }
        for row in &mut rows {
            row.resize(COLUMNS.len(), Cell::Empty);
        }
        Ok(rows)
    }

    /// Returns the columns before `ticket_type`.
    fn person_cells(&self, subscriber: &Subscriber) -> Row {
        let mut cells = vec![
            Cell::text(&self.package.definition.name),
            subscriber.customer.map_or(Cell::Empty, |id| Cell::text(id.to_string())),
            Cell::text(subscriber.status),
            Cell::text(&subscriber.buyer.name),
            Cell::text(&subscriber.buyer.email),
        ];
        cells.extend(subscriber.contact.texts().map(Cell::text));
        cells.push(subscriber.record.order().map_or(Cell::Empty, |id| Cell::text(id.to_string())));
        cells
    }
}
