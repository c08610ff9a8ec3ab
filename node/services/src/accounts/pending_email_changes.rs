//! Gives an account's new e-mail address to its orders, renewals and customer records.
//!
//! A named record of the directory stores each change until every venue has it, and the directory's leader retries. An
//! entry moves records to the account's current e-mail address, so several changes can be applied in any order.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use marquee_cluster::queries::indexed::Selection;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{AccountEmailChange, MAX_LISTED_RECORDS};
use marquee_ledger::{AccountId, Command, OrderId, Request};
use marquee_state::accounts::{Account, EmailAddress};
use marquee_state::directory::PENDING_EMAIL_CHANGES_RECORD;
use marquee_state::messages;
use serde::{Deserialize, Serialize};

use crate::Problem;
use crate::customers::queries::email_records::{AccountRecords, AccountRecordsQuery};
use crate::messaging::email_preferences::copy_venue_opt_outs;
use crate::payments::gateway_jobs::{Checkpoint, decode};
use crate::privacy::pending_erasures::update_record;
use crate::reports::scope::OrganizerScope;

/// Every change rewrites the record, so its size is limited. Further changes fail until a venue returns.
const PENDING_MAX: usize = 10_000;
/// If the account still has the old e-mail address this long after the request, the change was rejected or has failed.
const CHANGE_TIMEOUT_MS: u64 = 3_600_000;
/// How long an e-mail address that support has entered may stay unconfirmed: 30 days.
const CONFIRMATION_TIMEOUT_MS: u64 = 30 * 86_400_000;
/// How long a confirmation waits for the venues. The rest continues in the background.
const REQUEST_WAIT: Duration = Duration::from_secs(2);

/// An entry of the record. Its fields are encoded by position, so a new one goes last and needs a default.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
struct PendingEmailChange {
    account: AccountId,
    old_email: String,
    was_confirmed: bool,
    /// Unix milliseconds.
    requested_ms: u64,
    /// `None` until the account has a confirmed new e-mail address.
    progress: Option<Progress>,
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Progress {
    /// The account's last known e-mail address, in case it is deleted.
    new_email: String,
    /// The numbers of the venues that still lack the change.
    venues: BTreeSet<u32>,
}

/// Stores that the account's records must follow once it has confirmed another e-mail address. Call it before the change
/// to `new_email`, so that a crash between the two loses nothing.
#[compile_once]
pub(crate) async fn store_email_change(
    replica: &Replica,
    account: &Account,
    new_email: &EmailAddress,
) -> Result<(), Failure> {
    if account.email.folded() == new_email.folded() {
        return Ok(());
    }
    let change = PendingEmailChange {
        account: account.id,
        old_email: account.email.as_str().to_owned(),
        was_confirmed: account.address.is_proved,
        requested_ms: replica.now_ms(),
        progress: None,
    };
    let add = |pending: &mut Vec<PendingEmailChange>| {
        pending.retain(|other| other.account != change.account || other.old_email != change.old_email);
        if pending.len() >= PENDING_MAX {
            tracing::error!(account = %change.account, "failed to change an account's e-mail address, because too many changes wait for offline venues; reconnect, promote or write off their groups");
            return Err(Failure::Overloaded);
        }
        pending.push(change.clone());
        Ok(())
    };
    update_record(replica, PENDING_EMAIL_CHANGES_RECORD, add).await
}

/// Applies an account's stored changes at the venues that respond.
#[compile_once]
pub(crate) async fn apply_email_changes(replica: &Replica, account: AccountId) {
    let replica = replica.clone();
    let task = tokio::spawn(async move {
        if let Err(failure) = advance_account(&replica, account).await {
            tracing::warn!(%account, %failure, "failed to give an account's bookings its new e-mail address; will retry");
        }
    });
    _ = tokio::time::timeout(REQUEST_WAIT, task).await;
}

/// Attempts all stored changes. `replica` must be the directory's.
#[compile_once]
pub(crate) async fn retry_email_changes(replica: &Replica) -> Result<(), Failure> {
    let record = replica.snapshot()?.directory().named_record(PENDING_EMAIL_CHANGES_RECORD)?;
    let changes: Vec<PendingEmailChange> = decode(PENDING_EMAIL_CHANGES_RECORD, &record)?;
    advance(replica, changes).await
}

impl PendingEmailChange {
    /// Returns the entry that remains, if any. `offline` collects the venues that did not respond, so that a round waits
    /// for each only once.
    async fn attempt(&self, replica: &Replica, offline: &mut BTreeSet<u32>) -> Result<Option<Self>, Failure> {
        if self.progress.as_ref().is_some_and(|progress| progress.venues.is_subset(offline)) {
            return Ok(Some(self.clone()));
        }
        let account = replica.context().account(replica.id(), self.account).await?;
        let age_ms = replica.now_ms().saturating_sub(self.requested_ms);
        let known =
            self.progress.as_ref().and_then(|progress| progress.new_email.parse::<EmailAddress>().ok());
        let new_email = match account {
            Some(account) if account.email.as_str().eq_ignore_ascii_case(&self.old_email) => {
                // After a revert, the venues that were offline already have the right e-mail address.
                return Ok((known.is_none() && age_ms < CHANGE_TIMEOUT_MS).then(|| self.clone()));
            }
            Some(account) if account.address.is_proved => Some(account.email),
            Some(_) if known.is_none() => return Ok((age_ms < CONFIRMATION_TIMEOUT_MS).then(|| self.clone())),
            Some(_) | None => known,
        };
        let Some(new_email) = new_email else { return Ok(None) };
        let mut venues: BTreeSet<u32> = match &self.progress {
            Some(progress) => progress.venues.clone(),
            None => {
                OrganizerScope::All.selection(&replica.catalog_cache().read()).venues.into_iter().collect()
            }
        };
        let view = replica.context().views.current();
        venues.retain(|venue| !view.is_written_off(view.group_of_venue(*venue)));
        let unfinished = self.apply(replica, &new_email, &venues, offline).await?;
        venues.retain(|venue| offline.contains(venue) || unfinished.contains(venue));
        if venues.is_empty() {
            return Ok(None);
        }
        let progress = Some(Progress { new_email: new_email.as_str().to_owned(), venues });
        Ok(Some(Self { progress, ..self.clone() }))
    }

    /// Changes the records at the venues that respond, and returns those of them that need another attempt.
    async fn apply(
        &self,
        replica: &Replica,
        new_email: &EmailAddress,
        venues: &BTreeSet<u32>,
        offline: &mut BTreeSet<u32>,
    ) -> Result<BTreeSet<u32>, Failure> {
        let selection = Selection::new(None, venues.difference(offline).copied());
        let confirmed_until_ms = self.was_confirmed.then_some(self.requested_ms);
        let query = AccountRecordsQuery::new(self.account, self.old_email.clone(), confirmed_until_ms);
        let (groups, gaps) = replica.query_index(&selection, query).await;
        offline.extend(gaps.unreachable);
        let mut found: BTreeMap<u32, AccountRecords> = groups.into_iter().flatten().collect();
        // Only the account's own list has the tickets that were transferred to it.
        let listed =
            replica.context().account_order_ids(replica.id(), self.account, None, usize::MAX).await?;
        for order in &listed {
            if venues.contains(&order.partition()) && !offline.contains(&order.partition()) {
                found.entry(order.partition()).or_default();
            }
        }
        let mut unfinished = if gaps.is_indexing { venues.clone() } else { BTreeSet::new() };
        for (venue, records) in found {
            if let Err(problem) = self.apply_at(replica, new_email, venue, records, &listed).await {
                tracing::warn!(account = %self.account, venue, code = problem.code(), "failed to give an account's bookings at a venue its new e-mail address; will retry");
                unfinished.insert(venue);
            }
        }
        Ok(unfinished)
    }

    async fn apply_at(
        &self,
        replica: &Replica,
        new_email: &EmailAddress,
        venue: u32,
        mut found: AccountRecords,
        listed: &[OrderId],
    ) -> Result<(), Problem> {
        let account = self.account;
        copy_venue_opt_outs(replica, venue, &self.old_email, new_email.as_str()).await?;
        for batch in found.guest_orders.chunks(MAX_LISTED_RECORDS) {
            let command =
                Command::JoinAccount { orders: batch.to_vec(), email: self.old_email.clone(), account };
            replica.submit_ledger(Request { key: None, command }).await?.result?;
        }
        // This precedes the change, because a retry no longer finds the orders that have changed. It is never rejected.
        for record in &found.records {
            let Some(order) = record.order() else { continue };
            let register =
                messages::Command::RegisterOrder { to: new_email.clone(), order, account: Some(account) };
            _ = replica.submit(None, register).await?;
        }
        found
            .records
            .extend(listed.iter().filter(|id| id.partition() == venue).copied().map(CustomerRecord::Order));
        let mut records: Vec<CustomerRecord> = found.records.into_iter().collect();
        loop {
            let mut change = AccountEmailChange::new(
                venue,
                account,
                self.old_email.clone(),
                new_email.as_str().to_owned(),
            );
            change.was_confirmed = self.was_confirmed;
            change.records = records.split_off(records.len().saturating_sub(MAX_LISTED_RECORDS));
            replica.submit(None, Command::ChangeAccountEmail(Box::new(change))).await?.result?;
            if records.is_empty() {
                return Ok(());
            }
        }
    }
}

async fn advance_account(replica: &Replica, account: AccountId) -> Result<(), Failure> {
    let name = PENDING_EMAIL_CHANGES_RECORD.to_owned();
    let mut changes = Checkpoint::<Vec<PendingEmailChange>>::load(replica, name).await?.value;
    changes.retain(|change| change.account == account);
    advance(replica, changes).await
}

#[compile_once]
async fn advance(replica: &Replica, changes: Vec<PendingEmailChange>) -> Result<(), Failure> {
    let mut offline: BTreeSet<u32> = BTreeSet::new();
    let mut results: Vec<(PendingEmailChange, Option<PendingEmailChange>)> = Vec::new();
    for change in changes {
        match change.attempt(replica, &mut offline).await {
            Ok(remaining) if remaining.as_ref() == Some(&change) => {}
            Ok(remaining) => results.push((change, remaining)),
            Err(failure) => {
                tracing::debug!(account = %change.account, %failure, "failed to read an account whose e-mail address has changed; will retry");
            }
        }
    }
    if results.is_empty() {
        return Ok(());
    }
    let record_progress = |pending: &mut Vec<PendingEmailChange>| {
        for (attempted, remaining) in &results {
            // An entry that another request or attempt has replaced stays.
            if let Some(index) = pending.iter().position(|change| change == attempted) {
                pending.remove(index);
                pending.extend(remaining.clone());
            }
        }
        Ok(())
    };
    update_record(replica, PENDING_EMAIL_CHANGES_RECORD, record_progress).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stored_encoding_is_stable() {
        const STORED: &[u8] =
            b"\x91\x95\xc4\x10\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\x07\xa3a@x\xc3\xcd\x03\xe8\x92\xa3b@x\x91\x02";
        let pending = vec![PendingEmailChange {
            account: AccountId(7),
            old_email: "a@x".to_owned(),
            was_confirmed: true,
            requested_ms: 1_000,
            progress: Some(Progress { new_email: "b@x".to_owned(), venues: BTreeSet::from([2]) }),
        }];
        assert_eq!(rmp_serde::to_vec(&pending).unwrap(), STORED);
        let decoded: Vec<PendingEmailChange> = rmp_serde::from_slice(STORED).unwrap();
        // The type has no `Debug`, so that its e-mail addresses cannot be logged.
        assert!(decoded == pending);
    }
}
