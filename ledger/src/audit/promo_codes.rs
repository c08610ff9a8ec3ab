//! Verifies the counters of promo codes against the open holds and the orders.

use std::collections::BTreeMap;

use super::{Findings, Scope, migrations};
use crate::holds::hold::Hold;
use crate::ids::EventId;
use crate::operations::migration::{MigrationState, venue_from_key};
use crate::orders::order::{Order, OrderStatus};
use crate::pricing::CodeUse;
use crate::pricing::promo_codes::{CodeUsage, ReturnedUses, code_key, event_scope};
use crate::store::error::FatalError;
use crate::store::record;
use crate::store::rows::{OfficeRecord, OfficeRows};
use crate::store::tables::split_pair;

/// The recomputed counters, by the scope and item of their rows.
#[derive(Default)]
pub(super) struct CodeAudit(BTreeMap<(u128, u128), CodeUsage>);

impl CodeAudit {
    pub(super) fn add_hold(&mut self, hold: &Hold, event: EventId) {
        if let Some(taken) = hold.pricing.as_ref().and_then(|pricing| pricing.code.as_deref()) {
            self.usage(hold.performance.partition(), event, taken).reserve(taken);
        }
    }

    pub(super) fn add_order(&mut self, order: &Order, offices: Option<&impl OfficeRows>) {
        let has_code = order.pricing.as_ref().is_some_and(|pricing| pricing.code.is_some());
        if !has_code || !matches!(order.status, OrderStatus::Booked | OrderStatus::Cancelled) {
            return;
        }
        // A corrupt row shows as a wrong counter.
        let returned = offices
            .and_then(|rows| rows.one::<ReturnedUses>(order.performance.office().0, order.id.0).ok()?);
        if let Some(taken) = returned.unwrap_or_default().remaining(order) {
            self.usage(order.performance.partition(), order.event, &taken).consume(&taken);
        }
    }

    pub(super) fn check(
        mut self,
        audited: Scope<'_>,
        standings: &BTreeMap<u32, MigrationState>,
        findings: &mut Findings<'_>,
    ) -> Result<(), FatalError> {
        for row in audited.rows(audited.names.offices())? {
            let (key, bytes) = row?;
            let (scope, item) = split_pair(key.value());
            let venue = venue_from_key(key.value());
            if scope as u8 != CodeUsage::KIND || !migrations::is_venue_complete(standings, venue) {
                continue;
            }
            let expected = self.0.remove(&(scope & !0xff, item)).unwrap_or_default();
            // The audit of the record table reports corrupt rows.
            let Ok(stored) = record::decode::<CodeUsage>(bytes.value()) else { continue };
            findings.check(stored == expected, || {
                format!("promo code {item:x} of venue {venue} counts {stored:?}, but its holds and orders have {expected:?}")
            });
        }
        for ((_scope, item), expected) in self.0 {
            findings.add_violation(|| {
                format!("promo code {item:x} has no counters, but its holds and orders have {expected:?}")
            });
        }
        Ok(())
    }

    fn usage(&mut self, venue: u32, event: EventId, taken: &CodeUse) -> &mut CodeUsage {
        self.0.entry((event_scope(venue, event), code_key(&taken.code))).or_default()
    }
}
