//! Parameters of a protocol, with types, bounds, defaults and documentation.

use std::fmt;
use std::ops::RangeInclusive;

/// The parameters of a protocol. Declare them with [`params!`](crate::params).
pub trait Params: Clone + fmt::Debug + Send + Sync + 'static {
    /// The parameters, in the order of the documentation.
    fn schema() -> Vec<Parameter>;

    /// The parameters with the given values, one for each entry of [`schema`](Self::schema) and in its order.
    ///
    /// # Panics
    /// If a value is outside its domain. The caller checks this first.
    fn from_values(values: &[ParamValue]) -> Self;
}

/// No parameters.
impl Params for () {
    fn schema() -> Vec<Parameter> {
        Vec::new()
    }

    fn from_values(_: &[ParamValue]) {}
}

/// One parameter: name, meaning, domain.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Parameter {
    /// Its name, in snake case.
    pub name: &'static str,
    /// Its meaning.
    pub about: String,
    /// Its possible values.
    pub domain: Domain,
}

impl Parameter {
    /// A parameter. White space around `about` is removed.
    #[inline(never)]
    pub fn new(name: &'static str, about: &str, domain: Domain) -> Self {
        Self { name, about: about.trim().to_owned(), domain }
    }
}

/// The possible values of a parameter, and its default.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Domain {
    /// An integer within bounds.
    Count {
        /// The default.
        default: usize,
        /// The minimum and maximum.
        bounds: RangeInclusive<usize>,
    },
    /// A boolean.
    Flag {
        /// The default.
        default: bool,
    },
    /// One of several names.
    Choice {
        /// The default.
        default: &'static str,
        /// Names and what they mean.
        options: &'static [(&'static str, &'static str)],
    },
}

/// The value of a parameter, as in a spec.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
#[serde(untagged)]
pub enum ParamValue {
    /// A value of [`Domain::Flag`].
    Flag(bool),
    /// A value of [`Domain::Count`].
    Count(usize),
    /// A value of [`Domain::Choice`].
    Choice(String),
}

impl fmt::Display for ParamValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Flag(flag) => write!(f, "{flag}"),
            Self::Count(count) => write!(f, "{count}"),
            Self::Choice(name) => write!(f, "{name}"),
        }
    }
}

impl Domain {
    /// The default value.
    pub fn default_value(&self) -> ParamValue {
        match self {
            Self::Count { default, .. } => ParamValue::Count(*default),
            Self::Flag { default } => ParamValue::Flag(*default),
            Self::Choice { default, .. } => ParamValue::Choice((*default).to_owned()),
        }
    }

    /// Whether `value` is in the domain.
    pub fn contains(&self, value: &ParamValue) -> bool {
        match (self, value) {
            (Self::Count { bounds, .. }, ParamValue::Count(count)) => bounds.contains(count),
            (Self::Flag { .. }, ParamValue::Flag(_)) => true,
            (Self::Choice { options, .. }, ParamValue::Choice(name)) => {
                options.iter().any(|(option, _)| option == name)
            }
            (Self::Count { .. } | Self::Flag { .. } | Self::Choice { .. }, _) => false,
        }
    }
}

impl fmt::Display for Domain {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Count { bounds, .. } => write!(f, "a whole number from {} to {}", bounds.start(), bounds.end()),
            Self::Flag { .. } => write!(f, "true or false"),
            Self::Choice { options, .. } => {
                let names: Vec<_> = options.iter().map(|(name, _)| format!("\"{name}\"")).collect();
                write!(f, "one of {}", names.join(", "))
            }
        }
    }
}

/// A type that a parameter may have: `usize` with bounds, `bool`, or an enum made with
/// [`choice_param!`](crate::choice_param).
pub trait ParamType: Sized {
    /// The domain, with the default and the bounds that the parameter was declared with.
    fn domain(default: Self, bounds: Option<RangeInclusive<usize>>) -> Domain;

    /// The typed value.
    ///
    /// # Panics
    /// If `value` is outside the domain.
    fn from_value(value: &ParamValue) -> Self;
}

impl ParamType for usize {
    fn domain(default: Self, bounds: Option<RangeInclusive<usize>>) -> Domain {
        Domain::Count { default, bounds: bounds.expect("a numeric parameter must declare its bounds") }
    }

    fn from_value(value: &ParamValue) -> Self {
        match value {
            ParamValue::Count(count) => *count,
            ParamValue::Flag(_) | ParamValue::Choice(_) => panic!("{value} is not a number"),
        }
    }
}

impl ParamType for bool {
    fn domain(default: Self, _: Option<RangeInclusive<usize>>) -> Domain {
        Domain::Flag { default }
    }

    fn from_value(value: &ParamValue) -> Self {
        match value {
            ParamValue::Flag(flag) => *flag,
            ParamValue::Count(_) | ParamValue::Choice(_) => panic!("{value} is not true or false"),
        }
    }
}

/// An enum whose members are the names of a [`Domain::Choice`].
pub trait ChoiceParam: Copy + PartialEq + fmt::Debug + 'static {
    /// Names and what they mean, in order.
    const OPTIONS: &'static [(&'static str, &'static str)];
    /// The members, in the order of the names.
    const MEMBERS: &'static [Self];
}

/// Declares a parameter type with a fixed set of names.
///
/// ```
/// quorate::choice_param! {
///     /// When a replica answers.
///     pub enum Ack {
///         /// Before it has replicated.
///         Async = "async",
///         /// After one replica has it.
///         Semi = "semi",
///     }
/// }
/// ```
#[macro_export]
macro_rules! choice_param {
    (
        $(#[$attr:meta])* $vis:vis enum $name:ident {
            $( $(#[doc = $doc:literal])* $member:ident = $word:literal ),+ $(,)?
        }
    ) => {
        $(#[$attr])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
        $vis enum $name { $( $(#[doc = $doc])* $member ),+ }

        impl $crate::model::ChoiceParam for $name {
            const OPTIONS: &'static [(&'static str, &'static str)] =
                &[ $( ($word, ::core::concat!($($doc),*)) ),+ ];
            const MEMBERS: &'static [Self] = &[ $( Self::$member ),+ ];
        }

        impl $crate::model::ParamType for $name {
            fn domain(default: Self, _: ::core::option::Option<::core::ops::RangeInclusive<usize>>) -> $crate::model::Domain {
                let at = <Self as $crate::model::ChoiceParam>::MEMBERS.iter().position(|member| *member == default);
                let options = <Self as $crate::model::ChoiceParam>::OPTIONS;
                $crate::model::Domain::Choice { default: options[at.unwrap_or_default()].0, options }
            }

            fn from_value(value: &$crate::model::ParamValue) -> Self {
                let name = value.to_string();
                let at = <Self as $crate::model::ChoiceParam>::OPTIONS.iter().position(|(option, _)| *option == name);
                <Self as $crate::model::ChoiceParam>::MEMBERS[at.expect("the value is one of the options")]
            }
        }
    };
}

/// Declares the parameters of a protocol: a struct, and beside each field its default and bounds.
///
/// ```
/// quorate::params! {
///     /// How large the cluster is.
///     pub struct Sizes {
///         /// Number of acceptors.
///         pub acceptors: usize = 3, in 1..=7;
///         /// Whether acceptors may restart.
///         pub restart: bool = true;
///     }
/// }
/// use quorate::model::Params;
/// assert_eq!(Sizes::schema()[0].name, "acceptors");
/// ```
///
/// A flag after the struct has no field. It calls a function that adjusts the other parameters:
///
/// ```
/// quorate::params! {
///     pub struct Sizes {
///         /// The last round.
///         pub rounds: usize = 2, in 1..=8;
///     }
///     /// Whether `rounds` bounds the runs.
///     flag bounded = true => |sizes, is_on| sizes.rounds = if is_on { sizes.rounds } else { usize::MAX };
/// }
/// use quorate::model::{ParamValue, Params};
/// assert_eq!(Sizes::from_values(&[ParamValue::Count(2), ParamValue::Flag(false)]).rounds, usize::MAX);
/// ```
#[macro_export]
macro_rules! params {
    (
        $(#[$attr:meta])* $vis:vis struct $name:ident {
            $( $(#[doc = $doc:literal])* $fvis:vis $field:ident : $ty:ty = $default:expr $(, in $bounds:expr)? ; )*
        }
        $( $(#[doc = $flag_doc:literal])* flag $flag:ident = $flag_default:literal => $adjust:expr; )*
    ) => {
        $(#[$attr])*
        #[derive(Clone, Debug)]
        $vis struct $name { $( $(#[doc = $doc])* $fvis $field : $ty ),* }

        impl $crate::model::Params for $name {
            fn schema() -> ::std::vec::Vec<$crate::model::Parameter> {
                ::std::vec![ $( $crate::model::Parameter::new(
                    ::core::stringify!($field),
                    ::core::concat!($($doc, "\n"),*),
                    {
                        #[allow(unused_mut, unused_assignments)]
                        let mut bounds = ::core::option::Option::None;
                        $( bounds = ::core::option::Option::Some($bounds); )?
                        <$ty as $crate::model::ParamType>::domain($default, bounds)
                    },
                ), )* $( $crate::model::Parameter::new(
                    ::core::stringify!($flag),
                    ::core::concat!($($flag_doc, "\n"),*),
                    <bool as $crate::model::ParamType>::domain($flag_default, ::core::option::Option::None),
                ), )* ]
            }

            #[allow(unused_variables, unused_mut, unused_assignments)]
            fn from_values(values: &[$crate::model::ParamValue]) -> Self {
                let mut values = values.iter();
                let mut params = Self { $( $field: <$ty as $crate::model::ParamType>::from_value(
                    values.next().expect("one value for each parameter")) ),* };
                $(
                    let adjust: fn(&mut Self, bool) = $adjust;
                    let value = values.next().map(<bool as $crate::model::ParamType>::from_value);
                    adjust(&mut params, value.unwrap_or($flag_default));
                )*
                params
            }
        }
    };
}
