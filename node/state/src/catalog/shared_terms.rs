//! Shares equal terms among performances while they are decoded. Terms take more memory than the rest of the record.

use std::collections::VecDeque;
use std::sync::Arc;

use super::entity::{Performance, TermsOfSale};

/// Bounds the number of comparisons for each performance.
const RECENT_TERMS_MAX: usize = 32;

/// The most recent distinct terms, newest first.
#[derive(Default)]
pub(super) struct SharedTerms(VecDeque<Arc<TermsOfSale>>);

impl SharedTerms {
    pub(super) fn share(&mut self, mut performance: Performance) -> Arc<Performance> {
        if let Some(equal) = self.0.iter().find(|terms| **terms == performance.sale) {
            performance.sale = Arc::clone(equal);
        } else {
            self.0.push_front(Arc::clone(&performance.sale));
            self.0.truncate(RECENT_TERMS_MAX);
        }
        Arc::new(performance)
    }
}
