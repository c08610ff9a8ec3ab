//! Supplies the HTTPS listener with its certificate, from files or through ACME.

mod acme;

use std::sync::Arc;

use marquee_http::App;
use marquee_http::listener::tls;
use rustls::ServerConfig;
use tokio_util::task::TaskTracker;

use self::acme::{ACME_PROTOCOL, Challenges};
pub use self::acme::{Slot, read_acme_certificate};
use crate::node::ServeError;

/// Returns the listener's TLS configuration, or `None` for plain HTTP. With ACME, this also adds the renewal
/// tasks to `tasks`. They end when the node stops.
pub(crate) fn start(app: &App, tasks: &TaskTracker) -> Result<Option<Arc<ServerConfig>>, ServeError> {
    // A node with certificate files also responds to challenges, so that its peers can switch to ACME.
    let gossip = app.net.as_ref().map(|net| net.gossip.clone());
    let challenges =
        Arc::new(Challenges::new(Arc::clone(&app.public_certificate), gossip, &app.request_secret));
    match (&app.settings.http.tls, &app.settings.http.acme) {
        (Some(files), _) => app.public_certificate.watch_files(&files.cert, &files.key)?,
        (None, Some(settings)) => acme::start(app, settings, &challenges, tasks),
        (None, None) => return Ok(None),
    }
    acme::serve_box_offices(app, &challenges, tasks);
    let mut config = tls::server_config_with_resolver(challenges)?;
    config.alpn_protocols.push(ACME_PROTOCOL.to_vec());
    Ok(Some(Arc::new(config)))
}
