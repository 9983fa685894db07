//! The errors for a type that is declared outside [`protocol!`](crate::protocol), and lacks a trait.
//!
//! For a field of such a type `Term`, the macro calls `is_data::<Term>()` in the constant [`OutsideTypes::FIT`]. Elsewhere
//! it names the type through [`Checked`] with that constant. If the call does not compile, the compiler prints the
//! message below, and nothing about the types that depend on the constant.

use std::fmt::Debug;
use std::hash::Hash;

use quorate_cluster::model::ParamType;
use serde::Serialize;

/// The traits of a value in a state.
#[doc(hidden)]
#[diagnostic::on_unimplemented(
    message = "`{Self}` lacks a trait that a state needs: declare it inside `protocol! {{ ... }}`, which derives them",
    label = "needs `Clone`, `Debug`, `PartialEq`, `Eq`, `Hash` and `Serialize`",
    note = "to keep it outside, derive these with `quorate::serde::Serialize`, and add `#[serde(crate = \"quorate::serde\")]`"
)]
pub trait StateData {}

#[diagnostic::do_not_recommend]
impl<T: Clone + Debug + Eq + Hash + Serialize> StateData for T {}

/// [`ParamType`], with a message that says what to do.
#[doc(hidden)]
#[diagnostic::on_unimplemented(
    message = "`{Self}` is no type of a parameter: use `usize`, `bool`, or an enum that is declared inside `protocol! {{ ... }}`",
    label = "an enum outside needs `quorate::choice_param!`"
)]
pub trait ParameterData {}

#[diagnostic::do_not_recommend]
impl<T: ParamType> ParameterData for T {}

#[doc(hidden)]
pub const fn is_data<T: StateData>() {}

#[doc(hidden)]
pub const fn is_parameter<T: ParameterData>() {}

/// A protocol that uses types from outside the macro.
#[doc(hidden)]
pub trait OutsideTypes {
    /// True, or else it does not compile.
    const FIT: bool;
}

#[doc(hidden)]
pub struct Checked<const FIT: bool>;

#[doc(hidden)]
pub trait Same<T> {
    /// Always `T`.
    type Type;
}

impl<T, const FIT: bool> Same<T> for Checked<FIT> {
    type Type = T;
}
