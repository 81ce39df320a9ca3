//! The open network in a build without the feature `open`: nothing.

use core::marker::PhantomData;

use crate::concern::Concern;
use crate::context::Context;
use crate::egress::{Encoded, LinkRef, OpenJob};
use crate::entropy::Drbg;
use crate::timer::Deadlines;

pub(crate) type Concerns = ();

#[derive(Default)]
pub(crate) struct Network<'a>(PhantomData<&'a ()>);

impl Concern for Network<'_> {
    fn deadlines(&mut self, _: &mut Deadlines) {}

    fn streams(&mut self, _: &mut impl FnMut(&mut Drbg)) {}
}

impl Network<'_> {
    pub(crate) fn encode(
        &mut self,
        _: &mut Context<'_>,
        _: LinkRef,
        _: OpenJob,
        _: &mut [u8],
    ) -> Encoded {
        Encoded::Gone
    }
}
