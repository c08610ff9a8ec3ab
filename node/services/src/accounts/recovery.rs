//! Recovery by e-mail: password resets, and booking links for guests who lost theirs.
//!
//! The caller gets the same response whether or not the e-mail address is known. Any information goes only to
//! that address. Repeated requests in the same five-minute window produce one message, so a mailbox cannot be
//! flooded.

use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::AccountId;
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::{MessageDraft, MessageId, MessageSubject};

use crate::accounts::email_change;
use crate::imports::imported_buyers::find_imported_orders;
use crate::messaging::queueing::queue_messages;

/// The window in which repeated requests produce one message.
pub(crate) const DEDUP_WINDOW_MS: u64 = 5 * 60_000;

/// Sends a password reset e-mail to the account registered under one of these spellings of an e-mail address,
/// if there is one.
///
/// # Errors
/// If the group does not respond.
pub async fn send_password_reset(
    replica: &Replica,
    forms: &[EmailAddress],
    language: &str,
) -> Result<(), Failure> {
    let known = {
        let state = replica.snapshot()?;
        let accounts = state.accounts();
        let mut known = None;
        for form in forms {
            if let Some(account) = accounts.account_by_email(&form.folded(), replica.now_ms())? {
                known = accounts.credential(account.id)?.map(|credential| (account, credential.number, form));
                break;
            }
        }
        known
    };
    let Some((account, credential, form)) = known else { return Ok(()) };
    // This is the account's previous e-mail address. Send it the link that reverts the change, instead of a
    // reset link to the new address.
    if form.folded() != account.email.folded() {
        return email_change::send_change_warning(replica, account.id, form, language).await;
    }
    let about = MessageSubject::Password { account: account.id, credential };
    queue_email(replica, account.email, Some(account.id), about, language).await
}

/// E-mails the list of bookings made with the address `to`, if there are any.
///
/// # Errors
/// If the group does not respond.
pub(crate) async fn send_booking_list(
    replica: &Replica,
    to: EmailAddress,
    language: &str,
) -> Result<(), Failure> {
    let has_emailed_orders = !replica.snapshot()?.messages().orders(&to, 1)?.is_empty();
    if !has_emailed_orders {
        let (imported, _gaps) = find_imported_orders(replica, &to, false).await;
        if imported.is_empty() {
            return Ok(());
        }
    }
    queue_email(replica, to, None, MessageSubject::Bookings, language).await
}

async fn queue_email(
    replica: &Replica,
    to: EmailAddress,
    account: Option<AccountId>,
    about: MessageSubject,
    language: &str,
) -> Result<(), Failure> {
    let moment = (replica.now_ms() / DEDUP_WINDOW_MS).to_be_bytes();
    let cause: &[u8] =
        if matches!(about, MessageSubject::Password { .. }) { b"password" } else { b"bookings" };
    let id = MessageId::from_cause(&to, &[cause, &moment]);
    let language = language.to_owned();
    queue_messages(replica, vec![MessageDraft { id, to, account, language, about, performance: None }]).await
}
