//! Display names of staff who acted on a customer's behalf.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::join_all;
use marquee_ledger::AccountId;

use super::visit::Visit;

/// Looks up account names, omitting accounts that are deleted or unavailable.
pub(super) async fn names(
    visit: &Visit,
    accounts: impl Iterator<Item = AccountId>,
) -> BTreeMap<AccountId, String> {
    let accounts: BTreeSet<AccountId> = accounts.collect();
    let replica = &visit.app.replica;
    let read = accounts.into_iter().map(|id| async move {
        let account = replica.context().account(replica.id(), id).await.ok()??;
        Some((id, account.name.as_str().to_owned()))
    });
    join_all(read).await.into_iter().flatten().collect()
}
