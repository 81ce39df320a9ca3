#!/bin/bash
# Ben clones with the recipe of the manual, which takes no push. His commit should outlive a push and a pull.
# shellcheck source=pair.sh
. "$(dirname "$(readlink -f "$0")")/pair.sh"

export HOME=$W
git config --global user.name Ben
git config --global user.email ben@example.org
git config --global protocol.ext.allow user
git init --quiet project
git -C project commit --quiet --allow-empty --message Start

start_pair
read -ra recipe < <(sed -n 's/.* --as project --allow Ben -- \(.*\) &$/\1/p' "$HERE/../../spec/src/manual/git.md")
serve project "${recipe[@]}"
git clone --quiet "ext::$TOM --data $W/ben connect Ann/project" copy || verdict 2 "no clone"

touch copy/work
git -C copy add work
git -C copy commit --quiet --message Work
git -C copy push 2>/dev/null && verdict 1 "the push counts as done"
git -C copy pull --quiet --rebase || verdict 1 "the pull fails"
test -e copy/work
verdict $? "$(git -C copy status --short --branch)"
