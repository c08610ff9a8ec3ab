//! Follows and event lists.

use marquee_compile_once::compile_once;
use marquee_ledger::AccountId;
use marquee_ledger::command::Secret;
use marquee_state::accounts::event_lists::{EventList, LIST_NAME_CHARS_MAX, ListEdit, WATCHLIST_NAME};
use marquee_state::accounts::{Command, FollowTarget};
use marquee_state::organizations::{Capability, Resource};
use marquee_state::sanitize::normalize_text;

use crate::{NodeServices, Problem, RequestContext, kinds};

/// Follows an item. Notifications about new performances use the caller's language.
///
/// # Errors
/// `unknown-event`, `unknown-venue`, or too many follows.
#[compile_once]
pub async fn follow(context: &RequestContext, what: FollowTarget) -> Result<(), Problem> {
    {
        let index = context.replica().catalog_cache().read();
        match &what {
            FollowTarget::Event(id) if index.event(*id).is_none() => {
                return Err(Problem::new(kinds::UNKNOWN_EVENT));
            }
            FollowTarget::Venue(id)
                if index.venue(*id).is_none()
                    || !index.allows(Capability::BePublic, Resource::Venue(*id)) =>
            {
                return Err(Problem::new(kinds::UNKNOWN_VENUE));
            }
            FollowTarget::Event(_) | FollowTarget::Venue(_) | FollowTarget::Performer(_) => {}
        }
    }
    let account = context.account()?.account;
    let language = follower_email_language(context);
    context.replica().submit_accounts(None, Command::Follow { account, what, language }).await??;
    Ok(())
}

/// Unfollows an item, which may have left the catalog.
///
/// # Errors
/// If the account's group does not respond.
#[compile_once]
pub async fn unfollow(context: &RequestContext, what: FollowTarget) -> Result<(), Problem> {
    let account = context.account()?.account;
    context.replica().submit_accounts(None, Command::Unfollow { account, what }).await??;
    Ok(())
}

/// Parses an `event` or `venue` with its id, or a `performer` with a name.
///
/// # Errors
/// If the kind or the id is invalid.
pub fn parse_follow_target(kind: &str, id: &str) -> Result<FollowTarget, Problem> {
    match kind {
        "event" => id.parse().map(FollowTarget::Event).map_err(|_no_id| Problem::new(kinds::UNKNOWN_EVENT)),
        "venue" => id.parse().map(FollowTarget::Venue).map_err(|_no_id| Problem::new(kinds::UNKNOWN_VENUE)),
        "performer" => id
            .parse()
            .map(FollowTarget::Performer)
            .map_err(|wrong| Problem::new(kinds::INVALID).detail(format!("the performer {wrong}"))),
        _ => Err(Problem::new(kinds::NOT_FOUND).detail("only events, venues and performers can be followed")),
    }
}

/// Returns the language tag for follower e-mails, or an empty string if e-mail is disabled.
#[must_use]
pub(crate) fn follower_email_language(context: &RequestContext) -> String {
    let can_send = context.settings().cluster.mail.is_enabled();
    if can_send { context.locale().tag().to_owned() } else { String::new() }
}

/// Applies an edit to the list named `typed`, which is unvalidated user input.
///
/// # Errors
/// `invalid` for a bad name, `unknown-event` or `lists-full`.
#[compile_once]
pub async fn edit_list(context: &RequestContext, typed: &str, edit: ListEdit) -> Result<(), Problem> {
    let account = context.account()?.account;
    let mut name = normalize_text(typed);
    if !(1..=LIST_NAME_CHARS_MAX).contains(&name.chars().count()) || name.contains(char::is_control) {
        return Err(Problem::invalid(
            "/list",
            &format!("the list name must be one line of 1 to {LIST_NAME_CHARS_MAX} characters"),
        ));
    }
    if name.eq_ignore_ascii_case(WATCHLIST_NAME) {
        name.make_ascii_lowercase();
    }
    if let ListEdit::Add(event) = edit
        && context.replica().catalog_cache().read().event(event).is_none()
    {
        return Err(Problem::new(kinds::UNKNOWN_EVENT));
    }
    context.replica().submit_accounts(None, Command::EditList { account, name, edit }).await??;
    Ok(())
}

/// Returns the list that an account has shared under `link`.
///
/// # Errors
/// `not-found` if there is none, or if this node cannot query the account's lists.
#[compile_once]
pub async fn shared_list(
    node: &dyn NodeServices,
    account: AccountId,
    link: Secret,
) -> Result<EventList, Problem> {
    if !can_query_lists(node) {
        return Err(Problem::not_found("list"));
    }
    let lists = node.replica().context().event_lists(node.replica().id(), account).await?;
    lists.into_iter().find(|list| list.link == Some(link)).ok_or_else(|| Problem::not_found("list"))
}

/// Returns whether this node can query an account's event lists. A confined box office cannot.
#[must_use]
pub fn can_query_lists(node: &dyn NodeServices) -> bool {
    !node.is_confined_box_office()
}
