//! Aligned text tables.

/// Column alignment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::cli) enum Alignment {
    Left,
    Right,
}

/// A text table with aligned columns.
pub(in crate::cli) struct Table {
    head: Vec<(&'static str, Alignment)>,
    rows: Vec<Vec<String>>,
}

impl Table {
    /// Creates a table with these columns. A name that ends in `#` marks a right-aligned numeric column.
    pub(in crate::cli) fn new(columns: &[&'static str]) -> Self {
        let side = |name: &&'static str| match name.strip_suffix('#') {
            Some(name) => (name, Alignment::Right),
            None => (*name, Alignment::Left),
        };
        Self { head: columns.iter().map(side).collect(), rows: Vec::new() }
    }

    /// Adds a row. Missing cells are left empty.
    pub(in crate::cli) fn add_row(&mut self, cells: impl IntoIterator<Item = String>) {
        self.rows.push(cells.into_iter().collect());
    }

    /// Renders the table without trailing whitespace. Returns an empty string if there are no rows.
    pub(in crate::cli) fn render(&self) -> String {
        if self.rows.is_empty() {
            return String::new();
        }
        let cell = |row: &[String], column: usize| row.get(column).cloned().unwrap_or_default();
        let width = |column: usize| {
            let cells = self.rows.iter().map(|row| cell(row, column).chars().count());
            cells.chain([self.head[column].0.chars().count()]).max().unwrap_or_default()
        };
        let widths: Vec<_> = (0..self.head.len()).map(width).collect();
        let line = |cells: &dyn Fn(usize) -> String| {
            let mut line = String::new();
            for (column, (width, (_name, side))) in widths.iter().zip(&self.head).enumerate() {
                let text = cells(column);
                let space = " ".repeat(width - text.chars().count());
                line.push_str(if column == 0 { "" } else { "  " });
                match side {
                    Alignment::Left => line.push_str(&(text + &space)),
                    Alignment::Right => line.push_str(&(space + &text)),
                }
            }
            line.trim_end().to_owned() + "\n"
        };
        let head = line(&|column| self.head[column].0.to_uppercase());
        let rows = self.rows.iter().map(|row| line(&|column| cell(row, column)));
        std::iter::once(head).chain(rows).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_are_aligned_and_numbers_are_right_aligned() {
        let mut table = Table::new(&["node", "lag#", "home of"]);
        assert_eq!(table.render(), "", "a table without rows prints nothing");
        table.add_row(["n1".to_owned(), "7".to_owned(), "g1, g4".to_owned()]);
        table.add_row(["zürich-1".to_owned(), "1200".to_owned()]);
        assert_eq!(
            table.render(),
            "NODE       LAG  HOME OF\n\
             n1           7  g1, g4\n\
             zürich-1  1200\n"
        );
    }
}
