//! The words of ZooKeeper.

use std::fmt::{Display, Formatter, Result};

use quorate::system::Value;
use serde::Serialize;

use super::{Command, FromEnsemble, NewPath, Path, Reply, Request, SessionTimeout, Tree, Wire, Znode};
use crate::text::note;

impl Display for Path {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Self::Plain(name) => write!(f, "/{}", name.trim_start_matches('/')),
            Self::Queued { number, .. } => write!(f, "/locks/n-{number:04}"),
        }
    }
}

impl<D> Display for Request<D> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match &self.command {
            Command::Create { path, ephemeral, .. } => {
                match path {
                    NewPath::Plain(name) => write!(f, "create {}", Path::Plain(name))?,
                    NewPath::Queued(_) => f.write_str("create /locks/n- sequential")?,
                }
                f.write_str(if *ephemeral { " ephemeral" } else { "" })
            }
            Command::Delete { path, guard: None } => write!(f, "delete {path}"),
            Command::Delete { path, guard: Some(version) } => write!(f, "delete {path} version {version}"),
            Command::Exists { path, watch: false } => write!(f, "exists {path}"),
            Command::Exists { path, watch: true } => write!(f, "exists {path} with a watch"),
            Command::Children => f.write_str("getChildren /locks"),
            Command::Get { path } => write!(f, "getData {path}"),
            Command::Set { path, version, .. } => write!(f, "setData {path} version {version}"),
            Command::Ping => f.write_str("ping"),
        }
    }
}

impl<D: Serialize> Display for Reply<D> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Self::Created { path, .. } => write!(f, "created {path}"),
            Self::Ok => f.write_str("ok"),
            Self::Exists { path, there: true } => write!(f, "{path} exists"),
            Self::Exists { path, there: false } => write!(f, "{path} does not exist"),
            Self::Children(paths) => {
                let names: Vec<String> = paths.iter().map(|path| path.to_string().replace("/locks/", "")).collect();
                write!(f, "children [{}]", names.join(", "))
            }
            Self::Data(node) => write!(f, "data {}, version {}", data(node), node.version),
            Self::NodeExists => f.write_str("NodeExists"),
            Self::NoNode => f.write_str("NoNode"),
            Self::BadVersion => f.write_str("BadVersion"),
            Self::SessionExpired => f.write_str("SessionExpired"),
            Self::Pong => f.write_str("pong"),
        }
    }
}

impl<D: Serialize> Display for FromEnsemble<D> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Self::Reply { reply, .. } => reply.fmt(f),
            Self::Changed { path, .. } => write!(f, "watch event for {path}"),
            Self::Expired { .. } => f.write_str("your session has expired"),
        }
    }
}

impl<D: Serialize> Display for Wire<D> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Self::Request(request) => request.fmt(f),
            Self::FromEnsemble(message) => message.fmt(f),
        }
    }
}

impl Display for SessionTimeout {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        write!(f, "the session of {:?} expires", self.0.client)
    }
}

impl<D: Serialize + PartialEq> Tree<D> {
    /// The nodes that were created, set or deleted since `before`, as the note on a step.
    pub fn changes_since(&self, before: &Self) -> String {
        let owner = |node: &Znode<D>| node.owner.map(|owner| format!(" of {:?}", owner.client)).unwrap_or_default();
        let deleted = before.nodes.iter().filter(|(path, _)| !self.nodes.contains_key(path));
        let deleted = deleted.map(|(path, node)| format!("deletes {path}{}", owner(node)));
        let written = self.nodes.iter().filter_map(|(path, node)| match before.nodes.get(path) {
            None => Some(format!("creates {path}")),
            Some(old) => (old != node).then(|| format!("{path} = {}", data(node))),
        });
        note(deleted.chain(written))
    }
}

/// The data of a node. Of a mark, its client.
fn data<D: Serialize>(node: &Znode<D>) -> Value {
    match Value::of(&node.data) {
        Value::Record { name, mut fields } if name == "Mark" => fields.swap_remove(0).1,
        data => data,
    }
}
