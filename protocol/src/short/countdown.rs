//! Finds the fields of a role that keep times.
//!
//! The macro sees only the name of a field's type, so it lets the compiler decide. `Field::<Redis>::count_down` is the
//! inherent function, because `Redis` implements [`CountDown`]. `Field::<u8>::count_down` falls back to [`Timeless`].

use std::marker::PhantomData;

use quorate_cluster::model::{CountDown, Countdown};

/// A field with the type `T`.
#[doc(hidden)]
pub struct Field<T>(PhantomData<T>);

impl<T: CountDown> Field<T> {
    pub const COUNTDOWN: Countdown = T::COUNTDOWN;

    pub fn count_down(value: &mut T, ms: u32) {
        value.count_down(ms);
    }
}

/// A field that keeps no times.
#[doc(hidden)]
pub trait Timeless<T> {
    const COUNTDOWN: Countdown = Countdown::Never;

    fn count_down(_: &mut T, _: u32) {}
}

impl<T> Timeless<T> for Field<T> {}
