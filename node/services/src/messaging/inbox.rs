//! An account's list of notifications.

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::AccountId;
use marquee_state::messages::notifications::RETAINED_PER_ACCOUNT_MAX;
use marquee_state::messages::{MessageId, Notification};

use crate::messaging::queueing;
use crate::{NodeServices, Problem, RequestContext};

/// Pagination position: the timestamp and id of the last notification returned.
pub type NotificationCursor = (u64, u128);

/// Returns a page of an account's notifications and the position of the next page.
///
/// # Errors
/// If the storage fails.
pub fn load_page(
    node: &dyn NodeServices,
    account: AccountId,
    before: Option<NotificationCursor>,
    limit: usize,
) -> Result<(Vec<Notification>, Option<NotificationCursor>), Failure> {
    let mut items = node.replica().snapshot()?.messages().notifications(account, before, limit + 1)?;
    let has_more = items.len() > limit;
    items.truncate(limit);
    let last = items.last().filter(|_last| has_more).map(|last| (last.at_ms, last.id.0));
    Ok((items, last))
}

/// Returns the number of an account's unread notifications.
///
/// # Errors
/// If the storage fails.
pub fn unread_count(node: &dyn NodeServices, account: AccountId) -> Result<usize, Failure> {
    Ok(node.replica().snapshot()?.messages().unread_count(account)?)
}

/// Marks the notifications up to `id` as read, or all of them if `id` is `None`.
///
/// # Errors
/// `not-found` if `id` is not among the account's last 200 notifications.
#[compile_once]
pub async fn mark_read_up_to(context: &RequestContext, id: Option<MessageId>) -> Result<(), Problem> {
    let account = context.account()?.account;
    let until_ms = match id {
        None => context.replica().now_ms(),
        Some(id) => {
            let items = context.replica().snapshot()?.messages().notifications(
                account,
                None,
                RETAINED_PER_ACCOUNT_MAX,
            );
            let items = items.map_err(Failure::from)?;
            items.iter().find(|item| item.id == id).ok_or_else(|| Problem::not_found("notification"))?.at_ms
        }
    };
    Ok(queueing::mark_notifications_read(context.replica(), account, until_ms).await?)
}
