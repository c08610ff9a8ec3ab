//! The use cases of a caller without a session: signing up, signing in, and recovery by e-mail.

use marquee_compile_once::compile_once;
use marquee_ledger::RequestKey;
use marquee_state::accounts::second_factor::OneTimeCode;
use marquee_state::accounts::{Account, Claims, EmailAddress, Password, UserAgent};

use crate::accounts::sign_in::SessionRequest;
use crate::accounts::signed_links::AccountLink;
use crate::accounts::{Error, NewAccount, SessionTokens, emails, recovery};
use crate::context::quotas::Quotas;
use crate::privacy::mailbox_link;
use crate::{Problem, RequestContext, kinds};

/// A new session, and the folded e-mail address under which its browser becomes known.
pub type NewSession = (SessionTokens, String);
/// The result of a correct password: a session, or the link for [`finish_sign_in`] if a code is required.
pub type SignInStep = Result<NewSession, Box<AccountLink>>;
/// Returns whether the caller's browser has signed in with this folded e-mail address before.
pub type IsKnownBrowser<'a> = &'a (dyn Fn(&str) -> bool + Sync);

/// Creates a customer account, and sends the confirmation e-mail.
///
/// # Errors
/// `email-taken`, an invalid password, or an exceeded limit.
#[compile_once]
pub async fn sign_up(
    context: &RequestContext,
    key: Option<RequestKey>,
    account: NewAccount,
) -> Result<Account, Problem> {
    context.count_sign_up(context.ip)?;
    let create = async { Ok(context.accounts().sign_up(key, account).await?) };
    let account = Quotas::for_email(context.node(), context.network).enforce(key, create).await?;
    emails::queue_confirmation(context, account.clone());
    Ok(account)
}

/// Like [`sign_up`], and starts a session.
///
/// # Errors
/// See [`sign_up`].
#[compile_once]
pub async fn sign_up_with_session(
    context: &RequestContext,
    mut request: SessionRequest,
    account: NewAccount,
) -> Result<SignInStep, Problem> {
    let email = account.email.clone();
    let password = account.password.clone();
    sign_up(context, request.key, account).await?;
    // The account and its session share a journal, so their commands need different keys.
    request.key = request.key.map(|key| RequestKey { id: !key.id, ..key });
    to_step(email.folded(), context.accounts().sign_in_with(request, &[email], password).await)
}

/// Signs in, and alerts the owner about a new device or a used recovery code.
///
/// # Errors
/// `credentials-wrong`, `code-wrong`, `too-many-codes` or `rate-limited`.
#[compile_once]
pub async fn sign_in(
    context: &RequestContext,
    request: SessionRequest,
    email: &str,
    password: Password,
    is_known: IsKnownBrowser<'_>,
) -> Result<SignInStep, Problem> {
    let (forms, folded) = email_variants(email)?;
    let is_known = is_known(&folded);
    let code = request.code;
    let new_device = (!is_known).then(|| request.agent.clone());
    let accounts = context.accounts();
    let check = accounts.sign_in_with(request, &forms, password);
    let result = limit_guesses(context, &folded, is_known, check).await?;
    to_step(folded, result.inspect(|tokens| alert_owner(context, tokens.claims, code, new_device)))
}

/// Finishes a sign-in with a one-time code and the token of the first step's link.
///
/// # Errors
/// `link-over`, `code-required`, `code-wrong` or `too-many-codes`.
#[compile_once]
pub async fn finish_sign_in(
    context: &RequestContext,
    request: SessionRequest,
    token: &str,
    is_known: IsKnownBrowser<'_>,
) -> Result<NewSession, Problem> {
    let link = AccountLink::parse_sign_in_token(token, context.request_secret(), context.now_ms());
    let code = request.code;
    let agent = request.agent.clone();
    let (tokens, email) = context.accounts().finish_sign_in(request, link).await?;
    alert_owner(context, tokens.claims, code, (!is_known(&email.folded())).then_some(agent));
    Ok((tokens, email.folded()))
}

/// Sets a new password with the token of a reset link, and signs in regardless of the sign-in limits.
///
/// # Errors
/// `link-over`, `rate-limited` or an invalid password.
#[compile_once]
pub async fn reset_password(
    context: &RequestContext,
    request: SessionRequest,
    token: &str,
    password: Password,
) -> Result<SignInStep, Problem> {
    context.count_sign_up(context.ip)?;
    let link = AccountLink::parse_reset_token(token, context.request_secret(), context.now_ms());
    let account = link.as_ref().map(|link| link.account);
    let email = context.accounts().reset_password(link, password.clone()).await?;
    if let Some(account) = account {
        emails::queue_password_notice(context, account);
    }
    to_step(email.folded(), context.accounts().sign_in_with(request, &[email], password).await)
}

/// Like [`reset_password`], with the link that stops or reverts a change of e-mail address.
///
/// # Errors
/// See [`reset_password`].
#[compile_once]
pub async fn revert_email_change(
    context: &RequestContext,
    request: SessionRequest,
    link: Option<AccountLink>,
    password: Password,
) -> Result<SignInStep, Problem> {
    context.count_sign_up(context.ip)?;
    let account = link.as_ref().map(|link| link.account);
    let email = context.accounts().revert_email_change(link, password.clone()).await?;
    if let Some(account) = account {
        emails::queue_password_notice(context, account);
    }
    to_step(email.folded(), context.accounts().sign_in_with(request, &[email], password).await)
}

/// The link that a visitor asks to have e-mailed.
#[derive(Debug, Clone, Copy)]
pub enum RecoveryLink {
    /// The link that resets the account's password.
    Password,
    /// The links to the bookings of the e-mail address.
    Bookings,
    /// The link that downloads or erases a guest's data.
    PersonalData,
}

/// E-mails a link, if the e-mail address is known.
///
/// # Errors
/// `invalid` or `rate-limited`.
pub fn request_recovery(context: &RequestContext, email: &str, link: RecoveryLink) -> Result<(), Problem> {
    let to: EmailAddress = email.parse().map_err(|error| Problem::invalid("/email", &format!("{error}")))?;
    context.count_sign_up(context.ip)?;
    let replica = context.replica().clone();
    let selling = context.selling().clone();
    let language = context.locale().tag();
    let forms = email_variants(email)?.0;
    // Send in the background, so that the response time does not reveal whether the e-mail address is known.
    tokio::spawn(async move {
        let queued = match link {
            RecoveryLink::Password => recovery::send_password_reset(&replica, &forms, language).await,
            RecoveryLink::Bookings => recovery::send_booking_list(&replica, to, language).await,
            RecoveryLink::PersonalData => mailbox_link::send_link(&selling, to, language).await,
        };
        if let Err(failure) = queued {
            tracing::warn!(%failure, "failed to queue a recovery e-mail; the visitor must request it again");
        }
    });
    Ok(())
}

/// Returns the spellings under which the e-mail address may be stored, and the normalized form used for rate
/// limiting.
///
/// # Errors
/// `credentials-wrong` if it is not an e-mail address.
pub(crate) fn email_variants(email: &str) -> Result<(Vec<EmailAddress>, String), Problem> {
    let wrong = |_no_address| Problem::new(kinds::CREDENTIALS_WRONG);
    // All spellings count against the same account's limit.
    let folded = email.parse::<EmailAddress>().map_err(wrong)?.folded();
    Ok((EmailAddress::lookup_forms(email).map_err(wrong)?, folded))
}

/// Runs a password check within the sign-in limits. Only a wrong password counts against them.
pub(crate) async fn limit_guesses<T>(
    context: &RequestContext,
    subject: &str,
    is_known_browser: bool,
    check: impl Future<Output = Result<T, Error>>,
) -> Result<Result<T, Error>, Problem> {
    let uncount = context.count_password_check(subject, context.ip, is_known_browser)?;
    let result = check.await;
    if !matches!(result, Err(Error::CredentialsWrong | Error::PasswordWrong)) {
        uncount();
    }
    Ok(result)
}

fn to_step(folded_email: String, result: Result<SessionTokens, Error>) -> Result<SignInStep, Problem> {
    match result {
        Err(Error::CodeRequired(link)) => Ok(Err(link)),
        tokens => Ok(Ok((tokens?, folded_email))),
    }
}

fn alert_owner(
    context: &RequestContext,
    session: Claims,
    code: Option<OneTimeCode>,
    new_device: Option<UserAgent>,
) {
    emails::queue_recovery_code_alert(context, &session, code);
    if let Some(agent) = new_device {
        emails::queue_sign_in_alert(context, session, agent);
    }
}
