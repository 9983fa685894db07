//! Mean, quantiles and probability, each with its confidence interval.
//!
//! All intervals are at 95 %.
//!
//! - **Probability**: Wilson's score interval (E. B. Wilson, *Probable Inference, the Law of Succession, and
//!   Statistical Inference*, 1927). It is right near 0 and 1 too, where the usual interval has no width.
//! - **Mean**: the normal interval, mean ± 1.96 s/√n. If all runs have the same value, their variance says nothing. By
//!   the [rule of three](https://en.wikipedia.org/wiki/Rule_of_three_(statistics)) up to 3/n of all runs may still
//!   differ. The interval assumes that they differ by as much as the value itself, and by 1 at least.
//! - **Quantile**: between two of the values found. The ranks come from the binomial distribution (by its normal
//!   approximation); nothing is assumed of the quantity.
//!
//! A mean that depends on rare large values is known late: until some have occurred, the variance looks small and the
//! interval is too narrow. [`Estimate::is_settled`] tests for that before a run may stop on its precision, by Cochran's
//! rule: the normal interval needs more than 25 G² runs, where G is the skewness of the values (R. A. Sugden, T. M. F.
//! Smith and R. P. Jones, [*Cochran's rule for simple random sampling*](https://www.jstor.org/stable/2680621), 2000).
//! For an event that occurs at most once in a run, that means about 25 occurrences.
//!
//! An estimate is valid only for the probabilities with which the strategy draws steps. If runs were truncated at the
//! step limit, it describes their prefixes. Stopping as soon as the interval is narrow enough lowers its coverage
//! slightly below 95 %.

use serde::Serialize;

/// The standard normal quantile of 97.5 %.
const Z: f64 = 1.959_963_984_540_054;
/// Runs that a normal interval needs for each unit of squared skewness.
const COCHRAN: f64 = 25.0;
/// The quantiles that are reported.
const QUANTILES: [f64; 3] = [0.5, 0.9, 0.99];

/// A 95 % confidence interval and the method that computed it.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Interval {
    /// The lower end.
    pub low: f64,
    /// The upper end.
    pub high: f64,
    /// `wilson`, `normal`, `rule-of-three` or `order-statistics`.
    pub method: &'static str,
}

impl Interval {
    /// Half of its width.
    pub fn half_width(self) -> f64 {
        (self.high - self.low) / 2.0
    }
}

/// A value below which a given fraction of the runs lie.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Quantile {
    /// The fraction, from 0 to 1.
    pub part: f64,
    /// The value.
    pub value: f64,
    /// Its confidence interval.
    pub interval: Interval,
}

/// The estimate of a quantity.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Estimate {
    /// How many runs have a value. A run that ends before a property is evaluated has none.
    pub runs: u64,
    /// Whether it is a probability. `mean` is then the fraction of runs in which the event occurred.
    pub is_probability: bool,
    /// The mean.
    pub mean: f64,
    /// The confidence interval of the mean.
    pub interval: Interval,
    /// The minimum and maximum values.
    pub range: (f64, f64),
    /// The median and tail quantiles. Empty for a probability.
    pub quantiles: Vec<Quantile>,
}

impl Estimate {
    /// Computes the estimate from one value per run. `None` if there are no values.
    pub(super) fn of(values: &[f64], is_probability: bool) -> Option<Self> {
        let runs = values.len();
        let n = runs as f64;
        if runs == 0 {
            return None;
        }
        let mean = values.iter().sum::<f64>() / n;
        let mut sorted = values.to_vec();
        sorted.sort_unstable_by(f64::total_cmp);
        Some(Self {
            runs: runs as u64,
            is_probability,
            mean,
            interval: match sorted[0] == sorted[runs - 1] {
                _ if is_probability => wilson(mean, n),
                true => rule_of_three(mean, n),
                false => normal(values, mean, n),
            },
            range: (sorted[0], sorted[runs - 1]),
            quantiles: if is_probability {
                Vec::new()
            } else {
                QUANTILES.iter().map(|part| quantile(&sorted, *part)).collect()
            },
        })
    }

    /// Like [`of`](Self::of), for a quantity that is never negative.
    pub(super) fn of_count(values: &[f64]) -> Option<Self> {
        let mut estimate = Self::of(values, false)?;
        estimate.interval.low = estimate.interval.low.max(0.0);
        Some(estimate)
    }

    /// Half the width of the interval. For a mean, this ignores clamping at 0.
    pub(super) fn half_width(&self) -> f64 {
        if self.is_probability { self.interval.half_width() } else { self.interval.high - self.mean }
    }

    /// Whether the interval is reliable. This is always true for a probability. For a mean, Cochran's rule is applied
    /// to its `values`.
    pub(super) fn is_settled(&self, values: &[f64]) -> bool {
        let n = values.len() as f64;
        let moment = |power| values.iter().map(|value| (value - self.mean).powi(power)).sum::<f64>() / n;
        // Cochran's n > 25 G², with G² = m3² / m2³: without a division that fails where all values are equal.
        self.is_probability || n * moment(2).powi(3) >= COCHRAN * moment(3).powi(2)
    }
}

fn wilson(part: f64, n: f64) -> Interval {
    let z2 = Z * Z;
    let centre = (part + z2 / (2.0 * n)) / (1.0 + z2 / n);
    let half = Z / (1.0 + z2 / n) * (part * (1.0 - part) / n + z2 / (4.0 * n * n)).sqrt();
    // Avoid rounding errors at exactly 0 and 1.
    let low = if part == 0.0 { 0.0 } else { centre - half };
    let high = if part == 1.0 { 1.0 } else { centre + half };
    Interval { low, high, method: "wilson" }
}

/// The interval of a mean if all values are equal.
fn rule_of_three(value: f64, n: f64) -> Interval {
    // At most this fraction of runs differs. With a larger one, n equal runs would have a probability below 5 %.
    let part = 1.0 - 0.05_f64.powf(1.0 / n);
    let half = part * value.abs().max(1.0);
    Interval { low: value - half, high: value + half, method: "rule-of-three" }
}

fn normal(values: &[f64], mean: f64, n: f64) -> Interval {
    let squares: f64 = values.iter().map(|value| (value - mean) * (value - mean)).sum();
    let half = Z * (squares / (n - 1.0)).sqrt() / n.sqrt();
    Interval { low: mean - half, high: mean + half, method: "normal" }
}

fn quantile(sorted: &[f64], part: f64) -> Quantile {
    let n = sorted.len() as f64;
    // Ranks count from 1. The interval's ranks are at least one apart, then clamped to the sample.
    let at = |rank: f64| sorted[(rank.max(1.0).min(n) as usize) - 1];
    let half = Z * (n * part * (1.0 - part)).sqrt();
    let interval = Interval {
        low: at((n * part - half).floor()),
        high: at((n * part + half).ceil() + 1.0),
        method: "order-statistics",
    };
    Quantile { part, value: at((n * part).ceil()), interval }
}

#[cfg(test)]
mod tests {
    use quorate_system::rng::WalkRng;

    use super::*;

    #[test]
    fn wilson_interval_matches_published_values() {
        // 10 of 100: 0.0552 to 0.1744; none of 20: 0 to 0.1611.
        let ten = wilson(0.1, 100.0);
        assert!((ten.low - 0.0552).abs() < 5e-5 && (ten.high - 0.1744).abs() < 5e-5, "{ten:?}");
        let none = wilson(0.0, 20.0);
        assert!(none.low == 0.0 && (none.high - 0.1611).abs() < 5e-5, "{none:?}");
    }

    #[test]
    fn an_interval_always_has_a_width() {
        for n in [1, 20, 243, 10_000] {
            for value in [0.0, 1.0, 7.0] {
                let estimate = |is_probability| Estimate::of(&vec![value; n], is_probability).unwrap().interval;
                let mean = estimate(false);
                assert!(mean.low < value && value < mean.high, "{n} runs of {value}: {mean:?}");
                assert!(value > 1.0 || estimate(true).half_width() > 0.0, "{n} runs of {value}");
            }
        }
        // None of 300: less than 1 %.
        let none = rule_of_three(0.0, 300.0);
        assert!((none.high - 0.00994).abs() < 5e-6, "{none:?}");
    }

    #[test]
    fn a_mean_of_rare_events_is_settled_after_some_25_of_them() {
        let is_settled = |events: usize| {
            let values: Vec<f64> = (0..10_000).map(|run| f64::from(u8::from(run < events))).collect();
            Estimate::of(&values, false).unwrap().is_settled(&values)
        };
        assert_eq!([1, 20, 30, 5_000].map(is_settled), [false, false, true, true]);
        assert!(is_settled(0), "the rule of three covers equal values");
    }

    #[test]
    fn quantiles_are_values_and_their_intervals_hold_them() {
        let values: Vec<f64> = (1..=1_000).rev().map(f64::from).collect();
        let estimate = Estimate::of(&values, false).unwrap();
        assert_eq!((estimate.mean, estimate.range), (500.5, (1.0, 1_000.0)));
        assert_eq!(estimate.quantiles.iter().map(|one| one.value).collect::<Vec<_>>(), [500.0, 900.0, 990.0]);
        assert!(estimate.quantiles.iter().all(|one| one.interval.low < one.value && one.value < one.interval.high));
        assert_eq!(Estimate::of(&[], false), None);
    }

    /// In many small experiments, about 95 % of the intervals contain the true value.
    #[test]
    fn intervals_have_their_nominal_coverage() {
        let mut mean = 0;
        let mut median = 0;
        let mut part = 0;
        for study in 0..1_000 {
            let mut rng = WalkRng::of(11, study);
            let rolls: Vec<f64> = (0..300).map(|_| rng.unit()).collect();
            let estimate = Estimate::of(&rolls, false).unwrap();
            let holds = |interval: Interval, truth: f64| i32::from(interval.low <= truth && truth <= interval.high);
            mean += holds(estimate.interval, 0.5);
            median += holds(estimate.quantiles[0].interval, 0.5);
            let tosses: Vec<f64> = rolls.iter().map(|roll| f64::from(u8::from(*roll < 0.05))).collect();
            part += holds(Estimate::of(&tosses, true).unwrap().interval, 0.05);
        }
        for count in [mean, median, part] {
            assert!((930..=975).contains(&count), "{mean} {median} {part}");
        }
    }
}
