//! The options that `init` and `join` share, and the configuration file that they produce.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};

use clap::Args;
use marquee_config::{NotAPeerName, NotAPublicUrl, PeerName, PublicUrl};

use super::files::NodePaths;
use super::location::NodeLocation;
use crate::cli::default_config::DEFAULT_FILE;
use crate::cli::{CliError, parse_listen_address};

/// Ends the file that `init` writes.
pub(super) const CLUSTER_EXAMPLES: &str = r#"
# While this is the only node, a restart applies edits of the [cluster.…] settings. Nodes that join receive them.
# From then on, change them with `marquee cluster settings set`.

# Sellers who sign up themselves take payments only on their own gateway accounts, never on the operator's.
# To allow that, set this to false.
[cluster.organizations]
require_connected_account = true

# Without this section, the node uses the sandbox gateway, which moves no money.
# For real sales without online card payments, set only gateway = "none".
#[cluster.payments]
#gateway = "stripe"
#api_key = { file = "/etc/marquee/stripe.key" }
#publishable_key = "pk_test_example"

# Without this section, the node sends no e-mail.
#[cluster.mail]
#from = "Example Tickets <tickets@example.com>"
#servers = [{ url = "smtps://smtp.example.com", user = "marquee", password = { file = "/etc/marquee/smtp.key" } }]

# The name that buyers see. The page /operator/site also sets a logo, a color and a single seller.
#[cluster.site]
#name = "Example Tickets"

# The seller's details and legal pages, which buyers see at checkout.
#[cluster.seller]
#name = "Example Tickets Ltd"
#address = "1 High Street, London W1A 1AA, United Kingdom"
#email = "help@example.com"
#pages = "/etc/marquee/pages"
"#;

/// Precedes the cluster settings in the file that `join` writes.
pub(super) const CLUSTER_HEADING: &str =
    "\n# The cluster's settings when this node joined. They apply until `marquee cluster settings adopt`.\n";

/// Ends the file that `join` writes if the settings are replicated.
pub(super) const REPLICATED_NOTE: &str =
    "\n# The cluster's settings are replicated. See `marquee cluster settings --help`.\n";

/// The node's place in a cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Topology {
    Standalone,
    Member,
    BoxOffice,
}

#[derive(Debug, Args)]
pub(super) struct NodeArgs {
    /// The configuration file to create.
    #[arg(long, value_name = "FILE", default_value = DEFAULT_FILE)]
    config: PathBuf,
    /// The data directory. When run as root, the command gives the new files to this directory's owner.
    #[arg(long, value_name = "DIR", default_value = "/var/lib/marquee")]
    data_dir: PathBuf,
    /// The key for encryption at rest, generated if it does not exist. Default: storage.key next to the
    /// configuration file.
    #[arg(long, value_name = "FILE")]
    key_file: Option<PathBuf>,
    /// Name of this node, unique in the cluster. Default: the machine's host name.
    #[arg(long)]
    pub(super) name: Option<String>,
    /// The city of this machine, such as London or "Portland, ME", or its coordinates as LAT,LON. Customers are routed
    /// to the nearest node.
    #[arg(long, allow_hyphen_values = true)]
    pub(super) city: Option<NodeLocation>,
    /// The region that this node serves.
    #[arg(long, default_value = "local")]
    region: String,
    /// Failure domain within the region, such as a data center.
    #[arg(long)]
    zone: Option<String>,
    /// The URL at which customers reach this node.
    #[arg(long, value_name = "URL", value_parser = parse_public_url)]
    pub(super) public_url: Option<PublicUrl>,
    /// Listen address for pages and the API. Default: with a certificate, the public URL's port on all IPv4
    /// interfaces; otherwise 127.0.0.1:8080, or the port of a public URL on localhost.
    #[arg(long, value_name = "ADDRESS", value_parser = parse_listen_address)]
    listen: Option<SocketAddr>,
    /// TLS certificate chain in PEM format. Without it or --acme, the node serves plain HTTP to a reverse proxy.
    #[arg(long, value_name = "FILE", requires = "tls_key")]
    tls_cert: Option<PathBuf>,
    /// Private key of the certificate, in PEM format.
    #[arg(long, value_name = "FILE", requires = "tls_cert")]
    tls_key: Option<PathBuf>,
    /// Obtain and renew the certificate from Let's Encrypt, and accept its terms of service.
    #[arg(long, conflicts_with = "tls_cert")]
    pub(super) acme: bool,
    /// Listen address for metrics and health checks, which have no authentication.
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:9464", value_parser = parse_listen_address)]
    monitor: SocketAddr,
    /// Listen address (UDP) for other nodes.
    #[arg(long, value_name = "ADDRESS", default_value = "0.0.0.0:7400", value_parser = parse_listen_address)]
    cluster_listen: SocketAddr,
    /// The host name or IP address, and port, that other nodes connect to. With a host name, the IP address may
    /// change. Needed behind NAT or with several interfaces.
    #[arg(long, value_name = "ADDRESS", value_parser = parse_advertised)]
    advertise: Option<String>,
}

/// The options of a node, completed with defaults and answers.
pub(super) struct NewNode<'a> {
    pub(super) args: &'a NodeArgs,
    pub(super) name: String,
    pub(super) public_url: PublicUrl,
    pub(super) acme: bool,
    pub(super) location: Option<NodeLocation>,
}

impl NodeArgs {
    /// Returns absolute paths, because a service starts in another working directory.
    pub(super) fn paths(&self) -> Result<NodePaths, CliError> {
        let config = absolute(&self.config)?;
        let key_file = self.key_file.clone().unwrap_or_else(|| config.with_file_name("storage.key"));
        Ok(NodePaths {
            data_dir: absolute(&self.data_dir)?,
            key_file: absolute(&key_file)?,
            cluster_files: config.with_extension("files"),
            config,
        })
    }

    /// Returns whether the options already decide how customers reach the node.
    pub(super) const fn has_listener_options(&self) -> bool {
        self.acme || self.tls_cert.is_some() || self.listen.is_some()
    }
}

impl NewNode<'_> {
    /// Returns the node's own sections of the configuration file.
    pub(super) fn render(&self, paths: &NodePaths, topology: Topology) -> Result<String, CliError> {
        let mut lines = vec![
            "# Configuration of a Marquee node. Restart the node after a change.".to_owned(),
            "\n[node]".to_owned(),
            format!("name = {}", quote(&self.name)),
            format!("region = {}", quote(&self.args.region)),
        ];
        lines.extend(self.args.zone.iter().map(|zone| format!("zone = {}", quote(zone))));
        lines.extend(self.location.iter().map(NodeLocation::to_setting));
        if topology == Topology::BoxOffice {
            lines.push("# This node keeps selling offline and has no automatic failover.".to_owned());
            lines.push("group = \"solo\"".to_owned());
        }

        lines.push(format!("\n[http]\nlisten = \"{}\"", self.http_address()));
        lines.push(format!("public_url = \"{}\"", self.public_url));
        if let Some((cert, key)) = self.args.tls_cert.as_ref().zip(self.args.tls_key.as_ref()) {
            let cert = quote_path(&absolute(cert)?);
            let key = quote_path(&absolute(key)?);
            lines.push(format!("tls = {{ cert = {cert}, key = {key} }}"));
        } else if self.acme {
            lines.push("# The node obtains and renews its certificate from Let's Encrypt.".to_owned());
            lines.push("acme = {}".to_owned());
        } else if self.needs_proxy() && self.http_address().ip().is_loopback() {
            lines.push("# The reverse proxy on this machine, which must set X-Forwarded-For.".to_owned());
            lines.push(format!("trusted_proxies = [\"{}\"]", self.http_address().ip()));
        }
        lines.push("# Metrics and health checks, without authentication. Keep this port private.".to_owned());
        lines.push(format!("monitor = \"{}\"", self.args.monitor));

        if topology != Topology::Standalone {
            lines.push("\n# Traffic between nodes: QUIC over UDP, with mutual TLS.".to_owned());
            lines.push(format!("[network]\nlisten = \"{}\"", self.args.cluster_listen));
            lines.extend(self.args.advertise.iter().map(|address| format!("advertise = \"{address}\"")));
        }

        lines.push(format!("\n[storage]\ndata_dir = {}", quote_path(&paths.data_dir)));
        lines.push("# The data cannot be read without this key. A restore can use a new one.".to_owned());
        lines.push(format!("encryption = {{ key_file = {} }}\n", quote_path(&paths.key_file)));
        Ok(lines.join("\n"))
    }

    /// Returns the steps that follow both commands, as indented lines.
    pub(super) fn next_steps(&self, paths: &NodePaths) -> String {
        let mut steps = String::new();
        if self.needs_proxy() {
            let url = &self.public_url;
            let address = self.http_address();
            steps.push_str(&format!("  Forward {url} to {address} with a reverse proxy, or set http.tls.\n"));
        }
        let command = if paths.config == Path::new(DEFAULT_FILE) {
            "systemctl enable --now marquee".to_owned()
        } else {
            format!("marquee serve --config {}", paths.config.display())
        };
        steps.push_str(&format!("  Start the node: {command}\n"));
        steps
    }

    fn http_address(&self) -> SocketAddr {
        let port = self.public_url.as_str().rsplit(':').next().and_then(|port| port.parse::<u16>().ok());
        let default = if self.terminates_tls() {
            (Ipv4Addr::UNSPECIFIED, port.unwrap_or(443))
        } else if self.is_local_trial() {
            (Ipv4Addr::LOCALHOST, port.unwrap_or(80))
        } else {
            (Ipv4Addr::LOCALHOST, 8080)
        };
        self.args.listen.unwrap_or(default.into())
    }

    const fn terminates_tls(&self) -> bool {
        self.args.tls_cert.is_some() || self.acme
    }

    fn is_local_trial(&self) -> bool {
        !self.public_url.is_https() && matches!(self.public_url.host(), "localhost" | "127.0.0.1")
    }

    /// Returns whether customers cannot reach the listener at the public URL directly.
    fn needs_proxy(&self) -> bool {
        let is_private = self.http_address().ip().is_loopback() && !self.is_local_trial();
        !self.terminates_tls() && (self.public_url.is_https() || is_private)
    }
}

fn parse_advertised(text: &str) -> Result<String, NotAPeerName> {
    match parse_listen_address(text) {
        Ok(address) => Ok(address.to_string()),
        Err(_not_an_ip_address) => PeerName::try_from(text.to_owned()).map(|name| name.to_string()),
    }
}

pub(super) fn parse_public_url(text: &str) -> Result<PublicUrl, NotAPublicUrl> {
    PublicUrl::try_from(text.to_owned())
}

fn absolute(path: &Path) -> Result<PathBuf, CliError> {
    let absolute = std::path::absolute(path).ok().filter(|path| path.to_str().is_some());
    absolute.ok_or_else(|| CliError::usage(format!("{} is not a valid UTF-8 path", path.display())))
}

/// Formats a TOML string. JSON's escapes are valid in TOML.
fn quote(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

fn quote_path(path: &Path) -> String {
    quote(&path.to_string_lossy())
}

#[cfg(test)]
mod tests {
    use clap::Parser;
    use marquee_config::{Encryption, GatewayKind, Settings};

    use super::*;
    use crate::cli::setup::questions::complete_node;

    #[derive(Parser)]
    struct TestCli {
        #[command(flatten)]
        node: NodeArgs,
    }

    fn render(options: &str) -> String {
        let args = TestCli::parse_from(format!("init --name a {options}").split(' ')).node;
        let node = complete_node(&args, true).unwrap();
        node.render(&args.paths().unwrap(), Topology::Member).unwrap()
    }

    #[test]
    fn a_city_or_coordinates_give_the_node_its_location() {
        for (city, expected) in
            [("Paris", (49.0, 2.0)), ("Portland,ME", (44.0, -70.0)), ("-33.9,151.2", (-34.0, 151.0))]
        {
            let text = render(&format!("--public-url https://example.com --city {city}"));
            let location = Settings::parse(&text, "x").unwrap().node.location.unwrap();
            assert_eq!((location.lat_deg().round(), location.lon_deg().round()), expected, "{city}");
        }
        for city in ["Xqzzyville", "91,0", "nan,0"] {
            assert!(TestCli::try_parse_from(["init", "--city", city]).is_err(), "{city}");
        }
    }

    #[test]
    fn advertised_host_name_is_written_unresolved() {
        let text = render("--public-url https://example.com --advertise a.test:7400");
        let settings = Settings::parse(&text, "x").unwrap();
        assert_eq!(settings.network.unwrap().advertised_name().unwrap().to_string(), "a.test:7400");
    }

    #[test]
    fn plain_http_listens_only_on_loopback_by_default() {
        for (options, listen, proxies) in [
            ("--public-url https://example.com", "127.0.0.1:8080", 1),
            ("--public-url http://example.com", "127.0.0.1:8080", 1),
            ("--public-url http://localhost:9000", "127.0.0.1:9000", 0),
            ("--public-url https://example.com --listen 10.0.0.2:80", "10.0.0.2:80", 0),
            ("--public-url https://example.com --tls-cert c --tls-key k", "0.0.0.0:443", 0),
            ("--public-url https://example.com --acme", "0.0.0.0:443", 0),
            ("--public-url https://example.com:8443 --tls-cert c --tls-key k", "0.0.0.0:8443", 0),
        ] {
            let http = Settings::parse(&render(options), "x").unwrap().http;
            assert_eq!(http.listen.to_string(), listen, "{options}");
            assert_eq!(http.trusted_proxies.len(), proxies, "{options}");
        }
    }

    #[test]
    fn paths_are_quoted_and_the_examples_are_valid() {
        let own = render("--public-url https://example.com --config /a\"b\\c/node.toml");
        let examples = CLUSTER_EXAMPLES.replace("\n# ", "\n## ").replace("\n#", "\n");
        let settings = Settings::parse(&format!("{own}{examples}"), "x").unwrap();
        assert!(settings.cluster.organizations.require_connected_account);
        assert_eq!(settings.storage.encryption, Encryption::KeyFile("/a\"b\\c/storage.key".into()));
        assert_eq!(settings.cluster.payments.gateway, GatewayKind::Stripe);
    }
}
