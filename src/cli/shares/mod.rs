//! `--share`, from the command line to the file of a share, and back in `report merge`.
//!
//! | file | question |
//! |---|---|
//! | `scheduler`, `slurm` | Which share is this process, and what may it use? |
//! | `arguments` | What does `auto` stand for? Which arguments does a share keep? |
//! | `sharing` | How does a command start as a share or as a merge, and how does a share end? |
//! | `merging` | Which command merges some files, and may it run? |

mod arguments;
mod merging;
mod scheduler;
mod sharing;
pub(super) mod slurm;

pub(super) use self::arguments::complete;
pub(super) use self::merging::merging_command;
pub(super) use self::sharing::{Sharing, merge_walks, provenance, write_share};
