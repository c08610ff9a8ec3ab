//! Till sessions and receipts.

use super::{check_venue, invalid, unknown};
use crate::apply::{Decided, LedgerEntry, Stop};
use crate::broken::Broken;
use crate::command::Outcome;
use crate::ids::{OfficeId, OrderId, TillId};
use crate::office::rows::{BranchOrder, OfficeRows, Undone};
use crate::office::till::{Endorsements, Event, Job, Operation, Receipt, Session, Till, TillAct};
use crate::office::{OfficeOutcome, OfficeRefusal};
use crate::order::OrderStatus;
use crate::refusal::Refusal;
use crate::terms::PRICE_MAX;

impl LedgerEntry<'_> {
    pub(super) fn till(&mut self, id: TillId, act: &TillAct) -> Decided {
        if id.number() == 0 {
            return Err(unknown("till"));
        }
        let mut till: Till = self.tables.offices.one(id.office().0, id.number().into())?.unwrap_or_default();
        match act {
            TillAct::Ring { clerk, operation, job } => return self.ring(id, till, clerk, operation, job),
            TillAct::Paid(number, ..) | TillAct::Signed(number, _) | TillAct::Printed(number)
                if !(1..=till.receipts).contains(number) =>
            {
                return Err(unknown("receipt"));
            }
            TillAct::Paid(number, amount, approval) => {
                self.endorse(id, *number, |said| &mut said.card, approval)?;
                if let Some(Undone(late)) = self.tables.offices.one(id.0, (*number).into())? {
                    self.tables.offices.discard::<Undone>(id.0, (*number).into())?;
                    till.unpaid.push(late);
                }
                till.unpaid.retain(|unpaid| (unpaid.receipt, unpaid.amount) != (*number, *amount));
                self.tables.offices.keep(id.office().0, id.number().into(), &till)?;
            }
            TillAct::Signed(number, signature) => {
                self.endorse(id, *number, |said| &mut said.signature, signature)?;
                self.change_job(id, *number, |job| job.signs = false)?;
            }
            TillAct::Printed(number) => self.change_job(id, *number, |job| job.prints = None)?,
        }
        Ok(Outcome::Done)
    }

    fn ring(&mut self, id: TillId, mut till: Till, clerk: &str, operation: &Operation, job: &Job) -> Decided {
        let (currency, (amount, event)) = match (operation, till.session) {
            (Operation::Open(currency, float), None) => {
                till.sessions += 1;
                (*currency, (cash(*float)?, Event::Opened))
            }
            (Operation::Open(..), Some(_)) => return Err(OfficeRefusal::TillOpen.into()),
            (
                Operation::Move(..) | Operation::Trade(_) | Operation::HandOut(_) | Operation::Close(_),
                None,
            ) => {
                return Err(OfficeRefusal::TillClosed.into());
            }
            (Operation::Move(amount, reason), Some(session)) => {
                cash(amount.saturating_abs())?;
                check_drawer(&session, *amount)?;
                (session.currency, (*amount, Event::Moved { reason: reason.clone() }))
            }
            (Operation::Trade(trade), Some(session)) => {
                (session.currency, self.trade(id, &mut till, &session, trade)?)
            }
            (Operation::HandOut(order), Some(session)) => {
                self.check_booked(id.office(), *order)?;
                (session.currency, (0, Event::HandedOut { order: *order }))
            }
            (Operation::Close(_), Some(_)) if !till.unpaid.is_empty() => {
                return Err(OfficeRefusal::CardsOpen.into());
            }
            (Operation::Close(counted), Some(session)) => {
                (session.currency, (cash(*counted)?, Event::Closed { session }))
            }
        };
        // All checks passed; no rejection past this point.
        let number = till.receipts + 1;
        let receipt = Receipt {
            number,
            session: till.sessions,
            at_ms: self.at.now_ms,
            clerk: clerk.to_owned(),
            currency,
            amount,
            event,
            follows: till.hash,
        };
        let till = Till {
            receipts: number,
            hash: receipt.hash(),
            session: Session::after(till.session, &receipt),
            ..till
        };
        self.tables.offices.keep(id.0, number.into(), &receipt)?;
        self.tables.offices.keep(id.office().0, id.number().into(), &till)?;
        self.change_job(id, number, |known| known.clone_from(job))?;
        Ok(OfficeOutcome::Receipt(number).into())
    }

    /// Rejects handing out the tickets of an order that is not booked or has an unconfirmed card payment.
    fn check_booked(&self, office: OfficeId, order: OrderId) -> Result<(), Stop> {
        check_venue(office, order.partition(), Refusal::UnknownOrder)?;
        let tills = self.tables.offices.all::<Till>(office.0)?;
        if tills
            .iter()
            .flat_map(|(_number, till)| &till.unpaid)
            .any(|unpaid| unpaid.order == order && unpaid.amount > 0)
        {
            return Err(OfficeRefusal::CardsOpen.into());
        }
        let is_booked = match office.is_own() {
            true => self.order(order)?.status == OrderStatus::Booked,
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

    fn endorse(
        &mut self,
        till: TillId,
        receipt: u64,
        which: fn(&mut Endorsements) -> &mut Option<String>,
        words: &str,
    ) -> Result<(), Broken> {
        let mut said = self.tables.offices.one(till.0, receipt.into())?.unwrap_or_default();
        which(&mut said).get_or_insert_with(|| words.to_owned());
        self.tables.offices.keep(till.0, receipt.into(), &said)
    }

    fn change_job(
        &mut self,
        till: TillId,
        receipt: u64,
        change: impl FnOnce(&mut Job),
    ) -> Result<(), Broken> {
        let mut job: Job = self.tables.offices.one(till.0, receipt.into())?.unwrap_or_default();
        change(&mut job);
        match job == Job::default() {
            true => self.tables.offices.discard::<Job>(till.0, receipt.into()),
            false => self.tables.offices.keep(till.0, receipt.into(), &job),
        }
    }
}

/// Rejects a change that would make the cash drawer's balance negative.
pub(super) const fn check_drawer(session: &Session, change: i64) -> Result<(), OfficeRefusal> {
    let cash = session.drawer();
    if cash.saturating_add(change) < 0 { Err(OfficeRefusal::DrawerShort { cash }) } else { Ok(()) }
}

fn cash(amount: i64) -> Result<i64, Stop> {
    if (0..=PRICE_MAX).contains(&amount) {
        Ok(amount)
    } else {
        Err(invalid("an amount of cash is negative or too high"))
    }
}
