"""An application of your own under test: a phone tree, in which whoever gets the news passes it on to two others."""

from typing import Any

import pytest
from tom_sim import Sim


@pytest.mark.parametrize("count", [30, 1000])
def test_the_news_reaches_everybody_once_a_partition_has_healed(count: int) -> None:
    sim = Sim(seed=1)
    sim.add_node()
    for node in range(1, count):
        sim.join(sim.add_node(), inviter=node // 2)
        sim.run_until(0.1)
    sim.run_until(60)
    informed = {0}

    def phone_tree(node: int, event: dict[str, Any]) -> bool:
        if event["event"] == "received" and node not in informed:
            informed.add(node)
            for other in range(2 * node, min(2 * node + 2, count)):
                sim.send(node, other, event["payload"])
        return len(informed) == count

    sim.inject("partition", list(range(count // 2)))
    sim.send(0, 1, b"the news")
    assert not sim.run_until(60, phone_tree)
    assert informed == set(range(count // 2))
    sim.inject("heal")
    assert sim.run_until(600, phone_tree)
