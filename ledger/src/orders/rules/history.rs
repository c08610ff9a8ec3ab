//! Checking the [rules](crate::orders::eligibility) and recording who changed an order.

use crate::apply::{ApplyError, LedgerEntry};
use crate::ids::AccountId;
use crate::levels;
use crate::orders::eligibility::{Action, Party};
use crate::orders::history::{Actor, AuditRemark, OrderAction};
use crate::orders::order::{Order, Posting};
use crate::refusal::Refusal;
use crate::store::rows::OfficeRows;

/// The reason for a change to an order, and who made it.
#[derive(Clone)]
pub(crate) struct Cause<'r> {
    /// Free text.
    pub(crate) reason: &'r str,
    pub(crate) actor: Actor,
}

impl<'r> Cause<'r> {
    /// A change that needs no reason.
    pub(crate) const fn by(actor: Actor) -> Self {
        Self { reason: "", actor }
    }

    /// A change that Marquee makes by itself.
    pub(crate) const fn system(reason: &'r str) -> Self {
        Self { reason, actor: Actor::System }
    }

    /// A change by the account `by`, or by `otherwise` if the command names no account.
    pub(crate) fn account(reason: &'r str, by: Option<AccountId>, otherwise: Actor) -> Self {
        Self { reason, actor: by.map_or(otherwise, Actor::Account) }
    }
}

impl LedgerEntry<'_> {
    /// Returns whether the rules of [`levels::AFTER_SALES`](crate::levels::AFTER_SALES) apply to this entry.
    pub(crate) fn has_after_sales_rules(&self) -> bool {
        self.level >= levels::AFTER_SALES
    }

    /// Rejects the command unless the rules allow the action for all of `tickets`. Below feature level 9, only
    /// customers were checked, and only for used tickets.
    pub(crate) fn check_rules(
        &self,
        order: &Order,
        action: Action,
        party: Party,
        tickets: &[usize],
    ) -> Result<(), ApplyError> {
        if !self.has_after_sales_rules() {
            let is_customer = matches!(party, Party::Buyer | Party::Holder);
            return if is_customer { self.check_tickets_unused(order, tickets) } else { Ok(()) };
        }
        let used = self.tables.offices.used_tickets(order)?;
        for index in tickets {
            order.permits(action, party, *index, used.contains(index))?;
        }
        if matches!(action, Action::Cancel | Action::Void) {
            self.check_cards_unspent(order, tickets)?;
        }
        Ok(())
    }

    /// Rejects the command if the order already has `max` remarks.
    pub(crate) fn check_history_length(&self, order: &Order, max: usize) -> Result<(), Refusal> {
        let is_full = self.has_after_sales_rules() && order.remarks().count() >= max;
        if is_full { Err(Refusal::HistoryFull) } else { Ok(()) }
    }

    /// Returns the actor to store with a refund or remark.
    pub(crate) fn stored_actor(&self, actor: &Actor) -> Option<Actor> {
        self.has_after_sales_rules().then(|| actor.clone())
    }

    /// Appends an audit remark, unless the group's feature level predates the action. The caller must save the
    /// order.
    pub(crate) fn add_remark(&self, order: &mut Order, action: OrderAction, cause: &Cause<'_>) {
        let is_old = matches!(action, OrderAction::Cancelled { .. } | OrderAction::BuyerChanged { .. });
        if is_old || self.has_after_sales_rules() {
            let by = cause.actor.account();
            let actor = self.stored_actor(&cause.actor);
            let remark = AuditRemark { action, reason: cause.reason.to_owned(), by, actor };
            order.postings.push(Posting { at_ms: self.at.now_ms, lines: Vec::new(), remark: Some(remark) });
        }
    }
}
