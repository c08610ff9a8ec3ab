//! Refunding all remaining dates of a purchase.

use marquee_cluster::audit_notes;
use marquee_compile_once::compile_once;
use marquee_ledger::cards::CreditSource;
use marquee_ledger::commerce::RefundCommand;
use marquee_ledger::{OrderId, RequestKey};
use marquee_state::organizations::Permission;

use super::{ActingAs, authorize_order, validate_reason};
use crate::selling::gift_cards::refund_to_credit;
use crate::{Problem, RequestContext, kinds};

/// Applies [`RefundCommand::Remaining`] to the purchase of an order. With `is_credit`, one new card takes the place of
/// the money.
///
/// # Errors
/// If the caller is not authorized or the reason is invalid; `not-booked` if no date remains.
#[compile_once]
pub async fn refund_remaining_dates(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrderId,
    reason: &str,
    is_credit: bool,
) -> Result<(), Problem> {
    authorize_order(context, id, ActingAs::Seller, &[Permission::Refund])?;
    let command =
        RefundCommand::Remaining { order: id, reason: validate_reason(reason)?, by: context.account_id() };
    let result = if is_credit {
        refund_to_credit(context, key, CreditSource::Refund(command)).await
    } else {
        context.selling().submit_refund(key, command).await.map_err(Problem::from)
    };
    match result {
        Ok(()) => {
            audit_notes::note_change(None, "all remaining dates".to_owned());
            Ok(())
        }
        Err(problem) if problem.code() == kinds::NOT_BOOKED.code => {
            Err(problem
                .detail("the purchase has no valid, unused ticket for a performance that has not started"))
        }
        Err(problem) => Err(problem),
    }
}
