//! Parses a DNS query and encodes its response.

use std::net::SocketAddr;

use hickory_server::net::xfer::Protocol;
use hickory_server::proto::op::{Edns, Header, HeaderCounts, MessageType, Metadata, OpCode, ResponseCode};
use hickory_server::proto::serialize::binary::{BinDecodable, BinDecoder, BinEncodable, BinEncoder};
use hickory_server::server::Request;
use hickory_server::zone_handler::MessageResponseBuilder;
use marquee_cluster::geo::GeoRouter;

use super::subnet::SubnetOption;
use super::zone::{Answer, Zone};

/// Maximum UDP response size, which avoids fragmentation (DNS flag day 2020). A client may request less.
const DATAGRAM_BYTES_MAX: u16 = 1_232;
/// Maximum UDP response size without EDNS (RFC 1035).
const NO_EDNS_DATAGRAM_BYTES: u16 = 512;

/// The transport of a DNS message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DnsTransport {
    /// UDP: a response that does not fit is truncated and flagged.
    Udp,
    /// TCP: responses may use the full message size.
    Tcp,
}

/// Returns the response to a packet from `peer`, or `None` if it should be ignored.
///
/// An invalid query gets either no response or one no longer than the query, so it cannot be used for
/// amplification.
#[must_use]
pub fn reply(
    zone: &Zone,
    geo: &GeoRouter,
    packet: &[u8],
    peer: SocketAddr,
    carrier: DnsTransport,
) -> Option<Vec<u8>> {
    let header = Header::read(&mut BinDecoder::new(packet)).ok()?;
    if header.metadata.message_type == MessageType::Response {
        return None;
    }
    if header.metadata.op_code != OpCode::Query {
        return encode_error_response(&header.metadata, ResponseCode::NotImp);
    }
    // Check the count first, to avoid parsing a packet that claims thousands of questions.
    if header.counts.queries != 1 {
        return encode_error_response(&header.metadata, ResponseCode::FormErr);
    }
    let protocol = match carrier {
        DnsTransport::Udp => Protocol::Udp,
        DnsTransport::Tcp => Protocol::Tcp,
    };
    let Ok(request) = Request::from_bytes(packet.to_vec(), peer, protocol) else {
        return encode_error_response(&header.metadata, ResponseCode::FormErr);
    };
    let (answer, edns) = build_answer(zone, geo, &request, peer);
    encode_response(&request, &answer, edns.as_ref(), carrier)
}

/// Builds the answer, and an EDNS record if the query has one, as RFC 6891 requires.
fn build_answer(zone: &Zone, geo: &GeoRouter, request: &Request, peer: SocketAddr) -> (Answer, Option<Edns>) {
    let failed = |code| Answer { code, ..Answer::default() };
    let mut edns = None;
    let mut subnet = None;
    if let Some(asked) = &request.edns {
        let ours = edns.insert(Edns::new());
        ours.set_max_payload(DATAGRAM_BYTES_MAX);
        if asked.version() != 0 {
            return (failed(ResponseCode::BADVERS), edns);
        }
        match SubnetOption::from_edns(asked) {
            Ok(read) => subnet = read,
            Err(_forbidden) => return (failed(ResponseCode::FormErr), edns),
        }
    }
    let Ok(asked) = request.request_info() else { return (failed(ResponseCode::FormErr), edns) };
    let client =
        zone.locator.locate(geo.geography(), subnet.and_then(SubnetOption::client_prefix), peer.ip());
    let query = asked.query;
    let answer = zone.answer(geo, query.name(), query.query_type(), query.query_class(), &client.location);
    if let (Some(ours), Some(subnet)) = (&mut edns, subnet) {
        let scope_bits = if answer.depends_on_client { client.scope_bits } else { 0 };
        ours.options_mut().insert(subnet.to_response_option(scope_bits));
    }
    (answer, edns)
}

fn encode_response(
    request: &Request,
    answer: &Answer,
    edns: Option<&Edns>,
    carrier: DnsTransport,
) -> Option<Vec<u8>> {
    let mut metadata = Metadata::response_from_request(&request.metadata);
    metadata.response_code = answer.code;
    metadata.authoritative = matches!(answer.code, ResponseCode::NoError | ResponseCode::NXDomain);
    metadata.recursion_available = false;
    let response = MessageResponseBuilder::new(&request.queries, edns).build(
        metadata,
        &answer.answers,
        &answer.authorities,
        [],
        &answer.additionals,
    );
    let bytes_max = match (carrier, &request.edns) {
        (DnsTransport::Tcp, _) => u16::MAX,
        (DnsTransport::Udp, None) => NO_EDNS_DATAGRAM_BYTES,
        (DnsTransport::Udp, Some(edns)) => {
            edns.max_payload().clamp(NO_EDNS_DATAGRAM_BYTES, DATAGRAM_BYTES_MAX)
        }
    };
    let mut bytes = Vec::with_capacity(usize::from(NO_EDNS_DATAGRAM_BYTES));
    let mut encoder = BinEncoder::new(&mut bytes);
    encoder.set_max_size(bytes_max);
    match response.destructive_emit(&mut encoder) {
        Ok(_info) => Some(bytes),
        Err(error) => {
            tracing::debug!(%error, "failed to encode a DNS response");
            encode_error_response(&request.metadata, ResponseCode::ServFail)
        }
    }
}

/// Encodes a header-only error response.
fn encode_error_response(asked: &Metadata, code: ResponseCode) -> Option<Vec<u8>> {
    let mut metadata = Metadata::new(asked.id, MessageType::Response, asked.op_code);
    metadata.recursion_desired = asked.recursion_desired;
    metadata.response_code = code;
    Header { metadata, counts: HeaderCounts::default() }.to_bytes().ok()
}
