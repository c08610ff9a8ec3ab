//! The records that a venue stores beside an order: scans, door notes and the order's purchase.

use marquee_cluster::queries::{ReadQuery, distinct_venues};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::door::TicketAttendance;
use marquee_ledger::money::{PurchaseState, PurchaseView};
use marquee_ledger::orders::answers::AnswerChange;
use marquee_ledger::orders::purchase::{PurchasePayment, PurchaseRecord};
use marquee_ledger::orders::supplement::OrderSupplement;
use marquee_ledger::packages::PackageSale;
use marquee_ledger::refunds::remaining_dates::PurchaseCancellation;
use marquee_ledger::store::read::Reader;
use marquee_ledger::tickets::attendees::Attendees;
use marquee_ledger::{Order, OrderId, TicketId};
use marquee_schema::Level;
use serde::{Deserialize, Serialize};

/// Fetches the records of each order, or `None` for an unknown one.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OrderRecordsQuery(Vec<OrderId>);

impl OrderRecordsQuery {
    /// Creates the query for orders of one group.
    #[must_use]
    pub const fn new(orders: Vec<OrderId>) -> Self {
        Self(orders)
    }
}

remote_query!(OrderRecords(OrderRecordsQuery));

impl ReadQuery for OrderRecordsQuery {
    type Answer = Vec<Option<OrderRecords>>;

    fn sold(&self) -> Vec<u32> {
        distinct_venues(self.0.iter().map(|order| order.partition()))
    }

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut records = Vec::new();
        for id in self.0 {
            records.push(
                ledger
                    .order(id)?
                    .map(|order| OrderRecords::read(&ledger, &order, replica.feature_level()))
                    .transpose()?,
            );
        }
        Ok(records)
    }
}

/// The records of one order.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OrderRecords {
    /// Indices of the tickets that were used for entry.
    pub used: Vec<usize>,
    /// Whether a door note denies entry.
    pub is_blocked_by_staff: bool,
    /// The entries and exits of each ticket.
    pub attendances: Vec<(TicketId, TicketAttendance)>,
    /// See [`PurchaseView::state`].
    #[serde(default)]
    pub state: Option<PurchaseState>,
    purchase: Option<WirePurchase>,
    /// The corrections of the answers.
    #[serde(default)]
    pub answer_changes: Vec<AnswerChange>,
    /// The latest cancellation of all remaining dates, if the purchase has several orders.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cancellation: Option<PurchaseCancellation>,
    /// The due date on the order's invoice, if that is issued and unpaid.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub invoice_due_at_ms: Option<u64>,
    /// For the first order of a series, the names in its later orders. Its wallet pass shows the next of those.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub later_attendees: Vec<(OrderId, Attendees)>,
    #[serde(default)]
    #[serde(rename = "extension")]
    supplement: Option<OrderSupplement>,
    // Nodes of the previous release send and read these three fields instead of `supplement`. Delete them once a
    // release has `supplement`, and add no others.
    #[serde(default)]
    package: Option<PackageSale>,
    #[serde(default)]
    card_message: String,
    #[serde(default, skip_serializing_if = "Attendees::is_empty")]
    attendees: Attendees,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
struct WirePurchase {
    id: OrderId,
    orders: Vec<Order>,
    payments: Vec<(OrderId, String, i64)>,
}

impl OrderRecords {
    fn read(ledger: &Reader<'_>, order: &Order, level: Level) -> Result<Self, Failure> {
        let purchase = if has_purchase_record(order) { ledger.purchase(order.id)? } else { None };
        let encode = |payment: PurchasePayment| (payment.order, payment.method, payment.amount);
        let cancellation = if order.purchase.is_some() {
            ledger.order_supplement(order.purchase_id())?.cancellation
        } else {
            None
        };
        let supplement = ledger.order_supplement(order.id)?;
        let mut later_attendees = Vec::new();
        if let Some(sale) = supplement.package.as_ref().filter(|sale| sale.is_fixed)
            && let Some((first, later)) = sale.orders.split_first()
            && first.1 == order.id
        {
            for (_performance, id) in later {
                later_attendees.push((*id, ledger.attendees(*id)?));
            }
            later_attendees.retain(|(_id, attendees)| !attendees.is_empty());
        }
        let invoice = if order.receivable() > 0 { ledger.current_document(order.id)? } else { None };
        Ok(Self {
            cancellation,
            used: ledger.used_tickets(order)?,
            is_blocked_by_staff: ledger.door_note(order)?.is_blocked,
            attendances: read_attendances(ledger, order)?,
            answer_changes: ledger.answer_changes(order.id)?,
            package: supplement.package.clone(),
            card_message: supplement.card_message.clone(),
            attendees: supplement.attendees.clone(),
            supplement: Some(supplement),
            later_attendees,
            invoice_due_at_ms: invoice.and_then(|invoice| invoice.payment.due_at_ms),
            state: PurchaseView::new(order, level, || ledger.purchase_state(order.id))?.state().cloned(),
            purchase: purchase.map(|PurchaseRecord { id, orders, payments }| WirePurchase {
                id,
                orders,
                payments: payments.into_iter().map(encode).collect(),
            }),
        })
    }

    /// Returns the order's further fields. Those that the answering node does not send have their defaults.
    #[must_use]
    pub fn supplement(&self) -> OrderSupplement {
        self.supplement.clone().unwrap_or_else(|| {
            let mut supplement = OrderSupplement::default();
            supplement.package.clone_from(&self.package);
            supplement.card_message.clone_from(&self.card_message);
            supplement.attendees.clone_from(&self.attendees);
            supplement
        })
    }

    /// Returns the order's purchase, if it [has one](has_purchase_record).
    #[must_use]
    pub fn purchase(&self) -> Option<PurchaseRecord> {
        let WirePurchase { id, orders, payments } = self.purchase.clone()?;
        let payments =
            payments.into_iter().map(|(order, method, amount)| PurchasePayment { order, method, amount });
        Some(PurchaseRecord { id, orders, payments: payments.collect() })
    }
}

/// Returns whether an order has exchanges or split payments.
#[must_use]
pub fn has_purchase_record(order: &Order) -> bool {
    order.purchase.as_ref().is_some_and(|part| order.has_other_orders() || !part.till_payments.is_empty())
}

/// Reads the entries and exits of each of an order's tickets.
///
/// # Errors
/// If storage fails.
pub(crate) fn read_attendances(
    ledger: &Reader<'_>,
    order: &Order,
) -> Result<Vec<(TicketId, TicketAttendance)>, Failure> {
    let mut attendances = Vec::new();
    for (_ticket, index) in order.tickets.iter().zip(0u8..) {
        let id = order.id.ticket(index);
        attendances.push((id, ledger.attendance(order.performance, id)?));
    }
    Ok(attendances)
}

#[cfg(test)]
mod tests {
    use marquee_cluster::rpc::{decode_message, encode_message};

    use super::*;

    /// Some of the fields that a node without `OrderRecords::supplement` sends and reads.
    #[derive(Default, Serialize, Deserialize)]
    struct PreviousRecords {
        used: Vec<usize>,
        is_blocked_by_staff: bool,
        attendances: Vec<(TicketId, TicketAttendance)>,
        card_message: String,
    }

    #[test]
    fn order_fields_reach_and_come_from_the_previous_release() {
        let previous = PreviousRecords { card_message: "Enjoy".to_owned(), ..PreviousRecords::default() };
        let mut records: OrderRecords = decode_message(&encode_message(&previous)).unwrap();
        let mut supplement = records.supplement();
        assert_eq!(supplement.card_message, "Enjoy");

        supplement.taken_by = Some("Ada".to_owned());
        records.supplement = Some(supplement.clone());
        let message = encode_message(&records);
        assert_eq!(decode_message::<OrderRecords>(&message).unwrap().supplement(), supplement);
        assert_eq!(decode_message::<PreviousRecords>(&message).unwrap().card_message, "Enjoy");
    }
}
