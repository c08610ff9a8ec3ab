//! A process-wide count of the stored rows and in-memory catalog entries that have been read.
//!
//! Tests compare the count before and after a request to find work that grows with the history. It never affects
//! a result.

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

const STRIPE_COUNT: usize = 64;

/// A counter on its own cache line, so that threads do not contend.
#[repr(align(128))]
struct Stripe(AtomicU64);

static STRIPES: [Stripe; STRIPE_COUNT] = [const { Stripe(AtomicU64::new(0)) }; STRIPE_COUNT];
static NEXT_STRIPE: AtomicUsize = AtomicUsize::new(0);

thread_local! {
    static STRIPE: usize = NEXT_STRIPE.fetch_add(1, Ordering::Relaxed) % STRIPE_COUNT;
}

/// Adds `rows` to the count.
pub fn count(rows: u64) {
    STRIPES[STRIPE.with(|stripe| *stripe)].0.fetch_add(rows, Ordering::Relaxed);
}

/// Returns the rows that all threads have read since the process started.
#[must_use]
pub fn total() -> u64 {
    STRIPES.iter().map(|stripe| stripe.0.load(Ordering::Relaxed)).sum()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::{decode, encode};

    #[test]
    fn rows_decoded_by_another_thread_are_counted() {
        let before = total();
        let decode_rows =
            || (0..100_u64).for_each(|row| assert_eq!(decode::<u64>(&encode(&row)).unwrap(), row));
        std::thread::spawn(decode_rows).join().unwrap();
        assert!(total() >= before + 100);
    }
}
