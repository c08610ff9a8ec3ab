//! The booking that a conversation is about.
//!
//! Booking numbers can be guessed, so a requester must not learn whether one exists. A typed number is appended to the
//! subject either way, and only agents see the order that it was resolved to.

use marquee_ledger::BookingNumber;
use marquee_state::support::Conversation;
use marquee_state::support::entity::SUBJECT_CHARS_MAX;

/// Returns the booking number that the requester gave. It may belong to no booking.
#[must_use]
pub fn booking_number(conversation: &Conversation) -> Option<BookingNumber> {
    conversation.order.map(BookingNumber::from).or_else(|| appended_number(&conversation.subject))
}

/// Appends a number to a subject, which is shortened if both do not fit.
pub(super) fn append_number(subject: &str, number: BookingNumber) -> String {
    let suffix = format!(" [{number}]");
    subject.chars().take(SUBJECT_CHARS_MAX - suffix.len()).chain(suffix.chars()).collect()
}

/// Removes the results of looking up the booking, before a requester sees the conversation.
pub(crate) fn hide_lookup(conversation: &mut Conversation) {
    conversation.event = None;
    if appended_number(&conversation.subject).is_some() {
        conversation.order = None;
    }
}

fn appended_number(subject: &str) -> Option<BookingNumber> {
    subject.strip_suffix(']')?.rsplit_once(" [")?.1.parse().ok()
}
