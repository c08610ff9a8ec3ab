//! Stored enums whose variants have a stable name for exports and the API.

/// Defines such an enum at a feature level. The caller imports `Stored` and `Deserialize`.
macro_rules! named {
    ($(#[$about:meta])* $name:ident since $level:tt { $($(#[$doc:meta])* $variant:ident = $word:literal,)* }) => {
        $(#[$about])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
        pub enum $name {
            $($(#[$doc])* #[stored(since = $level)] $variant,)*
        }

        impl $name {
            /// Returns the name that exports and the API use.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $word,)*
                }
            }
        }
    };
}

pub(crate) use named;
