/*
 * Alice and Bob exchange pair keys, and she writes to him. Spec: hybrid.
 * A relay loses, delays and repeats every PAD, and forges NO_KEY. So a node may ask at any time, and `prefer` is `any`.
 * Both restart, and Bob loses his keys or turns classical. A node keeps two keys instead of four.
 * The halves of an encapsulation key come as one, since its hash lets no others pass.
 *
 * What may happen:
 *   CROSSED           Bob asks too
 *   RESTORES          an older copy of Alice's records is put back
 *   BACKUPS           she continues from a backup that was made after the pin, and has no keys (HYB-22)
 *   FORGETS_PADS      after a restart she decrypts a PAD again, as a volatile node does (SES-7)
 *
 * Faults:
 *   NO_KEY_UNPINS     NO_KEY makes her give up her keys and the pin
 *   KEEPS_ENVELOPE    an envelope is repeated as it was sealed
 *   OLD_SESSION       a classical session goes on sending
 *   MAIL_IGNORES      custody asks only whether he is pinned, and not for the policy
 *   MAIL_UNRECORDED   a classical envelope for custody leaves before the message's record says so
 *   HALF_CONFIRMS     the proof of one half confirms a key
 *   ASKS_ONCE         she asks only while she has no key
 *   ANY_HALF          a half of a ciphertext is expected although one of another has come
 */
#include "common.h"

mtype = {
  stays_hybrid,     /* once Bob was pinned, no content leaves classically */
  required_hybrid,  /* under `require` it never does */
  true_report,      /* a message is reported as hybrid only if no envelope of it has left classically */
  known_key,        /* an envelope for custody is under a key that Bob has had */
  reachable         /* as soon as nothing interferes, he can read her, unless he is classical and she must not be */
};

#define ALICE 0
#define BOB 1
#define other(n) (1 - (n))

/* Encapsulation keys are numbered from 1. A pair key has that number, plus AGAIN if it is the second one made with it. */
#define OFFERS (CROSSED || RESTORES || FORGETS_PADS -> 2 : 3)
#define LAST_OFFER 4  /* kept for `recover` */
#define AGAIN 4
#define offer_of(key) ((key) > AGAIN -> (key) - AGAIN : (key))
#define NONE 0
#define GARBLED 8     /* the key from halves of two ciphertexts */
/* An envelope is under a pair key, or NONE, or this. */
#define CLASSICAL 9

#define FIRST 0
#define SECOND 1
#define BOTH_HALVES (only(FIRST) | only(SECOND))

/* A pair's record. */
byte newer[2], older[2];
bool is_newer_confirmed[2], is_older_confirmed[2];
bool is_pinned;

/* What a restart or a minute wipes. */
bool is_fresh[2], has_asked[2];
byte offer[2];
byte waiting_key[2], waiting_half[2];  /* the half of a ciphertext that has come */
byte unconfirmed[2], proven_halves[2];

/* What the relay has for each node. */
byte offers_for[2], ciphertexts_for[2];
byte offers_made, offers_read;

/* Alice's message. */
byte envelope;
bool is_required, was_classical, is_recorded_classical;

/* The older copy. */
bool has_copy, copy_is_pinned, copy_is_newer_confirmed, copy_is_older_confirmed;
byte copy_newer, copy_older;

bool bob_promises;
bool was_pinned, has_left_classically;
short bob_has_had;

/* Within one step: the key or the envelope that it is about, and the key that two halves give. */
hidden byte chosen, joined;

/* HYB-10 */
#define confirmed_key(n) (is_newer_confirmed[n] -> newer[n] : (is_older_confirmed[n] -> older[n] : NONE))
#define current(n) (confirmed_key(n) != NONE -> confirmed_key(n) : (is_fresh[n] -> newer[n] : NONE))
/* HYB-9, HYB-12 */
#define must_be_hybrid (is_pinned || is_required)
#define due_envelope (current(ALICE) != NONE -> current(ALICE) : (must_be_hybrid -> NONE : CLASSICAL))
#define bob_reads(sealed) (sealed != NONE && (sealed == CLASSICAL || sealed == newer[BOB] || sealed == older[BOB]))

inline wipe_keys(n) {
  newer[n] = NONE;
  older[n] = NONE;
  is_newer_confirmed[n] = false;
  is_older_confirmed[n] = false;
  is_fresh[n] = false
}

inline end_exchange(n) {
  is_fresh[n] = false;
  has_asked[n] = false;
  offer[n] = NONE;
  waiting_key[n] = NONE;
  waiting_half[n] = FIRST;
  unconfirmed[n] = NONE;
  proven_halves[n] = 0
}

/* HYB-14 */
inline add_key(n, key) {
  if
  :: is_older_confirmed[n] && !is_newer_confirmed[n]
  :: else -> older[n] = newer[n]; is_older_confirmed[n] = is_newer_confirmed[n]
  fi;
  newer[n] = key;
  is_newer_confirmed[n] = false;
  is_fresh[n] = true;
  bob_has_had = (n == BOB -> bob_has_had | only(key) : bob_has_had)
}

/* HYB-12 */
inline confirm(n, key) {
  is_newer_confirmed[n] = is_newer_confirmed[n] || newer[n] == key;
  is_older_confirmed[n] = is_older_confirmed[n] || older[n] == key;
  is_fresh[n] = is_fresh[n] && !is_newer_confirmed[n];
  is_pinned = is_pinned || (n == ALICE && bob_promises && (newer[n] == key || older[n] == key));
  was_pinned = was_pinned || is_pinned
}

/* HYB-4 */
inline take_proof_of_question() {
  has_asked[ALICE] = false;
  if
  :: !is_pinned -> wipe_keys(ALICE)
  :: else
  fi
}

/* HYB-5 */
inline answer(n, number) {
  offer[n] = number;
  waiting_key[n] = NONE;
  waiting_half[n] = FIRST;
  add(offers_for[other(n)], number)
}

/* HYB-6 */
inline encapsulate(n, key) {
  has_asked[n] = false;
  add(offers_read, offer_of(key));
  add_key(n, key);
  unconfirmed[n] = key;
  proven_halves[n] = 0;
  add(ciphertexts_for[other(n)], key)
}

inline take_half(n, key, half) {
  proven_halves[other(n)] = proven_halves[other(n)] | (unconfirmed[other(n)] == key -> only(half) : 0);
  if
  :: waiting_key[n] != NONE && waiting_half[n] != half ->
    joined = (waiting_key[n] == key -> key : GARBLED);
    add_key(n, joined);
    confirm(n, joined);
    offer[n] = NONE;
    waiting_key[n] = NONE;
    waiting_half[n] = FIRST
  :: else -> waiting_key[n] = key; waiting_half[n] = half
  fi
}

#define is_proven(n) (proven_halves[n] == BOTH_HALVES || (HALF_CONFIRMS && proven_halves[n] != 0))

inline take_proofs(n) {
  confirm(n, unconfirmed[n]);
  unconfirmed[n] = NONE;
  proven_halves[n] = 0
}

inline leave(sealed) {
  must(stays_hybrid, sealed != CLASSICAL || !was_pinned);
  must(required_hybrid, sealed != CLASSICAL || !is_required);
  has_left_classically = has_left_classically || sealed == CLASSICAL;
  was_classical = was_classical || sealed == CLASSICAL
}

inline restart_alice() {
  end_exchange(ALICE);
  offers_read = (FORGETS_PADS -> 0 : offers_read);
  was_classical = is_recorded_classical;
  must(true_report, was_classical || !has_left_classically)
}

/* The relay lets everything pass. NO_KEY or silence causes a question (HYB-15). */
inline recover(is_classical) {
  end_exchange(ALICE);
  end_exchange(BOB);
  if
  :: is_classical -> wipe_keys(BOB)
  :: else
  fi;
  envelope = due_envelope;
  if
  :: bob_reads(envelope) || (ASKS_ONCE && current(ALICE) != NONE)
  :: else ->
    if
    :: is_classical -> take_proof_of_question()
    :: else ->
      answer(BOB, LAST_OFFER);
      encapsulate(ALICE, LAST_OFFER);
      take_half(BOB, LAST_OFFER, FIRST);
      take_half(BOB, LAST_OFFER, SECOND);
      take_proofs(ALICE)
    fi
  fi;
  envelope = due_envelope;
  must(reachable, bob_reads(envelope) || (is_classical && must_be_hybrid))
}

#define next_key(n, number) (has(ciphertexts_for[other(n)], number) -> (number) + AGAIN : (number))
#define expects_offer(n, number) (has_asked[n] && has(offers_for[n], number) && !has(offers_read, number))

inline steps_of_offer(n, number) {
  d_step { expects_offer(n, number) -> chosen = next_key(n, number); encapsulate(n, chosen) }
}

#define expects_half(n, key) (has(ciphertexts_for[n], key) && (ANY_HALF || waiting_key[n] == NONE || waiting_key[n] == key))

inline steps_of_ciphertext(n, key) {
  if
  :: d_step { expects_half(n, key) -> chosen = key; take_half(n, chosen, FIRST) }
  :: d_step { expects_half(n, key) -> chosen = key; take_half(n, chosen, SECOND) }
  fi
}

inline steps_of_exchange(asker, answerer) {
  if
  :: has_asked[asker] = true
  :: d_step { offers_made < OFFERS -> offers_made++; answer(answerer, offers_made) }
  :: steps_of_offer(asker, 1)
  :: steps_of_offer(asker, 2)
  :: steps_of_offer(asker, 3)
  :: steps_of_ciphertext(answerer, offer[answerer])
#if FORGETS_PADS
  :: steps_of_ciphertext(answerer, offer[answerer] + AGAIN)
#endif
  :: d_step { is_proven(asker) -> take_proofs(asker) }
  fi
}

inline accept(requires) {
  is_required = requires;
  envelope = NONE;
  was_classical = false;
  is_recorded_classical = false;
  has_left_classically = false
}

active proctype world() {
  if
  :: bob_promises = true
  :: bob_promises = false
  fi;
  do
  :: steps_of_exchange(ALICE, BOB)
#if CROSSED
  :: steps_of_exchange(BOB, ALICE)
#endif
  /* Bob was classical when the question came. */
  :: d_step { has_asked[ALICE] -> take_proof_of_question() }
  :: d_step { NO_KEY_UNPINS -> wipe_keys(ALICE); is_pinned = false }
  :: d_step { restart_alice() }
  :: d_step { BACKUPS && is_pinned -> restart_alice(); wipe_keys(ALICE) }
  :: d_step { end_exchange(BOB) }
  :: d_step { end_exchange(BOB); wipe_keys(BOB) }

  /* She writes the next message. */
  :: d_step { accept(false) }
  :: d_step { accept(true) }
  /* It is transmitted, after its record is stored. An outdated envelope is sealed again, so none is kept (HYB-12). */
  :: d_step {
      due_envelope != NONE ->
      chosen = (envelope != NONE -> envelope : due_envelope);
      chosen = (OLD_SESSION && !is_required -> CLASSICAL : chosen);
      leave(chosen);
      is_recorded_classical = was_classical;
      envelope = (KEEPS_ENVELOPE -> chosen : NONE)
    }
  /* It goes into custody (HYB-16). */
  :: d_step {
      current(ALICE) == confirmed_key(ALICE) && due_envelope != NONE ->
      chosen = (is_pinned || (is_required && !MAIL_IGNORES) -> current(ALICE) : CLASSICAL);
      must(known_key, chosen == CLASSICAL || has(bob_has_had, chosen));
      leave(chosen);
      is_recorded_classical = (MAIL_UNRECORDED -> is_recorded_classical : was_classical)
    }
#if RESTORES
  :: d_step {
      !has_copy ->
      has_copy = true;
      copy_newer = newer[ALICE];
      copy_older = older[ALICE];
      copy_is_newer_confirmed = is_newer_confirmed[ALICE];
      copy_is_older_confirmed = is_older_confirmed[ALICE];
      copy_is_pinned = is_pinned
    }
  :: d_step {
      has_copy ->
      restart_alice();
      newer[ALICE] = copy_newer;
      older[ALICE] = copy_older;
      is_newer_confirmed[ALICE] = copy_is_newer_confirmed;
      is_older_confirmed[ALICE] = copy_is_older_confirmed;
      is_pinned = copy_is_pinned
    }
#endif
  :: d_step { recover(false) }; break
  :: d_step { recover(true) }; break
  od
}
