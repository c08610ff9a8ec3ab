//! Seeded pseudorandom numbers.

/// A small, fast, deterministic random number generator (xorshift64*).
#[derive(Clone, Debug)]
pub struct SeededRng(u64);

impl SeededRng {
    /// Creates a generator from a seed.
    #[must_use]
    pub fn new(seed: u64) -> Self {
        let mut dice = Self(seed.wrapping_add(1).wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1);
        // Discard the first outputs, which are similar for similar seeds.
        for _ in 0..8 {
            dice.next_u64();
        }
        dice
    }

    /// Derives an independent generator, so that one component's draws do not affect another's.
    #[must_use]
    pub fn fork(&mut self, label: u64) -> Self {
        Self::new(self.next_u64() ^ label.rotate_left(32))
    }

    /// Returns a random number in `0..sides`. `sides` must not be 0.
    pub fn next_below(&mut self, sides: u64) -> u64 {
        (self.next_u64() >> 16) % sides
    }

    /// Returns a number from `low` to `high`, inclusive.
    pub fn between(&mut self, low: u64, high: u64) -> u64 {
        low + self.next_below(high.saturating_sub(low) + 1)
    }

    /// Returns `true` with a probability of `per_mille` in 1,000.
    pub fn chance(&mut self, per_mille: u64) -> bool {
        self.next_below(1_000) < per_mille
    }

    /// Picks a random element, or `None` if the slice is empty.
    pub fn pick<'a, T>(&mut self, of: &'a [T]) -> Option<&'a T> {
        let count = of.len() as u64;
        (count > 0).then(|| &of[self.next_below(count) as usize])
    }

    /// Returns a random 128-bit number, for use as a nonce.
    pub fn next_u128(&mut self) -> u128 {
        u128::from(self.next_u64()) << 64 | u128::from(self.next_u64())
    }

    fn next_u64(&mut self) -> u64 {
        self.0 ^= self.0 >> 12;
        self.0 ^= self.0 << 25;
        self.0 ^= self.0 >> 27;
        self.0.wrapping_mul(0x2545_f491_4f6c_dd1d)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn same_seed_gives_the_same_sequence() {
        let rolls = |seed| {
            let mut dice = SeededRng::new(seed);
            (0..50).map(|_| dice.next_below(6)).collect::<Vec<_>>()
        };
        assert_eq!(rolls(3), rolls(3));
        assert_ne!(rolls(3), rolls(4));
        for side in 0..6 {
            assert!(rolls(3).contains(&side), "{side} was never rolled");
        }
    }

    #[test]
    fn using_a_fork_does_not_affect_its_parent() {
        let mut one = SeededRng::new(1);
        let mut other = SeededRng::new(1);
        let mut fork = one.fork(7);
        let _unused = other.fork(7);
        fork.next_below(10);
        assert_eq!(one.next_below(1_000), other.next_below(1_000));
    }
}
