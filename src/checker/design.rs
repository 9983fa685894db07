//! Gives a design without nodes the command line.

use quorate_core::cluster::Entry;
use quorate_core::foreign::{Design, DesignEntry, DesignModel};
use quorate_core::model::{Deviation, Deviations, NoDeviation, ParamValue, Params};

/// Makes any stateright model a protocol of a catalogue, which gives it the command line, specs and the explorer.
///
/// `build` gets parameters from [`params!`](crate::params), or `()`. It may take the [`Deviations`] that are on as a second
/// argument. It returns a [`Design`], or the model's [builder](super::Quorate::quorate).
///
/// ```no_run
/// use quorate::checker::{Design, model_entry};
/// use quorate::stateright::Model;
///
/// struct Counter {
///     limit: usize,
/// }
///
/// impl Model for Counter {
///     type State = usize;
///     type Action = &'static str;
///
///     fn init_states(&self) -> Vec<usize> {
///         vec![0]
///     }
///
///     fn actions(&self, count: &usize, actions: &mut Vec<&'static str>) {
///         actions.extend((*count < self.limit).then_some("add"));
///     }
///
///     fn next_state(&self, count: &usize, _: &'static str) -> Option<usize> {
///         Some(count + 1)
///     }
/// }
///
/// quorate::params! {
///     pub struct Size {
///         /// Where the counter stops.
///         limit: usize = 3, in 1..=100;
///     }
/// }
///
/// fn main() -> std::process::ExitCode {
///     let build = |size: Size| {
///         Design::new(Counter { limit: size.limit }).eventually("full", |model, count| *count == model.limit)
///     };
///     quorate::cli::main(&[&model_entry("counter", build)])
/// }
/// ```
///
/// The model must have the same properties for all parameters. `docs/designs.md` has a larger example.
pub fn model_entry<Arguments, B: BuildDesign<Arguments>>(name: &'static str, build: B) -> impl Entry {
    let from_values = move |values: &[ParamValue], deviation_ixs: &[usize]| {
        let deviations = deviation_ixs.iter().fold(Deviations::none(), |all, ix| all.with(B::Deviation::ALL[*ix]));
        build.build(B::Params::from_values(values), deviations)
    };
    DesignEntry::new(name, B::Params::schema(), B::Deviation::CARDS, from_values)
}

/// The functions that [`model_entry`] accepts. `Arguments` only keeps their two forms apart.
#[diagnostic::on_unimplemented(
    message = "this is no function that builds a design",
    label = "expected `|size: Size| Design::new(model)`, or `|size: Size, bugs: Deviations<Bug>| Design::new(model)`",
    note = "the states of the model need `Clone`, `Debug`, `PartialEq` and `Hash`, and its actions need `Debug`"
)]
pub trait BuildDesign<Arguments>: Send + Sync + 'static {
    #[doc(hidden)]
    type Params: Params;
    #[doc(hidden)]
    type Deviation: Deviation;
    #[doc(hidden)]
    type Model: DesignModel;

    #[doc(hidden)]
    fn build(&self, params: Self::Params, deviations: Deviations<Self::Deviation>) -> Design<Self::Model>;
}

impl<P: Params, R: IntoDesign, F: Fn(P) -> R + Send + Sync + 'static> BuildDesign<fn(P) -> R> for F {
    type Params = P;
    type Deviation = NoDeviation;
    type Model = R::Model;

    fn build(&self, params: P, _: Deviations<NoDeviation>) -> Design<R::Model> {
        self(params).into_design()
    }
}

impl<P: Params, D: Deviation, R: IntoDesign, F> BuildDesign<fn(P, D) -> R> for F
where
    F: Fn(P, Deviations<D>) -> R + Send + Sync + 'static,
{
    type Params = P;
    type Deviation = D;
    type Model = R::Model;

    fn build(&self, params: P, deviations: Deviations<D>) -> Design<R::Model> {
        self(params, deviations).into_design()
    }
}

/// What a function may return to [`model_entry`].
#[diagnostic::on_unimplemented(
    message = "`{Self}` is no design",
    label = "return `Design::new(model)`",
    note = "the states of the model need `Clone`, `Debug`, `PartialEq` and `Hash`, and its actions need `Debug`"
)]
pub trait IntoDesign {
    type Model: DesignModel;

    fn into_design(self) -> Design<Self::Model>;
}

impl<M: DesignModel> IntoDesign for Design<M> {
    type Model = M;

    fn into_design(self) -> Self {
        self
    }
}

/// A condition of a [`Design`] that is true if all its parts are. A counterexample quotes the first part that is false.
///
/// ```
/// let held = 2;
/// assert_eq!(quorate::all_of![held > 0, held < 2], Err("held < 2"));
/// ```
#[macro_export]
macro_rules! all_of {
    ($($part:expr),+ $(,)?) => {
        $(if let false = $part {
            ::core::result::Result::Err(::core::stringify!($part))
        } else)+ {
            ::core::result::Result::Ok(())
        }
    };
}
