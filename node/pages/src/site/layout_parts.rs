//! The parts of `layout.html` that have no blocks. A template is compiled again into every page that extends or
//! includes it, so these are templates of their own.

use askama::Template;

use super::page_context::PageLayout;

#[derive(Template)]
#[template(path = "site/layout/header.html")]
pub(crate) struct Header<'a> {
    frame: &'a PageLayout,
}

#[derive(Template)]
#[template(path = "site/layout/footer.html")]
pub(crate) struct Footer<'a> {
    frame: &'a PageLayout,
}

impl PageLayout {
    pub(crate) const fn header(&self) -> Header<'_> {
        Header { frame: self }
    }

    pub(crate) const fn footer(&self) -> Footer<'_> {
        Footer { frame: self }
    }
}
