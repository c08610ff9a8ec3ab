//! Bounce and complaint handling, and temporary suppression of e-mail addresses.
//!
//! There is no suppression list: the result of the last e-mail to an address decides whether the next is
//! sent. Requested e-mails, cancellations and time changes are always sent. If one of those does not bounce,
//! the suppression ends.

use marquee_ledger::FatalError;
use marquee_schema::Level;

use super::command::DeliveryFeedback;
use super::component::truncate_reason;
use super::entity::{MessageId, MessageStatus};
use super::opt_outs::{MailboxId, OptOutTable, Topic};
use super::stored::StoredMessage;
use super::tables::Tables;
use crate::accounts::EmailAddress;

/// How long an e-mail address is suppressed after a hard bounce, in milliseconds: 30 days.
const SUPPRESSION_MS: u64 = 30 * 24 * 3_600_000;
/// The reason stored with a suppressed message.
pub(super) const SUPPRESSION_REASON: &str = "the last letter to this address came back";

/// Records feedback on an e-mail. Ignores messages that no longer exist.
pub(super) fn record_feedback(
    tables: &mut Tables<'_>,
    choices: &mut OptOutTable<'_>,
    (shard, id): (u32, MessageId),
    news: &DeliveryFeedback,
    now_ms: u64,
    level: Level,
) -> Result<(), FatalError> {
    let Some(before) = tables.message(shard, id)? else { return Ok(()) };
    match news {
        DeliveryFeedback::Bounced { because, is_lasting } => {
            // A bounce can arrive before the message is recorded as sent.
            if matches!(before.status(), MessageStatus::Sent { .. } | MessageStatus::Waiting { .. }) {
                let state = MessageStatus::Bounced {
                    at_ms: now_ms,
                    because: truncate_reason(because),
                    is_lasting: *is_lasting,
                };
                tables.put(&before.with_status(state, before.failures()), Some(&before), level)?;
            }
        }
        DeliveryFeedback::Complaint => {
            let at = MailboxId::from_email(before.recipient());
            Topic::ALL.into_iter().try_for_each(|topic| choices.unsubscribe_mailbox(at, topic))?;
        }
        DeliveryFeedback::AddressRight => {
            for before in tables.messages_to(before.recipient())? {
                if let MessageStatus::Bounced { at_ms, because, is_lasting: true } = before.status().clone() {
                    let state = MessageStatus::Bounced { at_ms, because, is_lasting: false };
                    tables.put(&before.with_status(state, before.failures()), Some(&before), level)?;
                }
            }
        }
    }
    Ok(())
}

/// Returns whether an e-mail address is suppressed, because the last e-mail to it recently hard-bounced.
pub(super) fn is_suppressed(tables: &Tables<'_>, to: &EmailAddress, now_ms: u64) -> Result<bool, FatalError> {
    let went_out = |message: &StoredMessage| {
        matches!(message.status(), MessageStatus::Sent { .. } | MessageStatus::Bounced { .. })
    };
    let last = tables.messages_to(to)?.into_iter().filter(went_out).max_by_key(StoredMessage::written_ms);
    Ok(last.is_some_and(|last| {
        matches!(last.status(), MessageStatus::Bounced { at_ms, is_lasting: true, .. }
            if at_ms.saturating_add(SUPPRESSION_MS) > now_ms)
    }))
}
