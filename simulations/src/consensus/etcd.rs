//! Runs a local three-member etcd cluster and benchmarks puts over gRPC.
//!
//! The few protobuf messages needed, a put request and a member's status, are encoded and decoded directly.

use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Context as _, ensure};
use bytes::{BufMut, Bytes, BytesMut};
use http_body_util::{BodyExt as _, Full};
use hyper::client::conn::http2::{SendRequest, handshake};
use hyper_util::rt::{TokioExecutor, TokioIo};
use marquee_launcher::Process;

use super::COMMAND_BYTES;
use super::measure::{Measurement, measure};

const MEMBER_COUNT: usize = 3;
/// Maximum number of connections shared by the callers.
const CONNECTIONS_MAX: usize = 16;
const KEY_BYTES: usize = 8;
/// Timeout for the first leader election.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

type Client = SendRequest<Full<Bytes>>;

/// Three running etcd members. They are killed on drop.
#[derive(Debug)]
pub struct EtcdCluster {
    _members: Vec<Process>,
    leader: SocketAddr,
}

/// Returns the version of the installed etcd, or `None` if it is not installed.
#[must_use]
pub fn version() -> Option<String> {
    let output = Command::new("etcd").arg("--version").output().ok()?;
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    text.lines().next()?.strip_prefix("etcd Version: ").map(str::to_owned)
}

impl EtcdCluster {
    /// Starts three members in an empty directory and waits until they have a leader.
    ///
    /// # Errors
    /// Fails if a member cannot start or no leader is elected in time.
    pub async fn start(folder: &Path) -> anyhow::Result<Self> {
        let addresses = super::member::free_addresses(2 * MEMBER_COUNT as u64)?;
        let (peers, clients) = addresses.split_at(MEMBER_COUNT);
        let cluster: Vec<_> =
            peers.iter().enumerate().map(|(nth, peer)| format!("m{nth}=http://{peer}")).collect();
        let cluster = cluster.join(",");
        let mut members = Vec::new();
        for (nth, (peer, client)) in peers.iter().zip(clients).enumerate() {
            let peer = format!("http://{peer}");
            let client = format!("http://{client}");
            let mut etcd = Command::new("etcd");
            etcd.args(["--name", &format!("m{nth}"), "--data-dir"])
                .arg(folder.join(format!("m{nth}")))
                .args(["--listen-peer-urls", &peer, "--initial-advertise-peer-urls", &peer])
                .args(["--listen-client-urls", &client, "--advertise-client-urls", &client])
                .args(["--initial-cluster", &cluster, "--initial-cluster-state", "new"])
                .args(["--quota-backend-bytes", "8589934592", "--log-level", "error"]);
            members.push(Process::spawn("etcd", &mut etcd, Some(&folder.join(format!("m{nth}.log"))))?);
        }
        let mut etcd = Self { _members: members, leader: clients[0] };
        let found = async {
            loop {
                for client in clients {
                    if is_leader(*client).await.unwrap_or(false) {
                        return *client;
                    }
                }
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        };
        etcd.leader =
            tokio::time::timeout(ELECTION_TIMEOUT, found).await.context("etcd did not elect a leader")?;
        Ok(etcd)
    }

    /// Measures puts at the leader from `callers` concurrent callers. Every put uses a new key.
    ///
    /// # Errors
    /// Fails if a put is rejected.
    pub async fn measure(&self, callers: usize, lasts: Duration) -> anyhow::Result<Measurement> {
        let mut clients = Vec::new();
        for _ in 0..callers.min(CONNECTIONS_MAX) {
            clients.push(connect(self.leader).await?);
        }
        let next = Arc::new(AtomicU64::new(0));
        let authority = self.leader.to_string();
        measure(callers, lasts, move |caller| {
            let mut client = clients[caller % clients.len()].clone();
            let authority = authority.clone();
            let next = Arc::clone(&next);
            async move {
                let mut message = BytesMut::with_capacity(COMMAND_BYTES + 8);
                put_bytes_field(&mut message, 1, &next.fetch_add(1, Ordering::Relaxed).to_be_bytes());
                put_bytes_field(&mut message, 2, &[7; COMMAND_BYTES - KEY_BYTES]);
                call_grpc(&mut client, &authority, "/etcdserverpb.KV/Put", &message).await?;
                Ok(())
            }
        })
        .await
    }
}

async fn connect(address: SocketAddr) -> anyhow::Result<Client> {
    let stream = tokio::net::TcpStream::connect(address).await?;
    stream.set_nodelay(true)?;
    let (client, connection) = handshake(TokioExecutor::new(), TokioIo::new(stream)).await?;
    // The connection task ends when its client is dropped.
    tokio::spawn(async move { _ = connection.await });
    Ok(client)
}

/// Makes a unary gRPC call and returns the response message.
async fn call_grpc(
    client: &mut Client,
    authority: &str,
    path: &str,
    message: &[u8],
) -> anyhow::Result<Bytes> {
    let mut body = BytesMut::with_capacity(5 + message.len());
    body.put_u8(0);
    body.put_u32(u32::try_from(message.len())?);
    body.put_slice(message);
    let request = hyper::Request::post(format!("http://{authority}{path}"))
        .header("content-type", "application/grpc")
        .header("te", "trailers")
        .body(Full::new(body.freeze()))?;
    client.ready().await?;
    let answer = client.send_request(request).await?;
    let status =
        |headers: &hyper::HeaderMap| headers.get("grpc-status").map(|status| status.as_bytes() == b"0");
    let early = status(answer.headers());
    let collected = answer.into_body().collect().await?;
    let is_ok = collected.trailers().and_then(status).or(early);
    ensure!(is_ok == Some(true), "etcd rejected the request: {:?}", collected.trailers());
    let mut message = collected.to_bytes();
    ensure!(message.len() >= 5, "etcd sent an empty response");
    Ok(message.split_off(5))
}

/// Returns whether a member reports itself as the leader.
async fn is_leader(address: SocketAddr) -> anyhow::Result<bool> {
    let mut client = connect(address).await?;
    let status =
        call_grpc(&mut client, &address.to_string(), "/etcdserverpb.Maintenance/Status", &[]).await?;
    // `StatusResponse`: field 1 is the header, whose field 2 is the member's id. Field 4 is the leader's id.
    let own = find_bytes_field(&status, 1).and_then(|header| find_number_field(header, 2));
    let leader = find_number_field(&status, 4);
    Ok(own.is_some() && own == leader && leader != Some(0))
}

/// Appends a bytes field to a protobuf message. `content` must be shorter than 128 bytes.
fn put_bytes_field(message: &mut BytesMut, number: u8, content: &[u8]) {
    debug_assert!(content.len() < 128, "the length must fit in one varint byte");
    message.put_u8(number << 3 | 2);
    message.put_u8(content.len() as u8);
    message.put_slice(content);
}

fn find_bytes_field(message: &[u8], wanted: u64) -> Option<&[u8]> {
    parse_fields(message).find_map(|(number, field)| match field {
        ProtobufField::Bytes(bytes) if number == wanted => Some(bytes),
        ProtobufField::Bytes(_) | ProtobufField::Number(_) => None,
    })
}

fn find_number_field(message: &[u8], wanted: u64) -> Option<u64> {
    parse_fields(message).find_map(|(number, field)| match field {
        ProtobufField::Number(value) if number == wanted => Some(value),
        ProtobufField::Bytes(_) | ProtobufField::Number(_) => None,
    })
}

enum ProtobufField<'m> {
    Number(u64),
    Bytes(&'m [u8]),
}

/// Iterates over a message's fields, stopping at the first that is neither a varint nor bytes.
fn parse_fields(mut message: &[u8]) -> impl Iterator<Item = (u64, ProtobufField<'_>)> {
    std::iter::from_fn(move || {
        let tag = read_varint(&mut message)?;
        let value = read_varint(&mut message)?;
        match tag & 7 {
            0 => Some((tag >> 3, ProtobufField::Number(value))),
            2 => {
                let (bytes, rest) = message.split_at_checked(usize::try_from(value).ok()?)?;
                message = rest;
                Some((tag >> 3, ProtobufField::Bytes(bytes)))
            }
            _other => None,
        }
    })
}

fn read_varint(message: &mut &[u8]) -> Option<u64> {
    let mut value = 0;
    for place in 0..10 {
        let (byte, rest) = message.split_first()?;
        *message = rest;
        value |= u64::from(byte & 0x7f) << (7 * place);
        if byte & 0x80 == 0 {
            return Some(value);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn protobuf_fields_round_trip() {
        let mut header = BytesMut::new();
        header.put_slice(&[2 << 3, 0xac, 0x02]);
        let mut message = BytesMut::new();
        put_bytes_field(&mut message, 1, &header);
        message.put_slice(&[4 << 3, 0xac, 0x02]);
        let inner = find_bytes_field(&message, 1).unwrap();
        assert_eq!((find_number_field(inner, 2), find_number_field(&message, 4)), (Some(300), Some(300)));
        assert_eq!(find_number_field(&message[..2], 4), None);
    }
}
