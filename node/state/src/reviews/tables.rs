//! The tables of the reviews component.

use marquee_ledger::store::record::{decode, encode};
use marquee_ledger::{AccountId, EventId, FatalError};
use marquee_schema::Stored;
use redb::{ReadTransaction, ReadableTable};
use serde::Deserialize;

use super::command::Change;
use super::entity::{RatingSummary, Review};
use crate::tables::{RecordBytes, tables};

/// An event's review summary and review counter.
#[derive(Debug, Clone, Copy, Default, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub(super) struct SummaryRecord {
    pub(super) summary: RatingSummary,
    pub(super) last_number: u64,
}

tables! {
    TableNames, Tables;

    /// Event id, review number → [`Review`].
    reviews: "reviews_reviews", (u128, u64) => RecordBytes;
    /// Event id, account id → the number of the account's review.
    authors: "reviews_authors", (u128, u128) => u64;
    /// Event id → [`SummaryRecord`]: the summary and the last review number issued.
    summaries: "reviews_summaries", u128 => RecordBytes;
}

impl Tables<'_> {
    pub(super) fn review(&self, event: EventId, number: u64) -> Result<Option<Review>, FatalError> {
        self.reviews.get((event.0, number))?.map(|record| decode(record.value())).transpose()
    }

    pub(super) fn review_by(&self, event: EventId, account: AccountId) -> Result<Option<Review>, FatalError> {
        let number = self.authors.get((event.0, account.0))?.map(|number| number.value());
        number.map_or(Ok(None), |number| self.review(event, number))
    }

    pub(super) fn put(&mut self, review: &Review) -> Result<(), FatalError> {
        self.reviews.insert((review.event.0, review.number), encode(review).as_slice())?;
        self.authors.insert((review.event.0, review.account.0), review.number)?;
        Ok(())
    }

    pub(super) fn remove(&mut self, review: &Review) -> Result<(), FatalError> {
        self.reviews.remove((review.event.0, review.number))?;
        self.authors.remove((review.event.0, review.account.0))?;
        Ok(())
    }

    pub(super) fn summary_record(&self, event: EventId) -> Result<SummaryRecord, FatalError> {
        let kept = self.summaries.get(event.0)?;
        kept.map_or_else(|| Ok(SummaryRecord::default()), |record| decode(record.value()))
    }

    pub(super) fn put_summary_record(
        &mut self,
        event: EventId,
        kept: SummaryRecord,
    ) -> Result<(), FatalError> {
        self.summaries.insert(event.0, encode(&kept).as_slice())?;
        Ok(())
    }

    pub(super) fn all_summaries(&self) -> Result<Vec<Change>, FatalError> {
        read_summaries(&self.summaries)
    }
}

fn read_summaries(table: &impl ReadableTable<u128, RecordBytes>) -> Result<Vec<Change>, FatalError> {
    let mut all = Vec::new();
    for row in table.range::<u128>(..)? {
        let (event, record) = row?;
        let SummaryRecord { summary, .. } = decode(record.value())?;
        all.push(Change { event: EventId(event.value()), summary });
    }
    Ok(all)
}

/// A read-only view of the tables as of one commit.
pub struct Snapshot<'t> {
    state: &'t ReadTransaction,
    names: TableNames,
}

impl<'t> Snapshot<'t> {
    /// Creates a view of the reviews in the group with this namespace.
    #[must_use]
    pub fn new(state: &'t ReadTransaction, namespace: &str) -> Self {
        Self { state, names: TableNames::new(namespace) }
    }

    /// Returns up to `limit` of an event's reviews, newest first. If `before` is given, returns only lower
    /// numbers. Includes hidden reviews only if `with_hidden` is set.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn list(
        &self,
        event: EventId,
        before: Option<u64>,
        limit: usize,
        with_hidden: bool,
    ) -> Result<Vec<Review>, FatalError> {
        let Some(table) = self.names.reviews.read(self.state)? else {
            return Ok(Vec::new());
        };
        let mut reviews = Vec::new();
        for row in table.range((event.0, 0)..(event.0, before.unwrap_or(u64::MAX)))?.rev() {
            let review: Review = decode(row?.1.value())?;
            if with_hidden || review.hidden.is_none() {
                reviews.push(review);
            }
            if reviews.len() == limit {
                break;
            }
        }
        Ok(reviews)
    }

    /// Looks up a review by event and number.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn review(&self, event: EventId, number: u64) -> Result<Option<Review>, FatalError> {
        let Some(table) = self.names.reviews.read(self.state)? else {
            return Ok(None);
        };
        table.get((event.0, number))?.map(|record| decode(record.value())).transpose()
    }

    /// Returns an account's review of an event.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn review_by(&self, event: EventId, account: AccountId) -> Result<Option<Review>, FatalError> {
        let Some(table) = self.names.authors.read(self.state)? else { return Ok(None) };
        let number = table.get((event.0, account.0))?.map(|number| number.value());
        number.map_or(Ok(None), |number| self.review(event, number))
    }

    /// Returns the summaries of all events that have one.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub(crate) fn all_summaries(&self) -> Result<Vec<Change>, FatalError> {
        let table = self.names.summaries.read(self.state)?;
        table.map_or_else(|| Ok(Vec::new()), |table| read_summaries(&table))
    }
}
