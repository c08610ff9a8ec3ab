//! Scenic motifs, drawn in layers from distant and light to near and dark.

use super::canvas::{Canvas, LIGHTEST_TONE, Point, float_range, polar_offset};

/// Draws mountains in front of a low sun.
pub(super) fn draw_mountains(c: &mut Canvas) {
    c.fill_gradient(&[1.6, 2.2, 3.0, 3.4], 0.6);
    let at = c.random_point(130.0, 0.3, 0.42);
    let radius = c.random_between(80.0, 140.0);
    draw_sun(c, at, radius);
    draw_birds(c);
    for layer in float_range(0.0, 6.0, 1.0) {
        let phase = c.random_between(0.0, 6.3);
        let length = c.random_between(55.0, 95.0) + layer * 14.0;
        let mut ridge = format!("M0 {:.0}", c.height);
        for x in float_range(0.0, c.width + 22.0, 22.0) {
            let peak = (x / length + phase).sin().asin() * 26.0 + (x / 190.0 + phase * 2.0).sin() * 24.0;
            let y = c.height * (0.5 + layer * 0.085) + peak + c.random_between(-6.0, 6.0);
            ridge += &format!(" {x} {y:.0}");
        }
        c.fill_path(&format!("{ridge}V{:.0}z", c.height), 2.4 - layer * 0.46, 1.0);
    }
}

/// Draws the moon over water, with a sailboat, a lighthouse or islands.
pub(super) fn draw_sea(c: &mut Canvas) {
    let horizon = c.height * c.random_between(0.52, 0.64);
    let dusk = c.random_between(0.0, 0.9);
    c.fill_gradient(&[dusk, dusk + 0.8, dusk + 2.1], horizon / c.height);
    draw_stars(c, 0.35);
    let x = c.middle + c.random_between(-110.0, 110.0);
    let radius = c.random_between(75.0, 140.0);
    let y = horizon - radius * c.random_between(0.3, 1.5);
    draw_sun(c, (x, y), radius);
    let depth = c.height - horizon;
    for part in float_range(0.0, 1.0, 0.125) {
        c.fill_rect((0.0, horizon + depth * part.powf(1.4)), (c.width, depth), 1.15 - part);
    }
    for part in float_range(0.07, 1.0, 0.06) {
        let y = horizon + depth * part.powf(1.4);
        let half = radius * c.random_between(0.5, 1.1) * (1.1 - part);
        let from = x - half + c.random_between(-28.0, 28.0);
        c.stroke_path(
            &format!("M{from:.0} {y:.0}h{:.0}", half * 2.0),
            3.0 + part * 7.0,
            LIGHTEST_TONE - part * 1.6,
            1.0,
        );
        let from = c.random_between(0.0, c.width);
        let length = c.random_between(20.0, 90.0);
        c.stroke_path(&format!("M{from:.0} {y:.0}h{length:.0}"), 3.0, 2.0, 0.4);
    }
    let beside = c.random_between(-120.0, 120.0);
    let size = c.random_between(0.9, 1.5);
    c.with_transform((x + beside, horizon + 22.0), 0.0, size, |c| {
        let (dark, light) = c.random_choice([
            ("M-36-9h74l-13 11h-52zM0-13v-84q-10 46-34 84zM4-13v-70q24 30 28 70z", ""),
            (
                "M-110 4l36-18 26-4 16-14h14l8-100h-6v-5h32v5h-6l8 100 26 6 20 16 50 14zM-13-152l13-13 13 13z",
                "M-8-152L-900-260v190L-8-137H8L900-110v-130L8-152z",
            ),
            ("M-330 0l70-66 30-8 44-58 38 30 30 62L-60 0zM70-8l40-34 22-52 30 8 26 50 70 28z", ""),
        ]);
        c.fill_path(light, LIGHTEST_TONE, 0.3);
        c.fill_path(dark, 0.0, 1.0);
    });
}

/// Draws a ringed planet among its moons.
pub(super) fn draw_planet(c: &mut Canvas) {
    c.fill_gradient(&[0.0, 0.3, 1.0], 1.0);
    draw_stars(c, 1.0);
    let at = c.random_point(60.0, 0.4, 0.58);
    let tilt = c.random_between(12.0, 38.0);
    let size = c.random_between(1.1, 1.7);
    let tilt = c.random_choice([tilt, -tilt]);
    c.with_transform(at, tilt, size, |c| {
        for radius in float_range(160.0, 620.0, 55.0) {
            c.stroke_path(&format!("M{radius} 0a{radius} {radius} 0 1 0 0 .1"), 0.8, 3.0, 0.3);
            let moon = polar_offset((0.0, 0.0), radius, c.random_between(0.0, 360.0));
            let size = c.random_between(6.0, 19.0);
            let tone = c.random_choice([2.0, 3.0, LIGHTEST_TONE]);
            c.fill_circle(moon, size, tone, 1.0);
        }
        let rings = |c: &mut Canvas, sweep: u8| {
            for (radius, width, tone) in [(140, 3.0, 3.0), (166, 7.0, LIGHTEST_TONE), (196, 2.0, 3.0)] {
                c.stroke_path(
                    &format!("M-{radius} 0A{radius} {} 0 0 {sweep} {radius} 0", radius / 4),
                    width,
                    tone,
                    1.0,
                );
            }
        };
        rings(c, 1);
        c.fill_circle((0.0, 0.0), 100.0, 3.3, 1.0);
        for y in float_range(-76.0, 80.0, 25.0) {
            let x = (10_000.0 - y * y).sqrt();
            let is_large = u8::from(y < 0.0);
            let belt =
                format!("M-{x:.2} {y}Q0 {:.0} {x:.2} {y}A100 100 0 {is_large} 1-{x:.2} {y}", y + x * 0.35);
            c.fill_path(&belt, 2.15 - y / 90.0, 1.0);
        }
        rings(c, 0);
    });
}

/// Draws towers under searchlights.
pub(super) fn draw_skyline(c: &mut Canvas) {
    c.fill_gradient(&[0.5, 1.2, 2.0, 3.0], 0.8);
    let at = c.random_point(170.0, 0.18, 0.32);
    let radius = c.random_between(45.0, 90.0);
    draw_sun(c, at, radius);
    for lean in [-26.0, 8.0, 28.0] {
        let foot = c.random_point(180.0, 1.0, 1.0);
        let lean = lean + c.random_between(-9.0, 9.0);
        c.with_transform(foot, lean, 1.0, |c| c.fill_path("M0 0-70-1000H70z", LIGHTEST_TONE, 0.17));
    }
    for (tone, tall) in [(1.6, 0.72), (0.85, 0.55), (0.0, 0.36)] {
        let mut towers = String::new();
        let mut windows = String::new();
        let mut x = -20.0;
        while x < c.width {
            let width: f32 = c.random_choice([44.0, 58.0, 72.0]);
            let downtown = 1.0 / (1.0 + ((x - c.middle) / 420.0).powi(2));
            let top = c.height * (1.0 - tall * c.random_between(0.45, 1.0) * (0.35 + 0.65 * downtown));
            for (inset, up) in [(0.0, 0.0), (9.0, 18.0), (17.0, 34.0), (width / 2.0 - 2.0, 74.0)]
                .into_iter()
                .take(c.random_choice([1, 1, 2, 4]))
            {
                towers += &format!("M{} 800V{:.0}h{}V800z", x + inset, top - up, width - 2.0 * inset);
            }
            for y in float_range(top + 16.0, c.height, 22.0).filter(|_y| tone < 1.0) {
                for across in float_range(x + 12.0, x + width - 12.0, 14.0)
                    .filter(|_x| c.random_between(0.0, 1.0) < 0.3)
                {
                    windows += &format!("M{across} {y:.0}h6v10h-6z");
                }
            }
            x += width + c.random_choice([-2.0, 4.0]);
        }
        c.fill_path(&towers, tone, 1.0);
        c.fill_path(&windows, 3.2, 1.0 - tone * 0.6);
    }
}

/// Draws lit figures at the end of a row of arches.
pub(super) fn draw_arches(c: &mut Canvas) {
    c.fill_gradient(&[0.0, 0.3], 1.0);
    let (x, floor) = c.random_point(80.0, 0.74, 0.82);
    let gap = c.random_between(34.0, 50.0);
    let drift = c.random_between(-16.0, 16.0);
    let rise = c.random_between(130.0, 210.0);
    let pointed = c.random_choice([1.0, 1.0, 1.6_f32]);
    for ring in (0..9_u8).rev().map(f32::from) {
        let half = (66.0 + ring * gap).round();
        let radius = half * pointed;
        let up = half * (2.0 * pointed - 1.0).sqrt();
        let left = x + ring * drift - half;
        let bow = format!("a{radius:.0} {radius:.0} 0 0 1 {half}");
        let arch = format!("M{left:.0} 800V{:.0}{bow}-{up:.0}{bow} {up:.0}V800z", floor - rise);
        c.fill_path(&arch, LIGHTEST_TONE * (1.0 - ring / 9.5).powf(1.35), 1.0);
    }
    c.fill_rect((0.0, floor), (c.width, c.height), 0.15);
    let slant = c.random_between(-150.0, 150.0);
    let people = c.random_choice([&[0.0][..], &[-22.0, 22.0]]);
    c.with_transform((x, floor), 0.0, 1.0, |c| {
        c.fill_path(&format!("M-66 0H66L{:.0} 220h-520z", slant + 260.0), 3.0, 1.0);
        for beside in people {
            let size = c.random_between(0.95, 1.25);
            let body = c.random_choice([
                "M0-80q-11 0-11 11l4 18Q-20-30-21 1h42Q20-30 7-51l4-18q0-11-11-11",
                "M0-80q-13 0-14 12l-2 40h7l2 29h5l2-29 2 29h5l2-29h7l-2-40q-1-12-14-12",
            ]);
            c.with_transform((*beside, 0.0), 0.0, size, |c| {
                c.fill_path(&format!("M-8 0H8L{:.0} 220h-60z", slant + 30.0 + beside * 2.0), 0.15, 0.8);
                c.fill_path(body, 0.0, 1.0);
                c.fill_circle((0.0, -89.0), 8.0, 0.0, 1.0);
            });
        }
    });
}

/// Draws fir trees in the mist.
pub(super) fn draw_forest(c: &mut Canvas) {
    c.fill_gradient(&[0.4, 1.1, 2.0, 2.9], 0.7);
    draw_stars(c, 0.45);
    let at = c.random_point(110.0, 0.26, 0.42);
    let radius = c.random_between(70.0, 135.0);
    draw_sun(c, at, radius);
    for layer in float_range(0.0, 4.0, 1.0) {
        let ground = c.height * (0.68 + layer * 0.1);
        let tone = 2.0 - layer * 0.66;
        let mut firs = format!("M0 {ground:.0}H{}V800H0z", c.width);
        for x in float_range(0.0, c.width + 40.0, 30.0 + layer * 20.0) {
            // Shorter trees form a clearing below the moon.
            let aside = ((x - at.0).abs() / 260.0).min(1.0);
            let tier = (c.random_between(0.6, 1.1) * (17.0 + aside * (12.0 + layer * 17.0))).round();
            let out = (tier * 0.45).round();
            let back = (tier * 0.24).round();
            let down = format!("l{out} {tier}h-{back}");
            let up = format!("h-{back}l{out}-{tier}");
            let x = x + c.random_between(-12.0, 12.0);
            let top = ground + 2.0 - tier * 5.0;
            firs += &format!("M{x:.0} {top:.0}{}h-{}{}z", down.repeat(5), (out - back) * 10.0, up.repeat(5));
        }
        c.fill_path(&firs, tone, 1.0);
    }
}

fn draw_sun(c: &mut Canvas, at: Point, radius: f32) {
    for (times, opacity) in [(1.9, 0.05), (1.55, 0.07), (1.25, 0.12), (1.0, 1.0)] {
        c.fill_circle(at, radius * times, 3.85, opacity);
    }
}

/// Draws stars from the top down to the fraction `until` of the height.
fn draw_stars(c: &mut Canvas, until: f32) {
    for (size, apart) in [(2.0, 8.0), (4.0, 34.0)] {
        let mut dots = String::new();
        for x in float_range(4.0, c.width, apart / until) {
            dots += &format!("M{x:.0} {:.0}h.1", c.random_between(0.0, c.height * until));
        }
        c.stroke_path(&dots, size, LIGHTEST_TONE, 0.8);
    }
}

fn draw_birds(c: &mut Canvas) {
    for _bird in 0..c.random_choice([0, 3, 5]) {
        let at = c.random_point(190.0, 0.1, 0.3);
        let turn = c.random_between(-20.0, 20.0);
        let size = c.random_between(0.6, 1.3);
        c.with_transform(at, turn, size, |c| {
            c.fill_path("M0 4Q-7-6-20-4-7-11 0-2 7-11 20-4 7-6 0 4", 0.3, 1.0)
        });
    }
}
