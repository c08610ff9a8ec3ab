//! Verifies each performance's sales totals against its orders.

use std::collections::BTreeMap;

use redb::{ReadTransaction, ReadableTable, TableError};

use super::{Findings, transit};
use crate::broken::Broken;
use crate::ids::PerformanceId;
use crate::migration::Standing;
use crate::order::Order;
use crate::tables::Names;
use crate::turnover::Turnover;

/// Each performance's stored sales totals, paired with the totals recomputed from its orders.
pub(super) struct Turnovers(BTreeMap<PerformanceId, (Turnover, Turnover)>);

impl Turnovers {
    /// Reads the sales totals of all venues whose data is complete here.
    pub(super) fn read(
        state: &ReadTransaction,
        names: &Names,
        standings: &BTreeMap<u32, Standing>,
        findings: &mut Findings<'_>,
    ) -> Result<Self, Broken> {
        let table = match state.open_table(names.turnovers()) {
            // The database predates the table of sales totals.
            Err(TableError::TableDoesNotExist(_)) => return Ok(Self(BTreeMap::new())),
            table => table?,
        };
        let mut turnovers = BTreeMap::new();
        for row in table.iter()? {
            let (key, bytes) = row?;
            let id = PerformanceId(u128::from_be_bytes(*key.value()));
            let name = || format!("what {id} sold");
            let Some(kept) = findings.decoded::<Turnover>(bytes.value(), name) else { continue };
            if transit::is_whole(standings, id.partition()) {
                let again = Turnover { through: kept.through, ..kept.begun_again(kept.clock.clone()) };
                turnovers.insert(id, (kept, again));
            }
        }
        Ok(Self(turnovers))
    }

    pub(super) fn count(&mut self, order: &Order) {
        if let Some((kept, again)) = self.0.get_mut(&order.performance)
            && order.id <= kept.through
        {
            again.add(order);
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
