//! Authorization and commands for event reviews.

use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_formats::performance_end::performance_end_ms;
use marquee_ledger::orders::order::{OrderStatus, TicketStatus};
use marquee_ledger::{AccountId, EventId, OrderId};
use marquee_state::accounts::{self, Claims, PersonName, Role};
use marquee_state::organizations::{Capability, Permission, Resource};
use marquee_state::partition::Partition;
use marquee_state::reviews::command::{Command, Outcome, Refusal};
use marquee_state::reviews::entity::{REVIEW_CHARS_MAX, Review, Stars};
use marquee_state::sanitize::normalize_text;

use crate::Problem;
use crate::context::access;
use crate::orders::account_lists::GROUP_TIMEOUT;

/// The batch size for reading an account's orders.
const ORDER_BATCH_SIZE: usize = 50;
const ACCOUNT_DELETED_MESSAGE: &str = "the account has been deleted";

/// The reason a review operation failed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The event does not exist.
    #[error("there is no such event")]
    UnknownEvent,
    /// The account had no ticket for a finished performance of the event.
    #[error("only ticket holders can review an event, after the performance has ended")]
    NotThere,
    /// The account is not allowed to do this.
    #[error("{0}")]
    Forbidden(&'static str),
    /// The state machine rejected the command.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The group failed or did not respond.
    #[error(transparent)]
    Failed(#[from] Failure),
}

/// Creates or replaces the caller's review of an event.
///
/// # Errors
/// See [`Error`].
#[compile_once]
pub async fn write(
    replica: &Replica,
    by: &Claims,
    event: EventId,
    stars: Stars,
    text: String,
) -> Result<Review, Error> {
    event_owner(replica, event)?;
    if !has_attended(replica, by.account, event).await? {
        return Err(Error::NotThere);
    }
    let account = replica.context().account(replica.id(), by.account).await?;
    let author = account.map(|account| public_name(&account.name)).unwrap_or_default();
    // Index the review on the account first. Otherwise it could not be found and removed when the account is
    // deleted.
    let note = accounts::Command::NoteReview { account: by.account, event };
    if replica.submit_accounts(None, note).await?.is_err() {
        return Err(Error::Forbidden(ACCOUNT_DELETED_MESSAGE));
    }
    let command = Command::Write { event, account: by.account, author, stars, text };
    let Outcome::Written { number } = replica.submit_reviews(command).await?? else {
        return Err(Refusal::UnknownReview.into());
    };
    // An account deletion that finished before the review was written has missed it, so remove it here.
    if replica.context().account(replica.id(), by.account).await?.is_none() {
        replica.submit_reviews(Command::Remove { event, account: by.account }).await??;
        return Err(Error::Forbidden(ACCOUNT_DELETED_MESSAGE));
    }
    read(replica, event, number)
}

/// Removes the caller's own review of an event.
///
/// # Errors
/// See [`Error`].
pub async fn remove(replica: &Replica, by: &Claims, event: EventId) -> Result<(), Error> {
    replica.submit_reviews(Command::Remove { event, account: by.account }).await??;
    Ok(())
}

/// Sets the organizer's reply to a review, or removes the reply if `text` is `None`.
///
/// # Errors
/// See [`Error`].
#[compile_once]
pub async fn set_reply(
    replica: &Replica,
    by: &Claims,
    event: EventId,
    number: u64,
    text: Option<String>,
) -> Result<Review, Error> {
    event_owner(replica, event)?;
    if access::authorize(replica, by, Permission::ContactCustomers, Resource::Event(event)).is_err() {
        return Err(Error::Forbidden("only the event's organizer can reply to its reviews"));
    }
    if text.is_some()
        && access::require_capability_for(replica, by, Capability::Announce, Resource::Event(event)).is_err()
    {
        return Err(Error::Forbidden(
            "you cannot reply while the organization is suspended or the event is taken down",
        ));
    }
    replica.submit_reviews(Command::Answer { event, number, text }).await??;
    read(replica, event, number)
}

/// Hides a review with the reason `because`, or unhides it if that is `None`.
///
/// # Errors
/// See [`Error`].
pub async fn hide(
    replica: &Replica,
    by: &Claims,
    event: EventId,
    number: u64,
    because: Option<String>,
) -> Result<Review, Error> {
    if !by.roles.may_act_as(Role::Support) {
        tracing::info!(account = %by.account, %event, "hiding a review denied: the support role is required");
        return Err(Error::Forbidden("only support staff can hide reviews"));
    }
    tracing::info!(account = %by.account, %event, number, hidden = because.is_some(), "changing a review's visibility");
    replica.submit_reviews(Command::Hide { event, number, by: by.account, because }).await??;
    read(replica, event, number)
}

/// Normalizes review text for storage and checks its length. Keeps line breaks and removes invisible
/// characters.
pub fn validate_text(pointer: &str, text: &str) -> Result<String, Problem> {
    let text = normalize_text(text);
    if text.chars().count() > REVIEW_CHARS_MAX {
        return Err(Problem::invalid(pointer, &format!("at most {REVIEW_CHARS_MAX} characters")));
    }
    Ok(text)
}

/// Returns the event's owner, or an error if the event does not exist.
fn event_owner(replica: &Replica, event: EventId) -> Result<AccountId, Error> {
    let index = replica.catalog_cache().read();
    index.event(event).map(|event| event.stamp.owner).ok_or(Error::UnknownEvent)
}

fn read(replica: &Replica, event: EventId, number: u64) -> Result<Review, Error> {
    let snapshot = replica.snapshot()?;
    let review = snapshot.reviews().review(event, number).map_err(Failure::from)?;
    review.ok_or_else(|| Refusal::UnknownReview.into())
}

/// Returns whether an account has a valid ticket for a finished performance of the event.
async fn has_attended(replica: &Replica, account: AccountId, event: EventId) -> Result<bool, Failure> {
    let context = replica.context();
    let here = replica.id();
    let mut before: Option<OrderId> = None;
    let mut unavailable: Option<OrderId> = None;
    loop {
        let ids = context.account_order_ids(here, account, before, ORDER_BATCH_SIZE).await?;
        let found = context.reachable_orders(here, &ids, GROUP_TIMEOUT).await;
        unavailable = unavailable.or(found.unavailable.first().copied());
        let index = replica.catalog_cache().read();
        let is_over = |order: &marquee_ledger::Order| {
            index.performance(order.performance).is_some_and(|shown| {
                let end_ms = index.event(event).and_then(|event| performance_end_ms(event, shown));
                end_ms.unwrap_or_else(|| shown.schedule.occupied_until_ms()) <= replica.now_ms()
            })
        };
        let was_there = found.orders.iter().any(|(order, _receipt)| {
            order.event == event
                && order.status == OrderStatus::Booked
                && order.tickets_held_by(account).any(|(_index, ticket)| ticket.status == TicketStatus::Valid)
                && is_over(order)
        });
        drop(index);
        before = ids.last().copied();
        if was_there {
            return Ok(true);
        }
        if ids.len() < ORDER_BATCH_SIZE {
            // An unavailable order may be the one that proves attendance.
            let Some(id) = unavailable else { return Ok(false) };
            let group = context.owning_group(Partition::Venue(id.partition()), here);
            return Err(Failure::NotHome { group, home: None });
        }
    }
}

/// Returns the public form of a name: the first word and the initial of the last.
fn public_name(name: &PersonName) -> String {
    let words: Vec<&str> = name.as_str().split_whitespace().collect();
    match words.as_slice() {
        [] => String::new(),
        [only] => (*only).to_owned(),
        [first, .., last] => match last.chars().next() {
            Some(initial) => format!("{first} {initial}."),
            None => (*first).to_owned(),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn readers_see_a_first_name_and_an_initial() {
        for (name, shown) in [
            ("Ada Lovelace", "Ada L."),
            ("Ada", "Ada"),
            ("Gabriel José García Márquez", "Gabriel M."),
            ("Émile Zola", "Émile Z."),
        ] {
            assert_eq!(public_name(&name.parse().unwrap()), shown);
        }
    }
}
