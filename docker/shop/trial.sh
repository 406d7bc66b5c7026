# Sends orders to a deployed shop during updates, scaling and injected faults. Sourced by bash, after testbed/machines.sh and
# testbed/rooms.sh. With ONLY=replace, it skips all steps but the complete replacement.
# The "judge" is the program that verifies from the logs that every accepted order was billed and recorded.
# The script of a platform defines these functions:
#   shop_addresses        prints the addresses that accept orders
#   container_logs        prints the paths of the log files of the shop's containers
#   in_a_node COMMAND…    runs a command in a node that is never removed
#   update                replaces all containers with a rolling update, and waits until it completes
#   scale COUNT           sets the number of nodes
#   kill_a_node           kills a node's process
#   drain_a_machine       drains a machine, deletes its node's volume, and returns the machine to service
#   cut_off_a_machine SECONDS
#   replace_all           replaces each node with one that has a new, empty volume, and waits until that is done
#   apply_secrets         rolls out the files in $secrets, and waits until the rollout completes
secrets=$work/secrets
docker/make-secrets.sh "$secrets"
mkdir "$work/logs/containers"
: > "$work/logs/orders"

now() { date -u +%FT%T.%6NZ; }

# note EVENT NODE: records an event that the judge cannot see in the container logs.
note() { echo "$(now) $*" >> "$work/logs/events"; }

build_judge() {
    dotnet build tests/HyperToken.Akka.Tests.MultiNode -c Release -v quiet --nologo > "$work/logs/build" \
        || fail "the judge cannot be built: $(tail -n 5 "$work/logs/build")"
}

# Platforms delete a container's log together with the container. A hard link preserves the file.
keep_logs() {
    local file
    while sleep 1; do
        for file in $(container_logs); do
            ln "$file" "$work/logs/containers/$(stat -c %i "$file" 2> /dev/null)" 2> /dev/null || true
        done
    done
}

# Sends orders one at a time, so that the judge knows the sequence in which each node accepted them.
send_orders() {
    local address began answer
    while sleep 0.2; do
        for address in $(shop_addresses); do
            began=$(now)
            answer=$(outside curl -sf --connect-timeout 0.3 -m 5 -X POST "$address/orders/Tea?customer=customer-$((RANDOM % 5))") \
                && echo "$began $answer" >> "$work/logs/orders"
        done
    done
}

# has_members COUNT: whether the cluster has COUNT members, and all are up and reachable.
has_members() {
    in_a_node hypertoken inspect 127.0.0.1:9100 cluster --json | tr -d ' ' | tee "$work/members"
    grep -q '"unreachable":0' "$work/members" &&
        [ "$(grep -o '"status":"[a-z]*"' "$work/members" | sort | uniq -c | xargs)" = "$1 status:up" ]
}

has_all_copies() {
    in_a_node hypertoken status | tee "$work/status"
    grep -qE '^orders +durable +[^,]+,[^,]+,[^,]+ 0$' "$work/status"
}

count_joins() { cat "$work/logs/containers"/* | grep -c 'has joined the cluster'; }
has_more_joins() { [ "$(count_joins)" -gt "$1" ]; }

# with_restart FAULT…: causes a fault that ends a node's process, and waits until another process has joined.
with_restart() {
    local before
    before=$(count_joins)
    "$@"
    until_ok 300 "$1: a new process that joins" has_more_joins "$before"
}

# take_orders NODES LINE: whether NODES different nodes have accepted an order after line LINE of the order log.
take_orders() { [ "$(tail -n "+$(($2 + 1))" "$work/logs/orders" | grep -o '"takenBy":"[^"]*"' | sort -u | wc -l)" -eq "$1" ]; }

# Whether a page receives an order that the warehouse has packed. curl prints the WebSocket frames as they arrive.
page_hears_the_warehouse() {
    local key
    key=$(openssl rand -base64 16)
    outside curl -sN -m 4 -o "$work/page" -H 'Connection: Upgrade' -H 'Upgrade: websocket' -H 'Sec-WebSocket-Version: 13' \
        -H "Sec-WebSocket-Key: $key" "$(shop_addresses | head -n 1)/relay" || true
    grep -a '"isPacked":true' "$work/page" && rm "$work/page"
}

judge() {
    dotnet tests/HyperToken.Akka.Tests.MultiNode/bin/Release/net11.0/HyperToken.Akka.Tests.MultiNode.dll --judge-shop "$work/logs" "$1"
}

# check STEP [NODES]: waits until the cluster is complete, and until every order that was accepted by then is billed and recorded.
check() {
    until_ok 300 "$1: a cluster of ${2:-3} nodes" has_members "${2:-3}"
    until_ok 120 "$1: each node takes orders" take_orders "${2:-3}" "$(wc -l < "$work/logs/orders")"
    until_ok 120 "$1: a page hears the warehouse" page_hears_the_warehouse
    until_ok 120 "$1: three replicas have the orders" has_all_copies
    until_ok 120 "$1: the judge is content" judge "$(now)"
    say "$1: $(cat "$work/attempt")"
}

# Rotates the network secret in the three steps of docs/recipes/secure.md.
change_secret() {
    local old new lines
    old=$(cat "$secrets/network-secret")
    new=$(openssl rand -hex 32)
    for lines in "$old $new" "$new $old" "$new"; do
        printf '%s\n' $lines > "$secrets/network-secret"
        apply_secrets
    done
}

# ask_shop METHOD PATH: sends a request to the first node that accepts it.
ask_shop() {
    local address
    for address in $(shop_addresses); do outside curl -sf -m 20 -X "$1" "$address$2" && return; done
    return 1
}

# Honey has no price yet, so these orders are parked. With 1,000 of them billing stalls, and later orders wait on the volumes too.
# The customers' names give each order 4 KB.
build_backlog() {
    local n padding
    padding=$(openssl rand -hex 2000)
    for n in $(seq "$1"); do
        ask_shop POST "/orders/Honey?customer=$n-$padding" || fail "order $n of the backlog is refused"
        echo
    done > "$work/logs/backlog"
}

# A retry may reach a node before the price does, so the caller repeats this.
bill_backlog() {
    ask_shop PUT '/prices/Honey?amount=5' && ask_shop POST /billing/retry && are_billed "$work/logs/backlog"
}

ids_in() { grep -oE '[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}' "$@" | sort -u; }
billed_ids() { cat "$work/logs/containers"/* | grep -a ' bills ' | ids_in; }

# are_billed FILE: whether each order in the file has a bill. Unlike the judge, it excuses nothing.
are_billed() { ! comm -23 <(ids_in "$1") <(billed_ids) | grep .; }

partings() { grep -ah 'This node stops' "$work/logs/containers"/* | sort; }

replace_everything() {
    local backlog=1000 before began relays
    mapfile -t relays < <(shop_addresses | sed 's|$|/relay|')
    build_backlog "$backlog"
    fill_rooms "${relays[@]}"
    [ -z "$(comm -12 <(ids_in "$work/logs/backlog") <(billed_ids))" ] || fail "the backlog was billed before the replacement"

    before=$(wc -l < "$work/logs/orders")
    began=$SECONDS
    partings > "$work/partings" || true
    while_writing_rooms replace_all "${relays[@]}"
    cp "$work/logs/orders" "$work/accepted"
    say "replace all nodes: $((SECONDS - began)) s, in which $(($(wc -l < "$work/accepted") - before)) orders were accepted"

    until_ok 300 "a bill for each order of the backlog" bill_backlog
    until_ok 120 "a bill for each accepted order" are_billed "$work/accepted"
    check "replace all nodes"
    say "replace all nodes: all $(wc -l < "$work/accepted") orders and the backlog of $(ids_in "$work/logs/backlog" | wc -l) are billed"
    check_rooms "replace all nodes" "${relays[@]}"
    ! comm -13 "$work/partings" <(partings) | grep . || fail "a node has stopped before it had handed everything over"
}

run_faults() {
    update
    check "update"

    scale 4
    check "scale up" 4
    scale 3
    check "scale down"

    with_restart kill_a_node
    check "kill a node"

    with_restart drain_a_machine
    check "drain a machine, and lose its volume"

    cut_off_a_machine 10
    check "cut a machine off for 10 s"

    with_restart cut_off_a_machine 60
    check "cut a machine off until its node is downed"

    change_secret
    check "change the secret"
}

run_trial() {
    local helpers
    keep_logs &
    helpers=$!
    until_ok 300 "a cluster of 3 nodes" has_members 3
    send_orders &
    helpers+=" $!"
    check "deploy"
    in_a_node hypertoken status

    [ "${ONLY:-}" = replace ] || run_faults
    replace_everything
    kill $helpers
}
