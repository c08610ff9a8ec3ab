//! The sandbox's connected accounts, and the ownership of its records.

use std::borrow::Cow;

use super::{SandboxState, constant_time_eq};
use crate::AccountScope;
use crate::sandbox::records::{IntentRecord, Rejection, url_origin};
use crate::sandbox::wire::{
    ACCOUNTS_PAGE_SIZE, AccountState, AccountView, ConnectedView, EventPayload, LinkView,
};

/// A stored connected account.
pub(super) struct AccountRecord {
    status: AccountState,
    organization: Option<String>,
    /// The redirect target of the latest onboarding link.
    return_url: Option<String>,
}

impl SandboxState {
    /// Creates an account, or returns the one already created with `key`.
    pub(in crate::sandbox) fn create_account(
        &mut self,
        key: &str,
        organization: &str,
    ) -> Result<AccountView, Rejection> {
        let number = self.accounts.number_for_key(key).unwrap_or_else(|| {
            if self.accounts.next_to_evict().is_some() {
                self.accounts.remove_oldest();
            }
            let organization = (!organization.is_empty()).then(|| organization.to_owned());
            self.accounts.push(
                key.into(),
                AccountRecord { status: AccountState::Onboarding, organization, return_url: None },
            )
        });
        self.account(&format!("acct_{}_{number}", self.setup.run))
    }

    pub(in crate::sandbox) fn account(&self, id: &str) -> Result<AccountView, Rejection> {
        let found = match self.parse_id_number("acct", id) {
            Some(number) => {
                self.accounts.get(number).map(|record| (record.status, record.organization.clone()))
            }
            // Organizations keep their accounts when a demo restarts.
            None => id.starts_with("acct_").then_some((AccountState::Ready, None)),
        };
        match found {
            None | Some((AccountState::Disconnected, _)) => Err(Rejection::AccountInvalid),
            Some((status, organization)) => Ok(AccountView { id: id.to_owned(), status, organization }),
        }
    }

    /// Returns a page of the accounts that are not disconnected, oldest first.
    pub(in crate::sandbox) fn accounts_after(&self, after: Option<&str>) -> Vec<AccountView> {
        let last = after.and_then(|id| self.parse_id_number("acct", id));
        (last.map_or(0, |number| number.saturating_add(1))..self.accounts.next_number())
            .filter_map(|number| self.account(&format!("acct_{}_{number}", self.setup.run)).ok())
            .take(ACCOUNTS_PAGE_SIZE)
            .collect()
    }

    pub(in crate::sandbox) fn onboarding_link(
        &mut self,
        id: &str,
        return_url: String,
    ) -> Result<LinkView, Rejection> {
        url_origin(&return_url).ok_or(Rejection::InvalidReturnUrl)?;
        self.account(id)?;
        // An account from before a restart has nothing left to set up.
        let Some(number) = self.parse_id_number("acct", id) else { return Ok(LinkView { url: return_url }) };
        self.accounts.get_mut(number).ok_or(Rejection::AccountInvalid)?.return_url = Some(return_url);
        Ok(LinkView {
            url: format!("{}/accounts/{id}/{}", self.setup.pages, self.page_token("account", number)),
        })
    }

    /// Returns the redirect target of an account's onboarding page if `token` is valid.
    pub(in crate::sandbox) fn onboarding_return_url(&self, id: &str, token: &str) -> Option<String> {
        self.account(id).ok()?;
        let number = self.parse_id_number("acct", id)?;
        let genuine = constant_time_eq(token.as_bytes(), self.page_token("account", number).as_bytes());
        self.accounts.get(number).filter(|_record| genuine)?.return_url.clone()
    }

    pub(in crate::sandbox) fn set_account_status(
        &mut self,
        now_ms: i64,
        id: &str,
        status: AccountState,
    ) -> Result<AccountView, Rejection> {
        let number = self.parse_id_number("acct", id).ok_or(Rejection::AccountInvalid)?;
        let record = self.accounts.get_mut(number).ok_or(Rejection::AccountInvalid)?;
        record.status = status;
        let view = AccountView { id: id.to_owned(), status, organization: record.organization.clone() };
        self.emit_event(now_ms, EventPayload::Account(view.clone()));
        Ok(view)
    }

    /// Rejects a charge on an account that is not ready, or with a fee above its amount.
    pub(super) fn check_charge_scope(
        &self,
        scope: &AccountScope,
        amount_minor: i64,
    ) -> Result<(), Rejection> {
        if self.account(&scope.account)?.status != AccountState::Ready {
            return Err(Rejection::AccountNotReady);
        }
        if (0..=amount_minor).contains(&scope.fee_minor) { Ok(()) } else { Err(Rejection::InvalidAmount) }
    }

    /// Rejects the id of another account's intent, refund or dispute as if it did not exist.
    pub(in crate::sandbox) fn check_owner(&self, account: Option<&str>, id: &str) -> Result<(), Rejection> {
        if let Some(refund) = self.parse_id_number("re", id).and_then(|number| self.refunds.get(number)) {
            return if refund.account.as_deref() == account { Ok(()) } else { Err(Rejection::NoSuchRefund) };
        }
        let (intent, rejection) = if let Some(number) = self.parse_id_number("dp", id) {
            (Some(number), Rejection::NoSuchDispute)
        } else {
            (self.parse_id_number("pi", id), Rejection::NoSuchIntent)
        };
        match intent.and_then(|number| self.intents.get(number)) {
            Some(record) if record.account() != account => Err(rejection),
            Some(_) | None => Ok(()),
        }
    }

    /// Returns the connected account on which an event happened.
    pub(super) fn event_account(&self, subject: &EventPayload) -> Option<String> {
        let intent = match subject {
            EventPayload::Intent(view) => &view.id,
            EventPayload::Refund(view) => {
                return self.refunds.get(self.parse_id_number("re", &view.id)?)?.account.clone();
            }
            EventPayload::Dispute(view) => &view.intent,
            EventPayload::Account(view) => return Some(view.id.clone()),
        };
        self.intents.get(self.intent_number(intent).ok()?)?.account().map(str::to_owned)
    }
}

impl IntentRecord {
    fn account(&self) -> Option<&str> {
        self.scope.as_ref().map(|scope| scope.account.as_str())
    }

    pub(super) fn connected_view(&self) -> Option<Box<ConnectedView>> {
        let scope = self.scope.as_ref()?;
        let fee = i128::from(scope.fee_minor);
        let total = i128::from(self.amount_minor);
        let returned = (fee * i128::from(self.refunded_with_fee_minor) + total / 2) / total;
        Some(Box::new(ConnectedView {
            account: scope.account.clone(),
            fee_minor: scope.fee_minor,
            fee_refunded_minor: i64::try_from(returned).unwrap_or(scope.fee_minor),
        }))
    }
}

/// Makes an idempotency key unique to its account. No header value contains the separator.
pub(in crate::sandbox) fn scoped_key<'k>(scope: Option<&AccountScope>, key: &'k str) -> Cow<'k, str> {
    scope.map_or(Cow::Borrowed(key), |scope| Cow::Owned(format!("{}\n{key}", scope.account)))
}
