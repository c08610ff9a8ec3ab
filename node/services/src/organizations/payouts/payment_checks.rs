//! The worker that sets and lifts [`PaymentBlock`]s.
//!
//! A rejected charge or a webhook only requests a check, on the node that saw it. The gateway's responses to that check
//! decide, so neither a buyer nor an outage can close a shop. The leader of the directory's group also checks blocked
//! and connected accounts by itself.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use marquee_compile_once::compile_once;
use marquee_ledger::OrganizationId;
use marquee_state::catalog::cache::{CatalogIndex, CatalogUsage};
use marquee_state::directory::DIRECTORY_GROUP;
use marquee_state::organizations::{Edit, Organization, PaymentBlock, PlatformFee};
use tokio::time::{Instant, sleep};

use super::payment_blocks::{blocked_sellers, top_prices};
use crate::operations::{Condition, ConditionKind};
use crate::organizations::owner_notices::{OwnerNotice, notify_payment_problem};
use crate::organizations::{fee_for, record_or_implicit};
use crate::payments::payouts::ready_account;
use crate::{NodeServices, Problem};

/// Each round checks at most one seller.
const ROUND_INTERVAL: Duration = Duration::from_secs(1);
/// The pause before a failed check is repeated to confirm it.
const CONFIRMATION_DELAY: Duration = Duration::from_secs(1);
/// Minimum interval between two checks of one seller.
const CHECK_INTERVAL_MIN: Duration = Duration::from_secs(5);
/// The pause after a check without a result.
const RETRY_DELAY: Duration = Duration::from_secs(60);
/// A block is checked at intervals of a quarter of its age, up to this.
const BLOCKED_INTERVAL_MAX: Duration = Duration::from_secs(15 * 60);
/// The interval for a working account, in case a webhook was lost.
const ROUTINE_INTERVAL: Duration = Duration::from_secs(24 * 3_600);
/// Owners get at most one notice of rejected charges in each period of this length.
const NOTICE_PERIOD_MS: u64 = 24 * 3_600_000;

/// Runs the checks forever.
#[compile_once]
pub async fn run_payment_checks(node: &dyn NodeServices) {
    let mut schedule = Schedule::default();
    loop {
        sleep(ROUND_INTERVAL).await;
        report_rejections(node);
        report_card_testing(node);
        // A confined box office cannot change organizations. The full node that relays its charges checks them.
        if node.is_confined_box_office() {
            continue;
        }
        let Some(seller) = schedule.next_due(node) else { continue };
        let is_suspect = schedule.requests.remove(&seller).unwrap_or(false);
        let record = record_or_implicit(&node.replica().catalog_cache().read(), seller);
        let inputs = Inputs::read(node, &record);
        let mut pause = CHECK_INTERVAL_MIN;
        if let Err(error) = check_seller(node, &record, inputs.has_fee, is_suspect).await {
            tracing::warn!(%seller, ?error, "failed to check whether a seller can be paid; will retry");
            schedule.requests.insert(seller, is_suspect);
            pause = RETRY_DELAY;
        }
        schedule.checked.insert(seller, LastCheck { at: Instant::now(), pause, inputs });
    }
}

#[derive(Default)]
struct Schedule {
    /// The sellers to check, each with whether one of its charges was rejected.
    requests: BTreeMap<OrganizationId, bool>,
    checked: BTreeMap<OrganizationId, LastCheck>,
}

struct LastCheck {
    at: Instant,
    /// The minimum time until the next check.
    pause: Duration,
    inputs: Inputs,
}

/// The facts about a seller whose change calls for another check.
#[derive(PartialEq, Eq)]
struct Inputs {
    account: Option<String>,
    has_fee: bool,
    usage: CatalogUsage,
}

impl Inputs {
    fn read(node: &dyn NodeServices, seller: &Organization) -> Self {
        let settings = node.replica().context().settings();
        Self {
            account: ready_account(seller, node.selling().gateway_name()).map(str::to_owned),
            has_fee: fee_for(seller, &settings.cluster.organizations) != PlatformFee::default(),
            usage: node.replica().catalog_cache().read().usage(seller.id.owner()),
        }
    }
}

impl Schedule {
    /// Returns the seller to check now. Routine checks come last; otherwise, the one that has waited longest is first.
    fn next_due(&mut self, node: &dyn NodeServices) -> Option<OrganizationId> {
        let context = node.replica().context();
        let now_ms = node.replica().now_ms();
        for (seller, is_suspect) in context.merchants.take_requests() {
            *self.requests.entry(seller).or_default() |= is_suspect;
        }
        let mut due: Vec<(bool, OrganizationId)> =
            self.requests.keys().map(|seller| (false, *seller)).collect();
        if context.replica(DIRECTORY_GROUP).is_some_and(|replica| replica.is_leader()) {
            let catalog = node.replica().catalog_cache().read();
            for seller in catalog.organizations().all() {
                let block = catalog.organizations().supplement(seller.id).payment_block.as_ref();
                let interval = match block {
                    Some(block) => Duration::from_millis(now_ms.saturating_sub(block.since_ms) / 4)
                        .min(BLOCKED_INTERVAL_MAX),
                    None if ready_account(seller, node.selling().gateway_name()).is_some() => {
                        ROUTINE_INTERVAL
                    }
                    None => continue,
                };
                let last = self.checked.get(&seller.id);
                if last.is_none_or(|last| {
                    last.at.elapsed() >= interval || last.inputs != Inputs::read(node, seller)
                }) {
                    due.push((block.is_none(), seller.id));
                }
            }
        }
        let ready = due.into_iter().filter_map(|(is_routine, seller)| {
            let last = self.checked.get(&seller);
            let is_ready = last.is_none_or(|last| last.at.elapsed() >= last.pause);
            is_ready.then_some((is_routine, last.map(|last| last.at), seller))
        });
        ready.min().map(|(_is_routine, _at, seller)| seller)
    }
}

/// Reports the accounts that keep rejecting charges without being blocked.
fn report_rejections(node: &dyn NodeServices) {
    let replica = node.replica();
    let kind = ConditionKind::PaymentsRejected;
    let signals = &replica.context().merchants;
    for block in replica.catalog_cache().read().organizations().payment_blocks() {
        // One seller's block of a currency does not explain the other rejections on the operator's account.
        if block.account.is_some() || block.is_shared() {
            signals.clear_rejections(block.account.as_deref());
        }
    }
    let conditions = signals.rejecting_accounts().into_iter().map(|(account, count)| {
        Condition::new(kind, replica.clock_ms()).with_subject(&account).with_amount(count)
    });
    node.health().report(kind, conditions.collect());
}

fn report_card_testing(node: &dyn NodeServices) {
    let replica = node.replica();
    let kind = ConditionKind::CardTesting;
    let venues = replica.context().merchants.card_testing.suspected_venues(replica.clock_ms());
    let conditions = venues.into_iter().filter_map(|number| {
        let venue = replica.catalog_cache().read().venue_by_number(number)?.id;
        Some(Condition::new(kind, replica.clock_ms()).with_subject(&venue.to_string()))
    });
    node.health().report(kind, conditions.collect());
}

async fn check_seller(
    node: &dyn NodeServices,
    seller: &Organization,
    has_fee: bool,
    is_suspect: bool,
) -> Result<(), Problem> {
    let id = seller.id;
    let now_ms = node.replica().now_ms();
    let gateway = node.selling().gateway_name();
    let (stored, prices) = {
        let catalog = node.replica().catalog_cache().read();
        let prices = top_prices(&catalog, now_ms, &mut catalog.unfinished_organization_schedule(id, now_ms))
            .remove(&id)
            .unwrap_or_default();
        (catalog.organizations().supplement(id).payment_block.clone(), prices)
    };
    let outbox = node.outbox();
    let account = ready_account(seller, gateway);
    let is_suspect = is_suspect || stored.is_some();
    let found = outbox.probe_merchant(gateway, account, &prices, has_fee, is_suspect).await?;
    if found.clone().map(|block| block.continuing(stored.as_ref(), now_ms)) == stored {
        // The check confirms no payment, so it misses an account that rejects only the confirmation.
        if is_suspect && stored.is_none() && node.replica().context().merchants.keeps_failing(account, id) {
            notify_payment_problem(node, OwnerNotice::PaymentsRejected, id, now_ms / NOTICE_PERIOD_MS).await;
        }
        return Ok(());
    }
    if found.is_some() {
        sleep(CONFIRMATION_DELAY).await;
        if outbox.probe_merchant(gateway, account, &prices, has_fee, true).await? != found {
            return Ok(());
        }
    }
    let edit = Edit::PaymentBlock(found.clone());
    // The owners are notified even if the response is lost, provided that the block has arrived.
    let result = node.organizations().submit_validated(None, None, id, edit).await;
    if stored.is_none() {
        let has_block =
            |catalog: &CatalogIndex| catalog.organizations().supplement(id).payment_block.is_some();
        node.replica().context().await_catalog(&has_block).await;
        for (seller, since_ms) in sellers_to_notify(node, id) {
            notify_payment_problem(node, OwnerNotice::PaymentsBlocked, seller, since_ms).await;
        }
    }
    result?;
    match found {
        Some(PaymentBlock { reason, .. }) => {
            tracing::error!(seller = %id, reason = reason.name(), "paused a seller's online payments until the gateway accepts them");
        }
        None => tracing::info!(seller = %id, "resumed a seller's online payments"),
    }
    Ok(())
}

/// Returns the sellers that a seller's block affects, each with the start of the block.
fn sellers_to_notify(node: &dyn NodeServices, id: OrganizationId) -> BTreeSet<(OrganizationId, u64)> {
    let catalog = node.replica().catalog_cache().read();
    let Some(block) = catalog.organizations().payment_block(id) else { return BTreeSet::new() };
    let mut sellers = blocked_sellers(&catalog, node.replica().now_ms());
    sellers.retain(|(_seller, other)| *other == block);
    sellers.push((id, block));
    sellers.into_iter().map(|(seller, block)| (seller, block.since_ms)).collect()
}
