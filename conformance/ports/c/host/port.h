// What the files of the conformance port call in each other. Spec: conformance.
#ifndef PORT_H
#define PORT_H

#include "json.h"

enum { ROOM = 1 << 17 }; // for any envelope or datagram of a request

// port.c. Writes the refusal, or else opens the object `is`. Returns `accepted`.
bool put_result(bool accepted);

// inspect.c
void inspect_identity(json request);
void inspect_address(json request);
void inspect_key(json request);
void inspect_open(json request);
void inspect_open_data(json request);
void inspect_stream(json request);
void inspect_encode(json request);

// steps.c
void do_reset(json request);
void do_step(json request);

#endif
