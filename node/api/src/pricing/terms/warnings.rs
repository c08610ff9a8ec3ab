//! The `warnings` of the responses to requests that write terms.

use marquee_formats::forms::warnings::{TermsWarning, WarningContext, terms_warnings};
use marquee_state::catalog::entity::Schedule;
use marquee_state::catalog::terms::PartialTerms;
use marquee_texts::{Language, Texts};
use serde::Serialize;
use utoipa::ToSchema;

pub(super) const ENGLISH: Texts = Texts::for_language(Language::English);

/// An accepted rule that can never apply, or an implausible value.
#[derive(Debug, Clone, Serialize, ToSchema)]
#[schema(as = TermsWarning)]
pub(crate) struct WarningBody {
    /// A stable identifier, such as `tier-ended`.
    code: &'static str,
    /// The field that has the rule or value, such as `tiers`.
    field: &'static str,
    /// An explanation in English.
    message: String,
}

impl WarningBody {
    /// Returns `None` if there are no warnings.
    pub(super) fn list(warnings: Vec<TermsWarning>) -> Option<Vec<Self>> {
        let body = |warning: TermsWarning| Self {
            code: warning.code,
            field: warning.field,
            message: warning.message,
        };
        (!warnings.is_empty()).then(|| warnings.into_iter().map(body).collect())
    }

    pub(crate) fn for_terms(
        terms: &PartialTerms,
        schedule: Option<Schedule>,
        now_ms: u64,
    ) -> Option<Vec<Self>> {
        let context = WarningContext::new(ENGLISH, now_ms);
        Self::list(terms_warnings(
            terms,
            &schedule.map_or(context, |schedule| context.with_schedule(schedule)),
        ))
    }
}
