//! Label lists and ranges: `A-M`, `1-20`, `A-H,J-N`, `AA-DD`.

use marquee_state::quoted::QuotedText;

use super::bounds::{LABEL_CHARS_MAX, LABELS_MAX};

/// Expands a list of labels and label ranges.
///
/// # Errors
/// Returns a message if a range or label is invalid, a label occurs twice, or there are too many labels.
pub(super) fn expand_labels(text: &str) -> Result<Vec<String>, String> {
    let mut labels: Vec<String> = Vec::new();
    for item in text.split(',').map(str::trim) {
        match item.split_once('-') {
            Some((first, last)) => expand_range(first.trim(), last.trim(), &mut labels)?,
            None => labels.push(item.to_owned()),
        }
        if labels.len() > LABELS_MAX {
            return Err(format!("must be at most {LABELS_MAX} labels"));
        }
    }
    let strange = |label: &&String| label.is_empty() || label.chars().count() > LABEL_CHARS_MAX;
    if let Some(label) = labels.iter().find(strange) {
        return Err(format!(
            "{} is not a valid label: use 1 to {LABEL_CHARS_MAX} characters",
            QuotedText(label)
        ));
    }
    let mut sorted: Vec<&String> = labels.iter().collect();
    sorted.sort_unstable();
    match sorted.windows(2).find(|pair| pair[0] == pair[1]) {
        Some(pair) => Err(format!("the label {} occurs twice", pair[0])),
        None => Ok(labels),
    }
}

fn expand_range(first: &str, last: &str, labels: &mut Vec<String>) -> Result<(), String> {
    let unclear = || {
        format!(
            "{first}-{last} is not a valid range: use two numbers, two letters, or two doubled letters \
             as in AA-DD"
        )
    };
    if let (Ok(from), Ok(to)) = (first.parse::<u32>(), last.parse::<u32>()) {
        if from.abs_diff(to) as usize >= LABELS_MAX {
            return Err(format!("{first}-{last} has more than {LABELS_MAX} labels"));
        }
        let up = (from..=to).map(|number| number.to_string());
        let down = (to..=from).rev().map(|number| number.to_string());
        labels.extend(up);
        if to < from {
            labels.extend(down);
        }
        return Ok(());
    }
    let (from, count) = parse_repeated_letter(first).ok_or_else(unclear)?;
    let (to, count_of_last) = parse_repeated_letter(last).ok_or_else(unclear)?;
    let same_case = from.is_ascii_uppercase() == to.is_ascii_uppercase();
    if count != count_of_last || count > LABEL_CHARS_MAX || !same_case {
        return Err(unclear());
    }
    let letters: Vec<u8> = if from <= to { (from..=to).collect() } else { (to..=from).rev().collect() };
    labels.extend(letters.into_iter().map(|letter| char::from(letter).to_string().repeat(count)));
    Ok(())
}

/// Returns the letter and length of a repeated-letter label such as `A`, `AA` or `AAA`.
fn parse_repeated_letter(text: &str) -> Option<(u8, usize)> {
    let letter = *text.as_bytes().first()?;
    let all_equal = text.bytes().all(|other| other == letter);
    (letter.is_ascii_alphabetic() && all_equal && text.len() <= LABEL_CHARS_MAX)
        .then_some((letter, text.len()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_and_ranges_expand() {
        let read = |text| expand_labels(text).unwrap().join(" ");
        assert_eq!(read("A-D"), "A B C D");
        assert_eq!(read("A-C, E,G-H"), "A B C E G H");
        assert_eq!(read("AA-CC"), "AA BB CC");
        assert_eq!(read("9-11"), "9 10 11");
        assert_eq!(read("3-1"), "3 2 1");
        assert_eq!(read("c-a"), "c b a");
        assert_eq!(read("Royal box"), "Royal box");
    }

    #[test]
    fn invalid_ranges_and_labels_are_rejected() {
        let error = |text| expand_labels(text).unwrap_err();
        assert!(error("A-9").contains("A-9 is not a valid range"));
        assert!(error("A-CC").contains("not a valid range"));
        assert!(error("A-c").contains("not a valid range"));
        assert!(error("AB-AD").contains("not a valid range"));
        assert!(error("1-4000000000").contains("more than 2000"));
        assert!(error("A-C,B").contains("B occurs twice"));
        assert!(error("").contains("not a valid label"));
        assert!(error("A,,B").contains("not a valid label"));
        assert!(error(&"x".repeat(21)).contains("not a valid label"));
    }
}
