//! The ordinary logs of real etcd servers. `.ci/conform` installs etcd and runs these tests.

use std::fs::File;
use std::net::{Ipv4Addr, TcpListener};
use std::process::{Child, Command};
use std::time::{Duration, Instant};

use quorate::__private::testing::Session;
use quorate::exit::Exit;
use quorate_models::CATALOGUE;
use tempfile::TempDir;

use super::{assert_accepted, assert_ends, example, run_in};

const NAMES: [&str; 3] = ["a", "b", "c"];

struct Cluster {
    folder: TempDir,
    /// For each member, the addresses for peers and for clients.
    addresses: [[String; 2]; 3],
    flags: &'static [&'static str],
    members: [Option<Member>; 3],
}

/// A process that is killed when it is dropped.
struct Member(Child);

impl Drop for Member {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

impl Cluster {
    fn new(flags: &'static [&'static str]) -> Self {
        let listeners = [[(); 2]; 3].map(|pair| pair.map(|()| TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap()));
        let addresses = listeners.map(|pair| pair.map(|one| format!("http://{}", one.local_addr().unwrap())));
        let mut cluster = Self { folder: TempDir::new().unwrap(), addresses, flags, members: [None, None, None] };
        (0..3).for_each(|ix| cluster.start(ix));
        cluster
    }

    fn start(&mut self, ix: usize) {
        let all: Vec<_> = NAMES.iter().zip(&self.addresses).map(|(name, [peer, _])| format!("{name}={peer}")).collect();
        let log = File::options().create(true).append(true).open(self.folder.path().join(NAMES[ix])).unwrap();
        let [peer, client] = &self.addresses[ix];
        let mut command = Command::new("etcd");
        command.current_dir(&self.folder).args(self.flags).args([
            "--name",
            NAMES[ix],
            "--initial-cluster",
            &all.join(","),
        ]);
        command.args(["--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer]);
        command.args(["--listen-client-urls", client, "--advertise-client-urls", client]);
        self.members[ix] = Some(Member(command.stdout(log.try_clone().unwrap()).stderr(log).spawn().unwrap()));
    }

    fn logs(&self) -> [String; 3] {
        NAMES.map(|name| String::from_utf8_lossy(&std::fs::read(self.folder.path().join(name)).unwrap()).into_owned())
    }

    #[expect(clippy::disallowed_methods, reason = "real servers run in real time")]
    fn wait_for<T>(&self, found: impl Fn(&[String; 3]) -> Option<T>) -> T {
        let start = Instant::now();
        loop {
            let logs = self.logs();
            match found(&logs) {
                Some(found) => return found,
                None => assert!(start.elapsed() < Duration::from_secs(180), "{}", logs.join("\n")),
            }
            std::thread::sleep(Duration::from_millis(50));
        }
    }
}

/// The latest term with a leader, and that member.
fn leader(logs: &[String; 3]) -> Option<(usize, usize)> {
    let term = |log: &str| {
        log.rsplit_once("became leader at term ")?.1.split(|one: char| !one.is_ascii_digit()).next()?.parse().ok()
    };
    (0..3).filter_map(|ix| Some((term(&logs[ix])?, ix))).max()
}

/// The logs of a cluster whose leader is killed and restarted, and that member.
fn failover(flags: &'static [&'static str]) -> ([String; 3], usize) {
    let mut cluster = Cluster::new(flags);
    let is_up = |logs: &[String; 3]| logs.iter().all(|log| log.contains("elected leader"));
    let (term, old) = cluster.wait_for(|logs| leader(logs).filter(|_| is_up(logs)));
    cluster.members[old] = None;
    cluster.wait_for(|logs| leader(logs).filter(|(later, ix)| *later > term && *ix != old));
    cluster.start(old);
    cluster.wait_for(|logs| logs[old].split_once("restarting ")?.1.find("elected leader"));
    cluster.members = [None, None, None];
    (cluster.logs(), old)
}

fn check(logs: &[String; 3], options: &str) -> (Exit, String) {
    let mapping = example("etcd-server.toml");
    let files =
        [("a", logs[0].as_bytes()), ("b", logs[1].as_bytes()), ("c", logs[2].as_bytes()), ("map", mapping.as_bytes())];
    let command = format!(
        "trace check a b c --protocol etcd-election --mapping map -p bounded=false --crashes unlimited {options}"
    );
    run_in(Session::new(CATALOGUE), &command, &files)
}

mod needs_server {
    use super::*;

    #[test]
    #[ignore = "needs etcd"]
    fn json_logs_of_a_failover_are_accepted_and_a_lost_term_is_rejected_at_its_line() {
        let (mut logs, old) = failover(&["--logger=zap", "--pre-vote=true"]);
        assert_accepted(check(&logs, "-p pre_vote=true"));
        assert_ends(check(&logs, ""), Exit::Differs, "`-p pre_vote=true`");
        let restart = logs[old].find("restarting ").unwrap();
        let sentence = "became follower at term ";
        let start = restart + logs[old][restart..].find(sentence).unwrap() + sentence.len();
        let end = start + logs[old][start..].find('"').unwrap();
        logs[old].replace_range(start..end, "1");
        let place = format!("rejected: {}:{}: ", NAMES[old], logs[old][..start].lines().count());
        assert_ends(check(&logs, "-p pre_vote=true"), Exit::Differs, &place);
    }

    /// etcd 3.4 writes text by default, with whole seconds.
    #[test]
    #[ignore = "needs etcd"]
    fn default_logs_of_a_failover_are_accepted_and_a_leader_needs_its_votes() {
        let (logs, _) = failover(&["--pre-vote=false"]);
        assert_accepted(check(&logs, "--skew 1s"));
        let refused = logs.map(|log| log.replace("cast MsgVote for", "rejected MsgVote from"));
        assert_ends(check(&refused, "--skew 1s"), Exit::Differs, "rejected: ");
    }
}
