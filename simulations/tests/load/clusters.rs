//! The simulator of clusters, by its program: a seed has a process of its own.

use std::process::{Command, Output};

/// Seeds that stand for kinds of trouble; see each.
const SEEDS: &[(u64, &str)] = &[
    (2, "the power fails everywhere, and nodes come back at different times"),
    (3, "nodes are cut off in one direction"),
];

/// Seeds that found something once.
const REGRESSIONS: &[(u64, &str)] = &[
    (345, "a home that hands over refuses at once, and was asked again without a pause, for ever"),
    (
        695,
        "a record that was changed twice within one entry: all but its group's home kept the first of the changes",
    ),
    (
        734,
        "a record that became what it had been, and a copy that lost that: the version in between stayed the highest",
    ),
    (798, "who asks again hears of a hold that has lapsed, and was sold to another: that is no mistake"),
    (146_742_698, "a home made nodes its voters that did not hold the group, and was home no more"),
    (
        146_743_105,
        "a home let go of a living voter and kept a dead one, so that the change itself was never confirmed",
    ),
    (
        146_743_340,
        "a refund was still due at a group that was changing its home when outboxes were looked at",
    ),
    (
        431_900_495,
        "a home beat more rarely than its replicas, with timeouts for a nearer one, could bear, and no home lasted",
    ),
    (
        431_901_768,
        "a home that was to hold its group no more stayed it, since the preferred node was drained",
    ),
    (481_171_551, "a refund was still due at a group whose home had crashed when outboxes were looked at"),
    (
        512_211_031,
        "a group that was left by a venue told of it once more, by a stamp that its next group's first news did not reach",
    ),
    (
        512_211_232,
        "a payment succeeded while its venue moved, and the next home, which did not reach the gateway, gave the order up",
    ),
    (
        512_230_087,
        "a replica that lacked entries took its state from the wrong one of two that differed, and made it the majority",
    ),
    (512_300_803, "a node was suspected for ever by hearsay, and a group waited for it to get its replicas"),
    (
        512_310_774,
        "a replica that had parted had an order restored that another home had answered, and its buyer given back",
    ),
    (
        512_400_390,
        "a bit of a key rotted while its node was off, and the wrong row was handed on with the state",
    ),
    (
        658_760_571,
        "after a power cut everywhere the directory's replicas waited to be named by the directory, whose first node was lost",
    ),
    (658_761_238, "the same, with two nodes that came back one after the other"),
    (900_000_197, "two parts of a cluster that started while they were cut off never looked for each other"),
    (
        146_742_992,
        "a home on rotten disks does not tell what is damaged: that is no mistake, and it is replaced",
    ),
    (
        658_760_313,
        "the last commit of a log rotted while its node was off, and was undone: an answered entry had too few copies",
    ),
    (
        658_760_750,
        "a rotten node did not find the counts of a performance, and numbered its changes from 1 again",
    ),
    (
        881_200_029,
        "a damaged list of tables was found while some were open, and the whole process was aborted",
    ),
    (
        900_000_241,
        "a home answered and was gone within 20 ms: the one before it was held to answers that it never heard of",
    ),
    (40_471_991, "the books were examined while a group had no home, and its letters were taken for lost"),
];

pub(crate) fn cluster(arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_cluster")).args(arguments).output().unwrap()
}

pub(crate) fn text(output: &Output) -> String {
    String::from_utf8(output.stdout.clone()).unwrap()
}

#[test]
fn two_runs_of_a_seed_are_the_same_to_the_byte() {
    let seed = ["--seeds", "1", "--first-seed", "6", "--nodes", "3", "--trace"];
    let (one, other) = std::thread::scope(|scope| {
        let other = scope.spawn(|| cluster(&seed));
        (cluster(&seed), other.join().unwrap())
    });
    let (one, other) = (text(&one), text(&other));
    // The last line tells how long it took.
    let story =
        |text: &str| text.lines().filter(|line| !line.contains("seeds in")).collect::<Vec<_>>().join("\n");
    assert!(one.lines().count() > 100, "{one}");
    assert_eq!(story(&one), story(&other));
}

#[test]
fn clusters_come_through_trouble() {
    for (seed, trouble) in SEEDS {
        let output = cluster(&["--seeds", "1", "--first-seed", &seed.to_string(), "--nodes", "3"]);
        assert!(output.status.success(), "{trouble}: {}", text(&output));
        assert!(text(&output).contains(": ok"), "{}", text(&output));
    }
}

#[test]
fn what_was_found_once_stays_mended() {
    // Each half at its own pace.
    let (one, other) = REGRESSIONS.split_at(REGRESSIONS.len() / 2);
    std::thread::scope(|scope| {
        for seeds in [one, other] {
            scope.spawn(move || {
                for (seed, found) in seeds {
                    let output = cluster(&["--seeds", "1", "--first-seed", &seed.to_string()]);
                    assert!(output.status.success(), "{found}: {}", text(&output));
                }
            });
        }
    });
}

/// A seed in which a replica gets an entry wrong.
const PARTED: &str = "298";

#[test]
fn a_replica_that_gets_an_entry_wrong_is_mended() {
    let output = text(&cluster(&["--seeds", "1", "--first-seed", PARTED]));
    assert!(output.contains(": ok"), "{output}");
    let output = text(&cluster(&["--seeds", "1", "--first-seed", PARTED, "--sabotage", "uncompared"]));
    assert!(output.contains("has other rows on node"), "nobody compared, and nothing came of it: {output}");
}

/// A seed in which the clock of a home is set ahead by 38 days, and back.
const WRONG_CLOCK: &str = "512600007";

#[test]
fn a_clock_that_is_wrong_ends_no_sale() {
    let output = text(&cluster(&["--seeds", "1", "--first-seed", WRONG_CLOCK]));
    assert!(output.contains(": ok"), "{output}");
    let output =
        text(&cluster(&["--seeds", "1", "--first-seed", WRONG_CLOCK, "--sabotage", "clock-uncompared"]));
    assert!(output.contains("ms ahead"), "nobody compared, and nothing came of it: {output}");
}

/// A seed in which a node comes back with the disks of an earlier stop.
const PUT_BACK: &str = "512600022";

#[test]
fn a_node_with_old_disks_is_turned_away() {
    let output = text(&cluster(&["--seeds", "1", "--first-seed", PUT_BACK, "--trace"]));
    assert!(output.contains(": ok") && output.contains("turns it away: outdated"), "{output}");
    let output =
        text(&cluster(&["--seeds", "1", "--first-seed", PUT_BACK, "--sabotage", "starts-uncompared"]));
    let is_found = output.contains("this does not come in 90000 ms: nodes with old disks are turned away");
    assert!(is_found, "nobody compared, and nothing came of it: {output}");
}

/// A seed in which keys rot on nodes that come back.
const KEYS_ROT: &str = "21";

#[test]
fn keys_that_rot_change_nothing() {
    let output = text(&cluster(&["--seeds", "1", "--first-seed", KEYS_ROT, "--trace"]));
    assert!(output.contains(": ok") && output.contains("keys of node-4 rot"), "{output}");
    let output = text(&cluster(&["--seeds", "1", "--first-seed", KEYS_ROT, "--sabotage", "pages-unchecked"]));
    assert!(output.contains("WRONG"), "pages were believed, and nothing came of it: {output}");
}

#[test]
fn a_mistake_is_found_and_the_program_tells_how_to_see_it_again() {
    for mistake in ["log-unsynced", "applied-twice"] {
        let output = cluster(&["--seeds", "1", "--first-seed", "2", "--sabotage", mistake]);
        assert_eq!(output.status.code(), Some(1), "{}", text(&output));
        let text = text(&output);
        assert!(text.contains("WRONG"), "{text}");
        assert!(text.contains(&format!("--first-seed 2 --trace --sabotage {mistake}")), "{text}");
    }
}
