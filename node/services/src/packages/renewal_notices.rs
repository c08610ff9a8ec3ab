//! The worker that prepares and ends renewals, and queues their invitations and reminders.
//!
//! A message's id is derived from its renewal, so a new leader sends no duplicates.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::future::join_all;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::packages::{
    Package, PackageAction, PackageDefinition, RENEWALS_PER_STEP, Renewal, RenewalStatus,
};
use marquee_ledger::{PackageId, RenewalId, RequestKey};
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::{self, DirectEmail, DirectSubject};
use marquee_state::organizations::{Capability, Permission};

use super as packages;
use super::RenewalPrices;
use crate::box_office::read_ledger;
use crate::context::quotas::Quotas;
use crate::holds::use_cases::random_secret;
use crate::sales::SalesService;
use crate::{Problem, RequestContext, kinds};

const CHECK_INTERVAL: Duration = Duration::from_secs(2);
const DAY_MS: u64 = 24 * 60 * 60 * 1_000;
/// The reminder is sent this long before the deadline.
const REMINDER_MS: u64 = 3 * DAY_MS;
/// Values of [`Renewal::notices`].
const INVITED: u8 = 1;
const REMINDED: u8 = 2;

/// The state of each package when all its renewals had their due e-mails.
type Notified = BTreeMap<PackageId, NoticeInputs>;

/// The values whose change can make another e-mail due.
#[derive(PartialEq, Eq)]
struct NoticeInputs {
    renewal_count: u32,
    are_reminders_due: bool,
    /// A new price of the series or of a performance can let more subscribers renew.
    definition: PackageDefinition,
    performance_versions: Vec<u64>,
}

/// Serves the group's renewals whenever this node is its leader.
#[compile_once]
pub async fn run_renewal_worker(selling: SalesService) {
    let worker = selling.0.replica.register_worker("renewals");
    let start = || async {
        let mut notified = Notified::new();
        loop {
            if let Err(problem) = worker.try_round(process_packages(&selling, &mut notified)).await {
                tracing::warn!(error = %problem.message(), "failed to process season ticket renewals; will retry");
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    };
    worker.run_on_leader(start).await;
}

/// E-mails one subscriber's invitation. Runs on the venue's leader.
///
/// # Errors
/// If the caller is not authorized, the renewal is not open or cannot be bought, or the recipient's daily quota is used up.
#[compile_once]
pub async fn resend_invitation(
    context: &RequestContext,
    key: Option<RequestKey>,
    package: PackageId,
    id: RenewalId,
) -> Result<(), Problem> {
    let seller = packages::authorize_package(context, Permission::EditOrders, package).await?.package.seller;
    context.require_capability(Capability::Operate, seller)?;
    let offer = packages::public_package(context.node(), package).await?;
    let is_open = offer.package.accepts_renewals(context.now_ms());
    let renewal = context.replica().snapshot()?.ledger()?.renewal(package, id).map_err(Failure::from)?;
    let renewal = renewal.ok_or_else(|| Problem::not_found("renewal"))?;
    if renewal.status != RenewalStatus::Open || !is_open {
        return Err(Problem::new(kinds::RENEWAL_CLOSED));
    }
    if !RenewalPrices::load(context.selling(), &offer)?.can_be_bought(&renewal) {
        return Err(Problem::invalid("", "the subscriber has no seat that was kept and has a price"));
    }
    let attempt = key.map_or_else(|| random_secret().0, |key| key.id);
    let queued =
        queue_email(context.replica(), &renewal, DirectSubject::RenewalInvitation(package, id), attempt);
    Quotas::for_imported_order(context.node(), seller, &renewal.buyer.email).enforce(key, queued).await
}

/// A failure for one package does not hold up the others.
async fn process_packages(selling: &SalesService, notified: &mut Notified) -> Result<(), Problem> {
    let mut result = Ok(());
    for package in read_packages(&selling.0.replica)? {
        result = process_package(selling, &package, notified).await.and(result);
    }
    result
}

fn read_packages(replica: &Replica) -> Result<Vec<Package>, Failure> {
    let snapshot = replica.snapshot()?;
    let ledger = snapshot.ledger()?;
    let mut found = Vec::new();
    for venue in ledger.venues_with_office_records()? {
        if ledger.migration_state(venue)?.is_selling() {
            found.extend(ledger.packages(venue)?);
        }
    }
    Ok(found)
}

async fn process_package(
    selling: &SalesService,
    package: &Package,
    notified: &mut Notified,
) -> Result<(), Problem> {
    let replica = &selling.0.replica;
    let now_ms = replica.now_ms();
    if package.has_due_step(now_ms) {
        return packages::advance_renewals(replica, package.id).await;
    }
    let can_send = package.invites
        && package.accepts_renewals(now_ms)
        && replica.context().queues_email()
        && !package.definition.performances.iter().any(|id| selling.is_online_sale_stopped(*id));
    if !can_send {
        notified.remove(&package.id);
        return Ok(());
    }
    let dates = package.definition.performances.iter().filter_map(|id| selling.performance_or_draft(*id));
    let inputs = NoticeInputs {
        renewal_count: package.renewal_count,
        are_reminders_due: !package.accepts_renewals(now_ms + REMINDER_MS),
        definition: package.definition.clone(),
        performance_versions: dates.map(|date| date.stamp.version).collect(),
    };
    if notified.get(&package.id) != Some(&inputs) {
        // A queued e-mail is given up after a few days, so none is queued while its link would not work.
        let offer = read_ledger(replica, |ledger| ledger.package_offer(package.clone(), now_ms))?;
        if !offer.dates.is_empty()
            && let Some(offer) = packages::published(selling, offer)
        {
            let prices = RenewalPrices::load(selling, &offer)?;
            notify_subscribers(replica, package, &prices, now_ms).await?;
            notified.insert(package.id, inputs);
        }
    }
    Ok(())
}

async fn notify_subscribers(
    replica: &Replica,
    package: &Package,
    prices: &RenewalPrices,
    now_ms: u64,
) -> Result<(), Problem> {
    let due = if package.accepts_renewals(now_ms + REMINDER_MS) { INVITED } else { REMINDED };
    // A late invitation replaces the reminder that would follow within a day.
    let notices = if package.accepts_renewals(now_ms + REMINDER_MS + DAY_MS) { INVITED } else { REMINDED };
    let mut after = None;
    loop {
        let mut batch = read_ledger(replica, |ledger| ledger.renewals(package.id, after, RENEWALS_PER_STEP))?;
        let Some(last) = batch.last() else { return Ok(()) };
        after = Some(last.id);
        batch.retain(|renewal| {
            renewal.status == RenewalStatus::Open
                && renewal.notices < due
                && !renewal.buyer.email.is_empty()
                && prices.can_be_bought(renewal)
        });
        let mut emails = Vec::new();
        for renewal in &batch {
            if read_ledger(replica, |ledger| ledger.renewal_awaits_payment(renewal))? {
                continue;
            }
            let about = match renewal.notices {
                0 => DirectSubject::RenewalInvitation(package.id, renewal.id),
                _invited => DirectSubject::RenewalReminder(package.id, renewal.id),
            };
            emails.push(queue_email(replica, renewal, about, renewal.notices.into()));
        }
        join_all(emails).await.into_iter().collect::<Result<(), Problem>>()?;
        if !batch.is_empty() {
            let renewals = batch.iter().map(|renewal| renewal.id).collect();
            packages::submit(replica, None, package.id, PackageAction::Notified { renewals, notices })
                .await?;
        }
        tokio::task::yield_now().await;
    }
}

/// Queues at most one e-mail for each `attempt`.
async fn queue_email(
    replica: &Replica,
    renewal: &Renewal,
    about: DirectSubject,
    attempt: u128,
) -> Result<(), Problem> {
    let Ok(to) = renewal.buyer.email.parse::<EmailAddress>() else { return Ok(()) };
    // Going live resets the invitations, which must then be sent again.
    let is_test = u8::from(replica.context().has_test_payments());
    let draft = DirectEmail::new(
        to,
        &renewal.buyer.language,
        about,
        &[b"renewal", &renewal.secret.0.to_be_bytes(), &attempt.to_be_bytes(), &[is_test]],
    );
    let answer = replica.submit(None, messages::Command::Queue(Box::new(draft))).await?;
    answer.map(drop).map_err(|refusal| Problem::unexpected(&refusal))
}
