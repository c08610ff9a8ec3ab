//! The queries for an event's promo codes.

use marquee_cluster::queries::ReadQuery;
use marquee_cluster::queries::indexed::{IndexQuery, Selection};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::pricing::promo_codes::{CodeUsage, PromoCode, UnlimitedCodes, code_key};
use marquee_ledger::{EventId, FatalError};
use marquee_state::sales_index::SalesIndex;
use serde::{Deserialize, Serialize};

/// Maximum number of limited codes in one response.
pub const MAX_CODES_PER_PAGE: usize = 2_000;

/// Fetches the codes that one partition stores for an event.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PromoCodesQuery {
    /// A venue's number, or the event's partition.
    pub partition: u32,
    /// The event that the codes belong to.
    pub event: EventId,
    /// The [key](marquee_ledger::pricing::promo_codes::code_key) at which the limited codes start.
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

remote_query!(PromoCodes(PromoCodesQuery) -> PromoCodes);

impl ReadQuery for PromoCodesQuery {
    type Answer = StoredCodes;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        vec![self.partition]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<StoredCodes, Failure> {
        let ledger = state.ledger()?;
        let Self { partition, event, first, limit } = self;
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

/// Fetches a page of an event's limited codes, ordered by text.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct CodePageQuery {
    event: EventId,
    first: String,
    search: String,
    limit: usize,
}

impl CodePageQuery {
    /// Asks for the codes with the first `limit` texts from `first` on that contain `search`. Several venues can have
    /// the same text. The limit is capped at [`MAX_CODES_PER_PAGE`].
    #[must_use]
    pub fn new(event: EventId, first: &str, search: &str, limit: usize) -> Self {
        Self { event, first: first.to_owned(), search: search.to_owned(), limit }
    }
}

remote_query!(CodePage(Indexed<CodePageQuery>));

impl IndexQuery for CodePageQuery {
    type Answer = Vec<(PromoCode, CodeUsage)>;

    fn read(
        self,
        selection: &Selection,
        index: &SalesIndex,
        state: &Snapshot,
    ) -> Result<Self::Answer, Failure> {
        let limit = self.limit.min(MAX_CODES_PER_PAGE);
        let mut found = Vec::<(String, u32)>::new();
        for &venue in &selection.venues {
            let texts = index.limited_code_texts(venue, self.event, &self.first)?;
            for text in texts
                .filter(|text| !matches!(text, Ok(text) if !text.contains(self.search.as_str())))
                .take(limit)
            {
                found.push((text?, venue));
            }
        }
        found.sort_unstable();
        let ledger = state.ledger()?;
        let mut codes = Vec::new();
        for (text, venue) in found.chunk_by(|one, other| one.0 == other.0).take(limit).flatten() {
            if let Some(code) = ledger.limited_codes(*venue, self.event, code_key(text), 1)?.pop() {
                codes.push((code, ledger.code_usage(*venue, self.event, text)?));
            }
        }
        Ok(codes)
    }
}
