//! A buyer's input besides the seats: the choices that change the price, and the details of the order.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::command::Secret;
use crate::ids::HoldId;
use crate::money::currency::{Currency, Money};
use crate::pricing::{PricingRefusal, Question};

/// Maximum number of characters in an answer or a billing address.
pub const MAX_ANSWER_CHARS: usize = 500;

/// The choices that are priced with a hold.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 3)]
pub struct HoldOptions {
    /// A promo code in any letter case, or empty.
    pub promo_code: String,
    /// Keys and quantities of add-ons.
    pub add_ons: Vec<(String, u16)>,
    /// The donation in minor units, or 0.
    pub donation: i64,
}

/// Arguments of [`Command::Reprice`](crate::Command::Reprice).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 4)]
pub struct Repricing {
    /// The hold to change. It keeps its seats and its expiry time.
    pub hold: HoldId,
    /// The hold's secret.
    pub secret: Secret,
    /// The concession of each seat, in the order of the hold's seats, or `None` to keep them.
    pub concessions: Option<Vec<u8>>,
    /// Replaces all of the hold's options.
    pub options: HoldOptions,
}

/// Arguments of [`Command::ResizeHold`](crate::Command::ResizeHold).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 17, fields = 2)]
pub struct HoldResize {
    /// The hold and its options. The concessions are those of the tickets after the change.
    pub repricing: Repricing,
    /// The area of each ticket after the change, in ascending order. The hold must already have a ticket in each.
    pub areas: Vec<u16>,
}

/// The part of an order request that the ledger checks against the hold and the sales rules.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 4)]
pub struct Checkout {
    /// The total that the buyer saw, in minor units. The order is rejected if the hold's total differs.
    pub expected_total: Option<i64>,
    /// The lowest amount that the gateway can charge, in minor units.
    pub minimum_charge: i64,
    /// Keys of questions with their answers.
    pub answers: Vec<(String, String)>,
    /// The recipient of the invoice, as lines of text. May be empty.
    pub billing_address: String,
}

/// Personal data that a buyer entered at checkout besides their name and e-mail address.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 2)]
pub struct OrderDetails {
    /// The questions that the buyer answered, in the order in which they were asked.
    pub answers: Vec<AnsweredQuestion>,
    /// See [`Checkout::billing_address`].
    pub billing_address: String,
}

/// An answer, with the question as the buyer saw it.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 4)]
pub struct AnsweredQuestion {
    /// See [`Question::key`].
    pub key: String,
    /// See [`Question::label`].
    pub label: String,
    /// The answer, which is never empty.
    pub answer: String,
    /// See [`Question::is_shown_at_door`].
    pub is_shown_at_door: bool,
}

impl HoldResize {
    /// Creates the request. `tickets` has the area and the concession of each ticket after the change.
    #[must_use]
    pub fn new(hold: HoldId, secret: Secret, mut tickets: Vec<(u16, u8)>, options: HoldOptions) -> Self {
        tickets.sort_by_key(|(area, _concession)| *area);
        let (areas, concessions): (Vec<u16>, Vec<u8>) = tickets.into_iter().unzip();
        Self { repricing: Repricing { hold, secret, concessions: Some(concessions), options }, areas }
    }
}

impl HoldOptions {
    /// Returns the value for a request: `None` if nothing is chosen, which every feature level accepts.
    #[must_use]
    pub fn boxed(self) -> Option<Box<Self>> {
        (self != Self::default()).then(|| Box::new(self))
    }
}

impl Checkout {
    /// Checks the order's `total`, of which the gateway must charge `due`.
    pub(crate) fn check_amounts(
        &self,
        total: i64,
        due: i64,
        currency: Currency,
    ) -> Result<(), PricingRefusal> {
        if self.expected_total.is_some_and(|expected| expected != total) {
            return Err(PricingRefusal::TotalChanged(Money { amount: total, currency }));
        }
        if (1..self.minimum_charge).contains(&due) {
            return Err(PricingRefusal::BelowMinimum(Money { amount: self.minimum_charge, currency }));
        }
        Ok(())
    }

    /// Validates the answers. Returns the details to store, or `None` if there are none.
    pub(crate) fn details(
        &self,
        questions: &[Question],
    ) -> Result<Option<Box<OrderDetails>>, PricingRefusal> {
        check_answer_keys(questions, &self.answers)?;
        let mut answers = Vec::new();
        for question in questions {
            let given = self.answers.iter().find(|given| given.0 == question.key);
            answers.extend(check_answer(question, given.map_or("", |given| given.1.trim()))?);
        }
        Ok(OrderDetails { answers, billing_address: self.billing_address.trim().to_owned() }.boxed())
    }
}

impl OrderDetails {
    /// Returns the value for an order: `None` if there are no details.
    pub(crate) fn boxed(self) -> Option<Box<Self>> {
        (self != Self::default()).then(|| Box::new(self))
    }
}

/// Rejects an answer to an unknown question.
pub(crate) fn check_answer_keys(
    questions: &[Question],
    answers: &[(String, String)],
) -> Result<(), PricingRefusal> {
    let unknown = answers.iter().find(|given| questions.iter().all(|question| question.key != given.0));
    unknown.map_or(Ok(()), |given| Err(PricingRefusal::InvalidAnswer(given.0.clone())))
}

/// Validates a trimmed answer. Returns `None` for an empty one.
pub(crate) fn check_answer(
    question: &Question,
    answer: &str,
) -> Result<Option<AnsweredQuestion>, PricingRefusal> {
    let is_allowed = match (answer.is_empty(), question.choices.is_empty()) {
        (true, _) => !question.is_required,
        (false, true) => answer.chars().count() <= MAX_ANSWER_CHARS,
        (false, false) => question.choices.iter().any(|choice| choice == answer),
    };
    if !is_allowed {
        return Err(PricingRefusal::InvalidAnswer(question.key.clone()));
    }
    Ok((!answer.is_empty()).then(|| AnsweredQuestion {
        key: question.key.clone(),
        label: question.label.clone(),
        answer: answer.to_owned(),
        is_shown_at_door: question.is_shown_at_door,
    }))
}
