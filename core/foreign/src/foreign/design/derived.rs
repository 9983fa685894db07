//! How was a stage computed from another one? A dropped stage is rebuilt in the same way.

/// How a stage was computed from another one. It is the step of an [origin](crate::foreign::states::Origin).
#[derive(Clone, Copy, Debug)]
pub(super) enum Derived {
    /// By the action with this index. Without another stage, it is the initial state with this index.
    Step(u32),
    RepresentativeOfStep(u32),
    Representative,
}

impl Derived {
    /// The variant is in the lowest two bits. Checkpoints have these numbers.
    #[inline]
    pub(super) fn encode(self) -> u32 {
        match self {
            Self::Step(ix) => ix << 2,
            Self::RepresentativeOfStep(ix) => ix << 2 | 1,
            Self::Representative => 2,
        }
    }

    /// Whether the stage with this origin is a result of the symmetry.
    pub(super) fn is_representative(step: u32) -> bool {
        !matches!(Self::decode(step), Self::Step(_))
    }

    pub(super) fn decode(step: u32) -> Self {
        match step & 3 {
            0 => Self::Step(step >> 2),
            1 => Self::RepresentativeOfStep(step >> 2),
            _ => Self::Representative,
        }
    }
}
