//! Compares the reports of both sellers with the generator's own record.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

use marquee_ledger::OrderId;
use regex::Regex;
use serde_json::{Value, json};

use super::days_ago;
use crate::decisions::scenario::Scenario;

struct SellerCheck<'s> {
    scenario: &'s mut Scenario,
    caller: &'static str,
    truth: &'s Value,
    failures: Vec<String>,
}

/// Returns the differences. The scenario must not have sold anything yet.
pub(super) async fn compare(scenario: &mut Scenario, truth: &Value) -> Vec<String> {
    assert!(!items(&truth["chain"]["open_disputes"]).is_empty(), "the chain has no open dispute");
    let mut check = SellerCheck { scenario, caller: "Owner", truth: &truth["chain"], failures: Vec::new() };
    check.reports().await;
    check.open_balances(items(&truth["venues"])).await;
    check.caller = "GuestSeller";
    check.truth = &truth["guest"];
    check.reports().await;
    // The operator collects all of the guest's sales, and none is refunded.
    let balances = check.get_json("/v1/accounting/balances").await;
    let sold = check.sum_since("", "sold");
    check.expect_equal("the amount owed", &sum(items(&balances["owed"]), "/owed"), &sold);
    check.failures
}

impl SellerCheck<'_> {
    async fn reports(&mut self) {
        self.dashboard().await;
        self.open_disputes().await;
        self.analytics().await;
        self.customers().await;
        self.orders().await;
        self.search().await;
    }

    async fn dashboard(&mut self) {
        let periods = [("sales-today", days_ago(0)), ("sales-week", days_ago(6))];
        let page = self.get("/organizer").await;
        for (id, first) in periods {
            let element = page.split(format!("data-testid=\"{id}\"").as_str()).nth(1).unwrap_or_default();
            let cents = element.split(['>', '<']).nth(1).unwrap_or_default().replace(['$', ',', '.'], "");
            let net = self.sum_since(&first, "sold") - self.sum_since(&first, "refunded");
            self.expect_equal(id, &cents.parse::<i64>().ok(), &Some(net));
        }
    }

    /// The dashboard links to each venue's oldest open dispute, and shows their number.
    async fn open_disputes(&mut self) {
        let mut expected = BTreeMap::<u32, (OrderId, u32)>::new();
        for id in items(&self.truth["open_disputes"]) {
            let order: OrderId = text(id).parse().unwrap();
            expected.entry(order.partition()).or_insert((order, 0)).1 += 1;
        }
        let notice =
            Regex::new(r#""dispute-notice"><a href="/organizer/orders/([^"]+)">[^<]*: (\d+)"#).unwrap();
        let page = self.get("/organizer").await;
        let mut shown = BTreeMap::<u32, (OrderId, u32)>::new();
        for groups in notice.captures_iter(&page) {
            let order: OrderId = groups[1].parse().unwrap();
            shown.insert(order.partition(), (order, groups[2].parse().unwrap()));
        }
        self.expect_equal("the open disputes", &shown, &expected);
    }

    async fn analytics(&mut self) {
        for first in [days_ago(6), days_ago(300)] {
            let path = format!("/v1/analytics?from={first}&to={}", days_ago(0));
            let report = self.get_json(&path).await;
            let shown = ["/sold", "/refunded", "/tickets", "/tickets_cancelled"]
                .map(|field| sum(items(&report["currencies"]), field));
            let expected =
                ["sold", "refunded", "tickets", "canceled"].map(|field| self.sum_since(&first, field));
            self.expect_equal(&path, &shown, &expected);
        }
    }

    async fn customers(&mut self) {
        let mut remaining = self.truth["customers"].as_object().unwrap().clone();
        for customer in self.list("/v1/customers").await {
            let shown = json!({
                "orders": customer["orders"],
                "tickets": customer["tickets"],
                "net_spend": sum(items(&customer["net_spend"]), "/amount"),
                "has_consent": customer["marketing_consent"],
            });
            let email = text(&customer["email"]);
            self.expect_equal(email, &Some(shown), &remaining.remove(email));
        }
        self.expect_equal("the number of unlisted customers", &remaining.len(), &0);
    }

    async fn orders(&mut self) {
        let path = format!("/v1/organizations/{}/orders", text(&self.truth["organization"]));
        let orders = self.list(&path).await;
        let ids: BTreeSet<&str> = orders.iter().map(|order| text(&order["id"])).collect();
        let shown = [ids.len() as i64, sum(&orders, "/total/amount"), sum(&orders, "/refunded/amount")];
        let expected = ["orders", "sold", "refunded"].map(|field| self.sum_since("", field));
        self.expect_equal("the order list's count, total and refunds", &shown, &expected);
    }

    async fn search(&mut self) {
        let truth = self.truth;
        let samples = items(&truth["samples"]);
        for sample in [0, samples.len() / 2, samples.len() - 1].map(|index| &samples[index]) {
            for field in ["name", "email", "booking_number", "invoice_number"] {
                let query: String =
                    form_urlencoded::byte_serialize(text(&sample[field]).as_bytes()).collect();
                if !self.get(&format!("/organizer/orders?q={query}")).await.contains(text(&sample["id"])) {
                    self.failures.push(format!("{}: the search for {query} misses its order", self.caller));
                }
            }
        }
    }

    async fn open_balances(&mut self, venues: &[Value]) {
        let mut orders = Vec::new();
        for venue in venues {
            let balances = self.list(&format!("/v1/venues/{}/open-balances", text(&venue["id"]))).await;
            orders.extend(balances.iter().map(|balance| balance["booking_id"].clone()));
        }
        let expected = items(&self.truth["open_transfers"]).to_vec();
        self.expect_equal("the open balances", &orders, &expected);
    }

    fn sum_since(&self, first_date: &str, field: &str) -> i64 {
        let days = self.truth["days"].as_object().unwrap().iter();
        days.filter(|day| day.0.as_str() >= first_date).map(|day| day.1[field].as_i64().unwrap()).sum()
    }

    fn expect_equal<T: PartialEq + Debug>(&mut self, subject: &str, shown: &T, expected: &T) {
        if shown != expected {
            self.failures.push(format!("{}: {subject}: {shown:?} instead of {expected:?}", self.caller));
        }
    }

    /// Returns the items of all pages.
    async fn list(&mut self, path: &str) -> Vec<Value> {
        let mut all = Vec::new();
        let mut cursor = String::new();
        loop {
            let page = self.get_json(&format!("{path}?limit=100{cursor}")).await;
            all.extend_from_slice(items(&page["items"]));
            let Some(next) = page["next"].as_str() else { return all };
            cursor = format!("&cursor={next}");
        }
    }

    async fn get_json(&mut self, path: &str) -> Value {
        self.get(path).await.parse().unwrap_or_default()
    }

    /// Returns a redirect's target, or the body.
    async fn get(&mut self, path: &str) -> String {
        let outcome = Box::pin(self.scenario.call(self.caller, &format!("GET {path}"))).await.unwrap();
        if outcome.decision != "accepted" {
            self.failures.push(format!("{}: {path}: {}", self.caller, outcome.describe()));
        }
        format!("{}{}", outcome.response.header("location"), String::from_utf8_lossy(&outcome.response.body))
    }
}

fn items(array: &Value) -> &[Value] {
    array.as_array().map(Vec::as_slice).unwrap_or_default()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

fn sum(records: &[Value], pointer: &str) -> i64 {
    records.iter().filter_map(|record| record.pointer(pointer)?.as_i64()).sum()
}
