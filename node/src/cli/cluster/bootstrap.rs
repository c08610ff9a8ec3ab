//! `marquee cluster init` and `join`. Both work on the data directory of a stopped node.

use std::net::{SocketAddr, ToSocketAddrs};
use std::path::Path;
use std::process::ExitCode;

use marquee_cluster::membership::identity::ClusterMembership;
use marquee_cluster::membership::join_protocol::JoinError;
use marquee_cluster::membership::{join_protocol, net};
use marquee_config::{FailoverMode, NodeNetwork, Settings};
use marquee_replication::trust::JoinToken;
use marquee_server::node::describe_node;
use marquee_server::workers::replica_deletion::keep_standalone_data;
use marquee_state::directory::NodeDescription;
use marquee_state::secret_files::SecretFiles;
use serde::Serialize;

use super::reenrollment;
use crate::cli::{CliError, build_runtime, load_settings, output};

/// JSON output of both commands.
#[derive(Serialize)]
struct MembershipOutput<'t> {
    cluster: &'t str,
    node: String,
    data_dir: String,
    confined: bool,
}

impl<'t> MembershipOutput<'t> {
    fn new(belonging: &'t ClusterMembership, settings: &Settings) -> Self {
        Self {
            cluster: belonging.cluster_name(),
            node: belonging.node().to_string(),
            confined: belonging.is_confined(),
            data_dir: settings.storage.data_dir.display().to_string(),
        }
    }
}

pub(super) fn init(config: &Path, name: &str, json: bool) -> Result<ExitCode, CliError> {
    let settings = load_settings(config)?;
    require_network(&settings, config)?;
    if settings.node.group == FailoverMode::Solo {
        let words = "the first node holds the cluster's directory, which must be able to fail over; remove group = \
         \"solo\" here, and join the box office later";
        return Err(CliError::usage(words.to_owned()));
    }
    let folder = &settings.storage.data_dir;
    let files = SecretFiles::from_settings(&settings.storage).or_plain();
    let belonging = ClusterMembership::create_cluster_with(
        folder,
        &files,
        name,
        settings.cluster.trust.certificate_lifetime,
    )?;
    report_plain_keys(&settings);
    let output = MembershipOutput::new(&belonging, &settings);
    if json {
        output::json(&output);
        return Ok(ExitCode::SUCCESS);
    }
    let config = config.display();
    output::text(&format!(
        "Created the cluster {name:?} with {node} as its first node.\n\nNext steps:\n  \
         marquee account create --config {config} --email YOU --name NAME --role operator   (if there is none yet)\n  \
         marquee serve --config {config}\n  \
         marquee cluster settings adopt --config {config}   (to replicate its cluster settings)\n  \
         marquee cluster token --config {config}   (for each additional node)\n\n\
         {folder}/cluster contains the key of the cluster's certificate authority. Protect it and keep a copy.\n",
        node = output.node,
        folder = folder.display(),
    ));
    Ok(ExitCode::SUCCESS)
}

pub(in crate::cli) fn join(
    config: &Path,
    (address, token): (&str, &str),
    solo: bool,
    json: bool,
) -> Result<ExitCode, CliError> {
    let token: JoinToken = token.parse().map_err(|error| CliError::usage(format!("--token: {error}")))?;
    let mut settings = load_settings(config)?;
    if solo {
        settings.node.group = FailoverMode::Solo;
    }
    require_network(&settings, config)?;
    let members = resolve_address(address)?;
    if reenrollment::is_box_office(&settings.storage.data_dir) {
        return reenrollment::reenroll(&settings, &members, &token, json);
    }
    let joining = try_members(&settings, &members, async |facts, member| {
        Ok(join_protocol::join(&settings, facts, member, &token).await)
    });
    let belonging = build_runtime()?.block_on(joining)?;
    keep_standalone_data(&settings.storage.data_dir)?;
    report_plain_keys(&settings);
    let output = MembershipOutput::new(&belonging, &settings);
    if json {
        output::json(&output);
    } else {
        output::text(&format!(
            "Joined as {} of the cluster {:?}{}.\n\nNext step:\n  marquee serve --config {}\n",
            output.node,
            output.cluster,
            if output.confined { ", as a confined box office" } else { "" },
            config.display()
        ));
    }
    Ok(ExitCode::SUCCESS)
}

fn report_plain_keys(settings: &Settings) {
    if !SecretFiles::from_settings(&settings.storage).is_usable() {
        output::notice("cannot use the storage key; the key files stay unencrypted until the node starts");
    }
}

/// Builds the directory entry of a node that joins through `member`.
pub(in crate::cli) fn describe_joining_node(
    settings: &Settings,
    member: SocketAddr,
) -> Result<NodeDescription, CliError> {
    let network = settings.network.clone().unwrap_or_default();
    let quic = net::advertised_address(network.advertised_address(), network.listen.socket_addr(), member)?;
    Ok(describe_node(settings, settings.http.listen.socket_addr(), quic))
}

fn require_network<'s>(settings: &'s Settings, config: &Path) -> Result<&'s NodeNetwork, CliError> {
    settings.network.as_ref().ok_or_else(|| {
        CliError::usage(format!(
            "{} has no [network] section; add one so that peers can reach this node, such as\n  \
             [network]\n  listen = \"0.0.0.0:7400\"",
            config.display()
        ))
    })
}

pub(in crate::cli) fn resolve_address(address: &str) -> Result<Vec<SocketAddr>, CliError> {
    address.to_socket_addrs().map(Vec::from_iter).map_err(|source| {
        CliError::usage(format!(
            "cannot resolve {address:?}: {source}; write host and port, such as london-1.example.com:7400"
        ))
    })
}

/// Sends a request to each of `members` in turn, until one responds. `send` returns an outer error if it cannot build
/// the request. Every attempt uses the same join key, so a lost response does not admit the node twice.
pub(in crate::cli) async fn try_members<T>(
    settings: &Settings,
    members: &[SocketAddr],
    mut send: impl AsyncFnMut(NodeDescription, SocketAddr) -> Result<Result<T, JoinError>, CliError>,
) -> Result<T, CliError> {
    // The node may advertise its end of the route, so prefer the IP version that it listens on.
    let listen = settings.network.clone().unwrap_or_default().listen.socket_addr();
    let mut members = members.to_vec();
    members.sort_by_key(|member| member.is_ipv4() != listen.is_ipv4());
    let mut failure: Option<CliError> = None;
    for member in members {
        if let Some(previous) = &failure {
            output::notice(&format!("{}; trying {member} next", previous.words));
        }
        failure = Some(match describe_joining_node(settings, member) {
            Ok(facts) => match send(facts, member).await? {
                Err(error @ JoinError::Transport { .. }) => explain_join_error(&error),
                response => return response.map_err(|error| explain_join_error(&error)),
            },
            Err(error) => CliError::new(format!("no route to {member}: {}", error.words)),
        });
    }
    Err(failure.unwrap_or_else(|| CliError::new("the member's host name has no IP address")))
}

/// Converts a join error into a message with troubleshooting advice.
fn explain_join_error(error: &JoinError) -> CliError {
    match error {
        JoinError::Transport { address, source } => CliError::new(format!(
            "no node of the token's cluster responded at {address}: {source}; check the host and port \
             (the UDP port in [network]), that the node is running, and that the token is for this \
             cluster"
        )),
        JoinError::Refused(_) | JoinError::Unreadable | JoinError::Belonging(_) | JoinError::Keys(_) => {
            CliError::from_error(error)
        }
    }
}

#[cfg(test)]
mod tests {
    use marquee_replication::transport::TransportError;

    use super::*;

    #[test]
    fn peer_address_comes_from_advertise_or_listen() {
        let member = "127.0.0.1:7400".parse().unwrap();
        for (listen, advertise, expected) in [
            ("0.0.0.0:7400", None, "127.0.0.1:7400"),
            ("10.1.2.3:7401", None, "10.1.2.3:7401"),
            ("0.0.0.0:7400", Some("203.0.113.7:7402"), "203.0.113.7:7402"),
        ] {
            let advertise = advertise.map(|said: &str| said.parse::<SocketAddr>().unwrap().into());
            let reached = net::advertised_address(advertise, listen.parse().unwrap(), member).unwrap();
            assert_eq!(reached.to_string(), expected);
        }
    }

    #[tokio::test]
    async fn join_tries_each_ip_address_until_a_member_responds() {
        let settings = Settings::parse("[network]\nlisten = \"127.0.0.1:7400\"", "x").unwrap();
        let members =
            ["[::1]:3", "127.0.0.1:1", "127.0.0.1:2"].map(|text| text.parse::<SocketAddr>().unwrap());
        let mut ports = Vec::new();
        let result: Result<(), CliError> =
            try_members(&settings, &members, async |_facts, address: SocketAddr| {
                ports.push(address.port());
                Ok(Err(match address.port() {
                    1 => JoinError::Transport { address, source: TransportError::Closed },
                    _ => JoinError::Refused("unknown token".to_owned()),
                }))
            })
            .await;
        assert!(result.unwrap_err().words.contains("unknown token"));
        assert_eq!(ports, [1, 2]);
    }

    #[test]
    fn an_address_needs_a_host_and_a_port() {
        assert_eq!(resolve_address("127.0.0.1:7400").unwrap(), [SocketAddr::from(([127, 0, 0, 1], 7400))]);
        // These fail before any DNS lookup.
        for wrong in ["127.0.0.1", "", "127.0.0.1:65536"] {
            let failed = resolve_address(wrong).unwrap_err();
            assert_eq!(failed.status, 2);
            assert!(failed.words.contains("write host and port"), "{}", failed.words);
        }
    }
}
