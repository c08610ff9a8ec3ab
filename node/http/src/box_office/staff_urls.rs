//! The node on which a box office's tills and doors work.

use marquee_ledger::OfficeId;

use crate::App;

impl App {
    /// Returns the base URL of an office's tills and doors, or `None` if they work through the shop.
    #[must_use]
    pub fn staff_url(&self, office: OfficeId) -> Option<String> {
        let context = self.replica.context();
        context.assignments().staff_url_of(&context.views.current(), office)
    }

    /// Returns the id of the box office node on which an office's tills can sell without the internet right now.
    #[must_use]
    pub fn offline_node(&self, office: OfficeId) -> Option<String> {
        let context = self.replica.context();
        context.assignments().offline_node(&context.views.current(), office).map(|node| node.to_string())
    }

    /// Returns whether this node is a box office that reaches no node except other box offices.
    pub fn is_disconnected_box_office(&self) -> bool {
        let view = self.replica.context().views.current();
        self.is_box_office()
            && !view.members().any(|node| !view.is_box_office(node.id) && self.is_peer_alive(node.id))
    }
}
