//! A node with one organization, a caller of every kind, and the resources of `resources.txt`.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;
use marquee_config::Settings;
use marquee_http::credentials::guest_tokens;
use marquee_ledger::{AccountId, OrganizationId};
use marquee_mail::MailCatcher;
use marquee_outbound::{Secret, StandardWebhook};
use marquee_payments::sandbox::DEFAULT_WEBHOOK_SECRET;
use marquee_services::orders::after_sales::buyer_proof;
use marquee_state::accounts::second_factor::TotpSecret;
use marquee_state::accounts::{EmailAddress, Role};
use marquee_state::organizations::{Command, Edit, MemberRole, Membership};
use regex::Regex;
use serde_json::{Value, json};
use tempfile::TempDir;

use super::request::{Outcome, send_line};
use super::{Section, read_file, read_sections, split_word};
use crate::fixtures::sales_fixture::SalesFixture;
use crate::fixtures::test_node::TestNode;
use crate::messaging::transactional_email::start_with_mail_in;
use crate::operations::administration::create_and_sign_in;
use crate::web::pages::{body_text, field_value};
use crate::webhooks::MockEndpoint;

pub(super) struct Scenario {
    fixture: SalesFixture,
    mail: MailCatcher,
    endpoint: MockEndpoint,
    status: &'static str,
    definitions: Vec<Section>,
    /// The resources that have been created, by name.
    resources: BTreeMap<String, Value>,
    counter: u32,
}

impl Scenario {
    pub(super) async fn open(status: &'static str) -> Self {
        let mut scenario = Self::start(tempfile::tempdir().unwrap(), status, Vec::new(), "").await;
        scenario.run_once("Setup").await;
        scenario
    }

    /// Starts a node without creating any resource. `definitions` take precedence over those of `resources.txt`.
    /// `more_settings` is appended to `settings.toml`.
    pub(super) async fn start(
        data: TempDir,
        status: &'static str,
        mut definitions: Vec<Section>,
        more_settings: &str,
    ) -> Self {
        let endpoint = MockEndpoint::start(Vec::new()).await;
        let settings = read_file("settings.toml").replace("<endpoint-url>", &endpoint.url) + more_settings;
        let settings = Settings::parse(&settings, "settings.toml").unwrap();
        let (fixture, mail) = Box::pin(start_with_mail_in(data, settings)).await;
        definitions.extend(read_sections("resources.txt", "resource"));
        Self { fixture, mail, endpoint, status, definitions, resources: BTreeMap::new(), counter: 0 }
    }

    pub(super) const fn node(&self) -> &TestNode {
        &self.fixture.house
    }

    pub(super) fn define(&mut self, name: &str, value: Value) {
        self.resources.insert(name.to_owned(), value);
    }

    /// Runs the steps of a resource for their effects.
    pub(super) async fn run_once(&mut self, name: &str) {
        self.resource(name).await.unwrap();
        self.discard_temporary_resources();
    }

    pub(super) async fn close(self) {
        self.fixture.close().await;
    }

    /// Sends a request of a table. `NAME@suspended` calls while the organization is suspended.
    pub(super) async fn call(&mut self, caller: &str, template: &str) -> Result<Outcome, String> {
        let outcome = if let Some(caller) = caller.strip_suffix("@suspended") {
            // A suspended organization could not create the request's resources.
            self.expand(&format!("{template} <{caller}> <suspension>")).await?;
            let outcome = self.send(caller, template).await;
            self.expand("<approval>").await?;
            self.discard_temporary_resources();
            outcome?
        } else {
            self.send(caller, template).await?
        };
        if outcome.decision == "accepted" && !template.starts_with("GET") {
            self.discard_temporary_resources();
        }
        Ok(outcome)
    }

    pub(super) fn discard_temporary_resources(&mut self) {
        self.resources.retain(|name, _value| name.starts_with(char::is_uppercase));
    }

    async fn send(&mut self, caller: &str, template: &str) -> Result<Outcome, String> {
        let credentials = self.resource(caller).await?;
        let token =
            credentials["access_token"].as_str().ok_or_else(|| format!("{caller} has no token"))?.to_owned();
        let line = self.expand(template).await?;
        // If the path names a resource, an outsider acts for their own organization, where they have every permission.
        let names_resource = split_word(split_word(template).1).0.contains('<');
        let organization = self.resources.get("Organization").and_then(|record| record["id"].as_str());
        let organization = organization.filter(|_id| !names_resource || caller == "Operator");
        Ok(send_line(self.fixture.house.address, &token, organization, &line).await)
    }

    /// Replaces each `<placeholder>`.
    pub(super) async fn expand(&mut self, template: &str) -> Result<String, String> {
        let mut text = String::new();
        let mut rest = template;
        while let Some((before, after)) = rest.split_once('<') {
            let (placeholder, after) = after.split_once('>').unwrap();
            text.push_str(before);
            text.push_str(&self.evaluate(placeholder).await?);
            rest = after;
        }
        Ok(text + rest)
    }

    async fn evaluate(&mut self, placeholder: &str) -> Result<String, String> {
        if let Some((text, count)) = placeholder.split_once('*') {
            return Ok(text.repeat(count.parse().unwrap()));
        }
        Ok(match placeholder {
            "n" => {
                self.counter += 1;
                self.counter.to_string()
            }
            "endpoint-url" => self.endpoint.url.clone(),
            "foreign-performance" => self.fixture.performance.to_string(),
            _resource => {
                let name = placeholder.split('.').next().unwrap();
                let resource = self.resource(name).await?;
                let field = resource.pointer(&placeholder[name.len()..].replace('.', "/"));
                let field = field.ok_or_else(|| format!("no <{placeholder}> in {resource}"))?;
                field.as_str().map_or_else(|| field.to_string(), str::to_owned)
            }
        })
    }

    /// Returns a resource, and creates it on first use.
    async fn resource(&mut self, name: &str) -> Result<&Value, String> {
        if !self.resources.contains_key(name) {
            let for_status = format!("{name}@{}", self.status);
            let is_match = |section: &&Section| {
                section.title.split(' ').any(|title| title == name || title == for_status)
            };
            let definition =
                self.definitions.iter().find(is_match).ok_or_else(|| format!("no resource {name}"))?;
            for step in definition.lines.clone() {
                let value = Box::pin(self.run_step(&step.replace('$', name))).await?;
                self.resources.entry(name.to_owned()).or_insert(value);
            }
        }
        Ok(&self.resources[name])
    }

    async fn run_step(&mut self, step: &str) -> Result<Value, String> {
        let (verb, template) = split_word(step);
        if ["as", "page", "headers", "await"].contains(&verb) {
            let (caller, template) = split_word(template);
            let mut outcome = self.send(caller, template).await?;
            for _attempt in 0..1_500 {
                if verb != "await" || !outcome.response.json()["items"][0].is_null() {
                    break;
                }
                tokio::time::sleep(Duration::from_millis(20)).await;
                outcome = self.send(caller, template).await?;
            }
            if outcome.decision != "accepted" {
                return Err(format!("{step}: {}", outcome.describe()));
            }
            let response = &outcome.response;
            if verb == "page" {
                return Ok(json!(body_text(response)));
            }
            if verb == "headers" {
                return Ok(json!(format!("{:?}", response.headers)));
            }
            return Ok(serde_json::from_slice(&response.body).unwrap_or_else(|_not_json| {
                let names =
                    body_text(response).split(" name=\"").skip(1).filter_map(|rest| rest.split('"').next());
                Value::Object(
                    names.map(|name| (name.to_owned(), json!(field_value(response, name)))).collect(),
                )
            }));
        }
        let text = self.expand(template).await?;
        let (first, rest) = split_word(&text);
        Ok(match verb {
            "text" => json!(text),
            "token" => json!({"access_token": text}),
            "match" => {
                json!(capture(&Regex::new(first).unwrap(), rest).ok_or_else(|| format!("no match: {text}"))?)
            }
            "mail" => json!(self.find_in_email(first, rest).await?),
            "sms" => json!(self.find_sms_code(first).await),
            "proof" => {
                let order = first.parse().unwrap();
                let secret = guest_tokens::decode(rest).unwrap();
                json!(guest_tokens::encode(buyer_proof(&self.node().app, order, secret)))
            }
            "webhook" => json!(self.sign_payment_webhook(first)),
            "until" => {
                self.wait_for_text(first, rest).await?;
                Value::Null
            }
            "totp" => {
                let secret = data_encoding::BASE32_NOPAD.decode(first.as_bytes()).unwrap();
                json!(TotpSecret(secret.try_into().unwrap()).code_at(self.node().app.now_ms()))
            }
            "account" => self.create_account(first, rest).await,
            "join" => {
                self.join(&text).await;
                Value::Null
            }
            _unknown => panic!("unknown step: {step}"),
        })
    }

    /// Returns the headers and body with which the sandbox gateway reports that an order's payment succeeded.
    fn sign_payment_webhook(&self, id: &str) -> String {
        let order = self.node().app.selling.order_with_receipt(id.parse().unwrap()).unwrap().unwrap().order;
        let event_id = format!("evt_{id}");
        let now = Timestamp::now();
        let intent = json!({
            "id": order.intent, "order": id, "amount_minor": order.total, "currency": "USD",
            "captured_minor": order.total, "refunded_minor": 0, "status": "succeeded",
        });
        let event = json!({
            "id": event_id, "created_ms": now.as_millisecond(), "type": "intent.updated", "object": intent,
        });
        let body = json!({"type": "events", "timestamp": now, "data": [event]}).to_string();
        let signer = StandardWebhook::new(&Secret::new(DEFAULT_WEBHOOK_SECRET)).unwrap();
        let mut words = Vec::new();
        for (name, value) in &signer.sign(&event_id, body.as_bytes(), now) {
            words.push(format!("+{name}:{}", value.to_str().unwrap()));
        }
        words.push(body);
        words.join(" ")
    }

    async fn create_account(&self, email: &str, role: &str) -> Value {
        let roles = [Role::Organizer, Role::BoxOffice, Role::Support, Role::Operator];
        let found = roles.into_iter().find(|known| format!("{known:?}") == role);
        assert_eq!(found.is_none(), role.is_empty(), "unknown role {role}");
        let node = &self.fixture.house;
        let email = email.to_lowercase();
        let token = create_and_sign_in(node, &email, found).await;
        let account = node.app.tokens.check(&token, node.app.now_ms()).unwrap().account;
        self.caller(account, &email, found)
    }

    /// Returns the resource with which an existing account sends requests.
    pub(super) fn caller(&self, account: AccountId, email: &str, role: Option<Role>) -> Value {
        // No stored session has this token, so it outlasts the routes that sign out.
        let bearer = self.fixture.bearer(account, role.as_slice());
        json!({"id": account.to_string(), "email": email, "access_token": split_word(&bearer).1})
    }

    /// Adds a member, given as `ORGANIZATION ACCOUNT ROLE [VENUE]`.
    async fn join(&mut self, arguments: &str) {
        let words: Vec<&str> = arguments.split(' ').collect();
        let organization: OrganizationId = words[0].parse().unwrap();
        let account: AccountId = words[1].parse().unwrap();
        let role = MemberRole::ALL.into_iter().find(|role| role.name() == words[2]).unwrap();
        let membership =
            Membership { role, venues: words[3..].iter().map(|id| id.parse().unwrap()).collect() };
        self.counter += 1;
        let mut hash = [0_u8; 32];
        hash[..4].copy_from_slice(&self.counter.to_be_bytes());
        let email: EmailAddress = format!("member{}@example.com", self.counter).parse().unwrap();
        let app = &self.fixture.house.app;
        let invite = Edit::Invite { id: self.counter.into(), hash, email: email.clone(), membership };
        app.organizations().change(None, None, organization, invite).await.unwrap();
        let accept = Command::Accept { organization, hash, account, email };
        app.replica.submit(None, accept).await.unwrap().unwrap();
    }

    /// Waits until the response to `CALLER REQUEST` contains `text`.
    async fn wait_for_text(&mut self, text: &str, call: &str) -> Result<(), String> {
        let (caller, request) = split_word(call);
        for _attempt in 0..1_500 {
            if body_text(&self.send(caller, request).await?.response).contains(text) {
                return Ok(());
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        Err(format!("the response to {call} lacks {text}"))
    }

    /// Returns the code in the relay's next text message to a number.
    async fn find_sms_code(&mut self, number: &str) -> String {
        loop {
            let (_id, _headers, body) = self.endpoint.next_delivery().await;
            let message: Value = serde_json::from_slice(&body).unwrap();
            if message.to_string().contains(number) {
                return message["data"]["text"].as_str().unwrap()[..6].to_owned();
            }
        }
    }

    async fn find_in_email(&self, recipient: &str, pattern: &str) -> Result<String, String> {
        let pattern = Regex::new(pattern).unwrap();
        for _attempt in 0..1_500 {
            let mut messages = self.mail.messages().into_iter().filter(|message| message.to == [recipient]);
            if let Some(found) = messages.find_map(|message| capture(&pattern, &message.text)) {
                return Ok(found);
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        Err(format!("no e-mail to {recipient} matches {pattern}"))
    }
}

fn capture(pattern: &Regex, text: &str) -> Option<String> {
    pattern.captures(text).map(|groups| groups[1].to_owned())
}
