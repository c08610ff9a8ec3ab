//! Pages for box office staff: the till and the door scanner.

pub(crate) mod door;
pub(crate) mod till;
