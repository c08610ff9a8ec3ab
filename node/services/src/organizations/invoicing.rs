//! A seller's settings for invoices: the content check, bank details and tax descriptions.

use marquee_compile_once::compile_once;
use marquee_ledger::accounting::documents::{BankDetails, InvoiceSettings, TaxDescription};
use marquee_ledger::payments::iban::Iban;
use marquee_ledger::pricing::Percent;
use marquee_ledger::{OrganizationId, RequestKey};
use marquee_state::catalog::validation::FieldFaults;
use marquee_state::organizations::{Edit, Permission};
use marquee_state::sanitize::{normalize_text, parse_percent};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::owner_notices::OwnerNotice;
use super::use_cases::{confirm, load};
use crate::{Problem, RequestContext};

/// The maximum number of tax rates that a seller can describe.
pub const TAXES_MAX: usize = 20;
/// The maximum number of components of one tax.
pub const COMPONENTS_MAX: usize = 2;
/// The longest payment period of an invoice.
pub const PAYMENT_DAYS_MAX: u16 = 365;
/// The maximum length of the note on documents.
pub const NOTE_CHARS_MAX: usize = 1_000;

/// An organization's settings for receipts, invoices and credit notes.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = InvoiceSettings)]
pub struct InvoiceSettingsForm {
    /// Whether an invoice waits until it has all required content. Null turns the check on for new sellers in the EU.
    pub checks_content: Option<bool>,
    /// The account to which buyers transfer money, or null.
    pub bank: Option<BankDetailsForm>,
    /// Days until a till's invoice is due. Null means the performance's period for bank transfers, or else 14.
    pub payment_days: Option<u16>,
    /// At most one description for each tax rate.
    #[serde(default)]
    pub taxes: Vec<TaxDescriptionForm>,
    /// Printed on every document, such as "Cash accounting" or a tax representative.
    #[serde(default)]
    pub note: String,
}

/// A seller's bank account.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = BankDetails)]
pub struct BankDetailsForm {
    /// The account holder's name.
    pub holder: String,
    /// The IBAN, with or without spaces. Its check digits must be correct.
    #[schema(example = "DE89370400440532013000")]
    pub iban: String,
    /// The BIC of 8 or 11 characters, or empty.
    #[serde(default)]
    pub bic: String,
}

/// The wording of one tax rate.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = TaxDescription)]
pub struct TaxDescriptionForm {
    /// The rate in percent, such as `14.975`. Null describes the amounts to which no tax applies.
    pub rate_percent: Option<String>,
    /// The tax's name, such as `VAT`.
    #[serde(default)]
    pub name: String,
    /// Up to two taxes whose rates sum to `rate_percent`.
    #[serde(default)]
    pub components: Vec<TaxComponentForm>,
    /// The reason why no tax is charged. Only for a rate of 0 or null.
    #[serde(default)]
    pub exemption: String,
}

/// One of the taxes that a rate combines.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = TaxComponent)]
pub struct TaxComponentForm {
    /// The component's name, such as `GST`.
    pub name: String,
    /// The component's share of the net amount, in percent.
    #[schema(example = "5")]
    pub rate_percent: String,
}

/// Returns an organization's settings.
///
/// # Errors
/// If the caller may not manage the organization's payouts.
#[compile_once]
pub async fn read_settings(
    context: &RequestContext,
    id: OrganizationId,
) -> Result<InvoiceSettingsForm, Problem> {
    let InvoiceSettings { checks_content, bank, payment_days, taxes, note, .. } =
        load_settings(context, id).await?;
    let component =
        |(name, rate): (String, Percent)| TaxComponentForm { name, rate_percent: rate.to_string() };
    let taxes = taxes.into_iter().map(|tax| TaxDescriptionForm {
        rate_percent: tax.rate.map(|rate| rate.to_string()),
        name: tax.name,
        components: tax.components.into_iter().map(component).collect(),
        exemption: tax.exemption,
    });
    let bank =
        bank.map(|bank| BankDetailsForm { iban: bank.iban.to_string(), holder: bank.holder, bic: bank.bic });
    Ok(InvoiceSettingsForm { checks_content, bank, payment_days, taxes: taxes.collect(), note })
}

/// Replaces an organization's settings. It needs a one-time code, because the bank details direct buyers' money.
///
/// # Errors
/// If the caller may not manage the organization's payouts or lacks the code, or the form is invalid.
#[compile_once]
pub async fn save_settings(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrganizationId,
    form: InvoiceSettingsForm,
) -> Result<(), Problem> {
    let previous = load_settings(context, id).await?;
    let settings = validate_settings(&form)?;
    confirm(context, key).await?;
    let iban = settings.bank.as_ref().map_or("none", |bank| bank.iban.as_str());
    let changes_bank = settings.bank != previous.bank;
    let detail = if changes_bank { format!("invoicing iban={iban}") } else { "invoicing".to_owned() };
    context
        .organizations()
        .apply_validated(key, context.account()?, id, Edit::Invoicing(settings), detail)
        .await?;
    if changes_bank {
        let cause = context.replica().now_ms().to_be_bytes();
        OwnerNotice::BankAccountChanged.send(context.node(), id, &cause).await;
    }
    Ok(())
}

async fn load_settings(context: &RequestContext, id: OrganizationId) -> Result<InvoiceSettings, Problem> {
    load(context, id, Permission::ManagePayouts).await?;
    Ok(context.replica().catalog_cache().read().organizations().supplement(id).invoicing.clone())
}

fn validate_settings(form: &InvoiceSettingsForm) -> Result<InvoiceSettings, Problem> {
    let mut settings = InvoiceSettings::default();
    let mut faults = FieldFaults::default();
    settings.checks_content = form.checks_content;
    settings.payment_days = form.payment_days;
    settings.bank = form.bank.as_ref().and_then(|bank| validate_bank(bank, &mut faults));
    settings.note = normalize_text(&form.note);
    faults.check_text("/note", &settings.note, NOTE_CHARS_MAX);
    if form.payment_days.is_some_and(|days| days > PAYMENT_DAYS_MAX) {
        faults.add("/payment_days", format!("must be from 0 to {PAYMENT_DAYS_MAX}"));
    }
    if form.taxes.len() > TAXES_MAX {
        faults.add("/taxes", format!("must have at most {TAXES_MAX} entries"));
    }
    for (index, tax) in form.taxes.iter().take(TAXES_MAX).enumerate() {
        let tax = faults.with_prefix(&format!("/taxes/{index}"), |faults| validate_tax(tax, faults));
        if TaxDescription::find(&settings.taxes, tax.rate).is_some() {
            faults.add(format!("/taxes/{index}/rate_percent"), "must differ from the other tax rates");
        }
        settings.taxes.push(tax);
    }
    faults.finish().map_err(Problem::invalid_fields)?;
    Ok(settings)
}

fn validate_bank(form: &BankDetailsForm, faults: &mut FieldFaults) -> Option<BankDetails> {
    let holder = normalize_text(&form.holder);
    let bic = normalize_text(&form.bic).to_ascii_uppercase();
    faults.check_line("/bank/holder", &holder);
    if !matches!(bic.len(), 0 | 8 | 11) || !bic.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
        faults.add("/bank/bic", "must be a BIC of 8 or 11 letters and digits");
    }
    let iban = faults.ok_or_record("/bank/iban", normalize_text(&form.iban).parse::<Iban>())?;
    Some(BankDetails::new(holder, iban, bic))
}

fn validate_tax(form: &TaxDescriptionForm, faults: &mut FieldFaults) -> TaxDescription {
    let mut tax = TaxDescription {
        rate: form
            .rate_percent
            .as_ref()
            .and_then(|rate| faults.ok_or_record("/rate_percent", parse_percent(rate))),
        ..TaxDescription::default()
    };
    tax.name = normalize_text(&form.name);
    tax.exemption = normalize_text(&form.exemption);
    faults.check_optional_line("/name", &tax.name);
    faults.check_optional_line("/exemption", &tax.exemption);
    if !tax.exemption.is_empty() && tax.rate.is_some_and(|rate| rate.0 > 0) {
        faults.add("/exemption", "must be empty for a rate above 0");
    }
    if form.components.len() > COMPONENTS_MAX {
        faults.add("/components", format!("must have at most {COMPONENTS_MAX} entries"));
        return tax;
    }
    for (index, component) in form.components.iter().enumerate() {
        let name = normalize_text(&component.name);
        faults.check_line(&format!("/components/{index}/name"), &name);
        let rate = faults.ok_or_record(
            &format!("/components/{index}/rate_percent"),
            parse_percent(&component.rate_percent),
        );
        tax.components.push((name, rate.unwrap_or_default()));
    }
    let sum = Percent(tax.components.iter().map(|(_name, rate)| rate.0).sum());
    if !tax.components.is_empty() && tax.rate != Some(sum) {
        faults.add("/rate_percent", "must be the sum of the components' rates");
    }
    tax
}
