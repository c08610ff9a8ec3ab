//! Corrections of a buyer's answers to the checkout questions.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::checkout::input::AnsweredQuestion;
use crate::ids::{AccountId, OfficeId, OrderId};
use crate::orders::order::{Order, OrderStatus};
use crate::pricing::Question;
use crate::store::error::FatalError;
use crate::store::read::Reader;

/// Maximum number of corrections per order.
pub const MAX_ANSWER_CHANGES: usize = 50;

/// Arguments of [`Command::CorrectAnswers`](crate::Command::CorrectAnswers).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 17, fields = 4)]
pub struct AnswerCorrection {
    pub(crate) order: OrderId,
    pub(crate) answers: Vec<(String, String)>,
    pub(crate) reason: String,
    pub(crate) by: AccountId,
}

/// A correction in an order's history. It has neither the old nor the new answers.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 17, fields = 4)]
pub struct AnswerChange {
    /// Time of the correction, in Unix milliseconds.
    pub at_ms: u64,
    /// The acting account or API key.
    pub by: AccountId,
    /// The key and label of each question whose answer changed.
    pub questions: Vec<(String, String)>,
    /// Free text, which is erased with the buyer.
    pub reason: String,
}

/// An order's corrections, oldest first.
#[derive(Default, Stored, Deserialize)]
#[stored(since = 17)]
pub(crate) struct AnswerChanges(pub(crate) Vec<AnswerChange>);

impl AnswerCorrection {
    /// Creates the request from keys of questions and their new answers. An empty answer is removed.
    #[must_use]
    pub const fn new(order: OrderId, answers: Vec<(String, String)>, reason: String, by: AccountId) -> Self {
        Self { order, answers, reason, by }
    }
}

impl Order {
    /// Returns the buyer's answers to the checkout questions.
    #[must_use]
    pub fn answers(&self) -> &[AnsweredQuestion] {
        self.details.as_deref().map_or(&[], |details| &details.answers)
    }

    /// Returns the answer to the question with this key, or an empty string.
    #[must_use]
    pub fn answer(&self, key: &str) -> &str {
        self.answers().iter().find(|given| given.key == key).map_or("", |given| given.answer.as_str())
    }

    /// Returns the questions whose answers staff can correct: the performance's `current` ones, and as optional free
    /// text the former ones that the buyer answered. There are none if the order has ended or has no buyer.
    #[must_use]
    pub fn correctable_questions(&self, current: &[Question]) -> Vec<Question> {
        if !self.is_booked_or_awaits_transfer() || !self.buyer.is_identified() {
            return Vec::new();
        }
        let former = self.answers().iter().filter(|given| current.iter().all(|known| known.key != given.key));
        let former = former.map(|given| Question {
            key: given.key.clone(),
            label: given.label.clone(),
            choices: Vec::new(),
            is_required: false,
            is_shown_at_door: given.is_shown_at_door,
        });
        current.iter().cloned().chain(former).collect()
    }

    pub(crate) fn is_booked_or_awaits_transfer(&self) -> bool {
        self.status == OrderStatus::Booked || self.awaits_transfer()
    }
}

impl Reader<'_> {
    /// Returns the corrections of an order's answers, oldest first.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn answer_changes(&self, order: OrderId) -> Result<Vec<AnswerChange>, FatalError> {
        let office = OfficeId::for_venue(order.partition());
        Ok(self.read_office_record::<AnswerChanges>(office.0, order.0)?.unwrap_or_default().0)
    }
}
