//! Routes a request to an office. As in production, it is forwarded to the office's leader, which responds
//! with the receipt.

use std::time::Duration;

use marquee_ledger::office::till::Receipt;
use marquee_ledger::office::{OfficeAct, OfficeOutcome};
use marquee_ledger::{Key, OfficeId, Outcome, Refusal, Request, record};
use marquee_node::cluster::answering;
use marquee_node::cluster::partition::Partition;
use marquee_node::cluster::rpc::{HttpReply, HttpRequest, Reply, RpcRequest};
use marquee_node::machine::{Answer, Command, encode_command};
use marquee_node::replica::{Failure, Replica};
use marquee_replication::GroupId;
use marquee_services::office::read;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::cluster::customers::Visitor;
use crate::cluster::front::{Asked, Got, Miss};
use crate::cluster::trace::note;

/// Timeout for a forwarded request.
const WAY_MAX: Duration = Duration::from_secs(2);

/// An office's response.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Answered {
    pub(super) by: Decision,
    pub(super) result: Result<Option<OfficeOutcome>, Refusal>,
    pub(super) receipt: Option<Receipt>,
}

/// The log entry that produced a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Decision {
    pub(super) group: GroupId,
    pub(super) index: u64,
}

impl Visitor {
    /// Sends an office action and retries with the same key until it gets a response. Returns `None` if the
    /// run ends first.
    pub(super) async fn ask_office(&mut self, office: OfficeId, act: OfficeAct) -> Option<Answered> {
        let asked = Asked::Office(self.dice.number(), office, Box::new(act.clone()));
        let Got::Office(answered) = self.ask(asked).await? else { return None };
        let (by, result) = (answered.by, &answered.result);
        let event = answered.receipt.as_ref().map(|receipt| &receipt.event);
        note!(self.public.trace, "{}: {act:?} -> {by:?} {result:?} {event:?}", self.name);
        Some(*answered)
    }
}

/// Forwards a request to the leader of its office.
pub(in crate::cluster) async fn ask(
    replica: &Replica,
    key: u128,
    office: OfficeId,
    act: &OfficeAct,
) -> Result<Box<Answered>, Miss> {
    let context = replica.context();
    let request = RpcRequest::Http(HttpRequest {
        method: "POST".to_owned(),
        target: String::new(),
        headers: Vec::new(),
        body: record::encode(&(key, office, act)).into(),
        client: std::net::Ipv4Addr::LOCALHOST.into(),
    });
    let response =
        context.home_client.send(group_of(replica, office), &request, Instant::now() + WAY_MAX, true).await;
    let Ok(Reply::Http(reply)) = response.map(|response| response.reply) else { return Err(Miss::Unknown) };
    record::decode(&reply.body).map_err(|broken| Miss::Broken(broken.to_string()))
}

/// Handles a request sent by [`ask`].
pub(in crate::cluster) async fn serve(replica: Option<&Replica>, body: &[u8]) -> Reply {
    let Some(home) = replica.filter(|replica| replica.is_home()) else { return answering::not_home(replica) };
    match decide(home, body).await {
        Ok(answered) => {
            let body = record::encode(&answered).into();
            Reply::Http(HttpReply { status: 200, headers: Vec::new(), body, is_open: false })
        }
        Err(failure) => answering::failed(home, &failure),
    }
}

async fn decide(home: &Replica, body: &[u8]) -> Result<Answered, Failure> {
    let (id, office, act): (u128, OfficeId, OfficeAct) = record::decode(body)?;
    let group = home.id();
    if group_of(home, office) != group {
        return Err(Failure::Moved { group });
    }
    let till = if let OfficeAct::Till(number, _) = act { Some(office.till(number)) } else { None };
    let command = marquee_ledger::Command::Office(office, Box::new(act));
    let command = encode_command(&Command::Ledger(Request { key: Some(Key { id, body: id }), command }));
    let answer = home.context().command(group, command, true).await?;
    let (false, Answer::Ledger(answer)) = (answer.is_transient(), answer) else {
        return Err(Failure::Moved { group });
    };
    let result =
        answer.result.map(|outcome| if let Outcome::Office(told) = outcome { Some(*told) } else { None });
    let mut receipt = None;
    if let (Some(till), Ok(Some(OfficeOutcome::Receipt(number)))) = (till, &result) {
        // Another node may have become leader in the meantime.
        receipt =
            Some(read(home, |ledger| ledger.till_receipt(till, *number))?.ok_or(Failure::OutcomeUnknown)?.0);
    }
    Ok(Answered { by: Decision { group, index: answer.index }, result, receipt })
}

fn group_of(replica: &Replica, office: OfficeId) -> GroupId {
    match office.group() {
        Some(group) => GroupId(group.into()),
        None => replica.context().group(Partition::Venue(office.venue()), replica.id()),
    }
}
