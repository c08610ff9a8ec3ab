//! Decides which rows of a file are the same person, and joins their contact details.

use std::collections::BTreeMap;

use marquee_ledger::customers::MAX_SHARING;
use marquee_ledger::customers::contact::{ContactInput, MAX_NOTE_CHARS, MAX_PHONE_CHARS};
use marquee_ledger::orders::order::Buyer;
use marquee_search::fold::fold;
use marquee_state::quoted::QuotedText;
use marquee_state::sales_index::views::phones::share_phone_number;

/// Separates the numbers in a customer's phone field.
const PHONE_SEPARATOR: &str = ", ";

/// The people of a file, with their details so far. A person is an index that [`Self::find`] returns.
#[derive(Debug, Default)]
pub struct People {
    details: Vec<ContactInput>,
    /// By e-mail address, name and scope.
    namesakes: BTreeMap<[String; 3], Namesakes>,
}

/// A row is compared with only a few namesakes, which bounds the work for a name such as "Walk-up".
#[derive(Debug, Default)]
struct Namesakes {
    /// At most [`MAX_SHARING`]. The person who was found last comes last.
    recent: Vec<usize>,
    /// Everybody, by the phone number and postal address of each of their rows.
    by_details: BTreeMap<[Option<String>; 2], usize>,
}

impl People {
    /// Returns the buyer's latest namesake whom `contact` does not contradict, or else a new person without details.
    /// People with a different `scope`, such as a customer number, are never the same.
    pub fn find(&mut self, buyer: &Buyer, scope: &str, contact: &ContactInput) -> usize {
        let name = buyer.name.split_whitespace().collect::<Vec<_>>().join(" ");
        let key = [buyer.email.to_lowercase(), name.to_lowercase(), scope.to_owned()];
        let Namesakes { recent, by_details } = self.namesakes.entry(key).or_default();
        let exact = [contact.phone.clone(), contact.address.clone()];
        let mut candidates = recent.iter().rev().chain(by_details.get(&exact)).copied();
        let known = candidates.find(|person| !contradicts(buyer, &self.details[*person], contact));
        let person = known.unwrap_or(self.details.len());
        if known.is_none() {
            self.details.push(ContactInput::default());
        }
        recent.retain(|other| *other != person);
        if recent.len() == MAX_SHARING {
            recent.remove(0);
        }
        recent.push(person);
        by_details.insert(exact, person);
        person
    }

    /// Returns the details of a person.
    pub fn details(&mut self, person: usize) -> &mut ContactInput {
        &mut self.details[person]
    }
}

/// Returns whether `new` is another person's: it has another postal address, or another phone number and no e-mail
/// address.
#[must_use]
pub fn contradicts(buyer: &Buyer, known: &ContactInput, new: &ContactInput) -> bool {
    let addresses = known.address.as_deref().zip(new.address.as_deref());
    let phones = known.phone.as_deref().zip(new.phone.as_deref()).filter(|_phones| buyer.email.is_empty());
    addresses.is_some_and(|(own, other)| !includes_address(own, other) && !includes_address(other, own))
        || phones.is_some_and(|(own, other)| fold(own) != fold(other) && !share_phone_number(own, other))
}

/// Adds the phone numbers and the note that `known` lacks, and a postal address if it has none. Returns the field and a
/// message for each value that is left out.
pub fn join_details(known: &mut ContactInput, new: &ContactInput) -> Vec<(&'static str, String)> {
    let mut dropped = Vec::new();
    let mut leave_out = |field, value: &str, reason: &str| {
        let value = value.replace('\n', ", ");
        dropped.push((field, format!("{} is not imported, because {reason}", QuotedText(&value))));
    };
    for number in new.phone.iter().flat_map(|phone| phone.split(PHONE_SEPARATOR)) {
        let has_number = |phone: &str| phone.split(PHONE_SEPARATOR).any(|own| includes_phone(own, number));
        if !known.phone.as_deref().is_some_and(has_number)
            && !append(&mut known.phone, PHONE_SEPARATOR, number, MAX_PHONE_CHARS)
        {
            leave_out(
                "phone",
                number,
                &format!("a customer's phone numbers may have {MAX_PHONE_CHARS} characters"),
            );
        }
    }
    match (known.address.as_deref(), new.address.as_deref()) {
        (Some(own), Some(other)) if includes_address(own, other) => {}
        (Some(own), Some(other)) if !includes_address(other, own) => {
            leave_out("address", other, "the customer with this name already has another postal address");
        }
        (_, Some(other)) => known.address = Some(other.to_owned()),
        (_, None) => {}
    }
    let earlier = known.note.clone();
    for line in new.note.iter().flat_map(|note| note.lines()) {
        let has_line =
            |note: &str| line.trim().is_empty() || note.lines().any(|own| own.trim() == line.trim());
        if !earlier.as_deref().is_some_and(has_line) && !append(&mut known.note, "\n", line, MAX_NOTE_CHARS) {
            leave_out("note", line, &format!("a customer's notes may have {MAX_NOTE_CHARS} characters"));
        }
    }
    dropped
}

/// Returns whether `number` adds nothing to `own`. It may have another notation, but no further digits or words.
fn includes_phone(own: &str, number: &str) -> bool {
    let digits = |phone: &str| phone.chars().filter(|letter| letter.is_numeric()).count();
    fold(own) == fold(number)
        || (share_phone_number(own, number)
            && digits(number) <= digits(own)
            && !number.contains(char::is_alphabetic))
}

/// Returns whether `whole` has every word of `part`, so that `part` is the same postal address or an incomplete one.
fn includes_address(whole: &str, part: &str) -> bool {
    let whole = fold(whole);
    let mut words: Vec<&str> = whole.split(' ').collect();
    fold(part).split(' ').all(|word| {
        let position = words.iter().position(|own| *own == word);
        position.map(|position| words.swap_remove(position)).is_some()
    })
}

/// Returns `false`, and changes nothing, if the result would be too long.
fn append(known: &mut Option<String>, separator: &str, text: &str, chars_max: usize) -> bool {
    let joined = known.as_ref().map_or_else(|| text.to_owned(), |own| format!("{own}{separator}{text}"));
    let fits = joined.chars().count() <= chars_max;
    if fits {
        *known = Some(joined);
    }
    fits
}
