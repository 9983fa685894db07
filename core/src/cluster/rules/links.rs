//! Enumerates the partitions that cut some links only.

use super::group::Group;
use crate::behaviour::MemberInfo;
use crate::model::FaultOptions;
use crate::nearest::nearest;
use crate::sort::Arrange;

/// Maximum number of cuts in a cluster. Each is a step of every state without a partition.
const CUTS_MAX: usize = 1 << 12;

/// The senders and receivers between which no message passes, sorted.
pub(crate) type Links = Vec<(usize, usize)>;

/// Every cut of one to `most` links, sorted. Each link has an end that may be cut off.
///
/// # Errors
/// If there are too many.
pub(super) fn of_links(may_be_cut_off: &[bool], most: u32, options: &FaultOptions) -> Result<Vec<Links>, String> {
    let directions = if options.one_way { 1 } else { 2 };
    let mut cuts = vec![Links::new()];
    for (from, to) in pairs(may_be_cut_off.len()) {
        if (may_be_cut_off[from] || may_be_cut_off[to]) && (options.one_way || from < to) {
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
pub(super) fn of_sides(splits: &[Box<[u8]>]) -> Result<Vec<Links>, String> {
    check_count(splits.len() * 2, "")?;
    let leaving = |sides: &[u8], side: u8| {
        pairs(sides.len()).filter(|(from, to)| sides[*from] == side && sides[*to] != side).collect()
    };
    Ok(sorted(splits.iter().flat_map(|sides| [leaving(sides, 0), leaving(sides, 1)]).collect()))
}

/// The cut that the entries of [`FaultOptions::cut`] name.
///
/// # Errors
/// If an entry is malformed, or the cut distinguishes nodes that `group` exchanges.
pub(super) fn named(entries: &[String], members: &[MemberInfo], group: Option<&Group>) -> Result<Links, String> {
    let mut cut = Links::new();
    for entry in entries {
        cut.extend(of_entry(entry, members).map_err(|mistake| format!("`{entry}` in `partitions.cut`: {mistake}"))?);
    }
    cut.arrange();
    cut.dedup();
    if group.is_some_and(|group| group.exchanges().iter().any(|exchange| image(&cut, group.sources(*exchange)) != cut))
    {
        return Err("`partitions.cut` treats interchangeable nodes differently: remove the reduction `symmetry`".into());
    }
    Ok(cut)
}

fn of_entry(entry: &str, members: &[MemberInfo]) -> Result<Links, String> {
    let (is_mutual, sides) =
        entry.split_once("<->").map_or((false, entry.split_once("->")), |sides| (true, Some(sides)));
    let (senders, receivers) = sides.ok_or("expected `A <-> B` for both directions, or `A -> B` for one")?;
    let (senders, receivers) = (nodes(senders, members)?, nodes(receivers, members)?);
    let is_named = |from, to| senders.contains(&from) && receivers.contains(&to);
    let cut: Links =
        pairs(members.len()).filter(|&(from, to)| is_named(from, to) || is_mutual && is_named(to, from)).collect();
    if cut.is_empty() { Err("a node always reaches itself".to_owned()) } else { Ok(cut) }
}

/// The nodes of one side of an arrow: names with commas between them, or `*`.
fn nodes(side: &str, members: &[MemberInfo]) -> Result<Vec<usize>, String> {
    if side.trim() == "*" {
        return Ok((0..members.len()).collect());
    }
    let names = || members.iter().map(|member| member.name.as_str());
    let node = |name: &str| {
        names().position(|known| known == name).ok_or_else(|| match nearest(name, names()) {
            Some(near) => format!("there is no node `{name}`; did you mean `{near}`?"),
            None => format!("there is no node `{name}`; the nodes are {}", names().collect::<Vec<_>>().join(", ")),
        })
    };
    side.split(',').map(str::trim).map(node).collect()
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

fn check_count(count: usize, advice: &str) -> Result<(), String> {
    if count <= CUTS_MAX {
        return Ok(());
    }
    Err(format!("there are more than {CUTS_MAX} ways to cut links: {advice}restrict `partitions` to a role with `of`"))
}
