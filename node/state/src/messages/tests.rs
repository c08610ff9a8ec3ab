//! Tests that apply commands to the messages component in isolation.

use marquee_ledger::change::{OrderNotice, TicketNotice, VenueChange};
use marquee_ledger::orders::order::{Buyer, RefundId};
use marquee_ledger::{AccountId, ConversationId, EventId, HoldId, LogPosition, OrderId, PerformanceId};
use marquee_replication::Level;
use redb::{Database, ReadableDatabase as _, ReadableTableMetadata as _, TableHandle as _};

use super::command::{MESSAGE_BATCH_MAX, ProfileChange, SendResult};
use super::preferences::{Channel, NotificationKind, Preferences};
use super::quotas::{QuotaCharge, QuotaKind};
use super::*;
use crate::accounts::{EmailAddress, UserAgent, shard_of};
use crate::component::{Component, EntryContext, NoDependencies};
use crate::levels;

struct Fixture {
    state: Database,
    part: Messages,
    now_ms: u64,
    level: Level,
}

fn email_for(name: &str) -> EmailAddress {
    format!("{name}@example.org").parse().unwrap()
}

fn booking_draft(name: &str, order: u128) -> MessageDraft {
    let to = email_for(name);
    let about = MessageSubject::Order { order: OrderId(order), notice: OrderNotice::Booked };
    let id = MessageId::from_cause(&to, &[b"booked", &order.to_be_bytes()]);
    MessageDraft { id, to, account: None, language: "en".to_owned(), about, performance: None }
}

impl Fixture {
    fn new() -> Self {
        let state = Database::builder().create_with_backend(redb::backends::InMemoryBackend::new()).unwrap();
        Self { state, part: Messages::new("g1"), now_ms: 1_000, level: levels::LATEST }
    }

    /// Applies a command. Returns its result and whether it queued anything.
    fn apply_command(&mut self, command: &Command) -> (Result<Outcome, Refusal>, bool) {
        self.commit(|part, entry, changes| part.apply(entry, command, changes).unwrap())
    }

    fn commit<T>(
        &mut self,
        apply: impl FnOnce(&mut Messages, &mut EntryContext<'_>, &mut Vec<Change>) -> T,
    ) -> (T, bool) {
        let mut changes = Vec::new();
        let write = self.state.begin_write().unwrap();
        let at = LogPosition { index: self.now_ms, now_ms: self.now_ms };
        let mut entry = EntryContext {
            state: &write,
            at,
            level: self.level,
            sales: &mut NoDependencies,
            residents: &NoDependencies,
        };
        let answer = apply(&mut self.part, &mut entry, &mut changes);
        write.commit().unwrap();
        (answer, !changes.is_empty())
    }

    fn queue_message(&mut self, draft: &MessageDraft) -> u32 {
        let command = Command::Write { shard: shard_of(&draft.to), messages: vec![draft.clone()] };
        let (Ok(Outcome::Written { count }), waits) = self.apply_command(&command) else {
            panic!("the write was rejected")
        };
        assert_eq!(waits, count > 0);
        count
    }

    fn record_send_result(&mut self, draft: &MessageDraft, result: SendResult) {
        let command = Command::Settle { shard: shard_of(&draft.to), results: vec![(draft.id, result)] };
        assert_eq!(self.apply_command(&command), (Ok(Outcome::Noted), false));
    }

    /// Returns the messages that are due now, and the due time of the next one.
    fn due_messages(&self) -> (Vec<MessageId>, Option<u64>) {
        let read = self.state.begin_read().unwrap();
        let (due, next_ms) = Snapshot::new(&read, "g1").due_emails(self.now_ms, 10).unwrap();
        (due.iter().map(StoredMessage::id).collect(), next_ms)
    }

    fn orders(&self, name: &str) -> Vec<u128> {
        let read = self.state.begin_read().unwrap();
        let orders = Snapshot::new(&read, "g1").orders(&email_for(name), 10).unwrap();
        orders.into_iter().map(|order| order.0).collect()
    }

    /// Returns the order id and read status of each of an account's notifications, newest first.
    fn notifications(&self, account: AccountId) -> Vec<(u128, bool)> {
        let read = self.state.begin_read().unwrap();
        let reported = Snapshot::new(&read, "g1").notifications(account, None, 10).unwrap();
        reported.iter().map(|reported| (reported.noted.about.order().unwrap().0, reported.is_read)).collect()
    }

    fn apply_ok(&mut self, command: &Command) {
        assert_eq!(self.apply_command(command).0, Ok(Outcome::Noted));
    }

    fn is_subscribed(&self, name: &str, account: Option<AccountId>, topic: Topic) -> bool {
        let read = self.state.begin_read().unwrap();
        let at = MailboxId::from_email(&email_for(name));
        !Snapshot::new(&read, "g1").opt_outs(at, account).unwrap().has(topic)
    }

    fn shard_count(&self) -> usize {
        let write = self.state.begin_write().unwrap();
        self.part.shards(&write).unwrap().len()
    }
}

#[test]
fn message_is_stored_once_and_pending_until_sent() {
    let mut bench = Fixture::new();
    assert_eq!(
        (bench.due_messages(), bench.shard_count()),
        ((vec![], None), 0),
        "the table does not exist yet"
    );
    let ann = booking_draft("ann", 1);
    let bob = booking_draft("bob", 2);
    assert_eq!((bench.queue_message(&ann), bench.queue_message(&ann), bench.queue_message(&bob)), (1, 0, 1));
    assert_eq!(bench.due_messages().0.len(), 2);
    bench.record_send_result(&ann, SendResult::Later { next_ms: 5_000, because: "busy".to_owned() });
    assert_eq!(bench.due_messages(), (vec![bob.id], Some(5_000)));
    bench.record_send_result(&bob, SendResult::Sent);
    bench.now_ms = 5_000;
    assert_eq!(bench.due_messages(), (vec![ann.id], None));
    bench.record_send_result(&ann, SendResult::GivenUp { because: "ä".repeat(1_000) });
    // A late result does not override the final status.
    bench.record_send_result(&ann, SendResult::Later { next_ms: 6_000, because: String::new() });
    assert_eq!((bench.due_messages(), bench.queue_message(&ann)), ((vec![], None), 0));
    let many = Command::Write { shard: 1, messages: vec![ann; MESSAGE_BATCH_MAX + 1] };
    assert_eq!(bench.apply_command(&many), (Err(Refusal::TooMany), false));
}

#[test]
fn direct_email_is_queued_once_retried_and_erased() {
    let mut fixture = Fixture::new();
    let draft = DirectEmail::new(email_for("ann"), "en", DirectSubject::PaymentLink(HoldId(1)), &[]);
    let command = Command::Queue(Box::new(draft.clone()));
    for is_new in [true, false] {
        let (_result, is_queued) =
            fixture.commit(|part, entry, changes| part.apply(entry, &command, changes).unwrap());
        assert_eq!(is_queued, is_new);
    }
    assert_eq!(fixture.due_messages(), (vec![draft.id], None));
    let results = vec![(draft.id, SendResult::Later { next_ms: 5_000, because: String::new() })];
    fixture.apply_ok(&Command::Settle { shard: shard_of(&draft.to), results });
    assert_eq!(fixture.due_messages(), (vec![], Some(5_000)));
    fixture.apply_ok(&Command::forget_recipient(&draft.to, None));
    assert_eq!((fixture.due_messages(), fixture.shard_count()), ((vec![], None), 0));
}

#[test]
fn a_registered_order_is_found_without_an_email_until_it_is_erased() {
    let mut fixture = Fixture::new();
    let command = Command::RegisterOrder { to: email_for("ann"), order: OrderId(3), account: None };
    fixture.commit(|part, entry, changes| part.apply(entry, &command, changes).unwrap()).0.unwrap();
    assert_eq!((fixture.orders("ann"), fixture.due_messages()), (vec![3], (vec![], None)));
    fixture.apply_ok(&Command::forget_recipient(&email_for("ann"), Some(OrderId(3))));
    assert_eq!(fixture.shard_count(), 0);
}

#[test]
fn order_index_outlives_messages_and_is_deleted_with_the_account() {
    let mut bench = Fixture::new();
    for order in [3, 7] {
        bench.queue_message(&booking_draft("ann", order));
    }
    bench.queue_message(&booking_draft("bob", 5));
    assert_eq!((bench.orders("ANN"), bench.orders("eve")), (vec![7, 3], vec![]));
    let about = |bench: &Fixture, order| {
        let read = bench.state.begin_read().unwrap();
        let messages =
            Snapshot::new(&read, "g1").messages_about_order(&email_for("ann"), OrderId(order)).unwrap();
        messages.into_iter().map(|message| message.draft.id).collect::<Vec<_>>()
    };
    assert_eq!((about(&bench, 7), about(&bench, 5)), (vec![booking_draft("ann", 7).id], vec![]));
    assert_eq!(booking_draft("ann", 7).id.to_string().parse(), Ok(booking_draft("ann", 7).id));
    bench.now_ms += 184 * 86_400_000;
    bench.queue_message(&booking_draft("bob", 6));
    assert_eq!((bench.due_messages().0.len(), bench.orders("ann").len()), (1, 2));
    // Someone creates an account with an e-mail address that guests have used, then deletes it.
    let account = AccountId(9);
    bench.queue_message(&MessageDraft { account: Some(account), ..booking_draft("ann", 8) });
    assert_eq!(bench.orders("ann"), [8, 7, 3]);
    let forget = Command::Forget { to: email_for("Ann"), account };
    assert_eq!(bench.apply_command(&forget), (Ok(Outcome::Noted), false));
    assert_eq!(
        (bench.orders("ann"), about(&bench, 8), bench.due_messages().0.len()),
        (vec![7, 3], vec![], 1)
    );
}

#[test]
fn messages_that_anyone_can_trigger_are_rate_limited() {
    let mut bench = Fixture::new();
    let asks = |nth: u8| {
        let id = MessageId::from_cause(&email_for("ann"), &[b"bookings", &[nth]]);
        MessageDraft { id, about: MessageSubject::Bookings, ..booking_draft("ann", 1) }
    };
    let written: u32 = (0..9).map(|nth| bench.queue_message(&asks(nth))).sum();
    assert_eq!(written, 5);
    assert_eq!(bench.queue_message(&booking_draft("ann", 1)), 1, "tickets are still sent");
    let confirms = |nth: u128| {
        let about = MessageSubject::Conversation { conversation: ConversationId(nth), line: 1 };
        MessageDraft { about, ..booking_draft("ann", 100 + nth) }
    };
    let written: u32 = (0..9).map(|nth| bench.queue_message(&confirms(nth))).sum();
    assert_eq!(written, 5, "support confirmations have their own limit");
    let sign_ins = |nth: u128| {
        let about = MessageSubject::SignIn { agent: UserAgent::default() };
        MessageDraft { about, ..booking_draft("ann", 200 + nth) }
    };
    let written: u32 = (0..9).map(|nth| bench.queue_message(&sign_ins(nth))).sum();
    assert_eq!(written, 5, "other e-mails cannot use up the limit for sign-in alerts");
    bench.now_ms += 86_400_000;
    assert_eq!(bench.queue_message(&asks(10)), 1);
}

#[test]
fn deleting_an_account_does_not_reset_the_recipients_limit() {
    for (level, expected) in [(Level(8), 8), (levels::MESSAGE_QUOTAS, 5)] {
        let mut bench = Fixture { level, ..Fixture::new() };
        let mut written = 0;
        for nth in 1..=8 {
            let account = AccountId(nth);
            let draft = booking_draft("ann", nth);
            let about = MessageSubject::Address { account };
            written += bench.queue_message(&MessageDraft { account: Some(account), about, ..draft });
            bench.apply_ok(&Command::Forget { to: email_for("ann"), account });
        }
        assert_eq!(written, expected, "at level {level}");
    }
}

#[test]
fn strangers_cannot_leave_the_owner_without_a_valid_reset_link() {
    const MINUTE_MS: u64 = 60_000;
    let mut bench = Fixture::new();
    for nth in 0..5 {
        bench.queue_message(&MessageDraft {
            about: MessageSubject::Bookings,
            ..booking_draft("ann", 1_000 + nth)
        });
    }
    let mut written = 0;
    let mut last_ms = 0;
    // One request every five minutes for a day.
    for nth in 0..288 {
        let about = MessageSubject::Password { account: AccountId(7), credential: 1 };
        if bench.queue_message(&MessageDraft { about, ..booking_draft("ann", nth) }) == 1 {
            written += 1;
            last_ms = bench.now_ms;
        }
        assert!(bench.now_ms - last_ms < 45 * MINUTE_MS, "request {nth} leaves no recent link");
        bench.now_ms += 5 * MINUTE_MS;
    }
    assert_eq!(written, 5 + 32);
}

#[test]
fn charges_count_together_once_and_expire() {
    const DAY_MS: u64 = 86_400_000;
    let mut bench = Fixture::new();
    let recipient = QuotaCharge { kind: QuotaKind::TicketEmails, subject: 7, amount: 2, max: 4 };
    let charges = || vec![QuotaCharge::sms(9), recipient];
    let count = |bench: &mut Fixture, action: u128| {
        bench.apply_command(&Command::Count { action, charges: charges() }).0
    };
    let sms = |bench: &Fixture| {
        let read = bench.state.begin_read().unwrap();
        Snapshot::new(&read, "g1").sms_budget_used(bench.now_ms).unwrap()
    };
    let counted = |is_new: bool| Ok::<_, Refusal>(Outcome::Counted { is_new });
    assert_eq!([count(&mut bench, 1), count(&mut bench, 2)], [counted(true), counted(true)]);
    bench.now_ms += 1_000;
    assert_eq!(count(&mut bench, 3), Err(Refusal::OverQuota { index: 1, wait_ms: DAY_MS - 1_000 }));
    assert_eq!(count(&mut bench, 2), counted(false), "a retry passes at the limit");
    assert_eq!(sms(&bench), 2, "a refused action counts nowhere");
    for _repeat in 0..2 {
        bench.apply_ok(&Command::Uncount { action: 2, charges: charges() });
    }
    assert_eq!((sms(&bench), count(&mut bench, 3)), (1, counted(true)));

    bench.now_ms += DAY_MS;
    assert_eq!(sms(&bench), 0);
    bench.queue_message(&booking_draft("ann", 1));
    let read = bench.state.begin_read().unwrap();
    let tables = read.list_tables().unwrap().filter(|table| table.name().contains("quota"));
    let rows: Vec<u64> = tables.map(|table| read.open_untyped_table(table).unwrap().len().unwrap()).collect();
    assert_eq!(rows, [0, 0], "expired counters are deleted");
}

/// Returns an account in the same shard as the e-mail address.
fn account_in_same_shard(name: &str) -> AccountId {
    AccountId::from_parts(1, shard_of(&email_for(name)), 7)
}

fn reminder_draft(name: &str, order: u128) -> MessageDraft {
    let to = email_for(name);
    let about = MessageSubject::Reminder(HeldTickets { order: OrderId(order), transferred: None });
    MessageDraft {
        id: MessageId::from_cause(&to, &[b"reminder", &order.to_be_bytes()]),
        about,
        ..booking_draft(name, order)
    }
}

#[test]
fn notifications_belong_only_to_their_account() {
    let mut bench = Fixture::new();
    let ann = account_in_same_shard("ann");
    for order in [3, 4] {
        let draft = MessageDraft { account: Some(ann), ..booking_draft("ann", order) };
        bench.queue_message(&draft);
        bench.queue_message(&draft);
        bench.now_ms += 1;
    }
    bench.queue_message(&booking_draft("ann", 5));
    assert_eq!(
        bench.notifications(ann),
        [(4, false), (3, false)],
        "a guest with the same e-mail address is a different recipient"
    );
    bench.apply_ok(&Command::Read { account: ann, until_ms: 1_000 });
    bench.apply_ok(&Command::Read { account: ann, until_ms: 0 });
    assert_eq!(bench.notifications(ann), [(4, false), (3, true)]);
    // A message to an address in another shard is added by a separate, idempotent command.
    let elsewhere =
        NewNotification::from_draft(&MessageDraft { account: Some(ann), ..booking_draft("bob", 6) }).unwrap();
    for _again in 0..2 {
        bench.now_ms += 1;
        bench.apply_ok(&Command::Notify { shard: ann.partition(), notes: vec![elsewhere.clone()] });
    }
    assert_eq!(bench.notifications(ann), [(6, false), (4, false), (3, true)]);
    bench.apply_ok(&Command::ForgetAccount { account: ann });
    assert_eq!(bench.notifications(ann), []);
    for order in 0..=notifications::RETAINED_PER_ACCOUNT_MAX as u128 {
        bench.queue_message(&MessageDraft { account: Some(ann), ..booking_draft("ann", 100 + order) });
    }
    let read = bench.state.begin_read().unwrap();
    let unread = Snapshot::new(&read, "g1").unread_count(ann).unwrap();
    assert_eq!(unread, notifications::RETAINED_PER_ACCOUNT_MAX, "the oldest notifications were removed");
}

#[test]
fn tables_and_commands_respect_the_feature_level() {
    let mut bench = Fixture { level: levels::EMAIL_MESSAGES, ..Fixture::new() };
    let ann = account_in_same_shard("ann");
    bench.queue_message(&MessageDraft { account: Some(ann), ..booking_draft("ann", 3) });
    bench.apply_ok(&Command::Forget { to: email_for("ann"), account: ann });
    let tables = bench.state.begin_read().unwrap().list_tables().unwrap().count();
    assert_eq!((tables, bench.notifications(ann)), (4, vec![]));
    let level = |command: &Command| marquee_schema::Stored::required_level(command);
    let write = |draft: MessageDraft| Command::Write { shard: 1, messages: vec![draft] };
    assert_eq!(level(&write(booking_draft("ann", 1))), levels::EMAIL_MESSAGES);
    assert_eq!(level(&write(reminder_draft("ann", 1))), levels::REMINDERS);
    let named = MessageDraft { performance: Some(PerformanceId(1)), ..booking_draft("ann", 1) };
    assert_eq!(level(&write(named)), levels::REMINDERS);
    let held = HeldTickets { order: OrderId(1), transferred: None };
    let said = |to_buyer| {
        let about =
            MessageSubject::Announcement { held, text: "x".to_owned(), reply_to: email_for("bob"), to_buyer };
        MessageDraft { about, ..booking_draft("ann", 1) }
    };
    assert_eq!(level(&write(said(false))), levels::REMINDERS);
    let returned = MessageDraft { about: MessageSubject::Returned, ..booking_draft("ann", 1) };
    let at = MailboxId::from_email(&email_for("ann"));
    let refuse = |topic| Command::Refuse { at, topic };
    assert_eq!(level(&refuse(Topic::News)), levels::REMINDERS);
    for above in [write(said(true)), write(returned), refuse(Topic::Returns)] {
        assert_eq!(level(&above), levels::SCHEDULED_MESSAGES, "{above:?}");
    }
    assert_eq!(level(&write(transfer_offer_draft("ann", 1))), levels::HOLDER_NOTIFICATIONS);
    let note =
        NewNotification::from_draft(&MessageDraft { account: Some(ann), ..transfer_offer_draft("ann", 1) })
            .unwrap();
    assert_eq!(level(&Command::Notify { shard: 1, notes: vec![note] }), levels::HOLDER_NOTIFICATIONS);
    let forget = Command::ForgetAccount { account: ann };
    bench.level = levels::REMINDERS;
    bench.apply_ok(&forget);
    let read = bench.state.begin_read().unwrap();
    assert!(read.list_tables().unwrap().all(|table| !table.name().contains("timed")));
}

#[test]
fn opt_outs_apply_to_topics_but_not_to_purchases() {
    let mut bench = Fixture::new();
    let ann = account_in_same_shard("ann");
    let at = MailboxId::from_email(&email_for("ann"));
    assert_eq!(at, MailboxId::from_email(&email_for("ANN")));
    let no_reminders = OptOuts::default().with(Topic::Reminders, true);
    bench.apply_ok(&Command::Choose { at, by: OptOutScope::Account(ann), unwanted: no_reminders });
    assert!(!bench.is_subscribed("ann", Some(ann), Topic::Reminders));
    assert!(
        bench.is_subscribed("ann", None, Topic::Reminders),
        "an account's preferences do not apply to guests"
    );
    let hers = MessageDraft { account: Some(ann), ..reminder_draft("ann", 3) };
    assert_eq!(bench.queue_message(&hers), 1);
    assert_eq!(
        (bench.due_messages().0, bench.notifications(ann)),
        (vec![], vec![(3, false)]),
        "the notification is still listed in her account"
    );
    bench.queue_message(&MessageDraft { account: Some(ann), ..booking_draft("ann", 3) });
    assert_eq!(bench.due_messages().0.len(), 1, "tickets are always sent");

    // The mailbox's owner chooses for all recipients at the address, and an account can then override that.
    bench.apply_ok(&Command::Refuse { at, topic: Topic::News });
    for account in [Some(ann), None, Some(AccountId(9))] {
        assert!(!bench.is_subscribed("ann", account, Topic::News), "{account:?}");
    }
    assert!(!bench.is_subscribed("ann", Some(ann), Topic::Reminders), "other preferences are unchanged");
    assert!(bench.is_subscribed("ann", None, Topic::Reminders));
    bench.apply_ok(&Command::Choose { at, by: OptOutScope::Reader, unwanted: OptOuts::default() });
    assert!(bench.is_subscribed("ann", Some(ann), Topic::Reminders));
    bench.apply_ok(&Command::Choose { at, by: OptOutScope::Account(ann), unwanted: no_reminders });
    bench.apply_ok(&Command::Forget { to: email_for("ann"), account: ann });
    assert!(
        bench.is_subscribed("ann", Some(ann), Topic::Reminders),
        "the preference was deleted with the account"
    );
    assert!(bench.is_subscribed("bob", None, Topic::News));

    // The recipient opted out while the message was pending.
    bench.queue_message(&reminder_draft("ann", 8));
    bench.record_send_result(&reminder_draft("ann", 8), SendResult::Unwanted);
    assert!(!bench.due_messages().0.contains(&reminder_draft("ann", 8).id));
}

#[test]
fn hard_bounce_suppresses_all_but_expected_emails() {
    let mut bench = Fixture::new();
    let comes_back = |draft: &MessageDraft, is_lasting| Command::Return {
        shard: shard_of(&draft.to),
        id: draft.id,
        news: DeliveryFeedback::Bounced { because: "no such user".to_owned(), is_lasting },
    };
    let state = |bench: &Fixture, draft: &MessageDraft| {
        let read = bench.state.begin_read().unwrap();
        Snapshot::new(&read, "g1").message(shard_of(&draft.to), draft.id).unwrap().unwrap().state
    };
    let tickets = booking_draft("ann", 1);
    let first = reminder_draft("ann", 1);
    bench.apply_ok(&comes_back(&tickets, true));
    bench.queue_message(&tickets);
    bench.record_send_result(&tickets, SendResult::Sent);
    bench.apply_ok(&comes_back(&tickets, true));
    let bounced =
        MessageStatus::Bounced { at_ms: 1_000, because: "no such user".to_owned(), is_lasting: true };
    assert_eq!(state(&bench, &tickets), bounced);
    bench.record_send_result(&tickets, SendResult::Sent);
    assert_eq!(state(&bench, &tickets), bounced, "a late send result does not overwrite the bounce");
    bench.now_ms += 1;
    bench.queue_message(&first);
    assert!(matches!(state(&bench, &first), MessageStatus::GivenUp { .. }), "{:?}", state(&bench, &first));
    bench.queue_message(&reminder_draft("bob", 1));
    assert_eq!(bench.due_messages().0, [reminder_draft("bob", 1).id], "other recipients are still e-mailed");

    // An expected e-mail is delivered, which ends the suppression.
    let next = booking_draft("ann", 2);
    bench.queue_message(&next);
    bench.record_send_result(&next, SendResult::Sent);
    bench.now_ms += 1;
    bench.queue_message(&reminder_draft("ann", 2));
    assert!(bench.due_messages().0.contains(&reminder_draft("ann", 2).id));
    bench.record_send_result(&reminder_draft("ann", 2), SendResult::NoMailbox { because: "gone".to_owned() });
    bench.now_ms += 1;
    bench.queue_message(&reminder_draft("ann", 3));
    assert!(
        !bench.due_messages().0.contains(&reminder_draft("ann", 3).id),
        "an SMTP rejection of the mailbox counts as a hard bounce"
    );

    // The suppression also ends when a user confirms the address, or after a month.
    let right =
        Command::Return { shard: shard_of(&next.to), id: next.id, news: DeliveryFeedback::AddressRight };
    bench.apply_ok(&right);
    bench.queue_message(&reminder_draft("ann", 4));
    assert!(bench.due_messages().0.contains(&reminder_draft("ann", 4).id));
    bench.record_send_result(&reminder_draft("ann", 4), SendResult::NoMailbox { because: "gone".to_owned() });
    bench.now_ms += 30 * 86_400_000;
    bench.queue_message(&reminder_draft("ann", 5));
    assert!(bench.due_messages().0.contains(&reminder_draft("ann", 5).id));
    bench.apply_ok(&comes_back(&reminder_draft("ann", 5), false));
    assert!(
        !bench.due_messages().0.contains(&reminder_draft("ann", 5).id),
        "a bounced message is not resent"
    );
    bench.now_ms += 1;
    bench.queue_message(&reminder_draft("ann", 6));
    assert!(
        bench.due_messages().0.contains(&reminder_draft("ann", 6).id),
        "a soft bounce does not block later messages"
    );
}

#[test]
fn cancellations_and_time_changes_bypass_suppression_from_level_9() {
    for (notice, is_essential) in [
        (OrderNotice::Cancelled { refund: None }, true),
        (OrderNotice::Moved { from_ms: 1 }, true),
        (OrderNotice::Unfulfilled, true),
        (OrderNotice::Ticket { ticket: 0, what: TicketNotice::Cancelled }, true),
        (OrderNotice::Ticket { ticket: 0, what: TicketNotice::Moved { from_ms: 1 } }, true),
        (OrderNotice::Ticket { ticket: 0, what: TicketNotice::Offered }, false),
        (OrderNotice::VenueChanged(VenueChange { version: 2, street_address: true, time_zone: false }), true),
        (OrderNotice::ChargedBack, true),
        (OrderNotice::Reissued, true),
        (OrderNotice::RefundFailed { refund: RefundId(0) }, true),
        (OrderNotice::RefundSent { refund: RefundId(0) }, false),
        (OrderNotice::Ticket { ticket: 0, what: TicketNotice::Blocked }, true),
        (OrderNotice::Ticket { ticket: 0, what: TicketNotice::ValidAgain }, true),
    ] {
        let about = MessageSubject::Order { order: OrderId(2), notice };
        let tickets = booking_draft("ann", 1);
        let draft = MessageDraft { about, ..booking_draft("ann", 2) };
        for (level, is_sent) in [(Level(8), false), (levels::ESSENTIAL_EMAILS, is_essential)] {
            let mut bench = Fixture::new();
            bench.level = level;
            bench.queue_message(&tickets);
            bench.record_send_result(&tickets, SendResult::NoMailbox { because: "gone".to_owned() });
            bench.queue_message(&draft);
            assert_eq!(bench.due_messages().0.contains(&draft.id), is_sent, "{draft:?} at {level:?}");
        }
    }
    assert!(MessageSubject::WaitlistCancelled.bypasses_suppression(levels::ESSENTIAL_EMAILS));
}

#[test]
fn complaint_opts_out_of_all_topics() {
    let mut bench = Fixture::new();
    bench.queue_message(&reminder_draft("ann", 1));
    let complaint = |draft: &MessageDraft| Command::Return {
        shard: shard_of(&draft.to),
        id: draft.id,
        news: DeliveryFeedback::Complaint,
    };
    bench.apply_ok(&complaint(&reminder_draft("ann", 7)));
    assert!(bench.is_subscribed("ann", None, Topic::News), "a complaint about an unknown message is ignored");
    bench.apply_ok(&complaint(&reminder_draft("ann", 1)));
    for topic in Topic::ALL {
        assert!(!bench.is_subscribed("ann", None, topic) && bench.is_subscribed("bob", None, topic));
    }
    let level = |command: &Command| marquee_schema::Stored::required_level(command);
    assert_eq!(level(&complaint(&reminder_draft("ann", 1))), levels::EMAIL_BOUNCES);
    let gone = (reminder_draft("ann", 1).id, SendResult::NoMailbox { because: String::new() });
    assert_eq!(level(&Command::Settle { shard: 1, results: vec![gone] }), levels::EMAIL_BOUNCES);
    let sent = (reminder_draft("ann", 1).id, SendResult::Sent);
    assert_eq!(level(&Command::Settle { shard: 1, results: vec![sent] }), levels::EMAIL_MESSAGES);
}

#[test]
fn announcements_have_daily_limits() {
    let mut bench = Fixture::new();
    let by = account_in_same_shard("ann");
    let say = |id: u128, performance: u128, text: &str| {
        let announced = AnnouncementContent {
            event: EventId(1),
            performances: vec![PerformanceId(performance), PerformanceId(77)],
            text: text.to_owned(),
            reply_to: email_for("ann"),
        };
        Command::Announce { by, id, announced }
    };
    assert_eq!(bench.apply_command(&say(1, 1, &"ä".repeat(1_001))), (Err(Refusal::TooLong), false));
    for id in [1, 2, 2, 3] {
        assert_eq!(bench.apply_command(&say(id, 1, "Doors open at 18:30")), (Ok(Outcome::Noted), true));
    }
    assert_eq!(bench.apply_command(&say(4, 2, "Bring a coat")), (Err(Refusal::EnoughToday), false));
    let waiting = |bench: &Fixture| {
        let read = bench.state.begin_read().unwrap();
        let snapshot = Snapshot::new(&read, "g1");
        let ids = snapshot.pending_announcements(10).unwrap().into_iter().map(|announcement| announcement.id);
        (ids.collect::<Vec<_>>(), snapshot.announcements(by).unwrap()[0].recipients)
    };
    assert_eq!(waiting(&bench), (vec![1, 2, 3], None));
    for id in [2, 1, 3] {
        bench.apply_ok(&Command::FinishAnnouncement { by, id, recipients: 40 });
    }
    assert_eq!(waiting(&bench), (vec![], Some(40)));
    bench.now_ms += 86_400_000;
    assert_eq!(bench.apply_command(&say(4, 2, "Bring a coat")), (Ok(Outcome::Noted), true));
    bench.apply_ok(&Command::ForgetPerson { account: by });
    assert_eq!(waiting(&bench).0, [4], "the organization keeps its announcements");
    bench.apply_ok(&Command::ForgetAccount { account: by });
    let read = bench.state.begin_read().unwrap();
    assert_eq!(Snapshot::new(&read, "g1").announcements(by).unwrap(), []);
    assert_eq!(Snapshot::new(&read, "g1").pending_announcements(10).unwrap(), []);
}

fn scheduled_content(event: u128, days: i16) -> ScheduledMessageSpec {
    ScheduledMessageSpec {
        event: EventId(event),
        performance: None,
        days,
        minute: 600,
        readers: MessageAudience::Holders,
        categories: Vec::new(),
        text: "Bring a coat".to_owned(),
        reply_to: email_for("ann"),
    }
}

#[test]
fn scheduled_message_counts_once_per_performance_and_is_not_sent_retroactively() {
    let mut bench = Fixture::new();
    let by = account_in_same_shard("ann");
    let put = |id, timed| Command::PutTimed { by, id, timed };
    for wrong in [
        ScheduledMessageSpec { text: "ä".repeat(1_001), ..scheduled_content(1, -1) },
        ScheduledMessageSpec { minute: 1_440, ..scheduled_content(1, -1) },
        scheduled_content(1, 61),
    ] {
        assert_eq!(bench.apply_command(&put(1, wrong)), (Err(Refusal::BeyondBounds), false));
    }
    for id in [1, 2, 2, 3] {
        bench.apply_ok(&put(id, scheduled_content(1, -1)));
    }
    let other_date = |performance| ScheduledMessageSpec {
        performance: Some(PerformanceId(performance)),
        ..scheduled_content(1, -1)
    };
    assert_eq!(bench.apply_command(&put(4, other_date(1))), (Err(Refusal::EnoughTimed), false));
    bench.apply_ok(&put(4, scheduled_content(1, -2)));
    bench.apply_ok(&put(5, scheduled_content(2, -1)));

    let finish = |performance| {
        let performance = PerformanceId(performance);
        Command::FinishTimed { by, id: 1, performance, recipients: 40 }
    };
    for performance in [7, 7, 8] {
        bench.apply_ok(&finish(performance));
    }
    bench.now_ms = 2_000;
    bench
        .apply_ok(&put(1, ScheduledMessageSpec { text: "Bring two".to_owned(), ..scheduled_content(1, -1) }));
    bench.apply_ok(&put(2, ScheduledMessageSpec { minute: 601, ..scheduled_content(1, -1) }));
    let known = |bench: &Fixture| {
        let read = bench.state.begin_read().unwrap();
        let snapshot = Snapshot::new(&read, "g1");
        let all = snapshot.scheduled_messages(by).unwrap();
        let sent = all.first().map(|first| {
            [7, 9].map(|of| snapshot.scheduled_recipient_count(first, PerformanceId(of)).unwrap())
        });
        let rest = snapshot.all_scheduled_messages(Some((by, 3)), 10).unwrap().len();
        let all = all.iter().map(|message| (message.since_ms, message.dates, message.recipients));
        (all.take(2).collect::<Vec<_>>(), sent, rest)
    };
    assert_eq!(known(&bench), (vec![(1_000, 2, 80), (2_000, 0, 0)], Some([Some(40), None]), 2));
    bench.apply_ok(&Command::RemoveTimed { by, id: 1 });
    bench.apply_ok(&finish(7));
    assert_eq!(known(&bench), (vec![(2_000, 0, 0), (1_000, 0, 0)], Some([None, None]), 2));
    bench.apply_ok(&Command::ForgetAccount { account: by });
    assert_eq!(known(&bench), (vec![], None, 0));
}

#[test]
fn send_records_are_deleted_in_steps_from_level_16_on() {
    for (level, first) in
        [(levels::TRANSACTIONS, Outcome::Noted), (levels::BOUNDED_WORK, Outcome::Written { count: 250 })]
    {
        let mut bench = Fixture { level, ..Fixture::new() };
        let by = account_in_same_shard("ann");
        bench.apply_ok(&Command::PutTimed { by, id: 1, timed: scheduled_content(1, -1) });
        for performance in (0..251).map(PerformanceId) {
            bench.apply_ok(&Command::FinishTimed { by, id: 1, performance, recipients: 1 });
        }
        for outcome in [first, Outcome::Noted] {
            assert_eq!(bench.apply_command(&Command::RemoveTimed { by, id: 1 }).0, Ok(outcome));
        }
    }
}

#[test]
fn waitlist_keeps_order_without_duplicates_and_allows_leaving() {
    let mut bench = Fixture::new();
    let one = PerformanceId(1);
    let other = PerformanceId(2);
    let guest = |name: &str| WaitlistMember::Guest(email_for(name));
    let wish = |performance, who| Command::Wish { performance, who, language: "de".to_owned() };
    let ann = WaitlistMember::Account(account_in_same_shard("ann"));
    for who in [guest("bob"), ann.clone(), guest("BOB"), guest("eve"), ann.clone()] {
        bench.apply_ok(&wish(one, who));
    }
    bench.apply_ok(&wish(other, guest("bob")));
    let line = |bench: &Fixture, performance, behind| {
        let read = bench.state.begin_read().unwrap();
        let line = Snapshot::new(&read, "g1").waitlist_entries(performance, behind, 10).unwrap();
        line.into_iter().map(|(place, wish)| (place, wish.who)).collect::<Vec<_>>()
    };
    assert_eq!(line(&bench, one, 0), [(1, guest("bob")), (2, ann), (3, guest("eve"))]);
    bench.apply_ok(&Command::Unwish { performance: one, who: vec![guest("eve"), guest("gus")] });
    let calls = WaitlistProgress { round: 1, place: 3, seats: 1, at_ms: 1 };
    bench.apply_ok(&Command::NoteCalls { performance: one, calls });
    bench.apply_ok(&Command::NoteCalls { performance: one, calls: WaitlistProgress { place: 2, ..calls } });
    bench.apply_ok(&wish(one, guest("gus")));
    assert_eq!(line(&bench, one, 3), [(4, guest("gus"))], "the position of a notified entry is not reused");
    let waited = |bench: &Fixture| {
        let read = bench.state.begin_read().unwrap();
        let snapshot = Snapshot::new(&read, "g1");
        let first = snapshot.performances_with_waitlist(None, 1).unwrap();
        let both =
            [first.clone(), snapshot.performances_with_waitlist(first.first().copied(), 9).unwrap()].concat();
        (
            both.into_iter().collect::<std::collections::BTreeSet<_>>(),
            snapshot.waitlist_progress(one).unwrap(),
        )
    };
    assert_eq!((waited(&bench), bench.shard_count()), (([one, other].into(), calls), 2));
    bench.apply_ok(&Command::EndWishes { performance: one });
    assert_eq!((waited(&bench), bench.shard_count()), (([other].into(), WaitlistProgress::default()), 1));
}

#[test]
fn booking_is_found_by_email_address_or_account() {
    let mut bench = Fixture::new();
    let ann = account_in_same_shard("ann");
    let one = PerformanceId(1);
    bench.queue_message(&MessageDraft { performance: Some(one), ..booking_draft("bob", 3) });
    let note = NewNotification::from_draft(&MessageDraft {
        account: Some(ann),
        performance: Some(one),
        ..booking_draft("eve", 4)
    })
    .unwrap();
    bench.apply_ok(&Command::Notify { shard: ann.partition(), notes: vec![note] });
    let read = bench.state.begin_read().unwrap();
    let has = |name: &str, account, performance, since_ms| {
        let who = (&email_for(name), account);
        Snapshot::new(&read, "g1").has_booked(who, PerformanceId(performance), since_ms).unwrap()
    };
    assert!(has("bob", None, 1, 1_000) && has("ann", Some(ann), 1, 1_000));
    assert!(!has("ann", None, 1, 0) && !has("bob", None, 2, 0) && !has("bob", None, 1, 1_001));
}

#[test]
fn audience_notices_wait_for_confirmations_but_not_for_reminders() {
    let mut fixture = Fixture::new();
    let notice_draft = |order: u128, notice: OrderNotice| MessageDraft {
        about: MessageSubject::Order { order: OrderId(order), notice },
        ..booking_draft("ann", order)
    };
    let before_upgrade = notice_draft(1, OrderNotice::Cancelled { refund: None });
    let canceled = notice_draft(2, OrderNotice::Cancelled { refund: None });
    let moved = notice_draft(3, OrderNotice::Moved { from_ms: 0 });
    let reminder = reminder_draft("eve", 4);
    let tickets = booking_draft("bob", 5);
    fixture.level = levels::EXTENSIONS;
    fixture.queue_message(&before_upgrade);
    fixture.level = levels::BOUNDED_WORK;
    for draft in [&reminder, &canceled, &moved, &tickets] {
        fixture.now_ms += 1;
        fixture.queue_message(draft);
    }
    let expected = [&before_upgrade, &tickets, &canceled, &moved, &reminder];
    assert_eq!(fixture.due_messages().0, expected.map(|draft| draft.id));
    for draft in expected {
        fixture.record_send_result(draft, SendResult::Sent);
    }
    assert_eq!(fixture.due_messages(), (vec![], None));
}

#[test]
fn bulk_email_is_queued_behind_other_messages() {
    let mut bench = Fixture::new();
    for order in 0..12 {
        bench.queue_message(&reminder_draft("ann", order));
    }
    bench.now_ms += 1;
    let tickets = booking_draft("bob", 1);
    bench.queue_message(&tickets);
    let (due, next_ms) = bench.due_messages();
    assert_eq!((due.len(), due[0], next_ms), (10, tickets.id, Some(1_000)));
    let later = |next_ms| SendResult::Later { next_ms, because: "busy".to_owned() };
    bench.record_send_result(&tickets, later(5_000));
    bench.record_send_result(&reminder_draft("ann", 0), later(3_000));
    for order in 1..12 {
        bench.record_send_result(&reminder_draft("ann", order), SendResult::Sent);
    }
    assert_eq!(bench.due_messages(), (vec![], Some(3_000)));
    bench.now_ms = 5_000;
    assert_eq!(bench.due_messages(), (vec![tickets.id, reminder_draft("ann", 0).id], None));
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
        assert_eq!(has_email(&who, &other.parse().unwrap()), is_same, "{email} {other}");
    }
}

/// Returns a message that offers a ticket transfer.
fn transfer_offer_draft(name: &str, order: u128) -> MessageDraft {
    let notice = OrderNotice::Ticket { ticket: 0, what: TicketNotice::Offered };
    MessageDraft {
        about: MessageSubject::Order { order: OrderId(order), notice },
        ..booking_draft(name, order)
    }
}

#[test]
fn transfer_offers_have_their_own_daily_limit() {
    let mut bench = Fixture::new();
    let written: u32 = (0..9).map(|order| bench.queue_message(&transfer_offer_draft("ann", order))).sum();
    assert_eq!(written, 5);
    let bookings = MessageDraft { about: MessageSubject::Bookings, ..booking_draft("ann", 20) };
    assert_eq!((bench.queue_message(&bookings), bench.queue_message(&booking_draft("ann", 21))), (1, 1));
    assert_eq!(bench.queue_message(&transfer_offer_draft("bob", 22)), 1);
    bench.now_ms += 24 * 60 * 60 * 1_000;
    assert_eq!(bench.queue_message(&transfer_offer_draft("ann", 23)), 1, "the limit resets the next day");
}

#[test]
fn short_messages_are_deduplicated_rate_limited_and_deleted_with_the_account() {
    let mut bench = Fixture::new();
    let account = AccountId(7);
    let wanted =
        [(Channel::Push, NotificationKind::Bookings), (Channel::Push, NotificationKind::Returns)].into();
    let change = ProfileChange::Prefer(Preferences { wanted, ..Preferences::default() });
    bench.apply_ok(&Command::Profile { account, change });
    let publish = |bench: &mut Fixture, id: u128, about: MessageSubject| {
        let notes = vec![NewNotification {
            account,
            id: MessageId(id),
            noted: NotificationContent { about, performance: None },
        }];
        bench.apply_command(&Command::Notify { shard: account.partition(), notes }).1
    };
    let due = |bench: &Fixture| -> Vec<u64> {
        let read = bench.state.begin_read().unwrap();
        let (due, _next_ms) =
            Snapshot::new(&read, "g1").phone_messages().due_messages(bench.now_ms, 99).unwrap();
        due.iter().map(|message| message.serial).collect()
    };
    assert_eq!((0..15).filter(|id| publish(&mut bench, *id, MessageSubject::Returned)).count(), 10);
    assert!(
        publish(&mut bench, 20, booking_draft("ann", 1).about),
        "optional messages do not use up the limit for bookings"
    );
    assert!(!publish(&mut bench, 20, booking_draft("ann", 1).about), "a duplicate is not sent");
    assert!(
        !publish(&mut bench, 21, MessageSubject::News { performances: Vec::new() }),
        "the account has not enabled this kind"
    );
    assert_eq!(due(&bench)[..3], [10, 0, 1]);
    for result in [SendResult::Sent, SendResult::Later { next_ms: 0, because: String::new() }] {
        bench.apply_ok(&Command::SettleShort { account, serial: 10, result });
        assert_eq!(due(&bench)[0], 0, "a sent message is never due again");
    }
    for id in 100..190 {
        bench.now_ms += 24 * 3_600_000;
        assert!(publish(&mut bench, id, MessageSubject::Returned));
    }
    assert_eq!(due(&bench).len(), 80);
    bench.apply_ok(&Command::ForgetAccount { account });
    assert!(!publish(&mut bench, 200, MessageSubject::Returned) && due(&bench).is_empty());
}

#[test]
fn aliases_share_the_daily_limit_except_for_access_links_and_alerts() {
    for (level, about, expected) in [
        (Level(12), MessageSubject::Returned, 8),
        (levels::PEOPLE, MessageSubject::Returned, 5),
        (levels::PEOPLE, MessageSubject::Bookings, 8),
        (levels::PEOPLE, MessageSubject::SignIn { agent: UserAgent::default() }, 8),
    ] {
        let mut fixture = Fixture { level, ..Fixture::new() };
        let drafts = (0..8)
            .map(|tag| MessageDraft { about: about.clone(), ..booking_draft(&format!("ann+{tag}"), 1) });
        assert_eq!(drafts.map(|draft| fixture.queue_message(&draft)).sum::<u32>(), expected, "{about:?}");
    }
}

#[test]
fn aliases_share_one_waitlist_entry_that_only_its_exact_address_removes() {
    let mut fixture = Fixture::new();
    let performance = PerformanceId(7);
    let guest = |name: &str| WaitlistMember::Guest(email_for(name));
    let join = |name: &str| Command::Wish { performance, who: guest(name), language: "en".to_owned() };
    let leave = |name: &str| Command::Unwish { performance, who: vec![guest(name)] };
    for (level, commands, expected) in [
        (Level(12), vec![join("ann+1"), join("ann+2")], ["ann+1", "ann+2"]),
        (levels::PEOPLE, vec![join("ann+3"), leave("ann+1"), join("ann+4")], ["ann+2", "ann+3"]),
        (levels::PEOPLE, vec![leave("ann+2"), leave("ann+4"), join("ann")], ["ann+3", "ann"]),
        (levels::PEOPLE, vec![leave("ann+3"), join("ann+4")], ["ann", "ann+4"]),
    ] {
        fixture.level = level;
        for command in &commands {
            fixture.apply_ok(command);
        }
        let read = fixture.state.begin_read().unwrap();
        let entries = Snapshot::new(&read, "g1").waitlist_entries(performance, 0, 9).unwrap();
        assert_eq!(Vec::from_iter(entries.into_iter().map(|(_place, entry)| entry.who)), expected.map(guest));
    }
}
