//! How does a system wrap another one without forgetting a method?
//!
//! Most released methods have a default that means "nothing was left out". A wrapper that forgot `confirm` would compile,
//! and would accept an unsound reduction. So each wrapper denies `clippy::missing_trait_methods`, which makes it list every
//! method, and forwards the groups that it does not change. A system that only begins elsewhere has this form:
//!
//! ```text
//! #[deny(clippy::missing_trait_methods)]
//! impl TransitionSystem for Later<'_> {
//!     forward_group!(inner: tables);
//!     forward_group!(inner: steps);
//!     fn initial(&self) -> Vec<Box<[Word]>> { .. }
//!     // and `findings`, `asks` and `confirm_path`
//! }
//! ```
//!
//! The internal jobs need no list here: one accessor passes on all of them. These methods are in no group, because they
//! depend on which runs the wrapper has: `initial`, `findings`, `asks`, `confirm_path`, `second_search` and
//! `report_internals`.

/// Defines methods that call the method of the same name on `$to`, in which `$this` stands for `self`.
///
/// `forward! { |this| this.inner; fn calls(&self) -> u64; }` defines `calls` as `self.inner.calls()`.
macro_rules! forward {
    (|$this:ident| $to:expr; $(fn $name:ident(&self $(, $arg:ident: $type:ty)*) $(-> $result:ty)?;)*) => {
        $(fn $name(&self $(, $arg: $type)*) $(-> $result)? {
            let $this = self;
            $to.$name($($arg),*)
        })*
    };
}

/// Forwards a group of methods to a field. The caller imports `system`, `Word` and `PropertySet`.
macro_rules! forward_group {
    // The methods of `TransitionSystem` that depend on neither the initial states nor the steps.
    ($field:ident: tables) => {
        system::forward! { |this| this.$field;
            fn word_count(&self) -> usize;
            fn properties(&self) -> &[system::PropertyCard];
            fn step_findings(&self, before: &[Word], after: &[Word], open: PropertySet) -> PropertySet;
            fn is_exempt(&self, state: &[Word], property_ix: usize) -> bool;
            fn panics(&self, state: &[Word], property_ix: usize) -> bool;
            fn is_idle(&self, before: &[Word], after: &[Word]) -> bool;
            fn preserves(&self, property_ix: usize) -> bool;
            fn is_quotient(&self) -> bool;
            fn represent(&self, state: &mut [Word]);
            fn end_level(&self, distinct: u64);
            fn confirm(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> Result<bool, String>;
            fn observation(&self) -> Option<system::Observation>;
            fn calls(&self) -> u64;
            fn learned(&self) -> u64;
            fn represents_by_content(&self) -> bool;
            fn fingerprint(&self) -> Option<u64>;
            fn vacuity(&self, property_ix: usize) -> Option<system::Vacuity>;
            fn census(&self, complete: Option<u64>) -> Option<system::Census>;
            fn oversights(&self, is_complete: bool) -> Vec<system::Oversight>;
            fn audit(&self) -> Vec<String>;
            fn save_tables(&self) -> Option<Vec<u32>>;
            fn restore_tables(&self, saved: &[u32]) -> Result<(), String>;
            fn can_restore_tables(&self, saved: &[u32]) -> bool;
            fn table_bytes(&self) -> usize;
        }
    };
    // The steps and their fairness. The internals are here, because they compute steps too: in batches, or by node.
    ($field:ident: steps) => {
        system::forward! { |this| this.$field;
            fn successors(&self, state: &[Word], out: &mut system::Successors);
            fn labelled(&self, state: &[Word], out: &mut system::Successors, labels: &mut Vec<system::Label>);
            fn fair_instances(&self, state: &[Word], out: &mut system::FairInstances);
            fn may_idle(&self, state: &[Word]) -> bool;
            fn can_stall(&self) -> bool;
            fn is_urgent(&self, state: &[Word]) -> bool;
            fn internals(&self) -> system::SearchInternals<'_>;
        }
    };
    // The methods of `Explain` that describe single states and steps.
    ($field:ident: explanations) => {
        system::forward! { |this| this.$field;
            fn action(&self, state: &[Word], index: usize) -> system::Action;
            fn snapshot(&self, state: &[Word]) -> system::Snapshot;
            fn evidence(&self, state: &[Word], property: usize) -> Option<system::Evidence>;
            fn step_evidence(&self, before: &[Word], after: &[Word], property: usize) -> Option<system::Evidence>;
            fn linearization(&self, state: &[Word]) -> Option<system::Linearization>;
            fn observables(&self) -> &[system::ObservableCard];
            fn measured(&self, state: &[Word], index: usize, observable: usize) -> f64;
            fn measured_at_end(&self, state: &[Word], observable: usize) -> f64;
        }
    };
}

pub(crate) use {forward, forward_group};
