//! A dynamic protocol over JSON lines. `docs/model-protocol.md` defines the requests and their answers.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use indexmap::IndexMap;
use parking_lot::{Mutex, MutexGuard};
use quorate_core::dynamic::{
    Batches, Description, DynamicProtocol, Effect, Event, Handlers, Judgement, Outcome, Setting, StoreSteps, Term,
};
use quorate_core::model::{Edition, NetworkKind, ParamValue};
use quorate_core::system::caveats::{Certainty, DeclaredCaveat, DeclaredKind, Kind, Subject};
use quorate_core::system::{
    Breakdown, Caption, Caveat, Diagram, Excerpt, Grounds, Lines, Rejections, ShownNode, Value,
};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value as Json, json};
use sha2::{Digest, Sha256};

use super::debugger::Debugger;
use super::dormant::PartialSteps;
use super::launch::Launcher;
use super::pool::{CallError, EDITION, Pool, VERSION, excerpt};
use super::slips::Slips;
use super::stores;
use crate::program::printing;
use crate::text::numbers::hex;
use crate::text::visible::visible;

/// A table has a cell for each probe in a model's code.
const PROBES_MAX: i64 = 1 << 20;

/// How many instances of a model are remembered. Each has a copy of the source.
const POOLS_MAX: usize = 1 << 10;

/// All instances of a model.
pub(super) struct Program {
    pub(super) launcher: Arc<Launcher>,
    /// Starts the [`Debugger`] of each instance, if there is to be one.
    pub(super) debugger: Option<Arc<Launcher>>,
    /// The source files as the first process has read them. Later ones get these texts, so an edit during a run has
    /// no effect on it.
    files: Mutex<Map<String, Json>>,
    /// Other files that it has read while it loaded.
    inputs: Mutex<BTreeSet<PathBuf>>,
    /// By the request `describe`, without its files: the processes of an instance, and their answer.
    pools: Mutex<IndexMap<String, (Arc<Pool>, Json)>>,
}

impl Program {
    pub(super) fn new(launcher: Launcher) -> Self {
        Self {
            launcher: Arc::new(launcher),
            debugger: None,
            files: Mutex::default(),
            inputs: Mutex::default(),
            pools: Mutex::default(),
        }
    }

    /// The processes of the instance that a request describes, and their answer. Specs and reports return to each instance
    /// several times, so it is loaded only for the first.
    pub(super) fn pool(&self, mut request: Json) -> Result<(Arc<Pool>, Json), String> {
        let files = request["files"].take();
        let key = request.to_string();
        if let Some(known) = self.pools.lock().get(&key) {
            return Ok(known.clone());
        }

        request["files"] = files;
        let (pool, answer) = Pool::new(&self.launcher, request)?;
        let loaded = (Arc::new(pool), answer);
        if self.launcher.is_replaceable() {
            let mut pools = self.pools.lock();
            if pools.len() == POOLS_MAX {
                pools.shift_remove_index(0);
            }
            pools.insert(key, loaded.clone());
        }
        Ok(loaded)
    }

    pub(super) fn launcher(&self) -> &Launcher {
        &self.launcher
    }

    pub(super) fn files(&self) -> Vec<PathBuf> {
        self.texts().keys().map(|file| self.launcher.folder().join(file)).collect()
    }

    #[cfg(feature = "commands")]
    pub(super) fn inputs(&self) -> Vec<PathBuf> {
        let inputs = self.inputs.lock();
        self.files().into_iter().chain(inputs.iter().cloned()).collect()
    }

    pub(super) fn texts(&self) -> MutexGuard<'_, Map<String, Json>> {
        self.files.lock()
    }
}

impl DynamicProtocol for Program {
    fn instance(&self, params: &[(&str, ParamValue)], deviations: &[&str]) -> Result<Arc<dyn Handlers>, String> {
        self.describe(params, deviations, Vec::new())
    }

    fn instance_on(
        &self,
        network: NetworkKind,
        params: &[(&str, ParamValue)],
        deviations: &[&str],
    ) -> Result<Arc<dyn Handlers>, String> {
        self.describe(params, deviations, vec![("network", json!(network))])
    }

    fn instance_in(
        &self,
        setting: Setting,
        params: &[(&str, ParamValue)],
        deviations: &[&str],
    ) -> Result<Arc<dyn Handlers>, String> {
        let mut keys = vec![("network", json!(setting.network))];
        keys.extend(setting.has_duplicates.then(|| ("duplicates", json!(true))));
        keys.extend((setting.resets > 0).then(|| ("resets", json!(setting.resets))));
        keys.extend(setting.has_partitions.then(|| ("partitions", json!(true))));
        keys.extend(setting.has_server_crashes.then(|| ("server_crashes", json!(true))));
        if setting.pauses > 0 {
            let spared = Vec::from_iter((0..u64::BITS).filter(|place| setting.unpaused_roles >> place & 1 == 1));
            let pauses = json!({ "total": setting.pauses, "spared": spared, "longest_ms": setting.longest_pause_ms });
            keys.push(("pauses", pauses));
        }
        keys.extend(setting.is_timed.map(|is_timed| ("timed", json!(is_timed))));
        keys.extend(setting.has_unlimited_timeouts.map(|is_unlimited| ("unlimited_timeouts", json!(is_unlimited))));
        keys.extend(setting.tick_ms.map(|tick_ms| ("tick_ms", json!(tick_ms))));
        keys.extend(setting.late.map(|late| ("late", json!(late))));
        keys.extend(setting.has_all_races.then(|| ("all_races", json!(true))));
        keys.extend((setting.edition != Edition::Current).then(|| (EDITION, json!(setting.edition))));
        self.describe(params, deviations, keys)
    }
}

impl Program {
    fn describe(
        &self,
        params: &[(&str, ParamValue)],
        deviations: &[&str],
        setting: Vec<(&str, Json)>,
    ) -> Result<Arc<dyn Handlers>, String> {
        let params: Map<_, _> = params.iter().map(|(name, value)| ((*name).to_owned(), json!(value))).collect();
        let files = self.texts().clone();
        let mut request =
            json!({ "op": "describe", "version": VERSION, "params": params, "deviations": deviations, "files": files });
        for (key, value) in setting {
            request[key] = value;
        }
        let debugger = self.debugger.as_ref().map(|launcher| Debugger::new(launcher, &request));
        let (pool, mut answer) = self.pool(request)?;
        self.texts().extend(answer["files"].as_object().cloned().unwrap_or_default());
        let inputs = answer["inputs"].as_array().into_iter().flatten().filter_map(Json::as_str);
        let inputs = inputs.map(|path| self.launcher.folder().join(path));
        self.inputs.lock().extend(inputs);
        if let Some(interpreter) = answer["interpreter"].as_str().filter(|path| !path.is_empty()) {
            self.launcher.found_interpreter(interpreter);
        }
        let mut model = answer["model"].take();
        if let Some(revision) =
            model.get_mut("revision").filter(|revision| revision.as_str().is_some_and(|it| !it.is_empty()))
        {
            *revision = hex(&Sha256::digest(json!([revision, answer["files"]]).to_string())).into();
        }
        let description = Description::from_json(&model.to_string());
        let description =
            description.map_err(|error| format!("invalid model: {}", visible(without_position(&error.to_string()))))?;
        let offers = |key: &str| answer[key] == true;
        if offers("prints") {
            printing::expect_from_python();
        }
        Ok(Arc::new(Instance {
            pool,
            debugger,
            description,
            // The Python library makes no slips, and its `reads` has every name that a condition may read.
            slips: (!self.launcher.is_python()).then(|| Slips::new(model, &answer)),
            store_steps: stores::steps().filter(|_| offers("store_actions")),
            partial_steps: offers("partial_steps").then(PartialSteps::default),
            has_batches: offers("batches") && self.debugger.is_none(),
            has_labels: offers("labels"),
            has_formers: offers("formers"),
            has_probes: offers("probes"),
            has_sources: offers("sources"),
            has_caveats: offers("caveats"),
            has_diagrams: offers("diagrams"),
            compares: offers("compares"),
            tags_calls: offers("tags_calls"),
            shows: offers("shows"),
            explains: offers("explains"),
            falsifies: offers("falsifies"),
        }))
    }
}

/// A position in the JSON that quorate has written again would mislead.
fn without_position(error: &str) -> &str {
    error.rsplit_once(" at line ").map_or(error, |(message, _)| message)
}

struct Instance {
    pool: Arc<Pool>,
    debugger: Option<Debugger>,
    description: Description,
    slips: Option<Slips>,
    store_steps: Option<StoreSteps>,
    partial_steps: Option<PartialSteps>,
    has_batches: bool,
    has_labels: bool,
    has_formers: bool,
    has_probes: bool,
    has_sources: bool,
    has_caveats: bool,
    has_diagrams: bool,
    compares: bool,
    tags_calls: bool,
    shows: bool,
    explains: bool,
    falsifies: bool,
}

fn number(node: usize) -> Term {
    Term::Int(node as i64)
}

/// The `op` of a step, and its other fields.
type Request = (&'static str, Vec<(&'static str, Term)>);

fn start_request(node: usize, disk: Option<&Term>, restarts: u32) -> Request {
    let fields = [("node", number(node)), ("disk", disk.cloned().unwrap_or(Term::Null))].into_iter();
    ("start", fields.chain((restarts > 0).then(|| ("restarts", Term::Int(restarts.into())))).collect())
}

fn items(list: &Term) -> Option<&[Term]> {
    if let Term::List(items) = list { Some(items) } else { None }
}

/// A string, or `null` for none.
fn optional_text(text: &Term) -> Option<Option<String>> {
    match text {
        Term::Null => Some(None),
        Term::Text(text) => Some(Some(text.to_string())),
        _ => None,
    }
}

fn record(term: &Term) -> Option<Term> {
    matches!(term, Term::Record { .. }).then(|| term.clone())
}

fn parsed<T: DeserializeOwned>(term: &Term) -> Option<T> {
    serde_json::from_str(&term.to_json()).ok()
}

fn probes(list: &Term) -> Vec<u32> {
    let probe = |item: &Term| if let Term::Int(probe @ 0..PROBES_MAX) = item { Some(*probe as u32) } else { None };
    items(list).unwrap_or_default().iter().filter_map(probe).collect()
}

fn judgement(answer: &Term) -> Option<Judgement> {
    Some((optional_text(answer.get("found")?)?, items(&answer["read"]).map(<[Term]>::to_vec)))
}

impl Instance {
    /// A label that fails must not cost the counterexample.
    fn ask_label(&self, node: Option<usize>, sender: Option<usize>, value: &Term) -> Option<Caption> {
        let fields = [("op", "label".into()), ("value", value.clone())].into_iter();
        let fields = fields.chain(sender.map(|sender| ("from", number(sender))));
        let call = || self.pool.call(&Term::record(fields.chain(node.map(|node| ("node", number(node))))));
        let answer = self.has_labels.then(call)?.ok()?;
        // A kind from a later version must not cost the label.
        parsed(&answer).or_else(|| Some(optional_text(&answer["label"])?.into()))
    }

    /// Makes a call. `read` returns `None` if the answer does not have the `expected` form.
    fn call<T>(
        &self,
        op: &str,
        mut fields: Vec<(&'static str, Term)>,
        expected: &str,
        read: impl Fn(&Term) -> Option<T>,
    ) -> Result<T, String> {
        fields.push(("op", op.into()));
        let answer = self.pool.call(&Term::record(fields)).map_err(CallError::text_or_raise)?;
        let problem = || format!("invalid answer to `{op}` (expected {expected}): {}", excerpt(&answer.to_json()));
        Ok(read(&answer).unwrap_or_else(|| self.pool.misbehaved(&problem()).raise()))
    }

    /// Returns the whole answer too.
    fn step(&self, node: usize, (op, fields): Request) -> Result<(Outcome, Term), String> {
        let read = |answer: &Term| {
            let reached = probes(&answer["reached"]);
            Some((record(&answer["state"])?, items(&answer["effects"])?.to_vec(), reached, answer.clone()))
        };
        let (state, effects, reached, answer) =
            self.call(op, fields, "an object `state` and an array `effects`", read)?;
        let effect = |effect: &Term| {
            let problem = || format!("invalid effect {}", excerpt(&effect.to_json()));
            self.effect(effect).unwrap_or_else(|| self.pool.misbehaved(&problem()).raise())
        };
        let mut effects = effects.iter().map(effect).collect();
        self.slips.iter().for_each(|slips| slips.review(node, &state, &mut effects));
        Ok((Outcome::new(state, effects).reaching(reached), answer))
    }

    fn partial_step(&self, steps: &PartialSteps, node: usize, state: &Term, event: &Event) -> Result<Outcome, String> {
        let addressee = |value: &Term| {
            self.call("addressee", vec![("value", value.clone())], "`task`", |answer| answer.get("task").cloned())
        };
        let call = |part: &Term| {
            let (op, mut fields) = self.request(node, part, event);
            fields.push(("partial", Term::Bool(true)));
            let (outcome, answer) = self.step(node, (op, fields))?;
            Ok((outcome, items(&answer["touched"]).map(<[Term]>::to_vec)))
        };
        steps.handle(node, state, event, &addressee, &call)
    }

    /// The name and the fields of the request for an event.
    fn request(&self, node: usize, state: &Term, event: &Event) -> Request {
        let (op, mut fields) = match event {
            Event::Message(from, message) => ("message", vec![("from", number(*from)), ("value", message.clone())]),
            Event::Timer(timer) => ("timer", vec![("value", timer.clone())]),
            Event::Choice(option) => ("choice", vec![("value", option.clone())]),
            Event::Tick => ("tick", Vec::new()),
            other => self.pool.misbehaved(&format!("version {VERSION} has no request for {other:?}")).raise(),
        };
        fields.extend([("node", number(node)), ("state", state.clone())]);
        (op, fields)
    }

    /// Runs a handler or a property once more, for a reader.
    fn repeat(&self, request: &Term) -> Option<Term> {
        self.debugger.as_ref().map_or(Some(&*self.pool), Debugger::pool)?.call(request).ok()
    }

    /// A model that cannot show its code must not cost the run.
    fn source(&self, (step, fields): Request) -> Option<Vec<Excerpt>> {
        let fields = fields.into_iter().chain([("op", "source".into()), ("step", step.into())]);
        let answer = self.has_sources.then(|| self.repeat(&Term::record(fields)))??;
        if let Some(printed) = parsed::<String>(&answer["printed"]) {
            printing::record(&printed);
        }
        parsed(&answer["source"])
    }

    fn effect(&self, effect: &Term) -> Option<Effect> {
        let [Term::Text(kind), arguments @ ..] = items(effect)? else { return None };
        let time = |ms: &i64| Some(Duration::from_millis((*ms).try_into().ok()?));
        let node = |node: &Term| match node {
            Term::Int(node) => usize::try_from(*node).ok().filter(|node| *node < self.description.node_count()),
            _ => None,
        };
        Some(match (&**kind, arguments) {
            ("send", [to, message]) => Effect::Send(node(to)?, message.clone()),
            ("save", [disk]) => Effect::Save(record(disk)?),
            ("sync", [Term::Text(field)]) => Effect::Sync(field.to_string()),
            ("set_timer", [timer]) => Effect::SetTimer(timer.clone(), Duration::ZERO..Duration::ZERO),
            ("set_timer", [timer, Term::Int(low), Term::Int(high)]) if low <= high => {
                Effect::SetTimer(timer.clone(), time(low)?..time(high)?)
            }
            ("await", [timer, peers]) => {
                Effect::Await(timer.clone(), items(peers)?.iter().map(node).collect::<Option<_>>()?)
            }
            ("ends_session", [client]) => Effect::EndsSession(node(client)?),
            ("withholds_races", []) => Effect::WithholdsRaces,
            ("cut", []) => Effect::Cut,
            ("cancel_timer", [timer]) => Effect::CancelTimer(timer.clone()),
            // Keys with parentheses belong to the disk.
            ("choose", [Term::Text(key), options]) if !key.contains('(') => {
                Effect::Choose(key.to_string(), items(options)?.to_vec())
            }
            ("try_save", [Term::List(ends)]) if ends.is_sorted_by(|one, other| one < other) => {
                Effect::TrySave(ends.to_vec().try_into().ok()?)
            }
            ("record", [fact]) => Effect::Record(fact.clone()),
            ("caller", [caller]) => Effect::Caller(caller.clone()),
            ("invoke", [operation]) => Effect::Invoke(operation.clone()),
            ("return", [answer]) => Effect::Return(answer.clone()),
            ("note", [Term::Text(note)]) => Effect::Note(note.to_string()),
            ("caveat", [Term::Text(kind), Term::Text(text)]) if &**kind == "default-bound" => {
                Effect::Caveat(Box::new(Caveat::default_bound(&**text).with_certainty(Certainty::Raised)))
            }
            ("caveat", [Term::Text(kind), Term::Text(text)]) if &**kind == "kept-failure" => {
                Effect::Caveat(Box::new(Caveat {
                    subject: Subject::KeptFailure,
                    ..Caveat::raised(Kind::Assumes, &**text)
                }))
            }
            ("caveat", [kind, Term::Text(text)]) => {
                Effect::Caveat(Box::new(Caveat::raised(parsed::<DeclaredKind>(kind)?.kind(), &**text)))
            }
            _ => return None,
        })
    }
}

impl Batches for Instance {
    fn call(&self, request: &Term) -> Option<Term> {
        let answer = self.pool.call(request).ok()?;

        let length = |list: &str| items(&answer[list]).map_or(0, <[Term]>::len) as u64;
        // The pool has counted the batch as one call of a handler.
        let of_properties = length("calls");
        self.pool.count_calls((length("steps") / 2 + of_properties).saturating_sub(1), of_properties);
        Some(answer)
    }

    fn effect(&self, effect: &Term) -> Option<Effect> {
        Self::effect(self, effect)
    }

    fn reached(&self, answer: &Term) -> Vec<u32> {
        probes(&answer["reached"])
    }

    fn judgement(&self, answer: &Term) -> Option<Judgement> {
        judgement(answer)
    }

    fn failure(&self, answer: &Term) -> Option<Breakdown> {
        Some(match CallError::of(answer)? {
            CallError::Model(text) => Breakdown::Panic(text),
            CallError::Refusal(refusal) => Breakdown::Refusal(refusal),
        })
    }
}

impl Handlers for Instance {
    fn description(&self) -> &Description {
        &self.description
    }

    fn start(&self, node: usize, disk: Option<&Term>) -> Result<Outcome, String> {
        self.restart(node, disk, 0)
    }

    fn restart_at(&self, node: usize, disk: Option<&Term>, restarts: u32, ticks: u32) -> Result<Outcome, String> {
        let (op, mut fields) = start_request(node, disk, restarts);
        fields.extend((ticks > 0).then(|| ("ticks", Term::Int(ticks.into()))));
        Ok(self.step(node, (op, fields))?.0)
    }

    fn restart(&self, node: usize, disk: Option<&Term>, restarts: u32) -> Result<Outcome, String> {
        Ok(self.step(node, start_request(node, disk, restarts))?.0)
    }

    fn handle(&self, node: usize, state: &Term, event: &Event) -> Result<Outcome, String> {
        if let Some(steps) = self.partial_steps.as_ref().filter(|_| PartialSteps::apply_to(state)) {
            return self.partial_step(steps, node, state, event);
        }
        let call = || {
            let (outcome, answer) = self.step(node, self.request(node, state, event))?;
            Ok((outcome, answer.get("store_questions").cloned()))
        };
        match &self.store_steps {
            Some(steps) => steps.handle(node, state, event, &call),
            None => Ok(call()?.0),
        }
    }

    fn batches(&self) -> Option<&dyn Batches> {
        self.has_batches.then_some(self)
    }

    fn count_down(&self, store: &str, record: &Term, ms: u32) -> Option<Term> {
        self.store_steps.as_ref()?.count_down(store, record, ms)
    }

    fn source_of_start(&self, node: usize, disk: Option<&Term>, restarts: u32) -> Option<Vec<Excerpt>> {
        self.source(start_request(node, disk, restarts))
    }

    fn source_of_event(&self, node: usize, state: &Term, event: &Event) -> Option<Vec<Excerpt>> {
        self.source(self.request(node, state, event))
    }

    fn judge(&self, condition: &str, scene: &Term, before: Option<&Term>) -> Result<Option<String>, String> {
        Ok(self.judge_reading(condition, scene, before)?.0)
    }

    fn judge_reading(&self, condition: &str, scene: &Term, before: Option<&Term>) -> Result<Judgement, String> {
        let mut fields = vec![("condition", condition.into()), ("scene", scene.clone())];
        fields.extend(before.map(|before| ("before", before.clone())));
        self.call("judge", fields, "a string or null in `found`", judgement)
    }

    /// Without a diagram the search calls the condition, so a failure costs only time.
    fn diagram(&self, request: &Term) -> Option<Diagram> {
        let fields = request.fields().iter().cloned().chain([("op", "diagram".into())]);
        let answer = self.has_diagrams.then(|| self.pool.call(&Term::record(fields)))?.ok()?;
        let option_counts = items(&request["leaves"])?.iter().map(|leaf| items(&leaf["scene"]).map_or(0, <[_]>::len));
        Diagram::new(parsed(&answer["root"])?, parsed(&answer["tests"])?, option_counts.collect())
    }

    fn record(&self, history: &Term, fact: &Term) -> Result<Term, String> {
        let fields = vec![("history", history.clone()), ("fact", fact.clone())];
        self.call("record", fields, "an object `history`", |answer| record(&answer["history"]))
    }

    fn apply(&self, object: &Term, operation: &Term) -> Result<(Term, Term), String> {
        let read = |answer: &Term| answer.get("object").cloned().zip(answer.get("answer").cloned());
        self.call(
            "apply",
            vec![("object", object.clone()), ("operation", operation.clone())],
            "`object` and `answer`",
            read,
        )
    }

    fn corrupt(&self, node: usize, message: &Term) -> Result<Vec<Term>, String> {
        let fields = vec![("node", number(node)), ("value", message.clone())];
        self.call("corrupt", fields, "an array `messages`", |answer| Some(items(&answer["messages"])?.to_vec()))
    }

    fn label(&self, value: &Term) -> Option<String> {
        self.ask_label(None, None, value)?.label
    }

    fn caption(&self, node: usize, sender: Option<usize>, value: &Term) -> Caption {
        self.ask_label(Some(node), sender, value).unwrap_or_default()
    }

    fn has_internals(&self) -> bool {
        self.shows
    }

    fn has_former_options(&self) -> bool {
        self.has_formers
    }

    fn former_option(&self, option: &Term) -> Option<Term> {
        let request = Term::record([("op", "former".into()), ("value", option.clone())]);
        self.has_formers.then(|| self.pool.call(&request))?.ok()?.get("value").cloned()
    }

    fn show(&self, node: usize, state: &Term) -> Option<ShownNode> {
        let request = Term::record([("op", "show".into()), ("node", number(node)), ("state", state.clone())]);
        let answer = self.shows.then(|| self.pool.call(&request))?.ok()?;
        Some(ShownNode {
            fields: Value::of(&record(&answer["fields"])?),
            label: parsed(&answer["label"]).unwrap_or_default(),
            tasks: parsed(&answer["tasks"]).unwrap_or_default(),
            tables: parsed(&answer["tables"]).unwrap_or_default(),
            used_up: parsed(&answer["used_up"]).unwrap_or_default(),
        })
    }

    fn grounds(&self, condition: &str, scene: &Term, before: Option<&Term>) -> Option<Grounds> {
        let mut fields = vec![("op", "explain".into()), ("condition", condition.into()), ("scene", scene.clone())];
        fields.extend(before.map(|before| ("before", before.clone())));
        parsed(&self.explains.then(|| self.repeat(&Term::record(fields)))??["finding"])
    }

    /// Made-up states may break the model's code, and that must not cost the verdict.
    fn rejections(&self, condition: &str, values: &dyn Fn() -> Term) -> Option<Rejections> {
        if !self.falsifies {
            return None;
        }

        quorate_core::cancel::point();
        let request = Term::record([("op", "falsify".into()), ("condition", condition.into()), ("values", values())]);
        let answer = self.pool.call(&request).ok().and_then(|answer| parsed(&answer));
        Some(answer.unwrap_or_else(Rejections::unfinished))
    }

    /// Unlike a label, a caveat must not get lost: the verdict would claim too much.
    fn caveats(&self, is_complete: bool) -> Vec<Caveat> {
        let mut caveats: Vec<Caveat> = self.slips.iter().flat_map(|slips| slips.warnings(is_complete)).collect();
        if !self.has_caveats {
            return caveats;
        }
        let expected = "an array `caveats` of objects with `kind` and `text`";
        let answer =
            self.call("caveats", Vec::new(), expected, |answer| parsed::<Vec<DeclaredCaveat>>(&answer["caveats"]));
        let fail = |error: String| self.pool.misbehaved(&format!("`caveats` fails: {}", excerpt(&error))).raise();
        caveats.extend(answer.unwrap_or_else(fail).into_iter().map(Caveat::from));
        caveats
    }

    fn comparable(&self, answer: &Term) -> Result<Term, String> {
        if !self.compares || matches!(answer, Term::Null | Term::Int(_) | Term::Text(_) | Term::Node(_)) {
            return Ok(answer.clone());
        }
        self.call("comparable", vec![("value", answer.clone())], "`value`", |answer| answer.get("value").cloned())
    }

    fn has_tagged_calls(&self) -> bool {
        self.tags_calls
    }

    fn unreached(&self, reached: &[u32]) -> Vec<Lines> {
        let reached = Term::List(reached.iter().map(|probe| Term::Int((*probe).into())).collect());
        let call = || self.pool.call(&Term::record([("op", "unreached".into()), ("reached", reached)])).ok();
        let answer = self.has_probes.then(call).flatten();
        answer.iter().flat_map(unreached_code).filter(|range| !range.off).map(|range| range.lines).collect()
    }
}

/// A range of lines in the answer to `unreached`.
#[derive(serde::Deserialize)]
pub(super) struct Unreached {
    #[serde(flatten)]
    pub(super) lines: Lines,
    /// Whether the instance switches them off.
    #[serde(default)]
    pub(super) off: bool,
}

pub(super) fn unreached_code(answer: &Term) -> Vec<Unreached> {
    parsed(&answer["code"]).unwrap_or_default()
}
