//! Verifies each performance's sales totals against its orders.

use std::collections::BTreeMap;

use super::{Findings, Scope, migrations};
use crate::ids::PerformanceId;
use crate::operations::migration::MigrationState;
use crate::orders::order::Order;
use crate::reports::campaigns::CampaignOrder;
use crate::reports::sales_totals::{OrderSales, SalesTotals};
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;

/// Each performance's stored sales totals, paired with the totals recomputed from its orders.
pub(super) struct SalesTotalsAudit(BTreeMap<PerformanceId, (SalesTotals, SalesTotals)>);

impl SalesTotalsAudit {
    /// Reads the sales totals of all venues whose data is complete here.
    pub(super) fn read(
        scope: Scope<'_>,
        standings: &BTreeMap<u32, MigrationState>,
        findings: &mut Findings<'_>,
    ) -> Result<Self, FatalError> {
        let mut turnovers = BTreeMap::new();
        for row in scope.rows(scope.names.sales_totals())? {
            let (key, bytes) = row?;
            let id = PerformanceId(u128::from_be_bytes(*key.value()));
            let name = || format!("what {id} sold");
            let Some(kept) = findings.decode_or_report::<SalesTotals>(bytes.value(), name) else { continue };
            if migrations::is_venue_complete(standings, id.partition()) {
                let again =
                    SalesTotals { through: kept.through, ..kept.reset_for_recount(kept.clock.clone()) };
                turnovers.insert(id, (kept, again));
            }
        }
        Ok(Self(turnovers))
    }

    pub(super) fn add_order(
        &mut self,
        order: &Order,
        rows: Option<&impl OfficeRows>,
        findings: &mut Findings<'_>,
    ) {
        let Ok(sales) = OrderSales::read(rows, order) else {
            findings.add_violation(|| format!("the sales figures of {} are unreadable", order.id));
            return;
        };
        findings
            .check(sales.matches(order), || format!("{} differs from its sales figures {sales:?}", order.id));
        if let Some((kept, again)) = self.0.get_mut(&order.performance)
            && order.id <= kept.through
        {
            again.tally_order(order, &sales, 1);
            let office = order.performance.office().0;
            if let Some(row) = rows.and_then(|rows| rows.one::<CampaignOrder>(office, order.id.0).transpose())
            {
                let is_equal = row.is_ok_and(|row| row.days == sales.campaign_days(&kept.clock));
                findings.check(is_equal, || format!("{} differs from its campaign's figures", order.id));
            }
        }
    }

    pub(super) fn check(&self, findings: &mut Findings<'_>, exists: impl Fn(PerformanceId) -> bool) {
        for (id, (kept, again)) in &self.0 {
            findings.check(exists(*id), || format!("{id} sold something, but does not exist"));
            findings.check(kept == again, || {
                format!("{id} is said to have sold {kept:?}; its orders say {again:?}")
            });
            let holds = (kept.holds, kept.holds_bought);
            findings.check(holds.0 >= holds.1, || {
                format!("{id} had {} holds, and {} were bought", holds.0, holds.1)
            });
        }
    }
}
