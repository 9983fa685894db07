//! No property of linearizability holds without an answer to judge.

use quorate::__private::testing::Session;
use quorate::exit::Exit;
use quorate::model::{Domain, ParamValue};
use quorate_core::cluster::Instance;
use quorate_core::system::{PropertyCard, PropertyKind, Vacuity};
use quorate_models::CATALOGUE;

fn is_about_linearizability(card: &PropertyCard) -> bool {
    card.kind == PropertyKind::Always && [&card.name, &card.about].iter().any(|text| text.contains("lineariz"))
}

/// Before a search, a system knows only its first history. "The history never changes" would not do as the reason,
/// because any other fact ends it.
#[test]
fn every_property_of_linearizability_counts_its_answers() {
    let mut count = 0;
    for entry in CATALOGUE.iter().filter(|entry| entry.properties().iter().any(is_about_linearizability)) {
        let first = crate::library::manifest(*entry).checks.swap_remove(0).instance.to_instance();
        let flags = entry.parameters().into_iter().filter(|one| matches!(one.domain, Domain::Flag { .. }));
        let flipped = flags.flat_map(|flag| [true, false].map(|value| (flag.name, value))).map(|(name, value)| {
            let mut instance = first.clone();
            instance.params.insert(name.to_owned(), ParamValue::Flag(value));
            instance
        });
        for instance in flipped.chain([first.clone()]).collect::<Vec<Instance>>() {
            // Some flags exclude each other.
            let Ok(system) = entry.build(&instance) else { continue };
            for (ix, card) in system.properties().iter().enumerate().filter(|(_, card)| is_about_linearizability(card))
            {
                let reason = system.internals().conditions.vacuity(ix);
                let is_counted = matches!(reason, Some(Vacuity::NoCallReturns | Vacuity::Inapplicable));
                assert!(is_counted, "{} of {instance:?}: {reason:?}", card.name);
                count += 1;
            }
        }
    }
    assert!(count >= 10, "only {count} properties were found");
}

#[test]
fn replies_of_a_lock_are_tested_only_if_they_are_recorded() {
    let check = |options: &str| {
        let (mut out, mut err) = (Vec::new(), Vec::new());
        let command = format!("check {options} --property linearizable --search full");
        let exit = Session::new(CATALOGUE).run(command.split(' '), &mut out, &mut err);
        (exit, String::from_utf8([out, err].concat()).unwrap())
    };
    for lock in ["redis-lock --deviation nil-is-released -p release=transaction", "etcd-lock", "redis-failover"] {
        let (exit, text) = check(&format!("{lock} -p answers=false"));
        assert!(exit == Exit::Undecided && text.contains("not tested: linearizable needs -p answers=true"), "{text}");
        let (exit, text) = check(&format!("{lock} -p answers=true"));
        assert!(matches!(exit, Exit::Expected | Exit::Differs) && !text.contains("not tested"), "{text}");
    }
}
