"""The list of sensors is read, or refused with its line."""

import tempfile
import unittest
from pathlib import Path

from sensors import MAX_VALUES, Sensors, read_sensors

ADDRESS = "tom1qqalp6ag7e3356cnv6vslxqnczqphzqm4rzh3t3mxuxx2svvuhheyak4f2d"
OTHER = "tom1qrgy4v3jws4mf2e6zd5t63s4unndqgj2kudqz6a0s5s2xvkfw7rnw4lysdd"


def read(text: str, encoding: str = "utf-8") -> Sensors:
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "sensors.txt")
        path.write_text(text, encoding=encoding)
        return read_sensors(path)


class ListTest(unittest.TestCase):
    def test_a_name_is_the_rest_of_its_line_in_any_encoding(self) -> None:
        name = "Ann's Küche unit=°C #1"
        for encoding in ("utf-8", "utf-8-sig", "utf-16"):
            sensors = read(f"# all\r\n\r\n  {ADDRESS.upper()} {name}\r\n", encoding)
            self.assertEqual(sensors[ADDRESS].name, name)

    def test_any_mistyped_character_of_an_address_is_refused(self) -> None:
        for at in range(4, len(ADDRESS)):
            wrong = "p" if ADDRESS[at] == "q" else "q"
            with self.assertRaisesRegex(ValueError, "line 1: .*mistyped"):
                read(f"{ADDRESS[:at]}{wrong}{ADDRESS[at + 1 :]} Cellar")

    def test_a_wrong_field_is_refused_with_its_line(self) -> None:
        for line in (
            "expire_after",
            "expire_after 0",
            "value",
            "value unit=V",
            "value Command",
            "value 'A",
            "value A colour=red",
            "value A bytes=0:i16",
            "value A json=a bytes=0:u8",
            'value A json="a\'] }}{{ now()"',
            "value A scale=1e999",
            "value A on=1",
            "value A on=1 off=0 unit=V",
        ):
            with self.subTest(line), self.assertRaisesRegex(ValueError, "line 2: "):
                read(f"{ADDRESS} Cellar\n  {line}")

    def test_no_line_goes_to_another_sensor(self) -> None:
        door = f"{ADDRESS} Door\n  command_life 60\n"
        for rest, refusal in (
            (f"#{OTHER} Valve\n  expire_after 9", "line 4: .*commented out"),
            (f" ## broken: {OTHER} Valve\n  value A", "line 4: .*commented out"),
            (f"{ADDRESS.upper()} Valve", "line 3: .*listed already, as 'Door'"),
            ("\n  command_life 80000", "line 4: 'Door' has command_life already"),
        ):
            with self.subTest(rest), self.assertRaisesRegex(ValueError, refusal):
                read(door + rest)
        sensors = read(f"{door}# a remark\n  expire_after 9\n#{OTHER} Valve\n# value A")
        self.assertEqual([it.expire_after for it in sensors.values()], [9])

    def test_the_values_of_a_sensor_are_limited(self) -> None:
        values = "".join(f"value V{number}\n" for number in range(MAX_VALUES + 1))
        with self.assertRaisesRegex(ValueError, "at most"):
            read(f"{ADDRESS} Cellar\n{values}")
