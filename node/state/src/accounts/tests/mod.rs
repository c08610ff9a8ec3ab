//! Scenario tests for the accounts component.

mod second_factor;

use std::sync::Arc;

use marquee_config::{ByteSize, PasswordCost};
use marquee_ledger::{AccountId, EventId, LogPosition, OrderId, VenueId};
use marquee_replication::Level;
use redb::ReadableDatabase as _;

use super::command::{
    Change, Command, CreateAccount, OpenSession, Outcome, REFRESH_GRACE_MS, RefreshSession, Refusal,
    SESSIONS_MAX, SessionGrant, TokenLifetimes, UpdateAccount, ZipChange,
};
use super::component::Accounts;
use super::email::EmailAddress;
use super::email_state::{EmailState, REVERT_WINDOW_MS};
use super::entity::{Account, Session};
use super::follows::FollowTarget;
use super::passwords::{Password, PasswordHash};
use super::refresh_token::RefreshHash;
use super::revocations::Revocations;
use super::roles::{Role, Roles};
use super::tables::{OperatorCache, PendingDeletion, Snapshot};
use super::tokens::SessionId;
use super::user_agent::UserAgent;
use crate::component::{Component, EntryContext, NoDependencies};
use crate::levels;

const NOW_MS: u64 = 1_796_083_200_000;
const LIFETIMES: TokenLifetimes = TokenLifetimes { access_ms: 900_000, refresh_ms: 86_400_000 };

struct Fixture {
    state: redb::Database,
    part: Accounts,
    revocations: Arc<Revocations>,
    now_ms: u64,
    level: Level,
    changes: Vec<Change>,
}

impl Fixture {
    fn new() -> Self {
        let state =
            redb::Database::builder().create_with_backend(redb::backends::InMemoryBackend::new()).unwrap();
        let revocations = Arc::new(Revocations::default());
        let mut bench = Self {
            state,
            part: Accounts::new("g1", Arc::clone(&revocations)),
            revocations,
            now_ms: NOW_MS,
            level: Level::FIRST,
            changes: Vec::new(),
        };
        bench.reopen();
        bench
    }

    /// Simulates a node restart.
    fn reopen(&mut self) {
        self.revocations = Arc::new(Revocations::default());
        self.part = Accounts::new("g1", Arc::clone(&self.revocations));
        let write = self.state.begin_write().unwrap();
        self.part.open(&write, &mut Vec::new()).unwrap();
        write.commit().unwrap();
    }

    #[allow(clippy::needless_pass_by_value, reason = "stories read better without ampersands")]
    fn apply_command(&mut self, command: Command) -> Result<Outcome, Refusal> {
        // Commands must round-trip through the log encoding.
        let bytes = rmp_serde::to_vec(&command).unwrap();
        let command: Command = rmp_serde::from_slice(&bytes).unwrap();
        let write = self.state.begin_write().unwrap();
        let at = LogPosition { index: 1, now_ms: self.now_ms };
        self.changes.clear();
        let mut entry = EntryContext {
            state: &write,
            at,
            level: self.level,
            sales: &mut NoDependencies,
            residents: &NoDependencies,
        };
        let answer = self.part.apply(&mut entry, &command, &mut self.changes).unwrap();
        write.commit().unwrap();
        self.revocations.apply_changes(&self.changes, self.now_ms);
        let bytes = rmp_serde::to_vec(&answer).unwrap();
        assert_eq!(rmp_serde::from_slice::<Result<Outcome, Refusal>>(&bytes).unwrap(), answer);
        answer
    }

    fn with_snapshot<T>(&self, read: impl FnOnce(Snapshot<'_>) -> T) -> T {
        let state = self.state.begin_read().unwrap();
        read(Snapshot::new(&state, "g1"))
    }

    fn account(&self, id: AccountId) -> Option<Account> {
        self.with_snapshot(|accounts| accounts.account(id).unwrap())
    }

    fn account_by_email(&self, folded: &str) -> Option<AccountId> {
        let now_ms = self.now_ms;
        self.with_snapshot(|accounts| accounts.account_by_email(folded, now_ms).unwrap())
            .map(|account| account.id)
    }

    fn sessions(&self, account: AccountId) -> Vec<Session> {
        self.with_snapshot(|accounts| accounts.sessions(account).unwrap())
    }

    fn orders(&self, account: AccountId, before: Option<OrderId>, limit: usize) -> Vec<OrderId> {
        self.with_snapshot(|accounts| accounts.orders(account, before, limit).unwrap())
    }

    fn deletions(&self) -> Vec<PendingDeletion> {
        self.with_snapshot(|accounts| accounts.unfinished_deletions(10).unwrap())
    }

    fn create_account(&mut self, email: &str) -> AccountId {
        match self.apply_command(create_command(email)) {
            Ok(Outcome::Created(id)) => id,
            other => panic!("not created: {other:?}"),
        }
    }

    fn open_session(
        &mut self,
        account: AccountId,
        session: u128,
        refresh: u8,
    ) -> Result<SessionGrant, Refusal> {
        expect_session(
            self.apply_command(Command::OpenSession(open_session_args(account, session, refresh)))?,
        )
    }

    fn refresh_session(
        &mut self,
        account: AccountId,
        session: u128,
        from: u8,
        to: u8,
    ) -> Result<Outcome, Refusal> {
        self.apply_command(Command::RefreshSession(RefreshSession {
            account,
            session: SessionId(session),
            presented: RefreshHash::from_repeated_byte(from),
            next: RefreshHash::from_repeated_byte(to),
            lifetimes: LIFETIMES,
        }))
    }

    fn is_revoked(&self, session: u128) -> bool {
        self.revocations.contains(SessionId(session))
    }
}

fn create_command(email: &str) -> Command {
    Command::Create(CreateAccount {
        shard: 0,
        email: email.parse().unwrap(),
        name: "Ann Archer".parse().unwrap(),
        zip: Some("94612".parse().unwrap()),
        roles: Roles::default(),
        password: password_hash(),
    })
}

fn password_hash() -> PasswordHash {
    let cost = PasswordCost { memory: ByteSize::kib(64), iterations: 1, parallelism: 1 };
    PasswordHash::from_password(&Password::new("correct horse"), &cost).unwrap()
}

fn open_session_args(account: AccountId, session: u128, refresh: u8) -> OpenSession {
    OpenSession {
        account,
        credential: 1,
        session: SessionId(session),
        refresh: RefreshHash::from_repeated_byte(refresh),
        lifetimes: LIFETIMES,
        rehash: None,
        agent: UserAgent::new(b"curl/8.5.0"),
        code: None,
    }
}

#[allow(clippy::needless_pass_by_value, reason = "stories read better without ampersands")]
fn expect_session(outcome: Outcome) -> Result<SessionGrant, Refusal> {
    if let Outcome::Session(continued) = outcome { Ok(continued) } else { panic!("no session: {outcome:?}") }
}

fn empty_update(account: AccountId) -> UpdateAccount {
    UpdateAccount {
        account,
        version: None,
        credential: None,
        email: None,
        name: None,
        zip: None,
        password: None,
        keep: None,
        next_email: None,
    }
}

const UNKNOWN_ACCOUNT: AccountId = AccountId(99);

#[test]
fn email_address_is_unique_ignoring_case() {
    let mut bench = Fixture::new();
    let ann = bench.create_account("Ann@Example.com");
    assert_eq!((ann.millis(), ann.partition()), (NOW_MS, 0));
    assert_eq!(bench.changes, [Change::Account(ann)]);
    let account = bench.account(ann).unwrap();
    assert_eq!((account.version, account.email.as_str()), (1, "Ann@Example.com"));
    assert_eq!(bench.apply_command(create_command("ANN@example.COM")), Err(Refusal::EmailTaken));
    assert!(bench.changes.is_empty());
    let bob = bench.create_account("bob@example.com");
    assert_ne!(ann, bob);
    assert_eq!(bench.account_by_email("ann@example.com"), Some(ann));

    let email = Some("BOB@EXAMPLE.COM".parse().unwrap());
    let taken =
        UpdateAccount { email: email.clone(), name: Some("Eve".parse().unwrap()), ..empty_update(ann) };
    assert_eq!(bench.apply_command(Command::Update(taken)), Err(Refusal::EmailTaken));
    assert_eq!(bench.account(ann), Some(account), "a rejected update changes nothing");
    let own = UpdateAccount { email, ..empty_update(bob) };
    assert_eq!(
        bench.apply_command(Command::Update(own)),
        Ok(Outcome::Updated { version: 2 }),
        "an account can change the case of its own e-mail address"
    );

    let moved = UpdateAccount { email: Some("ann@other.example".parse().unwrap()), ..empty_update(ann) };
    assert_eq!(bench.apply_command(Command::Update(moved)), Ok(Outcome::Updated { version: 2 }));
    assert_eq!(bench.account_by_email("ann@example.com"), None);
    assert_ne!(bench.create_account("ann@example.com"), ann, "the e-mail address is available again");
}

#[test]
fn update_checks_version_and_changes_only_given_fields() {
    let mut bench = Fixture::new();
    let ann = bench.create_account("ann@example.com");
    bench.now_ms += 5;
    let name = UpdateAccount { version: Some(1), name: Some("Anne".parse().unwrap()), ..empty_update(ann) };
    assert_eq!(bench.apply_command(Command::Update(name.clone())), Ok(Outcome::Updated { version: 2 }));
    assert_eq!(bench.apply_command(Command::Update(name)), Err(Refusal::Stale { version: 2 }));
    let account = bench.account(ann).unwrap();
    assert_eq!((account.name.as_str(), account.created_ms, account.updated_ms), ("Anne", NOW_MS, NOW_MS + 5));
    assert!(account.zip.is_some());
    let no_zip = UpdateAccount { zip: Some(ZipChange::Removed), ..empty_update(ann) };
    assert_eq!(bench.apply_command(Command::Update(no_zip)), Ok(Outcome::Updated { version: 3 }));
    assert_eq!(bench.account(ann).unwrap().zip, None);
    assert_eq!(
        bench.apply_command(Command::Update(empty_update(UNKNOWN_ACCOUNT))),
        Err(Refusal::UnknownAccount)
    );
}

#[test]
fn session_records_its_user_agent() {
    let mut bench = Fixture::new();
    let ann = bench.create_account("ann@example.com");
    bench.open_session(ann, 1, 1).unwrap();
    assert_eq!(bench.sessions(ann)[0].agent.client_name(), Some("curl"));
    // Records written before sessions had a user agent still decode.
    let session = bench.sessions(ann).remove(0);
    let before = (
        session.id,
        session.account,
        session.refresh,
        session.exchanged,
        session.opened_ms,
        session.refreshed_ms,
        session.expires_ms,
        session.access_until_ms,
    );
    let read: Session = rmp_serde::from_slice(&rmp_serde::to_vec(&before).unwrap()).unwrap();
    assert_eq!(read, Session { agent: UserAgent::default(), ..session });
}

#[test]
fn a_changed_password_ends_the_other_sessions() {
    let mut bench = Fixture::new();
    let ann = bench.create_account("ann@example.com");
    for session in 1..=3 {
        bench.open_session(ann, session, 1).unwrap();
    }
    let change = UpdateAccount {
        credential: Some(1),
        password: Some(password_hash()),
        keep: Some(SessionId(2)),
        ..empty_update(ann)
    };
    assert_eq!(bench.apply_command(Command::Update(change.clone())), Ok(Outcome::Updated { version: 2 }));
    assert_eq!(bench.sessions(ann).iter().map(|session| session.id.0).collect::<Vec<_>>(), [2]);
    assert!(bench.is_revoked(1) && !bench.is_revoked(2) && bench.is_revoked(3));
    assert_eq!(bench.apply_command(Command::Update(change)), Err(Refusal::CredentialChanged));
    assert_eq!(
        bench.open_session(ann, 4, 1),
        Err(Refusal::CredentialChanged),
        "the password was verified before it changed"
    );
    let delete = Command::Delete { account: ann, version: None, credential: Some(1) };
    assert_eq!(bench.apply_command(delete), Err(Refusal::CredentialChanged));
}

#[test]
fn rehash_keeps_the_credential_number() {
    let mut bench = Fixture::new();
    let ann = bench.create_account("ann@example.com");
    let before = bench.with_snapshot(|accounts| accounts.credential(ann).unwrap()).unwrap();
    let rehash = Some(password_hash());
    bench
        .apply_command(Command::OpenSession(OpenSession {
            rehash: rehash.clone(),
            ..open_session_args(ann, 1, 1)
        }))
        .unwrap();
    let after = bench.with_snapshot(|accounts| accounts.credential(ann).unwrap()).unwrap();
    assert_eq!(after.number, before.number);
    assert_eq!(Some(after.password), rehash);
    assert!(bench.open_session(ann, 2, 1).is_ok());
}

#[test]
fn refresh_token_is_single_use_after_the_grace_period() {
    let mut bench = Fixture::new();
    let ann = bench.create_account("ann@example.com");
    let opened = bench.open_session(ann, 7, 1).unwrap();
    assert_eq!((opened.access_until_ms, opened.expires_ms), (NOW_MS + 900_000, NOW_MS + 86_400_000));
    bench.now_ms += 1_000_000;
    let second = expect_session(bench.refresh_session(ann, 7, 1, 2).unwrap()).unwrap();
    assert_eq!(second.expires_ms, bench.now_ms + 86_400_000, "each refresh extends the session");

    // The response was lost, so the client retries.
    bench.now_ms += REFRESH_GRACE_MS;
    let again = expect_session(bench.refresh_session(ann, 7, 1, 2).unwrap()).unwrap();
    assert_eq!((again.session, again.expires_ms), (second.session, second.expires_ms));
    assert_eq!(bench.sessions(ann)[0].access_until_ms, again.access_until_ms);

    // After the grace period, reuse means that the token was stolen.
    bench.now_ms += 1;
    assert_eq!(bench.refresh_session(ann, 7, 1, 2), Ok(Outcome::Reused));
    let ended = Change::SessionEnded { session: SessionId(7), until_ms: again.access_until_ms };
    assert_eq!(bench.changes, [ended]);
    assert!(bench.sessions(ann).is_empty() && bench.is_revoked(7));
    assert_eq!(
        bench.refresh_session(ann, 7, 2, 3),
        Err(Refusal::UnknownSession),
        "reuse also invalidates the newest token"
    );
}

#[test]
fn older_refresh_token_ends_the_session_within_the_grace_period() {
    let mut bench = Fixture::new();
    let ann = bench.create_account("ann@example.com");
    bench.open_session(ann, 7, 1).unwrap();
    bench.refresh_session(ann, 7, 1, 2).unwrap();
    bench.refresh_session(ann, 7, 2, 3).unwrap();
    assert_eq!(bench.refresh_session(ann, 7, 1, 2), Ok(Outcome::Reused));
    bench.open_session(ann, 8, 1).unwrap();
    assert_eq!(
        bench.refresh_session(ann, 8, 77, 78),
        Ok(Outcome::Reused),
        "a forged token also counts as reuse"
    );
    assert!(bench.is_revoked(7) && bench.is_revoked(8));
}

#[test]
fn sessions_belong_to_their_account() {
    let mut bench = Fixture::new();
    let ann = bench.create_account("ann@example.com");
    let bob = bench.create_account("bob@example.com");
    bench.open_session(ann, 7, 1).unwrap();
    assert_eq!(bench.refresh_session(bob, 7, 1, 2), Err(Refusal::UnknownSession));
    let end = |account| Command::EndSession { account, session: SessionId(7) };
    assert_eq!(bench.apply_command(end(bob)), Ok(Outcome::Ended { count: 0 }));
    assert_eq!(bench.sessions(ann).len(), 1);
    assert_eq!(bench.apply_command(end(ann)), Ok(Outcome::Ended { count: 1 }));
    assert_eq!(bench.apply_command(end(ann)), Ok(Outcome::Ended { count: 0 }), "repeated");
    assert_eq!(bench.open_session(UNKNOWN_ACCOUNT, 1, 1), Err(Refusal::UnknownAccount));
}

#[test]
fn session_limit_ends_the_least_recently_used() {
    let mut bench = Fixture::new();
    let ann = bench.create_account("ann@example.com");
    for session in 0..SESSIONS_MAX as u128 {
        bench.now_ms += 1;
        bench.open_session(ann, session, 1).unwrap();
    }
    bench.now_ms += 1;
    bench.refresh_session(ann, 0, 1, 2).unwrap();
    bench.open_session(ann, 100, 1).unwrap();
    let ids: Vec<_> = bench.sessions(ann).iter().map(|session| session.id.0).collect();
    assert_eq!(ids.len(), SESSIONS_MAX);
    assert!(ids.contains(&0) && !ids.contains(&1) && ids.contains(&100));
    assert!(bench.is_revoked(1));

    let all_but = Command::EndSessions { account: ann, except: Some(SessionId(100)) };
    assert_eq!(bench.apply_command(all_but), Ok(Outcome::Ended { count: SESSIONS_MAX as u32 - 1 }));
    assert_eq!(bench.sessions(ann).len(), 1);
    let unknown = Command::EndSessions { account: UNKNOWN_ACCOUNT, except: None };
    assert_eq!(bench.apply_command(unknown), Err(Refusal::UnknownAccount));
}

#[test]
fn expired_sessions_are_rejected_and_cleaned_up() {
    let mut bench = Fixture::new();
    let ann = bench.create_account("ann@example.com");
    for session in 0..10 {
        bench.open_session(ann, session, 1).unwrap();
    }
    bench.now_ms += LIFETIMES.refresh_ms;
    assert_eq!(bench.refresh_session(ann, 9, 1, 2), Err(Refusal::UnknownSession));
    assert_eq!(bench.sessions(ann).len(), 2, "one command removes eight expired sessions");
    bench.create_account("bob@example.com");
    assert!(bench.sessions(ann).is_empty());
    assert!(!bench.is_revoked(0), "their access tokens expired long ago");
}

#[test]
fn revocations_survive_a_restart() {
    let mut bench = Fixture::new();
    let ann = bench.create_account("ann@example.com");
    bench.open_session(ann, 7, 1).unwrap();
    bench.apply_command(Command::EndSession { account: ann, session: SessionId(7) }).unwrap();
    bench.reopen();
    assert!(bench.is_revoked(7));
    bench.now_ms += LIFETIMES.access_ms;
    bench.create_account("bob@example.com");
    bench.reopen();
    assert!(!bench.is_revoked(7), "its access tokens have already expired");
}

#[test]
fn losing_a_role_ends_all_sessions() {
    let mut bench = Fixture::new();
    let ann = bench.create_account("ann@example.com");
    bench.open_session(ann, 7, 1).unwrap();
    let set = |roles, version| Command::SetRoles { account: ann, version, roles };
    let organizer = Roles::default().with(Role::Organizer);
    assert_eq!(bench.apply_command(set(organizer, Some(1))), Ok(Outcome::Updated { version: 2 }));
    let next = expect_session(bench.refresh_session(ann, 7, 1, 2).unwrap()).unwrap();
    assert!(next.roles.contains(Role::Organizer), "the next refresh picks up the new role");
    assert_eq!(bench.apply_command(set(Roles::default(), Some(1))), Err(Refusal::Stale { version: 2 }));
    assert!(!bench.is_revoked(7));
    assert_eq!(bench.apply_command(set(Roles::default(), None)), Ok(Outcome::Updated { version: 3 }));
    assert!(bench.is_revoked(7) && bench.sessions(ann).is_empty());
    let unknown = Command::SetRoles { account: UNKNOWN_ACCOUNT, version: None, roles: organizer };
    assert_eq!(bench.apply_command(unknown), Err(Refusal::UnknownAccount));
}

#[test]
fn orders_are_listed_latest_first_page_by_page() {
    let mut bench = Fixture::new();
    let ann = bench.create_account("ann@example.com");
    let bob = bench.create_account("bob@example.com");
    let index = |account, order| Command::IndexOrder { account, order: OrderId(order) };
    for order in [5, 3, 9, 5] {
        assert_eq!(bench.apply_command(index(ann, order)), Ok(Outcome::Noted));
    }
    bench.apply_command(index(bob, 7)).unwrap();
    assert_eq!(bench.orders(ann, None, 10), [OrderId(9), OrderId(5), OrderId(3)]);
    assert_eq!(bench.orders(ann, None, 2), [OrderId(9), OrderId(5)]);
    assert_eq!(bench.orders(ann, Some(OrderId(5)), 2), [OrderId(3)]);
    assert!(bench.deletions().is_empty());
}

#[test]
fn deletion_removes_personal_data_and_queues_orders_for_anonymization() {
    let mut bench = Fixture::new();
    let ann = bench.create_account("ann@example.com");
    bench.open_session(ann, 7, 1).unwrap();
    for order in 1..=3 {
        bench.apply_command(Command::IndexOrder { account: ann, order: OrderId(order) }).unwrap();
    }
    let delete = |version| Command::Delete { account: ann, version, credential: None };
    assert_eq!(bench.apply_command(delete(Some(9))), Err(Refusal::Stale { version: 1 }));
    assert_eq!(bench.apply_command(delete(Some(1))), Ok(Outcome::Deleted));
    assert!(bench.changes.contains(&Change::DeletionUnfinished(ann)));
    assert_eq!((bench.account(ann), bench.account_by_email("ann@example.com")), (None, None));
    assert_eq!(bench.with_snapshot(|accounts| accounts.credential(ann).unwrap()), None);
    assert!(bench.sessions(ann).is_empty() && bench.is_revoked(7));
    assert_eq!(bench.apply_command(delete(None)), Err(Refusal::UnknownAccount));
    assert_eq!(bench.refresh_session(ann, 7, 1, 2), Err(Refusal::UnknownSession));

    let orders: Vec<_> = (1..=3).map(OrderId).collect();
    let unfinished =
        PendingDeletion { account: ann, deleted_ms: NOW_MS, orders: orders.clone(), reviews: vec![] };
    assert_eq!(bench.deletions(), [unfinished]);
    let finish = |orders: &[OrderId]| Command::FinishDeletion {
        account: ann,
        orders: orders.to_vec(),
        reviews: Vec::new(),
    };
    assert_eq!(bench.apply_command(finish(&orders[..2])), Ok(Outcome::Noted));
    assert_eq!(bench.deletions()[0].orders, orders[2..]);
    assert_eq!(bench.apply_command(finish(&orders)), Ok(Outcome::Noted));
    assert!(bench.deletions().is_empty() && bench.orders(ann, None, 9).is_empty());

    // An order that was in progress during the deletion.
    bench.apply_command(Command::IndexOrder { account: ann, order: OrderId(4) }).unwrap();
    assert_eq!(bench.changes, [Change::DeletionUnfinished(ann)]);
    assert_eq!(bench.deletions()[0].orders, [OrderId(4)]);
    bench.apply_command(finish(&[OrderId(4)])).unwrap();
    assert!(bench.deletions().is_empty());
    assert_eq!(bench.apply_command(finish(&vec![OrderId(1); 201])), Err(Refusal::TooManyOrders));
}

#[test]
fn finish_deletion_keeps_the_orders_of_an_existing_account() {
    let mut bench = Fixture::new();
    let ann = bench.create_account("ann@example.com");
    bench.apply_command(Command::IndexOrder { account: ann, order: OrderId(1) }).unwrap();
    let finish =
        Command::FinishDeletion { account: ann, orders: vec![OrderId(1)], reviews: vec![EventId(1)] };
    assert_eq!(bench.apply_command(finish), Ok(Outcome::Noted));
    assert_eq!(bench.orders(ann, None, 9), [OrderId(1)]);
}

#[test]
fn follows_are_deduplicated_and_deleted_with_the_account() {
    let mut bench = Fixture::new();
    let ann = bench.create_account("ann@example.com");
    let performer = |name: &str| FollowTarget::Performer(name.parse().unwrap());
    let follow =
        |what: &FollowTarget| Command::Follow { account: ann, what: what.clone(), language: String::new() };
    let listed = |bench: &Fixture| {
        let follows = bench.with_snapshot(|accounts| accounts.follows(ann).unwrap());
        follows.into_iter().map(|follow| follow.what).collect::<Vec<_>>()
    };
    let all = [FollowTarget::Event(EventId(7)), FollowTarget::Venue(VenueId(3)), performer("Beyoncé")];
    for what in all.iter().rev().chain([&performer("beyonce")]) {
        assert_eq!(bench.apply_command(follow(what)), Ok(Outcome::Noted));
    }
    assert_eq!(listed(&bench), all);
    bench.apply_command(Command::Unfollow { account: ann, what: performer("BEYONCE") }).unwrap();
    assert_eq!(listed(&bench), all[..2]);

    for event in 100..598 {
        bench.apply_command(follow(&FollowTarget::Event(EventId(event)))).unwrap();
    }
    assert_eq!(bench.apply_command(follow(&performer("One more"))), Err(Refusal::TooManyFollows));
    assert_eq!(bench.apply_command(follow(&all[0])), Ok(Outcome::Noted), "following again is accepted");

    bench.apply_command(Command::Delete { account: ann, version: None, credential: None }).unwrap();
    assert!(listed(&bench).is_empty() && bench.deletions().is_empty());
    assert_eq!(bench.apply_command(follow(&all[0])), Err(Refusal::UnknownAccount));
}

#[test]
fn deletion_is_unfinished_until_reviews_are_removed() {
    let mut bench = Fixture::new();
    let ann = bench.create_account("ann@example.com");
    let note = |event| Command::NoteReview { account: ann, event: EventId(event) };
    bench.apply_command(note(7)).unwrap();
    bench.apply_command(Command::Delete { account: ann, version: None, credential: None }).unwrap();
    assert_eq!(bench.deletions()[0].reviews, [EventId(7)]);
    let finish =
        |event| Command::FinishDeletion { account: ann, orders: vec![], reviews: vec![EventId(event)] };
    bench.apply_command(finish(7)).unwrap();
    assert!(bench.deletions().is_empty());

    // A review that was being submitted during the deletion.
    bench.apply_command(note(8)).unwrap();
    assert_eq!(bench.changes, [Change::DeletionUnfinished(ann)]);
    bench.apply_command(finish(8)).unwrap();
    assert!(bench.deletions().is_empty());
}

fn parse_email(text: &str) -> EmailAddress {
    text.parse().unwrap()
}

fn verify_email_command(account: AccountId, email: &str) -> Command {
    Command::ProveAddress { account, email: parse_email(email) }
}

fn revert_email_command(account: AccountId, email: &str) -> Command {
    Command::KeepAddress { account, email: parse_email(email), password: password_hash() }
}

fn change_email_command(account: AccountId, email: &str) -> Command {
    Command::Update(UpdateAccount { next_email: Some(parse_email(email)), ..empty_update(account) })
}

#[test]
fn verification_is_idempotent_and_applies_to_one_address() {
    let mut bench = Fixture::new();
    let ann = bench.create_account("ann@example.com");
    assert!(!bench.account(ann).unwrap().address.is_proved);
    assert_eq!(bench.apply_command(verify_email_command(ann, "eve@example.com")), Err(Refusal::OtherAddress));
    for _again in 0..2 {
        assert_eq!(
            bench.apply_command(verify_email_command(ann, "Ann@example.com")),
            Ok(Outcome::Updated { version: 2 })
        );
    }
    assert!(bench.account(ann).unwrap().address.is_proved);
    let same = UpdateAccount { email: Some(parse_email("ANN@example.com")), ..empty_update(ann) };
    bench.apply_command(Command::Update(same)).unwrap();
    assert!(
        bench.account(ann).unwrap().address.is_proved,
        "the address is verified regardless of its spelling"
    );
    let other = UpdateAccount { email: Some(parse_email("ann@example.org")), ..empty_update(ann) };
    bench.apply_command(Command::Update(other)).unwrap();
    assert!(!bench.account(ann).unwrap().address.is_proved);
}

#[test]
fn new_address_applies_once_verified_and_old_one_is_reserved_for_a_week() {
    let mut bench = Fixture::new();
    let ann = bench.create_account("ann@example.com");
    let bob = bench.create_account("bob@example.com");
    assert_eq!(bench.apply_command(change_email_command(ann, "Bob@example.com")), Err(Refusal::EmailTaken));
    bench.apply_command(change_email_command(ann, "ann@example.org")).unwrap();
    assert_eq!(bench.account(ann).unwrap().email, parse_email("ann@example.com"));
    assert_eq!(
        bench.account_by_email("ann@example.org"),
        None,
        "the unverified address belongs to no account yet"
    );

    bench.apply_command(verify_email_command(ann, "ann@example.org")).unwrap();
    let account = bench.account(ann).unwrap();
    assert_eq!((account.email, account.address.next), (parse_email("ann@example.org"), None));
    assert_eq!(
        ["ann@example.com", "ann@example.org"].map(|email| bench.account_by_email(email)),
        [Some(ann); 2]
    );
    assert_eq!(bench.apply_command(create_command("ann@example.com")), Err(Refusal::EmailTaken));
    assert_eq!(bench.apply_command(change_email_command(bob, "ann@example.com")), Err(Refusal::EmailTaken));

    bench.now_ms += REVERT_WINDOW_MS;
    assert_eq!(bench.account_by_email("ann@example.com"), None);
    assert_eq!(bench.apply_command(revert_email_command(ann, "ann@example.com")), Err(Refusal::OtherAddress));
    let eve = bench.create_account("ann@example.com");
    bench.apply_command(Command::Delete { account: ann, version: None, credential: None }).unwrap();
    assert_eq!(
        bench.account_by_email("ann@example.com"),
        Some(eve),
        "deleting Ann does not release her former address, which Eve now has"
    );
    assert_eq!(bench.account_by_email("ann@example.org"), None);
}

#[test]
fn respelling_an_address_leaves_the_previous_one_with_its_new_holder() {
    for (level, is_kept) in [(Level(12), false), (levels::UNCLAIMED_ACCOUNTS, true)] {
        let mut bench = Fixture::new();
        bench.level = level;
        let ann = bench.create_account("ann@example.com");
        bench.apply_command(verify_email_command(ann, "ann@example.com")).unwrap();
        bench.apply_command(change_email_command(ann, "ann@example.org")).unwrap();
        bench.apply_command(verify_email_command(ann, "ann@example.org")).unwrap();
        bench.now_ms += REVERT_WINDOW_MS;
        let eve = bench.create_account("ann@example.com");
        let respelled = UpdateAccount { email: Some(parse_email("Ann@example.org")), ..empty_update(ann) };
        bench.apply_command(Command::Update(respelled)).unwrap();
        assert_eq!(bench.account_by_email("ann@example.com"), is_kept.then_some(eve), "{level:?}");
        assert_eq!(bench.account_by_email("ann@example.org"), Some(ann));
    }
}

#[test]
fn owner_of_the_original_address_can_undo_a_takeover() {
    let mut bench = Fixture::new();
    let ann = bench.create_account("ann@example.com");
    bench.open_session(ann, 1, 1).unwrap();
    assert_eq!(
        bench.apply_command(revert_email_command(ann, "ann@example.com")),
        Err(Refusal::OtherAddress),
        "there is no address change to revert"
    );
    // Cancel a pending change.
    bench.apply_command(change_email_command(ann, "eve@example.org")).unwrap();
    bench.apply_command(revert_email_command(ann, "ann@example.com")).unwrap();
    assert!(bench.is_revoked(1) && bench.sessions(ann).is_empty());
    assert_eq!(bench.apply_command(verify_email_command(ann, "eve@example.org")), Err(Refusal::OtherAddress));
    let stale = OpenSession { credential: 1, ..open_session_args(ann, 2, 1) };
    assert_eq!(bench.apply_command(Command::OpenSession(stale)), Err(Refusal::CredentialChanged));

    // Revert a completed change, even after several in a row.
    for next in ["eve@example.org", "mallory@example.org"] {
        bench.apply_command(change_email_command(ann, next)).unwrap();
        bench.apply_command(verify_email_command(ann, next)).unwrap();
    }
    assert_eq!(bench.apply_command(revert_email_command(ann, "eve@example.org")), Err(Refusal::OtherAddress));
    bench.apply_command(revert_email_command(ann, "ann@example.com")).unwrap();
    let account = bench.account(ann).unwrap();
    assert_eq!(account.email, parse_email("ann@example.com"));
    assert_eq!(account.address, EmailState { is_proved: true, ..EmailState::default() });
    assert_eq!(bench.account_by_email("mallory@example.org"), None);
    assert_eq!(
        bench.apply_command(revert_email_command(ann, "ann@example.com")),
        Err(Refusal::OtherAddress),
        "the link works only once"
    );
}

#[test]
fn default_address_state_keeps_the_old_encoding() {
    let mut bench = Fixture::new();
    let ann = bench.create_account("ann@example.com");
    let account = bench.account(ann).unwrap();
    let Account { id, version, created_ms, updated_ms, email, name, zip, roles, .. } = account.clone();
    let before = (id, version, created_ms, updated_ms, email, name, zip, roles);
    let bytes = rmp_serde::to_vec(&account).unwrap();
    assert_eq!(bytes, rmp_serde::to_vec(&before).unwrap());
    assert_eq!(rmp_serde::from_slice::<Account>(&bytes).unwrap(), account);
    for (command, level) in [
        (Command::Update(empty_update(ann)), Level::FIRST),
        (change_email_command(ann, "ann@example.org"), levels::EMAIL_VERIFICATION),
        (verify_email_command(ann, "ann@example.org"), levels::EMAIL_VERIFICATION),
        (revert_email_command(ann, "ann@example.org"), levels::EMAIL_VERIFICATION),
    ] {
        assert_eq!(marquee_schema::Stored::required_level(&command), level, "{command:?}");
    }
}

#[test]
fn refusal_codes_are_unique() {
    let all = [
        Refusal::UnknownAccount,
        Refusal::UnknownSession,
        Refusal::EmailTaken,
        Refusal::Stale { version: 1 },
        Refusal::CredentialChanged,
        Refusal::OtherAddress,
        Refusal::TooManyOrders,
        Refusal::TooManyFollows,
    ];
    let mut codes: Vec<_> = all.iter().map(Refusal::code).collect();
    codes.dedup();
    assert_eq!(codes, [1, 2, 10, 11, 12, 13, 20, 21]);
}

#[test]
fn cached_operators_follow_role_changes() {
    for level in [levels::EXTENSIONS, levels::BOUNDED_WORK] {
        let mut fixture = Fixture::new();
        let mut cache = OperatorCache::default();
        fixture.level = level;
        let ann = fixture.create_account("ann@example.org");
        let bob = fixture.create_account("bob@example.org");
        let operator = Roles::default().with(Role::Operator);
        for (account, roles, expected) in
            [(ann, operator, vec![ann]), (ann, Roles::default(), vec![]), (bob, operator, vec![bob])]
        {
            fixture.apply_command(Command::SetRoles { account, version: None, roles }).unwrap();
            let found =
                fixture.with_snapshot(|accounts| accounts.cached_operators(&mut cache, level).unwrap());
            assert_eq!(found, expected);
        }
    }
}
