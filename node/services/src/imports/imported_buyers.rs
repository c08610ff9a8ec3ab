//! Finds a buyer's imported orders. An import need not send e-mail, so the e-mail records may lack them.

use marquee_cluster::queries::indexed::Gaps;
use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::OrderId;
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::has_email;

use crate::orders::queries::order_list::{OrderFilter, OrderListQuery};
use crate::reports::scope::OrganizerScope;

/// The number of orders per query.
const PAGE_SIZE: usize = 200;

/// Returns the imported orders whose buyer has this e-mail address, and the sales that could not be searched. It
/// queries the sales index of every group that has venues.
#[compile_once]
pub async fn find_imported_orders(
    replica: &Replica,
    email: &EmailAddress,
    includes_undone: bool,
) -> (Vec<OrderId>, Gaps) {
    let mut found = Vec::new();
    let mut gaps = Gaps::default();
    let mut selection = OrganizerScope::All.selection(&replica.catalog_cache().read());
    let mut filter = OrderFilter::matching(email.as_str());
    let mut cursor = None;
    filter.is_imported = true;
    loop {
        let query = OrderListQuery::new(filter.clone(), cursor, PAGE_SIZE);
        let (groups, page_gaps) = replica.query_index(&selection, query.clone()).await;
        let page = query.merge(groups, page_gaps);
        for order in &page.orders {
            if has_email(&order.buyer, email) && (includes_undone || !order.is_undone_import()) {
                found.push(order.id);
            }
        }
        gaps.merge(page.gaps);
        // Wait for a silent group only once.
        selection.venues.retain(|venue| !gaps.unreachable.contains(venue));
        cursor = page.next;
        if cursor.is_none() {
            return (found, gaps);
        }
    }
}
