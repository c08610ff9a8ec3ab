//! Compares a file's subscribers with the renewals of a series, and imports the new ones.

use std::collections::BTreeSet;

use marquee_cluster::queries::indexed::Selection;
use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::PackageId;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::packages::{RenewalStatus, Subscriber};
use marquee_state::organizations::Permission;
use marquee_state::partition::Partition;

use super::customers::{ImportedPerson, join_customer_details};
use super::{ImportOptions, ImportReport, PREVIEW_ROWS, allowance};
use crate::context::quotas::Quotas;
use crate::imports::queries::ImportedSubscribersQuery;
use crate::privacy::erased_people::ErasedPeople;
use crate::{Problem, RequestContext, kinds, packages};

/// Previews or imports subscribers, each with their line number. `report` has the errors from reading the file, and is
/// returned with the numbers of new and imported subscribers.
///
/// # Errors
/// If the caller is not authorized, the renewal period is over, a row has an error, or there are too many e-mail
/// addresses.
#[compile_once]
pub async fn import_subscriber_file(
    context: &RequestContext,
    id: PackageId,
    subscribers: Vec<(usize, Subscriber)>,
    report: ImportReport,
    options: ImportOptions,
) -> Result<ImportReport, Problem> {
    let package = packages::authorize_package(context, Permission::EditCatalog, id).await?.package;
    if !package.accepts_renewals(context.now_ms()) {
        return Err(Problem::new(kinds::RENEWAL_CLOSED));
    }
    let known = packages::list_renewals(context, id).await?;
    let mut kept = BTreeSet::new();
    for renewal in known.iter().filter(|renewal| renewal.status != RenewalStatus::Released) {
        kept.extend(
            renewal.seats.iter().map(|seat| seat.0).filter(|seat| matches!(seat, SeatOrArea::Seat(_))),
        );
    }
    // An erasure deletes the renewal but not the subscription, whose seats therefore keep an old file's row out.
    let mut renewed = BTreeSet::new();
    for subscription in
        packages::list_subscriptions(context, id).await?.iter().filter(|known| known.is_renewed)
    {
        renewed.extend(
            subscription.seats.iter().map(|seat| seat.0).filter(|seat| matches!(seat, SeatOrArea::Seat(_))),
        );
    }
    let mut report = report;
    let mut new = Vec::new();
    let mut ids = BTreeSet::new();
    let imported = find_imported(context.replica(), id, &subscribers).await?;
    let erased = ErasedPeople::fetch(context.replica(), package.seller).await?;
    let venues = allowance::venues(context.replica(), package.seller);
    let mut selection = Selection::new(Some(package.seller), venues);
    for ((line, mut subscriber), is_imported) in subscribers.into_iter().zip(imported) {
        if let Err(refusal) = subscriber.check() {
            report.add_error(line, "name", refusal.to_string());
        } else if !ids.insert(subscriber.renewal_id(id)) {
            let detail = "another subscriber has the same name, e-mail address and standing tickets";
            report.add_error(line, "name", detail.to_owned());
        } else if is_imported {
            report.tickets.imported += 1;
        } else if erased.contains(&subscriber.buyer, &subscriber.contact, None)
            && !erased.has_returned(context.replica(), &mut selection, &subscriber).await
        {
            report.tickets.skipped += 1;
            report.erased_lines.insert(line);
        } else if subscriber.seats.iter().any(|seat| kept.contains(&seat.0)) {
            let detail = "one of this subscriber's seats belongs to another renewal: release that first, or correct its \
                customer's name and e-mail address";
            report.add_error(line, "seat", detail.to_owned());
        } else if subscriber.seats.iter().any(|seat| renewed.contains(&seat.0)) {
            let detail = "one of this subscriber's seats was already renewed: remove the row if they have renewed or \
                were erased, or else give them another seat";
            report.add_error(line, "seat", detail.to_owned());
        } else {
            context.locale().tag().clone_into(&mut subscriber.buyer.language);
            new.push((line, subscriber));
        }
    }
    // Each subscriber without an e-mail address becomes a customer of their own.
    let records = new
        .iter_mut()
        .filter(|(_line, subscriber)| !subscriber.buyer.email.is_empty() && !subscriber.contact.is_empty())
        .map(|(line, Subscriber { buyer, contact, .. })| ImportedPerson { line: *line, buyer, contact })
        .collect();
    join_customer_details(context.replica(), id.partition(), package.seller, records, &mut report).await?;
    let new: Vec<Subscriber> = new.into_iter().map(|(_line, subscriber)| subscriber).collect();
    let emails = new.iter().filter(|subscriber| !subscriber.buyer.email.is_empty()).count();
    let left = allowance::remaining(context.replica(), package.seller).await;
    if emails > left {
        let detail = format!(
            "the new e-mail addresses ({emails}) exceed your remaining allowance ({left}): ask the operator to raise it, or remove the column"
        );
        return Err(Problem::invalid("email", &detail));
    }
    if options.is_dry_run {
        report.tickets.new = new.len();
    } else if report.error_count > 0 && !options.skips_errors {
        return Err(report.into_problem());
    } else {
        report.tickets.imported += new.len();
        let quotas = Quotas::for_order_import(context.node(), package.seller, emails as u32);
        quotas.enforce(None, packages::import_subscribers(context, id, new)).await?;
    }
    Ok(report)
}

/// Returns for each subscriber whether the ledger would skip them.
async fn find_imported(
    replica: &Replica,
    id: PackageId,
    subscribers: &[(usize, Subscriber)],
) -> Result<Vec<bool>, Problem> {
    let mut imported = Vec::new();
    for chunk in subscribers.chunks(PREVIEW_ROWS) {
        let chunk = chunk.iter().map(|(_line, subscriber)| subscriber.clone()).collect();
        let query = ImportedSubscribersQuery::new(id, chunk);
        let partition = Partition::Venue(id.partition());
        imported.extend(replica.context().query_owner(replica.id(), partition, query).await?);
    }
    Ok(imported)
}
