//! `marquee keys rotate storage`.
//!
//! The new key is durable before any data depends on it, and the configured key is replaced only after all data
//! has been converted. After an interruption, both keys are therefore where the same command looks for them.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use data_encoding::HEXLOWER;
use marquee_cluster::images::reencrypt_images;
use marquee_config::Encryption;
use marquee_replication::{StorageKey, StoreOptions, inspect_log, reencrypt_store};
use marquee_server::node::store_options;
use marquee_state::secret_files::SecretFiles;
use zeroize::Zeroizing;

use crate::cli::setup::files::generate_storage_key;
use crate::cli::{CliError, load_file_settings, output};

#[derive(Debug, clap::Args)]
pub(in crate::cli) struct Args {
    /// The node's configuration file. It must name the old key until the command has finished.
    #[arg(long, value_name = "FILE")]
    config: PathBuf,
    /// Use the key in this file instead of replacing the configured key file. A missing file is generated.
    #[arg(long, value_name = "FILE")]
    new_key_file: Option<PathBuf>,
    /// Use the key in this environment variable instead of replacing the configured key file.
    #[arg(long, value_name = "NAME", conflicts_with = "new_key_file")]
    new_key_env: Option<String>,
}

pub(in crate::cli) fn run(args: &Args) -> Result<ExitCode, CliError> {
    let settings = load_file_settings(&args.config)?;
    let data_dir = &settings.storage.data_dir;
    let directory = File::open(data_dir).map_err(cannot_open(data_dir))?;
    if matches!(directory.try_lock(), Err(fs::TryLockError::WouldBlock)) {
        return Err(CliError::new(format!("another command is changing {}", data_dir.display())));
    }
    let old = store_options(&settings)?;
    let Some(old_key) = &old.key else {
        return Err(CliError::usage(format!(
            "{} names no storage key; to encrypt the data, see `marquee storage encrypt --help`",
            args.config.display()
        )));
    };
    let (source, replaced_file) = choose_new_key(args, &settings.storage.encryption)?;
    let new_key = read_or_generate(&source, &old)?;
    if fingerprint(&new_key) == fingerprint(old_key) {
        return Err(CliError::usage(format!(
            "the new key in {} equals the configured key. To finish an interrupted rotation, configure the old \
             key; to start a new one, provide another key",
            describe(&source)
        )));
    }

    reencrypt(&old, &new_key)?;
    output::line(&format!("{} is now encrypted with the new key.", data_dir.display()));
    if let (Some(key_file), Encryption::KeyFile(new_file)) = (&replaced_file, &source) {
        let old_file = with_suffix(key_file, &format!(".old-{}", &fingerprint(old_key)[..8]));
        replace_key_file(key_file, new_file, &old_file).map_err(|error| {
            CliError::new(format!(
                "cannot replace {}: {error}; the node needs the key in {}, so move that file there yourself",
                key_file.display(),
                new_file.display()
            ))
        })?;
        output::line(&format!(
            "The new key is in {}. Keep a copy: the data is lost without it.\n\
             The old key is in {}. Delete it once the node has started.",
            key_file.display(),
            old_file.display()
        ));
    } else {
        output::line(&format!(
            "Before you start the node, make storage.encryption supply the key in {}. Keep a copy: the data is \
             lost without it.",
            describe(&source)
        ));
    }
    let damaged = data_dir.join("state.redb.damaged");
    if damaged.exists() {
        output::line(&format!("{} is not encrypted with the new key. Delete it.", damaged.display()));
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns the source of the new key, and the configured key file if the new key is to replace it.
fn choose_new_key(args: &Args, configured: &Encryption) -> Result<(Encryption, Option<PathBuf>), CliError> {
    if let Some(file) = &args.new_key_file {
        return Ok((Encryption::KeyFile(file.clone()), None));
    }
    if let Some(name) = &args.new_key_env {
        return Ok((Encryption::KeyEnv(name.clone()), None));
    }
    let Encryption::KeyFile(file) = configured else {
        let words = "the storage key is in an environment variable, which this command cannot change; provide \
                     the new key with --new-key-env or --new-key-file";
        return Err(CliError::usage(words.to_owned()));
    };
    // Follow symbolic links, so that the new key ends up on the same disk as the old one.
    let file = fs::canonicalize(file).map_err(cannot_open(file))?;
    Ok((Encryption::KeyFile(with_suffix(&file, ".new")), Some(file)))
}

fn read_or_generate(source: &Encryption, old: &StoreOptions) -> Result<StorageKey, CliError> {
    if let Encryption::KeyFile(file) = source {
        // A crash while the key was being generated can leave an empty file.
        let is_empty = file.metadata().is_ok_and(|found| found.is_file() && found.len() == 0);
        if is_empty || !file.exists() {
            // This fails once a rotation has begun, because its key must not be replaced by another.
            drop(inspect_log(old)?);
            let removed = if is_empty { fs::remove_file(file) } else { Ok(()) };
            removed.and_then(|()| generate_storage_key(file, &old.data_dir)).map_err(|error| {
                CliError::new(format!(
                    "cannot create the key {}: {error}; write the output of `openssl rand -hex 64` to a file, \
                     and pass it with --new-key-file",
                    file.display()
                ))
            })?;
        }
        // The operator may have just written the file. Pipes and read-only mounts cannot be synced.
        if let Ok(file) = fs::canonicalize(file)
            && file.is_file()
        {
            for path in file.ancestors().take(2) {
                let _ = File::open(path).and_then(|opened| opened.sync_all());
            }
        }
    }
    let key = source.read_key()?.ok_or_else(|| CliError::new("no new storage key is given"))?;
    Ok(StorageKey::new(*key.bytes())?)
}

fn reencrypt(old: &StoreOptions, new_key: &StorageKey) -> Result<(), CliError> {
    let old_files = SecretFiles::new(old.key.as_ref());
    let new_files = SecretFiles::new(Some(new_key));
    // Find an unreadable key file while the node can still start with the old key.
    new_files.check_all(&old.data_dir, &old_files)?;
    let converted = reencrypt_store(old, new_key, &|| {
        new_files.convert_all(&old.data_dir, &old_files).map_err(io::Error::other)?;
        reencrypt_images(old, new_key)
    });
    converted.map(drop).map_err(|error| {
        let cause = CliError::from_error(&error).words;
        CliError::new(format!("{cause}. Keep both keys, fix the cause and run the same command again"))
    })
}

/// Copies the old key to `old_file`, and then atomically replaces `key_file` with `new_file`.
fn replace_key_file(key_file: &Path, new_file: &Path, old_file: &Path) -> io::Result<()> {
    SecretFiles::default().write(old_file, &Zeroizing::new(fs::read(key_file)?))?;
    fs::rename(new_file, key_file)?;
    key_file.parent().map_or(Ok(()), |directory| File::open(directory)?.sync_all())
}

/// Identifies a key without revealing it.
fn fingerprint(key: &StorageKey) -> String {
    HEXLOWER.encode(key.derive("marquee 2026 fingerprint of a storage key").as_slice())
}

fn describe(source: &Encryption) -> String {
    match source {
        Encryption::KeyFile(file) => file.display().to_string(),
        Encryption::KeyEnv(name) => format!("the environment variable {name}"),
        Encryption::Off => "no source".to_owned(),
    }
}

fn with_suffix(file: &Path, suffix: &str) -> PathBuf {
    let mut name = file.as_os_str().to_owned();
    name.push(suffix);
    name.into()
}

fn cannot_open(path: &Path) -> impl FnOnce(io::Error) -> CliError {
    let what = format!("cannot open {}", path.display());
    move |error| CliError::new(format!("{what}: {error}"))
}
