//! Lists the caller's opt-outs from single sellers.
//!
//! They are stored under a hash of the e-mail address and the seller, so they cannot be enumerated. A seller e-mails
//! only about orders and waitlists, so the candidates are the sellers at the venues of the caller's orders and
//! waitlist notifications.

use std::collections::BTreeSet;

use futures_util::future::join_all;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::{OrganizationId, PerformanceId};
use marquee_state::accounts::{Account, shard_of};
use marquee_state::messages::{MailboxId, Topic};

use super::email_preferences::{SELLER_TOPICS, UnsubscribeLink, fetch_opt_outs, seller_mailbox};
use crate::accounts::use_cases::own_account;
use crate::messaging::queries::OrdersByEmailQuery;
use crate::organizations::branding::Branding;
use crate::{Problem, RequestContext};

/// The number of sellers that are looked up concurrently.
const LOOKUP_BATCH_SIZE: usize = 32;

/// An e-mail address's opt-out from one seller.
#[derive(Debug)]
pub struct SellerOptOut {
    /// The organization whose e-mails are stopped.
    pub seller: OrganizationId,
    /// The name under which the seller sends e-mail.
    pub name: String,
    /// The stopped topics. Never empty.
    pub topics: Vec<Topic>,
    /// The link that changes the opt-out.
    pub link: UnsubscribeLink,
}

/// Returns the opt-outs of the caller's current e-mail address. They belong to the mailbox's owner, so an account that
/// has not confirmed its e-mail address gets none. Call it on the account's group.
///
/// # Errors
/// `unauthenticated`, or if a leader is unavailable.
#[compile_once]
pub async fn load_seller_opt_outs(context: &RequestContext) -> Result<Vec<SellerOptOut>, Problem> {
    let account = own_account(context)?;
    let replica = context.replica();
    let mut found = Vec::new();
    if !account.address.is_proved {
        return Ok(found);
    }
    let mailbox = MailboxId::from_email(&account.email);
    let sellers = candidate_sellers(replica, &account).await?;
    for batch in sellers.chunks(LOOKUP_BATCH_SIZE) {
        let mut lookups = Vec::new();
        for &seller in batch {
            lookups.push(fetch_opt_outs(replica, seller_mailbox(mailbox, seller), None));
        }
        let results = join_all(lookups).await;
        for (&seller, opt_outs) in batch.iter().zip(results) {
            let opt_outs = opt_outs?;
            let topics: Vec<Topic> = SELLER_TOPICS.into_iter().filter(|topic| opt_outs.has(*topic)).collect();
            let Some(&topic) = topics.first() else { continue };
            let link = UnsubscribeLink { at: seller_mailbox(mailbox, seller), account: None, topic };
            let name = Branding::for_seller(context.selling(), seller).name;
            found.push(SellerOptOut { seller, name, topics, link });
        }
    }
    Ok(found)
}

/// Reads only indexes and the catalog, so that an offline venue hides no opt-out.
async fn candidate_sellers(replica: &Replica, account: &Account) -> Result<Vec<OrganizationId>, Failure> {
    let query = OrdersByEmailQuery { to: account.email.clone(), limit: usize::MAX };
    let mut orders = replica.query_shard(shard_of(&account.email), query).await?;
    orders.extend(replica.account_order_ids(&replica.snapshot()?, account.id, None, usize::MAX)?);
    let mut venues: BTreeSet<u32> = orders.iter().map(|order| order.partition()).collect();
    let notifications = replica.snapshot()?.messages().notifications(account.id, None, usize::MAX)?;
    for notification in notifications {
        if notification.noted.about.topic() == Some(Topic::Returns) {
            venues.extend(notification.noted.performance.map(PerformanceId::partition));
        }
    }
    if venues.is_empty() {
        return Ok(Vec::new());
    }
    let catalog = replica.catalog_cache().read();
    let sellers: BTreeSet<OrganizationId> = catalog
        .sellers_and_venues()
        .filter_map(|(seller, venue)| venues.contains(&venue.partition()).then_some(seller))
        .collect();
    Ok(sellers.into_iter().collect())
}
