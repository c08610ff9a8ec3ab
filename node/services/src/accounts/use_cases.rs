//! Changes to an account and its second factor by a signed-in caller.

use marquee_compile_once::compile_once;
use marquee_ledger::privacy::erasure::RetainedData;
use marquee_ledger::{AccountId, RequestKey};
use marquee_state::accounts::second_factor::{SecondFactorNotice, TotpSecret};
use marquee_state::accounts::{Account, Command, EmailAddress, Password, Role, Roles};

use crate::accounts::authentication::limit_guesses;
use crate::accounts::email_change::is_claimable;
use crate::accounts::emails::{queue_password_notice, queue_second_factor_notice};
use crate::accounts::{AccountPatch, Error, load_account, second_factor};
use crate::context::quotas::Quotas;
use crate::organizations::team;
use crate::privacy::erasure::ErasureOptions;
use crate::privacy::use_cases::{prepare_account_erasure, preview_account_erasure};
use crate::{Problem, RequestContext, kinds};

/// Returns the caller's account. Call it on the account's group.
///
/// # Errors
/// `unauthenticated`, or `unknown-account` if the account was deleted.
pub fn own_account(context: &RequestContext) -> Result<Account, Problem> {
    Ok(load_account(context.replica(), context.account()?.account)?)
}

/// Updates an account. A new e-mail address or password needs a one-time code.
///
/// # Errors
/// See [`AccountService::update`](super::AccountService::update) and [`RequestContext::confirm`].
#[compile_once]
pub async fn update(
    context: &RequestContext,
    id: AccountId,
    version: Option<u64>,
    mut patch: AccountPatch,
) -> Result<Account, Problem> {
    let by = context.account()?;
    let accounts = context.accounts();
    let account = accounts.read(by, id)?;
    if patch.email.is_some() || patch.password.is_some() {
        context.confirm(None).await?;
    }
    let quotas = match patch.email.as_ref().filter(|_email| id == by.account) {
        Some(email) => Quotas::for_email_change(context.node(), context.network, &account, email),
        None => Quotas::none(context.node()),
    };
    patch.language = context.email_language();
    let has_password = patch.current_password.is_some();
    let sets_password = patch.password.is_some();
    let update = limited(context, has_password, accounts.update(by, id, version, patch));
    let account = quotas.enforce(None, update).await?;
    if sets_password {
        queue_password_notice(context, id);
    }
    Ok(account)
}

/// Deletes an account, and starts anonymizing its orders and removing its reviews. Returns the data that stays in the
/// orders for now, if the account is the caller's own and their venues respond.
///
/// # Errors
/// See [`AccountService::delete`](super::AccountService::delete) and [`RequestContext::confirm`].
#[compile_once]
pub async fn delete(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: AccountId,
    password: Option<Password>,
) -> Result<Option<RetainedData>, Problem> {
    context.confirm(key).await?;
    let account = context.accounts().read(context.account()?, id)?;
    let data = prepare_account_erasure(context.selling(), &account).await?;
    let is_own = context.account_id() == Some(id);
    let retained = if is_own { preview_account_erasure(context.replica(), id).await } else { None };
    let teams = team::teams_of(context.node(), id);
    limited(context, password.is_some(), context.accounts().delete(context.account()?, id, password)).await?;
    context.outbox().trigger_anonymization();
    let options = ErasureOptions { deleted_account: Some(id), ..ErasureOptions::default() };
    if let Err(problem) = context.selling().erase_data(&data, options).await {
        tracing::warn!(account = %id, code = problem.code(), "failed to erase all data of a deleted account; its pending erasure covers the guest data");
    }
    team::after_account_deletion(context.node(), id, teams).await;
    Ok(retained)
}

/// Replaces an account's roles.
///
/// # Errors
/// `forbidden` unless the caller is an operator; see also [`RequestContext::confirm`].
#[compile_once]
pub async fn set_roles(
    context: &RequestContext,
    id: AccountId,
    version: Option<u64>,
    roles: Roles,
) -> Result<Account, Problem> {
    let by = context.require(Role::Operator)?;
    context.confirm(None).await?;
    Ok(context.accounts().set_roles(by, id, version, roles).await?)
}

/// Signs an account out on all devices.
///
/// # Errors
/// `forbidden` unless the caller is an operator, or `unknown-account`.
#[compile_once]
pub async fn end_sessions(context: &RequestContext, id: AccountId) -> Result<Account, Problem> {
    context.require(Role::Operator)?;
    let command = Command::EndSessions { account: id, except: None };
    context.replica().submit_accounts(None, command).await?.map_err(Error::from)?;
    Ok(load_account(context.replica(), id)?)
}

/// Returns the key to enroll, and the account's name for the authenticator app.
///
/// # Errors
/// If the password is wrong, or the account cannot enroll.
#[compile_once]
pub async fn enrollment_key(
    context: &RequestContext,
    password: Option<Password>,
) -> Result<(TotpSecret, EmailAddress), Problem> {
    check_may_enroll(context)?;
    limited(context, true, context.accounts().enrollment_key(context.account()?, password)).await
}

/// Enables two-factor authentication, and returns recovery codes derived from `seed`.
///
/// # Errors
/// If the password or the code is wrong, or the account cannot enroll.
#[compile_once]
pub async fn enable_second_factor(
    context: &RequestContext,
    key: Option<RequestKey>,
    password: Option<Password>,
    seed: [u8; 32],
) -> Result<Vec<String>, Problem> {
    check_may_enroll(context)?;
    let accounts = context.accounts();
    let request = context.change_request(key)?;
    let codes = limited(context, true, accounts.enable_second_factor(request, password, seed)).await?;
    queue_second_factor_notice(context, context.account()?.account, SecondFactorNotice::Enabled);
    Ok(codes)
}

/// Replaces the caller's recovery codes with ones derived from `seed`.
///
/// # Errors
/// If the code is wrong, or the account has no second factor.
#[compile_once]
pub async fn replace_recovery_codes(
    context: &RequestContext,
    key: Option<RequestKey>,
    seed: [u8; 32],
) -> Result<Vec<String>, Problem> {
    let codes = context.accounts().replace_recovery_codes(context.change_request(key)?, seed).await?;
    queue_second_factor_notice(
        context,
        context.account()?.account,
        SecondFactorNotice::RecoveryCodesReplaced,
    );
    Ok(codes)
}

/// Disables the caller's two-factor authentication.
///
/// # Errors
/// If the password or the code is wrong, or the account has no second factor.
#[compile_once]
pub async fn disable_second_factor(
    context: &RequestContext,
    key: Option<RequestKey>,
    password: Option<Password>,
) -> Result<(), Problem> {
    let request = context.change_request(key)?;
    limited(context, true, context.accounts().disable_second_factor(request, password)).await?;
    queue_second_factor_notice(context, context.account()?.account, SecondFactorNotice::Disabled);
    Ok(())
}

/// Requires the caller's password and an unused one-time code, on any full node.
pub(crate) async fn reauthenticate(context: &RequestContext, password: Password) -> Result<(), Problem> {
    let request = context.change_request(None)?;
    let accounts = context.accounts();
    limited(context, true, accounts.reauthenticate(request.by.account, password, request.code)).await
}

/// Removes an account's lost second factor.
///
/// # Errors
/// `forbidden` unless the caller is an operator; see also [`RequestContext::confirm`].
#[compile_once]
pub async fn reset_second_factor(
    context: &RequestContext,
    key: Option<RequestKey>,
    account: AccountId,
) -> Result<(), Problem> {
    let by = context.require(Role::Operator)?;
    context.confirm(key).await?;
    second_factor::reset(context.replica(), account, key).await?;
    tracing::info!(%account, by = %by.account, "operator reset two-factor authentication");
    queue_second_factor_notice(context, account, SecondFactorNotice::Disabled);
    Ok(())
}

/// Refuses a second factor that a password reset would remove. Without e-mail, there is no such reset.
fn check_may_enroll(context: &RequestContext) -> Result<(), Problem> {
    if context.settings().cluster.mail.is_enabled() && is_claimable(context.replica(), &own_account(context)?)
    {
        return Err(Problem::new(kinds::ADDRESS_UNPROVED));
    }
    Ok(())
}

/// Applies the sign-in limits if `change` checks a password, so that a stolen session cannot guess it.
async fn limited<T>(
    context: &RequestContext,
    has_password: bool,
    change: impl Future<Output = Result<T, Error>>,
) -> Result<T, Problem> {
    let subject = context.account()?.account.to_string();
    Ok(if has_password { limit_guesses(context, &subject, false, change).await?? } else { change.await? })
}
