//! Decides whether a failed request shows its form again.

use marquee_services::problem::{Problem, kinds};

/// Returns `false` if the buyer should see their form again. After `overloaded`, they only need to resubmit it.
pub(crate) fn needs_error_page(problem: &Problem) -> bool {
    problem.status().is_server_error() && problem.code() != kinds::OVERLOADED.code
}
