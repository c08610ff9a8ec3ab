//! Draws SVG plots of times and traffic against cluster size, which is on a logarithmic horizontal axis.

use std::fmt::Write as _;

use marquee_replication::transport::TrafficKind;

use super::cluster::ScaleMeasurement;
use crate::load::chart::{STYLE, draw_grid_line, draw_text};

const WIDTH: f64 = 860.0;
const PANEL_HEIGHT: f64 = 260.0;
const MARGIN_LEFT: f64 = 72.0;
const MARGIN_RIGHT: f64 = 24.0;
const MARGIN_TOP: f64 = 64.0;
const MARGIN_BOTTOM: f64 = 36.0;

/// CSS classes of a panel's lines, in order.
const LINE_CSS_CLASSES: [&str; 3] = ["p50", "p99", "max"];

/// A line's label and its value for each cluster size.
type Line<'a> = (&'a str, &'a dyn Fn(&ScaleMeasurement) -> f64);

/// Plots the time for a change to propagate and for a failure to be detected.
#[must_use]
pub fn plot_times(measured: &[ScaleMeasurement]) -> String {
    let spread: [Line<'_>; 3] =
        [("50 %", &|at| at.half_s), ("99 %", &|at| at.most_s), ("all", &|at| at.all_s)];
    let death: [Line<'_>; 2] = [("suspected", &|at| at.suspected_s), ("down at 99 %", &|at| at.down_s)];
    let reported: [Line<'_>; 2] = [("gossip reaches all", &|at| at.gossip_s), ("formed", &|at| at.formed_s)];
    draw(
        "Propagation time by cluster size",
        measured,
        &[
            ("Catalog change: seconds to reach 50 %, 99 % and all of the nodes", &spread),
            ("Node failure: seconds until first suspected and until 99 % mark it down", &death),
            ("Gossip and cluster formation: seconds", &reported),
        ],
    )
}

/// Plots the traffic per node.
#[must_use]
pub fn plot_traffic(measured: &[ScaleMeasurement]) -> String {
    let of = |at: &ScaleMeasurement, kind: TrafficKind| at.rest.get(&kind).copied().unwrap_or_default();
    let rest: [Line<'_>; 3] = [
        ("membership", &|at| of(at, TrafficKind::Membership)),
        ("gossip", &|at| of(at, TrafficKind::Gossip)),
        ("feed", &|at| of(at, TrafficKind::FeedBroadcast) + of(at, TrafficKind::FeedPull)),
    ];
    let change: [Line<'_>; 1] = [("feed", &|at| at.bytes_per_change)];
    draw(
        "Bytes sent per node",
        measured,
        &[
            ("Idle traffic: bytes per node per second", &rest),
            ("One change of 1 kB: bytes per node", &change),
        ],
    )
}

fn draw(label: &str, measured: &[ScaleMeasurement], panels: &[(&str, &[Line<'_>])]) -> String {
    let height = PANEL_HEIGHT * panels.len() as f64;
    let mut svg = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {WIDTH} {height}\" role=\"img\" \
         aria-label=\"{label}\">\n<style>{STYLE}</style>\n\
         <rect class=\"paper\" width=\"{WIDTH}\" height=\"{height}\"/>\n"
    );
    for (nth, (title, lines)) in panels.iter().enumerate() {
        draw_panel(&mut svg, nth as f64 * PANEL_HEIGHT + MARGIN_TOP, title, measured, lines);
    }
    svg.push_str("</svg>\n");
    svg
}

fn draw_panel(svg: &mut String, top: f64, title: &str, measured: &[ScaleMeasurement], lines: &[Line<'_>]) {
    let inner = PANEL_HEIGHT - MARGIN_TOP - MARGIN_BOTTOM;
    let values = || lines.iter().flat_map(|(_name, value)| measured.iter().map(value));
    let step = tick_interval(values().fold(0.0, f64::max));
    let highest = (values().fold(0.0, f64::max) / step).ceil().max(1.0) * step;
    let digits = |nodes: u64| (nodes.max(1) as f64).log10();
    let first = measured.first().map_or(0.0, |at| digits(at.nodes));
    let last = measured.last().map_or(1.0, |at| digits(at.nodes));
    let x = |nodes: u64| {
        MARGIN_LEFT + (digits(nodes) - first) / (last - first).max(0.1) * (WIDTH - MARGIN_LEFT - MARGIN_RIGHT)
    };
    let y = |value: f64| top + inner * (1.0 - value / highest);

    draw_text(svg, MARGIN_LEFT, top - 40.0, "title", "start", title);
    for (nth, ((name, _value), class)) in lines.iter().zip(LINE_CSS_CLASSES).enumerate() {
        draw_text(svg, MARGIN_LEFT + 160.0 * nth as f64, top - 20.0, class, "start", &format!("— {name}"));
    }
    let mut at = 0.0;
    while at <= highest + step / 2.0 {
        draw_grid_line(svg, MARGIN_LEFT, y(at), WIDTH - MARGIN_RIGHT, y(at));
        let rounded = (at * 1_000.0).round() / 1_000.0;
        draw_text(svg, MARGIN_LEFT - 8.0, y(at) + 4.0, "", "end", &rounded.to_string());
        at += step;
    }
    for size in measured {
        draw_grid_line(svg, x(size.nodes), top, x(size.nodes), top + inner);
        draw_text(svg, x(size.nodes), top + inner + 18.0, "", "middle", &size.nodes.to_string());
    }
    for ((_name, value), class) in lines.iter().zip(LINE_CSS_CLASSES) {
        let mut path = String::new();
        for (nth, size) in measured.iter().enumerate() {
            let pen = if nth == 0 { 'M' } else { 'L' };
            // Writing to a string cannot fail.
            let _written = write!(path, "{pen}{:.1} {:.1}", x(size.nodes), y(value(size)));
        }
        let _written = writeln!(svg, "<path class=\"line {class}\" d=\"{path}\"/>");
    }
}

/// Returns a round tick interval that gives at most six ticks.
fn tick_interval(highest: f64) -> f64 {
    let rough = highest.max(1e-3) / 6.0;
    let power = 10f64.powf(rough.log10().floor());
    let fits = |factor: &f64| power * factor >= rough;
    power * [1.0, 2.0, 5.0, 10.0].into_iter().find(fits).unwrap_or(10.0)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::scale::cluster::IdleConnections;

    #[test]
    fn every_panel_has_its_lines() {
        let at = |nodes: u64| ScaleMeasurement {
            nodes,
            formed_s: 1.0,
            gossip_s: 2.0,
            half_s: 0.1,
            most_s: 0.3,
            all_s: 0.4,
            slowest_s: 1.4,
            suspected_s: 1.0,
            down_s: 6.0,
            rest: BTreeMap::from([(TrafficKind::Gossip, 3_000.0)]),
            bytes_per_change: 5_000.0,
            connections: IdleConnections::default(),
        };
        for svg in [plot_times(&[at(3), at(30), at(300)]), plot_traffic(&[at(3), at(30), at(300)])] {
            assert!(svg.matches("class=\"line ").count() >= 4, "{svg}");
            assert!(!svg.contains("NaN") && !svg.contains("inf"), "{svg}");
        }
    }
}
