//! Counts sold add-ons, and lists answered questions.

use std::collections::BTreeSet;

use marquee_cluster::queries::indexed::{IndexQuery, Selection};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Snapshot};
use marquee_state::sales_index::SalesIndex;
use marquee_state::sales_index::views::extras::Subject;
use serde::{Deserialize, Serialize};

use crate::orders::queries::order_list::OrderFilter;

/// Covers the filter's performance, or else its event, or else its period. Other conditions are ignored.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum ExtrasQuery {
    /// Returns [`Extras::add_ons`].
    AddOns(OrderFilter),
    /// Returns [`Extras::questions`].
    Questions(OrderFilter),
}

/// One group's result.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Extras {
    /// See [`SalesIndex::sold_add_ons`].
    pub add_ons: Vec<(String, String, u64)>,
    /// See [`SalesIndex::answered_questions`].
    pub questions: BTreeSet<String>,
}

remote_query!(Extras(Indexed<ExtrasQuery>));

impl IndexQuery for ExtrasQuery {
    type Answer = Extras;

    fn read(self, selection: &Selection, index: &SalesIndex, state: &Snapshot) -> Result<Extras, Failure> {
        let venues = &selection.venues;
        let mut extras = Extras::default();
        match self {
            Self::AddOns(filter) => {
                extras.add_ons = index.sold_add_ons(&state.ledger()?, venues, subject(&filter))?;
            }
            Self::Questions(filter) => {
                extras.questions = index.answered_questions(venues, selection.seller, subject(&filter))?;
            }
        }
        Ok(extras)
    }
}

fn subject(filter: &OrderFilter) -> Subject {
    match (filter.performance, filter.event) {
        (Some(performance), _) => Subject::Performance(performance),
        (None, Some(event)) => Subject::Event(event),
        (None, None) => Subject::Period(filter.from_ms.unwrap_or(0), filter.until_ms.unwrap_or(u64::MAX)),
    }
}
