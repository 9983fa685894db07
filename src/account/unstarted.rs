//! A run that has ended before its first check, because a model does not load or a spec is wrong.

use std::path::Path;

use crate::cluster::Instance;
use crate::model::Environment;
use crate::project::Error;
use crate::project::models::protocol_name;
use crate::run::{CheckConclusion, CheckResult};
use crate::spec::{CheckRequest, Mistake, Mistakes};

/// A refused check for each mistake in a file, at its line. It is empty for other errors.
pub(crate) fn unstarted(error: &Error) -> Vec<CheckResult> {
    match error {
        Error::NotLoaded { model, reason, place, .. } => {
            let place = place.clone().unwrap_or_else(|| (model.clone(), 1));
            vec![refused(model, "the model does not load".to_owned(), place, reason.clone())]
        }
        Error::Mistakes(sources) => {
            let files = sources.iter().filter(|mistakes| !mistakes.source.from_options);
            files.flat_map(|all| all.mistakes.iter().map(|mistake| of_mistake(all, mistake))).collect()
        }
        _ => Vec::new(),
    }
}

fn of_mistake(Mistakes { source, .. }: &Mistakes, mistake: &Mistake) -> CheckResult {
    let line = source.place(mistake.span.start).line;
    let sentence = Mistakes { source: source.clone(), mistakes: vec![mistake.clone()] }.to_string();
    refused(&source.name, format!("line {line} is wrong"), (source.name.clone(), line), sentence)
}

fn refused(file: &str, name: String, place: (String, usize), sentence: String) -> CheckResult {
    let instance = Instance {
        protocol: protocol_name(Path::new(file)),
        params: Default::default(),
        deviations: Vec::new(),
        environment: Environment::default(),
    };
    let check = CheckRequest { place: Some(place), ..CheckRequest::of_instance(name, instance) };
    CheckResult { check, conclusion: CheckConclusion::Rejected(sentence) }
}
