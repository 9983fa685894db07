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

use quorate::model::{Deviations, NetworkKind, Node, Property, Protocol, ProtocolInfo, Roster};
use quorate::system::Evidence;

pub use code::{Code, Frame};
pub use member::{Member, Msg, State};

quorate::params! {
    /// What is sent, how it is checked, and how it may be damaged.
    pub struct Params {
        /// How many frames are sent.
        pub frames: usize = 1, in 1..=3;
        /// How a frame is checked.
        pub code: Code = Code::Crc3;
        /// In how many bits a frame that is damaged differs at most.
        pub flips: usize = 1, in 1..=7;
        /// Whether a damaged frame has a valid check, as if it were forged.
        pub forged: bool = false;
    }
}

quorate::deviations! {
    /// Mistakes of the receiver or the sender.
    pub enum Deviation {
        /// The receiver takes every frame.
        NoCheck = "no-check" breaks "integrity";
        /// The check does not cover the sequence number.
        SequenceUnchecked = "sequence-unchecked" breaks "delivered";
        /// The receiver does not look at the sequence number.
        NoSequence = "no-sequence" breaks "integrity";
        /// The receiver silently drops an invalid frame.
        DropSilently = "drop-silently" breaks "delivered";
    }
}

/// A link with these parameters and deviations.
#[derive(Clone, Debug)]
pub struct Checksum {
    params: Params,
    deviations: Deviations<Deviation>,
}

impl Protocol for Checksum {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "checksum",
        title: "A checksum, and what it misses",
        source: "Koopman and Chakravarty 2004; Saltzer, Reed and Clark, End-To-End Arguments (1984), \
                 https://doi.org/10.1145/357401.357402; Bartlett, Scantlebury and Wilkinson 1969",
        modelled: "parity, exclusive or, sum and CRC over small frames; frames that change in transit or are forged; \
                   an alternating bit; resend requests",
        left_out: "lost frames; damage to acknowledgements; crashes, for which links reset both sides; longer frames, \
                   in which a code misses the same errors",
    };

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Member;
    type History = ();

    fn new(params: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        Ok(Self { params, deviations })
    }

    fn roster(&self) -> Roster<Member> {
        let member = |is_sender| Member { is_sender, params: self.params.clone(), deviations: self.deviations };
        Roster::new().role("sender", [member(true)]).role("receiver", [member(false)])
    }

    /// A link: what is sent first arrives first.
    fn network(&self) -> NetworkKind {
        NetworkKind::Fifo
    }

    fn history(&self) {}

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

    fn properties() -> Vec<Property<Self>> {
        vec![
            Property::always("integrity", "The receiver delivers the sent payloads, in order and once")
                .by_nodes(payloads, damage),
            Property::eventually_always("delivered", "All frames are delivered").by_nodes(
                payloads,
                |it: &Self, all| {
                    let count = all[1].len();
                    (count < it.params.frames).then(|| Evidence::new(format!("{count} frames are delivered")))
                },
            ),
            Property::sometimes("rejected", "A frame fails its check").by_nodes(
                |_, node: &Node<'_, Member>| matches!(node.state, Some(State::Receiver { has_rejected: true, .. })),
                |_, rejected| rejected[1].then(|| Evidence::new("a frame did not match its check")),
            ),
            Property::sometimes("done", "All frames are delivered").by_nodes(payloads, |it: &Self, all| {
                (all[1].len() == it.params.frames).then(|| Evidence::new("all frames are delivered"))
            }),
        ]
    }

    quorate::labels! {
        message {
            Msg::Frame(frame) => ("data {:#b}, check {:#b}", frame.data, frame.check),
            Msg::Received(number) => "ACK {number}",
            Msg::Again => "NAK",
        }
        choice {
            data => "sends the data {data:#b}",
        }
    }
}

/// The payloads that were sent, or delivered.
fn payloads(_: &Checksum, node: &Node<'_, Member>) -> Vec<u8> {
    match node.state {
        Some(State::Sender { sent: payloads, .. } | State::Receiver { delivered: payloads, .. }) => payloads.clone(),
        None => Vec::new(),
    }
}

fn damage(_: &Checksum, all: &[Vec<u8>]) -> Option<Evidence> {
    let (sent, delivered) = (&all[0], &all[1]);
    (!sent.starts_with(delivered)).then(|| Evidence::new(format!("{sent:?} was sent, and {delivered:?} delivered")))
}
