//! E-mails the recipients of a canceled performance's payment links. Other reservations have no e-mail address.

use futures_util::future::join_all;
use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::PerformanceId;
use marquee_state::accounts::{EmailAddress, shard_of};
use marquee_state::messages::{Command, DirectEmail, DirectSubject};

use crate::messaging::queries::RecipientLanguageQuery;
use crate::messaging::queueing::{SHARD_TIMEOUT, submit_message_command, with_timeout};
use crate::outbox::{Outbox, RetryBackoff};

impl Outbox {
    /// Queues one e-mail for each recipient, and completes the task. A repetition sends nothing.
    pub(crate) async fn notify_reservations(&self, number: u64, performance: PerformanceId) {
        let mut pause = RetryBackoff::new();
        while let Err(failure) = queue_notices(&self.0.replica, performance).await {
            tracing::warn!(%performance, %failure, "failed to notify reservations of a cancellation; will retry");
            self.back_off_in_task(&mut pause).await;
        }
        self.finish_tasks(vec![number]).await;
    }
}

async fn queue_notices(replica: &Replica, performance: PerformanceId) -> Result<(), Failure> {
    if !replica.context().queues_email() {
        return Ok(());
    }
    let recipients = read_recipients(replica, performance)?;
    let queued =
        recipients.into_iter().map(|to| with_timeout(SHARD_TIMEOUT, queue_notice(replica, performance, to)));
    join_all(queued).await.into_iter().collect()
}

async fn queue_notice(
    replica: &Replica,
    performance: PerformanceId,
    to: EmailAddress,
) -> Result<(), Failure> {
    let language = replica.query_shard(shard_of(&to), RecipientLanguageQuery(to.clone())).await?;
    let id = performance.0.to_be_bytes();
    let cause: [&[u8]; 2] = [b"reservation-canceled", &id];
    let about = DirectSubject::ReservationCanceled(performance);
    let draft = DirectEmail::new(to, language.as_deref().unwrap_or("en"), about, &cause);
    submit_message_command(replica, Command::Queue(Box::new(draft))).await
}

fn read_recipients(replica: &Replica, performance: PerformanceId) -> Result<Vec<EmailAddress>, Failure> {
    let state = replica.snapshot()?;
    let ledger = state.ledger()?;
    let mut recipients = Vec::new();
    for (id, _reservation, _hold) in ledger.reservations(performance)? {
        let link = ledger.payment_link(performance, id)?;
        recipients.extend(link.and_then(|link| link.email.parse::<EmailAddress>().ok()));
    }
    Ok(recipients)
}
