//! The parts of a journal row that concern donations and tickets. The accounts alone do not show them, because all
//! items share `goodwill` and `cancellation_fees`.

use std::ops::AddAssign;

use marquee_schema::Stored;
use serde::Deserialize;

use super::{Account, JournalRow, Method, TaxClass};
use crate::money::{Charge, ChargeKind, Item};
use crate::store::error::FatalError;
use crate::store::read::Reader;

/// A change to an order's donation, in minor units. Refunds are negative.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 22, fields = 2)]
pub struct DonationChange {
    /// The change in the amount that the donor has given.
    pub amount: i64,
    /// The credit to [`Account::Donations`]. It differs from `amount` if only a part of the donation is refunded.
    pub booked: i64,
}

/// Revenue from tickets alone, in minor units.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 22, fields = 3)]
pub struct TicketRevenue {
    /// The credit to [`Account::Tickets`]: sales minus cancellations, without tax.
    pub sales: i64,
    /// The refunds for tickets that stayed valid, without tax. They are the tickets' part of [`Account::Goodwill`].
    pub reductions: i64,
    /// The credit to [`Account::ImportedSales`], which includes tax.
    pub imported: i64,
}

impl TicketRevenue {
    /// Returns the revenue without tax, fees, add-ons, donations and imported sales.
    #[must_use]
    pub const fn net(self) -> i64 {
        self.sales.saturating_sub(self.reductions)
    }
}

impl AddAssign for TicketRevenue {
    fn add_assign(&mut self, other: Self) {
        self.sales = self.sales.saturating_add(other.sales);
        self.reductions = self.reductions.saturating_add(other.reductions);
        self.imported = self.imported.saturating_add(other.imported);
    }
}

impl JournalRow {
    /// Returns `None` if the row changes no donation.
    #[must_use]
    pub fn donation_change(&self) -> Option<DonationChange> {
        let booked = self.credit_to(Account::Donations);
        let others = self.charges().iter().filter(|charge| {
            matches!(charge.line, Some((_, Item::Donation)))
                && Account::of_charge(charge) != Account::Donations
        });
        let amount = booked + others.map(|charge| charge.amount.gross()).sum::<i64>();
        (amount != 0 || booked != 0).then_some(DonationChange { amount, booked })
    }

    fn credit_to(&self, account: Account) -> i64 {
        self.lines().iter().filter(|line| line.account == account).map(|line| -line.amount).sum()
    }

    fn charges(&self) -> &[Charge] {
        self.transaction().map(|transaction| transaction.charges.as_slice()).unwrap_or_default()
    }
}

impl Reader<'_> {
    /// Returns a row's ticket revenue. A refund from below feature level 15 names no line, and counts for the tickets.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn ticket_revenue(&self, row: &JournalRow) -> Result<TicketRevenue, FatalError> {
        let Some(order) = row.order() else { return Ok(TicketRevenue::default()) };
        let mut revenue = TicketRevenue {
            sales: row.credit_to(Account::Tickets),
            reductions: 0,
            imported: row.credit_to(Account::ImportedSales),
        };
        if row.transaction().is_none() {
            return Ok(TicketRevenue { reductions: -row.credit_to(Account::Goodwill), ..revenue });
        }
        let is_reduction = |charge: &&Charge| {
            let is_imported = order.method == Method::Elsewhere && charge.rate == TaxClass::NotRecorded;
            charge.kind == ChargeKind::Reduction
                && matches!(charge.line, None | Some((_, Item::Ticket)))
                && !is_imported
        };
        let reductions: Vec<&Charge> = row.charges().iter().filter(is_reduction).collect();
        if reductions.is_empty() {
            return Ok(revenue);
        }
        let account = self.order(order.id)?.map(|order| self.order_account(&order)).transpose()?;
        for charge in reductions {
            // A cancellation undoes a line's reductions, so those that a canceled line still has are refunds of its
            // cancellation fee. The charge itself does not tell the two apart.
            let line = charge.line.and_then(|(index, _item)| account.as_ref()?.lines.get(usize::from(index)));
            if line.is_none_or(|line| line.is_sold || line.reduced.gross() == 0) {
                revenue.reductions -= charge.amount.net;
            }
        }
        Ok(revenue)
    }
}
