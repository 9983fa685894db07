//! Timestamps in logs.
//!
//! Libraries parse a time whose format and extent are known. Here both must be found, at the start of any text.

const SECOND: i128 = 1_000_000_000;
pub(in crate::logs) const SECOND_NS: u32 = SECOND as u32;
pub(in crate::logs) const DAY_NS: i128 = 86_400 * SECOND;
const MONTHS: [&str; 12] = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
const WEEKDAYS: [&str; 7] = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];
/// The year of a date that has none. It is a leap year.
const NO_YEAR: i128 = 4;
/// The date of a time that has none.
const NO_DATE: [i128; 3] = [1, 1, 1];

/// What a time leaves out. Only times that leave out the same can be compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::logs) enum Omission {
    Nothing,
    Year,
    Date,
}

impl Omission {
    pub(in crate::logs) fn of(time_ns: i128) -> Self {
        match time_ns / (365 * DAY_NS) + 1970 {
            ..2 => Self::Date,
            2..10 => Self::Year,
            _ => Self::Nothing,
        }
    }
}

/// The nanoseconds since 1970 of a date, or of a number of units.
///
/// # Errors
/// What is wrong with the text.
pub(in crate::logs) fn nanoseconds(text: &str, unit_ns: u32) -> Result<i128, TimeError> {
    let text = text.trim();
    let mut scanner = Scanner(text);
    if let Some(time) = of_number(text, unit_ns).or_else(|| scanner.stamp().filter(|_| scanner.0.is_empty())) {
        return Ok(time);
    }
    let first_slash = text.find('/').filter(|at| (1..=2).contains(at) && text[at + 1..].starts_with(char::is_numeric));
    Err(match first_slash {
        Some(_) => TimeError::Ambiguous(text.to_owned()),
        None => TimeError::Invalid(text.to_owned()),
    })
}

/// Why a text is no time.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(in crate::logs) enum TimeError {
    #[error("the time `{0}` may begin with the day or with the month; write the year first")]
    Ambiguous(String),
    #[error("invalid time `{0}`; expected a number, or a date such as 2024-03-05T10:00:01.5Z")]
    Invalid(String),
}

/// The length of the date or time at the start of `text`.
pub(in crate::logs) fn length(text: &str) -> Option<usize> {
    let mut scanner = Scanner(text);
    scanner.stamp().map(|_| text.len() - scanner.0.len())
}

/// Decimals are exact: a float has too few digits for nanoseconds since 1970.
fn of_number(text: &str, unit_ns: u32) -> Option<i128> {
    let mut scanner = Scanner(text);
    let unit = i128::from(unit_ns);
    let exact = scanner.digits(1, 25).map(|whole| whole * unit + scanner.fraction() * unit / SECOND);
    let float =
        || text.parse::<f64>().ok().filter(|number| number.is_finite()).map(|number| (number * unit as f64) as i128);
    exact.filter(|_| scanner.0.is_empty() && !text.contains(',')).or_else(float)
}

/// The text that is not read yet.
#[derive(Clone, Copy)]
struct Scanner<'t>(&'t str);

impl Scanner<'_> {
    fn stamp(&mut self) -> Option<i128> {
        self.attempt(|text| text.word(&WEEKDAYS).and_then(|_| text.mark(", ")).map(|_| text.spaces()));
        let forms = [Self::year_first, Self::day_first, Self::month_first, Self::klog, |_: &mut Self| Some(NO_DATE)];
        forms.into_iter().find_map(|date| {
            self.attempt(|text| {
                let [year, month, day] = date(text)?;
                let clock = text.clock()?;
                let offset = text.attempt(Self::offset).unwrap_or(0);
                // As in `Tue Mar  5 10:00:01 2024`.
                let last = (year == NO_YEAR).then(|| text.attempt(Self::last_year)).flatten();
                let days = day_number(last.unwrap_or(year), month, day) - day_number(1970, 1, 1);
                ((1..=12).contains(&month) && (1..=31).contains(&day)).then_some(days * DAY_NS + clock - offset)
            })
        })
    }

    /// `2024-03-05T`, `2024/03/05 `.
    fn year_first(&mut self) -> Option<[i128; 3]> {
        Some([self.part(4, 4, "-/.")?, self.part(1, 2, "-/.")?, self.part(1, 2, "Tt _-")?])
    }

    /// `05 Mar 2024 `, `05/Mar/2024:`, `05.03.2024 `.
    fn day_first(&mut self) -> Option<[i128; 3]> {
        let day = self.digits(1, 2)?;
        let month = if self.mark(" /-.")? == '.' { self.digits(1, 2)? } else { self.word(&MONTHS)? };
        self.mark(" /-.")?;
        Some([self.part(4, 4, " :")?, month, day])
    }

    /// `Mar  5 `, `Mar 5, 2024 `.
    fn month_first(&mut self) -> Option<[i128; 3]> {
        let month = self.word(&MONTHS)?;
        self.spaces();
        let day = self.part(1, 2, ", ")?;
        self.spaces();
        Some([self.attempt(|text| text.part(4, 4, " ")).unwrap_or(NO_YEAR), month, day])
    }

    /// `I0305 `.
    fn klog(&mut self) -> Option<[i128; 3]> {
        self.mark("IWEF")?;
        let date = self.part(4, 4, " ")?;
        Some([NO_YEAR, date / 100, date % 100])
    }

    fn last_year(&mut self) -> Option<i128> {
        self.mark(" ")?;
        self.digits(4, 4).filter(|_| self.0.is_empty())
    }

    /// The nanoseconds since midnight.
    fn clock(&mut self) -> Option<i128> {
        let hour = self.part(1, 2, ":")?;
        let minute = self.digits(2, 2)?;
        let second = self.attempt(|text| text.mark(":").and_then(|_| text.digits(2, 2))).unwrap_or(0);
        let fraction = self.fraction();
        let hour = self.attempt(|text| text.word(&[" AM", " PM"])).map_or(hour, |half| hour % 12 + (half - 1) * 12);
        (hour < 24 && minute < 60 && second <= 60).then_some(((hour * 60 + minute) * 60 + second) * SECOND + fraction)
    }

    /// `Z`, ` UTC`, `+02:00`, ` +0200 CEST`.
    fn offset(&mut self) -> Option<i128> {
        if self.word(&["Z", " UTC", " GMT"]).is_some() {
            return Some(0);
        }
        let has_space = self.mark(" ").is_some();
        let sign = if self.mark("+-")? == '-' { -1 } else { 1 };
        let minutes = match self.attempt(|text| text.digits(4, 4)) {
            Some(both) => both / 100 * 60 + both % 100,
            None => {
                self.digits(2, 2)? * 60
                    + self.attempt(|text| text.mark(":").and_then(|_| text.digits(2, 2))).unwrap_or(0)
            }
        };
        // Go adds the name of the zone.
        let name = self.0.strip_prefix(' ').map(|rest| rest.split(' ').next().unwrap_or(rest));
        if let Some(name) = name.filter(|name| has_space && name.ends_with(['T', 'C']) && name.len() <= 5) {
            self.0 = &self.0[name.len() + 1..];
        }
        Some(sign * minutes * 60 * SECOND)
    }

    /// The billionths after a point or a comma, if there are any.
    fn fraction(&mut self) -> i128 {
        let fraction = self.attempt(|text| {
            text.mark(".,")?;
            let count = text.0.bytes().take_while(u8::is_ascii_digit).count();
            let value: i128 = text.0[..count.min(9)].parse().ok()?;
            text.0 = &text.0[count..];
            Some(value * 10_i128.pow(9 - count.min(9) as u32))
        });
        fraction.unwrap_or(0)
    }

    /// Reads nothing if `read` fails.
    fn attempt<T>(&mut self, read: impl FnOnce(&mut Self) -> Option<T>) -> Option<T> {
        let mut ahead = *self;
        read(&mut ahead).inspect(|_| *self = ahead)
    }

    /// A number, and one of `marks`.
    fn part(&mut self, least: usize, most: usize, marks: &str) -> Option<i128> {
        let number = self.digits(least, most)?;
        self.mark(marks).map(|_| number)
    }

    fn digits(&mut self, least: usize, most: usize) -> Option<i128> {
        let count = self.0.bytes().take(most + 1).take_while(u8::is_ascii_digit).count();
        let (digits, rest) = self.0.split_at(count);
        self.0 = rest;
        digits.parse().ok().filter(|_| (least..=most).contains(&count))
    }

    fn mark(&mut self, marks: &str) -> Option<char> {
        let mark = self.0.chars().next().filter(|mark| marks.contains(*mark))?;
        self.0 = &self.0[mark.len_utf8()..];
        Some(mark)
    }

    /// Which of the words is next, from 1.
    fn word(&mut self, words: &[&str]) -> Option<i128> {
        let starts = |word: &str| self.0.get(..word.len()).is_some_and(|start| start.eq_ignore_ascii_case(word));
        let is_whole = |word: &str| !self.0[word.len()..].starts_with(char::is_alphabetic);
        let (number, word) = (1..).zip(words).find(|(_, word)| starts(word) && is_whole(word))?;
        self.0 = &self.0[word.len()..];
        Some(number)
    }

    fn spaces(&mut self) {
        self.0 = self.0.trim_start_matches(' ');
    }
}

/// Counts in years that begin in March, so that a leap day is the last day of its year.
fn day_number(year: i128, month: i128, day: i128) -> i128 {
    let year = year - i128::from(month < 3);
    let month = (month + 9) % 12;
    year * 365 + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 + day
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use quorate_test_support::damage::{config, damaged};

    use super::*;

    const SPELLINGS: [&str; 13] = [
        "2024-02-29T23:00:00.5Z",
        "2024-03-01 01:00:00.5+02:00",
        "2024-03-01T01:00:00.500+0200",
        "2024-02-29 18:00:00.5 -0500 EST",
        "2024/02/29 23:00:00,500",
        "2024-02-29 11:00:00.5 PM",
        "29.02.2024 23:00:00.5",
        "29/Feb/2024:23:00:00.5 +0000",
        "Thu, 29 Feb 2024 23:00:00.5 GMT",
        "Thu Feb 29 23:00:00.5 2024",
        "Feb 29, 2024 23:00:00.5 UTC",
        "1709247600500",
        "1709247600500.0",
    ];

    #[test]
    fn all_spellings_give_the_same_time() {
        for text in SPELLINGS {
            assert_eq!(nanoseconds(text, 1_000_000), Ok(1_709_247_600_500_000_000), "{text}");
        }
        assert_eq!(nanoseconds("1709247600.000000001", SECOND_NS), Ok(1_709_247_600_000_000_001));
        assert_eq!(nanoseconds("-1.5e0", SECOND_NS), Ok(-1_500_000_000));
    }

    #[test]
    fn times_without_a_year_or_a_date_are_recognised() {
        let omission = |text| Omission::of(nanoseconds(text, 1).unwrap());
        assert_eq!(nanoseconds("Feb 29 23:00:00.5", 1), nanoseconds("I0229 23:00:00.500000", 1));
        assert_eq!(["Jan  1 00:00:00", "Dec 31 23:59:59"].map(omission), [Omission::Year; 2]);
        assert_eq!(["0:00:00", "23:59:59.9"].map(omission), [Omission::Date; 2]);
        assert_eq!([SPELLINGS[0], "0"].map(omission), [Omission::Nothing; 2]);
    }

    #[test]
    fn ambiguous_and_invalid_times_are_errors() {
        assert!(nanoseconds("03/05/2024 10:00:01", 1).unwrap_err().to_string().contains("the day or with the month"));
        for text in ["yesterday", "2024-13-01 10:00:00", "25:00:00", "2024-03-05 10:00:01 CST", "1,500"] {
            assert!(nanoseconds(text, 1).unwrap_err().to_string().contains("invalid time"), "{text}");
        }
    }

    proptest! {
        #![proptest_config(config())]

        #[test]
        fn a_time_that_is_found_can_be_read(text in prop::sample::select(&SPELLINGS[..]).prop_flat_map(|text| damaged(text.to_owned()))) {
            let _ = nanoseconds(&text, 1);
            prop_assert!(length(&text).is_none_or(|length| nanoseconds(&text[..length], 1).is_ok()));
        }
    }
}
