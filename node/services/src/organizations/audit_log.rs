//! Searching the audit log.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::join_all;
use marquee_compile_once::compile_once;
use marquee_formats::timestamps::format_timestamp;
use marquee_ledger::AccountId;
use marquee_state::accounts::Role;
use marquee_state::audit::{AuditCursor, AuditEntry, Capacity, PLATFORM_LOG};
use marquee_state::organizations::{Permission, Resource};
use marquee_state::partition::Partition;
use serde::Serialize;
use utoipa::ToSchema;

use crate::organizations::api_keys::format_id;
use crate::organizations::audit_queries::AuditQuery;
use crate::{NodeServices, Problem, RequestContext};

/// A privileged action.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = AuditLogEntry)]
pub struct AuditRow {
    /// The time of the action, in Unix milliseconds.
    #[serde(skip)]
    pub at_ms: u64,
    /// The time of the action.
    pub at: String,
    /// The id of the acting account or API key.
    pub actor: String,
    /// The actor's current name. Null if the actor is deleted or its group is unreachable.
    pub actor_name: Option<String>,
    /// `member`, `api_key`, `support` or `operator`.
    pub capacity: &'static str,
    /// The organization whose data was affected.
    pub organization_id: Option<String>,
    /// A stable name, such as `organizations.members.update`.
    pub action: String,
    /// The id of the affected object, or empty.
    pub target: String,
    /// The request's `X-Request-Id`.
    pub request_id: String,
    /// A summary of the change, or empty.
    pub detail: String,
    /// The name of the box office node that reported the action, which took place at its own URL. The cluster has not
    /// verified such an entry. Null for all other entries.
    pub reported_by: Option<String>,
}

/// Returns a page of an organization's or the platform's log, and the cursor of the next page.
///
/// # Errors
/// If the caller may not read the log, or its shard does not respond.
#[compile_once]
pub async fn search(
    context: &RequestContext,
    query: AuditQuery,
) -> Result<(Vec<AuditRow>, Option<AuditCursor>), Problem> {
    if query.log == PLATFORM_LOG {
        context.require(Role::Operator)?;
    } else {
        context.authorize(Permission::ViewAuditLog, Resource::AnyVenueOf(query.log))?;
    }
    find_entries(context.node(), query).await
}

/// Returns a page of entries with their actors' names, and the cursor of the next page. The caller must be
/// authorized to read the log.
#[compile_once]
pub(crate) async fn find_entries(
    node: &dyn NodeServices,
    query: AuditQuery,
) -> Result<(Vec<AuditRow>, Option<AuditCursor>), Problem> {
    let context = node.replica().context();
    let group = context.owning_group(Partition::Shard(query.log.partition()), node.replica().id());
    let page = Box::pin(context.query(group, query)).await?;
    let actors: BTreeSet<AccountId> = page.entries.iter().map(|entry| entry.actor).collect();
    let lookups: Vec<_> = actors.into_iter().map(|id| actor_name(node, id)).collect();
    let names: BTreeMap<AccountId, String> = join_all(lookups).await.into_iter().flatten().collect();
    let view = context.views.current();
    let to_row = |entry: AuditEntry| AuditRow {
        at_ms: entry.at_ms,
        at: format_timestamp(entry.at_ms),
        actor: if entry.capacity == Capacity::ApiKey {
            format_id(entry.actor)
        } else {
            entry.actor.to_string()
        },
        actor_name: names.get(&entry.actor).cloned(),
        capacity: entry.capacity.name(),
        organization_id: entry.organization.map(|id| id.to_string()),
        action: entry.action,
        target: entry.target,
        request_id: entry.request_id,
        detail: entry.detail,
        reported_by: entry.reported_by.map(|id| {
            view.nodes().get(&id).map_or_else(|| id.to_string(), |office| office.facts.name.clone())
        }),
    };
    Ok((page.entries.into_iter().map(to_row).collect(), page.next))
}

async fn actor_name(node: &dyn NodeServices, id: AccountId) -> Option<(AccountId, String)> {
    let key_name = node
        .replica()
        .catalog_cache()
        .read()
        .organizations()
        .api_key(id)
        .map(|(_owner, key)| key.name.clone());
    if let Some(name) = key_name {
        return Some((id, name));
    }
    let account = Box::pin(node.replica().context().account(node.replica().id(), id)).await.ok()??;
    Some((id, account.name.as_str().to_owned()))
}
