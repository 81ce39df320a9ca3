// The conformance port: reads the runner's requests, and answers each with one line (CNF-1).
#include "port.h"

#include <stdlib.h>

static bool result_is_open;

bool put_result(bool accepted) {
    if (accepted)
        put_open("is", '{');
    else
        put_bool("refused", true);
    result_is_open = accepted;
    return accepted;
}

static void do_hello(json request) {
    (void)request;
    put_text("name", "tom-c-leaf");
    put_text("version", "0.1");
    put_text("language", "C99");
    put_text("spec", "0.3");
    put_open("profiles", '[');
    put_text(NULL, "sensor");
    put_text(NULL, "stream");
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
    {"stream", inspect_stream},
    {"encode", inspect_encode},
    {"identity", inspect_identity},
    {"address", inspect_address},
    {"key", inspect_key},
    {"open", inspect_open},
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
