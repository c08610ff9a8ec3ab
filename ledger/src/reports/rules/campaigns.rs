//! Records the [campaigns](crate::reports::campaigns) of orders, and keeps their figures equal to the sales totals.

use std::collections::BTreeMap;

use crate::apply::LedgerEntry;
use crate::ids::OrderId;
use crate::levels;
use crate::operations::migration::TrackedTable;
use crate::orders::order::{Order, OrderStatus};
use crate::reports::campaigns::{Campaign, CampaignOrder};
use crate::reports::sales_totals::{OrderSales, UtcOffsets};
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;

impl LedgerEntry<'_> {
    /// Stores the campaign of an order that was just placed, and counts its figures.
    pub(crate) fn attribute_order(&mut self, id: OrderId, campaign: &Campaign) -> Result<(), FatalError> {
        let order = self.load_linked_order(id)?;
        self.record_campaign(&order, campaign)?;
        self.update_campaign_sales(&order)
    }

    /// Stores an order's campaign, unless it has one. Saving the order adds the figures.
    pub(crate) fn record_campaign(&mut self, order: &Order, campaign: &Campaign) -> Result<(), FatalError> {
        // A decoded campaign has not passed through the constructor's limits.
        let Some(campaign) = Campaign::new(campaign.values()) else { return Ok(()) };
        if self.load_campaign(order)?.is_none() {
            let performance = order.performance;
            let event = order.event;
            let currency = order.currency;
            let row = CampaignOrder { campaign, performance, event, currency, days: BTreeMap::new() };
            self.tables.offices.put_record(performance.office().0, order.id.0, &row)?;
        }
        Ok(())
    }

    pub(crate) fn load_campaign(&self, order: &Order) -> Result<Option<CampaignOrder>, FatalError> {
        self.tables.offices.one(order.performance.office().0, order.id.0)
    }

    /// Call it after the sales totals have counted the order's change.
    pub(crate) fn update_campaign_sales(&mut self, order: &Order) -> Result<(), FatalError> {
        let has_no_sales = order.status == OrderStatus::AwaitingPayment && !order.is_paid_by_transfer();
        if self.level < levels::CAMPAIGNS || has_no_sales {
            return Ok(());
        }
        let totals = self.memory.sales_totals_mut(&self.tables, order.performance)?;
        match totals.as_ref().filter(|totals| order.id <= totals.through) {
            Some(totals) => recount_campaign(&mut self.tables.offices, order, &totals.clock),
            None => Ok(()),
        }
    }
}

/// Updates the figures of an order's campaign, if it has one.
pub(super) fn recount_campaign(
    rows: &mut TrackedTable<'_, 32>,
    order: &Order,
    clock: &UtcOffsets,
) -> Result<(), FatalError> {
    let office = order.performance.office().0;
    let Some(row) = rows.one::<CampaignOrder>(office, order.id.0)? else { return Ok(()) };
    let days = OrderSales::read(Some(&**rows), order)?.campaign_days(clock);
    if days == row.days {
        return Ok(());
    }
    rows.put_record(office, order.id.0, &CampaignOrder { days, ..row })
}
