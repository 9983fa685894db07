//! Without the feature `cli`, these take the place of the modules of the same names. Each says what is missing.

/// The error for something that this program cannot do.
fn needs_cli(what: &str) -> String {
    format!("this program was built without {what}: add \"cli\" to the features of quorate in its Cargo.toml")
}

pub(super) mod loading {
    use quorate_core::exit::Exit;

    use crate::cli::models::Wanted;
    use crate::cli::stamps::Stamps;
    use crate::cli::{Error, Session, Streams};

    pub(in crate::cli) fn with_models(
        session: &Session<'_>,
        models: &[Wanted],
        streams: &mut Streams<'_>,
        _stamps: Option<&Stamps>,
        command: impl FnOnce(&Session<'_>, &mut Streams<'_>) -> Result<Exit, Error>,
    ) -> Result<Exit, Error> {
        match models.iter().find(|model| model.is_needed) {
            Some(model) => {
                Err(Error::Usage(format!("{}: {}", model.path.display(), super::needs_cli("models in files"))))
            }
            None => command(session, streams),
        }
    }
}

pub(super) mod source {
    use std::path::Path;

    use crate::cli::Session;
    use crate::run::source::ModelSource;

    pub(in crate::cli) fn source(_: &Session<'_>, _: &Path, _: Option<u64>) -> Result<Box<dyn ModelSource>, String> {
        Err(super::needs_cli("models in files"))
    }
}

pub(super) mod unpacking {
    use std::io::{self, BufRead, Read};

    pub(in crate::cli) use self::gzip as zstd;

    pub(in crate::cli) fn gzip(_: Box<dyn BufRead>) -> io::Result<Box<dyn Read>> {
        Err(io::Error::other(super::needs_cli("gzip and zstd")))
    }
}

pub(super) mod workers {
    use std::path::Path;
    use std::sync::Arc;
    use std::time::Instant;

    use quorate_core::engine::{Allowance, Link};
    use quorate_core::exit::Exit;

    use crate::cli::{Error, Session, Streams};
    use crate::spec::Profile;

    pub(in crate::cli) fn work_for_first_task(
        _: &Session<'_>,
        _: Option<&Path>,
        _: &Profile,
        _: &mut Streams<'_>,
    ) -> Result<Option<Exit>, Error> {
        Err(Error::Usage(super::needs_cli("workers")))
    }

    pub(in crate::cli) enum Workers {}

    impl Workers {
        pub(in crate::cli) fn of_tasks(
            _: &Session<'_>,
            _: Option<Instant>,
            _: &mut Streams<'_>,
        ) -> Result<Option<Self>, Error> {
            Err(Error::Usage(super::needs_cli("workers")))
        }

        pub(in crate::cli) fn of_hosts(
            _: &Session<'_>,
            _: &Path,
            _: Option<Instant>,
            _: &mut Streams<'_>,
        ) -> Result<Option<Self>, Error> {
            Err(Error::Usage(super::needs_cli("workers")))
        }

        pub(in crate::cli) fn local(
            _: &Session<'_>,
            _: u8,
            _: Allowance<'_>,
            _: &mut Streams<'_>,
        ) -> Result<Option<Self>, Error> {
            Err(Error::Usage(super::needs_cli("workers")))
        }

        pub(in crate::cli) fn has_panicked(&self) -> bool {
            match *self {}
        }

        pub(in crate::cli) fn link(&self) -> &Arc<dyn Link> {
            match *self {}
        }
    }
}
