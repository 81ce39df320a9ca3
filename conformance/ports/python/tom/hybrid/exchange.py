"""From a key and a ciphertext to the pair key (chapter "Hybrid encryption", HYB-5 to HYB-7).

ML-KEM is that of `kyber-py`, because `cryptography` takes no given randomness for an encapsulation.
It does not run in constant time, so it suits no node whose secrets matter.
"""

from __future__ import annotations

from copy import copy
from dataclasses import dataclass

from kyber_py.ml_kem import ML_KEM_768

from ..conventions import HMAC, H
from ..drops import Refused
from .pads import CIPHERTEXT, ID_SIZE, KEY, Whole

ID_PART = ID_SIZE // 2


@dataclass(frozen=True)
class Ends:
    """The identity keys of an exchange."""

    asker: bytes
    answerer: bytes


def _id_of(ek: bytes) -> bytes:
    return H(ek)[:ID_SIZE]


def _ciphertext_id(ek: bytes, ct: bytes) -> bytes:
    """It also names the ciphertext, so that halves of two ciphertexts for one key do not join (HYB-6)."""
    return H(ek)[:ID_PART] + H(ct)[:ID_PART]


def _pair_key(shared: bytes, ends: Ends, ek: bytes, ct: bytes) -> bytes:
    return HMAC(shared, b"ToM1-kem" + ends.asker + ends.answerer + H(ek) + H(ct))


def make_key(random: bytes, keeps: bool) -> Whole:
    """The answer to a question. `random` is `d ‖ z`."""
    ek, _ = ML_KEM_768.key_derive(random)
    return Whole(KEY, _id_of(ek), keeps, ek)


def encapsulate(key: Whole, random: bytes, keeps: bool, ends: Ends) -> tuple[Whole, bytes]:
    """The asker's ciphertext and its pair key."""
    if _id_of(key.data) != key.id:
        raise Refused("the key does not hash to its id")
    kem = copy(ML_KEM_768)
    kem.random_bytes = lambda _size: random
    try:
        shared, ct = kem.encaps(key.data)
    except ValueError:
        raise Refused("the key fails the check of FIPS 203, 7.2") from None
    return Whole(CIPHERTEXT, _ciphertext_id(key.data, ct), keeps, ct), _pair_key(shared, ends, key.data, ct)


def decapsulate(ciphertext: Whole, random: bytes, ends: Ends) -> bytes:
    """The pair key of the answerer, who made its key from `random`."""
    ek, dk = ML_KEM_768.key_derive(random)
    # HYB-6 does not check the rest of the id: a changed ciphertext gives another pair key, and no refusal.
    if ciphertext.id[:ID_PART] != H(ek)[:ID_PART]:
        raise Refused("a ciphertext for another key")
    return _pair_key(ML_KEM_768.decaps(dk, ciphertext.data), ends, ek, ciphertext.data)
