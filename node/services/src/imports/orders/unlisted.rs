//! Finds the valid tickets of earlier imports that a newer export no longer lists, such as one that moved to another
//! performance or got a new barcode. They still admit, so the seller must decide about them.

use marquee_cluster::replica::Replica;
use marquee_ledger::PerformanceId;
use marquee_ledger::imports::{EarlierOrder, ImportedTicket};
use marquee_state::partition::Partition;
use serde::Serialize;
use utoipa::ToSchema;

use super::FileOrder;
use crate::Problem;
use crate::imports::queries::EarlierOrdersQuery;

const LISTED_TICKETS_MAX: usize = 1_000;

/// Valid tickets of earlier imports, for the file's performances, that match none of its readable rows.
#[derive(Debug, Default, Serialize, ToSchema)]
pub struct UnlistedTickets {
    /// Number of such tickets. They still admit.
    pub count: usize,
    /// Up to 1,000 of them.
    pub tickets: Vec<UnlistedTicket>,
}

/// An imported ticket that the file no longer lists.
#[derive(Debug, Serialize, ToSchema)]
pub struct UnlistedTicket {
    /// Id of its order in Marquee.
    pub order_id: String,
    /// The other system's order number.
    pub reference: String,
    /// The old barcode, which may be empty.
    pub barcode: String,
}

/// Reads the earlier orders one page at a time. Returns `None` if a venue's home node is too old for the query.
pub(super) async fn find_unlisted(
    replica: &Replica,
    orders: &[FileOrder],
) -> Result<Option<UnlistedTickets>, Problem> {
    let mut sorted: Vec<&FileOrder> = orders.iter().collect();
    sorted.sort_unstable_by_key(|&entry| identity(entry));
    let mut remaining: Vec<PerformanceId> = sorted.iter().map(|entry| entry.performance).collect();
    remaining.dedup();
    let mut unlisted = UnlistedTickets::default();
    while let Some(venue) = remaining.first().copied().map(PerformanceId::partition) {
        let performances: Vec<PerformanceId> =
            remaining.extract_if(.., |id| id.partition() == venue).collect();
        let mut cursor = None;
        loop {
            let query = EarlierOrdersQuery::new(performances.clone(), cursor);
            let page = replica.context().query_owner(replica.id(), Partition::Venue(venue), query).await?;
            let Some(last) = page.last() else { break };
            cursor = Some(last.cursor());
            for earlier in page {
                unlisted.compare(earlier, &sorted);
            }
        }
    }
    Ok(Some(unlisted))
}

impl UnlistedTickets {
    fn compare(&mut self, earlier: EarlierOrder, sorted: &[&FileOrder]) {
        let reference = earlier.reference.clone();
        let wanted = (earlier.performance, reference.trim_start_matches('0'));
        let rows: &[ImportedTicket] = match sorted.binary_search_by(|entry| identity(entry).cmp(&wanted)) {
            Ok(position) => &sorted[position].expect_order().tickets,
            Err(_missing) => &[],
        };
        for old in earlier.tickets_missing_from(rows) {
            self.count += 1;
            if self.tickets.len() < LISTED_TICKETS_MAX {
                let order_id = old.ticket.order().to_string();
                self.tickets.push(UnlistedTicket {
                    order_id,
                    reference: reference.clone(),
                    barcode: old.barcode,
                });
            }
        }
    }
}

/// Like the ledger, ignores a reference's leading zeros.
fn identity(entry: &FileOrder) -> (PerformanceId, &str) {
    (entry.performance, entry.reference.trim_start_matches('0'))
}
