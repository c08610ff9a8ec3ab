//! Queues the e-mails of support conversations in the shard of the requester or agent, which may be in
//! another group.
//!
//! A conversation message and its pending e-mail are stored in one commit. The e-mail's id is derived from
//! the message, so queuing it twice sends it once. The pending entry is removed only after queuing.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::ConversationId;
use marquee_state::accounts::{Account, EmailAddress};
use marquee_state::machine::Listener;
use marquee_state::messages::{About, Draft, MessageId};
use marquee_state::support::{Author, Command, Conversation};
use tokio::sync::Notify;

use super::address_of;
use crate::telling::{is_too_early, tell};

/// The batch size for pending e-mails.
const READ: usize = 100;
/// The retry delay after a failure.
const AGAIN: Duration = Duration::from_secs(10);

/// Wakes the loop when a conversation has new pending e-mails.
#[derive(Default)]
pub struct Answers(Notify);

impl Listener for Answers {
    fn ledger_changed(&self, _changes: &[marquee_ledger::Change]) {}

    fn conversations_answered(&self) {
        self.0.notify_one();
    }
}

/// Queues the e-mails of a group's conversations whenever this node is its leader. Runs until the replica
/// closes.
pub async fn write_all(replica: Replica, answers: Arc<Answers>) {
    let worker = replica.worker("support-email");
    let start = || async {
        loop {
            match worker.try_round(bring(&replica)).await {
                Ok(READ) => {}
                Ok(_fewer) => answers.0.notified().await,
                Err(failure) => {
                    tracing::warn!(%failure, "failed to queue support e-mails; will retry");
                    _ = tokio::time::timeout(AGAIN, answers.0.notified()).await;
                }
            }
        }
    };
    worker.run_on_leader(start).await;
}

/// Queues one batch of pending e-mails and returns its size.
async fn bring(replica: &Replica) -> Result<usize, Failure> {
    let due = replica.snapshot()?.support().letters(READ)?;
    let count = due.len();
    let mut posted: BTreeMap<u32, Vec<(ConversationId, u16)>> = BTreeMap::new();
    let mut failed = None;
    for (conversation, line) in due {
        let id = conversation.id;
        match write(replica, conversation, line).await {
            Ok(()) => posted.entry(id.partition()).or_default().push((id, line)),
            // Continue with the other e-mails, which may go to other groups.
            Err(failure) => failed = Some(failure),
        }
    }
    for (shard, letters) in posted {
        if let Err(refusal) = replica.support(None, Command::Post { shard, letters }).await? {
            tracing::error!(%refusal, "marking support e-mails as queued was rejected");
        }
    }
    failed.map_or(Ok(count), Err)
}

/// Queues the e-mails for one message. The requester gets a confirmation of their first message, and a copy
/// of each agent's reply. The agent gets the requester's messages.
async fn write(replica: &Replica, conversation: Conversation, number: u16) -> Result<(), Failure> {
    // The account was deleted, and its conversations are deleted with it.
    let Some(to) = address_of(replica, &conversation.requester).await? else { return Ok(()) };
    let said = replica.snapshot()?.support().line(conversation.id, number)?;
    let is_question = said.is_some_and(|said| said.by == Author::Requester);
    let helper = if is_question { helper_of(replica, &conversation).await? } else { None };
    if !is_question || number == 1 {
        tell(replica, vec![draft(&conversation, to, number)]).await?;
    }
    match helper {
        Some(helper) => match tell(replica, vec![question(&conversation, helper, number)]).await {
            // The agent's group is at an older feature level. They still see the message in the support
            // queue.
            Err(failure) if is_too_early(&failure) => Ok(()),
            told => told,
        },
        None => Ok(()),
    }
}

/// Returns the conversation's assignee, or else the organizer of its event. Returns `None` if that is the
/// requester.
async fn helper_of(replica: &Replica, conversation: &Conversation) -> Result<Option<Account>, Failure> {
    let organizer = || {
        let catalog = replica.catalog_copy().read();
        conversation.event.and_then(|event| Some(catalog.event(event)?.stamp.owner))
    };
    let helper = conversation.assignee.or_else(organizer);
    match helper.filter(|helper| conversation.requester.account != Some(*helper)) {
        Some(helper) => Ok(replica.context().account(replica.id(), helper).await?),
        None => Ok(None),
    }
}

fn draft(conversation: &Conversation, to: EmailAddress, line: u16) -> Draft {
    let Conversation { id, requester, .. } = conversation;
    Draft {
        id: name(&to, b"conversation", *id, line),
        to,
        account: requester.account,
        language: requester.language.clone(),
        about: About::Conversation { conversation: *id, line },
        performance: None,
    }
}

/// Builds the e-mail to an agent. Accounts have no language setting, so it uses the requester's.
fn question(conversation: &Conversation, helper: Account, line: u16) -> Draft {
    let Conversation { id, requester, .. } = conversation;
    Draft {
        id: name(&helper.email, b"question", *id, line),
        to: helper.email,
        account: Some(helper.id),
        language: requester.language.clone(),
        about: About::Question { conversation: *id, line },
        performance: None,
    }
}

fn name(to: &EmailAddress, kind: &[u8], id: ConversationId, line: u16) -> MessageId {
    MessageId::of(to, &[kind, &id.0.to_be_bytes(), &line.to_be_bytes()])
}
