"""Real Home Assistant shows the bridge's sensors, and commands them. $TOM is the command.

Only its core and its MQTT integration run, so it looks for nothing in the network.
"""

import asyncio
import logging
import struct
from contextlib import closing
from typing import Any

from homeassistant import auth, bootstrap, config_entries, core, loader
from rig import Rig, poll_for

EXPIRY_S = 6
AIR = """
  value Temperature json=air.t unit=°C class=temperature state_class=measurement
  value "Back door" json=doors.0 on=open off=closed class=door
"""
METER = f"""
  expire_after {EXPIRY_S}
  value Frost bytes=1:i16be scale=0.1 unit=°C class=temperature
  value Alarm bytes=0:u8 on=255 off=0
"""


async def start_home_assistant(rig: Rig) -> Any:
    folder = rig.folder / "home"
    folder.mkdir()
    (folder / "configuration.yaml").touch()
    hass = core.HomeAssistant(str(folder))
    hass.config.skip_pip = True
    loader.async_setup(hass)
    hass.config_entries = config_entries.ConfigEntries(hass, {})
    await loader.async_get_custom_components(hass)
    await bootstrap.async_load_base_functionality(hass)
    hass.auth = await auth.auth_manager_from_config(hass, [], [])
    # MQTT wants these for its dialogues. This way no web server starts.
    hass.config.components.update({"http", "file_upload"})
    await hass.async_start()
    entry = config_entries.ConfigEntry(
        domain="mqtt",
        data={"broker": "127.0.0.1", "port": rig.port, "protocol": "5"},
        options={},
        title="mosquitto",
        source="user",
        version=1,
        minor_version=2,
        unique_id=None,
        discovery_keys={},
        subentries_data=[],
    )
    await hass.config_entries.async_add(entry)
    return hass


class Check:
    def __init__(self, rig: Rig, hass: Any) -> None:
        self.rig = rig
        self.hass = hass
        rig.start_gateway()
        self.plain = rig.start_sensor("plain") + " {{ 6 * 7 }} plain\n"
        self.air = rig.start_sensor("air") + " Air"
        self.meter = rig.start_sensor("meter") + " Meter"

    def state(self, entity: str) -> str | None:
        found = self.hass.states.get(entity)
        return str(found.state) if found else None

    def expect(self, entity: str, state: str | None) -> None:
        poll_for(f"{entity} to be {state}", lambda: self.state(entity) == state)
        print(f"ok  {entity}: {state}", flush=True)

    def expect_attribute(self, entity: str, name: str, value: str) -> None:
        found = self.hass.states.get(entity).attributes[name]
        assert found == value, f"{name} of {entity} is {found!r}"

    def run(self) -> None:
        self.rig.start_bridge(self.plain + self.air + AIR + self.meter + METER)
        self.a_plain_sensor_shows_its_text_and_time()
        self.json_becomes_values_with_units()
        self.bytes_become_values_until_the_sensor_is_silent()
        self.a_command_arrives_and_is_proven()
        self.sensors_are_unavailable_without_the_node_or_the_bridge()
        self.what_leaves_the_list_leaves_home_assistant()

    def a_plain_sensor_shows_its_text_and_time(self) -> None:
        entity = "sensor.6_7_plain_reading"
        self.expect(entity, "unknown")
        self.expect_attribute(entity, "friendly_name", "{{ 6 * 7 }} plain Reading")
        self.rig.report("plain", b"{{ 1 + 1 }}")
        self.expect(entity, "{{ 1 + 1 }}")
        poll_for("a time", lambda: "T" in str(self.state("sensor.6_7_plain_time")))

    def json_becomes_values_with_units(self) -> None:
        self.rig.report("air", b'{"air": {"t": 21.5}, "doors": ["open"]}')
        self.expect("sensor.air_temperature", "21.5")
        self.expect_attribute("sensor.air_temperature", "unit_of_measurement", "°C")
        self.expect_attribute("sensor.air_temperature", "device_class", "temperature")
        self.expect("binary_sensor.air_back_door", "on")

    def bytes_become_values_until_the_sensor_is_silent(self) -> None:
        self.expect("sensor.meter_frost", "unavailable")
        self.rig.report("meter", struct.pack(">Bh", 255, -183))
        self.expect("sensor.meter_frost", "-18.3")
        self.expect("binary_sensor.meter_alarm", "on")
        self.expect("sensor.meter_frost", "unavailable")
        self.expect("sensor.air_temperature", "21.5")

    def a_command_arrives_and_is_proven(self) -> None:
        call = {"entity_id": "text.air_command", "value": "heat on"}
        self.hass.services.call("text", "set_value", call, blocking=True)
        self.rig.await_line("air-got", "heat on")
        self.expect("sensor.air_delivery", "delivered")

    def sensors_are_unavailable_without_the_node_or_the_bridge(self) -> None:
        self.rig.kill("gateway")
        self.expect("sensor.air_temperature", "unavailable")
        self.rig.start_gateway()
        self.expect("sensor.air_temperature", "21.5")
        self.rig.kill("bridge")
        self.expect("sensor.air_temperature", "unavailable")
        self.expect("text.air_command", "unavailable")

    def what_leaves_the_list_leaves_home_assistant(self) -> None:
        first_value = AIR.splitlines()[1]
        self.rig.start_bridge(f"{self.plain}{self.air}\n{first_value}\n")
        self.expect("sensor.meter_frost", None)
        self.expect("text.meter_command", None)
        self.expect("binary_sensor.air_back_door", None)
        self.expect("sensor.air_temperature", "21.5")


class Complaints(logging.Handler):
    """Home Assistant only logs what it dislikes in a description or a reading."""

    def __init__(self) -> None:
        super().__init__(logging.WARNING)
        self.texts: list[str] = []

    def emit(self, record: logging.LogRecord) -> None:
        self.texts.append(record.getMessage())


async def main(rig: Rig) -> None:
    complaints = Complaints()
    for name in ("components.mqtt", "components.sensor", "helpers.template"):
        logging.getLogger(f"homeassistant.{name}").addHandler(complaints)
    rig.start_broker()
    hass = await start_home_assistant(rig)
    try:
        await asyncio.to_thread(lambda: Check(rig, hass).run())
        assert not complaints.texts, complaints.texts
    except Exception:
        print(rig.logs(), *hass.states.async_all(), sep="\n")
        raise
    finally:
        await hass.async_stop()


if __name__ == "__main__":
    logging.basicConfig()
    with closing(Rig()) as running:
        asyncio.run(main(running))
