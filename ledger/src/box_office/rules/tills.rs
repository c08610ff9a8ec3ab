//! Till sessions and receipts.

use super::{check_same_venue, invalid_refusal, not_found_refusal};
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::box_office::member::{ClerkPermission, ClerkPermissions};
use crate::box_office::payments::MAX_CASH_INCREMENT;
use crate::box_office::till::{
    DeviceJob, Operation, Receipt, ReceiptAnnotations, ReceiptEvent, Session, Till, TillCommand,
};
use crate::box_office::{OfficeOutcome, OfficeRefusal};
use crate::catalog::terms::PRICE_MAX;
use crate::command::Outcome;
use crate::ids::{OfficeId, OrderId, TillId};
use crate::levels;
use crate::money::currency::Currency;
use crate::orders::eligibility::{Action, Party, Prohibition};
use crate::orders::history::{Actor, MAX_REMARKS, OrderAction};
use crate::orders::order::OrderStatus;
use crate::orders::rules::history::Cause;
use crate::recovery::rollback::sequence_start;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::{BranchOrder, OfficeRows};

/// The clerk who rings up an operation.
pub(crate) struct Clerk {
    /// The clerk's name with the receipt that the operation will get.
    pub(super) actor: Actor,
    pub(super) permissions: ClerkPermissions,
}

impl LedgerEntry<'_> {
    pub(super) fn apply_till_command(&mut self, id: TillId, act: &TillCommand) -> CommandResult {
        if id.number() == 0 {
            return Err(not_found_refusal("till"));
        }
        let till: Till = self.tables.offices.one(id.office().0, id.number().into())?.unwrap_or_default();
        match act {
            TillCommand::Ring { clerk, operation, job, permissions } => {
                return self.ring_up(id, till, (clerk, *permissions), operation, job);
            }
            TillCommand::Paid(number, ..) | TillCommand::Signed(number, _) | TillCommand::Printed(number)
                if self.tables.offices.one::<Receipt>(id.0, (*number).into())?.is_none() =>
            {
                return Err(not_found_refusal("receipt"));
            }
            TillCommand::Paid(number, amount, approval) => {
                self.annotate_receipt(id, *number, |said| &mut said.card, approval)?;
                self.confirm_card_payment(id, till, *number, *amount)?;
            }
            TillCommand::Signed(number, signature) => {
                self.annotate_receipt(id, *number, |said| &mut said.signature, signature)?;
                self.update_device_job(id, *number, |job| job.signs = false)?;
            }
            TillCommand::Printed(number) => self.update_device_job(id, *number, |job| job.prints = None)?,
            TillCommand::Redact(numbers) => {
                numbers.iter().try_for_each(|number| self.redact_receipt(id, *number))?;
            }
        }
        Ok(Outcome::Done)
    }

    fn ring_up(
        &mut self,
        id: TillId,
        mut till: Till,
        (name, permissions): (&str, ClerkPermissions),
        operation: &Operation,
        job: &DeviceJob,
    ) -> CommandResult {
        let number = self.next_receipt_number(id, &mut till);
        let actor = Actor::Clerk { name: name.to_owned(), receipt: Some((id, number)) };
        let clerk = Clerk { actor, permissions };
        let cash_increment =
            if let Operation::OpenWithRounding(.., increment) = operation { *increment } else { 0 };
        if !(0..=MAX_CASH_INCREMENT).contains(&cash_increment) {
            return Err(invalid_refusal("the cash rounding increment is negative or too high"));
        }
        let (currency, (amount, event)) = match (operation, till.session) {
            (Operation::Open(currency, float) | Operation::OpenWithRounding(currency, float, _), None) => {
                till.sessions = till.sessions.max(sequence_start(self.rollback_epoch(id.partition()))) + 1;
                (*currency, (check_cash_amount(*float)?, ReceiptEvent::Opened))
            }
            (Operation::Open(..) | Operation::OpenWithRounding(..), Some(_)) => {
                return Err(OfficeRefusal::TillOpen.into());
            }
            (
                Operation::Move(..)
                | Operation::Transact(_)
                | Operation::Exchange(_)
                | Operation::HandOut(_)
                | Operation::Close(_),
                None,
            ) => {
                return Err(OfficeRefusal::TillClosed.into());
            }
            (Operation::Move(amount, reason), Some(session)) => {
                check_cash_amount(amount.saturating_abs())?;
                if *amount < 0 {
                    permissions.require(ClerkPermission::CashOut)?;
                }
                check_drawer_balance(&session, *amount)?;
                (session.currency, (*amount, ReceiptEvent::Moved { reason: reason.clone() }))
            }
            (Operation::Transact(till_transaction), Some(session)) => (
                session.currency,
                self.apply_till_transaction(id, &mut till, &session, till_transaction, &clerk)?,
            ),
            (Operation::Exchange(till_transaction), Some(session)) => (
                session.currency,
                self.apply_till_exchange(id, &mut till, &session, till_transaction, &clerk)?,
            ),
            (Operation::HandOut(order), Some(session)) => {
                self.check_booked(id.office(), *order)?;
                self.record_reprint(id.office(), *order, &clerk)?;
                (session.currency, (0, ReceiptEvent::HandedOut { order: *order }))
            }
            (Operation::Close(_), Some(_)) if !till.unpaid.is_empty() => {
                return Err(OfficeRefusal::CardsOpen.into());
            }
            (Operation::Close(counted), Some(session)) => {
                (session.currency, (check_cash_amount(*counted)?, ReceiptEvent::Closed { session }))
            }
        };
        // All checks passed; no rejection past this point.
        let receipt = Receipt {
            number,
            session: till.sessions,
            at_ms: self.at.now_ms,
            clerk: name.to_owned(),
            currency,
            amount,
            event,
            follows: till.hash,
            original_hash: None,
            cash_increment,
        };
        self.issue_receipt(id, &mut till, &receipt, job)
    }

    pub(super) fn next_receipt_number(&self, id: TillId, till: &mut Till) -> u64 {
        if let Some(rollback) = self.latest_rollback(id.partition()) {
            // Start a new series, because lost receipts had the next numbers of the current one.
            till.receipts = till.receipts.max(rollback.next_counter);
        }
        till.receipts + 1
    }

    /// Stores a receipt, adds it to the session, and queues it for the till's devices.
    pub(super) fn issue_receipt(
        &mut self,
        id: TillId,
        till: &mut Till,
        receipt: &Receipt,
        job: &DeviceJob,
    ) -> CommandResult {
        let number = receipt.number;
        till.receipts = number;
        till.hash = receipt.hash();
        till.session = Session::apply_receipt(till.session, receipt);
        self.tables.offices.put_record(id.0, number.into(), receipt)?;
        self.tables.offices.put_record(id.office().0, id.number().into(), &*till)?;
        if id.office().is_venue_office() {
            self.steps.journal_drawer(self, id, receipt)?;
        }
        self.update_device_job(id, number, |known| known.clone_from(job))?;
        Ok(OfficeOutcome::Receipt(number).into())
    }

    /// Rejects handing out the tickets of an order that is not booked or has an unconfirmed card payment.
    fn check_booked(&self, office: OfficeId, order: OrderId) -> Result<(), ApplyError> {
        check_same_venue(office, order.partition(), Refusal::UnknownOrder)?;
        let tills = self.tables.offices.all::<Till>(office.0)?;
        if tills
            .iter()
            .flat_map(|(_number, till)| &till.unpaid)
            .any(|unpaid| unpaid.order == order && unpaid.amount > 0)
        {
            return Err(OfficeRefusal::CardsOpen.into());
        }
        let is_booked = match office.is_venue_office() {
            true => self.load_order(order)?.status == OrderStatus::Booked,
            false => {
                !self
                    .tables
                    .offices
                    .one::<BranchOrder>(office.0, order.0)?
                    .ok_or(Refusal::UnknownOrder)?
                    .is_void
            }
        };
        if is_booked { Ok(()) } else { Err(Refusal::NotBooked.into()) }
    }

    /// Adds a hand-out to the order's history, if the rules let the clerk print any of its tickets. A branch keeps
    /// only the receipt.
    fn record_reprint(&mut self, office: OfficeId, id: OrderId, clerk: &Clerk) -> Result<(), ApplyError> {
        if !office.is_venue_office() || !self.has_after_sales_rules() {
            return Ok(());
        }
        let mut order = self.load_order(id)?;
        if order.purchase.is_some() && self.level >= levels::BASKETS {
            self.check_sale_confirmed(&order)?;
        }
        let party = Party::Clerk(clerk.permissions);
        let decisions =
            order.valid_tickets().map(|(index, _ticket)| order.permits(Action::Reprint, party, index, false));
        decisions.reduce(Result::or).unwrap_or(Err(Prohibition::TicketCancelled))?;
        self.check_history_length(&order, MAX_REMARKS)?;
        // All checks passed; no rejection past this point.
        self.add_remark(&mut order, OrderAction::Printed, &Cause::by(clerk.actor.clone()));
        Ok(self.save_order(&mut order)?)
    }

    fn annotate_receipt(
        &mut self,
        till: TillId,
        receipt: u64,
        which: fn(&mut ReceiptAnnotations) -> &mut Option<String>,
        words: &str,
    ) -> Result<(), FatalError> {
        let mut said = self.tables.offices.one(till.0, receipt.into())?.unwrap_or_default();
        which(&mut said).get_or_insert_with(|| words.to_owned());
        self.tables.offices.put_record(till.0, receipt.into(), &said)
    }

    fn update_device_job(
        &mut self,
        till: TillId,
        receipt: u64,
        change: impl FnOnce(&mut DeviceJob),
    ) -> Result<(), FatalError> {
        let mut job: DeviceJob = self.tables.offices.one(till.0, receipt.into())?.unwrap_or_default();
        change(&mut job);
        match job == DeviceJob::default() {
            true => self.tables.offices.delete_record::<DeviceJob>(till.0, receipt.into()),
            false => self.tables.offices.put_record(till.0, receipt.into(), &job),
        }
    }
}

/// Rejects a change that would make the cash drawer's balance negative.
pub(super) const fn check_drawer_balance(session: &Session, change: i64) -> Result<(), OfficeRefusal> {
    let cash = session.drawer_balance();
    if cash.saturating_add(change) < 0 { Err(OfficeRefusal::DrawerShort { cash }) } else { Ok(()) }
}

pub(super) fn check_currency(session: &Session, currency: Currency) -> Result<(), ApplyError> {
    if currency == session.currency {
        return Ok(());
    }
    Err(invalid_refusal(format!("this till counts {}: open another one for {currency}", session.currency)))
}

fn check_cash_amount(amount: i64) -> Result<i64, ApplyError> {
    if (0..=PRICE_MAX).contains(&amount) {
        Ok(amount)
    } else {
        Err(invalid_refusal("an amount of cash is negative or too high"))
    }
}
