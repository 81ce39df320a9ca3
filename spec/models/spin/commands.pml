/*
 * An owner gives a small device its commands. The gateway stores, replays, reorders, delays and drops every packet, and
 * lies about the time. The device is reset at any point, and keeps its flash. Spec: devices, DEV-10, DEV-24 and DEV-25.
 *
 * What may happen:
 *   SNAPSHOT          the owner is put back to a copy whose queue still has a settled command
 *
 * Faults:
 *   FIVE_FAULTS       the next five faults together
 *   TAKES_SEAL        the device also accepts a command in a 0-RTT message (against DEV-24)
 *   KEEPS_OTHERS      accepting a command bars no other session (against DEV-24)
 *   KEEPS_PENDING     it bars no pending handshake (against DEV-24)
 *   GATEWAY_TIME      the device judges the expiry by the gateway's time (against DEV-25)
 *   PROVES_THIRD      at the third attempt it sends the proof without a call (against DEV-10)
 *   STORES_SESSIONS   it accepts commands in a session from before its reset (against DEV-24)
 *   ANY_COUNTER       it accepts any counter that it has not seen (against DEV-24)
 *   AGE_FROM_RESP     as the initiator, it counts a session's age from the owner's RESP (against DEV-25)
 *   COUNTS_LATE       it counts the attempt after it has called the handler (against DEV-10)
 *   STORES_EARLY      it stores the id before it calls the handler (against DEV-10)
 *   PROVES_EARLY      it sends the proof before it stores the id (against DEV-10)
 *   PLAIN_REFUSAL     the refusal at the third attempt is not authenticated (against DEV-10)
 *   SENDS_ALL         the owner has several commands under way (against DEV-2)
 */
#include "common.h"

mtype = {
  in_order,     /* no command runs after a later one */
  in_time,      /* none runs after its expiry, by the owner's clock */
  proven_once,  /* none runs again once its proof has left the device */
  true_proof,   /* none is proven whose handler has not returned */
  two_calls,    /* none gets a third call */
  given_up      /* none runs after the owner has taken its refusal */
};

#define takes_seal (TAKES_SEAL || FIVE_FAULTS)
#define keeps_others (KEEPS_OTHERS || FIVE_FAULTS)
#define keeps_pending (KEEPS_PENDING || FIVE_FAULTS)
#define gateway_time (GATEWAY_TIME || FIVE_FAULTS)
#define proves_third (PROVES_THIRD || FIVE_FAULTS)

#define COMMANDS 2
/* So many at once. Their places are used again, so there is no limit to the resets or to the sessions in all. */
#define HANDSHAKES 2
#define SESSIONS 2
#define NONE 255

/* The owner's clock. The device's runs at the same rate, and is only used for differences. */
byte now;
#define expiry(c) (c + 1)

/* Each handshake message that the device has made. A RESP may answer a replay, so it needs no step of the owner's. */
mtype = { closed, sent_init, sent_resp, established };
typedef Handshake { mtype state = closed; byte made_at; byte session; byte seen };
Handshake shake[HANDSHAKES];

/*
 * Each session that the owner has established, with the set of commands that it has sealed there. A command's number
 * serves as its counter. The owner seals in any session at any time, which covers every NACK and every lost session.
 */
typedef Session { byte shake = NONE; byte since; byte sealed };
Session session[SESSIONS];
#define exists(s) (session[s].shake != NONE)
#define deadline(s, c) (expiry(c) - session[s].since)

byte settled;  /* a set of commands, at the owner */
#define is_oldest(c) ((settled & (only(c) - 1)) == only(c) - 1)
#define may_seal(c) (now < expiry(c) && !has(settled, c) && (is_oldest(c) || SENDS_ALL))

/* The sets of commands for which the gateway has such a packet. */
byte seals, proofs, refusals;

/* The device's flash has room for one command. */
byte last = NONE, attempts;
bool is_done;

/* How far the device is with `last`. */
mtype = { idle, accepted, counted, running, returned, stored };
mtype phase = idle;

/* For the properties only. */
byte calls[COMMANDS], ran, has_returned, abandoned;

byte i, j;

/* The device never again accepts what the owner seals in a session of this handshake, so the model forgets those too. */
inline close(h) {
  for (j : 0 .. SESSIONS - 1) {
    if :: session[j].shake == h -> session[j].shake = NONE; session[j].since = 0; session[j].sealed = 0 :: else fi
  };
  j = 0;
  shake[h].state = closed;
  shake[h].made_at = 0;
  shake[h].session = 0;
  shake[h].seen = 0
}

inline steps_of_handshake(h) {
  if
  :: d_step { phase == idle && shake[h].state == closed -> shake[h].state = sent_init; shake[h].made_at = now }
  :: d_step { phase == idle && shake[h].state == closed -> shake[h].state = sent_resp; shake[h].made_at = now }
  :: d_step { phase == idle && shake[h].state != closed -> close(h) }
  fi
}

/* The owner takes a RESP once. It answers an INIT as often as the gateway repeats it, each time with a new session. */
inline establish(s, h) {
  d_step {
    !exists(s) && (shake[h].state == sent_init || shake[h].state == sent_resp) ->
    session[s].shake = h;
    session[s].since = now;
    if :: shake[h].state == sent_resp -> shake[h].state = established; shake[h].session = s :: else fi
  }
}

inline prove(c) {
  must(true_proof, has(has_returned, c));
  add(proofs, c)
}

inline accept(c) {
  if :: last != c -> last = c; attempts = 0; is_done = false :: else fi;
  if
  :: is_done -> prove(c)
  :: !is_done && attempts == 2 && proves_third -> prove(c)
  :: !is_done && attempts == 2 && !proves_third -> add(refusals, c)
  :: else -> phase = accepted
  fi
}

inline bar_all_but(h) {
  for (i : 0 .. HANDSHAKES - 1) {
    if
    :: i != h && shake[i].state == sent_init && !keeps_pending -> close(i)
    :: i != h && shake[i].state != sent_init && !keeps_others -> close(i)
    :: else
    fi
  };
  i = 0
}

#define own(s) shake[session[s].shake]
#define is_shared(s) (exists(s) && own(s).state == established && own(s).session == s)
#define is_next(s, c) (own(s).seen < only(c) || ANY_COUNTER && !has(own(s).seen, c))
#define is_fresh(s, c) (gateway_time || now - own(s).made_at < deadline(s, c))

inline steps_of_data(s, c) {
  if
  :: d_step { exists(s) && may_seal(c) -> add(session[s].sealed, c) }
  :: d_step {
      phase == idle && has(session[s].sealed, c) && is_shared(s) && is_next(s, c) && is_fresh(s, c) ->
      add(own(s).seen, c);
      bar_all_but(session[s].shake);
      accept(c)
    }
  fi
}

inline steps_of_session(s) {
  if
  :: establish(s, 0)
  :: establish(s, 1)
  /* The owner's RESP reaches the device. */
  :: d_step {
      phase == idle && exists(s) && own(s).state == sent_init ->
      own(s).state = established;
      own(s).session = s;
      if :: AGE_FROM_RESP -> own(s).made_at = now :: else fi
    }
  :: steps_of_data(s, 0)
  :: steps_of_data(s, 1)
  fi
}

inline steps_of_command(c) {
  if
  :: d_step { takes_seal && may_seal(c) -> add(seals, c) }
  :: d_step { phase == idle && has(seals, c) && (gateway_time || now < expiry(c)) -> accept(c) }
  :: d_step { has(proofs, c) -> add(settled, c) }
  :: d_step { has(refusals, c) || PLAIN_REFUSAL -> add(settled, c); add(abandoned, c) }
  fi
}

inline call_handler() {
  must(in_order, ran < only(last + 1));
  must(in_time, now < expiry(last));
  must(proven_once, !has(proofs, last));
  must(two_calls, calls[last] < 2);
  must(given_up, !has(abandoned, last));
  add(ran, last);
  if :: calls[last] < 2 -> calls[last]++ :: else fi
}

/* The device's clock starts again, so a stored session would seem new. */
inline reset() {
  phase = idle;
  for (i : 0 .. HANDSHAKES - 1) {
    if
    :: STORES_SESSIONS && shake[i].state == established -> shake[i].made_at = now
    :: else -> close(i)
    fi
  };
  i = 0
}

active proctype world() {
  do
  :: d_step { reset() }
  :: steps_of_handshake(0)
  :: steps_of_handshake(1)
  :: steps_of_session(0)
  :: steps_of_session(1)
  :: steps_of_command(0)
  :: steps_of_command(1)

  :: d_step { phase == accepted -> attempts = attempts + !COUNTS_LATE; is_done = STORES_EARLY; phase = counted }
  :: d_step { phase == counted -> call_handler(); phase = running }
  :: d_step { phase == running -> add(has_returned, last); attempts = attempts + COUNTS_LATE; phase = returned }
  :: d_step { phase == returned && PROVES_EARLY -> prove(last) }
  :: d_step { phase == returned -> is_done = true; phase = stored }
  :: d_step { phase == stored -> prove(last); phase = idle }

  /* The next command expires. No time passes between accepting a command and calling its handler. */
  :: d_step { now < expiry(COMMANDS - 1) && phase != accepted && phase != counted -> add(settled, now); now++ }
  :: d_step { SNAPSHOT -> settled = 0 }
  od
}
