//! Metrics of the attempts to send an e-mail.

use std::time::Duration;

use metrics::{
    Counter, Gauge, Histogram, Recorder, counter, describe_counter, describe_gauge, describe_histogram,
    gauge, histogram,
};

use crate::server::{SmtpFailure, SmtpServer};

const SENDS: &str = "marquee_email_sends_total";
const SEND_DURATION: &str = "marquee_email_send_duration_seconds";
const SERVERS_AVAILABLE: &str = "marquee_email_servers_available";

/// Metric handles, so that recording an attempt needs no lookup.
pub(crate) struct SendMetrics {
    duration: Histogram,
    sent: Counter,
    rejected: Counter,
    failed: Counter,
    servers_available: Gauge,
}

impl SendMetrics {
    pub(crate) fn register(recorder: &dyn Recorder, servers: &[SmtpServer]) -> Self {
        let this = metrics::with_local_recorder(recorder, || {
            describe_counter!(SENDS, "Attempts to send an e-mail, by outcome.");
            describe_histogram!(
                SEND_DURATION,
                "Duration of an attempt to send an e-mail, including failover."
            );
            describe_gauge!(SERVERS_AVAILABLE, "SMTP servers whose circuit breaker is closed.");
            Self {
                duration: histogram!(SEND_DURATION),
                sent: counter!(SENDS, "outcome" => "sent"),
                rejected: counter!(SENDS, "outcome" => "rejected"),
                failed: counter!(SENDS, "outcome" => "failed"),
                servers_available: gauge!(SERVERS_AVAILABLE),
            }
        });
        this.count_available(servers);
        this
    }

    pub(crate) fn record(&self, duration: Duration, failure: Option<&SmtpFailure>, servers: &[SmtpServer]) {
        self.duration.record(duration);
        let outcome = match failure {
            None => &self.sent,
            Some(SmtpFailure::NoMailbox(_) | SmtpFailure::Email(_)) => &self.rejected,
            Some(SmtpFailure::Server(_)) => &self.failed,
        };
        outcome.increment(1);
        self.count_available(servers);
    }

    fn count_available(&self, servers: &[SmtpServer]) {
        self.servers_available.set(servers.iter().filter(|server| !server.is_down()).count() as f64);
    }
}
