//! The final hash of some sequences at released feature levels.
//!
//! The recorded logs lack many commands, such as those of a recovery, and these sequences have them. A changed hash means that a
//! released log would replay differently, unless the change is to the sequences' own actions. In that case, take the new hashes from
//! the failure, in a commit that changes no rule.

use std::fmt::Write as _;

use marquee_ledger::levels;
use marquee_schema::Level;

use super::world::World;
use super::{run_sequence, transactions};

const PINNED: &str = include_str!("pinned_hashes.txt");
const LEVELS: [u16; 6] = [8, 12, 19, 20, 21, 22];
const SEEDS: [u64; 8] = [1, 3, 5, 11, 19, 46, 53, 79];
const RECOVERY_COMMANDS: [&str; 3] = ["Restore", "RecoverPayment", "RecoverRefunds"];

fn run(seed: u64, level: Level) -> World {
    if level >= levels::TRANSACTIONS {
        transactions::run_sequence_at(seed, level, &[])
    } else {
        run_sequence(seed, level)
    }
}

#[test]
fn released_levels_keep_their_hashes() {
    let mut hashes = String::new();
    for level in LEVELS.map(Level) {
        let mut commands = String::new();
        for seed in SEEDS {
            let world = run(seed, level);
            let head = world.ledger.read(|reader| reader.chain_head().unwrap().unwrap());
            let hash = blake3::Hash::from_bytes(head.hash);
            writeln!(hashes, "level {} seed {seed}: entry {} {hash}", level.0, head.index).unwrap();
            write!(commands, "{:?}", world.log).unwrap();
        }
        for name in RECOVERY_COMMANDS.iter().filter(|_name| level >= levels::AFTER_SALES) {
            assert!(commands.contains(name), "no sequence at level {level} has {name}");
        }
    }
    assert!(hashes == PINNED, "the hashes are now:\n{hashes}");
}
