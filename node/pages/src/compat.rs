//! Former names of public items, so that programs written for earlier releases still compile. Do not use them in
//! new code.

#![doc(hidden)]

pub mod letters {
    pub use crate::messaging::emails::MessageComposer as Letters;
    pub use crate::messaging::emails::*;
}

pub mod seller {
    pub use crate::selling::legal::missing_settings as missing;
    pub use crate::selling::legal::*;
}

pub mod sheets {
    pub use crate::web::style_sheets::csp_style_sources as sources;
    pub use crate::web::style_sheets::*;
}
