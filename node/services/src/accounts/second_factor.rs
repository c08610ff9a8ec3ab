//! Enrolling, using and removing an account's second factor.

use std::time::Duration;

use marquee_cluster::queries::accounts::PasswordHashQuery;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::{AccountId, RequestKey};
use marquee_state::accounts::command::{Command, Outcome, Refusal};
use marquee_state::accounts::passwords::PasswordCheck;
use marquee_state::accounts::second_factor::{
    OneTimeCode, SecondFactorAction, SecondFactorNotice, TotpSecret, recovery_codes,
};
use marquee_state::accounts::{Claims, EmailAddress, Password, Role};
use marquee_state::keys::random_bytes;
use marquee_state::messages::{MessageDraft, MessageId, MessageSubject};
use marquee_state::partition::Partition;

use crate::accounts::{AccountService, Error, load_account};
use crate::messaging::queueing::queue_messages;

/// The account of the access tokens that local commands sign with a node's keys. It does not exist.
pub const LOCAL_OPERATOR: AccountId = AccountId(0);
/// How long [`is_enrolled`] waits for the account of a session that has no second factor.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);

/// The state of an account's two-factor authentication.
#[derive(Debug)]
pub enum Status {
    /// Two-factor authentication is off.
    Disabled,
    /// Two-factor authentication is on.
    Enabled {
        /// The number of unused recovery codes.
        recovery_codes_left: usize,
    },
}

/// A request to change the caller's second factor.
pub struct ChangeRequest<'r> {
    /// The caller.
    pub by: &'r Claims,
    /// The idempotency key.
    pub key: Option<RequestKey>,
    /// The one-time code as it was entered.
    pub code: Option<&'r str>,
}

impl AccountService<'_> {
    /// Returns the state of the caller's two-factor authentication.
    ///
    /// # Errors
    /// If storage fails.
    pub fn second_factor_status(&self, by: &Claims) -> Result<Status, Error> {
        let credential = self.replica.snapshot()?.accounts().credential(by.account)?;
        if let Some(factor) = credential.and_then(|credential| credential.second_factor) {
            return Ok(Status::Enabled { recovery_codes_left: factor.recovery_codes_left() });
        }
        Ok(Status::Disabled)
    }

    /// Returns the key to enroll, and the account's name for the authenticator app. The password is required, so
    /// that a stolen session does not reveal the key that its owner enrolls later.
    ///
    /// # Errors
    /// [`Error::PasswordWrong`], [`Refusal::SecondFactorEnabled`].
    #[compile_once]
    pub async fn enrollment_key(
        &self,
        by: &Claims,
        password: Option<Password>,
    ) -> Result<(TotpSecret, EmailAddress), Error> {
        self.verify_password(by.account, password).await?;
        if let Status::Enabled { .. } = self.second_factor_status(by)? {
            return Err(Refusal::SecondFactorEnabled.into());
        }
        let account = load_account(self.replica, by.account)?;
        Ok((self.enrollment_secret(by, account.version), account.email))
    }

    /// Derives the key that a session enrolls. Enabling and disabling change the account's version, so a key
    /// is never offered again after it was in use.
    fn enrollment_secret(&self, by: &Claims, version: u64) -> TotpSecret {
        let mut secret = [0; 20];
        let mut hasher = blake3::Hasher::new_keyed(&self.key);
        hasher.update(b"totp secret\0").update(&by.session.0.to_be_bytes()).update(&version.to_be_bytes());
        hasher.finalize_xof().fill(&mut secret);
        TotpSecret(secret)
    }

    /// Enables two-factor authentication with the key from [`enrollment_key`](Self::enrollment_key), and
    /// returns the recovery codes. `seed` is random, and the same for every retry.
    ///
    /// # Errors
    /// [`Error::PasswordWrong`], [`Error::CodeWrong`], [`Refusal::SecondFactorEnabled`].
    #[compile_once]
    pub async fn enable_second_factor(
        &self,
        request: ChangeRequest<'_>,
        password: Option<Password>,
        seed: [u8; 32],
    ) -> Result<Vec<String>, Error> {
        let ChangeRequest { by, key, code } = request;
        let credential = self.verify_password(by.account, password).await?;
        let code = require_code(code)?;
        let secret = self.enrollment_secret(by, load_account(self.replica, by.account)?.version);
        let (codes, recovery) = recovery_codes(&code.mix_into(&seed));
        let action = SecondFactorAction::Enable { credential, secret, code, recovery, keep: by.session };
        submit(self.replica, by.account, Some(key_for_code(key, code)), action).await?;
        tracing::info!(account = %by.account, "two-factor authentication enabled");
        Ok(codes)
    }

    /// Replaces the caller's recovery codes, and returns the new ones. `seed` is random, and the same for every retry.
    ///
    /// # Errors
    /// [`Error::CodeWrong`], [`Refusal::NoSecondFactor`].
    pub async fn replace_recovery_codes(
        &self,
        request: ChangeRequest<'_>,
        seed: [u8; 32],
    ) -> Result<Vec<String>, Error> {
        let code = require_code(request.code)?;
        let (codes, recovery) = recovery_codes(&code.mix_into(&seed));
        let action = SecondFactorAction::ReplaceRecoveryCodes { code, recovery };
        submit(self.replica, request.by.account, Some(key_for_code(request.key, code)), action).await?;
        Ok(codes)
    }

    /// Checks the password, and uses up a code. Unlike [`confirm`], it fails without a second factor, and for a repeated
    /// request. Works with a replica of any group.
    pub(super) async fn reauthenticate(
        &self,
        account: AccountId,
        password: Password,
        code: Option<&str>,
    ) -> Result<(), Error> {
        let node = self.replica.context();
        let group = node.owning_group(Partition::Shard(account.partition()), self.replica.id());
        let hash = node.query(group, PasswordHashQuery(account)).await?.ok_or(Refusal::UnknownAccount)?;
        if matches!(self.passwords.check(password, Some(hash)).await?, PasswordCheck::Wrong) {
            tracing::info!(%account, "request rejected: the current password is wrong");
            return Err(Error::PasswordWrong);
        }
        let code = require_code(code)?;
        submit(self.replica, account, Some(key_for_code(None, code)), SecondFactorAction::Confirm(code)).await
    }

    /// Disables the caller's two-factor authentication.
    ///
    /// # Errors
    /// [`Error::PasswordWrong`], [`Error::CodeWrong`], [`Refusal::NoSecondFactor`].
    #[compile_once]
    pub async fn disable_second_factor(
        &self,
        request: ChangeRequest<'_>,
        password: Option<Password>,
    ) -> Result<(), Error> {
        let ChangeRequest { by, key, code } = request;
        let credential = self.verify_password(by.account, password).await?;
        let code = require_code(code)?;
        let action = SecondFactorAction::Disable { credential, code, keep: by.session };
        submit(self.replica, by.account, Some(key_for_code(key, code)), action).await?;
        tracing::info!(account = %by.account, "two-factor authentication disabled");
        Ok(())
    }
}

/// Returns whether the caller's account has a second factor. The token may predate an enrollment that this node has not
/// learned of yet, or has forgotten in a restart.
#[compile_once]
pub(crate) async fn is_enrolled(replica: &Replica, by: &Claims) -> Result<bool, Failure> {
    if by.roles.has_second_factor() {
        return Ok(true);
    }
    let lookup = tokio::time::timeout(LOOKUP_TIMEOUT, replica.context().account(replica.id(), by.account));
    let account = lookup.await.unwrap_or(Err(Failure::Overloaded))?;
    Ok(account.is_some_and(|account| account.has_second_factor))
}

/// Uses up a code to confirm a sensitive change. Passes if the caller has no second factor. Works with a replica of
/// any group. `key` may be the key of the change itself.
///
/// # Errors
/// [`Refusal::CodeRequired`], [`Error::CodeWrong`], [`Refusal::TooManyWrongCodes`].
#[compile_once]
pub async fn confirm(replica: &Replica, request: ChangeRequest<'_>) -> Result<(), Error> {
    let ChangeRequest { by, key, code } = request;
    if by.account == LOCAL_OPERATOR {
        return Ok(());
    }
    match is_enrolled(replica, by).await {
        Ok(true) => {}
        // Operators without a second factor must still be able to repair a cluster.
        Err(failure) if !by.roles.may_act_as(Role::Operator) => return Err(failure.into()),
        Ok(false) | Err(_) => return Ok(()),
    }
    let code = require_code(code)?;
    match submit(replica, by.account, Some(key_for_code(key, code)), SecondFactorAction::Confirm(code)).await
    {
        Err(Error::Refused(Refusal::NoSecondFactor)) => Ok(()),
        result => result,
    }
}

/// Removes a lost second factor, and ends the account's sessions. The caller checks the operator's permission.
///
/// # Errors
/// [`Refusal::UnknownAccount`], [`Refusal::NoSecondFactor`].
pub async fn reset(replica: &Replica, account: AccountId, key: Option<RequestKey>) -> Result<(), Error> {
    submit(replica, account, key, SecondFactorAction::Reset).await
}

/// Like [`reset`], for the account with this e-mail address. Returns its id.
///
/// # Errors
/// See [`reset`].
pub async fn reset_by_email(replica: &Replica, email: &EmailAddress) -> Result<AccountId, Error> {
    let account = replica.context().account_by_email(replica.id(), email).await?;
    let account = account.ok_or(Refusal::UnknownAccount)?.id;
    reset(replica, account, None).await?;
    Ok(account)
}

/// Queues a security e-mail to the owner of an account that this replica stores. Retries of a request cause one e-mail.
///
/// # Errors
/// If the group does not respond.
#[compile_once]
pub(crate) async fn notify_owner(
    replica: &Replica,
    id: AccountId,
    notice: SecondFactorNotice,
    language: &str,
) -> Result<(), Failure> {
    let (account, credential) = {
        let state = replica.snapshot()?;
        let accounts = state.accounts();
        (accounts.account(id)?, accounts.credential(id)?)
    };
    let Some(account) = account else { return Ok(()) };
    let left =
        credential.and_then(|credential| credential.second_factor).map(|factor| factor.recovery_codes_left());
    let cause = format!("second-factor {id} {} {} {}", notice as u8, account.version, left.unwrap_or(0));
    let draft = MessageDraft {
        id: MessageId::from_cause(&account.email, &[cause.as_bytes()]),
        to: account.email,
        account: Some(id),
        language: language.to_owned(),
        about: MessageSubject::SecondFactor(notice),
        performance: None,
    };
    queue_messages(replica, vec![draft]).await
}

fn require_code(text: Option<&str>) -> Result<OneTimeCode, Refusal> {
    text.and_then(OneTimeCode::parse).ok_or(Refusal::CodeRequired)
}

/// Derives the idempotency key for using a code. A retry with the same code gets the first result, and a corrected
/// code gets a new check. A request without a key gets a random one, so that its command survives a failover.
fn key_for_code(key: Option<RequestKey>, code: OneTimeCode) -> RequestKey {
    let key = key.unwrap_or_else(|| RequestKey { id: u128::from_be_bytes(random_bytes()), body: 0 });
    let mut id = [0; 16];
    id.copy_from_slice(&code.mix_into(&key.id.to_be_bytes())[..16]);
    RequestKey { id: u128::from_be_bytes(id), body: key.body }
}

async fn submit(
    replica: &Replica,
    account: AccountId,
    key: Option<RequestKey>,
    action: SecondFactorAction,
) -> Result<(), Error> {
    if replica.submit_accounts(key, Command::SecondFactor { account, action }).await?? == Outcome::CodeWrong {
        tracing::info!(%account, "request rejected: wrong one-time code");
        return Err(Error::CodeWrong);
    }
    Ok(())
}
