//! Confirmation e-mails and security alerts. They are queued in the background, so that requests do not wait.

use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::AccountId;
use marquee_state::accounts::second_factor::{OneTimeCode, SecondFactorNotice};
use marquee_state::accounts::{Account, Claims, UserAgent};

use crate::RequestContext;
use crate::accounts::{email_change, new_device_alerts, second_factor};
use crate::selling::unpaid_limit::ClientNetwork;

/// Queues a confirmation e-mail if the account has an unconfirmed e-mail address.
pub fn queue_confirmation(context: &RequestContext, account: Account) {
    spawn(context, account.id, "confirmation", |replica, language| async move {
        email_change::send_verification_email(&replica, &account, &language).await
    });
}

/// Queues an e-mail about a sign-in from an unrecognized device.
pub fn queue_sign_in_alert(context: &RequestContext, session: Claims, agent: UserAgent) {
    let device = (agent, ClientNetwork::from_ip(context.ip));
    spawn(context, session.account, "sign-in alert", |replica, language| async move {
        new_device_alerts::notify_new_device(&replica, &session, device, &language).await
    });
}

/// Queues an e-mail about a change to an account's second factor.
pub fn queue_second_factor_notice(context: &RequestContext, account: AccountId, notice: SecondFactorNotice) {
    spawn(context, account, "two-factor notice", |replica, language| async move {
        second_factor::notify_owner(&replica, account, notice, &language).await
    });
}

/// Queues an e-mail if a sign-in used a recovery code.
pub fn queue_recovery_code_alert(context: &RequestContext, session: &Claims, code: Option<OneTimeCode>) {
    if session.roles.has_second_factor() && matches!(code, Some(OneTimeCode::Recovery(_))) {
        queue_second_factor_notice(context, session.account, SecondFactorNotice::RecoveryCodeUsed);
    }
}

fn spawn<F>(
    context: &RequestContext,
    account: AccountId,
    kind: &'static str,
    queue: impl FnOnce(Replica, String) -> F,
) where
    F: Future<Output = Result<(), Failure>> + Send + 'static,
{
    let language = context.email_language();
    if language.is_empty() {
        return;
    }
    let queueing = queue(context.replica().clone(), language);
    tokio::spawn(async move {
        if let Err(failure) = queueing.await {
            tracing::warn!(%account, kind, %failure, "failed to queue an account e-mail; it is not sent");
        }
    });
}
