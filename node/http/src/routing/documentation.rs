//! Generates the handlers' OpenAPI documentation on demand, because it costs several times as much as their router.

use utoipa::openapi::{Components, OpenApi};
use utoipa_axum::router::UtoipaMethodRouter;

use super::Route;
use super::erased_handler::{ErasedHandler, HandlerFn};
use crate::App;

type Describe = fn(ErasedHandler<&'static HandlerFn>) -> UtoipaMethodRouter<App>;

/// An API handler, and the function that generates its documentation.
#[derive(Clone, Copy)]
pub struct ApiHandler {
    pub(super) call: ErasedHandler<&'static HandlerFn>,
    describe: Describe,
    id_suffix: &'static str,
}

impl ApiHandler {
    /// Pairs a handler with `describe`, which runs only when the OpenAPI document is needed.
    pub const fn new(call: &'static HandlerFn, describe: Describe) -> Self {
        Self { call: ErasedHandler(call), describe, id_suffix: "" }
    }

    /// Extends the operation id, so that the handler can serve a second route.
    pub const fn with_id_suffix(self, id_suffix: &'static str) -> Self {
        Self { id_suffix, ..self }
    }
}

/// The documented handlers of a router.
#[derive(Default)]
pub struct Documentation(pub(super) Vec<(&'static Route, ApiHandler)>);

impl Documentation {
    /// Panics if a handler documents another method or path than its route has, or if two different schemas share a name.
    /// Either mistake fails every test that reads the document.
    pub fn generate(&self) -> OpenApi {
        let mut document = OpenApi::default();
        let mut components = Components::new();
        for (route, handler) in &self.0 {
            let (schemas, paths, _router) = (handler.describe)(handler.call);
            for (name, schema) in schemas {
                let is_unique = components.schemas.get(&name).is_none_or(|known| *known == schema);
                assert!(
                    is_unique,
                    "two types have the schema name {name}; rename one with #[schema(as = ...)]"
                );
                components.schemas.insert(name, schema);
            }
            for (path, mut item) in paths.paths {
                assert!(path == route.path || !handler.id_suffix.is_empty(), "documented path of {route:?}");
                let operations = [
                    ("GET", &mut item.get),
                    ("POST", &mut item.post),
                    ("PUT", &mut item.put),
                    ("PATCH", &mut item.patch),
                    ("DELETE", &mut item.delete),
                ];
                for (method, operation) in operations {
                    assert_eq!(operation.is_some(), route.method == method, "documented method of {route:?}");
                    if let Some(id) = operation.as_mut().and_then(|operation| operation.operation_id.as_mut())
                    {
                        id.push_str(handler.id_suffix);
                    }
                }
                document.paths.paths.entry(route.path.to_owned()).or_default().merge_operations(item);
            }
        }
        document.components = Some(components);
        document
    }
}
