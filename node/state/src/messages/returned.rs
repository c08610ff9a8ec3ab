//! Bounce and complaint handling, and temporary suppression of e-mail addresses.
//!
//! There is no suppression list: the result of the last e-mail to an address decides whether the next is
//! sent. E-mails that the recipient is expecting are always sent. If one of those does not bounce, the
//! suppression ends.

use marquee_ledger::Broken;

use super::choices::{Choices, Mailbox, Topic};
use super::command::Return;
use super::entity::{Message, MessageId, State};
use super::part::cut;
use super::tables::Tables;
use crate::accounts::EmailAddress;

/// How long an e-mail address is suppressed after a hard bounce, in milliseconds: 30 days.
const LEFT_ALONE_MS: u64 = 30 * 24 * 3_600_000;
/// The reason stored with a suppressed message.
pub(super) const LEFT_ALONE: &str = "the last letter to this address came back";

/// Records feedback on an e-mail. Ignores messages that no longer exist.
pub(super) fn note(
    tables: &mut Tables<'_>,
    choices: &mut Choices<'_>,
    (shard, id): (u32, MessageId),
    news: &Return,
    now_ms: u64,
) -> Result<(), Broken> {
    let Some(before) = tables.message(shard, id)? else { return Ok(()) };
    match news {
        Return::Bounced { because, is_lasting } => {
            // A bounce can arrive before the message is recorded as sent.
            if matches!(before.state, State::Sent { .. } | State::Waiting { .. }) {
                let state = State::Bounced { at_ms: now_ms, because: cut(because), is_lasting: *is_lasting };
                tables.put(&Message { state, ..before.clone() }, Some(&before))?;
            }
        }
        Return::Complaint => {
            let at = Mailbox::of(&before.draft.to);
            Topic::ALL.into_iter().try_for_each(|topic| choices.refuse(at, topic))?;
        }
        Return::AddressRight => {
            for before in tables.all_to(&before.draft.to)? {
                if let State::Bounced { at_ms, because, is_lasting: true } = before.state.clone() {
                    let state = State::Bounced { at_ms, because, is_lasting: false };
                    tables.put(&Message { state, ..before.clone() }, Some(&before))?;
                }
            }
        }
    }
    Ok(())
}

/// Returns whether an e-mail address is suppressed, because the last e-mail to it recently hard-bounced.
pub(super) fn is_left_alone(tables: &Tables<'_>, to: &EmailAddress, now_ms: u64) -> Result<bool, Broken> {
    let went_out = |message: &Message| matches!(message.state, State::Sent { .. } | State::Bounced { .. });
    let last = tables.all_to(to)?.into_iter().filter(went_out).max_by_key(|message| message.written_ms);
    Ok(last.is_some_and(|last| {
        matches!(last.state, State::Bounced { at_ms, is_lasting: true, .. }
            if at_ms.saturating_add(LEFT_ALONE_MS) > now_ms)
    }))
}
