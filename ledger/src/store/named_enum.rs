//! Stored enums whose variants have a stable name for exports and the API.

/// Defines such an enum at a feature level, with a block for each later level.
/// The caller imports `Stored` and `Deserialize`.
macro_rules! named {
    ($(#[$about:meta])* $name:ident since $level:tt { $($(#[$doc:meta])* $variant:ident = $word:literal,)* }
     $(since $later:tt { $($(#[$added_doc:meta])* $added:ident = $added_word:literal,)* })*) => {
        $(#[$about])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
        pub enum $name {
            $($(#[$doc])* #[stored(since = $level)] $variant,)*
            $($($(#[$added_doc])* #[stored(since = $later)] $added,)*)*
        }

        impl $name {
            /// Returns the name that exports and the API use.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $word,)*
                    $($(Self::$added => $added_word,)*)*
                }
            }
        }
    };
}

pub(crate) use named;
