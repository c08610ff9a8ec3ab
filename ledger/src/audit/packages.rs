//! Verifies the rows of [packages](crate::packages).

use crate::change::SeatStatus;
use crate::packages::{Package, Renewal, RenewalStatus};
use crate::store::error::FatalError;
use crate::store::read::Reader;

pub(super) fn check_shares(package: &Package) -> Option<String> {
    let sums = package.shares.iter().map(|parts| parts.iter().sum::<i64>());
    let is_right = sums.eq(package.definition.prices.iter().map(|price| price.amount));
    (!is_right).then(|| format!("the shares of {} do not sum to its prices", package.id))
}

/// An open renewal may have lost seats, because staff can revive them. Any other must keep none.
pub(super) fn check_renewal(ledger: &Reader<'_>, renewal: &Renewal) -> Result<Option<String>, FatalError> {
    if renewal.status == RenewalStatus::Open {
        return Ok(None);
    }
    for kept in &renewal.kept {
        for seat in &kept.seats {
            if ledger.seat_owner(kept.performance, *seat)? == Some((SeatStatus::Killed, kept.kill)) {
                return Ok(Some(format!(
                    "{} is closed, but keeps seat {seat} of {}",
                    renewal.id, kept.performance
                )));
            }
        }
    }
    Ok(None)
}
