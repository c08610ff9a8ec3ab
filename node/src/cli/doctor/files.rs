//! Checks of the files and secrets that the configuration refers to, and of file permissions.

use std::fs;
use std::io::ErrorKind;
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::{Path, PathBuf};

use marquee_cluster::settings::SettingsFile;
use marquee_config::{Encryption, InvalidSetting, SecretError, SecretSource, Settings};
use marquee_pages::site::legal::{missing_settings, settings_command};
use marquee_server::backup::KeyFile;
use marquee_server::control;
use marquee_server::dns::GeoIpDatabase;
use marquee_texts::check_languages;
use rustix::fs::{Access, access};
use tokio_util::sync::CancellationToken;

use super::Target;
use super::report::{Finding, Status};
use crate::cli::format_error_chain;
use crate::cli::serve::is_box_office;

pub(super) const RUN_AS_NODE_USER: &str =
    "run this command as the node's user, for example with `runuser -u marquee --`";
/// The subdirectories of the data directory that give access to keys.
const PRIVATE_DIRECTORIES: [&str; 4] = ["keys", "cluster", "acme", control::SOCKET_DIR];
const STORAGE_KEY: &str = "storage.encryption";
const ARCHIVE_KEY: &str = "cluster.archive.key_file";
const DKIM_KEY: &str = "cluster.mail.dkim.key";

/// Checks that every configured file and secret can be read.
pub(super) fn check_files(target: &Target) -> Vec<Finding> {
    let settings = &target.settings;
    let mut findings = vec![Finding::ok(format!("{} is valid", target.config.display()))];
    for (setting, file) in public_files(target) {
        findings.push(check_file(setting, file));
    }
    findings.extend(target.settings.dns.geoip_database.as_deref().map(check_geoip_database));
    findings.extend(target.settings.node.languages.as_deref().map(check_language_files));
    for (setting, source) in secrets(settings) {
        findings.extend(check_secret(settings, &setting, &source));
    }
    let seller = &settings.cluster.seller;
    let is_replicated = SettingsFile::exists(target.data_dir());
    // The directory of replicated pages is the node's own copy.
    if let Some(pages) = seller.pages.as_ref().filter(|_pages| !is_replicated)
        && let Err(error) = fs::read_dir(pages)
    {
        let detail = format!("cluster.seller.pages: cannot read {}: {error}", pages.display());
        findings.push(Finding::failed(detail, "create the directory, and let the node's user read it"));
    }
    let missing = missing_settings(seller);
    if !missing.is_empty() && !is_box_office(settings) {
        let detail =
            format!("seller details or legal pages are missing or have placeholders: {}", missing.join(", "));
        let fix = if is_replicated {
            format!(
                "fill in the form at /cluster/setup/company, or run `{}`. Keep any legal pages in a directory of your own",
                settings_command(&missing)
            )
        } else {
            "complete [cluster.seller] in the configuration file, and write the pages in the directory that it names"
                .to_owned()
        };
        findings.push(Finding::warning(detail, fix));
    }
    for signer in settings.tills.iter().filter_map(|till| till.signer.as_ref()) {
        // A bare name is looked up in the node's `PATH`, which may differ from this one.
        if signer.components().count() > 1
            && let Err(error) = access(signer, Access::EXEC_OK)
        {
            let detail = format!("tills.signer: cannot run {}: {error}", signer.display());
            findings.push(Finding::failed(detail, "install the program, and make it executable"));
        }
    }
    findings
}

fn check_geoip_database(file: &Path) -> Finding {
    match GeoIpDatabase::open(file, &CancellationToken::new()) {
        Ok(_database) => Finding::ok(format!("dns.geoip_database: {} is valid", file.display())),
        Err(error) => Finding::failed(
            format!("dns.geoip_database: {}: {error}", file.display()),
            "download a city-level MMDB file, unpack it, and let the node's user read it",
        ),
    }
}

fn check_language_files(directory: &Path) -> Finding {
    let path = directory.display();
    match check_languages(Some(directory)) {
        Ok(report) => match report.findings.iter().find(|finding| finding.is_error) {
            Some(first) => Finding::warning(
                format!("node.languages: {first}"),
                format!("run `marquee languages check {path}`"),
            ),
            None => Finding::ok(format!("node.languages: {path} is valid")),
        },
        Err(error) => Finding::failed(
            format!("node.languages: cannot read {path}: {error}"),
            "create the directory, and let the node's user read it",
        ),
    }
}

/// Lists the configured files that hold no secret.
fn public_files(target: &Target) -> Vec<(&'static str, &PathBuf)> {
    let settings = &target.settings;
    let files = [
        ("node.extra_ca_file", settings.node.extra_ca_file.as_ref()),
        ("http.tls.cert", settings.http.tls.as_ref().map(|tls| &tls.cert)),
        ("cluster.payments.apple_pay_file", settings.cluster.payments.apple_pay_file.as_ref()),
    ];
    files.into_iter().filter_map(|(setting, file)| Some((setting, file?))).collect()
}

/// Lists the configured secrets by setting.
fn secrets(settings: &Settings) -> Vec<(String, SecretSource)> {
    let cluster = &settings.cluster;
    let apple = cluster.wallets.apple.as_ref();
    let google = cluster.wallets.google.as_ref();
    let storage_key = match &settings.storage.encryption {
        Encryption::Off => None,
        Encryption::KeyFile(file) => Some(SecretSource::File(file.clone())),
        Encryption::KeyEnv(name) => Some(SecretSource::Env(name.clone())),
    };
    let fixed = [
        ("http.tls.key", settings.http.tls.as_ref().map(|tls| SecretSource::File(tls.key.clone()))),
        (STORAGE_KEY, storage_key),
        ("cluster.payments.api_key", cluster.payments.api_key.clone()),
        ("cluster.payments.webhook_secret", cluster.payments.webhook_secret.clone()),
        ("cluster.payments.connect_webhook_secret", cluster.payments.connect_webhook_secret.clone()),
        (DKIM_KEY, cluster.mail.dkim.as_ref().map(|dkim| dkim.key.clone())),
        ("cluster.mail.webhook_secret", cluster.mail.webhook_secret.clone()),
        ("cluster.relay.secret", cluster.relay.secret.clone()),
        ("cluster.wallets.apple.certificates", apple.map(|apple| apple.certificates.clone())),
        ("cluster.wallets.apple.key", apple.map(|apple| apple.key.clone())),
        ("cluster.wallets.apple.push_authority", apple.and_then(|apple| apple.push_authority.clone())),
        ("cluster.wallets.google.service_account", google.map(|google| google.service_account.clone())),
        (ARCHIVE_KEY, cluster.archive.key_source()),
        ("cluster.archive.secret_access_key", cluster.archive.secret_access_key.clone()),
        ("cluster.archive.session_token", settings.cluster.archive.session_token.clone()),
    ];
    let passwords = cluster.mail.servers.iter().enumerate();
    let passwords = passwords
        .map(|(nth, server)| (format!("cluster.mail.servers[{nth}].password"), server.password.clone()));
    let all = fixed.into_iter().map(|(setting, source)| (setting.to_owned(), source)).chain(passwords);
    all.filter_map(|(setting, source)| Some((setting, source?))).collect()
}

fn check_file(setting: &str, file: &Path) -> Finding {
    let path = file.display();
    if fs::metadata(file).is_ok_and(|metadata| metadata.file_type().is_fifo()) {
        return Finding::skipped(format!("{setting}: {path} is a pipe, which can be read only once"));
    }
    let error = match fs::File::open(file).and_then(|file| file.metadata()) {
        Ok(metadata) if metadata.is_file() => return Finding::ok(format!("{setting}: {path}")),
        Ok(_other) => return Finding::failed(format!("{setting}: {path} is not a file"), "correct the path"),
        Err(error) => error,
    };
    let fix = match setting {
        _ if error.kind() == ErrorKind::PermissionDenied => {
            "give the node's user access to the file and its directories, and run this command as that user"
        }
        STORAGE_KEY => "restore the key file; for a new node, generate one with `openssl rand -hex 64`",
        ARCHIVE_KEY => "copy the key from another node; for a new archive, use `openssl rand -hex 32`",
        DKIM_KEY => "copy the key from another node, or generate it with `marquee mail key`",
        _ => "create the file, or correct the path",
    };
    // `InvalidSetting` hides a secret that was written in place of its file or variable.
    Finding::failed(InvalidSetting::new(setting, format!("cannot read {path}: {error}")).to_string(), fix)
}

/// Returns `None` for a valid secret that is written in the configuration itself.
fn check_secret(settings: &Settings, setting: &str, source: &SecretSource) -> Option<Finding> {
    let readable = match source {
        SecretSource::File(file) => Some(check_file(setting, file)),
        SecretSource::Env(name) => Some(Finding::ok(format!("{setting}: the variable {name} is set"))),
        SecretSource::Text(_secret) => None,
    };
    if readable.as_ref().is_some_and(|finding| finding.status != Status::Ok) {
        return readable;
    }
    let invalid = match (source.read(), source) {
        // The service may have its own environment. The error's cause is omitted: it can contain the value.
        (Err(SecretError::Env { name, .. }), _) => {
            let detail = format!("the environment variable {name} is not set in this shell");
            let detail = InvalidSetting::new(setting, detail).to_string();
            return Some(Finding::warning(detail, "set it for the service, and here to check its value"));
        }
        (Err(error), _) => Some(format_error_chain(&error)),
        (Ok(_secret), _) if setting == STORAGE_KEY => {
            settings.storage.encryption.read_key().err().map(|error| error.to_string())
        }
        (Ok(_secret), SecretSource::File(file)) if setting == ARCHIVE_KEY => {
            KeyFile::read(file.clone()).err().map(|error| error.to_string())
        }
        (Ok(_secret), _) => None,
    };
    let fix = "store the correct secret there";
    invalid.map(|reason| Finding::failed(format!("{setting}: {reason}"), fix)).or(readable)
}

/// Checks that the node's user can write its data, and that other users cannot read its secrets.
pub(super) fn check_permissions(target: &Target) -> Vec<Finding> {
    let mut private: Vec<PathBuf> = PRIVATE_DIRECTORIES.map(|name| target.data_dir().join(name)).into();
    for (setting, source) in secrets(&target.settings) {
        match source {
            // Certificates are public, although they are configured like secrets.
            _ if setting.ends_with(".certificates") || setting.ends_with(".push_authority") => {}
            SecretSource::File(file) => private.push(file),
            SecretSource::Text(_secret) => private.push(target.config.clone()),
            SecretSource::Env(_name) => {}
        }
    }
    private.sort();
    private.dedup();
    let mut findings = check_data_access(target);
    for path in private {
        if fs::metadata(&path).is_ok_and(|metadata| metadata.mode() & 0o007 != 0) {
            let path = path.display();
            let detail = format!("{path} holds secrets, but its mode gives all users access");
            findings.push(Finding::warning(detail, format!("chmod o-rwx {path}")));
        }
    }
    if findings.is_empty() {
        findings.push(Finding::ok("the data directory is writable, and secrets are private"));
    }
    findings
}

fn check_data_access(target: &Target) -> Vec<Finding> {
    let data_dir = target.data_dir();
    let existing = nearest_existing(data_dir);
    let path = data_dir.display();
    if let Err(error) = access(existing, Access::WRITE_OK | Access::EXEC_OK) {
        let fix = format!("make {path} a directory that the node's user can write, and {RUN_AS_NODE_USER}");
        return vec![Finding::failed(format!("cannot write to {}: {error}", existing.display()), fix)];
    }
    // Root has access to everything, so compare owners instead.
    let owner = fs::metadata(data_dir).map(|metadata| metadata.uid()).ok();
    let node_user = owner.filter(|owner| *owner != 0 && rustix::process::geteuid().is_root());
    let is_inaccessible = |entry: &Path, wanted: Access| match node_user {
        Some(user) => fs::metadata(entry).is_ok_and(|metadata| metadata.uid() != user),
        None => access(entry, wanted) == Err(rustix::io::Errno::ACCESS),
    };
    // The node only reads its configuration and secrets, which may be in the data directory and belong to root.
    let mut configured = vec![target.config.clone()];
    configured.extend(public_files(target).into_iter().map(|(_setting, file)| file.clone()));
    for (_setting, source) in secrets(&target.settings) {
        if let SecretSource::File(file) = source {
            configured.push(file);
        }
    }
    let configured: Vec<PathBuf> = configured.iter().filter_map(|file| file.canonicalize().ok()).collect();
    let is_ignored = |entry: &Path| {
        entry.ends_with("lost+found") || entry.canonicalize().is_ok_and(|entry| configured.contains(&entry))
    };
    // Keys may be mounted read-only.
    let read = Access::READ_OK;
    let write = Access::READ_OK | Access::WRITE_OK;
    let inaccessible = [("", write), ("cluster", write), ("search", write), ("keys", read)]
        .into_iter()
        .flat_map(|(name, wanted)| list(&data_dir.join(name)).into_iter().map(move |entry| (entry, wanted)))
        .map(|(entry, wanted)| if entry.ends_with("keys") { (entry, read) } else { (entry, wanted) })
        .find(|(entry, wanted)| !is_ignored(entry) && is_inaccessible(entry, *wanted));
    let mut findings = Vec::new();
    if let Some((entry, _wanted)) = inaccessible {
        let user = node_user.unwrap_or_else(|| rustix::process::geteuid().as_raw());
        let detail =
            format!("{} is not owned by the node's user, or its mode denies access", entry.display());
        findings.push(Finding::failed(detail, format!("chown -R {user} {path} && chmod -R u+rwX {path}")));
    }
    if let Some(user) = node_user {
        let detail = format!("running as root, so it is unknown whether user {user} can read the secrets");
        findings.push(Finding::warning(detail, RUN_AS_NODE_USER));
    }
    findings
}

fn list(directory: &Path) -> Vec<PathBuf> {
    fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path()).collect()
}

/// Returns `path`, or the directory in which it would be created.
pub(super) fn nearest_existing(path: &Path) -> &Path {
    path.ancestors().find(|ancestor| ancestor.exists()).unwrap_or_else(|| Path::new("."))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_secret_file_in_the_sample_configuration_is_checked() {
        let sample = include_str!("../../../../config/node.toml");
        let settings = Settings::parse(sample, "node.toml").unwrap();
        let checked = format!("{:?}", secrets(&settings));
        let lines = sample.lines().filter(|line| !line.starts_with('#'));
        let files: Vec<&str> = lines
            .flat_map(|line| line.split("{ file = \"").skip(1).filter_map(|rest| rest.split('"').next()))
            .collect();
        assert!(!files.is_empty());
        for file in files {
            assert!(checked.contains(file), "{file} is not checked");
        }
    }
}
