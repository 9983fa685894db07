//! Three protocols, each with the small abstract protocol that it implements.

pub(crate) mod commit;
pub(crate) mod fence;
pub(crate) mod paxos;
