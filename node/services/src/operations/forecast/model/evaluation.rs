//! Compares the model with two naive forecasts on held-out simulated seasons. Run with `--nocapture` for the table.
//!
//! The simulation does not use the model's formula. Each act has a hidden number of fans, which causes both the
//! signals and the demand. Signals are noisy, saturate or are missing, venues differ, some on-sales go viral without
//! warning, and the audience grows from season to season.

use super::{DemandModel, DemandRange, Signals, TAIL, log_count, quantile};

const WORLDS: u64 = 20;
const VENUES: u32 = 25;
const ON_SALES_PER_SEASON: usize = 200;

type History = [(Signals, u64)];

/// The `SplitMix64` generator.
struct Random(u64);

impl Random {
    /// Returns a number above 0 and below 1.
    fn uniform(&mut self) -> f64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (((mixed ^ (mixed >> 31)) >> 12) as f64 + 0.5) / (1_u64 << 52) as f64
    }

    fn normal(&mut self) -> f64 {
        (-2.0 * self.uniform().ln()).sqrt() * (std::f64::consts::TAU * self.uniform()).cos()
    }

    /// Returns a log-normal factor with a median of 1.
    fn factor(&mut self, sigma: f64) -> f64 {
        (sigma * self.normal()).exp()
    }

    fn pareto(&mut self, shape: f64) -> f64 {
        self.uniform().powf(-1.0 / shape)
    }

    /// Returns a count with about the variance of a Poisson distribution.
    fn count(&mut self, mean: f64) -> u64 {
        (mean + mean.sqrt() * self.normal()).max(0.0).round() as u64
    }
}

struct Venue {
    seats: f64,
    /// Followers of the venue itself, who rarely come to an on-sale.
    regulars: f64,
    /// The share of fans who come in the first minutes.
    turnout: f64,
    /// The share of fans who ask for a reminder.
    reminder_rate: f64,
}

fn simulate_season(random: &mut Random, venues: &[Venue], growth: f64) -> Vec<(Signals, u64)> {
    let simulate = |_on_sale| {
        let number = (random.uniform() * f64::from(VENUES)) as u32;
        let venue = &venues[number as usize];
        let seats = venue.seats * random.pareto(2.5).floor();
        let fans = 3.0 * seats.powf(0.8) * random.pareto(1.3) * random.factor(0.8);
        let followers = venue.regulars + 0.4 * fans.powf(0.9) * random.factor(0.9);
        let reminders = venue.reminder_rate * fans * random.factor(0.6);
        let views = 2.0 * fans * random.uniform() * random.factor(0.8);
        let signals = Signals {
            venue: number,
            seats: seats as u64,
            followers: (random.uniform() > 0.1).then(|| random.count(followers)),
            reminders: (random.uniform() > 0.25).then(|| random.count(reminders).min(10_000)),
            views: (random.uniform() > 0.6).then(|| random.count(views)),
        };
        let viral = if random.uniform() < 0.04 { 3.0 * random.pareto(1.5) } else { 1.0 };
        let visitors = growth * venue.turnout * fans * viral * random.factor(0.4);
        (signals, random.count(visitors))
    };
    (0..ON_SALES_PER_SEASON).map(simulate).collect()
}

/// Returns the seasons of one simulated ticket seller, oldest first.
fn simulate_world(seed: u64) -> [Vec<(Signals, u64)>; 4] {
    let mut random = Random(seed);
    let turnout = 0.3 * random.factor(0.5);
    let reminder_rate = 0.05 * random.factor(0.7);
    let venues: Vec<Venue> = (0..VENUES)
        .map(|_venue| Venue {
            seats: (1_200.0 * random.factor(1.2)).clamp(80.0, 60_000.0),
            regulars: 150.0 * random.factor(1.2),
            turnout: turnout * random.factor(0.5),
            reminder_rate: reminder_rate * random.factor(0.4),
        })
        .collect();
    [1.0, 1.1, 1.2, 1.3].map(|growth| simulate_season(&mut random, &venues, growth))
}

fn sorted(values: impl Iterator<Item = f64>) -> Vec<f64> {
    let mut values: Vec<f64> = values.collect();
    values.sort_by(f64::total_cmp);
    values
}

/// Returns a forecast that corrects the logarithm `guess` by the quantiles of its past errors.
fn calibrated(history: &History, guess: impl Fn(&Signals) -> f64) -> impl Fn(&Signals) -> DemandRange {
    let errors = sorted(history.iter().map(|(signals, visitors)| log_count(*visitors) - guess(signals)));
    move |signals| {
        let center = guess(signals);
        let at = |share| (center + quantile(&errors, share)).exp_m1().round() as u64;
        DemandRange { low: at(TAIL), expected: at(0.5), high: at(1.0 - TAIL) }
    }
}

/// Returns the logarithm of the median demand at each venue. A venue without history gets the overall median.
fn venue_medians(history: &History) -> Vec<f64> {
    let median = |venue| {
        let is_known = history.iter().any(|(signals, _visitors)| signals.venue == venue);
        let past = history.iter().filter(|(signals, _visitors)| !is_known || signals.venue == venue);
        quantile(&sorted(past.map(|(_signals, visitors)| log_count(*visitors))), 0.5)
    };
    (0..VENUES).map(median).collect()
}

/// The forecasts of one method, each with the actual number of visitors.
#[derive(Default)]
struct Score(Vec<(DemandRange, u64)>);

impl Score {
    fn add(&mut self, season: &History, forecast: &dyn Fn(&Signals) -> DemandRange) {
        self.0.extend(season.iter().map(|(signals, visitors)| (forecast(signals), *visitors)));
    }

    /// Returns a quantile of the factor between forecast and outcome.
    fn error(&self, share: f64) -> f64 {
        let errors =
            self.0.iter().map(|(range, actual)| (log_count(range.expected) - log_count(*actual)).abs());
        quantile(&sorted(errors), share).exp()
    }

    fn coverage(&self) -> f64 {
        let inside = self.0.iter().filter(|(range, actual)| (range.low..=range.high).contains(actual));
        inside.count() as f64 / self.0.len() as f64
    }

    fn width(&self) -> f64 {
        let widths = self.0.iter().map(|(range, _actual)| log_count(range.high) - log_count(range.low));
        quantile(&sorted(widths), 0.5).exp()
    }
}

#[test]
fn model_beats_naive_forecasts_on_simulated_seasons() {
    let [mut by_venue, mut by_ratio, mut untrained, mut young, mut trained] = <[Score; 5]>::default();
    for seed in 0..WORLDS {
        let [first, second, third, held_out] = simulate_world(seed);
        let history = [first, second, third].concat();
        let medians = venue_medians(&history);
        by_venue.add(&held_out, &calibrated(&history, |signals| medians[signals.venue as usize]));
        let total = |signals: &Signals| {
            log_count([signals.followers, signals.reminders, signals.views].into_iter().flatten().sum())
        };
        by_ratio.add(&held_out, &calibrated(&history, total));
        for (score, outcomes) in [(&mut untrained, 0), (&mut young, 20), (&mut trained, history.len())] {
            let model = DemandModel::fit(&history[history.len() - outcomes..]);
            score.add(&held_out, &|signals| model.predict(signals));
        }
    }
    println!("Simulated data: {WORLDS} held-out seasons of {ON_SALES_PER_SEASON} on-sales");
    println!("| Forecast | Median error | 90th percentile | Outcomes in range | High ÷ low |");
    for (name, score) in [
        ("Naive: the venue's median", &by_venue),
        ("Naive: sum of signals × median ratio", &by_ratio),
        ("Model, no outcomes", &untrained),
        ("Model, 20 outcomes", &young),
        ("Model, 600 outcomes", &trained),
    ] {
        let median = score.error(0.5);
        let tail = score.error(0.9);
        let percent = 100.0 * score.coverage();
        println!("| {name} | ×{median:.2} | ×{tail:.1} | {percent:.0} % | {:.1} |", score.width());
    }
    for worse in [&by_venue, &by_ratio, &untrained, &young] {
        assert!(trained.error(0.5) < worse.error(0.5) && trained.error(0.9) < worse.error(0.9));
    }
    assert!((0.75..0.85).contains(&trained.coverage()));
}
