//! The amounts that a journal row adds to reports. Scans of the journal and a node's index both sum them.

use super::{Account, Channel, JournalRow, Method, TaxClass};
use crate::ids::{OrderId, OrganizationId};
use crate::pricing::Percent;

/// A pair of sums in one organization's books, in minor units.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Figure {
    /// Debits and credits.
    Line(Account, TaxClass),
    /// Net revenue and tax.
    Revenue(Channel, Method, TaxClass),
    /// Buyers' payments, and their refunds and chargebacks.
    Payment(Method),
    /// An order's balance on a write-off account, and zero.
    WriteOff(OrderId, Account),
    /// The money that the operator collected for the organization, and paid to it.
    OperatorDebt,
    /// The money that a host collected for a guest, and paid to it.
    HostDebt {
        /// The creditor.
        guest: OrganizationId,
        /// The debtor.
        host: OrganizationId,
    },
    /// Marks a gateway payment that was on the operator's account, or is too old to name its account. Both sums are zero.
    UnconnectedPayment,
}

impl JournalRow {
    /// Returns the row's amounts in the seller's own books, or else in its host's.
    #[must_use]
    pub fn figures(&self, is_own: bool) -> Vec<(Figure, [i64; 2])> {
        let sides = |amount: i64| [amount.max(0), amount.saturating_neg().max(0)];
        // An opening balance has neither an order nor lines.
        let is_collected = self.order().is_some() || self.lines().is_empty();
        let debt = |change: i64| if is_collected { [change, 0] } else { [0, -change] };
        let lines = if is_own { self.lines() } else { self.host_lines() };
        let mut figures = Vec::with_capacity(lines.len() + 4);
        figures.extend(lines.iter().map(|line| (Figure::Line(line.account, line.tax), sides(line.amount))));
        if let Some((guest, host)) = self.seller().organization.zip(self.seller().host) {
            let payable = self.host_lines().into_iter().filter(|line| line.account == Account::DueToGuests);
            figures.extend(payable.map(|line| (Figure::HostDebt { guest, host }, debt(-line.amount))));
        }
        if is_own && self.due_from_operator() != 0 {
            figures.push((Figure::OperatorDebt, debt(self.due_from_operator())));
        }
        let Some(order) = self.order().filter(|_order| is_own) else { return figures };
        for (method, rate, amount) in self.revenue() {
            figures.push((Figure::Revenue(order.channel, method, rate), [amount.net, amount.tax]));
        }
        for (method, amount) in self.payments() {
            figures.push((Figure::Payment(method), sides(amount)));
            if method == Method::Gateway && !order.is_connected {
                figures.push((Figure::UnconnectedPayment, [0, 0]));
            }
        }
        for line in lines {
            if matches!(line.account, Account::BadDebts | Account::ForfeitedRefunds) {
                figures.push((Figure::WriteOff(order.id, line.account), [line.amount, 0]));
            }
        }
        figures
    }
}

impl Figure {
    /// Returns whether reports sum the figure from the journal's start.
    #[must_use]
    pub const fn is_balance(self) -> bool {
        matches!(
            self,
            Self::OperatorDebt
                | Self::HostDebt { .. }
                | Self::UnconnectedPayment
                | Self::Line(Account::StoredValue, _)
        )
    }

    /// Appends a compact form to a key of a node's local index, whose format must change if this one does.
    pub fn write_key(self, key: &mut Vec<u8>) {
        match self {
            Self::Line(account, rate) => {
                key.extend([0, account as u8]);
                write_rate(rate, key);
            }
            Self::Revenue(channel, method, rate) => {
                key.extend([1, channel as u8, method as u8]);
                write_rate(rate, key);
            }
            Self::Payment(method) => key.extend([2, method as u8]),
            Self::WriteOff(order, account) => {
                key.push(3);
                key.extend(order.0.to_be_bytes());
                key.push(account as u8);
            }
            Self::OperatorDebt => key.push(4),
            Self::HostDebt { guest, host } => {
                key.push(5);
                key.extend(guest.0.to_be_bytes());
                key.extend(host.0.to_be_bytes());
            }
            Self::UnconnectedPayment => key.push(6),
        }
    }

    /// Removes the result of [`write_key`](Self::write_key) from the start of `key`. Returns `None` for other bytes.
    pub fn read_key(key: &mut &[u8]) -> Option<Self> {
        const CHANNELS: &[Channel] =
            &[Channel::Online, Channel::BoxOffice, Channel::Branch, Channel::Reseller];
        Some(match take::<1>(key)? {
            [0] => Self::Line(take_variant(key, Account::ALL)?, take_rate(key)?),
            [1] => {
                Self::Revenue(take_variant(key, CHANNELS)?, take_variant(key, Method::ALL)?, take_rate(key)?)
            }
            [2] => Self::Payment(take_variant(key, Method::ALL)?),
            [3] => Self::WriteOff(OrderId(take_id(key)?), take_variant(key, Account::ALL)?),
            [4] => Self::OperatorDebt,
            [5] => {
                Self::HostDebt { guest: OrganizationId(take_id(key)?), host: OrganizationId(take_id(key)?) }
            }
            [6] => Self::UnconnectedPayment,
            _ => return None,
        })
    }
}

fn write_rate(rate: TaxClass, key: &mut Vec<u8>) {
    match rate {
        TaxClass::None => key.push(0),
        TaxClass::NotRecorded => key.push(1),
        TaxClass::Rate(percent) => {
            key.push(2);
            key.extend(percent.0.to_be_bytes());
        }
    }
}

fn take_rate(key: &mut &[u8]) -> Option<TaxClass> {
    match take::<1>(key)? {
        [0] => Some(TaxClass::None),
        [1] => Some(TaxClass::NotRecorded),
        [2] => Some(TaxClass::Rate(Percent(u32::from_be_bytes(take(key)?)))),
        _ => None,
    }
}

fn take_variant<T: Copy>(key: &mut &[u8], variants: &[T]) -> Option<T> {
    variants.get(usize::from(take::<1>(key)?[0])).copied()
}

fn take_id(key: &mut &[u8]) -> Option<u128> {
    take(key).map(u128::from_be_bytes)
}

fn take<const N: usize>(key: &mut &[u8]) -> Option<[u8; N]> {
    let (first, rest) = key.split_first_chunk::<N>()?;
    *key = rest;
    Some(*first)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn figures_round_trip_through_a_key() {
        let mut figures = vec![
            Figure::WriteOff(OrderId(7), Account::BadDebts),
            Figure::OperatorDebt,
            Figure::HostDebt { guest: OrganizationId(1), host: OrganizationId(2) },
            Figure::UnconnectedPayment,
        ];
        for rate in [TaxClass::None, TaxClass::NotRecorded, TaxClass::Rate(Percent(88_750))] {
            figures.extend(Account::ALL.iter().map(|account| Figure::Line(*account, rate)));
            for channel in [Channel::Online, Channel::BoxOffice, Channel::Branch, Channel::Reseller] {
                figures.push(Figure::Revenue(channel, Method::Card, rate));
            }
        }
        figures.extend(Method::ALL.iter().copied().map(Figure::Payment));
        let mut key = Vec::new();
        figures.iter().for_each(|figure| figure.write_key(&mut key));
        let mut rest = key.as_slice();
        assert_eq!(std::iter::from_fn(|| Figure::read_key(&mut rest)).collect::<Vec<_>>(), figures);
    }
}
