//! Display names of staff who acted on a customer's behalf.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::join_all;
use marquee_ledger::AccountId;
use marquee_services::organizations::api_keys;

use crate::site::page_context::PageContext;

/// Looks up the names of accounts and API keys, omitting accounts that are deleted or unavailable.
pub(crate) async fn load_account_names(
    page_context: &PageContext,
    accounts: impl Iterator<Item = AccountId>,
) -> BTreeMap<AccountId, String> {
    let accounts: BTreeSet<AccountId> = accounts.collect();
    let replica = &page_context.app.replica;
    let read = accounts.into_iter().map(|id| async move {
        let key_name = api_keys::name(&replica.catalog_cache().read(), id);
        if let Some(name) = key_name {
            return Some((id, name));
        }
        let account = replica.context().account(replica.id(), id).await.ok()??;
        Some((id, account.name.as_str().to_owned()))
    });
    join_all(read).await.into_iter().flatten().collect()
}
