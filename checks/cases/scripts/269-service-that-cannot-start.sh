#!/bin/bash
# `tom service install` should write only units that start. A script that does nothing stands in for systemd.
# shellcheck source=pair.sh
. "$(dirname "$(readlink -f "$0")")/pair.sh"

UNIT=home/.config/systemd/user/tom.service
mkdir bin home
ln -s /bin/true bin/systemctl
ln -s /bin/true bin/loginctl

# install_unit NAME [options]
install_unit() {
  local with_systemd='mount -t tmpfs none /run && mkdir -p /run/systemd/system && exec "$@"'
  HOME=$W/home PATH=$W/bin:$PATH unshare -m sh -c "$with_systemd" - "$TOM" --data "$W/$1" service install "${@:2}"
}
unit_starts() {
  local folder
  folder=$(sed -n 's/^WorkingDirectory=//p' "$UNIT")
  runs_on 1 unit env -C "${folder:-home}" sh -c "exec $(sed -n 's/^ExecStart=//p' "$UNIT")"
}

echo 'a long passphrase' >secret
t ann lock --passphrase-file secret >/dev/null
install_unit ann --listen 127.0.0.1:0 --no-lan --unlock-command "cat $W/secret"
unit_starts || verdict 1 "a sound unit does not start"

rm "$UNIT"
install_unit ann --unlock-command 'cat secret' && verdict 1 "a path is accepted that the service would not find"
start ann --no-lan --unlock-command 'cat secret'
install_unit ann --unlock-command 'echo wrong' && verdict 1 "a wrong unlock command is accepted beside a running node"
install_unit ben --proxy socks5h://127.0.0.1:1080 --tcp && verdict 1 "--proxy is accepted with --tcp"
[ ! -e "$UNIT" ] || verdict 1 "a refused unit was written"
verdict 0 "the sound unit starts, and the others are refused"
