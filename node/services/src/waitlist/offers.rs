//! Parties on a ledger's [waitlist](marquee_ledger::waitlist): joining with a verified e-mail address, and the worker
//! that e-mails offers, starts their deadlines and closes lists.
//!
//! The worker keeps no state. A message's id is derived from its cause, so a new leader sends no duplicates.

use std::time::Duration;

use futures_util::{StreamExt, stream};
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::command::Secret;
use marquee_ledger::holds::hold::CustomerKey;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::waitlist::{
    CLOSED_PARTIES_MAX, EntryStatus, EntryToken, ListedParty, OpenOffer, Party, PartyCursor, PartyEntry,
    Waitlist, WaitlistCommand, WaitlistRefusal, offers_end_ms,
};
use marquee_ledger::{AccountId, Command, HoldId, PerformanceId, Refusal, Request};
use marquee_state::accounts::{EmailAddress, shard_of};
use marquee_state::messages::waitlist_notice::WaitlistNotice;
use marquee_state::messages::{Message, MessageDraft, MessageId, MessageStatus, MessageSubject};
use marquee_state::partition::Partition;

use crate::holds::unpaid_limit::{ClientNetwork, SeatRequest};
use crate::messaging::queueing::{SHARD_TIMEOUT, queue_messages};
use crate::organizations::payouts::payment_blocks;
use crate::organizations::suspension;
use crate::payments::without_gateway::accepts_offers;
use crate::sales::{SalesError, SalesService};
use crate::waitlist::queries::{WaitlistEntryQuery, WaitlistMessagesQuery};

/// How long a confirmation link is valid, in milliseconds.
const CONFIRMATION_LIFETIME_MS: u64 = 24 * 3_600_000;
/// The interval between rounds while the group has a waitlist, and while it has none.
const BUSY_INTERVAL: Duration = Duration::from_secs(1);
const IDLE_INTERVAL: Duration = Duration::from_secs(10);
/// The number of offers processed concurrently.
const MAX_CONCURRENT_OFFERS: usize = 16;

/// Identifies a request to join that awaits its confirmation.
#[derive(Debug, Clone, Copy)]
pub struct ConfirmationToken {
    /// The shard of the e-mail address.
    pub shard: u32,
    /// The message that stores the request.
    pub message: MessageId,
    /// The secret in that message.
    pub secret: Secret,
}

impl SalesService {
    /// Returns whether parties can join a performance's waitlist: its event has opted in, and offers have not ended.
    #[must_use]
    pub fn takes_waiting_parties(&self, id: PerformanceId) -> bool {
        let replica = &self.0.replica;
        let now_ms = self.0.replica.now_ms();
        self.0.settings.load().writes
            && accepts_offers(replica, id)
            && self.performance_details(id).is_some_and(|showing| {
                let schedule = &showing.performance.schedule;
                let end_ms = offers_end_ms(schedule.starts_at_ms, schedule.sold_until_ms());
                showing.event.facts.waitlist_offers
                    && showing.performance.status == PerformanceStatus::Scheduled
                    && (schedule.on_sale_from_ms..end_ms).contains(&now_ms)
            })
    }

    /// Adds a party whose e-mail address is verified, and e-mails it the link to its entry. Returns the token of the
    /// address's entry, which may be an earlier one.
    ///
    /// # Errors
    /// If the list is closed, the ledger rejects the party, or a group does not respond. It is safe to retry.
    #[compile_once]
    pub async fn join_as_party(
        &self,
        performance: PerformanceId,
        party: Party,
        contact: Buyer,
        secret: Secret,
    ) -> Result<EntryToken, SalesError> {
        self.join_from(None, performance, party, contact, secret).await
    }

    /// Like [`join_as_party`](Self::join_as_party), but the party counts toward the network's unpaid-seat limit.
    pub(super) async fn join_from(
        &self,
        network: Option<ClientNetwork>,
        performance: PerformanceId,
        party: Party,
        contact: Buyer,
        secret: Secret,
    ) -> Result<EntryToken, SalesError> {
        let closed = Refusal::Waitlist(WaitlistRefusal::Closed);
        if !self.takes_waiting_parties(performance) {
            return Err(closed.into());
        }
        self.check_on_sale(None, performance).await?;
        let replica = &self.0.replica;
        let key = CustomerKey::from_email(&contact.email);
        let previous = self.live_party(performance, key)?.map(|entry| entry.party);
        let mut counted = None;
        if let (Some(network), Some(known)) = (network, self.performance(performance))
            && previous.as_ref() != Some(&party)
        {
            let capacity = self.capacity(performance);
            let until_ms = known.schedule.starts_at_ms;
            // A changed party replaces the previous one, so only its additional seats need room.
            let replaced =
                if previous.is_some() { self.0.unpaid.party_seats(network, performance, key) } else { 0 };
            let places = u32::from(party.size).saturating_sub(replaced);
            let request = SeatRequest { network, performance, capacity, places, until_ms };
            counted =
                self.acquire_unpaid_seats(request, None)?.inspect(|it| self.0.unpaid.expect_party(it, key));
        }
        let join = WaitlistCommand::Join { party, contact, secret };
        if let Err(error) = self.submit(None, Command::Waitlist(performance, Box::new(join))).await {
            if let Some(counted) = counted.filter(|_counted| !error.may_have_applied()) {
                self.0.unpaid.record_rejection(&counted);
            }
            return Err(error);
        }
        let entry = read_entry(replica, performance, key)?.ok_or(closed)?;
        if let Some(counted) = &counted {
            self.0.unpaid.record_party(counted, key, entry.party.size.into());
        }
        let about = MessageSubject::Waitlist(WaitlistNotice::Joined(entry.token()));
        let draft =
            draft_message(performance, &entry, about, &[b"waitlist-joined", &entry.secret.0.to_be_bytes()]);
        queue_messages(replica, draft.into_iter().collect()).await?;
        Ok(entry.token())
    }

    /// Returns the entry with this key if its party is waiting, or its offer still holds seats.
    pub fn live_party(
        &self,
        performance: PerformanceId,
        key: CustomerKey,
    ) -> Result<Option<PartyEntry>, Failure> {
        let Some(entry) = read_entry(&self.0.replica, performance, key)? else { return Ok(None) };
        let Some(hold) = entry.offer else { return Ok(Some(entry)) };
        Ok(self.find_hold(hold)?.map(|_hold| entry))
    }

    /// Returns whether a hold is an offer to a waiting party.
    pub fn is_waitlist_offer(&self, performance: PerformanceId, hold: HoldId) -> Result<bool, Failure> {
        Ok(self.0.replica.snapshot()?.ledger()?.is_open_offer(performance, hold)?)
    }

    /// Counts the parties on a performance's waitlist that have no offer.
    pub fn count_waiting_parties(&self, id: PerformanceId) -> Result<u32, Failure> {
        Ok(self.0.replica.snapshot()?.ledger()?.waitlist(id)?.waiting)
    }

    /// Returns [that count](Self::count_waiting_parties), and up to `limit` parties after the cursor. The caller checks
    /// permissions.
    pub fn list_parties(
        &self,
        id: PerformanceId,
        after: Option<PartyCursor>,
        limit: usize,
        now_ms: u64,
    ) -> Result<(u32, Vec<ListedParty>), Failure> {
        let snapshot = self.0.replica.snapshot()?;
        let ledger = snapshot.ledger()?;
        Ok((ledger.waitlist(id)?.waiting, ledger.listed_parties(id, after, limit, now_ms)?))
    }
}

/// E-mails a link with which the recipient confirms a request to join.
///
/// # Errors
/// If the recipient's group does not respond.
#[compile_once]
pub async fn request_confirmation(
    replica: &Replica,
    performance: PerformanceId,
    party: Party,
    (to, language): (EmailAddress, &str),
    secret: Secret,
) -> Result<(), Failure> {
    let draft = MessageDraft {
        id: MessageId::from_cause(&to, &[b"waitlist-confirm", &secret.0.to_be_bytes()]),
        to,
        account: None,
        language: language.to_owned(),
        about: MessageSubject::Waitlist(WaitlistNotice::Confirm { party, secret }),
        performance: Some(performance),
    };
    queue_messages(replica, vec![draft]).await
}

/// Returns the party and the contact of a request to join, or `None` if the token is wrong or has expired.
///
/// # Errors
/// If the recipient's group does not respond.
pub(crate) async fn find_request(
    replica: &Replica,
    performance: PerformanceId,
    token: ConfirmationToken,
) -> Result<Option<(Party, Buyer)>, Failure> {
    let messages = fetch_messages(replica, token.shard, token.message, Some(performance)).await?;
    Ok(messages.into_iter().find_map(|Message { draft, written_ms, .. }| {
        let MessageSubject::Waitlist(WaitlistNotice::Confirm { party, secret }) = draft.about else {
            return None;
        };
        let is_valid =
            secret == token.secret && replica.now_ms() < written_ms.saturating_add(CONFIRMATION_LIFETIME_MS);
        let contact = Buyer {
            account: None,
            email: draft.to.to_string(),
            name: String::new(),
            language: draft.language,
        };
        is_valid.then_some((party, contact))
    }))
}

/// Returns an entry with its offer, or `None` if the token is wrong or the entry has ended.
///
/// # Errors
/// If the venue's group does not respond.
pub async fn fetch_entry(
    replica: &Replica,
    performance: PerformanceId,
    token: EntryToken,
) -> Result<Option<Box<EntryStatus>>, Failure> {
    let group = replica.context().owning_group(Partition::Venue(performance.partition()), replica.id());
    replica.context().query(group, WaitlistEntryQuery { performance, token }).await
}

/// Deletes an entry, if it exists, and declines its offer.
///
/// # Errors
/// If the venue's group does not respond.
pub async fn leave(replica: &Replica, performance: PerformanceId, token: EntryToken) -> Result<(), Failure> {
    submit(replica, performance, WaitlistCommand::Leave(token)).await
}

/// Deletes the entries that an account has under an e-mail address. Call it before the messages to the e-mail address
/// are deleted.
pub(crate) async fn erase_entries(
    replica: &Replica,
    email: &EmailAddress,
    account: AccountId,
) -> Result<(), Failure> {
    for (owner, query) in confirmed_entries(replica, email, None).await? {
        if owner == Some(account) {
            leave(replica, query.performance, query.token).await?;
        }
    }
    Ok(())
}

/// Returns the parties of an e-mail address through their confirmations, which works below feature level 23.
pub(crate) async fn find_joined_parties(
    replica: &Replica,
    email: &EmailAddress,
) -> Result<Vec<(PerformanceId, PartyEntry)>, Failure> {
    let entries = find_entries(replica, email, None).await?;
    Ok(entries.into_iter().map(|(performance, status)| (performance, status.entry)).collect())
}

/// Returns the entries of an e-mail address with their offers, for one performance or for all.
pub(super) async fn find_entries(
    replica: &Replica,
    email: &EmailAddress,
    only: Option<PerformanceId>,
) -> Result<Vec<(PerformanceId, EntryStatus)>, Failure> {
    let mut parties = Vec::new();
    for (_owner, query) in confirmed_entries(replica, email, only).await? {
        let performance = query.performance;
        let status = replica
            .context()
            .query_owner(replica.id(), Partition::Venue(performance.partition()), query)
            .await?;
        parties.extend(status.map(|status| (performance, *status)));
    }
    Ok(parties)
}

/// Returns the entries on open lists that were confirmed to an e-mail address, each with its account.
async fn confirmed_entries(
    replica: &Replica,
    email: &EmailAddress,
    only: Option<PerformanceId>,
) -> Result<Vec<(Option<AccountId>, WaitlistEntryQuery)>, Failure> {
    let messages = fetch_messages(replica, shard_of(email), MessageId::from_cause(email, &[]), only).await?;
    let mut entries = Vec::new();
    for Message { draft, .. } in messages {
        if let MessageSubject::Waitlist(WaitlistNotice::Joined(token)) = draft.about
            && let Some(performance) = draft.performance
            && !has_sale_ended(replica, performance)
        {
            entries.push((draft.account, WaitlistEntryQuery { performance, token }));
        }
    }
    Ok(entries)
}

/// Returns whether the worker closes the list anyway, so that an erasure need not wait for the venue's group.
fn has_sale_ended(replica: &Replica, id: PerformanceId) -> bool {
    let catalog = replica.catalog_cache().read();
    catalog.performance_or_draft(id).is_none_or(|known| known.schedule.sold_until_ms() <= replica.now_ms())
}

/// Serves the group's waitlists whenever this node is its leader. Runs until the replica closes. Without e-mail, it
/// closes the lists that are left.
#[compile_once]
pub async fn run_offer_worker(replica: Replica, has_mail: bool) {
    let worker = replica.register_worker("waitlist-offers");
    let pause = |round: Result<bool, Failure>| {
        if let Err(failure) = &round {
            tracing::warn!(%failure, "failed to process waitlist offers; will retry");
        }
        tokio::time::sleep(if matches!(round, Ok(true)) { BUSY_INTERVAL } else { IDLE_INTERVAL })
    };
    // Online sales wait for the first loop, so a slow shard in the second must not delay it.
    let start = || async {
        let offering = async {
            loop {
                let round = worker.try_round(catch_up(&replica)).await;
                pause(round).await;
            }
        };
        let mailing = async {
            loop {
                let has_mail =
                    replica.context().setting_or(has_mail, |_cluster| replica.context().queues_email());
                let round = worker.try_round(process_waitlists(&replica, has_mail)).await;
                pause(round).await;
            }
        };
        tokio::select! {
            biased;
            () = offering => {}
            () = mailing => {}
        }
    };
    worker.run_on_leader(start).await;
}

/// Makes the remaining offers of the lists that are behind. Returns whether the group has a list.
async fn catch_up(replica: &Replica) -> Result<bool, Failure> {
    let lists = replica.snapshot()?.ledger()?.waitlists()?;
    for (performance, list) in &lists {
        while list.is_behind && can_catch_up(replica, *performance)? {
            submit(replica, *performance, WaitlistCommand::Offer).await?;
        }
    }
    Ok(!lists.is_empty())
}

fn can_catch_up(replica: &Replica, performance: PerformanceId) -> Result<bool, Failure> {
    let state = replica.snapshot()?;
    let ledger = state.ledger()?;
    let is_paused = ledger.rollbacks(performance.partition())?.last().is_some_and(|it| it.are_sales_paused);
    let has_begun =
        ledger.performance(performance)?.is_some_and(|it| it.terms.on_sale_from_ms <= replica.now_ms());
    Ok(has_begun && !is_paused && ledger.waitlist(performance)?.is_behind)
}

/// E-mails new offers, starts the deadlines of those that were sent, deletes those that have ended, and closes the
/// lists that take no more parties. Returns whether the group has a list.
///
/// # Errors
/// If storage fails.
pub async fn process_waitlists(replica: &Replica, has_mail: bool) -> Result<bool, Failure> {
    let lists = replica.snapshot()?.ledger()?.waitlists()?;
    for (performance, list) in &lists {
        if let Err(failure) = process_waitlist(replica, *performance, *list, has_mail).await {
            tracing::warn!(%performance, %failure, "failed to process the offers of a waitlist; will retry");
        }
    }
    Ok(!lists.is_empty())
}

async fn process_waitlist(
    replica: &Replica,
    performance: PerformanceId,
    list: Waitlist,
    has_mail: bool,
) -> Result<(), Failure> {
    let Some(sale) = replica.snapshot()?.ledger()?.performance(performance)? else { return Ok(()) };
    let (has_opted_out, is_suspended) = {
        let catalog = replica.catalog_cache().read();
        let has_opted_out =
            catalog.event_or_draft(sale.terms.event).is_some_and(|event| !event.facts.waitlist_offers);
        let is_blocked = payment_blocks::is_sale_blocked(&catalog, performance, replica.now_ms());
        (has_opted_out, is_blocked || suspension::is_suspended(&catalog, performance))
    };
    let is_cancelled = sale.status == PerformanceStatus::Cancelled;
    if is_cancelled && has_mail {
        let entries = replica.snapshot()?.ledger()?.party_entries(performance)?;
        queue_messages(replica, cancellation_messages(performance, &entries)).await?;
    }
    let has_ended = replica.now_ms() >= offers_end_ms(sale.terms.starts_at_ms, sale.terms.sales_end_ms());
    if is_cancelled || has_ended || has_opted_out || !has_mail || !accepts_offers(replica, performance) {
        for _step in 0..list.waiting.div_ceil(CLOSED_PARTIES_MAX) {
            submit(replica, performance, WaitlistCommand::Close).await?;
        }
    }
    let offers = replica.snapshot()?.ledger()?.open_offers(performance)?;
    let processed = stream::iter(offers).map(|(id, offer)| async move {
        let Some(entry) = read_entry(replica, performance, offer.key)? else { return Ok(()) };
        let is_held = replica.snapshot()?.ledger()?.hold(id)?.is_some();
        match offer {
            // The party has joined again since the offers were read.
            _ if entry.offer != Some(id) => Ok(()),
            _ if !is_held => leave(replica, performance, entry.token()).await,
            // A suspended organization's seats cannot be bought, so the offer waits.
            OpenOffer { has_deadline: false, .. } if !is_suspended => {
                let sent = tokio::time::timeout(SHARD_TIMEOUT, send_offer(replica, performance, id, &entry));
                if !has_mail || sent.await.unwrap_or(Err(Failure::OutcomeUnknown))? {
                    submit(replica, performance, WaitlistCommand::StartDeadline(id)).await?;
                }
                Ok(())
            }
            OpenOffer { .. } => Ok(()),
        }
    });
    let results: Vec<Result<(), Failure>> = processed.buffer_unordered(MAX_CONCURRENT_OFFERS).collect().await;
    results.into_iter().collect()
}

/// Queues an offer's e-mail unless it exists. Returns whether its delivery has succeeded or was given up.
async fn send_offer(
    replica: &Replica,
    performance: PerformanceId,
    hold: HoldId,
    entry: &PartyEntry,
) -> Result<bool, Failure> {
    let about = MessageSubject::Waitlist(WaitlistNotice::Offer(entry.token()));
    let draft = draft_message(performance, entry, about, &[b"waitlist-offer", &hold.0.to_be_bytes()]);
    let Some(draft) = draft else { return Ok(true) };
    let messages = fetch_messages(replica, shard_of(&draft.to), draft.id, Some(performance)).await?;
    if let Some(message) = messages.iter().find(|message| message.draft.id == draft.id) {
        return Ok(!matches!(message.state, MessageStatus::Waiting { .. }));
    }
    queue_messages(replica, vec![draft]).await?;
    Ok(false)
}

/// The ids equal those of the notification list, so a person who is on both lists gets one e-mail.
fn cancellation_messages(performance: PerformanceId, entries: &[PartyEntry]) -> Vec<MessageDraft> {
    let id = performance.0.to_be_bytes();
    let cause: [&[u8]; 2] = [b"waitlist-cancelled", &id];
    entries
        .iter()
        .filter_map(|entry| draft_message(performance, entry, MessageSubject::WaitlistCancelled, &cause))
        .collect()
}

fn draft_message(
    performance: PerformanceId,
    entry: &PartyEntry,
    about: MessageSubject,
    cause: &[&[u8]],
) -> Option<MessageDraft> {
    let to: EmailAddress = entry.contact.email.parse().ok()?;
    let id = MessageId::from_cause(&to, cause);
    let language = entry.contact.language.clone();
    Some(MessageDraft {
        id,
        to,
        account: entry.contact.account,
        language,
        about,
        performance: Some(performance),
    })
}

async fn fetch_messages(
    replica: &Replica,
    shard: u32,
    recipient: MessageId,
    performance: Option<PerformanceId>,
) -> Result<Vec<Message>, Failure> {
    // Pages may read a follower's slightly older state. Callers that act on the result run on this group's leader.
    replica.query_shard(shard, WaitlistMessagesQuery { shard, recipient, performance }).await
}

fn read_entry(
    replica: &Replica,
    performance: PerformanceId,
    key: CustomerKey,
) -> Result<Option<PartyEntry>, Failure> {
    Ok(replica.snapshot()?.ledger()?.party_entry(performance, key)?)
}

/// Submits a command that is rejected only if its performance was withdrawn, which deletes the list.
async fn submit(
    replica: &Replica,
    performance: PerformanceId,
    command: WaitlistCommand,
) -> Result<(), Failure> {
    let command = Command::Waitlist(performance, Box::new(command));
    replica.submit_ledger(Request { key: None, command }).await.map(drop)
}
