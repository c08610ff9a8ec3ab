//! Password hashing with argon2id, on blocking threads and with bounded concurrency.
//!
//! A hash deliberately takes tens of milliseconds and megabytes of memory. To keep a surge of sign-ins from
//! starving ticket sales, at most half of the CPUs hash at once. A bounded number of requests wait, and the
//! rest are rejected immediately.
//!
//! Signing in takes the same work whether or not the e-mail address exists: for an unknown address, the
//! password is checked against a decoy hash.

use std::fmt;
use std::sync::Arc;
use std::thread::available_parallelism;

use arc_swap::ArcSwap;
use argon2::{Algorithm, Argon2, Params, Version};
use marquee_config::PasswordCost;
use marquee_schema::Stored;
use passwords::analyzer::is_common_password;
use serde::Deserialize;
use subtle::ConstantTimeEq;
use tokio::sync::Semaphore;
use unicode_normalization::UnicodeNormalization;
use zeroize::Zeroizing;

use super::email::EmailAddress;

/// The minimum password length, in characters.
pub const CHARS_MIN: usize = 8;
/// The maximum password length, in characters.
pub const CHARS_MAX: usize = 256;
/// Words that are guessed first on a ticketing site. Adding digits or punctuation does not make them acceptable.
const CONTEXT_WORDS: [&str; 7] =
    ["marquee", "ticket", "tickets", "boxoffice", "operator", "organizer", "admin"];
const SALT_BYTES: usize = 16;
const HASH_BYTES: usize = 32;

/// A plaintext password. Redacted in debug output and zeroed on drop.
///
/// It is normalized to NFC, because keyboards encode accented letters differently.
#[derive(Clone)]
pub struct Password(Zeroizing<String>);

/// The error for a password that does not meet the requirements.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("a password has 8 to 256 characters, is not the e-mail address and none that is guessed first")]
pub struct InvalidPassword;

impl Password {
    /// Creates a password from user input.
    #[must_use]
    pub fn new(text: &str) -> Self {
        // Ignore input beyond the maximum length, to bound the work.
        let mut normal = String::with_capacity(text.len().min(4 * CHARS_MAX) + 8);
        normal.extend(text.chars().take(CHARS_MAX + 1).nfc());
        Self(Zeroizing::new(normal))
    }

    /// Generates a password with 120 random bits, as 24 letters and digits.
    #[must_use]
    pub fn random() -> Self {
        Self(Zeroizing::new(data_encoding::BASE32_DNSCURVE.encode(&crate::keys::random_bytes::<15>())))
    }

    /// Checks that the password is acceptable for an account with this e-mail address.
    ///
    /// # Errors
    /// Fails if it is too short, too long, equal to the address, or a common password.
    pub fn validate_for_email(&self, email: &EmailAddress) -> Result<(), InvalidPassword> {
        self.validate_for_username(&email.folded())
    }

    /// Checks that the password is acceptable for a user with this lowercase sign-in name.
    pub fn validate_for_username(&self, name: &str) -> Result<(), InvalidPassword> {
        let lowercase = Zeroizing::new(self.0.to_lowercase());
        let letters = || lowercase.chars().filter(|letter| letter.is_alphabetic());
        // The list is case-sensitive, and has some passwords only with capital letters.
        let is_guessed = *lowercase == name
            || is_common_password(self.0.as_str())
            || is_common_password(lowercase.as_str())
            || CONTEXT_WORDS.iter().any(|word| letters().eq(word.chars()));
        let is_fit = (CHARS_MIN..=CHARS_MAX).contains(&self.0.chars().count()) && !is_guessed;
        if is_fit { Ok(()) } else { Err(InvalidPassword) }
    }

    /// Returns the plaintext, so that it can be shown once to its owner.
    #[must_use]
    pub fn expose(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for Password {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Password(…)")
    }
}

/// A password hash with its salt and cost parameters.
#[derive(Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 5)]
pub struct PasswordHash {
    memory_kib: u32,
    iterations: u32,
    parallelism: u32,
    salt: [u8; SALT_BYTES],
    hash: [u8; HASH_BYTES],
}

impl fmt::Debug for PasswordHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("PasswordHash(…)")
    }
}

impl PasswordHash {
    pub(crate) fn from_password(password: &Password, cost: &PasswordCost) -> Result<Self, HashingFailed> {
        // The settings limit the memory cost to 1 GiB, so the conversion cannot overflow.
        let memory_kib = u32::try_from(cost.memory.as_u64() / 1_024).unwrap_or(u32::MAX);
        let salt = crate::keys::random_bytes();
        let iterations = cost.iterations;
        let parallelism = cost.parallelism;
        let mut made = Self { memory_kib, iterations, parallelism, salt, hash: [0; HASH_BYTES] };
        made.hash = made.compute_hash(password)?;
        Ok(made)
    }

    fn compute_hash(&self, password: &Password) -> Result<[u8; HASH_BYTES], HashingFailed> {
        let params = Params::new(self.memory_kib, self.iterations, self.parallelism, Some(HASH_BYTES));
        let argon = Argon2::new(Algorithm::Argon2id, Version::V0x13, params.map_err(HashingFailed)?);
        let mut hash = [0; HASH_BYTES];
        argon.hash_password_into(password.0.as_bytes(), &self.salt, &mut hash).map_err(HashingFailed)?;
        Ok(hash)
    }

    fn matches_password(&self, password: &Password) -> Result<bool, HashingFailed> {
        Ok(self.compute_hash(password)?.ct_eq(&self.hash).into())
    }

    fn cost(&self) -> (u32, u32, u32) {
        (self.memory_kib, self.iterations, self.parallelism)
    }
}

/// The error for cost parameters that argon2 rejects.
#[derive(Debug, thiserror::Error)]
#[error("argon2 refuses: {0}")]
pub struct HashingFailed(argon2::Error);

/// The reason why a password could not be hashed or checked.
#[derive(Debug, thiserror::Error)]
pub enum PasswordError {
    /// The wait queue is at its configured limit. Nothing was done; retry later.
    #[error("too many passwords are waiting to be checked")]
    Overloaded,
    /// Hashing failed.
    #[error("a password could not be hashed")]
    Failed(#[from] HashingFailed),
    /// The hashing task panicked or was canceled.
    #[error("the thread that hashed a password broke")]
    Thread(#[from] tokio::task::JoinError),
}

/// The result of checking a password.
#[derive(Debug)]
pub enum PasswordCheck {
    /// The password does not match.
    Wrong,
    /// The password matches.
    Right {
        /// A new hash with the configured cost, if the stored hash used a different one.
        rehash: Option<PasswordHash>,
    },
}

/// Hashes and checks passwords. Cheap to clone.
#[derive(Clone)]
pub struct PasswordHasher(Arc<HashingPool>);

struct HashingPool {
    /// The configured cost, and a decoy hash of that cost.
    cost: ArcSwap<(PasswordCost, PasswordHash)>,
    /// One permit per running or waiting request.
    places: Semaphore,
    /// One permit per running hash.
    hashing: Arc<Semaphore>,
}

impl PasswordHasher {
    /// Creates a pool in which at most `waiting_max` requests can wait. Blocks for the duration of one hash.
    ///
    /// # Errors
    /// Fails if argon2 rejects the cost parameters.
    pub fn new(cost: &PasswordCost, waiting_max: u32) -> Result<Self, HashingFailed> {
        let threads = (available_parallelism().map_or(1, usize::from) / 2).max(1);
        let waiting_max = usize::try_from(waiting_max).unwrap_or(usize::MAX);
        Ok(Self(Arc::new(HashingPool {
            cost: ArcSwap::from_pointee((
                cost.clone(),
                PasswordHash::from_password(&Password::random(), cost)?,
            )),
            places: Semaphore::new((threads + waiting_max).min(Semaphore::MAX_PERMITS)),
            hashing: Arc::new(Semaphore::new(threads)),
        })))
    }

    /// Changes the cost of new hashes.
    ///
    /// # Errors
    /// If the wait queue is full, or argon2 rejects the cost. The previous cost then stays in effect.
    pub async fn set_cost(&self, cost: PasswordCost) -> Result<(), PasswordError> {
        if self.0.cost.load().0 == cost {
            return Ok(());
        }
        let hash_decoy =
            move || PasswordHash::from_password(&Password::random(), &cost).map(|decoy| (cost, decoy));
        let replacement = self.run_blocking(hash_decoy).await?;
        self.0.cost.store(Arc::new(replacement));
        Ok(())
    }

    /// Hashes a password.
    ///
    /// # Errors
    /// [`PasswordError::Overloaded`] if the wait queue is full.
    pub async fn hash(&self, password: Password) -> Result<PasswordHash, PasswordError> {
        let cost = self.0.cost.load().0.clone();
        self.run_blocking(move || PasswordHash::from_password(&password, &cost)).await
    }

    /// Checks a password against a hash. Without a hash, does the same work and returns [`PasswordCheck::Wrong`].
    ///
    /// # Errors
    /// [`PasswordError::Overloaded`] if the wait queue is full.
    pub async fn check(
        &self,
        password: Password,
        hash: Option<PasswordHash>,
    ) -> Result<PasswordCheck, PasswordError> {
        let (cost, decoy) = Arc::unwrap_or_clone(self.0.cost.load_full());
        let wanted = decoy.cost();
        let known = hash.is_some();
        let hash = hash.unwrap_or(decoy);
        self.run_blocking(move || {
            if !(hash.matches_password(&password)? && known) {
                return Ok(PasswordCheck::Wrong);
            }
            let outdated = hash.cost() != wanted;
            let rehash = outdated.then(|| PasswordHash::from_password(&password, &cost)).transpose()?;
            Ok(PasswordCheck::Right { rehash })
        })
        .await
    }

    async fn run_blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> Result<T, HashingFailed> + Send + 'static,
    ) -> Result<T, PasswordError> {
        let _place = self.0.places.try_acquire().map_err(|_full| PasswordError::Overloaded)?;
        // The semaphore is never closed.
        let hashing = Arc::clone(&self.0.hashing).acquire_owned().await;
        // Move the permit into the task, because the thread stays busy even if the client disconnects.
        let worked = tokio::task::spawn_blocking(move || {
            let _hashing = hashing;
            work()
        });
        Ok(worked.await??)
    }
}

#[cfg(test)]
mod tests {
    use marquee_config::ByteSize;

    use super::*;

    fn low_cost(iterations: u32) -> PasswordCost {
        PasswordCost { memory: ByteSize::kib(64), iterations, parallelism: 1 }
    }

    fn password(text: &str) -> Password {
        Password::new(text)
    }

    #[tokio::test]
    async fn only_the_correct_password_matches() {
        let passwords = PasswordHasher::new(&low_cost(1), 8).unwrap();
        let hash = passwords.hash(password("correct horse")).await.unwrap();
        let again = passwords.hash(password("correct horse")).await.unwrap();
        assert_ne!(hash, again, "each hash has its own salt");
        let right = passwords.check(password("correct horse"), Some(hash.clone())).await.unwrap();
        assert!(matches!(right, PasswordCheck::Right { rehash: None }));
        let accents = passwords.hash(password("zoe\u{308}zoe\u{308}")).await.unwrap();
        let typed = passwords.check(password("zo\u{eb}zo\u{eb}"), Some(accents)).await.unwrap();
        assert!(
            matches!(typed, PasswordCheck::Right { .. }),
            "a different Unicode form of the password matches"
        );
        for other in ["correct horse ", "Correct horse", "", &"x".repeat(1 << 20)] {
            let wrong = passwords.check(password(other), Some(hash.clone())).await.unwrap();
            assert!(matches!(wrong, PasswordCheck::Wrong), "{other:.20}");
        }
        assert!(matches!(
            passwords.check(password("correct horse"), None).await.unwrap(),
            PasswordCheck::Wrong
        ));
    }

    #[tokio::test]
    async fn hash_with_outdated_cost_is_rehashed() {
        let hash =
            PasswordHasher::new(&low_cost(1), 8).unwrap().hash(password("correct horse")).await.unwrap();
        let dearer = PasswordHasher::new(&low_cost(1), 8).unwrap();
        dearer.set_cost(low_cost(3)).await.unwrap();
        let checked = dearer.check(password("correct horse"), Some(hash)).await.unwrap();
        let PasswordCheck::Right { rehash: Some(rehash) } = checked else { panic!("{checked:?}") };
        assert_eq!(rehash.cost(), (64, 3, 1));
        let checked = dearer.check(password("correct horse"), Some(rehash)).await.unwrap();
        assert!(matches!(checked, PasswordCheck::Right { rehash: None }));
    }

    #[tokio::test]
    async fn full_queue_rejects_immediately() {
        let passwords = PasswordHasher::new(&low_cost(1), 2).unwrap();
        let busy = passwords.0.hashing.available_permits();
        let all = u32::try_from(busy).unwrap();
        let hold = Arc::clone(&passwords.0.hashing).acquire_many_owned(all).await.unwrap();
        let mut waiting: Vec<_> = (0..busy + 2).map(|_nth| Box::pin(passwords.hash(password("x")))).collect();
        for each in &mut waiting {
            assert!(futures_util::poll!(each.as_mut()).is_pending());
        }
        assert!(matches!(passwords.hash(password("x")).await, Err(PasswordError::Overloaded)));
        drop(hold);
        for each in waiting {
            assert!(each.await.is_ok());
        }
        assert!(passwords.hash(password("x")).await.is_ok());
    }

    #[test]
    fn short_long_and_common_passwords_are_rejected() {
        let email: EmailAddress = "Ann@Example.com".parse().unwrap();
        let fits = |text: &str| password(text).validate_for_email(&email).is_ok();
        assert!(
            fits("73920458")
                && fits("marquee in the rain")
                && fits("äöüßäöüß")
                && fits(&"x".repeat(256))
                && fits(Password::random().expose())
        );
        for common in ["12345678", "PassWord1", "liverpool", "Chocolate", "marquee123", "Box-Office 2030!"] {
            assert!(!fits(common), "{common}");
        }
        assert!(!fits("1234567") && !fits("") && !fits(&"x".repeat(257)));
        assert!(!fits("ann@example.COM") && fits("ann@example.com!"));
    }

    #[test]
    fn debug_output_hides_the_password() {
        assert!(!format!("{:?}", password("correct horse")).contains("horse"));
    }
}
