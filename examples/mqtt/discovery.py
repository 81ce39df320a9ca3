"""Describes a sensor in the terms of Home Assistant's MQTT discovery."""

from typing import Any

from sensors import Sensor, Value

Json = dict[str, Any]

# In the letters of Python's `struct`, which Home Assistant's `unpack` takes.
NUMBERS = {
    "i8": "b",
    "u8": "B",
    "i16": "h",
    "u16": "H",
    "i32": "i",
    "u32": "I",
    "f32": "f",
}
OPTIONS = {
    "unit": "unit_of_measurement",
    "class": "device_class",
    "state_class": "state_class",
    "on": "payload_on",
    "off": "payload_off",
}


def describe(sensor: Sensor, bridge_topic: str | None) -> Json:
    """`bridge_topic` says whether the bridge is online, if the broker allows that."""
    values = sensor.values or [Value("Reading", {})]
    components = {key_of(it): describe_value(sensor, it, bridge_topic) for it in values}
    components["time"] = {
        "platform": "sensor",
        "name": "Time",
        "state_topic": sensor.topic("time"),
        "device_class": "timestamp",
    }
    components["command"] = {
        "platform": "text",
        "name": "Command",
        "command_topic": sensor.topic("command"),
    }
    components["delivery"] = {
        "platform": "sensor",
        "name": "Delivery",
        "state_topic": sensor.topic("delivery"),
        "value_template": "{{ value_json.state }}",
    }
    for key, component in components.items():
        component["unique_id"] = f"{sensor.address}_{key}"
    description: Json = {
        "device": {"identifiers": [sensor.address], "name": sensor.name},
        "origin": {"name": "ToM"},
        "components": components,
        "qos": 1,
    }
    if bridge_topic:
        description["availability"] = [{"topic": bridge_topic}]
    return description


def key_of(value: Value) -> str:
    """A component cannot change its platform, so it becomes another one."""
    return f"{value.key}-binary" if "on" in value.fields else value.key


def describe_value(sensor: Sensor, value: Value, bridge_topic: str | None) -> Json:
    fields = value.fields
    component: Json = {
        "platform": "binary_sensor" if "on" in fields else "sensor",
        "name": value.name,
        "state_topic": sensor.topic("reading"),
    }
    for field in sorted(OPTIONS.keys() & fields.keys()):
        component[OPTIONS[field]] = fields[field]
    if fields.keys() & {"json", "bytes", "scale"}:
        component["value_template"] = template(fields)
    if "bytes" in fields:
        component["encoding"] = ""
    if sensor.expire_after:
        component["expire_after"] = sensor.expire_after
    if bridge_topic:
        topics = [bridge_topic]
        if sensor.expire_after:
            topics.append(sensor.topic("availability"))
        component["availability"] = [availability(it, fields) for it in topics]
        component["availability_mode"] = "all"
    return component


def availability(topic: str, fields: dict[str, str]) -> Json:
    if "bytes" in fields:
        # Without an encoding, this topic too comes as bytes.
        return {"topic": topic, "value_template": "{{ value.decode() }}"}
    return {"topic": topic}


def template(fields: dict[str, str]) -> str:
    expression = "value"
    if "json" in fields:
        steps = [subscript(step) for step in fields["json"].split(".")]
        expression = "value_json" + "".join(steps)
    if "bytes" in fields:
        offset, kind = fields["bytes"].split(":")
        order = ">" if kind.endswith("be") else "<"
        letter = NUMBERS[kind.removesuffix("be").removesuffix("le")]
        expression = f"value | unpack('{order}{letter}', offset={int(offset)})"
    if "scale" in fields:
        # Rounded, or 215 times 0.1 would show the error of floating point.
        expression = f"(({expression} | float) * {float(fields['scale'])}) | round(9)"
    return "{{ " + expression + " }}"


def subscript(step: str) -> str:
    return f"[{int(step)}]" if step.isdecimal() else f"['{step}']"
