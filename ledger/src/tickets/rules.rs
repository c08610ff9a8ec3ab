//! Setting, moving and removing the [names on tickets](crate::tickets::attendees).

use std::collections::BTreeMap;

use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::change::Change;
use crate::command::Outcome;
use crate::ids::OrderId;
use crate::levels;
use crate::orders::order::{Buyer, Order};
use crate::privacy::rules::erased_tables::Erased;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::tickets::attendees::{Attendees, NameChange, NamingRefusal};

impl LedgerEntry<'_> {
    pub(crate) fn name_tickets(&mut self, change: &NameChange) -> CommandResult {
        let mut by_order = BTreeMap::<OrderId, Vec<(usize, &str)>>::new();
        for (ticket, name) in &change.names {
            let index = ticket.index().filter(|_index| ticket.order().partition() == change.venue);
            let index = usize::from(index.ok_or(Refusal::UnknownTicket)?);
            by_order.entry(ticket.order()).or_default().push((index, name.as_str()));
        }
        let mut changed = Vec::new();
        for (id, mut names) in by_order {
            // An erasure that is repeated after a restore may list lost orders. They have no name to remove.
            let attendees = self.load_supplement(id)?.attendees;
            names.retain(|(index, name)| attendees.get(*index).unwrap_or_default() != *name);
            if names.is_empty() {
                continue;
            }
            let order = self.load_order(id)?;
            let used = self.tables.offices.used_tickets(&order)?;
            for (index, name) in &names {
                if !change.erases(name) {
                    order.check_naming(*index, change.is_by_staff, used.contains(index))?;
                }
            }
            changed.push((order, names));
        }
        // All checks passed; no rejection past this point.
        for (mut order, names) in changed {
            self.set_names(&order, &names)?;
            self.rewind_retention_to(&order)?;
            // Wallet passes, takeovers and restores look only at changed orders.
            self.save_order(&mut order)?;
        }
        Ok(Outcome::Done)
    }

    /// Stores a checkout's names, which have passed [`check_name_count`], with its new order.
    pub(crate) fn name_new_order(&mut self, id: OrderId, names: &[String]) -> Result<(), FatalError> {
        if names.is_empty() {
            return Ok(());
        }
        let order = self.load_linked_order(id)?;
        if !order.kind().is_admission() {
            return Ok(());
        }
        let names: Vec<_> = names.iter().map(String::as_str).take(order.tickets.len()).enumerate().collect();
        self.set_names(&order, &names)
    }

    /// Gives each ticket of an exchange the name of the ticket that it replaces.
    pub(crate) fn inherit_names(&mut self, order: &Order) -> Result<(), FatalError> {
        let Some(replacement) = order.replacement() else { return Ok(()) };
        let old = self.load_supplement(replacement.order)?.attendees;
        let replaced = replacement.tickets.iter().enumerate();
        let names: Vec<_> =
            replaced.filter_map(|(index, ticket)| Some((index, old.get(ticket.index.into())?))).collect();
        self.set_names(order, &names)
    }

    /// Removes each name for which `selects` returns `true`. It gets the ticket's index and the name.
    pub(crate) fn remove_names(
        &mut self,
        order: &Order,
        selects: &dyn Fn(usize, &str) -> bool,
    ) -> Result<(), FatalError> {
        self.replace_names(order, selects, "")
    }

    /// Like [`remove_names`](Self::remove_names), but leaves `new_name` in their place.
    pub(crate) fn replace_names(
        &mut self,
        order: &Order,
        selects: &dyn Fn(usize, &str) -> bool,
        new_name: &str,
    ) -> Result<(), FatalError> {
        if self.level < levels::NAMED_TICKETS {
            return Ok(());
        }
        let attendees = self.load_supplement(order.id)?.attendees;
        let selected = attendees.named().filter(|(index, name)| selects(usize::from(*index), name));
        let names: Vec<_> = selected.map(|(index, _name)| (usize::from(index), new_name)).collect();
        self.set_names(order, &names)
    }

    /// Removes the names of the `erased` people, and those on the tickets that an erased person holds.
    pub(crate) fn erase_names(
        &mut self,
        order: &Order,
        erased: &[&Buyer],
        erases_buyer: bool,
    ) -> Result<(), FatalError> {
        self.remove_names(order, &|index, name| {
            let transferred = order.tickets.get(index).and_then(|ticket| ticket.transferred.as_ref());
            transferred.map_or(erases_buyer, |transferred| !transferred.holder.is_identified())
                || erased.iter().any(|who| who.name.to_lowercase() == name.to_lowercase())
        })
    }

    /// Takes the newer names of another history, in which the order has `buyer`. An erasure or a change of buyer in this
    /// history prevails.
    pub(crate) fn adopt_names(
        &mut self,
        order: &Order,
        buyer: &Buyer,
        attendees: &Attendees,
    ) -> Result<(), FatalError> {
        let mut supplement = self.load_supplement(order.id)?;
        if attendees.changed_at_ms <= supplement.attendees.changed_at_ms
            || !(order.buyer == *buyer || order.buyer.is_customer(&buyer.email))
            || self.is_erasure_requested(order)?
        {
            return Ok(());
        }
        supplement.attendees.clone_from(attendees);
        // Another history must not add names to another performance's index.
        supplement.attendees.performance = order.performance;
        self.note_erased(Erased::OfficeRow);
        self.changes.push(Change::Order { order: order.id, status: order.status });
        self.save_supplement(order.id, &supplement)
    }

    fn set_names(&mut self, order: &Order, names: &[(usize, &str)]) -> Result<(), FatalError> {
        if names.is_empty() {
            return Ok(());
        }
        let mut supplement = self.load_supplement(order.id)?;
        for (index, name) in names {
            let had_name = supplement.attendees.get(*index).is_some();
            if supplement.attendees.set(order, *index, name, self.at.now_ms) && had_name {
                self.note_erased(Erased::OfficeRow);
            }
        }
        self.save_supplement(order.id, &supplement)
    }
}

/// Rejects a checkout that has more names than tickets.
pub(crate) fn check_name_count(names: &[String], tickets: usize) -> Result<(), ApplyError> {
    if names.len() > tickets {
        return Err(NamingRefusal::TooManyNames.into());
    }
    Ok(())
}

impl From<NamingRefusal> for ApplyError {
    fn from(refusal: NamingRefusal) -> Self {
        Self::Refused(Refusal::Naming(refusal))
    }
}
