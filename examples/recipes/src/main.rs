//! Small protocols that show the parts of `protocol!`. `examples/recipes/README.md` lists them.

mod actors;
mod lease;
mod lock;
mod refinement;
mod register;
mod retry;
mod store;
mod vote;

quorate::main!(
    actors::Echo,
    lease::Lease,
    lock::Lock,
    register::Register,
    retry::Retry,
    store::Shared,
    vote::Vote,
    refinement::commit::TwoPhase,
    refinement::paxos::Paxos,
    refinement::fence::Fenced
);

#[test]
fn the_recipes_meet_their_specs() {
    quorate::assert_spec!("specs", CATALOGUE);
}

#[test]
fn steps_on_a_store_read_as_its_commands_without_labels() {
    let mut out = Vec::new();
    quorate::cli::run(CATALOGUE, ["check", "shared"], &mut out, &mut Vec::new());
    let report = String::from_utf8_lossy(&out);
    for text in ["SET lock client0 NX PX 30", "lock = client1", "lock expires", "deletes lock"] {
        assert!(report.contains(text), "no `{text}` in {report}");
    }
}
