//! Keeps log filters working that name modules by their former paths.

use std::collections::BTreeMap;

/// The former and current path of each renamed module that logs, by crate.
#[rustfmt::skip]
const RENAMED: &[(&str, &[(&str, &str)])] = &[
    ("marquee_cluster", &[
        ("answering", "rpc_handlers"),
        ("home_client", "leader_client"),
        ("joining", "join_protocol"),
        ("migration::reconciling", "migration::conflicts"),
        ("pace", "adaptive_timeouts"),
        ("parted", "divergence_repair"),
        ("pictures", "images"),
        ("pictures::exchange", "images::transfer"),
        ("pictures::upkeep", "images::maintenance"),
        ("reconciling", "divergence_resolution"),
        ("serving", "rpc_server"),
        ("spread", "public_cache"),
        ("steward", "rebalancer"),
    ]),
    ("marquee_http", &[
        ("account_letters", "accounts::account_emails"),
        ("announcements", "messaging::announcements"),
        ("bookings", "selling::bookings"),
        ("bookings::buyers", "selling::bookings::buyer_change"),
        ("cluster::drill", "cluster::takeover_drill"),
        ("cluster::limits", "cluster::hold_limits"),
        ("cluster::promoting", "cluster::takeover"),
        ("cluster::reconciling", "cluster::reconciliation"),
        ("dispatch", "web::dispatch"),
        ("front", "web::request_pipeline"),
        ("long", "web::streaming"),
        ("payments", "selling::payments"),
        ("server", "web::server"),
        ("tickets", "selling::tickets"),
        ("timed_messages", "messaging::scheduled"),
        ("tls", "web::tls"),
        ("wallets", "selling::wallets"),
        ("wallets::devices", "selling::wallets::apple_web_service"),
        ("webhooks", "webhooks::incoming"),
    ]),
    ("marquee_mail", &[
        ("post", "mailer"),
    ]),
    ("marquee_pages", &[
        ("by_mail", "accounts::recovery"),
        ("help", "support::help_center"),
        ("organizer::rights", "organizer::access"),
        ("organizer::spreadsheet", "organizer::reports::spreadsheet"),
        ("seller", "selling::legal"),
        ("support::desk", "support::agent_view"),
    ]),
    ("marquee_pictures", &[
        ("folder", "file_store"),
    ]),
    ("marquee_replication", &[
        ("group::comparing", "group::divergence_check"),
        ("group::network::serving", "group::network::server"),
        ("group::rescue", "group::state_recovery"),
        ("store::backend_created", "store::interrupted_creation"),
        ("transport::quic::inner", "transport::quic::shared_state"),
    ]),
    ("marquee_services", &[
        ("addresses", "accounts::email_change"),
        ("announcing", "messaging::announcements"),
        ("bouncing", "messaging::bounces"),
        ("choices", "messaging::email_preferences"),
        ("counting", "selling::sales_totals"),
        ("finding", "search"),
        ("finding::indexer", "search::indexer"),
        ("news", "messaging::follower_notifications"),
        ("outbox::at_gateway", "outbox::external_reversals"),
        ("outbox::calls", "outbox::call_log"),
        ("outbox::notices", "outbox::notifications"),
        ("outbox::paid", "outbox::paid_order_check"),
        ("outbox::people", "outbox::account_orders"),
        ("outbox::programs", "outbox::organizer_webhooks"),
        ("outbox::reconciling", "outbox::reconciliation"),
        ("outbox::turns", "outbox::hold_extension"),
        ("outbox::webhooks", "outbox::gateway_webhooks"),
        ("patrolling", "selling::consistency_check"),
        ("pictures::renditions", "catalog::images::renditions"),
        ("posting", "messaging::email_delivery"),
        ("publishing", "catalog::publishing"),
        ("relaying", "messaging::sms_and_push"),
        ("reminding", "messaging::reminders"),
        ("reviews", "catalog::reviews"),
        ("selling::books::analysis", "selling::reports::analysis"),
        ("selling::books::counted", "selling::reports::revenue_cache"),
        ("selling::books::seeking", "selling::reports::support_search"),
        ("selling::joining", "selling::guest_linking"),
        ("support::letters", "support::emails"),
        ("timing", "messaging::scheduled"),
        ("viewing", "selling::view_counts"),
        ("waiting", "selling::waitlist"),
        ("wallets::updating", "selling::wallets::pass_updates"),
        ("webhooks::delivering", "webhooks::delivery"),
    ]),
];

/// Returns `filter` with a directive for each renamed module that it selects by a former path.
pub(super) fn with_current_paths(filter: &str) -> String {
    // A directive is `target[span]=level`. Its target matches by prefix, and the longest target wins.
    let mut directives: Vec<_> = filter
        .split(',')
        .map(|directive| directive.split_at(directive.find(['[', '=']).unwrap_or(directive.len())))
        .collect();
    directives.sort_by_key(|(target, _rest)| target.len());
    let mut added = BTreeMap::new();
    for (name, modules) in RENAMED {
        for (former, current) in *modules {
            let (former, current) = (format!("{name}::{former}"), format!("{name}::{current}"));
            for &(target, rest) in &directives {
                let span = rest.rsplit_once('=').map_or(rest, |(span, _level)| span);
                let key = (current.clone(), span);
                if current.starts_with(target) && !former.starts_with(target) {
                    added.remove(&key);
                } else if former.starts_with(target) && !current.starts_with(target) {
                    added.insert(key, format!("{current}{rest}"));
                }
            }
        }
    }
    added.into_values().fold(filter.to_owned(), |filter, directive| format!("{filter},{directive}"))
}

#[cfg(test)]
mod tests {
    use tracing::Level;
    use tracing_subscriber::filter::Targets;

    use super::*;

    fn logs_debug(filter: &str, target: &str) -> bool {
        with_current_paths(filter).parse::<Targets>().unwrap().would_enable(target, &Level::DEBUG)
    }

    #[test]
    fn a_former_path_selects_the_renamed_module_and_no_other() {
        let filter = "info,marquee_services::posting=debug";
        assert!(logs_debug(filter, "marquee_services::messaging::email_delivery"));
        assert!(!logs_debug(filter, "marquee_services::messaging::reminders"));
        assert!(logs_debug("marquee_http::bookings", "marquee_http::selling::bookings::buyer_change"));
    }

    #[test]
    fn the_longest_former_path_wins() {
        let filter = "marquee_cluster::pictures::upkeep=off,marquee_cluster::pictures=debug";
        assert!(logs_debug(filter, "marquee_cluster::images::transfer"));
        assert!(!logs_debug(filter, "marquee_cluster::images::maintenance"));
    }

    #[test]
    fn a_filter_of_current_paths_is_unchanged() {
        let filter = "warn,marquee_http=info,marquee_services::messaging=debug";
        assert_eq!(with_current_paths(filter), filter);
    }
}
