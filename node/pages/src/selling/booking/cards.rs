//! The gift cards and passes of one item on the booking page.

use marquee_cluster::queries::ReadQuery as _;
use marquee_cluster::queries::card_sales::CardSalesQuery;
use marquee_http::Problem;
use marquee_http::selling::sold_cards::describe_cards;
use marquee_ledger::Order;
use marquee_ledger::cards::CardStatus;
use marquee_print::gift_card::PrintableCard;
use marquee_services::selling::permissions::CallerCredentials;

use crate::web::visit::PageContext;

/// The data of `booking_cards.html`.
#[derive(Default)]
pub(super) struct BookingCards {
    /// Each card, with the reason why it does not pay or has no code here, if any.
    pub(super) items: Vec<(PrintableCard, Option<String>)>,
    pub(super) has_pdf: bool,
}

impl BookingCards {
    pub(super) fn load(
        page_context: &PageContext,
        order: &Order,
        caller: &CallerCredentials,
    ) -> Result<Self, Problem> {
        let Some(query) = CardSalesQuery::for_order(order) else {
            return Ok(Self::default());
        };
        let app = &page_context.app;
        let texts = page_context.texts();
        let mut sales = query.read(&app.replica, &app.replica.snapshot()?)?;
        sales.retain(|sale| sale.order.id == order.id);
        let mut cards = Self::default();
        for (card, status) in describe_cards(app, &sales, caller, texts) {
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
