//! A stateright model in the explorer.

use std::io::{self, Write as _};
use std::net::{TcpListener, ToSocketAddrs};
use std::sync::atomic::AtomicBool;

use quorate_core::cluster::{AssumptionCard, BuildError, Entry, Instance, Roles};
use quorate_core::foreign::{CheckFailure, Checkable, Route};
use quorate_core::model::{DeviationCard, Environment, NetworkKind, Parameter, ProtocolInfo, Reductions};
use quorate_core::system::{Explain, ObservableCard, PropertyCard};
use quorate_core::trace::Code;

use super::shown::{self, instance, name_of};
use super::spawned::QuorateChecker;
use crate::explorer::{Explorer, Offered, token};

pub(super) fn serve<M: Checkable>(checker: &QuorateChecker<M>, addresses: impl ToSocketAddrs) -> io::Result<()> {
    let addresses: Vec<_> = addresses.to_socket_addrs()?.collect();
    if let Some(address) = addresses.iter().find(|address| !address.ip().is_loopback()) {
        let remedy = format!("{address} is not on the loopback interface; use \"localhost:{}\"", address.port());
        return Err(io::Error::new(io::ErrorKind::InvalidInput, remedy));
    }
    let listener = TcpListener::bind(&addresses[..])?;
    let token = token();
    let page = format!("http://{}/?token={token}", listener.local_addr()?);
    // The test harness would hold back `println!` forever.
    writeln!(io::stdout(), "{page}#{}", Code::of_start(&instance(checker.route())))?;
    std::thread::scope(|scope| {
        scope.spawn(|| print_discoveries(checker, &page));
        Explorer::new(&Offered::of(&[&Listed(checker.route())])).serve(listener, &token, &AtomicBool::new(false))
    })
}

/// Waits for the search, and prints each verdict, with the address of its run.
fn print_discoveries<M: Checkable>(checker: &QuorateChecker<M>, page: &str) -> io::Result<()> {
    let replay = checker.route().replay(None);
    let results: Vec<_> = match checker.end() {
        Ok(conclusion) => (conclusion.verdicts.iter().enumerate())
            .map(|(ix, verdict)| (ix, verdict.word(), checker.run(ix).and_then(|run| replay.path(run))))
            .collect(),
        Err(CheckFailure::Panic(_, Some(run))) => vec![(replay.panic_ix(), "violated", replay.path_to_panic(run))],
        Err(failure) => return writeln!(io::stderr(), "{}", shown::failure(checker.route(), failure)),
    };
    let system = replay.into_system();
    for (ix, verdict, path) in results {
        let name = &system.properties()[ix].name;
        let code = path.map(|path| Code::of(&*system, &path, &instance(checker.route()), name).text());
        writeln!(io::stdout(), "{name}: {verdict}{}", code.map(|code| format!(" {page}#{code}")).unwrap_or_default())?;
    }
    Ok(())
}

/// A model as the only protocol of a catalogue.
struct Listed<'a, M: Checkable>(&'a Route<M>);

impl<M: Checkable> Entry for Listed<'_, M> {
    fn card(&self) -> ProtocolInfo {
        ProtocolInfo { name: name_of::<M>(), title: "A stateright model", source: "", modelled: "", left_out: "" }
    }

    fn parameters(&self) -> Vec<Parameter> {
        Vec::new()
    }

    fn deviations(&self) -> &'static [DeviationCard] {
        &[]
    }

    fn properties(&self) -> Vec<PropertyCard> {
        self.0.replay(None).into_system().properties().to_vec()
    }

    fn assumptions(&self) -> Vec<AssumptionCard> {
        Vec::new()
    }

    fn observables(&self) -> Vec<ObservableCard> {
        Vec::new()
    }

    fn shape(&self, _: &Instance) -> Result<(NetworkKind, Roles), BuildError> {
        Ok((instance(self.0).environment.network, Roles::new()))
    }

    fn build_reduced(&self, wanted: &Instance, reductions: Reductions) -> Result<Box<dyn Explain>, BuildError> {
        // The home page knows only the network.
        let own = instance(self.0).environment;
        let of_home = Environment { network: own.network, ..Environment::default() };
        if ![own, of_home].contains(&wanted.environment) || reductions != Reductions::NONE {
            return Err(BuildError::Unsupported("a stateright model sets its network and its faults in its code"));
        }
        Ok(self.0.replay(None).into_system())
    }
}
