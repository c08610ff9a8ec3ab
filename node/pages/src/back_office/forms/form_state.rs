//! Form submission: input is parsed, validated and written, followed by a redirect. On error the same page is
//! shown again, with the input preserved and a message at each invalid field.
//!
//! Every form handler follows this pattern:
//!
//! ```text
//! let mut form = FormState::from_submission(&posted);
//! let action = parse(&mut form).map(|facts| Action::UpdateEvent { .. });
//! match organizer.submit_action(&posted, &mut form, action, field_of).await? {
//!     Some(_outcome) => Ok(redirect_to(..)),
//!     None => organizer.show_rejected_form(&form, &page(&organizer, &form)),
//! }
//! ```

use askama::Template;
use axum::http::StatusCode;
use axum::response::Response;
use marquee_services::problem::{Problem, kinds};
use marquee_state::catalog::command::{Action, CreatedEntity, Outcome};

use super::form::{Field, FieldErrors, FormValues};
use crate::back_office::access::OrganizerContext;
use crate::back_office::localizer::Localizer;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::PostedForm;

/// The state of a form: its values, field errors, and an error that belongs to no field.
#[derive(Default)]
pub(crate) struct FormState {
    pub(crate) fields: FormValues,
    pub(crate) errors: FieldErrors,
    pub(crate) problem: Option<Problem>,
    /// The current stored values, if someone else changed them after the form was loaded.
    pub(crate) by_now: Option<FormValues>,
    pub(crate) warnings: Option<Warnings>,
}

/// Warnings about valid but implausible input.
#[derive(Clone)]
pub(crate) struct Warnings {
    pub(super) messages: Vec<String>,
    /// The value of the "Save anyway" checkbox, which binds it to these messages.
    pub(super) digest: String,
    pub(super) is_confirmed: bool,
}

impl FormState {
    /// Records translated warnings for display. Returns whether the form may be saved: there are none, or the user has
    /// confirmed exactly these. A message should name its value, so that another value needs another confirmation.
    pub(crate) fn confirm_warnings(&mut self, messages: Vec<String>) -> bool {
        let digest = blake3::hash(messages.join("\n").as_bytes()).to_string();
        let is_confirmed = messages.is_empty() || self.fields.get("confirmed_warnings") == digest;
        self.warnings = (!messages.is_empty()).then_some(Warnings { messages, digest, is_confirmed });
        is_confirmed
    }

    /// Creates a form with initial values.
    pub(crate) fn from_fields(fields: FormValues) -> Self {
        Self { fields, ..Self::default() }
    }

    /// Creates a form from a submission.
    pub(crate) fn from_submission(posted: &PostedForm<FormValues>) -> Self {
        Self::from_fields(posted.form.clone())
    }

    /// Drops the field errors of a form that is only being displayed.
    pub(crate) fn without_errors(self) -> Self {
        Self { errors: FieldErrors::default(), ..self }
    }

    /// Returns the version of the object when the form was loaded.
    pub(crate) fn version(&self) -> Option<u64> {
        self.fields.get("version").parse().ok()
    }

    /// After a version conflict, updates the version so that the form can be resubmitted, and records the
    /// current values for display.
    pub(crate) fn refresh_after_conflict(&mut self, by_now: FormValues) {
        if self.problem.as_ref().is_some_and(|problem| problem.code() == kinds::PRECONDITION_FAILED.code) {
            self.fields.remove_matching(|name| name == "version");
            self.fields.push("version", by_now.get("version"));
            self.by_now = Some(by_now);
        }
    }

    /// Returns the field for the one-time code that confirms a sensitive change, if the caller has a second factor.
    pub(crate) fn code_field(&self, localizer: &Localizer, has_second_factor: bool) -> Option<Field> {
        // The lookup of the second factor may have failed.
        let was_asked = self.problem.as_ref().is_some_and(|problem| problem.code().starts_with("code-"));
        (was_asked || has_second_factor).then(|| {
            let code = Field::text("code", localizer.t("two-factor-code"))
                .with_hint(localizer.t("two-factor-code-hint"));
            code.autocomplete("one-time-code").required()
        })
    }

    /// Returns the form-level error for display.
    pub(crate) fn problem_view(&self) -> Option<ProblemView> {
        self.problem.as_ref().map(ProblemView::new)
    }

    /// Returns the result of a write, or `None` after recording a rejection in the form. `field_of` maps a
    /// JSON pointer to a field name.
    ///
    /// # Errors
    /// Passes on server errors, which different input would not fix.
    pub(crate) fn record_result<T, E>(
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
                self.problem = self.errors.add_from_problem(problem, field_of);
                Ok(None)
            }
        }
    }
}

impl OrganizerContext {
    /// Applies the catalog change that a form describes, using the form's idempotency key. Returns `None` if
    /// the form is invalid or rejected.
    ///
    /// # Errors
    /// See [`FormState::record_result`].
    pub(crate) async fn submit_action<F>(
        &self,
        posted: &PostedForm<F>,
        form: &mut FormState,
        action: Option<Action>,
        field_of: impl Fn(&str) -> String,
    ) -> Result<Option<Outcome>, Problem> {
        let Some(action) = action.filter(|_action| form.errors.is_empty()) else { return Ok(None) };
        form.record_result(self.writer.write(posted.idempotency_key(), action).await, field_of)
    }

    /// Like `submit_action`, for an action that creates one object. `id_of` extracts its id.
    ///
    /// # Errors
    /// See [`FormState::record_result`].
    pub(crate) async fn submit_create_action<F, T>(
        &self,
        posted: &PostedForm<F>,
        form: &mut FormState,
        action: Option<Action>,
        field_of: impl Fn(&str) -> String,
        id_of: impl Fn(CreatedEntity) -> Option<T>,
    ) -> Result<Option<T>, Problem> {
        let Some(action) = action.filter(|_action| form.errors.is_empty()) else { return Ok(None) };
        let made =
            form.record_result(self.writer.create(posted.idempotency_key(), action).await, field_of)?;
        made.map(|made| id_of(made).ok_or_else(|| Problem::unexpected(&made))).transpose()
    }

    /// Shows a rejected form again, with an error status.
    ///
    /// # Errors
    /// Fails if the template cannot be rendered.
    pub(crate) fn show_rejected_form(
        &self,
        form: &FormState,
        page: &impl Template,
    ) -> Result<Response, Problem> {
        let status = form.problem.as_ref().map_or(StatusCode::UNPROCESSABLE_ENTITY, Problem::status);
        self.page_context.render_with_status(status, page)
    }
}
