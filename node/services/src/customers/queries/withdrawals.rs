//! Lists the marketing consents that have ended, oldest first, so that a mailing tool can remove them.

use std::collections::BTreeSet;

use marquee_cluster::queries::indexed::{Gaps, IndexQuery, Selection};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_compile_once::compile_once;
use marquee_ledger::OrderId;
use marquee_state::sales_index::SalesIndex;
use serde::{Deserialize, Serialize};

use super::customers::{CustomerReader, customer_totals};

/// A position in the list: a time in Unix milliseconds, and an order. It contains no personal data.
pub type WithdrawalCursor = (u64, OrderId);

/// The end of a consent.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Withdrawal {
    /// Unix milliseconds.
    pub at_ms: u64,
    /// The order that stored the choice.
    pub order: OrderId,
    /// In lowercase. Empty if the order has lost its buyer.
    pub email: String,
    /// The cause.
    pub reason: WithdrawalReason,
}

/// The cause of a [`Withdrawal`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum WithdrawalReason {
    /// The customer withdrew their consent.
    Withdrawn,
    /// The customer has a new e-mail address, to which their choice has moved.
    EmailChanged,
    /// The buyer was erased or replaced, or their import was undone.
    Removed,
}

/// One page of the list.
#[derive(Debug)]
pub struct WithdrawalPage {
    /// Oldest first.
    pub withdrawals: Vec<Withdrawal>,
    /// Set if more may follow, also after a short or empty page.
    pub next: Option<WithdrawalCursor>,
    /// The sales that the page does not cover.
    pub gaps: Gaps,
}

/// Fetches a group's withdrawals at the next `limit` positions, including those that a later choice overrides.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct WithdrawalsQuery {
    after: WithdrawalCursor,
    limit: usize,
}

impl Withdrawal {
    const fn position(&self) -> WithdrawalCursor {
        (self.at_ms, self.order)
    }
}

impl WithdrawalReason {
    /// Returns the name in the API and in downloads.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Withdrawn => "withdrawn",
            Self::EmailChanged => "email_changed",
            Self::Removed => "removed",
        }
    }
}

remote_query!(Withdrawals(Indexed<WithdrawalsQuery>));

impl IndexQuery for WithdrawalsQuery {
    type Answer = Vec<Withdrawal>;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let reader = CustomerReader::new(selection, index, state)?;
        let mut found = Vec::new();
        for (at_ms, id) in index.consent_ends(&reader.scopes, self.after, self.limit)? {
            let Some(order) = reader.ledger.order(id)? else { continue };
            if order.choice.marketing.is_some_and(|choice| !choice.is_granted && choice.at_ms == at_ms) {
                let email = order.buyer.email.to_lowercase();
                found.push(Withdrawal { at_ms, order: id, email, reason: WithdrawalReason::Withdrawn });
            }
            for ended in reader.ledger.order_supplement(id)?.ended_consents {
                if ended.at_ms == at_ms {
                    let is_removed = ended.email.is_empty();
                    let reason =
                        if is_removed { WithdrawalReason::Removed } else { WithdrawalReason::EmailChanged };
                    found.push(Withdrawal { at_ms, order: id, email: ended.email, reason });
                }
            }
        }
        Ok(found)
    }

    fn is_trusted(answer: &Self::Answer, venues: &[u32]) -> bool {
        answer.iter().all(|withdrawal| venues.contains(&withdrawal.order.partition()))
    }
}

/// Returns the withdrawals at about `limit` positions behind `after`, except those of e-mail addresses that have
/// consent now. Requires feature level 22.
#[compile_once]
pub async fn withdrawals(
    replica: &Replica,
    selection: &Selection,
    after: WithdrawalCursor,
    limit: usize,
) -> WithdrawalPage {
    let (groups, mut gaps) =
        replica.query_index(selection, WithdrawalsQuery { after, limit: limit + 1 }).await;
    let mut withdrawals: Vec<Withdrawal> = groups.into_iter().flatten().collect();
    withdrawals.sort_by_key(Withdrawal::position);
    let last = withdrawals.get(limit.saturating_sub(1)).filter(|_last| withdrawals.len() > limit);
    let next = last.map(Withdrawal::position);
    withdrawals.retain(|withdrawal| next.is_none_or(|last| withdrawal.position() <= last));
    let mut emails: Vec<String> = withdrawals.iter().map(|withdrawal| withdrawal.email.clone()).collect();
    emails.retain(|email| !email.is_empty());
    let mut reachable = selection.clone();
    reachable.venues.retain(|venue| !gaps.unreachable.contains(venue));
    let (customers, more_gaps) = customer_totals(replica, &reachable, emails, u64::MAX).await;
    gaps.merge(more_gaps);
    let mut listed = BTreeSet::new();
    withdrawals.retain(|withdrawal| {
        let Ok(index) = customers.binary_search_by(|customer| customer.email.cmp(&withdrawal.email)) else {
            return true;
        };
        // A withdrawal is copied to several orders, and its last copy stands for all.
        let is_overridden = customers[index]
            .marketing
            .is_some_and(|latest| latest.is_granted || latest.at_ms > withdrawal.at_ms);
        !is_overridden && listed.insert(index)
    });
    WithdrawalPage { withdrawals, next, gaps }
}
