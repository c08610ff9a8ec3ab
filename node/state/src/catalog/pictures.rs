//! How the pictures of an event or a venue are edited, and which of them names a file.
//!
//! An edit says what changes, not what the list becomes: uploads that run side by side all arrive.

use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;

use data_encoding::HEXLOWER;
use marquee_ledger::{EventId, VenueId};
use marquee_schema::Stored;
use serde::Deserialize;

use super::checks::Faults;
use super::command::{Change, Refusal};
use super::showcase::{Focus, Picture, PictureHash, PictureRole};
use crate::visible::clear;

/// The most pictures of an event or a venue: a portrait of each performer, and as many others.
pub const PICTURES_MAX: usize = 100;

/// What has pictures.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
pub enum Pictured {
    /// An event, with the portraits of its performers.
    #[stored(since = 8)]
    Event(EventId),
    /// A venue.
    #[stored(since = 8)]
    Venue(VenueId),
}

/// A change to a list of pictures. Every role but the gallery's is one picture's: the one that had it goes to the gallery.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum PictureEdit {
    /// Appends a picture unless it is there. A majority of the group must have its file by then.
    #[stored(since = 8)]
    Add(Picture),
    /// Changes what the caption names.
    #[stored(since = 8, fields = 2)]
    Describe(PictureHash, Caption),
    /// Puts these first, in this order; the others follow as they stood.
    #[stored(since = 8)]
    Order(Vec<PictureHash>),
    /// Takes a picture away. Its file is swept later.
    #[stored(since = 8)]
    Remove(PictureHash),
}

/// What an organizer says of a picture; what is none stays as it is.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 8, fields = 3)]
pub struct Caption {
    /// Where pages put it.
    pub role: Option<PictureRole>,
    /// What it shows, in one line.
    pub alt: Option<String>,
    /// What no crop cuts away.
    pub focus: Option<Focus>,
}

/// Which events and venues name which files.
#[derive(Default)]
pub struct PictureIndex {
    uses: BTreeSet<(PictureHash, Pictured)>,
    hashes: BTreeMap<Pictured, Vec<PictureHash>>,
    generation: u64,
}

/// A text that is not 64 hexadecimal digits in lower case.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("must be the hash of a picture")]
pub struct NoHash;

impl Pictured {
    /// The venue's number; 0 for events, which belong to no venue.
    #[must_use]
    pub fn partition(self) -> u32 {
        match self {
            Self::Event(_) => 0,
            Self::Venue(venue) => venue.partition(),
        }
    }
}

impl PictureEdit {
    /// The list after the edit.
    pub(super) fn applied(&self, before: &[Picture]) -> Result<Vec<Picture>, Refusal> {
        let place = |hash: &PictureHash| {
            before.iter().position(|picture| picture.hash == *hash).ok_or(Refusal::UnknownPicture)
        };
        let mut pictures = before.to_vec();
        match self {
            Self::Add(picture) if place(&picture.hash).is_ok() => {}
            Self::Add(_) if before.len() >= PICTURES_MAX => return Err(Refusal::TooManyPictures),
            Self::Add(picture) => {
                vacate(&mut pictures, &picture.role);
                pictures.push(picture.clone());
            }
            Self::Describe(hash, Caption { role, alt, focus }) => {
                let place = place(hash)?;
                if let Some(role) = role {
                    vacate(&mut pictures, role);
                    pictures[place].role = role.clone();
                }
                if let Some(alt) = alt {
                    pictures[place].alt.clone_from(alt);
                }
                if let Some(focus) = focus {
                    pictures[place].focus = *focus;
                }
            }
            Self::Order(hashes) => {
                hashes.iter().try_for_each(|hash| place(hash).map(drop))?;
                pictures
                    .sort_by_key(|picture| hashes.iter().take_while(|hash| **hash != picture.hash).count());
            }
            Self::Remove(hash) => _ = pictures.remove(place(hash)?),
        }
        Ok(pictures)
    }
}

fn vacate(pictures: &mut [Picture], role: &PictureRole) {
    for picture in pictures.iter_mut().filter(|picture| picture.role == *role) {
        picture.role = PictureRole::Gallery;
    }
}

impl Caption {
    /// Clears and checks it, for something that has these performers.
    pub fn check(&mut self, performers: &[String], faults: &mut Faults) {
        if let Some(alt) = &mut self.alt {
            clear(alt);
            faults.optional_line("/alt", alt);
        }
        if self.focus.is_some_and(|focus| focus.x.max(focus.y) > 100) {
            faults.add("/focus", "must be between 0 and 100 percent");
        }
        if let Some(PictureRole::Portrait(name)) = &self.role
            && !performers.contains(name)
        {
            faults.add("/performer", "a portrait must name one of the event's performers");
        }
    }
}

impl PictureIndex {
    /// Grows whenever a file gains or loses a use.
    #[must_use]
    pub const fn generation(&self) -> u64 {
        self.generation
    }

    /// Every use of every file.
    pub fn uses(&self) -> impl Iterator<Item = (PictureHash, Pictured)> {
        self.uses.iter().copied()
    }

    /// The events and venues that name a file.
    pub fn users(&self, hash: PictureHash) -> impl Iterator<Item = Pictured> {
        let all = (hash, Pictured::Event(EventId(0)))..=(hash, Pictured::Venue(VenueId(u128::MAX)));
        self.uses.range(all).map(|(_hash, user)| *user)
    }

    pub(super) fn take(&mut self, change: &Change) {
        let (user, pictures): (_, &[Picture]) = match change {
            Change::Event(event) => (Pictured::Event(event.id), &event.showcase.pictures),
            Change::Venue(venue) => (Pictured::Venue(venue.id), &venue.pictures),
            Change::EventGone(id) => (Pictured::Event(*id), &[]),
            Change::VenueGone(id) => (Pictured::Venue(*id), &[]),
            Change::Hall(_)
            | Change::HallGone(_)
            | Change::SeatMap(..)
            | Change::SeatMapGone(..)
            | Change::Performance(_)
            | Change::PerformanceGone(_)
            | Change::Rating(..) => return,
        };
        let before = self.hashes.remove(&user).unwrap_or_default();
        let hashes: Vec<_> = pictures.iter().map(|picture| picture.hash).collect();
        self.generation += u64::from(before != hashes);
        for hash in before {
            self.uses.remove(&(hash, user));
        }
        self.uses.extend(hashes.iter().map(|hash| (*hash, user)));
        if !hashes.is_empty() {
            self.hashes.insert(user, hashes);
        }
    }
}

impl PictureHash {
    /// The name of a file with this content.
    #[must_use]
    pub fn of(file: &[u8]) -> Self {
        Self(blake3::hash(file).into())
    }
}

impl FromStr for PictureHash {
    type Err = NoHash;

    fn from_str(text: &str) -> Result<Self, NoHash> {
        HEXLOWER.decode(text.as_bytes()).ok().and_then(|bytes| bytes.try_into().ok()).map(Self).ok_or(NoHash)
    }
}
