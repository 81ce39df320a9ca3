"""Session ids, proofs and ephemeral keys that depend on what they are for (chapter "Hardening": Bound sessions, Copies)."""

from __future__ import annotations

from collections.abc import Callable

from .conventions import HMAC, H, aead_seal

INITIATOR, RESPONDER = 0, 1
SID = 4
ZERO_SID = bytes(SID)


class NoFreeSid(Exception):
    """None of the eight binding ids may be used."""


def binding_ids(ck: bytes, direction: int) -> list[bytes]:
    """`ck` is the chaining key after message 1."""
    pieces = HMAC(ck, b"tom-sid" + bytes([direction]))
    return [pieces[at : at + SID] for at in range(0, len(pieces), SID)]


def is_binding_id(ck: bytes, direction: int, sid: bytes) -> bool:
    """HRD-2."""
    return sid in binding_ids(ck, direction)


def first_free_sid(ck: bytes, direction: int, is_taken: Callable[[bytes], bool]) -> bytes:
    """HRD-1."""
    for sid in binding_ids(ck, direction):
        if sid != ZERO_SID and not is_taken(sid):
            return sid
    raise NoFreeSid


def data_secret(ack_root: bytes, direction: int, n: int, sealed: bytes) -> bytes:
    """HRD-3. It needs no epoch key, so the recipient can repeat an ACK after it has wiped that.
    Direction 0 is from the handshake's initiator to its responder."""
    tag = aead_seal(ack_root, direction * 2**32 + n, sealed, b"")
    return H(b"tom-ackb" + tag)[:16]


def hedge(random: bytes, prologue: bytes, payload: bytes) -> bytes:
    """The ephemeral secret of a SEAL (HRD-5)."""
    return HMAC(random, prologue + payload)
