//! `quorate schema`: the JSON Schemas of input and output files.

use quorate_core::exit::Exit;

use crate::cli::{Error, Streams};
use crate::report::schema::SCHEMAS;
use crate::spec::suggestion;

pub(super) fn schema(name: Option<&str>, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let Some(name) = name else {
        for schema in SCHEMAS {
            writeln!(streams.out, "{:10}  {}", schema.name, schema.about)?;
        }
        return Ok(Exit::Expected);
    };
    // The schema of a spec is called `manifest`.
    let name = if name == "spec" { "manifest" } else { name };
    let Some(schema) = SCHEMAS.iter().find(|schema| schema.name == name) else {
        let near = suggestion(name, SCHEMAS.iter().map(|schema| schema.name));
        return Err(Error::Usage(format!("no schema `{name}`{near}\n  `quorate schema` lists all schemas")));
    };
    write!(streams.out, "{}", schema.text)?;
    Ok(Exit::Expected)
}
