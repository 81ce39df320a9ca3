// The conformance port: reads the runner's requests, and answers each with one line (CNF-1).
#include "port.h"

#include <stdlib.h>

static bool result_is_open;

bool put_result(tom_drop drop) {
    if (drop)
        put_int("drop", drop);
    else
        put_open("is", '{');
    result_is_open = !drop;
    return result_is_open;
}

static void do_hello(json request) {
    (void)request;
    put_text("name", "tom-c-leaf");
    put_text("version", "0.1");
    put_text("language", "C99");
    put_text("spec", "0.3");
    put_open("profiles", '[');
    put_text(NULL, "codec");
    put_text(NULL, "leaf");
    put_text(NULL, "stream");
    put_text(NULL, "hardening");
    put_text(NULL, "sensor");
    put_close(']');
}

// By the request's `do`, or by `what` if that is "inspect".
static const struct {
    const char *name;
    void (*answer)(json request);
} HANDLERS[] = {
    {"hello", do_hello},
    {"reset", do_reset},
    {"step", do_step},
    {"snapshot", do_snapshot},
    {"restore", do_restore},
    {"node", inspect_node},
    {"envelope", inspect_envelope},
    {"content", inspect_content},
    {"sealPayload", inspect_seal_payload},
    {"respPayload", inspect_resp_payload},
    {"datagram", inspect_datagram},
    {"stream", inspect_stream},
    {"encode", inspect_encode},
    {"identity", inspect_identity},
    {"address", inspect_address},
    {"key", inspect_key},
    {"commit", inspect_commit},
    {"draw", inspect_draw},
    {"hedge", inspect_hedge},
    {"seal", inspect_seal},
    {"open", inspect_open},
    {"bindingIds", inspect_binding_ids},
    {"answer", inspect_answer},
    {"answered", inspect_answered},
    {"data", inspect_data},
    {"openData", inspect_open_data},
};

static void answer(json request) {
    json name = json_get(request, "do");
    if (json_is(name, "inspect"))
        name = json_get(request, "what");
    for (size_t i = 0; i < sizeof HANDLERS / sizeof *HANDLERS; i++) {
        if (json_is(name, HANDLERS[i].name)) {
            HANDLERS[i].answer(request);
            return;
        }
    }
    put_text("unsupported", "a leaf has no use for this"); // CNF-2
}

int main(void) {
    char *line = NULL;
    size_t capacity = 0;
    if (sodium_init() < 0)
        return EXIT_FAILURE;
    while (getline(&line, &capacity, stdin) > 0) {
        put_open(NULL, '{');
        put_int("id", get_int(line, "id"));
        result_is_open = false;
        answer(line);
        if (result_is_open)
            put_close('}');
        put_close('}');
        put_end_of_line();
        json_forget();
    }
    free(line);
    return EXIT_SUCCESS;
}
