//! Applications to sell: their admission, the e-mails to operators, and the deletion of abandoned ones.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_config::SignUpMode;
use marquee_ledger::store::rows_read;
use marquee_ledger::{AccountId, OrganizationId};
use marquee_state::accounts::{Claims, Role};
use marquee_state::catalog::cache::{CatalogIndex, CatalogUsage};
use marquee_state::catalog::command::Action;
use marquee_state::organizations::{
    Capability, Command, Edit, Organization, OrganizationStatus, Organizations,
};
use tokio::time::Instant;

use super::decisions::{notify, notify_owners};
use crate::catalog::{CatalogWriter, WriteError};
use crate::{Problem, RequestContext, kinds};

const DAY_MS: u64 = 24 * 3_600_000;
/// An application that nobody changes for this long is declined. That stops its writes before it is deleted.
const DECLINE_AFTER_MS: u64 = 90 * DAY_MS;
/// A declined application that nobody changes for this long is deleted.
const DELETE_AFTER_MS: u64 = 30 * DAY_MS;
const CHECK_INTERVAL: Duration = Duration::from_secs(3);
const CLEANUP_INTERVAL: Duration = Duration::from_secs(600);

/// Notifies the group's operators of new applications, and ends abandoned ones, whenever this node is the leader.
#[compile_once]
pub async fn run_application_worker(replica: Replica, sends_email: bool) {
    let worker = replica.register_worker("applications");
    let start = || async {
        let mut notified = BTreeSet::new();
        let mut next_cleanup = Instant::now() + CLEANUP_INTERVAL;
        loop {
            let started = Instant::now();
            let sends_email = replica.context().setting_or(sends_email, |cluster| cluster.mail.is_enabled());
            let round = async {
                if next_cleanup <= started {
                    next_cleanup = started + CLEANUP_INTERVAL;
                    end_abandoned(&replica, replica.now_ms(), sends_email).await?;
                }
                if sends_email {
                    notify_operators(&replica, &mut notified).await?;
                }
                Ok::<(), WriteError>(())
            };
            if let Err(error) = worker.try_round(round).await {
                tracing::warn!(%error, "failed to process applications to sell; will retry");
            }
            // Finding the operators can scan all accounts, so a flood of applications gets only a share of the time.
            tokio::time::sleep((started.elapsed() * 20).clamp(CHECK_INTERVAL, CLEANUP_INTERVAL)).await;
        }
    };
    worker.run_on_leader(start).await;
}

/// Declines or deletes the applications that are abandoned at `now_ms`, if this group stores the organizations.
///
/// # Errors
/// The last failure, after all applications were tried. It is safe to retry.
#[compile_once]
pub async fn end_abandoned(replica: &Replica, now_ms: u64, sends_email: bool) -> Result<(), WriteError> {
    let mut result = Ok(());
    if replica.context().owning_group(Organizations::PARTITION, replica.id()) == replica.id() {
        for id in list_missing_owners(replica) {
            result = delete_catalog(replica, id).await.and(result);
        }
        for record in select(replica, |record| !record.status.is_approved()) {
            result = end_if_abandoned(replica, &record, now_ms, sends_email).await.and(result);
        }
    }
    result
}

/// Checks that the caller has confirmed their e-mail address, if the cluster sends e-mail. Operators are exempt.
///
/// # Errors
/// `address-unproved`, or if the caller is not a signed-in person.
#[compile_once]
pub async fn require_confirmed_email(context: &RequestContext) -> Result<(), Problem> {
    context.refuse_api_key()?;
    let by = context.account()?;
    let replica = context.replica();
    if context.email_language().is_empty() || by.roles.contains(Role::Operator) {
        return Ok(());
    }
    let account = Box::pin(replica.context().account(replica.id(), by.account)).await?;
    let is_confirmed = account.is_some_and(|account| account.address.is_proved);
    if is_confirmed { Ok(()) } else { Err(Problem::new(kinds::ADDRESS_UNPROVED)) }
}

/// Returns the status of a new organization. Open sign-up is no way around a suspension or a declined application.
pub(super) fn initial_status(replica: &Replica, mode: SignUpMode, by: &Claims) -> OrganizationStatus {
    let catalog = replica.catalog_cache().read();
    let is_trusted =
        catalog.organizations().of_member(by.account).all(|other| other.status.allows(Capability::Invite));
    if by.roles.contains(Role::Operator) || (mode == SignUpMode::Open && is_trusted) {
        OrganizationStatus::Active
    } else {
        OrganizationStatus::Pending
    }
}

fn select(replica: &Replica, is_selected: impl Fn(&Organization) -> bool) -> Vec<Arc<Organization>> {
    replica
        .catalog_cache()
        .read()
        .organizations()
        .all()
        .filter(|record| is_selected(record))
        .cloned()
        .collect()
}

/// A new leader repeats the last day's e-mails, whose ids prevent duplicates.
async fn notify_operators(replica: &Replica, notified: &mut BTreeSet<OrganizationId>) -> Result<(), Failure> {
    let since_ms = replica.now_ms().saturating_sub(DAY_MS);
    notified.retain(|id| id.millis() > since_ms);
    let applications = select(replica, |record| {
        record.status == OrganizationStatus::Pending
            && record.created_ms > since_ms
            && !notified.contains(&record.id)
    });
    if applications.is_empty() {
        return Ok(());
    }
    let reader = replica.clone();
    let lookup = tokio::task::spawn_blocking(rows_read::inherit(move || reader.operators()));
    let operators = lookup.await.map_err(|_cancelled| Failure::Stopping)??;
    // One operator's unreachable shard must not keep the e-mails from the others.
    let mut result = Ok(());
    for operator in operators {
        for record in &applications {
            if let Err(failure) = Box::pin(notify(replica, record, 0, operator)).await {
                result = Err(failure);
                break;
            }
        }
    }
    result?;
    notified.extend(applications.iter().map(|record| record.id));
    Ok(())
}

async fn end_if_abandoned(
    replica: &Replica,
    record: &Organization,
    now_ms: u64,
    sends_email: bool,
) -> Result<(), WriteError> {
    let id = record.id;
    let catalog = replica.catalog_cache();
    let change = |edit| {
        let command =
            Command::Change { organization: id, implicit_name: None, by: None, edit: Box::new(edit) };
        super::submit(replica, None, command)
    };
    let changed_ms = catalog.read().organizations().supplement(id).application_changed_ms;
    let Some(changed_ms) = changed_ms else {
        // An empty edit starts the period of an application that is older than feature level 13.
        _ = change(Edit::Profile(Vec::new())).await?;
        return Ok(());
    };
    let is_declined = record.status == OrganizationStatus::Declined;
    let cutoff_ms = now_ms.saturating_sub(if is_declined { DELETE_AFTER_MS } else { DECLINE_AFTER_MS });
    if changed_ms > cutoff_ms {
        return Ok(());
    }
    let deletions = list_deletions(&catalog.read(), id.owner());
    if deletions.iter().any(|(updated_ms, _action)| *updated_ms > cutoff_ms) {
        return Ok(());
    }
    if !is_declined {
        let status = OrganizationStatus::Declined;
        if change(Edit::Status(status)).await?.is_ok() && sends_email {
            notify_owners(replica, &Organization { status, version: record.version + 1, ..record.clone() })
                .await;
        }
        return Ok(());
    }
    // Deleting the record first lets the log decide between this and a simultaneous approval.
    if replica.submit(None, Command::DeleteApplication(id)).await?.is_err() {
        return Ok(());
    }
    delete_catalog(replica, id).await
}

/// Returns the organizations that own part of the catalog although their record is missing.
fn list_missing_owners(replica: &Replica) -> Vec<OrganizationId> {
    let catalog = replica.catalog_cache().read();
    let owners = catalog.owners().map(OrganizationId::from_owner);
    owners.filter(|id| catalog.organizations().is_missing(*id)).collect()
}

fn is_deleted(replica: &Replica, id: OrganizationId) -> Result<bool, Failure> {
    Ok(replica.snapshot()?.organizations().is_deleted(id)?)
}

/// Deletes an organization's catalog, but only if this group stores its tombstone.
async fn delete_catalog(replica: &Replica, id: OrganizationId) -> Result<(), WriteError> {
    if !is_deleted(replica, id)? {
        return Ok(());
    }
    let deletions = list_deletions(&replica.catalog_cache().read(), id.owner());
    tracing::info!(organization = %id, "deleting an abandoned application");
    let writer = CatalogWriter::new(replica.clone(), AccountId(0), true);
    for (_updated_ms, action) in deletions {
        if let Action::DeleteEvent { event, .. } = action {
            // The performances were deleted in other groups.
            let is_empty = |index: &CatalogIndex| index.performances_of(event).next().is_none();
            replica.context().await_catalog(&is_empty).await;
        }
        if let Err(error) = writer.write(None, action).await {
            tracing::warn!(organization = %id, %error, "failed to delete part of a deleted application's catalog; will retry");
        }
    }
    Ok(())
}

/// Returns the actions that delete an owner's catalog, in order, each with the time of its object's last change.
fn list_deletions(catalog: &CatalogIndex, owner: AccountId) -> Vec<(u64, Action)> {
    let mut deletions = Vec::new();
    let version = None;
    if catalog.usage(owner) == CatalogUsage::default() {
        return deletions;
    }
    for event in catalog.organization_events(OrganizationId::from_owner(owner)) {
        deletions.extend(catalog.performances_of(event.id).map(|performance| {
            (performance.stamp.updated_ms, Action::DeletePerformance { performance: performance.id, version })
        }));
        deletions.push((event.stamp.updated_ms, Action::DeleteEvent { event: event.id, version }));
    }
    for venue in catalog.organization_venues(OrganizationId::from_owner(owner)) {
        let halls = catalog.halls_of(venue.id).map(|hall| hall.stamp.updated_ms);
        deletions.push((
            halls.fold(venue.stamp.updated_ms, u64::max),
            Action::DeleteVenue { venue: venue.id, version },
        ));
    }
    deletions
}
