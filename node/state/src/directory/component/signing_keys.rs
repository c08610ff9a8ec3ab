//! Directory commands that rotate signing keys.

use marquee_ledger::FatalError;

use super::{ApplyContext, ApplyError};
use crate::directory::{Change, ConfinedOffice, KeyKind, Outcome, Refusal, SigningKeyRecord};

impl ApplyContext<'_, '_> {
    pub(super) fn add_signing_key(
        &mut self,
        kind: KeyKind,
        public_key: [u8; 32],
        existing: &[(u32, [u8; 32])],
        delay_ms: u64,
    ) -> Result<Outcome, ApplyError> {
        let known = self.signing_keys(kind)?;
        if known.iter().any(|key| key.public_key == public_key) {
            return Ok(Outcome::Done);
        }
        let mut last = known.last().map_or(0, |key| key.number);
        for &(number, public_key) in existing {
            // Higher numbers belong to box offices.
            if number < ConfinedOffice::PARTITION_FLAG && known.iter().all(|key| key.number != number) {
                last = last.max(number);
                let activated_ms = Some(0);
                let expires_ms = None;
                self.put_key(SigningKeyRecord {
                    kind,
                    number,
                    public_key,
                    due_ms: 0,
                    activated_ms,
                    expires_ms,
                })?;
            }
        }
        for abandoned in known.into_iter().filter(SigningKeyRecord::is_pending) {
            self.put_key(SigningKeyRecord { expires_ms: Some(0), ..abandoned })?;
        }
        let number = last.saturating_add(1);
        let due_ms = self.now_ms.saturating_add(delay_ms);
        self.put_key(SigningKeyRecord {
            kind,
            number,
            public_key,
            due_ms,
            activated_ms: None,
            expires_ms: None,
        })?;
        Ok(Outcome::Done)
    }

    pub(super) fn activate_signing_key(
        &mut self,
        kind: KeyKind,
        number: u32,
        overlap_ms: Option<u64>,
    ) -> Result<Outcome, ApplyError> {
        let key = self.signing_key(kind, number)?;
        if !key.is_pending() {
            return Ok(Outcome::Done);
        }
        if let Some(overlap_ms) = overlap_ms {
            let expires_ms = Some(self.now_ms.saturating_add(overlap_ms));
            for earlier in self.signing_keys(kind)?.into_iter().filter(SigningKeyRecord::is_active) {
                self.put_key(SigningKeyRecord { expires_ms, ..earlier })?;
            }
        }
        self.put_key(SigningKeyRecord { activated_ms: Some(self.now_ms), ..key })?;
        Ok(Outcome::Done)
    }

    pub(super) fn retire_signing_key(&mut self, kind: KeyKind, number: u32) -> Result<Outcome, ApplyError> {
        let key = self.signing_key(kind, number)?;
        let has_successor =
            self.signing_keys(kind)?.iter().any(|other| other.number > number && other.is_active());
        if key.is_active() && !has_successor {
            return Err(Refusal::KeyInUse.into());
        }
        self.put_key(SigningKeyRecord { expires_ms: Some(0), ..key })?;
        Ok(Outcome::Done)
    }

    fn signing_key(&self, kind: KeyKind, number: u32) -> Result<SigningKeyRecord, ApplyError> {
        let key = self.tables.keys.get::<SigningKeyRecord>(kind.record_id(number))?;
        Ok(key.ok_or(Refusal::UnknownKey)?)
    }

    /// Returns the keys of a kind in ascending order.
    fn signing_keys(&self, kind: KeyKind) -> Result<Vec<SigningKeyRecord>, FatalError> {
        let mut keys: Vec<SigningKeyRecord> = self.tables.keys.all()?;
        keys.retain(|key| key.kind == kind);
        Ok(keys)
    }

    fn put_key(&mut self, key: SigningKeyRecord) -> Result<(), FatalError> {
        self.tables.keys.put(key.kind.record_id(key.number), &key)?;
        self.changes.push(Change::SigningKey(key));
        Ok(())
    }
}
