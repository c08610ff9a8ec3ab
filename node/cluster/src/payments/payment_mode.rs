//! The record that shows whether an installation has only ever used test payments.
//!
//! **Architecture invariant**: only `marquee init` writes [`PaymentMode::Sandbox`], and the record leaves that mode
//! before any node uses a live key. `marquee go-live` deletes sales only from an installation in that mode.

use bytes::Bytes;
use marquee_compile_once::compile_once;
use marquee_ledger::orders::order::PaymentStatus;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{FatalError, Order, OrderId};
use marquee_state::directory::{DIRECTORY_GROUP, NamedRecord};
use marquee_state::partition::Partition;
use marquee_state::sandbox::PAYMENT_MODE_RECORD;
use serde::{Deserialize, Serialize};

use crate::queries::ReadQuery;
use crate::remote_query;
use crate::replica::{Failure, Replica, Snapshot};
use crate::settings::SettingsError;

/// The reason why an installation with [gateway payments](has_gateway_payments) must keep its gateway.
pub const GATEWAY_IN_USE: &str = "this installation has Stripe payments, whose refunds and disputes need the gateway; \
    keep cluster.payments.gateway = \"stripe\"";
/// Number of orders read at a time.
const ORDER_BATCH_SIZE: usize = 200;

/// The reason why a running cluster cannot change its gateway or the mode of its keys.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum GatewayRejection {
    /// Only `marquee go-live` can end the sandbox mode.
    #[error(
        "this installation may have sandbox sales, so it cannot go live while it runs; stop the node, put the \
         live keys or gateway = \"none\" in its configuration file, and run `marquee go-live`"
    )]
    SandboxSales,
    /// A live installation cannot take test payments.
    #[error(
        "this installation is live, so test orders would stay in its books; use live keys or \
         gateway = \"none\" in cluster.payments, and test on a separate installation"
    )]
    AlreadyLive,
    /// Existing payments need the gateway.
    #[error("{}", GATEWAY_IN_USE)]
    InUse,
}

/// The payments that an installation's data can contain.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PaymentMode {
    /// A live key may have been used.
    Unknown,
    /// No node has used a live key.
    Sandbox,
    /// The sandbox data is partly deleted, so the node must not start.
    GoingLive,
    /// A live key is in use, and test payments are rejected.
    Live,
    /// Like [`Self::Live`], but the gateway is turned off, and no order depends on one.
    WithoutGateway,
}

impl PaymentMode {
    /// Decodes the record. A missing one means [`Self::Unknown`].
    #[must_use]
    pub fn from_record(record: &NamedRecord) -> Self {
        let known = [Self::Sandbox, Self::GoingLive, Self::Live, Self::WithoutGateway];
        known.into_iter().find(|mode| record.value == mode.encode()).unwrap_or(Self::Unknown)
    }

    /// Writes this mode over the record with `version`.
    ///
    /// # Errors
    /// If the directory does not respond, or the record has another version.
    #[compile_once]
    pub async fn store(self, replica: &Replica, version: u64) -> Result<(), Failure> {
        let is_stored = replica.put_named_record(PAYMENT_MODE_RECORD, version, self.encode()).await?;
        if is_stored { Ok(()) } else { Err(Failure::OutcomeUnknown) }
    }

    const fn encode(self) -> Bytes {
        let name = match self {
            Self::Unknown => "unknown",
            Self::Sandbox => "sandbox",
            Self::GoingLive => "going-live",
            Self::Live => "live",
            Self::WithoutGateway => "without-gateway",
        };
        Bytes::from_static(name.as_bytes())
    }
}

/// Gives up the sandbox mode, because a live key can come into use without a check. Reads this node's replica of the
/// directory, so it is meant for an installation's only node.
///
/// # Errors
/// If the directory does not respond.
#[compile_once]
pub async fn forget_sandbox_mode(replica: &Replica) -> Result<(), Failure> {
    let Some(directory) = replica.context().replica(DIRECTORY_GROUP) else { return Ok(()) };
    let record = directory.snapshot()?.directory().named_record(PAYMENT_MODE_RECORD)?;
    if PaymentMode::from_record(&record) == PaymentMode::Sandbox {
        PaymentMode::Unknown.store(replica, record.version).await?;
    }
    Ok(())
}

/// Returns whether a real gateway has charged an order, or may still do so. Reads every order if there is none.
///
/// # Errors
/// If storage fails.
pub fn has_gateway_payments(ledger: &Reader<'_>) -> Result<bool, FatalError> {
    let is_charged = |order: &Order| {
        order.choice.gateway == "stripe"
            && !matches!(order.payment, PaymentStatus::Free | PaymentStatus::Declined { .. })
    };
    let mut after = OrderId(0);
    loop {
        let orders = ledger.orders_after(after, ORDER_BATCH_SIZE)?;
        let Some(last) = orders.last() else { return Ok(false) };
        if orders.iter().any(is_charged) {
            return Ok(true);
        }
        after = last.id;
    }
}

/// Runs [`has_gateway_payments`] on a group.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct HasGatewayPaymentsQuery;

remote_query!(HasGatewayPayments(HasGatewayPaymentsQuery));

impl ReadQuery for HasGatewayPaymentsQuery {
    type Answer = bool;

    const READS_MANY: bool = true;

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<bool, Failure> {
        Ok(has_gateway_payments(&state.ledger()?)?)
    }
}

/// Checks that a running cluster may get a live key, and records that unless `is_plan`.
pub(crate) async fn admit_live_key(replica: &Replica, is_plan: bool) -> Result<(), SettingsError> {
    let record = replica.context().named_record(PAYMENT_MODE_RECORD).await?;
    let mode = PaymentMode::from_record(&record);
    require_no_sandbox_sales(replica, mode)?;
    if !is_plan && !matches!(mode, PaymentMode::Unknown | PaymentMode::Live) {
        PaymentMode::Live.store(replica, record.version).await?;
    }
    Ok(())
}

/// Checks that a running cluster may turn its gateway off, and records that unless `is_plan`.
pub(crate) async fn admit_no_gateway(replica: &Replica, is_plan: bool) -> Result<(), SettingsError> {
    let context = replica.context();
    let record = context.named_record(PAYMENT_MODE_RECORD).await?;
    let mode = PaymentMode::from_record(&record);
    if mode == PaymentMode::WithoutGateway && context.settings().cluster.payments.is_off() {
        return Ok(());
    }
    require_no_sandbox_sales(replica, mode)?;
    let selling = replica.selling_groups();
    let view = context.views.current();
    for group in view.groups().values() {
        if group.is_written_off() {
            continue;
        }
        match context.query_owner(group.id, Partition::Here, HasGatewayPaymentsQuery).await {
            Ok(true) => return Err(GatewayRejection::InUse.into()),
            Err(failure) if selling.contains(&group.id) => return Err(failure.into()),
            // A box office without venues may never respond again.
            Ok(false) | Err(_) => {}
        }
    }
    if !is_plan {
        PaymentMode::WithoutGateway.store(replica, record.version).await?;
    }
    Ok(())
}

/// A running cluster can leave the sandbox mode only while it has no venue, because a sale could otherwise follow the
/// check.
fn require_no_sandbox_sales(replica: &Replica, mode: PaymentMode) -> Result<(), SettingsError> {
    let catalog = replica.catalog_cache().read();
    let is_in_use = catalog.venues_all().next().is_some()
        || catalog.organizations().all().any(|organization| organization.payout_account.is_some());
    if is_in_use && matches!(mode, PaymentMode::Sandbox | PaymentMode::GoingLive) {
        return Err(GatewayRejection::SandboxSales.into());
    }
    Ok(())
}

/// Checks that a running cluster may replace its live key with test payments.
///
/// # Errors
/// If the installation has gone live, or the directory does not respond.
#[compile_once]
pub async fn admit_test_payments(replica: &Replica) -> Result<(), SettingsError> {
    let record = replica.context().named_record(PAYMENT_MODE_RECORD).await?;
    if matches!(PaymentMode::from_record(&record), PaymentMode::Live | PaymentMode::WithoutGateway) {
        return Err(GatewayRejection::AlreadyLive.into());
    }
    Ok(())
}
