//! The protocols of `docs/recipes.md`.

mod actors;
mod lease;
mod lock;
mod register;
mod retry;
mod vote;

quorate::main!(actors::Echo, lease::Lease, lock::Lock, register::Register, retry::Retry, vote::Vote);

#[test]
fn the_recipes_meet_their_specs() {
    quorate::assert_spec!("specs", CATALOGUE);
}
