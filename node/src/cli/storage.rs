//! `marquee storage encrypt` and `marquee storage compact`.

use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Subcommand;
use marquee_cluster::images::encrypt_images;
use marquee_config::Encryption;
use marquee_replication::{StoreOptions, compact_store, encrypt_store, inspect_log};
use marquee_server::node::store_options;
use marquee_state::secret_files::SecretFiles;

use super::setup::files::generate_storage_key;
use super::{CliError, load_file_settings, output};

#[derive(Debug, Subcommand)]
pub(super) enum StorageCommand {
    /// Encrypt the data of a stopped node that has run without encryption.
    ///
    /// Set `storage.encryption` in the configuration first. A key file that does not exist is generated. The
    /// disk needs room for a copy of the databases. If the command is interrupted, run it again.
    #[command(after_help = "Example:\n  marquee storage encrypt --config /etc/marquee/node.toml")]
    Encrypt {
        /// The node's configuration file.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
    },
    /// Shrink the database files of a stopped node by removing their free pages.
    ///
    /// The disk needs room for a copy of the largest file. The node can start even if the command is interrupted.
    #[command(after_help = "Example:\n  marquee storage compact --config /etc/marquee/node.toml")]
    Compact {
        /// The node's configuration file.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
    },
}

pub(super) fn run(command: &StorageCommand) -> Result<ExitCode, CliError> {
    match command {
        StorageCommand::Encrypt { config } => encrypt(config),
        StorageCommand::Compact { config } => compact(config),
    }
}

fn compact(config: &Path) -> Result<ExitCode, CliError> {
    let settings = load_file_settings(config)?;
    for compacted in compact_store(&store_options(&settings)?)? {
        let [before, after] = [compacted.bytes_before, compacted.bytes_after].map(indicatif::HumanBytes);
        output::line(&format!("{}: {before} before, {after} after", compacted.file));
    }
    Ok(ExitCode::SUCCESS)
}

fn encrypt(config: &Path) -> Result<ExitCode, CliError> {
    let settings = load_file_settings(config)?;
    let data_dir = &settings.storage.data_dir;
    if let Encryption::KeyFile(file) = &settings.storage.encryption
        && !file.exists()
    {
        // This fails for encrypted data, whose missing key must not be replaced by a new one.
        drop(inspect_log(&StoreOptions::new(data_dir))?);
        generate_storage_key(file, data_dir).map_err(|error| {
            CliError::new(format!(
                "cannot create the key {}: {error}; write the output of `openssl rand -hex 64` to that file",
                file.display()
            ))
        })?;
        output::line(&format!(
            "Generated the key {}. Keep a copy: the data is lost without it.",
            file.display()
        ));
    }
    let options = store_options(&settings)?;
    let Some(key) = &options.key else {
        return Err(CliError::usage(format!(
            "{} names no storage key; add this line to its [storage] section:\n  \
             encryption = {{ key_file = \"/etc/marquee/storage.key\" }}",
            config.display()
        )));
    };
    let files = SecretFiles::new(Some(key));
    let encrypt_key_files = || files.convert_all(data_dir, &files);
    let is_changed = encrypt_store(&options, key, &|| {
        encrypt_key_files().map_err(io::Error::other)?;
        encrypt_images(&options)
    })?;
    if !is_changed {
        // The databases may have been encrypted by a version that left the key files plain.
        let _lock = inspect_log(&options)?;
        encrypt_key_files()?;
    }
    let result = if is_changed { "is now encrypted" } else { "was already encrypted" };
    output::line(&format!("{} {result}.", data_dir.display()));
    let damaged = data_dir.join("state.redb.damaged");
    if is_changed && damaged.exists() {
        output::line(&format!("{} is not encrypted. Delete it.", damaged.display()));
    }
    Ok(ExitCode::SUCCESS)
}
