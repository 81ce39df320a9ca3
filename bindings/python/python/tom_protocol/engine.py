"""The protocol without I/O: feed an `Engine` packets and time, and carry out what `Engine.poll` returns."""

from ._native import Engine
from ._types import Endpoint, Forget, Message, Neighbour, Notice, Output, Packet, StateChanged, Store

__all__ = ["Endpoint", "Engine", "Forget", "Message", "Neighbour", "Notice", "Output", "Packet", "StateChanged", "Store"]
