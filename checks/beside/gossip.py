"""A topic of 1,000 subscribers beside iroh-gossip's own simulator. Run `python3 -m checks.beside.gossip`."""

import json

from . import programs

# In the second, as in ours, the seed chooses a publisher for each publication.
SCENARIO = """
seeds = [0, 1, 2]
config.latency.dynamic = { min = "10ms", max = "50ms" }
scenario = [{ sim = "GossipSingle", nodes = 1000 }, { sim = "GossipMulti", nodes = 1000 }]
"""
OURS = "drivers/sim/scenarios/engine/large/thousand-subscribers.toml"


def main() -> None:
    peer, config = programs.iroh_gossip(), programs.OWN / "gossip.toml"
    config.write_text(SCENARIO)
    programs.output(peer, "run", "--config-path", config, "--out-dir", programs.OWN / "gossip")
    print("| who | copies for a subscriber | mean time until all have it |\n|---|---:|---:|")
    for name, senders in (("GossipSingle", "one publisher"), ("GossipMulti", "any publisher")):
        results = json.loads((programs.OWN / f"gossip/{name}-n1000-r30.results.json").read_text())
        mean = results["average"]["mean"]
        millis = mean["duration"]["secs"] * 1e3 + mean["duration"]["nanos"] / 1e6
        print(f"| iroh-gossip {programs.IROH_GOSSIP}, {senders} | {1 + mean['rmr']:.2f} | {millis:.0f} ms |")
    report = programs.output(programs.own("tom-sim", "bin", "tom-sim"), "run", OURS, "--seed", "1", "--json")
    ours = json.loads(report)["metrics"]
    copies, seconds = ours["publication_copies.mean"], ours["publication_time_to_all.mean"]
    print(f"| ToM, any publisher | {copies:.2f} | {seconds * 1e3:.0f} ms |")


if __name__ == "__main__":
    main()
