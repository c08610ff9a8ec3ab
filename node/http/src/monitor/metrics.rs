//! Collects the metrics of a full node for one scrape.

use std::sync::atomic::Ordering;
use std::time::SystemTime;

use marquee_cluster::load::WorkClass;
use marquee_cluster::replica::Replica;
use marquee_cluster::waiting_room::queue::{RoomMode, RoomStatus};
use marquee_cluster::workers::WorkerStatus;
use marquee_ledger::store::rows_read;
use marquee_ledger::store::rows_read::RowCounter;
use marquee_replication::membership::Liveness;
use marquee_replication::{DivergenceStatus, GroupId, NodeId};
use marquee_services::operations::{CLOCK_OFFSET_GOSSIP_KEY, oldest_task_age_ms, record_counts};
use marquee_services::organizations::payouts::payment_blocks::blocked_sellers;
use marquee_services::payments::queries::debts::count_failed_refunds;

use super::exposition::{Exposition, label};
use super::process::write_process_metrics;
use crate::App;

pub(super) fn render_metrics(app: &App) -> String {
    let mut text = Exposition::default();
    write_group_metrics(app, &mut text);
    write_waiting_room_metrics(app, &mut text);
    write_worker_metrics(app, &mut text);
    write_row_metrics(&mut text);
    write_backup_metrics(app, &mut text);
    write_response_metrics(app, &mut text);
    write_load_metrics(app, &mut text);
    write_node_metrics(app, &mut text);
    write_health_metrics(app, &mut text);
    write_cluster_metrics(app, &mut text);
    write_process_metrics(&mut text);
    text.into_text() + &app.metrics.render()
}

fn write_backup_metrics(app: &App, text: &mut Exposition) {
    if let Some(time) = super::last_backup_time(&app.settings.storage.data_dir) {
        let help = "Unix time of the last complete `marquee backup` on this node.";
        text.gauge("backup_last_success_timestamp_seconds", help, unix_seconds(time));
    }
    let help = "The setting `storage.backup_max_age`. 0 turns the check off.";
    text.gauge("backup_max_age_seconds", help, app.settings.storage.backup_max_age.as_secs());
    let is_enabled = app.settings().cluster.archive.location.is_some();
    text.gauge("archive_enabled", "Whether continuous backup is configured.", u8::from(is_enabled));
    let help = "How long this node's uploads to the archive have been behind. 0 without an archive.";
    text.gauge("archive_lag_seconds", help, app.archive.lag().as_secs());
    let help = "Times that this node restarted a group's archiving from a snapshot.";
    text.counter("archive_gaps_total", help, app.archive.gaps());
}

fn write_waiting_room_metrics(app: &App, text: &mut Exposition) {
    let rooms = &app.replica.context().rooms;
    let statuses = rooms.statuses();
    let mut put = |name: &str, help: &str, number: fn(&RoomStatus) -> u64| {
        let numbers = statuses.iter().filter_map(|status| {
            let mode = if status.mode == RoomMode::Scheduled { "scheduled" } else { "unscheduled" };
            let labels = [label("performance", status.performances.first()?), label("mode", mode)].concat();
            Some((labels, number(status)))
        });
        text.labeled(name, "gauge", help, numbers);
    };
    put("waiting_room_visitors", "Leader only: estimated number of waiting visitors.", |status| {
        status.waiting
    });
    put("waiting_room_admissions_per_minute", "Leader only: current limit on admissions.", |status| {
        status.per_minute.into()
    });
    let help = "Time that the payment gateway needs for this node's queued charges. 0 for a short queue.";
    text.gauge("gateway_backlog_seconds", help, rooms.gateway.backlog_ms() / 1_000);
}

/// Writes the metrics of each group that this node has a replica of.
fn write_group_metrics(app: &App, text: &mut Exposition) {
    let mut replicas = app.replica.context().replicas();
    replicas.retain(|replica| !replica.is_replaced());
    let mut put = |name, kind, help, number: &dyn Fn(&Replica) -> Option<u64>| {
        let numbers =
            replicas.iter().filter_map(|replica| Some((label("group", replica.id()), number(replica)?)));
        text.labeled(name, kind, help, numbers);
    };
    let metrics = |replica: &Replica| replica.group().metrics();
    put("group_is_leader", "gauge", "Whether this node is the group's leader.", &|replica| {
        Some(metrics(replica).is_home.into())
    });
    put("group_has_leader", "gauge", "Whether this node knows the group's leader.", &|replica| {
        Some(metrics(replica).home.is_some().into())
    });
    let is_alive = |node: NodeId| node == app.geo.local_node_id() || app.is_peer_alive(node);
    let voters = |replica: &Replica| replica.group().quorum().count(&is_alive);
    put("group_voters", "gauge", "Replicas that count toward the group's quorum.", &|replica| {
        Some(voters(replica).total as u64)
    });
    put("group_voters_alive", "gauge", "Voters that are alive and respond to the leader.", &|replica| {
        Some(voters(replica).available as u64)
    });
    put(
        "group_stalled_seconds",
        "gauge",
        "Time for which the leader has completed no waiting write.",
        &|replica| Some(replica.group().stalled_for().as_secs()),
    );
    put(
        "group_elections_total",
        "counter",
        "The group's Raft term, which increases with every election.",
        &|replica| Some(metrics(replica).term),
    );
    put("group_commands_total", "counter", "Commands applied on this node since startup.", &|replica| {
        Some(metrics(replica).commands)
    });
    put(
        "group_entries_total",
        "counter",
        "Leader only: log entries that were committed and acknowledged.",
        &|replica| Some(metrics(replica).entries_answered),
    );
    put(
        "group_entry_microseconds_total",
        "counter",
        "Leader only: total time from appending entries to acknowledging them. Divide by the number of \
         entries for the mean commit latency.",
        &|replica| u64::try_from(metrics(replica).answering.as_micros()).ok(),
    );
    put("group_commands_waiting", "gauge", "Commands queued for the log.", &|replica| {
        Some(metrics(replica).commands_waiting as u64)
    });
    put("group_entries_unapplied", "gauge", "Log entries not yet applied to the state.", &|replica| {
        let metrics = metrics(replica);
        Some(metrics.last_index.saturating_sub(metrics.applied_index))
    });
    let counts = |replica: &Replica| record_counts(replica).ok();
    put("group_holds", "gauge", "Open holds.", &|replica| Some(counts(replica)?.holds));
    put("group_orders", "gauge", "Orders ever placed.", &|replica| Some(counts(replica)?.orders));
    put("group_tasks", "gauge", "Pending outbox tasks: payments, refunds and notifications.", &|replica| {
        Some(counts(replica)?.tasks)
    });
    put("group_task_oldest_seconds", "gauge", "Age of the oldest pending outbox task.", &|replica| {
        Some(oldest_task_age_ms(replica).ok()? / 1_000)
    });
    put(
        "group_refunds_failed",
        "gauge",
        "Leader only: refunds that failed and are still owed.",
        &|replica| metrics(replica).is_home.then(|| count_failed_refunds(replica).ok()).flatten(),
    );
    put("group_emails_queued", "gauge", "Outgoing messages waiting to be sent.", &|replica| {
        replica.snapshot().ok()?.messages().pending_count().ok()
    });
    put("group_sms_budget", "gauge", "The cluster's daily SMS budget; 0 means no limit.", &|_replica| {
        Some(app.settings().cluster.visitor_quotas.sms_per_day.into())
    });
    put(
        "group_sms_budget_used",
        "gauge",
        "SMS counted toward the daily budget. One group counts them all.",
        &|replica| replica.snapshot().ok()?.messages().sms_budget_used(replica.now_ms()).ok().map(u64::from),
    );
    put(
        "group_time_ahead_seconds",
        "gauge",
        "Seconds by which the group's time is ahead of this node's clock. Sales end that much too \
         early.",
        &|replica| Some(replica.time_ahead_ms().div_ceil(1_000)),
    );
    put(
        "group_lag_entries",
        "gauge",
        "Leader only: log entries by which the slowest replica is behind.",
        &|replica| replica.group().replica_lags().values().max().copied(),
    );
    put(
        "group_quorum_silent_milliseconds",
        "gauge",
        "Leader only: time since the last contact with a quorum.",
        &|replica| metrics(replica).quorum_silent_ms,
    );
    put(
        "group_state_differs",
        "gauge",
        "Replica divergence: 0 if in sync, 1 if this replica differs from the majority, 2 if there is no \
         majority.",
        &|replica| {
            Some(match metrics(replica).standing {
                DivergenceStatus::Agrees { .. } => 0,
                DivergenceStatus::Diverged { .. } => 1,
                DivergenceStatus::NoMajority { .. } => 2,
            })
        },
    );
}

/// Background workers. The `group` label is empty for node-wide ones.
fn write_worker_metrics(app: &App, text: &mut Exposition) {
    let statuses = app.replica.context().workers.statuses();
    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    let mut put = |name, kind, help, number: &dyn Fn(&WorkerStatus) -> u64| {
        let numbers = statuses.iter().map(|status| {
            let group = status.id.group.map(|group| group.to_string()).unwrap_or_default();
            ([label("group", group), label("worker", &status.id.name)].concat(), number(status))
        });
        text.labeled(name, kind, help, numbers);
    };
    put("worker_failing", "gauge", "Whether the background worker keeps failing.", &|status| {
        status.is_failing.into()
    });
    put(
        "worker_last_success_timestamp_seconds",
        "gauge",
        "Unix time of the worker's last success. The current time while a healthy worker is idle.",
        &|status| now.saturating_sub(status.since_success).as_secs(),
    );
    put("worker_restarts_total", "counter", "Restarts after a panic or an unexpected exit.", &|status| {
        status.restarts
    });
    put(
        "worker_panics_total",
        "counter",
        "Panics in the worker or in an item that it processed.",
        &|status| status.panics,
    );
}

fn write_row_metrics(text: &mut Exposition) {
    let counters = RowCounter::all().into_iter().map(|counter| (counter.scope, counter.name, counter.rows()));
    let samples = counters
        .chain([("request", "", rows_read::unattributed())])
        .map(|(scope, name, rows)| ([label("scope", scope), label("name", name)].concat(), rows));
    text.labeled("rows_read_total", "counter", "Stored rows and catalog entries read.", samples);
}

fn write_response_metrics(app: &App, text: &mut Exposition) {
    let classes =
        app.answered.by_class.iter().enumerate().map(|(class, count)| (class, count.load(Ordering::Relaxed)));
    let classes = classes.filter(|(_class, count)| *count > 0);
    let classes = classes.map(|(class, count)| (label("status", format!("{class}xx")), count));
    text.labeled("http_responses_total", "counter", "HTTP responses, by status class.", classes);
    let refused = app.answered.refused.lock().clone();
    let refused = refused.iter().map(|(code, count)| (label("code", code), count));
    text.labeled("http_errors_total", "counter", "HTTP error responses, by problem code.", refused);
}

fn write_health_metrics(app: &App, text: &mut Exposition) {
    let counts = app.health.0.condition_counts();
    let count = |code: &str| counts.get(code).copied().unwrap_or(0);
    let help = "Groups that this node should archive, but only other nodes have an archive.";
    text.gauge("groups_without_archive", help, count("archive-missing"));
    let help = "Groups that this node leads, although only other nodes have an SMTP server.";
    text.gauge("groups_without_email", help, count("email-missing"));
    let help = "1 if several e-mail recipients in a row were rejected, and none has been accepted since.";
    text.gauge("email_rejected", help, count("email-down"));
    let help = "Sections of the cluster settings that this node cannot apply.";
    text.gauge("settings_unusable", help, count("settings-unusable"));
    let help = "Gateway accounts whose latest charges on this node were all rejected for reasons other than a decline.";
    text.gauge("gateway_accounts_rejecting", help, count("payments-rejected"));
    let card_testing = &app.replica.context().merchants.card_testing;
    let help = "Payments that the gateway declined or rejected.";
    text.counter("payments_declined_total", help, card_testing.declined_total());
    let help = "Declined or blocked payments at venues that were above the threshold for card testing.";
    text.counter("payments_suspicious_total", help, card_testing.suspicious_total());
    let blocked = blocked_sellers(&app.replica.catalog_cache().read(), app.now_ms()).len();
    text.gauge(
        "sellers_blocked",
        "Sellers with tickets on offer whose online payments are paused.",
        blocked as u64,
    );
}

fn write_load_metrics(app: &App, text: &mut Exposition) {
    let load = &app.replica.context().load;
    let sample = load.latest_sample();
    let delays = [
        (label("queue", "scheduler"), sample.scheduler_delay.as_secs_f64()),
        (label("queue", "commit"), sample.commit_delay.as_secs_f64()),
    ];
    text.labeled("queue_delay_seconds", "gauge", "Queueing delay at the latest sample.", delays);
    let help = "Number of work classes being shed, from 0 to 5.";
    text.gauge("shedding_level", help, load.level());
    let rejected = [
        (label("class", "browsing"), load.rejections(WorkClass::Browsing)),
        (label("class", "sign_ups"), load.rejections(WorkClass::SignUps)),
        (label("class", "new_holds"), load.rejections(WorkClass::NewHolds)),
    ];
    text.labeled("http_requests_shed_total", "counter", "Requests rejected to shed load.", rejected);
    let help = "Requests being handled, including those forwarded by other nodes.";
    text.gauge("http_requests_in_flight", help, load.requests_in_flight());
    text.gauge("http_connections", "Open client connections.", load.connections.count());
}

fn write_node_metrics(app: &App, text: &mut Exposition) {
    let doubted = u8::from(app.keeper.needs_confirmation());
    text.gauge(
        "clock_unconfirmed",
        "Whether sales are paused until an operator confirms the clock.",
        doubted,
    );
    let wanted =
        app.demand.nodes_wanted(&app.settings(), &app.replica.context().views.current(), app.now_ms());
    text.labeled(
        "nodes_wanted",
        "gauge",
        "Full and edge nodes that a region needs for the on-sales of the next hour and for its waiting rooms.",
        wanted.iter().map(|(region, nodes)| (label("region", region), nodes)),
    );
    let violations = app.violations.load(Ordering::Relaxed);
    text.counter(
        "ledger_violations_total",
        "Inconsistencies between orders, their index and their seats found since startup.",
        violations,
    );
    text.gauge("audit_entries_pending", "Audit log entries that wait for their shard.", app.audit.pending());
    text.counter(
        "audit_entries_dropped_total",
        "Audit log entries that could not be stored.",
        app.audit.dropped(),
    );
    let folder = &app.settings.storage.data_dir;
    if let Ok(disk) = rustix::fs::statvfs(folder) {
        let free = disk.f_bavail.saturating_mul(disk.f_frsize);
        text.gauge("disk_free_bytes", "Free space on the disk that holds the data folder.", free);
        let size = disk.f_blocks.saturating_mul(disk.f_frsize);
        text.gauge("disk_size_bytes", "Size of the disk that holds the data folder.", size);
    }
    let coverage = app.name_coverage();
    let help = "Host names for which the node lacks a valid HTTPS certificate.";
    text.gauge("https_names_without_certificate", help, coverage.missing.len());
    if let Some(expiry) = coverage.validity.map(|validity| validity.end) {
        let help = "Expiry of the HTTPS certificate, as Unix time.";
        text.gauge("https_certificate_expiry_timestamp_seconds", help, expiry.as_second());
    }
    let sizes = ["state.redb", "log.redb", "feed.redb"].into_iter().filter_map(|file| {
        let length = std::fs::metadata(folder.join(file)).ok()?.len();
        Some((label("file", file), length))
    });
    text.labeled("file_bytes", "gauge", "Size of each database file.", sizes);
    text.gauge("uptime_seconds", "Time since startup.", app.staleness.uptime().as_secs());
}

/// Writes the cluster metrics: peer liveness, clock offset and certificate expiry.
fn write_cluster_metrics(app: &App, text: &mut Exposition) {
    let Some(net) = &app.net else { return };
    let own = app.geo.local_node_id();
    let view = app.replica.context().views.current();
    let others = view.members().filter(|node| node.id != own);
    let alive = others.map(|node| {
        let is_alive = net.liveness(node.id) == Some(Liveness::Alive);
        (label("node", node.id), u8::from(is_alive))
    });
    text.labeled("peer_alive", "gauge", "Whether this node considers the peer alive.", alive);
    let mut in_use: Vec<NodeId> = view.groups().values().flat_map(|group| &group.replicas).copied().collect();
    // Raft keeps a member until its replacement has caught up.
    for replica in app.replica.context().replicas().into_iter().filter(Replica::is_current) {
        let members = replica.group().members();
        in_use.extend(members.voters.into_iter().chain(members.learners));
    }
    let replaced = view.members().filter(|node| node.id != own).map(|node| {
        // A node that has never started has no replicas either, but it also has no group.
        let has_group = view.groups().keys().any(|group| group.0 == node.id.0);
        (label("node", node.id), u8::from(has_group && !in_use.contains(&node.id)))
    });
    text.labeled("peer_replaced", "gauge", "Whether all of the peer's replicas were replaced.", replaced);
    let closed = app.replica.context().assignments().closed_offices(&view).into_iter();
    let closed = closed.map(|node| ([label("node", node), label("group", GroupId(node.0))].concat(), 1));
    text.labeled("box_office_closed", "gauge", "Present while a box office may be switched off.", closed);
    let ahead = net
        .gossip
        .watch_values()
        .borrow()
        .get(&own)
        .and_then(|said| said.get(CLOCK_OFFSET_GOSSIP_KEY)?.parse().ok());
    text.gauge(
        "clock_ahead_seconds",
        "Seconds by which this node's clock is ahead of the other nodes' clocks.",
        ahead.unwrap_or(0_i64),
    );
    text.gauge(
        "certificate_expires_seconds",
        "Expiry of this node's cluster certificate, as Unix time in seconds.",
        unix_seconds(net.identity.expires_at()),
    );
}

fn unix_seconds(time: SystemTime) -> u64 {
    time.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_secs()
}
