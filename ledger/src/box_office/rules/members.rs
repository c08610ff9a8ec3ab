//! Enrolling box office members and issuing their access keys.

use super::{invalid_refusal, not_found_refusal};
use crate::apply::{CommandResult, LedgerEntry};
use crate::box_office::member::{
    ClerkPermissions, HashedCredential, INVITATION_LIFETIME_MS, MAX_KEYS_PER_MEMBER, MEMBERS_MAX, Member,
    MemberCommand, OfficeRole, SIGN_IN_LIFETIME_MS,
};
use crate::box_office::{OfficeCommand, OfficeOutcome, OfficeRefusal};
use crate::command::Outcome;
use crate::ids::{AccountId, OfficeId};
use crate::privacy::rules::erased_tables::Erased;
use crate::refusal::Refusal;
use crate::store::rows::{MemberCreator, OfficeRows};

impl LedgerEntry<'_> {
    pub(super) fn apply_member_command(&mut self, office: OfficeId, act: &MemberCommand) -> CommandResult {
        match act {
            MemberCommand::Enrol { name, role, invitation, permissions } => {
                self.enroll_member(office, name, role, *invitation, *permissions)
            }
            MemberCommand::SetPermissions(number, permissions) => {
                let member = self.tables.offices.one::<Member>(office.0, (*number).into())?;
                let clerk = member.filter(|member| matches!(member.role, OfficeRole::Clerk { .. }));
                let clerk =
                    Member { permissions: *permissions, ..clerk.ok_or_else(|| not_found_refusal("clerk"))? };
                self.tables.offices.put_record(office.0, (*number).into(), &clerk)?;
                Ok(Outcome::Done)
            }
            MemberCommand::Dismiss(number) => {
                self.note_erased(Erased::OfficeRow);
                self.tables.offices.delete_record::<Member>(office.0, (*number).into())?;
                self.tables.offices.delete_record::<MemberCreator>(office.0, (*number).into())?;
                Ok(Outcome::Done)
            }
            MemberCommand::SignIn { member, invitation, key } => {
                self.sign_in(office, *member, *invitation, *key)
            }
            MemberCommand::SignOut { member, key } => {
                if let Some(mut known) = self.tables.offices.one::<Member>(office.0, (*member).into())? {
                    known.keys.retain(|pass| pass.hash != *key);
                    self.tables.offices.put_record(office.0, (*member).into(), &known)?;
                }
                Ok(Outcome::Done)
            }
        }
    }

    pub(crate) fn enroll_with_creator(
        &mut self,
        office: OfficeId,
        command: &MemberCommand,
        creator: AccountId,
        team_version: u64,
    ) -> CommandResult {
        if !matches!(command, MemberCommand::Enrol { .. }) {
            return Err(Refusal::UnexpectedCreator.into());
        }
        let outcome = self.apply_office_command(office, &OfficeCommand::Member(command.clone()))?;
        if let Outcome::Office(enrolled) = &outcome
            && let OfficeOutcome::Member(number) = **enrolled
        {
            self.tables.offices.put_record(
                office.0,
                number.into(),
                &MemberCreator { account: creator, team_version },
            )?;
        }
        Ok(outcome)
    }

    fn enroll_member(
        &mut self,
        office: OfficeId,
        name: &str,
        role: &OfficeRole,
        invitation: Option<u128>,
        permissions: ClerkPermissions,
    ) -> CommandResult {
        match (role, office.is_venue_office()) {
            (OfficeRole::Scanner { .. }, false) | (OfficeRole::Reseller, true) => {
                return Err(OfficeRefusal::OtherOffice.into());
            }
            (OfficeRole::Clerk { .. }, _)
            | (OfficeRole::Scanner { .. }, true)
            | (OfficeRole::Reseller, false) => {}
        }
        let members = self.tables.offices.all::<Member>(office.0)?;
        if members.iter().any(|(_number, member)| member.name.eq_ignore_ascii_case(name)) {
            return Err(Refusal::AlreadyExists.into());
        }
        if members.len() >= MEMBERS_MAX {
            return Err(invalid_refusal(format!("an office has at most {MEMBERS_MAX} members: remove one")));
        }
        // All checks passed; no rejection past this point.
        self.numbers.id += 1;
        let until_ms = self.at.now_ms.saturating_add(INVITATION_LIFETIME_MS);
        let member = Member {
            number: self.numbers.id,
            name: name.to_owned(),
            role: role.clone(),
            invitation: invitation.map(|hash| HashedCredential { hash, until_ms }),
            keys: Vec::new(),
            permissions,
        };
        self.tables.offices.put_record(office.0, member.number.into(), &member)?;
        Ok(OfficeOutcome::Member(member.number).into())
    }

    fn sign_in(
        &mut self,
        office: OfficeId,
        number: u64,
        invitation: Option<u128>,
        key: u128,
    ) -> CommandResult {
        let now_ms = self.at.now_ms;
        let member = self.tables.offices.one::<Member>(office.0, number.into())?;
        let (mut member, until_ms) = match invitation {
            Some(hash) => {
                let invited = member
                    .filter(|member| member.invitation.is_some_and(|pass| pass.is_valid_for(hash, now_ms)));
                (invited.ok_or(OfficeRefusal::InvitationSpent)?, u64::MAX)
            }
            None => (
                member.ok_or_else(|| not_found_refusal("member"))?,
                now_ms.saturating_add(SIGN_IN_LIFETIME_MS),
            ),
        };
        // All checks passed; no rejection past this point.
        member.invitation = None;
        if member.keys.len() == MAX_KEYS_PER_MEMBER {
            member.keys.remove(0);
        }
        member.keys.push(HashedCredential { hash: key, until_ms });
        self.tables.offices.put_record(office.0, number.into(), &member)?;
        Ok(Outcome::Done)
    }
}
