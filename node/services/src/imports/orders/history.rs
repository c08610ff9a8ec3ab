//! Lists, resumes and undoes imports. Each venue stores its own part of an import, under the same id.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::try_join_all;
use marquee_cluster::audit_notes;
use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_formats::timestamps::format_timestamp;
use marquee_ledger::ids::ImportId;
use marquee_ledger::imports::{ImportRecord, ImportStatus};
use marquee_ledger::{Command, OrganizationId, Outcome, VenueId};
use marquee_state::organizations::{Capability, Permission, Resource};
use marquee_state::partition::Partition;
use serde::Serialize;
use tokio::time::Instant;
use utoipa::ToSchema;

use super::{FileOrder, submit};
use crate::imports::queries::{ImportsQuery, TouchedOrdersQuery};
use crate::{Problem, RequestContext, kinds};

/// A file continues its import if that is among this many latest ones. Otherwise the rest becomes a new import.
const RESUMABLE_IMPORTS: usize = 50;

/// An import of sold tickets.
#[derive(Debug, Serialize, ToSchema)]
pub struct OrderImportSummary {
    /// Unique id of the import.
    #[schema(value_type = String)]
    pub id: ImportId,
    /// The name that was sent with the file.
    pub name: String,
    /// Start of the import, in RFC 3339 format.
    pub created_at: String,
    /// `imported`, `undoing` or `undone`.
    pub status: String,
    /// Number of orders created.
    pub orders: u64,
    /// Number of tickets created.
    pub tickets: u64,
    /// Number of orders that remain because they were used or changed during the undo.
    pub kept_orders: u64,
}

/// Returns up to `limit` imports at the caller's venues, newest first.
///
/// # Errors
/// If the caller is not authorized, or a venue does not respond.
#[compile_once]
pub async fn list_imports(
    context: &RequestContext,
    seller: OrganizationId,
    before: Option<ImportId>,
    limit: usize,
) -> Result<Vec<OrderImportSummary>, Problem> {
    let imports =
        fetch(context.replica(), seller, authorized_venues(context, seller)?, before, limit).await?;
    Ok(imports.values().rev().take(limit).map(|parts| summarize(parts)).collect())
}

/// Undoes an import at the caller's venues, until the deadline.
///
/// # Errors
/// `import-conflict` if a ticket was used or changed, in which case nothing is undone. Also see [`list_imports`].
#[compile_once]
pub async fn undo_import(
    context: &RequestContext,
    seller: OrganizationId,
    id: ImportId,
    deadline: Instant,
) -> Result<OrderImportSummary, Problem> {
    let replica = context.replica();
    let by = context.account()?.account;
    let before = id.0.checked_add(1).map(ImportId);
    let mut imports = fetch(replica, seller, authorized_venues(context, seller)?, before, 1).await?;
    let mut parts = imports.remove(&id).ok_or_else(|| Problem::not_found("import"))?;
    context.require_capability(Capability::Refund, seller)?;
    if all_have(&parts, ImportStatus::Imported) {
        for part in &parts {
            let partition = Partition::Venue(part.key.venue);
            let query = TouchedOrdersQuery::new(part.key);
            let touched = replica.context().query_owner(replica.id(), partition, query).await?;
            if !touched.is_empty() {
                let orders: Vec<String> = touched.iter().map(ToString::to_string).collect();
                return Err(Problem::new(kinds::IMPORT_CONFLICT)
                    .detail("some tickets were used or changed after the import, so nothing was undone")
                    .with_extension("orders", orders));
            }
        }
    }
    audit_notes::note_change(Some(seller), format!("import={id}"));
    let mut has_time = true;
    for part in &mut parts {
        while has_time && part.status != ImportStatus::Undone {
            let outcome = submit(replica, Command::UndoImport { import: part.key, by }).await?;
            let Outcome::ImportUndone(record) = outcome else {
                return Err(Problem::unexpected(&outcome));
            };
            *part = *record;
            has_time = Instant::now() < deadline;
        }
    }
    Ok(summarize(&parts))
}

/// Returns the id of the import that these orders continue, or a new one. An id is a time and a hash of the orders.
pub(super) async fn choose_id(
    context: &RequestContext,
    seller: OrganizationId,
    orders: &[FileOrder],
) -> Result<ImportId, Problem> {
    let hash = fingerprint(orders);
    let venues = orders.iter().map(FileOrder::venue).collect::<BTreeSet<_>>();
    let imports = fetch(context.replica(), seller, venues, None, RESUMABLE_IMPORTS).await?;
    let id_at = |millis| ImportId::from_parts(millis, 0, hash);
    let resumed = imports
        .iter()
        .rfind(|(id, parts)| **id == id_at(id.millis()) && all_have(parts, ImportStatus::Imported));
    Ok(resumed.map_or_else(|| id_at(context.now_ms()), |(id, _parts)| *id))
}

fn fingerprint(orders: &[FileOrder]) -> u64 {
    let mut hasher = blake3::Hasher::new();
    let mut hash = [0; 8];
    for entry in orders {
        hasher.update(&entry.performance.0.to_be_bytes()).update(entry.reference.as_bytes());
    }
    hasher.finalize_xof().fill(&mut hash);
    u64::from_be_bytes(hash)
}

fn authorized_venues(context: &RequestContext, seller: OrganizationId) -> Result<BTreeSet<u32>, Problem> {
    let grant = context.authorize(Permission::EditOrders, Resource::AnyVenueOf(seller))?;
    let catalog = context.replica().catalog_cache().read();
    let venues = catalog.venues_played_by(seller).map(VenueId::partition);
    Ok(venues.filter(|venue| grant.covers(seller.owner(), Some(*venue))).collect())
}

/// Returns the parts of up to `limit` imports from each venue.
async fn fetch(
    replica: &Replica,
    seller: OrganizationId,
    venues: BTreeSet<u32>,
    before: Option<ImportId>,
    limit: usize,
) -> Result<BTreeMap<ImportId, Vec<ImportRecord>>, Problem> {
    let mut queries = Vec::new();
    for venue in venues {
        let query = ImportsQuery::new(venue, seller, before, limit);
        queries.push(replica.context().query_owner(replica.id(), Partition::Venue(venue), query));
    }
    let mut imports = BTreeMap::<ImportId, Vec<ImportRecord>>::new();
    for part in try_join_all(queries).await?.into_iter().flatten() {
        imports.entry(part.key.id).or_default().push(part);
    }
    Ok(imports)
}

fn all_have(parts: &[ImportRecord], status: ImportStatus) -> bool {
    parts.iter().all(|part| part.status == status)
}

/// `parts` must not be empty.
fn summarize(parts: &[ImportRecord]) -> OrderImportSummary {
    let status = if all_have(parts, ImportStatus::Imported) {
        "imported"
    } else if all_have(parts, ImportStatus::Undone) {
        "undone"
    } else {
        "undoing"
    };
    OrderImportSummary {
        id: parts[0].key.id,
        name: parts[0].name.clone(),
        created_at: format_timestamp(parts[0].key.id.millis()),
        status: status.to_owned(),
        orders: parts.iter().map(|part| part.orders).sum(),
        tickets: parts.iter().map(|part| part.tickets).sum(),
        kept_orders: parts.iter().map(|part| part.kept_orders).sum(),
    }
}
