//! Routes a request to an office. As in production, it is forwarded to the office's leader, which responds
//! with the receipt.

use std::time::Duration;

use marquee_cluster::replica::{Failure, Replica};
use marquee_cluster::rpc::{HttpReply, HttpRequest, Reply, RpcRequest, handlers};
use marquee_ledger::box_office::member::MemberCommand;
use marquee_ledger::box_office::till::Receipt;
use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::store::record;
use marquee_ledger::{AccountId, OfficeId, Outcome, Refusal, Request, RequestKey};
use marquee_replication::GroupId;
use marquee_services::box_office::read_ledger;
use marquee_state::machine::{Answer, Command};
use marquee_state::partition::Partition;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::cluster::customers::SimClient;
use crate::cluster::frontend::{ClientRequest, ClientResponse, RequestError};
use crate::cluster::trace::note;

/// Timeout for a forwarded request.
const FORWARD_TIMEOUT: Duration = Duration::from_secs(2);
/// The creator of every office member, and the team version that authorized it.
pub(super) const MEMBER_CREATOR: (AccountId, u64) = (AccountId(9), 3);

/// An office's response.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct OfficeResponse {
    pub(super) by: LogPosition,
    pub(super) result: Result<Option<OfficeOutcome>, Refusal>,
    pub(in crate::cluster) receipt: Option<Receipt>,
}

/// The log entry that produced a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct LogPosition {
    pub(super) group: GroupId,
    pub(super) index: u64,
}

impl SimClient {
    /// Sends an office action and retries with the same key until it gets a response. Returns `None` if the
    /// run ends first.
    pub(super) async fn send_office_action(
        &mut self,
        office: OfficeId,
        act: OfficeCommand,
    ) -> Option<OfficeResponse> {
        let asked = ClientRequest::Office(self.dice.next_u128(), office, Box::new(act.clone()));
        let ClientResponse::Office(answered) = self.send_with_retries(asked).await? else { return None };
        let by = answered.by;
        let result = &answered.result;
        let event = answered.receipt.as_ref().map(|receipt| &receipt.event);
        note!(self.public.trace, "{}: {act:?} -> {by:?} {result:?} {event:?}", self.name);
        Some(*answered)
    }
}

/// Forwards a request to the leader of its office.
pub(in crate::cluster) async fn forward_to_leader(
    replica: &Replica,
    key: u128,
    office: OfficeId,
    act: &OfficeCommand,
) -> Result<Box<OfficeResponse>, RequestError> {
    let context = replica.context();
    let request = RpcRequest::Http(HttpRequest {
        method: "POST".to_owned(),
        target: String::new(),
        headers: Vec::new(),
        body: record::encode(&(key, office, act)).into(),
        client: std::net::Ipv4Addr::LOCALHOST.into(),
    });
    let response = context
        .home_client
        .send(office_group(replica, office), &request, Instant::now() + FORWARD_TIMEOUT, true)
        .await;
    let Ok(Reply::Http(reply)) = response.map(|response| response.reply) else {
        return Err(RequestError::Unknown);
    };
    record::decode(&reply.body).map_err(|broken| RequestError::Broken(broken.to_string()))
}

/// Handles a request sent by [`forward_to_leader`].
pub(in crate::cluster) async fn handle_forwarded(replica: Option<&Replica>, body: &[u8]) -> Reply {
    let Some(home) = replica.filter(|replica| replica.is_leader()) else {
        return handlers::not_leader_reply(replica);
    };
    match apply_action(home, body).await {
        Ok(answered) => {
            let body = record::encode(&answered).into();
            Reply::Http(HttpReply { status: 200, headers: Vec::new(), body, is_open: false })
        }
        Err(failure) => handlers::failure_reply(home, &failure),
    }
}

async fn apply_action(home: &Replica, body: &[u8]) -> Result<OfficeResponse, Failure> {
    let (id, office, act): (u128, OfficeId, OfficeCommand) = record::decode(body)?;
    let group = home.id();
    if office_group(home, office) != group {
        return Err(Failure::Moved { group });
    }
    if let OfficeCommand::Member(command @ MemberCommand::Enrol { .. }) = act {
        return Box::pin(enroll(home, RequestKey { id, body: id }, office, command)).await;
    }
    let till = if let OfficeCommand::Till(number, _) = act { Some(office.till(number)) } else { None };
    let command = marquee_ledger::Command::Office(office, Box::new(act));
    let command = Command::Ledger(Request { key: Some(RequestKey { id, body: id }), command }).encode();
    let answer = home.context().send_command(group, command, true).await?;
    let (false, Answer::Ledger(answer)) = (answer.is_transient(), answer) else {
        return Err(Failure::Moved { group });
    };
    let result = answer
        .result
        .map(|outcome| if let Outcome::Office(reported) = outcome { Some(*reported) } else { None });
    let mut receipt = None;
    if let (Some(till), Ok(Some(OfficeOutcome::Receipt(number)))) = (till, &result) {
        // Another node may have become leader in the meantime.
        receipt = Some(
            read_ledger(home, |ledger| ledger.till_receipt(till, *number))?.ok_or(Failure::OutcomeUnknown)?.0,
        );
    }
    Ok(OfficeResponse { by: LogPosition { group, index: answer.index }, result, receipt })
}

/// Enrolls a member with its creator, as the office service does.
async fn enroll(
    leader: &Replica,
    key: RequestKey,
    office: OfficeId,
    command: MemberCommand,
) -> Result<OfficeResponse, Failure> {
    let (creator, team_version) = MEMBER_CREATOR;
    let command = marquee_ledger::Command::WithCreator { office, command, creator, team_version };
    let answer = leader.submit(Some(key), command).await?;
    let result = match answer.result {
        Ok(Outcome::Office(outcome)) => Ok(Some(*outcome)),
        Err(refusal) => Err(refusal),
        Ok(_) => return Err(Failure::OutcomeUnknown),
    };
    Ok(OfficeResponse { by: LogPosition { group: leader.id(), index: answer.index }, result, receipt: None })
}

fn office_group(replica: &Replica, office: OfficeId) -> GroupId {
    match office.group() {
        Some(group) => GroupId(group.into()),
        None => replica.context().owning_group(Partition::Venue(office.venue()), replica.id()),
    }
}
