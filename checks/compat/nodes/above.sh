# shellcheck shell=bash
# Mixes two releases above messages, each way: files, a group, a topic, a port and a stream.
. "$ROOT/checks/compat/common/interop.sh"

says() { as "${@:2}" | grep -F -- "$1"; }
behind() { "${binary[$2]}" --data "$work/$2" "${@:3}" >"$work/$1.got" 2>/dev/null & pid[$1]=$!; }
published() { as "$1" pub "news-$1" rain && sleep .5 && grep -q rain "$work/sub.got"; }
fetched() { printf 'GET /folder/note HTTP/1.0\r\n\r\n' | says "a note" "$1" connect "${address[$2]}/web"; }

mkdir -p "$work/folder/below"
echo "a note" >"$work/folder/note"
head -c 5M /dev/urandom >"$work/folder/below/Zoë's film"
python3 -m http.server --bind 127.0.0.1 --directory "$work" 7000 >/dev/null 2>&1 &
pid[http]=$!
run old old --listen 127.0.0.1:5001
run new new --listen 127.0.0.1:5002 --seed "${peer[old]}"
for pair in "old new" "new old"; do
    read -r a b <<<"$pair"
    mkdir "$work/in-$b"
    check "$a offers a folder" as "$a" send "${address[$b]}" --file "$work/folder" --no-wait
    check "$b fetches it" as "$b" get "${address[$a]}" --into "$work/in-$b"
    check "it is whole" diff -r "$work/folder" "$work/in-$b/folder"
    check "$a makes a group" as "$a" group create "club-$a"
    check "and invites $b" as "$a" group invite "club-$a" "${address[$b]}"
    check "who accepts" until_true as "$b" group accept "club-$a"
    check "and posts" until_true as "$b" group post "club-$a" hello
    check "$a reads it" says hello "$a" group read "club-$a"
    check "$a posts a file" as "$a" group post "club-$a" --file "$work/folder/note" --wait "$PATIENCE"
    check "$b sees it" says note "$b" group read "club-$a"
    behind sub "$b" sub "news-$a"
    check "$a publishes to $b" until_true published "$a"
    check "$b opens a port" as "$b" port org.example.chat --allow "${address[$a]}"
    check "$a writes to it" as "$a" send "${address[$b]}" hi --port org.example.chat --wait "$PATIENCE"
    check "$b reads there" says hi "$b" listen --port org.example.chat --count 1
    behind expose "$a" expose 7000 --as web --allow "${address[$b]}"
    check "$b reaches a server through $a" until_true fetched "$b" "$a"
    stop sub
    stop expose
done
