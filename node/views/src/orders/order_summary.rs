//! The amounts of a hold or order, as `order_summary.html` shows them.

use marquee_ledger::accounting::documents::TaxDescription;
use marquee_ledger::money::PurchaseView;
use marquee_ledger::pricing::{LineKind, OrderLine, Percent, tax_totals};
use marquee_ledger::{Currency, Order};
use marquee_texts::Texts;

/// The breakdown of a total. A page includes `order_summary.html` and provides this as `summary`.
pub struct OrderSummary {
    /// Amounts that add up to the total. Empty if the total is only the sum of the tickets.
    pub rows: Vec<SummaryRow>,
    /// The total, formatted with its currency.
    pub total: String,
    /// Amounts that the total includes: per-ticket fees by name, and tax by rate.
    pub included: Vec<SummaryRow>,
}

/// One labeled amount of an [`OrderSummary`].
pub struct SummaryRow {
    /// The label, in the reader's language.
    pub label: String,
    /// The amount, formatted with its currency.
    pub amount: String,
}

/// An add-on, an order fee or a donation. Amounts are in minor units.
struct Extra {
    label: String,
    amount: i64,
    refunded: i64,
}

impl OrderSummary {
    /// Summarizes orders that were paid together as they were placed, before any refund.
    pub fn for_orders(
        texts: Texts,
        orders: &[Order],
        currency: Currency,
        descriptions: &[TaxDescription],
    ) -> Self {
        let lines: Vec<OrderLine> = orders.iter().flat_map(shown_lines).collect();
        Self::new(texts, &lines, orders.iter().map(|order| order.total).sum(), currency, descriptions)
            .with_cards(texts, orders.iter().any(|order| !order.kind().is_admission()))
    }

    /// Summarizes an order as it was placed, and marks the extras that were refunded without the tickets.
    pub fn for_purchase(texts: Texts, purchase: &PurchaseView<'_>, descriptions: &[TaxDescription]) -> Self {
        let order = purchase.order();
        let refunded = |index: usize, line: &OrderLine| {
            let current = purchase.account().and_then(|account| account.lines.get(index));
            let current = current.filter(|current| current.is_sold || purchase.is_line_refunded(index));
            current.map_or(0, |current| (line.amount() - current.open().gross()).max(0))
        };
        Self::with_refunds(texts, &shown_lines(order), order.total, order.currency, descriptions, &refunded)
            .with_cards(texts, !order.kind().is_admission())
    }

    /// Relabels the sum of the tickets if some of them are gift cards or passes.
    pub fn with_cards(mut self, texts: Texts, has_cards: bool) -> Self {
        if has_cards && let Some(first) = self.rows.first_mut() {
            first.label = texts.t("card-sale-subtotal").into_owned();
        }
        self
    }

    /// Summarizes lines that sum to `total`. There are no lines below feature level 12.
    pub fn new(
        texts: Texts,
        lines: &[OrderLine],
        total: i64,
        currency: Currency,
        descriptions: &[TaxDescription],
    ) -> Self {
        Self::with_refunds(texts, lines, total, currency, descriptions, &|_index, _line| 0)
    }

    /// `refunded` returns the refunded part of an extra, given its line and the line's index.
    fn with_refunds(
        texts: Texts,
        lines: &[OrderLine],
        total: i64,
        currency: Currency,
        descriptions: &[TaxDescription],
        refunded: &dyn Fn(usize, &OrderLine) -> i64,
    ) -> Self {
        let row = |label: String, amount: i64| SummaryRow { label, amount: texts.money(amount, currency) };
        let mut ticket_count = 0_u64;
        let mut subtotal = 0;
        let mut discounts = Vec::new();
        let mut fees = Vec::new();
        let mut extras = Vec::<Extra>::new();
        for (index, line) in lines.iter().enumerate() {
            let extra =
                |label: String| Extra { label, amount: line.amount(), refunded: refunded(index, line) };
            match &line.kind {
                LineKind::Ticket(_) => {
                    ticket_count += 1;
                    subtotal += line.list_price;
                    add_by_name(&mut discounts, &line.name, line.discount);
                }
                LineKind::TicketFee(_) => {
                    subtotal += line.amount();
                    add_by_name(&mut fees, &line.name, line.amount());
                }
                LineKind::AddOn { quantity, .. } => extras.push(extra(format!("{quantity} × {}", line.name))),
                // Each performance of a basket has its own part of a percentage fee.
                LineKind::OrderFee => match extras.iter_mut().find(|listed| listed.label == line.name) {
                    Some(listed) => {
                        listed.amount += line.amount();
                        listed.refunded += refunded(index, line);
                    }
                    None => extras.push(extra(line.name.clone())),
                },
                LineKind::Donation => extras.push(extra(texts.with("summary-donation", "name", &line.name))),
            }
        }
        let mut rows = Vec::new();
        if !discounts.is_empty() || !extras.is_empty() {
            rows.push(row(texts.count("summary-tickets", ticket_count), subtotal));
        }
        rows.extend(discounts.into_iter().map(|(name, amount)| SummaryRow {
            label: match name {
                "" => texts.t("summary-discount").into_owned(),
                name => texts.with("summary-named-discount", "name", name),
            },
            amount: format!("−{}", texts.money(amount, currency)),
        }));
        for Extra { mut label, amount, refunded } in extras {
            if refunded > 0 {
                let note = texts.with("order-lines-refunded", "amount", texts.money(refunded, currency));
                label = format!("{label} ({note})");
            }
            rows.push(row(label, amount));
        }
        let fees =
            fees.into_iter().map(|(name, amount)| row(texts.with("summary-fee", "name", name), amount));
        let mut taxes = Vec::new();
        for sum in tax_totals(lines) {
            let Some(rate) = sum.rate else { continue };
            let description = TaxDescription::find(descriptions, sum.rate).cloned().unwrap_or_default();
            for (name, rate, tax) in description.itemize(rate, sum.tax) {
                let label = match name {
                    "" => texts.with("summary-tax", "rate", format_percent(texts, rate)),
                    name => texts.with2(
                        "invoicing-included-tax",
                        "rate",
                        format_percent(texts, rate),
                        "name",
                        name,
                    ),
                };
                taxes.push(row(label, tax));
            }
        }
        Self { rows, total: texts.money(total, currency), included: fees.chain(taxes).collect() }
    }
}

/// Formats a percentage in the reader's language, without a percent sign.
pub fn format_percent(texts: Texts, percent: Percent) -> String {
    let plain = percent.to_string();
    let digits = plain.split_once('.').map_or(0, |(_whole, decimals)| decimals.len());
    texts.decimal(plain.parse().unwrap_or_default(), digits as u8)
}

/// Returns an order's lines as its buyer sees them: complimentary tickets cost nothing instead of being discounted.
pub(crate) fn shown_lines(order: &Order) -> Vec<OrderLine> {
    let mut lines = order.lines().to_vec();
    for line in lines.iter_mut().filter(|_line| order.is_complimentary()) {
        line.list_price = line.amount();
        line.discount = 0;
    }
    lines
}

fn add_by_name<'l>(sums: &mut Vec<(&'l str, i64)>, name: &'l str, amount: i64) {
    if let Some((_name, sum)) = sums.iter_mut().find(|(known, _sum)| *known == name) {
        *sum += amount;
    } else if amount > 0 {
        sums.push((name, amount));
    }
}
