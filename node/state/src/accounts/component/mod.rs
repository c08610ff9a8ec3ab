//! The accounts component of the state machine. All writes to its tables happen here.

mod second_factor;

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_ledger::{AccountId, EventId, FatalError, OrderId, TableVisitor};
use marquee_schema::Level;
use redb::WriteTransaction;

use super::command::{
    Change, Command, CreateAccount, DELETION_BATCH_MAX, OpenSession, Outcome, REFRESH_GRACE_MS,
    RefreshSession, Refusal, SESSIONS_MAX, SessionGrant, UpdateAccount, ZipChange,
};
use super::email::EmailAddress;
use super::email_state::EmailState;
use super::entity::{Account, Credential, Session};
use super::follows::{Follow, FollowTarget};
use super::passwords::PasswordHash;
use super::revocations::{Revocations, SessionRoles};
use super::roles::Roles;
use super::tables::{TableNames, Tables};
use super::tokens::SessionId;
use crate::apply_error::{self, PartRefusal, split_refusal};
use crate::component::{Component, EntryContext};
use crate::levels;
use crate::machine::PublicChange;
use crate::partition::Partition;

/// The maximum number of expired sessions that one command cleans up. A command creates at most one session,
/// so expired sessions cannot accumulate.
const SWEEP_BATCH_MAX: usize = 8;

/// The accounts of one group.
pub struct Accounts {
    names: TableNames,
    /// Set when a verification can have replaced an e-mail address by the pending one. The state machine resets it.
    pub(crate) has_replaced_email: bool,
    revocations: Arc<Revocations>,
}

impl Accounts {
    /// Creates the component with its tables under `namespace`. Opening it populates `revocations`.
    #[must_use]
    pub fn new(namespace: &str, revocations: Arc<Revocations>) -> Self {
        Self { names: TableNames::new(namespace), has_replaced_email: false, revocations }
    }

    /// Returns the shards that contain at least one account. Scans all accounts.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn shards(&self, state: &WriteTransaction) -> Result<BTreeSet<u32>, FatalError> {
        Tables::open(state, &self.names)?.shards(|_found| false)
    }

    /// Removes the shards that contain an account from `shards`. E-mail addresses spread evenly over the shards, so a few
    /// hundred accounts usually cover all of them, and the scan stops there.
    pub(crate) fn retain_empty(
        &self,
        state: &WriteTransaction,
        shards: &mut BTreeSet<u32>,
    ) -> Result<(), FatalError> {
        let occupied = Tables::open(state, &self.names)?.shards(|found| found.is_superset(shards))?;
        shards.retain(|shard| !occupied.contains(shard));
        Ok(())
    }
}

impl Component for Accounts {
    type Command = Command;
    type Outcome = Outcome;
    type Refusal = Refusal;
    type Change = Change;

    /// Loads the revocations. Reports no changes.
    fn open(&mut self, state: &WriteTransaction, _all: &mut Vec<Change>) -> Result<(), FatalError> {
        for (session, until_ms) in Tables::open(state, &self.names)?.revocations()? {
            self.revocations.add(session, until_ms, 0);
        }
        Ok(())
    }

    fn visit_tables<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
        self.names.visit_tables(visitor)
    }

    fn apply(
        &mut self,
        entry: &mut EntryContext<'_>,
        command: &Command,
        changes: &mut Vec<Change>,
    ) -> Result<Result<Outcome, Refusal>, FatalError> {
        let tables = Tables::open(entry.state, &self.names)?;
        if let Command::ProveAddress { account, .. } = command {
            self.has_replaced_email |=
                tables.account(*account)?.is_some_and(|account| account.address.next.is_some());
        }
        let mut step = ApplyContext { tables, now_ms: entry.at.now_ms, level: entry.level, changes };
        step.sweep_expired_sessions()?;
        split_refusal(step.apply(command))
    }

    fn partition(command: &Command) -> Partition {
        Partition::Shard(command.shard())
    }

    /// Revokes ended sessions on this node immediately. Other nodes learn of them through the feed.
    fn publish(&mut self, change: Change, now_ms: u64) -> Option<PublicChange> {
        match change {
            Change::SessionEnded { session, until_ms } => {
                self.revocations.add(session, until_ms, now_ms);
                Some(PublicChange::SessionEnded { session, until_ms })
            }
            // The publisher applies these, because only it knows whether this group may grant roles.
            Change::SessionRoles(change) => Some(PublicChange::SessionRoles(change)),
            Change::Account(_) | Change::DeletionUnfinished(_) => None,
        }
    }
}

type ApplyError = apply_error::ApplyError<Refusal>;

impl PartRefusal for Refusal {}

/// The context for applying one command. Every method validates before it writes, and never refuses after its
/// first write.
struct ApplyContext<'t, 's> {
    tables: Tables<'t>,
    now_ms: u64,
    level: Level,
    changes: &'s mut Vec<Change>,
}

impl ApplyContext<'_, '_> {
    fn apply(&mut self, command: &Command) -> Result<Outcome, ApplyError> {
        match command {
            Command::Create(create) => self.create_account(create),
            Command::Update(update) => self.update_account(update),
            Command::Delete { account, version, credential } => {
                self.delete_account(*account, *version, *credential)
            }
            Command::SetRoles { account, version, roles } => self.set_roles(*account, *version, *roles),
            Command::OpenSession(open) => self.open_session(open),
            Command::RefreshSession(refresh) => self.refresh_session(refresh),
            Command::EndSession { account, session } => self.end_session(*account, *session),
            Command::EndSessions { account, except } => {
                self.account(*account)?;
                Ok(Outcome::Ended { count: self.end_all_sessions(*account, *except)? })
            }
            Command::IndexOrder { account, order } => self.index_order(*account, *order),
            Command::FinishDeletion { account, orders, reviews } => {
                self.finish_deletion(*account, orders, reviews)
            }
            Command::NoteReview { account, event } => self.record_review(*account, *event),
            Command::Follow { account, what, language } => self.add_follow(*account, what, language),
            Command::Unfollow { account, what } => {
                self.account(*account)?;
                self.tables.open_follows()?.remove_follow(*account, what)?;
                Ok(Outcome::Noted)
            }
            Command::EditList { account, name, edit } => {
                self.account(*account)?;
                self.tables.open_lists()?.edit(*account, name, *edit)??;
                Ok(Outcome::Noted)
            }
            Command::SecondFactor { account, action } => self.apply_second_factor_action(*account, action),
            Command::ProveAddress { account, email } => self.verify_email(*account, email),
            Command::KeepAddress { account, email, password } => {
                self.revert_email_change(*account, email, password)
            }
        }
    }

    // Accounts.

    fn create_account(&mut self, create: &CreateAccount) -> Result<Outcome, ApplyError> {
        let folded = self.check_email_available(&create.email, None)?;
        let id = AccountId::from_parts(self.now_ms, create.shard, self.tables.next_counter()?);
        let account = Account {
            id,
            version: 1,
            created_ms: self.now_ms,
            updated_ms: self.now_ms,
            email: create.email.clone(),
            name: create.name.clone(),
            zip: create.zip.clone(),
            roles: create.roles,
            address: EmailState::default(),
            has_second_factor: false,
        };
        let credential = Credential { number: 1, password: create.password.clone(), second_factor: None };
        self.tables.put_email(&folded, id)?;
        self.tables.put_account(&account, self.level)?;
        self.tables.put_credential(id, &credential)?;
        self.changes.push(Change::Account(id));
        Ok(Outcome::Created(id))
    }

    fn update_account(&mut self, update: &UpdateAccount) -> Result<Outcome, ApplyError> {
        let mut account = self.account_at_version(update.account, update.version)?;
        let credential = self.checked_credential(update.account, update.credential)?;
        for email in [&update.email, &update.next_email].into_iter().flatten() {
            self.check_email_available(email, Some(account.id))?;
        }
        // No refusals past this point.
        if let Some(email) = &update.email {
            let before = account.clone();
            account.address = match email.folded() == account.email.folded() {
                true => EmailState { next: None, ..account.address },
                // A change by the account's holder keeps the holder's session.
                false if self.level >= levels::UNCLAIMED_ACCOUNTS && update.keep.is_none() => {
                    account.address.replaced_by_operator(email)
                }
                false => EmailState::default(),
            };
            account.email = email.clone();
            self.tables.reindex_emails(&before, &account, self.level)?;
        }
        if let Some(next) = &update.next_email {
            account.address.next = Some(next.clone());
        }
        if let Some(name) = &update.name {
            account.name = name.clone();
        }
        if let Some(zip) = &update.zip {
            account.zip = match zip {
                ZipChange::To(zip) => Some(zip.clone()),
                ZipChange::Removed => None,
            };
        }
        if let Some(password) = &update.password {
            self.change_password(&credential, account.id, password, update.keep)?;
        }
        self.save_account(account)
    }

    fn change_password(
        &mut self,
        before: &Credential,
        id: AccountId,
        password: &PasswordHash,
        keep: Option<SessionId>,
    ) -> Result<(), FatalError> {
        let credential =
            Credential { number: before.number + 1, password: password.clone(), ..before.clone() };
        self.tables.put_credential(id, &credential)?;
        self.end_all_sessions(id, keep)?;
        Ok(())
    }

    fn verify_email(&mut self, id: AccountId, email: &EmailAddress) -> Result<Outcome, ApplyError> {
        let before = self.account(id)?;
        let is_it = |known: &EmailAddress| known.folded() == email.folded();
        if is_it(&before.email) {
            if before.address.is_proved {
                return Ok(Outcome::Updated { version: before.version });
            }
            let address = EmailState { is_proved: true, ..before.address.clone() };
            return self.save_account(Account { address, ..before });
        }
        let next = before.address.next.clone().filter(is_it).ok_or(Refusal::OtherAddress)?;
        self.check_email_available(&next, Some(id))?;
        // No refusals past this point.
        let mut account = before.with_new_email(next, self.now_ms);
        if self.level >= levels::UNCLAIMED_ACCOUNTS && before.is_unclaimed() {
            account.address.left = None;
        }
        self.tables.reindex_emails(&before, &account, self.level)?;
        self.save_account(account)
    }

    fn revert_email_change(
        &mut self,
        id: AccountId,
        email: &EmailAddress,
        password: &PasswordHash,
    ) -> Result<Outcome, ApplyError> {
        let before = self.account(id)?;
        let credential = self.checked_credential(id, None)?;
        let present = Some(&before.email).filter(|_present| before.address.next.is_some());
        let known = [present, before.address.revertible_email(self.now_ms)].into_iter().flatten();
        let kept = known.into_iter().find(|known| known.folded() == email.folded()).cloned();
        let kept = kept.ok_or(Refusal::OtherAddress)?;
        // No refusals past this point. The address was reserved, so no other account can have it.
        let address = EmailState { is_proved: true, ..EmailState::default() };
        let account = Account { email: kept, address, ..before.clone() };
        self.tables.reindex_emails(&before, &account, self.level)?;
        self.change_password(&credential, id, password, None)?;
        self.save_account(account)
    }

    fn delete_account(
        &mut self,
        id: AccountId,
        version: Option<u64>,
        credential: Option<u64>,
    ) -> Result<Outcome, ApplyError> {
        let account = self.account_at_version(id, version)?;
        self.checked_credential(id, credential)?;
        self.end_all_sessions(id, None)?;
        self.tables.remove_account(&account)?;
        self.tables.open_follows()?.remove_all_follows(id)?;
        self.tables.open_lists()?.remove_all(id)?;
        if self.tables.has_orders_or_reviews(id)? {
            self.tables.put_deletion(id, self.now_ms)?;
            self.changes.push(Change::DeletionUnfinished(id));
        }
        self.changes.push(Change::Account(id));
        Ok(Outcome::Deleted)
    }

    fn set_roles(
        &mut self,
        id: AccountId,
        version: Option<u64>,
        roles: Roles,
    ) -> Result<Outcome, ApplyError> {
        let mut account = self.account_at_version(id, version)?;
        // Access tokens carry roles, so revoke those that include a removed role.
        if account.roles.iter().any(|role| !roles.contains(role)) {
            self.end_all_sessions(id, None)?;
        }
        account.roles = roles;
        self.announce_roles(&account)?;
        self.save_account(account)
    }

    /// Makes the account's current roles apply to the access tokens that its sessions already have.
    fn announce_roles(&mut self, account: &Account) -> Result<(), FatalError> {
        let roles =
            if account.has_second_factor { account.roles.with_second_factor() } else { account.roles };
        for session in self.tables.sessions(account.id)? {
            let until_ms = session.access_until_ms;
            if until_ms > self.now_ms {
                self.changes.push(Change::SessionRoles(SessionRoles {
                    session: session.id,
                    roles,
                    until_ms,
                }));
            }
        }
        Ok(())
    }

    fn save_account(&mut self, mut account: Account) -> Result<Outcome, ApplyError> {
        account.version += 1;
        account.updated_ms = self.now_ms;
        self.tables.put_account(&account, self.level)?;
        self.changes.push(Change::Account(account.id));
        Ok(Outcome::Updated { version: account.version })
    }

    // Sessions.

    fn open_session(&mut self, open: &OpenSession) -> Result<Outcome, ApplyError> {
        let account = self.account(open.account)?;
        let mut credential = self.checked_credential(account.id, Some(open.credential))?;
        if credential.second_factor.is_some() {
            let code = open.code.ok_or(Refusal::CodeRequired)?;
            if !self.consume_code(account.id, &mut credential, code)? {
                return Ok(Outcome::CodeWrong);
            }
        }
        if let Some(rehash) = &open.rehash {
            self.tables.put_credential(account.id, &Credential { password: rehash.clone(), ..credential })?;
        }
        let mut others = self.tables.sessions(account.id)?;
        others.sort_by_key(|session| (session.refreshed_ms, session.id));
        let too_many = (others.len() + 1).saturating_sub(SESSIONS_MAX);
        for session in &others[..too_many] {
            self.revoke_session(session)?;
        }
        let session = Session {
            id: open.session,
            account: account.id,
            refresh: open.refresh,
            exchanged: None,
            opened_ms: self.now_ms,
            refreshed_ms: self.now_ms,
            expires_ms: self.now_ms.saturating_add(open.lifetimes.refresh_ms),
            access_until_ms: self.now_ms.saturating_add(open.lifetimes.access_ms),
            agent: open.agent.clone(),
        };
        // The id is random, so it already exists only if the command was retried without an idempotency key.
        let before = others.into_iter().find(|session| session.id == open.session);
        self.tables.put_session(&session, before.as_ref())?;
        Ok(session_outcome(&session, &account))
    }

    fn refresh_session(&mut self, refresh: &RefreshSession) -> Result<Outcome, ApplyError> {
        let before = self.tables.session(refresh.account, refresh.session)?;
        let before = before.filter(|session| session.expires_ms > self.now_ms);
        let before = before.ok_or(Refusal::UnknownSession)?;
        let account = self.account(refresh.account)?;
        let mut session = before.clone();
        if refresh.presented == session.refresh {
            session.exchanged = Some(refresh.presented);
            session.refreshed_ms = self.now_ms;
            session.expires_ms = self.now_ms.saturating_add(refresh.lifetimes.refresh_ms);
        } else {
            let again = session.exchanged == Some(refresh.presented);
            if !again || self.now_ms > session.refreshed_ms.saturating_add(REFRESH_GRACE_MS) {
                self.revoke_session(&session)?;
                return Ok(Outcome::Reused);
            }
        }
        // A retried refresh derives the same new token, unless it reached a node with a different key. In
        // that case the token from the retry replaces the first one.
        session.refresh = refresh.next;
        session.access_until_ms =
            session.access_until_ms.max(self.now_ms.saturating_add(refresh.lifetimes.access_ms));
        self.tables.put_session(&session, Some(&before))?;
        Ok(session_outcome(&session, &account))
    }

    fn end_session(&mut self, account: AccountId, id: SessionId) -> Result<Outcome, ApplyError> {
        let Some(session) = self.tables.session(account, id)? else { return Ok(Outcome::Ended { count: 0 }) };
        self.revoke_session(&session)?;
        Ok(Outcome::Ended { count: 1 })
    }

    fn end_all_sessions(&mut self, account: AccountId, except: Option<SessionId>) -> Result<u32, FatalError> {
        let mut count = 0;
        for session in self.tables.sessions(account)? {
            if Some(session.id) != except {
                self.revoke_session(&session)?;
                count += 1;
            }
        }
        Ok(count)
    }

    fn revoke_session(&mut self, session: &Session) -> Result<(), FatalError> {
        self.tables.remove_session(session)?;
        let until_ms = session.access_until_ms;
        if until_ms > self.now_ms {
            self.tables.put_revocation(session.id, until_ms)?;
            self.changes.push(Change::SessionEnded { session: session.id, until_ms });
        }
        Ok(())
    }

    /// Deletes expired sessions and revocations. This has no visible effect, because expired records are
    /// ignored everywhere.
    fn sweep_expired_sessions(&mut self) -> Result<(), FatalError> {
        for session in self.tables.expired_sessions(self.now_ms, SWEEP_BATCH_MAX)? {
            // With valid settings, an access token expires before its session. `end` revokes any token that
            // is still valid.
            self.revoke_session(&session)?;
        }
        self.tables.sweep_revocations(self.now_ms, SWEEP_BATCH_MAX + SESSIONS_MAX)
    }

    // Orders.

    fn index_order(&mut self, account: AccountId, order: OrderId) -> Result<Outcome, ApplyError> {
        self.tables.put_order(account, order)?;
        if self.tables.account(account)?.is_none() {
            // The account was deleted while the order was in progress.
            self.tables.put_deletion(account, self.now_ms)?;
            self.changes.push(Change::DeletionUnfinished(account));
        }
        Ok(Outcome::Noted)
    }

    fn finish_deletion(
        &mut self,
        account: AccountId,
        orders: &[OrderId],
        reviews: &[EventId],
    ) -> Result<Outcome, ApplyError> {
        if orders.len().max(reviews.len()) > DELETION_BATCH_MAX {
            return Err(Refusal::TooManyOrders.into());
        }
        // The account still exists, so nothing was anonymized.
        if self.tables.account(account)?.is_some() {
            return Ok(Outcome::Noted);
        }
        for order in orders {
            self.tables.remove_order(account, *order)?;
        }
        for event in reviews {
            self.tables.open_follows()?.remove_review(account, *event)?;
        }
        if !self.tables.has_orders_or_reviews(account)? {
            self.tables.remove_deletion(account)?;
        }
        Ok(Outcome::Noted)
    }

    // Reviews and follows.

    fn record_review(&mut self, account: AccountId, event: EventId) -> Result<Outcome, ApplyError> {
        self.tables.open_follows()?.record_review(account, event)?;
        if self.tables.account(account)?.is_none() {
            // The account was deleted while the review was being submitted.
            self.tables.put_deletion(account, self.now_ms)?;
            self.changes.push(Change::DeletionUnfinished(account));
        }
        Ok(Outcome::Noted)
    }

    fn add_follow(
        &mut self,
        account: AccountId,
        what: &FollowTarget,
        language: &str,
    ) -> Result<Outcome, ApplyError> {
        self.account(account)?;
        let mut likes = self.tables.open_follows()?;
        if !likes.can_follow(account, what)? {
            return Err(Refusal::TooManyFollows.into());
        }
        let follow = Follow { what: what.clone(), since_ms: self.now_ms, language: language.to_owned() };
        likes.put_follow(account, &follow)?;
        Ok(Outcome::Noted)
    }

    // Shared helpers.

    fn account(&self, id: AccountId) -> Result<Account, ApplyError> {
        self.tables.account(id)?.ok_or_else(|| Refusal::UnknownAccount.into())
    }

    fn account_at_version(&self, id: AccountId, version: Option<u64>) -> Result<Account, ApplyError> {
        let account = self.account(id)?;
        match version {
            Some(version) if version != account.version => {
                Err(Refusal::Stale { version: account.version }.into())
            }
            Some(_) | None => Ok(account),
        }
    }

    fn checked_credential(&self, id: AccountId, number: Option<u64>) -> Result<Credential, ApplyError> {
        let credential = self
            .tables
            .credential(id)?
            .ok_or_else(|| FatalError::Contradiction { what: "an account without a password".to_owned() })?;
        match number {
            Some(number) if number != credential.number => Err(Refusal::CredentialChanged.into()),
            Some(_) | None => Ok(credential),
        }
    }

    /// Returns the case-folded e-mail address, or refuses if another account holds it.
    fn check_email_available(
        &self,
        email: &EmailAddress,
        of: Option<AccountId>,
    ) -> Result<String, ApplyError> {
        let folded = email.folded();
        let Some(holder) = self.tables.email_owner(&folded)?.filter(|holder| Some(*holder) != of) else {
            return Ok(folded);
        };
        match self
            .tables
            .account(holder)?
            .is_some_and(|holder| holder.has_released_email(&folded, self.now_ms))
        {
            true => Ok(folded),
            false => Err(Refusal::EmailTaken.into()),
        }
    }
}

fn session_outcome(session: &Session, account: &Account) -> Outcome {
    Outcome::Session(SessionGrant {
        account: session.account,
        session: session.id,
        roles: account.roles,
        access_until_ms: session.access_until_ms,
        expires_ms: session.expires_ms,
        has_second_factor: account.has_second_factor,
    })
}
