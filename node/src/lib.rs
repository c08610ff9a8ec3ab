//! A Marquee node: wires together the HTTP API, the web pages and the command line.
//!
//! The node is a library with a thin binary, so that tests and the simulator can run the same services below
//! the HTTP layer. It is built from these crates, each of which depends only on those listed above it:
//!
//! | crate | contents |
//! |---|---|
//! | `marquee-texts`, [`print`](mod@print) | translated texts; PDF tickets |
//! | [`payments`] | payment gateways: charges and refunds |
//! | `marquee-state` | a group's replicated state: [`machine`], [`catalog`], [`accounts`], [`directory`], reviews |
//! | [`cluster`] | membership, RPC and venue moves; services reach a group through a [`replica`] |
//! | `marquee-services` | [`selling`], search ([`search`]), the [`outbox`] |
//! | [`formats`] | organizers' input: [`forms`], seat map [`drawing`]s, documents to [`import`] |
//! | [`http`] | request routing and the API; lower layers know no paths or status codes |
//! | `marquee-pages` | the web pages |
//!
//! [`dns`] resolves the cluster's domain name to the nodes nearest to the client. [`backup`] backs up a
//! running node.

pub mod backup;
mod catalog_worker;
pub mod cli;
pub mod control;
mod diagnostics;
pub mod dns;
pub mod forecast_worker;
mod generated_files;
mod go_live;
pub mod groups;
mod health_monitor;
mod host_name_worker;
mod https;
pub mod node;
mod overwrite_worker;
mod recovery;
mod replica_deletion;
mod sales_index_worker;
mod secrets;
mod settings_worker;
mod shared_limits;
mod shutdown;

pub use marquee_cluster::{geo, replica};
pub use marquee_formats::{drawing, forms, import};
pub use marquee_services::{
    messaging::follower_notifications, messaging::reminders, outbox, search, selling,
};
pub use marquee_state::{directory, keys, levels, machine, messages, rollback};
pub use {marquee_formats as formats, marquee_payments as payments, marquee_print as print};

/// Account state and services.
pub mod accounts {
    pub use marquee_services::accounts::{self as service, create_account};

    pub use marquee_state::accounts::*;
}

/// Catalog state and services.
pub mod catalog {
    pub use marquee_services::catalog as service;
    pub use marquee_state::catalog::*;
}

/// The cluster layer: replicas, RPC, membership and venue moves.
pub mod cluster {
    pub use marquee_cluster::*;
    pub use marquee_state::partition;
}

/// The HTTP server, request routing and API handlers.
pub mod http {
    pub use marquee_http::*;

    /// The router for the API and the web pages.
    pub mod router {
        pub use marquee_pages::router;
    }
}
