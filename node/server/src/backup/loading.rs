//! Backup directories as the source of a restore.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use marquee_cluster::box_office::confinement::FORM_KEY_NAME;
use marquee_cluster::placement::check::GroupHoldings;
use marquee_replication::{GroupId, GroupRestoration, NodeId};
use marquee_state::backup::{BackupPreamble, BackupRecord, GroupAudits};
use marquee_state::directory::DIRECTORY_GROUP;
use marquee_state::keys::{SecretKey, form_key};
use marquee_state::machine::GroupStateMachine;

use super::folder::{self, KeyFile, StaleCopy};
use super::restore::{LoadedGroups, RestoreBackupError, RestoreSource, RestoreTarget, new_machine};

/// One or more backups with their keys. If several contain the same group, the newest copy is used.
pub struct BackupFolders<'f>(pub &'f [(PathBuf, KeyFile)]);

impl RestoreSource for BackupFolders<'_> {
    fn load(&self, target: &RestoreTarget<'_>) -> Result<LoadedGroups, RestoreBackupError> {
        let preamble = self.merge_preambles()?;
        let chosen = self.choose_newest_backups()?;
        let mut found = GroupAudits::new();
        let mut stale = BTreeMap::new();
        // The copies from backups without a coverage record, each with its node.
        let mut unconfirmed = Vec::new();
        for (position, (folder, key)) in self.0.iter().enumerate() {
            let is_chosen = |group: GroupId| chosen.get(&group) == Some(&position);
            let mut group: Option<GroupRestoration<'_, GroupStateMachine>> = None;
            let mut times_ms = BTreeMap::new();
            let contents = folder::read_records(folder, key, &mut |piece| {
                match piece {
                    BackupRecord::Group(head) if is_chosen(head.group) => {
                        times_ms.insert(head.group, head.now_ms);
                        group =
                            Some(target.restoration.restore_group(head.clone(), new_machine(head.group))?);
                    }
                    BackupRecord::Rows(rows) => {
                        if let Some(group) = &mut group {
                            group.write_chunk(rows.clone())?;
                        }
                    }
                    BackupRecord::GroupEnd(_) => {
                        if let Some(group) = group.take() {
                            group.finish(preamble.node, 0)?;
                        }
                    }
                    BackupRecord::Image(master) => target.write_image(master)?,
                    BackupRecord::Beginning(_)
                    | BackupRecord::Group(_)
                    | BackupRecord::Coverage(_)
                    | BackupRecord::End
                    | BackupRecord::Failed(_) => {}
                }
                Ok::<(), RestoreBackupError>(())
            })?;
            let BackupPreamble { made_ms, node, .. } = contents.beginning;
            match contents.coverage {
                Some(coverage) => {
                    let chosen = coverage.stale.into_iter().filter(|(group, _at_ms)| is_chosen(*group));
                    stale.extend(chosen.map(|(group, at_ms)| (group, StaleCopy::new(at_ms, made_ms))));
                }
                None => unconfirmed.extend(
                    times_ms.into_iter().map(|(group, at_ms)| (group, node, StaleCopy::new(at_ms, made_ms))),
                ),
            }
            found.extend(contents.found.into_iter().filter(|(group, _)| is_chosen(*group)));
        }
        if !found.contains_key(&DIRECTORY_GROUP) {
            return Err(RestoreBackupError::NoDirectory);
        }
        stale.extend(dropped_replicas(target, unconfirmed)?);
        Ok(LoadedGroups { preamble, found, stale })
    }
}

impl BackupFolders<'_> {
    /// Returns the header of the first backup from a full node, with the members, groups and keys of all backups.
    fn merge_preambles(&self) -> Result<BackupPreamble, RestoreBackupError> {
        let all = self.0.iter().map(|(folder, key)| folder::read_preamble(folder, key));
        let all = all.collect::<Result<Vec<_>, _>>()?;
        let first = all.iter().find(|preamble| has_cluster_keys(preamble)).or(all.first());
        let first = first.ok_or(RestoreBackupError::NoDirectory)?;
        if !all.iter().all(|other| other.cluster == first.cluster && shares_key(first, other)) {
            return Err(RestoreBackupError::Strangers);
        }
        let members: BTreeSet<NodeId> = all.iter().flat_map(|other| &other.members).copied().collect();
        let groups: BTreeSet<GroupId> = all.iter().flat_map(|other| &other.groups).copied().collect();
        // A later backup may have keys from a rotation that the first one predates.
        let mut keys = first.keys.clone();
        for key in all.iter().filter(|other| has_cluster_keys(other)).flat_map(|other| &other.keys) {
            if keys.iter().all(|known| known.0 != key.0) {
                keys.push(key.clone());
            }
        }
        Ok(BackupPreamble {
            keys,
            members: Vec::from_iter(members),
            groups: Vec::from_iter(groups),
            ..first.clone()
        })
    }

    /// Returns, for each group, the index of the backup with its newest state.
    fn choose_newest_backups(&self) -> Result<BTreeMap<GroupId, usize>, RestoreBackupError> {
        // Of two copies at the same entry, prefer one that its leader confirmed.
        let mut latest: BTreeMap<GroupId, ((u64, bool), usize)> = BTreeMap::new();
        for (position, (folder, _key)) in self.0.iter().enumerate() {
            let manifest = folder::read_manifest(folder)?;
            for (name, described) in &manifest.groups {
                let Some(group) = name.trim_start_matches('g').parse().ok().map(GroupId) else { continue };
                let rank = (described.entry, !manifest.stale.contains_key(name));
                let known = latest.entry(group).or_insert((rank, position));
                if rank > known.0 {
                    *known = (rank, position);
                }
            }
        }
        if !latest.contains_key(&DIRECTORY_GROUP) {
            return Err(RestoreBackupError::NoDirectory);
        }
        Ok(latest.into_iter().map(|(group, (_rank, position))| (group, position)).collect())
    }
}

/// Returns whether the backup has the cluster's signing keys, which a confined box office lacks.
fn has_cluster_keys(preamble: &BackupPreamble) -> bool {
    preamble.keys.iter().any(|(name, _secret)| name.starts_with("access-"))
}

/// Returns whether two backups share a key, which two clusters never do even if they have the same name. A
/// confined box office shares only the form key, which a full node derives.
fn shares_key(first: &BackupPreamble, other: &BackupPreamble) -> bool {
    let requests = first.keys.iter().find(|(name, _secret)| name == "requests.key");
    let requests = requests.and_then(|(_name, secret)| <[u8; 32]>::try_from(&secret[..]).ok());
    let forms = requests.map(|secret| form_key(&SecretKey::new(secret)));
    let forms_file = format!("{FORM_KEY_NAME}.key");
    other.keys.iter().any(|key| {
        first.keys.contains(key)
            || (key.0 == forms_file && forms.as_deref().is_some_and(|forms| forms[..] == key.1[..]))
    })
}

/// Returns the copies whose node no longer held their group, according to the restored directory.
fn dropped_replicas(
    target: &RestoreTarget<'_>,
    copies: Vec<(GroupId, NodeId, StaleCopy)>,
) -> Result<Vec<(GroupId, StaleCopy)>, RestoreBackupError> {
    let directory = GroupHoldings::read(&target.restoration.snapshot()?, DIRECTORY_GROUP, 0)?.directory;
    let replicas = directory.unwrap_or_default().replicas;
    let dropped = copies
        .into_iter()
        .filter(|(group, node, _copy)| replicas.get(group).is_some_and(|nodes| !nodes.contains(node)));
    Ok(dropped.map(|(group, _node, copy)| (group, copy)).collect())
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;

    fn preamble_with_key(name: &str, secret: [u8; 32]) -> BackupPreamble {
        BackupPreamble {
            format: 2,
            version: "1".to_owned(),
            made_ms: 0,
            node: NodeId(1),
            cluster: Some("marquee".to_owned()),
            members: Vec::new(),
            groups: Vec::new(),
            keys: vec![(name.to_owned(), Bytes::copy_from_slice(&secret))],
        }
    }

    #[test]
    fn backup_of_a_confined_box_office_matches_only_its_own_cluster() {
        let [own, foreign] = [1, 2].map(|byte| preamble_with_key("requests.key", [byte; 32]));
        let office = preamble_with_key("forms.key", *form_key(&SecretKey::new([1; 32])));
        assert!(shares_key(&own, &own) && shares_key(&own, &office));
        assert!(!shares_key(&foreign, &own) && !shares_key(&foreign, &office));
    }
}
