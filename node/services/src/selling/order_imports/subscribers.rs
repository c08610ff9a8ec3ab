//! Compares a file's subscribers with the renewals of a series, and imports the new ones.

use std::collections::BTreeSet;

use marquee_compile_once::compile_once;
use marquee_ledger::PackageId;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::packages::{RenewalStatus, Subscriber};
use marquee_state::organizations::Permission;

use super::{ImportOptions, ImportReport, allowance};
use crate::quotas::Quotas;
use crate::selling::packages;
use crate::{Problem, RequestContext, kinds};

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
    let mut report = report;
    let mut new = Vec::new();
    let mut ids = BTreeSet::new();
    for (line, mut subscriber) in subscribers {
        if let Err(refusal) = subscriber.check() {
            report.add_error(line, "name", refusal.to_string());
        } else if !ids.insert(subscriber.renewal_id(id)) {
            let detail = "another subscriber has the same name, e-mail address and standing tickets";
            report.add_error(line, "name", detail.to_owned());
        } else if known.binary_search_by_key(&subscriber.renewal_id(id), |renewal| renewal.id).is_ok() {
            report.tickets.imported += 1;
        } else if subscriber.seats.iter().any(|seat| kept.contains(&seat.0)) {
            report.add_error(
                line,
                "seat",
                "one of this subscriber's seats belongs to another renewal: release that first".to_owned(),
            );
        } else {
            context.locale().tag().clone_into(&mut subscriber.buyer.language);
            new.push(subscriber);
        }
    }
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
