//! A node's DNS server with `dns.geoip_database`.

use std::fs;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use hickory_server::proto::rr::RecordType;
use marquee_cluster::geo::CandidateNode;
use marquee_config::Settings;
use marquee_launcher::ReservedPort;
use tokio::net::UdpSocket;

use crate::fixtures::mmdb::{city, country, database};
use crate::fixtures::test_cluster::{TestCluster, with_timeout};
use crate::operations::status::wait_for_status;
use crate::web::dns::{
    FakeCluster, SETTINGS_TOML, ZONE, answer_records, build_query, build_subnet_query, receive_message,
    subnet_scope,
};

const NEW_YORK: &str = "192.0.2.11";
const LONDON: &str = "192.0.2.12 192.0.2.13";
const MUMBAI: &str = "192.0.2.14";
const PARIS_SUBNET: &str = "198.18.7.0/24";
/// The database places this resolver in Delhi.
const RESOLVER: &str = "127.0.0.2";

fn city_database() -> Vec<u8> {
    database(&[
        ("198.18.0.0/16", city(48.9, 2.4)),
        ("198.19.0.0/26", city(48.9, 2.4)),
        ("198.51.0.0/16", city(41.9, -87.6)),
        ("2001:db8:8000::/40", city(48.9, 2.4)),
        ("127.0.0.0/30", city(28.6, 77.2)),
        ("100.64.0.0/10", country("FR")),
        ("172.16.0.0/12", city(0.0, 0.0)),
    ])
}

struct NameServer {
    cluster: TestCluster,
    file: PathBuf,
}

impl NameServer {
    /// Starts a node in New York whose database does not exist yet.
    async fn start() -> Self {
        let mut cluster = TestCluster::open(1, 1).await;
        cluster.stop(1).await;
        let configured = Settings::parse(SETTINGS_TOML, "x.toml").unwrap();
        let settings = cluster.settings_mut(1);
        settings.node.region = configured.node.region;
        settings.cluster.regions = configured.cluster.regions;
        settings.dns = configured.dns;
        settings.dns.listen = ReservedPort::find_at(Ipv4Addr::LOCALHOST.into()).unwrap().keep().into();
        let file = settings.storage.data_dir.join("city.mmdb");
        cluster.start(1).await;
        let context = cluster.app(1).replica.context();
        context.change_settings(|settings| {
            settings.dns.geoip_database = Some(file.clone());
        });
        let server = Self { cluster, file };
        server.edit_nodes(|_node| {});
        server.wait_for_notice("geoip-unusable", "cannot read").await;
        server
    }

    /// Gives the nodes other ids than the real node's, which would otherwise be the only ready one.
    fn edit_nodes(&self, edit: impl Fn(&mut CandidateNode)) {
        let cluster = FakeCluster::with_nodes_down(&[]);
        let nodes = cluster.0.iter().map(|node| {
            let mut node = CandidateNode::clone(node);
            node.node.0 += 10;
            node.addresses = vec![[192, 0, 2, node.node.0 as u8].into()];
            edit(&mut node);
            Arc::new(node)
        });
        self.cluster.app(1).geo.set_node_source(Arc::new(FakeCluster(nodes.collect())));
    }

    /// Returns the answer's IP addresses and scope.
    async fn resolve(&self, resolver: &str, subnet: Option<&str>) -> (String, Option<u8>) {
        let query = subnet.map_or_else(
            || build_query(ZONE, RecordType::A),
            |subnet| build_subnet_query(ZONE, RecordType::A, subnet),
        );
        let socket = UdpSocket::bind((resolver, 0)).await.unwrap();
        socket.connect(self.cluster.app(1).settings.dns.listen.socket_addr()).await.unwrap();
        socket.send(&query.to_vec().unwrap()).await.unwrap();
        let answer = receive_message(&socket).await;
        (answer_records(&answer), subnet_scope(&answer))
    }

    async fn nodes_for_paris(&self) -> String {
        self.resolve(RESOLVER, Some(PARIS_SUBNET)).await.0
    }

    async fn install(&self, bytes: &[u8], nodes_for_paris: &str) {
        let temporary = self.file.with_extension("new");
        fs::write(&temporary, bytes).unwrap();
        fs::rename(temporary, &self.file).unwrap();
        let loaded = async {
            while self.nodes_for_paris().await != nodes_for_paris {
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        };
        with_timeout("loading the database", loaded).await;
    }

    async fn wait_for_notice(&self, code: &str, words: &str) {
        wait_for_status(words, self.cluster.app(1), &|status| {
            status.notices.iter().any(|notice| notice.code == code && notice.words.contains(words))
        })
        .await;
    }
}

#[tokio::test]
async fn clients_get_the_nearest_nodes_with_a_scope_that_is_safe_to_cache() {
    let server = NameServer::start().await;
    server.install(&city_database(), LONDON).await;
    for (case, subnet, nodes, scope) in [
        ("the database's prefix", PARIS_SUBNET, LONDON, 16),
        ("a prefix longer than the source", "198.19.0.0/24", LONDON, 26),
        ("IPv6", "2001:db8:8000:100::/56", LONDON, 40),
        ("a listed network wins", "198.51.100.0/25", LONDON, 25),
        ("beside a listed network", "198.51.101.0/24", NEW_YORK, 24),
        ("farther from a listed network", "198.51.200.0/24", NEW_YORK, 17),
        ("a gap in the database", "198.19.128.0/24", MUMBAI, 17),
        ("an IPv6 gap", "2001:db8:c000::/56", MUMBAI, 34),
        ("a private subnet", "10.1.2.0/24", MUMBAI, 2),
        ("a record without coordinates", "100.64.1.0/24", MUMBAI, 10),
        ("placeholder coordinates", "172.16.1.0/24", MUMBAI, 12),
        ("the client opted out", "0.0.0.0/0", MUMBAI, 0),
    ] {
        assert_eq!(server.resolve(RESOLVER, Some(subnet)).await, (nodes.to_owned(), Some(scope)), "{case}");
    }
    assert_eq!(server.resolve(RESOLVER, None).await, (MUMBAI.to_owned(), None));
    assert_eq!(server.resolve("127.0.0.9", Some("10.1.2.0/24")).await.0, NEW_YORK, "an unknown resolver");

    server.edit_nodes(|node| node.healthy = node.region != "ap-south");
    assert_eq!(server.resolve(RESOLVER, None).await.0, LONDON, "the next nearest region");
    server.edit_nodes(|node| node.region = node.region.replace("eu-west", "unlisted"));
    assert_eq!(server.nodes_for_paris().await, NEW_YORK);
    server.wait_for_notice("location-missing", "london-2").await;
    server.cluster.stop_all().await;
}

#[tokio::test]
async fn an_unusable_file_is_reported_and_a_replacement_is_loaded() {
    let server = NameServer::start().await;
    assert_eq!(server.nodes_for_paris().await, NEW_YORK);
    server.install(&city_database(), LONDON).await;
    let damaged_record = database(&[(PARIS_SUBNET, city(48.9, 2.4)), ("203.0.0.0/8", vec![0xff; 3])]);
    let country_only = database(&[(PARIS_SUBNET, country("FR"))]);
    for (bytes, words) in [
        (&damaged_record[..], "damaged"),
        (&country_only, "city-level"),
        (&city_database()[..500], "damaged"),
    ] {
        server.install(bytes, NEW_YORK).await;
        server.wait_for_notice("geoip-unusable", words).await;
    }
    fs::File::create(&server.file).unwrap().set_len((512 << 20) + 1).unwrap();
    server.wait_for_notice("geoip-unusable", "larger than 512 MiB").await;

    server.install(&database(&[(PARIS_SUBNET, city(28.6, 77.2))]), MUMBAI).await;
    wait_for_status("the notice ends", server.cluster.app(1), &|status| {
        status.notices.iter().all(|notice| notice.code != "geoip-unusable")
    })
    .await;
    server.cluster.stop_all().await;
}
