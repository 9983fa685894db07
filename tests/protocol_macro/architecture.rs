//! The check that ARCHITECTURE.md follows has the states and the report that the page shows.

use quorate::model::{Budget, Environment, ParamValue};
use quorate_core::cluster::Instance;
use quorate_core::system::Successors;

use crate::counter::CATALOGUE;
use crate::run;

const PAGE: &str = include_str!("../../ARCHITECTURE.md");

#[test]
fn the_page_has_every_step_of_the_check() {
    let mut environment = Environment::default();
    environment.loss.total = Budget::AtMost(1);
    let params = [("clients".to_owned(), ParamValue::Count(1))].into_iter().collect();
    let instance = Instance { protocol: "counter".to_owned(), params, deviations: Vec::new(), environment };
    let system = CATALOGUE[0].build(&instance).unwrap();

    let mut table = String::from("| state | step | next state |\n|---|---|---|\n");
    let mut states = system.initial();
    let mut successors = Successors::default();
    let mut expanded_count = 0;
    while let Some(state) = states.get(expanded_count).cloned() {
        expanded_count += 1;
        system.successors(&state, &mut successors);
        if successors.is_empty() {
            table += &format!("| `{state:?}` | none | |\n");
        }
        for (index, successor) in successors.iter().enumerate() {
            let mut next = state.clone();
            successor.apply(&mut next);
            table += &format!("| `{state:?}` | {} | `{next:?}` |\n", system.action(&state, index));
            if !states.contains(&next) {
                states.push(next);
            }
        }
    }
    assert!(PAGE.contains(&format!("{table}\n")), "{table}");
}

#[test]
fn the_page_has_the_report_of_the_check() {
    let (_, example) = PAGE.split_once("## One check").unwrap();
    let blocks = Vec::from_iter(example.split("```text\n").skip(1).map(|block| block.split("```").next().unwrap()));
    let printed = run(CATALOGUE[0], blocks[0].trim().strip_prefix("counter ").unwrap());
    for part in blocks[1].split("…\n") {
        assert!(printed.contains(part), "{part}\n{printed}");
    }
}
