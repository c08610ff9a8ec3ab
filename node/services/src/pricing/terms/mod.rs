//! Price lists and inherited terms; `docs/prices.md` has the rules.
//!
//! Every path describes its performance in a [`TermsRequest`](marquee_state::catalog::terms::TermsRequest), resolves
//! it, and writes the result:
//!
//! ```text
//! let resolved = writer.resolve_terms(&request);           // or Resolver::new(&catalog, &selling).resolve(&request)
//! let offer = resolved.to_offer(schedule, &mut faults)?;   // `None` if, for example, there is no price
//! let action = Action::CreatePerformance { key: None, event, event_owner: None, hall, offer };
//! writer.write_with_terms(key, action, resolved.supplement()).await?;
//! ```
//!
//! | Caller | Request |
//! |---|---|
//! | An empty form; the planner adds a performance | `TermsRequest::new(&catalog, event, hall, start)?.or_last_performance()`, with `formats` set |
//! | A submitted form | The same, then `.with_list(choice).with_values(typed)`. An empty price is a [`TermsPrice`](marquee_state::catalog::terms::TermsPrice) without an amount. |
//! | A series | One request for each start, with `.with_overrides(first.overrides().clone())` |
//! | The planner copies a performance | `TermsRequest::for_performance(&catalog, source)?.at(start).in_hall(&catalog, hall, None)` |
//! | An import adds a performance | `TermsRequest::unsaved(..)` with the ids that exist, then `.or_last_performance().with_values(stated)` |
//! | An edit form | `TermsRequest::for_performance(..)?.with_values(typed)`, written as an `UpdatePerformance` with its version |
//! | Attaching a performance to a list | `TermsRequest::for_performance(..)?.without_overrides().with_list(choice)` |
//!
//! A form displays [`ResolvedTerms::terms`](marquee_state::catalog::terms::ResolvedTerms::terms),
//! [`ResolvedTerms::source`](marquee_state::catalog::terms::ResolvedTerms::source) and
//! [`ResolvedTerms::buyer_price`](marquee_state::catalog::terms::ResolvedTerms::buyer_price).
//!
//! A move, a bulk edit or an import's patch needs no request. A plain `Reschedule` or `UpdatePerformance` through
//! [`CatalogWriter::write`](crate::catalog::CatalogWriter::write) makes each changed field an override, and applies the
//! list of the new time and formats. To preview a move, resolve `for_performance(..)?.at(start)`, and compare the
//! result with `catalog.current_terms(performance)` by
//! [`PartialTerms::changes_from`](marquee_state::catalog::terms::PartialTerms::changes_from).
//!
//! Layers are read with [`read_layer`] and [`price_lists`], and changed with [`preview_change`] and [`save_change`].
//! A worker finishes a large change. [`outdated_performances`] shows the rest, and [`update_outdated`] updates it now.

mod exceptions;
mod layers;
mod outlook;
mod rollout;
mod worker;
mod writes;

pub use exceptions::{include_exceptions, move_first_terms_to_event, preview_exceptions};
pub use layers::{
    LayerChange, layer_zone, needs_all_venues, new_list_id, preview_change, price_lists, read_layer,
    save_change,
};
pub use outlook::{layer_venues, resolve_layer};
pub use rollout::{
    AffectedPerformance, ReportPage, TermsReport, outdated_performances, planned_updates, update_outdated,
};
pub use worker::run_terms_update_worker;
