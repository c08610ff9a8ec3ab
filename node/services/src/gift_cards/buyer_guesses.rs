//! Checks the codes that buyers enter as `CODE` or `CODE:PIN`, and limits wrong guesses. Runs on the venue's leader.
//!
//! A limit protects a secret only if it also rejects the correct entry, so each card is subject only to the limits
//! that it needs. A generated code needs none. A card with a PIN needs those on wrong PINs, which made-up codes do not
//! reach. Only the remaining cards wait for a network's limit on wrong codes, which ends within a minute.

use std::time::Duration;

use marquee_ledger::gift_cards::{
    CardCode, CardCredential, CardRefusal, CardSplit, CardState, MAX_CARDS_PER_PAYMENT,
};
use marquee_ledger::pricing::promo_codes::code_key;
use marquee_ledger::{Currency, Hold, VenueId};
use marquee_payments::minimum_charge_of;

use super::own_cards::find_own_card;
use super::parse_code;
use crate::box_office::read_ledger;
use crate::holds::unpaid_limit::ClientNetwork;
use crate::pricing::code_guesses::Guesser;
use crate::{Problem, RequestContext, kinds};

const MINUTE_MS: u64 = 60_000;
const HOUR_MS: u64 = 3_600_000;
/// Wrong entries per hour from a browser or account. A visitor at this limit no longer counts toward that of the network.
const VISITOR_LIMIT: usize = 10;
/// Wrong entries per minute from a network.
const NETWORK_LIMIT: usize = 20;
/// Wrong PINs per hour from a network, for cards that exist. It stops trying one PIN on many cards.
const NETWORK_PIN_LIMIT: usize = 60;
/// The limits of all visitors of a Website key, as a multiple of those of a network.
const WEBSITE_MULTIPLIER: usize = 4;
/// Wrong PINs per hour for one code, from all clients together.
const PIN_LIMIT: usize = 5;

/// Returns a card for its holder, whatever its status.
///
/// # Errors
/// If the code or PIN is wrong, or the client has entered too many wrong ones.
pub fn card_balance(context: &RequestContext, venue: VenueId, entered: &str) -> Result<CardState, Problem> {
    let state = try_card(context, venue.partition(), entered)?.1?;
    if context.seller_host.as_ref().is_some_and(|host| Some(host.organization) != state.card.seller) {
        return Err(CardRefusal::Unknown.into());
    }
    Ok(state)
}

/// Divides a basket's priced holds among cards, as ordering them would. Passes change the holds' prices.
///
/// # Errors
/// If a card cannot pay, or the client has entered too many wrong ones.
pub fn quote_cards(
    context: &RequestContext,
    entered: &[String],
    holds: &mut [Hold],
    currency: Currency,
) -> Result<CardSplit, Problem> {
    let venue = holds.first().ok_or_else(Problem::hold_expired)?.performance.partition();
    let cards = enter_cards(context, venue, entered)?;
    let minimum = minimum_charge_of(context.selling().gateway_name()).map_or(0, |rule| rule(currency.code()));
    let now_ms = context.replica().now_ms();
    let level = context.replica().feature_level();
    read_ledger(context.replica(), |ledger| {
        ledger.quote_cards_at_level(&cards, holds, minimum, now_ms, level)
    })?
    .map_err(Problem::from)
}

/// Hashes the cards of a payment. A wrong one is only counted: the ledger rejects it, unless the request is a retry.
///
/// # Errors
/// If there are too many cards, one is malformed or lacks its PIN, or the client has entered too many wrong ones.
pub(crate) fn enter_cards(
    context: &RequestContext,
    venue: u32,
    entered: &[String],
) -> Result<Vec<CardCredential>, Problem> {
    if entered.len() > MAX_CARDS_PER_PAYMENT {
        return Err(CardRefusal::TooMany.into());
    }
    let mut cards = Vec::new();
    for (index, text) in entered.iter().enumerate() {
        cards.push(
            try_card(context, venue, text).map_err(|problem| problem.with_extension("index", index))?.0,
        );
    }
    Ok(cards)
}

fn try_card(
    context: &RequestContext,
    venue: u32,
    entered: &str,
) -> Result<(CardCredential, Result<CardState, CardRefusal>), Problem> {
    if let Some(reference) = entered.strip_prefix(':') {
        return find_own_card(context, venue, reference).map(|(credential, state)| (credential, Ok(state)));
    }
    let (code, pin) = entered.split_once(':').unwrap_or((entered, ""));
    let code = parse_code(code)?;
    let has_pin = !pin.trim().is_empty();
    if code.is_short() && !has_pin {
        return Err(Problem::new(kinds::GIFT_CARD_PIN));
    }
    let credential = code.credential(pin);
    let now_ms = context.replica().now_ms();
    let find = |tried: &CardCredential, is_online: bool| {
        read_ledger(context.replica(), |ledger| ledger.find_card(venue, tried, is_online, now_ms))
    };
    let found = find(&credential, true)?;
    if found.as_ref().is_ok_and(|state| state.card.code().is_some()) {
        return Ok((credential, found));
    }
    let is_pin_checked =
        has_pin && find(&credential, false)?.is_ok() && find(&code.credential(""), true)?.is_err();
    // Truncating the key keeps 64 bits of a hash.
    let wrong = matches!(found, Err(CardRefusal::Unknown)).then(|| code_key(entered) as u64);
    limit_guesses(context, venue, has_pin.then_some(&code), is_pin_checked, wrong).map_err(|wait_ms| {
        Problem::new(kinds::GIFT_CARD_GUESSES).retry_after(Duration::from_millis(wait_ms))
    })?;
    Ok((credential, found))
}

/// Counts the hash of a `wrong` entry. At a limit, returns the milliseconds to wait.
fn limit_guesses(
    context: &RequestContext,
    venue: u32,
    code_with_pin: Option<&CardCode>,
    is_pin_checked: bool,
    wrong: Option<u64>,
) -> Result<(), u64> {
    let guesses = &context.selling().0.guesses;
    let now_ms = context.replica().now_ms();
    let network = context.network.map(|network| network.ipv6_site_range().map_or(network, |site| site.0));
    let website = network.and_then(ClientNetwork::whole_website);
    let network_limits = |guesser: fn(u32, Option<ClientNetwork>) -> Guesser, limit: usize| {
        let mut limits = vec![(guesser(venue, network), limit)];
        limits.extend(website.map(|all| (guesser(venue, Some(all)), limit * WEBSITE_MULTIPLIER)));
        limits
    };
    // An API key acts for many buyers.
    let account = context.claims.filter(|claims| !claims.is_api_key()).map(|claims| claims.account.0);
    let mut hourly = Vec::new();
    hourly.extend(account.or(context.guest).map(|visitor| (Guesser::CardVisitor(visitor), VISITOR_LIMIT)));
    hourly.extend(code_with_pin.map(|code| (Guesser::CardPin(venue, code_key(&code.reveal())), PIN_LIMIT)));
    guesses.admit_within(&hourly, None, HOUR_MS, now_ms)?;
    if code_with_pin.is_some() {
        let pins = network_limits(Guesser::CardPinNetwork, NETWORK_PIN_LIMIT);
        guesses.admit_within(&pins, wrong.filter(|_hash| is_pin_checked), HOUR_MS, now_ms)?;
    }
    let paced =
        guesses.admit_within(&network_limits(Guesser::CardNetwork, NETWORK_LIMIT), wrong, MINUTE_MS, now_ms);
    if is_pin_checked || paced.is_ok() {
        guesses.admit_within(&hourly, wrong, HOUR_MS, now_ms)?;
    }
    if is_pin_checked && wrong.is_none() { Ok(()) } else { paced }
}
