//! Reads the caller's personal data for an export. Long histories are read in batches.

use marquee_cluster::queries::indexed::Gaps;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::customers::contact::ContactDetails;
use marquee_ledger::{ConversationId, OrderId};
use marquee_state::accounts::event_lists::EventList;
use marquee_state::accounts::{Account, Follow, Session};
use marquee_state::messages::notifications::RETAINED_PER_ACCOUNT_MAX;
use marquee_state::messages::sms_push::{PhoneMessage, PhoneProfile};
use marquee_state::messages::{Announcement, Notification, OptOuts, ScheduledMessage};
use marquee_state::reviews::entity::Review;
use marquee_state::support::{Author, Conversation, SupportMessage};
use marquee_state::webhooks::Endpoint;

use crate::accounts::detail_queries::account_details;
use crate::customers::queries::contacts::CustomerRecords;
use crate::messaging::preferences;
use crate::messaging::seller_opt_outs::{SellerOptOut, load_seller_opt_outs};
use crate::orders::account_lists::{OrderFilter, OrderPage};
use crate::orders::remote_records::RemoteRecords;
use crate::packages::SubscriberData;
use crate::{Problem, RequestContext};

/// Number of orders read per batch.
const ORDER_BATCH_SIZE: usize = 100;
/// The number of reviews fetched per query.
const REVIEW_BATCH_SIZE: usize = 1_000;

/// The part of an export whose size is bounded. The stored records contain secrets, which must not be rendered.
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
    /// The season ticket renewals of a confirmed e-mail address.
    pub subscriber: SubscriberData,
    /// The contact details that sellers store under the account's name and confirmed e-mail address.
    pub customer: CustomerRecords,
    /// The venues that `customer` lacks.
    pub customer_gaps: Gaps,
    /// The first batch of bought orders.
    pub orders: OrderPage,
    /// The records of those orders that this node does not store.
    pub records: RemoteRecords,
}

/// Begins an export. [`next_orders`] and [`next_conversation`] return the rest.
///
/// # Errors
/// `unauthenticated`, or if a leader is unavailable.
#[compile_once]
pub async fn load_account_data(context: &RequestContext) -> Result<AccountData, Problem> {
    let claims = context.account()?;
    let replica = context.replica();
    let id = claims.account;
    let mut orders = next_orders(context, OrderFilter::Bought, None).await?;
    let records = RemoteRecords::for_page(replica, &mut orders).await;
    let account = context.accounts().read(claims, id)?;
    let mut subscriber = SubscriberData::default();
    let (customer, customer_gaps) = if account.address.is_proved {
        let selection = context.selling().seller_selection(None);
        subscriber = SubscriberData::find(replica, &selection, &account.email).await;
        account_details(replica, &selection, account.email.to_string(), account.name.as_str().to_owned())
            .await
    } else {
        Default::default()
    };
    for (_package, renewal) in &mut subscriber.renewals {
        // A relative's renewal can have the same e-mail address.
        if !customer.entries.iter().any(|(_record, own)| *own == renewal.contact) {
            renewal.contact = ContactDetails::default();
        }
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
        subscriber,
        customer,
        customer_gaps,
        orders,
        records,
    })
}

/// Returns the batch of the caller's orders that precedes `before`.
///
/// # Errors
/// `unauthenticated`, or if the account's leader is unavailable.
pub async fn next_orders(
    context: &RequestContext,
    filter: OrderFilter,
    before: Option<OrderId>,
) -> Result<OrderPage, Problem> {
    let account = context.account()?.account;
    Ok(context.selling().list_account_orders(account, filter, before, ORDER_BATCH_SIZE).await?)
}

/// Returns the caller's latest support conversation that precedes `before`, without internal notes.
///
/// # Errors
/// `unauthenticated`, or if the state cannot be read.
pub fn next_conversation(
    context: &RequestContext,
    before: Option<ConversationId>,
) -> Result<Option<(Conversation, Vec<SupportMessage>)>, Problem> {
    let account = context.account()?.account;
    let snapshot = context.replica().snapshot()?;
    let latest = snapshot.support().account_conversations(account, before, 1).map_err(Failure::from)?;
    let Some(conversation) = latest.into_iter().next() else { return Ok(None) };
    let mut messages = snapshot.support().conversation_messages(conversation.id).map_err(Failure::from)?;
    messages.retain(|message| !matches!(message.by, Author::Note(_)));
    Ok(Some((conversation, messages)))
}
