//! Checks and their results as data for another process.
//!
//! A record has everything that reports read, so a merged report is written by the same code as any other. Only the
//! version of quorate that wrote a record can read it.

use std::sync::Arc;

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};

use crate::cluster::{Entry, Instance};
use crate::engine::{Effort, Ended, Exploration, Finding, FutureSearch, Limits, Method, Statistics, StopReason};
use crate::model::{NoOpDelivery, Reductions};
use crate::run::checked::{Checked, Conclusion, Outcome};
use crate::run::judge::Failure;
use crate::run::remote::StopReasonDef;
use crate::spec::{Cell, Check, Expected, Lock, Size};
use crate::system::{Fairness, FairnessOverride, PropertyCard, PropertyKind, PropertySet};
use crate::trace::{Trace, analysed, retake};

/// A check, for `#[serde(with)]`.
#[derive(Serialize, Deserialize)]
#[serde(remote = "Check")]
pub(crate) struct CheckDef {
    name: String,
    place: Option<(String, usize)>,
    cell: Option<Cell>,
    size: Size,
    tags: Vec<String>,
    instance: Instance,
    limits: Limits,
    /// A record has the resulting fairness of each property instead.
    #[serde(skip)]
    fairness: FairnessOverride,
    reductions: Reductions,
    undecided_allowed: bool,
    expect: IndexMap<String, Expected>,
    shapes: IndexMap<String, Vec<String>>,
    lock: Option<Lock>,
    source: Option<String>,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Ended")]
enum EndedDef {
    Complete,
    Stopped,
    Cut(#[serde(with = "StopReasonDef")] StopReason),
}

#[derive(Serialize, Deserialize)]
struct Cut(#[serde(with = "StopReasonDef")] StopReason);

/// A [`Checked`].
#[derive(Serialize, Deserialize)]
pub(crate) struct Record {
    #[serde(with = "CheckDef")]
    pub(crate) check: Check,
    conclusion: ConclusionRecord,
}

#[derive(Serialize, Deserialize)]
enum ConclusionRecord {
    Searched { properties: Vec<PropertyRecord>, search: Box<SearchRecord>, failures: Vec<Failure> },
    Refused(String),
    Skipped,
    OutOfTime,
}

#[derive(Serialize, Deserialize)]
struct PropertyRecord {
    name: String,
    kind: PropertyKind,
    about: String,
    fairness: Fairness,
    expected: Expected,
    trace: Option<Trace>,
}

/// An [`Exploration`] without its paths, whose states mean nothing in another process.
#[derive(Serialize, Deserialize)]
struct SearchRecord {
    #[serde(with = "EndedDef")]
    ended: Ended,
    /// The depth of each property's finding.
    depths: Vec<Option<u32>>,
    graph_cut: Option<Cut>,
    unpreserved: PropertySet,
    future: Option<Box<SearchRecord>>,
    refused: Option<String>,
    statistics: Statistics,
}

impl Record {
    pub(crate) fn of(Checked { check, conclusion }: &Checked) -> Self {
        let conclusion = match conclusion {
            Conclusion::Searched(outcome) => {
                let properties = outcome.properties.iter().enumerate().map(|(ix, card)| PropertyRecord {
                    name: card.name.clone(),
                    kind: card.kind,
                    about: card.about.clone(),
                    fairness: check.fairness.over(card.fairness),
                    expected: outcome.expected[ix],
                    trace: outcome.traces[ix].clone(),
                });
                let search = SearchRecord::of(&outcome.exploration);
                ConclusionRecord::Searched {
                    properties: properties.collect(),
                    search,
                    failures: outcome.failures.clone(),
                }
            }
            Conclusion::Refused(reason) => ConclusionRecord::Refused(reason.clone()),
            Conclusion::Skipped => ConclusionRecord::Skipped,
            Conclusion::OutOfTime => ConclusionRecord::OutOfTime,
        };
        Self { check: check.clone(), conclusion }
    }

    /// # Errors
    /// If `entry` cannot build the instance.
    pub(crate) fn restore(self, entry: &dyn Entry) -> Result<Checked, String> {
        let conclusion = match self.conclusion {
            ConclusionRecord::Searched { properties: records, search, failures } => {
                let (mut properties, mut expected, mut traces) = (Vec::new(), Vec::new(), Vec::new());
                for one in records {
                    properties.push(PropertyCard {
                        name: one.name,
                        kind: one.kind,
                        about: one.about,
                        fairness: one.fairness,
                    });
                    expected.push(one.expected);
                    traces.push(one.trace.map(|trace| replayed(&trace, entry).unwrap_or(trace)));
                }
                let exploration = search.restore(entry, &self.check.instance)?;
                let outcome = Outcome { properties, expected, exploration, traces, failures, fingerprint: None };
                Conclusion::Searched(Box::new(outcome))
            }
            ConclusionRecord::Refused(reason) => Conclusion::Refused(reason),
            ConclusionRecord::Skipped => Conclusion::Skipped,
            ConclusionRecord::OutOfTime => Conclusion::OutOfTime,
        };
        Ok(Checked { check: self.check, conclusion })
    }
}

/// JSON loses the names of types, and replaying a trace restores them.
fn replayed(trace: &Trace, entry: &dyn Entry) -> Option<Trace> {
    let system = entry.build(&trace.instance).ok()?;
    let property_ix = system.properties().iter().position(|card| card.name == trace.property)?;
    let path = retake(&*system, trace, property_ix).1?;
    let mut replayed = Trace::of(&*system, &path, &trace.instance, property_ix);
    if trace.contrast.is_some() {
        replayed = analysed(replayed, &*system, &path, Some(entry), 0);
    }
    Some(Trace { no_return: trace.no_return, ..replayed })
}

impl SearchRecord {
    fn of(exploration: &Exploration) -> Box<Self> {
        Box::new(Self {
            ended: exploration.ended,
            depths: exploration.findings.iter().map(|finding| Some(finding.as_ref()?.depth)).collect(),
            graph_cut: exploration.graph_cut.map(Cut),
            unpreserved: exploration.unpreserved,
            future: exploration.future.as_ref().map(|future| Self::of(&future.exploration)),
            refused: exploration.refused.clone(),
            statistics: exploration.statistics.clone(),
        })
    }

    fn restore(self, entry: &dyn Entry, instance: &Instance) -> Result<Exploration, String> {
        let future = self.future.map(|future| {
            let mut instance = instance.clone();
            let exploration = Box::new(future.restore(entry, &instance)?);
            if exploration.method() == Method::Full {
                instance.environment.no_op = NoOpDelivery::Consume;
            }
            entry.build(&instance).map(|system| FutureSearch { exploration, system: Arc::from(system) })
        });
        Ok(Exploration {
            ended: self.ended,
            findings: self.depths.into_iter().map(|depth| Some(Finding { depth: depth?, path: None })).collect(),
            graph_cut: self.graph_cut.map(|Cut(reason)| reason),
            unpreserved: self.unpreserved,
            future: future.transpose()?,
            refused: self.refused,
            statistics: self.statistics,
            effort: Effort::default(),
        })
    }
}
