//! Correcting an order's [answers](crate::orders::answers).

use crate::apply::{CommandResult, LedgerEntry};
use crate::checkout::input::{OrderDetails, check_answer, check_answer_keys};
use crate::command::Outcome;
use crate::orders::answers::{AnswerChange, AnswerChanges, AnswerCorrection, MAX_ANSWER_CHANGES};
use crate::orders::order::Order;
use crate::privacy::rules::erased_tables::Erased;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;

impl LedgerEntry<'_> {
    pub(crate) fn correct_answers(&mut self, correction: &AnswerCorrection) -> CommandResult {
        let mut order = self.load_order(correction.order)?;
        if !order.is_booked_or_awaits_transfer() {
            return Err(Refusal::NotBooked.into());
        }
        // No erasure would reach the answers of an order without a buyer.
        if !order.buyer.is_identified() || self.is_erasure_requested(&order)? {
            return Err(Refusal::NoBuyer.into());
        }
        let current = &self.inventory(order.performance)?.offer.terms.rules().questions;
        let questions = order.correctable_questions(current);
        check_answer_keys(&questions, &correction.answers)?;
        let mut answers = Vec::new();
        let mut changed = Vec::new();
        for question in questions {
            let given = correction.answers.iter().find(|given| given.0 == question.key);
            // An unchanged answer stays, even if the question no longer allows it.
            match given.map(|given| given.1.trim()).filter(|text| *text != order.answer(&question.key)) {
                Some(text) => {
                    answers.extend(check_answer(&question, text)?);
                    changed.push((question.key, question.label));
                }
                None => answers.extend(order.answers().iter().find(|kept| kept.key == question.key).cloned()),
            }
        }
        if changed.is_empty() {
            return Ok(Outcome::Done);
        }
        let mut changes = self.load_answer_changes(&order)?;
        if changes.len() >= MAX_ANSWER_CHANGES {
            return Err(Refusal::HistoryFull.into());
        }
        // All checks passed; no rejection past this point.
        let by = correction.by;
        let reason = correction.reason.clone();
        changes.push(AnswerChange { at_ms: self.at.now_ms, by, questions: changed, reason });
        self.save_answer_changes(&order, changes)?;
        let billing_address = order.details.take().map(|details| details.billing_address).unwrap_or_default();
        order.details = OrderDetails { answers, billing_address }.boxed();
        self.note_erased(Erased::Buyer);
        self.save_order(&mut order)?;
        Ok(Outcome::Done)
    }

    /// Adds the corrections that only another history of the order has.
    pub(crate) fn import_answer_changes(
        &mut self,
        order: &Order,
        imported: &[AnswerChange],
    ) -> Result<(), FatalError> {
        let mut changes = self.load_answer_changes(order)?;
        let mut missing = imported.to_vec();
        missing.retain(|change| changes.iter().all(|known| known.at_ms != change.at_ms));
        for change in missing {
            changes.insert(changes.partition_point(|known| known.at_ms <= change.at_ms), change);
        }
        self.save_answer_changes(order, changes)
    }

    pub(crate) fn load_answer_changes(&self, order: &Order) -> Result<Vec<AnswerChange>, FatalError> {
        let stored = self.tables.offices.one::<AnswerChanges>(order.performance.office().0, order.id.0)?;
        Ok(stored.unwrap_or_default().0)
    }

    /// Writes no row for an order without corrections.
    pub(crate) fn save_answer_changes(
        &mut self,
        order: &Order,
        changes: Vec<AnswerChange>,
    ) -> Result<(), FatalError> {
        if changes.is_empty() {
            return Ok(());
        }
        self.tables.offices.put_record(order.performance.office().0, order.id.0, &AnswerChanges(changes))
    }
}
