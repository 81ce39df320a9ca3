"""Exceptions. A wrong argument raises a built-in one instead, such as `ValueError`."""

from __future__ import annotations

from typing import TYPE_CHECKING, TypeVar, cast

from .api import _RETRY_CODES, Code

if TYPE_CHECKING:
    from ._client import Sending


class CodedError(Exception):
    """Any failure of a node, whether it is a `TomError` or a built-in exception."""

    _code: Code = "failed"

    @property
    def code(self) -> Code:
        """The cause, such as `outbox_full`. Unlike the text, it never changes."""
        return self._code

    @property
    def retry(self) -> bool:
        """Whether the same request may succeed later."""
        return self.code in _RETRY_CODES


E = TypeVar("E", bound=CodedError)


def coded(error: E, code: Code | None) -> E:
    error._code = code or "failed"
    return error


class _NativeError(CodedError):
    """The native module cannot run an `__init__`, so the code is among the arguments."""

    @property
    def code(self) -> Code:
        return cast(Code, self.args[1]) if self.args[1:] else self._code

    def __str__(self) -> str:
        return str(self.args[0]) if self.args else ""


class InvalidError(_NativeError, ValueError):
    """The request is at fault."""

    _code = "invalid"


class NotConnectedError(ConnectionRefusedError, CodedError):
    """No provider has admitted a stream."""


class ResetError(ConnectionResetError, CodedError):
    """A stream has ended early."""


def reset_by(cause: CodedError) -> ResetError:
    return coded(ResetError(str(cause)), cause.code)


class TomError(CodedError):
    """The base of this package's exceptions."""


class StartError(_NativeError, TomError):
    """The data folder or a socket cannot be used."""

    _code = "cannot_start"


class ClosedError(TomError):
    """The node is not running, or the service or the subscription has ended."""

    _code = "node_stopped"


class GoneError(ClosedError):
    """The running node, or what it did for this program, has ended against the program's will.

    A loop raises it rather than end, so that nobody takes it for a clean stop.
    """


class RefusedError(TomError):
    """The node cannot carry out the request now. If it was a service call, it has not run and never will."""

    @property
    def code(self) -> Code:
        return cast(Code, self.args[2]) if self.args[2:] else "failed"

    @property
    def reason(self) -> str:
        """One of `busy`, `full`, `no_clock`, `order` and `other`."""
        return str(self.args[1])

    def __str__(self) -> str:
        return str(self.args[0])


class UnknownOutcomeError(TomError):
    """A service call got no reply, but may have run at `provider`.

    After `attach` it also stands for a message or a request whose outcome was lost in the node's restart.
    """

    def __init__(self, text: str, provider: str | None = None) -> None:
        super().__init__(text)
        self.provider = provider


class UnprovenError(TomError, TimeoutError):
    """No proof came in time. The message may have arrived, or may still arrive.

    `sending` keeps tracking the message. It is `None` if the node had not yet reported accepting the message,
    for a post, a file or an invitation, and in a copy that was pickled.
    """

    _code = "unproven"

    def __init__(self, text: str, sending: Sending | None = None) -> None:
        super().__init__(text)
        self.sending = sending

    def __reduce__(self) -> tuple[object, ...]:
        # A `Sending` belongs to a running node, which cannot go to another process.
        return type(self), self.args, vars(self) | {"sending": None}
