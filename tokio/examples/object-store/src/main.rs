//! Checks the optimistic commit in `app.rs`, behind the trait of the crate `object_store`.

mod app;

use quorate_tokio::objects::{self, Objects};
use quorate_tokio::{Clients, Cx, Nodes, Program, Property};

quorate::deviations! {
    enum Mistake {
        /// The manifest is written without a condition.
        Overwrite = "overwrite" breaks "commit-is-kept";
        /// A writer takes every refused put for a conflict.
        BlindRetry = "blind-retry" breaks "listed-once";
    }
}

struct Table;

impl Program for Table {
    const NAME: &str = "table";
    type Params = Clients;
    type Deviation = Mistake;
    type Service = Objects;
    type Disk = ();
    type Shown = Option<String>; // The file that a writer has committed.

    fn roles(params: &Clients) -> Vec<(&'static str, usize)> {
        vec![("writer", params.clients)]
    }

    fn stores(_: &Clients) -> Vec<Objects> {
        vec![Objects::default().with(app::MANIFEST, "")]
    }

    async fn run(cx: Cx<Self>) {
        let (is_conditional, looks_for_own_file) = (!cx.has(Mistake::Overwrite), !cx.has(Mistake::BlindRetry));
        let (store, file) = (objects::connect(&cx), format!("f{}", cx.me()));
        if app::commit(&*store, &file, &app::Settings { is_conditional, looks_for_own_file }).await.is_ok() {
            cx.show(Some(file));
        }
    }

    fn properties() -> Vec<Property<Self>> {
        vec![
            Property::always("commit-is-kept", "The manifest lists every committed file.", |all: &Nodes<Self>| {
                let lost = all.shown().iter().flatten().find(|file| !listed(all).contains(&file.as_str()))?;
                Some(format!("{lost} is committed, and not listed"))
            }),
            Property::always("listed-once", "The manifest lists no file twice.", |all| {
                let files = listed(all);
                let (_, twice) = files.iter().enumerate().find(|(ix, file)| files[..*ix].contains(file))?;
                Some(format!("{twice} is listed twice"))
            }),
            Property::sometimes("all-commit", "Every writer can commit.", |all: &Nodes<Self>| {
                all.shown().iter().all(Option::is_some).then(|| "every writer has committed".into())
            }),
        ]
    }
}

fn listed<'a>(all: &'a Nodes<Table>) -> Vec<&'a str> {
    let manifest = all.store().get(app::MANIFEST).unwrap_or_default();
    str::from_utf8(manifest).expect("the manifest is text").split_whitespace().collect()
}

fn main() -> std::process::ExitCode {
    quorate::cli::main(&[quorate_tokio::entry::<Table>()])
}
