//! Tests that apply commands to the messages part in isolation.

use marquee_ledger::change::{Notice, TicketNotice};
use marquee_ledger::order::Buyer;
use marquee_ledger::{AccountId, ConversationId, EventId, OrderId, PerformanceId, Position};
use marquee_replication::Level;
use redb::{Database, ReadableDatabase as _, TableHandle as _};

use super::command::{AT_ONCE_MAX, ProfileChange, Sending};
use super::preferences::{Channel, Kind, Preferences};
use super::*;
use crate::accounts::{EmailAddress, UserAgent, shard_of};
use crate::levels;
use crate::part::{Entry, Nobody, Part};

struct Bench {
    state: Database,
    part: Messages,
    now_ms: u64,
    level: Level,
}

fn address(name: &str) -> EmailAddress {
    format!("{name}@example.org").parse().unwrap()
}

fn draft(name: &str, order: u128) -> Draft {
    let to = address(name);
    let about = About::Order { order: OrderId(order), notice: Notice::Booked };
    let id = MessageId::of(&to, &[b"booked", &order.to_be_bytes()]);
    Draft { id, to, account: None, language: "en".to_owned(), about, performance: None }
}

impl Bench {
    fn new() -> Self {
        let state = Database::builder().create_with_backend(redb::backends::InMemoryBackend::new()).unwrap();
        Self { state, part: Messages::new("g1"), now_ms: 1_000, level: levels::LATEST }
    }

    /// Applies a command. Returns its result and whether it queued anything.
    fn ask(&mut self, command: &Command) -> (Result<Outcome, Refusal>, bool) {
        let mut changes = Vec::new();
        let write = self.state.begin_write().unwrap();
        let at = Position { index: self.now_ms, now_ms: self.now_ms };
        let mut entry =
            Entry { state: &write, at, level: self.level, sales: &mut Nobody, residents: &Nobody };
        let answer = self.part.apply(&mut entry, command, &mut changes).unwrap();
        write.commit().unwrap();
        (answer, !changes.is_empty())
    }

    fn write(&mut self, draft: &Draft) -> u32 {
        let command = Command::Write { shard: shard_of(&draft.to), messages: vec![draft.clone()] };
        let (Ok(Outcome::Written { count }), waits) = self.ask(&command) else {
            panic!("the write was rejected")
        };
        assert_eq!(waits, count > 0);
        count
    }

    fn settle(&mut self, draft: &Draft, result: Sending) {
        let command = Command::Settle { shard: shard_of(&draft.to), results: vec![(draft.id, result)] };
        assert_eq!(self.ask(&command), (Ok(Outcome::Noted), false));
    }

    /// Returns the messages that are due now, and the due time of the next one.
    fn due(&self) -> (Vec<MessageId>, Option<u64>) {
        let read = self.state.begin_read().unwrap();
        let (due, next_ms) = Snapshot::new(&read, "g1").due(self.now_ms, 10).unwrap();
        (due.into_iter().map(|message| message.draft.id).collect(), next_ms)
    }

    fn orders(&self, name: &str) -> Vec<u128> {
        let read = self.state.begin_read().unwrap();
        let orders = Snapshot::new(&read, "g1").orders(&address(name), 10).unwrap();
        orders.into_iter().map(|order| order.0).collect()
    }

    /// Returns the order id and read status of each of an account's notifications, newest first.
    fn told(&self, account: AccountId) -> Vec<(u128, bool)> {
        let read = self.state.begin_read().unwrap();
        let told = Snapshot::new(&read, "g1").told(account, None, 10).unwrap();
        told.iter().map(|told| (told.noted.about.order().unwrap().0, told.is_read)).collect()
    }

    fn do_it(&mut self, command: &Command) {
        assert_eq!(self.ask(command).0, Ok(Outcome::Noted));
    }

    fn is_wanted(&self, name: &str, account: Option<AccountId>, topic: Topic) -> bool {
        let read = self.state.begin_read().unwrap();
        let at = Mailbox::of(&address(name));
        !Snapshot::new(&read, "g1").unwanted(at, account).unwrap().has(topic)
    }

    fn shards(&self) -> usize {
        let write = self.state.begin_write().unwrap();
        self.part.shards(&write).unwrap().len()
    }
}

#[test]
fn message_is_stored_once_and_pending_until_sent() {
    let mut bench = Bench::new();
    assert_eq!((bench.due(), bench.shards()), ((vec![], None), 0), "the table does not exist yet");
    let (ann, bob) = (draft("ann", 1), draft("bob", 2));
    assert_eq!((bench.write(&ann), bench.write(&ann), bench.write(&bob)), (1, 0, 1));
    assert_eq!(bench.due().0.len(), 2);
    bench.settle(&ann, Sending::Later { next_ms: 5_000, because: "busy".to_owned() });
    assert_eq!(bench.due(), (vec![bob.id], Some(5_000)));
    bench.settle(&bob, Sending::Sent);
    bench.now_ms = 5_000;
    assert_eq!(bench.due(), (vec![ann.id], None));
    bench.settle(&ann, Sending::GivenUp { because: "ä".repeat(1_000) });
    // A late result does not override the final status.
    bench.settle(&ann, Sending::Later { next_ms: 6_000, because: String::new() });
    assert_eq!((bench.due(), bench.write(&ann)), ((vec![], None), 0));
    let many = Command::Write { shard: 1, messages: vec![ann; AT_ONCE_MAX + 1] };
    assert_eq!(bench.ask(&many), (Err(Refusal::TooMany), false));
}

#[test]
fn order_index_outlives_messages_and_is_deleted_with_the_account() {
    let mut bench = Bench::new();
    for order in [3, 7] {
        bench.write(&draft("ann", order));
    }
    bench.write(&draft("bob", 5));
    assert_eq!((bench.orders("ANN"), bench.orders("eve")), (vec![7, 3], vec![]));
    let about = |bench: &Bench, order| {
        let read = bench.state.begin_read().unwrap();
        let messages = Snapshot::new(&read, "g1").about(&address("ann"), OrderId(order)).unwrap();
        messages.into_iter().map(|message| message.draft.id).collect::<Vec<_>>()
    };
    assert_eq!((about(&bench, 7), about(&bench, 5)), (vec![draft("ann", 7).id], vec![]));
    assert_eq!(draft("ann", 7).id.to_string().parse(), Ok(draft("ann", 7).id));
    bench.now_ms += 184 * 86_400_000;
    bench.write(&draft("bob", 6));
    assert_eq!((bench.due().0.len(), bench.orders("ann").len()), (1, 2));
    // Someone creates an account with an e-mail address that guests have used, then deletes it.
    let account = AccountId(9);
    bench.write(&Draft { account: Some(account), ..draft("ann", 8) });
    assert_eq!(bench.orders("ann"), [8, 7, 3]);
    let forget = Command::Forget { to: address("Ann"), account };
    assert_eq!(bench.ask(&forget), (Ok(Outcome::Noted), false));
    assert_eq!((bench.orders("ann"), about(&bench, 8), bench.due().0.len()), (vec![7, 3], vec![], 1));
}

#[test]
fn messages_that_anyone_can_trigger_are_rate_limited() {
    let mut bench = Bench::new();
    let asks = |nth: u8| {
        let id = MessageId::of(&address("ann"), &[b"bookings", &[nth]]);
        Draft { id, about: About::Bookings, ..draft("ann", 1) }
    };
    let written: u32 = (0..9).map(|nth| bench.write(&asks(nth))).sum();
    assert_eq!(written, 5);
    assert_eq!(bench.write(&draft("ann", 1)), 1, "tickets are still sent");
    let confirms = |nth: u128| {
        let about = About::Conversation { conversation: ConversationId(nth), line: 1 };
        Draft { about, ..draft("ann", 100 + nth) }
    };
    let written: u32 = (0..9).map(|nth| bench.write(&confirms(nth))).sum();
    assert_eq!(written, 5, "support confirmations have their own limit");
    let sign_ins = |nth: u128| {
        let about = About::SignIn { agent: UserAgent::default() };
        Draft { about, ..draft("ann", 200 + nth) }
    };
    let written: u32 = (0..9).map(|nth| bench.write(&sign_ins(nth))).sum();
    assert_eq!(written, 5, "other e-mails cannot use up the limit for sign-in alerts");
    bench.now_ms += 86_400_000;
    assert_eq!(bench.write(&asks(10)), 1);
}

/// Returns an account in the same shard as the e-mail address.
fn account_of(name: &str) -> AccountId {
    AccountId::from_parts(1, shard_of(&address(name)), 7)
}

fn reminder(name: &str, order: u128) -> Draft {
    let to = address(name);
    let about = About::Reminder(Held { order: OrderId(order), given: None });
    Draft { id: MessageId::of(&to, &[b"reminder", &order.to_be_bytes()]), about, ..draft(name, order) }
}

#[test]
fn notifications_belong_only_to_their_account() {
    let mut bench = Bench::new();
    let ann = account_of("ann");
    for order in [3, 4] {
        let draft = Draft { account: Some(ann), ..draft("ann", order) };
        bench.write(&draft);
        bench.write(&draft);
        bench.now_ms += 1;
    }
    bench.write(&draft("ann", 5));
    assert_eq!(
        bench.told(ann),
        [(4, false), (3, false)],
        "a guest with the same e-mail address is a different recipient"
    );
    bench.do_it(&Command::Read { account: ann, until_ms: 1_000 });
    bench.do_it(&Command::Read { account: ann, until_ms: 0 });
    assert_eq!(bench.told(ann), [(4, false), (3, true)]);
    // A message to an address in another shard is added by a separate, idempotent command.
    let elsewhere = Note::of(&Draft { account: Some(ann), ..draft("bob", 6) }).unwrap();
    for _again in 0..2 {
        bench.now_ms += 1;
        bench.do_it(&Command::Tell { shard: ann.partition(), notes: vec![elsewhere.clone()] });
    }
    assert_eq!(bench.told(ann), [(6, false), (4, false), (3, true)]);
    bench.do_it(&Command::ForgetAccount { account: ann });
    assert_eq!(bench.told(ann), []);
    for order in 0..=notifications::KEPT_MAX as u128 {
        bench.write(&Draft { account: Some(ann), ..draft("ann", 100 + order) });
    }
    let read = bench.state.begin_read().unwrap();
    let unread = Snapshot::new(&read, "g1").unread(ann).unwrap();
    assert_eq!(unread, notifications::KEPT_MAX, "the oldest notifications were removed");
}

#[test]
fn tables_and_commands_respect_the_feature_level() {
    let mut bench = Bench { level: levels::MESSAGES, ..Bench::new() };
    let ann = account_of("ann");
    bench.write(&Draft { account: Some(ann), ..draft("ann", 3) });
    bench.do_it(&Command::Forget { to: address("ann"), account: ann });
    let tables = bench.state.begin_read().unwrap().list_tables().unwrap().count();
    assert_eq!((tables, bench.told(ann)), (4, vec![]));
    let level = |command: &Command| <Messages as Part>::level(command);
    let write = |draft: Draft| Command::Write { shard: 1, messages: vec![draft] };
    assert_eq!(level(&write(draft("ann", 1))), levels::MESSAGES);
    assert_eq!(level(&write(reminder("ann", 1))), levels::REMINDERS);
    let named = Draft { performance: Some(PerformanceId(1)), ..draft("ann", 1) };
    assert_eq!(level(&write(named)), levels::REMINDERS);
    let held = Held { order: OrderId(1), given: None };
    let said = |to_buyer| {
        let about = About::Announcement { held, text: "x".to_owned(), reply_to: address("bob"), to_buyer };
        Draft { about, ..draft("ann", 1) }
    };
    assert_eq!(level(&write(said(false))), levels::REMINDERS);
    let returned = Draft { about: About::Returned, ..draft("ann", 1) };
    let at = Mailbox::of(&address("ann"));
    let refuse = |topic| Command::Refuse { at, topic };
    assert_eq!(level(&refuse(Topic::News)), levels::REMINDERS);
    for above in [write(said(true)), write(returned), refuse(Topic::Returns)] {
        assert_eq!(level(&above), levels::TIMED, "{above:?}");
    }
    assert_eq!(level(&write(offer("ann", 1))), levels::HOLDERS);
    let note = Note::of(&Draft { account: Some(ann), ..offer("ann", 1) }).unwrap();
    assert_eq!(level(&Command::Tell { shard: 1, notes: vec![note] }), levels::HOLDERS);
    let forget = Command::ForgetAccount { account: ann };
    bench.level = levels::REMINDERS;
    bench.do_it(&forget);
    let read = bench.state.begin_read().unwrap();
    assert!(read.list_tables().unwrap().all(|table| !table.name().contains("timed")));
}

#[test]
fn opt_outs_apply_to_topics_but_not_to_purchases() {
    let mut bench = Bench::new();
    let (ann, at) = (account_of("ann"), Mailbox::of(&address("ann")));
    assert_eq!(at, Mailbox::of(&address("ANN")));
    let no_reminders = Unwanted::default().with(Topic::Reminders, true);
    bench.do_it(&Command::Choose { at, by: Chooser::Account(ann), unwanted: no_reminders });
    assert!(!bench.is_wanted("ann", Some(ann), Topic::Reminders));
    assert!(
        bench.is_wanted("ann", None, Topic::Reminders),
        "an account's preferences do not apply to guests"
    );
    let hers = Draft { account: Some(ann), ..reminder("ann", 3) };
    assert_eq!(bench.write(&hers), 1);
    assert_eq!(
        (bench.due().0, bench.told(ann)),
        (vec![], vec![(3, false)]),
        "the notification is still listed in her account"
    );
    bench.write(&Draft { account: Some(ann), ..draft("ann", 3) });
    assert_eq!(bench.due().0.len(), 1, "tickets are always sent");

    // The mailbox's owner chooses for all recipients at the address, and an account can then override that.
    bench.do_it(&Command::Refuse { at, topic: Topic::News });
    for account in [Some(ann), None, Some(AccountId(9))] {
        assert!(!bench.is_wanted("ann", account, Topic::News), "{account:?}");
    }
    assert!(!bench.is_wanted("ann", Some(ann), Topic::Reminders), "other preferences are unchanged");
    assert!(bench.is_wanted("ann", None, Topic::Reminders));
    bench.do_it(&Command::Choose { at, by: Chooser::Reader, unwanted: Unwanted::default() });
    assert!(bench.is_wanted("ann", Some(ann), Topic::Reminders));
    bench.do_it(&Command::Choose { at, by: Chooser::Account(ann), unwanted: no_reminders });
    bench.do_it(&Command::Forget { to: address("ann"), account: ann });
    assert!(
        bench.is_wanted("ann", Some(ann), Topic::Reminders),
        "the preference was deleted with the account"
    );
    assert!(bench.is_wanted("bob", None, Topic::News));

    // The recipient opted out while the message was pending.
    bench.write(&reminder("ann", 8));
    bench.settle(&reminder("ann", 8), Sending::Unwanted);
    assert!(!bench.due().0.contains(&reminder("ann", 8).id));
}

#[test]
fn hard_bounce_suppresses_all_but_expected_emails() {
    let mut bench = Bench::new();
    let comes_back = |draft: &Draft, is_lasting| Command::Return {
        shard: shard_of(&draft.to),
        id: draft.id,
        news: Return::Bounced { because: "no such user".to_owned(), is_lasting },
    };
    let state = |bench: &Bench, draft: &Draft| {
        let read = bench.state.begin_read().unwrap();
        Snapshot::new(&read, "g1").message(shard_of(&draft.to), draft.id).unwrap().unwrap().state
    };
    let (tickets, first) = (draft("ann", 1), reminder("ann", 1));
    bench.do_it(&comes_back(&tickets, true));
    bench.write(&tickets);
    bench.settle(&tickets, Sending::Sent);
    bench.do_it(&comes_back(&tickets, true));
    let bounced = State::Bounced { at_ms: 1_000, because: "no such user".to_owned(), is_lasting: true };
    assert_eq!(state(&bench, &tickets), bounced);
    bench.settle(&tickets, Sending::Sent);
    assert_eq!(state(&bench, &tickets), bounced, "a late send result does not overwrite the bounce");
    bench.now_ms += 1;
    bench.write(&first);
    assert!(matches!(state(&bench, &first), State::GivenUp { .. }), "{:?}", state(&bench, &first));
    bench.write(&reminder("bob", 1));
    assert_eq!(bench.due().0, [reminder("bob", 1).id], "other recipients are still e-mailed");

    // An expected e-mail is delivered, which ends the suppression.
    let next = draft("ann", 2);
    bench.write(&next);
    bench.settle(&next, Sending::Sent);
    bench.now_ms += 1;
    bench.write(&reminder("ann", 2));
    assert!(bench.due().0.contains(&reminder("ann", 2).id));
    bench.settle(&reminder("ann", 2), Sending::NoMailbox { because: "gone".to_owned() });
    bench.now_ms += 1;
    bench.write(&reminder("ann", 3));
    assert!(
        !bench.due().0.contains(&reminder("ann", 3).id),
        "an SMTP rejection of the mailbox counts as a hard bounce"
    );

    // The suppression also ends when a user confirms the address, or after a month.
    let right = Command::Return { shard: shard_of(&next.to), id: next.id, news: Return::AddressRight };
    bench.do_it(&right);
    bench.write(&reminder("ann", 4));
    assert!(bench.due().0.contains(&reminder("ann", 4).id));
    bench.settle(&reminder("ann", 4), Sending::NoMailbox { because: "gone".to_owned() });
    bench.now_ms += 30 * 86_400_000;
    bench.write(&reminder("ann", 5));
    assert!(bench.due().0.contains(&reminder("ann", 5).id));
    bench.do_it(&comes_back(&reminder("ann", 5), false));
    assert!(!bench.due().0.contains(&reminder("ann", 5).id), "a bounced message is not resent");
    bench.now_ms += 1;
    bench.write(&reminder("ann", 6));
    assert!(bench.due().0.contains(&reminder("ann", 6).id), "a soft bounce does not block later messages");
}

#[test]
fn complaint_opts_out_of_all_topics() {
    let mut bench = Bench::new();
    bench.write(&reminder("ann", 1));
    let complaint =
        |draft: &Draft| Command::Return { shard: shard_of(&draft.to), id: draft.id, news: Return::Complaint };
    bench.do_it(&complaint(&reminder("ann", 7)));
    assert!(bench.is_wanted("ann", None, Topic::News), "a complaint about an unknown message is ignored");
    bench.do_it(&complaint(&reminder("ann", 1)));
    for topic in Topic::ALL {
        assert!(!bench.is_wanted("ann", None, topic) && bench.is_wanted("bob", None, topic));
    }
    let level = |command: &Command| <Messages as Part>::level(command);
    assert_eq!(level(&complaint(&reminder("ann", 1))), levels::RETURNS);
    let gone = (reminder("ann", 1).id, Sending::NoMailbox { because: String::new() });
    assert_eq!(level(&Command::Settle { shard: 1, results: vec![gone] }), levels::RETURNS);
    let sent = (reminder("ann", 1).id, Sending::Sent);
    assert_eq!(level(&Command::Settle { shard: 1, results: vec![sent] }), levels::MESSAGES);
}

#[test]
fn announcements_have_daily_limits() {
    let mut bench = Bench::new();
    let by = account_of("ann");
    let say = |id: u128, performance: u128, text: &str| {
        let announced = Announced {
            event: EventId(1),
            performances: vec![PerformanceId(performance), PerformanceId(77)],
            text: text.to_owned(),
            reply_to: address("ann"),
        };
        Command::Announce { by, id, announced }
    };
    assert_eq!(bench.ask(&say(1, 1, &"ä".repeat(1_001))), (Err(Refusal::TooLong), false));
    for id in [1, 2, 2, 3] {
        assert_eq!(bench.ask(&say(id, 1, "Doors open at 18:30")), (Ok(Outcome::Noted), true));
    }
    assert_eq!(bench.ask(&say(4, 2, "Bring a coat")), (Err(Refusal::EnoughToday), false));
    let waiting = |bench: &Bench| {
        let read = bench.state.begin_read().unwrap();
        let snapshot = Snapshot::new(&read, "g1");
        let ids = snapshot.announcing(10).unwrap().into_iter().map(|announcement| announcement.id);
        (ids.collect::<Vec<_>>(), snapshot.announcements(by).unwrap()[0].recipients)
    };
    assert_eq!(waiting(&bench), (vec![1, 2, 3], None));
    for id in [2, 1, 3] {
        bench.do_it(&Command::FinishAnnouncement { by, id, recipients: 40 });
    }
    assert_eq!(waiting(&bench), (vec![], Some(40)));
    bench.now_ms += 86_400_000;
    assert_eq!(bench.ask(&say(4, 2, "Bring a coat")), (Ok(Outcome::Noted), true));
    bench.do_it(&Command::ForgetAccount { account: by });
    let read = bench.state.begin_read().unwrap();
    assert_eq!(Snapshot::new(&read, "g1").announcements(by).unwrap(), []);
    assert_eq!(Snapshot::new(&read, "g1").announcing(10).unwrap(), []);
}

fn timed(event: u128, days: i16) -> Timed {
    Timed {
        event: EventId(event),
        performance: None,
        days,
        minute: 600,
        readers: Readers::Holders,
        categories: Vec::new(),
        text: "Bring a coat".to_owned(),
        reply_to: address("ann"),
    }
}

#[test]
fn scheduled_message_counts_once_per_performance_and_is_not_sent_retroactively() {
    let mut bench = Bench::new();
    let by = account_of("ann");
    let put = |id, timed| Command::PutTimed { by, id, timed };
    for wrong in [
        Timed { text: "ä".repeat(1_001), ..timed(1, -1) },
        Timed { minute: 1_440, ..timed(1, -1) },
        timed(1, 61),
    ] {
        assert_eq!(bench.ask(&put(1, wrong)), (Err(Refusal::BeyondBounds), false));
    }
    for id in [1, 2, 2, 3] {
        bench.do_it(&put(id, timed(1, -1)));
    }
    let other_date = |performance| Timed { performance: Some(PerformanceId(performance)), ..timed(1, -1) };
    assert_eq!(bench.ask(&put(4, other_date(1))), (Err(Refusal::EnoughTimed), false));
    bench.do_it(&put(4, timed(1, -2)));
    bench.do_it(&put(5, timed(2, -1)));

    let finish = |performance| {
        let performance = PerformanceId(performance);
        Command::FinishTimed { by, id: 1, performance, recipients: 40 }
    };
    for performance in [7, 7, 8] {
        bench.do_it(&finish(performance));
    }
    bench.now_ms = 2_000;
    bench.do_it(&put(1, Timed { text: "Bring two".to_owned(), ..timed(1, -1) }));
    bench.do_it(&put(2, Timed { minute: 601, ..timed(1, -1) }));
    let known = |bench: &Bench| {
        let read = bench.state.begin_read().unwrap();
        let snapshot = Snapshot::new(&read, "g1");
        let all = snapshot.timed(by).unwrap();
        let sent =
            all.first().map(|first| [7, 9].map(|of| snapshot.timed_sent(first, PerformanceId(of)).unwrap()));
        let rest = snapshot.timed_all(Some((by, 3)), 10).unwrap().len();
        let all = all.iter().map(|message| (message.since_ms, message.dates, message.recipients));
        (all.take(2).collect::<Vec<_>>(), sent, rest)
    };
    assert_eq!(known(&bench), (vec![(1_000, 2, 80), (2_000, 0, 0)], Some([Some(40), None]), 2));
    bench.do_it(&Command::RemoveTimed { by, id: 1 });
    bench.do_it(&finish(7));
    assert_eq!(known(&bench), (vec![(2_000, 0, 0), (1_000, 0, 0)], Some([None, None]), 2));
    bench.do_it(&Command::ForgetAccount { account: by });
    assert_eq!(known(&bench), (vec![], None, 0));
}

#[test]
fn waitlist_keeps_order_without_duplicates_and_allows_leaving() {
    let mut bench = Bench::new();
    let (one, other) = (PerformanceId(1), PerformanceId(2));
    let guest = |name: &str| Wisher::Guest(address(name));
    let wish = |performance, who| Command::Wish { performance, who, language: "de".to_owned() };
    let ann = Wisher::Account(account_of("ann"));
    for who in [guest("bob"), ann.clone(), guest("BOB"), guest("eve"), ann.clone()] {
        bench.do_it(&wish(one, who));
    }
    bench.do_it(&wish(other, guest("bob")));
    let line = |bench: &Bench, performance, behind| {
        let read = bench.state.begin_read().unwrap();
        let line = Snapshot::new(&read, "g1").wishes(performance, behind, 10).unwrap();
        line.into_iter().map(|(place, wish)| (place, wish.who)).collect::<Vec<_>>()
    };
    assert_eq!(line(&bench, one, 0), [(1, guest("bob")), (2, ann), (3, guest("eve"))]);
    bench.do_it(&Command::Unwish { performance: one, who: vec![guest("eve"), guest("gus")] });
    let calls = Calls { round: 1, place: 3, seats: 1, at_ms: 1 };
    bench.do_it(&Command::NoteCalls { performance: one, calls });
    bench.do_it(&Command::NoteCalls { performance: one, calls: Calls { place: 2, ..calls } });
    bench.do_it(&wish(one, guest("gus")));
    assert_eq!(line(&bench, one, 3), [(4, guest("gus"))], "the position of a notified entry is not reused");
    let waited = |bench: &Bench| {
        let read = bench.state.begin_read().unwrap();
        let snapshot = Snapshot::new(&read, "g1");
        let first = snapshot.wished(None, 1).unwrap();
        let both = [first.clone(), snapshot.wished(first.first().copied(), 9).unwrap()].concat();
        (both.into_iter().collect::<std::collections::BTreeSet<_>>(), snapshot.calls(one).unwrap())
    };
    assert_eq!((waited(&bench), bench.shards()), (([one, other].into(), calls), 2));
    bench.do_it(&Command::EndWishes { performance: one });
    assert_eq!((waited(&bench), bench.shards()), (([other].into(), Calls::default()), 1));
}

#[test]
fn booking_is_found_by_email_address_or_account() {
    let mut bench = Bench::new();
    let (ann, one) = (account_of("ann"), PerformanceId(1));
    bench.write(&Draft { performance: Some(one), ..draft("bob", 3) });
    let note = Note::of(&Draft { account: Some(ann), performance: Some(one), ..draft("eve", 4) }).unwrap();
    bench.do_it(&Command::Tell { shard: ann.partition(), notes: vec![note] });
    let read = bench.state.begin_read().unwrap();
    let has = |name: &str, account, performance, since_ms| {
        let who = (&address(name), account);
        Snapshot::new(&read, "g1").has_booked(who, PerformanceId(performance), since_ms).unwrap()
    };
    assert!(has("bob", None, 1, 1_000) && has("ann", Some(ann), 1, 1_000));
    assert!(!has("ann", None, 1, 0) && !has("bob", None, 2, 0) && !has("bob", None, 1, 1_001));
}

#[test]
fn bulk_email_is_queued_behind_other_messages() {
    let mut bench = Bench::new();
    for order in 0..12 {
        bench.write(&reminder("ann", order));
    }
    bench.now_ms += 1;
    let tickets = draft("bob", 1);
    bench.write(&tickets);
    let (due, next_ms) = bench.due();
    assert_eq!((due.len(), due[0], next_ms), (10, tickets.id, Some(1_000)));
    let later = |next_ms| Sending::Later { next_ms, because: "busy".to_owned() };
    bench.settle(&tickets, later(5_000));
    bench.settle(&reminder("ann", 0), later(3_000));
    for order in 1..12 {
        bench.settle(&reminder("ann", order), Sending::Sent);
    }
    assert_eq!(bench.due(), (vec![], Some(3_000)));
    bench.now_ms = 5_000;
    assert_eq!(bench.due(), (vec![tickets.id, reminder("ann", 0).id], None));
}

#[test]
fn email_address_matches_in_any_case_or_domain_form() {
    for (email, other, is_same) in [
        ("Ann@Example.org", "ann@example.org", true),
        ("ann@bücher.example", "ann@xn--bcher-kva.example", true),
        ("ann@example.org", "bob@example.org", false),
        ("", "ann@example.org", false),
    ] {
        let who =
            Buyer { account: None, email: email.to_owned(), name: String::new(), language: String::new() };
        assert_eq!(is_at(&who, &other.parse().unwrap()), is_same, "{email} {other}");
    }
}

/// Returns a message that offers a ticket transfer.
fn offer(name: &str, order: u128) -> Draft {
    let notice = Notice::Ticket { ticket: 0, what: TicketNotice::Offered };
    Draft { about: About::Order { order: OrderId(order), notice }, ..draft(name, order) }
}

#[test]
fn transfer_offers_have_their_own_daily_limit() {
    let mut bench = Bench::new();
    let written: u32 = (0..9).map(|order| bench.write(&offer("ann", order))).sum();
    assert_eq!(written, 5);
    let bookings = Draft { about: About::Bookings, ..draft("ann", 20) };
    assert_eq!((bench.write(&bookings), bench.write(&draft("ann", 21))), (1, 1));
    assert_eq!(bench.write(&offer("bob", 22)), 1);
    bench.now_ms += 24 * 60 * 60 * 1_000;
    assert_eq!(bench.write(&offer("ann", 23)), 1, "the limit resets the next day");
}

#[test]
fn short_messages_are_deduplicated_rate_limited_and_deleted_with_the_account() {
    let (mut bench, account) = (Bench::new(), AccountId(7));
    let wanted = [(Channel::Push, Kind::Bookings), (Channel::Push, Kind::Returns)].into();
    let change = ProfileChange::Prefer(Preferences { wanted, ..Preferences::default() });
    bench.do_it(&Command::Profile { account, change });
    let tell = |bench: &mut Bench, id: u128, about: About| {
        let notes = vec![Note { account, id: MessageId(id), noted: Noted { about, performance: None } }];
        bench.ask(&Command::Tell { shard: account.partition(), notes }).1
    };
    let due = |bench: &Bench| -> Vec<u64> {
        let read = bench.state.begin_read().unwrap();
        let (due, _next_ms) = Snapshot::new(&read, "g1").short().due(bench.now_ms, 99).unwrap();
        due.iter().map(|message| message.serial).collect()
    };
    assert_eq!((0..15).filter(|id| tell(&mut bench, *id, About::Returned)).count(), 10);
    assert!(
        tell(&mut bench, 20, draft("ann", 1).about),
        "optional messages do not use up the limit for bookings"
    );
    assert!(!tell(&mut bench, 20, draft("ann", 1).about), "a duplicate is not sent");
    assert!(
        !tell(&mut bench, 21, About::News { performances: Vec::new() }),
        "the account has not enabled this kind"
    );
    assert_eq!(due(&bench)[..3], [10, 0, 1]);
    for result in [Sending::Sent, Sending::Later { next_ms: 0, because: String::new() }] {
        bench.do_it(&Command::SettleShort { account, serial: 10, result });
        assert_eq!(due(&bench)[0], 0, "a sent message is never due again");
    }
    for id in 100..190 {
        bench.now_ms += 24 * 3_600_000;
        assert!(tell(&mut bench, id, About::Returned));
    }
    assert_eq!(due(&bench).len(), 80);
    bench.do_it(&Command::ForgetAccount { account });
    assert!(!tell(&mut bench, 200, About::Returned) && due(&bench).is_empty());
}
