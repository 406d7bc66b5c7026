#!/usr/bin/env bash
# Starts a peer in a cluster and a relay outside it, both on loopback, and tries every command with the pbm that is installed.
#   tests/pbm/try-commands.sh PROGRAM   PROGRAM is a hypertoken that was built with -p:PetabridgeCmd=true
set -uo pipefail
program=${1:?name a hypertoken that was built with -p:PetabridgeCmd=true}
command -v pbm > /dev/null || { echo "pbm is not installed: dotnet tool install --global pbm" >&2; exit 2; }
logs=$(mktemp -d)
trap 'kill $(jobs -p) 2> /dev/null; wait; rm -rf "$logs"' EXIT
failures=0

# Reports whether a command succeeds: check TITLE COMMAND...
check() {
    : > "$logs/answer"
    if "${@:2}"; then
        echo "ok      $1"
    else
        echo "FAILED  $1"
        cat "$logs/answer"
        failures=$((failures + 1))
        return 1
    fi
}

give_up() {
    tail -n 20 "$logs"/*.log
    exit 1
}

eventually() {
    local end=$((SECONDS + 120))
    until "$@"; do
        [ "$SECONDS" -lt "$end" ] || return 1
        sleep 0.2
    done
}

not() { ! "$@"; }
runs() { kill -0 "$1" 2> /dev/null; }
is_open() { (: <> "/dev/tcp/${1%:*}/${1##*:}") 2> /dev/null; }
has_printed() { grep -qs -- "$2" "$logs/$1.log"; }
field() { sed -nE "s/.*\"event\":\"$2\".*\"$3\":\"([^\"]+)\".*/\1/p" "$logs/$1.log"; }
is_starting() { runs "$2" && ! has_printed "$1" '"event":"pbm"'; }

# Starts a process, and waits for its port: starts VERB OPTION...
starts() {
    "$program" "$@" --listen 127.0.0.1:0 --pbm 127.0.0.1:0 --json < /dev/null > "$logs/$1.log" 2>&1 &
    eventually not is_starting "$1" $! && runs $! && eventually is_open "$(field "$1" pbm address)"
}

# Looks for a pattern in pbm's answer: answers PATTERN ADDRESS WORD...
answers() {
    pbm "${@:2}" > "$logs/answer" 2>&1
    grep -qiE -- "$1" "$logs/answer"
}

try() { check "${*:3}" answers "$@"; }

# The process may end before pbm has its answer, so only the exit code counts: ends PID ADDRESS WORD...
ends() {
    pbm "${@:2}" > "$logs/answer" 2>&1
    eventually not runs "$1" && wait "$1"
}

# Below the ports that the system gives out, and those that the other tests pick.
node=127.0.0.1:$((7100 + RANDOM % 800))
echo 'hypertoken.cmd.allow-changes = on' > "$logs/changes.conf"
check "relay --pbm" starts relay --open --config "$logs/changes.conf" || give_up
relay_pid=$! relay=$(field relay pbm address)
check "peer --pbm --cluster" starts peer --join "$(field relay ready address)" --cluster "$node" --subscription billing \
    --config "$logs/changes.conf" || give_up
peer_pid=$! peer=$(field peer pbm address) id=$(field peer ready id)
check "the peer joins the relay" eventually has_printed peer '"event":"joined"' || give_up

# Only Linux answers at every loopback address.
[ "$(uname)" != Linux ] || check "the port is closed at other addresses" not is_open "127.0.0.2:${relay##*:}"

try 'running +1' "$peer" hypertoken peers
try "id +$id" "$peer" hypertoken status -p "${id:0:4}"
try 'no peer has an id' "$peer" hypertoken status -p xyz
try 'nodes: [12]' "$peer" hypertoken network
try 'slowest path' "$peer" hypertoken trace
try 'entries: 1' "$peer" hypertoken table
try 'links: 1' "$peer" hypertoken links
try 'supernodes:' "$relay" hypertoken roles
try 'counters:' "$relay" hypertoken stats
check "hypertoken log" eventually answers 'billing +- +running' "$peer" hypertoken log
try 'billing +named' "$peer" hypertoken subscriptions
try 'messages: 0' "$peer" hypertoken failed -n billing
try 'no failed message' "$peer" hypertoken show -n billing -i 0
try 'is named' "$relay" hypertoken retry -n nobody -i all
try 'is named' "$relay" hypertoken skip -n nobody -i all
try 'is named' "$relay" hypertoken rewind -n nobody -s 10m
try 'is named' "$relay" hypertoken delete -n nobody
try 'found +yes' "$peer" hypertoken lookup -i "$(field relay ready id)"
try 'reached' "$relay" hypertoken broadcast -t "several words"
check "the whole text arrives" eventually has_printed peer '"text":"several words"'
try 'joined +0' "$peer" hypertoken channels
try 'alone in the channel' "$relay" hypertoken trace -c poker
try 'membersAndCarriers +0' "$relay" hypertoken broadcast -t hello -c poker
try "bans $id for 10 min" "$relay" hypertoken ban -i "${id:0:8}" -d 10m
try 'bans: 1' "$relay" hypertoken bans
try 'has ended its ban' "$relay" hypertoken undo-ban -i "$id"
try 'strategy +naive' "$relay" hypertoken strategy -n naive
check "cluster show" eventually answers "$node.*up" "$peer" cluster show
check "cluster leave" ends "$peer_pid" "$peer" cluster leave
check "hypertoken leave" ends "$relay_pid" "$relay" hypertoken leave

rm "$logs/peer.log"
check "peer --pbm --cluster, with the defaults" starts peer --cluster "$node" || give_up
peer=$(field peer pbm address)
check "changes are off by default" answers 'switched off' "$peer" hypertoken leave
check "so are the cluster commands" answers 'switched off' "$peer" cluster leave
[ "$failures" -eq 0 ] || give_up
