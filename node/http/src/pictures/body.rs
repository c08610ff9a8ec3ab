//! Pictures as programs write and read them.

use data_encoding::BASE64;
use marquee_state::catalog::pictures::Caption;
use marquee_state::catalog::showcase::{Focus, Picture, PictureRole, WIDTHS};
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::Problem;

/// The words for roles.
pub(crate) const ROLES: [&str; 4] = ["poster", "hero", "gallery", "portrait"];

/// A picture of an event or a venue.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Picture)]
pub(crate) struct PictureBody {
    /// Its id, made of its content.
    hash: String,
    /// Its path on any node, in full size. In the place of `1920` may stand 160, 320, 480, 640, 960 or 1280, and `jpg` in that of `webp`.
    pub(super) url: String,
    /// In pixels.
    width: u32,
    /// In pixels.
    height: u32,
    /// `poster`, `hero`, `gallery` or `portrait`.
    role: &'static str,
    /// Whom a portrait shows.
    #[serde(skip_serializing_if = "Option::is_none")]
    performer: Option<String>,
    /// What it shows, for people who do not see it.
    alt: String,
    /// What no crop should cut away.
    focus: PictureFocus,
    /// A `data:` address of a few pixels, to be shown blurred until the picture has come.
    preview: String,
}

/// A point of a picture.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct PictureFocus {
    /// Percent from the left.
    x: u8,
    /// Percent from the top.
    y: u8,
}

/// What changes of a picture.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct PicturePatch {
    /// Where pages put it. A picture that had this role goes to the gallery.
    role: Option<String>,
    /// Which of the event's performers a portrait shows.
    performer: Option<String>,
    /// What it shows, for people who do not see it.
    alt: Option<String>,
    /// What no crop cuts away.
    focus: Option<PictureFocus>,
}

/// What is said of an upload.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(super) struct UploadQuery {
    /// `poster`, `hero`, `gallery` or `portrait`. Unless it is said: poster or hero by its shape, or gallery if another is that.
    role: Option<String>,
    /// Which of the event's performers a portrait shows.
    performer: Option<String>,
    /// What it shows, for people who do not see it.
    alt: Option<String>,
}

/// A picture on the web.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct PictureImport {
    /// Its public address.
    pub(super) url: String,
    /// Unless it is said: poster or hero by its shape, or gallery if another is that.
    role: Option<String>,
    /// Which of the event's performers a portrait shows.
    performer: Option<String>,
    /// What it shows, for people who do not see it.
    alt: Option<String>,
    /// What no crop cuts away.
    focus: Option<PictureFocus>,
}

/// The order of a gallery.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct PictureOrder {
    /// These come first; the others follow as they stood.
    pub(super) hashes: Vec<String>,
}

impl PictureBody {
    pub(crate) fn all(pictures: &[Picture]) -> Vec<Self> {
        pictures.iter().map(Self::new).collect()
    }

    pub(super) fn new(picture: &Picture) -> Self {
        let (role, performer) = match &picture.role {
            PictureRole::Poster => ("poster", None),
            PictureRole::Hero => ("hero", None),
            PictureRole::Gallery => ("gallery", None),
            PictureRole::Portrait(name) => ("portrait", Some(name.clone())),
        };
        let [.., widest] = WIDTHS;
        Self {
            hash: picture.hash.to_string(),
            url: format!("/pictures/{}/{widest}.webp", picture.hash),
            width: picture.width,
            height: picture.height,
            role,
            performer,
            alt: picture.alt.clone(),
            focus: PictureFocus { x: picture.focus.x, y: picture.focus.y },
            preview: format!("data:image/webp;base64,{}", BASE64.encode(&picture.preview)),
        }
    }
}

impl PicturePatch {
    pub(super) fn caption(self) -> Result<Caption, Problem> {
        let role = match (self.role.as_deref(), self.performer) {
            (None, None) => None,
            (Some("portrait") | None, name) => Some(PictureRole::Portrait(name.unwrap_or_default())),
            (Some("poster"), None) => Some(PictureRole::Poster),
            (Some("hero"), None) => Some(PictureRole::Hero),
            (Some("gallery"), None) => Some(PictureRole::Gallery),
            (Some(_), Some(_)) => {
                return Err(Problem::invalid("/role", "must be portrait where a performer is named"));
            }
            (Some(_), None) => {
                return Err(Problem::invalid("/role", &format!("must be one of: {}", ROLES.join(", "))));
            }
        };
        Ok(Caption { role, alt: self.alt, focus: self.focus.map(|PictureFocus { x, y }| Focus { x, y }) })
    }
}

impl UploadQuery {
    pub(super) fn caption(self) -> Result<Caption, Problem> {
        PicturePatch { role: self.role, performer: self.performer, alt: self.alt, focus: None }.caption()
    }
}

impl PictureImport {
    pub(super) fn caption(self) -> Result<Caption, Problem> {
        PicturePatch { role: self.role, performer: self.performer, alt: self.alt, focus: self.focus }
            .caption()
    }
}
