//! Account operations, independent of HTTP: authorization, passwords, tokens and the resulting commands.

mod account_orders;
pub mod authentication;
pub mod buyer_sessions;
pub mod detail_queries;
pub mod email_change;
pub mod emails;
pub mod export;
pub mod interests;
pub(crate) mod new_device_alerts;
pub(crate) mod pending_email_changes;
pub mod recovery;
pub mod second_factor;
pub mod sign_in;
pub mod signed_links;
pub mod use_cases;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::audit_notes;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{AccountId, EventId, FatalError, OrderId, Request, RequestKey};
use marquee_state::accounts::command::{
    Command, CreateAccount, Outcome, RefreshSession, Refusal, SessionGrant, TokenLifetimes, UpdateAccount,
    ZipChange,
};
use marquee_state::accounts::email::EmailAddress;
use marquee_state::accounts::entity::{Account, Session};
use marquee_state::accounts::passwords::{
    InvalidPassword, Password, PasswordCheck, PasswordError, PasswordHasher,
};
use marquee_state::accounts::personal_data::{PersonName, ZipCode};
use marquee_state::accounts::refresh_token::RefreshToken;
use marquee_state::accounts::roles::{Role, Roles};
use marquee_state::accounts::shard_of;
use marquee_state::accounts::tokens::{AccessTokens, Claims, SessionId};
use marquee_state::catalog::entity::Performance;
use marquee_state::keys::SecretKey;
use marquee_state::partition::Partition;
use marquee_state::{messages, organizations, reviews, support};
use zeroize::Zeroizing;

use crate::accounts::signed_links::{AccountLink, LinkAction};
use crate::messaging::scheduled::delete_all_scheduled;
use crate::messaging::{email_preferences, queueing};
use crate::organizations::validated_edits::end_founder_sign_ins;
use crate::waitlist::offers::erase_entries;
use crate::webhooks;

/// The batch size for reading unfinished account deletions.
const DELETION_BATCH_SIZE: usize = 20;
/// The maximum lifetime of a session, one year, regardless of refreshes.
const SESSION_MAX_MS: u64 = 365 * 24 * 60 * 60 * 1_000;

/// Operations on the accounts of a group that this node leads.
pub struct AccountService<'a> {
    pub(crate) replica: &'a Replica,
    tokens: &'a AccessTokens,
    pub(crate) passwords: &'a PasswordHasher,
    /// The key from which a session's next refresh token is derived.
    key: SecretKey,
    lifetimes: TokenLifetimes,
}

/// The reason an account operation failed. Nothing was changed unless the variant says otherwise.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The state machine rejected the command.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The password does not meet the requirements.
    #[error(transparent)]
    InvalidPassword(#[from] InvalidPassword),
    /// No account matches this e-mail address and password.
    #[error("the e-mail address or the password is wrong")]
    CredentialsWrong,
    /// The password is correct, and the account also requires a one-time code. The link allows
    /// [`AccountService::finish_sign_in`].
    #[error("a one-time code is required")]
    CodeRequired(Box<AccountLink>),
    /// The one-time code is wrong or was used before. The attempt was counted.
    #[error("the code is wrong or was already used")]
    CodeWrong,
    /// The current password is missing or wrong.
    #[error("the current password is wrong")]
    PasswordWrong,
    /// The refresh token belongs to no session, or was reused, which ended its session.
    #[error("the refresh token is no longer valid")]
    RefreshInvalid,
    /// The e-mailed link has already been used or has expired.
    #[error("the link has already been used or has expired")]
    LinkOver,
    /// The link belongs to a different account than the caller's.
    #[error("the link is for another account")]
    LinkOfAnother,
    /// The account cannot be deleted because it owns an event with upcoming performances, which would be left
    /// without an organizer.
    #[error("{title:?} is still on sale or has upcoming performances")]
    Sells {
        /// The event that has upcoming performances.
        event: EventId,
        /// The event's title.
        title: String,
    },
    /// The account cannot be deleted because it is the last owner of an organization that has other members.
    #[error("the account is the last owner of an organization that has other members")]
    LastOwner,
    /// The caller is not allowed to do this, for the given reason.
    #[error("{0}")]
    Forbidden(&'static str),
    /// Hashing or verifying a password failed.
    #[error(transparent)]
    Passwords(#[from] PasswordError),
    /// The group failed or did not respond. The change may have been applied.
    #[error(transparent)]
    Replica(#[from] Failure),
}

impl From<FatalError> for Error {
    fn from(broken: FatalError) -> Self {
        Self::Replica(broken.into())
    }
}

/// The data for creating an account.
#[derive(Debug, Clone)]
pub struct NewAccount {
    /// The e-mail address.
    pub email: EmailAddress,
    /// The person's name.
    pub name: PersonName,
    /// The postal code near which to look for events.
    pub zip: Option<ZipCode>,
    /// The password in plain text.
    pub password: Password,
}

/// Changes to an account. A `None` field is left unchanged.
#[derive(Debug, Clone, Default)]
pub struct AccountPatch {
    /// A new e-mail address. Requires the current password.
    pub email: Option<EmailAddress>,
    /// A new name.
    pub name: Option<PersonName>,
    /// A new postal code, or `Some(None)` to remove it.
    pub zip: Option<Option<ZipCode>>,
    /// A new password. Requires the current one.
    pub password: Option<Password>,
    /// The current password.
    pub current_password: Option<Password>,
    /// The BCP 47 language tag for the e-mails that confirm a change of one's own e-mail address. Empty if
    /// e-mail is disabled; the address then changes immediately.
    pub language: String,
}

/// The tokens of a signed-in session.
#[derive(Debug, Clone)]
pub struct SessionTokens {
    /// The signed access token.
    pub access_token: String,
    /// The access token's claims.
    pub claims: Claims,
    /// The token to exchange for new tokens.
    pub refresh_token: String,
    /// The refresh token's expiry time, in Unix milliseconds.
    pub refresh_until_ms: u64,
}

/// Creates an account with the given roles. A retry with the same idempotency key returns the original
/// account.
///
/// # Errors
/// [`Refusal::EmailTaken`] if the e-mail address is in use; [`Error::InvalidPassword`].
#[compile_once]
pub async fn create_account(
    replica: &Replica,
    passwords: &PasswordHasher,
    key: Option<RequestKey>,
    account: NewAccount,
    roles: Roles,
) -> Result<Account, Error> {
    let NewAccount { email, name, zip, password } = account;
    password.validate_for_email(&email)?;
    check_email_available(replica, &email, None).await?;
    let password = passwords.hash(password).await?;
    let create = CreateAccount { shard: shard_of(&email), email, name, zip, roles, password };
    let outcome = replica.submit_accounts(key, Command::Create(create)).await??;
    let Outcome::Created(id) = outcome else { return Err(unexpected_outcome(&outcome)) };
    let group = replica.context().owning_group(Partition::Shard(id.partition()), replica.id());
    if group == replica.id() {
        return load_account(replica, id);
    }
    Ok(replica.context().account(replica.id(), id).await?.ok_or(Refusal::UnknownAccount)?)
}

/// Rejects an e-mail address that another account uses in a different group, or that an older account stores
/// with its domain in Unicode form. The state machine checks the group that the e-mail address hashes to. An
/// unresponsive group does not block the request.
pub(crate) async fn check_email_available(
    replica: &Replica,
    email: &EmailAddress,
    of: Option<AccountId>,
) -> Result<(), Error> {
    let context = replica.context();
    let mut holders = vec![context.find_account_in_other_groups(replica.id(), email).await];
    if let Some(readable) = email.with_unicode_domain() {
        holders.push(context.account_by_email(replica.id(), &readable).await);
    }
    for holder in holders {
        match holder {
            Ok(Some(holder)) if Some(holder.id) != of => return Err(Refusal::EmailTaken.into()),
            Ok(_) => {}
            // An account in a moving shard has this e-mail address.
            Err(moved @ Failure::Moved { .. }) => return Err(moved.into()),
            Err(failure) => {
                tracing::warn!(%failure, "could not check every group for a duplicate e-mail address; continuing")
            }
        }
    }
    Ok(())
}

/// Completes pending account deletions by anonymizing their orders and removing their reviews and messages.
/// It is idempotent, so the next call finishes whatever a crash interrupted.
///
/// # Errors
/// If a group does not respond. The deletions that need that group stay pending, and all others are completed.
pub(crate) async fn finish_deletions(replica: &Replica) -> Result<(), Failure> {
    let mut postponed: BTreeSet<AccountId> = BTreeSet::new();
    let mut silent_venues: BTreeSet<u32> = BTreeSet::new();
    let mut last_failure: Option<Failure> = None;
    loop {
        let limit = postponed.len() + DELETION_BATCH_SIZE;
        let mut deletions = replica.snapshot()?.accounts().unfinished_deletions(limit)?;
        deletions.retain(|deletion| !postponed.contains(&deletion.account));
        if deletions.is_empty() {
            return last_failure.map_or(Ok(()), Err);
        }
        for deletion in deletions {
            let orders = deletion.orders;
            for orders in group_by_venue(&orders) {
                let Some(venue) = orders.first().map(|order| order.partition()) else { continue };
                if silent_venues.contains(&venue) {
                    postponed.insert(deletion.account);
                    continue;
                }
                let command = marquee_ledger::Command::Anonymise {
                    orders,
                    account: Some(deletion.account),
                    erasure: None,
                };
                match replica.submit_ledger(Request { key: None, command }).await {
                    Ok(answer) => {
                        if let Err(refusal) = answer.result {
                            return Err(invariant_violation(format!(
                                "failed to anonymize orders: {refusal}"
                            )));
                        }
                    }
                    Err(failure) => {
                        silent_venues.insert(venue);
                        postponed.insert(deletion.account);
                        last_failure = Some(failure);
                    }
                }
            }
            for event in &deletion.reviews {
                let command = reviews::Command::Remove { event: *event, account: deletion.account };
                if let Err(refusal) = replica.submit_reviews(command).await? {
                    return Err(invariant_violation(format!("failed to remove a review: {refusal}")));
                }
            }
            // Remove the messages that were in flight when the account was deleted.
            let account = deletion.account;
            _ = replica.submit_messages(messages::Command::ForgetPerson { account }).await?;
            if postponed.contains(&deletion.account) {
                continue;
            }
            let command =
                Command::FinishDeletion { account: deletion.account, orders, reviews: deletion.reviews };
            if let Err(refusal) = replica.submit_accounts(None, command).await? {
                return Err(invariant_violation(format!("failed to finish an account deletion: {refusal}")));
            }
        }
    }
}

/// Groups orders by venue, because each venue may be owned by a different group.
fn group_by_venue(orders: &[OrderId]) -> Vec<Vec<OrderId>> {
    let mut by_venue: BTreeMap<u32, Vec<OrderId>> = BTreeMap::new();
    for order in orders {
        by_venue.entry(order.partition()).or_default().push(*order);
    }
    by_venue.into_values().collect()
}

impl<'a> AccountService<'a> {
    /// Creates the service. `secret` is the node's or cluster's secret. It must be stable, so that a retried
    /// token refresh returns the same token.
    #[must_use]
    pub fn new(
        replica: &'a Replica,
        tokens: &'a AccessTokens,
        passwords: &'a PasswordHasher,
        secret: &SecretKey,
        settings: &marquee_config::Accounts,
    ) -> Self {
        let key = Zeroizing::new(blake3::derive_key("marquee 2026 exchange of refresh tokens", &**secret));
        let access =
            replica.context().setting_or(tokens.lifetime(), |cluster| cluster.accounts.access_token_lifetime);
        let lifetimes =
            TokenLifetimes { access_ms: millis(access), refresh_ms: millis(settings.refresh_token_lifetime) };
        Self { replica, tokens, passwords, key, lifetimes }
    }

    /// Creates a customer account.
    ///
    /// # Errors
    /// See [`create_account`].
    pub async fn sign_up(&self, key: Option<RequestKey>, account: NewAccount) -> Result<Account, Error> {
        create_account(self.replica, self.passwords, key, account, Roles::default()).await
    }

    /// Exchanges a refresh token for new tokens.
    ///
    /// # Errors
    /// [`Error::RefreshInvalid`] if the token belongs to no active session. Reusing a token ends its session.
    #[compile_once]
    pub async fn refresh(
        &self,
        key: Option<RequestKey>,
        token: &RefreshToken,
    ) -> Result<SessionTokens, Error> {
        let next = token.next(&self.key);
        let left_ms =
            (token.session.began_ms().saturating_add(SESSION_MAX_MS)).saturating_sub(self.replica.now_ms());
        if left_ms == 0 {
            return Err(Error::RefreshInvalid);
        }
        let refresh_ms = self.lifetimes.refresh_ms.min(left_ms);
        let refresh = RefreshSession {
            account: token.account,
            session: token.session,
            presented: token.hash(),
            next: next.hash(),
            lifetimes: TokenLifetimes { refresh_ms, ..self.lifetimes },
        };
        match self.replica.submit_accounts(key, Command::RefreshSession(refresh)).await? {
            Ok(Outcome::Session(continued)) => Ok(self.issue_tokens(&continued, &next)),
            Ok(Outcome::Reused) => {
                tracing::warn!(account = %token.account, "refresh token reused; its session was ended");
                Err(Error::RefreshInvalid)
            }
            Ok(other) => Err(unexpected_outcome(&other)),
            Err(Refusal::UnknownSession | Refusal::UnknownAccount) => Err(Error::RefreshInvalid),
            Err(refusal) => Err(refusal.into()),
        }
    }

    /// Returns the caller's active sessions, most recently used first.
    ///
    /// # Errors
    /// If storage fails.
    pub fn sessions(&self, by: &Claims) -> Result<Vec<Session>, Error> {
        let now_ms = self.replica.now_ms();
        let mut sessions = self.replica.snapshot()?.accounts().sessions(by.account)?;
        sessions.retain(|session| session.expires_ms > now_ms);
        sessions.sort_by_key(|session| std::cmp::Reverse((session.refreshed_ms, session.id)));
        Ok(sessions)
    }

    /// Ends one of the caller's sessions. Succeeds if it has already ended.
    ///
    /// # Errors
    /// If the group does not respond.
    pub async fn end_session(&self, by: &Claims, session: SessionId) -> Result<(), Error> {
        self.replica.submit_accounts(None, Command::EndSession { account: by.account, session }).await??;
        Ok(())
    }

    /// Ends all of the caller's sessions, except the current one if `keeps_own` is set.
    ///
    /// # Errors
    /// If the group does not respond.
    pub async fn end_sessions(&self, by: &Claims, keeps_own: bool) -> Result<(), Error> {
        let except = keeps_own.then_some(by.session);
        self.replica.submit_accounts(None, Command::EndSessions { account: by.account, except }).await??;
        Ok(())
    }

    /// Returns an account. Callers may read their own, and support staff may read any.
    ///
    /// # Errors
    /// [`Error::Forbidden`], whether or not the account exists.
    pub fn read(&self, by: &Claims, account: AccountId) -> Result<Account, Error> {
        if by.account != account && !by.roles.may_act_as(Role::Support) {
            return Err(forbidden(by, "this account belongs to someone else"));
        }
        load_account(self.replica, account)
    }

    /// Looks up an account by one of these spellings of an e-mail address ([`EmailAddress::lookup_forms`]).
    ///
    /// # Errors
    /// [`Error::Forbidden`] unless the caller may [`read`](Self::read) every account; or if a group does not respond.
    #[compile_once]
    pub async fn find_by_email(&self, by: &Claims, forms: &[EmailAddress]) -> Result<Option<Account>, Error> {
        if !by.roles.may_act_as(Role::Support) {
            return Err(forbidden(by, "only support and operators can search for accounts"));
        }
        let found = Box::pin(self.replica.context().account_by_any_email(self.replica.id(), forms)).await?;
        if let Some(account) = &found {
            audit_notes::note_change(None, format!("account={}", account.id));
        }
        Ok(found)
    }

    /// Updates an account atomically. Users can change their own account, support staff can change customers'
    /// names and postal codes, and operators can change everything. When users change their own e-mail
    /// address, the current address is notified and the new one takes effect after verification.
    ///
    /// # Errors
    /// [`Error::Forbidden`], [`Error::PasswordWrong`], [`Error::InvalidPassword`]; [`Refusal::Stale`] and
    /// [`Refusal::EmailTaken`].
    #[compile_once]
    pub async fn update(
        &self,
        by: &Claims,
        id: AccountId,
        version: Option<u64>,
        patch: AccountPatch,
    ) -> Result<Account, Error> {
        let account = self.read(by, id)?;
        let is_own = by.account == id;
        let is_critical = patch.email.is_some() || patch.password.is_some();
        if !is_own {
            check_may_manage(by, &account)?;
            if is_critical && !by.roles.may_act_as(Role::Operator) {
                return Err(forbidden(
                    by,
                    "only operators can change other people's e-mail addresses and passwords",
                ));
            }
        }
        let credential = match is_own && is_critical {
            true => Some(self.verify_password(id, patch.current_password).await?),
            false => None,
        };
        if let Some(email) = &patch.email {
            check_email_available(self.replica, email, Some(id)).await?;
        }
        let password = match patch.password {
            Some(password) => {
                password.validate_for_email(patch.email.as_ref().unwrap_or(&account.email))?;
                Some(self.passwords.hash(password).await?)
            }
            None => None,
        };
        let is_proved_first = |email: &EmailAddress| {
            is_own && !patch.language.is_empty() && email.folded() != account.email.folded()
        };
        let (next_email, email) = match patch.email {
            Some(email) if is_proved_first(&email) => (Some(email), None),
            email => (None, email),
        };
        if next_email.is_some() {
            if version.is_some_and(|version| version != account.version) {
                return Err(Refusal::Stale { version: account.version }.into());
            }
            // Notify the current e-mail address first, so that it can never change without notice.
            email_change::send_change_warning(self.replica, id, &account.email, &patch.language).await?;
        }
        if let Some(email) = &email {
            pending_email_changes::store_email_change(self.replica, &account, email).await?;
            email_preferences::before_email_change(self.replica, id, &account.email, email).await;
        }
        let update = UpdateAccount {
            account: id,
            version,
            credential,
            email,
            name: patch.name,
            zip: patch.zip.map(|zip| zip.map_or(ZipChange::Removed, ZipChange::To)),
            password,
            keep: is_own.then_some(by.session),
            next_email,
        };
        // Log which fields change but not their values, which are personal data.
        let name = update.name.is_some();
        let zip = update.zip.is_some();
        let password = update.password.is_some();
        let email = update.email.clone();
        let asks = update.next_email.is_some();
        match self.replica.submit_accounts(None, Command::Update(update)).await? {
            Ok(Outcome::Updated { .. }) => {
                if !is_own {
                    tracing::info!(account = %id, by = %by.account, email = email.is_some(), name, zip, password, "account changed by staff");
                }
                if let Some(email) = email {
                    email_preferences::after_email_change(self.replica, id, &account.email, &email).await;
                }
                let changed = load_account(self.replica, id)?;
                if asks
                    && let Err(failure) =
                        email_change::send_verification_email(self.replica, &changed, &patch.language).await
                {
                    tracing::warn!(account = %id, %failure, "failed to queue the verification e-mail for a new e-mail address; it must be requested again");
                }
                Ok(changed)
            }
            Ok(other) => Err(unexpected_outcome(&other)),
            Err(Refusal::CredentialChanged) => Err(Error::PasswordWrong),
            Err(refusal) => Err(refusal.into()),
        }
    }

    /// Sets a new password using a reset link, ends all sessions and marks the e-mail address as verified.
    /// Returns that address.
    ///
    /// # Errors
    /// [`Error::LinkOver`], [`Error::InvalidPassword`].
    pub async fn reset_password(
        &self,
        link: Option<AccountLink>,
        password: Password,
    ) -> Result<EmailAddress, Error> {
        let link = link.ok_or(Error::LinkOver)?;
        let LinkAction::Password(credential) = link.right else { return Err(Error::LinkOver) };
        let id = link.account;
        let account = self.replica.snapshot()?.accounts().account(id)?;
        let account = account.filter(|account| link.was_sent_to(&account.email)).ok_or(Error::LinkOver)?;
        password.validate_for_email(&account.email)?;
        // A stranger could invalidate every link by changing the password. Verification uses the link up instead.
        let is_claim = email_change::is_claimable(self.replica, &account);
        let password = self.passwords.hash(password).await?;
        let key = is_claim.then(|| email_change::claim_key(id, credential, &password));
        let update = UpdateAccount {
            account: id,
            version: None,
            credential: (!is_claim).then_some(credential),
            // Setting the same e-mail address cancels a pending change.
            email: is_claim.then(|| account.email.clone()),
            name: None,
            zip: None,
            password: Some(password),
            keep: None,
            next_email: None,
        };
        let result = match self.replica.submit_accounts(key, Command::Update(update)).await {
            Err(Failure::KeyReused) => return Err(Error::LinkOver),
            result => result?,
        };
        match result {
            Ok(Outcome::Updated { .. }) => {
                self.remove_unclaimed_devices(&account).await?;
                self.mark_email_verified(&account).await?;
                Ok(account.email)
            }
            Ok(other) => Err(unexpected_outcome(&other)),
            Err(Refusal::CredentialChanged | Refusal::UnknownAccount) => Err(Error::LinkOver),
            Err(refusal) => Err(refusal.into()),
        }
    }

    /// Deletes an account and all of its personal data. Users can delete their own with their password,
    /// support staff can delete customers, and operators can delete anyone. The last owner of an organization
    /// with upcoming performances or other members cannot be deleted.
    ///
    /// # Errors
    /// [`Error::Forbidden`], [`Error::PasswordWrong`], [`Error::Sells`], [`Error::LastOwner`].
    #[compile_once]
    pub async fn delete(
        &self,
        by: &Claims,
        id: AccountId,
        current_password: Option<Password>,
    ) -> Result<(), Error> {
        let account = self.read(by, id)?;
        let credential = match by.account == id {
            true => Some(self.verify_password(id, current_password).await?),
            false => {
                check_may_manage(by, &account)?;
                if account.roles != Roles::default() && !by.roles.may_act_as(Role::Operator) {
                    return Err(forbidden(by, "only operators can delete accounts that have roles"));
                }
                None
            }
        };
        let closed = Box::pin(self.leave_organizations(id)).await?;
        // Delete related data first, because the e-mail address is unknown once the account is gone.
        match self.replica.submit_support(None, support::Command::Forget { account: id }).await {
            Ok(Ok(_forgotten)) => {}
            Ok(Err(refusal)) => {
                return Err(invariant_violation(format!(
                    "failed to delete support conversations: {refusal}"
                ))
                .into());
            }
            Err(failure) => return Err(failure.into()),
        }
        let next = account.address.next;
        let left = account.address.left.map(|left| left.email);
        for address in std::iter::once(account.email).chain(next).chain(left) {
            Box::pin(erase_entries(self.replica, &address, id)).await?;
            queueing::delete_account_messages(self.replica, address, id).await?;
        }
        // This also covers data that an API key added just before its organization ended.
        for owner in closed {
            Box::pin(self.delete_organization_data(owner, id)).await?;
        }
        match self
            .replica
            .submit_accounts(None, Command::Delete { account: id, version: None, credential })
            .await?
        {
            Ok(Outcome::Deleted) => {
                tracing::info!(account = %id, by = %by.account, "an account was deleted");
                Ok(())
            }
            Ok(other) => Err(unexpected_outcome(&other)),
            Err(Refusal::CredentialChanged) => Err(Error::PasswordWrong),
            Err(refusal) => Err(refusal.into()),
        }
    }

    /// Deletes the webhook endpoints and messages of an organization that ends with the account `member`.
    async fn delete_organization_data(&self, owner: AccountId, member: AccountId) -> Result<(), Failure> {
        webhooks::delete_account_endpoints(self.replica, owner).await?;
        // The messages of the account's own organization are deleted with those of the account.
        if owner == member {
            return Ok(());
        }
        delete_all_scheduled(self.replica, owner).await?;
        let forget = messages::Command::ForgetAccount { account: owner };
        queueing::submit_message_command(self.replica, forget).await
    }

    /// Removes an account from all teams. Returns the owner ids of the organizations that end with it.
    async fn leave_organizations(&self, id: AccountId) -> Result<Vec<AccountId>, Error> {
        let (is_member, is_needed, closed) = {
            let catalog = self.replica.catalog_cache().read();
            let index = catalog.organizations();
            let owned = index.of_member(id).filter(|record| record.is_last_owner(id));
            let mut closed: Vec<_> = owned.map(|record| record.id.owner()).collect();
            if index
                .get(marquee_ledger::OrganizationId::from_owner(id))
                .is_none_or(|own| own.members.is_empty())
            {
                closed.push(id);
            }
            let is_member = index.of_member(id).next().is_some();
            let is_needed = index.of_member(id).any(|record| record.needs_owner(id));
            (is_member, is_needed, closed)
        };
        closed.iter().try_for_each(|owner| self.check_no_upcoming_events(*owner))?;
        if is_needed {
            return Err(Error::LastOwner);
        }
        // A retry finds these organizations only while the account is still their member.
        for &owner in &closed {
            if owner != id {
                Box::pin(self.delete_organization_data(owner, id)).await?;
            }
        }
        if is_member {
            let forget = organizations::Command::ForgetAccount(id);
            crate::organizations::submit(self.replica, None, forget)
                .await?
                .map_err(|_last_owner| Error::LastOwner)?;
        }
        Ok(closed)
    }

    fn check_no_upcoming_events(&self, id: AccountId) -> Result<(), Error> {
        let now_ms = self.replica.now_ms();
        let index = self.replica.catalog_cache().read();
        // An applicant has no buyers, and its drafts are deleted with the application.
        if !index.organizations().status(marquee_ledger::OrganizationId::from_owner(id)).is_approved() {
            return Ok(());
        }
        let is_scheduled = |shown: &&Arc<Performance>| shown.status == PerformanceStatus::Scheduled;
        let mut own =
            index.unfinished_organization_schedule(marquee_ledger::OrganizationId::from_owner(id), now_ms);
        match own.find(is_scheduled).and_then(|performance| index.event_or_draft(performance.event)) {
            Some(event) => Err(Error::Sells { event: event.id, title: event.facts.title.clone() }),
            None => Ok(()),
        }
    }

    /// Replaces an account's roles. Requires the operator role. Operators cannot remove that role from
    /// themselves, so at least one remains.
    ///
    /// # Errors
    /// [`Error::Forbidden`].
    #[compile_once]
    pub async fn set_roles(
        &self,
        by: &Claims,
        id: AccountId,
        version: Option<u64>,
        roles: Roles,
    ) -> Result<Account, Error> {
        if !by.roles.may_act_as(Role::Operator) {
            return Err(forbidden(by, "only operators can assign roles"));
        }
        if by.account == id && !roles.contains(Role::Operator) {
            return Err(forbidden(by, "only another operator can remove your operator role"));
        }
        self.replica.submit_accounts(None, Command::SetRoles { account: id, version, roles }).await??;
        tracing::info!(account = %id, by = %by.account, bits = roles.bits(), "account roles changed");
        let names: Vec<&str> = roles.iter().map(Role::name).collect();
        audit_notes::note_change(None, format!("roles={}", names.join(",")));
        let account = load_account(self.replica, id)?;
        // This ignores the previous roles, so that saving the roles again repeats it after a failure.
        if !roles.may_act_as(Role::Organizer) {
            end_founder_sign_ins(self.replica, &account).await?;
        }
        Ok(account)
    }

    /// Verifies an account's current password and returns its credential number.
    async fn verify_password(&self, id: AccountId, password: Option<Password>) -> Result<u64, Error> {
        let password = password.ok_or(Error::PasswordWrong)?;
        let credential =
            self.replica.snapshot()?.accounts().credential(id)?.ok_or(Refusal::UnknownAccount)?;
        match self.passwords.check(password, Some(credential.password)).await? {
            PasswordCheck::Right { .. } => Ok(credential.number),
            PasswordCheck::Wrong => {
                tracing::info!(account = %id, "request rejected: the current password is wrong");
                Err(Error::PasswordWrong)
            }
        }
    }

    fn issue_tokens(&self, continued: &SessionGrant, refresh: &RefreshToken) -> SessionTokens {
        // The expiry comes from the command's outcome, so a retry gets the same token and no token outlives
        // its session's record.
        let claims = Claims {
            account: continued.account,
            session: continued.session,
            roles: match continued.has_second_factor {
                true => continued.roles.with_second_factor(),
                false => continued.roles,
            },
            expires_ms: continued.access_until_ms,
        };
        SessionTokens {
            access_token: self.tokens.sign(&claims),
            claims,
            refresh_token: refresh.encode(),
            refresh_until_ms: continued.expires_ms,
        }
    }
}

/// Checks that the caller may manage `account`. Support staff manage customers, organizers and box office
/// accounts. Only operators manage support staff and operators, which prevents privilege escalation.
fn check_may_manage(by: &Claims, account: &Account) -> Result<(), Error> {
    let is_staff = account.roles.contains(Role::Support) || account.roles.contains(Role::Operator);
    let needed = if is_staff { Role::Operator } else { Role::Support };
    match by.roles.may_act_as(needed) {
        true => Ok(()),
        false => Err(forbidden(by, "only operators can change support and operator accounts")),
    }
}

pub(crate) fn load_account(replica: &Replica, id: AccountId) -> Result<Account, Error> {
    Ok(replica.snapshot()?.accounts().account(id)?.ok_or(Refusal::UnknownAccount)?)
}

fn forbidden(by: &Claims, why: &'static str) -> Error {
    // Every authorization failure is logged.
    tracing::info!(account = %by.account, why, "refused");
    Error::Forbidden(why)
}

pub(crate) fn unexpected_outcome(outcome: &Outcome) -> Error {
    Error::Replica(invariant_violation(format!(
        "an account command returned an unexpected outcome: {outcome:?}"
    )))
}

fn invariant_violation(what: String) -> Failure {
    Failure::Broken(FatalError::Contradiction { what })
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
