//! Creates the configuration of a restored node from a recovery file.

use std::path::Path;

use marquee_config::{RecoveryFile, RecoveryPaths, Settings};
use marquee_outbound::trust;

use super::files::{NewFiles, NodePaths};
use crate::cli::{CliError, load_settings, output};

const HEADING: &str =
    "# Configuration of a Marquee node, from a recovery file. Restart the node after a change.\n\n";

/// Calls `restore` with the node's settings and the recovery file's archive. Unless `config` exists, also creates it with
/// the files that it refers to, and removes them again if `restore` fails.
pub(in crate::cli) fn with_recovered_settings<T>(
    recovery_file: &Path,
    config: &Path,
    data_dir: Option<&Path>,
    restore: impl FnOnce(&Settings) -> Result<T, CliError>,
) -> Result<T, CliError> {
    let file = RecoveryFile::load(recovery_file)
        .map_err(|error| CliError::usage(format!("cannot use {}: {error}", recovery_file.display())))?;
    let archive = file.archive()?;
    if config.exists() {
        if data_dir.is_some() {
            let words = format!("{} exists and names the data directory; omit --data-dir", config.display());
            return Err(CliError::usage(words));
        }
        output::notice(&format!("Keeping {}, and using the recovery file's archive.", config.display()));
        let mut settings = load_settings(config)?;
        settings.cluster.archive = archive;
        return restore(&settings);
    }

    let paths = new_paths(config, data_dir.or(file.data_dir()))?;
    let recovered = file.unpack(&RecoveryPaths {
        data_dir: &paths.data_dir,
        key_file: &paths.key_file,
        files: &paths.cluster_files,
    });
    let mut settings = super::parse_generated(&recovered.toml)?;
    settings.cluster.archive = archive;
    let mut files = NewFiles::prepare(&paths)?;
    files.create_cluster_files_dir()?;
    files.write_cluster_files(&recovered.files)?;
    if let Some(ca_file) = &settings.node.extra_ca_file {
        trust::add_ca_file(ca_file)?;
    }
    let restored = restore(&settings)?;
    files.commit(&format!("{HEADING}{}", recovered.toml))?;
    output::notice(&format!(
        "Created {}. If it has IP addresses of the former machine, replace them.",
        paths.config.display()
    ));
    for (key, path) in &recovered.omitted {
        output::notice(&format!(
            "Left out {key}, because {path} is missing. Install it, and set the key again."
        ));
    }
    Ok(restored)
}

fn new_paths(config: &Path, data_dir: Option<&Path>) -> Result<NodePaths, CliError> {
    let data_dir =
        data_dir.ok_or_else(|| CliError::usage("specify the data directory with --data-dir".to_owned()))?;
    let config = std::path::absolute(config)?;
    let cluster_files = config.with_extension("files");
    if cluster_files.exists() {
        return Err(CliError::usage(format!(
            "{} already exists, so nothing was changed; if an interrupted restore left it, delete it",
            cluster_files.display()
        )));
    }
    Ok(NodePaths {
        data_dir: std::path::absolute(data_dir)?,
        key_file: config.with_file_name("storage.key"),
        cluster_files,
        config,
    })
}
