//! Assigns a rejection of the cluster settings, which is worded for the configuration file, to a field of a form.

use marquee_cluster::payments::payment_mode::GatewayRejection;
use marquee_cluster::settings::SettingsError;

use crate::Problem;

/// Returns the error of the field that caused a rejection, or else the general problem.
pub(super) fn to_problem(error: SettingsError) -> Problem {
    if let SettingsError::Gateway(rejection) = &error {
        let fault = match rejection {
            GatewayRejection::SandboxSales => "cannot go live while there may be test sales",
            GatewayRejection::AlreadyLive => "cannot return to test mode",
            GatewayRejection::InUse => "cannot be turned off after Stripe payments",
        };
        return Problem::invalid("/gateway", fault);
    }
    if let SettingsError::Invalid { key, .. } = &error
        && let Some((pointer, fault)) = field_error(key)
    {
        return Problem::invalid(pointer, fault);
    }
    error.into()
}

/// Returns the pointer and the error of the field that edits a setting.
fn field_error(key: &str) -> Option<(&'static str, &'static str)> {
    Some(match key {
        "cluster.seller.name" => ("/name", "must be one line of 1 to 100 characters"),
        "cluster.seller.email" => ("/email", "must be an e-mail address, such as name@example.com"),
        "cluster.mail.from" => ("/from", "must be an e-mail address, optionally with a name"),
        "cluster.mail.servers" | "cluster.mail.servers[0]" => {
            ("/url", "must be the URL of an SMTP server with TLS")
        }
        "cluster.payments.publishable_key" => ("/publishable_key", "must be a publishable key"),
        "cluster.payments.url" => ("/url", "must be an HTTPS URL"),
        "cluster.archive.location" => ("/location", "must be s3://BUCKET/PREFIX or an absolute path"),
        "cluster.archive.endpoint" => ("/endpoint", "must be an HTTPS URL"),
        "cluster.archive.region" => ("/region", "must be the bucket's region"),
        _ => return None,
    })
}
