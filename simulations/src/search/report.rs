//! Formats the results of the index and of Postgres side by side as Markdown.

use std::fmt::Write as _;

use super::measure::{IndexBuildStats, Latencies, QueryKind};
use super::postgres;

/// Results of a benchmark run.
#[derive(Debug, Clone, PartialEq)]
pub struct Report {
    /// Measurements of the index build.
    pub built: IndexBuildStats,
    /// The index's latencies for each kind of query.
    pub asked: Vec<(QueryKind, Latencies)>,
    /// Measurements of Postgres, if it was run.
    pub postgres: Option<postgres::PostgresMeasurement>,
}

impl Report {
    /// Formats the report as Markdown.
    #[must_use]
    pub fn markdown(&self) -> String {
        let mut text = String::new();
        let IndexBuildStats { documents, time, generating, bytes, memory_bytes, following, opening } =
            &self.built;
        let mib = |bytes: u64| bytes as f64 / f64::from(1 << 20);
        // Writing to a string cannot fail.
        let _written = write!(
            text,
            "index: {documents} documents in {:.1} s ({:.0}/s, including {:.1} s to generate them), {:.0} MiB on disk, \
             {:.0} MiB peak memory\n\
             a changed event is searchable after {:.0} ms (p50), {:.0} ms (p99); the index opens in {:.2} s\n\n",
            time.as_secs_f64(),
            *documents as f64 / time.as_secs_f64(),
            generating.as_secs_f64(),
            mib(*bytes),
            mib(*memory_bytes),
            following.quantile_ms(0.5),
            following.quantile_ms(0.99),
            opening.as_secs_f64(),
        );
        if let Some(postgres) = &self.postgres {
            let _written = write!(
                text,
                "PostgreSQL: loaded in {:.1} s, indexed in {:.1} s, {:.0} MiB on disk\n\n",
                postgres.loading.as_secs_f64(),
                postgres.indexing.as_secs_f64(),
                mib(postgres.bytes),
            );
        }
        text.push_str(
            "| query | p50 | p99 | results | PostgreSQL p50 | p99 | results | ratio p50 | p99 |\n\
             |---|---|---|---|---|---|---|---|---|\n",
        );
        for (way, times) in &self.asked {
            let each = |times: &Latencies| times.results as f64 / times.count().max(1) as f64;
            let _written = write!(
                text,
                "| {} | {:.2} ms | {:.2} ms | {:.1} |",
                way.name(),
                times.quantile_ms(0.5),
                times.quantile_ms(0.99),
                each(times)
            );
            let other =
                self.postgres.iter().flat_map(|postgres| &postgres.asked).find(|(other, _)| other == way);
            let _written = match other {
                Some((_, other)) => writeln!(
                    text,
                    " {:.2} ms | {:.2} ms | {:.1} | {:.1} | {:.1} |",
                    other.quantile_ms(0.5),
                    other.quantile_ms(0.99),
                    each(other),
                    other.quantile_ms(0.5) / times.quantile_ms(0.5),
                    other.quantile_ms(0.99) / times.quantile_ms(0.99),
                ),
                None => writeln!(text, " – | – | – | – | – |"),
            };
        }
        text
    }
}
