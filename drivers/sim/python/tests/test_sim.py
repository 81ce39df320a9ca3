"""The calls of a Sim."""

from pathlib import Path

import pytest
import tom_sim
from tom_sim import Sim, SimError


def pair() -> Sim:
    sim = Sim(1)
    inviter = sim.add_node()
    sim.join(sim.add_node(device="phone", nat="cgnat"), inviter)
    return sim


def test_the_same_seed_gives_the_same_events() -> None:
    events = list(pair().events(5))
    assert "neighbour_up" in [event["event"] for _, event in events]
    assert events == list(pair().events(5))


def test_a_file_arrives_through_requests_and_faults() -> None:
    sim = pair()
    sim.inject("loss", "5%")
    sim.inject("suspend", 0, "10s")
    path = sim.create_file(1, 100_000)
    sim.request(1, "send_file", to=sim.address(0), path=path)
    offer = next(event for node, event in sim.events(120) if node == 0 and event["event"] == "transfer")
    assert not sim.has_file(0, path)
    assert sim.ask(0, "get_file", transfer=offer["id"], into="/in")["size"] == 100_000
    assert sim.run_until(120, lambda node, event: node == 1 and event.get("state") == "done")
    assert sim.has_file(0, path)


def test_a_wrong_call_says_why() -> None:
    sim = pair()
    sim.inject("crash", 0)
    with pytest.raises(SimError, match="node 0 is down"):
        sim.ask(0, "status")
    with pytest.raises(SimError, match="no node 7"):
        sim.send(1, 7, b"")
    with pytest.raises(ValueError, match="expected one of"):
        sim.inject("flood")


def test_the_hunt_is_a_scenario_like_any_other() -> None:
    hunt = Path(__file__).parents[2] / "scenarios/hunt.toml"
    outcome = tom_sim.run(hunt.read_text(), 1)
    assert outcome["verdict"] == "passed"
    assert any(name.startswith("fault.") for name in outcome["situations"])


SCENARIO = """
scenario = { schema = 3, name = "three", duration = "1min" }
topology.nodes = 3
event = [{ at = "20s", kind = "send", from = 1, to = 2 }]
"""


def test_a_scenario_gives_its_outcome_tables_and_view() -> None:
    sim = Sim.from_scenario(SCENARIO, 7)
    sim.record()
    assert sim.run_until(60, lambda node, event: node == 2 and event["event"] == "received")
    sim.run_for(60 - sim.now)
    assert sim.outcome()["hash"] == tom_sim.run(SCENARIO, 7)["hash"]
    tables = sim.tables()
    assert [(row["sender"], row["fate"]) for row in tables["messages"]] == [(1, "proven")]
    assert [row["node"] for row in tables["nodes"]] == [0, 1, 2]
    assert "three seed 7" in sim.view()


def test_a_scenario_of_bare_cores_is_refused() -> None:
    with pytest.raises(SimError, match="schema = 3"):
        Sim.from_scenario('scenario = { name = "bare", duration = "1min" }\ntopology.nodes = 3', 1)
