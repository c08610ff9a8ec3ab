//! `marquee export seller`. The codes of each kind of purchase are checked in `purchase_actions::seller_export`.

mod clusters;
mod contents;
pub(crate) mod pdf_codes;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Output;

use marquee_http::App;
use marquee_ledger::{AccountId, OrganizationId};
use marquee_state::accounts::Role;
use serde_json::json;
use tempfile::TempDir;
use tokio::process::Command;

use crate::catalog::images::write_backup;
use crate::fixtures::sales_fixture::SalesFixture;

pub(crate) type Record = BTreeMap<String, String>;

/// A directory with a backup, its key, and the exports from it.
pub(crate) struct Backup(TempDir);

/// The files of a successful export.
pub(crate) struct Export {
    path: PathBuf,
    summary: String,
}

/// Stores the fixture's organization, whose owner has no account.
pub(crate) async fn name_seller(show: &SalesFixture, owner: AccountId, name: &str) {
    let path = format!("/v1/organizations/{}", OrganizationId::from_owner(owner));
    let bearer = show.bearer(owner, &[Role::Organizer]);
    let saved = show.send("PATCH", &path, &[("authorization", &bearer)], &json!({"legal_name": name})).await;
    assert!(saved.status.is_success(), "{saved:?}");
}

impl Backup {
    pub(crate) async fn of(app: &App) -> Self {
        let folder = tempfile::tempdir().unwrap();
        write_backup(app, folder.path()).await;
        Self(folder)
    }

    pub(crate) async fn export(&self, owner: AccountId) -> Export {
        let name = owner.to_string();
        let output = self.run(owner, &name, &[]).await;
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        Export { path: self.0.path().join(name), summary: String::from_utf8(output.stdout).unwrap() }
    }

    /// Returns the message of an export that must fail and leave no file.
    async fn failure(&self, owner: AccountId, to: &str, flags: &[&str]) -> String {
        let before = list_paths(self.0.path());
        let output = self.run(owner, to, flags).await;
        assert!(!output.status.success());
        assert_eq!(list_paths(self.0.path()), before);
        String::from_utf8(output.stderr).unwrap()
    }

    async fn run(&self, owner: AccountId, to: &str, flags: &[&str]) -> Output {
        let mut command = Command::new(env!("CARGO_BIN_EXE_marquee"));
        command.current_dir(self.0.path());
        command.args(["export", "seller", "--from", "backup", "--key", "key", "--temp-dir", ".", "--to", to]);
        command.args(["--owner", &OrganizationId::from_owner(owner).to_string()]).args(flags);
        command.output().await.unwrap()
    }
}

impl Export {
    pub(crate) fn table(&self, name: &str) -> Vec<Record> {
        let mut reader = csv::Reader::from_path(self.path.join(name)).unwrap();
        reader.deserialize().map(Result::unwrap).collect()
    }
}

/// Lists a directory and everything in it.
fn list_paths(path: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(path).into_iter().flatten();
    let mut paths: Vec<PathBuf> = entries.flat_map(|entry| list_paths(&entry.unwrap().path())).collect();
    paths.push(path.to_owned());
    paths.sort();
    paths
}
