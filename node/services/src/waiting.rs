//! Waitlists for performances that are sold out or not yet on sale. The leader of the waitlist's group
//! e-mails people when tickets become available.
//!
//! Five people per available seat are notified in the order in which they joined, and as many again every
//! half hour while seats remain. Anyone who has since bought tickets or unsubscribed is skipped and removed.
//! A message's id is derived from the performance, the round and the e-mail address, so a restart causes no
//! duplicates.

use std::collections::BTreeSet;
use std::time::Duration;

use futures_util::{StreamExt, stream};
use marquee_cluster::queries::messages::WaitsStill;
use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::PerformanceId;
use marquee_ledger::terms::PerformanceStatus;
use marquee_replication::NodeId;
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::command::AT_ONCE_MAX;
use marquee_state::messages::{
    About, Calls, Chooser, Command, Draft, Mailbox, MessageId, Refusal, Topic, Wish, Wisher,
};
use marquee_state::partition::Partition;

use crate::choices;
use crate::selling::free_of;
use crate::telling::{Telling, ask};

/// The interval between checks for available seats.
const LOOK: Duration = Duration::from_secs(30);
/// The number of people notified per available seat.
const PER_SEAT: u32 = 5;
/// The delay before more people are notified if seats are still available.
const AGAIN_MS: u64 = 30 * 60_000;
/// The batch size for reading performances with waitlists.
const READ: usize = 500;
/// The number of entries checked concurrently for whether they are still waiting.
const AT_ONCE: usize = 16;

/// Adds a person to a performance's waitlist, at most once. An account that had unsubscribed from waitlist
/// e-mails is resubscribed.
///
/// # Errors
/// If a group does not respond.
pub async fn wish(
    replica: &Replica,
    performance: PerformanceId,
    who: Wisher,
    language: &str,
) -> Result<Result<(), Refusal>, Failure> {
    if let Wisher::Account(id) = who
        && let Some(account) = replica.context().account(replica.id(), id).await?
    {
        let at = Mailbox::of(&account.email);
        let unwanted = choices::unwanted(replica, at, Some(id)).await?;
        if unwanted.has(Topic::Returns) {
            let wanted = unwanted.with(Topic::Returns, false);
            choices::choose(replica, at, Chooser::Account(id), wanted).await?;
        }
    }
    let language = language.to_owned();
    Ok(replica.messages(Command::Wish { performance, who, language }).await?.map(drop))
}

/// Removes a person from a performance's waitlist.
///
/// # Errors
/// If the group does not respond.
pub async fn unwish(replica: &Replica, performance: PerformanceId, who: Wisher) -> Result<(), Failure> {
    ask(replica, Command::Unwish { performance, who: vec![who] }).await
}

/// Notifies waitlists whenever this node is the group's leader. Runs until the replica closes.
pub async fn call_all(replica: Replica) {
    let worker = replica.worker("waitlist");
    let start = || async {
        let mut free = BTreeSet::new();
        loop {
            if let Err(failure) = worker.try_round(call_now(&replica, &mut free)).await {
                tracing::warn!(%failure, "failed to read waitlists; will retry");
            }
            tokio::time::sleep(LOOK).await;
        }
    };
    worker.run_on_leader(start).await;
}

/// Queues the waitlist notifications that are due. `free` holds the performances that had available seats at
/// the previous check. Seats must be available at two consecutive checks, so that a briefly released seat
/// triggers nothing.
///
/// # Errors
/// If storage fails.
pub async fn call_now(replica: &Replica, free: &mut BTreeSet<PerformanceId>) -> Result<(), Failure> {
    let mut after = None;
    let before = std::mem::take(free);
    loop {
        let wished = replica.snapshot()?.messages().wished(after, READ)?;
        for performance in &wished {
            let called = match state_of(replica, *performance)? {
                Seats::Unknown => Ok(()),
                Seats::Over => ask(replica, Command::EndWishes { performance: *performance }).await,
                Seats::Free(seats) => {
                    let seats = if is_cut_off(replica, *performance).await { 0 } else { seats };
                    let was_free = before.contains(performance);
                    if seats > 0 {
                        free.insert(*performance);
                    }
                    call(replica, *performance, seats, was_free).await
                }
            };
            if let Err(failure) = called {
                tracing::warn!(%performance, %failure, "failed to notify a waitlist; will retry");
            }
        }
        if wished.len() < READ {
            return Ok(());
        }
        after = wished.last().copied();
    }
}

/// Returns whether a performance is sold by a box office that is offline. Its seats cannot be bought online
/// until it reconnects.
async fn is_cut_off(replica: &Replica, performance: PerformanceId) -> bool {
    let view = replica.context().views.now();
    let group = view.group_of_venue(performance.partition());
    view.is_box_office(NodeId(group.0)) && replica.status_of(group).await.is_err()
}

/// A performance's availability, as far as this node knows.
enum Seats {
    Unknown,
    /// Sales have ended, or the performance is canceled.
    Over,
    /// This many seats can be bought.
    Free(u32),
}

fn state_of(replica: &Replica, id: PerformanceId) -> Result<Seats, Failure> {
    let Some(performance) = replica.catalog_copy().read().performance(id).cloned() else {
        return Ok(Seats::Unknown);
    };
    let is_off = performance.status == PerformanceStatus::Cancelled;
    if is_off || performance.schedule.sold_until_ms() <= replica.now_ms() {
        return Ok(Seats::Over);
    }
    if replica.now_ms() < performance.schedule.on_sale_from_ms {
        return Ok(Seats::Free(0));
    }
    let free = match replica.replica_for(Partition::Venue(id.partition())) {
        Some(home) => home.snapshot()?.ledger()?.performance(id)?.map(|sold| free_of(&sold)),
        None => replica.context().spread.free(id),
    };
    Ok(free.map_or(Seats::Unknown, |free| Seats::Free(free.free)))
}

/// The next action for a waitlist.
#[derive(Debug, PartialEq, Eq)]
enum Step {
    Nothing,
    /// The seats are sold out again, so end the round. The next available seats start a new one.
    End,
    /// Notify this many people on the waitlist.
    Call(u32),
}

fn step(calls: &Calls, seats: u32, now_ms: u64) -> Step {
    match seats {
        0 if calls.seats == 0 => Step::Nothing,
        0 => Step::End,
        _ if seats > calls.seats => Step::Call((seats - calls.seats).saturating_mul(PER_SEAT)),
        _ if calls.at_ms.saturating_add(AGAIN_MS) <= now_ms => Step::Call(seats.saturating_mul(PER_SEAT)),
        _ => Step::Nothing,
    }
}

async fn call(
    replica: &Replica,
    performance: PerformanceId,
    seats: u32,
    was_free: bool,
) -> Result<(), Failure> {
    let (calls, at_ms) = (replica.snapshot()?.messages().calls(performance)?, replica.now_ms());
    let people = match step(&calls, seats, at_ms) {
        Step::Call(people) if was_free => people as usize,
        Step::Nothing | Step::Call(_) => return Ok(()),
        Step::End => {
            let calls = Calls { round: calls.round.saturating_add(1), place: 0, seats: 0, at_ms };
            return ask(replica, Command::NoteCalls { performance, calls }).await;
        }
    };
    let (mut place, mut called, mut gone) = (calls.place, 0, Vec::new());
    let mut telling = Telling::default();
    while called < people {
        let most = (people - called).min(AT_ONCE_MAX);
        let line = replica.snapshot()?.messages().wishes(performance, place, most)?;
        let Some((last, _wish)) = line.last() else { break };
        place = *last;
        let asked = stream::iter(line).map(|(_place, wish)| async move {
            let to = address_of(replica, performance, &wish).await;
            (wish, to)
        });
        let asked: Vec<(Wish, Result<Option<EmailAddress>, Failure>)> =
            asked.buffered(AT_ONCE).collect().await;
        let mut drafts = Vec::new();
        for (wish, to) in asked {
            match to {
                Ok(Some(to)) => drafts.push(draft(performance, calls.round, wish, to)),
                Ok(None) => gone.push(wish.who),
                Err(failure) => telling.fail(failure),
            }
        }
        called += drafts.len();
        telling.tell(replica, drafts).await;
    }
    for who in gone.chunks(AT_ONCE_MAX) {
        ask(replica, Command::Unwish { performance, who: who.to_vec() }).await?;
    }
    // On a failure the batch is retried. People who were already notified get the same message id, so there
    // are no duplicates.
    telling.finish()?;
    if place == calls.place {
        return Ok(());
    }
    let calls = Calls { place, seats: seats.max(calls.seats), at_ms, ..calls };
    ask(replica, Command::NoteCalls { performance, calls }).await
}

/// Returns an entry's e-mail address, or `None` if the person is no longer waiting.
async fn address_of(
    replica: &Replica,
    performance: PerformanceId,
    wish: &Wish,
) -> Result<Option<EmailAddress>, Failure> {
    let context = replica.context();
    let (to, account) = match &wish.who {
        Wisher::Guest(address) => (address.clone(), None),
        Wisher::Account(id) => match context.account(replica.id(), *id).await? {
            Some(account) => (account.email, Some(*id)),
            None => return Ok(None),
        },
    };
    let shards = [Some(Mailbox::of(&to).shard), account.map(|account| account.partition())];
    let shards: BTreeSet<u32> = shards.into_iter().flatten().collect();
    for shard in shards {
        let group = context.group(Partition::Shard(shard), replica.id());
        let waits = WaitsStill { to: to.clone(), account, performance, since_ms: wish.since_ms };
        if !context.query(group, waits).await? {
            return Ok(None);
        }
    }
    Ok(Some(to))
}

fn draft(performance: PerformanceId, round: u32, wish: Wish, to: EmailAddress) -> Draft {
    let cause = [performance.0.to_be_bytes().as_slice(), &round.to_be_bytes()].concat();
    let account = match wish.who {
        Wisher::Account(account) => Some(account),
        Wisher::Guest(_) => None,
    };
    Draft {
        id: MessageId::of(&to, &[b"returned", &cause]),
        to,
        account,
        language: wish.language,
        about: About::Returned,
        performance: Some(performance),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn notified_count_follows_available_seats() {
        let calls = |seats| Calls { round: 1, place: 0, seats, at_ms: 0 };
        for (before, free, now_ms, wanted) in [
            (0, 0, 0, Step::Nothing),
            (0, 2, 0, Step::Call(10)),
            (2, 2, 0, Step::Nothing),
            (2, 1, 0, Step::Nothing),
            (2, 3, 0, Step::Call(5)),
            (2, 1, AGAIN_MS, Step::Call(5)),
            (2, 0, AGAIN_MS, Step::End),
        ] {
            assert_eq!(step(&calls(before), free, now_ms), wanted, "{before} {free} {now_ms}");
        }
    }
}
