"""The values that a node may choose, under the book's names and with the reference's choices (part "Tuning").

Times are in milliseconds. Shares, factors and rates are floats, and all other numbers are whole.
"""

from typing import NamedTuple

SECOND = 1_000
MINUTE = 60 * SECOND
HOUR = 60 * MINUTE


class Doubling(NamedTuple):
    first: int
    longest: int


class Budget(NamedTuple):
    per_minute: float
    burst: int


class Share(NamedTuple):
    entries: float
    size: float


class ByEnd(NamedTuple):
    initiator: int
    responder: int


class ByProfile(NamedTuple):
    full: int
    other: int


class ByClass(NamedTuple):
    server: int
    other: int


class Limits(NamedTuple):
    least: int
    most: int


class RoundDelay(NamedTuple):
    after_envelope: int
    after_proof: int
    after_change: int
    between_places: int
    until_second_round: int


class PlaceQuota(NamedTuple):
    envelopes: int
    short_bytes: int
    long_bytes: int


# Conventions
SETTLING_TIME = 10 * MINUTE
CLOCK_SLEW = 1 / 16
CLOCK_VOTERS = 15
CLOCK_STEP_RATE = Budget(per_minute=8.0, burst=8)
CLOCK_NOTICE_TIME = 10 * MINUTE
CLOCK_JUMP = 60 * SECOND

# Session
SEAL_QUOTA = 1 / 4
PENDING_LIMIT = ByProfile(full=4, other=1)
PEER_SESSION_LIMIT = 3
NO_KEY_RATE = Budget(per_minute=60.0, burst=8)
RENEWAL_PAUSE = 10 * SECOND

# Delivery
TAKEN_WAIT = 300
PROOF_WAIT = 700
RETRY_FACTOR = 3.0
LONGEST_RETRY_WAIT = HOUR
EARLY_RETRY_GAP = SECOND
SESSION_REQUEST_INTERVAL = MINUTE

# Routing
RELAY_HOLD_TIME = 2 * SECOND
ONWARD_PROBE_WAIT = 300
VOUCHING_TIME = 10 * MINUTE
INTRODUCTION_BACK_OFF = Doubling(10 * SECOND, 10 * MINUTE)

# Memory
IN_LINK_SHARE = 3 / 4
BLOCKED_LINK_SHARE = 1 / 4

# Shares and flow control
PARTY_RESERVE = 1 / 4
UNREAD_SENDER_SHARE = 1 / 2
RESUME_SHARE = 1 / 4
RESERVE_FOR_FRIENDS = 1 / 8
STRANGER_SHARE = 1 / 4

# Order
GAP_WAIT = 5 * SECOND
GAP_NOTICE_DELAY = 25
NOTICE_LIMIT = 16

# Slowing strangers
PAUSE_GRACE = 5 * SECOND

# Ports
PORT_INBOX_SHARE = Share(entries=1 / 8, size=1 / 16)
PORT_OUTBOX_SHARE = Share(entries=1 / 16, size=1 / 32)

# The Noise link
HANDSHAKE_PAUSE = SECOND
LONGEST_HANDSHAKE_PAUSE = 32 * SECOND
OLD_SESSION_LIFE = 30 * SECOND
REDIAL_SILENCE = ByEnd(initiator=15 * SECOND, responder=22 * SECOND)
LINK_TIMEOUT = 60 * SECOND
IDLE_CHECK_INTERVAL = 25 * SECOND
GREETING_PAUSE = 2 * SECOND

# Radio
MESH_QUEUE_SHARE = Share(entries=5 / 8, size=1 / 2)

# NAT traversal
OFFER_TIMEOUT = 5 * SECOND
SEARCH_BUDGET = Budget(per_minute=1_024.0, burst=4_096)
CHECK_BUDGET = Budget(per_minute=1_024.0, burst=1_024)
PUNCH_BACK_OFF = Doubling(10 * SECOND, 10 * MINUTE)

# The open network
HELLO_INTERVAL = 2 * SECOND
HELLO_PAUSE = Doubling(2 * SECOND, 4_096 * SECOND)
PEER_RECORD_BUDGET = Budget(per_minute=240.0, burst=64)
REQUEST_BUDGET = Budget(per_minute=120.0, burst=32)
NEIGHBOUR_LIMIT = 16  # the default of a setting
SHORT_IDLE_TIME = 15 * SECOND
LONG_IDLE_TIME = 300 * SECOND

# The ring
SEARCH_INTERVAL = Doubling(SECOND, 60 * SECOND)
POSITION_CHECK_INTERVAL = Doubling(4 * SECOND, 10 * MINUTE)
LONG_LINK_COUNT = ByClass(server=14, other=2)
REFUSAL_LIMIT = 6
TRIAL_INTERVAL = Doubling(15 * SECOND, 10 * MINUTE)
RELAY_PROBE_INTERVAL = HOUR
RELAY_PROBE_WAIT = 2 * SECOND
SILENCE_TIME = SECOND
DEAD_LINK_TIME = 8 * SECOND

# Broadcast
BROADCAST_REPAIR_WAIT = Limits(80, 500)

# Custody
CUSTODY_WAIT = 5 * SECOND
CHECK_INTERVAL = 5 * SECOND
HAND_OVER_INTERVAL = Doubling(2 * SECOND, 10 * MINUTE)
ROUND_INTERVAL = 10 * MINUTE
ROUND_DELAY = RoundDelay(
    after_envelope=500,
    after_proof=SECOND,
    after_change=5 * SECOND,
    between_places=250,
    until_second_round=30 * SECOND,
)
SENDERS_ROUND_INTERVAL = Doubling(MINUTE, 10 * MINUTE)
STORE_BUDGET = Budget(per_minute=600.0, burst=128)
PROOF_BUDGET = Budget(per_minute=1_200.0, burst=8_192)
PLACE_QUOTA = PlaceQuota(envelopes=256, short_bytes=65_536, long_bytes=131_072)

# Hybrid encryption
KEY_WAIT = 5 * SECOND
PAIR_KEY_AGE = 23 * HOUR
QUESTION_PAUSE = Doubling(500, 60 * SECOND)
SILENCE_RECHECK = 10 * MINUTE
CIPHERTEXT_WAIT = 2 * SECOND

# Letters
LETTER_BUDGET = Budget(per_minute=1.0, burst=32)

# Streams
STREAM_SILENCE = 10 * SECOND

# Encounters
OFFER_MEMORY = HOUR

# Accounts and roles
OVERLOAD_RATE = Budget(per_minute=600.0, burst=256)

# Presence and the anchor
CLAIM_INTERVAL = HOUR
ENTRY_REFRESH = 6 * HOUR
OBSERVER_WAIT = 5 * SECOND

# Audits
AUDIT_INTERVAL = 24 * HOUR
