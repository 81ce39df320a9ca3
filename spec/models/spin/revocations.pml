/*
 * A provider has given a grant, whose holder has passed it on. Either link may be revoked, while the provider
 * crashes, is restored from a backup, finds its store damaged, or has a wrong clock. Spec: services, "Revoking".
 *
 * What may happen:
 *   DISK_IMAGE        an older image of the disk is put back, and the node cannot tell
 *
 * Faults:
 *   EARLY_REPORT      a revocation is reported or acknowledged before it is durable
 *   NOT_STORED        with --no-store, revocations are not written
 *   TRUSTS_BACKUP     a restored node shuts nothing
 *   TRUSTS_COPY       nor does one that knows that its folder is a copy
 *   ONE_NOTICE        the holder's notice is not repeated, and the grant is no longer listed
 *   OLD_CONFIRMATION  a confirmation in a backup counts after the restore
 *   CONFIRMS_CHAIN    confirming a grant also opens what was passed on from it
 *   REPAIRS_FIRST     a damaged store is repaired before the doubt is durable
 *   TRUSTS_TORN_END   damage to the last commit is taken for an interrupted write
 *   PURGES_BY_CLOCK   a revocation is erased once the wall clock is past its expiry
 */
#include "common.h"

mtype = {
  stays_revoked  /* a link that was reported as revoked admits nobody, unless the user confirms a grant that has it */
};

/* A grant is named after its last link. */
#define GIVEN 0
#define PASSED_ON 1
#define links_of(grant) (only(GIVEN) | only(grant))

typedef Node {
  byte revoked;   /* links */
  bool in_doubt;  /* a revocation may have been lost */
  byte confirmed  /* the grants that are open all the same */
};
Node memory, disk, backup;
bool is_running = true;
bool is_damaged;   /* the next start will see that the store is damaged */
byte last_commit;  /* the revocations in it */
byte reported;     /* the links whose signers were told that they are revoked */
bool is_listed;    /* the holder has revoked its link, and shows that the provider has not proven that */
bool has_notice;   /* the holder's notice is under way */

#define is_confirmed(grant) (has(memory.confirmed, grant) || (CONFIRMS_CHAIN && has(memory.confirmed, GIVEN)))
#define is_admitted(grant) ((memory.revoked & links_of(grant)) == 0 && (!memory.in_doubt || is_confirmed(grant)))

inline assign(to, from) {
  to.revoked = from.revoked;
  to.in_doubt = from.in_doubt;
  to.confirmed = from.confirmed
}

inline doubt(state) {
  state.in_doubt = true;
  state.confirmed = 0
}

inline commit() {
  last_commit = memory.revoked & ~disk.revoked;
  assign(disk, memory)
}

inline put_back() {
  is_running = false;
  is_damaged = false;
  last_commit = 0;
  assign(disk, backup)
}

inline steps_of_grant(grant) {
  if
  :: d_step { is_running && (grant == GIVEN || has_notice) -> add(memory.revoked, grant) }
  :: d_step {
      is_running && has(memory.revoked, grant) && (has(disk.revoked, grant) || EARLY_REPORT || NOT_STORED) ->
      add(reported, grant);
      is_listed = is_listed && grant == GIVEN;
      has_notice = has_notice && grant == GIVEN
    }
  :: d_step { is_running && is_admitted(grant) -> must(stays_revoked, (reported & links_of(grant)) == 0) }
  /* The user overrules a revocation of this grant's links only if the node has lost it. */
  :: d_step {
      is_running && memory.in_doubt && (memory.revoked & links_of(grant)) == 0 ->
      add(memory.confirmed, grant);
      reported = reported & ~links_of(grant)
    }
  /* Damage loses a revocation. */
  :: d_step {
      !is_running && has(disk.revoked, grant) ->
      remove(disk.revoked, grant);
      is_damaged = is_damaged || !(TRUSTS_TORN_END && has(last_commit, grant))
    }
  fi
}

active proctype world() {
  do
  :: steps_of_grant(GIVEN)
  :: steps_of_grant(PASSED_ON)
  :: d_step { is_running && !NOT_STORED -> commit() }
  :: d_step { is_running && PURGES_BY_CLOCK -> memory.revoked = 0 }

  /* The holder revokes. Its notice expires, or is not in its backup, and is sent again. */
  :: d_step { has_notice = true; is_listed = !ONE_NOTICE }
  :: d_step {
      has_notice -> has_notice = false;
      /* Nothing shows the holder any more that the provider may not know. */
      if :: !is_listed -> add(reported, PASSED_ON) :: else fi
    }
  :: d_step { is_listed -> has_notice = true }

  /* A crash, and the next start. */
  :: is_running = false
  :: d_step { !is_running && !is_damaged -> assign(memory, disk); is_running = true }
  /* Damage loses the doubt itself. */
  :: d_step { !is_running -> disk.in_doubt = false; is_damaged = true }
  :: d_step {
      !is_running && is_damaged ->
      assign(memory, disk);
      doubt(memory);
      if :: !REPAIRS_FIRST -> commit() :: else fi;
      is_damaged = false;
      is_running = true
    }

  :: d_step { !is_damaged -> assign(backup, disk) }
  :: d_step {
      put_back();
      if :: !TRUSTS_BACKUP -> doubt(disk) :: else fi;
      disk.confirmed = (OLD_CONFIRMATION -> backup.confirmed : disk.confirmed)
    }
  :: d_step { put_back(); if :: !TRUSTS_COPY -> doubt(disk) :: else fi }
  :: d_step { DISK_IMAGE -> put_back() }
  od
}
