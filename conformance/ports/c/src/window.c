// Which counters of a session have arrived, and the keys for those that have not. Spec: session, "Receiving window".
#include "internal.h"

// SES-22
uint32_t tom_rebuild_counter(uint32_t top, uint16_t n16) {
    const int64_t period = UINT16_MAX + 1;
    int64_t n = (int64_t)top + (uint16_t)(n16 - top);
    if ((n - top >= period / 2 && n >= period) || n > UINT32_MAX)
        n -= period;
    return (uint32_t)n;
}

static uint64_t bit_of(uint32_t n) {
    return UINT64_C(1) << n % TOM_EPOCH_LEN;
}

static void set_complete(tom_window *window, uint32_t epoch, bool complete) {
    uint8_t *byte = &window->complete[epoch % TOM_EPOCHS_KNOWN / 8];
    *byte = (*byte & ~(1 << epoch % 8)) | complete << epoch % 8;
}

static tom_epoch *find_behind(tom_window *window, uint32_t number) {
    for (tom_epoch *epoch = window->behind; epoch < window->behind + TOM_EPOCHS_BEHIND; epoch++)
        if (epoch->ends_at && epoch->number == number)
            return epoch;
    return NULL;
}

// Finds the key for a counter that may still arrive (SES-23). It changes nothing but the keys derived ahead (SES-24).
tom_drop tom_window_key(tom_window *window, uint32_t n, const tom_key **key) {
    uint32_t number = n / TOM_EPOCH_LEN;
    if (number >= window->newest) {
        uint32_t ahead = number - window->newest;
        if (ahead > TOM_EPOCHS_AHEAD)
            return TOM_TOO_FAR_AHEAD;
        for (; window->derived < ahead; window->derived++) {
            window->keys[window->derived + 1] = window->keys[window->derived];
            tom_rekey(&window->keys[window->derived + 1]);
        }
        *key = &window->keys[ahead];
        return ahead == 0 && (window->received & bit_of(n)) ? TOM_REPLAY : TOM_USED;
    }
    if (window->newest - number >= TOM_EPOCHS_KNOWN)
        return TOM_TOO_OLD;
    const tom_epoch *epoch = find_behind(window, number);
    if (!epoch)
        return window->complete[number % TOM_EPOCHS_KNOWN / 8] >> number % 8 & 1 ? TOM_REPLAY : TOM_TOO_OLD;
    *key = &epoch->key;
    return epoch->received & bit_of(n) ? TOM_REPLAY : TOM_USED;
}

// Moves on by one epoch. If the one that is left has gaps, it takes the place of the oldest such epoch (SES-25).
static void leave_newest(tom_window *window, uint64_t now) {
    set_complete(window, window->newest, window->received == UINT64_MAX);
    if (window->received != UINT64_MAX) {
        tom_epoch *place = window->behind;
        for (tom_epoch *epoch = window->behind; epoch < window->behind + TOM_EPOCHS_BEHIND; epoch++)
            if (!epoch->ends_at || (place->ends_at && epoch->number < place->number))
                place = epoch;
        *place = (tom_epoch){window->newest, window->received, .ends_at = now + TOM_LIFE};
        place->key = window->keys[0];
    }
    if (window->derived == 0) {
        tom_rekey(&window->keys[0]); // SES-45
    } else {
        memmove(window->keys, window->keys + 1, window->derived * sizeof(tom_key));
        TOM_WIPE(window->keys[window->derived--]);
    }
    window->newest++;
    window->received = 0;
}

// Spends a counter for which tom_window_key gave a key, and whose tag has verified.
void tom_window_accept(tom_window *window, uint32_t n, uint64_t now) {
    uint32_t number = n / TOM_EPOCH_LEN;
    window->top = TOM_MAX(window->top, n);
    while (window->newest < number)
        leave_newest(window, now);
    if (number == window->newest) {
        window->received |= bit_of(n);
        if (window->received == UINT64_MAX)
            leave_newest(window, now);
        return;
    }
    tom_epoch *epoch = find_behind(window, number);
    epoch->received |= bit_of(n);
    if (epoch->received == UINT64_MAX) {
        set_complete(window, number, true);
        TOM_WIPE(*epoch);
    }
}
