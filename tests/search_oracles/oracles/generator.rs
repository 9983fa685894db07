//! The generator of real nodes gives every outcome of the usual draws, in three versions of `rand`.

use std::borrow::Cow;
use std::collections::BTreeSet;

use quorate::stateright::actor::Command;
use quorate::{Actor, Id, Out};
use quorate_core::machine::{Generator, IoOf, Machine, Observed, RealNode};

/// Draws among this many things.
type Draw = fn(&mut Generator, usize) -> Vec<usize>;

/// A node that draws when it boots.
#[derive(Clone)]
struct Drawing(Draw, usize);

impl Machine for Drawing {
    type Node = Vec<usize>;
    type Msg = ();
    type Timer = ();
    type Disk = ();
    type Seen = Vec<usize>;

    fn boot(&self, _: Id, _: Option<&()>, io: &mut IoOf<Self>) -> Vec<usize> {
        self.0(&mut Generator::new(io.random(), self.1 as u32), self.1)
    }

    fn receive(&self, _: &mut Vec<usize>, _: Id, (): &(), _: &mut IoOf<Self>) {}

    fn fire(&self, _: &mut Vec<usize>, (): &(), _: &mut IoOf<Self>) {}

    fn see(&self, node: &Vec<usize>) -> Vec<usize> {
        node.clone()
    }

    fn timers(&self, _: &Vec<usize>) -> BTreeSet<()> {
        BTreeSet::new()
    }
}

/// The distinct outcomes of all choices, and the most choices in a row.
fn outcomes(draw: Draw, things: usize) -> (BTreeSet<Vec<usize>>, usize) {
    let (node, me, mut out) = (RealNode(Drawing(draw, things)), Id::from(0), Out::new());
    let mut waiting: Vec<(Observed<Drawing>, _, usize)> = vec![(node.on_start(me, &None, &mut out), out, 0)];
    let (mut outcomes, mut longest) = (BTreeSet::new(), 0);
    while let Some((state, out, length)) = waiting.pop() {
        assert!(length <= 8, "the choices do not end");
        let Some(Command::ChooseRandom(_, options)) = out.first() else {
            outcomes.insert(Vec::clone(&state));
            longest = longest.max(length);
            continue;
        };
        for option in options {
            let (mut next, mut out) = (Cow::Borrowed(&state), Out::new());
            node.on_random(me, &mut next, option, &mut out);
            waiting.push((next.into_owned(), out, length + 1));
        }
    }
    (outcomes, longest)
}

#[test]
fn each_number_of_a_range_takes_one_choice() {
    let draws: [Draw; 9] = [
        |random, count| vec![rand_08::Rng::gen_range(random, 0..count)],
        |random, count| vec![rand_08::Rng::gen_range(random, 0..count as u32) as usize],
        |random, count| vec![rand_08::Rng::sample(random, rand_08::distributions::Uniform::new(0, count))],
        |random, count| vec![*rand_08::seq::SliceRandom::choose(&[0, 1, 2, 3][..count], random).unwrap()],
        |random, count| vec![rand_09::Rng::random_range(random, 0..count)],
        |random, count| vec![rand_09::Rng::sample(random, rand_09::distr::Uniform::new(0, count).unwrap())],
        |random, count| vec![rand_010::RngExt::random_range(random, 0..count as u64) as usize],
        |random, count| vec![rand_010::Rng::next_u32(random) as usize % count],
        |random, count| vec![rand_010::Rng::next_u64(random) as usize % count],
    ];
    for (ix, draw) in draws.into_iter().enumerate() {
        for things in 1..=4 {
            let all = (0..things).map(|number| vec![number]).collect();
            assert_eq!(outcomes(draw, things), (all, usize::from(things > 1)), "draw {ix} of {things}");
        }
    }
}

#[test]
fn a_shuffle_gives_each_order() {
    fn shuffled(count: usize, shuffle: impl FnOnce(&mut [usize])) -> Vec<usize> {
        let mut items: Vec<usize> = (0..count).collect();
        shuffle(&mut items);
        items
    }
    let draws: [Draw; 3] = [
        |random, count| shuffled(count, |items| rand_08::seq::SliceRandom::shuffle(items, random)),
        |random, count| shuffled(count, |items| rand_09::seq::SliceRandom::shuffle(items, random)),
        |random, count| shuffled(count, |items| rand_010::seq::SliceRandom::shuffle(items, random)),
    ];
    for (ix, draw) in draws.into_iter().enumerate() {
        assert_eq!([2, 3, 4].map(|things| outcomes(draw, things).0.len()), [2, 6, 24], "draw {ix}");
    }
}

#[test]
fn a_result_that_the_node_rejects_is_not_tried() {
    let other_than_0: Draw = |random, count| {
        let mut draws = std::iter::repeat_with(|| rand_09::Rng::random_range(random, 0..count));
        vec![draws.find(|peer| *peer != 0).unwrap()]
    };
    assert_eq!(outcomes(other_than_0, 3), ([vec![1], vec![2]].into(), 1));
}

#[test]
fn a_result_that_is_followed_by_another_draw_is_tried() {
    let tries: Draw = |random, _| vec![(0..3).take_while(|_| rand_09::Rng::random_bool(random, 0.5)).count()];
    assert_eq!(outcomes(tries, 2), ([0, 1, 2, 3].map(|count| vec![count]).into(), 3));
    let second_only: Draw =
        |random, count| [(); 2].map(|()| rand_09::Rng::random_range(random, 0..count))[1..].to_vec();
    assert_eq!(outcomes(second_only, 2), ([vec![0], vec![1]].into(), 2));
}
