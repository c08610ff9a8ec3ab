//! Assigns a rejection of the cluster settings, which is worded for the configuration file, to a field of a form.

use marquee_cluster::payments::payment_mode::GATEWAY_IN_USE;
use marquee_cluster::settings::SettingsError;

use crate::Problem;

const SENDER: &str = "must be an e-mail address, optionally with a name";
const SMTP_URL: &str = "must be the URL of an SMTP server with TLS";

/// Each entry is a part of the rejection, the field's pointer, and the field's error.
const FIELD_FAULTS: &[(&str, &str, &str)] = &[
    ("cluster.seller.name:", "/name", "must be one line of 1 to 100 characters"),
    ("cluster.seller.email:", "/email", "must be an e-mail address, such as name@example.com"),
    ("cluster.mail.from:", "/from", SENDER),
    ("invalid sender", "/from", SENDER),
    ("cluster.mail.servers[0]: url", "/url", SMTP_URL),
    ("invalid SMTP server URL", "/url", SMTP_URL),
    ("cluster.payments.publishable_key:", "/publishable_key", "must be a publishable key"),
    ("cluster.payments.url:", "/url", "must be an HTTPS URL"),
    ("may have sandbox sales", "/gateway", "cannot go live while there may be test sales"),
    ("this installation is live", "/gateway", "cannot return to test mode"),
    (GATEWAY_IN_USE, "/gateway", "cannot be turned off after Stripe payments"),
    ("cluster.archive.location: must", "/location", "must be s3://BUCKET/PREFIX or an absolute path"),
    ("cluster.archive.endpoint:", "/endpoint", "must be an HTTPS URL"),
    ("cluster.archive.region:", "/region", "must be the bucket's region"),
];

/// Returns the error of the field that caused a rejection, or else the general problem.
pub(super) fn to_problem(error: SettingsError) -> Problem {
    let reason = error.to_string();
    match FIELD_FAULTS.iter().find(|(part, _pointer, _fault)| reason.contains(*part)) {
        Some((_part, pointer, fault)) => Problem::invalid(pointer, fault),
        None => error.into(),
    }
}
