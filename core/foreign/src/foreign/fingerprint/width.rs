//! Which types have encodings of one length? Those that are made only of bytes and booleans.
//!
//! `(u8, Option<[u8; 2]>)` always takes four bytes, because `None` is padded with zeros. Each field then has a constant place,
//! and the compiler can turn the encoding into a few copies.

/// The length in bytes of every encoding of a type, if there is one.
#[derive(Clone, Copy, Debug)]
pub struct Width(Option<usize>);

impl Width {
    pub(super) const VARIABLE: Self = Self(None);
    pub(super) const BYTE: Self = Self(Some(1));
    /// All variants are padded to the longest. With a longer one, hashing the padding would cost more than the width saves.
    const VARIANT_BYTES_MAX: usize = 16;

    /// Of fields that follow one another.
    pub const fn of_fields(fields: &[Self]) -> Self {
        let mut sum = 0;
        let mut ix = 0;
        while ix < fields.len() {
            let Some(bytes) = fields[ix].0 else { return Self::VARIABLE };
            sum += bytes;
            ix += 1;
        }
        Self(Some(sum))
    }

    /// Of one byte with the index of a variant, and then its fields.
    pub const fn of_variants(variants: &[Self]) -> Self {
        let mut longest = 0;
        let mut ix = 0;
        while ix < variants.len() {
            match variants[ix].0 {
                Some(bytes) if bytes <= Self::VARIANT_BYTES_MAX && ix <= u8::MAX as usize => {
                    longest = if bytes > longest { bytes } else { longest };
                }
                _ => return Self::VARIABLE,
            }
            ix += 1;
        }
        Self(Some(1 + longest))
    }

    pub(super) const fn times(self, count: usize) -> Self {
        if let Some(bytes) = self.0 { Self(Some(bytes * count)) } else { Self::VARIABLE }
    }

    /// Whether there is such a length.
    pub const fn is_fixed(self) -> bool {
        self.0.is_some()
    }

    #[inline(always)]
    pub(super) const fn bytes(self) -> usize {
        self.0.expect("the type has a width")
    }
}

/// The bytes of an encoding with a [`Width`] that are not yet written.
#[derive(Debug)]
pub struct Room<'a>(pub(super) &'a mut [u8]);
