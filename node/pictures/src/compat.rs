//! Former names of public items, so that programs written for earlier releases still compile. Do not use them in
//! new code.

#![doc(hidden)]

pub use crate::{
    FileStore as Folder, InvalidImage as Unfit, MasterImage as Master, StoredFile as Listed,
    create_master as prepare,
};
