//! Gossip: updates spread from one node to all, without a coordinator.
//!
//! | file | what |
//! |---|---|
//! | `exchange` | replicas that exchange what they hold, pair by pair, forever |
//! | `anti_entropy` | whole databases, compared pair by pair; death certificates |
//! | `lww_register` | a last-writer-wins register: it converges, but loses updates |
//! | `crdt_counter` | a counter that loses no update |
//! | `or_set` | an observed-remove set |
//! | `swim` | which members of a group are up, by pings, suspicion and its refutation |
//! | `variant` | the kinds of rumour mongering |
//! | `epidemic` | rumour mongering in a large population, as counts of sites |
//! | `rumour_mongering` | the same, message by message |

pub mod anti_entropy;
pub mod crdt_counter;
pub mod epidemic;
pub mod exchange;
pub mod lww_register;
pub mod or_set;
pub mod rumour_mongering;
pub mod swim;
mod variant;

pub use anti_entropy::AntiEntropy;
pub use crdt_counter::CrdtCounter;
pub use epidemic::Epidemic;
pub use lww_register::LwwRegister;
pub use or_set::OrSet;
pub use rumour_mongering::RumourMongering;
pub use swim::Swim;
