//! An order's lines and checkout details, for the seller's order page and the exports.

use marquee_ledger::Order;
use marquee_ledger::money::PurchaseView;
use marquee_ledger::orders::order::TicketStatus;
use marquee_ledger::pricing::{LineKind, OrderLine, tax_totals};
use marquee_services::orders::view::OrderView;

use crate::back_office::localizer::Localizer;
use crate::back_office::spreadsheet::Cell;

/// The price breakdown and the checkout details on the order page.
pub(super) struct OrderLinesView {
    pub(super) is_recorded: bool,
    /// Empty if the lines add nothing to the list of tickets.
    pub(crate) rows: Vec<LineRow>,
    /// A description and the tax for each rate.
    pub(crate) taxes: Vec<(String, String)>,
    pub(super) promo_code: Option<String>,
    /// Questions with their answers, and the billing address.
    pub(crate) details: Vec<(String, String)>,
}

pub(super) struct LineRow {
    pub(crate) label: String,
    pub(crate) note: String,
    pub(crate) amount: String,
    pub(crate) is_reversed: bool,
}

impl OrderLinesView {
    /// `seats` has the label of each ticket's seat.
    pub(crate) fn new(localizer: &Localizer, purchase: &PurchaseView<'_>, seats: &[String]) -> Self {
        let order = purchase.order();
        let money = |amount| localizer.format_money(amount, order.currency);
        let pricing = order.pricing.as_deref();
        let lines = if pricing.is_some_and(|pricing| !pricing.is_plain()) { order.lines() } else { &[] };
        let is_canceled = |index: usize| {
            order.tickets.get(index).is_some_and(|ticket| ticket.status == TicketStatus::Cancelled)
        };
        let is_ended = (0..order.tickets.len()).all(is_canceled);
        let row = |(index, line): (usize, &OrderLine)| {
            let seat = line.ticket().and_then(|index| seats.get(index)).cloned().unwrap_or_default();
            let (label, subject) = match &line.kind {
                LineKind::Ticket(_) if order.is_complimentary() => (seat, localizer.t("comps-badge")),
                LineKind::Ticket(_) => (seat, line.name.clone()),
                LineKind::AddOn { quantity, .. } => (format!("{quantity} × {}", line.name), seat),
                LineKind::TicketFee(_) | LineKind::OrderFee | LineKind::Donation => (line.name.clone(), seat),
            };
            let mut notes = vec![subject];
            if line.discount > 0 && !order.is_complimentary() {
                notes.push(localizer.with("order-lines-discount", "amount", &money(line.discount)));
            }
            let current = purchase.account().and_then(|account| account.lines.get(index));
            let is_sold = current.is_some_and(|current| current.is_sold);
            let open = current.map_or(0, |current| current.open().gross());
            if is_sold && open < line.amount() {
                notes.push(localizer.with("order-lines-refunded", "amount", &money(line.amount() - open)));
            } else if !is_sold && open > 0 {
                notes.push(localizer.with("order-lines-retained", "amount", &money(open)));
            }
            notes.retain(|note| !note.is_empty());
            let is_reversed =
                purchase.is_line_refunded(index) || (!is_sold && line.ticket().map_or(is_ended, is_canceled));
            LineRow { label, note: notes.join(" · "), amount: money(line.amount()), is_reversed }
        };
        let taxes = tax_totals(lines).into_iter().filter_map(|sum| {
            let rate = sum.rate?.to_string();
            Some((localizer.with2("order-lines-tax", "rate", &rate, "net", &money(sum.net)), money(sum.tax)))
        });
        let view = OrderView::new(order);
        let answers = view.answers.iter().map(|answer| (answer.label.clone(), answer.answer.clone()));
        let billing = view.billing_address.map(|text| (localizer.t("order-lines-billing"), text.to_owned()));
        Self {
            is_recorded: pricing.is_some(),
            rows: lines.iter().enumerate().map(row).collect(),
            taxes: taxes.collect(),
            promo_code: promo_code(order).map(str::to_owned),
            details: answers.chain(billing).collect(),
        }
    }
}

/// Returns the amount before tax, the tax, the discount and the fees of one ticket, or of the whole order for `None`.
/// The cells are empty if the tax is not recorded.
pub(crate) fn amount_cells(order: &Order, ticket: Option<usize>) -> [Cell; 4] {
    let is_fee = |line: &OrderLine| matches!(line.kind, LineKind::TicketFee(_) | LineKind::OrderFee);
    let is_selected = |line: &OrderLine| ticket.is_none() || line.ticket() == ticket;
    [
        sum_cell(order, is_selected, |line| line.net),
        sum_cell(order, is_selected, |line| line.tax),
        sum_cell(order, is_selected, |line| line.discount),
        sum_cell(order, |line| is_selected(line) && is_fee(line), OrderLine::amount),
    ]
}

/// Returns the amount of the order's add-ons, and the `donation` that it still has.
pub(crate) fn extra_cells(order: &Order, donation: i64) -> [Cell; 2] {
    [
        sum_cell(order, |line| line.add_on().is_some(), OrderLine::amount),
        if order.pricing.is_some() { Cell::Money(donation, order.currency) } else { Cell::Empty },
    ]
}

/// Returns the add-ons as they were ordered, in lines such as `2 × Parking`.
pub(crate) fn add_on_cell(order: &Order) -> Cell {
    let describe = |line: &OrderLine| Some(format!("{} × {}", line.add_on()?.1, line.name));
    Cell::text(order.lines().iter().filter_map(describe).collect::<Vec<_>>().join("\n"))
}

/// Returns the promo code, the answers as lines of `key: answer`, and the billing address.
pub(crate) fn detail_cells(order: &Order) -> [Cell; 3] {
    let view = OrderView::new(order);
    let answers: Vec<String> =
        view.answers.iter().map(|given| format!("{}: {}", given.key, given.answer)).collect();
    [
        promo_code(order).map_or(Cell::Empty, Cell::text),
        Cell::text(answers.join("\n")),
        view.billing_address.map_or(Cell::Empty, Cell::text),
    ]
}

fn promo_code(order: &Order) -> Option<&str> {
    Some(&order.pricing.as_ref()?.code.as_ref()?.code)
}

fn sum_cell(order: &Order, is_counted: impl Fn(&OrderLine) -> bool, amount: fn(&OrderLine) -> i64) -> Cell {
    if order.pricing.is_none() {
        return Cell::Empty;
    }
    Cell::Money(order.lines().iter().filter(|line| is_counted(line)).map(amount).sum(), order.currency)
}
