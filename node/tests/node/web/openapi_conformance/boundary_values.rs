//! Generates boundary values just inside and just outside a JSON schema's limits.

use std::collections::BTreeMap;

use proptest::strategy::{Strategy, ValueTree};
use proptest::string::{RegexGeneratorStrategy, string_regex};
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use regex::Regex;
use serde_json::{Value, json};

use super::fixtures::ApiFixture;

/// Number of random strings generated for each pattern.
const SAMPLES_PER_PATTERN: usize = 3;

/// A value in which one field is at a boundary.
#[derive(Debug, Clone)]
pub(super) struct BoundaryValue {
    /// The schema and field, or the parameter, that is at a boundary.
    pub(super) of: String,
    pub(super) value: Value,
    /// Whether the OpenAPI document allows the value.
    pub(super) is_allowed: bool,
}

/// Generates values from the schemas of an OpenAPI document.
pub(super) struct ValueGenerator<'d> {
    document: &'d Value,
    world: &'d ApiFixture,
    runner: TestRunner,
    /// The matcher and the generator of each pattern. Many fields share a pattern, and compiling it is slow.
    patterns: BTreeMap<&'d str, (Regex, RegexGeneratorStrategy<String>)>,
}

impl<'d> ValueGenerator<'d> {
    pub(super) fn new(document: &'d Value, world: &'d ApiFixture) -> Self {
        let seed = TestRng::from_seed(RngAlgorithm::ChaCha, &[7; 32]);
        Self {
            document,
            world,
            runner: TestRunner::new_with_rng(Config::default(), seed),
            patterns: BTreeMap::new(),
        }
    }

    fn resolve_ref(&self, schema: &'d Value) -> (&'d Value, Option<&'d str>) {
        match schema["$ref"].as_str() {
            Some(reference) => {
                let name = reference.rsplit('/').next();
                (self.document.pointer(&reference[1..]).unwrap(), name)
            }
            None => (schema, None),
        }
    }

    /// Returns a valid value: the fixture's, else the document's example, else the smallest allowed one.
    pub(super) fn valid_value(&self, schema: &'d Value, of: &str) -> Value {
        let (schema, name) = self.resolve_ref(schema);
        let of = name.unwrap_or(of);
        // A schema with two forms has a fixture value for only one of them.
        let is_object = schema["properties"].is_object();
        if let Some(value) = self.world.schema_value(of).filter(|value| value.is_object() || !is_object) {
            return value;
        }
        if let Some(meant) = non_null_schema(schema) {
            return self.valid_value(meant, of);
        }
        if let Some(fields) = schema["properties"].as_object() {
            let required = schema["required"].as_array().into_iter().flatten().filter_map(Value::as_str);
            return required
                .map(|field| (field.to_owned(), self.valid_value(&fields[field], &format!("{of}/{field}"))))
                .collect();
        }
        let given = [&schema["examples"][0], &schema["example"], &schema["enum"][0]];
        if let Some(given) = given.into_iter().find(|given| !given.is_null()) {
            return given.clone();
        }
        match schema_type(schema) {
            "string" => "x".repeat(schema["minLength"].as_u64().unwrap_or(1).max(1) as usize).into(),
            "integer" | "number" => {
                schema["minimum"].as_f64().map_or(json!(1), |least| json!(least.max(1.0) as i64))
            }
            "boolean" => json!(false),
            "array" => (0..schema["minItems"].as_u64().unwrap_or(1).max(1))
                .map(|nth| self.nth_element(&schema["items"], of, nth as usize))
                .collect(),
            // A third-party document whose schema is not described.
            "object" => json!({}),
            other => panic!("no value for {of} of type {other:?}: {schema}"),
        }
    }

    /// Returns the `nth` of a series of distinct list elements.
    fn nth_element(&self, schema: &'d Value, of: &str, nth: usize) -> Value {
        let element = format!("{of}[]");
        let name = self.resolve_ref(schema).1.unwrap_or(&element);
        self.world.nth_value(name, nth).unwrap_or_else(|| self.valid_value(schema, &element))
    }

    /// Returns variants of the valid value, each with one field at one of its boundaries.
    pub(super) fn boundary_values(&mut self, schema: &'d Value, of: &str) -> Vec<BoundaryValue> {
        let (schema, name) = self.resolve_ref(schema);
        let of = name.unwrap_or(of);
        if let Some(meant) = non_null_schema(schema) {
            return self.boundary_values(meant, of);
        }
        if let Some(choices) = schema["oneOf"].as_array().or_else(|| schema["anyOf"].as_array()) {
            // A value that one alternative rejects may be valid for another, so keep only the allowed values.
            let edges =
                choices.iter().flat_map(|choice| self.boundary_values(choice, of)).collect::<Vec<_>>();
            let mut patterns = choices.iter().filter_map(|choice| choice["pattern"].as_str());
            let is_allowed = patterns.any(|pattern| Regex::new(pattern).unwrap().is_match("no such thing"));
            let nonsense = BoundaryValue { of: of.to_owned(), value: json!("no such thing"), is_allowed };
            return edges.into_iter().filter(|edge| edge.is_allowed).chain([nonsense]).collect();
        }
        if let Some(fields) = schema["properties"].as_object() {
            let default = self.valid_value(schema, of);
            let mut edges = Vec::new();
            for (field, schema) in fields {
                for edge in self.boundary_values(schema, &format!("{of}/{field}")) {
                    let mut value = self.world.without_alternatives(of, field, &default);
                    value[field] = edge.value;
                    edges.push(BoundaryValue { value, ..edge });
                }
            }
            return edges;
        }
        let edge = |is_allowed| move |value| BoundaryValue { of: of.to_owned(), value, is_allowed };
        let (allowed, refused) = self.values_at_limits(schema, of);
        let mut edges: Vec<_> =
            allowed.into_iter().map(edge(true)).chain(refused.into_iter().map(edge(false))).collect();
        if schema_type(schema) == "array" {
            let default = self.valid_value(schema, of);
            for element in self.boundary_values(&schema["items"], of) {
                // Replace the last element, because other fields may refer to the first.
                let mut value = default.clone();
                *value.as_array_mut().unwrap().last_mut().unwrap() = element.value;
                edges.push(BoundaryValue { value, ..element });
            }
        }
        edges
    }

    /// Returns the values just inside the schema's limits and those just outside.
    fn values_at_limits(&mut self, schema: &'d Value, of: &str) -> (Vec<Value>, Vec<Value>) {
        if let Some(words) = schema["enum"].as_array() {
            return (words.clone(), vec![json!("no such thing")]);
        }
        match schema_type(schema) {
            "string" => self.boundary_strings(schema),
            "boolean" => (vec![json!(true), json!(false)], vec![json!("maybe")]),
            "integer" => {
                let least = schema["minimum"].as_i64();
                let most = schema["maximum"].as_i64();
                let default_max = if schema["format"] == "int32" { i64::from(i32::MAX) } else { i64::MAX };
                let allowed =
                    [least, most.or(Some(default_max))].into_iter().flatten().map(Value::from).collect();
                let beyond = [least.map(|least| least - 1), most.map(|most| most + 1)];
                let refused = beyond.into_iter().flatten().map(Value::from).chain([json!("one")]).collect();
                (allowed, refused)
            }
            "number" => {
                let least = schema["minimum"].as_f64();
                let most = schema["maximum"].as_f64();
                let above = schema["exclusiveMinimum"].as_f64();
                let allowed = [least, above.map(|above| above + 0.001), most].into_iter().flatten();
                let beyond = [least.map(|least| least - 0.001), above, most.map(|most| most + 0.001)];
                let refused = beyond.into_iter().flatten().map(Value::from).chain([json!("one")]).collect();
                (allowed.map(Value::from).collect(), refused)
            }
            "array" => {
                let least = schema["minItems"].as_u64();
                let most = schema["maxItems"].as_u64();
                let many = |count: u64| {
                    (0..count)
                        .map(|nth| self.nth_element(&schema["items"], of, nth as usize))
                        .collect::<Value>()
                };
                let allowed = [least, most].into_iter().flatten().map(many).collect();
                let below = least.and_then(|least| least.checked_sub(1));
                (allowed, [below, most.map(|most| most + 1)].into_iter().flatten().map(many).collect())
            }
            "object" => (Vec::new(), Vec::new()),
            other => panic!("no boundary values for {of} of type {other:?}: {schema}"),
        }
    }

    fn boundary_strings(&mut self, schema: &'d Value) -> (Vec<Value>, Vec<Value>) {
        let least = schema["minLength"].as_u64().unwrap_or(0);
        let most = schema["maxLength"].as_u64();
        match schema["format"].as_str() {
            Some("email") => {
                let most = most.unwrap() as usize;
                let domain = |chars: usize| {
                    format!("{}.{}.{}", "b".repeat(63), "c".repeat(63), "d".repeat(chars - 128))
                };
                let email = |chars: usize| json!(format!("{}@{}", "a".repeat(64), domain(chars - 65)));
                return (
                    vec![json!("a@b.c"), email(most)],
                    vec![json!("a@b"), json!("a b@c.co"), email(most + 1)],
                );
            }
            Some("date") => return (vec![json!("0001-01-01"), json!("9999-12-31")], Vec::new()),
            Some("date-time") => {
                return (vec![json!("1969-12-31T23:59:59Z"), json!("2099-12-01T19:30:00+05:45")], Vec::new());
            }
            _others => {}
        }
        let source = schema["pattern"].as_str();
        if let Some(source) = source {
            self.patterns.entry(source).or_insert_with(|| {
                let generator = string_regex(source.trim_start_matches('^').trim_end_matches('$')).unwrap();
                (Regex::new(source).unwrap(), generator)
            });
        }
        let pattern = source.and_then(|source| self.patterns.get(source));
        let fits = |text: &String| {
            let chars = text.chars().count() as u64;
            (least..=most.unwrap_or(u64::MAX)).contains(&chars)
                && pattern.is_none_or(|(matcher, _)| matcher.is_match(text))
        };
        let of = |letters: &str, chars: u64| letters.chars().cycle().take(chars as usize).collect::<String>();
        // Include whitespace and a line break: the server strips invisible characters, although clients
        // should not send them. One repeated character would be a common password.
        let mut texts = vec![of("xq", least), of("7093", least), " ".to_owned(), "a\nb".to_owned()];
        if let Some(most) = most {
            texts.extend([of("x", most), of("é", most), of("7", most), of("x", most + 1)]);
        }
        texts.extend(schema["examples"][0].as_str().or(schema["example"].as_str()).map(str::to_owned));
        if let Some((_, generator)) = pattern {
            texts.extend(
                (0..SAMPLES_PER_PATTERN).map(|_| generator.new_tree(&mut self.runner).unwrap().current()),
            );
            texts.push("no such thing!".to_owned());
            // Always include an impossible date and an unknown time zone. Whether one is generated at random
            // depends on all earlier patterns.
            if schema["examples"][0] == "America/Los_Angeles" {
                texts.push("America/Gotham".to_owned());
            }
            if schema["examples"][0] == "2099-12-05T19:30" {
                texts.push("2099-02-30T19:30".to_owned());
            }
        }
        let (allowed, refused): (Vec<_>, Vec<_>) = texts.into_iter().partition(fits);
        (allowed.into_iter().map(Value::from).collect(), refused.into_iter().map(Value::from).collect())
    }
}

/// Returns the non-null alternative of a nullable schema.
fn non_null_schema(schema: &Value) -> Option<&Value> {
    let choices = schema["oneOf"].as_array()?;
    let mut meant = choices.iter().filter(|choice| choice["type"] != "null");
    meant.next().filter(|_first| meant.next().is_none())
}

fn schema_type(schema: &Value) -> &str {
    let kinds = schema["type"].as_array();
    let meant = kinds.and_then(|kinds| kinds.iter().find(|kind| **kind != "null"));
    meant.unwrap_or(&schema["type"]).as_str().unwrap_or_default()
}
