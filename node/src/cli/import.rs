//! `marquee import`.

use std::fmt::Write as _;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use marquee_config::Settings;
use marquee_formats::import::intake::Reader;
use marquee_formats::import::{
    Checked, Counts, Encoding, Mistake, PictureReport, Plan, Report, Source, Step, Understood, check,
};
use marquee_formats::jsonld::given_terms;
use marquee_formats::reading::{self, Format, Given};
use marquee_ledger::AccountId;
use marquee_services::catalog::Writer;
use marquee_state::accounts::{EmailAddress, Role};
use serde::Serialize;

use super::{Failed, output, runtime};
use crate::node::Node;

/// Maximum number of steps listed in a dry run.
const STEPS_TOLD_MAX: usize = 50;

/// Arguments of `import`.
pub(super) struct Wanted {
    pub(super) file: PathBuf,
    pub(super) format: Option<Format>,
    pub(super) encoding: Option<Encoding>,
    pub(super) given: Given,
    pub(super) owner: String,
    pub(super) update: bool,
    pub(super) draft: bool,
    pub(super) dry_run: bool,
    pub(super) json: bool,
}

/// Values that the user supplies for an import because some file formats do not contain them.
#[derive(Debug, Args)]
pub(super) struct GivenArguments {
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

impl GivenArguments {
    pub(super) fn read(self) -> Result<Given, Failed> {
        let terms = self.currency.as_ref().zip(self.prices);
        let terms = terms.map(|(currency, prices)| given_terms(currency, &prices)).transpose();
        let terms = terms.map_err(|words| Failed::usage(format!("--prices: {words}")))?;
        Ok(Given { venue: self.venue, hall: self.hall, event: self.event, currency: self.currency, terms })
    }
}

#[derive(Serialize)]
struct Told {
    dry_run: bool,
    /// Skipped input, each item with its position in the file.
    notes: Vec<String>,
    created: ToldCounts,
    updated: ToldCounts,
    left: ToldCounts,
    unchanged: ToldCounts,
    #[serde(skip_serializing_if = "Option::is_none")]
    pictures_added: Option<usize>,
    /// For a dry run, every performance in the file as it was parsed.
    #[serde(skip_serializing_if = "Option::is_none")]
    understood: Option<Vec<Understood>>,
}

#[derive(Serialize)]
struct ToldCounts {
    venues: usize,
    halls: usize,
    events: usize,
    performances: usize,
}

pub(super) fn run(settings: Settings, wanted: &Wanted) -> Result<ExitCode, Failed> {
    let mut sources = Vec::new();
    for (source, guess) in Source::read_as(&wanted.file, wanted.encoding)? {
        // Print the guessed encoding before any parse errors, because a wrong guess may have caused them.
        if let Some(guess) = guess {
            output::notice(&format!(
                "{} is not UTF-8; reading it as {guess} (override with --encoding)",
                source.name
            ));
        }
        sources.push(source);
    }
    let format = wanted.format.or_else(|| sources.first().map(Format::of)).unwrap_or(Format::Catalog);
    marquee_search::places::geonames::load(&settings.storage.data_dir)?;
    // A catalog document is self-contained, so validate it before opening the node.
    let own = (format == Format::Catalog).then(|| checked(&sources, &settings)).transpose()?;
    runtime()?.block_on(async {
        let node = Node::open(settings, SocketAddr::from(([127, 0, 0, 1], 0))).await?;
        let done = match &own {
            Some(checked) => carry_out(&node, checked, wanted).await,
            None => carry_out_of_others(&node, &sources, format, wanted).await,
        };
        node.close().await?;
        done
    })
}

/// Imports the demo catalog for an organizer, skipping entries that already exist.
pub(super) async fn demo_catalog(node: &Node, owner: &str) -> Result<(), Failed> {
    let settings = &node.app().settings;
    let checked = checked(&Source::demo(), settings)?;
    let by = owner_of(node, owner).await?;
    let replica = &node.app().replica;
    let plan = Plan::new(&checked, replica, by, replica.now_ms(), &settings.cluster.selling, false)?;
    let bar = output::progress(0, "demo catalog");
    let result = plan
        .carry_out(&writer(node, by), &|progress| {
            bar.set_length(progress.total as u64);
            bar.set_position(progress.done as u64);
        })
        .await;
    bar.finish_and_clear();
    result?;
    Ok(())
}

/// Imports a third-party format. It refers to existing catalog entries, so validation needs an open node.
async fn carry_out_of_others(
    node: &Node,
    sources: &[Source],
    format: Format,
    wanted: &Wanted,
) -> Result<ExitCode, Failed> {
    let owner = owner_of(node, &wanted.owner).await?;
    let (replica, selling) = (&node.app().replica, &node.app().settings.cluster.selling);
    let reader = Reader { replica, owner, now_ms: replica.now_ms(), selling };
    let checked = told(reading::read(sources, format, &wanted.given, reader, selling))?;
    carry_out(node, &checked, wanted).await
}

fn checked(sources: &[Source], settings: &Settings) -> Result<Checked, Failed> {
    told(check(sources, &settings.cluster.selling))
}

fn told(checked: Result<Checked, Vec<Mistake>>) -> Result<Checked, Failed> {
    checked.map_err(|mistakes| {
        let mut words = match mistakes.len() {
            1 => "found 1 error; nothing was imported".to_owned(),
            count => format!("found {count} errors; nothing was imported"),
        };
        for mistake in mistakes {
            // Writing to a string does not fail.
            _ = write!(words, "\n{}", Mistake::to_string(&mistake));
        }
        Failed::usage(words)
    })
}

async fn carry_out(node: &Node, checked: &Checked, wanted: &Wanted) -> Result<ExitCode, Failed> {
    let by = owner_of(node, &wanted.owner).await?;
    let replica = &node.app().replica;
    let selling = &node.app().settings.cluster.selling;
    let plan = Plan::new(checked, replica, by, replica.now_ms(), selling, wanted.update)?;
    let plan = if wanted.draft { plan.drafted(replica) } else { Ok(plan) };
    let plan = plan.map_err(|words| Failed::usage(format!("--draft: {words}; nothing was imported")))?;
    if wanted.dry_run {
        let report = plan.preview();
        if !wanted.json {
            list_steps(&plan);
        }
        tell(&report, &plan, PictureReport::default(), checked, wanted);
        return Ok(ExitCode::SUCCESS);
    }
    let bar = output::progress(0, "importing");
    let result = plan
        .carry_out(&writer(node, by), &|progress| {
            bar.set_length(progress.total as u64);
            bar.set_position(progress.done as u64);
        })
        .await;
    bar.finish_and_clear();
    let report = result?;
    let pictures = checked.import_pictures(&writer(node, by), &node.app().pictures, wanted.update).await;
    tell(&report, &plan, pictures, checked, wanted);
    Ok(ExitCode::SUCCESS)
}

fn writer(node: &Node, by: AccountId) -> Writer {
    Writer::new(node.app().replica.clone(), by, false)
}

pub(super) async fn owner_of(node: &Node, email: &str) -> Result<AccountId, Failed> {
    let forms = EmailAddress::known_as(email)
        .map_err(|error| Failed::usage(format!("invalid owner {email:?}: {error}")))?;
    let replica = &node.app().replica;
    let found = replica.context().account_known_as(replica.id(), &forms).await?;
    match found {
        Some(account) if account.roles.may_act_as(Role::Organizer) => Ok(account.id),
        Some(_customer) => Err(Failed::usage(format!("{email} is not an organizer's account"))),
        None => Err(Failed::usage(format!(
            "there is no account {email}; create it with: marquee account create --role organizer"
        ))),
    }
}

fn list_steps(plan: &Plan<'_>) {
    let steps = || plan.steps().filter(|(_kind, _key, step)| *step != Step::Nothing);
    let mut understood = plan.understood();
    for (kind, key, step) in steps().take(STEPS_TOLD_MAX) {
        let word = match step {
            Step::Create => "create",
            Step::Update => "update",
            Step::Leave => "leave",
            Step::Nothing => "keep",
        };
        output::line(&format!("  {word:<6} {kind:<11} {key}"));
        if kind == "performance"
            && let Some(found) = understood.find(|found| found.key == key)
        {
            found.to_string().lines().for_each(|line| output::line(&format!("         {line}")));
        }
    }
    let more = steps().count().saturating_sub(STEPS_TOLD_MAX);
    if more > 0 {
        output::line(&format!("  … and {more} more"));
    }
}

fn tell(report: &Report, plan: &Plan<'_>, pictures: PictureReport, checked: &Checked, wanted: &Wanted) {
    let notes: Vec<String> = checked.notes().iter().map(Mistake::to_string).chain(pictures.failed).collect();
    let pictures_added = Some(pictures.added).filter(|added| *added > 0);
    if wanted.json {
        return output::json(&Told {
            dry_run: wanted.dry_run,
            notes,
            created: report.created.into(),
            updated: report.updated.into(),
            left: report.left.into(),
            unchanged: report.unchanged.into(),
            pictures_added,
            understood: wanted.dry_run.then(|| plan.understood().collect()),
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
        let Counts { venues, halls, events, performances } = counts;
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

impl From<Counts> for ToldCounts {
    fn from(counts: Counts) -> Self {
        let Counts { venues, halls, events, performances } = counts;
        Self { venues, halls, events, performances }
    }
}
