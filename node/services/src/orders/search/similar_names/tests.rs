//! Searches for mistyped names among generated orders, each of which has its own buyer.
//!
//! Names follow a Zipf-Mandelbrot law that is fitted to the United States: the most common surname has 0.8% and the most
//! common given name 1.3%. The common names are real, and the rare ones are composed of syllables.

use std::collections::BTreeMap;

use marquee_ledger::{OrderId, OrganizationId, PerformanceId};
use marquee_search::fold::fold;
use marquee_state::sales_index::views::orders::{recency, split_recency};
use marquee_state::sales_index::views::terms::word_suffixes;
use marquee_state::sales_index::{Scope, View, table_name};
use redb::backends::InMemoryBackend;
use redb::{Database, ReadableDatabase as _, TableDefinition};

use super::*;
use crate::orders::search::name_search::NameSearch;

const SCOPE: Scope = Scope::new(7, OrganizationId(9));
const TITLES: [&str; 4] = ["hamlet", "macbeth", "our town", "cabaret"];
const GIVEN_NAMES: &str = "James Mary Michael John Robert David Jennifer William Maria Linda Richard Patricia Joseph \
    Elizabeth Thomas Susan Daniel Sarah Christopher Jessica Charles Karen Matthew Lisa Anthony Barbara Mark Nancy José \
    Emily Steven Ashley Paul Sandra Andrew Michelle Joshua Kimberly Kevin Donna Brian Carol Amy Eric Anna Ryan Laura Jon \
    Ann Wei Juan Luis Emma Olivia Noah Liam Catherine Kathryn Stephen Sean Priya Omar Jörg Zoë";
const SURNAMES: &str = "Smith Johnson Williams Brown Jones García Miller Davis Rodríguez Martinez Hernandez Lopez \
    Gonzalez Wilson Anderson Thomas Taylor Moore Jackson Martin Lee Perez Thompson White Harris Sanchez Clark Ramirez Lewis \
    Robinson Walker Young Allen King Wright Scott Torres Nguyen Hill Flores Green Adams Nelson Baker Hall Rivera Campbell \
    Mitchell Carter Roberts Gomez Phillips Evans Turner Diaz Parker Cruz Edwards Collins Reyes Kim Patel Chen O'Brien Müller \
    Li Gonzales Meyer Myers Schmidt";
const GIVEN_SYLLABLES: [&str; 3] = [
    "Al An Be Ca Da El Fe Ga Ha Is Ja Jo Ka Le Ma Mi Na Ro Sa Ta",
    "l n r s d m v ri la ni th ss nd br",
    "a an el ia ie in o on ey ette us er ine en is ara ita iel",
];
const SURNAME_SYLLABLES: [&str; 3] = [
    "Ab Al And Ash Bal Bar Ben Bern Black Bor Brad Bur Cal Car Cas Col Dal Del Dun Eck Fair Fer Gal Gar Gold Hal Har Hen \
     Hol Jan Kal Kel Kov Lan Lind Mac Mar Mon Mor Nor Ol Pal Pet Ram Ros Sal Sand Sch Stan Tor Val Wal Wes Zim",
    "a e i o u an en in on ar er or el al il ov ing ell ad ed id am em om as es is at et it ak ek ik av ev ab ur ul un us \
     and end ard ern ett ill ist och ash az",
    "berg by dez field ford gren ham ley man nez son ski ton wood ez er ini elli ov ova ich ian ard ett well worth stein land \
     more o a s y ds ns ke ro no ra la ly ry sen ner ler ger ter witz czyk escu oglu akis ura moto wala",
];

struct Random(u64);

impl Random {
    const fn below(&mut self, end: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % end
    }

    /// Draws a name. The frequency of the one at rank `r` is proportional to `1 / (r + 12)`.
    fn name(&mut self, common: &[&str], syllables: &[Vec<&str>; 3]) -> String {
        let count: usize = syllables.iter().map(Vec::len).product();
        let quantile = self.below(1 << 30) as f64 / f64::from(1 << 30);
        let rank = (12.0 * (1.0 + count as f64 / 12.0).powf(quantile) - 12.0) as usize;
        if let Some(name) = common.get(rank) {
            return (*name).to_owned();
        }
        // The prime spreads neighboring ranks over all syllables.
        let mut number = rank * 7_919 % count;
        let mut name = String::new();
        for choices in syllables {
            name.push_str(choices[number % choices.len()]);
            number /= choices.len();
        }
        name
    }

    /// Makes a typo of the given kind at `position`, or anywhere, including at the space.
    fn mistype(&mut self, name: &str, kind: usize, position: Option<usize>) -> String {
        loop {
            let mut letters: Vec<char> = name.chars().collect();
            let at = position.unwrap_or_else(|| self.below(letters.len()));
            let letter = char::from(b'a' + self.below(26) as u8);
            let next = (at + 1).min(letters.len() - 1);
            match kind {
                0 => letters.insert(at, letter),
                1 => _ = letters.remove(at),
                2 => letters[at] = letter,
                _ => letters.swap(at, next),
            }
            let typed = String::from_iter(letters);
            if fold(&typed) != fold(name) {
                return typed;
            }
        }
    }
}

fn generate_names(count: usize) -> Vec<String> {
    let split = |names: &'static str| names.split_whitespace().collect::<Vec<_>>();
    let given = (split(GIVEN_NAMES), GIVEN_SYLLABLES.map(split));
    let family = (split(SURNAMES), SURNAME_SYLLABLES.map(split));
    let mut random = Random(1);
    let mut names = Vec::new();
    for number in 0..count {
        let mut name = format!("{} {}", random.name(&given.0, &given.1), random.name(&family.0, &family.1));
        if number % 25 == 0 {
            name = format!("{name}-{}", random.name(&family.0, &family.1));
        }
        names.push(name);
    }
    names
}

fn performance(title: usize) -> u128 {
    PerformanceId::from_parts(0, SCOPE.venue, title as u64).0
}

/// An index with only the postings of names. An order's id is its position, which also selects its title.
struct TestIndex {
    index: SalesIndex,
    _database: Database,
}

impl TestIndex {
    fn new(names: &[String]) -> Self {
        let scope =
            [&[View::Terms as u8][..], &SCOPE.venue.to_be_bytes(), &SCOPE.seller.0.to_be_bytes()].concat();
        let mut rows = BTreeMap::new();
        for (id, name) in (0_u128..).zip(names) {
            let name = fold(name);
            let value =
                [&performance(id as usize % TITLES.len()).to_be_bytes()[..], name.as_bytes(), b"\n"].concat();
            for suffix in word_suffixes(&name) {
                let key = [&scope[..], &term(suffix), &[0], &recency(0, OrderId(id)), &[0, 0]].concat();
                rows.insert(key, value.clone());
            }
        }
        let database = Database::builder().create_with_backend(InMemoryBackend::new()).unwrap();
        let state = database.begin_write().unwrap();
        let name = table_name("test");
        let mut table = state.open_table(TableDefinition::<&[u8], &[u8]>::new(&name)).unwrap();
        for (key, value) in &rows {
            table.insert(key.as_slice(), value.as_slice()).unwrap();
        }
        drop(table);
        state.commit().unwrap();
        Self {
            index: SalesIndex::open(&database.begin_read().unwrap(), "test").unwrap(),
            _database: database,
        }
    }

    /// Runs the exact search and the one for similar names, and returns the cost of each order that they find.
    fn search(&self, text: &str) -> BTreeMap<usize, u32> {
        let read_subject = |id: u128| -> Result<Option<Subject>, FatalError> {
            let title = (0..TITLES.len()).find(|title| performance(*title) == id);
            Ok(title.map(|title| Subject { title: TITLES[title].to_owned(), remoteness: 0 }))
        };
        let lists = [NameList::Orders(SCOPE)];
        let similar = rank_names(&self.index, &lists, &mut NameScorer::new(text), &read_subject).unwrap();
        let mut costs =
            BTreeMap::from_iter(similar.iter().map(|found| (found.entry.id as usize, found.cost)));
        for order in NameSearch::new(text).newest_matches(&self.index, &[SCOPE], &[0; 24], 20).unwrap() {
            costs.insert(split_recency(&order).1.0 as usize, 0);
        }
        costs
    }
}

/// Returns this thread's CPU time in milliseconds, or 0 where the system does not report it.
fn cpu_ms() -> u64 {
    let statistics = std::fs::read_to_string("/proc/thread-self/schedstat").unwrap_or_default();
    statistics.split(' ').next().and_then(|nanoseconds| nanoseconds.parse().ok()).unwrap_or(0_u64) / 1_000_000
}

/// Searches with 100 typos, 25 of each kind and at least 20 in the first letter. Returns how often the buyer's own order is
/// among the first three, and the CPU time of the searches. A namesake's order is no hit, and the ids break ties as
/// arbitrarily as dates do.
fn measure(order_count: usize) -> (usize, u64) {
    let names = generate_names(order_count);
    let index = TestIndex::new(&names);
    let mut random = Random(2);
    let mut hits = 0;
    let started_ms = cpu_ms();
    for number in 0..100 {
        let buyer = random.below(order_count);
        let typed = random.mistype(&names[buyer], number % 4, (number % 5 == 0).then_some(0));
        let costs = index.search(&typed);
        let rank = costs
            .get(&buyer)
            .map(|own| costs.iter().filter(|(id, cost)| (**cost, **id) <= (*own, buyer)).count());
        if rank.is_some_and(|rank| rank <= 3) {
            hits += 1;
        } else {
            println!("{typed:?} puts {:?} at position {rank:?}", names[buyer]);
        }
    }
    let spent_ms = cpu_ms() - started_ms;
    println!("{order_count} orders: {hits} of 100 in the first three, {spent_ms} ms of CPU time");
    (hits, spent_ms)
}

#[test]
fn single_typos_find_the_buyer_among_2_000_orders() {
    assert!(measure(2_000).0 >= 99);
}

#[test]
fn single_typos_find_the_buyer_among_100_000_orders() {
    let (_hits, small_ms) = measure(10_000);
    let (hits, large_ms) = measure(100_000);
    println!("CPU time at 100,000 orders / at 10,000: {:.2}", large_ms as f64 / small_ms as f64);
    assert!(hits >= 95);
}

#[test]
fn misheard_names_and_titles_find_the_buyer_first() {
    let mut names = vec!["John Smith", "Catherine A. Meyer", "Пётр Иванов", "王小明", "Amy Li"];
    // These are newer and see other plays, so the buyers above are behind the first postings of their surnames.
    for number in 0..4 * POSTINGS_PER_PREFIX {
        names.push(["Petra Smith", "Petra Meyer", "Anna Smith", "Petra Novak"][number % 4]);
    }
    let index = TestIndex::new(&names.into_iter().map(str::to_owned).collect::<Vec<_>>());
    for (text, buyer) in [
        ("Jon Smyth", 0),
        ("Smyth, Jon", 0),
        ("Mr John Smith", 0),
        ("Smith Hamlet", 0),
        ("Kathryn Meyer", 1),
        ("Ивонов", 2),
        ("王明小", 3),
        ("Ay Li", 4),
    ] {
        let costs = index.search(text);
        let own = costs.get(&buyer).expect(text);
        assert_eq!(costs.values().filter(|cost| *cost <= own).count(), 1, "{text}");
    }
    assert!(index.search("Nobody Known").is_empty());
}
