//! Registers handlers, wrapped in their route's role check and body size limit.

use axum::extract::{Request, State};
use axum::handler::Handler;
use axum::http::request::Parts;
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use axum::routing::{MethodRouter, on};
use axum::{Extension, Router};
use marquee_services::context::access::require_capability;
use marquee_services::problem::Problem;
use marquee_state::accounts::Role;
use marquee_state::organizations::Capability;
use utoipa::openapi::OpenApi;

use super::documentation::{ApiHandler, Documentation};
use super::erased_handler::ErasedHandler;
use super::{AccessRule, Auditing, BodyLimit, Route, RouteFlag, capabilities, seller_scope, visibility};
use crate::App;
use crate::credentials::api_keys::await_new_key;
use crate::credentials::csrf;
use crate::credentials::staff_policy::explain;
use crate::extract::headers::parse_member_key;
use crate::extract::{Access, Caller, PageCaller, UploadLimit, read_body};
use crate::limits::large_bodies;
use crate::pipeline::staleness;

/// A set of routes with their handlers.
pub struct Routes {
    app: App,
    /// Becomes a router only at the end, because merging routers inserts every path again.
    handlers: Vec<(&'static Route, MethodRouter<App>)>,
    documentation: Documentation,
}

impl Routes {
    /// Creates an empty set.
    #[must_use]
    pub fn new(app: &App) -> Self {
        Self { app: app.clone(), handlers: Vec::new(), documentation: Documentation::default() }
    }

    /// Registers a handler for a route.
    #[must_use]
    pub fn route<T: 'static>(self, route: &'static Route, handler: impl Handler<T, App>) -> Self {
        self.erased_route(route, ErasedHandler::new(handler))
    }

    fn erased_route(mut self, route: &'static Route, handler: ErasedHandler) -> Self {
        self.handlers.push((route, add_route_guards(&self.app, route, on(route.filter, handler))));
        self
    }

    /// Registers an API handler for a route, together with its OpenAPI documentation.
    #[must_use]
    pub fn api_route(mut self, route: &'static Route, handler: ApiHandler) -> Self {
        self.handlers.push((route, add_api_layers(&self.app, route, on(route.filter, handler.call))));
        self.documentation.0.push((route, handler));
        self
    }

    /// Registers an API handler that the OpenAPI document omits.
    #[must_use]
    pub fn undocumented_api_route<T: 'static>(
        mut self,
        route: &'static Route,
        handler: impl Handler<T, App>,
    ) -> Self {
        let handler = on(route.filter, ErasedHandler::new(handler));
        self.handlers.push((route, add_api_layers(&self.app, route, handler)));
        self
    }

    /// Adds an extension to all handlers registered so far.
    #[must_use]
    pub fn with_extension<T: Clone + Send + Sync + 'static>(mut self, shared: T) -> Self {
        for (_route, handler) in &mut self.handlers {
            *handler = std::mem::take(handler).route_layer(Extension(shared.clone()));
        }
        self
    }

    /// Adds another set of routes.
    #[must_use]
    pub fn merge(mut self, others: Self) -> Self {
        self.handlers.extend(others.handlers);
        self.documentation.0.extend(others.documentation.0);
        self
    }

    /// Returns the router and the OpenAPI documentation of its handlers.
    pub fn into_parts(self) -> (Router<App>, OpenApi) {
        let add = |router: Router<App>, (route, handler): (&Route, _)| router.route(route.path, handler);
        (self.handlers.into_iter().fold(Router::new(), add), self.documentation.generate())
    }

    /// Removes the documentation, so that the caller can generate it later.
    pub fn take_documentation(&mut self) -> Documentation {
        std::mem::take(&mut self.documentation)
    }
}

/// Adds the route's guards and, for a read, the staleness headers. A layer costs several allocations per
/// request, so each is added only to the routes that need it.
fn add_api_layers(app: &App, route: &'static Route, handler: MethodRouter<App>) -> MethodRouter<App> {
    let handler = add_route_guards(app, route, handler);
    if !route.method.is_safe() {
        return handler;
    }
    handler.route_layer(from_fn_with_state(app.clone(), staleness::add_staleness_headers))
}

fn add_route_guards(app: &App, route: &'static Route, handler: MethodRouter<App>) -> MethodRouter<App> {
    let handler = match route.body {
        BodyLimit::Small => handler,
        BodyLimit::Large => {
            let handler: MethodRouter<App> = handler.route_layer(Extension(UploadLimit(route.body)));
            handler.route_layer(from_fn_with_state(app.clone(), large_bodies::queue_request))
        }
        // The image service has its own queue.
        BodyLimit::Photo => handler.route_layer(Extension(UploadLimit(route.body))),
    };
    let handler: MethodRouter<App> = if let Some(action) = route.policy().auditing.action() {
        handler.route_layer(from_fn_with_state((app.clone(), route, action), crate::audit::record_request))
    } else {
        handler
    };
    let guards_order = route.who != AccessRule::Organizer && capabilities::beyond_permission(route).is_some();
    let handler: MethodRouter<App> = if guards_order {
        handler.route_layer(from_fn_with_state((app.clone(), route), capabilities::guard_order))
    } else {
        handler
    };
    let names_object = route.has(RouteFlag::SellerHost) && route.path.contains("{id}");
    let handler: MethodRouter<App> = if names_object && !seller_scope::is_checked_on_arrival(route) {
        handler.route_layer(from_fn_with_state((app.clone(), route), seller_scope::hide_other_sellers))
    } else {
        handler
    };
    match route.who {
        AccessRule::Anyone if route.has(RouteFlag::Moderated) => {
            handler.route_layer(from_fn_with_state((app.clone(), route), visibility::hide_unless_public))
        }
        AccessRule::Anyone | AccessRule::Holder => handler,
        AccessRule::SignedIn
        | AccessRule::Staff
        | AccessRule::Organizer
        | AccessRule::Support
        | AccessRule::Operator => {
            handler.route_layer(from_fn_with_state((app.clone(), route), auth_middleware))
        }
    }
}

async fn auth_middleware(
    State((app, route)): State<(App, &'static Route)>,
    request: Request,
    next: Next,
) -> Result<Response, Problem> {
    let (mut parts, body) = request.into_parts();
    if let Err(refused) = authorize(&app, route, &mut parts).await {
        if let Some(caller) = parts.extensions.get::<PageCaller>()
            && !parts.method.is_safe()
            && route.body == BodyLimit::Small
        {
            // For a form post, report a CSRF error in preference to the permission error. A CSRF mismatch
            // shows that the session ended after the form was loaded, which is more useful to the visitor.
            let form = read_body(&app, &parts, body, BodyLimit::Small).await?;
            let token = form_urlencoded::parse(&form).find(|(name, _value)| name == "csrf");
            csrf::check_form(&app, caller, &parts, &token.map(|(_name, token)| token).unwrap_or_default())?;
        }
        return Err(explain(&parts, refused));
    }
    Ok(next.run(Request::from_parts(parts, body)).await)
}

/// Checks that the caller may use the route.
///
/// # Errors
/// `unauthenticated` for guests; `forbidden` for accounts without the role or permission.
pub(crate) async fn authorize(app: &App, route: &Route, parts: &mut Parts) -> Result<(), Problem> {
    let caller = match parts.extensions.get::<PageCaller>() {
        Some(caller) => *caller.caller(),
        None => Caller::authenticate(parts, app)?,
    };
    // A forwarded request can arrive before the record of its key.
    if let Some(key) = caller.account().ok().filter(|claims| claims.is_api_key()).map(|claims| claims.account)
    {
        Box::pin(await_new_key(app, key)).await;
    }
    match (route.who, route.who.required_role()) {
        (AccessRule::Organizer, _) => {
            let access = Access::check(app, route, &caller, parts)?;
            capabilities::check(app, route, caller.account()?, access.0.organization)?;
            if matches!(route.policy().auditing, Auditing::Export(_)) {
                require_capability(
                    &app.replica,
                    caller.account()?,
                    Capability::Export,
                    access.0.organization,
                )?;
            }
            parts.extensions.insert(access);
            Ok(())
        }
        (_, Some(role)) => caller.require(role).map(drop),
        (AccessRule::SignedIn, None) => caller.account().map(drop),
        // The use case checks a member's key against the box office's ledger.
        (AccessRule::Staff, None) if parse_member_key(&parts.headers).is_some() => Ok(()),
        (AccessRule::Staff, None) if app.is_seller(caller.account()?) => Ok(()),
        (AccessRule::Staff, None) => caller.require(Role::BoxOffice).map(drop),
        (_, None) => Ok(()),
    }
}
