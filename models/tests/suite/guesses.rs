//! Users need not know a name: a wrong command prints the right one, and `list` finds things by other words.

use crate::binary::{Empty, assert_check};

/// The commands that a wrong one prints, without the name of the program.
fn hints(folder: &Empty, guess: &str) -> Vec<String> {
    let (code, out, err) = folder.run(&Vec::from_iter(guess.split(' ')));
    assert!(code == Some(2) && out.is_empty() && err.len() < 2_000, "{guess}: {out}{err}");
    err.lines().filter_map(|line| line.strip_prefix("  quorate ")).map(str::to_owned).collect()
}

#[test]
fn a_slip_gets_the_right_command_first() {
    let folder = Empty::new("slips");
    for (guess, meant) in [
        ("check raft servers=5", "check raft -p servers=5"),
        ("check raft --servers 5", "check raft -p servers=5"),
        ("check 2pc --timeout 60", "check 2pc --max-time 60s"),
        ("check 2pc -v", "check 2pc --verbose"),
        ("check 2pc --json", "check 2pc --output json"),
        ("check 3pc --partition 1", "check 3pc --partitions 1"),
        ("raft", "check raft"),
        ("chek 2pc --loss 1", "check 2pc --loss 1"),
        ("check 2pc --crashes 1 --no-restart", "check 2pc --crashes 1,forever"),
        ("check 2pc --kill coordinator", "check 2pc --crashes 1,coordinator,forever"),
        ("check 3pc --early-timeouts 1", "check 3pc --timeouts 1"),
        ("check raft --deviation vote-twice", "check raft --deviation vote-many"),
        ("check pbft -p byzantine=2 --drop 1", "check pbft -p liars=2 --loss 1"),
        ("check redis -p fencing=false", "check redis --deviation no-fencing"),
        ("check zk -p fencing=true --pauses 1", "check zk --pauses 1 --property no-stale-write"),
        ("check zk -p fencing=on --property no-stale-write", "check zk --property no-stale-write"),
        ("check zab --property primary-order", "check zab --property local-primary-order -p operations=2"),
        ("check crdt -p type=lww-register", "check lww-register"),
        ("simulate master-slave --deviation async", "simulate master-slave -p mode=asynchronous"),
        ("show tendermnt", "show tendermint"),
    ] {
        assert_eq!(hints(&folder, guess).first().map(String::as_str), Some(meant), "{guess}");
    }
}

#[test]
fn a_guess_gets_its_answer_among_a_few_commands_that_all_run() {
    let folder = Empty::new("guesses");
    for (guess, part) in [
        ("check paxos --deviation same-ballot", "--deviation dup-ballots"),
        ("check paxos --property liveness", "--property terminates"),
        ("check optimistic-lock --deviation aba", "check aba"),
        ("check paxos -p proposers=2 --property termination", "check paxos-duel"),
        ("check vr --deviation no-recovery", "--deviation recovering-participates"),
        ("check multi-paxos --deviation rumour", "check multi-paxos --name"),
        ("check retry", "client-request"),
        ("check lease --drift 1", "--name 'guard, drift"),
        ("check zookeeper --property linearizable", "check zab --name"),
    ] {
        let commands = hints(&folder, guess);
        assert!(commands.len() <= 8 && commands.iter().any(|it| it.contains(part)), "{guess}: {commands:#?}");

        for command in commands {
            // Every second part is in quotes.
            let parts = command.split('\'').enumerate();
            let words =
                parts.flat_map(|(ix, part)| if ix % 2 == 1 { vec![part] } else { part.split_whitespace().collect() });
            let (code, _, err) = folder.run(&Vec::from_iter(words.chain(["--max-depth", "1"])));
            assert!(matches!(code, Some(0 | 1 | 3)), "{command}: {err}");
        }
    }
}

#[test]
fn list_leads_with_the_best_match() {
    let folder = Empty::new("ranked");
    for (words, best) in [
        ("pow", "proof-of-work"),
        ("drift", "when clocks drift"),
        ("split vote", "Can a split vote"),
        ("is raft safe in a partition", "Is Raft safe in a partition?"),
        ("R + W > N", "Does R + W > N"),
        ("两阶段提交", "2PC"),
        ("两阶段提交会阻塞吗", "2PC block"),
        ("分布式锁", "lock"),
        ("乐观锁", "check optimistic"),
        ("Raft脑裂", "split brain"),
    ] {
        let (code, out, _) = folder.run(&["list", words]);
        let first = out.lines().skip_while(|line| *line != "best matches").take(4).collect::<String>();
        assert!(code == Some(0) && first.contains(best), "{words}: {out}");
    }
}

#[test]
fn a_spec_gets_a_few_candidates_with_their_sentences() {
    let folder = Empty::new("spec-guesses");
    let spec = "protocol = 'raft'\n[[check]]\nname = 'a'\ndeviations = ['vote-twice']\ncrashes = 1";
    std::fs::write(folder.0.join("a.toml"), spec).unwrap();

    let (code, _, err) = folder.run(&["check", "a.toml"]);
    assert!(
        code == Some(2) && err.contains("`vote-many`: It votes for several") && !err.contains("commit-max"),
        "{err}"
    );
    assert!(err.contains("did you mean `faults.crashes`?"), "{err}");
}

#[test]
fn a_crash_for_good_needs_no_table() {
    assert_check(
        "2pc --crashes coordinator,forever",
        1,
        &["1 crash of coordinator, no restart", "termination is violated"],
    );
    assert_check("2pc --crashes cordinator,forever", 2, &["unknown role", "--crashes 1,coordinator,forever"]);
}

#[test]
fn an_error_with_another_cause_gets_no_command() {
    let folder = Empty::new("no-guess");
    for command in ["check --update-lock 2pc --loss=1", "check 2pc --threads 0", "check missing.toml --loss=1"] {
        assert!(hints(&folder, command).is_empty(), "{command}");
    }
}
