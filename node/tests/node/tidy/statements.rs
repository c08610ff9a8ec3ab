//! One binding per statement.

use std::sync::LazyLock;

use regex::Regex;

use super::{Source, assert_none, sources};

#[test]
fn no_tuple_only_joins_statements() {
    let found = sources().iter().flat_map(joined_statements);
    assert_none("write one `let` for each of these values", found);
}

#[test]
fn only_independent_bindings_count_as_joined() {
    let is_joined = |statement| !joined_statements(&Source::new("", statement)).is_empty();
    for statement in
        ["let (a, b) = (x, y);", "let (mut a, b): (u8, u8) =\n(f(1, 2), y.a);", "let (a, b) = (a.0, y);"]
    {
        assert!(is_joined(statement), "{statement}");
    }
    for statement in [
        "let (a, b) = pair;",
        "let (a, b) = (b, a);",
        "let (a, b) = (x..y).size_hint();",
        "let (Some(a), Some(b)) = (x, y) else { return };",
    ] {
        assert!(!is_joined(statement), "{statement}");
    }
}

/// Finds each `let (a, b) = (x, y);` that could be split, because no later value uses a name that it shadows.
fn joined_statements(source: &Source) -> Vec<String> {
    static ASSIGNMENT: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"\A(?:: \([^=]*\))?\s*=\s*\(").unwrap());
    let is_joined = |start: usize| {
        let (patterns, rest) = split_tuple(&source.code[start..]);
        let Some(assignment) = ASSIGNMENT.find(rest) else { return false };
        let (values, rest) = split_tuple(&rest[assignment.end()..]);
        let is_shadowed = |(index, pattern): (usize, &&str)| {
            let mut used_later = values.iter().skip(index + 1).flat_map(|value| variables(value));
            used_later.any(|used| used != "mut" && variables(pattern).any(|bound| bound == used))
        };
        rest.starts_with(';') && values.len() > 1 && !patterns.iter().enumerate().any(is_shadowed)
    };
    let starts = source.code.match_indices("let (").map(|(position, text)| position + text.len());
    starts.filter(|start| is_joined(*start)).map(|start| source.locate(start)).collect()
}

/// Splits the code after an opening parenthesis into the tuple's elements and the code after the tuple.
fn split_tuple(code: &str) -> (Vec<&str>, &str) {
    let mut elements = Vec::new();
    let mut start = 0;
    let mut depth = 0;
    for (position, character) in code.char_indices() {
        match character {
            '(' | '[' | '{' => depth += 1,
            ')' | ']' | '}' if depth > 0 => depth -= 1,
            ',' | ')' if depth == 0 => {
                elements.extend(Some(code[start..position].trim()).filter(|element| !element.is_empty()));
                start = position + 1;
                if character == ')' {
                    break;
                }
            }
            _ => {}
        }
    }
    (elements, &code[start..])
}

/// Returns the lowercase words that are no fields or methods.
fn variables(code: &str) -> impl Iterator<Item = &str> {
    static WORD: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\.\.|\.?\w+").unwrap());
    WORD.find_iter(code).map(|word| word.as_str()).filter(|word| word.starts_with(char::is_lowercase))
}
