//! Runs a model with other source texts than those of its files, and asks it about its code.

use std::collections::BTreeMap;

use quorate_core::cluster::Instance;
use quorate_core::dynamic::Term;
use quorate_core::system::Lines;
use serde_json::json;

use super::Model;
use super::pool::{CallError, VERSION};
use super::wire::unreached_code;

impl Model {
    /// The source files that it has reported so far, by their path from its folder.
    pub(crate) fn texts(&self) -> BTreeMap<String, String> {
        self.0.texts().iter().filter_map(|(name, text)| Some((name.clone(), text.as_str()?.to_owned()))).collect()
    }

    /// Gives its processes these texts in the place of the files. It must not have run yet.
    pub(crate) fn with_texts(self, texts: &BTreeMap<String, String>) -> Self {
        self.0.texts().extend(texts.iter().map(|(name, text)| (name.clone(), text.as_str().into())));
        self
    }

    /// The safeguards of a model in Python with the parameters of an instance, as a JSON array.
    pub(crate) fn safeguards(&self, instance: &Instance) -> Result<String, String> {
        Ok(self.ask(instance, &[], &Term::record([("op", "safeguards".into())]))?["safeguards"].to_json())
    }

    /// The code that cannot run with the parameters and deviations of an instance.
    pub(crate) fn switched_off(&self, instance: &Instance) -> Result<Vec<Lines>, String> {
        let request = Term::record([("op", "unreached".into()), ("reached", Term::List(Default::default()))]);
        let code = unreached_code(&self.ask(instance, &instance.deviations, &request)?);
        Ok(code.into_iter().filter(|range| range.off).map(|range| range.lines).collect())
    }

    /// Makes one call in a process that has the parameters of an instance.
    fn ask(&self, instance: &Instance, deviations: &[String], request: &Term) -> Result<Term, String> {
        let files = self.0.texts().clone();
        let describe = json!({
            "op": "describe", "version": VERSION, "params": instance.params, "deviations": deviations, "files": files,
        });
        let (pool, _) = self.0.pool(describe)?;
        pool.call(request).map_err(|error| match error {
            CallError::Model(error) => error,
            CallError::Refusal(refusal) => refusal.to_string(),
        })
    }
}
