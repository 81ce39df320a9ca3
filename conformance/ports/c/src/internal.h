// What the files of a node call in each other. Each function is described where it is defined.
#ifndef TOM_INTERNAL_H
#define TOM_INTERNAL_H

#include "node.h"

enum { TOM_UNKNOWN_DISTANCE = 255, TOM_PER_MINUTE = 8 }; // of probes, and of PINGs, on one link (MEM-11)

#define TOM_ENTRIES(table) (sizeof node->table / sizeof *node->table)

// Loops over a table of `node`, free entries included.
#define EACH(type, entry, table) for (type *entry = node->table; entry < node->table + TOM_ENTRIES(table); entry++)

// node.c
uint32_t tom_draw_u32(tom_node *node);

// clock.c
void tom_advance(tom_node *node, uint64_t now);
bool tom_due(tom_node *node, uint64_t at);
int64_t tom_unix_time(const tom_node *node);
uint64_t tom_end_of(const tom_node *node, uint32_t expiry);
void tom_clock_report(tom_node *node, tom_link *link, uint32_t unix_time);

// output.c
bool tom_has_room(const tom_node *node);
void tom_emit(tom_node *node, const tom_output *output);
uint32_t tom_transmit(tom_node *node, const tom_link *link, const tom_frame *frame);
void tom_answer(tom_node *node, const tom_link *link, const tom_envelope *answer);
void tom_discard_transmits(tom_node *node, uint32_t link);
bool tom_next_output(tom_node *node, tom_output *output);

// neighbours.c
tom_link *tom_find_link(tom_node *node, uint32_t id);
tom_link *tom_direct_link(tom_node *node, const tom_key *peer);
void tom_close_link(tom_node *node, tom_link *link);
void tom_on_hello(tom_node *node, tom_link *link, const tom_frame *hello);

// contacts.c
tom_contact *tom_find_contact(tom_node *node, const tom_key *pk);
tom_contact *tom_use_contact(tom_node *node, const tom_identity *id, bool to_send);

// window.c
uint32_t tom_rebuild_counter(uint32_t top, uint16_t n16);
tom_drop tom_window_key(tom_window *window, uint32_t n, const tom_key **key);
void tom_window_accept(tom_window *window, uint32_t n, uint64_t now);

// session.c
tom_session *tom_find_session(tom_node *node, uint32_t sid);
tom_session *tom_session_from(tom_node *node, uint64_t seal_ref);
void tom_end_session(tom_session *session);
bool tom_may_send_in(tom_node *node, const tom_session *session);
size_t tom_unsettled_in(tom_node *node, const tom_session *session);
bool tom_window_is_full(tom_node *node, const tom_session *session);
void tom_write_seal(tom_node *node, tom_writer *out, tom_proof *proof, tom_contact *peer, tom_envelope seal,
                    tom_bytes content);
void tom_write_data(tom_writer *out, tom_proof *proof, tom_session *session, tom_envelope data, tom_bytes content);
void tom_answer_seal(tom_node *node, const tom_link *link, tom_contact *peer, tom_noise *noise,
                     const tom_payload *offer, const tom_envelope *resp);
tom_drop tom_on_resp(tom_node *node, const tom_envelope *resp);
void tom_expire_sessions(tom_node *node);

// receive.c, inbox.c
tom_drop tom_on_addressed(tom_node *node, tom_link *link, const tom_envelope *envelope, tom_bytes bytes);
void tom_acknowledge(tom_node *node, const tom_link *link, const tom_receipt *receipt);
tom_unconfirmed *tom_free_inbox_entry(tom_node *node);
bool tom_still_unconfirmed(tom_node *node, const tom_link *link, uint64_t ref);
tom_drop tom_on_content(tom_node *node, tom_contact *sender, tom_receipt *receipt, tom_bytes bytes, bool in_session);

// outbox.c
tom_message *tom_find_message(tom_node *node, uint64_t ref);
tom_message *tom_submit(tom_node *node, tom_contact *peer, const tom_content *content, uint8_t traffic_class,
                        uint32_t expiry);
void tom_seal_message(tom_node *node, tom_message *message);
bool tom_serve_held(tom_node *node);
bool tom_fits_session(tom_node *node, const tom_contact *peer);
tom_drop tom_on_no_key(tom_node *node, tom_message *message);

// proofs.c
void tom_set_state(tom_node *node, tom_proof *proof, tom_state state);
void tom_keep_proof(tom_node *node, const tom_message *message);
void tom_expire_messages(tom_node *node);
tom_drop tom_on_proof(tom_node *node, tom_link *link, uint64_t ref, const uint8_t secret[TOM_SECRET_LEN]);
tom_drop tom_on_receipt(tom_node *node, tom_link *link, uint8_t type, uint64_t ref);
tom_drop tom_on_nack(tom_node *node, tom_link *link, const tom_envelope *nack);
void tom_on_read(tom_node *node, const tom_contact *sender, uint64_t id);

// retry.c
tom_link *tom_out_link(tom_node *node, const tom_message *message);
void tom_measure(tom_round_trip *round_trip, uint64_t sample);
void tom_on_taken(tom_node *node, tom_message *message, tom_link *link);
void tom_hurry(tom_node *node, tom_message *message);
void tom_on_new_route(tom_node *node, const tom_contact *peer);
void tom_on_links_changed(tom_node *node);
bool tom_serve_outbox(tom_node *node);

// routing.c
tom_route *tom_route_over(tom_node *node, tom_contact *peer, const tom_link *link);
tom_link *tom_choose_link(tom_node *node, tom_contact *peer, unsigned attempt, const tom_link *previous,
                          bool may_probe);
void tom_route_proven(tom_node *node, tom_contact *peer, const tom_link *link);
void tom_route_failed(tom_node *node, tom_contact *peer, const tom_link *link, bool was_taken);
tom_drop tom_on_reach_answer(tom_node *node, const tom_link *link, const tom_frame *answer);
void tom_expire_probes(tom_node *node);

// introduction.c
void tom_on_sighting(tom_node *node, const tom_link *link, tom_bytes list);
void tom_introduce(tom_node *node, tom_contact *peer);
void tom_on_candidates(tom_node *node, tom_contact *peer, tom_bytes list);

#endif
