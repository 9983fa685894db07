//! `quorate audit`: how much a green spec proves.

use crate::cli::args::{AuditArgs, FormatArg};
use crate::cli::{Error, Session, Streams};
use crate::exit::Exit;
use crate::report::audit::{json, text};
use crate::run::audit::Audit;

pub(super) fn audit(session: &Session<'_>, args: &AuditArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let audit =
        Audit::new(args.targets.clone(), args.max_states, args.time).only(args.sizes.clone(), args.names.clone());
    let mut documents = Vec::new();
    let exit = audit.memory(args.memory).beyond(args.beyond.then_some(args.walks)).run(
        session.workspace(),
        session.runner(),
        &mut |name, result| {
            match args.output {
                FormatArg::Text => write!(streams.out, "{}", text(result, name, args.verbose))?,
                FormatArg::Json => documents.push(json(result, name)),
            }
            Ok(())
        },
    )?;
    if args.output == FormatArg::Json {
        writeln!(streams.out, "{:#}", serde_json::Value::from(documents))?;
    }
    Ok(exit)
}
