"""One function for each table. MEASUREMENTS.md describes the methods in words."""

import tempfile
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from pathlib import Path

from . import everyday as life
from .simulator import ROOT, Metrics, Simulator, output

SIZES = [30, 300, 1_000, 3_000]
SMALL_SIZES = SIZES[:2]
RELAYS = [3, 10, 30, 100]

Format = Callable[[float], str]


@dataclass
class Table:
    text: str
    plots: dict[Path, str] = field(default_factory=dict)


def whole(value: float) -> str:
    return f"{value:,.0f}"


def tenths(value: float) -> str:
    return f"{value:.1f}"


def hundredths(value: float) -> str:
    return f"{value:.2f}"


def millis(seconds: float) -> str:
    return whole(seconds * 1_000)


def percent(share: float) -> str:
    """Only all is 100 %, and only none is 0 %."""
    digits = 0
    while share not in (0, 1) and round(share * 100, digits) in (0, 100):
        digits += 1
    return f"{share * 100:.{digits}f} %"


def markdown(header: list[str], rows: Iterable[list[str]], align: str = "---:") -> str:
    def line(cells: list[str]) -> str:
        empty = " |" * (len(header) - len(cells))
        return f"| {' | '.join(cells)} |{empty}"

    rule = "|---|" + f"{align}|" * (len(header) - 1)
    return "\n".join([line(header), rule, *map(line, rows)])


def row(title: str, runs: list[Metrics], metric: str, show: Format) -> list[str]:
    return [title, *(show(run[metric]) for run in runs)]


def everyday(simulator: Simulator) -> Table:
    def column(seeds: list[int]) -> dict[str, str]:
        messages = [row for seed in seeds for row in simulator.rows("everyday.toml", seed, "messages")]
        nodes = [row for seed in seeds for row in simulator.rows("everyday.toml", seed, "nodes")]
        met = life.could_arrive(messages)
        arrived = [message for message in met if message["delivery_s"]]
        cells = {
            "messages": whole(len(messages)),
            "written on phones": percent(sum(message["sender_class"].startswith("phone") for message in messages) / len(messages)),
            "whose recipient had 30 s online": whole(len(met)),
            "of those, not delivered": whole(len(met) - len(arrived)),
            "of those, delivered": f"{100 * len(arrived) / len(met):.2f} %",
            "of the delivered, hybrid": percent(sum(message["hybrid"] == "true" for message in arrived) / len(arrived)),
        }
        by_kind = life.waits(messages)
        known, stranger, *_ = by_kind.values()
        for kind, waits in {"online": sorted(known + stranger), **by_kind}.items():
            cells[f"wait, {kind}: median, s"] = hundredths(life.quantile(waits, 0.5))
            cells[f"wait, {kind}: P99, s"] = hundredths(life.quantile(waits, 0.99))
        for kind, prefix in life.SENDERS.items():
            cells[f"sent by the median {kind}, MB"] = hundredths(life.median_bytes_sent(nodes, prefix) / 1e6)
        return cells

    columns = [column(seeds) for seeds in [*([seed] for seed in life.SEEDS), life.SEEDS]]
    rows = [[title, *(cells[title] for cells in columns)] for title in columns[0]]
    messages = [row for seed in life.SEEDS for row in simulator.rows("everyday.toml", seed, "messages")]
    text = markdown(["seed", *map(str, life.SEEDS), "all"], rows)
    return Table(text, {ROOT / "spec/src/everyday.svg": life.plot(messages)})


def first_messages(simulator: Simulator) -> Table:
    rows = []
    for kind, option in [("prepared", "--set engine.prepare=5s"), ("unprepared", "")]:
        runs = [simulator.run(f"engines.toml --set scenario.schema=3 --nodes {nodes} {option}") for nodes in SIZES]
        rows += [
            row(f"{kind}: median delay, ms", runs, "latency_p50", millis),
            row(f"{kind}: P99, ms", runs, "latency_p99", millis),
            row(f"{kind}: longest, ms", runs, "latency_max", millis),
            row(f"{kind}: P99 of the proof, ms", runs, "proof_latency_p99", millis),
            row(f"{kind}: proven", runs, "proven_rate", percent),
            row(f"{kind}: hybrid", runs, "classical.mean", lambda share: percent(1 - share)),
            row(f"{kind}: traffic of a node, B/s", runs, "node_traffic.mean", whole),
        ]
    return Table(markdown(["default engines", *map(whole, SIZES)], rows))


def size(simulator: Simulator) -> Table:
    def talk(nodes: int) -> Metrics:
        delivered, stretch, overhead, _ = simulator.asserted(f"talk.toml --nodes {nodes}")
        return {"delivered": delivered, "stretch": stretch, "overhead": overhead}

    strangers = [simulator.run(f"size.toml --nodes {nodes}") for nodes in SIZES]
    friends = [talk(nodes) for nodes in SMALL_SIZES]
    at_rest = [simulator.run(f"size-rest.toml --nodes {nodes}") for nodes in SMALL_SIZES]
    rows = [
        row("strangers: stretch", strangers, "stretch_p50", tenths),
        row("strangers: overhead", strangers, "overhead", whole),
        row("strangers: relays, mean", strangers, "relays_mean", tenths),
        row("strangers: arrived at first try", strangers, "first_try_rate", percent),
        row("friends: stretch", friends, "stretch", hundredths),
        row("friends: overhead", friends, "overhead", tenths),
        row("friends: delivered in time", friends, "delivered", percent),
        row("at rest: a phone, B/s", at_rest, "bytes_per_s.mobile", whole),
        row("at rest: a computer in the ring, B/s", at_rest, "bytes_per_s.open", whole),
        row("at rest: a server, B/s", at_rest, "bytes_per_s.server", whole),
    ]
    return Table(markdown(["simulated cores", *map(whole, SIZES)], rows))


def scale(simulator: Simulator) -> Table:
    sizes = SIZES[1:]
    with tempfile.TemporaryDirectory() as folder:
        # The script reuses the reports in its folder, and these are the runs of `size`.
        for nodes in sizes:
            Path(folder, f"size-{nodes}.json").write_text(simulator.report(f"size.toml --nodes {nodes}"))
        return Table(output(ROOT / "drivers/sim/scale.py", simulator.program, folder, *map(str, sizes)))


def relays(simulator: Simulator) -> Table:
    medians, plot = simulator.plotted_paper("relays --seeds 1..3")

    def across(title: str, load: str, measure: str, show: Format) -> list[str]:
        return [title, *(show(medians[f"{load}, {count} relays: {measure}"]) for count in RELAYS)]

    busy = "busy: 5 kB/s each"
    idle = "idle: 100 B every 5 s"
    delay = "median delay of delivered messages, ms"
    rows = [
        across("busy, at 5 kB/s each: delivered within 30 s", busy, "share delivered within 30 s", percent),
        across("their delay, ms", busy, delay, whole),
        across("the load offered to a relay's uplink, kbit/s", busy, "load on a relay's uplink, kbit/s", whole),
        across("idle, at 100 B every 5 s: delay, ms", idle, delay, whole),
    ]
    return Table(markdown(["relays", *map(whole, RELAYS)], rows), {ROOT / "spec/src/relays.svg": plot})


def features(simulator: Simulator) -> Table:
    def play(scenario: str) -> list[float]:
        return simulator.asserted(f"engine/{scenario}.toml")

    speed, before, beside, _ = play("large/bottleneck")
    _, _, call = play("failover")
    post, without_hub, without_two, _ = play("hubs")
    direct, _ = play("busy-group")
    rows = [
        ["`large/bottleneck`", f"a file takes {speed / 1e6:.1f} of 10 Mbit/s. Small messages take {millis(before)} ms before it (median), and {millis(beside)} ms beside it (P99)"],
        ["`failover`", f"a call takes at most {millis(call)} ms when its provider dies"],
        ["`hubs`", f"16 members prove a post within {post:.2f} s; {without_hub:.1f} s if its hub is dead, and {without_two:.1f} s if the next in rank is too"],
        ["`busy-group`", f"a direct message beside a busy group and topic takes at most {millis(direct)} ms"],
    ]
    return Table(markdown(["scenario", "result"], rows, "---"))


def attacks(simulator: Simulator) -> Table:
    def play(experiment: str) -> list[float]:
        """Its figures, in the order in which it prints them."""
        return list(simulator.paper(f"roles --seeds 1..1 --only {experiment}").values())

    flood, _, friend = play("sprinkler")
    new_keys, _, _ = play("new-keys")
    healthy, attacked, recovered = play("health")
    rows = [
        ["`sprinkler`", f"{whole(flood)} messages of a stranger get through in its first hour, and {whole(friend)} of a friend in 20 s"],
        ["`new-keys`", f"{whole(new_keys)} get through with a new key every minute"],
        ["`health`", f"with 30 % of the members dropping all, health falls from {healthy:.0f} % to {attacked:.0f} %. Four hours after they stop, it is {recovered:.0f} %"],
    ]
    return Table(markdown(["name", "result"], rows, "---"))


def sensors(simulator: Simulator) -> Table:
    cells = {
        "plan": "50 sensors at a duty cycle of 1 %",
        "overload": "120 at 1 %, two days after an overload and a restart",
        "five-hundred": "500 at 10 %, five hours after a restart, with a command for each",
    }
    rows = []
    for scenario, about in cells.items():
        command = f"fleet/{scenario}.toml"
        run = simulator.run(command)
        proven = simulator.asserted(command)[0]
        rows.append([f"`{scenario}`: {about}", percent(proven), hundredths(run["sensor_airtime"]), hundredths(run["sensor_receiver_time"])])
    return Table(markdown(["scenario", "readings proven", "sending, s", "listening, s"], rows))


TABLES: dict[str, Callable[[Simulator], Table]] = {
    "everyday": everyday,
    "first-messages": first_messages,
    "size": size,
    "scale": scale,
    "relays": relays,
    "features": features,
    "attacks": attacks,
    "sensors": sensors,
}
