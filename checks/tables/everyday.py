"""The everyday network: its figures from the rows of messages and nodes, and their plot."""

import math
import statistics

from .simulator import Row

SEEDS = [1, 2, 3]
# A recipient that is online so many seconds could have had its message.
MET = 30
RECIPIENTS = {
    "online and met before": "#0969da",
    "an online stranger": "#1a7f37",
    "a phone that wakes": "#bf3989",
    "a computer that returns": "#9a6700",
}
# Kinds of node, each with how the names of its classes begin.
SENDERS = {
    "phone": ("phone",),
    "computer": ("home", "public"),
    "computer behind a NAT": ("home",),
    "public computer": ("public",),
    "seed": ("server",),
}
WIDTH, HEIGHT = 640, 300
LEFT, RIGHT, TOP, BOTTOM = 56, 620, 36, 256
# The powers of ten of the plot's seconds.
DECADES = range(-2, 3)


def kind_of_recipient(message: Row) -> str:
    known, stranger, phone, computer = RECIPIENTS
    if message["recipient_was_online"] == "true":
        return stranger if message["first_contact"] == "true" else known
    return phone if message["recipient_class"].startswith("phone") else computer


def could_arrive(messages: list[Row]) -> list[Row]:
    return [message for message in messages if float(message["recipient_online_s"] or 0) >= MET]


def waits(messages: list[Row]) -> dict[str, list[float]]:
    """By the kind of recipient, how long it was online until each message came, in order."""
    found: dict[str, list[float]] = {kind: [] for kind in RECIPIENTS}
    for message in messages:
        if message["delivery_s"]:
            found[kind_of_recipient(message)].append(float(message["online_wait_s"]))
    return {kind: sorted(seconds) for kind, seconds in found.items()}


def quantile(ordered: list[float], share: float) -> float:
    return ordered[max(math.ceil(len(ordered) * share) - 1, 0)]


def median_bytes_sent(nodes: list[Row], prefix: tuple[str, ...]) -> float:
    return statistics.median(int(node["bytes_sent"]) for node in nodes if node["class"].startswith(prefix))


def x_of(seconds: float) -> float:
    decades = math.log10(max(seconds, 10.0 ** DECADES[0])) - DECADES[0]
    return min(LEFT + (RIGHT - LEFT) * decades / (len(DECADES) - 1), RIGHT)


def y_of(share: float) -> float:
    return BOTTOM - (BOTTOM - TOP) * share


def text(x: float, y: float, words: str, anchor: str = "middle", colour: str = "#57606a") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" text-anchor="{anchor}" fill="{colour}">{words}</text>'


def plot(messages: list[Row]) -> str:
    parts = [f'<rect width="{WIDTH}" height="{HEIGHT}" fill="#fff"/>']
    parts.append(text(LEFT, 20, "Share of the delivered messages that have arrived", "start", "#24292f"))
    parts.append(text((LEFT + RIGHT) / 2, HEIGHT - 8, "seconds that the recipient has been online since the sending"))
    for decade in DECADES:
        x = x_of(10.0**decade)
        parts += [f'<path d="M{x:.0f} {TOP}V{BOTTOM}" stroke="#d0d7de"/>', text(x, BOTTOM + 16, f"{10.0**decade:g}")]
    for share in (0, 0.25, 0.5, 0.75, 1):
        y = y_of(share)
        parts += [f'<path d="M{LEFT} {y:.0f}H{RIGHT}" stroke="#d0d7de"/>', text(LEFT - 6, y + 4, f"{share * 100:.0f} %", "end")]
    for place, (kind, seconds) in enumerate(waits(messages).items()):
        shares = [step / 200 for step in range(201)]
        points = " ".join(f"{x_of(quantile(seconds, share)):.1f},{y_of(share):.1f}" for share in shares)
        parts.append(f'<polyline points="{points}" fill="none" stroke="{RECIPIENTS[kind]}" stroke-width="2"/>')
        parts.append(text(RIGHT - 8, BOTTOM - 60 + 16 * place, f"recipient: {kind}", "end", RECIPIENTS[kind]))
    head = f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {HEIGHT}" width="{WIDTH}" font-family="sans-serif" font-size="12">'
    return "\n".join([head, *parts, "</svg>\n"])
