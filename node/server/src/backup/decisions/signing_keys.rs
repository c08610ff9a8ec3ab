//! Retires signing keys in a restored directory, so that the node can still sign.
//!
//! The key files can be newer than the directory, because an archive has only the latest ones. A backup's files can
//! lack the successor of a retired key.

use std::collections::BTreeMap;

use marquee_state::directory::{Change, Command, ConfinedOffice, Directory, KeyKind, SigningKeyRecord};
use marquee_state::key_ring::{KeyRing, public_key_of};
use marquee_state::keys::{KeyError, SecretKey, random_bytes};
use marquee_state::machine::{self, RegisteredComponent as _};

pub(super) fn records_of(directory: &[Change], kind: KeyKind) -> Vec<SigningKeyRecord> {
    let keys = directory
        .iter()
        .filter_map(|record| if let Change::SigningKey(key) = record { Some(*key) } else { None });
    keys.filter(|key| key.kind == kind).collect()
}

/// Returns the commands that retire the keys whose public key `is_retired` selects. Installs a new key in `ring` if
/// no successor can sign.
pub(super) fn retire(
    ring: &KeyRing,
    directory: &[Change],
    is_retired: &dyn Fn(&[u8; 32]) -> bool,
) -> Result<Vec<machine::Command>, KeyError> {
    let kind = ring.kind();
    let active = |number: u32, public_key: [u8; 32]| SigningKeyRecord {
        kind,
        number,
        public_key,
        due_ms: 0,
        activated_ms: Some(0),
        expires_ms: None,
    };
    let mut files: Vec<(u32, [u8; 32])> =
        ring.signers().iter().map(|signer| (signer.0, public_key_of(&signer.1))).collect();
    files.retain(|file| file.0 < ConfinedOffice::PARTITION_FLAG);
    let has_file = |key: &SigningKeyRecord| files.contains(&(key.number, key.public_key));
    let records = records_of(directory, kind);
    let mut keys: BTreeMap<u32, SigningKeyRecord> =
        files.iter().map(|file| (file.0, active(file.0, file.1))).collect();
    keys.extend(records.iter().map(|key| (key.number, *key)));

    let mut commands = Vec::new();
    let mut retired = Vec::new();
    let mut can_sign = false;
    for (&number, key) in &keys {
        // Only an activated key gets a numbered file, so this one may have signed tickets.
        if key.is_pending() && has_file(key) {
            commands.push(Command::ActivateSigningKey { kind, number, overlap_ms: None });
        }
        let is_selected = is_retired(&key.public_key);
        if is_selected && key.expires_ms != Some(0) {
            retired.push(number);
        }
        if key.is_active() || (key.is_pending() && has_file(key)) {
            can_sign = has_file(key) && !is_selected;
        }
    }
    if retired.is_empty() {
        return Ok(Vec::new());
    }
    // Only a rotation gives the existing files a record. It is canceled if its key is not needed, because offline
    // scanners would not know that key.
    if !can_sign || keys.len() > records.len() {
        let secret = SecretKey::new(random_bytes());
        let number = keys.keys().next_back().map_or(1, |last| last + 1);
        let public_key = ring.stage(&secret)?;
        commands.push(Command::AddSigningKey { kind, public_key, existing: files, delay_ms: 0 });
        if can_sign {
            retired.push(number);
        } else {
            ring.install(&active(number, public_key), &secret)?;
            commands.push(Command::ActivateSigningKey { kind, number, overlap_ms: None });
        }
    }
    commands.extend(retired.into_iter().map(|number| Command::RetireSigningKey { kind, number }));
    Ok(commands.into_iter().map(|command| Directory::command(None, command)).collect())
}

#[cfg(test)]
mod tests {
    use marquee_state::keys::KeyFolder;

    use super::*;

    #[test]
    fn only_key_gets_a_successor_and_a_key_of_another_history_changes_nothing() {
        let folder = tempfile::tempdir().unwrap();
        let ring = KeyRing::open(&KeyFolder::open(folder.path()).unwrap(), KeyKind::Ticket).unwrap();
        assert!(retire(&ring, &[], &|key| *key == [7; 32]).unwrap().is_empty());
        assert_eq!(ring.signer(u64::MAX).0, 1);

        let first = ring.installed_key(1).unwrap();
        // The second round finds the successor that the first one installed.
        for _round in 0..2 {
            assert!(!retire(&ring, &[], &|key| *key == first).unwrap().is_empty());
            assert_eq!(ring.signer(u64::MAX).0, 2);
        }
    }
}
