//! The permissions that a restricted API key needs, and a harmless request that tests each one:
//! <https://docs.stripe.com/keys/permissions-reference>.
//!
//! A read permission is tested by listing one object. A write permission is tested on an object that cannot exist,
//! because no id of Stripe's contains `_marquee_`. Stripe rejects that request whatever the key, and with 403 if the key
//! lacks the permission.

use std::fmt;

use axum::http::{Method, StatusCode};
use futures_util::future::try_join_all;
use serde_json::Value;

use super::Stripe;
use crate::accounts::ACCOUNT_INVALID;
use crate::http::HttpResponse;
use crate::{AccountScope, GatewayError};

/// The use of Stripe for which a key needs a permission.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Need {
    Never,
    Always,
    Connect,
    /// Connect on a platform that cannot create v1 accounts. Only creating an account shows whether it can.
    AccountsV2,
    Rehearsal,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Access {
    Read,
    /// Includes read access.
    Write,
}

/// A row of the dashboard's form for restricted keys.
#[derive(Debug)]
pub(super) struct Permission {
    pub(super) resource: &'static str,
    pub(super) access: Access,
    pub(super) on_own_account: Need,
    pub(super) on_connected_accounts: Need,
    /// The beginnings of the paths, with their queries, that need the permission.
    paths: &'static [&'static str],
    test_path: &'static str,
    /// Empty for read access.
    test_body: &'static str,
}

pub(super) static PERMISSIONS: [Permission; 14] = [
    Permission {
        resource: "Payment Intents",
        access: Access::Write,
        on_own_account: Need::Always,
        on_connected_accounts: Need::Connect,
        paths: &["/v1/payment_intents"],
        test_path: "/v1/payment_intents/pi_marquee_check/cancel",
        test_body: "",
    },
    Permission {
        resource: "Charges and Refunds",
        access: Access::Write,
        on_own_account: Need::Always,
        on_connected_accounts: Need::Connect,
        paths: &["/v1/refunds"],
        test_path: "/v1/refunds",
        test_body: "payment_intent=pi_marquee_check",
    },
    Permission {
        resource: "Checkout Sessions",
        access: Access::Write,
        on_own_account: Need::Always,
        on_connected_accounts: Need::Connect,
        paths: &["/v1/checkout/sessions"],
        test_path: "/v1/checkout/sessions/cs_marquee_check/expire",
        test_body: "",
    },
    Permission {
        resource: "Payment Method Domains",
        access: Access::Write,
        on_own_account: Need::Always,
        on_connected_accounts: Need::Connect,
        paths: &["/v1/payment_method_domains"],
        test_path: "/v1/payment_method_domains/pmd_marquee_check/validate",
        test_body: "",
    },
    Permission {
        resource: "Disputes",
        access: Access::Read,
        on_own_account: Need::Always,
        on_connected_accounts: Need::Connect,
        paths: &["/v1/disputes"],
        test_path: "/v1/disputes?limit=1",
        test_body: "",
    },
    Permission {
        resource: "Events",
        access: Access::Read,
        on_own_account: Need::Always,
        on_connected_accounts: Need::Connect,
        paths: &["/v1/events"],
        test_path: "/v1/events?limit=1",
        test_body: "",
    },
    Permission {
        resource: "Balance Transaction Sources",
        access: Access::Read,
        on_own_account: Need::Never,
        on_connected_accounts: Need::Connect,
        paths: &["/v1/balance_transactions?"],
        test_path: "/v1/balance_transactions?limit=1&expand%5B%5D=data.source",
        test_body: "",
    },
    Permission {
        resource: "Balance",
        access: Access::Read,
        on_own_account: Need::Always,
        on_connected_accounts: Need::Connect,
        paths: &["/v1/balance_transactions"],
        test_path: "/v1/balance_transactions?limit=1",
        test_body: "",
    },
    Permission {
        resource: "Accounts",
        access: Access::Read,
        on_own_account: Need::Always,
        on_connected_accounts: Need::Never,
        paths: &["/v1/account"],
        test_path: "/v1/accounts?limit=1",
        test_body: "",
    },
    Permission {
        resource: "Accounts",
        access: Access::Write,
        on_own_account: Need::Connect,
        on_connected_accounts: Need::Never,
        paths: &["/v1/accounts"],
        test_path: "/v1/accounts",
        test_body: "account_token=ct_marquee_check",
    },
    Permission {
        resource: "Account Links",
        access: Access::Write,
        on_own_account: Need::Connect,
        on_connected_accounts: Need::Never,
        paths: &["/v1/account_links"],
        test_path: "/v1/account_links",
        test_body: "account=acct_marquee_check&type=account_onboarding",
    },
    Permission {
        resource: "Accounts v2",
        access: Access::Write,
        on_own_account: Need::AccountsV2,
        on_connected_accounts: Need::Never,
        paths: &["/v2/core/accounts", "/v2/core/account_links"],
        test_path: "/v2/core/accounts",
        test_body: r#"{"account_token":"accttok_marquee_check","configuration":{"merchant":{}}}"#,
    },
    Permission {
        resource: "Confirmation Tokens (client)",
        access: Access::Write,
        on_own_account: Need::Rehearsal,
        on_connected_accounts: Need::Rehearsal,
        paths: &["/v1/test_helpers/confirmation_tokens"],
        test_path: "/v1/test_helpers/confirmation_tokens",
        test_body: "payment_method=pm_marquee_check",
    },
    Permission {
        resource: "Webhook Endpoints",
        access: Access::Read,
        on_own_account: Need::Rehearsal,
        on_connected_accounts: Need::Never,
        paths: &["/v1/webhook_endpoints"],
        test_path: "/v1/webhook_endpoints?limit=1",
        test_body: "",
    },
];

/// The result of [`Stripe::check_key`].
#[derive(Debug)]
pub struct KeyCheck {
    /// The permissions that Stripe denied.
    pub missing: Vec<MissingPermission>,
    /// Whether Connect is set up, but has no account on which to test the permissions for connected accounts.
    pub needs_connected_account: bool,
}

/// A permission that the API key lacks.
#[derive(Debug)]
pub struct MissingPermission {
    /// Such as `read access to Disputes on connected accounts`.
    pub name: String,
    /// Stripe's explanation, which quotes the last characters of the key.
    pub message: String,
    /// Whether only a platform that must use Accounts v2 needs it.
    pub is_only_for_accounts_v2: bool,
}

impl Stripe {
    /// Tests every permission that a node needs, without changing anything at Stripe. Connect counts as set up if its
    /// webhook secret is set, or if Marquee has created a connected account.
    ///
    /// # Errors
    /// If Stripe rejects the key itself, or does not respond.
    pub async fn check_key(&self) -> Result<KeyCheck, GatewayError> {
        let (mut missing, account) =
            tokio::try_join!(self.missing_permissions(&[Need::Always]), self.find_seller_account())?;
        let has_connect = account.is_some() || self.connect_webhook_secret.is_some();
        let needs_connected_account = has_connect && account.is_none();
        if has_connect {
            missing.extend(self.missing_permissions(&[Need::Connect, Need::AccountsV2]).await?);
        }
        if let Some(account) = account {
            let seller = Self { scope: Some(AccountScope { account, fee_minor: 0 }), ..self.clone() };
            missing.extend(seller.missing_permissions(&[Need::Connect]).await?);
        }
        Ok(KeyCheck { missing, needs_connected_account })
    }

    /// Tests the permissions for these `needs`, on the account that this adapter acts on.
    pub(super) async fn missing_permissions(
        &self,
        needs: &[Need],
    ) -> Result<Vec<MissingPermission>, GatewayError> {
        let is_connected = self.scope.is_some();
        let needed = PERMISSIONS.iter().filter(|permission| needs.contains(&permission.need(is_connected)));
        let tests: Vec<_> = needed.map(|permission| self.test_permission(permission)).collect();
        Ok(try_join_all(tests).await?.into_iter().flatten().collect())
    }

    async fn test_permission(
        &self,
        permission: &Permission,
    ) -> Result<Option<MissingPermission>, GatewayError> {
        let method = match permission.access {
            Access::Read => Method::GET,
            Access::Write => Method::POST,
        };
        let response = self.send(method, permission.test_path, None, permission.test_body.to_owned()).await?;
        if response.status.is_success() {
            return Ok(None);
        }
        // Every rejection by Stripe has an error object, so another one means that the URL is wrong.
        let Some(Rejection { code, message }) = Rejection::read(&response) else {
            let message = format!("status {} is not a response of Stripe's API", response.status);
            return Err(GatewayError::refused("not_stripe", message));
        };
        let is_connected = self.scope.is_some();
        match response.status {
            StatusCode::UNAUTHORIZED => Err(GatewayError::Unauthorized { message }),
            // Stripe also responds with 403 for an unknown account, and if Connect is not enabled.
            StatusCode::FORBIDDEN if code == ACCOUNT_INVALID && is_connected => {
                Err(GatewayError::refused(ACCOUNT_INVALID, message))
            }
            StatusCode::FORBIDDEN if code != ACCOUNT_INVALID && code != "platform_account_required" => {
                Ok(Some(MissingPermission {
                    name: permission.describe(is_connected),
                    message,
                    is_only_for_accounts_v2: permission.need(is_connected) == Need::AccountsV2,
                }))
            }
            _ => Ok(None),
        }
    }

    /// Returns one of the newest connected accounts that Marquee created, preferably one that accepts charges.
    async fn find_seller_account(&self) -> Result<Option<String>, GatewayError> {
        let mut accounts = match self.list_accounts(None).await {
            Ok(page) => page.accounts,
            // The test of the permission for accounts reports the cause.
            Err(GatewayError::Refused { .. }) => return Ok(None),
            Err(error) => return Err(error),
        };
        accounts.retain(|(_account, organization)| organization.is_some());
        let accounts = accounts.into_iter().map(|(account, _organization)| account);
        Ok(accounts.max_by_key(|account| account.is_ready).map(|account| account.id))
    }

    /// Logs a 403 response with the permission that its request needs.
    pub(super) fn log_forbidden(&self, method: &Method, path: &str, response: &HttpResponse) {
        let Rejection { code, message } = Rejection::read(response).unwrap_or_default();
        let account = self.scope.as_ref().map(|scope| scope.account.as_str());
        let permission = Permission::for_request(method, path).map(|found| found.describe(account.is_some()));
        let path = path.split_once('?').map_or(path, |(path, _query)| path);
        if code == ACCOUNT_INVALID {
            tracing::warn!(account, path, reason = %message, "Stripe denied access to a connected account; check that it is still connected");
        } else {
            tracing::warn!(account, path, permission, reason = %message, "Stripe denied a request; grant the API key the permission, and check the key with `marquee doctor`");
        }
    }
}

impl Permission {
    /// Returns the first row that allows a request.
    pub(super) fn for_request(method: &Method, path: &str) -> Option<&'static Self> {
        PERMISSIONS.iter().find(|permission| {
            (method == Method::GET || permission.access == Access::Write)
                && permission.paths.iter().any(|start| path.starts_with(start))
        })
    }

    pub(super) const fn need(&self, is_connected: bool) -> Need {
        if is_connected { self.on_connected_accounts } else { self.on_own_account }
    }

    fn describe(&self, is_connected: bool) -> String {
        let scope = if is_connected { " on connected accounts" } else { "" };
        format!("{} access to {}{scope}", self.access, self.resource)
    }
}

impl fmt::Display for Access {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Read => "read",
            Self::Write => "write",
        })
    }
}

/// An error of either API version. Unlike a v1 error, a v2 error need not have a type.
#[derive(Default)]
struct Rejection {
    code: String,
    message: String,
}

impl Rejection {
    fn read(response: &HttpResponse) -> Option<Self> {
        let body: Value = response.json().ok()?;
        let error = body.get("error")?;
        let field = |name: &str| error[name].as_str().unwrap_or_default().to_owned();
        Some(Self { code: field("code"), message: field("message") })
    }
}
