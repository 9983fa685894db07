//! Builds the system of a check, and chooses its search.

use super::context::Context;
use crate::auto::Searches;
use crate::engine::Method;
use crate::run::checked::CheckConclusion;
use crate::spec::Expected;
use crate::system::{Explain, PropertyCard};

/// A check that is ready for its search.
pub(super) struct Built<'a> {
    /// With the reductions that the check asks for.
    pub(super) system: Box<dyn Explain>,
    pub(super) searches: Searches<'a>,
    /// By property.
    pub(super) expected: Vec<Expected>,
}

pub(super) fn build<'a>(context: &Context<'a>) -> Result<Built<'a>, CheckConclusion> {
    let Context { check, entry, .. } = *context;
    if let Some(option) = impossible_for_programs(context) {
        let sentence = format!("a check of programs cannot use {option}: its states are in one process and its server");
        return Err(CheckConclusion::Rejected(sentence));
    }
    let system = entry.build_reduced(&check.instance, check.reductions).map_err(CheckConclusion::Rejected)?;
    let method = method_of(context)?;
    let searches = Searches::new(entry, &check.instance).by(method);
    let searches = if context.policy.reduces_first { searches.reductions_first() } else { searches };
    let decidable = searches.decidable(&*system);
    let expected = |(property_ix, property): (usize, &PropertyCard)| match decidable.contains(property_ix) {
        true => check.expected(property),
        false => check.expected_of_unpreserved(property),
    };
    let expected = system.properties().iter().enumerate().map(expected).collect();
    Ok(Built { system, searches, expected })
}

fn method_of(context: &Context<'_>) -> Result<Method, CheckConclusion> {
    let Context { check, options, policy, checkpoints, hardware, .. } = context;
    let has_equipment = checkpoints.is_some() || hardware.disk.is_some() || hardware.link.is_some() || options.audit;
    match check.method.unwrap_or(policy.method) {
        Method::Auto if options.audit || check.needs_full_search() => Ok(Method::Full),
        Method::Auto => Ok(Method::Auto),
        method if has_equipment && method != Method::Full => Err(CheckConclusion::Rejected(format!(
            "the search `{}` cannot use checkpoints, a disk, workers or --rerun-handlers",
            method.word()
        ))),
        method => Ok(method),
    }
}

/// The option that a check of programs has and cannot use.
fn impossible_for_programs(context: &Context<'_>) -> Option<&'static str> {
    let Context { check, options, checkpoints, hardware, .. } = context;
    check.programs.as_ref()?;
    let used = [
        (hardware.link.is_some(), "workers"),
        (checkpoints.is_some(), "checkpoints"),
        (options.audit, "--rerun-handlers"),
        (!matches!(check.method, None | Some(Method::Auto | Method::Full)), "another search than `full`"),
    ];
    used.into_iter().find_map(|(is_used, option)| is_used.then_some(option))
}
