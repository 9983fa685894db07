//! Saves by hand: their order, saves that fail, syncs, and torn saves.

use quorate::cluster::entry;
use quorate::model::{SaveCompletion, SaveOutcome, StoragePart};
use quorate::{Actor, Out};

use crate::{assert_has, run};

quorate::protocol! {
    pub protocol Journal;
    params { write = Write::Save }
    enum Write { Save, AfterAck, Ahead, Try, TryBlindly, Unsynced, SyncAhead }
    enum Msg { Append, Ack }
    enum Choice { Written(SaveCompletion<Entry>) }
    enum Fact { Acknowledged, Saved }

    struct Entry { data: u8, checksum: u8 }
    storage Entry;
    role server: Server { entry: Option<Entry> }
    role client: Client { is_acknowledged: bool }
    history BTreeSet<Fact>;

    always durable(server, client) { !client.is_acknowledged || !server.is_up() || server.entry.is_some() }
    always intact(server) { server.entry.as_ref().is_none_or(|entry| entry.data == entry.checksum) }
    always saves_are_real(server, history) { !history.contains(&Fact::Saved) || !server.is_up() || server.entry.is_some() }
    always acks_are_saved(history) { !history.contains(&Fact::Acknowledged) || history.contains(&Fact::Saved) }

    impl {
        fn storage_parts(&self) -> Vec<StoragePart<Entry>> {
            vec![StoragePart::new("log", |from, to| *to = from.cloned().unwrap_or(EMPTY))]
        }

        fn tear(&self, _: Option<&Entry>, saved: &Entry) -> Vec<Entry> {
            vec![Entry { checksum: 0, ..*saved }]
        }
    }
}

const EMPTY: Entry = Entry { data: 0, checksum: 0 };
const ENTRY: Entry = Entry { data: 7, checksum: 7 };

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.send(cx.server, Msg::Append);
    }

    fn on_msg(&mut self, _: Msg, _: &mut Cx) {
        self.is_acknowledged = true;
    }
}

impl Role for Server {
    fn on_start(&mut self, cx: &mut Cx) {
        self.entry = cx.saved().filter(|entry| **entry != EMPTY).cloned();
    }

    fn on_msg(&mut self, _: Msg, cx: &mut Cx) {
        match cx.params.write {
            Write::Save => {
                self.save(cx);
                cx.sync("log");
                acknowledge(cx);
            }
            Write::AfterAck => {
                acknowledge(cx);
                self.save(cx);
            }
            Write::Ahead => {
                acknowledge(cx);
                self.save(cx);
                cx.save_before_sending(ENTRY);
            }
            Write::Unsynced => {
                self.save(cx);
                acknowledge(cx);
            }
            Write::SyncAhead => {
                self.save(cx);
                acknowledge(cx);
                cx.sync_before_sending("log");
            }
            Write::Try | Write::TryBlindly => cx.try_save(ENTRY, Choice::Written),
        }
    }

    fn on_choice(&mut self, Choice::Written(write): Choice, cx: &mut Cx) {
        if cx.finish_save(&write) == SaveOutcome::Done || cx.params.write == Write::TryBlindly {
            self.entry = Some(ENTRY);
            cx.send(cx.client, Msg::Ack);
        }
    }
}

impl Server {
    fn save(&mut self, cx: &mut Cx) {
        self.entry = Some(ENTRY);
        cx.save(ENTRY);
        cx.record(Fact::Saved);
    }
}

fn acknowledge(cx: &mut Cx) {
    cx.reply(Msg::Ack);
    cx.record(Fact::Acknowledged);
}

/// The report on one property, with one crash of the server.
fn check(property: &str, options: &str) -> String {
    let crash = r#"--crashes {total=1,of=["server"]}"#;
    run(entry::<Journal>(), &format!("check journal {crash} --property {property} {options}"))
}

#[track_caller]
fn assert_holds(property: &str, options: &str) {
    assert_has(&check(property, options), &format!("{property} always holds"));
}

#[track_caller]
fn assert_violated(property: &str, options: &str) {
    assert_has(&check(property, options), &format!("{property} is violated"));
}

#[test]
fn a_crash_comes_between_a_message_and_a_later_save() {
    assert_holds("durable", "-p write=save");
    assert_violated("durable", "-p write=after-ack");
    assert_holds("durable", "-p write=ahead");
}

#[test]
fn a_crash_that_prevents_a_save_prevents_only_the_facts_after_it() {
    assert_holds("saves-are-real", "-p write=after-ack");
    assert_violated("acks-are-saved", "-p write=after-ack");

    assert_holds("acks-are-saved", "-p write=save");
}

#[test]
fn a_crash_comes_between_two_facts_unless_the_check_rules_that_out() {
    assert_violated("acks-are-saved", "-p write=ahead");

    let command = "check journal --crashes 1,within_steps=saves --property acks-are-saved -p write=ahead";
    assert_has(&run(entry::<Journal>(), command), "acks-are-saved always holds");
}

#[test]
fn a_save_fails_only_within_its_budget() {
    assert_holds("durable", "-p write=try-blindly");
    assert_violated("durable", "-p write=try-blindly --failed-saves 1");
    assert_holds("durable", "-p write=try --failed-saves 1");
}

#[test]
fn a_power_failure_loses_only_what_is_not_synced() {
    assert_holds("durable", "-p write=unsynced");
    assert_violated("durable", "-p write=unsynced --power-failures 1");
    assert_holds("durable", "-p write=save --power-failures 1");
    assert_holds("durable", "-p write=sync-ahead --power-failures 1");
}

#[test]
fn a_restart_reads_a_torn_save() {
    assert_holds("intact", "-p write=save");
    assert_violated("intact", "-p write=save --torn-saves 1");
}

#[test]
fn a_role_is_a_stateright_actor() {
    use quorate::model::Protocol;

    let journal = Journal::new(Params { write: Write::Save }, Default::default()).unwrap();
    let actor = quorate::short::Member::new(&journal);
    let state = actor.on_start(journal.server, &Some(ENTRY), &mut Out::new());
    assert_eq!(state, State::Server(Server { entry: Some(ENTRY) }));
}
