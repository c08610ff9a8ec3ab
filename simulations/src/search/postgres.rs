//! The Postgres baseline for the same documents, with indexed `tsvector` and `pg_trgm` columns and a `gist`
//! index for locations.
//!
//! The server is private. Its data is in a temporary directory, and it listens only on a Unix socket there.
//! If this process is root, the server runs as the user `postgres`. Queries go over the socket, so the
//! timings include what a real client would pay.

use std::io::Write;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::Context as _;
use marquee_search::document::{Document, EntityClass};
use postgres::{Client, Config, NoTls, SimpleQueryMessage};

use super::catalog::Catalog;
use super::measure::{Latencies, QueryKind};
use super::queries::{RADIUS_KM, SearchQuery};

/// Directory of the Postgres binaries in Debian's package.
const BIN_DIR: &str = "/usr/lib/postgresql/15/bin";

/// Timeout for the server to accept connections.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(30);

/// Server settings suited to this benchmark. Disabling fsync speeds up only the loading.
/// JIT is off because compiling these queries takes longer than running them.
const SETTINGS: &[&str] = &[
    "listen_addresses=",
    "shared_buffers=1GB",
    "work_mem=64MB",
    "maintenance_work_mem=512MB",
    "max_wal_size=1GB",
    "wal_level=minimal",
    "max_wal_senders=0",
    "fsync=off",
    "jit=off",
    "random_page_cost=1.1",
    "effective_cache_size=8GB",
];

const CREATE_TABLES_SQL: &str = "
    CREATE EXTENSION pg_trgm;
    CREATE TABLE documents (
        id int PRIMARY KEY, event text, kind text, title text, people text, genres text, description text, venue text,
        city text, popularity bigint, place point,
        words tsvector GENERATED ALWAYS AS (
            setweight(to_tsvector('english', title), 'A') || setweight(to_tsvector('english', people), 'A')
            || setweight(to_tsvector('english', venue || ' ' || city), 'B')
            || setweight(to_tsvector('english', genres), 'B') || setweight(to_tsvector('english', description), 'D')
        ) STORED);
    CREATE TABLE performances (document int, starts bigint);
    CREATE TABLE names (name text, popularity bigint, is_event boolean)";

const CREATE_INDEXES_SQL: &str = "
    CREATE INDEX ON documents USING gin (words);
    CREATE INDEX ON documents USING gist (place);
    CREATE INDEX ON performances (document, starts);
    CREATE INDEX ON performances (starts);
    CREATE INDEX ON names USING gin (name gin_trgm_ops)";

/// Converts a question into an SQL statement.
type SqlBuilder = fn(&SearchQuery) -> String;

/// Measurements of the database.
#[derive(Debug, Clone, PartialEq)]
pub struct PostgresMeasurement {
    /// Time to copy all rows and compute their `tsvector`s.
    pub loading: Duration,
    /// Time to create the indexes.
    pub indexing: Duration,
    /// Total size of tables and indexes.
    pub bytes: u64,
    /// Latencies for each kind of query.
    pub asked: Vec<(QueryKind, Latencies)>,
}

/// Starts a server, loads the catalog, and times every kind of query that Postgres supports.
///
/// # Errors
/// Fails if Postgres is not installed or reports an error.
pub fn measure(
    catalog: &Catalog,
    questions: &[SearchQuery],
    describe: impl Fn(&str),
) -> anyhow::Result<PostgresMeasurement> {
    let server = Server::start()?;
    let mut connection = server.connect()?;
    connection.batch_execute(CREATE_TABLES_SQL)?;
    let began = Instant::now();
    load_catalog(&mut connection, catalog)?;
    let loading = began.elapsed();
    describe("loaded");
    let began = Instant::now();
    connection.batch_execute(CREATE_INDEXES_SQL)?;
    connection.batch_execute("VACUUM ANALYZE")?;
    let indexing = began.elapsed();
    describe("indexed");
    let mut asked = Vec::new();
    let ways: [(QueryKind, SqlBuilder); 5] = [
        (QueryKind::TextPlaceDate, filtered_text_sql),
        (QueryKind::TextOnly, text_only_sql),
        (QueryKind::PlaceDate, filters_only_sql),
        (QueryKind::Misspelled, misspelling_sql),
        (QueryKind::Suggest, suggestion_sql),
    ];
    for (way, sql) in ways {
        asked.push((
            way,
            Latencies::measure(questions, |question| {
                let answer = connection.simple_query(&sql(question))?;
                Ok(answer.iter().filter(|message| matches!(message, SimpleQueryMessage::Row(_))).count())
            })?,
        ));
        describe(way.name());
    }
    let sizes = "SELECT pg_total_relation_size('documents') + pg_total_relation_size('performances')
        + pg_total_relation_size('names')";
    let bytes = u64::try_from(connection.query_one(sizes, &[])?.get::<_, i64>(0))?;
    Ok(PostgresMeasurement { loading, indexing, bytes, asked })
}

fn filtered_text_sql(question: &SearchQuery) -> String {
    search_sql(&format!("d.words @@ q AND {}", location_date_condition(question)), Some(&question.words))
}

fn text_only_sql(question: &SearchQuery) -> String {
    search_sql("d.words @@ q", Some(&question.words))
}

fn filters_only_sql(question: &SearchQuery) -> String {
    search_sql(&location_date_condition(question), None)
}

fn location_date_condition(question: &SearchQuery) -> String {
    let lat = question.point.lat_deg();
    let lon = question.point.lon_deg();
    let lat_apart = RADIUS_KM / 110.5;
    let lon_apart = lat_apart / lat.to_radians().cos();
    format!(
        "d.place <@ box(point({}, {}), point({}, {})) AND 6371 * 2 * asin(sqrt(power(sin(radians(d.place[1] - {lat}) / 2), 2)
            + cos(radians({lat})) * cos(radians(d.place[1])) * power(sin(radians(d.place[0] - {lon}) / 2), 2))) <= {RADIUS_KM}
         AND p.starts >= {} AND p.starts < {}",
        lon - lon_apart,
        lat - lat_apart,
        lon + lon_apart,
        lat + lat_apart,
        question.from.as_second(),
        question.to.as_second(),
    )
}

/// Builds a query for the top twenty events, the total count, and each event's next start.
fn search_sql(condition: &str, words: Option<&str>) -> String {
    let popularity = "(1 + 0.05 * ln(1 + d.popularity))";
    let (from, score) = match words {
        Some(words) => (
            format!("documents d CROSS JOIN websearch_to_tsquery('english', {}) q", quote_literal(words)),
            format!("ts_rank(d.words, q) * {popularity}"),
        ),
        None => ("documents d".to_owned(), popularity.to_owned()),
    };
    format!(
        "SELECT d.event, max(d.title), max({score}) AS score, min(p.starts), count(*) OVER ()
         FROM {from} JOIN performances p ON p.document = d.id WHERE {condition}
         GROUP BY d.event ORDER BY score DESC LIMIT 20"
    )
}

fn misspelling_sql(question: &SearchQuery) -> String {
    let word = quote_literal(&question.misspelled);
    format!(
        "SELECT name FROM names WHERE {word} <% name
         ORDER BY word_similarity({word}, name) DESC, popularity DESC LIMIT 20"
    )
}

fn suggestion_sql(question: &SearchQuery) -> String {
    let beginning = question.beginning.replace(['%', '_', '\\'], "");
    let first = quote_literal(&format!("{beginning}%"));
    let inner = quote_literal(&format!("% {beginning}%"));
    format!(
        "SELECT name FROM names WHERE name ILIKE {first} OR name ILIKE {inner} ORDER BY popularity DESC LIMIT 10"
    )
}

fn quote_literal(text: &str) -> String {
    format!("'{}'", text.replace('\'', "''"))
}

fn load_catalog(connection: &mut Client, catalog: &Catalog) -> anyhow::Result<()> {
    let engagements =
        || (0_u32..).zip(catalog.documents().filter(|document| document.key.class == EntityClass::Event));
    copy_rows(
        connection,
        "documents (id, event, kind, title, people, genres, description, venue, city, popularity, place)",
        engagements().map(|(number, document)| document_row(number, &document)),
    )?;
    copy_rows(
        connection,
        "performances",
        engagements().flat_map(|(number, document)| {
            document.starts.into_iter().map(move |start| format!("{number}\t{}\n", start.as_second()))
        }),
    )?;
    let mut last = None;
    copy_rows(
        connection,
        "names",
        catalog.documents().filter_map(|document| {
            // The documents of one event are consecutive.
            let is_other = last.replace((document.key.class, document.key.id))
                != Some((document.key.class, document.key.id));
            let is_event = document.key.class == EntityClass::Event;
            is_other.then(|| {
                format!("{}\t{}\t{is_event}\n", escape_for_copy(&document.title), document.popularity)
            })
        }),
    )
}

fn copy_rows(connection: &mut Client, table: &str, rows: impl Iterator<Item = String>) -> anyhow::Result<()> {
    // The writer does its own buffering.
    let mut writer = connection.copy_in(&format!("COPY {table} FROM STDIN"))?;
    for row in rows {
        writer.write_all(row.as_bytes())?;
    }
    writer.finish()?;
    Ok(())
}

fn document_row(number: u32, document: &Document) -> String {
    let place = document.place.clone().unwrap_or_default();
    let point =
        place.point.map_or("\\N".to_owned(), |point| format!("({},{})", point.lon_deg(), point.lat_deg()));
    let texts = [
        format!("{:x}", document.key.id),
        document.kind.to_string(),
        document.title.clone(),
        document.people.join(", "),
        document.genres.join(", "),
        document.description.clone(),
        place.venue,
        format!("{} {}", place.city, place.region),
    ];
    let texts: Vec<String> = texts.iter().map(|text| escape_for_copy(text)).collect();
    format!("{number}\t{}\t{}\t{point}\n", texts.join("\t"), document.popularity)
}

/// Escapes text for `COPY`.
fn escape_for_copy(text: &str) -> String {
    text.replace('\\', "\\\\").replace(['\t', '\n', '\r'], " ")
}

/// A running server. It is stopped when dropped.
struct Server {
    folder: tempfile::TempDir,
    process: Child,
}

impl Server {
    fn start() -> anyhow::Result<Self> {
        let folder = tempfile::tempdir().context("cannot create a temporary directory")?;
        if rustix::process::geteuid().is_root() {
            let owned = Command::new("chown").arg("postgres").arg(folder.path()).status()?;
            anyhow::ensure!(owned.success(), "cannot change the directory's owner to postgres");
        }
        let data = folder.path().join("data");
        let made = postgres_command("initdb")
            .args([
                "--auth=trust",
                "--username=marquee",
                "--encoding=UTF8",
                "--locale=C.UTF-8",
                "--no-sync",
                "-D",
            ])
            .arg(&data)
            .stdout(Stdio::null())
            .status()
            .context("cannot run initdb; is the package postgresql-15 installed?")?;
        anyhow::ensure!(made.success(), "initdb failed");
        let mut server = postgres_command("postgres");
        server.arg("-D").arg(&data).arg("-k").arg(folder.path());
        SETTINGS.iter().for_each(|setting| {
            server.arg("-c").arg(setting);
        });
        let process = server.stdout(Stdio::null()).stderr(Stdio::null()).spawn()?;
        let server = Self { folder, process };
        let began = Instant::now();
        while server.connect().is_err() {
            anyhow::ensure!(
                began.elapsed() < STARTUP_TIMEOUT,
                "timed out waiting for Postgres to accept connections"
            );
            // There is no readiness signal, so poll.
            std::thread::sleep(Duration::from_millis(50));
        }
        Ok(server)
    }

    fn connect(&self) -> anyhow::Result<Client> {
        let mut server = Config::new();
        Ok(server.host_path(self.folder.path()).user("marquee").dbname("postgres").connect(NoTls)?)
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // SIGINT requests a fast shutdown. The data is temporary, so nothing needs to be saved.
        if let Some(process) = i32::try_from(self.process.id()).ok().and_then(rustix::process::Pid::from_raw)
        {
            let _signalled = rustix::process::kill_process(process, rustix::process::Signal::INT);
        }
        let _ended = self.process.wait();
    }
}

/// Builds a command for a Postgres binary. If this process is root, it runs as `postgres`, because Postgres
/// refuses to run as root.
fn postgres_command(name: &str) -> Command {
    let path = Path::new(BIN_DIR).join(name);
    if rustix::process::geteuid().is_root() {
        let mut command = Command::new("setpriv");
        command.args(["--reuid=postgres", "--regid=postgres", "--clear-groups", "--"]).arg(path);
        command
    } else {
        Command::new(path)
    }
}
