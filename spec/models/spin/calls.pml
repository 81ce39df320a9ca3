/*
 * A caller makes two calls that are not idempotent. The network delays, repeats and loses every frame, and the
 * provider restarts or forgets its token at any time. Spec: streams, "Tokens"; services, "Calls".
 *
 * What may happen:
 *   SNAPSHOT          the provider's running machine is put back, with its token
 *
 * Faults:
 *   SAME_TOKEN        the provider derives the token from the nonce (against STR-4)
 *   IGNORES_AGE       the caller takes every STALE to mean that the call has not run (against STR-7)
 *   OVERTAKEN_UNSEEN  the provider answers OVERTAKEN without counting the number as seen (against STR-10)
 *   COUNT_RESTARTS    the caller counts from 0 again whenever a TOKEN differs from the one that it has
 */
#include "common.h"

mtype = {
  at_most_once,   /* no call runs twice */
  refused_never,  /* a call that was reported as refused does not run, before or after */
  own_reply       /* a call that is reported as replied has its own reply */
};

#define CALLS 2
#define NONCES 2
#define TOKENS 3
#define OPENS 3
#define LOSSES 2
#define NONE 0

/* Time is counted in the provider's losses of a token, which is all that `age` is compared for. */
byte losses;

/* Each OPEN that was written, with the answers that it has had. */
typedef Open { byte call; byte token; byte number; byte written_at; bool replied; bool refused; byte stale_at = 255 };
Open frame[OPENS];
byte opens;
byte nonce_of[TOKENS + 1];  /* each TOKEN that was written */
byte tokens;

/* The caller. It has sent ASK with every nonce up to this one. */
byte nonce = 1;
byte held, count, call;
bool is_open;  /* the last OPEN awaits its answer */

/* The provider. */
byte given, seen;

byte ran, refused;  /* sets of calls */

#define current (opens - 1)
#define is_answer(o) (is_open && o < opens && frame[o].token == frame[current].token && frame[o].number == frame[current].number)
#define is_new(o) (o < opens && frame[o].token == given && !has(seen, frame[o].number))

inline end_call() {
  is_open = false;
  call++
}

inline lose_token() {
  given = NONE;
  seen = 0;
  losses++
}

inline answer_ask(n) {
  d_step {
    n <= nonce && nonce_of[given] != n && (SAME_TOKEN || tokens < TOKENS) ->
    if :: given != NONE -> lose_token() :: else fi;
    given = (SAME_TOKEN -> n : tokens + 1);
    tokens = (SAME_TOKEN -> 0 : given);
    nonce_of[given] = n
  }
}

inline take_token(t) {
  d_step { nonce_of[t] == nonce && held != t -> held = t; count = (COUNT_RESTARTS -> 0 : count) }
}

inline steps_of_open(o) {
  if
  /* At the provider it runs, is refused, is overtaken by its SEGMENT, or fits no token. */
  :: d_step {
      is_new(o) ->
      add(seen, frame[o].number);
      must(at_most_once, !has(ran, frame[o].call));
      add(ran, frame[o].call);
      must(refused_never, (ran & refused) == 0);
      frame[o].replied = true
    }
  :: d_step { is_new(o) -> add(seen, frame[o].number); frame[o].refused = true }
  :: d_step { is_new(o) && OVERTAKEN_UNSEEN -> frame[o].refused = true }
  /* The earliest STALE has the greatest age, so later ones add nothing. */
  :: d_step { o < opens && frame[o].token != given && losses < frame[o].stale_at -> frame[o].stale_at = losses }

  /* An answer reaches the caller, which knows a stream only by its token and number. */
  :: d_step { is_answer(o) && frame[o].replied -> must(own_reply, frame[o].call == call); end_call() }
  :: d_step { is_answer(o) && frame[o].refused -> is_open = false }
  :: d_step {
      is_answer(o) && frame[o].stale_at != 255 && nonce < NONCES ->
      if :: held == frame[o].token -> nonce++; held = NONE; count = 0 :: else fi;
      if
      :: frame[o].stale_at <= frame[current].written_at || IGNORES_AGE -> is_open = false
      :: else -> end_call()
      fi
    }
  fi
}

active proctype world() {
  do
  :: answer_ask(1)
  :: answer_ask(2)
  :: take_token(1)
  :: take_token(2)
  :: take_token(3)
  :: d_step {
      call < CALLS && !is_open && held != NONE && opens < OPENS ->
      frame[opens].call = call;
      frame[opens].token = held;
      frame[opens].number = count;
      frame[opens].written_at = losses;
      opens++;
      count++;
      is_open = true
    }
  :: steps_of_open(0)
  :: steps_of_open(1)
  :: steps_of_open(2)

  /* The deadline passes: the outcome is unknown while an OPEN may have run, and otherwise refused (SRV-3). */
  :: d_step { is_open -> end_call() }
  :: d_step { call < CALLS && !is_open -> add(refused, call); must(refused_never, (ran & refused) == 0); end_call() }

  :: d_step { given != NONE && losses < LOSSES -> lose_token() }
  :: d_step { SNAPSHOT -> seen = 0 }
  od
}
