//! A Marquee node: wires together the HTTP API, the web pages and the command line.
//!
//! The node is a library with a thin binary, so that tests and the simulator can run the same services below
//! the HTTP layer. It is built from these crates, each of which depends only on those listed above it:
//!
//! | crate | contents |
//! |---|---|
//! | `marquee-texts`, [`print`](mod@marquee_print) | translated texts; PDF tickets |
//! | [`marquee_payments`] | payment gateways: charges and refunds |
//! | `marquee-state` | a group's replicated state: [`machine`](marquee_state::machine), `catalog`, `accounts`, [`directory`](marquee_state::directory), reviews |
//! | `cluster` | membership, RPC and venue moves; services reach a group through a [`replica`](marquee_cluster::replica) |
//! | `marquee-services` | [`sales`](marquee_services::sales), search ([`search`](marquee_services::search)), the [`outbox`](marquee_services::outbox) |
//! | [`marquee_formats`] | organizers' input: [`forms`](marquee_formats::forms), seat map [`drawing`](marquee_formats::drawing)s, documents to [`import`](marquee_formats::import) |
//! | `http` | request routing and the API; lower layers know no paths or status codes |
//! | `marquee-pages` | the web pages |
//!
//! [`dns`](marquee_server::dns) resolves the cluster's domain name to the nodes nearest to the client. [`backup`](marquee_server::backup) backs up a
//! running node.

pub mod cli;









