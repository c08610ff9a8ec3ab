//! Previews or applies a validated import on an open node.

use std::collections::BTreeSet;

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_config::SalesDefaults;
use marquee_formats::import::builder::ImportContext;
use marquee_formats::import::{CheckedImport, Diagnostic};
use marquee_ledger::PerformanceId;
use marquee_state::organizations::Capability;

use super::images::ImageImportReport;
use super::plan::{ImportError, MissingPerformance, Plan, PlannedChange, Progress, Report};
use crate::catalog::images::ImageService;
use crate::catalog::{CatalogWriter, WriteError};
use crate::imports::schedule::images::{import_images, skip_images};
use crate::sales::SalesService;

/// The services that an import uses. The caller must have authorized the writer's account.
#[derive(Clone, Copy)]
pub struct Importer<'n> {
    /// Writes for the owner of the imported objects.
    pub writer: &'n CatalogWriter,
    /// Finds the performances that have sales.
    pub sales: &'n SalesService,
    /// Default sale settings.
    pub selling: &'n SalesDefaults,
    /// Downloads the images that the file links to. With `None`, no URL is fetched and each is reported.
    pub images: Option<&'n ImageService>,
}

/// Controls what an import may change.
#[derive(Debug, Clone, Default)]
pub struct ImportOptions {
    /// Change the fields of existing objects for which the file states another value.
    pub update: bool,
    /// Create events as drafts.
    pub draft: bool,
    /// Write nothing.
    pub dry_run: bool,
    /// The performances with sales that `update` may change.
    pub confirmed: Confirmation,
}

/// The performances with sold or held seats whose change the user has confirmed.
#[derive(Debug, Clone)]
pub enum Confirmation {
    /// These performances. The default is none.
    Only(BTreeSet<PerformanceId>),
    /// Those that the file identifies, but not those that the import matched to a nearby date of their series.
    Identified,
    /// All of them.
    All,
}

impl Default for Confirmation {
    fn default() -> Self {
        Self::Only(BTreeSet::new())
    }
}

/// The changes that an import made, or would make in a dry run.
#[derive(Debug)]
pub struct ImportOutcome {
    /// Numbers of objects by action.
    pub report: Report,
    /// One entry for each object in the file.
    pub changes: Vec<PlannedChange>,
    /// Performances from earlier imports that remain on sale although the file does not schedule them.
    pub missing: Vec<MissingPerformance>,
    /// Guesses and skipped input.
    pub notes: Vec<Diagnostic>,
    /// A sentence for each stored performance that keeps its end, because an imported duration would make it overlap.
    pub duration_overlaps: Vec<String>,
    /// Added and skipped images.
    pub images: ImageImportReport,
}

/// The reason a validated import failed.
#[derive(Debug, thiserror::Error)]
pub enum ImportFailure {
    /// Drafts were requested, but the import would change a published event. Nothing was written.
    #[error("{0}")]
    Published(String),
    /// The node's data could not be read. Nothing was written.
    #[error(transparent)]
    Read(#[from] Failure),
    /// A write failed. Earlier writes are kept.
    #[error(transparent)]
    Write(#[from] ImportError),
}

impl<'n> Importer<'n> {
    /// Returns the context for [`ImportInput::check`](marquee_formats::import::ImportInput::check).
    #[must_use]
    pub fn context(&self) -> ImportContext<'n> {
        let replica = self.writer.replica();
        ImportContext {
            replica,
            owner: self.writer.actor().account,
            now_ms: replica.now_ms(),
            selling: self.selling,
        }
    }

    /// Compares the import with the catalog, and returns the plan with the outcome of executing it.
    ///
    /// # Errors
    /// Fails if the node's data cannot be read, the plan exceeds a quota, or drafts were requested for a published event.
    pub fn plan<'c>(
        &self,
        checked: &'c CheckedImport,
        options: &ImportOptions,
    ) -> Result<(Plan<'c>, ImportOutcome), ImportFailure> {
        let context = self.context();
        let mut plan = Plan::new(
            checked,
            self.writer.replica(),
            context.owner,
            context.now_ms,
            self.selling,
            options.update,
        )?;
        plan.protect_sales(self.sales, &options.confirmed)?;
        plan.check_offers()?;
        if options.draft {
            plan = plan.into_drafts(self.writer.replica()).map_err(ImportFailure::Published)?;
        }
        check_restrictions(self.writer, &plan, options.draft).map_err(ImportError::for_file)?;
        plan.check_quotas(self.writer).map_err(ImportError::for_file)?;
        let outcome = ImportOutcome {
            report: plan.preview(),
            changes: plan.changes(),
            missing: plan.missing_performances(context),
            notes: checked.notes().to_vec(),
            duration_overlaps: plan.describe_duration_overlaps(self.writer),
            images: if self.images.is_some() { ImageImportReport::default() } else { skip_images(checked) },
        };
        Ok((plan, outcome))
    }

    /// Compares the import with the catalog and, unless this is a dry run, applies it.
    ///
    /// # Errors
    /// Stops at the first failure. Running the import again resumes it.
    #[compile_once]
    pub async fn run(
        &self,
        checked: &CheckedImport,
        options: &ImportOptions,
        progress: &(dyn Fn(Progress) + Send + Sync),
    ) -> Result<ImportOutcome, ImportFailure> {
        let (plan, mut outcome) = self.plan(checked, options)?;
        if !options.dry_run {
            Box::pin(plan.execute(self.writer, progress)).await?;
            if let Some(images) = self.images {
                outcome.images = Box::pin(import_images(checked, self.writer, images, options.update)).await;
            }
        }
        Ok(outcome)
    }
}

/// Refuses a plan before its first write if the organization's status would stop it halfway.
fn check_restrictions(writer: &CatalogWriter, plan: &Plan<'_>, as_drafts: bool) -> Result<(), WriteError> {
    let Report { created, updated, .. } = plan.preview();
    if created.venues + created.halls + updated.venues + updated.halls > 0 {
        writer.require_venue_editing()?;
    }
    if plan.sets_capacity() {
        writer.require(Capability::SetUp)?;
    }
    let writes_events = created.events + created.performances + updated.events + updated.performances > 0;
    writer.require(if writes_events && !as_drafts { Capability::Publish } else { Capability::Prepare })
}
