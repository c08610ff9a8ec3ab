//! The query for an event's promo codes.

use marquee_ledger::promo_codes::{CodeUsage, PromoCode, UnlimitedCodes};
use marquee_ledger::{EventId, FatalError};
use serde::{Deserialize, Serialize};

use super::ReadQuery;
use crate::replica::{Failure, Replica, Snapshot};

/// Maximum number of limited codes in one response.
pub const MAX_CODES_PER_PAGE: usize = 2_000;

/// Fetches the codes that one partition stores for an event. Nodes below feature level 12 do not understand it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PromoCodesQuery {
    /// A venue's number, or the event's partition.
    pub partition: u32,
    /// The event that the codes belong to.
    pub event: EventId,
    /// The [key](marquee_ledger::promo_codes::code_key) at which the limited codes start.
    pub first: u128,
    /// Maximum number of limited codes, capped at [`MAX_CODES_PER_PAGE`].
    pub limit: usize,
}

/// The result of a [`PromoCodesQuery`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct StoredCodes {
    /// The original or the venue's copy of the unlimited codes.
    pub unlimited: UnlimitedCodes,
    /// The partition's counters of each unlimited code, in the same order.
    pub unlimited_usage: Vec<CodeUsage>,
    /// Limited codes with their counters, sorted by key.
    pub limited: Vec<(PromoCode, CodeUsage)>,
}

impl ReadQuery for PromoCodesQuery {
    type Answer = StoredCodes;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        vec![self.partition]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<StoredCodes, Failure> {
        let (ledger, Self { partition, event, first, limit }) = (state.ledger()?, self);
        let usage = |code: &PromoCode| ledger.code_usage(partition, event, &code.code);
        let unlimited = ledger.unlimited_codes(partition, event)?;
        let unlimited_usage = unlimited.codes.iter().map(usage).collect::<Result<_, FatalError>>()?;
        let mut limited = Vec::new();
        for code in ledger.limited_codes(partition, event, first, limit.min(MAX_CODES_PER_PAGE))? {
            let counters = usage(&code)?;
            limited.push((code, counters));
        }
        Ok(StoredCodes { unlimited, unlimited_usage, limited })
    }
}
