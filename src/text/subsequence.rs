//! What two lists of lines have in common.

/// The index pairs of a longest common subsequence, ascending.
pub(crate) fn common(old: &[String], new: &[String]) -> Vec<(usize, usize)> {
    // length[i][j]: of a longest common subsequence of old[i..] and new[j..].
    let mut length = vec![vec![0_usize; new.len() + 1]; old.len() + 1];
    for i in (0..old.len()).rev() {
        for j in (0..new.len()).rev() {
            let with = if old[i] == new[j] { length[i + 1][j + 1] + 1 } else { 0 };
            length[i][j] = with.max(length[i + 1][j]).max(length[i][j + 1]);
        }
    }
    let (mut i, mut j) = (0, 0);
    let mut places = Vec::new();
    while i < old.len() && j < new.len() {
        if old[i] == new[j] {
            places.push((i, j));
            (i, j) = (i + 1, j + 1);
        } else if length[i + 1][j] >= length[i][j + 1] {
            i += 1;
        } else {
            j += 1;
        }
    }
    places
}
