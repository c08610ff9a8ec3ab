//! Metrics whose values are read when Prometheus scrapes the node.
//!
//! They bypass the [recorder](super::MetricsRecorder), which would keep reporting a series after its group or waiting
//! room is gone, and whose counters cannot hold fractions.

use std::fmt::Display;

use metrics::{Key, Label};
use metrics_exporter_prometheus::LabelSet;
use metrics_exporter_prometheus::formatting::{write_help_line, write_metric_line, write_type_line};

/// Pairs of metric name and alias. The alert rules of 0.1.2 use the aliases, so 0.1.3 is the last version to export them.
const ALIASES: [(&str, &str); 5] = [
    ("group_is_leader", "group_is_home"),
    ("group_has_leader", "group_has_home"),
    ("group_emails_queued", "group_letters_waiting"),
    ("http_responses_total", "answers_total"),
    ("http_errors_total", "refusals_total"),
];

/// The response to one scrape. Metric names are given without their prefix `marquee_`.
#[derive(Default)]
pub(crate) struct Exposition(String);

impl Exposition {
    /// Adds a gauge without labels.
    pub(crate) fn gauge(&mut self, name: &str, help: &str, value: impl Display) {
        self.add_samples(name, "gauge", help, &[(Vec::new(), &value)]);
    }

    /// Adds a counter without labels.
    pub(crate) fn counter(&mut self, name: &str, help: &str, value: impl Display) {
        self.add_samples(name, "counter", help, &[(Vec::new(), &value)]);
    }

    /// Adds a metric with one sample per label set, unless there are none. `kind` is `gauge` or `counter`.
    pub(crate) fn labeled<N: Display>(
        &mut self,
        name: &str,
        kind: &str,
        help: &str,
        samples: impl IntoIterator<Item = (Vec<Label>, N)>,
    ) {
        let (labels, values): (Vec<Vec<Label>>, Vec<N>) = samples.into_iter().unzip();
        let values = values.iter().map(|value| value as &dyn Display);
        self.add_samples(name, kind, help, &labels.into_iter().zip(values).collect::<Vec<_>>());
    }

    pub(crate) fn into_text(self) -> String {
        self.0
    }

    fn add_samples(&mut self, name: &str, kind: &str, help: &str, samples: &[(Vec<Label>, &dyn Display)]) {
        if samples.is_empty() {
            return;
        }
        let alias = ALIASES.iter().find(|(metric, _alias)| *metric == name).map(|(_metric, alias)| *alias);
        for name in std::iter::once(name).chain(alias) {
            let name = format!("marquee_{name}");
            write_help_line(&mut self.0, &name, None, None, help);
            write_type_line(&mut self.0, &name, None, None, kind);
            for (labels, value) in samples {
                let key = Key::from_parts("", labels.clone());
                let labels = LabelSet::from_key_and_global(&key, &Default::default());
                write_metric_line(&mut self.0, &name, None, &labels, None::<(&str, u8)>, value, None);
            }
        }
    }
}

/// Returns a label set with one label.
pub(super) fn label(name: &'static str, value: impl Display) -> Vec<Label> {
    vec![Label::new(name, value.to_string())]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn label_values_are_escaped_and_empty_metrics_are_omitted() {
        let mut text = Exposition::default();
        text.labeled("nodes", "gauge", "Nodes.", [(label("region", "a\"b\n"), 1)]);
        text.labeled("absent", "gauge", "Absent.", None::<(Vec<Label>, u8)>);
        text.counter("cpu_seconds_total", "CPU.", 0.25);
        let text = text.into_text();
        let samples: Vec<_> = text.lines().filter(|line| !line.starts_with('#')).collect();
        assert_eq!(samples, [r#"marquee_nodes{region="a\"b\n"} 1"#, "marquee_cpu_seconds_total 0.25"]);
        assert!(!text.contains("absent"), "{text}");
    }
}
