//! Runs a model with other source texts than those of its files.

use std::collections::BTreeMap;

use serde_json::json;

use super::Model;
use super::pool::{CallError, Pool, VERSION};
use crate::cluster::Instance;
use crate::dynamic::Term;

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
        let files = self.0.texts().clone();
        let describe = json!({ "op": "describe", "version": VERSION, "params": instance.params, "deviations": [], "files": files });
        let (pool, _) = Pool::new(&self.0.launcher, describe)?;
        match pool.call(&Term::record([("op", "safeguards".into())])) {
            Ok(answer) => Ok(answer["safeguards"].to_json()),
            Err(CallError::Model(error)) => Err(error),
            Err(CallError::Refusal(refusal)) => Err(refusal.to_string()),
        }
    }
}
