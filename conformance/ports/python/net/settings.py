"""What a node on a socket does by default."""

from __future__ import annotations

from importlib.util import find_spec

from tom import tuning
from tom.memory import FULL, PREFER, Config, Open

HAS_ML_KEM = find_spec("kyber_py") is not None

DEFAULT = Config(
    FULL,
    open=Open(wanted=2, most=tuning.NEIGHBOUR_LIMIT, custody=1_024, prekeys=True),
    hybrid=PREFER if HAS_ML_KEM else None,
)
