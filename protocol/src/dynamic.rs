//! Protocols that are described at run time.
//!
//! A [`Protocol`](crate::model::Protocol) has its names and types when it is compiled. A [`DynamicProtocol`] gives them
//! when it is asked, and all its values are [`Term`]s. [`DynamicEntry`](crate::cluster::DynamicEntry) puts it into a
//! catalogue, where it is a protocol like any other.
//!
//! A handler is called once for each distinct node state and event, and a condition once for each distinct
//! combination of the fields that it reads. So the code may be slow, or run in another process. It must be
//! deterministic: results are kept, and nothing here calls it again to compare.
//!
//! ```
//! use std::sync::Arc;
//!
//! use quorate::cluster::DynamicEntry;
//! use quorate::dynamic::{Description, DynamicProtocol, Effect, Event, Handlers, Outcome, Term};
//! use quorate::model::ParamValue;
//!
//! /// One node that rings once.
//! #[derive(Clone)]
//! struct Bell(Description);
//!
//! impl DynamicProtocol for Bell {
//!     fn instance(&self, _: &[(&str, ParamValue)], _: &[&str]) -> Result<Arc<dyn Handlers>, String> {
//!         Ok(Arc::new(self.clone()))
//!     }
//! }
//!
//! impl Handlers for Bell {
//!     fn description(&self) -> &Description {
//!         &self.0
//!     }
//!
//!     fn start(&self, _: usize, _: Option<&Term>) -> Result<Outcome, String> {
//!         let timer = Effect::SetTimer(Term::from("ring"), Default::default());
//!         Ok(Outcome::new(Term::record([("rung", Term::Bool(false))]), vec![timer]))
//!     }
//!
//!     fn handle(&self, _: usize, _: &Term, _: &Event) -> Result<Outcome, String> {
//!         Ok(Outcome::new(Term::record([("rung", Term::Bool(true))]), Vec::new()))
//!     }
//!
//!     fn judge(&self, _: &str, scene: &Term, _: Option<&Term>) -> Result<Option<String>, String> {
//!         let has_rung = scene["nodes"][0]["fields"]["rung"] == Term::Bool(true);
//!         Ok(has_rung.then(|| "the bell has rung".to_owned()))
//!     }
//! }
//!
//! let description = Description::from_json(
//!     r#"{ "roles": [{ "name": "bell" }], "properties": [{ "name": "silent", "kind": "always", "reads": ["rung"] }] }"#,
//! )?;
//! let entry = DynamicEntry::new("bell", Arc::new(Bell(description)))?;
//! let mut out = Vec::new();
//! quorate::cli::run(&[&entry], ["check", "bell"], &mut out, &mut Vec::new());
//! assert!(String::from_utf8_lossy(&out).contains("silent is violated after 1 step: the bell has rung"));
//! # Ok::<(), String>(())
//! ```

pub use quorate_cluster::dynamic::{
    Description, DescriptionError, DynamicProtocol, Effect, Event, Handlers, JsonError, Outcome, Term,
};
