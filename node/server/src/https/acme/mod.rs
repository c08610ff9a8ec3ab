//! Obtains and renews HTTPS certificates through ACME (RFC 8555).
//!
//! A node has one certificate for the shop's hosts and one for its other names. Full nodes that need the same names
//! use the same certificate: see [`sharing`]. Each node has its own account. The CA validates each domain name on the
//! HTTPS port, possibly at another node: see [`challenges`].
//! Each seller's host name has a further certificate: see [`sellers`].
//! A confined box office can order its certificate through a full node: see [`delegation`].

mod challenges;
mod csr;
mod delegation;
mod office_orders;
mod order;
mod renewer;
mod sellers;
mod sharing;

use std::fs::DirBuilder;
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use marquee_cluster::box_office::certificates::{OrderHandler, serve_orders};
use marquee_config::Acme;
use marquee_http::App;
use marquee_http::listener::tls;
use marquee_http::listener::tls::{Certificate, TlsError};
use marquee_state::secret_files::SecretFiles;
use rustls::pki_types::pem::Error as PemError;
use tokio::sync::{Mutex, Semaphore};
use tokio_util::task::TaskTracker;

pub(super) use self::challenges::{ACME_PROTOCOL, Challenges};
use self::office_orders::OfficeOrders;
use self::renewer::Renewer;

/// The number of sellers' certificates that a node orders at a time, so that a slow validation delays no other. The same
/// number applies to box offices.
const CONCURRENT_ORDERS_MAX: usize = 8;

/// One of a node's certificates.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Slot {
    /// For the node's names other than the shop's hosts.
    Own,
    /// For the shop's hosts, which several nodes serve.
    Shared,
    /// For this host name of a storefront.
    Seller(String),
}

impl Slot {
    /// The slots that belong to no seller.
    pub const PLATFORM: [Self; 2] = [Self::Own, Self::Shared];

    /// Returns the path of the PEM file that stores the slot's certificate.
    pub fn file(&self, data_dir: &Path, settings: &Acme) -> PathBuf {
        let own_file = tls::acme_certificate_file(data_dir, settings);
        match self {
            Self::Own => own_file,
            Self::Shared => own_file.with_file_name("shared.pem"),
            // A host name can be too long for a file name.
            Self::Seller(host) => {
                own_file.with_file_name(format!("seller-{}.pem", blake3::hash(host.as_bytes())))
            }
        }
    }

    /// Returns the slot's name in gossip and key requests, which must not change.
    fn name(&self) -> String {
        match self {
            Self::Own => "acme".to_owned(),
            Self::Shared => "acme-shared".to_owned(),
            Self::Seller(host) => format!("acme-seller/{host}"),
        }
    }

    fn serve(&self, app: &App, certificate: Certificate) {
        match self {
            Self::Own => app.public_certificate.replace(certificate),
            Self::Shared => app.public_certificate.replace_shared(certificate),
            Self::Seller(host) => app.public_certificate.set_for_seller(host, Some(certificate)),
        }
    }
}

/// The state that the renewers of one ACME account share.
struct AcmeClient {
    app: App,
    settings: Acme,
    files: SecretFiles,
    challenges: Arc<Challenges>,
    account_file_name: &'static str,
    /// Keeps concurrent orders from each creating an account.
    account_lock: Mutex<()>,
    order_permits: Semaphore,
}

impl AcmeClient {
    fn new(
        app: &App,
        settings: &Acme,
        challenges: &Arc<Challenges>,
        account_file_name: &'static str,
        orders_max: usize,
    ) -> Self {
        Self {
            app: app.clone(),
            settings: settings.clone(),
            files: app.replica.context().secret_files(),
            challenges: Arc::clone(challenges),
            account_file_name,
            account_lock: Mutex::new(()),
            order_permits: Semaphore::new(orders_max),
        }
    }

    fn file(&self, slot: &Slot) -> PathBuf {
        slot.file(&self.app.settings.storage.data_dir, &self.settings)
    }

    fn account_file(&self) -> PathBuf {
        self.file(&Slot::Own).with_file_name(self.account_file_name)
    }
}

/// Serves the stored certificates, and starts their renewal tasks.
pub(super) fn start(app: &App, settings: &Acme, challenges: &Arc<Challenges>, tasks: &TaskTracker) {
    let context = app.replica.context();
    // A name can move between the platform's two slots, so their orders must not overlap.
    let client = Arc::new(AcmeClient::new(app, settings, challenges, "account.json", 1));
    for (slot, worker_name) in [(Slot::Own, "acme"), (Slot::Shared, "acme-shared")] {
        let file = client.file(&slot);
        if file.exists() {
            match read_acme_certificate(&client.files, &file) {
                Ok(certificate) => slot.serve(app, certificate),
                Err(error) => {
                    tracing::warn!(%error, "failed to load a stored HTTPS certificate; will replace it")
                }
            }
        }
        let worker = context.workers.register(None, worker_name);
        let client = Arc::clone(&client);
        let renewing =
            Box::pin(
                async move { worker.run(|| Renewer::load(&client, slot.clone()).run(Some(&worker))).await },
            );
        tasks.spawn(app.stopping.clone().run_until_cancelled_owned(renewing));
    }
    let client = AcmeClient::new(app, settings, challenges, "sellers-account.json", CONCURRENT_ORDERS_MAX);
    let worker = context.workers.register(None, "acme-sellers");
    let renewing = Box::pin(async move { worker.run(|| sellers::run(&client)).await });
    tasks.spawn(app.stopping.clone().run_until_cancelled_owned(renewing));
}

/// Lets confined box offices order their certificates through this node, if it is a full node. With certificate files, it
/// uses the default CA, whose terms the box office's own `http.acme` accepts.
pub(super) fn serve_box_offices(app: &App, challenges: &Arc<Challenges>, tasks: &TaskTracker) {
    let Some(net) = app.net.as_deref().filter(|net| !net.belonging.is_confined()) else { return };
    let settings = app.settings.http.acme.clone().unwrap_or_default();
    // This account never validates the shop's names, so the CA could not grant them to a box office.
    let client =
        AcmeClient::new(app, &settings, challenges, "box-offices-account.json", CONCURRENT_ORDERS_MAX);
    let orders: Arc<dyn OrderHandler> = Arc::new(OfficeOrders::new(client, tasks.clone()));
    serve_orders(net, Arc::downgrade(&orders));
    let stopping = app.stopping.clone();
    tasks.spawn(async move {
        stopping.cancelled().await;
        drop(orders);
    });
}

/// Reads the stored certificate chain and its key.
pub fn read_acme_certificate(files: &SecretFiles, file: &Path) -> Result<Certificate, TlsError> {
    let pem = files.read(file).map_err(|error| TlsError::Pem {
        what: "a certificate",
        path: file.to_owned(),
        source: PemError::Io(error),
    })?;
    Certificate::from_pem(&pem, file)
}

/// Replaces a file atomically and durably. Only the owner can access it and its directory.
fn write_private_file(files: &SecretFiles, path: &Path, contents: &[u8]) -> io::Result<()> {
    let directory = path.parent().ok_or(io::ErrorKind::InvalidInput)?;
    DirBuilder::new().recursive(true).mode(0o700).create(directory)?;
    files.write(path, contents)
}
