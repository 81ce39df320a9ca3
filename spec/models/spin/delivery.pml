/*
 * Alice sends to Bob while she crashes and is put back. The relay keeps every envelope and every ACK, hands them
 * over at any time or never, and forges NO_KEY. Spec: session, "Records put back"; delivery, "Receiving".
 *
 * What may happen, besides crashes and copies that know what they are:
 *   UNKNOWING         Alice's folder is put back, and she takes it for a restart
 *   SNAPSHOT          her running machine is put back, with its memory
 *   RECALLS           she recalls messages, which publishes the secrets of their envelopes in custody (CUS-13)
 *   EARLY_RECALL      such a secret leaves before the removal of its record is durable
 *
 * Faults:
 *   UNBOUND           a DATA's secret depends only on its session and counter (against HRD-3)
 *   UNRESERVED        she sends a counter before its reservation is durable (against SES-20)
 *   COPY_SENDS        a copy sends in its stored session
 *   COPY_FORGETS      it does so from its second start on
 *   COPY_KEEPS_SECRETS  a copy still accepts the secrets of its stored envelopes in custody
 *   TRUSTS_ID         Bob takes a known id for a duplicate, whatever the content (against HRD-7)
 *   ANY_REPLAY        Bob acknowledges a spent counter without knowing the ref (against DLV-18)
 */
#include "common.h"

mtype = {
  decrypted,    /* Bob has decrypted a message that is Delivered */
  handed_over,  /* his application has got it */
  counter_once  /* no two envelopes share a session and a counter */
};

/* A false proof involves two envelopes. The others only spend counters. */
#define ENVELOPES 2
#define MESSAGES 2
#define COUNTERS 3
#define BLOCK 2
#define SESSIONS 2
#define MISHAPS 2
#define NO_SESSION 0

/* An envelope is known by its index, which stands for its ref. A SEAL has NO_SESSION, and a secret of its own. */
typedef Envelope { byte message; byte session; byte counter };
Envelope envelope[ENVELOPES];
byte id[MESSAGES];
byte written, sealed, mishaps;
byte sessions = 1;
byte published;  /* the envelopes whose secrets the relay has seen */
byte seals;      /* the envelopes that are SEALs, which may be in custody */

typedef Node {
  byte session = 1;
  byte counter;    /* in memory the next one, and on disk the end of the reservation */
  byte secrets;    /* the envelopes whose ACK counts (SES-34) */
  byte number      /* of the next message that follows another (ORD-1); not stored */
};
Node memory, disk, copied_memory, copied_disk, blank;
bool has_copy;
byte recalled;  /* the envelopes whose secrets Alice is about to publish */

byte accepted;  /* the envelopes whose ACK counts in the end */
byte opened;    /* the envelopes that Bob has decrypted and still remembers */
byte read, got; /* the messages that he has ever decrypted, and handed over */

#define same_counter(a, b) (envelope[a].session != NO_SESSION && \
  envelope[a].session == envelope[b].session && envelope[a].counter == envelope[b].counter)
#define same_secret(a, b) (a == b || (UNBOUND && same_counter(a, b)))
#define is_reserved (disk.session == memory.session && memory.counter < disk.counter)
#define may_send (memory.session != NO_SESSION && memory.counter < COUNTERS && (is_reserved || UNRESERVED))

hidden byte other;
hidden byte is_found;

inline assign(to, from) {
  to.session = from.session;
  to.counter = from.counter;
  to.secrets = from.secrets;
  to.number = from.number
}

inline write(its_id) {
  id[written] = its_id;
  written++
}

/* The message's record is durable before the envelope leaves. */
inline seal(m, in_session, n) {
  envelope[sealed].message = m;
  envelope[sealed].session = in_session;
  envelope[sealed].counter = n;
  for (other : 0 .. sealed - 1) {
    must(counter_once, !same_counter(other, sealed))
  }
  add(memory.secrets, sealed);
  sealed++;
  disk.secrets = memory.secrets
}

inline restart() {
  assign(memory, disk);
  mishaps++;
  memory.number = (SNAPSHOT -> mishaps * MESSAGES : 0);  /* a jump to unused numbers (ORD-2) */
  recalled = 0
}

inline start_as_copy() {
  assign(disk, copied_disk);
  disk.session = (COPY_SENDS || COPY_FORGETS -> disk.session : NO_SESSION);
  disk.secrets = (COPY_KEEPS_SECRETS -> disk.secrets : disk.secrets & ~seals);
  restart();
  memory.session = (COPY_SENDS -> memory.session : NO_SESSION)
}

/* A message whose id and checksum Bob knows is acknowledged, but not handed over (DLV-39, HRD-7). */
inline decrypt(e) {
  add(opened, e);
  add(read, envelope[e].message);
  is_found = false;
  for (other : 0 .. MESSAGES - 1) {
    is_found = is_found || (has(got, other) && id[other] == id[envelope[e].message] &&
      (TRUSTS_ID || other == envelope[e].message))
  }
  got = (is_found -> got : got | only(envelope[e].message));
  add(published, e)
}

/* The commitment of a spent counter verifies without the key, so only the ref tells a repetition from a new DATA. */
inline receive(e) {
  is_found = false;
  for (other : 0 .. ENVELOPES - 1) {
    is_found = is_found || (has(opened, other) && same_counter(other, e))
  }
  if
  :: !is_found -> decrypt(e)
  :: is_found && (has(opened, e) || ANY_REPLAY) -> add(published, e)
  :: else
  fi
}

/* The relay names this envelope, with each secret that it has seen. Alice may go on sealing a message after that. */
inline acknowledge(e) {
  is_found = false;
  for (other : 0 .. ENVELOPES - 1) {
    is_found = is_found || (has(published, other) && same_secret(other, e))
  }
  must(decrypted, !is_found || has(read, envelope[e].message));
  must(handed_over, !is_found || has(got, envelope[e].message))
}

inline steps_of_message(m) {
  if
  :: d_step {
      m < written && sealed < ENVELOPES && may_send ->
      seal(m, memory.session, memory.counter);
      memory.counter++
    }
  :: d_step { m < written && sealed < ENVELOPES -> add(seals, sealed); seal(m, NO_SESSION, 0) }
  fi
}

inline steps_of_recall(e) {
  if
  :: d_step { RECALLS && has(memory.secrets & seals, e) -> remove(memory.secrets, e); add(recalled, e) }
  :: d_step { has(recalled, e) && (!has(disk.secrets, e) || EARLY_RECALL) -> remove(recalled, e); add(published, e) }
  fi
}

inline alice() {
  do
  /* A message's id may be the next number. Only a snapshot can repeat one, so otherwise any unique id will do. */
  :: d_step { written < MESSAGES && !SNAPSHOT -> write(written) }
  :: d_step { written < MESSAGES && SNAPSHOT -> write(memory.number); memory.number++ }
  :: steps_of_message(0)
  :: steps_of_message(1)
  :: d_step { may_send -> memory.counter++ }
  :: steps_of_recall(0)
  :: steps_of_recall(1)

  /* The disk catches up. */
  :: d_step { memory.session != NO_SESSION && memory.counter < COUNTERS && !is_reserved -> disk.session = memory.session; disk.counter = memory.counter + BLOCK }
  :: disk.secrets = memory.secrets

  /* NO_KEY, and the handshake that it starts. */
  :: d_step { sessions < SESSIONS -> sessions++; memory.session = sessions; memory.counter = 0 }

  :: d_step { !has_copy -> has_copy = true; assign(copied_disk, disk); if :: SNAPSHOT -> assign(copied_memory, memory) :: else fi }
  :: d_step { mishaps < MISHAPS -> restart() }
  :: d_step { mishaps < MISHAPS && has_copy -> start_as_copy() }
  :: d_step { mishaps < MISHAPS && has_copy && UNKNOWING -> assign(disk, copied_disk); restart() }
  :: d_step { mishaps < MISHAPS && has_copy && SNAPSHOT -> assign(disk, copied_disk); assign(memory, copied_memory); mishaps++ }
  :: true -> break
  od
}

inline steps_of_envelope(e) {
  if
  :: d_step { e < sealed -> receive(e) }
  :: d_step { has(accepted, e) -> acknowledge(e) }
  fi
}

inline bob_and_relay() {
  do
  :: steps_of_envelope(0)
  :: steps_of_envelope(1)
  /* Bob crashes or is put back, and loses his windows. */
  :: opened = 0
  od
}

/* No step of Alice's waits for the others, so theirs can all come last. Her state is cleared then, to shorten the search. */
active proctype world() {
  alice();
  atomic {
    accepted = memory.secrets;
    assign(memory, blank);
    assign(disk, blank);
    assign(copied_memory, blank);
    assign(copied_disk, blank);
    has_copy = false;
    recalled = 0;
    sessions = 0;
    mishaps = 0
  }
  bob_and_relay()
}
