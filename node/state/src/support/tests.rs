//! Tests that apply commands to the support part in isolation.

use marquee_ledger::command::Secret;
use marquee_ledger::{AccountId, ConversationId, EventId, Position};
use marquee_replication::Level;
use redb::{Database, ReadableDatabase as _};

use super::command::Opening;
use super::entity::{
    ASKED_MAX, ASKED_PER_DAY_MAX, LINES_MAX, OPENED_PER_DAY_MAX, SUBJECT_CHARS_MAX, TEXT_CHARS_MAX,
};
use super::*;
use crate::levels;
use crate::part::{Entry, Nobody, Part};

const DAY_MS: u64 = 86_400_000;
const BEN: AccountId = AccountId::from_parts(1, 3, 1);
const CLEO: AccountId = AccountId::from_parts(1, 3, 2);

struct Bench {
    state: Database,
    part: Support,
    now_ms: u64,
    index: u64,
    due: usize,
    level: Level,
}

fn asks(name: &str, account: Option<AccountId>) -> Opening {
    let requester = Requester {
        account,
        email: format!("{name}@example.org").parse().unwrap(),
        name: name.to_owned(),
        language: "en".to_owned(),
    };
    let (subject, text) = ("No ticket".to_owned(), "I paid.".to_owned());
    Opening { requester, secret: Secret(7), subject, order: None, event: None, text, is_mailed: true }
}

impl Bench {
    fn new() -> Self {
        let state = Database::builder().create_with_backend(redb::backends::InMemoryBackend::new()).unwrap();
        Self {
            state,
            part: Support::new("g1"),
            now_ms: 400 * DAY_MS,
            index: 1,
            due: 0,
            level: levels::SUPPORT,
        }
    }

    fn ask(&mut self, command: &Command) -> Result<Outcome, Refusal> {
        let mut changes = Vec::new();
        let write = self.state.begin_write().unwrap();
        let at = Position { index: self.index, now_ms: self.now_ms };
        let mut entry =
            Entry { state: &write, at, level: self.level, sales: &mut Nobody, residents: &Nobody };
        let answer = self.part.apply(&mut entry, command, &mut changes).unwrap();
        write.commit().unwrap();
        self.due += changes.len();
        answer
    }

    fn open(&mut self, opening: Opening) -> ConversationId {
        let Ok(Outcome::Opened(id)) = self.ask(&Command::Open(opening.into())) else { panic!("refused") };
        id
    }

    fn say(&mut self, conversation: ConversationId, by: Author, seen: u16) -> Result<Outcome, Refusal> {
        self.now_ms += 1_000;
        let text = "Well.".to_owned();
        self.ask(&Command::Say { conversation, by, text, seen, is_mailed: true })
    }

    fn read<T>(&self, read: impl FnOnce(Snapshot<'_>) -> T) -> T {
        read(Snapshot::new(&self.state.begin_read().unwrap(), "g1"))
    }

    fn queue(&self, state: State, after: Option<Place>) -> Vec<ConversationId> {
        let queue = self.read(|state_now| state_now.queue(state, after, 10).unwrap());
        queue.into_iter().map(|conversation| conversation.id).collect()
    }

    fn conversation(&self, id: ConversationId) -> Conversation {
        self.read(|state| state.conversation(id).unwrap()).unwrap()
    }
}

#[test]
fn conversation_stays_open_until_the_last_question_is_answered() {
    let mut bench = Bench::new();
    assert_eq!(
        (bench.queue(State::Open, None), bench.part_shards()),
        (vec![], 0),
        "the table does not exist yet"
    );
    let first = bench.open(asks("ann", None));
    let second = bench.open(asks("bob", None));
    assert_ne!(first, second, "conversations opened in the same entry get different ids");
    let place = bench.conversation(first);
    assert_eq!(bench.queue(State::Open, None).len(), 2);
    assert_eq!(bench.queue(State::Open, Some((place.since_ms, first.min(second)))), [first.max(second)]);

    // Ann writes again while Ben is replying. Her waiting time still counts from her first message.
    assert_eq!(bench.say(first, Author::Requester, 0), Ok(Outcome::Said(2)));
    assert_eq!(bench.say(first, Author::Agent(BEN), 1), Ok(Outcome::Said(3)));
    let waits = bench.conversation(first);
    assert_eq!((waits.state, waits.since_ms, waits.assignee), (State::Open, place.since_ms, Some(BEN)));
    let close = Command::Mark { conversation: first, state: State::Closed, seen: 1 };
    assert_eq!(bench.ask(&close), Err(Refusal::Asked));
    assert_eq!(bench.say(first, Author::Note(CLEO), 0), Ok(Outcome::Said(4)));
    assert_eq!(bench.conversation(first).state, State::Open, "an internal note is not a reply");
    assert_eq!(bench.say(first, Author::Agent(CLEO), 4), Ok(Outcome::Said(5)));
    assert_eq!(
        (bench.queue(State::Open, None), bench.queue(State::Answered, None)),
        (vec![second], vec![first])
    );
    assert_eq!(bench.conversation(first).assignee, Some(BEN), "the assignee is unchanged");
    assert_eq!(
        bench.say(first, Author::Agent(BEN), 4),
        Err(Refusal::Asked),
        "Cleo has already replied to that line"
    );
    let close = Command::Mark { conversation: first, state: State::Closed, seen: 5 };
    assert_eq!((bench.ask(&close), bench.ask(&close)), (Ok(Outcome::Noted), Ok(Outcome::Noted)));
    let give = Command::Assign { conversation: first, to: None };
    assert_eq!((bench.ask(&give), bench.conversation(first).assignee), (Ok(Outcome::Noted), None));
    assert_eq!(bench.say(first, Author::Requester, 0), Ok(Outcome::Said(6)));
    assert_eq!(bench.queue(State::Open, None), [second, first]);
    let texts = bench.read(|state| state.lines(first).unwrap());
    assert!(texts.iter().map(|line| line.number).eq(1..=6));
    assert_eq!(bench.say(ConversationId(9), Author::Requester, 0), Err(Refusal::Unknown));
}

#[test]
fn email_stays_queued_until_dequeued() {
    let mut bench = Bench::new();
    let id = bench.open(asks("ann", Some(BEN)));
    bench.say(id, Author::Requester, 0).unwrap();
    bench.say(id, Author::Note(CLEO), 0).unwrap();
    bench.say(id, Author::Agent(CLEO), 2).unwrap();
    let letters = |bench: &Bench| {
        let due = bench.read(|state| state.letters(9).unwrap());
        due.into_iter().map(|(_conversation, line)| line).collect::<Vec<_>>()
    };
    assert_eq!((letters(&bench), bench.due), (vec![1, 4], 2));
    let posted = Command::Post { shard: id.partition(), letters: vec![(id, 1)] };
    assert_eq!((bench.ask(&posted), letters(&bench)), (Ok(Outcome::Noted), vec![4]));
    bench.ask(&Command::Forget { account: BEN }).unwrap();
    assert_eq!((letters(&bench), bench.part_shards()), (vec![], 0));
}

#[test]
fn agent_is_notified_of_follow_up_questions() {
    let mut bench = Bench::new();
    let letters = |bench: &Bench| {
        let due = bench.read(|state| state.letters(9).unwrap());
        due.into_iter().map(|(_conversation, line)| line).collect::<Vec<_>>()
    };
    let own = bench.open(Opening { event: Some(EventId(1)), ..asks("ann", None) });
    bench.say(own, Author::Requester, 0).unwrap();
    assert_eq!(letters(&bench), [1], "earlier feature levels notify no agent");
    bench.level = levels::QUESTIONS;
    bench.say(own, Author::Requester, 0).unwrap();
    assert_eq!(letters(&bench), [1, 3]);
    bench.ask(&Command::Remove { conversation: own }).unwrap();

    let of_support = bench.open(asks("bob", None));
    bench.say(of_support, Author::Requester, 0).unwrap();
    assert_eq!(letters(&bench), [1], "there is no assignee to notify");
    bench.say(of_support, Author::Agent(BEN), 2).unwrap();
    bench.say(of_support, Author::Requester, 0).unwrap();
    assert_eq!(letters(&bench), [1, 3, 4], "Ben is the assignee");
    let line = bench.read(|state| state.line(of_support, 3).unwrap());
    assert_eq!(line.map(|line| line.by), Some(Author::Agent(BEN)));
}

#[test]
fn conversations_are_listed_by_account_and_deleted_with_it() {
    let mut bench = Bench::new();
    let own: Vec<_> = (0..3).map(|_nth| bench.open(asks("ann", Some(BEN)))).collect();
    let guests = bench.open(asks("ann", None));
    let list = |bench: &Bench, before| {
        let own = bench.read(|state| state.of_account(BEN, before, 2).unwrap());
        own.into_iter().map(|conversation| conversation.id).collect::<Vec<_>>()
    };
    assert_eq!((list(&bench, None), list(&bench, Some(own[1]))), (vec![own[2], own[1]], vec![own[0]]));
    bench.ask(&Command::Forget { account: BEN }).unwrap();
    assert_eq!((list(&bench, None), bench.queue(State::Open, None)), (vec![], vec![guests]));
    assert!(bench.read(|state| state.lines(own[0]).unwrap()).is_empty());
}

#[test]
fn length_count_and_retention_limits_are_enforced() {
    let mut bench = Bench::new();
    let id = bench.open(asks("ann", None));
    for opening in [
        Opening { subject: "x".repeat(SUBJECT_CHARS_MAX + 1), ..asks("ann", None) },
        Opening { subject: "two\nlines".to_owned(), ..asks("ann", None) },
        Opening { text: " \n".to_owned(), ..asks("ann", None) },
        Opening { text: "ä".repeat(TEXT_CHARS_MAX + 1), ..asks("ann", None) },
    ] {
        assert_eq!(bench.ask(&Command::Open(opening.into())), Err(Refusal::Unfit));
    }
    for _nth in 1..OPENED_PER_DAY_MAX {
        bench.open(asks("ann", None));
    }
    assert_eq!(bench.ask(&Command::Open(asks("ANN", None).into())), Err(Refusal::TooMany));
    bench.open(asks("bob", None));
    for _nth in 1..ASKED_MAX {
        bench.now_ms += DAY_MS / 20;
        bench.say(id, Author::Requester, 0).unwrap();
    }
    assert_eq!(bench.say(id, Author::Requester, 0), Err(Refusal::Full));
    for _nth in ASKED_MAX..LINES_MAX {
        bench.say(id, Author::Agent(BEN), LINES_MAX).unwrap();
    }
    assert_eq!(bench.say(id, Author::Agent(BEN), LINES_MAX), Err(Refusal::Full));
    bench.now_ms += 366 * DAY_MS;
    let count =
        |bench: &Bench| State::ALL.map(|state| bench.read(|now| now.queue(state, None, 99).unwrap().len()));
    assert_eq!(count(&bench), [10, 1, 0]);
    bench.open(asks("ann", None));
    assert_eq!(count(&bench), [9, 1, 0], "opening one conversation removes two old ones");
}

#[test]
fn daily_message_limit_spans_all_conversations() {
    let mut bench = Bench::new();
    let both = [bench.open(asks("ann", None)), bench.open(asks("ann", None))];
    for id in both.into_iter().cycle().take(usize::from(ASKED_PER_DAY_MAX) - both.len()) {
        bench.say(id, Author::Requester, 0).unwrap();
    }
    for id in both {
        assert_eq!(bench.say(id, Author::Requester, 0), Err(Refusal::WrittenEnough));
        assert!(bench.say(id, Author::Agent(BEN), LINES_MAX).is_ok(), "an agent can still reply");
    }
    assert_eq!(bench.ask(&Command::Open(asks("ann", None).into())), Err(Refusal::WrittenEnough));
    bench.open(asks("bob", None));
    bench.now_ms += DAY_MS;
    assert!(bench.say(both[0], Author::Requester, 0).is_ok());
}

#[test]
fn single_guest_conversation_can_be_deleted() {
    let mut bench = Bench::new();
    let (first, second) = (bench.open(asks("ann", None)), bench.open(asks("ann", None)));
    let remove = Command::Remove { conversation: first };
    assert_eq!((bench.ask(&remove), bench.ask(&remove)), (Ok(Outcome::Noted), Ok(Outcome::Noted)));
    assert_eq!(bench.queue(State::Open, None), [second]);
    assert!(bench.read(|state| state.lines(first).unwrap()).is_empty());
}

impl Bench {
    fn part_shards(&self) -> usize {
        let write = self.state.begin_write().unwrap();
        self.part.shards(&write).unwrap().len()
    }
}
