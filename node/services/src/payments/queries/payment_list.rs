//! Pages through the operator's three lists: pending payments, debts and chargeback balances.

use marquee_cluster::queries::ReadQuery;
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_compile_once::compile_once;
use marquee_ledger::OrderId;
use marquee_ledger::orders::order::RefundId;
use marquee_replication::GroupId;
use serde::{Deserialize, Serialize};

use super::debts::{ChargebacksQuery, DebtsQuery, OpenChargeback, OpenDebt};
use super::payments::{PendingPayment, PendingPaymentsQuery};

/// An entry's unique sort key: the fields of [`OpenDebt::priority`], and the refund.
type Position = ((bool, u64, OrderId), Option<RefundId>);

/// The last entry that was returned from each list. Settling entries does not shift later pages.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub struct PaymentCursor([Option<Position>; 3]);

/// Fetches one group's page of each list.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PaymentPageQuery {
    order: Option<OrderId>,
    before_ms: u64,
    after: Box<PaymentCursor>,
    limit: usize,
}

/// One page of each list.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct PaymentPage {
    /// Oldest first.
    pub pending: Vec<PendingPayment>,
    /// In the order of [`OpenDebt::priority`].
    pub debts: Vec<OpenDebt>,
    /// Oldest order first.
    pub chargebacks: Vec<OpenChargeback>,
    /// Set if a list has more entries.
    pub next: Option<PaymentCursor>,
}

impl PaymentPageQuery {
    /// Selects up to `limit` entries of each list. The filters are those of [`DebtsQuery`].
    #[must_use]
    pub fn new(order: Option<OrderId>, before_ms: u64, after: PaymentCursor, limit: usize) -> Self {
        Self { order, before_ms, after: Box::new(after), limit }
    }

    /// Combines several groups' pages into one.
    #[must_use]
    pub fn merge(&self, pages: Vec<PaymentPage>) -> PaymentPage {
        let mut merged = PaymentPage::default();
        for page in pages {
            merged.pending.extend(page.pending);
            merged.debts.extend(page.debts);
            merged.chargebacks.extend(page.chargebacks);
            merged.next = merged.next.or(page.next);
        }
        self.select(merged)
    }

    fn select(&self, mut page: PaymentPage) -> PaymentPage {
        let mut last = self.after.0;
        page.pending.retain(|payment| self.order.is_none_or(|order| payment.order == order));
        let were_cut = [
            keep_page(&mut page.pending, &mut last[0], self.limit, |payment| {
                ((false, payment.since_ms, payment.order), payment.refund)
            }),
            keep_page(&mut page.debts, &mut last[1], self.limit, |debt| (debt.priority(), Some(debt.refund))),
            keep_page(&mut page.chargebacks, &mut last[2], self.limit, |balance| {
                ((false, 0, balance.order), None)
            }),
        ];
        page.next = (page.next.is_some() || were_cut.contains(&true)).then_some(PaymentCursor(last));
        page
    }
}

/// Keeps the first `limit` entries after `last`, and advances it. Returns whether more follow.
fn keep_page<T>(
    entries: &mut Vec<T>,
    last: &mut Option<Position>,
    limit: usize,
    position: fn(&T) -> Position,
) -> bool {
    entries.retain(|entry| Some(position(entry)) > *last);
    entries.sort_unstable_by_key(position);
    let has_more = entries.len() > limit;
    entries.truncate(limit);
    *last = entries.last().map(position).or(*last);
    has_more
}

remote_query!(PaymentPage(PaymentPageQuery));

impl ReadQuery for PaymentPageQuery {
    type Answer = PaymentPage;

    const READS_MANY: bool = true;

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<PaymentPage, Failure> {
        let order = self.order;
        let before_ms = self.before_ms;
        let limit = usize::MAX;
        Ok(self.select(PaymentPage {
            pending: PendingPaymentsQuery { before_ms, limit }.read(replica, state)?,
            debts: DebtsQuery { order, before_ms, limit }.read(replica, state)?,
            chargebacks: ChargebacksQuery { order, limit }.read(replica, state)?,
            next: None,
        }))
    }
}

/// Returns a group's page.
///
/// # Errors
/// If the group's leader does not respond.
#[compile_once]
pub async fn fetch_payment_page(
    replica: &Replica,
    group: GroupId,
    query: &PaymentPageQuery,
) -> Result<PaymentPage, Failure> {
    replica.context().query(group, query.clone()).await
}

#[cfg(test)]
mod tests {
    use marquee_ledger::Money;

    use super::*;

    fn balances(orders: &[u128]) -> PaymentPage {
        let money = Money { amount: 1, currency: "USD".parse().unwrap() };
        let balance = |id: &u128| OpenChargeback { order: OrderId(*id), unpaid: money, remainder: money };
        PaymentPage { chargebacks: orders.iter().map(balance).collect(), ..PaymentPage::default() }
    }

    #[test]
    fn pages_list_the_entries_of_all_groups_once() {
        let mut cursor = Some(PaymentCursor::default());
        for expected in [[1, 2], [3, 4], [5, 6]] {
            let query = PaymentPageQuery::new(None, 0, cursor.unwrap(), 2);
            let page =
                query.merge(vec![query.select(balances(&[6, 1, 4, 3, 5])), query.select(balances(&[2]))]);
            assert_eq!(
                page.chargebacks.iter().map(|balance| balance.order).collect::<Vec<_>>(),
                expected.map(OrderId)
            );
            cursor = page.next;
        }
        assert!(cursor.is_none());
    }
}
