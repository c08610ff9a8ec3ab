//! The ids and links of an account's event lists.

use marquee_http::credentials::guest_tokens;
use marquee_ledger::command::Secret;
use marquee_ledger::{AccountId, EventId};
use marquee_services::problem::{Problem, kinds};
use marquee_state::accounts::event_lists::{EventList, ListEdit};
use marquee_state::keys::random_bytes;

/// Returns the path of a list's public page, if the list is shared.
#[must_use]
pub fn shared_path(account: AccountId, list: &EventList) -> Option<String> {
    list.link.map(|link| format!("/lists/{account}?key={}", guest_tokens::encode(link)))
}

/// Returns the edit that shares a list under an unguessable link.
#[must_use]
pub fn new_share_edit() -> ListEdit {
    ListEdit::Share(Secret(u128::from_be_bytes(random_bytes())))
}

/// Parses an event id from a request.
///
/// # Errors
/// `unknown-event` if the text is not an event id.
pub fn parse_event_id(text: &str) -> Result<EventId, Problem> {
    text.parse().map_err(|_no_id| Problem::new(kinds::UNKNOWN_EVENT))
}
