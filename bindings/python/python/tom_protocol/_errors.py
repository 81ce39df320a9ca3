"""Exceptions. A wrong argument raises a built-in one instead, such as `ValueError`."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from ._client import Sending


class TomError(Exception):
    """The base of this package's exceptions."""


class StartError(TomError):
    """The data folder or a socket cannot be used."""


class ClosedError(TomError):
    """The node is not running, or the service has ended."""


class RefusedError(TomError):
    """The node cannot carry out the request now. If it was a service call, it has not run and never will."""

    @property
    def reason(self) -> str:
        """One of `busy`, `full`, `no_clock`, `order` and `other`."""
        return str(self.args[1])

    def __str__(self) -> str:
        return str(self.args[0])


class UnknownOutcomeError(TomError):
    """A service call got no reply, but may have run at `provider`."""

    def __init__(self, text: str, provider: str | None = None) -> None:
        super().__init__(text)
        self.provider = provider


class UnprovenError(TomError, TimeoutError):
    """No proof came in time. The message may have arrived, or may still arrive.

    `sending` keeps tracking the message. It is `None` if the node had not yet reported accepting the message.
    """

    def __init__(self, text: str, sending: Sending | None = None) -> None:
        super().__init__(text)
        self.sending = sending
