//! Verifying an account's e-mail address, changing it, and reverting a change.
//!
//! Verification requires being signed in to the account. Otherwise, a stranger could sign up with someone
//! else's e-mail address, and its owner, by following the link, would give that account access to their guest
//! bookings. The owner resets the password by e-mail instead, which also verifies the address.

use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::{AccountId, RequestKey};
use marquee_state::accounts::command::{Command, Outcome, Refusal};
use marquee_state::accounts::passwords::PasswordHash;
use marquee_state::accounts::{Account, Claims, EmailAddress, Password};
use marquee_state::messages;
use marquee_state::messages::command::ProfileChange;
use marquee_state::messages::preferences::Preferences;
use marquee_state::messages::{MessageDraft, MessageId, MessageSubject};

use crate::accounts::pending_email_changes::{apply_email_changes, store_email_change};
use crate::accounts::signed_links::AccountLink;
use crate::accounts::{
    AccountService, Error, check_email_available, load_account, second_factor, unexpected_outcome,
};
use crate::messaging::email_preferences;
use crate::messaging::queueing::{queue_messages, submit_message_command};

/// The window in which repeated requests of one kind produce one e-mail.
const DEDUP_WINDOW_MS: u64 = 5 * 60_000;

/// Sends a verification e-mail to the account's pending new address, or else to its current address if that
/// is unverified.
///
/// # Errors
/// If the group does not respond.
#[compile_once]
pub(crate) async fn send_verification_email(
    replica: &Replica,
    account: &Account,
    language: &str,
) -> Result<(), Failure> {
    let unproved = (!account.address.is_proved).then_some(&account.email);
    let Some(to) = account.address.next.as_ref().or(unproved) else { return Ok(()) };
    queue_email(
        replica,
        to,
        MessageSubject::Address { account: account.id },
        (account.id, b"prove-address"),
        language,
    )
    .await
}

/// Notifies an account's current or recent e-mail address of an address change, with a link to stop or revert
/// it.
///
/// # Errors
/// If the group does not respond.
pub(crate) async fn send_change_warning(
    replica: &Replica,
    account: AccountId,
    to: &EmailAddress,
    language: &str,
) -> Result<(), Failure> {
    queue_email(
        replica,
        to,
        MessageSubject::AddressChange { account },
        (account, b"address-change"),
        language,
    )
    .await
}

async fn queue_email(
    replica: &Replica,
    to: &EmailAddress,
    about: MessageSubject,
    (account, cause): (AccountId, &[u8]),
    language: &str,
) -> Result<(), Failure> {
    let moment = (replica.now_ms() / DEDUP_WINDOW_MS).to_be_bytes();
    let id = MessageId::from_cause(to, &[cause, &account.0.to_be_bytes(), &moment]);
    let to = to.clone();
    let language = language.to_owned();
    queue_messages(
        replica,
        vec![MessageDraft { id, to, account: Some(account), language, about, performance: None }],
    )
    .await
}

impl AccountService<'_> {
    /// Verifies the e-mail address that a link was sent to, for a caller signed in to the account. If it is
    /// the pending new address, it becomes the account's address.
    ///
    /// # Errors
    /// [`Error::LinkOver`]; [`Error::LinkOfAnother`]; [`Refusal::EmailTaken`] if another account has taken
    /// the new address in the meantime.
    #[compile_once]
    pub async fn verify_email(&self, by: &Claims, link: Option<AccountLink>) -> Result<Account, Error> {
        let link = link.ok_or(Error::LinkOver)?;
        if link.account != by.account {
            tracing::info!(account = %by.account, "e-mail verification rejected: the link is for another account");
            return Err(Error::LinkOfAnother);
        }
        let account = load_account(self.replica, by.account)?;
        let unproved = Some(&account.email).filter(|_present| !account.address.is_proved);
        let sent_to = [unproved, account.address.next.as_ref()].into_iter().flatten();
        let email = sent_to.into_iter().find(|email| link.was_sent_to(email)).ok_or(Error::LinkOver)?;
        check_email_available(self.replica, email, Some(account.id)).await?;
        store_email_change(self.replica, &account, email).await?;
        email_preferences::before_email_change(self.replica, account.id, &account.email, email).await;
        let command = Command::ProveAddress { account: account.id, email: email.clone() };
        match self.replica.submit_accounts(None, command).await? {
            Ok(Outcome::Updated { .. }) => {
                email_preferences::after_email_change(self.replica, account.id, &account.email, email).await;
                if account.email.folded() != email.folded() {
                    apply_email_changes(self.replica, account.id).await;
                }
                load_account(self.replica, account.id)
            }
            Ok(other) => Err(unexpected_outcome(&other)),
            Err(Refusal::OtherAddress) => Err(Error::LinkOver),
            Err(refusal) => Err(refusal.into()),
        }
    }

    /// Stops or reverts an e-mail address change, using the link sent to the current or previous address.
    /// Sets a new password, ends all sessions, and returns the address that was kept.
    ///
    /// # Errors
    /// [`Error::LinkOver`], [`Error::InvalidPassword`].
    #[compile_once]
    pub async fn revert_email_change(
        &self,
        link: Option<AccountLink>,
        password: Password,
    ) -> Result<EmailAddress, Error> {
        let link = link.ok_or(Error::LinkOver)?;
        let account = self.replica.snapshot()?.accounts().account(link.account)?.ok_or(Error::LinkOver)?;
        let email = email_to_restore(&link, &account, self.replica.now_ms()).ok_or(Error::LinkOver)?.clone();
        password.validate_for_email(&email)?;
        let password = self.passwords.hash(password).await?;
        self.remove_unclaimed_devices(&account).await?;
        store_email_change(self.replica, &account, &email).await?;
        email_preferences::before_email_change(self.replica, account.id, &account.email, &email).await;
        let command = Command::KeepAddress { account: account.id, email: email.clone(), password };
        match self.replica.submit_accounts(None, command).await? {
            Ok(Outcome::Updated { .. }) => {
                tracing::info!(account = %account.id, "e-mail address change reverted");
                email_preferences::after_email_change(self.replica, account.id, &account.email, &email).await;
                apply_email_changes(self.replica, account.id).await;
                Ok(email)
            }
            Ok(other) => Err(unexpected_outcome(&other)),
            Err(Refusal::OtherAddress | Refusal::UnknownAccount) => Err(Error::LinkOver),
            Err(refusal) => Err(refusal.into()),
        }
    }

    /// Marks an account's e-mail address as verified, because a link sent to it was used.
    pub(super) async fn mark_email_verified(&self, account: &Account) -> Result<(), Failure> {
        if account.address.is_proved {
            return Ok(());
        }
        let command = Command::ProveAddress { account: account.id, email: account.email.clone() };
        self.replica.submit_accounts(None, command).await.map(drop)
    }

    /// Removes the second factor, mobile number and SMS and push subscriptions of an unclaimed account. Call it
    /// before the e-mail address becomes verified, so that another attempt repeats it after a failure.
    pub(super) async fn remove_unclaimed_devices(&self, account: &Account) -> Result<(), Error> {
        if !is_claimable(self.replica, account) {
            return Ok(());
        }
        let id = account.id;
        if load_account(self.replica, id)?.has_second_factor {
            second_factor::reset(self.replica, id, None).await?;
            tracing::info!(account = %id, "removed the second factor of an unconfirmed account");
        }
        let profile = self.replica.snapshot()?.messages().phone_messages().profile(id)?;
        if profile.phone.number.is_some() || !profile.preferences.wanted.is_empty() {
            let preferences = Preferences { wanted: Default::default(), ..profile.preferences };
            for change in [ProfileChange::RemovePhone, ProfileChange::Prefer(preferences)] {
                submit_message_command(self.replica, messages::Command::Profile { account: id, change })
                    .await?;
            }
        }
        Ok(())
    }
}

/// Returns whether the owner of the e-mail address can take the account over. Membership of an approved organization
/// vouches for an account, as a role does.
pub(super) fn is_claimable(replica: &Replica, account: &Account) -> bool {
    let catalog = replica.catalog_cache().read();
    account.is_unclaimed()
        && !catalog.organizations().of_member(account.id).any(|record| record.status.is_approved())
}

/// Returns the idempotency key that lets only one claim use a reset link. Each attempt has another body, because
/// the password hash is salted.
pub(super) fn claim_key(account: AccountId, credential: u64, password: &PasswordHash) -> RequestKey {
    let hash = |bytes: &[u8]| {
        let mut hasher = blake3::Hasher::new_derive_key("marquee 2026 claim of an account");
        let mut hash = [0; 16];
        hasher.update(&account.0.to_be_bytes()).update(bytes).finalize_xof().fill(&mut hash);
        u128::from_be_bytes(hash)
    };
    RequestKey {
        id: hash(&credential.to_be_bytes()),
        body: hash(&rmp_serde::to_vec(password).unwrap_or_default()),
    }
}

/// Returns the e-mail address that a revert link restores or retains, or `None` if there is no change to stop
/// or revert.
fn email_to_restore<'a>(link: &AccountLink, account: &'a Account, now_ms: u64) -> Option<&'a EmailAddress> {
    let present = Some(&account.email).filter(|_present| account.address.next.is_some());
    [present, account.address.revertible_email(now_ms)]
        .into_iter()
        .flatten()
        .find(|email| link.was_sent_to(email))
}
