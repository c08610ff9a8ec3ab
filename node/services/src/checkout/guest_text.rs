//! Reads a pasted guest list as a [table](super::guest_table) or as [typed lines](super::guest_lines), and marks the
//! lines that may have been misread.

use marquee_formats::numbers::parse_integer_cell;
use marquee_formats::table::is_totals_word;
use marquee_ledger::checkout::guest_list::MAX_GUESTS;
use marquee_state::sanitize::{normalize_to_ascii, strip_invisible};

use super::guest_lines::{
    AND_WORDS, COMPANION_WORDS, Doubt, GuestLine, PLUS_WORDS, UNIT_WORDS, is_email, is_one_of, parse_line,
    without_list_marker,
};
use super::guest_table;

/// Enough lines to find that a list is too long.
const LINES_MAX: usize = MAX_GUESTS + 1;
/// Words of column headings and spelled-out quantities, which a name rarely has.
const DOUBTFUL_WORDS: &str = "name names who me yes table seat row subtotal family couple kids children \
    two three four five six tisch platz reihe familie kinder zwei drei vier mesa fila familia dos tres cuatro";
/// Words of titles and section headings.
const TITLE_WORDS: &str = "list guestlist tonight tomorrow night evening matinee show concert premiere \
    band crew staff press media vip vips artists sponsors \
    monday tuesday wednesday thursday friday saturday sunday fri sat \
    liste gästeliste heute abend konzert presse montag dienstag mittwoch donnerstag freitag samstag sonntag \
    lista hoy noche concierto estreno banda prensa lunes martes miércoles jueves viernes sábado domingo";
/// Words that stay in lower case within a capitalized name.
const NAME_PARTICLES: &str = "af al ap av bin bint binti da das de degli dei del della den der di do dos du e el i ibn \
    la las le los op te ten ter van vom von zu zum zur";
/// This many ascending numbers at the start of the lines are row numbers, and no coincidence of quantities.
const NUMBERED_LINES_MIN: usize = 4;

/// Returns the guests, and the parts of a table that were not read.
pub(super) fn parse(text: &str) -> (Vec<GuestLine>, Vec<String>) {
    let text = normalize(text);
    let table = guest_table::read(&text, LINES_MAX);
    let has_name_column = table.is_some() || text.lines().any(guest_table::is_name_heading);
    let (mut lines, ignored) = table.unwrap_or_else(|| (read_lines(&text), Vec::new()));
    // A comma is usual in a column or list of names such as "Ruiz, Ana". Elsewhere, it may separate two guests.
    let with_comma = lines.iter().filter(|line| line.name.contains(',')).count();
    let has_inverted_names = has_name_column || (with_comma > 2 && 2 * with_comma > lines.len());
    let with_capitals = lines.iter().filter(|line| line.name.contains(char::is_uppercase)).count();
    let is_capitalized = 2 * with_capitals > lines.len();
    for line in &mut lines {
        line.doubt = line.doubt.or_else(|| find_name_doubt(&line.name));
        line.mark_if(is_sentence(&line.name, is_capitalized), Doubt::Remark);
        let may_be_several = line.name.contains(',') && !(has_inverted_names && is_inverted_name(&line.name));
        line.mark_if(may_be_several, Doubt::SeveralGuests);
    }
    (lines, ignored)
}

/// Accepts "Ruiz, Ana María", but not "Ana Ruiz, Ben Lee".
fn is_inverted_name(name: &str) -> bool {
    name.matches(',').count() == 1 && name.split(',').any(|part| !part.trim().contains(' '))
}

/// Removes invisible characters except tabs, and converts digits and the signs around quantities to ASCII.
fn normalize(text: &str) -> String {
    let visible = text.split('\t').map(strip_invisible).collect::<Vec<_>>().join("\t");
    let mut normalized = String::with_capacity(visible.len());
    for letter in visible.chars() {
        if !letter.is_ascii() && (letter.is_numeric() || "＋，；（）".contains(letter)) {
            normalized.push_str(&normalize_to_ascii(&letter.to_string()));
        } else {
            normalized.push(letter);
        }
    }
    normalized
}

/// Reads a list that has no header row.
fn read_lines(text: &str) -> Vec<GuestLine> {
    let is_blank = |line: &str| line.chars().all(|letter| letter.is_whitespace() || "\",;".contains(letter));
    let rows: Vec<(&str, usize)> = text
        .lines()
        .map(without_chat_prefix)
        .zip(1..)
        .filter(|(line, _number)| !is_blank(line) && !guest_table::is_name_heading(line))
        .take(LINES_MAX)
        .collect();
    let leading: Vec<u16> =
        rows.iter().filter_map(|(line, _number)| Some(split_leading_number(line)?.0)).collect();
    let is_numbered = leading.is_sorted_by(|one, next| one < next)
        && (leading.len() >= NUMBERED_LINES_MIN || leading == [1, 2, 3]);
    let mut lines = Vec::new();
    for (index, (line, number)) in rows.iter().copied().enumerate() {
        let (text, may_be_row_number) = match split_leading_number(line) {
            Some((_count, rest)) if is_numbered => (rest, false),
            Some((count, _rest)) => (line, count > 1),
            None => (line, false),
        };
        let mut guest = parse_line(number, text);
        guest.mark_if(may_be_row_number || has_number_cell(text), Doubt::Quantity);
        guest.mark_if(may_be_heading(&rows, index), Doubt::Remark);
        lines.push(guest);
    }
    lines
}

/// Without a header row, a plain number in a spreadsheet's cell may be the tickets, the companions, a table or a seat.
fn has_number_cell(line: &str) -> bool {
    let is_number = |cell: &str| {
        !cell.contains('+') && parse_integer_cell::<u16>(cell.trim_matches('"'), "quantity").is_some()
    };
    line.split(['\t', ';']).any(is_number)
}

/// Returns whether a line is laid out as a title or as an unknown header row. Each row has its line number.
fn may_be_heading(rows: &[(&str, usize)], index: usize) -> bool {
    let [(line, number), (next, next_number), rest @ ..] = &rows[index..] else { return false };
    let is_item =
        |text: &str| without_list_marker(text.trim()) != text.trim() || split_leading_number(text).is_some();
    let has_digit = |text: &str| text.contains(|letter: char| letter.is_ascii_digit());
    let has_cells = |text: &str| text.trim().contains('\t');
    let precedes_items = !is_item(line) && is_item(next);
    let precedes_table = has_cells(next) && (!has_cells(line) || (has_digit(next) && !has_digit(line)));
    let is_set_apart =
        *next_number > number + 1 && rest.first().is_some_and(|(_line, third)| *third == next_number + 1);
    precedes_items || (index == 0 && (precedes_table || is_set_apart))
}

/// Removes the time and the sender from a copied chat message, as in "[17:02, 08/01/2027] Kim: Ana +1".
fn without_chat_prefix(line: &str) -> &str {
    let stamped = line.strip_prefix('[').and_then(|rest| rest.split_once("] "));
    let message =
        stamped.filter(|(time, _rest)| time.contains(':')).and_then(|(_time, rest)| rest.split_once(": "));
    message.map_or(line, |(_sender, text)| text)
}

/// Splits off a number that may be the row's or a quantity, unlike those of "3. Ana" and "3 x Ana".
fn split_leading_number(line: &str) -> Option<(u16, &str)> {
    let is_separator = |letter: char| letter.is_whitespace() || ",;:-–".contains(letter);
    let (digits, rest) = line.trim_start().split_once(is_separator)?;
    let rest = rest.trim_start_matches(is_separator);
    let word = rest.split_whitespace().next()?;
    let is_quantity = digits.starts_with('+') || is_one_of("x ×", word) || is_one_of(UNIT_WORDS, word);
    if is_quantity { None } else { Some((digits.parse().ok()?, rest)) }
}

/// Finds the words and signs of several people, a heading or a quantity in a name.
fn find_name_doubt(name: &str) -> Option<Doubt> {
    let words = || name.split(' ').map(|word| word.trim_matches(['(', ')', ',', '!']));
    let has_any = |lists: &[&str]| words().any(|word| lists.iter().any(|list| is_one_of(list, word)));
    if name.contains(['+', '&', '/', '|', ';', '➕']) || has_any(&[AND_WORDS]) {
        Some(Doubt::SeveralGuests)
    } else if name.contains([':', '?', '*', '#', '='])
        || !name.contains(char::is_alphabetic)
        || has_any(&[DOUBTFUL_WORDS, TITLE_WORDS])
        || words().any(|word| is_email(word) || is_totals_word(word))
    {
        Some(Doubt::Remark)
    } else if name.contains(char::is_numeric) || has_any(&[UNIT_WORDS, PLUS_WORDS, COMPANION_WORDS]) {
        Some(Doubt::Quantity)
    } else {
        None
    }
}

/// Returns whether a name has the punctuation, emoji or lower-case words of a message. Lower case counts only beside
/// capitals, in the name itself or in most of the list.
fn is_sentence(name: &str, is_list_capitalized: bool) -> bool {
    let is_emoji = |letter: char| matches!(letter, '\u{2600}'..='\u{27bf}' | '\u{1f000}'..='\u{1faff}');
    // Unicode classifies Georgian letters as lower case, but Georgian names have no capitals.
    let is_small = |letter: char| letter.is_lowercase() && !('\u{10d0}'..='\u{10ff}').contains(&letter);
    let is_plain_word = |word: &str| {
        let word = word.trim_matches(['(', ')', ',']);
        word.starts_with(is_small) && !word.contains(char::is_uppercase) && !is_one_of(NAME_PARTICLES, word)
    };
    let expects_capitals = is_list_capitalized || name.contains(char::is_uppercase);
    name.contains(['!', '！', '。', '…', '–', '—'])
        || name.contains(is_emoji)
        || name.contains(" -")
        || name.contains("- ")
        || (expects_capitals && name.split(' ').any(is_plain_word))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns each guest as "name=quantity", with a question mark if the line is doubtful.
    fn read(text: &str) -> String {
        let describe = |line: &GuestLine| {
            let mark = if line.doubt.is_some() { "?" } else { "" };
            format!("{}={}{mark}", line.name, line.quantity.unwrap_or(0))
        };
        parse(text).0.iter().map(describe).collect::<Vec<_>>().join(" | ")
    }

    #[test]
    fn the_header_decides_what_a_column_means() {
        for (text, guests) in [
            ("Name\tPlus ones\nAna\t1\nBen\t2\nCy\t", "Ana=2 | Ben=3 | Cy=1"),
            ("Guest;+1\r\nAna;yes\r\nBen;no\r\nCy;Di Fox", "Ana=2 | Ben=1 | Cy=2?"),
            ("#\tName\tTable\n1\tAna\t12\n2\tBen +1\t4", "Ana=1 | Ben=2"),
            ("\u{feff}last_name,first_name,Phone,Qty\nRuiz,Ana,+1 555 0100,2.0", "Ana Ruiz=2"),
            ("Name\tTickets\tPlus ones\nAna\t2\t1\nBen\t1\t1", "Ana=2 | Ben=1?"),
            ("Name\tGuests\nAna\t2\nBen\t", "Ana=2? | Ben=1"),
            ("Name\tHow many\nAna\t2", "Ana=1?"),
            ("Name\tNotes\nAna\tbrings +1\nBen\tpress", "Ana=1? | Ben=1"),
            ("Name\tTickets\nMüller, Käthe\t2\nDi Wu, Ed Roe\t2", "Müller, Käthe=2 | Di Wu, Ed Roe=2?"),
            ("Name\nMüller, Käthe", "Müller, Käthe=1"),
            ("Name\tTickets\nPat Kim +49 171 2345678\t2", "Pat Kim=2?"),
            ("Name,Tickets\nAna,2,3", "Ana=2?"),
            ("Name\nAna, 2\nGast, Peter", "Ana=2 | Gast, Peter=1?"),
        ] {
            assert_eq!(read(text), guests, "{text}");
        }
    }

    #[test]
    fn titles_other_columns_and_totals_are_reported() {
        let text =
            "Friday\t\t\nName\tTickets\tNotes\tEmail address\n\t\nAna\t2\tdrums\ta@example.com\nTotal\t2";
        let (lines, ignored) = parse(text);
        let unread = vec!["Notes: drums".to_owned()];
        assert_eq!(lines, [GuestLine { unread, ..GuestLine::new(4, "Ana", 2, "a@example.com") }]);
        assert_eq!(ignored, ["Friday", "Notes", "Total"]);
    }

    #[test]
    fn a_list_without_a_header_is_read_right_or_marked() {
        for (text, guests) in [
            ("1\tAna\n2\tBen\t2\n3\tCy", "Ana=1 | Ben=2? | Cy=1"),
            ("4 - Ana\n5 - Ben\n7 - Cy\n8 - Di +1", "Ana=1 | Ben=1 | Cy=1 | Di=2"),
            ("1\tAna\n2\tBen", "Ana=1? | Ben=2?"),
            ("2, Ana\n1, Ben", "Ana=2? | Ben=1"),
            ("Ana\t4\nBen;1\nCy\t+1\nDi, 3", "Ana=4? | Ben=1? | Cy=2 | Di=3"),
            ("Friday night\nAna\n\nPress\nBen\n___", "Friday night=1? | Ana=1 | Press=1? | Ben=1 | ___=1?"),
            ("Hamlet\n\nAna\nBen", "Hamlet=1? | Ana=1 | Ben=1"),
            ("Ana\n\nBen\n\nCy", "Ana=1 | Ben=1 | Cy=1"),
            ("Hamlet\n- Ana\nFaust\n1. Ben", "Hamlet=1? | Ana=1 | Faust=1? | Ben=1"),
            ("Hamlet\t\nAna\tRuiz", "Hamlet=1? | Ana Ruiz=1"),
            ("Ruiz, Ana\nFox, Cy\nDi Wu, Ed Roe", "Ruiz, Ana=1 | Fox, Cy=1 | Di Wu, Ed Roe=1?"),
            ("Ana w/ Ben\nCy/Di\nGrand total 3", "Ana w/ Ben=1? | Cy/Di=1? | Grand total=3?"),
            ("1 x Ana\n2 x Ben\n3 x Cy", "Ana=1 | Ben=2 | Cy=3"),
            ("•\u{2060}  \u{2060}Ana\rBen ＋１\r\nCy +1\u{200e}", "Ana=1 | Ben=2 | Cy=2"),
            ("[17:02, 08/01/2027] Kim: Ana +1", "Ana=2"),
            ("Ruiz, Ana\nLee, Ben +1\nFox, Cy", "Ruiz, Ana=1 | Lee, Ben=2 | Fox, Cy=1"),
            ("Invitee\tHow many\nAna\t2", "Invitee How many=1? | Ana=2?"),
            ("Ana\t2\tdrums", "Ana drums=2?"),
            ("Friday 15\nBand:\nTotal 5", "Friday=15? | Band=1? | Total=5?"),
            ("Ana +1, Ben, Cy", "Ana, Ben, Cy=2?"),
            ("Ana + Ben\nCy & Di\nEd and Flo", "Ana + Ben=1? | Cy & Di=1? | Ed and Flo=1?"),
            ("Carl Fox can't come\nTim Lee - Maybe", "Carl Fox can't come=1? | Tim Lee - Maybe=1?"),
            ("thanks!! 🙏\nSent from my iPhone", "thanks!! 🙏=1? | Sent from my iPhone=1?"),
            ("Ana\nBen\nsee you", "Ana=1 | Ben=1 | see you=1?"),
            ("Ludwig van Beethoven\nJo-Ann d’Arcy", "Ludwig van Beethoven=1 | Jo-Ann d’Arcy=1"),
            ("maria de la cruz\nben ott", "maria de la cruz=1 | ben ott=1"),
            ("Ana\nBen\nCy\n王芳\nნინო", "Ana=1 | Ben=1 | Cy=1 | 王芳=1 | ნინო=1"),
            ("Pat Kim 0171 2345678\nAna +49 171 234-5678 +1", "Pat Kim=1? | Ana=2?"),
            ("Ana two tickets\n2 Ben", "Ana two tickets=1? | 2 Ben=1?"),
        ] {
            assert_eq!(read(text), guests, "{text}");
        }
    }
}
