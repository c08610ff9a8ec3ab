//! `marquee restore` and `marquee restore confirm`.

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use clap::builder::ArgPredicate;
use jiff::Timestamp;
use marquee_cluster::settings::SettingsFile;
use marquee_config::Settings;
use marquee_ledger::plural::counted;
use marquee_server::backup::{DecisionReport, RestoreOptions, RestoreSummary};
use marquee_server::node::store_options;
use marquee_server::{backup, control};
use marquee_state::secret_files::SecretFiles;
use serde::Serialize;

use super::backup::{
    RestoredContents, SourceArgs, Tolerance, exit_status, print_decisions, report_coverage, report_violations,
};
use super::cluster::printed_commands::ConnectionOptions;
use super::cluster::recovery_steps::{FIRST_STEP, REENROLLMENT_STEP, number_steps};
use super::deadline::Deadline;
use super::default_config::DEFAULT_FILE;
use super::setup::recovery::with_recovered_settings;
use super::{CliError, DataDirArgs, build_runtime, output, prompt};

const QUESTION: &str = "Does this node replace the old cluster? It then resumes payments, refunds, messages and continuous \
    backup when it starts. For a rehearsal, answer no.";

#[derive(Debug, Args)]
pub(super) struct RestoreArgs {
    #[command(flatten)]
    source: SourceArgs,
    /// Restore even if a venue or account shard is not in the group that the directory names, or if a
    /// group's archive has a gap at the requested time.
    #[arg(long)]
    accept_loss: bool,
    /// Confirm that this node replaces the old cluster. Leave it out for a rehearsal.
    #[arg(long)]
    replace_cluster: bool,
    /// Replace the restored cluster settings with those of --config at the first start.
    #[arg(long, conflicts_with = "recovery_file")]
    settings_from_file: bool,
    #[command(flatten)]
    target: TargetArgs,
    /// Print the result as JSON.
    #[arg(long)]
    json: bool,
}

/// The node to restore.
#[derive(Debug, Args)]
struct TargetArgs {
    /// The recovery file from the setup page, which has the node's configuration and opens the archive.
    #[arg(long, value_name = "FILE")]
    recovery_file: Option<PathBuf>,
    /// The node's configuration file. With --recovery-file, it is created unless it exists, and defaults to
    /// /etc/marquee/node.toml.
    #[arg(
        long,
        value_name = "FILE",
        required_unless_present_any = ["data", "recovery_file"],
        default_value_if("recovery_file", ArgPredicate::IsPresent, DEFAULT_FILE)
    )]
    config: Option<PathBuf>,
    /// The data directory, with default values for all other settings.
    #[arg(long, value_name = "DIR", conflicts_with_all = ["config", "recovery_file", "data_dir"])]
    data: Option<PathBuf>,
    /// With --recovery-file, the data directory of the new configuration. Default: that of the former node.
    #[arg(long, value_name = "DIR", requires = "recovery_file")]
    data_dir: Option<PathBuf>,
}

impl TargetArgs {
    fn with_settings<T>(
        &self,
        restore: impl FnOnce(&Settings) -> Result<T, CliError>,
    ) -> Result<T, CliError> {
        if let (Some(file), Some(config)) = (&self.recovery_file, &self.config) {
            return with_recovered_settings(file, config, self.data_dir.as_deref(), restore);
        }
        let folder = DataDirArgs { config: self.config.clone(), data: self.data.clone() };
        restore(&folder.settings_for_new_dir()?)
    }
}

#[derive(Serialize)]
struct RestoreOutput<'c> {
    data_dir: String,
    /// The time at which the restored history ends.
    restored_until: String,
    lost: Vec<String>,
    /// Whether the node replaces the old cluster.
    confirmed: bool,
    #[serde(flatten)]
    contents: &'c RestoredContents,
    #[serde(flatten)]
    decisions: &'c DecisionReport,
}

pub(super) fn run(arguments: RestoreArgs) -> Result<ExitCode, CliError> {
    let RestoreArgs { source, accept_loss, replace_cluster, settings_from_file, target, json } = arguments;
    let tolerance = Tolerance { gaps: accept_loss, unreadable_decisions: true };
    let (store, (restored, decisions)) = target.with_settings(|settings| {
        let store = store_options(settings)?;
        let certificate_lifetime = settings.cluster.trust.certificate_lifetime;
        let result = source.read_with(settings, tolerance, |source, excluded| {
            let report_discarded: Option<fn(&str)> = Some(output::notice);
            let options = RestoreOptions { certificate_lifetime, accept_loss, excluded, report_discarded };
            Ok(backup::restore_from(source, &store, options)?)
        })?;
        Ok((store, result))
    })?;
    if settings_from_file && SettingsFile::exists(&store.data_dir) {
        SettingsFile::new(&store.data_dir, &SecretFiles::new(store.key.as_ref()))
            .start_from_configuration()?;
    }
    let contents = RestoredContents::new(&restored);
    report_coverage(&contents.stale, &[]);
    let status = exit_status(report_violations(&restored.found, &contents.problems), true);
    let data_dir = store.data_dir.display().to_string();
    let options = target
        .config
        .as_deref()
        .map_or_else(|| ConnectionOptions::for_data_dir(&store.data_dir), ConnectionOptions::local);
    let until = Timestamp::from_second(i64::try_from(restored.until_ms / 1_000)?)?;
    if !json {
        print_decisions(&decisions);
        output::text(&options.complete(&format_contents(&contents, &data_dir)));
        output::text(&format_age(until, Timestamp::now(), target.recovery_file.is_some()));
    }
    let confirmed = replace_cluster || prompt::ask(QUESTION)?;
    if confirmed {
        backup::confirm_restore(&store.data_dir)?;
    }
    if json {
        let lost = restored.lost.iter().map(ToString::to_string).collect();
        output::json(&RestoreOutput {
            data_dir,
            restored_until: until.to_string(),
            lost,
            confirmed,
            contents: &contents,
            decisions: &decisions,
        });
    } else {
        output::text(&options.complete(&format_steps(&restored, confirmed)));
    }
    Ok(status)
}

pub(super) fn confirm(settings: &Settings) -> Result<ExitCode, CliError> {
    let data_dir = &settings.storage.data_dir;
    let was_unconfirmed = backup::is_restore_unconfirmed(data_dir);
    let request =
        control::send_request(
            data_dir,
            control::CONFIRM_RESTORE_ROUTE,
            |_bytes| Ok::<(), std::io::Error>(()),
        );
    let advice = "Check the node with `marquee doctor`, then run the command again";
    let deadline = Deadline::new("the confirmation", Duration::from_secs(60), advice);
    let response =
        build_runtime()?.block_on(deadline.run(request, || (0, "the node has not responded".to_owned())));
    if response??.is_none() {
        backup::confirm_restore(data_dir)?;
    }
    output::line(if was_unconfirmed {
        "This node replaces the old cluster, and resumes its payments, refunds, messages and continuous backup."
    } else {
        "This node has no restore to confirm."
    });
    Ok(ExitCode::SUCCESS)
}

fn format_contents(contents: &RestoredContents, data_dir: &str) -> String {
    let RestoredContents { node, cluster, orders, tickets_valid, missing, resolved_moves, .. } = contents;
    let mut text = format!(
        "Restored {node} to {data_dir}: {}, {}.\n",
        counted(orders, "order", "orders"),
        counted(tickets_valid, "valid ticket", "valid tickets")
    );
    if let Some(cluster) = cluster {
        text.push_str(&format!(
            "This node starts the cluster {cluster:?} again as its only member. Full nodes of the old cluster cannot \
             connect to it. Unless this is a rehearsal, stop them, or they will sell the same seats.\n"
        ));
    }
    for (venue, group) in resolved_moves {
        text.push_str(&format!("Venue {venue} was moving during the backup, and is now in {group}.\n"));
    }
    for group in missing {
        text.push_str(&format!(
            "No backup contains {group}, so the venues there cannot sell. If another node's backup contains it, restore \
             again from both backups (--from can be repeated). Otherwise, start the node and run \
             `marquee cluster write-off {group} --accept-loss`.\n"
        ));
    }
    text
}

fn format_age(until: Timestamp, now: Timestamp, has_recovery_file: bool) -> String {
    let minutes = (now.as_second() - until.as_second()).max(0) / 60;
    let age = match minutes {
        ..120 => counted(minutes, "minute", "minutes"),
        120..2_880 => counted(minutes / 60, "hour", "hours"),
        _ => counted(minutes / 1_440, "day", "days"),
    };
    let advice = if has_recovery_file {
        "If the cluster ran after that time, this recovery file may name a former archive. Do not replace the cluster \
         before you have looked for a newer file.\n"
    } else {
        ""
    };
    format!("\nTHE RESTORED DATA IS {} OLD. It ends at {until}.\n{advice}\n", age.to_uppercase())
}

fn format_steps(restored: &RestoreSummary, is_confirmed: bool) -> String {
    let mut steps = vec![
        "Check the data with `marquee ledger verify`.".to_owned(),
        "Start the node with its service, or with `marquee serve`.".to_owned(),
    ];
    if !is_confirmed {
        steps.push(
            "A rehearsal ends here: the node changes nothing outside itself. If it replaces the old cluster, run \
             `marquee restore confirm`."
                .to_owned(),
        );
    }
    let mut note = "";
    if !restored.lost.is_empty() {
        steps.push(format!("If a box office has survived, it has all of its sales. {REENROLLMENT_STEP}"));
        steps.push(
            "For each other full node, run `marquee cluster token`, and join it with an empty data directory. Once sales \
             are open, run `marquee cluster rebalance`."
                .to_owned(),
        );
        steps.push(
            "Restart any edge nodes with a credential from `marquee cluster edge-credential create restored`.".to_owned(),
        );
    } else if restored.cluster.is_some() {
        note = "The restored data lists no other node. Any edge node needs a new credential. If a box office joined later, \
                re-enroll it before the last step, starting with `marquee cluster token --box-office`.\n";
    }
    steps.push(FIRST_STEP.trim_end().to_owned());
    format!(
        "Later sales may be missing, so online sales are paused. Tills keep working.\n{}{note}",
        number_steps(&steps)
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_age_of_the_data_has_a_readable_unit() {
        let until: Timestamp = "2027-01-04T09:30:00Z".parse().unwrap();
        for (now, age) in [("04T09:29", "0 MINUTES"), ("04T12:45", "3 HOURS"), ("09T10:00", "5 DAYS")] {
            let text = format_age(until, format!("2027-01-{now}:00Z").parse().unwrap(), true);
            assert!(text.contains(&format!("IS {age} OLD. It ends at 2027-01-04T09:30:00Z.")), "{text}");
        }
    }
}
