//! Maps a JSON pointer to a line and column in the source text.

/// A line and column, both starting at 1. Columns count characters.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct TextPosition {
    pub(super) line: usize,
    pub(super) column: usize,
}

/// Returns the position of the value at `pointer` (RFC 6901), or of its nearest existing ancestor. `text`
/// must be valid JSON.
pub(super) fn locate_pointer(text: &str, pointer: &str) -> TextPosition {
    let mut walker = JsonCursor { bytes: text.as_bytes(), at: 0 };
    walker.skip_whitespace();
    let mut found = walker.at;
    for segment in pointer.split('/').skip(1) {
        let segment = segment.replace("~1", "/").replace("~0", "~");
        if !walker.enter(&segment) {
            break;
        }
        found = walker.at;
    }
    position_at_offset(text, found)
}

/// Returns the line and column, starting at 1, of the value at a JSON pointer.
pub fn pointer_line_column(text: &str, pointer: &str) -> (usize, usize) {
    let TextPosition { line, column } = locate_pointer(text, pointer);
    (line, column)
}

fn position_at_offset(text: &str, offset: usize) -> TextPosition {
    let before = text.get(..offset).unwrap_or(text);
    let line_start = before.rfind('\n').map_or(0, |newline| newline + 1);
    TextPosition { line: before.matches('\n').count() + 1, column: before[line_start..].chars().count() + 1 }
}

/// A cursor over JSON text. It stops at the end of the input.
struct JsonCursor<'t> {
    bytes: &'t [u8],
    at: usize,
}

impl JsonCursor<'_> {
    /// Moves from the start of a value to the start of its member or item `segment`. Returns whether that
    /// exists.
    fn enter(&mut self, segment: &str) -> bool {
        match self.peek() {
            Some(b'{') => self.enter_object(segment),
            Some(b'[') => segment.parse().is_ok_and(|index| self.enter_array(index)),
            _ => false,
        }
    }

    fn enter_object(&mut self, name: &str) -> bool {
        self.at += 1;
        loop {
            self.skip_whitespace();
            if self.peek() != Some(b'"') {
                return false;
            }
            let start = self.at;
            self.skip_string();
            let written = self.bytes.get(start..self.at).unwrap_or_default();
            let is_it = serde_json::from_slice::<String>(written).is_ok_and(|written| written == name);
            self.skip_whitespace();
            // Skip the colon.
            self.at += 1;
            self.skip_whitespace();
            if is_it {
                return true;
            }
            self.skip_value();
            self.skip_whitespace();
            if self.peek() != Some(b',') {
                return false;
            }
            self.at += 1;
        }
    }

    fn enter_array(&mut self, index: usize) -> bool {
        self.at += 1;
        for _before in 0..index {
            self.skip_whitespace();
            self.skip_value();
            self.skip_whitespace();
            if self.peek() != Some(b',') {
                return false;
            }
            self.at += 1;
        }
        self.skip_whitespace();
        self.peek().is_some_and(|byte| byte != b']')
    }

    /// Skips a value. Counts brackets instead of recursing, so deep nesting cannot overflow the stack.
    fn skip_value(&mut self) {
        let mut depth = 0_usize;
        while let Some(byte) = self.peek() {
            match byte {
                b'"' => self.skip_string(),
                b'{' | b'[' => {
                    depth += 1;
                    self.at += 1;
                }
                b'}' | b']' | b',' if depth == 0 => return,
                b'}' | b']' => {
                    depth -= 1;
                    self.at += 1;
                }
                _ => self.at += 1,
            }
            if depth == 0 && matches!(byte, b'"' | b'}' | b']') {
                return;
            }
        }
    }

    fn skip_string(&mut self) {
        self.at += 1;
        while let Some(byte) = self.peek() {
            self.at += if byte == b'\\' { 2 } else { 1 };
            if byte == b'"' {
                return;
            }
        }
    }

    fn skip_whitespace(&mut self) {
        while self.peek().is_some_and(|byte| byte.is_ascii_whitespace()) {
            self.at += 1;
        }
    }

    fn peek(&self) -> Option<u8> {
        self.bytes.get(self.at).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pointer_maps_to_line_and_column() {
        let text = "{\n  \"a\": [1, {\"b/c\": \"}]\\\"\", \"é\": true,\n    \"d~\": null}],\n  \"e\": {}\n}";
        serde_json::from_str::<serde_json::Value>(text).unwrap();
        let at = |pointer: &str| {
            let place = locate_pointer(text, pointer);
            (place.line, place.column)
        };
        assert_eq!(at(""), (1, 1));
        assert_eq!(at("/a"), (2, 8));
        assert_eq!(at("/a/0"), (2, 9));
        assert_eq!(at("/a/1"), (2, 12));
        assert_eq!(at("/a/1/b~1c"), (2, 20));
        assert_eq!(at("/a/1/é"), (2, 33));
        assert_eq!(at("/a/1/d~0"), (3, 11));
        assert_eq!(at("/e"), (4, 8));
        // A missing value resolves to its nearest existing ancestor.
        assert_eq!(at("/a/1/x/y"), (2, 12));
        assert_eq!(at("/a/7"), (2, 8));
        assert_eq!(at("/e/x"), (4, 8));
        assert_eq!(at("/x"), (1, 1));
    }

    #[test]
    fn malformed_json_does_not_panic() {
        for text in ["", "{", "{\"a", "{\"a\"", "{\"a\":", "[1,", "{\"a\\", "]", "é"] {
            let _place = locate_pointer(text, "/a/0/b");
            let _place = locate_pointer(text, "/3/a");
        }
        let deep = "[".repeat(200_000);
        assert_eq!(locate_pointer(&deep, "/1").line, 1);
    }
}
