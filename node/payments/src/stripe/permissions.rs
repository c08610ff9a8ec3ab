//! The permissions that a restricted API key needs, and a harmless probe for each kind of request:
//! <https://docs.stripe.com/keys/permissions-reference>.
//!
//! A probe that writes lacks a required value, or names an object that cannot exist, because no id of Stripe's contains
//! `_marquee_`. Stripe rejects that request whatever the key, and with 403 if the key lacks the permission.

use std::fmt;

use axum::http::{Method, StatusCode};
use futures_util::{FutureExt, StreamExt, TryStreamExt, stream};
use serde_json::Value;

use super::Stripe;
use crate::accounts::ACCOUNT_INVALID;
use crate::http::HttpResponse;
use crate::{AccountScope, GatewayError};

/// More concurrent probes would exceed the rate limit of test mode, which is 25 requests per second.
const PROBES_IN_FLIGHT_MAX: usize = 8;

/// The use of Stripe for which a key needs a permission.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Need {
    Never,
    Always,
    Connect,
    /// Connect on a platform that cannot create v1 accounts. Only creating an account shows whether it can.
    AccountsV2,
    /// No webhook secret is configured, so Marquee creates the endpoints.
    Endpoints,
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
    /// One for each kind of request that needs the permission.
    probes: &'static [Probe],
}

/// A request that changes nothing.
#[derive(Debug)]
struct Probe {
    method: Method,
    path: &'static str,
    body: &'static str,
}

impl Probe {
    const fn get(path: &'static str) -> Self {
        Self { method: Method::GET, path, body: "" }
    }

    const fn post(path: &'static str, body: &'static str) -> Self {
        Self { method: Method::POST, path, body }
    }

    /// Returns whether a request has the same method and path, apart from ids and the query.
    fn covers(&self, method: &Method, path: &str) -> bool {
        let own = path_segments(self.path);
        let other = path_segments(path);
        // Every id has a prefix such as `pi_`, unlike the `search` that can take its place.
        let is_same =
            |own: &str, other: &str| own == other || (own.contains("_marquee_") && other.contains('_'));
        self.method == *method
            && own.len() == other.len()
            && own.into_iter().zip(other).all(|(own, other)| is_same(own, other))
    }
}

fn path_segments(path: &str) -> Vec<&str> {
    path.split_once('?').map_or(path, |(path, _query)| path).split('/').collect()
}

pub(super) static PERMISSIONS: [Permission; 16] = [
    Permission {
        resource: "Payment Intents",
        access: Access::Write,
        on_own_account: Need::Always,
        on_connected_accounts: Need::Connect,
        probes: &[
            Probe::post("/v1/payment_intents/pi_marquee_check/cancel", ""),
            Probe::post("/v1/payment_intents", "amount=1000&currency=usd&payment_method=pm_marquee_check"),
            Probe::get("/v1/payment_intents?limit=1"),
            Probe::get("/v1/payment_intents/pi_marquee_check"),
            Probe::get("/v1/payment_intents/search?query=metadata%5B%27order%27%5D%3A%27marquee_check%27"),
        ],
    },
    Permission {
        resource: "Charges and Refunds",
        access: Access::Write,
        on_own_account: Need::Always,
        on_connected_accounts: Need::Connect,
        probes: &[
            Probe::post("/v1/refunds", "payment_intent=pi_marquee_check"),
            Probe::get("/v1/refunds?limit=1"),
            Probe::get("/v1/refunds/re_marquee_check"),
        ],
    },
    Permission {
        resource: "Checkout Sessions",
        access: Access::Write,
        on_own_account: Need::Always,
        on_connected_accounts: Need::Connect,
        probes: &[
            Probe::post("/v1/checkout/sessions/cs_marquee_check/expire", ""),
            // A payment needs line items.
            Probe::post("/v1/checkout/sessions", "mode=payment&client_reference_id=order_marquee_check"),
            Probe::get("/v1/checkout/sessions/cs_marquee_check"),
        ],
    },
    Permission {
        resource: "Payment Method Domains",
        access: Access::Write,
        on_own_account: Need::Always,
        on_connected_accounts: Need::Connect,
        probes: &[
            Probe::post("/v1/payment_method_domains/pmd_marquee_check/validate", ""),
            // Stripe might register any name, but not an empty one.
            Probe::post("/v1/payment_method_domains", "domain_name="),
        ],
    },
    Permission {
        resource: "Disputes",
        access: Access::Read,
        on_own_account: Need::Always,
        on_connected_accounts: Need::Connect,
        probes: &[Probe::get("/v1/disputes?limit=1"), Probe::get("/v1/disputes/dp_marquee_check")],
    },
    Permission {
        resource: "Events",
        access: Access::Read,
        on_own_account: Need::Always,
        on_connected_accounts: Need::Connect,
        probes: &[Probe::get("/v1/events?limit=1")],
    },
    Permission {
        resource: "Balance Transaction Sources",
        access: Access::Read,
        on_own_account: Need::Never,
        on_connected_accounts: Need::Connect,
        probes: &[Probe::get("/v1/balance_transactions?limit=1&expand%5B%5D=data.source")],
    },
    Permission {
        resource: "Balance",
        access: Access::Read,
        on_own_account: Need::Always,
        on_connected_accounts: Need::Connect,
        probes: &[
            Probe::get("/v1/balance_transactions?limit=1"),
            Probe::get("/v1/balance_transactions/txn_marquee_check"),
        ],
    },
    Permission {
        resource: "Basic Business Contact Information",
        access: Access::Read,
        on_own_account: Need::Always,
        on_connected_accounts: Need::Never,
        probes: &[Probe::get("/v1/account"), Probe::get("/v1/accounts/acct_marquee_check")],
    },
    Permission {
        resource: "Accounts",
        access: Access::Read,
        on_own_account: Need::Always,
        on_connected_accounts: Need::Never,
        probes: &[Probe::get("/v1/accounts?limit=1")],
    },
    Permission {
        resource: "Accounts",
        access: Access::Write,
        on_own_account: Need::Connect,
        on_connected_accounts: Need::Never,
        probes: &[Probe::post("/v1/accounts", "account_token=ct_marquee_check")],
    },
    Permission {
        resource: "Account Links",
        access: Access::Write,
        on_own_account: Need::Connect,
        on_connected_accounts: Need::Never,
        probes: &[Probe::post("/v1/account_links", "account=acct_marquee_check&type=account_onboarding")],
    },
    Permission {
        resource: "Accounts v2",
        access: Access::Write,
        on_own_account: Need::AccountsV2,
        on_connected_accounts: Need::Never,
        probes: &[
            Probe::post(
                "/v2/core/accounts",
                r#"{"account_token":"accttok_marquee_check","configuration":{"merchant":{}}}"#,
            ),
            Probe::post(
                "/v2/core/account_links",
                r#"{"account":"acct_marquee_check","use_case":{"type":"account_onboarding"}}"#,
            ),
        ],
    },
    Permission {
        resource: "Confirmation Tokens (client)",
        access: Access::Write,
        on_own_account: Need::Rehearsal,
        on_connected_accounts: Need::Rehearsal,
        probes: &[Probe::post("/v1/test_helpers/confirmation_tokens", "payment_method=pm_marquee_check")],
    },
    Permission {
        resource: "Webhook Endpoints",
        access: Access::Read,
        on_own_account: Need::Rehearsal,
        on_connected_accounts: Need::Never,
        probes: &[Probe::get("/v1/webhook_endpoints?limit=1")],
    },
    Permission {
        resource: "Webhook Endpoints",
        access: Access::Write,
        on_own_account: Need::Endpoints,
        on_connected_accounts: Need::Never,
        probes: &[
            Probe::post("/v1/webhook_endpoints/we_marquee_check", ""),
            Probe::post("/v1/webhook_endpoints", "url=no_marquee_check&enabled_events%5B%5D=refund.failed"),
            Probe { method: Method::DELETE, path: "/v1/webhook_endpoints/we_marquee_check", body: "" },
            Probe::get("/v1/webhook_endpoints?limit=1"),
        ],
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
        let mut needs = vec![Need::Always];
        if self.webhook_secret.expose().is_empty() {
            needs.push(Need::Endpoints);
        }
        let (mut missing, account) =
            tokio::try_join!(self.missing_permissions(&needs), self.find_seller_account())?;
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
        let mut tests = Vec::new();
        for permission in &PERMISSIONS {
            if needs.contains(&permission.need(is_connected)) {
                for probe in permission.probes {
                    tests.push(self.test_permission(permission, probe));
                }
            }
        }
        let results: Vec<Option<MissingPermission>> =
            stream::iter(tests).buffered(PROBES_IN_FLIGHT_MAX).try_collect::<Vec<_>>().boxed().await?;
        let mut missing: Vec<MissingPermission> = results.into_iter().flatten().collect();
        missing.dedup_by(|later, first| later.name == first.name);
        Ok(missing)
    }

    async fn test_permission(
        &self,
        permission: &Permission,
        probe: &Probe,
    ) -> Result<Option<MissingPermission>, GatewayError> {
        let response = self.send(probe.method.clone(), probe.path, None, probe.body.to_owned()).await?;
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
    /// Returns the first row with a probe for this kind of request.
    pub(super) fn for_request(method: &Method, path: &str) -> Option<&'static Self> {
        PERMISSIONS.iter().find(|permission| permission.probes.iter().any(|probe| probe.covers(method, path)))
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
