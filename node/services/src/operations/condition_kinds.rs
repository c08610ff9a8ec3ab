//! The kinds of problem that a node can observe, and their findings.
//!
//! Any worker reports its own kinds with [`HealthBoard::report`](super::HealthBoard::report). A new kind needs a
//! variant, its line in `code_and_key`, its severity in `health_checks::classify`, a text in `operating.ftl` and a
//! section in the runbook. The text may use `$id` and `$name` (the node), `$amount`, `$until` (the amount as a time),
//! `$group`, `$order` and `$subject`.

use marquee_formats::timestamps::format_timestamp;
use marquee_ledger::OrderId;
use marquee_replication::GroupId;
use serde::{Deserialize, Serialize};

use super::health_checks::new_finding;
use super::status_types::{HealthFinding, NodeStatusBody};

/// Maximum number of characters of a subject that a finding shows: the length of a host name.
const SUBJECT_CHARS_MAX: usize = 253;

/// The kinds of [`Condition`]. Their names are gossiped, and a node ignores those that it does not know.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ConditionKind {
    /// Calls to the payment gateway keep failing.
    GatewayDown,
    /// Charges wait a long time for the payment gateway.
    GatewaySlow,
    /// E-mails are queued, and no SMTP server is available.
    EmailDown,
    /// The disk is nearly full. The amount is the free space in MiB.
    DiskLow,
    /// Continuous backup is behind.
    ArchiveBehind,
    /// The HTTPS certificate expires soon. The amount is its expiry in Unix milliseconds.
    HttpsCertificateExpiring,
    /// The HTTPS certificate has expired. The amount is its expiry in Unix milliseconds.
    HttpsCertificateExpired,
    /// The amount is the number of e-mails that are overdue or keep failing.
    EmailDelayed,
    /// The amount is the number of payments and refunds that have been pending for a long time.
    PaymentsStuck,
    /// The amount is the number of failed refunds that are still owed.
    RefundsFailed,
    /// The amount is the number of orders with an open dispute.
    DisputesOpen,
    /// The node has no valid HTTPS certificate for the host name in the subject.
    HttpsCertificateMissing,
    /// The cluster has continuous backup, but the leader of the group does not archive it.
    ArchiveMissing,
    /// The cluster sends e-mail, but the leader of the group has no SMTP server.
    EmailMissing,
    /// An operator has paused self-repair.
    RepairPaused,
    /// Self-repair cannot replace a replica. The subject is the code of its reason for waiting.
    RepairBlocked,
    /// The gateway keeps rejecting charges on the account in the subject. The amount is their number.
    PaymentsRejected,
    /// The node cannot use the changed section of the settings that the subject names, and keeps its previous values.
    SettingsUnusable,
    /// The same for `cluster.archive`, which another worker reports.
    ArchiveSettingsUnusable,
    /// The same for a whole version of the replicated settings.
    SettingsNotApplied,
    /// The keys in the subject differ from those in the file of another node, whose number is the amount.
    SettingsDiffer,
    /// The keys in the subject were edited in the node's file, although the settings are replicated.
    SettingsFileIgnored,
    /// The last import of fees and payouts failed for the organization in the subject.
    PayoutImportFailing,
    /// The leader of the group is building its sales index, so the status may lack disputes.
    SalesIndexing,
    /// Polling found a refund or dispute on the gateway account in the subject whose webhook had not arrived.
    WebhooksMissed,
    /// The cluster cannot create or check its webhook endpoints at Stripe. The subject is their base URL.
    WebhookSetupFailed,
    /// Polling keeps failing to read or record the events of the gateway account in the subject.
    GatewayEventsUnread,
    /// Unusually many payments were declined at the venue whose id is the subject.
    CardTesting,
    /// The node cannot use `dns.geoip_database`. The subject is the reason.
    GeoipUnusable,
    /// The full node named in the subject has no coordinates, so routing ranks it last.
    LocationMissing,
    /// Several recipients in a row were rejected, and none was accepted. The subject is the last reply.
    EmailRejected,
    /// The disk has less free space than `marquee doctor` expects. The amount is the free space in MiB.
    DiskFilling,
    /// A live installation has no continuous backup.
    ArchiveNone,
    /// A live installation cannot e-mail its operators. The subject is what it lacks: `server` or `operator`.
    AlertsOff,
    /// The amount is the number of operators of a live installation who have no second factor.
    SecondFactorMissing,
    /// The cluster settings in the last downloaded recovery file, such as the archive's, have changed.
    RecoveryFileOutdated,
    /// A box office needs a certificate for the URL in the subject, which is not its staff URL.
    StaffUrlMissing,
    /// A full node has not ordered a box office's certificate. The subject is the reason.
    HttpsOrderFailed,
}

impl ConditionKind {
    /// Returns the code of the finding and the translation key of its text.
    pub(super) const fn code_and_key(self) -> (&'static str, &'static str) {
        match self {
            Self::GatewayDown => ("gateway-down", "finding-gateway-down"),
            Self::GatewaySlow => ("gateway-slow", "finding-gateway-slow"),
            Self::EmailDown => ("email-down", "finding-email-down"),
            Self::DiskLow => ("disk-low", "finding-disk-low"),
            Self::ArchiveBehind => ("archive-behind", "finding-archive-behind"),
            Self::HttpsCertificateExpiring => ("https-expiring", "finding-https-expiring"),
            Self::HttpsCertificateExpired => ("https-expired", "finding-https-expired"),
            Self::EmailDelayed => ("email-delayed", "finding-email-delayed"),
            Self::PaymentsStuck => ("payments-stuck", "finding-payments-stuck"),
            Self::RefundsFailed => ("refunds-failed", "finding-refunds-failed"),
            Self::DisputesOpen => ("disputes-open", "finding-disputes-open"),
            Self::HttpsCertificateMissing => ("https-missing", "finding-https-missing"),
            Self::StaffUrlMissing => ("staff-url-missing", "finding-staff-url-missing"),
            Self::HttpsOrderFailed => ("https-order-failed", "finding-https-order-failed"),
            Self::GeoipUnusable => ("geoip-unusable", "finding-geoip-unusable"),
            Self::LocationMissing => ("location-missing", "finding-location-missing"),
            Self::ArchiveMissing => ("archive-missing", "finding-archive-missing"),
            Self::RepairPaused => ("repair-paused", "finding-repair-paused"),
            Self::RepairBlocked => ("repair-blocked", "finding-repair-blocked"),
            Self::EmailMissing => ("email-missing", "finding-email-missing"),
            Self::EmailRejected => ("email-down", "finding-email-rejected"),
            Self::DiskFilling => ("disk-filling", "finding-disk-low"),
            Self::ArchiveNone => ("archive-none", "finding-archive-none"),
            Self::AlertsOff => ("alerts-off", "finding-alerts-off"),
            Self::SecondFactorMissing => ("second-factor-missing", "finding-second-factor-missing"),
            Self::RecoveryFileOutdated => ("recovery-file-outdated", "finding-recovery-file-outdated"),
            Self::PaymentsRejected => ("payments-rejected", "finding-payments-rejected"),
            Self::CardTesting => ("card-testing", "finding-card-testing"),
            Self::WebhooksMissed => ("webhooks-missed", "finding-webhooks-missed"),
            Self::WebhookSetupFailed => ("webhook-setup-failed", "finding-webhook-setup-failed"),
            Self::GatewayEventsUnread => ("gateway-events-unread", "finding-gateway-events-unread"),
            Self::PayoutImportFailing => ("payout-import-failing", "finding-payout-import-failing"),
            Self::SalesIndexing => ("sales-indexing", "finding-sales-indexing"),
            Self::SettingsDiffer => ("settings-differ", "finding-settings-differ"),
            Self::SettingsFileIgnored => ("settings-file-ignored", "finding-settings-file-ignored"),
            Self::SettingsNotApplied | Self::SettingsUnusable | Self::ArchiveSettingsUnusable => {
                ("settings-unusable", "finding-settings-unusable")
            }
        }
    }
}

/// A problem that a node has observed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Condition {
    /// The problem, which also defines the unit of `amount`.
    pub kind: ConditionKind,
    /// The time at which the problem began, in Unix milliseconds.
    pub since_ms: u64,
    /// The size of the problem, or 0 if its kind has none.
    pub amount: u64,
    /// The number of the affected venue. `None` if the problem is not limited to one venue.
    pub venue: Option<u32>,
    /// The order that has been affected the longest.
    pub order: Option<OrderId>,
    /// The affected group.
    pub group: Option<GroupId>,
    /// See [`with_subject`](Self::with_subject).
    #[serde(default)]
    pub subject: String,
    /// The number of further conditions of this kind that the node has dropped.
    #[serde(default)]
    pub omitted: usize,
}

impl Condition {
    /// Creates a condition that began at `since_ms`, in Unix milliseconds. The current time will do, because a
    /// condition that is reported again keeps its first time.
    #[must_use]
    pub const fn new(kind: ConditionKind, since_ms: u64) -> Self {
        Self {
            kind,
            since_ms,
            amount: 0,
            venue: None,
            order: None,
            group: None,
            subject: String::new(),
            omitted: 0,
        }
    }

    /// Sets the size of the problem, in the unit that its kind defines.
    #[must_use]
    pub fn with_amount(self, amount: u64) -> Self {
        Self { amount, ..self }
    }

    /// Names the affected group.
    #[must_use]
    pub fn with_group(self, group: GroupId) -> Self {
        Self { group: Some(group), ..self }
    }

    /// Names the affected object, such as a host name or a setting. Every node can read it, so it must be no secret.
    #[must_use]
    pub fn with_subject(self, subject: &str) -> Self {
        Self { subject: subject.to_owned(), ..self }
    }

    pub(super) fn is_same_problem(&self, other: &Self) -> bool {
        // Each rejection may be worded differently.
        let is_same_subject = self.subject == other.subject
            || matches!(self.kind, ConditionKind::EmailRejected | ConditionKind::HttpsOrderFailed);
        (self.kind, self.group) == (other.kind, other.group) && is_same_subject
    }

    pub(super) fn to_finding(&self, node: &NodeStatusBody) -> HealthFinding {
        let (code, key) = self.kind.code_and_key();
        let amount = self.amount.to_string();
        let group = self.group.map(|group| group.to_string());
        // The subject comes from another node, and is printed on operators' terminals.
        let printable = self.subject.chars().filter(|character| matches!(character, ' '..='~'));
        let subject: String = printable.take(SUBJECT_CHARS_MAX).collect();
        let until = format_timestamp(self.amount);
        let order = self.order.map(|order| order.to_string()).unwrap_or_default();
        let named = [
            ("id", node.id.as_str()),
            ("name", &node.name),
            ("amount", &amount),
            ("group", group.as_deref().unwrap_or_default()),
            ("until", &until),
            ("order", &order),
            ("subject", &subject),
        ];
        let finding = new_finding(code, key, &named);
        let since = Some(format_timestamp(self.since_ms));
        HealthFinding { node: Some(node.id.clone()), group, venue: self.venue, since, ..finding }
    }

    /// Returns a finding with the same code that counts the dropped conditions, if there are any.
    pub(super) fn omission_finding(&self, node: &NodeStatusBody) -> Option<HealthFinding> {
        if self.omitted == 0 {
            return None;
        }
        let code = self.kind.code_and_key().0;
        let amount = self.omitted.to_string();
        let named = [("id", node.id.as_str()), ("name", &node.name), ("code", code), ("amount", &amount)];
        let finding = new_finding(code, "finding-omitted", &named);
        Some(HealthFinding { node: Some(node.id.clone()), ..finding })
    }
}
