//! Passing the uses of a limited promo code from a hold whose payment was declined to its buyer's next hold.
//!
//! The declined hold keeps its uses against other buyers, so that its buyer can try another card.

use super::promo_codes::code_use;
use crate::apply::LedgerEntry;
use crate::command::Holder;
use crate::holds::hold::Hold;
use crate::ids::{HoldId, PerformanceId};
use crate::pricing::promo_codes::{CodeUsage, DeclinedHold, PromoCode, code_key, declined_holds};
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::store::tables;

/// The online hold that is being priced.
#[derive(Clone, Copy)]
pub(crate) struct PricedHold {
    pub(crate) holder: Holder,
    /// `None` for a new hold.
    pub(crate) id: Option<HoldId>,
}

impl LedgerEntry<'_> {
    /// Records that the payment of a hold was declined, if the hold uses a limited code.
    pub(crate) fn mark_declined(&mut self, id: HoldId, hold: &Hold) -> Result<(), FatalError> {
        if self.limited_code(hold)?.is_some() {
            let scope = self.code_scope(hold.performance)?;
            self.tables.offices.put_record(scope, id.0, &DeclinedHold)?;
        }
        Ok(())
    }

    /// Removes the mark of a hold that ends or drops its code.
    pub(crate) fn unmark_declined(&mut self, id: HoldId, hold: &Hold) -> Result<(), FatalError> {
        if code_use(hold.pricing.as_deref()).is_none() {
            return Ok(());
        }
        let scope = self.code_scope(hold.performance)?;
        self.tables.offices.delete_record::<DeclinedHold>(scope, id.0)
    }

    /// Returns a code's counters without the declined holds that `priced` may replace. Returns zeros for an unlimited
    /// code.
    pub(crate) fn usage_by_others(
        &mut self,
        performance: PerformanceId,
        code: &PromoCode,
        priced: Option<PricedHold>,
    ) -> Result<CodeUsage, FatalError> {
        if !code.is_limited() {
            return Ok(CodeUsage::default());
        }
        let scope = self.code_scope(performance)?;
        let mut usage: CodeUsage = self.tables.offices.one(scope, code_key(&code.code))?.unwrap_or_default();
        if let Some(priced) = priced.filter(|_priced| usage.held > 0) {
            usage.release_holds(&self.replaceable_holds(scope, code, priced)?);
        }
        Ok(usage)
    }

    /// Releases the declined holds whose uses `hold` has just reserved.
    pub(crate) fn replace_declined(&mut self, id: HoldId, hold: &Hold) -> Result<(), FatalError> {
        let Some(code) = self.limited_code(hold)? else { return Ok(()) };
        let scope = self.code_scope(hold.performance)?;
        let priced = PricedHold { holder: hold.holder, id: Some(id) };
        while code.overrun(self.usage_by_others(hold.performance, &code, None)?) != (0, 0) {
            let Some((other, declined)) = self.replaceable_holds(scope, &code, priced)?.pop() else { break };
            self.free_hold(other, &declined)?;
        }
        Ok(())
    }

    fn replaceable_holds(
        &self,
        scope: u128,
        code: &PromoCode,
        priced: PricedHold,
    ) -> Result<Vec<(HoldId, Hold)>, FatalError> {
        let read = |id: HoldId| tables::read_hold(&*self.tables.holds, id.0);
        let mut holds = declined_holds(&*self.tables.offices, scope, &code.code, read)?;
        holds.retain(|(id, hold)| priced.id != Some(*id) && hold.holder == priced.holder);
        Ok(holds)
    }

    /// Returns the limited code of which a hold has uses.
    fn limited_code(&mut self, hold: &Hold) -> Result<Option<PromoCode>, FatalError> {
        let Some(taken) = code_use(hold.pricing.as_deref()).filter(|taken| taken.tickets > 0) else {
            return Ok(None);
        };
        let scope = self.code_scope(hold.performance)?;
        self.tables.offices.one(scope, code_key(&taken.code))
    }
}
