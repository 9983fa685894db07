//! The former names of methods in the traits of [`system`](crate::system).
//!
//! Programs both implement and call them. So by default a method [defers](defer) to its former name, and the systems of
//! this crate implement the former name with the new one.

/// In the default body of a method: returns the result of the method with the former name.
macro_rules! defer {
    ($this:ident.end_level($distinct:ident)) => { $crate::compat::defer!(@ $this.take_stock($distinct)) };
    ($this:ident.audit()) => { $crate::compat::defer!(@ $this.complaints()) };
    ($this:ident.save_tables()) => { $crate::compat::defer!(@ $this.put_away()) };
    ($this:ident.restore_tables($saved:ident)) => { $crate::compat::defer!(@ $this.take_back($saved)) };
    ($this:ident.can_restore_tables($saved:ident)) => { $crate::compat::defer!(@ $this.can_take_back($saved)) };
    ($this:ident.second_search()) => { $crate::compat::defer!(@ $this.future()) };
    (@ $call:expr) => {
        // The condition keeps the rest of the body from being reported as unreachable.
        #[allow(deprecated)]
        if true {
            return $call;
        }
    };
}

/// The methods with former names, for the definition of a trait or for an implementation.
macro_rules! former_methods {
    (trait TransitionSystem) => {
        /// The former name of [`end_level`](Self::end_level).
        #[deprecated(note = "use `end_level`")]
        fn take_stock(&self, distinct: u64) {}

        /// The former name of [`audit`](Self::audit).
        #[deprecated(note = "use `audit`")]
        fn complaints(&self) -> Vec<String> {
            Vec::new()
        }

        /// The former name of [`save_tables`](Self::save_tables).
        #[deprecated(note = "use `save_tables`")]
        fn put_away(&self) -> Option<Vec<u32>> {
            None
        }

        /// The former name of [`restore_tables`](Self::restore_tables).
        ///
        /// # Errors
        /// If the data does not match this system.
        #[deprecated(note = "use `restore_tables`")]
        fn take_back(&self, saved: &[u32]) -> Result<(), String> {
            Err("this model does not support checkpoints".to_owned())
        }

        /// The former name of [`can_restore_tables`](Self::can_restore_tables).
        #[deprecated(note = "use `can_restore_tables`")]
        fn can_take_back(&self, saved: &[u32]) -> bool {
            true
        }
    };
    (trait Explain) => {
        /// The former name of [`second_search`](Self::second_search).
        #[deprecated(note = "use `second_search`")]
        fn future(&self) -> Option<Box<dyn SecondSearch + '_>> {
            None
        }
    };
    (trait SecondSearch) => {
        /// No search calls this.
        #[deprecated(note = "there is only one second search, and `systems` must make it exact")]
        fn refine(&self, state: &[Word]) -> bool {
            false
        }
    };
    // An implementation must have the new method of each former one, or the two call each other forever.
    (impl checkpoints) => {
        fn put_away(&self) -> Option<Vec<u32>> {
            self.save_tables()
        }

        fn take_back(&self, saved: &[u32]) -> Result<(), String> {
            self.restore_tables(saved)
        }
    };
    (impl TransitionSystem) => {
        $crate::compat::former_methods!(impl checkpoints);

        fn take_stock(&self, distinct: u64) {
            self.end_level(distinct);
        }

        fn complaints(&self) -> Vec<String> {
            self.audit()
        }

        fn can_take_back(&self, saved: &[u32]) -> bool {
            self.can_restore_tables(saved)
        }
    };
    (impl Explain) => {
        fn future(&self) -> Option<Box<dyn $crate::system::SecondSearch + '_>> {
            self.second_search()
        }
    };
}

pub(crate) use {defer, former_methods};
