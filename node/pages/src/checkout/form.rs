//! The submitted checkout form, the buyer's details in it, and the placement of its errors.

use std::collections::BTreeMap;

use marquee_ledger::HoldId;
use marquee_ledger::checkout::input::Checkout;
use marquee_ledger::pricing::Question;
use marquee_services::problem::{Problem, kinds};
use marquee_texts::Texts;
use marquee_views::checkout::input::{validate_answers, validate_checkout};
use marquee_views::orders::performance_text::describe_performance;
use serde::Deserialize;

use super::basket::{Basket, BasketLine, parse_holds};
use super::codes::is_about_code;
use crate::site::error_pages::ProblemView;

/// The checkout form. Ordering and changing the hold submit the same fields.
#[derive(Debug, Default, Deserialize)]
pub(crate) struct CheckoutForm {
    #[serde(default)]
    pub(crate) email: String,
    #[serde(default)]
    pub(crate) name: String,
    #[serde(default)]
    pub(super) method: String,
    /// See [`applied_cards`](Self::applied_cards).
    #[serde(default)]
    pub(crate) cards: String,
    #[serde(default)]
    pub(super) marketing_consent: String,
    /// The fields that depend on the sales rules, such as `type.0`, `add_on.KEY` and `answer.KEY`.
    #[serde(flatten)]
    pub(crate) fields: BTreeMap<String, String>,
}

/// An option of a select box or of a group of radio buttons.
pub(super) struct SelectOption {
    pub(crate) value: String,
    pub(crate) label: String,
    pub(super) is_selected: bool,
}

/// A checkout question with the answer so far.
pub(super) struct QuestionView {
    pub(crate) field: String,
    pub(crate) label: String,
    /// The label without the titles of events, so it stays the same when the basket changes.
    pub(super) text: String,
    pub(super) answer: String,
    /// Empty for free text.
    pub(super) choices: Vec<SelectOption>,
    pub(crate) is_required: bool,
    pub(crate) fault: String,
}

/// The result of a submission, as the page shows it.
#[derive(Default)]
pub(super) struct Feedback {
    /// The notice at the top of the page.
    pub(crate) notice: Option<ProblemView>,
    /// Whether the buyer ordered with unsaved changes, and must confirm the resulting total.
    pub(super) needs_review: bool,
    code: Option<&'static str>,
    /// The name of the invalid field, and the message to show at it.
    fault: Option<(String, String)>,
}

impl CheckoutForm {
    /// Returns the trimmed value of a field, or `None` if the form omits it.
    pub(super) fn optional_field(&self, name: &str) -> Option<&str> {
        self.fields.get(name).map(|value| value.trim())
    }

    /// Returns the trimmed value of a field, or an empty string if the form omits it.
    pub(crate) fn field(&self, name: &str) -> &str {
        self.optional_field(name).unwrap_or_default()
    }

    /// Returns whether the form has any input that a redirect would lose.
    pub(super) fn has_input(&self) -> bool {
        [&self.email, &self.name, &self.method, &self.marketing_consent].iter().any(|value| !value.is_empty())
            || self.fields.keys().any(|name| name != "csrf" && name != "request")
    }

    /// Returns whether the buyer chose to pay by bank transfer.
    pub(super) fn is_paid_later(&self) -> bool {
        self.field("pay_later") == "yes"
    }

    /// Returns the holds that the submitted page showed. Empty if the form does not list them.
    pub(super) fn holds(&self) -> Vec<HoldId> {
        parse_holds(self.field("holds"))
    }

    /// Returns the answers to a line's questions, by key.
    pub(super) fn answers(
        &self,
        basket: &Basket,
        line: &BasketLine,
    ) -> Result<Vec<(String, String)>, Problem> {
        let answer = |question: &Question| {
            (question.key.clone(), self.field(&question_field(basket, question)).to_owned())
        };
        let answers = line.details.performance.rules().questions.iter().map(answer).collect();
        validate_answers(answers).map_err(|problem| line.blame(problem))
    }

    /// Returns the displayed total and the billing address, for the ledger to check.
    pub(super) fn checkout(&self) -> Result<Option<Box<Checkout>>, Problem> {
        let expected_total = self.optional_field("expected_total").map(str::parse::<i64>).transpose();
        validate_checkout(
            expected_total.map_err(|_invalid| Problem::new(kinds::TOTAL_CHANGED))?,
            None,
            Some(&self.field("billing_address").replace("\r\n", "\n")),
        )
    }
}

impl QuestionView {
    /// Lists each distinct question once. One that only some events ask names them.
    pub(crate) fn list(basket: &Basket, form: &CheckoutForm, feedback: &Feedback) -> Vec<Self> {
        let mut views = Vec::<Self>::new();
        for question in basket.lines.iter().flat_map(|line| &line.details.performance.rules().questions) {
            let mut view = Self::new(question, question_field(basket, question), form, feedback);
            let asking = basket.lines.iter().filter(|line| asks(line, question));
            let mut titles: Vec<&str> = asking.map(|line| line.details.event.facts.title.as_str()).collect();
            if titles.len() < basket.lines.len() {
                titles.dedup();
                view.label = format!("{}: {}", titles.join(", "), view.label);
            }
            if views.iter().all(|known| known.field != view.field) {
                views.push(view);
            }
        }
        views
    }

    fn new(question: &Question, field: String, form: &CheckoutForm, feedback: &Feedback) -> Self {
        let answer = form.field(&field);
        let option = |choice: &String| SelectOption {
            value: choice.clone(),
            label: choice.clone(),
            is_selected: choice.as_str() == answer,
        };
        Self {
            label: question.label.clone(),
            text: question.label.clone(),
            answer: answer.to_owned(),
            choices: question.choices.iter().map(option).collect(),
            is_required: question.is_required,
            fault: feedback.fault_at(&field),
            field,
        }
    }
}

impl Feedback {
    pub(super) fn review() -> Self {
        Self { needs_review: true, ..Self::default() }
    }

    /// Shows a problem at the top of the page, and also at its field if it has one.
    pub(super) fn rejected(texts: Texts, problem: &Problem, basket: &Basket) -> Self {
        let currency = basket.first().details.performance.sale.currency;
        let line = problem.extension("hold_id").and_then(|id| basket.line(id.as_str()?.parse().ok()?));
        let minimum = problem.extension("minimum").and_then(|minimum| minimum.get("amount")?.as_i64());
        let mut notice = match minimum {
            Some(minimum) => {
                let words = texts.with("checkout-below-minimum", "amount", texts.money(minimum, currency));
                ProblemView::with_words(problem, words)
            }
            None => ProblemView::new(problem),
        };
        let fault = field_of(problem, line.unwrap_or(basket.first())).map(|field| {
            let text = notice.translate(texts);
            let is_generic = problem.code() == "invalid";
            (field, if is_generic { text.words } else { format!("{}. {}", text.title, text.words) })
        });
        if let Some(line) = line.filter(|_line| basket.lines.len() > 1 && !is_about_code(problem)) {
            let name = describe_performance(texts, &line.details, 0);
            notice = ProblemView::with_words(problem, format!("{name}: {}", notice.translate(texts).words));
        }
        Self { notice: Some(notice), needs_review: false, code: Some(problem.code()), fault }
    }

    /// Drops the notice at the top if the problem is shown at its field.
    pub(super) fn preferring_field(mut self) -> Self {
        if self.fault.is_some() {
            self.notice = None;
        }
        self
    }

    pub(super) fn is_error(&self) -> bool {
        self.code.is_some()
    }

    pub(super) fn is_caused_by(&self, code: &str) -> bool {
        self.code == Some(code)
    }

    /// Returns the message for a field, or an empty string.
    pub(super) fn fault_at(&self, field: &str) -> String {
        self.fault.as_ref().filter(|fault| fault.0 == field).map(|fault| fault.1.clone()).unwrap_or_default()
    }
}

fn asks(line: &BasketLine, question: &Question) -> bool {
    line.details.performance.rules().questions.contains(question)
}

/// The field belongs to the first line that asks the question, which is also the first to reject the answer.
pub(super) fn question_field(basket: &Basket, question: &Question) -> String {
    let line = basket.lines.iter().find(|line| asks(line, question)).unwrap_or(basket.first());
    line.field(&format!("answer.{}", question.key))
}

/// Returns the name of the form field that a problem is about.
fn field_of(problem: &Problem, line: &BasketLine) -> Option<String> {
    let answer_field = |key: &str| line.field(&format!("answer.{key}"));
    let code = problem.code();
    let key = problem.extension("key").and_then(|key| key.as_str());
    if is_about_code(problem) {
        Some("code".to_owned())
    } else if code == kinds::INVALID_DONATION.code {
        Some("own_donation".to_owned())
    } else if code == kinds::TOO_MANY_ADD_ONS.code || code == kinds::ADD_ON_SOLD_OUT.code {
        key.map(|key| line.field(&format!("add_on.{key}")))
    } else if code == kinds::INVALID_ANSWER.code {
        key.map(answer_field)
    } else {
        let name = problem.errors().first()?.pointer.strip_prefix('/')?;
        Some(name.strip_prefix("answers/").map_or_else(|| name.to_owned(), answer_field))
    }
}
