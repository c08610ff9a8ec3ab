//! An organization's settings for invoices.

use marquee_http::extract::Json;
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_services::organizations::invoicing::{
    BankDetailsForm, COMPONENTS_MAX, InvoiceSettingsForm, NOTE_CHARS_MAX, PAYMENT_DAYS_MAX, TAXES_MAX,
    TaxComponentForm, TaxDescriptionForm, read_settings, save_settings,
};
use marquee_services::problem::Problem;
use marquee_state::catalog::validation::TEXT_CHARS_MAX;

use super::OrganizationRequest;
use crate::constraints::constraints;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::ORGANIZATION_INVOICING, api_handler!(read_invoice_settings))
        .api_route(&routes::ORGANIZATION_INVOICING_PUT, api_handler!(set_invoice_settings))
}

constraints!(InvoiceSettingsForm {
    payment_days: at_most(PAYMENT_DAYS_MAX),
    taxes: max_items(TAXES_MAX),
    note: optional_text(NOTE_CHARS_MAX)
});

constraints!(BankDetailsForm { holder: non_blank_line(TEXT_CHARS_MAX) });

constraints!(TaxDescriptionForm {
    name: optional_line(TEXT_CHARS_MAX),
    exemption: optional_line(TEXT_CHARS_MAX),
    components: max_items(COMPONENTS_MAX)
});

constraints!(TaxComponentForm { name: non_blank_line(TEXT_CHARS_MAX) });

/// Get an organization's invoice settings
#[utoipa::path(
    get, path = routes::ORGANIZATION_INVOICING.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization")),
    responses((status = 200, description = "The settings", body = InvoiceSettingsForm)),
)]
async fn read_invoice_settings(
    request: OrganizationRequest,
) -> Result<axum::Json<InvoiceSettingsForm>, Problem> {
    Ok(axum::Json(read_settings(&request.context, request.record.id).await?))
}

/// Set an organization's invoice settings
///
/// An omitted field returns to its default. Issued documents do not change. An account with two-factor authentication
/// must send a one-time code in `Marquee-OTP`.
#[utoipa::path(
    put, path = routes::ORGANIZATION_INVOICING_PUT.path, tag = "organizing", request_body = InvoiceSettingsForm,
    params(("id" = String, Path, description = "The organization")),
    responses((status = 200, description = "The updated settings", body = InvoiceSettingsForm)),
)]
async fn set_invoice_settings(
    request: OrganizationRequest,
    Json(form): Json<InvoiceSettingsForm>,
) -> Result<axum::Json<InvoiceSettingsForm>, Problem> {
    save_settings(&request.context, None, request.record.id, form).await?;
    read_invoice_settings(request).await
}
