//! Tests that apply commands to the support component in isolation.

use marquee_ledger::command::Secret;
use marquee_ledger::{AccountId, ConversationId, EventId, LogPosition};
use marquee_replication::Level;
use redb::{Database, ReadableDatabase as _};

use super::command::OpenConversation;
use super::entity::{
    CONVERSATION_LENGTH_MAX, CONVERSATIONS_PER_DAY_MAX, MESSAGES_PER_DAY_MAX, REQUESTER_MESSAGES_MAX,
    SUBJECT_CHARS_MAX, TEXT_CHARS_MAX,
};
use super::*;
use crate::component::{Component, EntryContext, NoDependencies};
use crate::levels;

const DAY_MS: u64 = 86_400_000;
const BEN: AccountId = AccountId::from_parts(1, 3, 1);
const CLEO: AccountId = AccountId::from_parts(1, 3, 2);

struct Fixture {
    state: Database,
    part: Support,
    now_ms: u64,
    index: u64,
    due: usize,
    level: Level,
}

fn new_conversation(name: &str, account: Option<AccountId>) -> OpenConversation {
    let requester = Requester {
        account,
        email: format!("{name}@example.org").parse().unwrap(),
        name: name.to_owned(),
        language: "en".to_owned(),
    };
    let subject = "No ticket".to_owned();
    let text = "I paid.".to_owned();
    OpenConversation {
        requester,
        secret: Secret(7),
        subject,
        order: None,
        event: None,
        text,
        is_mailed: true,
    }
}

impl Fixture {
    fn new() -> Self {
        let state = Database::builder().create_with_backend(redb::backends::InMemoryBackend::new()).unwrap();
        Self {
            state,
            part: Support::new("g1"),
            now_ms: 400 * DAY_MS,
            index: 1,
            due: 0,
            level: levels::REMINDERS,
        }
    }

    fn apply_command(&mut self, command: &Command) -> Result<Outcome, Refusal> {
        let mut changes = Vec::new();
        let write = self.state.begin_write().unwrap();
        let at = LogPosition { index: self.index, now_ms: self.now_ms };
        let mut entry = EntryContext {
            state: &write,
            at,
            level: self.level,
            sales: &mut NoDependencies,
            residents: &NoDependencies,
        };
        let answer = self.part.apply(&mut entry, command, &mut changes).unwrap();
        write.commit().unwrap();
        self.due += changes.len();
        answer
    }

    fn open_conversation(&mut self, opening: OpenConversation) -> ConversationId {
        let Ok(Outcome::Opened(id)) = self.apply_command(&Command::Open(opening.into())) else {
            panic!("refused")
        };
        id
    }

    fn add_message(
        &mut self,
        conversation: ConversationId,
        by: Author,
        seen: u16,
    ) -> Result<Outcome, Refusal> {
        self.now_ms += 1_000;
        let text = "Well.".to_owned();
        self.apply_command(&Command::Say { conversation, by, text, seen, is_mailed: true })
    }

    fn with_snapshot<T>(&self, read: impl FnOnce(Snapshot<'_>) -> T) -> T {
        read(Snapshot::new(&self.state.begin_read().unwrap(), "g1"))
    }

    fn ids_by_status(&self, state: ConversationStatus, after: Option<QueueCursor>) -> Vec<ConversationId> {
        let queue =
            self.with_snapshot(|state_now| state_now.conversations_by_status(state, after, 10).unwrap());
        queue.into_iter().map(|conversation| conversation.id).collect()
    }

    fn conversation(&self, id: ConversationId) -> Conversation {
        self.with_snapshot(|state| state.conversation(id).unwrap()).unwrap()
    }
}

#[test]
fn conversation_stays_open_until_the_last_question_is_answered() {
    let mut bench = Fixture::new();
    assert_eq!(
        (bench.ids_by_status(ConversationStatus::Open, None), bench.shard_count()),
        (vec![], 0),
        "the table does not exist yet"
    );
    let first = bench.open_conversation(new_conversation("ann", None));
    let second = bench.open_conversation(new_conversation("bob", None));
    assert_ne!(first, second, "conversations opened in the same entry get different ids");
    let place = bench.conversation(first);
    assert_eq!(bench.ids_by_status(ConversationStatus::Open, None).len(), 2);
    assert_eq!(
        bench.ids_by_status(ConversationStatus::Open, Some((place.since_ms, first.min(second)))),
        [first.max(second)]
    );

    // Ann writes again while Ben is replying. Her waiting time still counts from her first message.
    assert_eq!(bench.add_message(first, Author::Requester, 0), Ok(Outcome::Said(2)));
    assert_eq!(bench.add_message(first, Author::Agent(BEN), 1), Ok(Outcome::Said(3)));
    let waits = bench.conversation(first);
    assert_eq!(
        (waits.state, waits.since_ms, waits.assignee),
        (ConversationStatus::Open, place.since_ms, Some(BEN))
    );
    let close = Command::Mark { conversation: first, state: ConversationStatus::Closed, seen: 1 };
    assert_eq!(bench.apply_command(&close), Err(Refusal::Asked));
    assert_eq!(bench.add_message(first, Author::Note(CLEO), 0), Ok(Outcome::Said(4)));
    assert_eq!(bench.conversation(first).state, ConversationStatus::Open, "an internal note is not a reply");
    assert_eq!(bench.add_message(first, Author::Agent(CLEO), 4), Ok(Outcome::Said(5)));
    assert_eq!(
        (
            bench.ids_by_status(ConversationStatus::Open, None),
            bench.ids_by_status(ConversationStatus::Answered, None)
        ),
        (vec![second], vec![first])
    );
    assert_eq!(bench.conversation(first).assignee, Some(BEN), "the assignee is unchanged");
    assert_eq!(
        bench.add_message(first, Author::Agent(BEN), 4),
        Err(Refusal::Asked),
        "Cleo has already replied to that line"
    );
    let close = Command::Mark { conversation: first, state: ConversationStatus::Closed, seen: 5 };
    assert_eq!(
        (bench.apply_command(&close), bench.apply_command(&close)),
        (Ok(Outcome::Noted), Ok(Outcome::Noted))
    );
    let give = Command::Assign { conversation: first, to: None };
    assert_eq!((bench.apply_command(&give), bench.conversation(first).assignee), (Ok(Outcome::Noted), None));
    assert_eq!(bench.add_message(first, Author::Requester, 0), Ok(Outcome::Said(6)));
    assert_eq!(bench.ids_by_status(ConversationStatus::Open, None), [second, first]);
    let texts = bench.with_snapshot(|state| state.conversation_messages(first).unwrap());
    assert!(texts.iter().map(|line| line.number).eq(1..=6));
    assert_eq!(bench.add_message(ConversationId(9), Author::Requester, 0), Err(Refusal::Unknown));
}

#[test]
fn email_stays_queued_until_dequeued() {
    let mut bench = Fixture::new();
    let id = bench.open_conversation(new_conversation("ann", Some(BEN)));
    bench.add_message(id, Author::Requester, 0).unwrap();
    bench.add_message(id, Author::Note(CLEO), 0).unwrap();
    bench.add_message(id, Author::Agent(CLEO), 2).unwrap();
    let emails = |bench: &Fixture| {
        let due = bench.with_snapshot(|state| state.pending_emails(9).unwrap());
        due.into_iter().map(|(_conversation, line)| line).collect::<Vec<_>>()
    };
    assert_eq!((emails(&bench), bench.due), (vec![1, 4], 2));
    let posted = Command::Post { shard: id.partition(), emails: vec![(id, 1)] };
    assert_eq!((bench.apply_command(&posted), emails(&bench)), (Ok(Outcome::Noted), vec![4]));
    bench.apply_command(&Command::Forget { account: BEN }).unwrap();
    assert_eq!((emails(&bench), bench.shard_count()), (vec![], 0));
}

#[test]
fn agent_is_notified_of_follow_up_questions() {
    let mut bench = Fixture::new();
    let emails = |bench: &Fixture| {
        let due = bench.with_snapshot(|state| state.pending_emails(9).unwrap());
        due.into_iter().map(|(_conversation, line)| line).collect::<Vec<_>>()
    };
    let own = bench
        .open_conversation(OpenConversation { event: Some(EventId(1)), ..new_conversation("ann", None) });
    bench.add_message(own, Author::Requester, 0).unwrap();
    assert_eq!(emails(&bench), [1], "earlier feature levels notify no agent");
    bench.level = levels::AGENT_NOTIFICATIONS;
    bench.add_message(own, Author::Requester, 0).unwrap();
    assert_eq!(emails(&bench), [1, 3]);
    bench.apply_command(&Command::Remove { conversation: own }).unwrap();

    let of_support = bench.open_conversation(new_conversation("bob", None));
    bench.add_message(of_support, Author::Requester, 0).unwrap();
    assert_eq!(emails(&bench), [1], "there is no assignee to notify");
    bench.add_message(of_support, Author::Agent(BEN), 2).unwrap();
    bench.add_message(of_support, Author::Requester, 0).unwrap();
    assert_eq!(emails(&bench), [1, 3, 4], "Ben is the assignee");
    let line = bench.with_snapshot(|state| state.conversation_message(of_support, 3).unwrap());
    assert_eq!(line.map(|line| line.by), Some(Author::Agent(BEN)));
}

#[test]
fn conversations_are_listed_by_account_and_deleted_with_it() {
    let mut bench = Fixture::new();
    let own: Vec<_> =
        (0..3).map(|_nth| bench.open_conversation(new_conversation("ann", Some(BEN)))).collect();
    let guests = bench.open_conversation(new_conversation("ann", None));
    let list = |bench: &Fixture, before| {
        let own = bench.with_snapshot(|state| state.account_conversations(BEN, before, 2).unwrap());
        own.into_iter().map(|conversation| conversation.id).collect::<Vec<_>>()
    };
    assert_eq!((list(&bench, None), list(&bench, Some(own[1]))), (vec![own[2], own[1]], vec![own[0]]));
    bench.apply_command(&Command::Forget { account: BEN }).unwrap();
    assert_eq!(
        (list(&bench, None), bench.ids_by_status(ConversationStatus::Open, None)),
        (vec![], vec![guests])
    );
    assert!(bench.with_snapshot(|state| state.conversation_messages(own[0]).unwrap()).is_empty());
}

#[test]
fn length_count_and_retention_limits_are_enforced() {
    let mut bench = Fixture::new();
    let id = bench.open_conversation(new_conversation("ann", None));
    for opening in [
        OpenConversation { subject: "x".repeat(SUBJECT_CHARS_MAX + 1), ..new_conversation("ann", None) },
        OpenConversation { subject: "two\nlines".to_owned(), ..new_conversation("ann", None) },
        OpenConversation { text: " \n".to_owned(), ..new_conversation("ann", None) },
        OpenConversation { text: "ä".repeat(TEXT_CHARS_MAX + 1), ..new_conversation("ann", None) },
    ] {
        assert_eq!(bench.apply_command(&Command::Open(opening.into())), Err(Refusal::Invalid));
    }
    for _nth in 1..CONVERSATIONS_PER_DAY_MAX {
        bench.open_conversation(new_conversation("ann", None));
    }
    assert_eq!(
        bench.apply_command(&Command::Open(new_conversation("ANN", None).into())),
        Err(Refusal::TooMany)
    );
    bench.open_conversation(new_conversation("bob", None));
    for _nth in 1..REQUESTER_MESSAGES_MAX {
        bench.now_ms += DAY_MS / 20;
        bench.add_message(id, Author::Requester, 0).unwrap();
    }
    assert_eq!(bench.add_message(id, Author::Requester, 0), Err(Refusal::Full));
    for _nth in REQUESTER_MESSAGES_MAX..CONVERSATION_LENGTH_MAX {
        bench.add_message(id, Author::Agent(BEN), CONVERSATION_LENGTH_MAX).unwrap();
    }
    assert_eq!(bench.add_message(id, Author::Agent(BEN), CONVERSATION_LENGTH_MAX), Err(Refusal::Full));
    bench.now_ms += 366 * DAY_MS;
    let count = |bench: &Fixture| {
        ConversationStatus::ALL.map(|state| {
            bench.with_snapshot(|now| now.conversations_by_status(state, None, 99).unwrap().len())
        })
    };
    assert_eq!(count(&bench), [10, 1, 0]);
    bench.open_conversation(new_conversation("ann", None));
    assert_eq!(count(&bench), [9, 1, 0], "opening one conversation removes two old ones");
}

#[test]
fn daily_message_limit_spans_all_conversations() {
    let mut bench = Fixture::new();
    let both = [
        bench.open_conversation(new_conversation("ann", None)),
        bench.open_conversation(new_conversation("ann", None)),
    ];
    for id in both.into_iter().cycle().take(usize::from(MESSAGES_PER_DAY_MAX) - both.len()) {
        bench.add_message(id, Author::Requester, 0).unwrap();
    }
    for id in both {
        assert_eq!(bench.add_message(id, Author::Requester, 0), Err(Refusal::WrittenEnough));
        assert!(
            bench.add_message(id, Author::Agent(BEN), CONVERSATION_LENGTH_MAX).is_ok(),
            "an agent can still reply"
        );
    }
    assert_eq!(
        bench.apply_command(&Command::Open(new_conversation("ann", None).into())),
        Err(Refusal::WrittenEnough)
    );
    bench.open_conversation(new_conversation("bob", None));
    bench.now_ms += DAY_MS;
    assert!(bench.add_message(both[0], Author::Requester, 0).is_ok());
}

#[test]
fn single_guest_conversation_can_be_deleted() {
    let mut bench = Fixture::new();
    let first = bench.open_conversation(new_conversation("ann", None));
    let second = bench.open_conversation(new_conversation("ann", None));
    let remove = Command::Remove { conversation: first };
    assert_eq!(
        (bench.apply_command(&remove), bench.apply_command(&remove)),
        (Ok(Outcome::Noted), Ok(Outcome::Noted))
    );
    assert_eq!(bench.ids_by_status(ConversationStatus::Open, None), [second]);
    assert!(bench.with_snapshot(|state| state.conversation_messages(first).unwrap()).is_empty());
}

impl Fixture {
    fn shard_count(&self) -> usize {
        let write = self.state.begin_write().unwrap();
        self.part.shards(&write).unwrap().len()
    }
}
