//! The short byte strings that name things on the wire. Spec: conventions, "Names".

#[cfg(test)]
mod tests;

use core::fmt;

use zeroize::Zeroize;

macro_rules! name {
    ($(#[$doc:meta])* $name:ident, $len:literal) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(pub [u8; $len]);

        impl $name {
            /// The value's length on the wire, in bytes.
            pub const LEN: usize = $len;

            /// The bytes as they appear on the wire.
            #[must_use]
            pub const fn as_bytes(&self) -> &[u8; $len] {
                &self.0
            }
        }
    };
}

macro_rules! shown_in_hex {
    ($($name:ident),*) => {$(
        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{}({self})", stringify!($name))
            }
        }
    )*};
}

name! {
    /// Names a node as a destination: the first 8 bytes of a hash of its public key. On the wire,
    /// all zero means "none".
    Handle, 8
}
name! {
    /// The first 8 bytes of a [`MessageId`]: how receipts name an envelope.
    Reference, 8
}
name! {
    /// A session id, chosen by the node that receives envelopes under it.
    Sid, 4
}
name! {
    /// The 16 bytes that only the recipient of an envelope can derive: revealing them in an ACK
    /// proves delivery.
    Secret, 16
}
name! {
    /// The 8 bytes in an envelope's header that its ACK secret must hash to.
    Commit, 8
}
name! {
    /// Names a message at its sender. Only its [reference](Self::reference) tells that node's messages apart and
    /// reaches the recipient.
    ///
    /// From a client, an engine or a device, it is the id that the recipient sees. From a bare core, its second half
    /// is local, and [`sent_by`](Self::sent_by) gives that id.
    MessageId, 16
}
name! {
    /// The 8-byte proof of work a neighbour may ask for.
    Stamp, 8
}

shown_in_hex!(Handle, Reference, Sid, Commit, MessageId, Stamp);

impl Handle {
    /// The value that stands for "no destination" in a header.
    pub const NONE: Self = Self([0; 8]);

    /// Whether this is [`Handle::NONE`].
    #[must_use]
    pub fn is_none(&self) -> bool {
        *self == Self::NONE
    }

    /// The handle's first four bytes, by which a trace names a relay.
    #[must_use]
    pub const fn head(&self) -> [u8; 4] {
        let [a, b, c, d, ..] = self.0;
        [a, b, c, d]
    }
}

impl MessageId {
    /// The eighth byte of an id that follows another. Spec: order, "Numbers".
    #[doc(hidden)]
    pub const FOLLOWS: u8 = 0xA7;

    /// Makes an id of random bytes that does not seem to follow another, for which its recipient would wait.
    #[doc(hidden)]
    #[must_use]
    pub const fn beginning_a_run(mut random: [u8; 16]) -> Self {
        if random[7] == Self::FOLLOWS {
            random[7] ^= 1;
        }
        Self(random)
    }

    /// Whether this message was written after `earlier`, in the same run of messages. Spec: order, "Numbers".
    #[cfg(feature = "open")]
    #[doc(hidden)]
    #[must_use]
    pub const fn follows(self, earlier: Self) -> bool {
        /// Numbers that are further apart belong to different runs.
        const SAME_RUN: u64 = 1 << 50;
        let [.., last] = self.reference().0;
        let own = u64::from_le_bytes(self.reference().0);
        let ahead = own.wrapping_sub(u64::from_le_bytes(earlier.reference().0)) << 8 >> 8;
        last == Self::FOLLOWS && ahead > 0 && ahead < SAME_RUN
    }

    /// The first half of the id, by which receipts name the envelope.
    #[must_use]
    pub const fn reference(&self) -> Reference {
        let [a, b, c, d, e, f, g, h, ..] = self.0;
        Reference([a, b, c, d, e, f, g, h])
    }
}

impl fmt::Debug for Secret {
    /// Hides the secret's bytes.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(..)")
    }
}

impl Zeroize for Secret {
    fn zeroize(&mut self) {
        self.0.zeroize();
    }
}
