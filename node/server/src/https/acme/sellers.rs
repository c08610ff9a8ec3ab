//! Runs one [`Renewer`] for each seller's host name.
//!
//! These renewers have their own ACME account and order permits, and report to no worker. A seller's broken DNS
//! therefore affects neither the platform's certificates nor the node's status. Its owners get an e-mail instead.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::{AbortHandle, abortable};
use futures_util::stream::FuturesUnordered;
use marquee_cluster::key_rotation::set_https_certificate_offer;
use marquee_http::App;
use marquee_services::organizations::host_names::seller_of_host;

use super::renewer::Renewer;
use super::{AcmeClient, Slot};

const ROUND_INTERVAL: Duration = Duration::from_secs(1);

pub(super) async fn run(client: &AcmeClient) {
    let mut served = BTreeMap::<String, ServedHost<'_>>::new();
    let mut renewers = FuturesUnordered::new();
    loop {
        let hosts = hosts_to_serve(&client.app);
        for host in &hosts {
            if !served.contains_key(host) {
                let (renewing, renewer) =
                    abortable(Renewer::load(client, Slot::Seller(host.clone())).run(None));
                renewers.push(renewing);
                served.insert(host.clone(), ServedHost { app: &client.app, host: host.clone(), renewer });
            }
        }
        served.retain(|host, _served| hosts.contains(host));
        tokio::select! {
            Some(_aborted) = renewers.next() => {}
            () = tokio::time::sleep(ROUND_INTERVAL) => {}
        }
    }
}

fn hosts_to_serve(app: &App) -> BTreeSet<String> {
    if !app.orders_seller_certificates() {
        return BTreeSet::new();
    }
    let catalog = app.replica.catalog_cache().read();
    let claims = catalog.organizations().host_claims().filter(|(_id, claim)| claim.needs_certificate());
    let mut hosts: BTreeSet<String> = claims.map(|(_id, claim)| claim.name.clone()).collect();
    drop(catalog);
    hosts.retain(|host| seller_of_host(&app.replica, host).is_some());
    hosts
}

/// Withdraws the certificate when dropped. Its file stays, so that a name that returns needs no new order.
struct ServedHost<'a> {
    app: &'a App,
    host: String,
    renewer: AbortHandle,
}

impl Drop for ServedHost<'_> {
    fn drop(&mut self) {
        self.renewer.abort();
        self.app.public_certificate.set_for_seller(&self.host, None);
        if let Some(net) = &self.app.net {
            let name = Slot::Seller(self.host.clone()).name();
            net.gossip.remove(&name);
            set_https_certificate_offer(net, &name, None);
        }
    }
}
