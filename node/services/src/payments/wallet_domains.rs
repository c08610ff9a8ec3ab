//! Keeps the shop's host names registered with the payment gateway, for the operator and every seller. Apple Pay,
//! Google Pay and Link are offered only on registered domains. A seller's own host name is registered only for the
//! account that takes its charges.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use marquee_cluster::load::WorkClass;
use marquee_compile_once::compile_once;
use marquee_ledger::OrganizationId;
use marquee_payments::GatewayError;
use marquee_state::directory::DIRECTORY_GROUP;
use marquee_state::organizations::HostCheck;
use tokio::time::Instant;

use super::merchants::Merchant;
use crate::NodeServices;
use crate::organizations::host_checks::record_check;
use crate::organizations::payouts::https_host;
use crate::payments::payouts::ready_account;

const ROUND_INTERVAL: Duration = Duration::from_secs(2);
/// Leaves most of the gateway's rate limit to payments.
const REGISTRATIONS_PER_ROUND: usize = 4;
const RETRY_DELAY: Duration = Duration::from_secs(60);
/// A rejection lasts until somebody changes the account or the domain.
const REJECTION_RETRY_DELAY: Duration = Duration::from_secs(6 * 3_600);

/// Returns the domains on which buyers pay any seller: the HTTPS hosts of the shop and of the nodes.
#[must_use]
pub fn wallet_domains(node: &dyn NodeServices) -> BTreeSet<String> {
    let mut domains = shop_domains(node);
    domains.extend(node.geo().all_nodes().iter().filter_map(|node| https_host(&node.url)));
    domains
}

/// Registers the host names while this node leads the directory. A registration is safe to repeat, so the progress
/// is only kept in memory.
#[compile_once]
pub async fn run_wallet_registration(node: &dyn NodeServices) {
    let context = node.replica().context();
    let mut progress = Progress::default();
    let mut settings_changes = context.watch_settings();
    loop {
        // A new API key may belong to another account.
        if settings_changes.has_changed().unwrap_or(false) {
            settings_changes.mark_unchanged();
            progress = Progress::default();
        }
        tokio::time::sleep(ROUND_INTERVAL).await;
        let is_leader = context.replica(DIRECTORY_GROUP).is_some_and(|directory| directory.is_leader());
        let is_busy = context.load.is_shedding(WorkClass::Background) || context.rush.is_rush(Instant::now());
        if !is_leader || is_busy || !context.has_gateway() {
            continue;
        }
        let gateway = node.selling().gateway_name();
        let mut accounts = vec![None];
        for (_organization, payout) in node.outbox().payout_accounts(gateway) {
            if payout.is_ready {
                accounts.push(Some(payout.account));
            }
        }
        let mut wanted = for_every_account(&accounts, &shop_domains(node));
        wanted.extend(seller_registrations(node, gateway));
        for registration in progress.due(wanted, Instant::now()) {
            let result = register(node, gateway, &registration).await;
            if let Err(error) = &result {
                tracing::warn!(?registration, %error, "failed to register a wallet domain; will retry");
            }
            progress.record(registration, result, Instant::now());
        }
    }
}

fn shop_domains(node: &dyn NodeServices) -> BTreeSet<String> {
    node.replica().context().shop_names().urls().filter_map(https_host).collect()
}

fn for_every_account(accounts: &[Option<String>], domains: &BTreeSet<String>) -> BTreeSet<Registration> {
    let registrations = accounts.iter().flat_map(|account| {
        domains.iter().map(move |domain| Registration {
            account: account.clone(),
            domain: domain.clone(),
            claim: None,
        })
    });
    registrations.collect()
}

/// The gateway may fetch a file from the host, so it must work first.
fn seller_registrations(node: &dyn NodeServices, gateway: &str) -> Vec<Registration> {
    let catalog = node.replica().catalog_cache().read();
    let organizations = catalog.organizations();
    let ready = organizations.host_claims().filter(|(_id, claim)| claim.is_ready());
    let registrations = ready.map(|(id, claim)| Registration {
        account: organizations.get(id).and_then(|seller| ready_account(seller, gateway)).map(str::to_owned),
        domain: claim.name.clone(),
        claim: Some((id, claim.claimed_ms)),
    });
    registrations.collect()
}

async fn register(
    node: &dyn NodeServices,
    gateway: &str,
    registration: &Registration,
) -> Result<(), GatewayError> {
    let client =
        node.outbox().require_client(Merchant { gateway, account: registration.account.as_deref() })?;
    let response = client.register_domain(registration.domain.clone()).await;
    let Some((seller, claimed_ms)) = registration.claim else { return response.map(drop) };
    let result = response.and_then(|status| {
        let wallets = status.wallets.into_iter().try_for_each(|(_name, state)| state);
        wallets.map_err(|message| GatewayError::Refused { code: "wallet_inactive".to_owned(), message })
    });
    let claim = node.replica().catalog_cache().read().organizations().host_claim(seller).cloned();
    if let Some(claim) = claim.filter(|claim| claim.claimed_ms == claimed_ms)
        && matches!(result, Ok(()) | Err(GatewayError::Refused { .. }))
        && let Err(error) = record_check(node, seller, &claim, HostCheck::Wallets(result.is_ok())).await
    {
        tracing::warn!(%seller, %error, "failed to store a wallet registration; will repeat it");
        return Err(GatewayError::Busy { retry_after: None });
    }
    result
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Registration {
    /// A connected account, or `None` for the operator's.
    account: Option<String>,
    domain: String,
    /// For a seller's own host name: the seller, and the time of its claim.
    claim: Option<(OrganizationId, u64)>,
}

/// The attempted registrations, each with the time of its retry, or `None` if it succeeded.
#[derive(Default)]
struct Progress(BTreeMap<Registration, Option<Instant>>);

impl Progress {
    /// Also forgets the registrations that are no longer wanted, so that one that returns is repeated.
    fn due(&mut self, wanted: BTreeSet<Registration>, now: Instant) -> Vec<Registration> {
        self.0.retain(|registration, _retry_at| wanted.contains(registration));
        let is_due = |registration: &Registration| {
            self.0.get(registration).is_none_or(|retry_at| retry_at.is_some_and(|at| at <= now))
        };
        let mut due: Vec<Registration> = wanted.into_iter().filter(is_due).collect();
        // First attempts precede retries, and the oldest retry is next, so repeated failures starve nothing.
        due.sort_by_cached_key(|registration| self.0.get(registration).copied());
        due.truncate(REGISTRATIONS_PER_ROUND);
        due
    }

    fn record(&mut self, registration: Registration, result: Result<(), GatewayError>, now: Instant) {
        let is_rejected = matches!(result, Err(GatewayError::Refused { .. }));
        let delay = if is_rejected { REJECTION_RETRY_DELAY } else { RETRY_DELAY };
        self.0.insert(registration, result.err().map(|_error| now + delay));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failing_registrations_take_turns() {
        let mut progress = Progress::default();
        let mut now = Instant::now();
        let domains: BTreeSet<String> =
            (0..2 * REGISTRATIONS_PER_ROUND).map(|number| format!("{number}.test")).collect();
        for _pass in 0..2 {
            let mut attempted = BTreeSet::new();
            for _round in 0..2 {
                for registration in progress.due(for_every_account(&[None], &domains), now) {
                    attempted.insert(registration.domain.clone());
                    progress.record(registration, Err(GatewayError::Busy { retry_after: None }), now);
                }
                now += RETRY_DELAY;
            }
            assert_eq!(attempted, domains);
        }
    }

    #[test]
    fn a_later_name_is_registered_for_every_account_and_failures_are_retried() {
        let mut progress = Progress::default();
        let now = Instant::now();
        let accounts = [None, Some("acct_1".to_owned())];
        let mut domains = BTreeSet::from(["a.test".to_owned()]);
        for registration in progress.due(for_every_account(&accounts, &domains), now) {
            progress.record(registration, Ok(()), now);
        }
        domains.insert("b.test".to_owned());
        let added = accounts.clone().map(|account| Registration {
            account,
            domain: "b.test".to_owned(),
            claim: None,
        });
        assert_eq!(progress.due(for_every_account(&accounts, &domains), now), added);

        let rejection = GatewayError::Refused { code: String::new(), message: String::new() };
        progress.record(added[0].clone(), Err(GatewayError::Busy { retry_after: None }), now);
        progress.record(added[1].clone(), Err(rejection), now);
        assert!(progress.due(for_every_account(&accounts, &domains), now).is_empty());
        assert_eq!(progress.due(for_every_account(&accounts, &domains), now + RETRY_DELAY), added[..1]);
        assert_eq!(progress.due(for_every_account(&accounts, &domains), now + REJECTION_RETRY_DELAY), added);
    }
}
