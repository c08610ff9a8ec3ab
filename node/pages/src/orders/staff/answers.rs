//! `/organizer/orders/{id}/answers`: corrects the buyer's answers to the checkout questions.

use std::collections::BTreeMap;

use askama::Template;
use axum::response::Response;
use marquee_http::extract::Id;
use marquee_ledger::checkout::input::MAX_ANSWER_CHARS;
use marquee_ledger::pricing::Question;
use marquee_ledger::{Order, OrderId};
use marquee_services::orders::after_sales;
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_services::sales::input::REASON_CHARS_MAX;
use marquee_views::checkout::input::validate_answers;

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldGroup, FieldOption, FormValues, FormView};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{PageLayout, PostedForm, redirect_to};

const FIELD_PREFIX: &str = "answer.";

#[derive(Template)]
#[template(path = "orders/staff/answers.html")]
struct AnswersPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    form: FormView,
}

pub(crate) async fn show_answers_form(
    organizer: OrganizerContext,
    Id(id): Id<OrderId>,
) -> Result<Response, Problem> {
    let (stored, details) = organizer.load_order(id)?;
    let state = FormState::for_edit(stored_values(&stored.order));
    organizer.render(&build_page(&organizer, &stored.order, &details, &state))
}

pub(crate) async fn submit_answers(
    organizer: OrganizerContext,
    Id(id): Id<OrderId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let (stored, details) = organizer.load_order(id)?;
    let mut state = FormState::from_submission(&posted).merged_with(&stored_values(&stored.order));
    if state.has_conflict() {
        return organizer
            .show_rejected_form(&state, &build_page(&organizer, &stored.order, &details, &state));
    }
    let context = organizer.context();
    let reason = state.fields.get("reason");
    let result = match validate_answers(changed_answers(&stored.order, &state.fields)) {
        Ok(answers) => {
            after_sales::correct_answers(&context, posted.idempotency_key(), id, answers, &reason).await
        }
        Err(problem) => Err(problem),
    };
    if state.record_result(result, |pointer| pointer.replacen("answers/", FIELD_PREFIX, 1))?.is_some() {
        return Ok(redirect_to(&organizer.order_path(id)));
    }
    let rejected =
        state.problem.as_ref().and_then(|problem| problem.extension("key")?.as_str().map(field_name));
    if let Some(field) = rejected {
        let is_missing = state.fields.get(&field).is_empty();
        state.errors.add(field, if is_missing { "must not be empty" } else { "is not an allowed answer" });
        state.problem = None;
    }
    organizer.show_rejected_form(&state, &build_page(&organizer, &stored.order, &details, &state))
}

fn stored_values(order: &Order) -> FormValues {
    FormValues::from_pairs(order.answers().iter().map(|given| (field_name(&given.key), given.answer.clone())))
}

fn changed_answers(order: &Order, fields: &FormValues) -> BTreeMap<String, String> {
    let changed = fields.iter().filter_map(|(name, answer)| {
        let key = name.strip_prefix(FIELD_PREFIX)?;
        (answer != order.answer(key)).then(|| (key.to_owned(), answer.to_owned()))
    });
    changed.collect()
}

fn build_page(
    organizer: &OrganizerContext,
    order: &Order,
    details: &PerformanceDetails,
    state: &FormState,
) -> AnswersPage {
    let localizer = &organizer.localizer;
    let back = organizer.order_path(order.id);
    let start = localizer.format_time(details.performance.schedule.starts_at_ms, &details.zone);
    let mut trail = organizer.order_breadcrumbs(details, &start);
    trail.push(Breadcrumb::new(back.clone(), localizer.t("org-order")));
    let questions = order.correctable_questions(&details.performance.rules().questions);
    let mut fields: Vec<Field> =
        questions.iter().map(|question| answer_field(question, order.answer(&question.key))).collect();
    let reason = Field { chars_max: REASON_CHARS_MAX, ..Field::text("reason", localizer.t("org-reason")) };
    fields.push(reason.required().full_width().with_hint(localizer.t("org-buyer-reason-hint")));
    let groups = vec![FieldGroup::new(localizer.t("order-lines-details"), fields)];
    AnswersPage {
        frame: organizer.order_page_layout(),
        trail,
        heading: localizer.t("answers-title"),
        problem: state.problem_view(),
        form: FormView::new(localizer, format!("{back}/answers"), groups, state).with_cancel_link(back),
    }
}

/// The `stored` answer can always stay, even if it is missing or no longer one of the choices.
fn answer_field(question: &Question, stored: &str) -> Field {
    let name = field_name(&question.key);
    let label = question.label.clone();
    let is_required = question.is_required && !stored.is_empty();
    let field = if question.choices.is_empty() {
        Field::with_kind(if stored.contains('\n') { "textarea" } else { "text" }, &name, label)
    } else {
        let mut options = Vec::from_iter((!is_required).then(|| FieldOption::new("", "–")));
        options.extend(question.choices.iter().map(|choice| FieldOption::new(choice, choice)));
        if options.iter().all(|option| option.value != stored) {
            options.push(FieldOption::new(stored, stored));
        }
        Field::select(&name, label, options)
    };
    Field { is_required, chars_max: MAX_ANSWER_CHARS, ..field.full_width() }
}

fn field_name(key: &str) -> String {
    format!("{FIELD_PREFIX}{key}")
}
