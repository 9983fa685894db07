//! Estimates how many states a search has left, from the widths of its levels.
//!
//! While levels grow, their peak is unknown, so there is no estimate. Once they shrink, each usually shrinks
//! faster than the one before, and that trend is continued. A model whose levels grow again defeats the estimate.

/// Levels over which a rate of growth is averaged. Many protocols alternate between wide and narrow ones.
const SPAN: usize = 2;
/// No estimate reaches further ahead than this many levels.
const HORIZON: usize = 1_000;

/// What the widths of the levels suggest.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Forecast {
    /// Each level is this many times as wide as the one before.
    Growing(f64),
    /// About this many states are in the levels to come.
    Left(u64),
    Unknown,
}

pub(crate) fn forecast(widths: &[u64]) -> Forecast {
    let Some(&[earlier, _, before, _, last]) = widths.last_chunk::<{ 2 * SPAN + 1 }>() else {
        return Forecast::Unknown;
    };
    let per_level = |from: f64, to: f64| (to / from).powf(1.0 / SPAN as f64);
    let mut growth = per_level(before as f64, last as f64);
    if growth >= 1.0 {
        return Forecast::Growing(growth);
    }
    let trend = per_level(per_level(earlier as f64, before as f64), growth).min(1.0);
    let mut width = last as f64;
    let mut left = 0.0;
    for _ in 0..HORIZON {
        growth *= trend;
        width *= growth;
        left += width;
        if width < 1.0 {
            return Forecast::Left(left as u64);
        }
    }
    Forecast::Unknown
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Forty independent steps: the widths are binomial coefficients.
    #[test]
    fn there_is_an_estimate_only_after_the_peak() {
        let mut widths = vec![1_u64];
        (0..40).for_each(|depth| widths.push(widths[depth as usize] * (40 - depth) / (depth + 1)));
        assert_eq!(forecast(&widths[..3]), Forecast::Unknown);
        assert!((5..=21).all(|known| matches!(forecast(&widths[..known]), Forecast::Growing(_))));
        for known in 23..35 {
            let Forecast::Left(left) = forecast(&widths[..known]) else { panic!("no estimate at {known}") };
            assert!((0.8..1.25).contains(&(left as f64 / widths[known..].iter().sum::<u64>() as f64)), "{known}");
        }
    }
}
