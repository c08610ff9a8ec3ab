//! Abstract motifs.

use super::canvas::{Canvas, LIGHTEST_TONE, float_range, polar_offset};

/// Draws broken rings around a label, like a vinyl record.
pub(super) fn draw_record_grooves(c: &mut Canvas) {
    c.fill_gradient(&[0.0, 0.5], 1.0);
    let at = c.random_point(170.0, 0.3, 0.72);
    let gap = c.random_between(22.0, 44.0);
    let mut from = c.random_between(0.0, 360.0);
    let reach = c.random_between(420.0, 640.0);
    for radius in float_range(gap * 2.7, reach, gap) {
        let clear = (gap * 1.05 / radius).to_degrees();
        let first = c.random_between(110.0, 175.0);
        let second = c.random_between(50.0, 100.0);
        from += c.random_between(15.0, 70.0);
        for (span, dimmed) in [(first, 0.0), (second, 0.7), (360.0 - first - second, 1.6)] {
            let (x, y) = polar_offset(at, radius, from);
            let (to_x, to_y) = polar_offset(at, radius, from + span - clear);
            let is_large = u8::from(span - clear > 180.0);
            let arc = format!("M{x:.1} {y:.1}A{radius:.2} {radius:.2} 0 {is_large} 1 {to_x:.1} {to_y:.1}");
            c.stroke_path(&arc, gap * 0.72, (4.2 - 3.0 * radius / reach - dimmed).max(0.7), 1.0);
            from += span;
        }
    }
    c.fill_circle(at, gap * 1.9, 2.0, 1.0);
    c.fill_circle(at, gap * 0.35, 0.0, 1.0);
}

/// Draws twisting threads in front of a disc.
pub(super) fn draw_ribbons(c: &mut Canvas) {
    let is_night = c.random_choice([true, true, false]);
    c.fill_gradient(if is_night { &[0.0, 0.9] } else { &[3.8, 3.1] }, 1.0);
    let at = c.random_point(120.0, 0.3, 0.5);
    let radius = c.random_between(120.0, 190.0);
    c.fill_circle(at, radius, 2.0, 1.0);
    let at = c.random_point(30.0, 0.5, 0.62);
    let turn = c.random_between(-55.0, 55.0);
    let edges: [[f32; 9]; 2] = [1.0, -1.0].map(|side: f32| {
        std::array::from_fn(|nth| {
            let swing = [-1.0, 1.0][nth % 2];
            let twist = [1.0, 1.2, 0.2, -1.2, -0.5, 1.3][nth % 6];
            swing * c.random_between(30.0, 130.0) + side * twist * c.random_between(90.0, 170.0)
        })
    });
    c.with_transform(at, turn, 1.0, |c| {
        for part in float_range(0.0, 1.0, 0.025) {
            let mut thread = "M-1500 0".to_owned();
            for (x, (one, other)) in float_range(-1_200.0, 1_300.0, 300.0).zip(edges[0].iter().zip(edges[1]))
            {
                let x = x + (part - 0.5) * 130.0;
                let y = one + (other - one) * part;
                thread += &format!("S{:.1} {y:.1} {x:.1} {y:.1}", x - 140.0);
            }
            c.stroke_path(&thread, 3.2, if is_night { LIGHTEST_TONE - part * 2.2 } else { part * 1.6 }, 1.0);
        }
    });
}

/// Draws bars of varying height, like organ pipes or a level meter.
pub(super) fn draw_organ_pipes(c: &mut Canvas) {
    c.fill_gradient(&[0.0, 0.6], 1.0);
    let gap = c.random_choice([30.0, 40.0, 50.0]);
    let phase = c.random_between(0.0, 6.3);
    let length = c.random_between(60.0, 140.0);
    let (axis, reach) = c.random_choice([(0.5, 0.4), (1.0, 0.85), (0.0, 0.85)]);
    let axis = axis * c.height;
    for x in float_range(gap / 2.0, c.width, gap) {
        let swell = 0.62 + 0.28 * (x / length + phase).sin() + c.random_between(-0.1, 0.1);
        let tall = c.height * reach * swell;
        for (part, tone) in [(1.0, 1.2), (0.78, 2.0), (0.5, 3.0), (0.22, LIGHTEST_TONE)] {
            let half = tall * part * c.random_between(0.88, 1.0);
            c.stroke_path(&format!("M{x} {:.0}v{:.0}", axis - half, half * 2.0), gap * 0.76, tone, 1.0);
        }
        let y = axis + c.random_choice([-1.0, 1.0]) * (tall + gap);
        c.fill_circle((x, y), gap * 0.24, 3.0, 1.0);
    }
}

/// Draws square tiles with circle segments.
pub(super) fn draw_tiles(c: &mut Canvas) {
    const SHAPES: [&str; 7] = [
        "M-50-50A100 100 0 0 1 50 50H-50z",
        "M-50-50A100 100 0 0 1 50 50H0A50 50 0 0 0-50 0z",
        "M-50 0A50 50 0 0 1 50 0zM-50 50A50 50 0 0 1 50 50z",
        "M-50-50A100 100 0 0 1 50 50 100 100 0 0 1-50-50",
        "M-38 0A38 38 0 0 1 38 0 38 38 0 0 1-38 0M-14 0A14 14 0 0 0 14 0 14 14 0 0 0-14 0",
        "M0-50A50 50 0 0 0 50 0 50 50 0 0 0 0 50 50 50 0 0 0-50 0 50 50 0 0 0 0-50",
        "M-50-50A50 50 0 0 0 50-50zM-50 50A50 50 0 0 1 50 50z",
    ];
    let side = c.random_choice([120.0, 150.0, 200.0]);
    let shapes = [(); 4].map(|()| c.random_choice(SHAPES));
    for y in float_range(c.height % side - side, c.height, side) {
        for x in float_range(0.0, c.width, side) {
            let ground = c.random_choice([0.0, 1.0, 2.0, 3.0]);
            let ink = (ground + c.random_choice([2.0, 3.0])) % 5.0;
            let shape = c.random_choice(shapes);
            let turn = c.random_choice([0.0, 90.0, 180.0, 270.0]);
            c.fill_rect((x, y), (side + 2.0, side + 2.0), ground);
            c.with_transform((x + side / 2.0, y + side / 2.0), turn, side / 100.0, |c| {
                c.fill_path(shape, ink, 1.0)
            });
        }
    }
}

/// Draws the bend of a running track, with streaks for runners.
pub(super) fn draw_running_track(c: &mut Canvas) {
    c.fill_gradient(&[0.6, 0.0], 1.0);
    let at = c.random_point(90.0, 0.38, 0.62);
    let gap = c.random_between(34.0, 48.0).round();
    let turn = c.random_between(20.0, 55.0) * c.random_choice([-1.0, 1.0]);
    c.with_transform(at, turn, 1.0, |c| {
        for lane in float_range(0.0, 7.0, 1.0) {
            let radius = 100.0 + lane * gap;
            let track = format!("M-1600-{radius}H0A1 1 0 0 1 0 {radius}H-1600");
            c.stroke_path(&track, gap - 4.0, 3.0 - lane / 3.0, 1.0);
            let x = c.random_between(-170.0, 0.0);
            let y = radius * c.random_choice([-1.0, 1.0]);
            for (length, opacity) in [(260.0, 0.18), (130.0, 0.25), (0.1, 1.0)] {
                c.stroke_path(&format!("M{x:.0} {y}h-{length}"), gap * 0.55, LIGHTEST_TONE, opacity);
            }
        }
        c.fill_circle((0.0, 0.0), 58.0, LIGHTEST_TONE, 1.0);
        c.stroke_path("M-84 0h-240M-78-30h-130M-78 30h-170", 7.0, LIGHTEST_TONE, 0.7);
    });
}

/// Draws a star in a ring of light bulbs.
pub(super) fn draw_starburst(c: &mut Canvas) {
    let ground = c.random_choice([1.0, 2.0, 3.0]);
    c.fill_gradient(&[ground, ground - 0.4], 1.0);
    let at = c.random_point(110.0, 0.38, 0.6);
    let turn = c.random_between(0.0, 72.0);
    let size = c.random_between(0.9, 1.35);
    let apart = c.random_choice([15.0, 20.0, 30.0]);
    let swirl = c.random_between(-55.0, 55.0);
    let point = |distance, degrees| {
        let (x, y) = polar_offset((0.0, 0.0), distance, degrees);
        format!(" {x:.0} {y:.0}")
    };
    c.with_transform(at, turn, size, |c| {
        let mut beams = String::new();
        let mut bulbs = String::new();
        let mut star = "M".to_owned();
        for from in float_range(0.0, 360.0, apart) {
            let to = from + apart / 2.0;
            beams += &format!("M0 0Q{}{}", point(400.0, from + swirl), point(1_700.0, from));
            beams += &format!("L{}Q{} 0 0", point(1_700.0, to), point(400.0, to + swirl));
            bulbs += &format!("M{}h.1", point(136.0, from));
        }
        c.fill_path(&beams, ground + 0.7, 1.0);
        c.fill_circle((0.0, 0.0), 184.0, 0.0, 0.2);
        c.fill_circle((0.0, 0.0), 162.0, 0.0, 1.0);
        c.fill_circle((0.0, 0.0), 110.0, 2.0, 1.0);
        c.stroke_path(&bulbs, 30.0, 3.0, 0.3);
        c.stroke_path(&bulbs, 16.0, 3.7, 1.0);
        let corner = c.random_choice([72.0, 45.0, 30.0]);
        for tip in float_range(0.0, 360.0, corner) {
            star += &(point(94.0, tip) + &point(40.0, tip + corner / 2.0));
        }
        c.fill_path(&star, LIGHTEST_TONE, 1.0);
    });
}
