//! The one barcode of each seat of a series, for PDFs.

use marquee_compile_once::compile_once;
use marquee_http::App;
use marquee_ledger::Order;
use marquee_print::ticket::PrintableBooking;
use marquee_services::orders::permissions::CallerCredentials;
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::packages::queries::SubscriptionBarcodesQuery;
use marquee_services::problem::Problem;
use marquee_state::partition::Partition;
use marquee_texts::Texts;

use super::pass_wording::pass_key;
use crate::orders::purchase_details::PurchaseDetails;
use crate::tickets::pdf::build_ticket_sheet;

/// A seat of a series.
pub(crate) struct SubscriptionCode {
    /// The package's name.
    pub name: String,
    /// The content of the QR code.
    pub barcode: String,
    /// The seat's ticket index, which is the same in all orders.
    pub index: u8,
    /// The positions, among the given orders, of those to which the barcode admits. Never empty.
    pub orders: Vec<usize>,
}

/// Returns the series barcodes that `asker` may see among orders of one venue.
///
/// # Errors
/// If the venue's group does not respond.
#[compile_once]
pub(crate) async fn subscription_codes(
    app: &App,
    orders: &[Order],
    asker: &CallerCredentials,
) -> Result<Vec<SubscriptionCode>, Problem> {
    let mut codes: Vec<SubscriptionCode> = Vec::new();
    let ids: Vec<_> =
        orders.iter().filter(|order| order.kind().is_in_package()).map(|order| order.id).collect();
    let Some(venue) = ids.first().map(|id| Partition::Venue(id.partition())) else { return Ok(codes) };
    let barcodes = app
        .replica
        .context()
        .query_owner(app.replica.id(), venue, SubscriptionBarcodesQuery::new(ids))
        .await?;
    for (id, index, barcode) in barcodes {
        let Some(position) = orders.iter().position(|order| order.id == id) else { continue };
        let order = &orders[position];
        let performance = app.selling.performance_or_draft(order.performance);
        let asker = asker.within_purchase(orders, order);
        if performance.and_then(|known| app.selling.ticket_code(order, index, &known, &asker)).is_none() {
            continue;
        }
        if let Some(code) = codes.iter_mut().find(|code| code.barcode == barcode) {
            code.orders.push(position);
        } else if let Some(name) = order.package_name() {
            codes.push(SubscriptionCode { name: name.to_owned(), barcode, index, orders: vec![position] });
        }
    }
    Ok(codes)
}

impl SubscriptionCode {
    /// Builds a ticket that names the series instead of a performance.
    pub(crate) fn build_sheet(
        &self,
        app: &App,
        orders: &[Order],
        records: &RemoteRecords,
        asker: &CallerCredentials,
        texts: Texts,
    ) -> Result<PrintableBooking, Problem> {
        let order = &orders[self.orders[0]];
        let mut sheet = build_ticket_sheet(
            app,
            order,
            records,
            Some(self.index),
            &asker.within_purchase(orders, order),
            texts,
        )?;
        sheet.title = texts.with("printed-title", "title", &self.name);
        sheet.event.clone_from(&self.name);
        let purchase = PurchaseDetails::new(app, texts, orders.to_vec())?;
        let position =
            |order: &usize| purchase.items.iter().position(|item| item.order.id == orders[*order].id);
        let covered: Vec<usize> = self.orders.iter().filter_map(position).collect();
        sheet.when = purchase.subscription_scope(texts, &covered);
        sheet.when_more = texts.t("season-code-printed").into_owned();
        sheet.terms = ["season-code-terms", "season-terms", "printed-fold-hint"]
            .map(|key| texts.t(pass_key(key, purchase.is_pass())).into_owned())
            .into();
        for ticket in &mut sheet.tickets {
            ticket.counted = texts.t(pass_key("season-ticket", purchase.is_pass())).into_owned();
            ticket.code.clone_from(&self.barcode);
            // The id, the price and the note are those of one performance.
            ticket.id.clear();
            ticket.facts.retain(|(label, _value)| {
                *label != texts.t("printed-price") && *label != texts.t("visitor-note")
            });
        }
        Ok(sheet)
    }
}
