//! The gift cards and passes on the page of their own booking. A page with tickets has none, because it is shown to others.

use marquee_cluster::queries::ReadQuery as _;
use marquee_cluster::queries::card_sales::CardSalesQuery;
use marquee_http::Problem;
use marquee_http::selling::sold_cards::describe_cards;
use marquee_ledger::Order;
use marquee_ledger::cards::CardStatus;
use marquee_print::gift_card::PrintableCard;

use crate::web::visit::PageContext;

/// The data of `booking_cards.html`.
#[derive(Default)]
pub(super) struct BookingCards {
    /// Each card, with the reason why it does not pay or has no code here, if any.
    pub(super) items: Vec<(PrintableCard, Option<String>)>,
    pub(super) has_pdf: bool,
}

impl BookingCards {
    pub(super) fn load(page_context: &PageContext, order: &Order) -> Result<Self, Problem> {
        let Some(query) = CardSalesQuery::for_order(order).filter(|_query| order.is_card_sale()) else {
            return Ok(Self::default());
        };
        let app = &page_context.app;
        let texts = page_context.texts();
        let mut sales = query.read(&app.replica, &app.replica.snapshot()?)?;
        sales.retain(|sale| sale.order.id == order.id);
        let mut cards = Self::default();
        for (card, status) in describe_cards(app, &sales, &page_context.credentials(), texts) {
            let note = if matches!(status, CardStatus::Active | CardStatus::Empty) {
                card.code.is_empty().then(|| texts.t("card-sale-code-withheld").into_owned())
            } else {
                Some(texts.word("cards-status", status.name()))
            };
            cards.has_pdf |= !card.code.is_empty();
            cards.items.push((card, note));
        }
        Ok(cards)
    }
}
