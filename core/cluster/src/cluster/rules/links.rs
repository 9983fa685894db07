//! Enumerates the partitions that cut some links only.
//!
//! A *cut* lists the directions in which no message passes. For the nodes `a`, `b` and `c`:
//!
//! | setting | cuts |
//! |---|---|
//! | `links = 1` | three, such as `[(a, b), (b, a)]` |
//! | `links = 1` and `one_way` | six, such as `[(a, b)]` |
//! | `one_way` | six, such as `[(a, b), (a, c)]` |
//! | `cut = ["a -> *"]` | only `[(a, b), (a, c)]` |
//!
//! Each cut is sorted, so equal cuts are equal lists. The list of cuts is sorted too, so that the number of a cut can
//! be searched for.

use quorate_system::nearest::nearest;
use quorate_system::sort::Arrange;

use super::group::Group;
use crate::behaviour::MemberInfo;
use crate::error::BuildError;

/// Maximum number of cuts in a cluster. Each is a step of every state without a partition.
const CUTS_MAX: usize = 1 << 12;

/// The senders and receivers between which no message passes, sorted.
pub(crate) type Links = Vec<(usize, usize)>;

/// Every cut of one to `most` links, sorted. Each link has an end that may be cut off.
///
/// # Errors
/// If there are too many.
pub(super) fn of_links(may_be_cut_off: &[bool], most: u32, one_way: bool) -> Result<Vec<Links>, BuildError> {
    let directions = if one_way { 1 } else { 2 };

    // After each link, `cuts` has every subset of the links so far that is small enough. The first is the empty one,
    // which is no partition.
    let mut cuts = vec![Links::new()];
    for (from, to) in pairs(may_be_cut_off.len()) {
        // A link with both directions is taken once, from its lower end.
        if (may_be_cut_off[from] || may_be_cut_off[to]) && (one_way || from < to) {
            let link = &[(from, to), (to, from)][..directions];
            let with_room = cuts.iter().filter(|cut| cut.len() / directions < most as usize);
            let larger: Vec<Links> = with_room.map(|cut| [cut, link].concat()).collect();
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
pub(super) fn of_sides(splits: &[Box<[u8]>]) -> Result<Vec<Links>, BuildError> {
    check_count(splits.len() * 2, "")?;
    Ok(sorted(splits.iter().flat_map(|sides| [leaving(sides, 0), leaving(sides, 1)]).collect()))
}

/// The directions from the nodes on `side` to all others. `sides` has the side of each node.
fn leaving(sides: &[u8], side: u8) -> Links {
    pairs(sides.len()).filter(|(from, to)| sides[*from] == side && sides[*to] != side).collect()
}

/// The cut that the entries of [`Partitions::cut`](crate::model::Partitions::cut) name.
///
/// # Errors
/// If an entry is malformed, or the cut distinguishes nodes that `group` exchanges.
pub(super) fn named(entries: &[String], members: &[MemberInfo], group: Option<&Group>) -> Result<Links, BuildError> {
    let mut cut = Links::new();
    for entry in entries {
        cut.extend(
            of_entry(entry, members)
                .map_err(|mistake| BuildError::Cut { entry: entry.clone(), mistake: Box::new(mistake) })?,
        );
    }
    cut.arrange();
    cut.dedup();

    // This is the only cut, so each renaming must map it to itself. The exchanges generate all renamings.
    if group.is_some_and(|group| group.exchanges().iter().any(|exchange| image(&cut, group.sources(*exchange)) != cut))
    {
        return Err(BuildError::Unsupported(
            "`partitions.cut` treats interchangeable nodes differently: remove the reduction `symmetry`",
        ));
    }
    Ok(cut)
}

/// The directions that one entry names, such as `a, b -> c` or `a <-> *`.
fn of_entry(entry: &str, members: &[MemberInfo]) -> Result<Links, BuildError> {
    // `<->` contains `->`, so it is looked for first.
    let is_mutual = entry.contains("<->");
    let sides = entry.split_once(if is_mutual { "<->" } else { "->" });
    let (senders, receivers) =
        sides.ok_or(BuildError::Invalid("expected `A <-> B` for both directions, or `A -> B` for one"))?;
    let senders = nodes(senders, members)?;
    let receivers = nodes(receivers, members)?;

    let mut cut: Links = pairs(members.len()).collect();
    cut.retain(|(from, to)| {
        let is_forward = senders.contains(from) && receivers.contains(to);
        let is_backward = senders.contains(to) && receivers.contains(from);
        is_forward || (is_mutual && is_backward)
    });
    if cut.is_empty() { Err(BuildError::Invalid("a node always reaches itself")) } else { Ok(cut) }
}

/// The nodes of one side of an arrow: names with commas between them, or `*`.
fn nodes(side: &str, members: &[MemberInfo]) -> Result<Vec<usize>, BuildError> {
    if side.trim() == "*" {
        return Ok((0..members.len()).collect());
    }
    side.split(',').map(|name| node_named(name.trim(), members)).collect()
}

fn node_named(name: &str, members: &[MemberInfo]) -> Result<usize, BuildError> {
    let names: Vec<&str> = members.iter().map(|member| member.name.as_str()).collect();
    names.iter().position(|known| *known == name).ok_or_else(|| BuildError::UnknownNode {
        name: name.to_owned(),
        nearest: nearest(name, names.iter().copied()).map(str::to_owned),
        nodes: members.iter().map(|member| member.name.clone()).collect(),
    })
}

/// The cut in which each node has the links of its preimage in `sources`.
pub(crate) fn image(cut: &Links, sources: &[u8]) -> Links {
    pairs(sources.len()).filter(|(from, to)| cut.contains(&(sources[*from].into(), sources[*to].into()))).collect()
}

/// All ordered pairs of different nodes, sorted.
pub(super) fn pairs(node_count: usize) -> impl Iterator<Item = (usize, usize)> {
    (0..node_count).flat_map(move |from| (0..node_count).map(move |to| (from, to))).filter(|(from, to)| from != to)
}

fn sorted(mut cuts: Vec<Links>) -> Vec<Links> {
    for cut in &mut cuts {
        cut.arrange();
    }
    cuts.arrange();
    cuts
}

fn check_count(count: usize, advice: &'static str) -> Result<(), BuildError> {
    if count <= CUTS_MAX {
        return Ok(());
    }
    Err(BuildError::TooManyCuts { max: CUTS_MAX, advice })
}
