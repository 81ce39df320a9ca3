/* A ToM port: answers the conformance suite, one JSON object per line.
 *
 *   cc -O2 -o port port.c && cargo suite run --profile client --port ./port
 *
 * Fill in the functions; what answers "unsupported" fails nothing until `hello` claims its profile.
 * spec/src/client.md has all that a client does, and spec/src/conformance.md the requests.
 * The small reader here suffices for inspect; use a JSON library for step. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static char line[4u << 20];

/* The text behind "name": in a request, or NULL. */
static const char *value(const char *ask, const char *name) {
  char key[64];
  snprintf(key, sizeof key, "\"%s\":", name);
  const char *at = strstr(ask, key);
  if (!at) return NULL;
  at += strlen(key);
  while (*at == ' ') at++;
  return at;
}

/* Whether a field is this text. */
static int is(const char *ask, const char *name, const char *text) {
  const char *at = value(ask, name);
  size_t len = strlen(text);
  return at && *at == '"' && !strncmp(at + 1, text, len) && at[len + 1] == '"';
}

static void unsupported(long id) {
  printf("{\"id\":%ld,\"unsupported\":\"not written yet\"}\n", id);
}

/* For input that a node would drop. */
static void refused(long id) { printf("{\"id\":%ld,\"refused\":true}\n", id); }

static void address(long id, const char *ask) {
  const char *text = value(ask, "text");
  if (!text || strncasecmp(text, "\"tom1", 5)) {
    refused(id);
    return;
  }
  unsupported(id);
}

/* address   text -> pk
 * identity  seed -> pk handle address
 * key       pk -> xPk handle
 * invite    text -> address places relays; not asked of a sensor
 * open      seed bytes -> from ackSecret payload: {sid content}
 * openData  bytes to key ackRoot bound dir top -> n content ackSecret */
static void inspect(long id, const char *ask) {
  if (is(ask, "what", "address")) {
    address(id, ask);
  } else {
    unsupported(id);
  }
}

int main(void) {
  while (fgets(line, sizeof line, stdin)) {
    const char *number = value(line, "id");
    long id = number ? strtol(number, NULL, 10) : 0;
    if (is(line, "do", "hello")) {
      /* Claim "client", "sensor" or "member" once reset and step work. Only then do the dialogues and networks run. */
      printf("{\"id\":%ld,\"name\":\"my port\",\"version\":\"0.1\",\"language\":\"C\","
             "\"spec\":\"0.3\",\"profiles\":[]}\n", id);
    } else if (is(line, "do", "inspect")) {
      inspect(id, line);
    } else {
      /* reset  profile seed now unix config -> pk
       * step   now in -> verdict out wake */
      unsupported(id);
    }
    fflush(stdout);
  }
  return 0;
}
