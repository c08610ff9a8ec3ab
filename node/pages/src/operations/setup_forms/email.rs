//! The forms for the SMTP server and for a test e-mail.

use marquee_config::Mail;
use marquee_http::routes;
use marquee_services::RequestContext;
use marquee_services::operations::setup::SettingsChange;
use marquee_services::operations::setup::email::{EmailInput, change, public_url};
use marquee_services::problem::Problem;

use super::secret_field;
use crate::back_office::forms::form::{Field, FieldGroup, FormValues, FormView};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;

pub(super) fn stored_values(mail: &Mail) -> FormValues {
    let server = mail.servers.first();
    let mut values = FormValues::from_pairs([
        ("from", mail.from.clone()),
        ("url", server.map(public_url).unwrap_or_default()),
        ("user", server.and_then(|server| server.user.clone()).unwrap_or_default()),
    ]);
    values.push_checkbox("signed_by_server", "true", mail.is_enabled() && mail.dkim.is_none());
    values
}

pub(super) fn groups(localizer: &Localizer, mail: &Mail) -> Vec<FieldGroup> {
    let has_password = mail.servers.first().is_some_and(|server| server.password.is_some());
    let fields = vec![
        Field::text("from", localizer.t("launch-mail-from"))
            .with_hint(localizer.t("launch-mail-from-hint"))
            .required(),
        Field::text("url", localizer.t("launch-mail-url"))
            .with_hint(localizer.t("launch-mail-url-hint"))
            .required(),
        Field::text("user", localizer.t("launch-mail-user")),
        secret_field(localizer, "password", localizer.t("launch-mail-password"), has_password),
        Field::checkbox("signed_by_server", localizer.t("launch-mail-signed"))
            .with_hint(localizer.t("launch-mail-signed-hint")),
    ];
    vec![FieldGroup::new(String::new(), fields)]
}

pub(super) async fn parse(context: &RequestContext, fields: &FormValues) -> Result<SettingsChange, Problem> {
    let input = EmailInput {
        from: fields.get("from"),
        url: fields.get("url"),
        user: fields.get("user"),
        password: fields.get("password"),
        is_signed_by_server: fields.contains("signed_by_server"),
    };
    let settings = context.settings();
    change(&settings.cluster.mail, input).await
}

pub(super) fn test_form(localizer: &Localizer, form: &FormState) -> FormView {
    let to =
        Field::with_kind("email", "to", localizer.t("launch-mail-test-to")).autocomplete("email").required();
    let groups = vec![FieldGroup::new(localizer.t("launch-mail-test"), vec![to])];
    FormView::new(localizer, routes::SETUP_TEST_EMAIL_POST.path.to_owned(), groups, form)
        .with_submit_label(localizer.t("launch-mail-test-send"))
}
