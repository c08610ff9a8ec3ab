//! `marquee import`.

use std::fmt::Write as _;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use marquee_cluster::replica::Replica;
use marquee_config::Settings;
use marquee_formats::file_format::{ImportFormat, ImportParams};
use marquee_formats::import::{
    CheckedImport, Diagnostic, Encoding, EncodingHints, ImportField, ImportInput, SourceFile, check,
};
use marquee_formats::jsonld::parse_terms;
use marquee_ledger::plural::counted;
use marquee_ledger::{AccountId, OrganizationId};
use marquee_search::places::geonames;
use marquee_server::node::Node;
use marquee_services::catalog::CatalogWriter;
use marquee_services::imports::schedule::importer::{
    Confirmation, ImportFailure, ImportOptions, ImportOutcome, Importer,
};
use marquee_services::imports::schedule::plan::{
    ObjectCounts, PerformanceChange, PerformancePreview, Plan, PlannedAction, Report,
};
use marquee_state::accounts::{EmailAddress, Role};
use marquee_state::quoted::QuotedText;
use serde::Serialize;

use super::{CliError, build_runtime, output};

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
    pub(super) move_sold: bool,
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
    /// Ticket prices of new performances, such as `stalls=45.00; stalls/child=20.00`.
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
struct ImportOutput<'o> {
    dry_run: bool,
    /// Skipped input, each item with its position in the file.
    notes: Vec<String>,
    created: CountsOutput,
    updated: CountsOutput,
    left: CountsOutput,
    unchanged: CountsOutput,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[serde(rename = "pictures_added")]
    images_added: Option<usize>,
    /// For a dry run, every performance in the file as it was parsed.
    #[serde(skip_serializing_if = "Option::is_none")]
    understood: Option<Vec<&'o PerformancePreview>>,
    /// For a dry run, the existing objects that differ from the file.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    changes: Vec<ChangeOutput<'o>>,
    /// Ids of the performances that remain on sale although the file does not schedule them.
    missing: Vec<String>,
    /// Ids of the performances with sales that move only with `--move-sold`.
    unconfirmed: Vec<String>,
}

#[derive(Serialize)]
struct ChangeOutput<'o> {
    kind: &'static str,
    key: &'o str,
    fields: &'o [ImportField],
}

#[derive(Serialize)]
struct CountsOutput {
    venues: usize,
    halls: usize,
    events: usize,
    performances: usize,
}

pub(super) fn run(settings: Settings, wanted: &ImportArgs) -> Result<ExitCode, CliError> {
    let mut input = read_input(wanted, "")?;
    geonames::load(&settings.storage.data_dir)?;
    // A catalog document is self-contained, so validate it before opening the node.
    let documents = input.check_documents(&settings.cluster.selling);
    if documents.is_some() {
        print_guessed_encodings(&mut input);
    }
    let documents = documents.map(map_validation_errors).transpose()?;
    build_runtime()?.block_on(async {
        let node = Node::open(settings, SocketAddr::from(([127, 0, 0, 1], 0))).await?;
        let done = import_files(&node, input, documents, wanted).await;
        node.close().await?;
        done
    })
}

fn read_input(wanted: &ImportArgs, country: &str) -> Result<ImportInput, CliError> {
    Ok(ImportInput::from_path(
        &wanted.file,
        wanted.format,
        EncodingHints { chosen: wanted.encoding, country },
    )?)
}

/// Call it before printing any parse errors, because a wrong guess may have caused them.
fn print_guessed_encodings(input: &mut ImportInput) {
    for (name, guess) in std::mem::take(&mut input.guessed_encodings) {
        output::notice(&format!("{name} is not UTF-8; reading it as {guess} (override with --encoding)"));
    }
}

/// Imports the demo catalog for an organizer, skipping entries that already exist.
pub(super) async fn import_demo_catalog(node: &Node, owner: &str) -> Result<(), CliError> {
    import_demo_files(node, owner, &SourceFile::demo()).await.map(drop)
}

/// Imports built-in catalog files for an organizer, and returns the organizer's account.
pub(super) async fn import_demo_files(
    node: &Node,
    owner: &str,
    files: &[SourceFile],
) -> Result<AccountId, CliError> {
    let checked = map_validation_errors(check(files, &node.app().settings.cluster.selling))?;
    let owner = find_organizer(&node.app().replica, owner).await?;
    let writer = catalog_writer(node, owner);
    let importer = Importer { images: None, ..importer(node, &writer) };
    run_with_progress(importer, &checked, &ImportOptions::default(), "demo catalog").await?;
    Ok(owner)
}

async fn import_files(
    node: &Node,
    mut input: ImportInput,
    documents: Option<CheckedImport>,
    wanted: &ImportArgs,
) -> Result<ExitCode, CliError> {
    let replica = &node.app().replica;
    let owner = find_organizer(replica, &wanted.owner).await?;
    // Only the open node knows the seller's country. A pipe cannot be read again.
    if !input.guessed_encodings.is_empty() && wanted.file.is_file() {
        let country = replica.catalog_cache().read().seller_country(OrganizationId::from_owner(owner));
        input = read_input(wanted, &country)?;
    }
    print_guessed_encodings(&mut input);
    let writer = catalog_writer(node, owner);
    let importer = importer(node, &writer);
    let checked = documents.map_or_else(|| input.check(&wanted.given, importer.context()), Ok);
    if checked.is_err() {
        input.notes.iter().for_each(|note| output::notice(&note.to_string()));
    }
    let checked = map_validation_errors(checked)?;
    let options = ImportOptions {
        update: wanted.update,
        draft: wanted.draft,
        dry_run: wanted.dry_run,
        confirmed: if wanted.move_sold { Confirmation::All } else { Confirmation::Identified },
    };
    if wanted.dry_run {
        let (plan, outcome) = importer.plan(&checked, &options).map_err(map_failure)?;
        if !wanted.json {
            print_steps(&outcome, &plan);
        }
        let changed = plan.steps().zip(plan.fields()).filter_map(|((kind, key, action), fields)| {
            matches!(action, PlannedAction::Update | PlannedAction::Leave).then_some(ChangeOutput {
                kind,
                key,
                fields,
            })
        });
        print_report(&outcome, changed.collect(), wanted);
    } else {
        let outcome = run_with_progress(importer, &checked, &options, "importing").await?;
        print_report(&outcome, Vec::new(), wanted);
    }
    Ok(ExitCode::SUCCESS)
}

fn map_validation_errors(checked: Result<CheckedImport, Vec<Diagnostic>>) -> Result<CheckedImport, CliError> {
    checked.map_err(|mistakes| {
        let mut words = format!("found {}; nothing was imported", counted(mistakes.len(), "error", "errors"));
        for mistake in mistakes {
            // Writing to a string does not fail.
            _ = write!(words, "\n{}", Diagnostic::to_string(&mistake));
        }
        CliError::usage(words)
    })
}

async fn run_with_progress(
    importer: Importer<'_>,
    checked: &CheckedImport,
    options: &ImportOptions,
    label: &'static str,
) -> Result<ImportOutcome, CliError> {
    let bar = output::progress(0, label);
    let result = importer
        .run(checked, options, &|progress| {
            bar.set_length(progress.total as u64);
            bar.set_position(progress.done as u64);
        })
        .await;
    bar.finish_and_clear();
    result.map_err(map_failure)
}

fn map_failure(failure: ImportFailure) -> CliError {
    match failure {
        ImportFailure::Published(words) => CliError::usage(format!("--draft: {words}; nothing was imported")),
        ImportFailure::Read(failure) => failure.into(),
        ImportFailure::Write(error) => error.into(),
    }
}

fn importer<'n>(node: &'n Node, writer: &'n CatalogWriter) -> Importer<'n> {
    let app = node.app();
    Importer {
        writer,
        sales: &app.selling,
        selling: &app.settings.cluster.selling,
        images: Some(&app.images),
    }
}

fn catalog_writer(node: &Node, by: AccountId) -> CatalogWriter {
    CatalogWriter::new(node.app().replica.clone(), by, false)
}

pub(super) async fn find_organizer(replica: &Replica, email: &str) -> Result<AccountId, CliError> {
    if let Ok(id) = email.parse::<OrganizationId>() {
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
    let found = replica.context().account_by_any_email(replica.id(), &forms).await?;
    match found {
        Some(account) if account.roles.may_act_as(Role::Organizer) => Ok(account.id),
        Some(_customer) => Err(CliError::usage(format!("{email} is not an organizer's account"))),
        None => Err(CliError::usage(format!(
            "there is no account {email}; create it with: marquee account create --role organizer"
        ))),
    }
}

fn print_steps(outcome: &ImportOutcome, plan: &Plan<'_>) {
    let steps = || {
        outcome
            .changes
            .iter()
            .zip(plan.fields())
            .filter(|(change, _fields)| change.action != PlannedAction::Nothing)
    };
    for (change, fields) in steps().take(LISTED_STEPS_MAX) {
        let word = match change.action {
            PlannedAction::Create => "create",
            PlannedAction::Update => "update",
            PlannedAction::Leave => "leave",
            PlannedAction::Nothing => "keep",
        };
        output::line(&format!("  {word:<6} {:<11} {}", change.kind, change.key));
        if let Some(performance) = &change.performance {
            performance
                .preview
                .to_string()
                .lines()
                .for_each(|line| output::line(&format!("         {line}")));
            if performance.has_sales {
                output::line("         has sales");
            }
        }
        for field in fields {
            // The preview has the stated prices, and the platform's defaults would repeat for every performance.
            let is_stated_price = field.source == "own" && field.name.starts_with("prices/");
            if field.previous.is_some() || !(is_stated_price || field.source == "default") {
                output::line(&format!("         {field}"));
            }
        }
    }
    let more = steps().count().saturating_sub(LISTED_STEPS_MAX);
    if more > 0 {
        output::line(&format!("  … and {more} more"));
    }
}

fn print_report(outcome: &ImportOutcome, changes: Vec<ChangeOutput<'_>>, wanted: &ImportArgs) {
    let report = &outcome.report;
    let performances = || outcome.changes.iter().filter_map(|change| change.performance.as_ref());
    let unconfirmed: Vec<&PerformanceChange> =
        performances().filter(|change| change.needs_confirmation).collect();
    let mut notes: Vec<String> = outcome.notes.iter().map(Diagnostic::to_string).collect();
    notes.extend_from_slice(&outcome.duration_overlaps);
    notes.extend(unconfirmed.iter().map(|change| {
        format!(
            "{} has sales and stays on sale at {}: confirm its move to {} with --update --move-sold",
            QuotedText(&change.preview.title),
            change.previous_starts_at.as_deref().unwrap_or_default(),
            change.preview.starts_at
        )
    }));
    notes.extend(outcome.missing.iter().map(|missing| {
        format!(
            "the file does not schedule {} at {}, which is still on sale as {}",
            QuotedText(&missing.title),
            missing.starts_at,
            missing.id
        )
    }));
    notes.extend_from_slice(&outcome.images.failed);
    let images_added = Some(outcome.images.added).filter(|added| *added > 0);
    if wanted.json {
        return output::json(&ImportOutput {
            dry_run: wanted.dry_run,
            notes,
            created: report.created.into(),
            updated: report.updated.into(),
            left: report.left.into(),
            unchanged: report.unchanged.into(),
            images_added,
            understood: wanted.dry_run.then(|| performances().map(|change| &change.preview).collect()),
            changes,
            missing: outcome.missing.iter().map(|missing| missing.id.to_string()).collect(),
            unconfirmed: unconfirmed.iter().filter_map(|change| change.id).map(|id| id.to_string()).collect(),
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
                "{word}: {}, {}, {}, {}",
                counted(venues, "venue", "venues"),
                counted(halls, "hall", "halls"),
                counted(events, "event", "events"),
                counted(performances, "performance", "performances")
            ));
        }
    }
    if let Some(added) = images_added {
        output::line(&format!("images added: {added}"));
    }
}

impl From<ObjectCounts> for CountsOutput {
    fn from(counts: ObjectCounts) -> Self {
        let ObjectCounts { venues, halls, events, performances } = counts;
        Self { venues, halls, events, performances }
    }
}
