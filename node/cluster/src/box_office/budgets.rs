//! Limits the e-mails and audit log entries that a confined box office sends through this node. It could invent an order
//! for any recipient, or flood a seller's log. Over a limit it gets `Overloaded`, and retries.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use marquee_replication::NodeId;
use marquee_state::audit;
use marquee_state::machine::Command;
use marquee_state::messages::{self, MessageId};
use parking_lot::Mutex;
use tokio::time::Instant;

use crate::rpc::RpcRequest;

const WINDOW: Duration = Duration::from_secs(3_600);
const EMAILS_PER_WINDOW: usize = 10_000;
const AUDIT_ENTRIES_PER_WINDOW: usize = 1_000;
/// Beyond this many ids, all are forgotten, and a repeated message counts again.
const COUNTED_IDS_MAX: usize = 200_000;

/// The budgets of all box offices. They start over when the node restarts.
#[derive(Default)]
pub(crate) struct Budgets(Mutex<BTreeMap<NodeId, Budget>>);

#[derive(Default)]
struct Window {
    start: Option<Instant>,
    spent: usize,
}

#[derive(Default)]
struct Budget {
    audit_entries: Window,
    emails: Window,
    /// Repeats are free. A failed notice to all ticket holders starts again with the first, and must get further.
    counted: BTreeSet<MessageId>,
}

impl Budgets {
    /// Counts a request's e-mails or entries. Returns `false`, and counts none, if they exceed the budget.
    pub(crate) fn try_spend(&self, office: NodeId, request: &RpcRequest) -> bool {
        let RpcRequest::Command(encoded) = request else { return true };
        let command = Command::decode(encoded);
        if let Some(Command::Audit(audit::Command::Append { entries, .. })) = &command {
            let mut budgets = self.0.lock();
            let window = &mut budgets.entry(office).or_default().audit_entries;
            return window.try_add(entries.len(), AUDIT_ENTRIES_PER_WINDOW, Instant::now());
        }
        let Some(Command::Messages(command)) = command else { return true };
        self.0.lock().entry(office).or_default().try_spend(&command, Instant::now())
    }
}

impl Budget {
    #[expect(clippy::wildcard_enum_match_arm, reason = "no other admitted command causes an e-mail")]
    fn try_spend(&mut self, command: &messages::Command, now: Instant) -> bool {
        let mut new_ids: Vec<MessageId> = Vec::new();
        let cost = match command {
            messages::Command::Write { messages, .. } => {
                new_ids.extend(messages.iter().map(|draft| draft.id).filter(|id| !self.counted.contains(id)));
                new_ids.len()
            }
            messages::Command::Wish { .. } | messages::Command::Queue(_) => 1,
            // The shard would send a deleted message again, so its repeat must count.
            messages::Command::ForgetRecipient { first, .. } => {
                let last = MessageId(first.0 | u128::from(u64::MAX));
                while let Some(id) = self.counted.range(*first..=last).next().copied() {
                    self.counted.remove(&id);
                }
                0
            }
            _ => 0,
        };
        if !self.emails.try_add(cost, EMAILS_PER_WINDOW, now) {
            return false;
        }
        if self.counted.len() > COUNTED_IDS_MAX {
            self.counted.clear();
        }
        self.counted.extend(new_ids);
        true
    }
}

impl Window {
    fn try_add(&mut self, cost: usize, limit: usize, now: Instant) -> bool {
        if self.start.is_none_or(|start| now >= start + WINDOW) {
            self.start = Some(now);
            self.spent = 0;
        }
        let fits = self.spent + cost <= limit;
        if fits {
            self.spent += cost;
        }
        fits
    }
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use marquee_state::accounts::EmailAddress;
    use marquee_state::machine::RegisteredCommand as _;
    use marquee_state::messages::{MessageDraft, MessageSubject};

    use super::*;

    #[test]
    fn each_box_office_has_its_own_budget_of_audit_log_entries() {
        let entry: audit::AuditEntry = marquee_schema_test::random(1, &["venues.update"]);
        let append = |count: usize| {
            let command =
                audit::Command::Append { log: audit::PLATFORM_LOG, entries: vec![entry.clone(); count] };
            RpcRequest::Command(command.with_key(None).encode())
        };
        let budgets = Budgets::default();
        assert!(budgets.try_spend(NodeId(3), &append(AUDIT_ENTRIES_PER_WINDOW)));
        assert!(!budgets.try_spend(NodeId(3), &append(1)));
        assert!(budgets.try_spend(NodeId(4), &append(1)));
    }

    #[test]
    fn email_budget_counts_each_message_once_and_renews() {
        let to: EmailAddress = "ann@example.com".parse().unwrap();
        let draft = |nth: usize| MessageDraft {
            id: MessageId::from_cause(&to, &[&nth.to_be_bytes()]),
            to: to.clone(),
            account: None,
            language: "en".to_owned(),
            about: MessageSubject::WaitlistCancelled,
            performance: None,
        };
        let write =
            |range: Range<usize>| messages::Command::Write { shard: 0, messages: range.map(draft).collect() };
        let mut budget = Budget::default();
        let now = Instant::now();
        assert!(budget.try_spend(&write(0..EMAILS_PER_WINDOW), now));
        let one_more = write(0..EMAILS_PER_WINDOW + 1);
        assert!(!budget.try_spend(&one_more, now));
        assert!(budget.try_spend(&one_more, now + WINDOW));
        assert!(budget.try_spend(&messages::Command::forget_recipient(&to, None), now + WINDOW));
        assert!(!budget.try_spend(&one_more, now + WINDOW));
    }
}
