"""The codes that the table does not provoke. Each test provokes its code, and asserts it."""

from .codes import elsewhere

elsewhere(
    "failed",
    "it stands for causes that no two doors share",
    "drivers/node/tests/commands.rs",
    "a_failure_without_a_code_of_its_own_has_the_general_one",
)
elsewhere(
    "busy",
    "it needs hundreds of requests that wait at once",
    "tom-engine/src/tests/above/calls.rs",
    "calls_and_searches_under_way_have_a_limit",
)
elsewhere(
    "outbox_full",
    "a native store takes 256 MB",
    "tom-engine/src/tests/spool.rs",
    "a_full_store_names_whose_it_is_and_leaves_room_for_others",
)
elsewhere(
    "not_accepted",
    "it needs a full outbox or disk, and only the command and Python have it",
    "drivers/node/tests/waiting/reasons.rs",
    "a_command_that_waits_for_the_disk_goes_on_once_there_is_room",
)
elsewhere(
    "needs_force",
    "it needs an owner and its heir that leave at the same moment",
    "tom-engine/src/tests/above/handover.rs",
    "the_last_one_who_can_invite_leaves_only_by_force",
)
elsewhere(
    "no_clock",
    "a namespace has no wall clock of its own",
    "tom-engine/src/tests/requests.rs",
    "a_node_without_a_clock_accepts_no_message",
)
elsewhere(
    "not_stored",
    "it needs a store whose writes keep failing",
    "tom-engine/src/tests/above/decisions.rs",
    "a_failed_write_fails_a_decision_and_holds_up_a_message",
)
elsewhere(
    "expired",
    "it comes five minutes after a message's life",
    "drivers/node/tests/engine.rs",
    "a_message_whose_life_is_ended_while_it_is_awaited_has_expired",
)
elsewhere(
    "last_anchor",
    "it needs four billion versions, or a stolen key",
    "tom-engine/src/tests/requests.rs",
    "an_anchor_with_the_last_version_cannot_be_set",
)
elsewhere(
    "peer_busy",
    "it needs callers that fill a provider's table",
    "tom-engine/src/tests/above/shares.rs",
    "greedy_callers_leave_streams_for_the_next_and_strangers_leave_some_for_the_known",
)
elsewhere(
    "peer_silent",
    "it takes two minutes",
    "tom-engine/src/tests/above/streams.rs",
    "an_idle_stream_lasts_and_ends_soon_after_its_peer_restarts_or_stays_away",
)
elsewhere(
    "violation",
    "no real node breaks the protocol",
    "tom-engine/src/streams/tests.rs",
    "a_peer_that_sends_beyond_its_credit_ends_the_stream_with_a_violation",
)
elsewhere(
    "too_many_streams",
    "it needs a full table of streams",
    "tom-engine/src/tests/above/shares.rs",
    "a_stream_beyond_the_nodes_own_share_waits_until_one_is_closed",
)
elsewhere(
    "unread",
    "it needs many idle streams that wake together",
    "tom-engine/src/streams/tests.rs",
    "idle_streams_hold_no_credit_and_memory_stays_bounded_if_they_all_wake",
)
elsewhere(
    "group_full",
    "it needs 512 members",
    "tom-engine/src/tests/above/rosters.rs",
    "a_group_takes_as_many_as_its_devices_can_serve",
)
elsewhere(
    "roster_full",
    "it needs a long history of changes",
    "tom-engine/src/groups/tests.rs",
    "a_full_roster_takes_no_further_admin",
)
elsewhere(
    "posts_full",
    "it needs megabytes of posts",
    "tom-engine/src/tests/above/groups.rs",
    "an_author_has_a_share_of_the_room_and_a_member_without_room_proves_nothing",
)
elsewhere(
    "no_source",
    "it comes only after a search has waited for each silent member",
    "tom-engine/src/tests/above/group_files.rs",
    "a_posted_file_comes_from_another_member_while_its_author_is_away",
)
elsewhere(
    "awaits_room",
    "it needs more messages than memory holds",
    "tom-engine/src/tests/above/waits.rs",
    "a_backlog_waits_for_its_turn_and_for_room_and_a_new_message_for_the_disk",
)
elsewhere(
    "awaits_disk",
    "with a sound disk it passes before one can look",
    "tom-engine/src/tests/above/waits.rs",
    "a_backlog_waits_for_its_turn_and_for_room_and_a_new_message_for_the_disk",
)
elsewhere(
    "awaits_turn",
    "it needs a backlog beyond a session's window",
    "tom-engine/src/tests/above/waits.rs",
    "a_backlog_waits_for_its_turn_and_for_room_and_a_new_message_for_the_disk",
)
elsewhere(
    "awaits_unpin",
    "it needs a friend who stops offering post-quantum keys",
    "tom-engine/src/tests/above/waits.rs",
    "a_pinned_recipient_that_has_turned_classical_needs_an_unpin",
)
elsewhere(
    "stream_closed",
    "it needs two requests at once, and an adapter takes one",
    "tom-engine/src/tests/above/codes.rs",
    "a_read_that_waits_learns_that_its_stream_was_closed",
)
elsewhere(
    "awaits_dht",
    "it needs a node that uses the DHT",
    "tom-engine/src/tests/rendezvous.rs",
    "a_message_says_whether_it_waits_for_the_dht_its_recipient_or_a_relay",
)
elsewhere(
    "awaits_relay",
    "it needs a DHT and two NATs",
    "tom-engine/src/tests/rendezvous.rs",
    "a_message_says_whether_it_waits_for_the_dht_its_recipient_or_a_relay",
)
