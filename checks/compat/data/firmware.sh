# shellcheck shell=bash
# A sensor goes on with the page, the flash and the memo that it had, and Ann, its gateway, with her guests.
. "$ROOT/checks/compat/common/folders.sh"
. "$ROOT/checks/compat/common/sensor.sh"

wakes_into() { wake_up "$2" >"$1"; }

check "the library is there" make_archive || finish
build_sensor "$include" libtom.a
start_modems

if [ -n "$save" ]; then
    mkdir sensor
    node ann "$tom" "${gateway[@]}"
    check "a page" as ann provision sensor/page.bin --gateway "${address[ann]}" "${provision[@]}"
    check "a reading" wake_up first
    check "Ann has it" hears ann first
    check "and a guest" has_guest ann
    check "a reading that nobody hears" sensor unheard 0 "not delivered yet"
    date +%s >"$work/when"
    stop ann
    pack folders ann sensor
    finish
fi

unpack folders
check "the page says what it did" is "$(sensor page)" "every 600 s, 127.0.0.1:5001, 869525000 Hz, 500000 Hz, SF7, 4/5, 14 dBm" || finish
check "the memo tells the time" sensor unheard 60000 "not heard either" || finish

node ann "$tom" "${gateway[@]}"
check "today's command writes a page" as ann provision page.bin --gateway "${address[ann]}" "${provision[@]}"
# The bytes from 96 on are free for later releases.
check "which has the same fields" cmp --bytes 96 page.bin sensor/page.bin
check "Ann knows her guest before it wakes up" until_true has_guest ann
check "she takes a command for it" as ann send "$(sensor address)" close --no-wait
check "the sensor wakes up, and gets its proof" wakes_into woke "after the upgrade" || finish
check "Ann has the readings from its flash" is "$(as ann --json listen --count 3 | jq -r .text | sort | paste -sd,)" \
    "after the upgrade,not delivered yet,not heard either"
grep -qFx "command close" woke || check "the command arrives" until_true gets_command close
check "and is proven" until_true has_all_proofs ann
check "the page leads to Ann over UDP too" sensor udp "over UDP"
