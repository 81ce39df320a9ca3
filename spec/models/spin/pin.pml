/*
 * Alice and Bob exchange pair keys, and she writes to him. Spec: hybrid, letters.
 * A relay loses, delays and repeats every PAD, and forges NO_KEY. So a node may ask at any time, and `prefer` is `any`.
 * Both restart, and Bob loses his keys or turns classical. A node keeps two keys instead of four.
 * The halves of an encapsulation key come as one, since its hash lets no others pass.
 *
 * What may happen:
 *   CROSSED           Bob asks too
 *   RESTORES          an older copy of Alice's records is put back
 *   BACKUPS           she continues from a backup that was made after the pin, and has no keys (HYB-22)
 *   FORGETS_PADS      after a restart she decrypts a PAD again, as a volatile node does (SES-7)
 *   DROPS_STORE       Bob goes on without a store, and promises no more keys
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
 *   ACK_WIPES         the proof of a question wipes the keys of a pinned peer too
 *   EVICTS_CURRENT    a new key always evicts the oldest
 *   MAIL_UNPROMISED   mail for a pinned peer goes under any confirmed key
 *   RESTART_FORGETS   Bob loses the keys that he has promised at every restart
 *   ANSWERER_DOUBTS   the answerer never confirms its key
 *   NEVER_PINS        a promised key pins nobody
 *   SILENT_HOLDER     she does not hear that her mail was unreadable
 *   OFFER_UNSTORED    the secret of an offer ends with its node's turn
 */
// Covers: HYB-12
#include "common.h"

mtype = {
  stays_hybrid,     /* once Bob was pinned, no content leaves classically */
  required_hybrid,  /* under `require` it never does */
  true_report,      /* a message is reported as hybrid only if no envelope of it has left classically */
  known_key,        /* an envelope for custody is under a key that Bob has, unless a disk's loss or newer keys took it */
  keeps_key,        /* nothing that arrives leaves a pinned pair without a confirmed key */
  both_pin,         /* an exchange with promises that completes pins both ends */
  heals,            /* durable nodes that are online only in turns get mail through again */
  reachable         /* as soon as nothing interferes, he can read her, unless he is classical and she must not be */
};

#define ALICE 0
#define BOB 1
#define other(n) (1 - (n))

/* Encapsulation keys are numbered from 1. A pair key has that number, plus AGAIN if it is the second one made with it. */
#define OFFERS (CROSSED || RESTORES || FORGETS_PADS || DROPS_STORE -> 2 : 3)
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
/* Sets: the offers whose keys Bob has promised, and the keys that he may lack. */
byte promised;
short excused;

/* Within one step: the key or the envelope that it is about, and the key that two halves give. */
hidden byte chosen, joined, had_key, has_bob_pinned, has_secret;

/* HYB-10 */
#define confirmed_key(n) (is_newer_confirmed[n] -> newer[n] : (is_older_confirmed[n] -> older[n] : NONE))
#define current(n) (confirmed_key(n) != NONE -> confirmed_key(n) : (is_fresh[n] -> newer[n] : NONE))
/* HYB-9, HYB-12 */
#define must_be_hybrid (is_pinned || is_required)
#define due_envelope (current(ALICE) != NONE -> current(ALICE) : (must_be_hybrid -> NONE : CLASSICAL))
#define bob_reads(sealed) (sealed != NONE && (sealed == CLASSICAL || sealed == newer[BOB] || sealed == older[BOB]))
#define is_promised(key) has(promised, offer_of(key))
/* HYB-16 */
#define has_key_for_mail (confirmed_key(ALICE) != NONE && (is_promised(confirmed_key(ALICE)) || (MAIL_UNPROMISED && is_pinned)))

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

#define binds_bob(n) (bob_promises && (n) == BOB)
#define note_loss(n, key) excused = excused | (binds_bob(n) && (key) != NONE -> only(key) : 0)
#define note_promise(n, number) promised = promised | (binds_bob(n) -> only(number) : 0)

inline restart_bob() {
  end_exchange(BOB);
  if
  :: !bob_promises || RESTART_FORGETS -> wipe_keys(BOB)
  :: else
  fi
}

inline lose_bobs_disk() {
  end_exchange(BOB);
  note_loss(BOB, newer[BOB]);
  note_loss(BOB, older[BOB]);
  wipe_keys(BOB)
}

/* HYB-14 */
inline add_key(n, key) {
  had_key = confirmed_key(n);
  if
  :: is_older_confirmed[n] && !is_newer_confirmed[n] && !EVICTS_CURRENT -> note_loss(n, newer[n])
  :: else -> note_loss(n, older[n]); older[n] = newer[n]; is_older_confirmed[n] = is_newer_confirmed[n]
  fi;
  newer[n] = key;
  is_newer_confirmed[n] = false;
  is_fresh[n] = true;
  must(keeps_key, confirmed_key(n) == had_key)
}

/* HYB-12 */
inline confirm(n, key) {
  is_newer_confirmed[n] = is_newer_confirmed[n] || newer[n] == key;
  is_older_confirmed[n] = is_older_confirmed[n] || older[n] == key;
  is_fresh[n] = is_fresh[n] && !is_newer_confirmed[n];
  is_pinned = is_pinned || (n == ALICE && !NEVER_PINS && is_promised(key) && (newer[n] == key || older[n] == key));
  has_bob_pinned = has_bob_pinned || (n == BOB && !NEVER_PINS);
  was_pinned = was_pinned || is_pinned
}

/* HYB-4 */
inline take_proof_of_question() {
  has_asked[ALICE] = false;
  had_key = confirmed_key(ALICE);
  if
  :: !is_pinned || ACK_WIPES -> wipe_keys(ALICE)
  :: else
  fi;
  must(keeps_key, !is_pinned || confirmed_key(ALICE) == had_key)
}

/* HYB-5 */
inline answer(n, number) {
  note_promise(n, number);
  offer[n] = number;
  waiting_key[n] = NONE;
  waiting_half[n] = FIRST;
  add(offers_for[other(n)], number)
}

/* HYB-6 */
inline encapsulate(n, key) {
  has_asked[n] = false;
  note_promise(n, offer_of(key));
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
    if
    :: !ANSWERER_DOUBTS -> confirm(n, joined)
    :: else
    fi;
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
      has_bob_pinned = false;
      answer(BOB, LAST_OFFER);
      encapsulate(ALICE, LAST_OFFER);
      take_half(BOB, LAST_OFFER, FIRST);
      take_half(BOB, LAST_OFFER, SECOND);
      take_proofs(ALICE);
      must(both_pin, has_bob_pinned && (is_pinned || !bob_promises))
    fi
  fi;
  envelope = due_envelope;
  must(reachable, bob_reads(envelope) || (is_classical && must_be_hybrid))
}

/* An offer and its reply, each in a turn of its own (LET-2, LET-3, LET-4). */
inline exchange_letters(offerer, replier) {
  has_secret = !OFFER_UNSTORED;
  note_promise(BOB, LAST_OFFER);
  add_key(replier, LAST_OFFER);
  if
  :: newer[offerer] == NONE || confirmed_key(replier) == NONE -> confirm(replier, LAST_OFFER)
  :: else
  fi;
  end_exchange(ALICE);
  restart_bob();
  if
  :: has_secret -> add_key(offerer, LAST_OFFER); confirm(offerer, LAST_OFFER)
  :: else
  fi
}

/* They never meet again, and holders pass everything on. Bob begins only if he has kept his pin and no key. */
inline recover_in_turns(has_kept_pin) {
  end_exchange(ALICE);
  restart_bob();
  if
  :: has_kept_pin && newer[BOB] == NONE -> exchange_letters(BOB, ALICE)
  :: else ->
    if
    :: !has_key_for_mail || (!bob_reads(current(ALICE)) && !SILENT_HOLDER) -> exchange_letters(ALICE, BOB)
    :: else
    fi
  fi;
  must(heals, has_key_for_mail && bob_reads(current(ALICE)))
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
  :: d_step { restart_bob() }
  :: d_step { lose_bobs_disk() }
  :: d_step { DROPS_STORE -> lose_bobs_disk(); bob_promises = false }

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
      current(ALICE) == confirmed_key(ALICE) && (has_key_for_mail || (!is_pinned && (!is_required || MAIL_IGNORES))) ->
      chosen = (has_key_for_mail -> current(ALICE) : CLASSICAL);
      must(known_key, bob_reads(chosen) || has(excused, chosen));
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
  :: d_step { is_pinned && bob_promises -> recover_in_turns(false) }; break
  :: d_step { is_pinned && bob_promises -> recover_in_turns(true) }; break
  od
}
