//! `marquee payments rehearse`: tests a Stripe account's setup with a test key.

use std::cell::Cell;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use marquee_outbound::Secret;
use marquee_payments::stripe::{Rehearsal, RehearsalStep, StripeOptions};
use marquee_search::places::Country;

use super::{CliError, output};

#[derive(Debug, Args)]
pub(super) struct RehearsalArgs {
    /// File with a Stripe test key that has the permissions of your live key, and can read webhook endpoints.
    #[arg(long, value_name = "FILE")]
    key_file: PathBuf,
    /// Two-letter code of the test seller's country. All test payments use its currency.
    #[arg(long, value_name = "CODE")]
    country: String,
    /// Use this connected test account instead of creating one.
    #[arg(long, value_name = "ID")]
    account: Option<String>,
    /// Test only your own account, without onboarding a seller.
    #[arg(long, conflicts_with = "account")]
    no_connect: bool,
    /// How long to wait for you to complete the onboarding form. A webhook or refund gets at most 60 seconds of this.
    #[arg(long, value_name = "SECONDS", default_value_t = 900)]
    wait: u64,
    /// Base URL of a mock to call instead of Stripe.
    #[arg(long, value_name = "URL")]
    url: Option<String>,
    /// Print each step as one line of JSON.
    #[arg(long)]
    json: bool,
}

pub(super) async fn rehearse(arguments: RehearsalArgs) -> Result<ExitCode, CliError> {
    let RehearsalArgs { key_file, country, account, no_connect, wait, url, json } = arguments;
    let currency = Country::new(&country).and_then(Country::currency).ok_or_else(|| {
        CliError::usage(format!("unknown country {country:?}: expected a two-letter code such as US"))
    })?;
    // The message omits the path, in case the key itself was passed.
    let key = std::fs::read_to_string(key_file)
        .map_err(|error| CliError::usage(format!("cannot read --key-file: {error}")))?;
    let mut options = StripeOptions::new(Secret::new(key.trim()), Secret::new(""));
    options.base_url = url.unwrap_or(options.base_url);
    let has_failed = Cell::new(false);
    let report = |step: RehearsalStep| {
        has_failed.set(has_failed.get() || !step.passed);
        if json {
            output::json(&step);
        } else {
            let result = if step.passed { "ok" } else { "FAILED" };
            output::line(&format!("{result:8}{}: {}", step.name, step.detail.replace('\n', "\n        ")));
        }
    };
    let rehearsal = Rehearsal::new(&options, currency.code(), Duration::from_secs(wait), &report)
        .map_err(|error| CliError::usage(error.to_string()))?;
    rehearsal.test_permissions(!no_connect).await;
    rehearsal.test_payments().await;
    if !no_connect {
        rehearsal.test_seller(account, &country).await;
    }
    Ok(if has_failed.get() { ExitCode::FAILURE } else { ExitCode::SUCCESS })
}
