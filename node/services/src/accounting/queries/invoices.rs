//! Finds the venues at which invoices wait for required content.

use marquee_cluster::queries::indexed::{IndexQuery, Selection};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Snapshot};
use marquee_state::sales_index::SalesIndex;
use serde::{Deserialize, Serialize};

/// Returns the numbers of the venues at which the selected seller has waiting invoices.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct WaitingInvoicesQuery;

remote_query!(WaitingInvoices(Indexed<WaitingInvoicesQuery>));

impl IndexQuery for WaitingInvoicesQuery {
    type Answer = Vec<u32>;

    fn read(
        self,
        selection: &Selection,
        _index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let Some(seller) = selection.seller else { return Ok(Vec::new()) };
        let ledger = state.ledger()?;
        let mut venues = Vec::new();
        for &venue in &selection.venues {
            if !ledger.waiting_invoices(venue, seller)?.is_empty() {
                venues.push(venue);
            }
        }
        Ok(venues)
    }

    fn is_trusted(answer: &Self::Answer, venues: &[u32]) -> bool {
        answer.iter().all(|venue| venues.contains(venue))
    }
}
