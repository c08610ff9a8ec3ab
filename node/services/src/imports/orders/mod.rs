//! Previews, imports, lists and undoes orders that another system sold.
//!
//! A call works until its deadline and returns its progress. The ledger recognizes imported rows, so repeating the
//! call continues on any node, and no node stores the file.

mod allowance;
mod customers;
mod file_order;
mod history;
mod people;
mod report;
mod subscribers;
mod unlisted;

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::join_all;
use marquee_cluster::audit_notes;
use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::ids::ImportId;
use marquee_ledger::imports::{ImportBatch, ImportKey, ImportedOrder, RowVerdict};
use marquee_ledger::{Command, OrganizationId, Outcome, PerformanceId};
use marquee_state::organizations::{Permission, Resource};
use marquee_state::partition::Partition;
use tokio::time::Instant;

pub use self::file_order::{AttendeeEmails, FileOrder};
pub use self::history::{OrderImportSummary, list_imports, undo_import};
pub use self::people::{People, contradicts, join_details};
pub use self::report::{ImportReport, OrderImportCounts};
pub use self::subscribers::import_subscriber_file;
pub use self::unlisted::UnlistedTickets;
use crate::context::quotas::{IMPORT_EMAILS_PER_SELLER, Quotas};
use crate::imports::queries::ImportPreviewQuery;
use crate::organizations::suspension;
use crate::privacy::erased_people::ErasedPeople;
use crate::sales::SalesError;
use crate::sales::input::validate_line;
use crate::{Problem, RequestContext, kinds};

/// A preview query ends after this many rows, or at the first new performance after a quarter of them.
const PREVIEW_ROWS: usize = 10_000;
/// The number of buyers that are compared with the erased people before other tasks get a turn.
const BUYERS_PER_TURN: usize = 1_000;
const NAME_CHARS_MAX: usize = 100;

/// The options of [`import_orders`].
#[derive(Debug, Default)]
pub struct ImportOptions {
    /// The import's name in the list.
    pub name: String,
    /// Whether to stop after the preview.
    pub is_dry_run: bool,
    /// Whether to import the other rows if some have errors.
    pub skips_errors: bool,
    /// Whether buyers get their new tickets by e-mail.
    pub sends_email: bool,
}

/// The result of [`import_orders`].
#[derive(Debug)]
pub struct ImportProgress {
    /// `None` if the call changed nothing.
    pub id: Option<ImportId>,
    /// Whether no changes remain.
    pub is_complete: bool,
    /// The orders that this call imported silently, because their recipient's daily quota was used up.
    pub not_emailed: usize,
    /// The orders that lose their e-mail address, because the seller's allowance is used up.
    pub over_allowance: usize,
    /// `None` if the call did not compare the file with earlier imports.
    pub unlisted: Option<UnlistedTickets>,
    /// Covers the whole file.
    pub report: ImportReport,
}

/// Previews the orders, and imports them until the deadline. `report` has the errors from reading the file.
///
/// # Errors
/// If the caller is not authorized, a row has an error, the e-mail quota is used up, or a venue does not respond.
/// `import-conflict` if the orders are from an earlier call and [cannot be reused](can_reuse).
#[compile_once]
pub async fn import_orders(
    context: &RequestContext,
    seller: OrganizationId,
    orders: &mut [FileOrder],
    report: ImportReport,
    options: ImportOptions,
    deadline: Instant,
) -> Result<ImportProgress, Problem> {
    let options = ImportOptions { name: validate_line(&options.name, "name", NAME_CHARS_MAX)?, ..options };
    authorize(context, seller, orders)?;
    remove_erased_buyers(context.replica(), seller, orders).await?;
    let mut report = report;
    let mut unlisted = None;
    if needs_preview(context, seller, orders, &options).await? {
        if orders.iter().any(FileOrder::is_dropped) {
            return Err(Problem::new(kinds::IMPORT_CONFLICT)
                .detail("the import cannot continue: send the file again"));
        }
        preview(context.replica(), orders).await?;
        allowance::apply_allowance(context.replica(), seller, orders).await;
        customers::join_order_details(context.replica(), seller, orders, &mut report).await?;
        unlisted = unlisted::find_unlisted(context.replica(), orders).await?;
    }
    let emails = orders.iter().filter(|entry| entry.has_new_recipient()).count();
    if options.sends_email && emails > IMPORT_EMAILS_PER_SELLER as usize {
        let detail = format!(
            "at most {IMPORT_EMAILS_PER_SELLER} orders can be e-mailed per day, but {emails} are new"
        );
        return Err(Problem::invalid("send_email", &detail));
    }
    if !options.is_dry_run && !options.skips_errors {
        let previewed = report.clone().with_verdicts(orders);
        if previewed.error_count > 0 {
            return Err(previewed.into_problem());
        }
    }
    let mut id = None;
    if !options.is_dry_run && orders.iter().any(FileOrder::is_pending) {
        let import = history::choose_id(context, seller, orders).await?;
        audit_notes::note_change(Some(seller), format!("import={import} send_email={}", options.sends_email));
        let mut pending: Vec<&mut FileOrder> = orders.iter_mut().filter(|entry| entry.is_pending()).collect();
        let mut done = 0;
        while done < pending.len() && (done == 0 || Instant::now() < deadline) {
            let key = ImportKey::new(pending[done].venue(), seller, import);
            done += submit_batch(context, key, &options, &mut pending[done..]).await?;
        }
        id = Some(import);
    }
    let is_complete = !orders.iter().any(FileOrder::is_pending);
    let not_emailed =
        orders.iter_mut().map(|entry| usize::from(std::mem::take(&mut entry.exceeds_email_quota))).sum();
    let over_allowance = orders.iter().filter(|entry| entry.exceeds_allowance).count();
    Ok(ImportProgress {
        id,
        is_complete,
        not_emailed,
        over_allowance,
        unlisted,
        report: report.with_verdicts(orders),
    })
}

/// Returns whether [`import_orders`] can continue with the orders of an earlier call. If not, the caller must read the
/// file again, because a preview needs the orders that were dropped.
///
/// # Errors
/// If a venue does not respond.
#[compile_once]
pub async fn can_reuse(
    context: &RequestContext,
    seller: OrganizationId,
    orders: &[FileOrder],
    options: &ImportOptions,
) -> Result<bool, Problem> {
    Ok(!orders.iter().any(FileOrder::is_dropped) || !needs_preview(context, seller, orders, options).await?)
}

fn authorize(context: &RequestContext, seller: OrganizationId, orders: &[FileOrder]) -> Result<(), Problem> {
    let performances: BTreeSet<PerformanceId> = orders.iter().map(|entry| entry.performance).collect();
    for id in performances {
        if context.authorize(Permission::EditOrders, Resource::Performance(id))?.organization != seller {
            return Err(Problem::not_found("performance"));
        }
        if suspension::is_suspended(&context.replica().catalog_cache().read(), id) {
            return Err(SalesError::Suspended.into());
        }
    }
    Ok(())
}

/// Runs in every call, because somebody may be erased between two calls.
async fn remove_erased_buyers(
    replica: &Replica,
    seller: OrganizationId,
    orders: &mut [FileOrder],
) -> Result<(), Problem> {
    let erased = ErasedPeople::fetch(replica, seller).await?;
    for chunk in orders.chunks_mut(BUYERS_PER_TURN) {
        for entry in chunk {
            entry.remove_erased_buyer(&erased);
            entry.remove_erased_attendees(&erased);
        }
        tokio::task::yield_now().await;
    }
    Ok(())
}

/// A preview in every call would take quadratic time, and the ledger decides each row again when it imports it.
/// Only e-mail quotas depend on current verdicts: another node may have imported and charged some rows meanwhile.
async fn needs_preview(
    context: &RequestContext,
    seller: OrganizationId,
    orders: &[FileOrder],
    options: &ImportOptions,
) -> Result<bool, Problem> {
    Ok(options.is_dry_run || options.sends_email || !is_in_progress(context, seller, orders).await?)
}

/// Returns whether an earlier call has submitted some of these orders, and its import has not been undone since.
async fn is_in_progress(
    context: &RequestContext,
    seller: OrganizationId,
    orders: &[FileOrder],
) -> Result<bool, Problem> {
    let Some(earlier) = orders.iter().find_map(|entry| entry.submitted_in) else { return Ok(false) };
    Ok(history::choose_id(context, seller, orders).await? == earlier)
}

/// Sorts the orders for the import, and sets their verdicts.
async fn preview(replica: &Replica, orders: &mut [FileOrder]) -> Result<(), Problem> {
    // Canceled rows come first, because they may free seats.
    orders.sort_by_cached_key(|entry| {
        (entry.venue(), entry.performance, entry.rows.iter().all(|row| row.is_valid))
    });
    let mut areas = BTreeMap::<PerformanceId, Vec<u32>>::new();
    let mut done = 0;
    while done < orders.len() {
        let count = preview_length(&orders[done..]);
        let chunk = &mut orders[done..done + count];
        let query = ImportPreviewQuery::new(chunk.iter().map(|entry| entry.expect_order().clone()).collect());
        let partition = Partition::Venue(chunk[0].venue());
        let answer = replica.context().query_owner(replica.id(), partition, query).await?;
        for (id, vacancies) in answer.areas {
            areas.entry(id).or_insert(vacancies);
        }
        for (entry, mut verdicts) in chunk.iter_mut().zip(answer.verdicts) {
            let vacancies = areas.entry(entry.performance).or_default();
            count_area_tickets(entry.expect_order(), &mut verdicts, vacancies);
            entry.set_verdicts(&verdicts, None);
        }
        done += count;
    }
    Ok(())
}

/// Returns the number of orders for the next query.
fn preview_length(orders: &[FileOrder]) -> usize {
    let mut rows = 0;
    let last = orders.windows(2).position(|pair| {
        rows += pair[0].rows.len();
        let is_same_performance = pair[0].performance == pair[1].performance;
        let rows_max = if is_same_performance { PREVIEW_ROWS } else { PREVIEW_ROWS / 4 };
        pair[0].venue() != pair[1].venue() || rows >= rows_max
    });
    last.map_or(orders.len(), |last| last + 1)
}

/// Detects a full area whose rows are spread over several queries.
fn count_area_tickets(order: &ImportedOrder, verdicts: &mut [RowVerdict], vacancies: &mut [u32]) {
    for (counted, change) in [(RowVerdict::Canceled, 1), (RowVerdict::Imported, -1)] {
        for (ticket, verdict) in order.tickets.iter().zip(verdicts.iter_mut()) {
            if *verdict == counted
                && let SeatOrArea::Area(area) = ticket.place
                && let Some(free) = vacancies.get_mut(usize::from(area))
            {
                match free.checked_add_signed(change) {
                    Some(left) => *free = left,
                    None => *verdict = RowVerdict::AreaFull,
                }
            }
        }
    }
}

/// Submits as many of the first orders as fit into one command, and returns their number.
async fn submit_batch(
    context: &RequestContext,
    key: ImportKey,
    options: &ImportOptions,
    pending: &mut [&mut FileOrder],
) -> Result<usize, Problem> {
    let mut batch = ImportBatch::new(key, context.account()?.account, options.name.clone());
    let mut emails = 0;
    for entry in pending.iter() {
        if !batch.orders.is_empty()
            && (entry.venue() != key.venue || !batch.has_room_for(entry.expect_order()))
        {
            break;
        }
        emails += u32::from(options.sends_email && entry.has_new_recipient());
        let mut order = entry.expect_order().clone();
        if !order.buyer.email.is_empty() {
            context.locale().tag().clone_into(&mut order.buyer.language);
        }
        batch.orders.push(order);
    }
    let count = batch.orders.len();
    let submission = submit_orders(context, batch, options.sends_email, &mut pending[..count]);
    Quotas::for_order_import(context.node(), key.seller, emails).enforce(None, submission).await?;
    Ok(count)
}

/// Submits the batch of `entries` in sequence. A command e-mails all of its orders or none, so the batch is split
/// around orders whose recipient has had too many e-mails.
async fn submit_orders(
    context: &RequestContext,
    mut batch: ImportBatch,
    sends_email: bool,
    entries: &mut [&mut FileOrder],
) -> Result<(), Problem> {
    let mut charges = Vec::new();
    for entry in entries.iter_mut() {
        if sends_email && entry.has_new_recipient() {
            charges.push(charge_recipient(context, batch.import.seller, entry));
        }
    }
    join_all(charges).await;
    let mut orders = std::mem::take(&mut batch.orders);
    let mut done = 0;
    while done < entries.len() {
        let exceeds_quota = entries[done].exceeds_email_quota;
        let count =
            entries[done..].iter().take_while(|entry| entry.exceeds_email_quota == exceeds_quota).count();
        let mut part = Box::new(batch.clone());
        part.notifies = sends_email && !exceeds_quota;
        part.orders.extend(orders.drain(..count));
        let outcome = submit(context.replica(), Command::ImportOrders(part)).await?;
        let Outcome::OrdersImported(verdicts) = outcome else {
            return Err(Problem::unexpected(&outcome));
        };
        for (entry, verdicts) in entries[done..].iter_mut().zip(verdicts) {
            entry.set_verdicts(&verdicts, Some(batch.import.id));
            // An import that sends e-mail previews all orders again in its next call.
            if !sends_email {
                entry.drop_order();
            }
        }
        done += count;
    }
    Ok(())
}

async fn charge_recipient(context: &RequestContext, seller: OrganizationId, entry: &mut FileOrder) {
    let quotas = Quotas::for_imported_order(context.node(), seller, &entry.expect_order().buyer.email);
    entry.exceeds_email_quota = quotas.count(None).await.is_err();
}

/// The venue's leader paces these commands.
async fn submit(replica: &Replica, command: Command) -> Result<Outcome, Problem> {
    Ok(replica.submit(None, command).await?.result?)
}
