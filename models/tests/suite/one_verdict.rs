//! The searches that tests call give the verdicts of `check`. `python/tests/test_one_verdict.py` has that law for the commands.

use quorate::__private::testing;
use quorate::__private::testing::{Job, Loader, Runner, Source};
use quorate::cluster::Entry;
use quorate_core::auto::Searches;
use quorate_core::engine::Silent;
use quorate_test_support::search::{explore, explore_by};
use quorate_test_support::{everything, root};

mod nightly {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn no_function_takes_a_discarded_run_for_a_proof() {
        quorate::external::register_stores(quorate_stores::python::answer);
        let models = [
            ("tick_strict_ms.py", "violated"),
            ("deadline_spin.py", "violated"),
            ("refine_start_mutex.py", "violated"),
            ("horizon_goal.py", "undecided"),
            ("lease_margin.py", "undecided"),
            ("assume_possible.py", "holds"),
        ];
        for (name, expected) in models {
            let folder = tempfile::tempdir().unwrap();
            let file = folder.path().join(name);
            std::fs::copy(root().join("python/tests/cuts").join(name), &file).unwrap();
            let text = format!("protocol = '{name}'\n[[check]]\nname = 'plain'\n");
            std::fs::write(folder.path().join("spec.toml"), &text).unwrap();
            let entry = Loader::default().load(&file).unwrap().entry().unwrap();
            let check = testing::parse(Source::file("spec.toml".to_owned(), text), &[&entry]).unwrap().checks.remove(0);

            let system = || entry.build(&check.instance).unwrap();
            let explorations = [
                explore(&*system(), &everything(1), &Silent),
                explore_by(Searches::new(&entry, &check.instance), &*system(), &everything(1), &Silent).unwrap(),
                (*Runner::default().check_one(&Job::of(check.clone(), &entry), &Silent).outcome().unwrap().decisions)
                    .clone(),
            ];
            assert_eq!(
                explorations.map(|it| it.verdict(0, entry.properties()[0].kind).word()),
                [expected; 3],
                "{name}"
            );

            let asserted = std::panic::catch_unwind(|| {
                quorate::__private::macros::assert_spec(folder.path().to_str().unwrap(), "spec.toml", &[], &[]);
            });
            assert_eq!(asserted.is_ok(), expected == "holds", "{name}");
        }
    }
}
