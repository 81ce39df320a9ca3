"""Reads the list of sensors. README.md describes its lines."""

import math
import re
import shlex
from dataclasses import dataclass, field
from pathlib import Path

import address

# As many as the node has names for.
MAX_SENSORS = 4_096
MAX_VALUES = 32
MAX_EXPIRY_S = 2**32 - 1
SETTINGS = ("value", "expire_after", "command_life")
# The lines below it are not those of the sensor above.
COMMENTED_ADDRESS = re.compile(r"\s*#.*\btom1[a-z0-9]{50}", re.IGNORECASE)

# The fields of a value, each with its pattern and an example. The patterns also keep
# code out of the templates that Home Assistant runs.
FIELDS = {
    "unit": (r".+", "°C"),
    "class": (r"[a-z0-9_]+", "temperature"),
    "state_class": (r"[a-z_]+", "measurement"),
    "json": (r"[\w -]+(\.[\w -]+)*", "air.humidity"),
    "bytes": (r"[0-9]{1,5}:([iu]8|([iu](16|32)|f32)[lb]e)", "0:i16le"),
    "scale": (r"-?[0-9.]+(e-?[0-9]+)?", "0.1"),
    "on": (r".+", "open"),
    "off": (r".+", "closed"),
}


@dataclass
class Value:
    """One thing that Home Assistant shows of a reading."""

    name: str
    fields: dict[str, str]

    @property
    def key(self) -> str:
        """Its name in the characters that Home Assistant allows in an id."""
        lower = self.name.lower()
        return re.sub(r"[^a-z0-9]", lambda found: f"_{ord(found[0]):x}_", lower)


@dataclass
class Sensor:
    address: str
    name: str
    expire_after: int | None = None
    command_life: int | None = None
    values: list[Value] = field(default_factory=list)

    def topic(self, leaf: str) -> str:
        return f"tom/{self.address}/{leaf}"


Sensors = dict[str, Sensor]


def read_sensors(path: Path) -> Sensors:
    raw = path.read_bytes()
    is_utf_16 = raw[:2] in (b"\xff\xfe", b"\xfe\xff")
    text = raw.decode("utf-16" if is_utf_16 else "utf-8-sig")
    sensors: Sensors = {}
    sensor = None
    for number, line in enumerate(text.splitlines(), 1):
        words = line.strip().split(maxsplit=1)
        if COMMENTED_ADDRESS.match(line):
            sensor = None
        if not words or words[0].startswith("#"):
            continue
        try:
            if words[0] in SETTINGS:
                add_setting(sensor, line)
            else:
                sensor = parse_sensor(words)
                if sensor.address in sensors:
                    first = sensors[sensor.address].name
                    raise ValueError(f"this address is listed already, as {first!r}")
                sensors[sensor.address] = sensor
        except ValueError as why:
            raise ValueError(f"{path}, line {number}: {why}") from why
    if not sensors:
        raise ValueError(f"{path} lists no sensor")
    if len(sensors) > MAX_SENSORS:
        raise ValueError(f"{path} lists more than {MAX_SENSORS} sensors")
    return sensors


def parse_sensor(words: list[str]) -> Sensor:
    written = words[0].lower()
    if not address.has_shape(written):
        raise ValueError(
            "write an address, a space and a name; "
            "or below that, `value`, `expire_after` or `command_life`"
        )
    if not address.has_checksum(written):
        raise ValueError("this address is mistyped: its checksum does not match")
    return Sensor(written, words[-1])


def add_setting(sensor: Sensor | None, line: str) -> None:
    words = line.strip().split(maxsplit=1)
    if not sensor:
        raise ValueError(
            "this line has no sensor; if its address is commented out, put a # here too"
        )
    if words[0] == "value":
        add_value(sensor, shlex.split(line)[1:])
    elif getattr(sensor, words[0]) is None:
        setattr(sensor, words[0], parse_seconds(words[-1]))
    else:
        raise ValueError(f"{sensor.name!r} has {words[0]} already")


def parse_seconds(word: str) -> int:
    if not word.isdecimal() or not 0 < int(word) <= MAX_EXPIRY_S:
        raise ValueError("write a number of seconds, such as 7200")
    return int(word)


def add_value(sensor: Sensor, words: list[str]) -> None:
    if not words or not words[0] or "=" in words[0]:
        raise ValueError("write a name first, as in `value Temperature unit=°C`")
    value = Value(words[0], dict(parse_field(word) for word in words[1:]))
    check_together(value.fields)
    taken = ["command", "delivery", "time", *(other.key for other in sensor.values)]
    if value.key in taken:
        raise ValueError(f"this sensor already has a {value.name!r}")
    if len(sensor.values) == MAX_VALUES:
        raise ValueError(f"a sensor has at most {MAX_VALUES} values")
    sensor.values.append(value)


def parse_field(word: str) -> tuple[str, str]:
    name, _, text = word.partition("=")
    if name not in FIELDS:
        raise ValueError(f"{name!r} is no field; there are {', '.join(FIELDS)}")
    pattern, example = FIELDS[name]
    if not re.fullmatch(pattern, text):
        raise ValueError(f"cannot read {word!r}; an example is {name}={example}")
    if name == "scale" and not math.isfinite(float(text)):
        raise ValueError("this scale is too large")
    return name, text


def check_together(fields: dict[str, str]) -> None:
    if "json" in fields and "bytes" in fields:
        raise ValueError("give either json or bytes")
    if ("on" in fields) != ("off" in fields):
        raise ValueError("give both on and off")
    if "on" in fields and fields.keys() & {"unit", "state_class", "scale"}:
        raise ValueError("a value with on and off has no unit, state_class or scale")
