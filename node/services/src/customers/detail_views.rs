//! Limits how many customers' postal addresses and notes one clerk can read.
//!
//! The venue's leader counts in memory, so it works offline, and a new leader starts from zero.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::time::Duration;

use marquee_ledger::customers::contact::ContactDetails;
use marquee_ledger::pricing::promo_codes::code_key;

use crate::pricing::code_guesses::Guesser;
use crate::sales::SalesService;
use crate::{Problem, kinds};

/// The number of customers per clerk and window. Seeing the same details again does not count.
const CUSTOMERS_PER_CLERK: usize = 1_000;
const WINDOW_MS: u64 = 10 * 60_000;

impl SalesService {
    /// Counts the details that a clerk is about to see. `clerk` is the name on their receipts.
    ///
    /// # Errors
    /// `rate-limited` if the details have a postal address or note, and the clerk has reached the limit.
    pub fn count_detail_view(
        &self,
        venue: u32,
        clerk: &str,
        contact: &ContactDetails,
    ) -> Result<(), Problem> {
        if contact.address.text.is_empty() && contact.note.text.is_empty() {
            return Ok(());
        }
        let mut hasher = DefaultHasher::new();
        contact.texts().hash(&mut hasher);
        let limit = (Guesser::ReadingClerk(venue, code_key(clerk)), CUSTOMERS_PER_CLERK);
        let now_ms = self.0.replica.now_ms();
        self.0.guesses.admit_within(&[limit], Some(hasher.finish()), WINDOW_MS, now_ms).map_err(|wait_ms| {
            Problem::new(kinds::RATE_LIMITED)
                .detail(format!(
                    "a clerk can read the details of {CUSTOMERS_PER_CLERK} customers in ten minutes"
                ))
                .retry_after(Duration::from_millis(wait_ms))
        })
    }
}
