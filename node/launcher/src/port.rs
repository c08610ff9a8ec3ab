//! Ports that stay free until a child process binds them, and while it restarts.

use std::cell::RefCell;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener, UdpSocket};
use std::ops::Range;

/// Below the ephemeral ports, which the operating system can give to any socket at any time.
/// `simulations/speed/processes.py` uses the same range and locks.
const PORTS: Range<u16> = 24_000..28_000;
const PORT_COUNT: u16 = PORTS.end - PORTS.start;

/// A port that is free for TCP and UDP. No other process can reserve it until this is dropped.
#[derive(Debug)]
pub struct ReservedPort {
    address: SocketAddr,
    /// Bound `PORT_COUNT` above the port. Ports outside `PORTS` need no lock, because nobody picks them.
    _lock: Option<UdpSocket>,
}

impl ReservedPort {
    /// Reserves a random port of 127.0.0.1.
    pub fn find() -> io::Result<Self> {
        Self::find_at(Ipv4Addr::LOCALHOST.into())
    }

    /// Reserves a random port of one of this machine's IP addresses.
    pub fn find_at(ip: IpAddr) -> io::Result<Self> {
        let first = getrandom::u32().unwrap_or_default() as usize % PORTS.len();
        for port in PORTS.cycle().skip(first).take(PORTS.len()) {
            let reserved = Self::reclaim_udp(SocketAddr::new(ip, port));
            match reserved.and_then(|reserved| TcpListener::bind(reserved.address).map(|_free| reserved)) {
                Err(error) if error.kind() == io::ErrorKind::AddrInUse => {}
                result => return result,
            }
        }
        Err(io::Error::other(format!("{ip} has no free port in {PORTS:?}")))
    }

    /// Reserves the UDP port that a node used in an earlier run. Its TCP port may be in use.
    pub fn reclaim_udp(address: SocketAddr) -> io::Result<Self> {
        // Lock first, because probing another process's port could make its node fail to bind.
        let lock = || UdpSocket::bind((Ipv4Addr::LOCALHOST, address.port() + PORT_COUNT));
        let lock = PORTS.contains(&address.port()).then(lock).transpose()?;
        UdpSocket::bind(address)?;
        Ok(Self { address, _lock: lock })
    }

    /// Keeps the reservation until this thread ends, and returns the socket address for the child to bind.
    #[must_use]
    pub fn keep(self) -> SocketAddr {
        thread_local!(static KEPT: RefCell<Vec<ReservedPort>> = const { RefCell::new(Vec::new()) });
        let address = self.address;
        KEPT.with_borrow_mut(|kept| kept.push(self));
        address
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reserved_port_can_be_bound_but_not_reserved_again() {
        let address = ReservedPort::find().unwrap().keep();
        assert_eq!(ReservedPort::reclaim_udp(address).unwrap_err().kind(), io::ErrorKind::AddrInUse);
        TcpListener::bind(address).unwrap();
        UdpSocket::bind(address).unwrap();
    }
}
