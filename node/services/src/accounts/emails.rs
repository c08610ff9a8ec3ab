//! Confirmation e-mails and security alerts. They are queued in the background, so that requests do not wait.

use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::AccountId;
use marquee_state::accounts::second_factor::{OneTimeCode, SecondFactorNotice};
use marquee_state::accounts::{Account, Claims, UserAgent};
use marquee_state::messages::{Command, DirectEmail, DirectSubject};

use crate::RequestContext;
use crate::accounts::{email_change, new_device_alerts, second_factor};
use crate::holds::unpaid_limit::ClientNetwork;
use crate::messaging::notice_retries::queue_notice;

const DAY_MS: u64 = 86_400_000;

/// Queues a confirmation e-mail if the account has an unconfirmed e-mail address. A failure is not retried, because
/// the user can request another one.
pub fn queue_confirmation(context: &RequestContext, account: Account) {
    let replica = context.replica().clone();
    let language = context.email_language();
    if language.is_empty() {
        return;
    }
    tokio::spawn(async move {
        if let Err(failure) = email_change::send_verification_email(&replica, &account, &language).await {
            tracing::warn!(account = %account.id, %failure, "failed to queue a confirmation e-mail; it is not sent");
        }
    });
}

/// Queues an e-mail about a sign-in from an unrecognized device.
pub(crate) fn queue_sign_in_alert(context: &RequestContext, session: Claims, agent: UserAgent) {
    let device = (agent, ClientNetwork::from_ip(context.ip));
    spawn(context, session.account, "sign-in alert", move |replica, language| async move {
        new_device_alerts::notify_new_device(&replica, &session, device, &language).await
    });
}

/// Queues an e-mail about a change to an account's second factor.
pub(crate) fn queue_second_factor_notice(
    context: &RequestContext,
    account: AccountId,
    notice: SecondFactorNotice,
) {
    spawn(context, account, "two-factor notice", move |replica, language| async move {
        second_factor::notify_owner(&replica, account, notice, &language).await
    });
}

/// Queues an e-mail about an account's new password. Call it on the account's group.
pub(super) fn queue_password_notice(context: &RequestContext, id: AccountId) {
    spawn(context, id, "password notice", move |replica, language| async move {
        let Some(account) = replica.snapshot()?.accounts().account(id)? else { return Ok(()) };
        // A stranger may have signed up with the e-mail address, and must not be able to flood it.
        let cause = if email_change::is_claimable(&replica, &account) {
            format!("password changed {id} on day {}", replica.now_ms() / DAY_MS)
        } else {
            format!("password changed {id} {}", account.version)
        };
        let about = DirectSubject::PasswordChanged(id);
        let draft = DirectEmail::new(account.email, &language, about, &[cause.as_bytes()]);
        replica.submit(None, Command::Queue(Box::new(draft))).await.map(drop)
    });
}

/// Queues an e-mail if a sign-in used a recovery code.
pub(crate) fn queue_recovery_code_alert(
    context: &RequestContext,
    session: &Claims,
    code: Option<OneTimeCode>,
) {
    if session.roles.has_second_factor() && matches!(code, Some(OneTimeCode::Recovery(_))) {
        queue_second_factor_notice(context, session.account, SecondFactorNotice::RecoveryCodeUsed);
    }
}

fn spawn<F>(
    context: &RequestContext,
    account: AccountId,
    kind: &'static str,
    queue: impl FnOnce(Replica, String) -> F + Clone + Send + Sync + 'static,
) where
    F: Future<Output = Result<(), Failure>> + Send + 'static,
{
    let language = context.email_language();
    if language.is_empty() {
        return;
    }
    tokio::spawn(queue_notice(context.replica().clone(), account, kind, move |replica| {
        queue(replica, language)
    }));
}
