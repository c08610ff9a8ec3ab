//! Enrolling box office members and issuing their access keys.

use super::{invalid, unknown};
use crate::apply::{Decided, LedgerEntry};
use crate::command::Outcome;
use crate::ids::OfficeId;
use crate::office::member::{Duty, INVITATION_MS, KEYS_MAX, MEMBERS_MAX, Member, MemberAct, Pass, SHIFT_MS};
use crate::office::rows::OfficeRows;
use crate::office::{OfficeOutcome, OfficeRefusal};
use crate::refusal::Refusal;

impl LedgerEntry<'_> {
    pub(super) fn member(&mut self, office: OfficeId, act: &MemberAct) -> Decided {
        match act {
            MemberAct::Enrol { name, duty, invitation } => self.enrol(office, name, duty, *invitation),
            MemberAct::Dismiss(number) => {
                self.tables.offices.discard::<Member>(office.0, (*number).into())?;
                Ok(Outcome::Done)
            }
            MemberAct::SignIn { member, invitation, key } => self.sign_in(office, *member, *invitation, *key),
            MemberAct::SignOut { member, key } => {
                if let Some(mut known) = self.tables.offices.one::<Member>(office.0, (*member).into())? {
                    known.keys.retain(|pass| pass.hash != *key);
                    self.tables.offices.keep(office.0, (*member).into(), &known)?;
                }
                Ok(Outcome::Done)
            }
        }
    }

    fn enrol(&mut self, office: OfficeId, name: &str, duty: &Duty, invitation: Option<u128>) -> Decided {
        match (duty, office.is_own()) {
            (Duty::Scanner { .. }, false) | (Duty::Reseller, true) => {
                return Err(OfficeRefusal::OtherOffice.into());
            }
            (Duty::Clerk { .. }, _) | (Duty::Scanner { .. }, true) | (Duty::Reseller, false) => {}
        }
        let members = self.tables.offices.all::<Member>(office.0)?;
        if members.iter().any(|(_number, member)| member.name.eq_ignore_ascii_case(name)) {
            return Err(Refusal::AlreadyExists.into());
        }
        if members.len() >= MEMBERS_MAX {
            return Err(invalid(format!("an office has at most {MEMBERS_MAX} members: remove one")));
        }
        // All checks passed; no rejection past this point.
        self.numbers.id += 1;
        let until_ms = self.at.now_ms.saturating_add(INVITATION_MS);
        let member = Member {
            number: self.numbers.id,
            name: name.to_owned(),
            duty: duty.clone(),
            invitation: invitation.map(|hash| Pass { hash, until_ms }),
            keys: Vec::new(),
        };
        self.tables.offices.keep(office.0, member.number.into(), &member)?;
        Ok(OfficeOutcome::Member(member.number).into())
    }

    fn sign_in(&mut self, office: OfficeId, number: u64, invitation: Option<u128>, key: u128) -> Decided {
        let now_ms = self.at.now_ms;
        let member = self.tables.offices.one::<Member>(office.0, number.into())?;
        let (mut member, until_ms) = match invitation {
            Some(hash) => {
                let invited =
                    member.filter(|member| member.invitation.is_some_and(|pass| pass.admits(hash, now_ms)));
                (invited.ok_or(OfficeRefusal::InvitationSpent)?, u64::MAX)
            }
            None => (member.ok_or_else(|| unknown("member"))?, now_ms.saturating_add(SHIFT_MS)),
        };
        // All checks passed; no rejection past this point.
        member.invitation = None;
        if member.keys.len() == KEYS_MAX {
            member.keys.remove(0);
        }
        member.keys.push(Pass { hash: key, until_ms });
        self.tables.offices.keep(office.0, number.into(), &member)?;
        Ok(Outcome::Done)
    }
}
