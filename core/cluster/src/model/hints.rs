//! What a protocol says about the options of a check.

/// Which properties an instance does not test, and what to expect of the defaults. See
/// [`Protocol::hints`](super::Protocol::hints).
///
/// Options are written as on the command line. Quorate only prints them, and evaluates every property all the same, so
/// a wrong hint never hides a violation.
///
/// ```
/// # use quorate::model::Hints;
/// # let leases = 0;
/// let hints = Hints::default().off_unless(leases > 0, &["lease-exclusive"], "-p leases=1");
/// assert_eq!(hints.options_for("lease-exclusive"), Some("-p leases=1"));
/// ```
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct Hints {
    /// Properties, with the options that test them.
    off: Vec<(&'static [&'static str], &'static str)>,
    caution: Option<Caution>,
    idealisations: Vec<Idealisation>,
    secondary: &'static [&'static str],
    progress_premises: Vec<ProgressPremise>,
    /// Properties, with a condition of theirs that the faults of this instance can make false.
    conditions: Vec<(&'static [&'static str], &'static str)>,
    unused_parameters: Vec<&'static str>,
    has_no_recovery: bool,
    has_outside_receivers: bool,
}

/// A bound of the model, or the absence of a fault, on which a property about progress rests.
#[derive(Clone, Copy, Debug)]
pub struct ProgressPremise {
    /// The name of the property.
    pub property: &'static str,
    /// It follows "assumes that".
    pub premise: &'static str,
    /// A whole command line, because it may take another model to lift a bound.
    pub command: &'static str,
}

/// A known failure that a parameter can assume away, as [`Hints::assumes_if`] declares it.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Idealisation {
    /// What the parameter assumes.
    pub premise: &'static str,
    /// The options of a check that shows the failure.
    pub options: &'static str,
}

/// Why a check without options does not pass.
#[derive(Clone, Copy, Debug)]
pub enum Caution {
    /// It finds a violation.
    Violated {
        /// Why the protocol has it.
        reason: &'static str,
        /// The options with which the check passes, if there are any.
        remedy: Option<&'static str>,
    },
    /// It has too many states.
    Large {
        /// The options of a smaller check.
        remedy: &'static str,
    },
}

impl Hints {
    /// Declares that some properties are about a feature or a fault, and whether that is on. `options` turn it on.
    pub fn off_unless(mut self, is_on: bool, properties: &'static [&'static str], options: &'static str) -> Self {
        self.off.extend((!is_on).then_some((properties, options)));
        self
    }

    /// Declares that a parameter assumes a known failure away, and whether it does in this instance. A check that holds
    /// then says so. `premise` follows "holds if", as in "no live node is suspected". `options` are those of a check that
    /// shows the failure.
    pub fn assumes_if(mut self, is_assumed: bool, premise: &'static str, options: &'static str) -> Self {
        self.idealisations.extend(is_assumed.then_some(Idealisation { premise, options }));
        self
    }

    /// Declares why a check without options is violated, and the options under which it holds, if there are any.
    pub fn violated_by_default(self, reason: &'static str, remedy: Option<&'static str>) -> Self {
        Self { caution: Some(Caution::Violated { reason, remedy }), ..self }
    }

    /// Declares that a check without options takes long, and the options of a quick one.
    pub fn large_by_default(self, remedy: &'static str) -> Self {
        Self { caution: Some(Caution::Large { remedy }), ..self }
    }

    /// Declares the properties whose violation does not show the harm, such as inner invariants. Reports lead with others.
    pub fn secondary(self, properties: &'static [&'static str]) -> Self {
        Self { secondary: properties, ..self }
    }

    /// Declares that a property about progress rests on a bound of the model, or on the absence of a fault.
    pub fn progress_assumes(self, property: &'static str, premise: &'static str, command: &'static str) -> Self {
        self.progress_assumes_if(true, &[property], premise, command)
    }

    /// Declares a [`ProgressPremise`] of several properties, and whether this instance has it.
    pub fn progress_assumes_if(
        mut self,
        is_assumed: bool,
        properties: &[&'static str],
        premise: &'static str,
        command: &'static str,
    ) -> Self {
        if is_assumed {
            self.progress_premises.extend(properties.iter().map(|&property| ProgressPremise {
                property,
                premise,
                command,
            }));
        }
        self
    }

    /// Declares that some properties promise nothing unless a condition is true, and whether the faults of this instance
    /// can make it false. `condition` follows "only if", as in "a majority is up".
    pub fn conditional(
        mut self,
        can_be_false: bool,
        properties: &'static [&'static str],
        condition: &'static str,
    ) -> Self {
        self.conditions.extend(can_be_false.then_some((properties, condition)));
        self
    }

    /// Declares that some parameters belong to a feature, and whether that is on. Headings leave out the others.
    pub fn unused_unless(mut self, is_on: bool, parameters: &[&'static str]) -> Self {
        if !is_on {
            self.unused_parameters.extend(parameters);
        }
        self
    }

    /// The [condition](Self::conditional) of a property, if it can be false.
    pub fn condition_of(&self, property: &str) -> Option<&'static str> {
        self.conditions.iter().find(|(properties, _)| properties.contains(&property)).map(|(_, condition)| *condition)
    }

    /// Whether a parameter has no effect on this instance.
    pub fn is_unused(&self, parameter: &str) -> bool {
        self.unused_parameters.contains(&parameter)
    }

    /// Declares that a crashed node never takes part again, so that progress does not rest on its restart.
    pub fn without_recovery(self) -> Self {
        Self { has_no_recovery: true, ..self }
    }

    /// Declares that nodes send to ids outside the roster on purpose, such as answers that only the history records.
    pub fn with_outside_receivers(self) -> Self {
        Self { has_outside_receivers: true, ..self }
    }

    /// See [`with_outside_receivers`](Self::with_outside_receivers).
    pub fn has_outside_receivers(&self) -> bool {
        self.has_outside_receivers
    }

    /// Whether a property is [secondary](Self::secondary).
    pub fn is_secondary(&self, property: &str) -> bool {
        self.secondary.contains(&property)
    }

    /// What the properties about progress [assume](Self::progress_assumes).
    pub fn progress_premises(&self) -> &[ProgressPremise] {
        &self.progress_premises
    }

    /// Whether a crashed node takes part again. See [`without_recovery`](Self::without_recovery).
    pub fn has_recovery(&self) -> bool {
        !self.has_no_recovery
    }

    /// The options that test a property, if it is off.
    pub fn options_for(&self, property: &str) -> Option<&'static str> {
        self.off.iter().find(|(properties, _)| properties.contains(&property)).map(|(_, options)| *options)
    }

    /// The known failures that the instance [assumes away](Self::assumes_if).
    pub fn idealisations(&self) -> &[Idealisation] {
        &self.idealisations
    }

    /// Why a check without options does not pass, if it does not.
    pub fn caution(&self) -> Option<Caution> {
        self.caution
    }
}
