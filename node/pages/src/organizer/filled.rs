//! Form submission: input is parsed, validated and written, followed by a redirect. On error the same page is
//! shown again, with the input preserved and a message at each invalid field.
//!
//! Every form handler follows this pattern:
//!
//! ```text
//! let mut filled = Filled::sent(&posted);
//! let action = read(&mut filled).map(|facts| Action::Update { .. });
//! match desk.write(&posted, &mut filled, action, field_of).await? {
//!     Some(_written) => Ok(go_to(..)),
//!     None => desk.refuse(&filled, &page(&desk, &filled)),
//! }
//! ```

use askama::Template;
use axum::http::StatusCode;
use axum::response::Response;
use marquee_http::{Problem, kinds};
use marquee_state::catalog::command::{Action, Created, Outcome};

use super::super::problems::ProblemView;
use super::super::visit::Posted;
use super::form::{Faulty, Fields};
use super::rights::Desk;

/// The state of a form: its values, field errors, and an error that belongs to no field.
#[derive(Default)]
pub(super) struct Filled {
    pub(super) fields: Fields,
    pub(super) faulty: Faulty,
    pub(super) problem: Option<Problem>,
    /// The current stored values, if someone else changed them after the form was loaded.
    pub(super) by_now: Option<Fields>,
}

impl Filled {
    /// Creates a form with initial values.
    pub(super) fn with(fields: Fields) -> Self {
        Self { fields, ..Self::default() }
    }

    /// Creates a form from a submission.
    pub(super) fn sent(posted: &Posted<Fields>) -> Self {
        Self::with(posted.form.clone())
    }

    /// Returns the version of the object when the form was loaded.
    pub(super) fn version(&self) -> Option<u64> {
        self.fields.get("version").parse().ok()
    }

    /// After a version conflict, updates the version so that the form can be resubmitted, and records the
    /// current values for display.
    pub(super) fn catch_up(&mut self, by_now: Fields) {
        if self.problem.as_ref().is_some_and(|problem| problem.code() == kinds::PRECONDITION_FAILED.code) {
            self.fields.remove(|name| name == "version");
            self.fields.push("version", by_now.get("version"));
            self.by_now = Some(by_now);
        }
    }

    /// Returns the form-level error for display.
    pub(super) fn told(&self) -> Option<ProblemView> {
        self.problem.as_ref().map(ProblemView::of_form)
    }

    /// Returns the result of a write, or `None` after recording a rejection in the form. `field_of` maps a
    /// JSON pointer to a field name.
    ///
    /// # Errors
    /// Passes on server errors, which different input would not fix.
    pub(super) fn settle<T, E>(
        &mut self,
        answer: Result<T, E>,
        field_of: impl Fn(&str) -> String,
    ) -> Result<Option<T>, Problem>
    where
        Problem: From<E>,
    {
        match answer.map_err(Problem::from) {
            Ok(answer) => Ok(Some(answer)),
            Err(problem) if problem.status().is_server_error() => Err(problem),
            Err(problem) => {
                self.problem = self.faulty.take_problem(problem, field_of);
                Ok(None)
            }
        }
    }
}

impl Desk {
    /// Applies the catalog change that a form describes, using the form's idempotency key. Returns `None` if
    /// the form is invalid or rejected.
    ///
    /// # Errors
    /// See [`Filled::settle`].
    pub(super) async fn write<F>(
        &self,
        posted: &Posted<F>,
        filled: &mut Filled,
        action: Option<Action>,
        field_of: impl Fn(&str) -> String,
    ) -> Result<Option<Outcome>, Problem> {
        let Some(action) = action.filter(|_action| filled.faulty.is_empty()) else { return Ok(None) };
        filled.settle(self.writer.write(posted.key(), action).await, field_of)
    }

    /// Like `write`, for an action that creates one object. `id_of` extracts its id.
    ///
    /// # Errors
    /// See [`Filled::settle`].
    pub(super) async fn create<F, T>(
        &self,
        posted: &Posted<F>,
        filled: &mut Filled,
        action: Option<Action>,
        field_of: impl Fn(&str) -> String,
        id_of: impl Fn(Created) -> Option<T>,
    ) -> Result<Option<T>, Problem> {
        let Some(action) = action.filter(|_action| filled.faulty.is_empty()) else { return Ok(None) };
        let made = filled.settle(self.writer.create(posted.key(), action).await, field_of)?;
        made.map(|made| id_of(made).ok_or_else(|| Problem::unexpected(&made))).transpose()
    }

    /// Shows a rejected form again, with an error status.
    ///
    /// # Errors
    /// Fails if the template cannot be rendered.
    pub(super) fn refuse(&self, filled: &Filled, page: &impl Template) -> Result<Response, Problem> {
        let status = filled.problem.as_ref().map_or(StatusCode::UNPROCESSABLE_ENTITY, Problem::status);
        self.visit.show_refused(status, page)
    }
}
