//! Verifies the till, door and allotment invariants listed in [`office`](crate::box_office).

use super::{Findings, Scope, customers, documents, imported_orders, packages, stock, waitlists};
use crate::accounting::documents::{Document, OrderDocuments};
use crate::box_office::till::{ReceiptEvent, Session, Till};
use crate::customers::Customer;
use crate::customers::contact_records::CustomerRecord;
use crate::customers::rows::{CustomerLink, CustomerOfEmail, ReservationCustomer};
use crate::door::Visitors;
use crate::ids::{AllotmentId, HoldId, OfficeId, OrderId, PerformanceId, TillId};
use crate::imports::OldBarcode;
use crate::imports::records::OrderOrigin;
use crate::operations::migration::venue_from_key;
use crate::orders::supplement::OrderSupplement;
use crate::packages::{Package, Renewal};
use crate::pricing::stock::Stock;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::{OfficeRecord, OpenAllotment};
use crate::store::tables::{KillRecord, split_pair};
use crate::store::{record, tables};
use crate::waitlist::{PartyEntry, PartyOfPerson, Waitlist};

pub(super) fn check(
    ledger: &Reader<'_>,
    audited: Scope<'_>,
    findings: &mut Findings<'_>,
) -> Result<(), FatalError> {
    let Some(rows) = ledger.open_office_table()? else { return Ok(()) };
    for row in audited.rows(audited.names.offices())? {
        let (key, bytes) = row?;
        let (scope, item) = split_pair(key.value());
        let (scope, kind) = (scope & !0xff, scope as u8);
        let fault = record::verify_checksum(bytes.value()).and_then(|_content| match kind {
            // A venue that is not sold here may be mid-migration and missing some rows.
            Till::KIND
            | Visitors::KIND
            | OpenAllotment::KIND
            | Document::KIND
            | OrderDocuments::KIND
            | Renewal::KIND
            | Customer::KIND
            | CustomerLink::KIND
            | CustomerOfEmail::KIND
            | ReservationCustomer::KIND
            | OrderSupplement::KIND
            | Stock::KIND
            | OrderOrigin::KIND
            | OldBarcode::KIND
            | Waitlist::KIND
            | PartyEntry::KIND
            | PartyOfPerson::KIND
                if audited.arriving.is_none()
                    && !ledger.migration_state(venue_from_key(key.value()))?.is_selling() =>
            {
                Ok(None)
            }
            Till::KIND => check_till(ledger, OfficeId(scope).till(item as u8)),
            Document::KIND => documents::check_series(ledger, item, bytes.value()),
            OrderDocuments::KIND => documents::check_order(ledger, OrderId(item)),
            OrderOrigin::KIND => {
                imported_orders::check_origin(ledger, OrderId(item), &record::decode(bytes.value())?)
            }
            OldBarcode::KIND => imported_orders::check_barcode(
                ledger,
                PerformanceId(scope),
                item,
                &record::decode(bytes.value())?,
            ),
            Package::KIND => Ok(packages::check_shares(&record::decode(bytes.value())?)),
            Renewal::KIND => {
                let renewal: Renewal = record::decode(bytes.value())?;
                let linked = CustomerRecord::Renewal(renewal.package, renewal.id);
                Ok(packages::check_renewal(ledger, &renewal)?.or(customers::check_record(
                    ledger,
                    linked,
                    renewal.customer,
                )?))
            }
            OrderSupplement::KIND => {
                let supplement: OrderSupplement = record::decode(bytes.value())?;
                customers::check_record(ledger, CustomerRecord::Order(OrderId(item)), supplement.customer)
            }
            ReservationCustomer::KIND => {
                let ReservationCustomer(id) = record::decode(bytes.value())?;
                customers::check_record(
                    ledger,
                    CustomerRecord::Reservation(PerformanceId(scope), HoldId(item)),
                    Some(id),
                )
            }
            Customer::KIND => customers::check_customer(ledger, item, &record::decode(bytes.value())?),
            CustomerLink::KIND => customers::check_link(ledger, item, &record::decode(bytes.value())?),
            CustomerOfEmail::KIND => {
                customers::check_email_entry(ledger, item, &record::decode(bytes.value())?)
            }
            Visitors::KIND => check_attendance(ledger, PerformanceId(scope)),
            Stock::KIND => stock::check(ledger, rows, PerformanceId(scope), &record::decode(bytes.value())?),
            Waitlist::KIND => waitlists::check_counts(ledger, rows, PerformanceId(item)),
            PartyEntry::KIND => {
                waitlists::check_entry(ledger, rows, PerformanceId(scope), &record::decode(bytes.value())?)
            }
            PartyOfPerson::KIND => {
                waitlists::check_person(rows, PerformanceId(scope), item, &record::decode(bytes.value())?)
            }
            OpenAllotment::KIND if OfficeId(scope).is_venue_office() => {
                check_allotment(ledger, AllotmentId(item))
            }
            _others => Ok(None),
        });
        if let Some(Some(fault)) = findings
            .ok_or_report(fault, || format!("row {item:x} of kind {kind} of office or performance {scope:x}"))
        {
            findings.add_violation(|| fault);
        }
    }
    Ok(())
}

fn check_till(ledger: &Reader<'_>, id: TillId) -> Result<Option<String>, FatalError> {
    let till = ledger.till(id)?;
    let rollbacks = ledger.rollbacks(id.partition())?;
    let mut hash = [0; 32];
    let mut session = None;
    let mut previous = 0;
    for found in ledger.receipt_numbers(id, till.receipts, usize::MAX)?.into_iter().rev() {
        let starts_series = rollbacks.iter().any(|rollback| rollback.next_counter.saturating_add(1) == found);
        let number = if starts_series { found } else { previous + 1 };
        previous = number;
        let Some((receipt, _said)) = ledger.till_receipt(id, number)? else {
            return Ok(Some(format!("{id} has lost receipt {number}")));
        };
        let has_other_sums =
            matches!(receipt.event, ReceiptEvent::Closed { session: closed } if Some(closed) != session);
        if receipt.follows != hash || has_other_sums {
            return Ok(Some(format!("receipt {number} of {id} does not follow from those before")));
        }
        hash = receipt.hash();
        session = Session::apply_receipt(session, &receipt);
    }
    if previous != till.receipts {
        return Ok(Some(format!("{id} has lost receipt {}", previous + 1)));
    }
    Ok(((hash, session) != (till.hash, till.session)).then(|| format!("{id} is not what its receipts say")))
}

fn check_attendance(ledger: &Reader<'_>, id: PerformanceId) -> Result<Option<String>, FatalError> {
    let count = ledger.visitors(id)?;
    let used = ledger.attendances(id)?;
    let inside: u32 = used.iter().map(|(_ticket, used)| used.entries.saturating_sub(used.exits)).sum();
    let is_right = (count.admitted as usize, count.inside) == (used.len(), inside);
    Ok((!is_right)
        .then(|| format!("{id} counts {count:?}; {} tickets were used, and {inside} are inside", used.len())))
}

fn check_allotment(ledger: &Reader<'_>, id: AllotmentId) -> Result<Option<String>, FatalError> {
    let kill = tables::read_record::<KillRecord>(&ledger.state.open_table(ledger.names.kills())?, id.0)?;
    let out = kill.map_or(0, |kill| kill.seats.len() as u32);
    let is_right =
        ledger.allotment(id)?.is_some_and(|known| known.is_open() && known.sold + out == known.seats);
    Ok((!is_right).then(|| format!("{id} keeps {out} seats out of sale, which is not what it has left")))
}
