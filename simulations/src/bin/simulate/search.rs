//! Benchmarks building and querying the search index, optionally against Postgres with the same documents.

use std::io::Write as _;
use std::time::Duration;

use anyhow::Context as _;
use clap::Args;
use marquee_simulations::cpu;
use marquee_simulations::search::catalog::{Catalog, CatalogSize};
use marquee_simulations::search::measure::{QueryKind, build_index, time_queries};
use marquee_simulations::search::over_http::{RequestKind, RequestStats, SearchNode};
use marquee_simulations::search::postgres;
use marquee_simulations::search::queries::generate_queries;
use marquee_simulations::search::report::Report;

/// Generates a catalog, indexes it, runs typical visitor queries in one thread, and prints the timings.
///
/// The exit status is 1 if the index lacks a document, a kind of query finds nothing, or an HTTP request
/// fails.
#[derive(Debug, Args)]
pub(crate) struct Options {
    /// Number of events.
    #[arg(long, default_value_t = 200_000, value_parser = clap::value_parser!(u32).range(1..=10_000_000))]
    events: u32,
    /// Total number of performances. Every event gets at least one.
    #[arg(long, default_value_t = 1_000_000, value_parser = clap::value_parser!(u32).range(1..=100_000_000))]
    performances: u32,
    /// Number of queries of each kind.
    #[arg(long, default_value_t = 2_000, value_parser = clap::value_parser!(u32).range(10..=1_000_000))]
    questions: u32,
    /// Random seed.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Query a full node over HTTP instead, at this many requests per second.
    #[arg(long, value_name = "PER_SECOND", value_parser = clap::value_parser!(u32).range(1..=100_000))]
    http: Option<u32>,
    /// Duration of each kind of query with --http.
    #[arg(long, default_value_t = 20, requires = "http")]
    seconds: usize,
    /// Also start Postgres 15 and run the queries against it.
    #[arg(long)]
    postgres: bool,
}

pub(crate) fn run(options: &Options) -> anyhow::Result<()> {
    let notify = |what: &str| {
        let _written = writeln!(std::io::stderr(), "{what}");
    };
    let from = jiff::civil::date(2027, 1, 1).to_zoned_datetime(jiff::tz::TimeZone::UTC)?.timestamp();
    let catalog = Catalog::new(CatalogSize {
        seed: options.seed,
        events: options.events,
        performances: options.performances,
        from,
    });
    if let Some(rate) = options.http {
        return tokio::runtime::Runtime::new()?.block_on(run_over_http(options, &catalog, rate));
    }
    let folder = tempfile::tempdir()?;
    let (index, built) = build_index(&catalog, folder.path())?;
    let generated = built.documents;
    let indexed = index.document_count();
    anyhow::ensure!(indexed == generated, "{generated} documents were generated, but {indexed} are indexed");
    notify("index built");
    let questions = generate_queries(&catalog, options.events, options.seed, options.questions as usize);
    let mut asked = Vec::new();
    for way in QueryKind::ALL {
        let times = time_queries(&index, from, &questions, way)?;
        anyhow::ensure!(times.results > 0, "no results for any query of kind \"{}\"", way.name());
        asked.push((way, times));
        notify(way.name());
    }
    let postgres = options.postgres.then(|| postgres::measure(&catalog, &questions, notify)).transpose()?;
    write!(std::io::stdout(), "{}", Report { built, asked, postgres }.markdown())?;
    Ok(())
}

/// Sends each kind of query to a node, `rate` times a second.
async fn run_over_http(options: &Options, catalog: &Catalog, rate: u32) -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let stage = SearchNode::open(folder.path(), catalog).await?;
    let questions = generate_queries(catalog, options.events, options.seed, options.questions as usize);
    let mut out = std::io::stdout();
    writeln!(out, "the node indexed the catalog in {:.1} s", stage.filled_in.as_secs_f64())?;
    wait_until_idle().await?;
    writeln!(out, "\n| {rate} requests per second | p50 | p99 | max | errors | CPU, with the client |")?;
    writeln!(out, "|---|---|---|---|---|---|")?;
    let mut failed = 0;
    for way in RequestKind::ALL {
        let count = rate as usize * options.seconds;
        let cpu_before = own_cpu_time()?;
        let RequestStats { took_us, wrong } = stage.send_requests(way, &questions, rate, count).await?;
        let cpu_ms = (own_cpu_time()? - cpu_before).as_secs_f64() * 1_000.0 / count as f64;
        failed += wrong;
        let ms = |microseconds: u64| microseconds as f64 / 1_000.0;
        let p50 = ms(took_us.value_at_quantile(0.5));
        let p99 = ms(took_us.value_at_quantile(0.99));
        let name = way.name();
        let max = ms(took_us.max());
        writeln!(out, "| {name} | {p50:.2} ms | {p99:.2} ms | {max:.2} ms | {wrong} | {cpu_ms:.3} ms |")?;
    }
    stage.close().await?;
    anyhow::ensure!(failed == 0, "{failed} requests failed");
    Ok(())
}

/// Waits until the index has merged its new segments, so that this work does not count as the requests' CPU time.
async fn wait_until_idle() -> anyhow::Result<()> {
    const PERIOD: Duration = Duration::from_millis(250);
    loop {
        let before = own_cpu_time()?;
        tokio::time::sleep(PERIOD).await;
        if own_cpu_time()? - before < PERIOD / 10 {
            return Ok(());
        }
    }
}

fn own_cpu_time() -> anyhow::Result<Duration> {
    cpu::time_used(std::process::id()).context("cannot read the CPU time of this process")
}
