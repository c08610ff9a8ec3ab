//! Closing periods of the [accounting journal](crate::accounting).

use crate::accounting::periods::{
    GuestPeriod, PERIOD_PERFORMANCES_MAX, PeriodStarts, period_key, read_periods, read_series,
};
use crate::accounting::{AccountingPeriod, PeriodClosing, SellerClosing, read_row, read_rows};
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::command::Outcome;
use crate::ids::{OfficeId, OrganizationId};
use crate::refusal::Refusal;

impl LedgerEntry<'_> {
    pub(crate) fn close_period(&mut self, closing: &PeriodClosing) -> CommandResult {
        let scope = OfficeId::for_venue(closing.venue.partition()).0;
        let period = self.next_period(scope, closing, None)?;
        // All checks passed; no rejection past this point.
        self.tables.offices.put_record(scope, period.last_entry.into(), &period)?;
        Ok(Outcome::Done)
    }

    pub(crate) fn close_seller_period(&mut self, closing: &SellerClosing) -> CommandResult {
        let scope = OfficeId::for_venue(closing.period.venue.partition()).0;
        let period = self.next_period(scope, &closing.period, closing.guest)?;
        if closing.starts.len() > PERIOD_PERFORMANCES_MAX {
            return Err(Refusal::PeriodTooLong.into());
        }
        // All checks passed; no rejection past this point.
        let mut key = period_key(0, period.last_entry);
        if let Some(guest) = closing.guest {
            let series = read_series(&*self.tables.offices, scope, guest)?;
            key = period_key(series.number, period.last_entry);
            self.tables.offices.put_record(scope, guest.0, &series)?;
            self.tables.offices.put_record(scope, key, &GuestPeriod(period))?;
        } else {
            self.tables.offices.put_record(scope, key, &period)?;
        }
        self.tables.offices.put_record(scope, key, &PeriodStarts(closing.starts.clone()))?;
        Ok(Outcome::Done)
    }

    /// Returns the period that follows the seller's last one and ends as requested.
    fn next_period(
        &self,
        scope: u128,
        closing: &PeriodClosing,
        guest: Option<OrganizationId>,
    ) -> Result<AccountingPeriod, ApplyError> {
        let rows = &*self.tables.offices;
        let previous = read_periods(rows, scope, guest, u64::MAX, 1)?.pop();
        let open_from = previous.as_ref().map_or(0, |previous| u128::from(previous.last_entry) + 1);
        let first = read_rows(rows, scope, open_from, 1)?.pop();
        let last = read_row(rows, scope, closing.last_entry)?;
        let (Some((first_entry, first)), Some(last), true) =
            (first, last, u128::from(closing.last_entry) >= open_from)
        else {
            return Err(Refusal::NothingToClose.into());
        };
        let from_ms = previous.map_or(first.at_ms(), |previous| previous.until_ms);
        Ok(AccountingPeriod {
            first_entry,
            last_entry: closing.last_entry,
            from_ms,
            until_ms: last.at_ms().saturating_add(1).max(closing.until_ms).max(from_ms),
            time_zone: closing.time_zone.clone(),
            closed_at_ms: self.at.now_ms,
            closed_by: closing.by,
        })
    }
}
