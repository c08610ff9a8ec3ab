//! Queues the e-mails of support conversations in the shard of the requester or agent, which may be in
//! another group.
//!
//! A conversation message and its pending e-mail are stored in one commit. The e-mail's id is derived from
//! the message, so queuing it twice sends it once. The pending entry is removed only after queuing.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::{AccountId, ConversationId, OrganizationId};
use marquee_state::accounts::EmailAddress;
use marquee_state::machine::CommitListener;
use marquee_state::messages::{MessageDraft, MessageId, MessageSubject};
use marquee_state::organizations::{Permission, is_notified_about};
use marquee_state::support::{Author, Command, Conversation};
use tokio::sync::Notify;

use super::requester_email;
use crate::messaging::queueing::{account_contact, queue_messages};
use crate::organizations::recipients;

/// The batch size for pending e-mails.
const READ_BATCH_SIZE: usize = 100;
/// The retry delay after a failure.
const RETRY_DELAY: Duration = Duration::from_secs(10);

/// Wakes the loop when a conversation has new pending e-mails.
#[derive(Default)]
pub struct SupportEmailSignal(Notify);

impl CommitListener for SupportEmailSignal {
    fn ledger_changed(&self, _changes: &[marquee_ledger::Change]) {}

    fn conversations_answered(&self) {
        self.0.notify_one();
    }
}

/// Queues the e-mails of a group's conversations whenever this node is its leader. Runs until the replica
/// closes.
pub async fn run_support_email_worker(replica: Replica, answers: Arc<SupportEmailSignal>) {
    let worker = replica.register_worker("support-email");
    let start = || async {
        loop {
            match worker.try_round(queue_pending_batch(&replica)).await {
                Ok(READ_BATCH_SIZE) => {}
                Ok(_fewer) => answers.0.notified().await,
                Err(failure) => {
                    tracing::warn!(%failure, "failed to queue support e-mails; will retry");
                    _ = tokio::time::timeout(RETRY_DELAY, answers.0.notified()).await;
                }
            }
        }
    };
    worker.run_on_leader(start).await;
}

/// Queues one batch of pending e-mails and returns its size.
async fn queue_pending_batch(replica: &Replica) -> Result<usize, Failure> {
    let due = replica.snapshot()?.support().pending_emails(READ_BATCH_SIZE)?;
    let count = due.len();
    let mut posted: BTreeMap<u32, Vec<(ConversationId, u16)>> = BTreeMap::new();
    let mut failed = None;
    for (conversation, line) in due {
        let id = conversation.id;
        match queue_emails(replica, conversation, line).await {
            Ok(()) => posted.entry(id.partition()).or_default().push((id, line)),
            // Continue with the other e-mails, which may go to other groups.
            Err(failure) => failed = Some(failure),
        }
    }
    for (shard, emails) in posted {
        if let Err(refusal) = replica.submit_support(None, Command::Post { shard, emails }).await? {
            tracing::error!(%refusal, "marking support e-mails as queued was rejected");
        }
    }
    failed.map_or(Ok(count), Err)
}

/// Queues the e-mails for one message. The requester gets a confirmation of their first message, and a copy
/// of each agent's reply. The agent gets the requester's messages.
async fn queue_emails(replica: &Replica, conversation: Conversation, number: u16) -> Result<(), Failure> {
    // The account was deleted, and its conversations are deleted with it.
    let Some(to) = requester_email(replica, &conversation.requester).await? else { return Ok(()) };
    let said = replica.snapshot()?.support().conversation_message(conversation.id, number)?;
    let at_ms = said.as_ref().map_or(0, |said| said.at_ms);
    let is_question = said.is_some_and(|said| said.by == Author::Requester);
    let helpers = if is_question { responsible_agents(replica, &conversation) } else { Vec::new() };
    if !is_question || number == 1 {
        queue_messages(replica, vec![email_to_requester(&conversation, to, number, at_ms)]).await?;
    }
    for helper in helpers {
        let Some((to, language)) = account_contact(replica, helper).await? else { continue };
        let draft = MessageDraft {
            id: derive_message_id(&to, b"question", conversation.id, number, at_ms),
            to,
            account: Some(helper),
            language,
            about: MessageSubject::Question { conversation: conversation.id, line: number },
            performance: None,
        };
        queue_messages(replica, vec![draft]).await?;
    }
    Ok(())
}

/// Returns the conversation's assignee, or else the members who answer for its event's organization. Omits the
/// requester.
fn responsible_agents(replica: &Replica, conversation: &Conversation) -> Vec<AccountId> {
    let members = || {
        let owner = replica.catalog_cache().read().event(conversation.event?)?.stamp.owner;
        let organization = OrganizationId::from_owner(owner);
        let mut members = recipients(replica, organization, Permission::ContactCustomers);
        let catalog = replica.catalog_cache().read();
        members.retain(|member| is_notified_about(&catalog, organization, *member, None));
        Some(members)
    };
    let mut agents =
        conversation.assignee.map(|assignee| vec![assignee]).or_else(members).unwrap_or_default();
    agents.retain(|agent| conversation.requester.account != Some(*agent));
    agents
}

fn email_to_requester(conversation: &Conversation, to: EmailAddress, line: u16, at_ms: u64) -> MessageDraft {
    let Conversation { id, requester, .. } = conversation;
    MessageDraft {
        id: derive_message_id(&to, b"conversation", *id, line, at_ms),
        to,
        account: requester.account,
        language: requester.language.clone(),
        about: MessageSubject::Conversation { conversation: *id, line },
        performance: None,
    }
}

/// The id includes the message's time, because its number is used again after a restore.
fn derive_message_id(to: &EmailAddress, kind: &[u8], id: ConversationId, line: u16, at_ms: u64) -> MessageId {
    MessageId::from_cause(to, &[kind, &id.0.to_be_bytes(), &line.to_be_bytes(), &at_ms.to_be_bytes()])
}
