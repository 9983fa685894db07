//! A macro for delegating methods.

/// Methods that call the same method of `$to`, or of `self.any`. In `$to`, `$this` stands for `self`.
macro_rules! forward {
    (|$this:ident| $to:expr; $(fn $name:ident(&self $(, $arg:ident: $type:ty)*) $(-> $result:ty)?;)*) => {
        $(fn $name(&self $(, $arg: $type)*) $(-> $result)? {
            let $this = self;
            $to.$name($($arg),*)
        })*
    };
    ($($methods:tt)*) => { forward! { |this| this.any; $($methods)* } };
}

pub(super) use forward;
