//! Gossips this node's use of the client rate limits and of the payment gateway, and applies that of its peers.

use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::membership::net::ClusterNetwork;
use marquee_http::App;
use marquee_http::limits::rate_limits::UsageExchange;

const EXCHANGE_INTERVAL: Duration = Duration::from_secs(1);
const CLIENT_USE_GOSSIP_KEY: &str = "rate-limits";
const GATEWAY_DEMAND_GOSSIP_KEY: &str = "gateway-demand";

pub(crate) async fn share_limits(app: App, net: Arc<ClusterNetwork>) {
    let mut clients = UsageExchange::new(app.now_ms());
    loop {
        let report = clients.run_round(&app.limits, &net.authenticated_gossip(CLIENT_USE_GOSSIP_KEY));
        net.gossip_authenticated(CLIENT_USE_GOSSIP_KEY, &report);
        let peers = net.authenticated_gossip(GATEWAY_DEMAND_GOSSIP_KEY);
        let peers: Vec<String> = peers.into_iter().map(|(_node, demand)| demand).collect();
        if let Some(gateway) = &app.outbox.providers().guarded_gateway {
            net.gossip_authenticated(GATEWAY_DEMAND_GOSSIP_KEY, &gateway.exchange_demand(&peers));
        }
        tokio::time::sleep(EXCHANGE_INTERVAL).await;
    }
}
