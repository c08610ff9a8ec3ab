//! Reads the coordinates of IP addresses from an MMDB file.

use std::collections::HashSet;
use std::fs::{self, File};
use std::io::{self, Read};
use std::net::IpAddr;
use std::path::Path;

use marquee_search::places::Point;
use maxminddb::{LookupResult, MaxMindDbError, Reader, WithinOptions};
use serde::Deserialize;
use tokio_util::sync::CancellationToken;

/// Maximum file size. The file is copied into memory, so that overwriting it cannot affect a lookup.
const FILE_BYTES_MAX: u64 = 512 << 20;

/// A validated city-level database.
#[derive(Debug)]
pub struct GeoIpDatabase(Reader<Vec<u8>>);

/// The database's network that contains an IP address. A gap between its networks also counts as one.
pub(super) struct GeoIpNetwork {
    pub(super) point: Option<Point>,
    pub(super) prefix_bits: u8,
}

#[derive(Debug, thiserror::Error)]
pub enum GeoIpError {
    #[error("cannot read the file: {0}")]
    Io(#[from] io::Error),
    #[error("the path is not a regular file")]
    NotAFile,
    #[error("the file is larger than {} MiB", FILE_BYTES_MAX >> 20)]
    TooLarge,
    #[error("the file is damaged, compressed or not in MMDB format: {0}")]
    Damaged(#[from] MaxMindDbError),
    #[error("the file has no coordinates; use a city-level database")]
    NoCoordinates,
}

#[derive(Deserialize)]
struct CityRecord {
    location: Option<Coordinates>,
}

#[derive(Deserialize)]
struct Coordinates {
    latitude: Option<f64>,
    longitude: Option<f64>,
}

impl GeoIpDatabase {
    /// Reads and validates a file. Blocks the thread for seconds, unless `stopping` is canceled.
    pub fn open(path: &Path, stopping: &CancellationToken) -> Result<Self, GeoIpError> {
        let metadata = fs::metadata(path)?;
        if !metadata.is_file() {
            return Err(GeoIpError::NotAFile);
        }
        if metadata.len() > FILE_BYTES_MAX {
            return Err(GeoIpError::TooLarge);
        }
        let mut bytes = Vec::with_capacity(metadata.len() as usize);
        File::open(path)?.take(FILE_BYTES_MAX).read_to_end(&mut bytes)?;
        let database = Self(Reader::from_source(bytes)?);
        database.validate(stopping)?;
        Ok(database)
    }

    /// Returns `None` if the database does not cover the IP address's family.
    pub(super) fn look_up(&self, address: IpAddr) -> Option<GeoIpNetwork> {
        let found = self.0.lookup(address).ok()?;
        let network = found.network().ok().filter(|network| network.is_ipv4() == address.is_ipv4())?;
        Some(GeoIpNetwork { point: decode_point(&found).ok()?, prefix_bits: network.prefix() })
    }

    /// Decodes every record, because the format has no checksum. `Reader::verify` would not look for coordinates, and
    /// rejects harmless omissions such as an empty description.
    fn validate(&self, stopping: &CancellationToken) -> Result<(), GeoIpError> {
        // Each node of the search tree has two children.
        let networks_max = self.0.metadata().node_count as usize * 2;
        let networks = self.0.networks(WithinOptions::default().include_networks_without_data())?;
        let mut decoded = HashSet::new();
        let mut has_coordinates = false;
        for (count, network) in networks.enumerate() {
            if count > networks_max {
                return Err(MaxMindDbError::invalid_database("the search tree has a cycle").into());
            }
            if stopping.is_cancelled() {
                return Err(io::Error::from(io::ErrorKind::Interrupted).into());
            }
            let network = network?;
            if decoded.insert(network.offset()) {
                has_coordinates |= decode_point(&network)?.is_some();
            }
        }
        if has_coordinates { Ok(()) } else { Err(GeoIpError::NoCoordinates) }
    }
}

fn decode_point(found: &LookupResult<'_, Vec<u8>>) -> Result<Option<Point>, MaxMindDbError> {
    let location = found.decode::<CityRecord>()?.and_then(|record| record.location);
    let degrees = location.and_then(|location| location.latitude.zip(location.longitude));
    // The point 0, 0 is in the ocean, and a common placeholder for an unknown location.
    Ok(degrees.filter(|degrees| *degrees != (0.0, 0.0)).and_then(|(lat, lon)| Point::new(lat, lon)))
}
