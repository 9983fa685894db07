//! Macros for a system that wraps another one.
//!
//! Most methods of a system have a default that means "nothing was left out". A wrapper that forgets one would compile,
//! and give wrong verdicts. So each wrapper denies `clippy::missing_trait_methods`, and forwards the groups of methods
//! that it does not change.

/// Methods that call the same method of `$to`, in which `$this` stands for `self`.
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
    // What depends on neither the start nor the steps.
    ($field:ident: tables) => {
        $crate::compat::former_methods!(impl TransitionSystem);
        system::forward! { |this| this.$field;
            fn word_count(&self) -> usize;
            fn condition_verifier(&self) -> Option<Box<dyn system::ConditionVerifier + '_>>;
            fn symmetry_verifier(&self, preserved: system::Preserved) -> Option<Box<dyn system::SymmetryVerifier + '_>>;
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
            fn confirm_so_far(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> bool;
            fn has_sound_paths(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> bool;
            fn observation(&self) -> Option<system::Observation>;
            fn calls(&self) -> u64;
            fn shortcuts(&self) -> system::Shortcuts;
            fn code_work(&self) -> u64;
            fn condition_work(&self) -> u64;
            fn step_work(&self) -> u64;
            fn learned(&self) -> u64;
            fn represents_by_content(&self) -> bool;
            fn fingerprint(&self) -> Option<u64>;
            fn hashed_calls(&self) -> Vec<(u64, u64)>;
            fn vacuity(&self, property_ix: usize) -> Option<system::Vacuity>;
            fn census(&self, complete: Option<u64>) -> Option<system::Census>;
            fn oversights(&self, is_complete: bool) -> Vec<system::Oversight>;
            fn unused(&self) -> Vec<system::Oversight>;
            fn audit(&self) -> Vec<String>;
            fn save_tables(&self) -> Option<Vec<u32>>;
            fn restore_tables(&self, saved: &[u32]) -> Result<(), String>;
            fn can_restore_tables(&self, saved: &[u32]) -> bool;
            fn table_bytes(&self) -> usize;
            fn is_restored_exactly(&self) -> bool;
        }
    };
    // The steps and their fairness.
    ($field:ident: steps) => {
        system::forward! { |this| this.$field;
            fn successors(&self, state: &[Word], out: &mut system::Successors);
            fn expand_batch(&self, batch: &mut system::Batch) -> bool;
            fn labelled(&self, state: &[Word], out: &mut system::Successors, labels: &mut Vec<system::Label>);
            fn features(&self) -> Vec<system::Feature>;
            fn nodes(&self) -> Option<Box<dyn system::NodeSystem + '_>>;
            fn star(&self, hubs: &[usize]) -> Option<Box<dyn system::StarSystem + '_>>;
            fn fair_instances(&self, state: &[Word], out: &mut system::FairInstances);
            fn timer_claims(&self, state: &[Word]) -> system::TimerClaims;
            fn may_idle(&self, state: &[Word]) -> bool;
            fn can_stall(&self) -> bool;
            fn is_urgent(&self, state: &[Word]) -> bool;
        }
    };
    // For a view with other runs: the systems that the wrapped one leads to would not have them.
    (no other systems) => {
        fn second_search(&self) -> Option<Box<dyn system::SecondSearch + '_>> {
            None
        }

        fn with_former_names(&self) -> Vec<Box<dyn system::Explain>> {
            Vec::new()
        }

        fn cluster(&self) -> Option<&dyn std::any::Any> {
            None
        }
    };
    // All of `Explain` that is about single states and steps.
    ($field:ident: explanations) => {
        $crate::compat::former_methods!(impl Explain);
        system::forward! { |this| this.$field;
            fn action(&self, state: &[Word], index: usize) -> system::Action;
            fn snapshot(&self, state: &[Word]) -> system::Snapshot;
            fn evidence(&self, state: &[Word], property: usize) -> Option<system::Evidence>;
            fn step_evidence(&self, before: &[Word], after: &[Word], property: usize) -> Option<system::Evidence>;
            fn breakdown(&self, before: Option<&[Word]>, state: &[Word], property: usize) -> Option<system::Breakdown>;
            fn has_failed_node(&self, state: &[Word]) -> bool;
            fn refusal(&self) -> Option<$crate::refusal::Refusal>;
            fn omissions(&self, is_complete: bool) -> system::Omissions;
            fn linearization(&self, state: &[Word]) -> Option<system::Linearization>;
            fn declarations(&self) -> Option<&dyn system::Declarations>;
            fn labeller(&self) -> Option<Box<dyn system::Labeller + '_>>;
            fn observables(&self) -> &[system::ObservableCard];
            fn measured(&self, state: &[Word], index: usize, observable: usize) -> f64;
            fn measured_at_end(&self, state: &[Word], observable: usize) -> f64;
            fn former_action(&self, state: &[Word], index: usize) -> Option<system::Action>;
            fn former_snapshot(&self, state: &[Word]) -> Option<system::Snapshot>;
        }
    };
}

pub(crate) use {forward, forward_group};
