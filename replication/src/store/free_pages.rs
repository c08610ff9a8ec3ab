//! Finds the free pages of a redb file.
//!
//! redb has no API for this, but a commit with quick repair saves the page allocator in the system table
//! `allocator_state`. This module reads that table from file format 3, and rejects any other format.
//!
//! The caller destroys the contents of free pages, so the allocator alone is not trusted. The pages in use are
//! also found without it: those of every tree, and those that redb has yet to free, which open read transactions
//! can need. If the allocator lists one of them as free, there is no result.
//!
//! ```text
//! header     magic (9) | flags (1) | padding (2) | page size (4) | region header pages (4) | region pages (4)
//!            two commit slots of 128 bytes from byte 64; bit 0 of the flags selects the current one
//! slot       version (1) | has user root (1) | has system root (1); roots at 8 and 40, transaction id at 104
//! branch     2 | 0 | keys (2) | padding (4) | checksum (16) × children | page number (8) × children
//! leaf       1 | 0 | rows (2) | key end (4) × rows, unless keys are fixed-width | value end (4) × rows | keys | values
//! table      kind (1) | rows (8) | has root (1) | root's page number (8) | ...
//! page list  count (2) | page number (8) × count
//! allocator  highest order (1) | padding (3) | pages (4) | bitmap end (4) × orders | bitmaps
//! bitmap     levels (4) | level end (4) × levels | levels
//! level      bits (4) | the bits; a clear bit in the last level is a free block of 2^order pages
//! ```

use std::ops::Range;

use redb::StorageBackend;

use super::backend_checksummed::PAGE_BYTES;

const FORMAT_VERSION: u8 = 3;
const LEAF: u8 = 1;
const BRANCH: u8 = 2;
const TREE_DEPTH_MAX: usize = 32;
/// The kind of a table that is not a multimap. The values of a multimap can be trees of their own.
const NORMAL_TABLE: u8 = 3;
/// The system tables whose values list the pages that are unreachable but not yet free.
const PENDING_TABLES: [&[u8]; 2] = [b"data_pages_unreachable", b"system_pages_unreachable"];
/// A key of these tables begins with the id of the transaction that released the pages.
const PENDING_KEY_BYTES: usize = 16;
const ALLOCATOR_TABLE: &[u8] = b"allocator_state";
/// A key of the allocator table is a tag followed by a region number.
const ALLOCATOR_KEY_BYTES: usize = 5;
const REGION_TAG: u8 = 3;
const TRANSACTION_TAG: u8 = 5;

type Row = (Vec<u8>, Vec<u8>);

/// The contents of a commit's system tables.
#[derive(Clone)]
pub(super) struct SystemTables {
    allocator: Vec<Row>,
    /// For each page of the file, whether it belongs to a system table or has yet to be freed.
    used: Vec<bool>,
    /// Whether this commit saved the allocator.
    pub(super) has_allocator: bool,
    /// The oldest transaction that released pages of user tables which are not yet free, or `u64::MAX`.
    pub(super) oldest_pending: u64,
}

/// The last durable commit of a file.
pub(super) struct DurableCommit<'f> {
    file: &'f dyn StorageBackend,
    pub(super) transaction: u64,
    region_header_pages: usize,
    region_pages: usize,
    user_root: Option<u64>,
    system_root: Option<u64>,
}

impl<'f> DurableCommit<'f> {
    /// Returns `None` if the header is unreadable or has another format. The caller holds a write transaction.
    pub(super) fn read(file: &'f dyn StorageBackend) -> Option<Self> {
        let mut header = vec![0; PAGE_BYTES];
        file.read(0, &mut header).ok()?;
        let slot = &header[64 + 128 * usize::from(header[9] & 1)..];
        if !header.starts_with(b"redb") || slot[0] != FORMAT_VERSION || u32_at(&header, 12)? != PAGE_BYTES {
            return None;
        }
        Some(Self {
            file,
            transaction: u64_at(slot, 104)?,
            region_header_pages: u32_at(&header, 16)?,
            region_pages: u32_at(&header, 20)?,
            user_root: u64_at(slot, 8).filter(|_root| slot[1] != 0),
            system_root: u64_at(slot, 40).filter(|_root| slot[2] != 0),
        })
    }

    /// Returns `None` if a table is unreadable. The caller still holds the write transaction under which it read the
    /// header, because read transactions do not protect the system tables.
    pub(super) fn read_system_tables(&self) -> Option<SystemTables> {
        let mut used = vec![false; usize::try_from(self.file.len().ok()?).ok()? / PAGE_BYTES];
        let mut allocator = Vec::new();
        let mut pending = Vec::new();
        let mut oldest_pending = u64::MAX;
        for (name, root) in self.mark_tables(self.system_root?, &mut used)? {
            if name == ALLOCATOR_TABLE {
                allocator = self.read_rows(root, Some(ALLOCATOR_KEY_BYTES))?;
            } else if PENDING_TABLES.contains(&name.as_slice()) {
                for (key, list) in self.read_rows(root, Some(PENDING_KEY_BYTES))? {
                    if name == PENDING_TABLES[0] {
                        oldest_pending = oldest_pending.min(u64_at(&key, 0)?);
                    }
                    pending.push(list);
                }
            }
        }
        for list in pending {
            for entry in 0..u16_at(&list, 0)? {
                self.mark_page(u64_at(&list, 2 + 8 * entry)?, &mut used)?;
            }
        }
        let has_allocator = allocator
            .iter()
            .any(|(key, value)| key[0] == TRANSACTION_TAG && u64_at(value, 0) == Some(self.transaction));
        Some(SystemTables { allocator, used, has_allocator, oldest_pending })
    }

    /// Returns, for each page of the file, whether it was free at this commit. Pages that an open read
    /// transaction needed are not free. Returns `None` if a page is unreadable or a free page is in use.
    ///
    /// Later commits may run during the call. The caller holds a read transaction that began before this commit,
    /// which keeps them from reusing its pages.
    pub(super) fn free_pages(&self, system: SystemTables) -> Option<Vec<bool>> {
        let SystemTables { allocator: rows, mut used, .. } = system;
        if let Some(root) = self.user_root {
            self.mark_tables(root, &mut used)?;
        }
        // The file's header.
        *used.first_mut()? = true;
        let mut free = vec![false; used.len()];
        for (key, allocator) in rows.iter().filter(|(key, _value)| key[0] == REGION_TAG) {
            // The commit may have shrunk the file after it saved the allocator.
            let first = self.first_page_of(u32_at(key, 1)?).min(free.len());
            let end = (first + u32_at(allocator, 4)?.min(self.region_pages)).min(free.len());
            mark_free_blocks(allocator, &mut free[first..end])?;
        }
        let has_conflict = free.iter().zip(&used).any(|(is_free, is_used)| *is_free && *is_used);
        (!has_conflict).then_some(free)
    }

    /// Marks the pages of a tree of table definitions and of its tables. Returns the name and root of each table
    /// that has rows.
    fn mark_tables(&self, root: u64, used: &mut [bool]) -> Option<Vec<(Vec<u8>, u64)>> {
        self.mark_tree(root, 0, used)?;
        let mut tables = Vec::new();
        for (name, definition) in self.read_rows(root, None)? {
            if *definition.first()? != NORMAL_TABLE {
                return None;
            }
            if *definition.get(9)? != 0 {
                let table_root = u64_at(&definition, 10)?;
                self.mark_tree(table_root, 0, used)?;
                tables.push((name, table_root));
            }
        }
        Some(tables)
    }

    /// Marks the pages of a tree, and returns whether its root is a leaf. The siblings of a leaf are leaves too, so
    /// they are not read.
    fn mark_tree(&self, root: u64, depth: usize, used: &mut [bool]) -> Option<bool> {
        self.mark_page(root, used)?;
        let page = self.read_page(root, depth)?;
        if page[0] == LEAF {
            return Some(true);
        }
        let mut has_leaves = false;
        for child in branch_children(&page)? {
            if has_leaves {
                self.mark_page(child, used)?;
            } else {
                has_leaves = self.mark_tree(child, depth + 1, used)?;
            }
        }
        Some(false)
    }

    fn mark_page(&self, number: u64, used: &mut [bool]) -> Option<()> {
        used.get_mut(self.locate(number))?.fill(true);
        Some(())
    }

    /// Reads a tree whose values have variable width.
    fn read_rows(&self, root: u64, key_width: Option<usize>) -> Option<Vec<Row>> {
        let mut rows = Vec::new();
        let mut pending = vec![(root, 0)];
        while let Some((number, depth)) = pending.pop() {
            let page = self.read_page(number, depth)?;
            if page[0] == LEAF {
                rows.extend(leaf_rows(&page, u16_at(&page, 2)?, key_width)?);
            } else {
                pending.extend(branch_children(&page)?.into_iter().map(|child| (child, depth + 1)));
            }
        }
        Some(rows)
    }

    fn read_page(&self, number: u64, depth: usize) -> Option<Vec<u8>> {
        let pages = self.locate(number);
        if depth > TREE_DEPTH_MAX || (pages.end * PAGE_BYTES) as u64 > self.file.len().ok()? {
            return None;
        }
        let mut page = vec![0; pages.len() * PAGE_BYTES];
        self.file.read((pages.start * PAGE_BYTES) as u64, &mut page).ok()?;
        Some(page)
    }

    /// Returns the file's pages that a redb page number refers to. The number has the index in its low 20 bits,
    /// the region in the next 20, and the order in the top 5.
    fn locate(&self, number: u64) -> Range<usize> {
        let order = number >> 59;
        let index = number & (0xF_FFFF >> order);
        let region = (number >> 20) & 0xF_FFFF;
        let first = self.first_page_of(region as usize) + ((index as usize) << order);
        first..first + (1 << order)
    }

    const fn first_page_of(&self, region: usize) -> usize {
        1 + region * (self.region_header_pages + self.region_pages) + self.region_header_pages
    }
}

/// Returns `None` if the page is not a branch.
fn branch_children(page: &[u8]) -> Option<Vec<u64>> {
    let children = u16_at(page, 2).filter(|_keys| page[0] == BRANCH)? + 1;
    (0..children).map(|child| u64_at(page, 8 + 16 * children + 8 * child)).collect()
}

fn leaf_rows(page: &[u8], count: usize, key_width: Option<usize>) -> Option<Vec<Row>> {
    let value_ends = if key_width.is_some() { 4 } else { 4 + 4 * count };
    let keys = value_ends + 4 * count;
    let key_end = |row: usize| match key_width {
        Some(width) => Some(keys + width * (row + 1)),
        None => u32_at(page, 4 + 4 * row),
    };
    let mut rows = Vec::new();
    let mut key = keys;
    let mut value = key_end(count.checked_sub(1)?)?;
    for row in 0..count {
        let ends = (key_end(row)?, u32_at(page, value_ends + 4 * row)?);
        rows.push((page.get(key..ends.0)?.to_vec(), page.get(value..ends.1)?.to_vec()));
        (key, value) = ends;
    }
    Some(rows)
}

/// Sets the entries of `region` that its saved allocator lists as free.
fn mark_free_blocks(allocator: &[u8], region: &mut [bool]) -> Option<()> {
    let orders = usize::from(*allocator.first().filter(|highest| **highest < 32)?) + 1;
    for order in 0..orders {
        let bitmap = section(allocator, 8, orders, order)?;
        let levels = u32_at(bitmap, 0)?;
        let level = section(bitmap, 4, levels, levels.checked_sub(1)?)?;
        for (block, pages) in region.chunks_mut(1 << order).take(u32_at(level, 0)?).enumerate() {
            if *level.get(4 + block / 8)? & (1_u8 << (block % 8)) == 0 {
                pages.fill(true);
            }
        }
    }
    Some(())
}

/// Returns one of `count` consecutive sections. They follow the list of their end offsets, which is at `ends`.
fn section(bytes: &[u8], ends: usize, count: usize, number: usize) -> Option<&[u8]> {
    let begin = match number.checked_sub(1) {
        None => ends + 4 * count,
        Some(previous) => u32_at(bytes, ends + 4 * previous)?,
    };
    bytes.get(begin..u32_at(bytes, ends + 4 * number)?)
}

fn u16_at(bytes: &[u8], offset: usize) -> Option<usize> {
    Some(usize::from(u16::from_le_bytes(*bytes.get(offset..)?.first_chunk()?)))
}

fn u32_at(bytes: &[u8], offset: usize) -> Option<usize> {
    Some(u32::from_le_bytes(*bytes.get(offset..)?.first_chunk()?) as usize)
}

fn u64_at(bytes: &[u8], offset: usize) -> Option<u64> {
    Some(u64::from_le_bytes(*bytes.get(offset..)?.first_chunk()?))
}

#[cfg(test)]
mod tests {
    use redb::{Builder, ReadableDatabase, TableDefinition};

    use super::*;
    use crate::testing::{PowerSupply, SimulatedDisk};

    const TABLE: TableDefinition<'_, &str, &[u8]> = TableDefinition::new("orders");

    /// The file has a tree of three levels, rows larger than a page, and pages that only a reader needs.
    #[test]
    fn any_allocated_page_that_is_listed_as_free_is_detected() {
        let disk = SimulatedDisk::new(Vec::new(), &PowerSupply::default());
        let database = Builder::new().create_with_backend(disk.clone()).unwrap();
        let mut readers = Vec::new();
        for stride in [1, 40] {
            let mut write = database.begin_write().unwrap();
            write.set_quick_repair(true);
            let mut table = write.open_table(TABLE).unwrap();
            // Leaves free pages in the middle of the file.
            table.insert("temporary", [1_u8; 100_000].as_slice()).unwrap();
            for row in (0..800_usize).step_by(stride) {
                let value = vec![1_u8; if row.is_multiple_of(100) { 9_000 } else { 20 }];
                table.insert(format!("{row:0200}").as_str(), value.as_slice()).unwrap();
            }
            table.remove("temporary").unwrap();
            drop(table);
            write.commit().unwrap();
            readers.push(database.begin_read().unwrap());
        }
        let commit = DurableCommit::read(&disk).unwrap();
        let system = commit.read_system_tables().unwrap();
        let free = commit.free_pages(system.clone()).unwrap();
        assert!(system.has_allocator && free.contains(&true));

        // Locate the bits of single pages, which end the allocator's first bitmap.
        let row = system.allocator.iter().position(|(key, _value)| key[0] == REGION_TAG).unwrap();
        let allocator = &system.allocator[row].1;
        let bitmap = section(allocator, 8, usize::from(allocator[0]) + 1, 0).unwrap();
        let levels = u32_at(bitmap, 0).unwrap();
        let bits = u32_at(allocator, 8).unwrap() - section(bitmap, 4, levels, levels - 1).unwrap().len() + 4;
        let is_allocated = |page: &usize| free.get(commit.first_page_of(0) + page) == Some(&false);
        let allocated: Vec<usize> = (0..u32_at(allocator, 4).unwrap()).filter(is_allocated).collect();
        assert!(allocated.len() > 50);
        for page in allocated {
            let mut misread = system.clone();
            misread.allocator[row].1[bits + page / 8] &= !(1_u8 << (page % 8));
            assert!(commit.free_pages(misread).is_none(), "page {page}");
        }
        drop(readers);
    }
}
