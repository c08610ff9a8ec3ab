//! Limits the wrong codes that staff can try, at a till and in the back office's search. Neither needs a PIN, so imported
//! and preprinted codes could be guessed there.

use std::time::Duration;

use marquee_ledger::gift_cards::{CardCode, CardRefusal, CardState};
use marquee_ledger::pricing::promo_codes::code_key;

use crate::box_office::read_ledger;
use crate::pricing::code_guesses::Guesser;
use crate::sales::SalesService;
use crate::{Problem, RequestContext, kinds};

const WINDOW_MS: u64 = 10 * 60_000;
/// Distinct wrong codes per clerk and window.
const WRONG_LIMIT: usize = 20;
/// Distinct codes of preprinted cards that a clerk can sell or quote per window.
const PREPRINTED_LIMIT: usize = 200;

/// Finds a card without its PIN and whatever its status, and counts a wrong code. Call it on the venue's leader.
/// `clerk` is the name on the clerk's receipts.
///
/// # Errors
/// `gift-card-guesses` if the clerk has entered too many wrong codes. A correct generated code always works.
pub(crate) fn find_card_for_clerk(
    selling: &SalesService,
    venue: u32,
    clerk: &str,
    code: &CardCode,
) -> Result<Result<CardState, CardRefusal>, Problem> {
    let replica = &selling.0.replica;
    let entered = code.credential("");
    let found = read_ledger(replica, |ledger| ledger.find_card(venue, &entered, false, replica.now_ms()))?;
    if !found.as_ref().is_ok_and(|state| state.card.code().is_some()) {
        let wrong = matches!(found, Err(CardRefusal::Unknown)).then_some(code);
        admit(selling, (Guesser::Clerk(venue, code_key(clerk)), WRONG_LIMIT), wrong)?;
    }
    Ok(found)
}

/// Counts the code of a preprinted card that a clerk wants to sell, because a rejection reveals that a card has it.
///
/// # Errors
/// `gift-card-guesses` if the clerk has entered too many.
pub(crate) fn count_preprinted_code(
    selling: &SalesService,
    venue: u32,
    clerk: &str,
    code: &CardCode,
) -> Result<(), Problem> {
    admit(selling, (Guesser::SellingClerk(venue, code_key(clerk)), PREPRINTED_LIMIT), Some(code))
}

/// Applies the limit of `find_card_for_clerk` to a code that the back office has searched for at all venues.
///
/// # Errors
/// `gift-card-guesses` if the caller has entered too many wrong codes.
pub fn count_searched_code(
    context: &RequestContext,
    code: &CardCode,
    found: Option<&CardState>,
) -> Result<(), Problem> {
    if found.is_some_and(|state| state.card.code().is_some()) {
        return Ok(());
    }
    let limit = (Guesser::BackOffice(context.account()?.account), WRONG_LIMIT);
    admit(context.selling(), limit, found.is_none().then_some(code))
}

fn admit(selling: &SalesService, limit: (Guesser, usize), counted: Option<&CardCode>) -> Result<(), Problem> {
    // Truncating the key keeps 64 bits of a hash.
    let hash = counted.map(|code| code_key(&code.reveal()) as u64);
    let admitted = selling.0.guesses.admit_within(&[limit], hash, WINDOW_MS, selling.0.replica.now_ms());
    admitted
        .map_err(|wait_ms| Problem::new(kinds::GIFT_CARD_GUESSES).retry_after(Duration::from_millis(wait_ms)))
}
