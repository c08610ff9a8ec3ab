//! The DNS responder on real sockets, tested with messages encoded by hickory and with malformed bytes.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use hickory_server::proto::op::{Edns, Message, MessageType, OpCode, Query, ResponseCode};
use hickory_server::proto::rr::rdata::opt::{ClientSubnet, EdnsCode, EdnsOption};
use hickory_server::proto::rr::{DNSClass, Name, RecordType};
use marquee_cluster::geo::{CandidateNode, CandidateSource, GeoRouter, Geography, NodeList};
use marquee_config::Settings;
use marquee_replication::NodeId;
use marquee_server::dns::{DnsTransport, Responder, Zone, reply};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpStream, UdpSocket};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

pub(crate) const SETTINGS_TOML: &str = r#"
    [node]
    name = "new-york-1"
    region = "us-east"
    [dns]
    listen = "127.0.0.1:0"
    zone = "tickets.example.com"
    name_servers = ["new-york-1.tickets.example.com", "ns.elsewhere.example.net"]
    ttl = "20s"
    [cluster.regions.us-east]
    location = { lat = 40.7, lon = -74.0 }
    [cluster.regions.eu-west]
    location = { lat = 51.5, lon = -0.1 }
    addresses = ["198.51.100.0/24", "2001:db8:1::/48"]
    [cluster.regions.ap-south]
    location = { lat = 19.1, lon = 72.9 }
    addresses = ["203.0.113.0/24", "198.51.100.128/25", "127.0.0.1"]
"#;

/// Two nodes in Europe, one in America, one in Asia.
pub(crate) struct FakeCluster(pub(crate) NodeList);

impl FakeCluster {
    pub(crate) fn with_nodes_down(down: &[u64]) -> Arc<Self> {
        let node = |number: u64, name: &str, region: &str, addresses: &[&str]| {
            Arc::new(CandidateNode {
                node: NodeId(number),
                name: name.to_owned(),
                region: region.to_owned(),
                zone: "a".to_owned(),
                location: None,
                url: format!("https://{name}.example.com"),
                addresses: addresses.iter().map(|address| address.parse().unwrap()).collect(),
                healthy: !down.contains(&number),
                load_permille: 0,
            })
        };
        Arc::new(Self(Arc::from([
            node(1, "new-york-1", "us-east", &["192.0.2.1", "2001:db8::1"]),
            node(2, "london-1", "eu-west", &["192.0.2.2"]),
            node(3, "london-2", "eu-west", &["192.0.2.3"]),
            node(4, "mumbai-1", "ap-south", &["192.0.2.4", "2001:db8::4"]),
        ])))
    }
}

impl CandidateSource for FakeCluster {
    fn own(&self) -> NodeId {
        NodeId(1)
    }

    fn all(&self) -> NodeList {
        Arc::clone(&self.0)
    }
}

/// A running DNS responder.
struct TestDnsServer {
    geo: Arc<GeoRouter>,
    address: SocketAddr,
    stopping: CancellationToken,
    serving: JoinHandle<()>,
}

impl TestDnsServer {
    async fn start(more: &str) -> Self {
        Self::start_with(&SETTINGS_TOML.replace("[dns]", &format!("[dns]\n{more}"))).await
    }

    async fn start_with(settings: &str) -> Self {
        let mut settings = Settings::parse(settings, "x.toml").unwrap();
        // With port 0, the operating system picks a free TCP port, which another test may be using for UDP.
        let ip = settings.dns.listen.socket_addr().ip();
        settings.dns.listen = marquee_launcher::ReservedPort::find_at(ip).unwrap().keep().into();
        let geo = Arc::new(GeoRouter::new(Geography::new(&settings), FakeCluster::with_nodes_down(&[])));
        let zone = Zone::new(&settings).unwrap().unwrap();
        let responder = Responder::bind(&settings.dns, zone, Arc::clone(&geo)).await.unwrap();
        let address = responder.local_addr();
        let stopping = CancellationToken::new();
        let serving = tokio::spawn(responder.serve(stopping.clone()));
        Self { geo, address, stopping, serving }
    }

    async fn close(self) {
        self.stopping.cancel();
        self.serving.await.unwrap();
    }

    async fn connect_udp(&self) -> UdpSocket {
        let socket = UdpSocket::bind("127.0.0.1:0").await.unwrap();
        socket.connect(self.address).await.unwrap();
        socket
    }

    async fn query_udp(&self, question: &Message) -> Message {
        let socket = self.connect_udp().await;
        socket.send(&question.to_vec().unwrap()).await.unwrap();
        let answer = receive_message(&socket).await;
        assert_eq!(
            (answer.metadata.id, answer.metadata.message_type),
            (question.metadata.id, MessageType::Response)
        );
        answer
    }

    async fn query_tcp(&self, question: &Message) -> Message {
        let mut stream = TcpStream::connect(self.address).await.unwrap();
        send_tcp_message(&mut stream, &question.to_vec().unwrap()).await;
        let mut length = [0; 2];
        stream.read_exact(&mut length).await.unwrap();
        let mut answer = vec![0; usize::from(u16::from_be_bytes(length))];
        stream.read_exact(&mut answer).await.unwrap();
        Message::from_vec(&answer).unwrap()
    }
}

pub(crate) async fn receive_message(socket: &UdpSocket) -> Message {
    let mut answer = [0; 2_048];
    let length = socket.recv(&mut answer).await.unwrap();
    Message::from_vec(&answer[..length]).unwrap()
}

async fn send_tcp_message(stream: &mut TcpStream, message: &[u8]) {
    stream.write_all(&u16::try_from(message.len()).unwrap().to_be_bytes()).await.unwrap();
    stream.write_all(message).await.unwrap();
}

pub(crate) fn build_query(name: &str, kind: RecordType) -> Message {
    let mut message = Message::new(4_711, MessageType::Query, OpCode::Query);
    message.add_query(Query::query(Name::from_ascii(name).unwrap(), kind));
    message
}

/// Builds a query with an EDNS Client Subnet option, such as `198.51.100.0/24`.
pub(crate) fn build_subnet_query(name: &str, kind: RecordType, subnet: &str) -> Message {
    let (address, bits) = subnet.split_once('/').unwrap();
    let mut edns = Edns::new();
    edns.set_max_payload(4_096);
    let option = ClientSubnet::new(address.parse().unwrap(), bits.parse().unwrap(), 0);
    edns.options_mut().insert(EdnsOption::Subnet(option));
    let mut message = build_query(name, kind);
    message.set_edns(edns);
    message
}

/// Returns the data of the answer records in order, separated by spaces.
pub(crate) fn answer_records(answer: &Message) -> String {
    answer.answers.iter().map(|record| record.data.to_string()).collect::<Vec<_>>().join(" ")
}

pub(crate) fn subnet_scope(answer: &Message) -> Option<u8> {
    let option = answer.edns.as_ref()?.option(EdnsCode::Subnet)?;
    if let EdnsOption::Subnet(subnet) = option { Some(subnet.scope_prefix()) } else { None }
}

pub(crate) const ZONE: &str = "tickets.example.com.";

#[tokio::test]
async fn answer_lists_the_healthy_nodes_of_the_nearest_region() {
    let names = TestDnsServer::start("").await;
    for (subnet, expected, expected_scope) in [
        ("198.51.100.0/25", "192.0.2.2 192.0.2.3", 25),
        ("198.51.100.128/25", "192.0.2.4", 25),
        // Half of this subnet is in another region. The longer scope prefix shows that the subnet is too
        // coarse.
        ("198.51.100.0/24", "192.0.2.2 192.0.2.3", 25),
        ("203.0.113.7/32", "192.0.2.4", 24),
        ("192.0.2.0/24", "192.0.2.1", 6),
        ("2001:db8:1::/48", "192.0.2.2 192.0.2.3", 48),
    ] {
        let answer = names.query_udp(&build_subnet_query(ZONE, RecordType::A, subnet)).await;
        assert_eq!(answer.metadata.response_code, ResponseCode::NoError);
        assert!(answer.metadata.authoritative && !answer.metadata.recursion_available);
        assert_eq!(
            (answer_records(&answer).as_str(), subnet_scope(&answer)),
            (expected, Some(expected_scope)),
            "{subnet}"
        );
        assert!(answer.answers.iter().all(|record| record.ttl == 20 && record.name.to_string() == ZONE));
    }
    // Without a client subnet, or with a /0 subnet that opts out, the resolver's own IP address is used.
    let answer = names.query_udp(&build_query(ZONE, RecordType::A)).await;
    assert_eq!((answer_records(&answer).as_str(), answer.edns.is_some()), ("192.0.2.4", false));
    let answer = names.query_udp(&build_subnet_query(ZONE, RecordType::A, "0.0.0.0/0")).await;
    assert_eq!((answer_records(&answer).as_str(), subnet_scope(&answer)), ("192.0.2.4", Some(0)));
    names.close().await;
}

#[tokio::test]
async fn shared_names_list_the_ready_nodes_and_keep_the_last_one() {
    let server = TestDnsServer::start("").await;
    let query = |name: &str| build_subnet_query(name, RecordType::A, "198.51.100.0/25");
    server.geo.set_shop_hosts(vec!["www.shop.tickets.example.com".to_owned()]);
    server.geo.set_ready_nodes([NodeId(3)].into());
    for (name, code, expected) in [
        (ZONE, ResponseCode::NoError, "192.0.2.3"),
        ("WWW.shop.tickets.example.com.", ResponseCode::NoError, "192.0.2.3"),
        ("shop.tickets.example.com.", ResponseCode::NoError, ""),
        ("www.tickets.example.com.", ResponseCode::NXDomain, ""),
        ("london-1.tickets.example.com.", ResponseCode::NoError, "192.0.2.2"),
    ] {
        let answer = server.query_udp(&query(name)).await;
        assert_eq!(
            (answer.metadata.response_code, answer_records(&answer).as_str()),
            (code, expected),
            "{name}"
        );
    }
    server.geo.set_node_source(FakeCluster::with_nodes_down(&[1, 3, 4]));
    assert_eq!(answer_records(&server.query_udp(&query(ZONE)).await), "192.0.2.2");
    server.close().await;
}

#[tokio::test]
async fn a_node_that_is_down_is_not_in_the_answer() {
    let names = TestDnsServer::start("").await;
    let europe = build_subnet_query(ZONE, RecordType::A, "198.51.100.0/25");
    names.geo.set_node_source(FakeCluster::with_nodes_down(&[2]));
    assert_eq!(answer_records(&names.query_udp(&europe).await), "192.0.2.3");
    names.geo.set_node_source(FakeCluster::with_nodes_down(&[2, 3]));
    assert_eq!(answer_records(&names.query_udp(&europe).await), "192.0.2.1", "falls back to the next region");
    names.geo.set_node_source(FakeCluster::with_nodes_down(&[1, 2, 3, 4]));
    let answer = names.query_udp(&europe).await;
    assert_eq!(answer_records(&answer), "192.0.2.1", "the responding node is the last one");
    // A node's own name always resolves, even if it is considered down, because it may be a name server.
    let answer = names.query_udp(&build_query("london-1.tickets.example.com.", RecordType::A)).await;
    assert_eq!(answer_records(&answer), "192.0.2.2");
    names.close().await;
}

#[tokio::test]
async fn answer_size_follows_the_settings() {
    let europe = build_subnet_query(ZONE, RecordType::A, "198.51.100.0/25");
    for (more, expected) in [
        ("answers_max = 1", "192.0.2.2"),
        ("fill_from_other_regions = true", "192.0.2.2 192.0.2.3 192.0.2.1"),
        ("fill_from_other_regions = true\nanswers_max = 9", "192.0.2.2 192.0.2.3 192.0.2.1 192.0.2.4"),
    ] {
        let names = TestDnsServer::start(more).await;
        assert_eq!(answer_records(&names.query_udp(&europe).await), expected, "{more}");
        names.close().await;
    }
}

#[tokio::test]
async fn zone_serves_only_its_own_records() {
    let names = TestDnsServer::start("").await;
    let table = [
        (ZONE, RecordType::AAAA, ResponseCode::NoError, "2001:db8::4", 0),
        ("TICKETS.example.COM.", RecordType::A, ResponseCode::NoError, "192.0.2.4", 0),
        (ZONE, RecordType::ANY, ResponseCode::NoError, "192.0.2.4 2001:db8::4", 0),
        (
            ZONE,
            RecordType::NS,
            ResponseCode::NoError,
            "new-york-1.tickets.example.com. ns.elsewhere.example.net.",
            0,
        ),
        (
            ZONE,
            RecordType::SOA,
            ResponseCode::NoError,
            "new-york-1.tickets.example.com. hostmaster.tickets.example.com. 1 86400 7200 3600000 20",
            0,
        ),
        (ZONE, RecordType::MX, ResponseCode::NoError, "", 1),
        ("new-york-1.tickets.example.com.", RecordType::AAAA, ResponseCode::NoError, "2001:db8::1", 0),
        ("london-1.tickets.example.com.", RecordType::AAAA, ResponseCode::NoError, "", 1),
        ("london-1.tickets.example.com.", RecordType::TXT, ResponseCode::NoError, "", 1),
        ("nowhere.tickets.example.com.", RecordType::A, ResponseCode::NXDomain, "", 1),
        ("a.london-1.tickets.example.com.", RecordType::A, ResponseCode::NXDomain, "", 1),
        ("example.com.", RecordType::A, ResponseCode::Refused, "", 0),
        ("www.example.org.", RecordType::A, ResponseCode::Refused, "", 0),
        ("nottickets.example.com.", RecordType::A, ResponseCode::Refused, "", 0),
        (".", RecordType::NS, ResponseCode::Refused, "", 0),
        (ZONE, RecordType::AXFR, ResponseCode::Refused, "", 0),
        (ZONE, RecordType::IXFR, ResponseCode::Refused, "", 0),
    ];
    for (name, kind, code, expected, authorities) in table {
        for answer in
            [names.query_udp(&build_query(name, kind)).await, names.query_tcp(&build_query(name, kind)).await]
        {
            assert_eq!(answer.metadata.response_code, code, "{name} {kind}");
            assert_eq!(
                (answer_records(&answer).as_str(), answer.authorities.len()),
                (expected, authorities),
                "{name} {kind}"
            );
            assert!(answer.authorities.iter().all(|record| record.record_type() == RecordType::SOA));
            assert_eq!(answer.metadata.authoritative, code != ResponseCode::Refused, "{name} {kind}");
            assert_eq!(
                answer.queries,
                build_query(name, kind).queries,
                "the question section is echoed unchanged"
            );
        }
    }
    let answer = names.query_udp(&build_query(ZONE, RecordType::NS)).await;
    let glue: Vec<_> =
        answer.additionals.iter().map(|record| (record.name.to_string(), record.record_type())).collect();
    let server = "new-york-1.tickets.example.com.".to_owned();
    assert_eq!(glue, [(server.clone(), RecordType::A), (server, RecordType::AAAA)]);

    let mut chaos = build_query(ZONE, RecordType::TXT);
    chaos.queries[0].set_query_class(DNSClass::CH);
    assert_eq!(names.query_udp(&chaos).await.metadata.response_code, ResponseCode::Refused);
    names.close().await;
}

#[tokio::test]
async fn name_server_alias_resolves_to_the_answering_node() {
    let names =
        TestDnsServer::start_with(&SETTINGS_TOML.replace("[\"new-york-1.tickets", "[\"NS1.tickets")).await;
    let answer = names.query_udp(&build_query("ns1.tickets.example.com.", RecordType::A)).await;
    assert_eq!(
        (answer.metadata.response_code, answer_records(&answer).as_str()),
        (ResponseCode::NoError, "192.0.2.1")
    );
    assert_eq!(names.query_udp(&build_query(ZONE, RecordType::NS)).await.additionals.len(), 2);
    let answer = names.query_udp(&build_query("ns2.tickets.example.com.", RecordType::A)).await;
    assert_eq!(answer.metadata.response_code, ResponseCode::NXDomain);
    names.close().await;
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn replies_come_from_the_queried_ip_address() {
    for (listen, asked) in [("0.0.0.0:0", "127.0.0.2"), ("[::]:0", "127.0.0.2"), ("[::]:0", "::1")] {
        let mut names = TestDnsServer::start_with(&SETTINGS_TOML.replace("127.0.0.1:0", listen)).await;
        let from = if asked.contains(':') { "[::1]:0" } else { "127.0.0.1:0" };
        names.address = SocketAddr::new(asked.parse().unwrap(), names.address.port());
        // A connected socket only receives datagrams from the IP address it is connected to.
        let socket = UdpSocket::bind(from).await.unwrap();
        socket.connect(names.address).await.unwrap();
        socket.send(&build_query(ZONE, RecordType::SOA).to_vec().unwrap()).await.unwrap();
        let answer =
            crate::fixtures::test_cluster::with_timeout("a DNS response", receive_message(&socket)).await;
        assert_eq!(answer.answers.len(), 1, "{asked} at {listen}");
        names.close().await;
    }
}

#[tokio::test]
async fn edns_version_subnet_and_scope_are_handled() {
    let names = TestDnsServer::start("").await;
    let mut newer = build_query(ZONE, RecordType::A);
    let mut edns = Edns::new();
    edns.set_version(1);
    newer.set_edns(edns);
    let answer = names.query_udp(&newer).await;
    assert_eq!(u16::from(answer.metadata.response_code), 16, "BADVERS");
    assert_eq!(answer.edns.unwrap().version(), 0);
    // The subnet has bits set beyond its prefix length.
    let answer = names.query_udp(&build_subnet_query(ZONE, RecordType::A, "198.51.100.7/25")).await;
    assert_eq!(answer.metadata.response_code, ResponseCode::FormErr);
    // A response that is the same for all clients has scope 0.
    let answer = names
        .query_udp(&build_subnet_query("no.tickets.example.com.", RecordType::A, "198.51.100.0/25"))
        .await;
    assert_eq!((answer.metadata.response_code, subnet_scope(&answer)), (ResponseCode::NXDomain, Some(0)));
    names.close().await;
}

#[tokio::test]
async fn large_udp_answers_are_truncated_and_complete_over_tcp() {
    let names = TestDnsServer::start("answers_max = 16\nfill_from_other_regions = true").await;
    let node = |number: u64| {
        let address = |host: u64| IpAddr::from([192, 0, 2, u8::try_from(host).unwrap()]);
        Arc::new(CandidateNode {
            node: NodeId(number),
            name: format!("n{number}"),
            region: "us-east".to_owned(),
            zone: "a".to_owned(),
            location: None,
            url: String::new(),
            addresses: (0..4).map(|host| address(number * 4 + host)).collect(),
            healthy: true,
            load_permille: 0,
        })
    };
    names.geo.set_node_source(Arc::new(FakeCluster((0..16).map(node).collect())));
    let asked = build_query(ZONE, RecordType::A);
    let cut = names.query_udp(&asked).await;
    assert!(cut.metadata.truncation && cut.answers.len() < 64);
    let whole = names.query_tcp(&asked).await;
    assert_eq!((whole.metadata.truncation, whole.answers.len()), (false, 64));
    names.close().await;
}

#[tokio::test]
async fn malformed_input_does_not_break_the_responder() {
    let names = TestDnsServer::start("").await;
    let socket = names.connect_udp().await;
    // None of these is a query. They get no reply, and the next query is still answered.
    let mut response = build_query(ZONE, RecordType::A);
    response.metadata.message_type = MessageType::Response;
    let silent: [&[u8]; 4] = [&[], &[0; 11], &[0xff; 500], &response.to_vec().unwrap()];
    for garbage in silent {
        socket.send(garbage).await.unwrap();
        socket.send(&build_query(ZONE, RecordType::A).to_vec().unwrap()).await.unwrap();
        assert_eq!(answer_records(&receive_message(&socket).await), "192.0.2.4");
    }
    // These are malformed or unsupported queries. The error reply is no longer than the query.
    let asked = build_query(ZONE, RecordType::A).to_vec().unwrap();
    let mut thousands = asked.clone();
    thousands[4..6].copy_from_slice(&[0xff, 0xff]);
    let mut update = asked.clone();
    update[2] = 5 << 3;
    let mut looped = vec![0, 7, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0xc0, 0x0c, 0, 1, 0, 1];
    looped.resize(64, 0);
    let oversized = vec![0; 9_000];
    for (garbage, code) in [
        (&thousands, ResponseCode::FormErr),
        (&asked[..asked.len() - 3].to_vec(), ResponseCode::FormErr),
        (&update, ResponseCode::NotImp),
        (&looped, ResponseCode::FormErr),
        (&oversized, ResponseCode::FormErr),
    ] {
        socket.send(garbage).await.unwrap();
        let mut answer = [0; 2_048];
        let length = socket.recv(&mut answer).await.unwrap();
        assert!(length <= garbage.len());
        assert_eq!(Message::from_vec(&answer[..length]).unwrap().metadata.response_code, code);
    }
    // A TCP connection that sends anything other than queries is closed.
    for garbage in [&[0xff; 64][..], b"GET / HTTP/1.1\r\n\r\n", &[0, 3, 1, 2, 3], &[0, 0]] {
        let mut stream = TcpStream::connect(names.address).await.unwrap();
        stream.write_all(garbage).await.unwrap();
        stream.shutdown().await.unwrap();
        let mut rest = Vec::new();
        // The connection may be reset, because the responder did not read all of the input.
        let _reset = stream.read_to_end(&mut rest).await;
        assert!(rest.is_empty(), "{rest:02x?}");
    }
    assert_eq!(answer_records(&names.query_tcp(&build_query(ZONE, RecordType::A)).await), "192.0.2.4");
    names.close().await;
}

#[tokio::test]
async fn queries_over_the_rate_limit_are_dropped() {
    let names = TestDnsServer::start("per_address = { per_minute = 1, burst = 3 }").await;
    let socket = names.connect_udp().await;
    let mut asked = build_query(ZONE, RecordType::A);
    for id in 0..5 {
        asked.metadata.id = id;
        socket.send(&asked.to_vec().unwrap()).await.unwrap();
    }
    for id in 0..3 {
        assert_eq!(receive_message(&socket).await.metadata.id, id);
    }
    // TCP queries count toward the same limit, and the connection is closed.
    let mut stream = TcpStream::connect(names.address).await.unwrap();
    send_tcp_message(&mut stream, &asked.to_vec().unwrap()).await;
    assert_eq!(stream.read(&mut [0]).await.unwrap(), 0);
    let mut rest = [0; 512];
    assert!(socket.try_recv(&mut rest).is_err(), "the last two queries get no reply");
    names.close().await;
}

#[test]
fn mutated_queries_cause_no_panic_or_amplification() {
    let settings = Settings::parse(SETTINGS_TOML, "x.toml").unwrap();
    let geo = GeoRouter::new(Geography::new(&settings), FakeCluster::with_nodes_down(&[]));
    let zone = Zone::new(&settings).unwrap().unwrap();
    let peer = SocketAddr::from(([127, 0, 0, 1], 5_353));
    let whole = build_subnet_query(ZONE, RecordType::A, "198.51.100.0/25").to_vec().unwrap();
    let mut random = 0x9e37_79b9_7f4a_7c15_u64;
    let mut next = move || {
        random ^= random << 13;
        random ^= random >> 7;
        random ^= random << 17;
        usize::try_from(random >> 33).unwrap()
    };
    let mut answered = 0;
    for _ in 0..50_000 {
        let mut packet = whole.clone();
        for _ in 0..next() % 6 {
            let at = next() % packet.len();
            packet[at] = u8::try_from(next() % 256).unwrap();
        }
        packet.truncate(packet.len() - (next() % 3) * (next() % packet.len()) / 2);
        if let Some(answer) = reply(&zone, &geo, &packet, peer, DnsTransport::Udp) {
            answered += 1;
            assert!(answer.len() <= 512, "{packet:02x?}");
        }
    }
    assert!(answered > 10_000, "{answered}");
}
