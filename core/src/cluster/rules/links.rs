//! Enumerates the partitions that cut some links only.

use crate::model::FaultOptions;
use crate::sort::Arrange;

/// Maximum number of cuts in a cluster. Each is a step of every state without a partition.
const CUTS_MAX: usize = 1 << 12;

/// The senders and receivers between which no message passes, sorted.
pub(crate) type Cut = Vec<(usize, usize)>;

/// Every cut of one to `most` links, sorted. Each link has an end that may be cut off.
///
/// # Errors
/// If there are too many.
pub(super) fn of_links(may_be_cut_off: &[bool], most: u32, options: &FaultOptions) -> Result<Vec<Cut>, String> {
    let directions = if options.one_way { 1 } else { 2 };
    let mut cuts = vec![Cut::new()];
    for (from, to) in pairs(may_be_cut_off.len()) {
        if (may_be_cut_off[from] || may_be_cut_off[to]) && (options.one_way || from < to) {
            let link = &[(from, to), (to, from)][..directions];
            let with_room = cuts.iter().filter(|cut| cut.len() / directions < most as usize);
            let larger: Vec<Cut> = with_room.map(|cut| [cut, link].concat()).collect();
            cuts.extend(larger);
            check_count(cuts.len() - 1, "lower `links`, or ")?;
        }
    }
    Ok(sorted(cuts.split_off(1)))
}

/// Both one-way cuts of each split into sides 0 and 1, sorted.
///
/// # Errors
/// If there are too many.
pub(super) fn of_sides(splits: &[Box<[u8]>]) -> Result<Vec<Cut>, String> {
    check_count(splits.len() * 2, "")?;
    let leaving = |sides: &[u8], side: u8| {
        pairs(sides.len()).filter(|(from, to)| sides[*from] == side && sides[*to] != side).collect()
    };
    Ok(sorted(splits.iter().flat_map(|sides| [leaving(sides, 0), leaving(sides, 1)]).collect()))
}

/// The cut in which each node has the links of its preimage in `sources`.
pub(crate) fn image(cut: &Cut, sources: &[u8]) -> Cut {
    pairs(sources.len()).filter(|(from, to)| cut.contains(&(sources[*from].into(), sources[*to].into()))).collect()
}

/// All ordered pairs of different nodes, sorted.
fn pairs(node_count: usize) -> impl Iterator<Item = (usize, usize)> {
    (0..node_count).flat_map(move |from| (0..node_count).map(move |to| (from, to))).filter(|(from, to)| from != to)
}

fn sorted(mut cuts: Vec<Cut>) -> Vec<Cut> {
    for cut in &mut cuts {
        cut.arrange();
    }
    cuts.arrange();
    cuts
}

fn check_count(count: usize, advice: &str) -> Result<(), String> {
    if count <= CUTS_MAX {
        return Ok(());
    }
    Err(format!("there are more than {CUTS_MAX} ways to cut links: {advice}restrict `partitions` to a role with `of`"))
}
