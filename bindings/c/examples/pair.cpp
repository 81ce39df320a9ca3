// Two nodes in C++, with no socket and a simulated clock. You can test your own program in this way.
#include <tom.h>

#include <algorithm>
#include <array>
#include <iostream>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>

static int check(int result) {
    if (result < 0) throw std::runtime_error(tom_strerror(result));
    return result;
}

using Node = std::unique_ptr<tom_node, decltype(&tom_free)>;

static Node make_node() {
    tom_node *raw;
    check(tom_new(&raw, 0, TOM_SMALL, nullptr, nullptr));
    Node node(raw, tom_free);
    check(tom_clock(raw, 0, 1'800'000'000'000));
    return node;
}

// Carries out a node's outputs, and returns whether it had any.
static bool drain(const Node &node, const Node &other, int64_t now, bool &proven) {
    tom_output out;
    static std::array<char, TOM_LONG_BUFFER_SIZE> data;
    bool any = false;
    while (check(tom_poll(node.get(), &out, data.data(), data.size()))) {
        any = true;
        if (out.kind == TOM_OUT_PACKET) {
            // Each node sees the other at the same made-up IP address.
            check(tom_packet(other.get(), now, data.data(), out.len, &out.to, out.to_len));
        } else if (out.kind == TOM_OUT_MESSAGE) {
            std::cout << out.peer << ": " << std::string_view(data.data(), out.len) << '\n';
            check(tom_done(node.get(), now, out.id));
        } else if (out.event == TOM_EVENT_STATE && out.value == TOM_STATE_DELIVERED) {
            proven = true;
        }
    }
    return any;
}

int main() {
    const Node alice = make_node(), bob = make_node();
    const std::string to = tom_address(bob.get()), text = "hello from C++";
    check(tom_peer(alice.get(), 0, (to + "@192.0.2.1:4433").c_str()));
    check(tom_send(alice.get(), 0, to.c_str(), text.data(), text.size(), 0, nullptr));

    bool proven = false;
    for (int64_t now = 0; !proven && now < 60'000;) {
        check(tom_tick(alice.get(), now));
        check(tom_tick(bob.get(), now));
        while (drain(alice, bob, now, proven) || drain(bob, alice, now, proven)) {}
        now = std::min(tom_deadline(alice.get()), tom_deadline(bob.get()));
    }
    std::cout << (proven ? "delivered\n" : "not proven delivered\n");
    return !proven;
}
