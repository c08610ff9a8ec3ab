//! The record of money. Requires feature level 15.
//!
//! Commands write [`Transaction`]s, and reports only sum them. A transaction has charges, which change what the buyer
//! owes, and movements, which are money through one tender. A [`Purchase`] holds their running totals by line and by
//! payment. One pure function, [`plan`](fn@plan), decides every change.

pub(crate) mod amount;
pub(crate) mod commit;
mod conversion;
pub mod currency;
mod import;
mod imported_tax;
mod invoices;
pub mod owed_refunds;
mod payments;
pub mod plan;
mod purchase;
pub mod quote;
mod settlement;
mod state;
mod transaction;
mod view;

pub use self::amount::Amount;
pub(crate) use self::amount::spread;
pub use self::owed_refunds::{OwedRefund, granting_orders, owed_refunds};
pub(crate) use self::payments::read_amount_due;
pub use self::plan::{ChangeContext, EXCHANGE_REFUND_REASON, Plan, PurchaseChange, plan};
pub(crate) use self::plan::{Draft, Effect, LineId, PlannedRefund, TicketIndex};
pub use self::purchase::{Line, OrderAccount, Payment, Purchase};
pub use self::settlement::{PaymentReversal, RefundsPayment, TillSettlement};
pub use self::state::PurchaseState;
pub(crate) use self::state::{read_account, read_other_orders, read_purchase};
pub(crate) use self::transaction::OrderReference;
pub use self::transaction::{
    Balances, Charge, ChargeKind, Initiator, Item, Movement, Seller, Tender, Transaction, TransactionCause,
};
pub use self::view::{PurchaseView, RefundPreview};
