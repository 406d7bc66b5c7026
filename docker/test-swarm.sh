#!/usr/bin/env bash
# Tests docker/stack.yml on a swarm of three Docker engines on this machine. It verifies message delivery, not Docker's status.
# Needs root and Node.js, and installs Docker if there is none. With ONLY=replace, it only replaces the relays and their volumes.
#   sudo docker/test-swarm.sh               builds an image with the .NET SDK
#   sudo docker/test-swarm.sh IMAGE.tar     uses an image from 'docker save hypertoken'
set -euo pipefail
cd "$(dirname "$0")/.."
source docker/testbed/machines.sh
source docker/testbed/images.sh
source docker/testbed/swarm.sh
source docker/testbed/rooms.sh

# Each machine runs a "speaker": a peer outside the stack that broadcasts numbered lines and logs the lines it receives.
start_speaker() {
    local n=$1
    mkfifo "$work/say$n"
    on "$n" run -i --rm --name "speaker$n" --hostname "speaker$n" --network hypertoken_overlay \
        -e "HYPERTOKEN_ADVERTISE=ws://speaker$n:3000/overlay" \
        -v "$SECRETS/network-secret:/secret:ro" "$HYPERTOKEN_IMAGE" peer --join dns://tasks.relay:3000 --secret-file /secret \
        < "$work/say$n" > "$work/logs/heard$n" 2> "$work/logs/errors$n" &
    exec {fifo}> "$work/say$n"
    say_to[n]=$fifo
}
speak() {
    local seconds=$1 end
    end=$((SECONDS + seconds))
    while [ $SECONDS -lt $end ]; do
        lines=$((lines + 1))
        for n in "${machines[@]}"; do echo "line $lines of machine$n" >&"${say_to[n]}"; done
        sleep 0.2
    done
}

# Whether every speaker has received every line of the other speakers once.
all_heard() {
    local n m
    for n in "${machines[@]}"; do
        for m in "${machines[@]}"; do
            [ "$n" = "$m" ] || [ "$(grep -c ": line .* of machine$m$" "$work/logs/heard$n")" -eq "$lines" ] || return 1
        done
    done
}
check() {
    until_ok 60 "$1: somebody lacks lines" all_heard
    for n in "${machines[@]}"; do
        [ -z "$(grep ": line " "$work/logs/heard$n" | sort | uniq -d)" ] || fail "$1: machine$n has heard lines twice"
    done
    say "$1: all three machines have heard all $((lines * 2)) lines of the others, each once"
}

# Queries any relay. An update may move the relays to other machines.
status() {
    local n relay
    for n in "${machines[@]}"; do
        relay=$(task_on "$n" hypertoken_relay) && on "$n" exec "$relay" hypertoken status "$@" && return
    done
    return 1
}
are_peers() {
    [ "$(status --json | grep -o '"peers":[0-9]*' | cut -d: -f2)" -eq "$1" ] || { status; on 1 service ls; false; }
}

# Whether the relays advertise only machine names to their clients, which cannot resolve task names.
names_machines() {
    local n
    for n in "${machines[@]}"; do
        outside curl -sN -m 1 -H 'Connection: Upgrade' -H 'Upgrade: websocket' -H 'Sec-WebSocket-Version: 13' \
            -H "Sec-WebSocket-Key: $(openssl rand -base64 16)" "http://10.77.0.$n:3000/?hypertoken-session=$(openssl rand -hex 16)" || true
    done > "$work/welcomes"
    grep -aq 'ws://machine[1-3]:3000' "$work/welcomes" && ! grep -aq 'ws://hypertoken_relay' "$work/welcomes"
}

# Every task can be dialled, so none may take itself for a peer behind NAT.
check_all_dialable() {
    local n container
    for n in "${machines[@]}"; do
        for container in $(on "$n" ps --all --quiet); do on "$n" logs "$container" || true; done
    done > "$work/logs/containers" 2>&1
    grep -qi "joined" "$work/logs/containers" || fail "$1: the containers' logs cannot be read"
    ! grep "Other peers cannot dial" "$work/logs/containers" || fail "$1: a peer is not dialable"
    say "$1: all peers can be dialled"
}

run_broadcasts() {
    for n in "${machines[@]}"; do start_speaker "$n"; done
    until_ok "$start_wait" "five peers and three speakers" are_peers 8
    status
    until_ok 30 "addresses that clients can reach" names_machines

    speak 5
    check "traffic"

    say "cut machine3 off for 20 s"
    cut_off 3
    speak 20
    reconnect 3
    speak 5
    check "cut and heal"
    check_all_dialable "cut and heal"

    say "update the relays and the peers with a second network secret, under traffic"
    since=$EPOCHSECONDS
    openssl rand -hex 32 >> "$SECRETS/network-secret"
    SECRETS_VERSION=2
    deploy docker/stack.yml hypertoken
    until are_updated "$since" hypertoken_relay hypertoken_peer > /dev/null 2>&1; do
        [ $((EPOCHSECONDS - since)) -lt 400 ] || fail "the update: not within 400 s"
        speak 2
    done
    check "rolling update"

    say "scale the peers to six, and down to one"
    on 1 service scale --detach hypertoken_peer=6 > /dev/null
    until_ok "$start_wait" "eight peers and three speakers" are_peers 11
    speak 3
    on 1 service scale --detach hypertoken_peer=1 > /dev/null
    until_ok "$start_wait" "three peers and three speakers" are_peers 6
    speak 3
    check "scale up and down"
    check_all_dialable "scale up and down"
}

replace_relays() { replace_volumes hypertoken_relay; }

export HYPERTOKEN_IMAGE=hypertoken SECRETS=$work/secrets SECRETS_VERSION=1
docker/make-secrets.sh "$SECRETS"
if [ $# -eq 0 ]; then
    say "make the image"
    make_images
    HYPERTOKEN_IMAGE=hypertoken:test
fi

say "start three engines"
start_machines 3
start_swarm "${1:-$work/images.tar}"

say "deploy two relays and three peers"
deploy docker/stack.yml hypertoken
say_to=()
lines=0
# All containers share this machine, and a peer needs several seconds of CPU time to start.
start_wait=240
until_ok "$start_wait" "five peers" are_peers 5
[ "${ONLY:-}" = replace ] || run_broadcasts

say "replace both relays with new volumes, while pages write to kept rooms"
relays=(http://10.77.0.{1,2,3}:3000)
fill_rooms "${relays[@]}"
while_writing_rooms replace_relays "${relays[@]}"
check_rooms "replace all relays" "${relays[@]}"
say "passed"
