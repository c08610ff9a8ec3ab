//! Reading, checking and saving the accounts and tax codes that a seller uses in its accounting program.

use std::collections::BTreeMap;

use marquee_compile_once::compile_once;
use marquee_ledger::accounting::{Account, TaxClass};
use marquee_ledger::{OrganizationId, RequestKey};
use marquee_state::catalog::validation::FieldFaults;
use marquee_state::organizations::{
    AccountMapping, AccountingProgram, DatevClient, Edit, Permission, RateMapping,
};
use marquee_state::sanitize::{normalize_text, parse_percent};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::use_cases::load;
use crate::{Problem, RequestContext};

/// The maximum number of mappings for single tax rates.
pub const RATES_MAX: usize = 100;
const CODE_CHARS_MAX: usize = 150;
const NOT_LISTED: &str = "must be one of the listed values";

/// An organization's accounts and tax codes for the daily summary.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = AccountMapping)]
pub struct AccountMappingForm {
    /// The program that imports the summary, or null.
    pub program: Option<String>,
    /// The program's account for each of the journal's accounts, such as `{"tickets": "200"}`. `deferred_revenue` and
    /// `revenue_adjustment` add an entry for advance sales. `datev` needs `clearing`, and `quickbooks` takes account names.
    #[serde(default)]
    pub accounts: BTreeMap<String, String>,
    /// Accounts and tax codes for single tax rates. They take precedence over `accounts`.
    #[serde(default)]
    pub rates: Vec<RateMappingForm>,
    /// Xero's tax rate for lines without a tax code. Empty means `Tax Exempt`.
    #[serde(default)]
    pub no_tax_code: String,
    /// Required for `datev`.
    pub datev: Option<DatevClientForm>,
}

/// The program's account for one of the journal's accounts at one tax rate.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = RateMapping)]
pub struct RateMappingForm {
    /// The journal's account.
    #[schema(example = "tickets")]
    pub account: String,
    /// A percentage, `none` or `not_recorded`, as in the journal.
    #[schema(example = "19")]
    pub tax_rate: String,
    /// The program's account.
    pub code: String,
    /// Xero's name of the tax rate, DATEV's posting key, or `auto` for an automatic account in DATEV. Unless it is
    /// empty, amounts include their tax, and the program calculates it.
    #[serde(default)]
    pub tax_code: String,
}

/// The identity of an organization's books in DATEV.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = DatevClient)]
pub struct DatevClientForm {
    /// The Beraternummer, from 1001 to 9999999.
    pub consultant_number: u32,
    /// The Mandantennummer, from 1 to 99999.
    pub client_number: u32,
    /// The fiscal year's first month, from 1 to 12.
    pub fiscal_year_start_month: u32,
    /// The digits of a general ledger account, from 4 to 8.
    pub account_length: u32,
}

/// Returns an organization's mapping.
///
/// # Errors
/// If the caller may not settle balances at all venues.
#[compile_once]
pub async fn read_mapping(
    context: &RequestContext,
    id: OrganizationId,
) -> Result<AccountMappingForm, Problem> {
    load(context, id, Permission::SettleBalances).await?;
    let AccountMapping { program, accounts, rates, no_tax_code, datev, .. } =
        context.replica().catalog_cache().read().organizations().supplement(id).account_mapping.clone();
    let rates = rates.into_iter().map(|row| RateMappingForm {
        account: row.account,
        tax_rate: row.rate.name(),
        code: row.code,
        tax_code: row.tax_code,
    });
    let datev = datev.map(|client| DatevClientForm {
        consultant_number: client.consultant_number,
        client_number: client.client_number,
        fiscal_year_start_month: client.fiscal_year_start_month,
        account_length: client.account_length,
    });
    let program = program.map(|program| program.name().to_owned());
    Ok(AccountMappingForm { program, accounts, rates: rates.collect(), no_tax_code, datev })
}

/// Replaces an organization's mapping. It may be incomplete.
///
/// # Errors
/// If the caller may not settle balances at all venues, or the form is invalid.
#[compile_once]
pub async fn save_mapping(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrganizationId,
    form: &AccountMappingForm,
) -> Result<(), Problem> {
    load(context, id, Permission::SettleBalances).await?;
    let edit = Edit::AccountMapping(form.validate()?);
    context
        .organizations()
        .apply_validated(key, context.account()?, id, edit, "account mapping".to_owned())
        .await?;
    Ok(())
}

impl AccountMappingForm {
    /// Checks the form against the rules of its program.
    ///
    /// # Errors
    /// With every invalid field.
    pub fn validate(&self) -> Result<AccountMapping, Problem> {
        let mut mapping = AccountMapping::default();
        let mut faults = FieldFaults::default();
        if let Some(name) = self.program.as_deref() {
            let program = AccountingProgram::ALL.iter().copied().find(|program| program.name() == name);
            mapping.program = faults.ok_or_record("/program", program.ok_or(NOT_LISTED));
        }
        let is_datev = mapping.program == Some(AccountingProgram::Datev);
        let blank = DatevClientForm::default();
        mapping.datev =
            self.datev.as_ref().or(is_datev.then_some(&blank)).map(|form| form.validate(&mut faults));
        mapping.no_tax_code = validate_text("/no_tax_code", &self.no_tax_code, &mut faults);
        if self
            .accounts
            .keys()
            .any(|name| AccountMapping::account_names().all(|known| known != name.as_str()))
        {
            let names: Vec<&str> = AccountMapping::account_names().collect();
            faults.add("/accounts", format!("can have only these keys: {}", names.join(", ")));
        }
        // The clearing account comes first, because the others must differ from it.
        let others = AccountMapping::account_names().filter(|name| *name != AccountMapping::CLEARING);
        for name in std::iter::once(AccountMapping::CLEARING).chain(others) {
            let Some(code) = self.accounts.get(name) else { continue };
            let code = validate_code(&mapping, &format!("/accounts/{name}"), code, &mut faults);
            mapping.accounts.insert(name.to_owned(), code);
        }
        if self.rates.len() > RATES_MAX {
            faults.add("/rates", format!("must have at most {RATES_MAX} entries"));
        }
        for (index, form) in self.rates.iter().take(RATES_MAX).enumerate() {
            let row =
                faults.with_prefix(&format!("/rates/{index}"), |faults| form.validate(&mapping, faults));
            mapping.rates.extend(row);
        }
        faults.finish().map_err(Problem::invalid_fields)?;
        Ok(mapping)
    }
}

impl RateMappingForm {
    fn validate(&self, mapping: &AccountMapping, faults: &mut FieldFaults) -> Option<RateMapping> {
        let code = validate_code(mapping, "/code", &self.code, faults);
        let tax_code = validate_text("/tax_code", &self.tax_code, faults);
        let account = Account::ALL.iter().copied().find(|account| account.name() == self.account);
        let account = faults.ok_or_record("/account", account.ok_or(NOT_LISTED))?;
        let rate = match [TaxClass::None, TaxClass::NotRecorded]
            .into_iter()
            .find(|class| class.name() == self.tax_rate)
        {
            Some(class) => class,
            None => TaxClass::Rate(faults.ok_or_record("/tax_rate", parse_percent(&self.tax_rate))?),
        };
        if mapping.for_rate(&self.account, rate).is_some() {
            faults.add("/tax_rate", "must not be named twice");
        }
        if account == Account::Tax || mapping.program == Some(AccountingProgram::QuickBooks) {
            if !tax_code.is_empty() {
                faults.add("/tax_code", "must be empty for the tax account and for QuickBooks");
            }
        } else if mapping.program == Some(AccountingProgram::Datev) {
            // The key 40 turns an automatic account's tax off.
            let books_no_tax = matches!(tax_code.trim_start_matches('0'), "" | "40");
            let is_key =
                tax_code.is_empty() || tax_code == AccountMapping::AUTOMATIC_TAX || is_number(&tax_code, 4);
            if !is_key || (books_no_tax && mapping.needs_tax_code(rate)) {
                faults
                    .add("/tax_code", "must be the tax rate's posting key, or auto for an automatic account");
            }
        }
        Some(RateMapping::new(self.account.clone(), rate, code, tax_code))
    }
}

impl DatevClientForm {
    fn validate(&self, faults: &mut FieldFaults) -> DatevClient {
        let mut check = |name: &str, value: u32, least: u32, most: u32| {
            if !(least..=most).contains(&value) {
                faults.add(format!("/datev/{name}"), format!("must be from {least} to {most}"));
            }
            value.clamp(least, most)
        };
        DatevClient {
            consultant_number: check("consultant_number", self.consultant_number, 1_001, 9_999_999),
            client_number: check("client_number", self.client_number, 1, 99_999),
            fiscal_year_start_month: check("fiscal_year_start_month", self.fiscal_year_start_month, 1, 12),
            account_length: check("account_length", self.account_length, 4, 8),
        }
    }
}

fn validate_code(mapping: &AccountMapping, pointer: &str, text: &str, faults: &mut FieldFaults) -> String {
    let code = validate_text(pointer, text, faults);
    if code.is_empty() {
        faults.add(pointer, "must not be empty");
    } else if let (Some(AccountingProgram::Datev), Some(client)) = (mapping.program, mapping.datev) {
        // The accounts of customers and suppliers have one more digit.
        let digits = client.account_length as usize + 1;
        let clearing = mapping.accounts.get(AccountMapping::CLEARING);
        if !is_number(&code, digits) {
            faults.add(pointer, format!("must be an account number of up to {digits} digits"));
        } else if clearing
            .is_some_and(|clearing| clearing.trim_start_matches('0') == code.trim_start_matches('0'))
        {
            faults.add(pointer, "must differ from the clearing account");
        }
    }
    code
}

/// Rejects text that a spreadsheet could run as a formula. If it were escaped, it would not match the program's account.
fn validate_text(pointer: &str, text: &str, faults: &mut FieldFaults) -> String {
    let text = normalize_text(text);
    faults.check_text(pointer, &text, CODE_CHARS_MAX);
    if text.contains('\n') {
        faults.add(pointer, "must be one line");
    }
    if text.starts_with(['=', '+', '-', '@']) || text.contains(';') {
        faults.add(pointer, "must not start with =, +, - or @, or contain a semicolon");
    }
    text
}

fn is_number(text: &str, digits_max: usize) -> bool {
    text.len() <= digits_max
        && text.bytes().all(|byte| byte.is_ascii_digit())
        && text.bytes().any(|byte| byte != b'0')
}
