//! Verifying an account's e-mail address, changing it, and reverting a change.
//!
//! Verification requires being signed in to the account. Otherwise, a stranger could sign up with someone
//! else's e-mail address, and its owner, by following the link, would give that account access to their guest
//! bookings. The owner resets the password by e-mail instead, which also verifies the address.

use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::AccountId;
use marquee_state::accounts::command::{Command, Outcome, Refusal};
use marquee_state::accounts::{Account, Claims, EmailAddress, Password};
use marquee_state::messages::{About, Draft, MessageId};

use crate::accounts::{Error, Service, is_free, known, unexpected};
use crate::choices;
use crate::links::AccountLink;
use crate::telling::tell;

/// The window in which repeated requests of one kind produce one e-mail.
const SAME_MS: u64 = 5 * 60_000;

/// Sends a verification e-mail to the account's pending new address, or else to its current address if that
/// is unverified.
///
/// # Errors
/// If the group does not respond.
pub async fn ask_for_proof(replica: &Replica, account: &Account, language: &str) -> Result<(), Failure> {
    let unproved = (!account.address.is_proved).then_some(&account.email);
    let Some(to) = account.address.next.as_ref().or(unproved) else { return Ok(()) };
    write(replica, to, About::Address { account: account.id }, (account.id, b"prove-address"), language).await
}

/// Notifies an account's current or recent e-mail address of an address change, with a link to stop or revert
/// it.
///
/// # Errors
/// If the group does not respond.
pub(crate) async fn warn(
    replica: &Replica,
    account: AccountId,
    to: &EmailAddress,
    language: &str,
) -> Result<(), Failure> {
    write(replica, to, About::AddressChange { account }, (account, b"address-change"), language).await
}

async fn write(
    replica: &Replica,
    to: &EmailAddress,
    about: About,
    (account, cause): (AccountId, &[u8]),
    language: &str,
) -> Result<(), Failure> {
    let moment = (replica.now_ms() / SAME_MS).to_be_bytes();
    let id = MessageId::of(to, &[cause, &account.0.to_be_bytes(), &moment]);
    let (to, language) = (to.clone(), language.to_owned());
    tell(replica, vec![Draft { id, to, account: Some(account), language, about, performance: None }]).await
}

impl Service<'_> {
    /// Verifies the e-mail address that a link was sent to, for a caller signed in to the account. If it is
    /// the pending new address, it becomes the account's address.
    ///
    /// # Errors
    /// [`Error::LinkOver`]; [`Error::LinkOfAnother`]; [`Refusal::EmailTaken`] if another account has taken
    /// the new address in the meantime.
    pub async fn prove_address(&self, by: &Claims, link: Option<AccountLink>) -> Result<Account, Error> {
        let link = link.ok_or(Error::LinkOver)?;
        if link.account != by.account {
            tracing::info!(account = %by.account, "e-mail verification rejected: the link is for another account");
            return Err(Error::LinkOfAnother);
        }
        let account = known(self.replica, by.account)?;
        let unproved = Some(&account.email).filter(|_present| !account.address.is_proved);
        let sent_to = [unproved, account.address.next.as_ref()].into_iter().flatten();
        let email = sent_to.into_iter().find(|email| link.is_for(email)).ok_or(Error::LinkOver)?;
        is_free(self.replica, email, Some(account.id)).await?;
        choices::bring(self.replica, account.id, &account.email, email).await;
        let command = Command::ProveAddress { account: account.id, email: email.clone() };
        match self.replica.accounts(None, command).await? {
            Ok(Outcome::Updated { .. }) => {
                choices::drop_at(self.replica, account.id, &account.email, email).await;
                known(self.replica, account.id)
            }
            Ok(other) => Err(unexpected(&other)),
            Err(Refusal::OtherAddress) => Err(Error::LinkOver),
            Err(refusal) => Err(refusal.into()),
        }
    }

    /// Stops or reverts an e-mail address change, using the link sent to the current or previous address.
    /// Sets a new password, ends all sessions, and returns the address that was kept.
    ///
    /// # Errors
    /// [`Error::LinkOver`], [`Error::UnfitPassword`].
    pub async fn keep_address(
        &self,
        link: Option<AccountLink>,
        password: Password,
    ) -> Result<EmailAddress, Error> {
        let link = link.ok_or(Error::LinkOver)?;
        let account = self.replica.snapshot()?.accounts().account(link.account)?.ok_or(Error::LinkOver)?;
        let email = kept_by(&link, &account, self.replica.now_ms()).ok_or(Error::LinkOver)?.clone();
        password.fits(&email)?;
        let password = self.passwords.hash(password).await?;
        choices::bring(self.replica, account.id, &account.email, &email).await;
        let command = Command::KeepAddress { account: account.id, email: email.clone(), password };
        match self.replica.accounts(None, command).await? {
            Ok(Outcome::Updated { .. }) => {
                tracing::info!(account = %account.id, "e-mail address change reverted");
                choices::drop_at(self.replica, account.id, &account.email, &email).await;
                Ok(email)
            }
            Ok(other) => Err(unexpected(&other)),
            Err(Refusal::OtherAddress | Refusal::UnknownAccount) => Err(Error::LinkOver),
            Err(refusal) => Err(refusal.into()),
        }
    }

    /// Marks an account's e-mail address as verified, because a link sent to it was used. A failure is only
    /// logged.
    pub(crate) async fn note_proved(&self, account: &Account) {
        if account.address.is_proved {
            return;
        }
        let command = Command::ProveAddress { account: account.id, email: account.email.clone() };
        match self.replica.accounts(None, command).await {
            Ok(_) | Err(Failure::TooNew { .. }) => {}
            Err(failure) => {
                tracing::warn!(account = %account.id, %failure, "failed to mark an e-mail address as verified")
            }
        }
    }
}

/// Returns the e-mail address that a revert link restores or retains, or `None` if there is no change to stop
/// or revert.
fn kept_by<'a>(link: &AccountLink, account: &'a Account, now_ms: u64) -> Option<&'a EmailAddress> {
    let present = Some(&account.email).filter(|_present| account.address.next.is_some());
    [present, account.address.returns_to(now_ms)].into_iter().flatten().find(|email| link.is_for(email))
}
