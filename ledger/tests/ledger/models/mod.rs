//! Exhaustively checked models of the protocols that transfer seats between groups.
//!
//! **Messages** may be lost, delayed, duplicated or reordered. **Coordinators** may crash at any point, and
//! any number of them may run at once. The models express both in the same way: every response is remembered
//! forever, and any action that the protocol allows after some of those responses may happen at any later
//! time, any number of times. A lost message is an action that is never taken.
//!
//! Each model is also checked with deliberate flaws, one at a time, and must then violate a named property. This
//! shows that its properties can detect real bugs.

mod allotment;
mod branch_reports;
mod migration;
mod takeover;

use std::hash::Hash;

use stateright::{Checker, HasDiscoveries, Model};

/// Explores every state of a model. Returns the number of states and the sorted names of the violated
/// properties.
fn check_model<M>(model: M) -> (usize, Vec<&'static str>)
where
    M: Model + Send + Sync + 'static,
    M::State: Hash + Send + Sync + std::fmt::Debug + Clone + PartialEq,
    M::Action: std::fmt::Debug + PartialEq + Clone + Send + Sync,
{
    let checker = model.checker().threads(2).spawn_bfs().join();
    assert!(checker.is_done());
    let wrong = checker.model().properties().into_iter().filter_map(|property| {
        let found = checker.discovery(property.name).is_some();
        let holds = match property.expectation {
            stateright::Expectation::Always | stateright::Expectation::Eventually => !found,
            stateright::Expectation::Sometimes => found,
        };
        (!holds).then_some(property.name)
    });
    let mut wrong: Vec<_> = wrong.collect();
    wrong.sort_unstable();
    (checker.unique_state_count(), wrong)
}

/// Returns whether a model violates an invariant. The search stops at the first counterexample.
fn violates<M>(model: M, invariant: &'static str) -> bool
where
    M: Model + Send + Sync + 'static,
    M::State: Hash + Send + Sync + std::fmt::Debug + Clone + PartialEq,
    M::Action: std::fmt::Debug + PartialEq + Clone + Send + Sync,
{
    let checker = model.checker().finish_when(HasDiscoveries::AnyOf([invariant].into()));
    checker.spawn_bfs().join().discovery(invariant).is_some()
}
