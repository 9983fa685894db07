//! `check --as-base`: this program is the base of another one.

use quorate_core::exit::Exit;

use crate::cli::loading::with_models;
use crate::cli::models::Named;
use crate::cli::{Error, Session, Streams};
use crate::run::against;

/// Loads the models, and answers the requests on standard input.
pub(in crate::cli) fn serve(session: &Session<'_>, named: &Named, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let served = with_models(session, named.models(), streams, None, |session, streams| {
        against::serve(session.workspace(), session.runner(), std::io::stdin().lock(), streams.out)?;
        Ok(Exit::Expected)
    });

    // The other program reads only replies.
    if let Err(error) = &served {
        against::refuse(error.to_string(), streams.out)?;
    }
    served
}
