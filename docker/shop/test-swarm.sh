#!/usr/bin/env bash
# Tests stack.yml on a swarm of four Docker engines on this machine. Needs root, the .NET SDK and Node.js.
# Installs Docker if there is none.
set -euo pipefail
cd "$(dirname "$0")/../.."
source docker/testbed/machines.sh
source docker/testbed/images.sh
source docker/testbed/swarm.sh
source docker/testbed/rooms.sh
source docker/shop/trial.sh

# The first seed node is the one that could form a second cluster, so the faults hit its machine. The manager has to stay reachable.
export SHOP_IMAGE=shop:test SEED1=machine3 SEED2=machine2 SEED3=machine1 SECRETS=$secrets SECRETS_VERSION=1

shop_addresses() { printf 'http://10.77.0.%s:8080\n' "${machines[@]}"; }
container_logs() { echo "$work"/*/data/containers/*/*-json.log; }
in_a_node() { on 1 exec "$(task_on 1 shop_node)" "$@"; }
has_no_task() { ! task_on "$1" shop_node; }

update() {
    local since=$EPOCHSECONDS n
    for n in "${machines[@]}"; do on "$n" tag shop:test shop:next; done
    SHOP_IMAGE=shop:next
    deploy docker/shop/stack.yml shop
    until_ok 400 "the update" are_updated "$since" shop_node shop_warehouse
}

scale() {
    local n
    for n in "${machines[@]}"; do
        on 1 node update --label-add "shop=$([ "$n" -le "$1" ] && echo true || echo false)" "machine$n" > /dev/null
    done
}

kill_a_node() { on 3 kill "$(task_on 3 shop_node)" > /dev/null; }

drain_a_machine() {
    on 1 node update --availability drain machine2 > /dev/null
    until_ok 90 "the end of the task on machine2" has_no_task 2
    on 2 container prune -f > /dev/null
    until_ok 30 "the deletion of its volume" on 2 volume rm shop_data
    note volume-lost shop-machine2
    on 1 node update --availability active machine2 > /dev/null
}

cut_off_a_machine() {
    note cut shop-machine3
    cut_off 3
    sleep "$1"
    reconnect 3
    note healed shop-machine3
}

replace_all() { replace_volumes shop_node; }

apply_secrets() {
    local since=$EPOCHSECONDS
    SECRETS_VERSION=$((SECRETS_VERSION + 1))
    deploy docker/shop/stack.yml shop
    until_ok 400 "version $SECRETS_VERSION of the secrets" are_updated "$since" shop_node shop_warehouse
}

say "make the images"
make_images
build_judge

say "start four engines"
start_machines 4
start_swarm "$work/images.tar"
scale 3
deploy docker/shop/stack.yml shop
run_trial
say "passed"
