//! Hides a handler's type from axum, which would otherwise compile its service adapters for each of the routes.

use std::ops::Deref;
use std::sync::Arc;

use axum::extract::Request;
use axum::handler::Handler;
use axum::response::Response;
use futures_util::future::BoxFuture;

use crate::App;

pub(crate) type HandlerFn = dyn Fn(Request, App) -> BoxFuture<'static, Response> + Send + Sync;

/// A handler behind the pointer `P`.
#[derive(Clone, Copy)]
pub struct ErasedHandler<P = Arc<HandlerFn>>(pub(crate) P);

impl ErasedHandler {
    pub(super) fn new<T: 'static>(handler: impl Handler<T, App>) -> Self {
        Self(Arc::new(move |request, app| Box::pin(handler.clone().call(request, app))))
    }
}

impl<P: Deref<Target = HandlerFn> + Clone + Send + Sync + 'static> Handler<(), App> for ErasedHandler<P> {
    type Future = BoxFuture<'static, Response>;

    fn call(self, request: Request, app: App) -> Self::Future {
        (self.0)(request, app)
    }
}

/// Pairs an API handler with its OpenAPI documentation in an [`ApiHandler`](super::documentation::ApiHandler).
#[macro_export]
macro_rules! api_handler {
    ($module:ident::$($path:ident)::+) => {{
        // Also imports the type that `utoipa::path` generated for the handler.
        use $module::*;
        $crate::api_handler!($($path)::+)
    }};
    ($handler:ident) => {
        $crate::routing::documentation::ApiHandler::new(
            &|request, app| axum::handler::Handler::call($handler, request, app),
            |$handler| utoipa_axum::routes!($handler),
        )
    };
}
