//! Quantities of a run, for estimates: rounds until convergence, messages sent, blocks reverted.
//!
//! An observable is read from the last state of a run, or summed over its steps. It is not part of the state, and
//! properties cannot read it.

use std::fmt;

use quorate_system::system::{ObservableCard, ObservableKind};

use super::{Observable, Protocol, Reading, Step, World};

/// An observable without its reading.
#[must_use = "add a reading with `at_end`, `per_step` or `happens`"]
pub struct Measure {
    name: String,
    about: String,
}

impl Measure {
    /// A quantity, with its name in kebab case, its meaning and its unit.
    pub fn new(name: &str, about: &str) -> Self {
        Self { name: name.to_owned(), about: about.to_owned() }
    }

    /// A quantity, read in the last state of a run.
    pub fn at_end<P: Protocol>(self, read: impl Fn(&P, &World<'_, P>) -> f64 + Send + Sync + 'static) -> Observable<P> {
        Observable { card: self.card(ObservableKind::Number), reading: Reading::AtEnd(Box::new(read)) }
    }

    /// A quantity that is summed over the steps of all nodes. The reading must depend on the step alone: it is
    /// evaluated once for each distinct node state and event.
    pub fn per_step<P: Protocol>(
        self,
        read: impl Fn(&P, &Step<'_, P::Actor>) -> f64 + Send + Sync + 'static,
    ) -> Observable<P> {
        Observable { card: self.card(ObservableKind::Number), reading: Reading::PerStep(Box::new(read)) }
    }

    /// A condition on the last state of a run. Its probability is estimated.
    pub fn happens<P: Protocol>(
        self,
        read: impl Fn(&P, &World<'_, P>) -> bool + Send + Sync + 'static,
    ) -> Observable<P> {
        let read = move |protocol: &P, world: &World<'_, P>| f64::from(u8::from(read(protocol, world)));
        Observable { card: self.card(ObservableKind::Flag), reading: Reading::AtEnd(Box::new(read)) }
    }

    fn card(self, kind: ObservableKind) -> ObservableCard {
        ObservableCard { name: self.name, about: self.about, kind }
    }
}

impl<P: Protocol> fmt::Debug for Observable<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Observable").field("card", &self.card).finish_non_exhaustive()
    }
}
