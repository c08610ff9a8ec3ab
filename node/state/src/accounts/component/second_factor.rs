//! Applies the commands of two-factor authentication.

use marquee_ledger::AccountId;

use super::{ApplyContext, ApplyError};
use crate::accounts::command::{Outcome, Refusal};
use crate::accounts::entity::{Account, Credential};
use crate::accounts::second_factor::{CodeCheck, OneTimeCode, SecondFactor, SecondFactorAction};
use crate::accounts::tokens::SessionId;

impl ApplyContext<'_, '_> {
    pub(super) fn apply_second_factor_action(
        &mut self,
        id: AccountId,
        action: &SecondFactorAction,
    ) -> Result<Outcome, ApplyError> {
        let account = self.account(id)?;
        match action {
            SecondFactorAction::Enable { credential, secret, code, recovery, keep } => {
                let mut credential = self.checked_credential(id, Some(*credential))?;
                if credential.second_factor.is_some() {
                    return Err(Refusal::SecondFactorEnabled.into());
                }
                let mut factor = SecondFactor::new(*secret);
                if factor.consume(*code, self.now_ms) != CodeCheck::Accepted {
                    return Ok(Outcome::CodeWrong);
                }
                factor.recovery.clone_from(recovery);
                credential.second_factor = Some(factor);
                self.switch_second_factor(account, &credential, Some(*keep))
            }
            SecondFactorAction::Confirm(code) => {
                let is_right = self.consume_code(id, &mut self.checked_credential(id, None)?, *code)?;
                Ok(if is_right { Outcome::Noted } else { Outcome::CodeWrong })
            }
            SecondFactorAction::ReplaceRecoveryCodes { code, recovery } => {
                let mut credential = self.checked_credential(id, None)?;
                if !self.consume_code(id, &mut credential, *code)? {
                    return Ok(Outcome::CodeWrong);
                }
                if let Some(factor) = &mut credential.second_factor {
                    factor.recovery.clone_from(recovery);
                }
                self.tables.put_credential(id, &credential)?;
                self.save_account(account)
            }
            SecondFactorAction::Disable { credential, code, keep } => {
                let mut credential = self.checked_credential(id, Some(*credential))?;
                if !self.consume_code(id, &mut credential, *code)? {
                    return Ok(Outcome::CodeWrong);
                }
                credential.second_factor = None;
                self.switch_second_factor(account, &credential, Some(*keep))
            }
            SecondFactorAction::Reset => {
                let mut credential = self.checked_credential(id, None)?;
                credential.second_factor.take().ok_or(Refusal::NoSecondFactor)?;
                self.switch_second_factor(account, &credential, None)
            }
        }
    }

    /// Returns whether the code is correct, and stores that it was used or that it was wrong.
    pub(super) fn consume_code(
        &mut self,
        id: AccountId,
        credential: &mut Credential,
        code: OneTimeCode,
    ) -> Result<bool, ApplyError> {
        let factor = credential.second_factor.as_mut().ok_or(Refusal::NoSecondFactor)?;
        let checked = factor.consume(code, self.now_ms);
        if let CodeCheck::Locked { until_ms } = checked {
            return Err(Refusal::TooManyWrongCodes { wait_ms: until_ms - self.now_ms }.into());
        }
        self.tables.put_credential(id, credential)?;
        Ok(checked == CodeCheck::Accepted)
    }

    /// Stores a credential that has gained or lost its second factor. Ending the other sessions ensures that
    /// every session of an account with a second factor has presented a code.
    fn switch_second_factor(
        &mut self,
        mut account: Account,
        credential: &Credential,
        keep: Option<SessionId>,
    ) -> Result<Outcome, ApplyError> {
        account.has_second_factor = credential.second_factor.is_some();
        self.tables.put_credential(account.id, credential)?;
        self.end_all_sessions(account.id, keep)?;
        self.announce_roles(&account)?;
        self.save_account(account)
    }
}
