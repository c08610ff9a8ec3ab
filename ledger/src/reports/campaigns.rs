//! The marketing campaign that led to an order.
//!
//! An order with a campaign has a row that repeats its part of the [sales totals](crate::reports::sales_totals), so
//! that an index can sum campaigns from that row alone. Other orders have no row.

use std::collections::BTreeMap;
use std::ops::AddAssign;

use marquee_schema::Stored;
use serde::Deserialize;

use crate::ids::{EventId, OfficeId, OrderId, PerformanceId};
use crate::money::currency::Currency;
use crate::reports::sales_totals::Day;
use crate::store::error::FatalError;
use crate::store::read::Reader;

/// The URL parameters of a campaign, in the order of [`Campaign::values`].
pub const CAMPAIGN_PARAMETERS: [&str; 5] =
    ["utm_source", "utm_medium", "utm_campaign", "utm_term", "utm_content"];
/// Maximum number of characters in each value.
pub const CAMPAIGN_CHARS_MAX: usize = 100;

/// The values of the [`CAMPAIGN_PARAMETERS`]. Any visitor can choose them, so they must be escaped.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 18, fields = 5)]
pub struct Campaign {
    source: String,
    medium: String,
    name: String,
    term: String,
    content: String,
}

/// An order's campaign and sales figures.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 18, fields = 5)]
pub struct CampaignOrder {
    /// The new order of an exchange inherits the campaign.
    pub campaign: Campaign,
    /// The order's performance.
    pub performance: PerformanceId,
    /// The order's event.
    pub event: EventId,
    /// The currency of the amounts.
    pub currency: Currency,
    /// The changes on each day. Empty until the order is sold and the sales totals include it.
    pub days: BTreeMap<Day, CampaignSales>,
}

/// The sales in a period. A figure is negative if the period undid more of earlier sales than it added.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 18, fields = 3)]
pub struct CampaignSales {
    /// Orders sold, minus fully exchanged ones and bank transfers that ended unpaid.
    pub orders: i64,
    /// See [`DaySales::tickets`](crate::reports::sales_totals::DaySales::tickets).
    pub tickets: i64,
    /// Sales minus refunds, in minor units.
    pub net: i64,
}

impl Campaign {
    /// Removes control characters, and shortens each value to [`CAMPAIGN_CHARS_MAX`]. Returns `None` if all are blank.
    #[must_use]
    pub fn new(values: [&str; 5]) -> Option<Self> {
        let [source, medium, name, term, content] = values.map(|value| {
            let printable = value.trim_start().chars().filter(|character| !character.is_control());
            printable.take(CAMPAIGN_CHARS_MAX).collect::<String>().trim().to_owned()
        });
        let campaign = Self { source, medium, name, term, content };
        (campaign != Self::default()).then_some(campaign)
    }

    /// Returns the source, medium, name, term and content. A missing value is empty.
    #[must_use]
    pub fn values(&self) -> [&str; 5] {
        [&self.source, &self.medium, &self.name, &self.term, &self.content].map(String::as_str)
    }

    /// Drops the term and content, in which senders put search words and recipient ids.
    pub(crate) fn without_details(self) -> Self {
        Self { term: String::new(), content: String::new(), ..self }
    }

    /// Returns each value, and whether it is one of the [details](Self::without_details).
    pub(crate) const fn values_mut(&mut self) -> [(&mut String, bool); 5] {
        let Self { source, medium, name, term, content } = self;
        [(source, false), (medium, false), (name, false), (term, true), (content, true)]
    }
}

impl CampaignSales {
    /// Creates the figures. `net` is in minor units.
    #[must_use]
    pub const fn new(orders: i64, tickets: i64, net: i64) -> Self {
        Self { orders, tickets, net }
    }
}

impl AddAssign for CampaignSales {
    fn add_assign(&mut self, other: Self) {
        self.orders += other.orders;
        self.tickets += other.tickets;
        self.net += other.net;
    }
}

impl Reader<'_> {
    /// Returns the campaign that led to an order.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn order_campaign(&self, id: OrderId) -> Result<Option<Campaign>, FatalError> {
        let office = OfficeId::for_venue(id.partition());
        Ok(self.read_office_record::<CampaignOrder>(office.0, id.0)?.map(|row| row.campaign))
    }
}
