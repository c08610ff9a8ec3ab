//! Waiting for seats: as a party that is offered them, or for a notification.

use marquee_cluster::waiting_room::queue::{RoomMode, SaleState};
use marquee_compile_once::compile_once;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::command::Secret;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::waitlist::{EntryStatus, EntryToken, PARTY_SIZE_MAX, Party, WaitlistRefusal};
use marquee_ledger::{PerformanceId, Refusal};
use marquee_state::accounts::EmailAddress;
use marquee_state::catalog::seat_map::SeatFlags;
use marquee_state::messages::WaitlistMember;
use marquee_state::messages::waitlist::waitlist_shard;
use serde::Deserialize;
use utoipa::ToSchema;

use crate::messaging::organizer_messages::require_email_enabled;
use crate::messaging::queries::OnWaitlistQuery;
use crate::organizations::payouts::payment_blocks::seller_id;
use crate::sales::SalesError;
use crate::waiting_room::queue::room_status;
use crate::waitlist::offers::ConfirmationToken;
use crate::waitlist::{notifications, offers};
use crate::{NodeServices, Problem, RequestContext, kinds};

/// A party's request to be offered seats.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = WaitlistPartyForm)]
pub struct PartyRequest {
    /// Number of seats, from 1 to 10.
    #[schema(example = 4)]
    pub quantity: u32,
    /// Key of the price category. Omit it to accept any.
    pub price_category: Option<String>,
    /// Whether the party accepts seats that are not adjacent.
    #[serde(default)]
    pub may_sit_apart: bool,
    /// Whether one of the seats must be a wheelchair space.
    #[serde(default)]
    pub accessible: bool,
    /// E-mail address for the offer. Omit it when signed in.
    pub email: Option<String>,
}

impl PartyRequest {
    /// The ledger checks most of this too, but a guest would learn of it only after confirming.
    fn validate(&self, node: &dyn NodeServices, id: PerformanceId) -> Result<Party, Problem> {
        let performance = node.selling().performance(id).ok_or_else(|| Problem::not_found("performance"))?;
        let size = u8::try_from(self.quantity).ok().filter(|size| (1..=PARTY_SIZE_MAX).contains(size));
        let size = size
            .ok_or_else(|| Problem::invalid("/quantity", &format!("must be from 1 to {PARTY_SIZE_MAX}")))?;
        if !node.selling().takes_waiting_parties(id) {
            return Err(Refusal::Waitlist(WaitlistRefusal::Closed).into());
        }
        let limit = performance.sale.ticket_limit;
        if limit > 0 && u16::from(size) > limit {
            return Err(Refusal::TicketLimit { limit }.into());
        }
        let hall = node.selling().seat_map(&performance)?;
        if self.price_category.as_deref().is_some_and(|key| hall.category_index(key).is_none()) {
            return Err(Refusal::UnknownPrice.into());
        }
        let party = Party { size, category: self.price_category.clone(), may_sit_apart: self.may_sit_apart };
        if !self.accessible {
            return Ok(party);
        }
        if hall.map.seats.flags.iter().all(|flags| flags.0 & SeatFlags::ACCESSIBLE == 0) {
            return Err(Problem::invalid("/accessible", "the hall has no wheelchair spaces"));
        }
        Ok(party.with_wheelchair_space())
    }
}

/// Adds the caller's party to a waitlist and returns its entry's token. If the caller's e-mail address is not
/// verified, e-mails a confirmation link instead and returns `None`.
///
/// # Errors
/// `waitlist-closed`, `waitlist-queue-first` or `line-full` if the list takes no parties; `not-sold-out` if the party
/// can be seated; `waitlist-duplicate`, `ticket-limit`, `too-much-unpaid` or `rate-limited`; `unknown-price` or `invalid`.
#[compile_once]
pub async fn add_party(
    context: &RequestContext,
    id: PerformanceId,
    request: PartyRequest,
    secret: Secret,
) -> Result<Option<EntryToken>, Problem> {
    let party = request.validate(context.node(), id)?;
    let replica = context.replica();
    let (email, verified_account) = match context.account_id() {
        Some(account) => {
            let account = replica.context().account(replica.id(), account).await?;
            let account = account.ok_or(marquee_state::accounts::Refusal::UnknownAccount)?;
            (account.email, account.address.is_proved.then_some(account.id))
        }
        None => (parse_guest_email(request.email.as_deref())?, None),
    };
    check_waiting_room(context, id, verified_account.is_some()).await?;
    // Every request causes an e-mail.
    context.count_sign_up(context.ip)?;
    let language = context.locale().tag();
    if verified_account.is_none() {
        // The ledger decides only when the guest confirms, which is too late to learn that there are seats.
        if replica.group().inspect(|machine| machine.can_seat_party(id, &party)).await {
            return Err(Refusal::Waitlist(WaitlistRefusal::SeatsAvailable).into());
        }
        offers::request_confirmation(replica, id, party, (email, language), secret).await?;
        return Ok(None);
    }
    let contact = Buyer {
        account: verified_account,
        email: email.to_string(),
        name: String::new(),
        language: language.to_owned(),
    };
    join(context, id, party, contact, secret).await.map(Some)
}

/// Returns the party and the contact of a confirmation link.
///
/// # Errors
/// `waitlist-entry-ended` if the token is wrong or has expired.
#[compile_once]
pub async fn unconfirmed_party(
    context: &RequestContext,
    id: PerformanceId,
    token: ConfirmationToken,
) -> Result<(Party, Buyer), Problem> {
    offers::find_request(context.replica(), id, token).await?.ok_or_else(entry_ended)
}

/// Adds the party of a confirmation link to the waitlist.
///
/// # Errors
/// See [`unconfirmed_party`] and [`add_party`].
#[compile_once]
pub async fn confirm_party(
    context: &RequestContext,
    id: PerformanceId,
    token: ConfirmationToken,
) -> Result<EntryToken, Problem> {
    let (party, contact) = unconfirmed_party(context, id, token).await?;
    check_waiting_room(context, id, false).await?;
    join(context, id, party, contact, token.secret).await
}

/// Returns the entry to which `token` gives access. A malformed token is `None`.
///
/// # Errors
/// `waitlist-entry-ended` if the token is wrong, the party has left, or its offer has ended.
#[compile_once]
pub async fn load_party(
    node: &dyn NodeServices,
    id: PerformanceId,
    token: Option<EntryToken>,
) -> Result<EntryStatus, Problem> {
    let token = token.ok_or_else(entry_ended)?;
    Ok(*offers::fetch_entry(node.replica(), id, token).await?.ok_or_else(entry_ended)?)
}

/// Returns the signed-in account's entries, for one performance or for all. They include their tokens, so an account
/// whose e-mail address is unverified has none. A seller's host returns only that seller's entries.
///
/// # Errors
/// If a group does not respond.
#[compile_once]
pub async fn own_entries(
    context: &RequestContext,
    only: Option<PerformanceId>,
) -> Result<Vec<(PerformanceId, EntryStatus)>, Problem> {
    let Some(id) = context.account_id() else { return Ok(Vec::new()) };
    let replica = context.replica();
    let account = replica.context().account(replica.id(), id).await?;
    let Some(account) = account.filter(|account| account.address.is_proved) else { return Ok(Vec::new()) };
    let mut entries = offers::find_entries(replica, &account.email, only).await?;
    if let Some(host) = &context.seller_host {
        let catalog = replica.catalog_cache().read();
        entries.retain(|(performance, _status)| seller_id(&catalog, *performance) == Some(host.organization));
    }
    Ok(entries)
}

/// Returns whether the signed-in account is on a performance's notification list.
///
/// # Errors
/// If the list's group does not respond.
#[compile_once]
pub async fn awaits_notification(context: &RequestContext, id: PerformanceId) -> Result<bool, Problem> {
    let Some(account) = context.account_id() else { return Ok(false) };
    Ok(context.replica().query_shard(waitlist_shard(id), OnWaitlistQuery(id, account)).await?)
}

/// Deletes the entry to which `token` gives access, if it exists, and declines its offer.
///
/// # Errors
/// If the venue's group does not respond.
#[compile_once]
pub async fn remove_party(
    node: &dyn NodeServices,
    id: PerformanceId,
    token: Option<EntryToken>,
) -> Result<(), Problem> {
    // Reading first keeps wrong tokens out of the log.
    if let Some(token) = token
        && offers::fetch_entry(node.replica(), id, token).await?.is_some()
    {
        offers::leave(node.replica(), id, token).await?;
    }
    Ok(())
}

/// Adds the caller's account, or a guest's e-mail address, to the list that is notified of available seats.
///
/// # Errors
/// `not-sold-out` while tickets are available; `line-full` if the list is full; `invalid` for an invalid
/// e-mail address; `rate-limited` after too many guest requests from one network.
#[compile_once]
pub async fn request_notification(
    context: &RequestContext,
    id: PerformanceId,
    email: Option<&str>,
) -> Result<(), Problem> {
    require_email_enabled(context.node())?;
    let performance = context.selling().performance(id).ok_or_else(|| Problem::not_found("performance"))?;
    if performance.status == PerformanceStatus::Cancelled {
        return Err(Problem::new(kinds::PERFORMANCE_CANCELLED));
    }
    if context.now_ms() >= performance.schedule.sold_until_ms() {
        return Err(Problem::new(kinds::SALE_OVER));
    }
    let member = match context.account_id() {
        Some(account) => WaitlistMember::Account(account),
        None => {
            let email = parse_guest_email(email)?;
            // Rate-limit guests so that this cannot be used to flood other people's inboxes.
            context.count_sign_up(context.ip)?;
            WaitlistMember::Guest(email)
        }
    };
    if context.now_ms() >= performance.schedule.on_sale_from_ms
        && !context.selling().public_availability(id).has_none_left()
        && !context.is_box_office_only(id.partition())
    {
        return Err(Problem::new(kinds::NOT_SOLD_OUT));
    }
    let joined = notifications::join_waitlist(context.replica(), id, member, context.locale().tag()).await?;
    joined.map_err(|refusal| Problem::new(kinds::LINE_FULL).detail(refusal.to_string()))
}

/// An offer needs no pass. Until the room is sold out, a party can therefore join only if the room would admit it next.
async fn check_waiting_room(
    context: &RequestContext,
    id: PerformanceId,
    has_verified_account: bool,
) -> Result<(), Problem> {
    let room = room_status(context.node(), id, None).await?;
    if room.mode == RoomMode::Open || room.sale.state != SaleState::Selling {
        return Ok(());
    }
    if room.waiting > 0 || room.is_paused || (room.settings.require_account && !has_verified_account) {
        return Err(Problem::new(kinds::WAITLIST_QUEUE_FIRST));
    }
    Ok(())
}

async fn join(
    context: &RequestContext,
    id: PerformanceId,
    party: Party,
    contact: Buyer,
    secret: Secret,
) -> Result<EntryToken, Problem> {
    match Box::pin(context.selling().join_from(context.seat_limit_network(id), id, party, contact, secret))
        .await
    {
        Err(SalesError::Refused(Refusal::AlreadyExists)) => Err(Problem::new(kinds::WAITLIST_DUPLICATE)),
        joined => Ok(joined?),
    }
}

pub(crate) fn parse_guest_email(text: Option<&str>) -> Result<EmailAddress, Problem> {
    text.unwrap_or_default()
        .parse::<EmailAddress>()
        .map_err(|error| Problem::invalid("/email", &error.to_string()))
}

fn entry_ended() -> Problem {
    Problem::new(kinds::WAITLIST_ENTRY_ENDED)
}
