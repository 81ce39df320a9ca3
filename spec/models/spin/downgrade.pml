/*
 * A relay forges NO_KEY, so that content is sealed to a key that lasts longer. Spec: session, "NO_KEY"; prekeys.
 * The model follows what Alice would have used without any NACK, and compares each envelope with that.
 *
 * What may happen:
 *   PREKEY_LAPSES     the prekey that Alice knows grows too old, as when the relay withholds the next peer record
 *   NO_PREKEY         Bob has none
 *
 * Faults:
 *   SEALS_AGAIN       NO_KEY holds nothing back: content goes on as a SEAL
 *   GIVES_UP_PREKEY   NO_KEY for a SEAL makes her forget the prekey
 *   NEXT_GOES_ON      only the message that was answered waits, and not the next one
 *   RESTART_FORGETS   after a restart, she has neither the session nor the reason to wait
 */
#include "common.h"

mtype = {
  no_downgrade,   /* no envelope is weaker than it would have been without NACKs */
  forward_secret  /* what was in a session or sealed to a prekey is never sealed to the identity key */
};

#define MESSAGES 2

/* What an envelope is sealed to, from weak to strong. */
#define UNSENT 0
#define IDENTITY 1
#define PREKEY 2
#define SESSION 3

byte last[MESSAGES];  /* its envelope under way, custody aside */
byte waiting;         /* the messages that wait for a new session */
bool has_session, is_renewing;
bool has_prekey = !NO_PREKEY;
bool session_but_for_nacks;
bool prekey_but_for_nacks = !NO_PREKEY;

#define best(session, prekey) (session -> SESSION : (prekey -> PREKEY : IDENTITY))
#define must_wait(m) (!SEALS_AGAIN && (has(waiting, m) || (is_renewing && !NEXT_GOES_ON)))

inline judge(m, used, due) {
  must(no_downgrade, used >= due);
  must(forward_secret, used > IDENTITY || last[m] <= IDENTITY)
}

inline steps_of_message(m) {
  if
  /* It is sealed: for the first time, after NO_KEY, after attempt 15 or after a restart (SES-33). */
  :: d_step {
      !must_wait(m) ->
      judge(m, best(has_session, has_prekey), best(session_but_for_nacks, prekey_but_for_nacks));
      last[m] = best(has_session, has_prekey)
    }
  /* It has had no proof for 5 s, and is sealed for custody (CUS-3). */
  :: d_step { judge(m, best(false, has_prekey), best(false, prekey_but_for_nacks)) }
  /* NO_KEY names it. The empty handshake that follows has nothing to protect. */
  :: d_step {
      last[m] != UNSENT ->
      has_session = false;
      is_renewing = true;
      has_prekey = has_prekey && !(GIVES_UP_PREKEY && last[m] == PREKEY);
      waiting = (last[m] > IDENTITY -> waiting | only(m) : waiting)
    }
  fi
}

active proctype world() {
  do
  :: steps_of_message(0)
  :: steps_of_message(1)
  /* A handshake completes. */
  :: d_step { has_session = true; session_but_for_nacks = true; is_renewing = false; waiting = 0 }
  /* The session is 24 h old (SES-27). */
  :: d_step { has_session = false; session_but_for_nacks = false }
  /* A peer record brings a prekey. */
  :: d_step { !NO_PREKEY -> has_prekey = true; prekey_but_for_nacks = true }
  :: d_step { PREKEY_LAPSES -> has_prekey = false; prekey_but_for_nacks = false }
  :: d_step { RESTART_FORGETS -> is_renewing = false; waiting = 0 }
  od
}
