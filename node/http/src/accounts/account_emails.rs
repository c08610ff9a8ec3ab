//! Account e-mails: address confirmation and security alerts. They are queued in the background, so that
//! requests do not wait.

use axum::http::HeaderMap;
use marquee_ledger::AccountId;
use marquee_services::RequestContext;
use marquee_services::accounts::{SessionTokens, second_factor};
use marquee_services::selling::unpaid_limit::ClientNetwork;
use marquee_services::{accounts::email_change, accounts::new_device_alerts};
use marquee_state::accounts::Account;
use marquee_state::accounts::second_factor::{OneTimeCode, SecondFactorNotice};
use marquee_texts::Language;

use crate::App;
use crate::accounts::sessions::user_agent;
use crate::extract::ClientIp;

/// Returns the language tag for account e-mails, or an empty string if e-mail is disabled or the cluster's
/// feature level does not support them yet.
#[must_use]
pub fn email_language(app: &App, language: Language) -> String {
    RequestContext::new(app.clone(), None).with_language(language).email_language()
}

/// Queues a confirmation e-mail if the account has an unconfirmed e-mail address.
pub fn queue_confirmation_email(app: &App, account: Account, read_in: Language) {
    let (replica, language) = (app.replica.clone(), email_language(app, read_in));
    if language.is_empty() {
        return;
    }
    tokio::spawn(async move {
        if let Err(failure) = email_change::send_verification_email(&replica, &account, &language).await {
            tracing::warn!(account = %account.id, %failure, "failed to queue the e-mail address confirmation");
        }
    });
}

/// Queues an e-mail about a sign-in from an unrecognized device.
pub fn queue_sign_in_alert(
    app: &App,
    signed_in: &SessionTokens,
    (headers, ClientIp(address)): (&HeaderMap, ClientIp),
    read_in: Language,
) {
    let (replica, language) = (app.replica.clone(), email_language(app, read_in));
    if language.is_empty() {
        return;
    }
    let (began, device) = (signed_in.claims, (user_agent(headers), ClientNetwork::from_ip(address)));
    tokio::spawn(async move {
        if let Err(failure) = new_device_alerts::notify_new_device(&replica, &began, device, &language).await
        {
            tracing::warn!(account = %began.account, %failure, "failed to queue the new-device sign-in alert");
        }
    });
}

/// Queues an e-mail about a change to an account's second factor.
pub fn queue_second_factor_notice(
    app: &App,
    account: AccountId,
    notice: SecondFactorNotice,
    read_in: Language,
) {
    let (replica, language) = (app.replica.clone(), email_language(app, read_in));
    if language.is_empty() {
        return;
    }
    tokio::spawn(async move {
        if let Err(failure) = second_factor::notify_owner(&replica, account, notice, &language).await {
            tracing::warn!(%account, %failure, "failed to queue the two-factor authentication notice");
        }
    });
}

/// Queues an e-mail if a sign-in used a recovery code.
pub fn queue_recovery_code_alert(
    app: &App,
    signed_in: &SessionTokens,
    code: Option<OneTimeCode>,
    read_in: Language,
) {
    if signed_in.claims.roles.has_second_factor() && matches!(code, Some(OneTimeCode::Recovery(_))) {
        queue_second_factor_notice(
            app,
            signed_in.claims.account,
            SecondFactorNotice::RecoveryCodeUsed,
            read_in,
        );
    }
}
