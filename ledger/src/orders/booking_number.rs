//! Short booking numbers that are easy to read out on the phone, such as `7-4K2PQ`.
//!
//! An order id takes 26 characters because it includes a timestamp, but its venue number and counter already
//! identify the order. A booking number encodes these two in Crockford's base 32: venue number, dash,
//! counter, check digit. The counter is scrambled so that comparing two booking numbers does not reveal sales
//! volume. The check digit is a position-weighted sum over GF(32), which detects any single wrong digit and
//! any swap of two digits.
//!
//! A booking number is not a secret. It lets an authorized user find a booking but grants no access.

use std::fmt;
use std::str::FromStr;

use crate::ids::OrderId;

const ALPHABET: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
/// Bits per digit.
const BITS_PER_DIGIT: u32 = 5;
/// Minimum and maximum number of digits in the counter.
const COUNTER_DIGITS: std::ops::RangeInclusive<usize> = 4..=8;
/// An odd multiplier and its inverse modulo 2⁶⁴.
const SCRAMBLE_FACTOR: u64 = 0x9e37_79b9_7f4a_7c15;
const UNSCRAMBLE_FACTOR: u64 = modular_inverse(SCRAMBLE_FACTOR);

/// Short unique identifier of an order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct BookingNumber {
    /// The venue's number.
    pub venue: u32,
    counter: u64,
}

/// Error for text that is not a booking number or contains a typo.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not a booking number such as 7-4K2PQ")]
pub struct NotABookingNumber;

impl From<OrderId> for BookingNumber {
    fn from(order: OrderId) -> Self {
        Self { venue: order.partition(), counter: order.counter() }
    }
}

impl BookingNumber {
    /// Returns the counter field of the order's id.
    #[must_use]
    pub const fn counter(self) -> u64 {
        self.counter
    }
}

impl fmt::Display for BookingNumber {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let venue = to_digits(u64::from(self.venue), digit_count(u64::from(self.venue), 1));
        let count = digit_count(self.counter, *COUNTER_DIGITS.start());
        let counter = to_digits(scramble(self.counter, count), count);
        let check = compute_check_digit(venue.iter().chain(&counter).copied());
        let letter = |digit: u8| char::from(ALPHABET[usize::from(digit)]);
        let after_dash = counter.into_iter().chain([check]).map(letter);
        let mut letters = venue.into_iter().map(letter).chain(['-']).chain(after_dash);
        letters.try_for_each(|letter| fmt::Write::write_char(f, letter))
    }
}

impl FromStr for BookingNumber {
    type Err = NotABookingNumber;

    /// Parses leniently: accepts lowercase, spaces, and `O`, `I` or `L` typed for the digits they resemble.
    fn from_str(text: &str) -> Result<Self, NotABookingNumber> {
        let text = text.trim();
        let (venue, rest) =
            text.split_once(|letter: char| !letter.is_alphanumeric()).ok_or(NotABookingNumber)?;
        let read = |text: &str| {
            text.chars()
                .filter(|letter| letter.is_alphanumeric())
                .map(parse_digit)
                .collect::<Option<Vec<u8>>>()
        };
        let venue = read(venue).ok_or(NotABookingNumber)?;
        let rest = read(rest).ok_or(NotABookingNumber)?;
        let (check_digit, counter) = rest.split_last().ok_or(NotABookingNumber)?;
        let is_whole = (1..=7).contains(&venue.len())
            && COUNTER_DIGITS.contains(&counter.len())
            && compute_check_digit(venue.iter().chain(counter).copied()) == *check_digit;
        if !is_whole {
            return Err(NotABookingNumber);
        }
        let number =
            |digits: &[u8]| digits.iter().fold(0, |sum, digit| (sum << BITS_PER_DIGIT) | u64::from(*digit));
        let found = Self {
            venue: u32::try_from(number(&venue)).map_err(|_too_large| NotABookingNumber)?,
            counter: unscramble(number(counter), counter.len()),
        };
        // Accept only the canonical form, without extra leading digits.
        let is_shortest =
            digit_count(found.counter, *COUNTER_DIGITS.start()) == counter.len() && venue[0] != 0;
        if is_shortest { Ok(found) } else { Err(NotABookingNumber) }
    }
}

fn parse_digit(letter: char) -> Option<u8> {
    let letter = match letter.to_ascii_uppercase() {
        'O' => '0',
        'I' | 'L' => '1',
        other => other,
    };
    let place = ALPHABET.iter().position(|known| char::from(*known) == letter)?;
    // The alphabet has 32 symbols, so the cast is safe.
    Some(place as u8)
}

/// Returns the number of digits needed for `number`, but at least `least`.
fn digit_count(number: u64, least: usize) -> usize {
    (64 - number.leading_zeros()).div_ceil(BITS_PER_DIGIT).max(1).max(least as u32) as usize
}

fn to_digits(number: u64, count: usize) -> Vec<u8> {
    (0..count).rev().map(|place| (number >> (place as u32 * BITS_PER_DIGIT) & 31) as u8).collect()
}

const fn digit_mask(count: usize) -> u64 {
    (1 << (count as u32 * BITS_PER_DIGIT)) - 1
}

/// Permutes the numbers of `count` digits. Each step is invertible: the multiplier is odd, and the XOR shift
/// leaves the upper half unchanged.
const fn scramble(number: u64, count: usize) -> u64 {
    let half = (count as u32 * BITS_PER_DIGIT).div_ceil(2);
    let mixed = number.wrapping_mul(SCRAMBLE_FACTOR) & digit_mask(count);
    (mixed ^ (mixed >> half)).wrapping_mul(SCRAMBLE_FACTOR) & digit_mask(count)
}

const fn unscramble(number: u64, count: usize) -> u64 {
    let half = (count as u32 * BITS_PER_DIGIT).div_ceil(2);
    let mixed = number.wrapping_mul(UNSCRAMBLE_FACTOR) & digit_mask(count);
    (mixed ^ (mixed >> half)).wrapping_mul(UNSCRAMBLE_FACTOR) & digit_mask(count)
}

/// Computes the inverse modulo 2⁶⁴ by Newton's method. Each step doubles the number of correct bits.
const fn modular_inverse(odd: u64) -> u64 {
    let mut inverse = odd;
    let mut step = 0;
    while step < 5 {
        inverse = inverse.wrapping_mul(2u64.wrapping_sub(odd.wrapping_mul(inverse)));
        step += 1;
    }
    inverse
}

/// Computes the check digit: the sum of the digits, each multiplied by a different power of the field's
/// generator (modulo x⁵ + x² + 1).
fn compute_check_digit(digits: impl Iterator<Item = u8>) -> u8 {
    // Horner's rule: each digit multiplies the running sum by the generator once more.
    digits.fold(0, |sum, digit| multiply_by_generator(sum ^ digit))
}

const fn multiply_by_generator(value: u8) -> u8 {
    let doubled = value << 1;
    if doubled & 0b10_0000 == 0 { doubled } else { doubled ^ 0b10_0101 }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn make_booking_number(venue: u32, counter: u64) -> BookingNumber {
        BookingNumber::from(OrderId::from_parts(1_764_000_000_000, venue, counter))
    }

    #[test]
    fn booking_numbers_round_trip() {
        for counter in [0, 1, 41, 0xf_ffff, 0x10_0000, 123_456_789, 0xff_ffff_ffff] {
            for venue in [1, 7, 31, 32, 40_000, u32::MAX] {
                let number = make_booking_number(venue, counter);
                assert_eq!(number.to_string().parse(), Ok(number), "{number}");
            }
        }
        assert!(make_booking_number(7, 41).to_string().len() <= 7);
    }

    #[test]
    fn consecutive_counters_give_dissimilar_numbers() {
        let texts: Vec<_> = (0..1_000).map(|counter| make_booking_number(7, counter).to_string()).collect();
        let distinct: std::collections::BTreeSet<_> = texts.iter().collect();
        assert_eq!(distinct.len(), texts.len());
        let alike = texts.windows(2).filter(|pair| pair[0][..4] == pair[1][..4]).count();
        assert!(alike < 10, "{alike}");
    }

    #[test]
    fn typos_are_detected_and_alternative_spellings_are_accepted() {
        let known = make_booking_number(1_234, 567_890);
        let text = known.to_string();
        for (place, letter) in text.char_indices().filter(|(_place, letter)| *letter != '-') {
            for other in ALPHABET.iter().map(|other| char::from(*other)).filter(|other| *other != letter) {
                let mut slip = text.clone();
                slip.replace_range(place..=place, &other.to_string());
                assert_eq!(slip.parse::<BookingNumber>(), Err(NotABookingNumber), "{slip} for {text}");
            }
        }
        let letters: Vec<char> = text.chars().collect();
        for place in 1..letters.len() {
            let mut swapped = letters.clone();
            swapped.swap(place - 1, place);
            if swapped != letters && swapped[place - 1] != '-' && swapped[place] != '-' {
                let swapped: String = swapped.into_iter().collect();
                assert_eq!(swapped.parse::<BookingNumber>(), Err(NotABookingNumber), "{swapped} for {text}");
            }
        }
        for written in [text.to_lowercase(), format!(" {} ", text.replace('-', " ")), text.replace('-', "–")]
        {
            assert_eq!(written.parse(), Ok(known), "{written}");
        }
        for nonsense in ["", "7", "7-", "-4K2P", "7-4K2PÜ", "07-4K2P0", "ord_01kc0000000000000000000000"] {
            assert_eq!(nonsense.parse::<BookingNumber>(), Err(NotABookingNumber), "{nonsense}");
        }
    }
}
