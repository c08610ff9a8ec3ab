//! Validates a buyer's input besides the seats. Only sizes are checked here; the ledger checks the content against the
//! sales rules.

use std::collections::BTreeMap;

use marquee_ledger::checkout::input::{Checkout, HoldOptions};
use marquee_ledger::pricing::{MAX_RULES, MAX_TEXT_CHARS};
use marquee_ledger::reports::campaigns::{CAMPAIGN_CHARS_MAX, CAMPAIGN_PARAMETERS, Campaign};
use marquee_services::problem::Problem;
use marquee_services::sales::input::{validate_line, validate_text};
use marquee_state::sanitize::normalize_promo_code;
use serde::Deserialize;
use utoipa::ToSchema;

/// Maximum length of a promo code as the buyer enters it.
pub const ENTERED_CODE_CHARS_MAX: usize = 64;

/// Some units of an add-on.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = AddOnChoice)]
pub struct AddOnChoice {
    /// The add-on's key.
    #[schema(example = "program")]
    key: String,
    /// Number of units.
    quantity: u16,
}

/// The marketing campaign that led to an order. Do not include personal data.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Campaign)]
pub struct CampaignForm {
    /// The referring site or sender.
    #[schema(example = "newsletter")]
    utm_source: Option<String>,
    /// The channel.
    #[schema(example = "email")]
    utm_medium: Option<String>,
    /// The name of the campaign.
    utm_campaign: Option<String>,
    /// The keyword of a search ad.
    utm_term: Option<String>,
    /// The link or ad within the campaign.
    utm_content: Option<String>,
}

/// Returns the campaign, or `None` if all of its values are blank.
pub fn validate_campaign(form: Option<&CampaignForm>) -> Result<Option<Box<Campaign>>, Problem> {
    let Some(form) = form else { return Ok(None) };
    let mut values =
        [&form.utm_source, &form.utm_medium, &form.utm_campaign, &form.utm_term, &form.utm_content]
            .map(|value| value.clone().unwrap_or_default());
    for (value, name) in values.iter_mut().zip(CAMPAIGN_PARAMETERS) {
        *value = validate_line(value, &format!("/campaign/{name}"), CAMPAIGN_CHARS_MAX)?;
    }
    Ok(Campaign::new(values.each_ref().map(String::as_str)).map(Box::new))
}

/// Returns `options` with the given values in place of its own.
pub fn merge_options(
    mut options: HoldOptions,
    promo_code: Option<&str>,
    add_ons: Option<Vec<AddOnChoice>>,
    donation: Option<i64>,
) -> Result<HoldOptions, Problem> {
    if let Some(code) = promo_code {
        options.promo_code =
            normalize_promo_code(&validate_line(code, "/promo_code", ENTERED_CODE_CHARS_MAX)?);
    }
    if let Some(add_ons) = add_ons {
        check_keys(add_ons.iter().map(|choice| &choice.key), "/add_ons")?;
        options.add_ons = add_ons.into_iter().map(|choice| (choice.key, choice.quantity)).collect();
    }
    options.donation = donation.unwrap_or(options.donation);
    Ok(options)
}

/// Returns the checkout form, or `None` if it is empty, which every feature level accepts.
///
/// # Errors
/// If there are too many answers, or a text is too long.
pub fn validate_checkout(
    expected_total: Option<i64>,
    answers: Option<BTreeMap<String, String>>,
    billing_address: Option<&str>,
) -> Result<Option<Box<Checkout>>, Problem> {
    let answers = validate_answers(answers.unwrap_or_default())?;
    let billing_address = validate_text(billing_address.unwrap_or_default(), "/billing_address")?;
    let checkout = Checkout { expected_total, answers, billing_address, ..Checkout::default() };
    Ok((checkout != Checkout::default()).then(|| Box::new(checkout)))
}

/// Returns the keys of questions with their answers, without invisible characters.
///
/// # Errors
/// If there are too many answers, or one is too long.
pub fn validate_answers(given: BTreeMap<String, String>) -> Result<Vec<(String, String)>, Problem> {
    check_keys(given.keys(), "/answers")?;
    let mut answers = Vec::with_capacity(given.len());
    for (key, answer) in given {
        let pointer = format!("/answers/{}", key.replace('~', "~0").replace('/', "~1"));
        answers.push((key, validate_text(&answer, &pointer)?));
    }
    Ok(answers)
}

fn check_keys<'k>(mut keys: impl ExactSizeIterator<Item = &'k String>, pointer: &str) -> Result<(), Problem> {
    if keys.len() > MAX_RULES || keys.any(|key| key.chars().count() > MAX_TEXT_CHARS) {
        let detail = format!("at most {MAX_RULES} entries, with keys of at most {MAX_TEXT_CHARS} characters");
        return Err(Problem::invalid(pointer, &detail));
    }
    Ok(())
}
