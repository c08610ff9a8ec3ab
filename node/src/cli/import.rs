//! `marquee import`.

use std::fmt::Write as _;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use marquee_config::Settings;
use marquee_formats::file_format::{self, ImportFormat, ImportParams};
use marquee_formats::import::builder::ImportContext;
use marquee_formats::import::{
    CheckedImport, Diagnostic, Encoding, ImageImportReport, ObjectCounts, PerformancePreview, Plan,
    PlannedAction, Report, SourceFile, check,
};
use marquee_formats::jsonld::parse_terms;
use marquee_ledger::{AccountId, OrganizationId};
use marquee_services::catalog::CatalogWriter;
use marquee_state::accounts::{EmailAddress, Role};
use serde::Serialize;

use super::{CliError, build_runtime, output};
use crate::node::Node;

/// Maximum number of steps listed in a dry run.
const LISTED_STEPS_MAX: usize = 50;

/// Arguments of `import`.
pub(super) struct ImportArgs {
    pub(super) file: PathBuf,
    pub(super) format: Option<ImportFormat>,
    pub(super) encoding: Option<Encoding>,
    pub(super) given: ImportParams,
    pub(super) owner: String,
    pub(super) update: bool,
    pub(super) draft: bool,
    pub(super) dry_run: bool,
    pub(super) json: bool,
}

/// Values that the user supplies for an import because some file formats do not contain them.
#[derive(Debug, Args)]
pub(super) struct ImportParamArgs {
    /// Key or id of the venue that a seating plan belongs to.
    #[arg(long, value_name = "VENUE")]
    venue: Option<String>,
    /// For a seating plan, the hall's name. For performances, the hall's key or id.
    #[arg(long, value_name = "HALL")]
    hall: Option<String>,
    /// Key or id of the event, for an iCalendar file or a CSV file that does not name one of your events.
    #[arg(long, value_name = "EVENT")]
    event: Option<String>,
    /// ISO 4217 currency code of the prices.
    #[arg(long, value_name = "CODE")]
    currency: Option<String>,
    /// Ticket prices, such as `stalls=45.00; stalls/child=20.00`.
    #[arg(long, value_name = "PRICES", requires = "currency")]
    prices: Option<String>,
}

impl ImportParamArgs {
    pub(super) fn into_params(self) -> Result<ImportParams, CliError> {
        let terms = self.currency.as_ref().zip(self.prices);
        let terms = terms.map(|(currency, prices)| parse_terms(currency, &prices)).transpose();
        let terms = terms.map_err(|words| CliError::usage(format!("--prices: {words}")))?;
        Ok(ImportParams {
            venue: self.venue,
            hall: self.hall,
            event: self.event,
            currency: self.currency,
            terms,
        })
    }
}

#[derive(Serialize)]
struct ImportOutput {
    dry_run: bool,
    /// Skipped input, each item with its position in the file.
    notes: Vec<String>,
    created: CountsOutput,
    updated: CountsOutput,
    left: CountsOutput,
    unchanged: CountsOutput,
    #[serde(skip_serializing_if = "Option::is_none")]
    pictures_added: Option<usize>,
    /// For a dry run, every performance in the file as it was parsed.
    #[serde(skip_serializing_if = "Option::is_none")]
    understood: Option<Vec<PerformancePreview>>,
}

#[derive(Serialize)]
struct CountsOutput {
    venues: usize,
    halls: usize,
    events: usize,
    performances: usize,
}

pub(super) fn run(settings: Settings, wanted: &ImportArgs) -> Result<ExitCode, CliError> {
    let mut sources = Vec::new();
    for (source, guess) in SourceFile::read_with_encoding(&wanted.file, wanted.encoding)? {
        // Print the guessed encoding before any parse errors, because a wrong guess may have caused them.
        if let Some(guess) = guess {
            output::notice(&format!(
                "{} is not UTF-8; reading it as {guess} (override with --encoding)",
                source.name
            ));
        }
        sources.push(source);
    }
    let format =
        wanted.format.or_else(|| sources.first().map(ImportFormat::detect)).unwrap_or(ImportFormat::Catalog);
    marquee_search::places::geonames::load(&settings.storage.data_dir)?;
    // A catalog document is self-contained, so validate it before opening the node.
    let own =
        (format == ImportFormat::Catalog).then(|| validate_documents(&sources, &settings)).transpose()?;
    build_runtime()?.block_on(async {
        let node = Node::open(settings, SocketAddr::from(([127, 0, 0, 1], 0))).await?;
        let done = match &own {
            Some(checked) => apply_import(&node, checked, wanted).await,
            None => import_third_party(&node, &sources, format, wanted).await,
        };
        node.close().await?;
        done
    })
}

/// Imports the demo catalog for an organizer, skipping entries that already exist.
pub(super) async fn import_demo_catalog(node: &Node, owner: &str) -> Result<(), CliError> {
    let settings = &node.app().settings;
    let checked = validate_documents(&SourceFile::demo(), settings)?;
    let by = find_organizer(node, owner).await?;
    let replica = &node.app().replica;
    let plan = Plan::new(&checked, replica, by, replica.now_ms(), &settings.cluster.selling, false)?;
    let bar = output::progress(0, "demo catalog");
    let result = plan
        .execute(&catalog_writer(node, by), &|progress| {
            bar.set_length(progress.total as u64);
            bar.set_position(progress.done as u64);
        })
        .await;
    bar.finish_and_clear();
    result?;
    Ok(())
}

/// Imports a third-party format. It refers to existing catalog entries, so validation needs an open node.
async fn import_third_party(
    node: &Node,
    sources: &[SourceFile],
    format: ImportFormat,
    wanted: &ImportArgs,
) -> Result<ExitCode, CliError> {
    let owner = find_organizer(node, &wanted.owner).await?;
    let (replica, selling) = (&node.app().replica, &node.app().settings.cluster.selling);
    let reader = ImportContext { replica, owner, now_ms: replica.now_ms(), selling };
    let checked =
        map_validation_errors(file_format::parse_files(sources, format, &wanted.given, reader, selling))?;
    apply_import(node, &checked, wanted).await
}

fn validate_documents(sources: &[SourceFile], settings: &Settings) -> Result<CheckedImport, CliError> {
    map_validation_errors(check(sources, &settings.cluster.selling))
}

fn map_validation_errors(checked: Result<CheckedImport, Vec<Diagnostic>>) -> Result<CheckedImport, CliError> {
    checked.map_err(|mistakes| {
        let mut words = match mistakes.len() {
            1 => "found 1 error; nothing was imported".to_owned(),
            count => format!("found {count} errors; nothing was imported"),
        };
        for mistake in mistakes {
            // Writing to a string does not fail.
            _ = write!(words, "\n{}", Diagnostic::to_string(&mistake));
        }
        CliError::usage(words)
    })
}

async fn apply_import(
    node: &Node,
    checked: &CheckedImport,
    wanted: &ImportArgs,
) -> Result<ExitCode, CliError> {
    let by = find_organizer(node, &wanted.owner).await?;
    let replica = &node.app().replica;
    let selling = &node.app().settings.cluster.selling;
    let plan = Plan::new(checked, replica, by, replica.now_ms(), selling, wanted.update)?;
    let plan = if wanted.draft { plan.into_drafts(replica) } else { Ok(plan) };
    let plan = plan.map_err(|words| CliError::usage(format!("--draft: {words}; nothing was imported")))?;
    if wanted.dry_run {
        let report = plan.preview();
        if !wanted.json {
            print_steps(&plan);
        }
        print_report(&report, &plan, ImageImportReport::default(), checked, wanted);
        return Ok(ExitCode::SUCCESS);
    }
    let bar = output::progress(0, "importing");
    let result = plan
        .execute(&catalog_writer(node, by), &|progress| {
            bar.set_length(progress.total as u64);
            bar.set_position(progress.done as u64);
        })
        .await;
    bar.finish_and_clear();
    let report = result?;
    let pictures =
        checked.import_pictures(&catalog_writer(node, by), &node.app().pictures, wanted.update).await;
    print_report(&report, &plan, pictures, checked, wanted);
    Ok(ExitCode::SUCCESS)
}

fn catalog_writer(node: &Node, by: AccountId) -> CatalogWriter {
    CatalogWriter::new(node.app().replica.clone(), by, false)
}

pub(super) async fn find_organizer(node: &Node, email: &str) -> Result<AccountId, CliError> {
    if let Ok(id) = email.parse::<OrganizationId>() {
        let replica = &node.app().replica;
        let is_stored = replica.catalog_cache().read().organizations().get(id).is_some();
        if is_stored {
            return Ok(id.owner());
        }
        return match replica.context().account(replica.id(), id.owner()).await? {
            Some(account) if account.roles.may_act_as(Role::Organizer) => Ok(account.id),
            Some(_) | None => Err(CliError::usage(format!("there is no organization {id}"))),
        };
    }
    let forms = EmailAddress::lookup_forms(email)
        .map_err(|error| CliError::usage(format!("invalid owner {email:?}: {error}")))?;
    let replica = &node.app().replica;
    let found = replica.context().account_by_any_email(replica.id(), &forms).await?;
    match found {
        Some(account) if account.roles.may_act_as(Role::Organizer) => Ok(account.id),
        Some(_customer) => Err(CliError::usage(format!("{email} is not an organizer's account"))),
        None => Err(CliError::usage(format!(
            "there is no account {email}; create it with: marquee account create --role organizer"
        ))),
    }
}

fn print_steps(plan: &Plan<'_>) {
    let steps = || plan.steps().filter(|(_kind, _key, step)| *step != PlannedAction::Nothing);
    let mut understood = plan.performance_previews();
    for (kind, key, step) in steps().take(LISTED_STEPS_MAX) {
        let word = match step {
            PlannedAction::Create => "create",
            PlannedAction::Update => "update",
            PlannedAction::Leave => "leave",
            PlannedAction::Nothing => "keep",
        };
        output::line(&format!("  {word:<6} {kind:<11} {key}"));
        if kind == "performance"
            && let Some(found) = understood.find(|found| found.key == key)
        {
            found.to_string().lines().for_each(|line| output::line(&format!("         {line}")));
        }
    }
    let more = steps().count().saturating_sub(LISTED_STEPS_MAX);
    if more > 0 {
        output::line(&format!("  … and {more} more"));
    }
}

fn print_report(
    report: &Report,
    plan: &Plan<'_>,
    pictures: ImageImportReport,
    checked: &CheckedImport,
    wanted: &ImportArgs,
) {
    let notes: Vec<String> =
        checked.notes().iter().map(Diagnostic::to_string).chain(pictures.failed).collect();
    let pictures_added = Some(pictures.added).filter(|added| *added > 0);
    if wanted.json {
        return output::json(&ImportOutput {
            dry_run: wanted.dry_run,
            notes,
            created: report.created.into(),
            updated: report.updated.into(),
            left: report.left.into(),
            unchanged: report.unchanged.into(),
            pictures_added,
            understood: wanted.dry_run.then(|| plan.performance_previews().collect()),
        });
    }
    notes.iter().for_each(|note| output::line(note));
    if *report == Report::default() && notes.is_empty() {
        output::line("there is nothing to import");
    }
    let lines = [
        (if wanted.dry_run { "would create" } else { "created" }, report.created),
        (if wanted.dry_run { "would update" } else { "updated" }, report.updated),
        ("different but left unchanged (use --update to overwrite)", report.left),
        ("already present", report.unchanged),
    ];
    for (word, counts) in lines {
        let ObjectCounts { venues, halls, events, performances } = counts;
        if venues + halls + events + performances > 0 {
            output::line(&format!(
                "{word}: {venues} venues, {halls} halls, {events} events, {performances} performances"
            ));
        }
    }
    if let Some(added) = pictures_added {
        output::line(&format!("images added: {added}"));
    }
}

impl From<ObjectCounts> for CountsOutput {
    fn from(counts: ObjectCounts) -> Self {
        let ObjectCounts { venues, halls, events, performances } = counts;
        Self { venues, halls, events, performances }
    }
}
