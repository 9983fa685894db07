//! Methods of systems that have a new name work under the former one, for callers and for implementations.

#![allow(deprecated)]

use std::sync::atomic::{AtomicU64, Ordering};

use quorate::cluster::Instance;
use quorate::engine::{Settings, Silent, explore};
use quorate::system::{PropertyCard, PropertySet, Successors, TransitionSystem, Word};

use crate::turnstile::CATALOGUE;

/// It implements only the former names.
#[derive(Default)]
struct Released(AtomicU64);

impl TransitionSystem for Released {
    fn word_count(&self) -> usize {
        0
    }

    fn initial(&self) -> Vec<Box<[Word]>> {
        Vec::new()
    }

    fn successors(&self, _: &[Word], _: &mut Successors) {}

    fn properties(&self) -> &[PropertyCard] {
        &[]
    }

    fn findings(&self, _: &[Word], _: PropertySet) -> PropertySet {
        PropertySet::EMPTY
    }

    fn take_stock(&self, distinct: u64) {
        self.0.store(distinct, Ordering::Relaxed);
    }

    fn complaints(&self) -> Vec<String> {
        vec!["wrong".to_owned()]
    }

    fn put_away(&self) -> Option<Vec<u32>> {
        Some(vec![7])
    }

    fn take_back(&self, _: &[u32]) -> Result<(), String> {
        Ok(())
    }

    fn can_take_back(&self, _: &[u32]) -> bool {
        false
    }
}

#[test]
fn searches_reach_an_implementation_with_the_former_names() {
    let system = Released::default();
    system.end_level(3);
    assert_eq!(system.0.load(Ordering::Relaxed), 3);
    assert_eq!((system.audit(), system.save_tables()), (vec!["wrong".to_owned()], Some(vec![7])));
    assert_eq!((system.restore_tables(&[]), system.can_restore_tables(&[])), (Ok(()), false));
}

#[test]
fn a_cluster_answers_to_the_former_names() {
    let (params, deviations, environment) = Default::default();
    let instance = Instance { protocol: "turnstile".to_owned(), params, deviations, environment };
    let [first, later] = [(); 2].map(|()| CATALOGUE[0].build(&instance).unwrap());
    explore(&*first, &Settings::default(), &Silent);
    let saved = first.put_away().unwrap();
    assert!(later.can_take_back(&saved) && later.take_back(&saved).is_ok());
    assert_eq!(first.future().is_some(), first.second_search().is_some());
}
