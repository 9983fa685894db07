//! A value of a history, in a form in which equal values are equal, however they were written.

use std::fmt;

/// No 64-bit float needs more digits, so a longer fraction is meant exactly.
const FLOAT_DIGITS_MAX: usize = 17;
/// A whole number with more trailing zeros keeps its exponent.
const ZEROS_MAX: i64 = 400;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Datum {
    Nil,
    /// A number in its normal form, `true` or `false`.
    Literal(String),
    /// A string, a keyword or a symbol.
    Text(String),
    /// A vector, a list, or a set in ascending order.
    List(Vec<Datum>),
    /// In the order of the keys, each key once.
    Map(Vec<(Datum, Datum)>),
}

impl Datum {
    /// If a key occurs twice, the last one counts.
    pub(super) fn map(mut entries: Vec<(Self, Self)>) -> Self {
        entries.reverse();
        entries.sort_by(|one, other| one.0.cmp(&other.0));
        entries.dedup_by(|one, other| one.0 == other.0);
        Self::Map(entries)
    }

    /// A word that is not quoted.
    pub(super) fn word(word: &str) -> Self {
        match word {
            "nil" | "null" => Self::Nil,
            "true" | "false" => Self::Literal(word.to_owned()),
            _ => number(word).map_or_else(|| Self::Text(word.trim_start_matches(':').to_owned()), Self::Literal),
        }
    }

    /// The text by which it is compared; `None` for `nil`.
    pub(super) fn text(&self) -> Option<String> {
        match self {
            Self::Nil => None,
            Self::Literal(text) | Self::Text(text) => Some(text.clone()),
            Self::List(_) | Self::Map(_) => Some(self.to_string()),
        }
    }

    pub(super) fn as_pair(&self) -> Option<&[Self; 2]> {
        if let Self::List(items) = self { items.as_slice().try_into().ok() } else { None }
    }
}

/// Like JSON without spaces.
impl fmt::Display for Datum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let comma = |ix: usize| if ix == 0 { "" } else { "," };
        match self {
            Self::Nil => f.write_str("null"),
            Self::Literal(text) => f.write_str(text),
            Self::Text(text) => serde_json::Value::from(text.as_str()).fmt(f),
            Self::List(items) => {
                f.write_str("[")?;
                items.iter().enumerate().try_for_each(|(ix, item)| write!(f, "{}{item}", comma(ix)))?;
                f.write_str("]")
            }
            Self::Map(entries) => {
                f.write_str("{")?;
                entries
                    .iter()
                    .enumerate()
                    .try_for_each(|(ix, (key, value))| write!(f, "{}{key}:{value}", comma(ix)))?;
                f.write_str("}")
            }
        }
    }
}

/// The normal form of a number. Whole numbers are exact at any size. A fraction is a float, unless it has more digits
/// than a float, or Clojure's `M`.
fn number(word: &str) -> Option<String> {
    let signed = word.trim_suffix(['N', 'M']);
    let unsigned = signed.trim_prefix(['+', '-']);
    if !unsigned.starts_with(|letter: char| letter.is_ascii_digit()) {
        return None;
    }
    let (mantissa, exponent) = unsigned.split_once(['e', 'E']).unwrap_or((unsigned, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let padded = Some([whole, fraction].concat()).filter(|all| all.bytes().all(|digit| digit.is_ascii_digit()))?;
    let trailing_zeros = padded.len() - padded.trim_end_matches('0').len();
    let exponent = i64::from(exponent.parse::<i32>().ok()?) + trailing_zeros as i64 - fraction.len() as i64;
    let sign = if signed.starts_with('-') { "-" } else { "" };
    let digits = padded.trim_matches('0');
    let is_float = digits.len() <= if word.ends_with('M') { f64::DIGITS as usize } else { FLOAT_DIGITS_MAX };
    let float = signed.parse().ok().filter(|float: &f64| is_float && float.is_normal());
    Some(match (exponent, float) {
        _ if digits.is_empty() => "0".to_owned(),
        (0..=ZEROS_MAX, _) => format!("{sign}{digits}{}", "0".repeat(exponent as usize)),
        (..0, Some(float)) => float.to_string(),
        (..0, None) if exponent >= -ZEROS_MAX => {
            let places = exponent.unsigned_abs() as usize;
            let digits = format!("{digits:0>0$}", places + 1);
            let (whole, fraction) = digits.split_at(digits.len() - places);
            format!("{sign}{whole}.{fraction}")
        }
        _ => format!("{sign}{digits}e{exponent}"),
    })
}
