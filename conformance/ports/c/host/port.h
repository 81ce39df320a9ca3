// What the files of the conformance port call in each other. Spec: conformance.
#ifndef PORT_H
#define PORT_H

#include "json.h"

enum { ROOM = 1 << 17 }; // for any envelope or datagram of a request

// port.c. Writes the drop, or else opens the object `is` and returns true.
bool put_result(tom_drop drop);

// fields.c
tom_candidate get_candidate(json fields);
tom_candidates get_candidates(json fields);
void put_candidates(tom_bytes list);
tom_envelope get_header(json fields, uint8_t kind);
tom_bytes encode_payload(json fields, uint8_t kind, bool sign);
void put_payload(const tom_payload *payload, uint8_t kind);
void inspect_envelope(json request);
void inspect_content(json request);
void inspect_seal_payload(json request);
void inspect_resp_payload(json request);
void inspect_datagram(json request);
void inspect_stream(json request);
void inspect_encode(json request);

// keys.c
void inspect_identity(json request);
void inspect_address(json request);
void inspect_key(json request);
void inspect_commit(json request);
void inspect_draw(json request);
void inspect_hedge(json request);
void inspect_seal(json request);
void inspect_open(json request);
void inspect_binding_ids(json request);
void inspect_answer(json request);
void inspect_answered(json request);
void inspect_data(json request);
void inspect_open_data(json request);

// steps.c
void do_reset(json request);
void do_step(json request);
void do_snapshot(json request);
void do_restore(json request);
void inspect_node(json request);

#endif
