//! Both ends of a connection prove that they know the secret, without sending it.
//!
//! Each sends a random challenge, and answers with an HMAC-SHA-256 of its side and both challenges. The caller answers
//! first, so a worker sends an unauthenticated caller nothing that depends on the secret.

use std::io::{self, Read, Write};

use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;

use super::error::ConnectError;
use crate::text::numbers::hex;

const GREETING: &[u8; 8] = b"quorate1";
const SECRET_BYTES_MIN: usize = 16;

/// The secret that all processes of a search share.
pub(crate) struct Secret(String);

/// An end of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Side {
    Caller,
    Listener,
}

fn random() -> io::Result<[u8; 32]> {
    let mut bytes = [0; 32];
    getrandom::fill(&mut bytes).map_err(io::Error::other)?;
    Ok(bytes)
}

pub(super) fn read_array<const N: usize>(stream: &mut impl Read) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    stream.read_exact(&mut bytes).map(|()| bytes)
}

impl Secret {
    /// The environment variable that holds it.
    pub(crate) const VARIABLE: &str = crate::project::profile::SECRET;

    /// # Errors
    /// If it is missing or short.
    pub(crate) fn new(text: Option<&str>) -> Result<Self, ConnectError> {
        text.filter(|text| text.len() >= SECRET_BYTES_MIN)
            .map(|text| Self(text.to_owned()))
            .ok_or(ConnectError::NoSecret { variable: Self::VARIABLE, bytes_min: SECRET_BYTES_MIN })
    }

    pub(crate) fn random() -> io::Result<Self> {
        Ok(Self(hex(&random()?)))
    }

    pub(crate) fn text(&self) -> &str {
        &self.0
    }

    /// # Errors
    /// If the other end does not prove that it has this secret.
    pub(super) fn shake_hands(&self, stream: &mut (impl Read + Write), side: Side) -> io::Result<()> {
        let own = random()?;
        stream.write_all(&[&GREETING[..], &own].concat())?;
        if read_array(stream)? != *GREETING {
            return Err(io::Error::other("it is not a quorate process"));
        }
        let other: [u8; 32] = read_array(stream)?;
        let challenges = if side == Side::Caller { [own, other] } else { [other, own] };
        let proof = |side: Side| {
            let mac = Hmac::<Sha256>::new_from_slice(self.0.as_bytes()).expect("HMAC takes keys of any length");
            mac.chain_update([side as u8]).chain_update(challenges.as_flattened())
        };
        let is_proven = match side {
            Side::Caller => {
                stream.write_all(&proof(side).finalize().into_bytes())?;
                proof(Side::Listener).verify_slice(&read_array::<32>(stream)?).is_ok()
            }
            Side::Listener => {
                let is_proven = proof(Side::Caller).verify_slice(&read_array::<32>(stream)?).is_ok();
                stream.write_all(&if is_proven { proof(side).finalize().into_bytes().into() } else { [0; 32] })?;
                is_proven
            }
        };
        if is_proven { Ok(()) } else { Err(io::Error::other(format!("it has another {}", Self::VARIABLE))) }
    }
}
