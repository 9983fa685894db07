//! Enabled actions, and the reasons for disabled ones.

use quorate::__private::testing::{Options, options};
use quorate_core::system::StepKind;
use quorate_core::system::StepKind::{Crash, Deliver, Partition, Pause};

use super::relay::{CATALOGUE, instance, path};

fn after(kinds: &[StepKind]) -> Options {
    let instance = instance(3, 4);
    let system = CATALOGUE[0].build(&instance).unwrap();
    let path = path(&*system, kinds.iter().copied());
    options(&*system, path.states.last().unwrap(), &instance.environment)
}

fn reasons(options: &Options, kind: &str) -> Vec<String> {
    options.impossible.iter().filter(|one| one.kind == kind).map(|one| one.why.clone()).collect()
}

#[test]
fn enabled_actions_are_the_successors() {
    let options = after(&[]);
    let deliver = options.possible.iter().find(|one| one.kind == "deliver").unwrap();
    assert!(deliver.text.starts_with("member0 -> member1") && !deliver.fault);
    assert!(options.possible.iter().any(|one| one.kind == "crash" && one.fault));
    assert!(reasons(&options, "deliver").is_empty());
}

#[test]
fn disabled_actions_have_a_reason() {
    // The token is on its way to member1, which is the first to crash after member0.
    let down = after(&[Deliver, Deliver, Crash, Crash]);
    assert_eq!(reasons(&down, "deliver"), ["member0 is down: the message waits"]);
    assert!(reasons(&down, "crash").iter().all(|why| why == "Crash limit (2) reached"));
    let paused = after(&[Deliver, Deliver, Pause]);
    assert_eq!(reasons(&paused, "deliver"), ["member0 is paused: the message waits"]);
    assert_eq!(reasons(&paused, "timeout"), ["member0 is paused"]);
    let split = after(&[Partition]);
    let sides = reasons(&split, "deliver");
    assert!(sides.is_empty() || sides == ["member0 and member1 are on different sides of the partition"]);
    assert_eq!(reasons(&after(&[Partition, StepKind::Heal]), "partition"), ["Partition limit (1) reached"]);
}

#[test]
fn a_one_way_cut_blocks_its_own_direction() {
    let mut instance = instance(3, 4);
    instance.environment.partitions.links = Some(1);
    instance.environment.partitions.one_way = true;
    let system = CATALOGUE[0].build(&instance).unwrap();
    let blocked = |kinds: &[StepKind]| {
        let path = path(&*system, kinds.iter().copied());
        reasons(&options(&*system, path.states.last().unwrap(), &instance.environment), "deliver")
    };
    assert_eq!(blocked(&[Partition]), ["The link from member0 to member1 is cut"]);
    assert!(blocked(&[Deliver, Partition]).is_empty());
}
