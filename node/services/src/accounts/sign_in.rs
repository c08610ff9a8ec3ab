//! Signing in with a password and, if the account has a second factor, a one-time code.

use marquee_compile_once::compile_once;
use marquee_ledger::RequestKey;
use marquee_state::accounts::command::{Command, OpenSession, Outcome, Refusal};
use marquee_state::accounts::passwords::{PasswordCheck, PasswordHash};
use marquee_state::accounts::second_factor::OneTimeCode;
use marquee_state::accounts::{Account, EmailAddress, Password, RefreshToken, SessionId, UserAgent};

use crate::accounts::signed_links::{AccountLink, LinkAction};
use crate::accounts::{AccountService, Error, SessionTokens, unexpected_outcome};

/// The parts of a sign-in other than the e-mail address and the password.
pub struct SessionRequest {
    /// The idempotency key.
    pub key: Option<RequestKey>,
    /// The random secret of the refresh token. With an idempotency key it must be the same for every retry,
    /// which then returns the original tokens.
    pub secret: [u8; 32],
    /// The client's user agent.
    pub agent: UserAgent,
    /// The one-time code. An account without a second factor ignores it.
    pub code: Option<OneTimeCode>,
}

impl AccountService<'_> {
    /// Like `sign_in_with`, without a one-time code.
    ///
    /// # Errors
    /// See `sign_in_with`.
    pub async fn sign_in(
        &self,
        key: Option<RequestKey>,
        secret: [u8; 32],
        forms: &[EmailAddress],
        password: Password,
        agent: UserAgent,
    ) -> Result<SessionTokens, Error> {
        self.sign_in_with(SessionRequest { key, secret, agent, code: None }, forms, password).await
    }

    /// Starts a session for the account registered under one of these spellings of an e-mail address
    /// ([`EmailAddress::lookup_forms`]).
    ///
    /// # Errors
    /// [`Error::CredentialsWrong`] for both an unknown e-mail address and a wrong password. After a correct
    /// password, [`Error::CodeRequired`], [`Error::CodeWrong`] or [`Refusal::TooManyWrongCodes`].
    #[compile_once]
    pub(crate) async fn sign_in_with(
        &self,
        request: SessionRequest,
        forms: &[EmailAddress],
        password: Password,
    ) -> Result<SessionTokens, Error> {
        let known = {
            let state = self.replica.snapshot()?;
            let accounts = state.accounts();
            let mut known = None;
            for form in forms {
                if let Some(account) = accounts.account_by_email(&form.folded(), self.replica.now_ms())? {
                    known = accounts.credential(account.id)?.map(|credential| (account, credential));
                    break;
                }
            }
            known
        };
        let hash = known.as_ref().map(|(_, credential)| credential.password.clone());
        let checked = self.passwords.check(password, hash).await?;
        let (Some((account, credential)), PasswordCheck::Right { rehash }) = (known, checked) else {
            tracing::info!("sign-in rejected: wrong e-mail address or password");
            return Err(Error::CredentialsWrong);
        };
        self.open_session(request, &account, credential.number, rehash).await
    }

    /// Finishes a sign-in that failed with [`Error::CodeRequired`]. Also returns the account's e-mail address.
    ///
    /// # Errors
    /// [`Error::LinkOver`] if the link has expired or the password has changed; [`Error::CodeWrong`] or
    /// [`Refusal::TooManyWrongCodes`].
    pub async fn finish_sign_in(
        &self,
        request: SessionRequest,
        link: Option<AccountLink>,
    ) -> Result<(SessionTokens, EmailAddress), Error> {
        let link = link.ok_or(Error::LinkOver)?;
        let LinkAction::SignIn(credential) = link.right else { return Err(Error::LinkOver) };
        let account = self.replica.snapshot()?.accounts().account(link.account)?;
        // Without a second factor, the link alone would be enough to sign in.
        let account = account.filter(|account| account.has_second_factor).ok_or(Error::LinkOver)?;
        match self.open_session(request, &account, credential, None).await {
            Err(Error::CredentialsWrong) => Err(Error::LinkOver),
            tokens => Ok((tokens?, account.email)),
        }
    }

    async fn open_session(
        &self,
        request: SessionRequest,
        account: &Account,
        credential: u64,
        rehash: Option<PasswordHash>,
    ) -> Result<SessionTokens, Error> {
        let SessionRequest { key, secret, agent, code } = request;
        let now_ms = self.replica.now_ms();
        let code_required = || {
            let link = AccountLink::new(account.id, LinkAction::SignIn(credential), &account.email, now_ms);
            Error::CodeRequired(Box::new(link))
        };
        // The state machine would refuse too. Returning early keeps the idempotency key unused.
        if account.has_second_factor && code.is_none() {
            return Err(code_required());
        }
        let session = SessionId::random(now_ms);
        let open = OpenSession {
            account: account.id,
            credential,
            session,
            refresh: RefreshToken::new(account.id, session, secret).hash(),
            lifetimes: self.lifetimes,
            rehash,
            agent,
            code: code.filter(|_code| account.has_second_factor),
        };
        match self.replica.submit_accounts(key, Command::OpenSession(open)).await? {
            Ok(Outcome::Session(grant)) => {
                Ok(self.issue_tokens(&grant, &RefreshToken::new(grant.account, grant.session, secret)))
            }
            Ok(Outcome::CodeWrong) => {
                tracing::info!(account = %account.id, "sign-in rejected: wrong one-time code");
                Err(Error::CodeWrong)
            }
            Ok(other) => Err(unexpected_outcome(&other)),
            Err(Refusal::CodeRequired) => Err(code_required()),
            // The account was deleted or its password changed during the password check.
            Err(Refusal::UnknownAccount | Refusal::CredentialChanged) => Err(Error::CredentialsWrong),
            Err(refusal) => Err(refusal.into()),
        }
    }
}
