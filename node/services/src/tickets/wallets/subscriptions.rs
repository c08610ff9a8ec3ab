//! The pass of a seat in a fixed series. It carries the series barcode and displays the next performance.

use marquee_cluster::replica::Failure;
use marquee_ledger::Order;
use marquee_state::wallets::PassId;

use super::pass_ticket_code;
use crate::orders::remote_records::RemoteRecords;
use crate::sales::SalesService;

/// The current state of a series pass.
pub struct SubscriptionWalletPass {
    /// The order for the next performance to which the barcode admits, or for the last one once all are over.
    pub order: Order,
    /// The series barcode.
    pub barcode: String,
    /// The expiry of the last ticket to which the barcode admits, in Unix milliseconds.
    pub expires_at_ms: u64,
}

impl SubscriptionWalletPass {
    /// Reads the pass `id`, whose ticket belongs to `first`. Returns `None` if its barcode admits to no performance.
    ///
    /// # Errors
    /// If storage fails.
    pub fn read(
        selling: &SalesService,
        first: &Order,
        records: &RemoteRecords,
        id: &PassId,
        now_ms: u64,
    ) -> Result<Option<Self>, Failure> {
        let Some((sale, index)) = records.package_sale(selling, first)?.zip(id.ticket.index()) else {
            return Ok(None);
        };
        let purchase = records.purchase_view(selling, first)?;
        let admitting = purchase.orders().iter().filter_map(|order| {
            let barcode = sale.barcode(order, index)?;
            let performance = selling.performance_or_draft(order.performance)?;
            let single = PassId {
                ticket: order.id.ticket(index),
                serial: order.tickets.get(usize::from(index))?.serial,
                language: String::new(),
            };
            let admits = PassId::for_subscription(id.ticket, &barcode, &id.language) == *id
                && pass_ticket_code(selling, order, &performance, &single).is_some();
            admits.then(|| (performance.schedule.ticket_expiry_ms(), order, barcode))
        });
        let mut admitting: Vec<_> = admitting.collect();
        admitting.sort_by_key(|(expiry_ms, ..)| *expiry_ms);
        let Some(last) = admitting.last() else { return Ok(None) };
        let (_expiry_ms, order, barcode) =
            admitting.iter().find(|(expiry_ms, ..)| now_ms < *expiry_ms).unwrap_or(last);
        Ok(Some(Self { order: (*order).clone(), barcode: barcode.clone(), expires_at_ms: last.0 }))
    }
}
