//! Tests that apply commands to the reviews component in isolation.

use marquee_ledger::{AccountId, EventId, LogPosition};
use marquee_replication::Level;
use redb::{Database, ReadableDatabase as _};

use super::command::Change;
use super::*;
use crate::component::{Component, EntryContext, NoDependencies};

const EVENT: EventId = EventId(7);
const ANN: AccountId = AccountId(1);
const BOB: AccountId = AccountId(2);

struct Fixture {
    state: Database,
    part: Reviews,
    changes: Vec<Change>,
    now_ms: u64,
}

impl Fixture {
    fn new() -> Self {
        let state = Database::builder().create_with_backend(redb::backends::InMemoryBackend::new()).unwrap();
        Self { state, part: Reviews::new("g1"), changes: Vec::new(), now_ms: 1_000 }
    }

    fn apply_command(&mut self, command: &Command) -> Result<Outcome, Refusal> {
        self.now_ms += 1;
        self.changes.clear();
        let write = self.state.begin_write().unwrap();
        let at = LogPosition { index: self.now_ms, now_ms: self.now_ms };
        let mut entry = EntryContext {
            state: &write,
            at,
            level: Level::FIRST,
            sales: &mut NoDependencies,
            residents: &NoDependencies,
        };
        let answer = self.part.apply(&mut entry, command, &mut self.changes).unwrap();
        write.commit().unwrap();
        answer
    }

    fn write_review(&mut self, account: AccountId, stars: u8, text: &str) -> Result<Outcome, Refusal> {
        let author = "Ann A.".to_owned();
        let text = text.to_owned();
        self.apply_command(&Command::Write {
            event: EVENT,
            account,
            author,
            stars: stars.try_into().unwrap(),
            text,
        })
    }

    fn published_counts(&self) -> Vec<[u32; 5]> {
        self.changes.iter().map(|change| change.summary.counts).collect()
    }

    fn list_reviews(&self, with_hidden: bool) -> Vec<(u64, String)> {
        let read = self.state.begin_read().unwrap();
        let list = Snapshot::new(&read, "g1").list(EVENT, None, 10, with_hidden).unwrap();
        list.into_iter().map(|review| (review.number, review.text)).collect()
    }
}

#[test]
fn account_has_one_editable_review_per_event() {
    let mut bench = Fixture::new();
    assert_eq!(bench.write_review(ANN, 5, "Grand"), Ok(Outcome::Written { number: 1 }));
    assert_eq!(bench.published_counts(), [[0, 0, 0, 0, 1]]);
    assert_eq!(bench.write_review(BOB, 2, ""), Ok(Outcome::Written { number: 2 }));
    assert_eq!(bench.write_review(ANN, 4, "Good"), Ok(Outcome::Written { number: 1 }));
    assert_eq!(bench.published_counts(), [[0, 1, 0, 1, 0]]);
    assert_eq!(bench.list_reviews(false), [(2, String::new()), (1, "Good".to_owned())]);

    // Editing only the text does not change the summary.
    bench.write_review(ANN, 4, "Good, I think").unwrap();
    assert!(bench.changes.is_empty());
    assert_eq!(bench.write_review(BOB, 2, &"x".repeat(2_001)), Err(Refusal::TooLong));

    let remove = Command::Remove { event: EVENT, account: ANN };
    assert_eq!(bench.apply_command(&remove), Ok(Outcome::Removed));
    assert_eq!(bench.published_counts(), [[0, 1, 0, 0, 0]]);
    assert_eq!(bench.apply_command(&remove), Ok(Outcome::Removed));
    // Review numbers are not reused.
    assert_eq!(bench.write_review(ANN, 1, ""), Ok(Outcome::Written { number: 3 }));
}

#[test]
fn hidden_review_does_not_count_until_unhidden() {
    let mut bench = Fixture::new();
    bench.write_review(ANN, 1, "Rude words").unwrap();
    let hide = |because: Option<&str>| Command::Hide {
        event: EVENT,
        number: 1,
        by: BOB,
        because: because.map(str::to_owned),
    };
    bench.apply_command(&hide(Some("insults"))).unwrap();
    assert_eq!(
        (bench.published_counts(), bench.list_reviews(false).len(), bench.list_reviews(true).len()),
        (vec![[0; 5]], 0, 1)
    );
    // Editing a hidden review does not unhide it.
    bench.write_review(ANN, 1, "Ruder words").unwrap();
    assert!(bench.changes.is_empty() && bench.list_reviews(false).is_empty());
    bench.apply_command(&hide(None)).unwrap();
    assert_eq!((bench.published_counts(), bench.list_reviews(false).len()), (vec![[1, 0, 0, 0, 0]], 1));
    let unknown = Command::Hide { event: EVENT, number: 9, by: BOB, because: None };
    assert_eq!(bench.apply_command(&unknown), Err(Refusal::UnknownReview));
}

#[test]
fn reply_is_kept_when_the_review_is_edited() {
    let mut bench = Fixture::new();
    bench.write_review(ANN, 3, "Cold").unwrap();
    let answer =
        |text: Option<&str>| Command::Answer { event: EVENT, number: 1, text: text.map(str::to_owned) };
    bench.apply_command(&answer(Some("We mended the heating."))).unwrap();
    bench.write_review(ANN, 5, "Warm").unwrap();
    let review = |bench: &Fixture| {
        let read = bench.state.begin_read().unwrap();
        Snapshot::new(&read, "g1").review_by(EVENT, ANN).unwrap().unwrap()
    };
    assert_eq!(review(&bench).answer.unwrap().text, "We mended the heating.");
    assert_eq!(review(&bench).stars, Stars::try_from(5).unwrap());
    bench.apply_command(&answer(None)).unwrap();
    assert_eq!(review(&bench).answer, None);
}

#[test]
fn score_gives_little_weight_to_few_reviews() {
    let of = |counts| RatingSummary { counts };
    let everybody = of([10, 10, 20, 60, 50]);
    let one = of([0, 0, 0, 0, 1]);
    let many = of([0, 0, 0, 60, 40]);
    assert_eq!(one.mean(), Some(5.0));
    assert!(
        one.score(&everybody) < many.score(&everybody),
        "one top rating scores lower than a hundred good ones"
    );
    let bad = of([40, 0, 0, 0, 0]);
    let none = RatingSummary::default();
    assert!(bad.score(&everybody) < none.score(&everybody));
    assert!((none.score(&RatingSummary::default()) - 3.7).abs() < 1e-9);
    assert_eq!((none.mean(), many.count(), many.total_stars()), (None, 100, 440));
}
