//! The views of the index. Each module defines what a source row contributes, and how to read it back.

pub mod books;
pub mod campaigns;
mod comps;
pub mod customers;
pub mod disputes;
mod door_closings;
mod door_lists;
pub mod extras;
mod lookup;
mod promo_codes;
mod schedule;
mod season_sales;
pub(super) mod totals;

pub mod names;
pub mod orders;
pub mod phones;
pub mod terms;

use marquee_ledger::Order;
use marquee_ledger::store::sources::SourceRow;

use super::Sale;
use super::entries::Entries;

/// Raise the first byte whenever a view derives anything else from the same row. Nodes then rebuild their indexes.
pub(super) const FORMAT: [u8; 3] = [8, char::UNICODE_VERSION.0, char::UNICODE_VERSION.1];

/// The first byte of a view's keys. The values below 3 are the index's own.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub enum View {
    /// Orders by time.
    Orders = 10,
    /// Orders by booking number.
    BookingNumbers = 11,
    /// Orders by their hold, except those that closely follow it.
    Holds = 12,
    /// Complimentary orders by performance.
    Comps = 13,
    /// Orders by the names and e-mail addresses in them, and the sums of each customer.
    Terms = 20,
    /// Marketing choices by customer, and ended consents by time.
    Consents = 30,
    /// Orders with an open dispute.
    Disputes = 35,
    /// Sold units by performance or event, and add-on.
    AddOns = 36,
    /// Orders without a valid ticket whose add-ons another order of the purchase may keep sold.
    EndedAddOnOrders = 37,
    /// Numbers of answers by performance, event or period, and question.
    Answers = 38,
    /// Sales totals by day.
    DailySales = 40,
    /// Sales totals by event and day.
    EventDailySales = 41,
    /// Sales totals over all days.
    AllTimeSales = 42,
    /// Sales totals over all days, by event.
    EventAllTimeSales = 43,
    /// The performances whose orders are not in the sales totals yet.
    Uncounted = 44,
    /// The UTC offsets with which sales were assigned to days.
    TimeZones = 45,
    /// Orders that may have an open balance.
    OpenBalances = 46,
    /// Sales by campaign.
    Campaigns = 48,
    /// The revenue of season tickets by time.
    SeasonSales = 49,
    /// Sums of the accounting journal.
    Books = 50,
    /// Running sums of the money that sellers are owed.
    BookBalances = 51,
    /// The journal's net revenue by performance.
    PerformanceRevenue = 52,
    /// Guests' journal rows by number.
    JournalRows = 53,
    /// Statement entries by value time.
    Statements = 54,
    /// Performances by the end of their sales.
    Schedule = 55,
    /// Door rules by their closing time.
    DoorClosings = 90,
    /// Checksums of the rows from which a performance's door lists are built.
    DoorChecksums = 91,
    /// Scanned tickets by performance and the time of their last change.
    DoorScans = 92,
    /// Limited promo codes by event and text.
    PromoCodes = 95,
    /// Imported orders by their old order numbers and barcodes.
    OldNumbers = 96,
    /// Open reservations.
    Reservations = 97,
    /// Orders by the phone numbers in their contact details and answers.
    OrderPhones = 110,
    /// Subscribers who have not renewed, by name and e-mail address.
    Subscribers = 111,
    /// The same subscribers by phone number.
    SubscriberPhones = 112,
    /// Customer records by name and e-mail address.
    CustomerNames = 113,
    /// Customer records by phone number.
    CustomerPhones = 114,
}

/// Returns what a row contributes to all views. `sale` is set if the row belongs to a performance.
///
/// If one version of a row replaces another, each is the `counterpart` of the other. A view may then leave out the
/// entries that both have, because they would cancel out.
pub(super) fn entries(row: &SourceRow, counterpart: Option<&SourceRow>, sale: Option<Sale>) -> Entries {
    let mut entries = Entries::default();
    match (row, sale) {
        (SourceRow::SalesTotals(performance, sales), Some(sale)) => {
            totals::add_totals(&mut entries, *performance, sales, sale);
        }
        (SourceRow::Order(order), Some(sale)) => {
            let counterpart = counterpart.and_then(|counterpart| with_same_keys(order, counterpart));
            comps::add_order(&mut entries, order, sale.scope);
            customers::add_order(&mut entries, order, sale.scope);
            disputes::add_order(&mut entries, order, sale.scope);
            door_lists::add_order(&mut entries, order);
            extras::add_order(&mut entries, order, sale.scope);
            totals::add_order(&mut entries, order, sale);
            season_sales::add_order(&mut entries, order, sale.scope);
            orders::add_order(&mut entries, order, counterpart, sale.scope);
            terms::post_order(&mut entries, order, counterpart, sale.scope);
            lookup::post_order(&mut entries, order);
            phones::post_answers(&mut entries, order);
        }
        (SourceRow::OrderSupplement(order, supplement), sale) => {
            let phone = &supplement.contact.phone.text;
            phones::post(&mut entries, View::OrderPhones, order.partition(), [order.0, 0], phone);
            let payers = &supplement.payer_contact.phone.text;
            phones::post(&mut entries, View::OrderPhones, order.partition(), [order.0, 0], payers);
            door_lists::add_supplement(&mut entries, *order, supplement);
            if let Some(sale) = sale {
                terms::post_attendees(&mut entries, *order, &supplement.attendees, sale.scope);
                customers::add_supplement(&mut entries, *order, supplement, sale.scope);
            }
        }
        (SourceRow::Renewal(renewal), _) => names::post_renewal(&mut entries, renewal),
        (SourceRow::Customer(customer), _) => names::post_customer(&mut entries, customer),
        (SourceRow::OldBarcode(old), _) => {
            lookup::post_barcode(&mut entries, old);
            door_lists::add_barcode(&mut entries, old);
        }
        (SourceRow::DoorNote(performance, order, note), _) => {
            door_lists::add_note(&mut entries, *performance, *order, note);
        }
        (SourceRow::Scans { performance, ticket, changed_at_ms }, _) => {
            door_lists::post_scans(&mut entries, *performance, *ticket, *changed_at_ms);
        }
        (SourceRow::Reservation(hold), _) => lookup::post_reservation(&mut entries, *hold),
        (SourceRow::Campaign(order), Some(sale)) => campaigns::add_order(&mut entries, order, sale.scope),
        (SourceRow::LimitedCode { venue, event_scope, text }, _) => {
            promo_codes::post(&mut entries, *venue, *event_scope, text);
        }
        (SourceRow::DoorRules { venue, subject, closes_ms_after }, _) => {
            door_closings::post(&mut entries, *venue, *subject, *closes_ms_after);
        }
        (SourceRow::Journal { venue, number, row }, _) => {
            books::add_row(&mut entries, *venue, *number, row, sale)
        }
        (SourceRow::Statement { venue, key, entry }, _) => {
            books::post_statement(&mut entries, *venue, *key, entry)
        }
        (SourceRow::Performance { id, closes_at_ms }, _) => schedule::post(&mut entries, *id, *closes_at_ms),
        _ => {}
    }
    entries
}

/// Returns the other version of an order, if the fields that identify and sort it in the views are unchanged.
fn with_same_keys<'r>(order: &Order, counterpart: &'r SourceRow) -> Option<&'r Order> {
    let SourceRow::Order(other) = counterpart else { return None };
    let keys = |order: &Order| (order.id, order.placed_at_ms, order.performance, order.hold);
    let other: &Order = other;
    (keys(order) == keys(other)).then_some(other)
}
