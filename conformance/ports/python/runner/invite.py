"""`inspect invite`: the maker, its places and its relays (chapter "Invites")."""

from __future__ import annotations

import re
import unicodedata
from typing import Any
from urllib.parse import unquote, unquote_to_bytes

from tom.drops import Refused
from tom.identity import address_of, pk_of_address

SCHEME = "tom://"
TICKET_PLACE = "0.0.0.0:1"
LONGEST_NAME = 64
PLACE = re.compile(r"(?:[\w.-]{1,253}|\[[0-9A-Fa-f:.]+(?:%[\w.-]{1,253})?\]):(\d{1,5})", re.ASCII)


def _place(text: str) -> str:
    place = unquote(text)
    match = PLACE.fullmatch(place)
    if match is None or not 1 <= int(match[1]) <= 65_535:
        raise Refused("no place")
    return place


def _address_and_rest(text: str) -> tuple[str, str]:
    address, _, rest = text.partition("@")
    return address_of(pk_of_address(address)), rest


def _check_name(escaped: str) -> None:
    encoded = unquote_to_bytes(escaped)
    try:
        name = encoded.decode("utf-8")
    except UnicodeDecodeError as error:
        raise Refused("a name that is not UTF-8") from error
    if not 1 <= len(encoded) <= LONGEST_NAME or any(unicodedata.category(it) == "Cc" for it in name):
        raise Refused("no name")


def read(text: str) -> dict[str, Any]:
    if not text.startswith(SCHEME):
        raise Refused("no invite")
    maker, _, query = text.removeprefix(SCHEME).partition("?")
    address, first_places = _address_and_rest(maker)
    places = [_place(it) for it in first_places.split(",")]
    relays = []
    has_name = False
    for parameter in filter(None, query.split("&")):
        key, _, value = parameter.partition("=")
        if key == "name" and not has_name:
            _check_name(value)
            has_name = True
        elif key == "at":
            places.append(_place(value))
        elif key == "via":
            relay, place = _address_and_rest(value)
            if place != TICKET_PLACE:
                relays.append(f"{relay}@{_place(place)}")
        elif not parameter.startswith("opt-"):
            raise Refused("an unknown parameter")  # INV-1
    return {"address": address, "places": places, "relays": relays}
