//! E-mails an account's owner about a sign-in from an unknown device.
//!
//! A browser is recognized by a cookie that the cluster signs, so nothing is stored about it. API clients
//! without cookies are identified by user agent and network. Their message id is derived from both, so the
//! e-mail is sent once.

use marquee_cluster::replica::{Failure, Replica};
use marquee_state::accounts::{Claims, UserAgent};
use marquee_state::messages::{MessageDraft, MessageId, MessageSubject};

use crate::holds::unpaid_limit::ClientNetwork;
use crate::messaging::queueing::queue_messages;

/// How long after sign-up the first session causes no e-mail, in milliseconds.
const SIGN_UP_GRACE_MS: u64 = 24 * 3_600_000;

/// Queues an e-mail about a sign-in from an unknown device.
///
/// # Errors
/// If the group does not respond.
pub(crate) async fn notify_new_device(
    replica: &Replica,
    began: &Claims,
    (agent, from): (UserAgent, ClientNetwork),
    language: &str,
) -> Result<(), Failure> {
    let (account, sessions) = {
        let state = replica.snapshot()?;
        let accounts = state.accounts();
        (accounts.account(began.account)?, accounts.sessions(began.account)?)
    };
    let Some(account) = account else { return Ok(()) };
    let is_first =
        sessions.len() <= 1 && account.created_ms.saturating_add(SIGN_UP_GRACE_MS) > replica.now_ms();
    if is_first {
        return Ok(());
    }
    let whose = account.id.0.to_be_bytes();
    let session = began.session.0.to_be_bytes();
    let device: &[&[u8]] = match agent.is_browser() {
        true => &[b"sign-in", &whose, &session],
        false => &[b"sign-in", &whose, agent.as_str().as_bytes(), &from.to_bytes()],
    };
    let id = MessageId::from_cause(&account.email, device);
    let about = MessageSubject::SignIn { agent };
    let language = language.to_owned();
    let draft =
        MessageDraft { id, to: account.email, account: Some(account.id), language, about, performance: None };
    queue_messages(replica, vec![draft]).await
}
