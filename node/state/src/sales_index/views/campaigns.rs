//! Sales by campaign. An order without a campaign contributes nothing.
//!
//! A key has the subject, the day or `ALL_DAYS`, the currency, and then the source, medium and name with zero bytes
//! between them. The term and content are left out, because they can differ for every buyer.

use std::ops::RangeInclusive;

use marquee_ledger::reports::campaigns::{CampaignOrder, CampaignSales};
use marquee_ledger::reports::sales_totals::Day;
use marquee_ledger::{Currency, EventId, FatalError, OrganizationId, PerformanceId};
use marquee_schema::Stored;
use serde::Deserialize;

use crate::sales_index::entries::Entries;
use crate::sales_index::{Direction, KeyRange, SalesIndex, Scope, View, currency_at};

/// Takes the place of the day in the sums over all days.
const ALL_DAYS: Day = Day::MAX;
/// The length of the subject and the day.
pub(super) const PREFIX_BYTES: usize = 21;

/// The orders that a campaign report covers.
#[derive(Debug, Clone, Copy, Stored, Deserialize)]
pub enum CampaignSubject {
    /// The orders of all events.
    #[stored(since = 18)]
    All,
    /// The orders of an event.
    #[stored(since = 18)]
    Event(EventId),
    /// The orders of a performance.
    #[stored(since = 18)]
    Performance(PerformanceId),
}

/// Identifies a row of a campaign report. A missing value is empty.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
#[stored(since = 18, fields = 4)]
pub struct CampaignKey {
    /// The currency of the sales.
    pub currency: Currency,
    /// The value of `utm_source`.
    pub source: String,
    /// The value of `utm_medium`.
    pub medium: String,
    /// The value of `utm_campaign`.
    pub name: String,
}

/// A campaign with its sales.
pub type CampaignRow = (CampaignKey, CampaignSales);

impl CampaignSubject {
    /// Returns the subjects that include a performance.
    pub(super) const fn all_of(event: EventId, performance: PerformanceId) -> [Self; 3] {
        [Self::All, Self::Event(event), Self::Performance(performance)]
    }

    pub(super) fn prefix(self, day: Day) -> Vec<u8> {
        let (kind, id): (u8, u128) = match self {
            Self::All => (0, 0),
            Self::Event(id) => (1, id.0),
            Self::Performance(id) => (2, id.0),
        };
        [&[kind][..], &id.to_be_bytes()[..], &day.to_be_bytes()[..]].concat()
    }
}

impl SalesIndex {
    /// Returns a row for each venue, campaign and day. If `days` are all days, their rows are already summed.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn campaign_sales(
        &self,
        venues: &[u32],
        seller: Option<OrganizationId>,
        subject: CampaignSubject,
        days: RangeInclusive<Day>,
    ) -> Result<impl Iterator<Item = Result<CampaignRow, FatalError>>, FatalError> {
        let keys = match days.into_inner() {
            (0, Day::MAX) => KeyRange::prefixed(&subject.prefix(ALL_DAYS)),
            (first, last) => KeyRange::default()
                .starting_at(&subject.prefix(first))
                .below(&subject.prefix(last.saturating_add(1))),
        };
        let scopes = self.scopes(View::Campaigns, venues, seller)?;
        let rows = self.scan(View::Campaigns, &scopes, &keys, Direction::Ascending)?;
        Ok(rows.map(|row| -> Result<CampaignRow, FatalError> {
            let row = row?;
            let currency = currency_at(row.key(), PREFIX_BYTES)?;
            let [orders, tickets, net] = row.sums::<3>()?;
            let mut texts = row.key()[PREFIX_BYTES + currency.code().len()..].split(|byte| *byte == 0);
            let mut next_text = || String::from_utf8_lossy(texts.next().unwrap_or_default()).into_owned();
            let key = CampaignKey { currency, source: next_text(), medium: next_text(), name: next_text() };
            Ok((key, CampaignSales::new(orders, tickets, net)))
        }))
    }
}

pub(super) fn add_order(entries: &mut Entries, order: &CampaignOrder, scope: Scope) {
    let [source, medium, name, ..] = order.campaign.values();
    let campaign = format!("{}{source}\0{medium}\0{name}", order.currency.code());
    for subject in CampaignSubject::all_of(order.event, order.performance) {
        for (day, sales) in &order.days {
            for prefix in [subject.prefix(*day), subject.prefix(ALL_DAYS)] {
                let key = [prefix.as_slice(), campaign.as_bytes()];
                entries.add(View::Campaigns, scope, &key, &[sales.orders, sales.tickets, sales.net]);
            }
        }
    }
}
