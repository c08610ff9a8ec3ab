//! Inspecting and pausing self-repair.

use std::collections::BTreeMap;

use marquee_cluster::audit_notes;
use marquee_cluster::placement::self_repair;
use marquee_cluster::placement::self_repair::RepairMessage;
use marquee_compile_once::compile_once;
use marquee_formats::timestamps::format_timestamp;
use marquee_state::accounts::Role;
use marquee_texts::Texts;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{Problem, RequestContext, kinds};

/// The state of self-repair.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[schema(as = SelfRepair)]
pub struct RepairBody {
    /// The setting `cluster.repair.enabled`.
    pub enabled: bool,
    /// Whether an operator has paused self-repair.
    pub paused: bool,
    /// The state as a sentence.
    pub summary: String,
    /// The reasons why work is postponed now.
    pub waiting: Vec<RepairEntryBody>,
    /// The latest 200 decisions, newest first.
    pub decisions: Vec<RepairEntryBody>,
}

/// A decision, or a reason for waiting.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[schema(as = SelfRepairEntry)]
pub struct RepairEntryBody {
    /// Time of the decision (RFC 3339); null for a reason for waiting.
    pub at: Option<String>,
    /// Stable name of the decision with its reason, or of the reason for waiting.
    #[schema(example = "replica-replaced")]
    pub code: String,
    /// The entry as a sentence.
    pub description: String,
    /// The nodes, groups and numbers that the entry is about.
    pub details: BTreeMap<String, String>,
}

/// Returns the state of self-repair, in the language of `texts`.
///
/// # Errors
/// Unless the caller is an operator of a cluster whose directory responds.
#[compile_once]
pub async fn read_repair(context: &RequestContext, texts: Texts) -> Result<RepairBody, Problem> {
    authorize(context)?;
    let report = self_repair::fetch_report(context.replica().context()).await?;
    let view = context.replica().context().views.current();
    let describe = |message: RepairMessage| RepairEntryBody {
        at: message.at_ms.map(format_timestamp),
        code: message.key.trim_start_matches("repair-").to_owned(),
        description: texts.with_all(message.key, &message.arguments),
        details: message.arguments.into_iter().map(|(name, value)| (name.to_owned(), value)).collect(),
    };
    let summary = match (report.is_enabled, report.is_paused()) {
        (false, _) => "repair-is-off",
        (true, true) => "repair-is-paused",
        (true, false) => "repair-is-on",
    };
    Ok(RepairBody {
        enabled: report.is_enabled,
        paused: report.is_paused(),
        summary: texts.t(summary).into_owned(),
        waiting: report.waits(&view).into_iter().map(describe).collect(),
        decisions: report.decisions(&view).into_iter().map(describe).collect(),
    })
}

/// Pauses or resumes self-repair.
///
/// # Errors
/// Unless the caller is an operator of a cluster whose directory responds.
#[compile_once]
pub async fn set_repair_paused(context: &RequestContext, is_paused: bool) -> Result<(), Problem> {
    authorize(context)?;
    self_repair::set_paused(context.replica(), is_paused).await?;
    audit_notes::note_change(None, format!("paused: {is_paused}"));
    Ok(())
}

fn authorize(context: &RequestContext) -> Result<(), Problem> {
    context.require(Role::Operator)?;
    if context.cluster_network().is_none() {
        return Err(Problem::new(kinds::NO_CLUSTER));
    }
    Ok(())
}
