//! Boilerplate for protocols without parameters or deviations.

quorate::params! {
    /// Nothing to set.
    pub struct NoParams {}
}

/// The boilerplate items of `impl Protocol`, for protocols that tests construct directly.
#[macro_export]
macro_rules! plain_protocol {
    ($name:literal) => {
        const CARD: quorate_core::model::ProtocolInfo =
            quorate_core::model::ProtocolInfo { name: $name, title: $name, source: "", modelled: "", left_out: "" };
        type Params = $crate::peers::plain::NoParams;
        type Deviation = quorate_core::model::NoDeviation;

        fn new(_: Self::Params, _: quorate_core::model::Deviations<Self::Deviation>) -> Result<Self, String> {
            Err(concat!($name, " is built by hand").to_owned())
        }
    };
}
