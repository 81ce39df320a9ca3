#!/usr/bin/env bash
# Opens the history that `tom ui` of an earlier release wrote, in tmux, and goes on with it: history.sh TOM
# history.sh --save NAME TOM writes history/NAME.tar.zst. Run that once for each release, and keep the old ones.
# shellcheck disable=SC2317  # `check` calls the functions
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$here/../lib.sh"
[ $# = 1 ] || { [ $# = 3 ] && [ "$1" = --save ]; } || { echo "usage: history.sh [--save NAME] TOM"; exit 2; }
command -v tmux >/dev/null || { echo "tmux is missing: apt install tmux"; exit 2; }
alone "$@"
faked=$(faketime -f +0 printenv LD_PRELOAD) || { echo "faketime is missing: apt install faketime"; exit 2; }
real=$(realpath "${3:-$1}") tom=$work/tom
export LC_ALL=C.UTF-8

# wrap VARIABLE=VALUE...: a `tom` that has these.
wrap() {
    printf '#!/bin/sh\nexec env %s "%s" "$@"\n' "$*" "$real" >"$tom"
    chmod +x "$tom"
}
as() { timeout 60 "$tom" --data "$work/$1" "${@:2}"; }
says() { as "${@:2}" | grep -F -- "$1"; }

# Each window has a server of its own: the last one may still be ending.
windows=0
terminal() { tmux -u -f /dev/null -S "$work/tmux-$windows" "$@"; }
screen_has() { terminal capture-pane -p | grep -qE -- "$1"; }
sees() { until_true screen_has "$1" || { terminal capture-pane -p | tr -s ' ─\n'; return 1; }; }
enter() { terminal send-keys -l "$1" \; send-keys Enter; }
has_ended() { ! terminal has-session 2>/dev/null; }

open_window() {
    windows=$((windows + 1))
    terminal new-session -d -x 150 -y 50 "$tom" --data "$work/ann" ui
    pid[ui]=$(terminal display-message -p '#{pane_pid}')
    check "the window opens" sees Ben || finish
}

close_window() {
    enter /quit
    check "the window closes" until_true has_ended || finish
    unset 'pid[ui]'
}

if [ $# = 3 ]; then
    wrap
    node ann "$tom" --listen 127.0.0.1:5001 --name Ann
    node ben "$tom" --listen 127.0.0.1:5002 --name Ben --seed "${peer[ann]}"
    node cat "$tom" --listen 127.0.0.1:5003 --name Cat --seed "${peer[ann]}"
    as ann name Ben "${address[ben]}" >/dev/null
    as ann name Zoë "${address[cat]}" >/dev/null
    check "a group" as ann group create club
    check "Ben is invited" as ann group invite club Ben
    check "he accepts" until_true as ben group accept club
    open_window
    check "he posts" as ben group post club "a post of Ben" --wait 40
    check "Ann posts" as ann group post club "a post of Ann" --wait 40

    enter "/open Ben"
    enter "how are you?"
    check "Ben reads" hears ben "how are you?"
    check "Ann sees that" sees "✓✓ read"
    check "he answers" as ben send "${address[ann]}" $'très bien\nand "you"?' --wait 40
    check "Ann sees that too" sees "très bien"
    echo "a note" >"$work/note.txt"
    check "he offers a file" as ben send "${address[ann]}" --file "$work/note.txt" --no-wait
    check "Ann sees the offer" sees "fetches it"
    enter "/accept $work/ann"
    check "and has the file" sees "✓ saved as"
    check "Zoë writes" as cat send "${address[ann]}" "not read yet" --wait 40
    check "it is in the history" until_true grep -q "not read yet" "$work/ann/history"
    stop ben
    enter "not delivered yet"
    check "Ben is away" sees "no proof yet"
    terminal capture-pane -p
    close_window
    date +%s >"$work/when"
    for who in ann cat; do stop $who; done
    rm -f "$work"/*/control "$work/ann/note.txt"
    tar -C "$work" -c when ann ben | zstd -19 -q -f -o "$here/history/$2.tar.zst"
    finish
fi

for archive in "$here"/history/*.tar.zst; do
    echo "# $(basename "$archive" .tar.zst)"
    rm -rf "$work"/{ann,ben}
    zstd -dcq "$archive" | tar -C "$work" --no-same-owner -x
    offset=$(($(cat "$work/when") + 60 - $(date +%s)))
    wrap "LD_PRELOAD='$faked'" "FAKETIME=$(printf %+d $offset)" FAKETIME_DONT_FAKE_MONOTONIC=1
    node ann "$tom" --listen 127.0.0.1:5001
    open_window
    check "Zoë's message is still unread" sees "Zoë +\(?1"
    enter "/open Ben"
    for text in "how are you\?" "✓✓ read" "très bien" 'and "you"\?' "note.txt" "✓ saved as" "not delivered yet" "no proof yet"; do
        check "it shows $text" sees "$text"
    done
    node ben "$tom" --listen 127.0.0.1:5002
    check "what Ben missed gets its proof" sees "✓ delivered"
    enter "after the upgrade"
    check "the conversation goes on" says "after the upgrade" ben listen --count 2
    enter "/search a post of"
    for text in "a post of Ben" "a post of Ann" "✓ proven by 1 of 1"; do check "the group has $text" sees "$text"; done
    close_window

    # By now the file has been written anew.
    open_window
    enter "/search e"
    for text in "how are you\?" "not read yet" "after the upgrade"; do check "the next window has $text" sees "$text"; done
    close_window
    for who in ann ben; do stop $who KILL; done
done
finish
