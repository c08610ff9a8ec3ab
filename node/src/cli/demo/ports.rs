//! The demo's TCP ports.

use std::net::{Ipv4Addr, SocketAddr};

use marquee_http::listener::server;
use marquee_launcher::ReservedPort;
use tokio::net::TcpListener;

use crate::cli::{CliError, output};

const DEFAULT_PORT: u16 = 8080;

/// The bound ports of the gateway and of `NODES` nodes.
pub(super) struct Listeners<const NODES: usize> {
    pub(super) gateway: TcpListener,
    pub(super) nodes: [TcpListener; NODES],
}

impl<const NODES: usize> Listeners<NODES> {
    /// Binds the ports that `--listen` names. Without it, tries 8080, 8090 and so on, so that a restarted demo
    /// usually keeps its URLs.
    pub(super) fn bind(listen: Option<SocketAddr>) -> Result<Self, CliError> {
        let bound = listen.map_or_else(|| Self::bind_first_free(DEFAULT_PORT), Self::bind_from);
        bound.map_err(|error| CliError { words: error.words + "; choose another --listen", ..error })
    }

    fn bind_first_free(default: u16) -> Result<Self, CliError> {
        let bind = |port| Self::bind_from((Ipv4Addr::LOCALHOST, port).into());
        bind(default).or_else(|error| {
            let free = (1..100).find_map(|step| bind(default + 10 * step).ok()).ok_or(error)?;
            let port = free.nodes[0].local_addr()?.port();
            output::notice(&format!(
                "The ports from {default} are in use, so the demo uses those from {port}."
            ));
            Ok(free)
        })
    }

    fn bind_from(first: SocketAddr) -> Result<Self, CliError> {
        let bind = |offset: u16| {
            let port = match (first.port(), offset) {
                (0, _) => ReservedPort::find_at(first.ip())?.keep().port(),
                // There is no higher port for the gateway, so it uses the one below.
                (u16::MAX, 1) => u16::MAX - 1,
                (port, _) => port
                    .checked_add(offset)
                    .ok_or_else(|| CliError::usage(format!("port {port} is too high")))?,
            };
            let address = SocketAddr::new(first.ip(), port);
            server::bind(address)
                .map_err(|error| CliError::new(format!("cannot listen on {address}: {error}")))
        };
        // The gateway's port comes first and stays bound, so another demo never takes the port of a stopped node.
        let gateway = bind(1)?;
        let nodes = [0, 2, 3].into_iter().take(NODES).map(bind).collect::<Result<Vec<_>, _>>()?;
        Ok(Self { gateway, nodes: nodes.try_into().expect("a demo has at most three nodes") })
    }
}
