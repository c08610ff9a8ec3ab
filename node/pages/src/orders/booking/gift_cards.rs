//! The gift cards and passes of one item on the booking page.

use marquee_ledger::Order;
use marquee_ledger::gift_cards::CardStatus;
use marquee_print::gift_card::PrintableCard;
use marquee_services::orders::permissions::CallerCredentials;
use marquee_services::problem::Problem;
use marquee_views::gift_cards::sold_cards::describe_cards;

use crate::gift_cards::balance::CardView;
use crate::site::page_context::PageContext;

/// The data of `booking_cards.html`.
#[derive(Default)]
pub(super) struct BookingCards {
    /// Each card, with the reason why it does not pay or has no code here, if any, and with its terms.
    pub(super) items: Vec<(PrintableCard, Option<String>, Vec<String>)>,
    /// The path of the venue's program.
    pub(super) program: String,
    pub(super) has_pdf: bool,
}

impl BookingCards {
    pub(super) fn load(
        page_context: &PageContext,
        order: &Order,
        caller: &CallerCredentials,
    ) -> Result<Self, Problem> {
        let app = &page_context.app;
        let Some(mut sales) = app.selling.gift_card_sales(order)? else { return Ok(Self::default()) };
        let texts = page_context.texts();
        sales.retain(|sale| sale.order.id == order.id);
        let mut cards = Self::default();
        if let Some(details) = app.selling.performance_details_or_draft(order.performance) {
            cards.program = format!("/venues/{}", details.venue.id);
        }
        let states = sales.iter().flat_map(|sale| &sale.cards);
        for ((card, status), state) in describe_cards(app, &sales, caller, texts).into_iter().zip(states) {
            let view = CardView::new(page_context, state);
            let note = if card.code.is_empty() && matches!(status, CardStatus::Active | CardStatus::Empty) {
                Some(texts.t("card-sale-code-withheld").into_owned())
            } else {
                (!view.is_active).then_some(view.status)
            };
            cards.has_pdf |= !card.code.is_empty();
            cards.items.push((card, note, view.terms));
        }
        Ok(cards)
    }
}
