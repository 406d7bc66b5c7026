# Emulates machines as network namespaces on an isolated switch. Sourced by bash, from the root of the repository.
# Machine N has the name machineN and the address 10.77.0.N. The script's own requests come from the switch, 10.77.0.254.
work=$(mktemp -d)
net=ht-${work##*.}
machines=()

# The cleanup functions of the platforms. They run first when the script exits.
cleanups=()

say() { printf '%s  %s\n' "$(date +%T)" "$*"; }
fail() {
    printf 'FAILED: %s\n' "$*" >&2
    exit 1
}

# until_ok SECONDS WHAT COMMAND…: waits until a command succeeds. If it never does, its last output explains why.
until_ok() {
    local end=$((SECONDS + $1)) what="$2: not within $1 s"
    until "${@:3}" > "$work/attempt" 2>&1; do
        [ $SECONDS -lt $end ] || fail "$what"$'\n'"$(tail -n 30 "$work/attempt")"
        sleep 1
    done
}

require() {
    local program
    for program; do command -v "$program" > /dev/null || fail "the program $program is missing"; done
}

outside() { ip netns exec "$net" "$@"; }
cut_off() { ip -n "$net" link set "port$1" down; }
reconnect() { ip -n "$net" link set "port$1" up; }

start_machines() {
    local n
    ip netns add "$net"
    ip -n "$net" link set lo up
    ip -n "$net" link add switch type bridge
    ip -n "$net" addr add 10.77.0.254/24 dev switch
    ip -n "$net" link set switch up
    for n in $(seq "$1"); do
        machines+=("$n")
        mkdir "$work/$n"
        ip netns add "$net$n"
        ip -n "$net$n" link set lo up
        ip link add eth0 netns "$net$n" type veth peer name "port$n" netns "$net"
        ip -n "$net$n" addr add "10.77.0.$n/24" dev eth0
        ip -n "$net$n" link set eth0 up
        ip -n "$net" link set "port$n" master switch up
    done
}

# Stops everything that the script has started. Keeps the logs after a failure.
clean() {
    local status=$? cleanup n
    set +e
    trap '' INT TERM HUP
    say "clean up"
    exec 3>&2 2> /dev/null
    for cleanup in "${cleanups[@]}"; do "$cleanup"; done
    kill -9 $(jobs -p)
    for n in "${machines[@]}" ""; do
        ip netns pids "$net$n" | xargs -r kill -9
        ip netns del "$net$n"
    done
    grep -o "$work[^ ]*" /proc/mounts | sort -r | xargs -r umount -l
    if [ "$status" -ne 0 ] && [ -d "$work/logs" ]; then
        mv "$work/logs" "$work-logs"
        echo "The logs are in $work-logs" >&3
    fi
    rm -rf --one-file-system "$work"
}
trap clean EXIT
trap 'exit 130' INT TERM HUP

[ "$(id -u)" -eq 0 ] || fail "start it as root: it creates network namespaces"
require ip curl
mkdir "$work/logs"
