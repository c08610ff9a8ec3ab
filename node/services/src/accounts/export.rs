//! Reads the caller's personal data for an export.

use std::collections::BTreeSet;

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::customers::contact::ContactDetails;
use marquee_state::accounts::event_lists::EventList;
use marquee_state::accounts::{Account, Follow, Session};
use marquee_state::messages::notifications::RETAINED_PER_ACCOUNT_MAX;
use marquee_state::messages::sms_push::{PhoneMessage, PhoneProfile};
use marquee_state::messages::{Announcement, Notification, OptOuts, ScheduledMessage};
use marquee_state::reviews::entity::Review;
use marquee_state::webhooks::Endpoint;

use crate::messaging::preferences;
use crate::messaging::seller_opt_outs::{SellerOptOut, load_seller_opt_outs};
use crate::privacy::download::Download;
use crate::{Problem, RequestContext};

/// The number of reviews fetched per query.
const REVIEW_BATCH_SIZE: usize = 1_000;

/// The content of an account's export. The stored records contain secrets, which must not be rendered.
pub struct AccountData {
    /// The caller's account.
    pub account: Account,
    /// Current and recently ended sessions.
    pub sessions: Vec<Session>,
    /// The watchlist and other lists.
    pub lists: Vec<EventList>,
    /// Followed events, venues and performers.
    pub follows: Vec<Follow>,
    /// Recent notifications.
    pub notifications: Vec<Notification>,
    /// Recent announcements sent to ticket holders.
    pub announcements: Vec<Announcement>,
    /// Scheduled messages to ticket holders.
    pub scheduled_messages: Vec<ScheduledMessage>,
    /// Registered webhook endpoints.
    pub endpoints: Vec<Endpoint>,
    /// Reviews written by the account.
    pub reviews: Vec<Review>,
    /// Unwanted e-mail topics.
    pub opt_outs: OptOuts,
    /// Unwanted e-mail topics of single sellers.
    pub seller_opt_outs: Vec<SellerOptOut>,
    /// The mobile number, and SMS, push and reminder preferences.
    pub profile: PhoneProfile,
    /// Recent SMS and push messages.
    pub phone_messages: Vec<PhoneMessage>,
    /// The contact details that sellers store under the account's name and confirmed e-mail address.
    pub details: Vec<ContactDetails>,
    /// The account's records as a buyer.
    pub download: Download,
}

/// Reads the caller's data for an export.
///
/// # Errors
/// `unauthenticated`, or if a leader is unavailable.
#[compile_once]
pub async fn load_account_data(context: &RequestContext) -> Result<AccountData, Problem> {
    let claims = context.account()?;
    let replica = context.replica();
    let id = claims.account;
    let account = context.accounts().read(claims, id)?;
    let data = context.selling().find_account_data(&account, BTreeSet::new()).await?;
    let mut download = Download::load(replica, data).await?;
    let mut details = Vec::new();
    if account.address.is_proved {
        details =
            download.release_details(context.selling(), &account.email, Some(account.name.as_str())).await;
    }
    let reviewed = replica.snapshot()?.accounts().reviewed_events(id, usize::MAX).map_err(Failure::from)?;
    let mut reviews = Vec::new();
    for events in reviewed.chunks(REVIEW_BATCH_SIZE) {
        reviews.extend(replica.context().reviews_by(replica.id(), id, events.to_vec()).await?);
    }
    let opt_outs = preferences::load_email_opt_outs(context).await?;
    let seller_opt_outs = load_seller_opt_outs(context).await?;
    let (profile, phone_messages) = preferences::load_profile(context.node(), claims)?;
    let snapshot = replica.snapshot()?;
    let accounts = snapshot.accounts();
    let messages = snapshot.messages();
    Ok(AccountData {
        account,
        sessions: accounts.sessions(id).map_err(Failure::from)?,
        lists: accounts.lists(id).map_err(Failure::from)?,
        follows: accounts.follows(id).map_err(Failure::from)?,
        notifications: messages.notifications(id, None, RETAINED_PER_ACCOUNT_MAX).map_err(Failure::from)?,
        announcements: messages.announcements(id).map_err(Failure::from)?,
        scheduled_messages: messages.scheduled_messages(id).map_err(Failure::from)?,
        endpoints: snapshot.webhooks().endpoints(id).map_err(Failure::from)?,
        reviews,
        opt_outs,
        seller_opt_outs,
        profile,
        phone_messages,
        details,
        download,
    })
}
