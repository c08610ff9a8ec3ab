//! The form for the archive of continuous backup.

use marquee_config::{ArchiveSettings, Settings};
use marquee_services::RequestContext;
use marquee_services::operations::setup::SettingsChange;
use marquee_services::operations::setup::archive::{ArchiveInput, change};
use marquee_services::operations::setup::checks::{self, CheckFinding, SetupCheck};
use marquee_services::problem::Problem;

use super::secret_field;
use crate::back_office::forms::form::{Field, FieldGroup, FormValues};
use crate::back_office::localizer::Localizer;
use crate::site::page_context::PageContext;

pub(super) fn stored_values(archive: &ArchiveSettings) -> FormValues {
    FormValues::from_pairs([
        ("location", archive.location.clone().unwrap_or_default()),
        ("endpoint", archive.endpoint.clone().unwrap_or_default()),
        ("region", archive.region.clone()),
        ("access_key_id", archive.access_key_id.clone().unwrap_or_default()),
    ])
}

pub(super) fn groups(localizer: &Localizer, archive: &ArchiveSettings) -> Vec<FieldGroup> {
    let location = Field::text("location", localizer.t("launch-archive-location"))
        .with_hint(localizer.t("launch-archive-location-hint"))
        .required()
        .full_width();
    let has_secret = archive.secret_access_key.is_some();
    let bucket = vec![
        Field::text("endpoint", localizer.t("launch-archive-endpoint"))
            .with_hint(localizer.t("launch-archive-endpoint-hint")),
        Field::text("region", localizer.t("launch-archive-region")),
        Field { is_alternative: true, ..Field::text("access_key_id", localizer.t("launch-archive-key-id")) },
        secret_field(localizer, "secret_access_key", localizer.t("launch-archive-secret"), has_secret),
    ];
    vec![
        FieldGroup::new(String::new(), vec![location]).with_hint(localizer.t("launch-archive-hint")),
        FieldGroup::new(localizer.t("launch-archive-bucket"), bucket),
    ]
}

pub(super) async fn check(page_context: &PageContext) -> Result<Vec<CheckFinding>, Problem> {
    let settings = Settings::clone(&page_context.app.settings());
    let mut findings = checks::run(&page_context.context(), SetupCheck::Archive, settings).await?;
    for finding in &mut findings {
        if let Some(fault) = finding.bucket_fault {
            let (_pointer, error) = fault.field_error();
            finding.detail = Localizer::new(page_context).translate_error(error);
            finding.fix = None;
        }
    }
    Ok(findings)
}

pub(super) fn parse(context: &RequestContext, fields: &FormValues) -> Result<SettingsChange, Problem> {
    let input = ArchiveInput {
        location: fields.get("location"),
        endpoint: fields.get("endpoint"),
        region: fields.get("region"),
        access_key_id: fields.get("access_key_id"),
        secret_access_key: fields.get("secret_access_key"),
    };
    change(&context.settings().cluster.archive, &input)
}
