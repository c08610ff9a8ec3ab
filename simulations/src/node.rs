//! The node under test: either one that is already running or a child process.

use std::net::{SocketAddr, ToSocketAddrs as _};
use std::path::Path;

use crate::fleet::Executable;
use anyhow::Context as _;
use marquee_launcher::Process;
use serde::Deserialize;

/// First argument that makes the `simulate` program run as `marquee`. The arguments for `marquee` follow.
pub const SUBCOMMAND: &str = "__node";

/// Credentials of an account.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct Login {
    /// The account's role.
    #[serde(default)]
    pub role: String,
    /// The e-mail address.
    pub email: String,
    /// The password.
    pub password: String,
}

impl std::str::FromStr for Login {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> anyhow::Result<Self> {
        let (email, password) = text.split_once(':').context("expected EMAIL:PASSWORD")?;
        Ok(Self { role: "organizer".to_owned(), email: email.to_owned(), password: password.to_owned() })
    }
}

/// The line that `marquee demo --json` prints when it is ready.
#[derive(Debug, Deserialize)]
pub struct StartupInfo {
    /// The started nodes. A single-node demo has one.
    pub nodes: Vec<ReadyNode>,
    /// The demo accounts.
    pub accounts: Vec<Login>,
}

/// A node that is ready.
#[derive(Debug, Deserialize)]
pub struct ReadyNode {
    /// The node's base URL, such as `http://127.0.0.1:8080`.
    pub http: String,
    /// The node's process id.
    pub pid: u32,
}

/// A node running in a child process. It is killed on drop.
#[derive(Debug)]
pub struct ChildNode {
    process: Process,
    /// The information that the node printed when it became ready.
    pub ready: StartupInfo,
}

impl ChildNode {
    /// Starts a demo node by running the current executable with [`SUBCOMMAND`], and waits until it is ready.
    ///
    /// # Errors
    /// Fails if the node does not become ready. The error includes the end of its log.
    pub fn start(data: &Path) -> anyhow::Result<Self> {
        let mut process = Process::empty_demo(&mut Executable::current()?.command(), data)?;
        let line = process.read_line()?;
        let ready = serde_json::from_str(&line).with_context(|| format!("the demo printed {line:?}"))?;
        Ok(Self { process, ready })
    }

    /// Shuts the node down and waits for it to exit.
    ///
    /// # Errors
    /// Fails if it exits unsuccessfully.
    pub fn stop(self) -> anyhow::Result<()> {
        Ok(self.process.terminate()?)
    }
}

/// Resolves a node's URL to a socket address.
///
/// # Errors
/// Fails unless the URL is a resolvable `http://HOST:PORT`. TLS is unsupported because it would dominate the
/// load generator's CPU time.
pub fn resolve_url(url: &str) -> anyhow::Result<SocketAddr> {
    let host = url.strip_prefix("http://").context("the URL must begin with http://")?;
    let host = host.split('/').next().unwrap_or_default();
    let with_port = if host.contains(':') { host.to_owned() } else { format!("{host}:80") };
    let mut found = with_port.to_socket_addrs().with_context(|| format!("cannot resolve {host}"))?;
    found.next().with_context(|| format!("{host} has no IP address"))
}

/// Raises the open-file limit of this process and its children to the maximum, and returns the new limit.
#[must_use]
pub fn raise_socket_limit() -> u64 {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
    let limit = getrlimit(Resource::Nofile);
    // A maximum of `None` means unlimited.
    let wanted = Rlimit { current: limit.maximum, maximum: limit.maximum };
    let raised = setrlimit(Resource::Nofile, wanted).is_ok();
    let reached = if raised { limit.maximum } else { limit.current };
    reached.unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn urls_must_be_plain_http_and_default_to_port_80() {
        assert_eq!(resolve_url("http://127.0.0.1:8080/").unwrap(), "127.0.0.1:8080".parse().unwrap());
        assert_eq!(resolve_url("http://127.0.0.1").unwrap(), "127.0.0.1:80".parse().unwrap());
        assert!(resolve_url("https://127.0.0.1:8443").is_err());
    }

    #[test]
    fn a_login_is_split_at_the_first_colon() {
        let login: Login = "a@b.example:pass:word".parse().unwrap();
        assert_eq!((login.email.as_str(), login.password.as_str()), ("a@b.example", "pass:word"));
        assert!("a@b.example".parse::<Login>().is_err());
    }
}
