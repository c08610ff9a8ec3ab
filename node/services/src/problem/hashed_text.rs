//! Rewords hashed text for display.
//!
//! Text that is produced while a command is applied is part of the replicated state, so its bytes cannot
//! change.

/// Pairs of stored text, as pinned in `node/state/hashed-text.txt`, and displayed text. The values of a stored
/// text's placeholders fill those of the displayed text in the same order.
const REWORDED: &[(&str, &str)] = &[
    (
        "The box office that sold it was cut off, and the venue had been taken over.",
        "The box office sold this order while it was offline, after another node had taken over the venue.",
    ),
    (
        "The seats had been taken back from the box office that sold them, and were sold again.",
        "The seats had been reclaimed from the box office that sold them, and were sold to another buyer.",
    ),
    ("Voided where it was sold.", "Voided at the box office that sold it."),
    ("a buyer has an account or an e-mail address", "the buyer must have an account or an e-mail address"),
    (
        "a hall can have {} versions of its seat map: make another hall",
        "a hall can have at most {} seat map versions: create another hall",
    ),
    ("a hold can have from 1 to 1000 places", "the seat limit per hold must be between 1 and 1000"),
    ("a hold lasts for some time", "the hold duration must be greater than zero"),
    (
        "a record on the move is not one of the venue's",
        "a transferred record does not belong to the venue being moved",
    ),
    (
        "a row of a piece is not one of the venue's",
        "a transferred row does not belong to the venue being moved",
    ),
    ("a ticket admits at least once", "a ticket must allow at least one admission"),
    ("an entry is none of this allotment", "an entry does not belong to this allotment"),
    ("an order has at most {} such entries", "an order can have at most {} gateway refunds and disputes"),
    ("another amount was paid than the order costs", "the amount paid does not match the order total"),
    ("at least 2 keys are to be remembered", "the limit on stored idempotency keys must be at least 2"),
    ("it ends before it starts", "the performance must not end before it starts"),
    (
        "its branch has reported it to the venue's owner, where it is cancelled",
        "the branch has reported this order to the venue's home node: cancel it there",
    ),
    (
        "money of it is on its way back: wait until it has arrived",
        "a refund for this order is pending: wait until it completes",
    ),
    ("money of the order went back, or is on its way", "the order has a completed or pending refund"),
    ("more than the price cannot come back", "the refund must not exceed the price"),
    (
        "only an order that is booked, and of which no money is under way, can be kept",
        "only a booked order with no pending payment or refund can be kept",
    ),
    (
        "places were held or ordered: the {} stay as they are ({}), and new ones come after them",
        "seats have been held or ordered, so the existing {} ({}) cannot change: add new ones after them",
    ),
    ("the amount of a refund is positive", "the refund amount must be positive"),
    ("the currency stays while places are taken", "the currency cannot change while seats are held or sold"),
    (
        "the hall has another seat map than when the order was placed",
        "the hall's seat map has changed since the order was placed",
    ),
    ("the key {:?} is given to two events", "two events have the key {}"),
    ("the last letter to this address came back", "the last e-mail to this recipient bounced"),
    (
        "the layout describes the view from other seats than it has",
        "the layout's view data does not match its seats",
    ),
    ("the order is another venue's", "the order belongs to another venue"),
    ("the performance was over when the payment came", "the payment arrived after the performance had ended"),
    (
        "the places were gone when the payment came",
        "the seats were no longer available when the payment arrived",
    ),
    ("the places were ordered again", "the seats were ordered again"),
    (
        "the reservation would have ended already: keep it until nearer to the start",
        "the reservation would already have expired: choose an expiry closer to the start",
    ),
    ("the seat map contradicts itself", "the seat map is inconsistent"),
    (
        "the seats are of different allotments: sell them one after the other",
        "the seats belong to different allotments: sell them separately",
    ),
    (
        "the start was not moved since the order",
        "the performance has not been rescheduled since the order was placed",
    ),
    (
        "the venue's owner does not know this order: keep it or refund it",
        "the venue's home node does not have this order: keep it or refund it",
    ),
    (
        "the venue's owner has this order as it was: cancel it there if need be, and leave it",
        "the venue's home node has an earlier version of this order: cancel it there if necessary, then choose to leave it",
    ),
    ("there is at least one concession, and at most 256", "there must be 1 to 256 concessions"),
    (
        "this hall has no such rows, or no seat of them is free",
        "these rows do not exist in this hall or have no available seats",
    ),
    ("this till counts {}: open another one for {}", "this till uses {}: open another till for {}"),
    ("{} is not settled where it was sold", "{} is not yet settled at the box office that sold it"),
    ("{} places of the area {:?} are in use", "{} admissions to the area {} are held or sold"),
];

/// Returns the text to display for a stored rejection or reason. Unknown text is returned unchanged.
#[must_use]
pub fn display(stored: &str) -> String {
    let reworded = REWORDED.iter().find_map(|(pattern, displayed)| {
        let values = placeholder_values(pattern, stored)?.into_iter().chain([""]);
        Some(
            displayed
                .split("{}")
                .zip(values)
                .flat_map(|(literal, value)| [literal, value])
                .collect::<String>(),
        )
    });
    reworded.unwrap_or_else(|| stored.to_owned())
}

/// Returns the value of each placeholder, or `None` if `pattern` does not match the whole text.
fn placeholder_values<'t>(pattern: &str, text: &'t str) -> Option<Vec<&'t str>> {
    // Every other piece is the inside of a placeholder.
    let mut literals = pattern.split(['{', '}']).step_by(2);
    let mut rest = text.strip_prefix(literals.next()?)?;
    let mut values = Vec::new();
    for literal in literals {
        let (value, after) = if literal.is_empty() { (rest, "") } else { rest.split_once(literal)? };
        values.push(value);
        rest = after;
    }
    rest.is_empty().then_some(values)
}

#[cfg(test)]
mod tests {
    use marquee_ledger::Refusal;

    use super::*;
    use crate::Problem;

    #[test]
    fn every_key_is_pinned_and_keeps_its_placeholders() {
        let pinned = include_str!("../../../state/hashed-text.txt");
        for (stored, displayed) in REWORDED {
            let quoted = format!("\"{stored}\"");
            assert!(pinned.lines().any(|line| line == quoted), "{stored}");
            assert_eq!(stored.matches('{').count(), displayed.matches("{}").count(), "{stored}");
        }
    }

    #[test]
    fn placeholders_keep_their_values() {
        assert_eq!(
            display("this till counts USD: open another one for EUR"),
            "this till uses USD: open another till for EUR"
        );
        assert_eq!(display("the key \"gala\" is given to two events"), "two events have the key \"gala\"");
    }

    #[test]
    fn unknown_text_is_unchanged() {
        for text in ["", "Storm warning", "it ends before it starts again"] {
            assert_eq!(display(text), text);
        }
    }

    #[test]
    fn problem_details_are_reworded() {
        let detail = Problem::from(Refusal::Invalid("a hold lasts for some time".to_owned())).message();
        assert!(detail.starts_with("The hold duration must be greater than zero."), "{detail}");
    }
}
