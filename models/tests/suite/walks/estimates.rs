//! What estimates say of properties that walks cannot evaluate.

use quorate::__private::testing::Session;
use quorate::exit::Exit;
use quorate_models::CATALOGUE;
use quorate_test_support::root;

#[test]
fn a_property_that_was_not_evaluated_has_no_probability() {
    let session = Session { folder: root(), ..Session::new(CATALOGUE) };
    let (mut out, mut err) = (Vec::new(), Vec::new());
    let args = ["simulate", "abd", "--walks", "30", "--estimate", "answered", "--estimate", "linearizable"];
    assert_eq!(session.run(args, &mut out, &mut err), Exit::Undecided, "a witness is rare");
    let out = String::from_utf8(out).unwrap();
    assert!(out.contains("answered: not evaluated"), "{out}");
    assert!(out.contains("linearizable: probability 0 "), "{out}");
}
