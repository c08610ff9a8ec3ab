//! The promo code in a link to the seat page, and the access that it gives.

use std::net::IpAddr;

use marquee_ledger::PerformanceId;
use marquee_ledger::pricing::promo_codes::CodeAccess;
use marquee_ledger::pricing::{Percent, Reduction};
use marquee_services::catalog::hall::HallMap;
use marquee_services::problem::Problem;
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::prices::PriceTable;
use marquee_texts::Texts;
use marquee_views::orders::order_summary::format_percent;
use serde_json::json;

use crate::site::error_pages::ProblemView;
use crate::site::page_context::PageContext;

/// The result of looking up the code in a link or form. The default stands for no code.
#[derive(Default)]
pub(crate) struct LinkedCode {
    access: Option<CodeAccess>,
    rejection: Option<Problem>,
}

/// The data of `code_link.html`.
pub(crate) struct CodeLinkView {
    /// The valid code, or empty.
    pub(crate) code: String,
    /// Sentences that state the code's effects.
    pub(crate) benefits: String,
    /// The ticket types, prices and held-back seats for `seat-map/offer.js`, as JSON.
    pub(crate) offer: String,
    pub(crate) rejection: Option<ProblemView>,
    /// Whether the page asks for a presale code.
    pub(crate) asks_for_code: bool,
}

impl LinkedCode {
    /// Looks up a code. A wrong one counts toward the client's limit on guesses.
    pub(crate) fn look_up(
        page_context: &PageContext,
        address: IpAddr,
        id: PerformanceId,
        entered: &str,
    ) -> Self {
        let app = &page_context.app;
        // The codes of an offline box office cannot be checked, and it sells nothing online.
        if entered.trim().is_empty() || app.is_box_office_only(id.partition()) {
            return Self::default();
        }
        match app
            .selling
            .look_up_code(app.limits.limited_network(address), id, entered)
            .map_err(Problem::from)
        {
            Ok(access) => Self { access: Some(access), rejection: None },
            Err(problem) => Self { access: None, rejection: Some(problem) },
        }
    }

    /// Returns the time from which this visitor can buy, in Unix milliseconds.
    pub(crate) fn on_sale_from_ms(&self, performance: &Performance) -> u64 {
        let presale = self.access.as_ref().and_then(|access| access.presale_from_ms);
        presale.unwrap_or(performance.schedule.on_sale_from_ms)
    }

    /// Returns the indices of the hidden ticket types that this visitor can buy.
    pub(crate) fn unlocked_concessions(&self) -> &[u8] {
        self.access.as_ref().map_or(&[], |access| &access.unlocked_concessions)
    }

    pub(crate) fn has_held_back_seats(&self) -> bool {
        self.access.as_ref().is_some_and(|access| !access.held_back_seats.is_empty())
    }

    /// Returns whether the code reduces one of these prices to zero.
    pub(crate) fn gives_free_tickets(&self, table: &PriceTable) -> bool {
        let reduction = self.access.as_ref().and_then(|access| access.discount.reduction);
        reduction.is_some_and(|reduction| match reduction {
            Reduction::Percent(off) => off == Percent::WHOLE,
            Reduction::Amount(off) => table.prices.iter().any(|price| price.amount <= off),
            Reduction::SetPrice(price) => price == 0,
        })
    }

    /// Returns the prices with the types that the code unlocks, or `None` without a valid code.
    pub(crate) fn price_table(&self, performance: &Performance, now_ms: u64) -> Option<PriceTable> {
        self.access.as_ref().map(|access| performance.price_table(now_ms, &access.unlocked_concessions))
    }

    /// Returns the table's ticket types. Those that the code covers come first, so that one of them is preselected.
    pub(crate) fn concessions<'t>(
        &self,
        performance: &Performance,
        table: &'t PriceTable,
    ) -> Vec<&'t String> {
        let mut keys: Vec<_> = table.concessions.iter().collect();
        if let Some(covered) = self.access.as_ref().and_then(|access| access.discount.concessions.as_ref()) {
            let covered = concession_keys(performance, covered);
            keys.sort_by_key(|key| !covered.contains(key));
        }
        keys
    }

    pub(crate) fn view(
        &self,
        page_context: &PageContext,
        performance: &Performance,
        hall: &HallMap,
        table: &PriceTable,
        is_before_sale: bool,
    ) -> CodeLinkView {
        let access = self.access.as_ref();
        let offer = access.map(|access| {
            offer_json(hall, table, &self.concessions(performance, table), &access.held_back_seats)
        });
        let has_presale = access.is_some_and(|access| access.presale_from_ms.is_some());
        CodeLinkView {
            code: access.map(|access| access.discount.code.clone()).unwrap_or_default(),
            benefits: access
                .map(|access| describe(page_context.texts(), performance, access))
                .unwrap_or_default(),
            offer: offer.unwrap_or_default(),
            rejection: self.rejection.as_ref().map(ProblemView::new),
            asks_for_code: is_before_sale && !has_presale,
        }
    }
}

/// Returns the value of [`CodeLinkView::offer`].
pub(crate) fn offer_json(
    hall: &HallMap,
    table: &PriceTable,
    concessions: &[&String],
    held_back: &[u32],
) -> String {
    let prices = table.prices.iter().filter_map(|price| {
        let category = &hall.map.categories.get(usize::from(price.category))?.key;
        let concession = table.concessions.get(usize::from(price.concession))?;
        Some(json!({ "category": category, "concession": concession, "amount": price.amount }))
    });
    let prices: Vec<_> = prices.collect();
    let seats: Vec<_> = held_back.iter().map(|seat| hall.id_prefix().seat_id(*seat).to_string()).collect();
    json!({ "concessions": concessions, "prices": prices, "seats": seats }).to_string()
}

fn concession_keys<'p>(performance: &'p Performance, indices: &[u8]) -> Vec<&'p String> {
    indices.iter().filter_map(|index| performance.sale.concessions.get(usize::from(*index))).collect()
}

fn describe(texts: Texts, performance: &Performance, access: &CodeAccess) -> String {
    let money = |amount: i64| texts.money(amount, performance.sale.currency);
    let reduction = access.discount.reduction.map(|reduction| match reduction {
        Reduction::Percent(off) => texts.with("code-gives-percent", "percent", format_percent(texts, off)),
        Reduction::Amount(off) => texts.with("code-gives-amount", "amount", money(off)),
        Reduction::SetPrice(price) => texts.with("code-gives-price", "amount", money(price)),
    });
    let covered = access.discount.concessions.as_deref().unwrap_or_default();
    let public_count =
        performance.sale.concessions.len().saturating_sub(performance.rules().hidden_concessions.len());
    let is_restricted = !access.unlocked_concessions.is_empty() || covered.len() < public_count;
    let names: Vec<_> =
        concession_keys(performance, covered).into_iter().map(|key| texts.word("concession", key)).collect();
    let sentences = [
        reduction,
        (is_restricted && !names.is_empty())
            .then(|| texts.with("code-gives-types", "types", names.join(", "))),
        access.discount.waives_fees.then(|| texts.t("code-gives-no-fees").into_owned()),
        access.presale_from_ms.map(|_from_ms| texts.t("code-gives-presale").into_owned()),
        (!access.held_back_seats.is_empty()).then(|| texts.t("code-gives-seats").into_owned()),
    ];
    sentences.into_iter().flatten().collect::<Vec<_>>().join(" ")
}
