//! The caller's mobile number, and preferences for e-mail, SMS and push. Call these on the account's group.

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_state::accounts::Claims;
use marquee_state::keys::random_bytes;
use marquee_state::messages::command::ProfileChange;
use marquee_state::messages::phone::{CODE_UPPER_BOUND, PhoneNumber};
use marquee_state::messages::preferences::Channel;
use marquee_state::messages::sms_push::{PhoneMessage, PhoneProfile};
use marquee_state::messages::{Command, MailboxId, OptOutScope, OptOuts, Outcome, Refusal};
use marquee_state::sanitize::normalize_one_time_code;

use crate::accounts::use_cases::own_account;
use crate::context::quotas::Quotas;
use crate::holds::unpaid_limit::ClientNetwork;
use crate::messaging::email_preferences;
use crate::{NodeServices, Problem, RequestContext, kinds};

/// Returns the channels that the operator has enabled.
#[must_use]
pub fn enabled_channels(node: &dyn NodeServices) -> Vec<Channel> {
    let relay = &node.settings().cluster.relay;
    let is_offered = |channel: &Channel| match channel {
        Channel::Sms => !relay.sms.is_empty(),
        Channel::Push => relay.push,
    };
    Channel::ALL.into_iter().filter(is_offered).collect()
}

/// Returns an account's preferences and its recent SMS and push messages, newest first.
pub fn load_profile(
    node: &dyn NodeServices,
    by: &Claims,
) -> Result<(PhoneProfile, Vec<PhoneMessage>), Failure> {
    let state = node.replica().snapshot()?;
    let messages = state.messages();
    Ok((messages.phone_messages().profile(by.account)?, messages.phone_messages().messages(by.account)?))
}

/// Changes an account's preferences or mobile number.
///
/// # Errors
/// `wrong-code` or `codes-enough`.
#[compile_once]
pub async fn update_profile(context: &RequestContext, change: ProfileChange) -> Result<(), Problem> {
    // An access token can outlive its account. Do not store data for a deleted account.
    let account = own_account(context)?.id;
    match context.replica().submit_messages(Command::Profile { account, change }).await? {
        Ok(Outcome::Noted) => Ok(()),
        Ok(Outcome::WrongCode) => Err(Problem::new(kinds::WRONG_CODE)),
        Err(Refusal::EnoughCodes) => Err(Problem::new(kinds::CODES_ENOUGH)),
        other @ (Ok(Outcome::Written { .. } | Outcome::Counted { .. }) | Err(_)) => {
            Err(Problem::unexpected(&other))
        }
    }
}

/// Sends a verification code to the number `typed`, which is unvalidated user input.
///
/// # Errors
/// `invalid`, `number-unreached`, `codes-enough` or `message-quota`. Also `address-unproved` if the e-mail
/// address is unconfirmed, because every SMS costs the operator money and accounts are free.
pub async fn send_verification_code(context: &RequestContext, typed: &str) -> Result<(), Problem> {
    send_code_from(context, context.buyer_network(), typed).await
}

#[compile_once]
pub(crate) async fn send_code_from(
    context: &RequestContext,
    network: Option<ClientNetwork>,
    typed: &str,
) -> Result<(), Problem> {
    let number =
        typed.parse::<PhoneNumber>().map_err(|error| Problem::invalid("/number", &error.to_string()))?;
    if !context.settings().cluster.relay.allows_sms_to(number.as_str()) {
        return Err(Problem::new(kinds::NUMBER_UNREACHED));
    }
    let account = own_account(context)?;
    if !account.address.is_proved {
        return Err(Problem::new(kinds::ADDRESS_UNPROVED));
    }
    let (profile, _messages) = load_profile(context.node(), context.account()?)?;
    if !profile.phone.needs_code(&number, context.replica().now_ms()) {
        return Ok(());
    }
    let quotas = Quotas::for_phone_code(context.node(), network, &account, &number);
    let code = (u128::from_be_bytes(random_bytes()) % u128::from(CODE_UPPER_BOUND)) as u32;
    let language = context.locale().tag().to_owned();
    quotas.enforce(None, update_profile(context, ProfileChange::SendCode { number, code, language })).await
}

/// Verifies the mobile number with the code that the user typed.
///
/// # Errors
/// `wrong-code`.
pub async fn verify_code(context: &RequestContext, typed: &str) -> Result<(), Problem> {
    let digits = normalize_one_time_code(typed);
    let code = digits.parse().map_err(|_no_number| Problem::new(kinds::WRONG_CODE))?;
    update_profile(context, ProfileChange::Prove(code)).await
}

/// Returns the e-mail topics that the account has opted out of.
///
/// # Errors
/// If a leader is unavailable.
pub async fn load_email_opt_outs(context: &RequestContext) -> Result<OptOuts, Problem> {
    let account = own_account(context)?;
    let at = MailboxId::from_email(&account.email);
    Ok(email_preferences::fetch_opt_outs(context.replica(), at, Some(account.id)).await?)
}

/// Stores the e-mail topics that the account opts out of.
///
/// # Errors
/// If a leader is unavailable.
pub async fn save_email_opt_outs(context: &RequestContext, unwanted: OptOuts) -> Result<(), Problem> {
    let account = own_account(context)?;
    let at = MailboxId::from_email(&account.email);
    Ok(email_preferences::set_opt_outs(context.replica(), at, OptOutScope::Account(account.id), unwanted)
        .await?)
}
