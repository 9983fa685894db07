//! What `deny` and `allow` say in the profiles, the spec and the options of a check.

use serde::{Deserialize, Serialize};

use super::kind::{Kind, Level};

/// A name after `deny` or `allow`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Selector {
    Warnings,
    One(Kind),
}

impl Selector {
    /// Each with its name.
    pub(crate) fn all() -> Vec<(&'static str, Self)> {
        let kinds = Kind::ALL.iter().map(|kind| (kind.name(), Self::One(*kind)));
        [("warnings", Self::Warnings)].into_iter().chain(kinds).collect()
    }

    fn covers(self, kind: Kind) -> bool {
        match self {
            Self::Warnings => kind.level() == Level::Warning,
            Self::One(one) => one == kind,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Rule {
    Allow(Selector),
    Deny(Selector),
}

/// The level of each kind of caveat in one check.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Levels {
    /// The strongest is last.
    rules: Vec<Rule>,
    /// What the spec allows, with the reason. No rule overrides that, or CI could not deny all other cases.
    exceptions: Vec<(Selector, String)>,
}

impl Levels {
    /// The rules of one source. A name beats `warnings`, and otherwise `deny` beats `allow`.
    pub(crate) fn new(denied: &[Selector], allowed: &[Selector]) -> Self {
        let all = allowed.iter().copied().map(Rule::Allow).chain(denied.iter().copied().map(Rule::Deny));
        let (general, named): (Vec<_>, Vec<_>) =
            all.partition(|(Rule::Allow(selector) | Rule::Deny(selector))| *selector == Selector::Warnings);
        Self { rules: [general, named].concat(), exceptions: Vec::new() }
    }

    pub(crate) fn except(self, exceptions: Vec<(Selector, String)>) -> Self {
        Self { exceptions, ..self }
    }

    /// These, overridden by those of a stronger source.
    pub(crate) fn then(mut self, stronger: &Self) -> Self {
        self.rules.extend(&stronger.rules);
        self.exceptions.extend_from_slice(&stronger.exceptions);
        self
    }

    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Why the spec allows this kind, if it does.
    pub(crate) fn reason(&self, kind: Kind) -> Option<&str> {
        self.exceptions.iter().rfind(|(selector, _)| selector.covers(kind)).map(|(_, reason)| reason.as_str())
    }

    pub(crate) fn allows(&self, kind: Kind) -> bool {
        self.of(kind) == Level::Detail
    }

    pub(crate) fn of(&self, kind: Kind) -> Level {
        let rules = self.rules.iter().filter(|(Rule::Allow(selector) | Rule::Deny(selector))| selector.covers(kind));
        let deciding = rules.reduce(|weaker, stronger| match (weaker, stronger) {
            // What is allowed by name is no longer a warning.
            (Rule::Allow(Selector::One(_)), Rule::Deny(Selector::Warnings)) => weaker,
            _ => stronger,
        });
        match deciding {
            _ if self.reason(kind).is_some() => Level::Detail,
            Some(Rule::Allow(_)) => Level::Detail,
            Some(Rule::Deny(_)) => Level::Error,
            None => kind.level(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALL: &[Selector] = &[Selector::Warnings];
    const NAMED: &[Selector] = &[Selector::One(Kind::NeverRan)];

    #[test]
    fn a_name_beats_warnings_within_one_source() {
        assert_eq!(Levels::new(ALL, NAMED).of(Kind::NeverRan), Level::Detail);
        assert_eq!(Levels::new(ALL, NAMED).of(Kind::NotTested), Level::Error);
        assert_eq!(Levels::new(ALL, NAMED).of(Kind::Assumes), Level::Note);
        assert_eq!(Levels::new(NAMED, ALL).of(Kind::NeverRan), Level::Error);
    }

    #[test]
    fn a_stronger_source_wins_but_not_over_a_reason() {
        let level = |weaker: Levels, stronger: Levels| weaker.then(&stronger).of(Kind::NeverRan);
        assert_eq!(level(Levels::new(NAMED, &[]), Levels::new(&[], ALL)), Level::Detail);
        assert_eq!(level(Levels::new(&[], NAMED), Levels::new(NAMED, &[])), Level::Error);
        assert_eq!(level(Levels::new(&[], NAMED), Levels::new(ALL, &[])), Level::Detail);
        let spec = Levels::default().except(vec![(NAMED[0], "for later".to_owned())]);
        assert_eq!(level(spec, Levels::new(NAMED, &[])), Level::Detail);
    }
}
