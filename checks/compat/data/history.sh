# shellcheck shell=bash
# Opens the history that `tom ui` wrote, in tmux, and goes on with it.
. "$ROOT/checks/compat/common/folders.sh"

needs tmux "apt install tmux"
export LC_ALL=C.UTF-8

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

if [ -n "$save" ]; then
    node ann "$tom" --listen 127.0.0.1:5001 --name Ann
    node ben "$tom" --listen 127.0.0.1:5002 --name Ben --seed "${peer[ann]}"
    node cat "$tom" --listen 127.0.0.1:5003 --name Cat --seed "${peer[ann]}"
    as ann name Ben "${address[ben]}" >/dev/null
    as ann name Zoë "${address[cat]}" >/dev/null
    check "a group" as ann group create club
    check "Ben is invited" as ann group invite club Ben
    check "he accepts" until_true as ben group accept club
    open_window
    check "he posts" as ben group post club "a post of Ben" --wait "$PATIENCE"
    check "Ann posts" as ann group post club "a post of Ann" --wait "$PATIENCE"

    enter "/open Ben"
    enter "how are you?"
    check "Ben reads" hears ben "how are you?"
    check "Ann sees that" sees "✓✓ read"
    check "he answers" as ben send "${address[ann]}" $'très bien\nand "you"?' --wait "$PATIENCE"
    check "Ann sees that too" sees "très bien"
    echo "a note" >"$work/note.txt"
    check "he offers a file" as ben send "${address[ann]}" --file "$work/note.txt" --no-wait
    check "Ann sees the offer" sees "fetches it"
    enter "/accept $work/ann"
    check "and has the file" sees "✓ saved as"
    check "Zoë writes" as cat send "${address[ann]}" "not read yet" --wait "$PATIENCE"
    check "it is in the history" until_true grep -q "not read yet" "$work/ann/history"
    stop ben
    enter "not delivered yet"
    check "Ben is away" sees "no proof yet"
    terminal capture-pane -p
    close_window
    date +%s >"$work/when"
    for who in ann cat; do stop $who; done
    rm "$work/ann/note.txt"
    pack folders ann ben
    finish
fi

unpack folders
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
