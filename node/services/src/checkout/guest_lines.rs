//! Parses one typed line of a guest list.
//!
//! A line has a name, and optionally a quantity and an e-mail address. Tabs, commas and semicolons separate columns.

use marquee_formats::numbers::parse_integer_cell;
use marquee_state::sanitize::normalize_text;

/// Words that may follow a quantity.
pub(super) const UNIT_WORDS: &str = "ticket tickets tix comp comps guest guests friend friends people ppl pax \
    karte karten gast gäste person personen entrada entradas persona personas invitado invitados";
/// Words that introduce a number of companions.
pub(super) const PLUS_WORDS: &str = "+ plus más";
/// Words that introduce a companion or another guest.
pub(super) const AND_WORDS: &str = "& and with und mit y con";
/// Words for one companion without a name.
pub(super) const COMPANION_WORDS: &str =
    "guest partner friend wife husband gast begleitung partnerin invitado invitada acompañante pareja";
/// The numbers from one to five.
const NUMBER_WORDS: [&str; 5] =
    ["one eins uno una", "two zwei dos", "three drei tres", "four vier cuatro", "five fünf cinco"];
/// A larger number in a typed line may be a date, a table or a seat.
const PLAUSIBLE_QUANTITY_MAX: u16 = 9;
/// A number with this many digits is a phone number or a date, and never a quantity.
const LONG_NUMBER_DIGITS_MIN: usize = 6;

/// The reason why a pasted line may have been misread.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Doubt {
    /// A number or a word may mean another quantity.
    Quantity,
    /// The line may name more than one guest.
    SeveralGuests,
    /// The line may be a heading or a message, or have a remark beside the name.
    Remark,
    /// A cell has no column, or a line break.
    ShiftedCells,
    /// A phone number or a date was removed from the name.
    LongNumber,
}

impl Doubt {
    /// Returns the end of the key of the page text that explains the doubt.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Quantity => "quantity",
            Self::SeveralGuests => "several_guests",
            Self::Remark => "remark",
            Self::ShiftedCells => "shifted_cells",
            Self::LongNumber => "long_number",
        }
    }
}

/// An unvalidated entry of a guest list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GuestLine {
    /// The position in the input, counting from 1.
    pub number: usize,
    /// The guest's name.
    pub name: String,
    /// Number of tickets. `None` if the line has several numbers, or one that is no quantity.
    pub quantity: Option<u16>,
    /// Empty if the line has none.
    pub email: String,
    /// The first reason found why the pasted line may mean something else.
    pub doubt: Option<Doubt>,
    /// The cells and long numbers of the pasted line that were not read.
    pub unread: Vec<String>,
}

impl GuestLine {
    /// Creates an entry from separate fields.
    #[must_use]
    pub fn new(number: usize, name: &str, quantity: u16, email: &str) -> Self {
        let name = normalize_text(name).split_whitespace().collect::<Vec<_>>().join(" ");
        let email = email.trim().to_owned();
        Self { number, name, quantity: Some(quantity), email, doubt: None, unread: Vec::new() }
    }

    /// Records `doubt` if it applies and the line has none yet.
    pub(super) fn mark_if(&mut self, applies: bool, doubt: Doubt) {
        self.doubt = self.doubt.or(applies.then_some(doubt));
    }
}

/// Returns whether the space-separated `words` contain `word`, ignoring its case.
pub(super) fn is_one_of(words: &str, word: &str) -> bool {
    let word = word.to_lowercase();
    words.split(' ').any(|known| known == word)
}

pub(super) fn parse_line(number: usize, line: &str) -> GuestLine {
    let mut name = String::new();
    let mut emails = Vec::new();
    let mut quantities = Vec::new();
    let mut separator = " ";
    let mut unread = Vec::new();
    let mut has_remark = line.trim_end().ends_with(':');
    for column in without_list_marker(line.trim()).split_inclusive(['\t', ',', ';']) {
        let text = without_decoration(column.trim_end_matches([',', ';']).trim().trim_matches('"'));
        let (found, words): (Vec<&str>, Vec<&str>) = text.split_whitespace().partition(|word| is_email(word));
        emails.extend(found.into_iter().map(|email| email.trim_matches(['<', '>', '(', ')'])));
        let (words, long_numbers) = split_long_numbers(&words);
        unread.extend(long_numbers);
        let mut text = words.join(" ");
        let is_name_complete = name.trim().contains(' ') || (!name.is_empty() && !quantities.is_empty());
        if text.contains(|letter: char| letter.is_ascii_digit()) && is_number_column(&words) {
            quantities.push(parse_quantity(&text));
            text.clear();
        } else if let Some((rest, quantity)) = split_marked_quantity(&text) {
            quantities.push(quantity);
            text = rest;
        }
        if !text.is_empty() {
            // The column may be a note or another guest.
            has_remark |= is_name_complete && separator == " ";
            name = format!("{name}{separator}{text}");
        }
        // "Ruiz, Ana" keeps its comma, and a spreadsheet's columns are joined by a space.
        separator = if column.ends_with(',') && !name.is_empty() { ", " } else { " " };
    }
    if quantities.is_empty()
        && let Some((rest, quantity)) = split_quantity(&name, true)
    {
        name = rest;
        quantities.push(quantity);
    }
    let quantity = match quantities[..] {
        [] => Some(1),
        [only] => only,
        _ => None,
    };
    let name = name.trim_matches(|letter| " -–:,|".contains(letter));
    let mut guest = GuestLine { quantity, unread, ..GuestLine::new(number, name, 1, &emails.join(" ")) };
    guest.mark_if(!guest.unread.is_empty(), Doubt::LongNumber);
    guest.mark_if(has_remark, Doubt::Remark);
    guest.mark_if(quantity.is_some_and(|quantity| quantity > PLAUSIBLE_QUANTITY_MAX), Doubt::Quantity);
    guest
}

/// Returns the other words, and the phone numbers and dates, which may span several words.
pub(super) fn split_long_numbers<'a>(words: &[&'a str]) -> (Vec<&'a str>, Vec<String>) {
    let is_part =
        |word: &str| word.chars().all(|letter| letter.is_ascii_digit() || "+()-/.".contains(letter));
    let mut others = Vec::new();
    let mut numbers = Vec::new();
    for run in words.chunk_by(|one, next| is_part(one) && is_part(next) && !next.starts_with('+')) {
        let text = run.join(" ");
        if is_part(run[0]) && text.chars().filter(char::is_ascii_digit).count() >= LONG_NUMBER_DIGITS_MIN {
            numbers.push(text);
        } else {
            others.extend_from_slice(run);
        }
    }
    (others, numbers)
}

/// Removes a bullet, or a number as in "3. Ana". In "3 - Ana", any number but 1 may be the quantity.
pub(super) fn without_list_marker(line: &str) -> &str {
    if let Some(rest) = ["•", "1 - ", "1 – "].into_iter().find_map(|marker| line.strip_prefix(marker)) {
        return rest;
    }
    let Some((first, rest)) = line.split_once(char::is_whitespace) else { return line };
    let is_number = first.strip_suffix(['.', ')']).is_some_and(|digits| digits.parse::<u16>().is_ok());
    if is_number || ["-", "–", "—", "*", "·", "◦"].contains(&first) { rest } else { line }
}

/// Removes the exclamation marks and emoji that follow a final number.
fn without_decoration(text: &str) -> &str {
    let is_symbol = |letter: char| letter >= '\u{2000}' && !letter.is_alphanumeric();
    let bare = text.trim_end_matches(|letter: char| "!. ".contains(letter) || is_symbol(letter));
    if bare.ends_with(|letter: char| letter.is_ascii_digit()) { bare } else { text }
}

/// A handle such as "@ana" is part of a name.
pub(super) fn is_email(word: &str) -> bool {
    word.trim_start_matches(['(', '@']).contains('@')
}

fn is_number_column(words: &[&str]) -> bool {
    words.iter().all(|word| {
        is_one_of(UNIT_WORDS, word) || !word.trim_matches(['x', 'X']).contains(char::is_alphabetic)
    })
}

/// Parses "3", "3x", "x 3", "(3)", "3 tickets" or "+2", which all mean three tickets.
pub(super) fn parse_quantity(text: &str) -> Option<u16> {
    let words: Vec<&str> = text.split(' ').filter(|word| !is_one_of(UNIT_WORDS, word)).collect();
    let text = words.join(" ");
    let text = text.trim_matches(['(', ')', '[', ']', 'x', 'X', '×', ' ']);
    match text.strip_prefix('+') {
        Some(companions) => companions.trim().parse::<u16>().ok()?.checked_add(1),
        None => parse_integer_cell(text, "quantity"),
    }
}

/// Splits a quantity that cannot be part of a name, such as "+1", "2x" or "and guest", off a text.
pub(super) fn split_marked_quantity(text: &str) -> Option<(String, Option<u16>)> {
    split_companions(text).or_else(|| split_quantity(text, false))
}

/// Splits companions in words, such as "plus one" or "and guest", off the end of a text. The quantity includes the guest.
fn split_companions(text: &str) -> Option<(String, Option<u16>)> {
    let spaced = text.trim_end_matches([')', '!', '.']).replace('+', " + ");
    let words: Vec<&str> = spaced.split_whitespace().collect();
    let is_in = |known: &str, word: &str| is_one_of(known, word.trim_start_matches('('));
    let plus = words.iter().rposition(|word| is_in(PLUS_WORDS, word) || is_in(AND_WORDS, word))?;
    let (number, units) = words[plus + 1..].split_first()?;
    // In "Ana and Una", the last word is a name.
    let counted = NUMBER_WORDS.iter().position(|known| is_one_of(known, number));
    let counted = counted.filter(|_index| is_in(PLUS_WORDS, words[plus]));
    let index = if is_one_of(COMPANION_WORDS, number) { 0 } else { counted? };
    let name = words[..plus].join(" ").trim_end_matches(['(', ' ']).to_owned();
    units.iter().all(|word| is_one_of(UNIT_WORDS, word)).then_some((name, u16::try_from(index + 2).ok()))
}

/// Splits a quantity off a name. A plain number counts only at the end, and only if `may_be_plain`, because names such
/// as "50 Cent" contain numbers.
fn split_quantity(text: &str, may_be_plain: bool) -> Option<(String, Option<u16>)> {
    let is_digit = |letter: char| letter.is_ascii_digit();
    let spaced = text.replace(" plus ", " +").replace('+', " +");
    let words: Vec<&str> = spaced.split_whitespace().collect();
    let ranges = (0..words.len()).flat_map(|start| (1..=3).rev().map(move |length| start..start + length));
    let range = ranges.filter(|range| range.end <= words.len()).find(|range| {
        let part = &words[range.clone()];
        let text = part.join(" ");
        let begins_with_number =
            text.trim_start_matches(['(', '[', '+', 'x', 'X', '×', ' ']).starts_with(is_digit);
        let is_negative = text.strip_prefix('-').is_some_and(|rest| rest.starts_with(is_digit));
        let is_marked = text.contains(['+', 'x', 'X', '×', '(', '[']) && parse_quantity(&text).is_some();
        let is_last = may_be_plain && range.end == words.len();
        // In "Malcolm X 2", the letter belongs to the name.
        (begins_with_number || is_negative)
            && part[0] != "X"
            && is_number_column(part)
            && (is_marked || is_last)
    })?;
    let rest = [&words[..range.start], &words[range.end..]].concat().join(" ");
    Some((rest, parse_quantity(&words[range].join(" "))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn untidy_lines_give_a_name_a_quantity_and_an_email_address() {
        for (line, name, quantity, email) in [
            ("  Ana   Ruiz \r", "Ana Ruiz", Some(1), ""),
            ("Ana Ruiz +2", "Ana Ruiz", Some(3), ""),
            ("Ana Ruiz+1 guest", "Ana Ruiz", Some(2), ""),
            ("Ana Ruiz + 1 (band)", "Ana Ruiz (band)", Some(2), ""),
            ("Bob Lee plus one", "Bob Lee", Some(2), ""),
            ("Bob Lee (Plus two guests)", "Bob Lee", Some(3), ""),
            ("Bob Lee plus 2", "Bob Lee", Some(3), ""),
            ("Bob Lee, + guest", "Bob Lee", Some(2), ""),
            ("Bob Lee and guest", "Bob Lee", Some(2), ""),
            ("Bob Lee + partner", "Bob Lee", Some(2), ""),
            ("Bob Lee 2 tix", "Bob Lee", Some(2), ""),
            ("Bob Lee +1! 🙏", "Bob Lee", Some(2), ""),
            ("1 - Bob Lee +1", "Bob Lee", Some(2), ""),
            ("Bob Lee\t2.0", "Bob Lee", Some(2), ""),
            ("Max Roy +1, photographer", "Max Roy, photographer", Some(2), ""),
            ("Ana and Una", "Ana and Una", Some(1), ""),
            ("Radio Plus One Team", "Radio Plus One Team", Some(1), ""),
            ("Ana Ruiz, 3", "Ana Ruiz", Some(3), ""),
            ("Ana Ruiz - 3", "Ana Ruiz", Some(3), ""),
            ("Ana Ruiz (3)", "Ana Ruiz", Some(3), ""),
            ("2 x Ana", "Ana", Some(2), ""),
            ("• 2× Ana", "Ana", Some(2), ""),
            ("12. Ana x2", "Ana", Some(2), ""),
            ("Ana\tRuiz\t4\tana+list@example.com\t", "Ana Ruiz", Some(4), "ana+list@example.com"),
            ("\"Ruiz, Ana\";2 tickets", "Ruiz, Ana", Some(2), ""),
            ("Ana <ana@example.com> +1", "Ana", Some(2), "ana@example.com"),
            ("50 Cent", "50 Cent", Some(1), ""),
            ("Maroon 5, 1", "Maroon 5", Some(1), ""),
            ("Malcolm X 2", "Malcolm X", Some(2), ""),
            ("Jack + Jill @jj", "Jack + Jill @jj", Some(1), ""),
            ("王芳 2", "王芳", Some(2), ""),
            ("3", "", Some(3), ""),
            ("Ana -1", "Ana", None, ""),
            ("Ana 2.5", "Ana", None, ""),
            ("Ana +1, 2", "Ana", None, ""),
            ("Ana\t+1 555 0100", "Ana", Some(1), ""),
        ] {
            let parsed = parse_line(1, line);
            assert_eq!((&*parsed.name, parsed.quantity, &*parsed.email), (name, quantity, email), "{line}");
        }
    }
}
