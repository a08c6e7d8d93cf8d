//! Tables with aligned columns, also for wide characters.

use super::Terminal;
use unicode_width::UnicodeWidthStr;
use wizefs_api::error::Result;
use wizefs_api::name::escape;

/// Aligned columns. The first `HELD` rows are held back to find the widths; the rest are printed directly.
#[derive(Debug)]
pub struct Table {
    held: Vec<Vec<String>>,
    widths: Vec<usize>,
    right: &'static [bool],
    flowing: bool,
}

impl Table {
    /// How many rows decide the widths.
    const HELD: usize = 500;

    /// A table with these headings; `right` says which columns are right-aligned.
    pub fn new(headings: &[&str], right: &'static [bool]) -> Table {
        let held = vec![headings.iter().map(|h| (*h).to_owned()).collect()];
        Table { held, widths: vec![0; headings.len()], right, flowing: false }
    }

    /// Add a row of untrusted text.
    ///
    /// # Errors
    /// As [`Terminal::raw`].
    pub fn row(&mut self, out: &Terminal, cells: Vec<String>) -> Result<()> {
        self.held.push(cells.iter().map(|cell| escape(cell)).collect());
        if self.flowing || self.held.len() > Table::HELD { self.flush(out) } else { Ok(()) }
    }

    /// Print the rows that are held back.
    ///
    /// # Errors
    /// As [`Terminal::raw`].
    pub(crate) fn flush(&mut self, out: &Terminal) -> Result<()> {
        self.lines().iter().try_for_each(|line| out.line(line))
    }

    fn lines(&mut self) -> Vec<String> {
        self.flowing = true;
        for (column, width) in self.widths.iter_mut().enumerate() {
            let cells: Vec<usize> = self.held.iter().filter_map(|row| Some(row.get(column)?.width())).collect();
            *width = (*width).max(usual_width(cells));
        }
        std::mem::take(&mut self.held).iter().map(|row| self.aligned(row)).collect()
    }

    fn aligned(&self, row: &[String]) -> String {
        let mut line = String::new();
        for (column, (cell, width)) in row.iter().zip(&self.widths).enumerate() {
            let gap = " ".repeat(width.saturating_sub(cell.width()));
            let right = self.right.get(column).copied().unwrap_or(false);
            let (before, after) = if right { (gap, String::new()) } else { (String::new(), gap) };
            line.extend([before.as_str(), cell.as_str(), after.as_str(), "  "]);
        }
        line.trim_end().to_owned()
    }
}

/// The longest of these lengths, except for a few that are far longer than most. The rows of those are not aligned, so that the
/// others stay narrow.
fn usual_width(mut cells: Vec<usize>) -> usize {
    /// Cells up to this width are always aligned.
    const MODEST: usize = 32;
    cells.sort_unstable();
    let most = MODEST.max(2 * cells.get(cells.len() / 2).copied().unwrap_or_default());
    cells.into_iter().rfind(|length| *length <= most).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_long_cell_does_not_push_the_others_away() {
        let mut table = Table::new(&["NAME", "END"], &[]);
        for name in ["short", &"x".repeat(4000), "name"] {
            table.held.push(vec![name.to_owned(), "|".to_owned()]);
        }
        let lines = table.lines();
        assert_eq!((&*lines[1], &*lines[3]), ("short  |", "name   |"));
        assert_eq!(lines[2], format!("{}  |", "x".repeat(4000)));
        // If all cells are long, they are aligned.
        let long: Vec<usize> = (0..20).map(|more| 100 + more).collect();
        assert_eq!(usual_width(long), 119);
    }

    #[test]
    fn columns_line_up_by_width_not_by_characters() {
        let mut table = Table::new(&["SIZE", "NAME", "END"], &[true]);
        for (size, name) in [("7 B", "plain"), ("1.2 MiB", "文書"), ("0 B", "e\u{301}te")] {
            table.held.push(vec![size.to_owned(), name.to_owned(), "|".to_owned()]);
        }
        let expected = ["   SIZE  NAME   END", "    7 B  plain  |", "1.2 MiB  文書   |", "    0 B  e\u{301}te    |"];
        assert_eq!(table.lines(), expected);
    }
}
