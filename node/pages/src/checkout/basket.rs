//! The holds of one checkout: the hold in its URL, and the browser's other holds that can be paid with it.

use axum::http::HeaderValue;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::checkout::basket::MAX_HOLDS;
use marquee_ledger::command::Holder;
use marquee_ledger::{Hold, HoldId, OrderId, OrderKind, PerformanceId};
use marquee_services::checkout::basket_use_cases::BasketItem;
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;

use super::access::{HoldLookup, find_own_hold};
use super::basket_cookie::{BasketCookie, BasketEntry, basket_key};
use crate::site::page_context::PageContext;

/// A hold that expired longer ago belongs to an earlier visit, and is dropped without a notice.
const LOSS_NOTICE_MS: u64 = 30 * 60_000;

pub(crate) struct Basket {
    /// The hold in the checkout's URL. It may be one of the lost ones.
    pub(crate) id: HoldId,
    /// Equal for all checkouts of this basket.
    pub(crate) key: String,
    /// The open holds by start time. Never empty in [`BasketLookup::Open`].
    pub(crate) lines: Vec<BasketLine>,
    /// Holds that have expired, or whose performance was canceled.
    pub(super) lost: Vec<(HoldId, PerformanceDetails)>,
    /// The entries of other venues, sellers or currencies.
    pub(crate) others: Vec<BasketEntry>,
    /// Entries that stay in the cookie without being shown.
    hidden: Vec<BasketEntry>,
    /// True for an exchange, a phone order or a waitlist offer. Each has its own link, and takes no other holds.
    pub(super) is_standalone: bool,
}

pub(crate) struct BasketLine {
    pub(crate) id: HoldId,
    pub(crate) hold: Hold,
    pub(crate) details: PerformanceDetails,
    /// The kind of order that the hold becomes. An exchange always counts as tickets.
    pub(crate) kind: OrderKind,
    /// Starts the names of the line's form fields. Empty for the hold in the URL.
    pub(crate) prefix: String,
}

pub(crate) enum BasketLookup {
    Open(Basket),
    Ordered(OrderId),
    /// No hold is left.
    Expired(Vec<(HoldId, PerformanceDetails)>),
}

/// Returns the URL path that adds holds to the basket and shows its checkout.
pub(crate) fn checkout_path(holds: &[HoldId]) -> String {
    match holds {
        [] => "/basket".to_owned(),
        [only] => format!("/checkout/{only}"),
        [first, others @ ..] => format!("/checkout/{first}?with={}", format_holds(others)),
    }
}

/// Looks up a published performance or a card product. The id may come from a cookie, so drafts stay hidden.
pub(super) fn public_details(page_context: &PageContext, id: PerformanceId) -> Option<PerformanceDetails> {
    let selling = &page_context.app.selling;
    let card_product = || selling.performance_details_or_draft(id).filter(PerformanceDetails::is_undated);
    selling.performance_details(id).or_else(card_product)
}

pub(crate) fn format_holds(holds: &[HoldId]) -> String {
    holds.iter().map(HoldId::to_string).collect::<Vec<_>>().join(".")
}

pub(super) fn parse_holds(list: &str) -> Vec<HoldId> {
    list.split('.').take(MAX_HOLDS).filter_map(|id| id.parse().ok()).collect()
}

impl Basket {
    /// Loads the basket of the hold `id`. `named` are further holds, which the cookie may lack.
    pub(crate) fn load(
        page_context: &PageContext,
        id: HoldId,
        named: &[HoldId],
    ) -> Result<BasketLookup, Problem> {
        let listed = page_context.basket.find(id);
        let (performance, hold) = match (find_own_hold(page_context, id), listed) {
            (Ok(HoldLookup::Ordered(order)), _) => return Ok(BasketLookup::Ordered(order)),
            (Ok(HoldLookup::Open(hold)), _) => (hold.performance, Some(hold)),
            (Ok(HoldLookup::Expired(performance)), _) => (performance, None),
            (Err(problem), Some(entry)) if problem.code() == "hold-lapsed" => (entry.performance, None),
            (Err(problem), _) => return Err(problem),
        };
        let details = public_details(page_context, performance).ok_or_else(Problem::hold_expired)?;
        let is_standalone = hold.as_ref().map_or(listed.is_none(), |hold| !can_join(page_context, hold));
        let mut basket = Self {
            id,
            key: if is_standalone { id.to_string() } else { basket_key(id, &details) },
            lines: Vec::new(),
            lost: Vec::new(),
            others: Vec::new(),
            hidden: Vec::new(),
            is_standalone,
        };
        match hold {
            Some(hold) => {
                for (other, held) in page_context.app.selling.other_link_holds(id, &hold)? {
                    let details =
                        public_details(page_context, held.performance).ok_or_else(Problem::hold_expired)?;
                    basket.lines.push(BasketLine::new(other, held, details, format!("{other}.")));
                }
                basket.lines.push(BasketLine::new(id, hold, details, String::new()));
            }
            None => basket.lost.push((id, details)),
        }
        if !is_standalone {
            let mut seen = vec![id];
            for other in page_context.basket.0.iter().map(|entry| entry.hold).chain(named.iter().copied()) {
                if !seen.contains(&other) {
                    seen.push(other);
                    basket.add(page_context, other)?;
                }
            }
        }
        // Opening a renewal link again replaces its holds, which is no loss.
        basket.lost.retain(|(_id, lost)| {
            !basket
                .lines
                .iter()
                .any(|line| line.kind.is_in_package() && line.hold.performance == lost.performance.id)
        });
        if !basket.lines.iter().all(BasketLine::is_canceled) {
            let canceled = basket.lines.extract_if(.., |line| line.is_canceled());
            basket.lost.extend(canceled.map(|line| (line.id, line.details)));
        }
        if basket.line(id).is_none() {
            // The page's forms still lead to this hold.
            basket.hidden.extend(listed);
        }
        basket.lines.sort_by_key(|line| (line.details.performance.schedule.starts_at_ms, line.id));
        Ok(if basket.lines.is_empty() {
            BasketLookup::Expired(basket.lost)
        } else {
            BasketLookup::Open(basket)
        })
    }

    /// Sorts a hold into the lists. One that was booked, or is somebody else's, goes into none.
    fn add(&mut self, page_context: &PageContext, id: HoldId) -> Result<(), Problem> {
        let now_ms = page_context.app.now_ms();
        let entry = page_context.basket.find(id);
        let recent = entry.filter(|entry| entry.expires_at_ms.saturating_add(LOSS_NOTICE_MS) > now_ms);
        let hold = page_context.app.selling.find_hold(id)?;
        let performance = hold.as_ref().map(|hold| hold.performance).or(entry.map(|entry| entry.performance));
        let details = performance.and_then(|performance| public_details(page_context, performance));
        let Some(details) = details.filter(|details| basket_key(id, details) == self.key) else {
            self.others.extend(recent);
            return Ok(());
        };
        match hold {
            Some(hold) if !can_join(page_context, &hold) => {}
            Some(hold) if hold.order.is_some() => self.hidden.extend(entry),
            Some(hold) if hold.expires_at_ms > now_ms => {
                self.lines.push(BasketLine::new(id, hold, details, format!("{id}.")));
            }
            _ if recent.is_some() && page_context.app.selling.order_of_hold(id)?.is_none() => {
                self.lost.push((id, details))
            }
            Some(_) | None => {}
        }
        Ok(())
    }

    /// Returns the earliest line, which stands for the venue, seller and currency of all.
    pub(crate) fn first(&self) -> &BasketLine {
        &self.lines[0]
    }

    pub(crate) fn line(&self, id: HoldId) -> Option<&BasketLine> {
        self.lines.iter().find(|line| line.id == id)
    }

    pub(crate) fn ids(&self) -> Vec<HoldId> {
        self.lines.iter().map(|line| line.id).collect()
    }

    pub(crate) fn items(&self) -> Vec<BasketItem> {
        self.lines.iter().map(|line| BasketItem::new(line.id, Some(line.hold.secret))).collect()
    }

    /// Returns the lines that are shown and removed together with `line`: all of its package, or else itself.
    pub(super) fn set_of(&self, line: &BasketLine) -> Vec<&BasketLine> {
        let is_in_package =
            |other: &BasketLine| line.kind.is_in_package() && other.hold.secret == line.hold.secret;
        self.lines.iter().filter(|other| other.id == line.id || is_in_package(other)).collect()
    }

    /// Returns the lines in which the buyer chose the performance, package or card of `line` before.
    pub(super) fn earlier_choices(&self, line: &BasketLine) -> Vec<&BasketLine> {
        let is_same_product = |other: &BasketLine| match line.package_name() {
            Some(name) => other.package_name() == Some(name) && other.hold.secret != line.hold.secret,
            None => other.kind == line.kind && other.hold.performance == line.hold.performance,
        };
        self.lines.iter().filter(|other| other.id < line.id && is_same_product(other)).collect()
    }

    /// Returns the line that carries the basket's one donation.
    pub(super) fn donation_line(&self) -> Option<&BasketLine> {
        let asking = self.lines.iter().filter(|line| line.details.performance.rules().donation.is_some());
        asking.min_by_key(|line| line.hold.options().donation == 0)
    }

    /// Returns the holds as they would be ordered, with the order fees of a basket.
    pub(super) fn priced_holds(&self, page_context: &PageContext) -> Result<Vec<Hold>, Problem> {
        let mut holds: Vec<Hold> = self.lines.iter().map(|line| line.hold.clone()).collect();
        page_context.app.selling.price_as_basket(&mut holds)?;
        Ok(holds)
    }

    /// Builds the cookie for a response that shows the basket, and has therefore reported its lost holds.
    pub(super) fn cookie(&self, page_context: &PageContext) -> Option<HeaderValue> {
        if self.is_standalone {
            return None;
        }
        let open = self.lines.iter().map(|line| BasketEntry {
            hold: line.id,
            performance: line.hold.performance,
            expires_at_ms: line.hold.expires_at_ms,
        });
        let entries: Vec<_> = open.chain(self.hidden.iter().chain(&self.others).copied()).collect();
        BasketCookie::store(page_context, &entries)
    }
}

impl BasketLine {
    fn new(id: HoldId, hold: Hold, details: PerformanceDetails, prefix: String) -> Self {
        let kind = if details.is_undated() {
            OrderKind::GiftCardSale
        } else if hold.is_package() {
            OrderKind::SeasonTicket
        } else {
            OrderKind::Tickets
        };
        Self { id, hold, details, kind, prefix }
    }

    /// Returns the name of the line's package, which its ticket lines carry.
    pub(crate) fn package_name(&self) -> Option<&str> {
        let pricing = self.hold.pricing.as_ref().filter(|_pricing| self.kind.is_in_package())?;
        Some(&pricing.lines.first()?.name)
    }

    pub(crate) fn field(&self, name: &str) -> String {
        format!("{}{name}", self.prefix)
    }

    /// Returns whether the line is a package's date or a card. Its tickets cannot be changed and take no promo code.
    pub(super) fn has_fixed_price(&self) -> bool {
        self.kind != OrderKind::Tickets
    }

    /// Marks a problem as caused by this line.
    pub(super) fn blame(&self, problem: Problem) -> Problem {
        problem.with_extension("hold_id", self.id.to_string())
    }

    fn is_canceled(&self) -> bool {
        self.details.performance.status == PerformanceStatus::Cancelled
    }
}

/// Returns whether the visitor placed the hold in the shop.
fn can_join(page_context: &PageContext, hold: &Hold) -> bool {
    let is_own = match hold.holder {
        Holder::Account(_) => page_context.owns_hold(hold.holder),
        Holder::Guest(guest) => page_context.visitor.is_some_and(|visitor| visitor.0 == guest),
    };
    is_own && hold.exchange.is_none()
}
