//! A guest who buys through the rendered forms, as a browser without JavaScript does.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use bytes::Bytes;
use http_body_util::{BodyExt as _, Full};
use hyper::header::{LOCATION, SET_COOKIE};
use hyper::{Request, Response};
use hyper_util::client::legacy::Client;
use hyper_util::rt::TokioExecutor;
use tokio::time::{Instant, sleep, timeout};

use super::WAIT_TIMEOUT;
use super::buyer::RESPONSE_TIMEOUT;
use crate::load::customer::AcquiredSeats;

const RELOAD_DELAY: Duration = Duration::from_millis(100);

/// A guest who holds one seat and has filled in the checkout form.
pub(super) struct Checkout {
    browser: Browser,
    path: String,
    form: String,
}

impl Checkout {
    /// Holds the best available seat in a new browser. `name` makes the guest's e-mail address unique.
    pub(super) async fn open(nodes: &[SocketAddr], performance: &str, name: &str) -> anyhow::Result<Self> {
        let mut browser = Browser { nodes: nodes.to_vec(), cookies: BTreeMap::new() };
        let seats = browser.navigate(&format!("/performances/{performance}"), None).await?;
        let action = format!("/performances/{performance}/hold");
        let page = browser.navigate(&action, Some(&seats.fill_form(&action, &[("quantity", "1")])?)).await?;
        let email = format!("{name}@example.org");
        let form =
            page.fill_form(&page.path, &[("email", &email), ("name", "Guest"), ("method", "card_ok")])?;
        Ok(Self { browser, path: page.path, form })
    }

    /// Submits the form, and discards the response with its cookies. The next request goes to another node.
    pub(super) async fn submit_and_lose_response(&mut self) -> anyhow::Result<()> {
        self.browser.send(&self.path, Some(&self.form)).await?;
        self.browser.nodes.rotate_left(1);
        Ok(())
    }

    /// Submits the form, and fails unless that leads to the page of a paid booking.
    pub(super) async fn submit(mut self) -> anyhow::Result<AcquiredSeats> {
        let mut page = self.browser.navigate(&self.path, Some(&self.form)).await?;
        let began = Instant::now();
        while page.html.contains("data-testid=\"payment-pending\"") && began.elapsed() < WAIT_TIMEOUT {
            sleep(RELOAD_DELAY).await;
            page = self.browser.navigate(&page.path, None).await?;
        }
        let id =
            page.path.strip_prefix("/bookings/").filter(|_id| page.html.contains("data-status=\"booked\""));
        let id = id.with_context(|| format!("{} led to {}", self.path, page.summary()))?.to_owned();
        // The page shows no seat id. The audit of an order uses only the number of its seats.
        Ok(AcquiredSeats { performance: 0, id, seats: vec![String::new()] })
    }
}

/// A browser behind a load balancer, which sends it to the first of `nodes`.
struct Browser {
    nodes: Vec<SocketAddr>,
    /// Values by path and name.
    cookies: BTreeMap<(String, String), String>,
}

impl Browser {
    /// Loads a page or posts a form, and follows the redirects.
    async fn navigate(&mut self, path: &str, mut form: Option<&str>) -> anyhow::Result<Page> {
        let mut path = path.to_owned();
        for _redirect in 0..5 {
            let response = self.send(&path, form.take()).await?;
            for cookie in response.headers().get_all(SET_COOKIE) {
                self.store_cookie(cookie.to_str()?);
            }
            let Some(location) = response.headers().get(LOCATION) else {
                let page = Page { path, html: String::from_utf8_lossy(response.body()).into_owned() };
                ensure!(
                    response.status() == 200,
                    "a browser got {} for {}",
                    response.status(),
                    page.summary()
                );
                return Ok(page);
            };
            path = location.to_str()?.split('#').next().unwrap_or_default().to_owned();
        }
        bail!("too many redirects, the last one to {path}")
    }

    /// Repeats the request at one node after another until its response is definite.
    async fn send(&mut self, path: &str, form: Option<&str>) -> anyhow::Result<Response<Bytes>> {
        let began = Instant::now();
        loop {
            let failure = match timeout(RESPONSE_TIMEOUT, self.send_once(path, form)).await {
                Ok(Ok(response)) if !matches!(response.status().as_u16(), 429 | 502..=504) => {
                    return Ok(response);
                }
                Ok(Ok(response)) => response.status().to_string(),
                Ok(Err(error)) => format!("{error:#}"),
                Err(late) => late.to_string(),
            };
            ensure!(began.elapsed() < WAIT_TIMEOUT, "a browser gave up on {path}: {failure}");
            self.nodes.rotate_left(1);
            sleep(RELOAD_DELAY).await;
        }
    }

    async fn send_once(&self, path: &str, form: Option<&str>) -> anyhow::Result<Response<Bytes>> {
        let origin = format!("http://{}", self.nodes[0]);
        let cookies = self.cookies.iter().filter(|((scope, _name), _value)| path.starts_with(scope));
        let cookies: Vec<_> = cookies.map(|((_scope, name), value)| format!("{name}={value}")).collect();
        let mut request = Request::get(format!("{origin}{path}")).header("accept", "text/html");
        if !cookies.is_empty() {
            request = request.header("cookie", cookies.join("; "));
        }
        if form.is_some() {
            request = request.method("POST").header("content-type", "application/x-www-form-urlencoded");
            request = request.header("origin", origin).header("sec-fetch-site", "same-origin");
        }
        let request = request.body(Full::<Bytes>::from(form.unwrap_or_default().to_owned()))?;
        let (head, body) =
            Client::builder(TokioExecutor::new()).build_http().request(request).await?.into_parts();
        Ok(Response::from_parts(head, body.collect().await?.to_bytes()))
    }

    fn store_cookie(&mut self, header: &str) {
        let pairs: Vec<_> = header.split("; ").filter_map(|pair| pair.split_once('=')).collect();
        let Some(((name, value), attributes)) = pairs.split_first() else { return };
        let scope =
            attributes.iter().find(|(name, _value)| *name == "Path").map_or("/", |(_name, path)| path);
        let key = (scope.to_owned(), (*name).to_owned());
        if attributes.contains(&("Max-Age", "0")) {
            self.cookies.remove(&key);
        } else {
            self.cookies.insert(key, (*value).to_owned());
        }
    }
}

struct Page {
    path: String,
    html: String,
}

impl Page {
    /// Encodes `fields` and the hidden inputs of the form that posts to `action`.
    fn fill_form(&self, action: &str, fields: &[(&str, &str)]) -> anyhow::Result<String> {
        let form = between(&self.html, &format!(" action=\"{action}\""), "</form>");
        let form = form.with_context(|| format!("{} has no form for {action}", self.summary()))?;
        let inputs = form.split("<input").filter_map(|rest| rest.split('>').next());
        let hidden = inputs
            .filter(|input| input.contains(" type=\"hidden\""))
            .filter_map(|input| between(input, " name=\"", "\"").zip(between(input, " value=\"", "\"")));
        let values: BTreeMap<_, _> = hidden.chain(fields.iter().copied()).collect();
        Ok(form_urlencoded::Serializer::new(String::new()).extend_pairs(values).finish())
    }

    fn summary(&self) -> String {
        format!("{} ({:?})", self.path, between(&self.html, "<title>", "</title>").unwrap_or(&self.html))
    }
}

fn between<'a>(text: &'a str, start: &str, end: &str) -> Option<&'a str> {
    Some(text.split_once(start)?.1.split_once(end)?.0)
}
