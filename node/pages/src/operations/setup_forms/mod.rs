//! `/cluster/setup/…`: the form of each step of the operator's checklist, with the results of its check.

mod archive;
mod company;
mod email;
mod payments;
mod seller;

use askama::Template;
use axum::http::StatusCode;
use axum::response::Response;
use marquee_config::Settings;
use marquee_http::extract::Query;
use marquee_http::routes;
use marquee_services::RequestContext;
use marquee_services::operations::setup;
use marquee_services::operations::setup::checks::{self, CheckFinding, CheckStatus, SetupCheck};
use marquee_services::operations::setup::email::{DnsRecord, dns_records, send_test};
use marquee_services::organizations::branding::site;
use marquee_services::problem::Problem;
use marquee_state::accounts::Role;

pub(super) use self::company::unfinished_labels;
use super::recovery_file::RecoveryStep;
use super::site::SavedQuery;
use crate::back_office::forms::form::{Field, FieldGroup, FormValues, FormView, first_pointer_segment};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{
    NavItem, PageContext, PageLayout, PostedForm, ok_within_timeout, redirect_to,
};

/// The pointer of an error that concerns the settings as a whole.
const SETTINGS_POINTER: &str = "/set";
/// The fields that decide who receives a secret. Merging a newer value would send a typed secret to a server that the
/// operator has not seen.
const RECIPIENT_FIELDS: [&str; 7] =
    ["gateway", "url", "user", "location", "endpoint", "region", "access_key_id"];

#[derive(Template)]
#[template(path = "operations/setup_form.html")]
struct StepPage {
    frame: PageLayout,
    /// The message key of the heading.
    title: &'static str,
    /// `None` if this node's settings come from its file.
    form: Option<FormView>,
    problem: Option<ProblemView>,
    is_saved: bool,
    /// Why the archive needs a new recovery file, in the user's language.
    recovery_advice: Option<String>,
    findings: Vec<FindingView>,
    records: Vec<DnsRecord>,
    test_form: Option<FormView>,
}

struct FindingView {
    /// The CSS class of the tag.
    tone: &'static str,
    /// The message key of the tag.
    label: &'static str,
    detail: String,
    fix: Option<String>,
}

impl From<CheckFinding> for FindingView {
    fn from(finding: CheckFinding) -> Self {
        let (tone, label) = match finding.status {
            CheckStatus::Passed => ("good", "launch-check-passed"),
            CheckStatus::Skipped => ("", "launch-check-skipped"),
            CheckStatus::Warning => ("warn", "launch-check-warning"),
            CheckStatus::Failed => ("bad", "launch-check-failed"),
        };
        Self { tone, label, detail: finding.detail, fix: finding.fix }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Step {
    Company,
    Email,
    Payments,
    Archive,
    Seller,
}

impl Step {
    const ALL: [Self; 5] = [Self::Company, Self::Email, Self::Payments, Self::Archive, Self::Seller];

    /// Returns the step that an operator has requested.
    fn requested(page_context: &PageContext) -> Result<Self, Problem> {
        page_context.context().require(Role::Operator)?;
        let path = page_context.route.map(|route| route.path);
        Self::ALL.into_iter().find(|step| Some(step.path()) == path).ok_or_else(|| Problem::not_found("page"))
    }

    fn path(self) -> &'static str {
        match self {
            Self::Company => routes::SETUP_COMPANY.path,
            Self::Email => routes::SETUP_EMAIL.path,
            Self::Payments => routes::SETUP_PAYMENTS.path,
            Self::Archive => routes::SETUP_ARCHIVE.path,
            Self::Seller => routes::SETUP_SELLER.path,
        }
    }

    const fn title(self) -> &'static str {
        match self {
            Self::Company => "launch-legal",
            Self::Email => "launch-mail",
            Self::Payments => "launch-gateway",
            Self::Archive => "launch-backup",
            Self::Seller => "launch-own-events",
        }
    }

    /// Returns the stored values, which include no secret.
    fn stored_values(self, page_context: &PageContext) -> FormValues {
        let settings = page_context.app.settings();
        match self {
            Self::Company => company::stored_values(page_context),
            Self::Email => email::stored_values(&settings.cluster.mail),
            Self::Payments => payments::stored_values(&settings.cluster.payments),
            Self::Archive => archive::stored_values(&settings.cluster.archive),
            Self::Seller => FormValues::default(),
        }
    }

    fn groups(self, localizer: &Localizer, settings: &Settings) -> Vec<FieldGroup> {
        match self {
            Self::Company => company::groups(localizer),
            Self::Email => email::groups(localizer, &settings.cluster.mail),
            Self::Payments => payments::groups(localizer, &settings.cluster.payments),
            Self::Archive => archive::groups(localizer, &settings.cluster.archive),
            Self::Seller => seller::groups(localizer),
        }
    }

    async fn check(self, page_context: &PageContext) -> Result<Vec<CheckFinding>, Problem> {
        let settings = Settings::clone(&page_context.app.settings());
        let check = match self {
            Self::Company => return Ok(company::check(page_context)),
            Self::Email => SetupCheck::Email,
            Self::Payments => SetupCheck::Payments,
            Self::Archive => return archive::check(page_context).await,
            Self::Seller => return Ok(Vec::new()),
        };
        checks::run(&page_context.context(), check, settings).await
    }

    /// Returns whether the form was saved. If not, `form` has a warning that needs confirmation.
    async fn save(
        self,
        context: &RequestContext,
        localizer: &Localizer,
        form: &mut FormState,
    ) -> Result<bool, Problem> {
        let change = match self {
            Self::Company => company::parse(context, &form.fields)?,
            Self::Email => email::parse(context, &form.fields).await?,
            Self::Payments => payments::parse(context, &form.fields)?,
            Self::Archive => archive::parse(context, &form.fields)?,
            Self::Seller => {
                return site::sell_own_events(context, &form.fields.get("name")).await.map(|()| true);
            }
        };
        if self == Self::Payments {
            let planned = setup::plan(context, &change).await?;
            if !form.confirm_warnings(payments::warnings(context, localizer, &planned)) {
                return Ok(false);
            }
        }
        setup::apply(context, &change).await?;
        Ok(true)
    }
}

/// Shows a step's form, and runs its check.
pub(crate) async fn show_step(
    page_context: PageContext,
    Query(SavedQuery { saved }): Query<SavedQuery>,
) -> Result<Response, Problem> {
    let step = Step::requested(&page_context)?;
    let mut form = FormState::for_edit(step.stored_values(&page_context));
    if step == Step::Company {
        company::suggest_templates(&page_context, &mut form.fields);
    } else if step == Step::Seller {
        form = FormState::from_fields(seller::suggested_values(&page_context));
    }
    let findings = step.check(&page_context).await?;
    let mut recovery_advice = None;
    if step == Step::Archive {
        let recovery = ok_within_timeout(Box::pin(RecoveryStep::load(&page_context))).await;
        let needed = recovery.filter(|recovery| recovery.is_available && !recovery.is_done);
        recovery_advice = needed.map(|recovery| recovery.description);
    }
    let has_second_factor = page_context.context().has_second_factor().await;
    let page = build_page(&page_context, step, &form, findings, has_second_factor);
    page_context.render(&StepPage { is_saved: saved, recovery_advice, ..page })
}

pub(crate) async fn save_step(
    page_context: PageContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let step = Step::requested(&page_context)?;
    let mut form = FormState::from_submission(&posted);
    let context = page_context.context().with_code(form.fields.get_non_empty("code").as_deref());
    if step == Step::Company {
        company::fill_in_date(&page_context, &mut form.fields);
    }
    if step != Step::Seller {
        setup::refresh(&context).await?;
        form = form.merged_except(&step.stored_values(&page_context), &RECIPIENT_FIELDS);
    }
    let localizer = Localizer::new(&page_context);
    if !form.has_conflict() {
        let result = step.save(&context, &localizer, &mut form).await;
        match result {
            Ok(true) if step == Step::Seller => return Ok(redirect_to(routes::OPERATOR_SETUP.path)),
            Ok(true) => return Ok(redirect_to(&format!("{}?saved=true", step.path()))),
            Ok(false) => {}
            Err(problem) if problem.errors().iter().any(|error| error.pointer == SETTINGS_POINTER) => {
                form.problem = Some(problem);
            }
            Err(problem) => _ = form.record_result::<(), Problem>(Err(problem), first_pointer_segment)?,
        }
    }
    remove_secrets(&mut form, &step.groups(&localizer, &page_context.app.settings()));
    let status = form.problem.as_ref().map_or(StatusCode::UNPROCESSABLE_ENTITY, Problem::status);
    let has_second_factor = context.has_second_factor().await;
    let page = build_page(&page_context, step, &form, Vec::new(), has_second_factor);
    page_context.render_with_status(status, &page)
}

/// Removes the typed secrets from a form that is shown again. Each gets an error, because submitting its empty field
/// would keep the stored secret.
fn remove_secrets(form: &mut FormState, groups: &[FieldGroup]) {
    for field in groups.iter().flat_map(|group| &group.fields).filter(|field| field.kind == "password") {
        if !form.fields.get(&field.name).is_empty() {
            form.errors.add(field.name.as_str(), "must be typed again, because a secret is never shown");
        }
        // After a conflict, `by_now` has a copy of the submitted values.
        for values in std::iter::once(&mut form.fields).chain(&mut form.by_now) {
            values.remove_matching(|name| name == field.name);
        }
    }
}

/// Sends a test e-mail, and shows the server's response in place of the check.
pub(crate) async fn send_test_email(
    page_context: PageContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let mut test = FormState::from_submission(&posted);
    let sent = send_test(&page_context.context(), test.fields.get("to")).await;
    let findings = test.record_result(sent, first_pointer_segment)?;
    if let Some(problem) = test.problem.take() {
        return Err(problem);
    }
    let status = if findings.is_some() { StatusCode::OK } else { StatusCode::UNPROCESSABLE_ENTITY };
    let has_second_factor = page_context.context().has_second_factor().await;
    let form = FormState::for_edit(Step::Email.stored_values(&page_context));
    let page = build_page(&page_context, Step::Email, &form, findings.unwrap_or_default(), has_second_factor);
    let test_form = Some(email::test_form(&Localizer::new(&page_context), &test));
    page_context.render_with_status(status, &StepPage { test_form, ..page })
}

fn build_page(
    page_context: &PageContext,
    step: Step,
    form: &FormState,
    findings: Vec<CheckFinding>,
    has_second_factor: bool,
) -> StepPage {
    let localizer = Localizer::new(page_context);
    let settings = page_context.app.settings();
    let replica = &page_context.app.replica;
    let is_editable =
        if step == Step::Seller { site::is_editable(replica) } else { setup::is_editable(replica.context()) };
    let shows_email = step == Step::Email && settings.cluster.mail.is_enabled();
    StepPage {
        frame: page_context.layout(NavItem::Cluster),
        title: step.title(),
        form: is_editable.then(|| build_form(page_context, &localizer, step, form, has_second_factor)),
        problem: form.problem_view(),
        is_saved: false,
        recovery_advice: None,
        findings: findings.into_iter().map(FindingView::from).collect(),
        records: if shows_email { dns_records(&settings.cluster.mail) } else { Vec::new() },
        test_form: shows_email.then(|| email::test_form(&localizer, &FormState::default())),
    }
}

fn build_form(
    page_context: &PageContext,
    localizer: &Localizer,
    step: Step,
    form: &FormState,
    has_second_factor: bool,
) -> FormView {
    let mut groups = step.groups(localizer, &page_context.app.settings());
    if matches!(step, Step::Email | Step::Payments | Step::Archive) {
        let code = form.code_field(localizer, has_second_factor);
        groups.extend(code.map(|code| FieldGroup::new(String::new(), vec![code])));
    }
    let view = FormView::new(localizer, step.path().to_owned(), groups, form).without_code();
    if step == Step::Seller { view.with_submit_label(localizer.t("launch-own-events")) } else { view }
}

/// Returns an input for a secret, which is always rendered empty.
fn secret_field(localizer: &Localizer, name: &str, label: String, is_stored: bool) -> Field {
    let hint = if is_stored { localizer.t("launch-secret-stored") } else { String::new() };
    // `new-password` keeps browsers from filling in the operator's own password.
    let field = Field::with_kind("password", name, label).autocomplete("new-password").with_hint(hint);
    Field { is_alternative: true, ..field }
}
