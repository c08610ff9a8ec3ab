//! Letters of conversations: brought to the messages of the address of who asked, or of who helps, whose shard may belong to another
//! group.
//!
//! What was said, and that somebody is to be written, are one commit. A letter's name is made of the line that it tells of: one
//! that is brought twice is written once, and only then is it taken off.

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

/// How many letters are brought at a time.
const READ: usize = 100;
/// When a letter that could not be brought is tried again.
const AGAIN: Duration = Duration::from_secs(10);

/// Tells when letters are due that were not.
#[derive(Default)]
pub struct Answers(Notify);

impl Listener for Answers {
    fn ledger_changed(&self, _changes: &[marquee_ledger::Change]) {}

    fn conversations_answered(&self) {
        self.0.notify_one();
    }
}

/// Brings the letters of a group's conversations, as long as this node is its home. Never ends.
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

/// Brings some letters; tells how many.
async fn bring(replica: &Replica) -> Result<usize, Failure> {
    let due = replica.snapshot()?.support().letters(READ)?;
    let count = due.len();
    let mut posted: BTreeMap<u32, Vec<(ConversationId, u16)>> = BTreeMap::new();
    let mut failed = None;
    for (conversation, line) in due {
        let id = conversation.id;
        match write(replica, conversation, line).await {
            Ok(()) => posted.entry(id.partition()).or_default().push((id, line)),
            // Those of other groups go on.
            Err(failure) => failed = Some(failure),
        }
    }
    for (shard, letters) in posted {
        if let Err(refusal) = replica.support(None, Command::Post { shard, letters }).await? {
            tracing::error!(%refusal, "letters that were written remain");
        }
    }
    failed.map_or(Ok(count), Err)
}

/// Tells who waits for what was said: the requester of answers, and that their question came; who helps, of questions.
async fn write(replica: &Replica, conversation: Conversation, number: u16) -> Result<(), Failure> {
    // The conversation goes with the account.
    let Some(to) = address_of(replica, &conversation.requester).await? else { return Ok(()) };
    let said = replica.snapshot()?.support().line(conversation.id, number)?;
    let is_question = said.is_some_and(|said| said.by == Author::Requester);
    let helper = if is_question { helper_of(replica, &conversation).await? } else { None };
    if !is_question || number == 1 {
        tell(replica, vec![draft(&conversation, to, number)]).await?;
    }
    match helper {
        Some(helper) => match tell(replica, vec![question(&conversation, helper, number)]).await {
            // Their group goes by earlier rules: they find it in the queue.
            Err(failure) if is_too_early(&failure) => Ok(()),
            told => told,
        },
        None => Ok(()),
    }
}

/// Who sees to a conversation, or else the organizer of the event that it is about; nobody if that is who asks.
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

/// Accounts say no language: that of who asks has to do.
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
