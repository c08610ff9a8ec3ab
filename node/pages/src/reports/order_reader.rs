//! Reads the orders of an export in batches, with their payments, admissions, names and campaigns.

use std::collections::{BTreeMap, VecDeque};

use marquee_cluster::replica::{Failure, Replica};
use marquee_http::App;
use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::money::{Payment, Tender, owed_refunds};
use marquee_ledger::reports::campaigns::Campaign;
use marquee_ledger::tickets::attendees::Attendees;
use marquee_ledger::{EventId, Order, OrderId, PerformanceId, TicketId};
use marquee_services::orders::queries::order_list::OrderListCursor;
use marquee_services::orders::queries::orders::{FirstEntriesQuery, OrderPaymentsQuery};
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::orders::search::keywords::Keywords;
use marquee_services::orders::search::order_search::OrderCursor;
use marquee_services::orders::seller_list::SellerOrders;
use marquee_services::problem::{Problem, kinds};
use marquee_services::reports::queries::campaigns::OrderCampaignsQuery;
use marquee_services::sales::SalesService;
use marquee_state::partition::Partition;
use marquee_views::orders::donations::{donation_line, open_donation};

use crate::back_office::spreadsheet::ROW_BATCH_SIZE;

const PAGE_SIZE: usize = 128;

/// A list of orders, and the position in it.
pub(super) enum OrderSource {
    Performance(PerformanceId, Option<OrderCursor>),
    Event(EventId, Option<OrderCursor>),
    Seller(Box<SellerOrders>, Option<OrderListCursor>),
}

pub(super) struct ExportedOrder {
    pub(crate) order: Order,
    /// The tickets that were used for entry, each with the time of its first entry. `None` if they were not read.
    pub(crate) used: Option<Vec<(TicketId, Option<u64>)>>,
    pub(crate) payments: Vec<Payment>,
    /// The unpaid refunds for the order, whichever payment they draw on.
    pub(super) refunds_owed: i64,
    /// The cash rounding of balances that a till settled after the sale.
    pub(super) settled_rounding: i64,
    /// See [`open_donation`].
    pub(super) donation: i64,
    pub(super) campaign: Option<Campaign>,
    pub(crate) attendees: Attendees,
}

pub(super) struct OrderReader {
    source: OrderSource,
    has_next_page: bool,
    pending: VecDeque<Order>,
}

impl OrderReader {
    pub(crate) const fn new(source: OrderSource) -> Self {
        Self { source, has_next_page: true, pending: VecDeque::new() }
    }

    /// Returns orders with up to about [`ROW_BATCH_SIZE`] tickets, or `None` at the end. A batch may be empty.
    pub(crate) async fn next_batch(&mut self, app: &App) -> Result<Option<Vec<ExportedOrder>>, Problem> {
        if self.pending.is_empty() {
            if !self.has_next_page {
                return Ok(None);
            }
            self.read_page(app).await?;
        }
        let mut batch = Vec::new();
        let mut tickets = 0;
        while tickets < ROW_BATCH_SIZE
            && let Some(order) = self.pending.pop_front()
        {
            tickets += order.tickets.len();
            batch.push(order);
        }
        load_details(&app.selling, batch).await.map(Some)
    }

    async fn read_page(&mut self, app: &App) -> Result<(), Problem> {
        let selling = &app.selling;
        let all = Keywords::default();
        let (orders, has_next_page) = match &mut self.source {
            OrderSource::Performance(id, cursor) => {
                let page = selling.orders_of_performance(*id, *cursor, all, PAGE_SIZE).await?;
                *cursor = page.next;
                (page.orders, cursor.is_some())
            }
            OrderSource::Event(id, cursor) => {
                let page = selling.orders_of_event(*id, *cursor, all, PAGE_SIZE).await?;
                *cursor = page.next;
                (page.orders, cursor.is_some())
            }
            OrderSource::Seller(orders, cursor) => {
                let page = orders.page(cursor.take(), PAGE_SIZE).await;
                if !page.gaps.is_empty() {
                    return Err(Problem::new(kinds::RESULT_INCOMPLETE));
                }
                *cursor = page.next;
                (page.orders, cursor.is_some())
            }
        };
        self.pending = orders.into();
        self.has_next_page = has_next_page;
        Ok(())
    }
}

/// Reads the records that the exports show beside these orders.
pub(super) async fn load_details(
    selling: &SalesService,
    orders: Vec<Order>,
) -> Result<Vec<ExportedOrder>, Problem> {
    let ids: Vec<OrderId> = orders.iter().map(|order| order.id).collect();
    let without_details = |order: Order| ExportedOrder {
        refunds_owed: -order.balance(PostingAccount::Owed),
        order,
        used: None,
        payments: Vec::new(),
        settled_rounding: 0,
        donation: 0,
        campaign: None,
        attendees: Attendees::default(),
    };
    let mut batch: Vec<ExportedOrder> = orders.into_iter().map(without_details).collect();
    let mut result = add_details(selling.replica(), &mut batch).await;
    if matches!(result, Err(Failure::Moved { .. })) {
        // The venues of one query are no longer in the same group.
        result = add_details(selling.replica(), &mut batch).await;
    }
    result?;
    let records = RemoteRecords::fetch(selling.replica(), &ids).await?;
    for exported in &mut batch {
        exported.attendees = records.attendees(selling, &exported.order)?;
        if donation_line(&exported.order).is_some() {
            exported.donation = open_donation(&records.purchase_view(selling, &exported.order)?);
        }
    }
    add_purchase_amounts(selling, &records, &mut batch)?;
    Ok(batch)
}

/// Counts each unpaid refund for the order that granted it, instead of the one that has the payment, and reads the rounding
/// of settlements. Only the purchase has those amounts.
fn add_purchase_amounts(
    selling: &SalesService,
    records: &RemoteRecords,
    batch: &mut [ExportedOrder],
) -> Result<(), Failure> {
    let has_later_cash = |exported: &ExportedOrder| {
        exported.order.choice.method != "cash"
            && exported.payments.iter().any(|payment| payment.tender == Tender::Cash)
    };
    for exported in
        batch.iter_mut().filter(|exported| exported.order.may_share_refunds() || has_later_cash(exported))
    {
        let view = records.purchase_view(selling, &exported.order)?;
        exported.settled_rounding = view.account().map_or(0, |account| account.cash_rounding);
        if exported.order.may_share_refunds() {
            let refunds = owed_refunds(view.orders());
            let own = refunds.iter().filter(|refund| refund.order == exported.order.id);
            exported.refunds_owed = own.map(|refund| refund.amount).sum();
        }
    }
    Ok(())
}

/// Sends three queries to each group, however many of its venues the orders are from.
async fn add_details(replica: &Replica, batch: &mut [ExportedOrder]) -> Result<(), Failure> {
    let context = replica.context();
    let here = replica.id();
    let mut groups = BTreeMap::<_, Vec<usize>>::new();
    for (index, exported) in batch.iter().enumerate() {
        let group = context.owning_group(Partition::Venue(exported.order.id.partition()), here);
        groups.entry(group).or_default().push(index);
    }
    for indices in groups.into_values() {
        let ids: Vec<OrderId> = indices.iter().map(|index| batch[*index].order.id).collect();
        let venue = ids[0].partition();
        let owner = Partition::Venue(venue);
        let payments = context.query_owner(here, owner, OrderPaymentsQuery::new(ids.clone())).await?;
        let campaigns = context.query_owner(here, owner, OrderCampaignsQuery(ids.clone())).await?;
        let mut campaigns = BTreeMap::from_iter(campaigns);
        let used = context.query_venue(here, venue, &FirstEntriesQuery(ids)).await?;
        for index in indices {
            let exported = &mut batch[index];
            let id = exported.order.id;
            exported.campaign = campaigns.remove(&id);
            exported.used = Some(used.iter().copied().filter(|entry| entry.0.order() == id).collect());
            exported.payments = payments.iter().copied().filter(|payment| payment.order == id).collect();
        }
    }
    Ok(())
}
