//! Runs every fuzz target on its seeds and on a few mutations of them. `tests/fuzz/run` does the real fuzzing.

use std::panic::catch_unwind;

use fastrand::Rng;
use marquee_fuzz::TARGETS;

fn mutate(input: &mut Vec<u8>, rng: &mut Rng) {
    let start = rng.usize(..=input.len());
    let end = input.len().min(start + rng.usize(1..=8));
    match rng.u8(..8) {
        0 => input.truncate(start),
        1 => _ = input.drain(start..end),
        2 => {
            let copy = input[start..end].to_vec();
            _ = input.splice(start..start, copy);
        }
        3 => input[start..end].fill(rng.choice([0, 0xff, b'0', b'9']).unwrap()),
        _ => {
            if let Some(byte) = input.get_mut(start) {
                *byte ^= 1 << rng.u8(..8);
            }
        }
    }
}

#[test]
fn parsers_accept_their_seeds_and_survive_mutations() {
    for target in &TARGETS {
        let name = target.name;
        let run = target.run;
        let seeds = (target.seeds)();
        // Each restore creates two databases, so this target gets only a sample.
        let (seeds_max, mutations) = if name == "backup-rows" { (2, 4) } else { (usize::MAX, 100) };
        for seed in seeds.iter().take(seeds_max) {
            assert!(run(seed), "{name} rejected the seed {}", seed.escape_ascii());
        }
        let mut rng = Rng::with_seed(1);
        for _ in 0..mutations {
            let mut input = seeds[rng.usize(..seeds.len())].clone();
            for _ in 0..rng.usize(1..=3) {
                mutate(&mut input, &mut rng);
            }
            assert!(catch_unwind(|| run(&input)).is_ok(), "{name} panicked on {}", input.escape_ascii());
        }
    }
}
