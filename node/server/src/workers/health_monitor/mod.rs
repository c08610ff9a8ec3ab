//! The worker that observes what customers depend on besides replication: the payment gateway, e-mail, the disk,
//! backups, the HTTPS certificate, and the orders of the groups that this node leads. It publishes
//! [conditions](Condition) for the cluster status.

mod coverage;
mod locations;
mod orders;
mod repair;

use std::collections::BTreeMap;
use std::fs;
use std::ops::Range;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use jiff::Timestamp;
use marquee_cluster::load::WorkClass;
use marquee_cluster::replica::{Failure, Replica};
use marquee_http::App;
use marquee_http::monitor::last_backup_time;
use marquee_ledger::store::rows_read;
use marquee_replication::GroupId;
use marquee_services::NodeServices;
use marquee_services::messaging::email_delivery::POSTPONED_REASON;
use marquee_services::operations::{Condition, ConditionKind, run_alerts};
use marquee_services::organizations::payouts::payment_checks::run_payment_checks;
use marquee_state::directory::DIRECTORY_GROUP;
use marquee_state::messages::{MessageStatus, StoredMessage};
use tokio::time::{Instant, sleep};

use self::orders::{OrderSurvey, summarize_by_venue};

const ROUND_INTERVAL: Duration = Duration::from_secs(2);
/// Interval between reads of the orders and the e-mail queue.
const SURVEY_INTERVAL: Duration = Duration::from_secs(15);
/// Buyers give up if their charges wait this long for the gateway.
const GATEWAY_BACKLOG_MS_MAX: u64 = 30_000;
/// If continuous backup is further behind than this, the status and `marquee doctor` report a problem.
pub const ARCHIVE_LAG_MAX: Duration = Duration::from_secs(30);
/// The time after the start within which gossip brings the backups that were taken on other nodes.
const PEER_BACKUPS_DELAY: Duration = Duration::from_secs(10);
const CERTIFICATE_WARNING_MS: u64 = 7 * 24 * 3_600_000;
const MIB: u64 = 1 << 20;
/// The free space that even a node with a small database needs for its log, search index and images.
const DISK_FREE_BYTES_MIN: u64 = 32 * MIB;
/// Less free space than this is a notice in the status and a warning in `marquee doctor`.
pub const DISK_FREE_BYTES_WANTED: u64 = 1_024 * MIB;
const EMAIL_DELAY_MS_MAX: u64 = 15 * 60_000;
/// A long e-mail queue is read less often, which limits the survey to 1,000 e-mails a second.
const PAUSE_PER_EMAIL: Duration = Duration::from_millis(1);
/// A payment or refund that has been pending for this long is stuck.
pub const STUCK_AFTER_MINUTES: u64 = 60;

/// The worker's memory between rounds.
#[derive(Default)]
struct HealthMonitor {
    /// The node-wide conditions of the previous round.
    previous: Vec<Condition>,
    groups: BTreeMap<GroupId, GroupSurvey>,
    is_missing_backup_logged: bool,
}

/// The results of the last survey of a group that this node leads.
#[derive(Default)]
struct GroupSurvey {
    at: Option<Instant>,
    orders: OrderSurvey,
    /// The times at which the delayed e-mails were queued.
    delayed_emails: Vec<u64>,
    emails_due_at: Option<Instant>,
}

/// Runs the worker until the node stops. A round in progress finishes first, because it has the database open.
pub(crate) async fn run_health_monitor(app: App) {
    let worker = app.replica.context().workers.register(None, "health-monitor");
    let worker = worker.with_stop_token(app.stopping.clone());
    let start = || async {
        let mut monitor = HealthMonitor::default();
        while app.stopping.run_until_cancelled(sleep(ROUND_INTERVAL)).await.is_some() {
            let app = app.clone();
            let now = Instant::now();
            let round = tokio::task::spawn_blocking(rows_read::inherit(move || {
                (monitor.run_round(&app, now), monitor)
            }));
            // After a panic, the supervisor starts a new loop.
            let Ok((result, returned)) = round.await else { return };
            monitor = returned;
            if let Err(failure) = worker.record_result(result) {
                tracing::warn!(%failure, "failed to read orders or e-mails for the cluster status; will retry");
            }
        }
    };
    let probing = async {
        while app.stopping.run_until_cancelled(sleep(ROUND_INTERVAL)).await.is_some() {
            if let Some(gateway) = &app.outbox.providers().guarded_gateway {
                app.stopping.run_until_cancelled(gateway.probe_after_failure()).await;
            }
        }
    };
    let checker = app.replica.context().workers.register(None, "payment-checks");
    let checking = app.stopping.run_until_cancelled(checker.run(|| run_payment_checks(&app)));
    let alerter = app.replica.context().workers.register(None, "alerts");
    // The alerts get their own task, because they block while they read the disk.
    let alerting = tokio::spawn(app.stopping.clone().run_until_cancelled_owned({
        let app = app.clone();
        async move { alerter.run(|| run_alerts(&app)).await }
    }));
    _ = tokio::join!(worker.run(start), probing, checking, alerting);
}

impl HealthMonitor {
    /// Observes the node and publishes its conditions. Blocks while it reads the disk.
    ///
    /// # Errors
    /// If a group cannot be read. Its earlier results and all other conditions are published anyway.
    fn run_round(&mut self, app: &App, now: Instant) -> Result<(), Failure> {
        let context = app.replica.context();
        let mut led = context.replicas();
        // An idle group notices an unverified clock only when it is asked.
        led.iter().for_each(|replica| _ = replica.group().stalled_for());
        led.retain(|replica| replica.is_leader() && !app.is_remote_box_office(replica.id()));
        self.groups.retain(|group, _survey| led.iter().any(|replica| replica.id() == *group));

        let mut result = repair::report_obstacles(app, &led);
        let is_busy = context.load.is_shedding(WorkClass::Background) || context.rush.is_rush(now);
        for replica in &led {
            let survey = self.groups.entry(replica.id()).or_default();
            if !is_busy && survey.at.is_none_or(|at| now >= at + SURVEY_INTERVAL) {
                result = survey.refresh(replica, app.outbox.providers().sends_email, now).and(result);
            }
        }

        self.previous = self.node_conditions(app, &led);
        let mut conditions = self.previous.clone();
        let delayed = || self.groups.values().flat_map(|survey| &survey.delayed_emails);
        if let Some(since_ms) = delayed().min() {
            conditions.push(
                Condition::new(ConditionKind::EmailDelayed, *since_ms).with_amount(delayed().count() as u64),
            );
        }
        for kind in [ConditionKind::PaymentsStuck, ConditionKind::RefundsFailed, ConditionKind::DisputesOpen]
        {
            let orders = self.groups.values().flat_map(|survey| &survey.orders.affected);
            conditions
                .extend(summarize_by_venue(orders.filter(|order| order.kind == kind).cloned().collect()));
        }
        let kind = ConditionKind::SalesIndexing;
        let indexing = self.groups.iter().filter(|(_group, survey)| survey.orders.is_indexing);
        let indexing = indexing.map(|(group, _survey)| Condition::new(kind, app.now_ms()).with_group(*group));
        app.health().report(kind, indexing.collect());
        coverage::report_gaps(app, &led);
        locations::report_missing(app, &led);
        app.health.publish(app, conditions, last_backup_ms(&app.settings.storage.data_dir));
        self.log_missing_backup(app);
        result
    }

    /// Logs a live installation's missing backup after the start, and whenever one becomes overdue.
    fn log_missing_backup(&mut self, app: &App) {
        let has_peers = app.net.as_ref().is_some_and(|net| !net.belonging.peers().is_empty());
        if app.replica.context().has_test_payments() || (has_peers && app.uptime() < PEER_BACKUPS_DELAY) {
            return;
        }
        let finding = app.health().backup_finding(app);
        if let Some(finding) = finding.as_ref().filter(|_finding| !self.is_missing_backup_logged) {
            tracing::warn!("{} {}", finding.words, finding.action);
        }
        self.is_missing_backup_logged = finding.is_some();
    }

    fn node_conditions(&self, app: &App, led: &[Replica]) -> Vec<Condition> {
        let mut conditions = Vec::new();
        let mut add = |kind: ConditionKind, age: Duration, amount: u64| {
            // Keep the first estimate of the start, so that an unchanged condition causes no gossip.
            let known = self.previous.iter().find(|known| known.kind == kind).map(|known| known.since_ms);
            let age_ms = u64::try_from(age.as_millis()).unwrap_or(u64::MAX);
            let since_ms = known.unwrap_or_else(|| app.now_ms().saturating_sub(age_ms));
            conditions.push(Condition::new(kind, since_ms).with_amount(amount));
        };
        let providers = app.outbox.providers();
        if let Some(outage) = providers.guarded_gateway.as_ref().and_then(|gateway| gateway.outage()) {
            add(ConditionKind::GatewayDown, outage, 0);
        } else if app.replica.context().rooms.gateway.backlog_ms() > GATEWAY_BACKLOG_MS_MAX {
            add(ConditionKind::GatewaySlow, Duration::ZERO, 0);
        }
        // Only the next e-mail tests a server again, so without a queue the mailer's state may be outdated.
        let has_queue = |replica: &Replica| {
            replica
                .snapshot()
                .is_ok_and(|state| state.messages().pending_count().is_ok_and(|count| count > 0))
        };
        let sender = providers.mailer.as_ref().filter(|_mailer| led.iter().any(coverage::has_shards));
        let mut rejection = sender.and_then(|mailer| mailer.persistent_rejection());
        if providers.mailer.as_ref().is_some_and(|mailer| mailer.is_down()) && led.iter().any(has_queue) {
            add(ConditionKind::EmailDown, Duration::ZERO, 0);
            rejection = None;
        }
        let report = |kind: ConditionKind, details: Option<(u64, &str)>| {
            let condition = details.map(|(amount, subject)| {
                Condition::new(kind, app.now_ms()).with_amount(amount).with_subject(subject)
            });
            app.health().report(kind, Vec::from_iter(condition));
        };
        report(ConditionKind::EmailRejected, rejection.as_deref().map(|reply| (0, reply)));
        let data_dir = &app.settings.storage.data_dir;
        if let Ok(disk) = rustix::fs::statvfs(data_dir) {
            let free = disk.f_bavail.saturating_mul(disk.f_frsize);
            // The database doubles the size of its file when it needs more space.
            let needed = fs::metadata(data_dir.join("state.redb")).map_or(0, |file| file.len());
            if free < needed.max(DISK_FREE_BYTES_MIN) {
                add(ConditionKind::DiskLow, Duration::ZERO, free / MIB);
            }
            report(ConditionKind::DiskFilling, (free < DISK_FREE_BYTES_WANTED).then_some((free / MIB, "")));
        }
        // Only the directory's leader reports this, so that the notice appears once.
        let lacks_archive = !app.replica.context().has_test_payments()
            && app.settings().cluster.archive.location.is_none()
            && led.iter().any(|replica| replica.id() == DIRECTORY_GROUP);
        report(ConditionKind::ArchiveNone, lacks_archive.then_some((0, "")));
        let lag = app.archive.lag();
        if lag > ARCHIVE_LAG_MAX {
            add(ConditionKind::ArchiveBehind, lag, 0);
        }
        let coverage = app.name_coverage();
        let kind = ConditionKind::HttpsCertificateMissing;
        let missing =
            coverage.missing.iter().map(|name| Condition::new(kind, app.now_ms()).with_subject(name));
        app.health().report(kind, missing.collect());
        conditions.extend(coverage.validity.and_then(|validity| check_certificate(&validity, app.now_ms())));
        conditions
    }
}

impl GroupSurvey {
    fn refresh(&mut self, replica: &Replica, sends_email: bool, now: Instant) -> Result<(), Failure> {
        let state = replica.snapshot()?;
        let now_ms = replica.now_ms();
        if !sends_email || state.messages().pending_count()? == 0 {
            self.delayed_emails.clear();
        } else if self.emails_due_at.is_none_or(|at| at <= now) {
            let mut delayed = Vec::new();
            let mut due_at = now;
            state.messages().for_each_pending_email(&mut |message| {
                delayed.extend(is_delayed(message, now_ms).then_some(message.written_ms()));
                due_at += PAUSE_PER_EMAIL;
            })?;
            self.delayed_emails = delayed;
            self.emails_due_at = Some(due_at);
        }
        self.orders.refresh(replica, &state)?;
        self.at = Some(now);
        Ok(())
    }
}

/// Returns the time of the last complete backup that was taken on this node, in Unix milliseconds.
pub fn last_backup_ms(data_dir: &Path) -> Option<u64> {
    u64::try_from(last_backup_time(data_dir)?.duration_since(UNIX_EPOCH).ok()?.as_millis()).ok()
}

/// Reports an HTTPS certificate that has expired or soon will. A short-lived one is reported only in the last quarter
/// of its validity, because renewal begins in the last third.
fn check_certificate(validity: &Range<Timestamp>, now_ms: u64) -> Option<Condition> {
    let [start_ms, end_ms] =
        [validity.start, validity.end].map(|time| u64::try_from(time.as_millisecond()).unwrap_or(0));
    if now_ms >= end_ms {
        return Some(Condition::new(ConditionKind::HttpsCertificateExpired, end_ms).with_amount(end_ms));
    }
    let since_ms = end_ms - CERTIFICATE_WARNING_MS.min(end_ms.saturating_sub(start_ms) / 4);
    (now_ms >= since_ms)
        .then_some(Condition::new(ConditionKind::HttpsCertificateExpiring, since_ms).with_amount(end_ms))
}

/// Returns whether an e-mail keeps failing, or is overdue. Bulk e-mail may wait for its turn.
fn is_delayed(message: &StoredMessage, now_ms: u64) -> bool {
    let MessageStatus::Waiting { next_ms, because } = message.status() else { return false };
    let has_failed = message.failures() > 0 && because != POSTPONED_REASON;
    let is_urgent = message.listed().is_none_or(|listed| listed.draft.about.topic().is_none());
    let is_old = |at_ms: u64| now_ms.saturating_sub(at_ms) > EMAIL_DELAY_MS_MAX;
    is_old(message.written_ms()) && (has_failed || (is_urgent && is_old(*next_ms)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_certificate_is_reported_only_after_its_renewal_was_due() {
        let kind = |valid_days: i64, today: u64| {
            let validity = Timestamp::UNIX_EPOCH..Timestamp::from_second(valid_days * 86_400).unwrap();
            check_certificate(&validity, today * 86_400_000).map(|condition| condition.kind)
        };
        let expiring = Some(ConditionKind::HttpsCertificateExpiring);
        assert_eq!([kind(90, 82), kind(90, 83)], [None, expiring]);
        assert_eq!([kind(6, 4), kind(6, 5)], [None, expiring]);
        assert_eq!(kind(90, 90), Some(ConditionKind::HttpsCertificateExpired));
    }
}
