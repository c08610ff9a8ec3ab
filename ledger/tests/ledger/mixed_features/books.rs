//! The bookkeeper's own sums of the transactions, from feature level 15 on.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use marquee_ledger::accounting::{JournalRow, JournalSelection, TaxClass};
use marquee_ledger::money::{Amount, ChargeKind, Tender, Transaction, TransactionCause};
use marquee_ledger::orders::order::{GatewayRefundState, OrderStatus, TicketStatus};
use marquee_ledger::pricing::{LineKind, LineRefund, Percent};
use marquee_ledger::reports::sales_totals::Day;
use marquee_ledger::{Order, OrderId};

use super::oracle::Invariant;
use super::policy::{ChainHistory, Intent};
use super::prices::TicketOffer;
use super::receipts::TaxShares;
use super::reports::{ByRate, local_day};
use super::rounding::{WHOLE, divide};
use super::steps::cancellations::Cancellations;
use super::world::World;
use crate::fixture::{TestLedger, VENUE};

/// A rollback resets the books along with the ledger.
#[derive(Clone, Default)]
pub(crate) struct Books {
    pub(super) orders: BTreeMap<OrderId, OrderBooks>,
    /// By the first order of each chain of exchanges.
    pub(super) chains: BTreeMap<OrderId, ChainHistory>,
    /// The charges less open chargebacks, by local day.
    pub(super) days: BTreeMap<Day, i64>,
    /// The same for imported orders, which an undo removes from all days.
    pub(super) imported_days: BTreeMap<OrderId, Vec<(Day, i64)>>,
    pub(super) transactions: Vec<Transaction>,
    pub(super) last_row: u64,
    /// The amounts of each order's documents at the upgrade.
    pub(super) older_bills: BTreeMap<OrderId, ByRate>,
    /// By order and refund number.
    pub(super) refund_tax: BTreeMap<(OrderId, usize), TaxShares>,
    /// The amount and tax of each earlier refund that the last command paid.
    pub(super) paid_refunds: Vec<(i64, TaxShares)>,
    /// The cancellations at each refund that the last command requested before it canceled more of the chain.
    pub(super) batch_cancellations: BTreeMap<(OrderId, usize), Cancellations>,
    /// The money that statements brought to the bank account, by reference.
    pub(super) statements: BTreeMap<String, i64>,
}

#[derive(Clone)]
pub(crate) struct OrderBooks {
    pub(super) order: Order,
    pub(super) lines: Vec<LineBooks>,
    pub(super) tickets: Vec<TicketOffer>,
    /// The tickets whose use of a code the seller has returned.
    pub(super) returned_uses: BTreeSet<usize>,
    /// The amount that cancellations have retained since the upgrade, less exchange fees that a recovery could not collect.
    pub(super) fees: i64,
    /// The reductions since the upgrade, including those of lines that were reversed later.
    pub(super) reduced: i64,
    /// The refunds that were written off since the last rollback, and still are.
    pub(super) later_write_offs: i64,
    pub(super) money: BTreeMap<Tender, i64>,
    pub(super) balances: OpenBalances,
    /// The charges at the upgrade of an order without lines, which predates the journal.
    pub(super) unjournaled: i64,
    /// The expected charges for exchanged imported tickets, split at their performance's rate.
    pub(super) exchanged_imports: ByRate,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct OpenBalances {
    pub(super) receivable: i64,
    pub(super) charged_back: i64,
    pub(super) owed: i64,
    pub(super) bad_debt: i64,
    pub(super) forfeited: i64,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct LineBooks {
    pub(super) ticket: Option<usize>,
    pub(super) rate: TaxClass,
    pub(super) refund: LineRefund,
    /// Whether this is the ticket's own line, and not one of its fees.
    pub(super) is_ticket: bool,
    pub(super) is_add_on: bool,
    /// Refunds that name no ticket, and so count against the next one that is canceled.
    pub(super) unassigned: i64,
    /// Such refunds that a rebooked exchange has carried over from the replaced lines. They stay with this line.
    pub(super) carried: i64,
    /// The retained part that repays the discount of a group's other tickets. It comes back with the last of them.
    pub(super) withheld: i64,
    /// The open amount at the line's reversal, after unassigned refunds have moved to it.
    pub(super) reversed: i64,
    pub(super) price: Amount,
    pub(super) is_sold: bool,
    /// Whether a command other than a recovery has reversed the line since the last rollback.
    pub(super) has_ended_since_rollback: bool,
    /// Whether a chargeback reversed the line, and the purchase has had a lost dispute ever since.
    pub(super) is_charged_back: bool,
    /// The part of the line that this chargeback took.
    pub(super) taken: i64,
    /// The sum of the line's charges.
    pub(super) open: Amount,
    /// The open amount when the line was last sold, or else its price.
    pub(super) value: i64,
}

impl OrderBooks {
    pub(super) fn new(order: Order) -> Self {
        let line = |ticket, rate, refund, price: Amount| LineBooks {
            ticket,
            rate,
            refund,
            is_ticket: true,
            is_add_on: false,
            unassigned: 0,
            carried: 0,
            withheld: 0,
            reversed: 0,
            taken: 0,
            price,
            is_sold: false,
            has_ended_since_rollback: false,
            is_charged_back: false,
            open: Amount::ZERO,
            value: price.gross(),
        };
        let mut lines = Vec::new();
        for ordered in order.lines() {
            let rate = ordered.tax_rate.map_or(TaxClass::None, TaxClass::Rate);
            lines.push(LineBooks {
                is_ticket: matches!(ordered.kind, LineKind::Ticket(_)),
                is_add_on: ordered.add_on().is_some(),
                ..line(ordered.ticket(), rate, ordered.refund, Amount::new(ordered.net, ordered.tax))
            });
        }
        for (index, ticket) in order.tickets.iter().enumerate().filter(|_ticket| order.pricing.is_none()) {
            let price = Amount::new(ticket.place.price, 0);
            lines.push(line(Some(index), TaxClass::NotRecorded, LineRefund::ByPolicy, price));
        }
        let (tickets, returned_uses, money, balances, exchanged_imports) = Default::default();
        Self {
            order,
            lines,
            tickets,
            returned_uses,
            fees: 0,
            reduced: 0,
            later_write_offs: 0,
            money,
            balances,
            unjournaled: 0,
            exchanged_imports,
        }
    }

    pub(super) const fn was_booked(&self) -> bool {
        matches!(self.order.status, OrderStatus::Booked | OrderStatus::Cancelled)
    }

    /// Returns the price and the open amount of a ticket with its fees.
    pub(super) fn ticket_amounts(&self, ticket: usize) -> [i64; 2] {
        let lines = self.lines.iter().filter(|line| line.ticket == Some(ticket));
        lines.fold([0; 2], |[price, open], line| [price + line.price.gross(), open + line.open.gross()])
    }

    /// Returns the owed refunds that no gateway is working on.
    pub(super) fn debts(&self) -> i64 {
        self.order.debts().iter().map(|debt| debt.amount).sum()
    }

    pub(super) fn open(&self) -> i64 {
        self.lines.iter().map(|line| line.open.gross()).sum()
    }

    pub(super) fn held(&self, tenders: &[Tender]) -> i64 {
        tenders.iter().filter_map(|tender| self.money.get(tender)).sum()
    }

    pub(super) fn net_revenue(&self) -> i64 {
        self.money.values().sum::<i64>() + self.balances.receivable - self.balances.owed
    }

    /// Returns the part of the charges that neither money nor an open balance explains.
    pub(super) fn unexplained(&self) -> i64 {
        let OpenBalances { receivable, charged_back, owed, bad_debt, forfeited } = self.balances;
        self.open() + forfeited + owed
            - bad_debt
            - receivable
            - charged_back
            - self.money.values().sum::<i64>()
    }

    /// Returns the imported tickets that a transaction exchanges, each with its open amount before that.
    fn imports_exchanged_by(&self, transaction: &Transaction) -> BTreeMap<usize, i64> {
        let reversals = transaction.charges.iter().filter(|charge| charge.kind == ChargeKind::Reversal);
        let open = |line: &LineBooks| if line.is_sold { line.open.gross() } else { line.price.gross() };
        reversals
            .filter_map(|charge| Some(usize::from(charge.line?.0)))
            .filter(|index| self.order.is_imported() && self.order.exchanged_for(*index).is_some())
            .map(|index| (index, open(&self.lines[index])))
            .collect()
    }

    /// Adds a transaction. Returns whether each charge has its line's rate, or the performance's `rate` if it exchanges
    /// an imported ticket.
    pub(super) fn add(&mut self, transaction: &Transaction, intent: Intent, rate: Option<Percent>) -> bool {
        let is_unassigned = matches!(
            intent,
            Intent::Gateway(GatewayRefundState::Refunded) | Intent::Recovers | Intent::PaysDroppedRefund
        );
        let mut has_rates = true;
        let exchanged = self.imports_exchanged_by(transaction);
        for charge in &transaction.charges {
            if let Some((index, _item)) = charge.line {
                let line = &mut self.lines[usize::from(index)];
                let gross = charge.amount.gross();
                if charge.kind == ChargeKind::Reversal {
                    line.is_charged_back = transaction.cause == TransactionCause::Dispute;
                    line.reversed = line.open.gross();
                    line.has_ended_since_rollback = intent != Intent::Recovers;
                    self.reduced += line.price.gross() - line.reversed;
                } else if charge.kind == ChargeKind::Reduction
                    && is_unassigned
                    && transaction.cause == TransactionCause::Exchange
                {
                    line.carried -= gross;
                } else if charge.kind == ChargeKind::Reduction && (is_unassigned || gross > 0) {
                    line.unassigned = (line.unassigned - gross).max(0);
                } else if charge.kind == ChargeKind::Retained
                    && transaction.cause == TransactionCause::Cancellation
                {
                    self.fees += gross;
                }
                if line.is_charged_back
                    && transaction
                        .charges
                        .iter()
                        .any(|other| other.line == charge.line && other.kind == ChargeKind::Reversal)
                {
                    line.taken = line.reversed - line.open.gross() - gross;
                }
                self.reduced -= if charge.kind == ChargeKind::Reduction { gross } else { 0 };
                if exchanged.contains_key(&usize::from(index)) && charge.kind != ChargeKind::Sale {
                    line.open += Amount::new(gross, 0);
                    has_rates &= charge.rate == rate.map_or(TaxClass::None, TaxClass::Rate);
                } else {
                    line.open += charge.amount;
                    has_rates &= charge.rate == line.rate;
                }
                line.is_sold =
                    charge.kind == ChargeKind::Sale || (line.is_sold && charge.kind != ChargeKind::Reversal);
                line.is_charged_back &= !line.is_sold;
            } else if charge.kind == ChargeKind::BadDebt {
                self.balances.bad_debt -= charge.amount.net;
            } else {
                self.balances.forfeited += charge.amount.net;
                self.later_write_offs = (self.later_write_offs + charge.amount.net).max(0);
            }
        }
        for (index, before) in exchanged {
            let change = self.lines[index].open.gross() - before;
            let with_tax = WHOLE + rate.map_or(0, |rate| i64::from(rate.0));
            let net = change.signum() * divide(change.abs() * WHOLE, with_tax, 1);
            *self.exchanged_imports.entry(rate).or_default() += Amount::new(net, change - net);
        }
        self.lines.iter_mut().filter(|line| line.is_sold).for_each(|line| line.value = line.open.gross());
        for movement in &transaction.movements {
            *self.money.entry(movement.tender).or_default() += movement.amount;
        }
        self.balances.receivable += transaction.balances.receivable;
        self.balances.charged_back += transaction.balances.charged_back;
        self.balances.owed += transaction.balances.owed;
        has_rates
    }
}

impl Books {
    fn add_to_day(&mut self, id: OrderId, transaction: &Transaction) {
        let order = &self.orders[&id].order;
        let amount = transaction.charged() - transaction.balances.charged_back;
        if order.is_imported() {
            let at_ms =
                if self.imported_days.contains_key(&id) { transaction.at_ms } else { order.placed_at_ms };
            self.imported_days.entry(id).or_default().push((local_day(at_ms), amount));
        } else {
            *self.days.entry(local_day(transaction.at_ms)).or_default() += amount;
        }
    }

    pub(super) fn is_booked(&self, order: OrderId) -> bool {
        self.orders.get(&order).is_some_and(OrderBooks::was_booked)
    }

    /// Returns the orders of a chain, starting with `first`.
    pub(super) fn chain(&self, first: OrderId) -> impl Iterator<Item = &OrderBooks> {
        let later = self
            .orders
            .values()
            .filter(move |books| books.order.id != first && books.order.purchase_id() == first);
        self.orders.get(&first).into_iter().chain(later)
    }
}

impl World {
    /// Adds the last command's transactions, and checks what it did to each chain of exchanges.
    pub(super) fn update_books(&mut self, changed: &BTreeSet<OrderId>, intent: Intent) {
        let rows = journal_rows(&self.ledger, self.books.last_row);
        let is_idle = rows.is_empty() && changed.is_empty();
        self.require(is_idle || intent != Intent::Refused, Invariant::RefusalChangesNothing, changed);
        let orders: Vec<Order> =
            changed.iter().map(|id| self.ledger.read(|reader| reader.order(*id)).unwrap().unwrap()).collect();
        let mut before = BTreeMap::new();
        let known = self.books.transactions.len();
        for order in orders {
            if !self.books.orders.contains_key(&order.id) {
                let mut books =
                    OrderBooks { tickets: self.check_prices(&order), ..OrderBooks::new(order.clone()) };
                books.order.tickets.iter_mut().for_each(|ticket| ticket.status = TicketStatus::Pending);
                books.order.refunds.clear();
                self.books.orders.insert(order.id, books);
            }
            let books = self.books.orders.get_mut(&order.id).unwrap();
            before.insert(order.id, books.clone());
            books.order = order;
        }
        for (number, row) in rows {
            self.check_row(&row);
            let transaction = row.transaction().unwrap().clone();
            // A correction only moves the older entries to the opening amounts.
            if let Some(order) =
                transaction.order.filter(|_order| transaction.cause != TransactionCause::Correction)
            {
                let rate = self.terms_of(order.performance).rules().tax.map(|tax| tax.rate);
                let has_rates = self.books.orders.get_mut(&order.id).unwrap().add(&transaction, intent, rate);
                self.require(
                    has_rates && changed.contains(&order.id),
                    Invariant::JournalMatchesOrders,
                    &transaction,
                );
                self.books.add_to_day(order.id, &transaction);
            }
            self.books.transactions.push(transaction);
            self.books.last_row = number;
        }
        for (id, books) in self.books.orders.iter().filter(|(_id, books)| books.order.is_imported()) {
            let days = self.books.imported_days.entry(*id).or_default();
            if books.order.is_undone_import() {
                days.clear();
            }
        }
        let chains: BTreeSet<_> =
            changed.iter().map(|id| self.books.orders[id].order.purchase_id()).collect();
        let transactions = self.books.transactions[known..].to_vec();
        self.books.paid_refunds.clear();
        self.books.batch_cancellations.clear();
        for first in chains {
            if intent == Intent::Ordinary {
                self.track_batch_cancellations(first, &before, &transactions);
            }
            self.track_refund_tax(first, &before, &transactions);
            self.check_chain(first);
            self.check_policy(first, &before, intent);
            if !self.books.chain(first).any(|books| books.order.is_charged_back()) {
                let chain = self.books.orders.values_mut().filter(|books| books.order.purchase_id() == first);
                chain.flat_map(|books| &mut books.lines).for_each(|line| line.is_charged_back = false);
            }
        }
        let journaled = transactions.iter().filter_map(|transaction| Some(transaction.order?.id));
        (changed | &journaled.collect()).into_iter().for_each(|id| self.check_billed_amounts(id));
    }

    /// A free line may have no transaction, so only the purchase has its status.
    pub(super) fn is_line_sold(&self, order: OrderId, index: usize) -> bool {
        let line = self.books.orders[&order].lines[index];
        if line.price != Amount::ZERO {
            return line.is_sold;
        }
        let state = self.ledger.read(|reader| reader.purchase_state(order)).unwrap().unwrap();
        state.purchase.account(order).unwrap().lines[index].is_sold
    }

    /// Checks the invariants that the sums of a chain have at all times.
    pub(super) fn check_chain(&mut self, first: OrderId) {
        let chain: Vec<OrderBooks> = self.books.chain(first).cloned().collect();
        let has_ticket = chain.iter().any(|books| books.order.valid_tickets().next().is_some());
        for OrderBooks { order, lines, money, balances, .. } in &chain {
            for (index, line) in lines.iter().enumerate() {
                let is_within = (0..=line.price.tax).contains(&line.open.tax)
                    && (0..=line.price.net).contains(&line.open.net);
                self.require(is_within, Invariant::TaxIsNeverNegative, &(order.id, line));
                let is_sold = self.is_line_sold(order.id, index);
                let is_right = match line.ticket {
                    // A bank transfer is charged when it is ordered, or with its first payment after the upgrade.
                    _ if order.awaits_transfer() => {
                        is_sold == (order.placed_at_ms >= self.upgraded_at_ms || !money.is_empty())
                    }
                    Some(ticket) => is_sold == (order.tickets[ticket].status == TicketStatus::Valid),
                    None => has_ticket || !is_sold,
                };
                self.require(is_right, Invariant::JournalMatchesOrders, &(order.id, line));
            }
            let OpenBalances { receivable, charged_back, owed, bad_debt, forfeited } = *balances;
            let is_possible =
                [receivable, charged_back, owed, bad_debt, forfeited].iter().all(|sum| *sum >= 0)
                    && (receivable == 0 || order.is_on_invoice() || order.awaits_transfer())
                    && (charged_back == 0 || order.is_charged_back() || self.has_refunded_difference(order));
            self.require(is_possible, Invariant::BooksBalance, &(order.id, balances));
        }
        let unexplained: i64 = chain.iter().map(OrderBooks::unexplained).sum();
        self.require(unexplained == 0, Invariant::BooksBalance, &(first, unexplained));
    }
}

pub(super) fn journal_rows(ledger: &TestLedger, after: u64) -> BTreeMap<u64, JournalRow> {
    let mut rows = BTreeMap::new();
    let collect = |number, row| {
        rows.insert(number, row);
        ControlFlow::Continue(())
    };
    let all = JournalSelection::Numbers(0..=u64::MAX);
    ledger.read(|reader| reader.scan_journal_rows(VENUE, &all, after, collect)).unwrap();
    rows
}
