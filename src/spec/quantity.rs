//! Parses human-readable durations and sizes.

use std::time::Duration;

pub(super) const DURATION: &str = "a duration such as \"500ms\", \"60s\", \"5m\" or \"2h\"";
pub(super) const SIZE: &str = "a size such as \"512M\" or \"2G\"";

/// A duration: `500ms`, `60s`, `5 min`, `1.5h`, `1h30m`.
///
/// # Errors
/// Returns a description of the expected format.
pub(crate) fn duration(text: &str) -> Result<Duration, String> {
    let ms = |unit: &str| match unit {
        // Ambiguous: some tools read `M` as months.
        "M" => None,
        unit => match unit.to_ascii_lowercase().as_str() {
            "ms" | "msec" | "msecs" | "millisecond" | "milliseconds" => Some(1),
            "s" | "sec" | "secs" | "second" | "seconds" => Some(1_000),
            "m" | "min" | "mins" | "minute" | "minutes" => Some(60_000),
            "h" | "hr" | "hrs" | "hour" | "hours" => Some(3_600_000),
            "d" | "day" | "days" => Some(86_400_000),
            _ => None,
        },
    };
    sum(text, ms).map(Duration::from_millis).ok_or_else(|| DURATION.to_owned())
}

/// A size in bytes: `512K`, `64MiB`, `8 GB`, `1.5g`, by powers of 1024.
///
/// # Errors
/// Returns a description of the expected format.
pub(crate) fn size(text: &str) -> Result<u64, String> {
    let bytes = |unit: &str| match unit.to_ascii_lowercase().as_str() {
        "k" | "kb" | "kib" => Some(1 << 10),
        "m" | "mb" | "mib" => Some(1 << 20),
        "g" | "gb" | "gib" => Some(1 << 30),
        "t" | "tb" | "tib" => Some(1 << 40),
        _ => None,
    };
    // A size has one unit.
    let number = text.trim().trim_end_matches(char::is_alphabetic).trim_end();
    let sum = sum(text, bytes).filter(|_| !number.contains(char::is_alphabetic));
    sum.ok_or_else(|| SIZE.to_owned())
}

/// Sums numbers with units, which must come in descending order. `None` if the text is malformed, overflows or is 0.
fn sum(text: &str, unit_of: impl Fn(&str) -> Option<u64>) -> Option<u64> {
    let mut rest = text.trim();
    let mut sum = 0_u64;
    let mut last_unit = u64::MAX;
    while !rest.is_empty() {
        let (number, after) = split(rest, |c| c.is_ascii_digit() || c == '.');
        let (unit, after) = split(after.trim_start(), char::is_alphabetic);
        let unit = unit_of(unit).filter(|unit| *unit < last_unit)?;
        sum = sum.checked_add(product(number, unit)?)?;
        (rest, last_unit) = (after.trim_start(), unit);
    }
    Some(sum).filter(|sum| *sum > 0)
}

fn split(text: &str, belongs: impl Fn(char) -> bool) -> (&str, &str) {
    text.split_at(text.find(|c| !belongs(c)).unwrap_or(text.len()))
}

/// Multiplies a decimal number by a unit. For units up to 1,000 the product must be an integer.
fn product(number: &str, unit: u64) -> Option<u64> {
    let (whole, part) = number.split_once('.').unwrap_or((number, "0"));
    let scale = 10_u64.checked_pow(u32::try_from(part.len()).ok()?)?;
    let part = part.parse::<u64>().ok()?.checked_mul(unit)?;
    let part = (part % scale == 0 || unit > 1_000).then_some(part / scale)?;
    whole.parse::<u64>().ok()?.checked_mul(unit)?.checked_add(part)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantities_have_a_number_and_a_unit() {
        for (text, seconds) in [
            ("5m", 300.0),
            ("500ms", 0.5),
            ("1h30m", 5_400.0),
            ("1h 30m 5s", 5_405.0),
            ("5 min", 300.0),
            ("1.5h", 5_400.0),
            ("60 s", 60.0),
            ("2 Hours", 7_200.0),
            ("0.25s", 0.25),
        ] {
            assert_eq!(duration(text), Ok(Duration::from_secs_f64(seconds)), "{text}");
        }
        for (text, bytes) in [
            ("2G", 2 << 30),
            ("64MiB", 64 << 20),
            ("8GB", 8 << 30),
            ("8g", 8 << 30),
            ("1.5G", 3 << 29),
            ("8 gb", 8 << 30),
        ] {
            assert_eq!(size(text), Ok(bytes), "{text}");
        }
    }

    #[test]
    fn ambiguous_quantities_are_rejected() {
        for wrong in [
            "",
            "s",
            "60",
            "-1s",
            "0s",
            "1,5h",
            "5M",
            "1h30",
            "30m1h",
            "1m1m",
            "1.5ms",
            ".",
            "1..5s",
            "99999999999999999999h",
        ] {
            assert!(duration(wrong).is_err(), "{wrong}");
        }
        for wrong in ["", "G", "2", "2GHz", "0G", "1,5G", "1G512M", "1e3M", "99999999999T"] {
            assert!(size(wrong).is_err(), "{wrong}");
        }
    }
}
