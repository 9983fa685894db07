//! A checksum: frames that are checked, and sent again if they do not match.
//!
//! **Source.** Philip Koopman and Tridib Chakravarty, *Cyclic Redundancy Code (CRC) Polynomial Selection For Embedded
//! Networks* (DSN 2004), for what a code is sure to detect; Jerome Saltzer, David Reed and David Clark, [*End-To-End
//! Arguments in System Design*](https://doi.org/10.1145/357401.357402) (TOCS 1984); Keith Bartlett, Roger Scantlebury
//! and Peter Wilkinson, *A Note on Reliable Full-Duplex Transmission over Half-Duplex Links* (1969), for the
//! alternating bit.
//!
//! **A common mistake.** A checksum that matches does not show that the data is undamaged: every code misses some
//! errors.
//!
//! **Modelled.** Frames of three bits of payload, a sequence number of one bit, and a check of all four, by one of four
//! codes; every payload; a channel in which frames change in up to `flips` bits, the check included, or are replaced by
//! another whose check is right; a receiver that requests a resend of invalid frames.
//!
//! **Not modelled.** Lost frames, for which a timer asks instead of the receiver. Damage to acknowledgements, which
//! have checks of their own. Longer frames: what a code misses does not depend on what else is in the frame. Crashes:
//! sender and receiver keep the sequence number in memory, and a link that is reset on one side only takes an old frame
//! for a new one (`integrity`). Links reset both sides.
//!
//! | file | what |
//! |---|---|
//! | `code` | the codes, and frames |
//! | `member` | sender and receiver |

mod code;
mod member;

use quorate::model::{Environment, Hints, Node, Property};
use quorate::system::Evidence;

pub use code::{Code, Frame};
pub use member::{Member, Msg, State};

quorate::protocol! {
    /// A checksum, and what it misses.
    pub protocol Checksum;
    source "Koopman and Chakravarty 2004; Saltzer, Reed and Clark, End-To-End Arguments (1984), \
            https://doi.org/10.1145/357401.357402; Bartlett, Scantlebury and Wilkinson 1969";
    modelled "parity, exclusive or, sum and CRC over small frames; frames that change in transit or are forged; an \
              alternating bit; resend requests";
    left_out "lost frames; damage to acknowledgements; crashes, for which links reset both sides; longer frames, in \
              which a code misses the same errors";

    /// What is sent, how it is checked, and how it may be damaged.
    params {
        /// How many frames are sent.
        frames = 1 in 1..=3,
        /// How a frame is checked.
        code = Code::Crc3,
        /// In how many bits a frame that is damaged differs at most.
        flips = 1 in 1..=7,
        /// Whether a damaged frame has a valid check, as if it were forged.
        forged = false,
    }

    /// Mistakes of the receiver or the sender.
    deviations {
        /// The receiver takes every frame.
        NoCheck breaks integrity,
        /// The check does not cover the sequence number.
        SequenceUnchecked breaks delivered,
        /// The receiver does not look at the sequence number.
        NoSequence breaks integrity,
        /// The receiver silently drops an invalid frame.
        DropSilently breaks delivered,
    }

    role sender: Member = Member { is_sender: true, params: params.clone(), deviations };
    role receiver: Member = Member { is_sender: false, params: params.clone(), deviations };
    // A link: what is sent first arrives first.
    network Fifo;
    properties all_properties();

    labels {
        message {
            Msg::Frame(frame) => ("data {:#b}, check {:#b}", frame.data, frame.check),
            Msg::Received(number) => "ACK {number}",
            Msg::Again => "NAK",
        }
        choice {
            data => "sends the data {data:#b}",
        }
    }

    impl {
        /// A frame may be any other that differs in few enough bits, or any whose check is right.
        fn corrupt(&self, message: &Msg) -> Vec<Msg> {
            let Msg::Frame(sent) = *message else { return Vec::new() };
            let code = self.params.code;
            let may_be = |frame: &Frame| match self.params.forged {
                true => frame.matches(code),
                false => (1..=self.params.flips).contains(&frame.distance(sent)),
            };
            Frame::all(code).filter(|frame| *frame != sent).filter(may_be).map(Msg::Frame).collect()
        }

        fn hints(params: &Self::Params, environment: &Environment) -> Hints {
            Hints::default()
                .assumes_if(
                    !params.forged && environment.corruptions.total.allows_any(),
                    "no frame is forged",
                    "-p forged=true --corruptions 1",
                )
                .off_unless(environment.corruptions.total.allows_any(), &["rejected"], "--corruptions 1")
        }
    }
}

fn all_properties() -> Vec<Property<Checksum>> {
    vec![
        Property::always("integrity", "The receiver delivers the sent payloads, in order and once")
            .by_nodes(payloads, damage),
        Property::eventually_always("delivered", "All frames are delivered").by_nodes(
            payloads,
            |it: &Checksum, all| {
                let count = all[1].len();
                (count < it.params.frames).then(|| Evidence::new(format!("{count} frames are delivered")))
            },
        ),
        Property::sometimes("rejected", "A frame fails its check").by_nodes(
            |_, node: &Node<'_, Member>| matches!(node.state, Some(State::Receiver { has_rejected: true, .. })),
            |_, rejected| rejected[1].then(|| Evidence::new("a frame did not match its check")),
        ),
        Property::sometimes("done", "All frames are delivered").by_nodes(payloads, |it: &Checksum, all| {
            (all[1].len() == it.params.frames).then(|| Evidence::new("all frames are delivered"))
        }),
    ]
}

/// The payloads that were sent, or delivered.
fn payloads(_: &Checksum, node: &Node<'_, Member>) -> Vec<u8> {
    match node.state {
        Some(State::Sender { sent: payloads, .. } | State::Receiver { delivered: payloads, .. }) => payloads.clone(),
        None => Vec::new(),
    }
}

fn damage(_: &Checksum, all: &[Vec<u8>]) -> Option<Evidence> {
    let sent = &all[0];
    let delivered = &all[1];
    (!sent.starts_with(delivered)).then(|| Evidence::new(format!("{sent:?} was sent, and {delivered:?} delivered")))
}
