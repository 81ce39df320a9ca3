# shellcheck shell=bash
# Runs the release's examples in C, compiled with their own header and linked with today's library.
# shellcheck source=../common/c.sh
. "$ROOT/checks/compat/common/c.sh"
old=$OLD_SOURCE/bindings/c

# The README's first message.
says_hello() {
    bounded ./hello 127.0.0.1 | {
        read -r place
        bounded ./hello 127.0.0.1 "$place" 'hello, world'
        cat
    } >hello.out
    grep -x delivered hello.out && grep '^tom1.*: hello, world$' hello.out
}

check "programs that are already linked find their library" test -e "$LD_LIBRARY_PATH/libtom.so.0.1"
check "the examples compile with the new header" cc -Wall -Werror -fsyntax-only -I"$include" "$old"/examples/*.c
check "hello links" compile hello "$old/include" "$old/examples/hello.c" && check "it proves a message" says_hello
check "chat links" compile chat "$old/include" "$old"/examples/{chat,store}.c &&
    check "it goes on after a restart" bounded python3 -I -B "$old/tests/restart.py" ./chat
check "the calls for carriers link" compile carrier "$old/include" "$old/tests/carrier.c" && check "they work" bounded ./carrier
