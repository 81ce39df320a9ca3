"""The nodes of version 0.2, in the settings of version 0.1."""

from __future__ import annotations

from typing import Any

# The profile of each one's node, and its settings.
NODES: dict[str, tuple[str, dict[str, Any]]] = {
    "sensor": ("leaf", {}),
    "client": ("leaf", {"windows": True, "open": {"wanted": 2, "most": 16, "class": 0}}),
    "member": ("full", {"merit": True, "windows": True, "order": True, "ports": True, "resumes": False}),
}


def spelled_out(reset: dict[str, Any]) -> dict[str, Any]:
    """A `reset` of either version, with every setting named."""
    if reset["profile"] not in NODES:
        return reset
    profile, settings = NODES[reset["profile"]]
    return reset | {"profile": profile, "config": settings | reset["config"]}
