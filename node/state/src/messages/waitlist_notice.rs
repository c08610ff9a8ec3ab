//! The subjects of e-mails to parties on a ledger's [waitlist](marquee_ledger::waitlist).

use marquee_ledger::command::Secret;
use marquee_ledger::waitlist::{EntryToken, Party};
use marquee_schema::Stored;
use serde::Deserialize;

/// An e-mail about the waitlist of the message's performance.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum WaitlistNotice {
    /// Asks the recipient to confirm a request to join. Until then, the request is stored only in this message, so
    /// that unconfirmed requests cannot fill a list or replace an entry.
    #[stored(since = 12, fields = 2)]
    Confirm {
        /// The requested seats.
        party: Party,
        /// The secret of the confirmation link, which the entry inherits.
        secret: Secret,
    },
    /// The party is on the list. Erasure finds an e-mail address's entries through these messages.
    #[stored(since = 12)]
    Joined(EntryToken),
    /// Seats are held for the party.
    #[stored(since = 12)]
    Offer(EntryToken),
}
