#!/usr/bin/env bash
# Tests kubernetes.yaml, and then the manifests in docker/kubernetes, on a four-node Kubernetes cluster on this machine.
# Needs root, the .NET SDK, Node.js, and the programs that README.md names.
set -euo pipefail
cd "$(dirname "$0")/../.."
source docker/testbed/machines.sh
source docker/testbed/images.sh
source docker/testbed/kubernetes.sh
source docker/testbed/rooms.sh
source docker/shop/trial.sh

shop_addresses() { echo "http://$service"; }
container_logs() { echo "$work"/*/log/pods/shop_*/*/*.log; }
in_a_node() { kube exec shop-0 -- "$@"; }
machine_of() { kube get pod "$1" -o 'jsonpath={.spec.nodeName}' | sed 's/machine//'; }
scale() { kube scale statefulset shop --replicas "$1" > /dev/null; }

# use_namespace NAME: creates and selects a namespace that enforces the restricted Pod Security Standard.
use_namespace() {
    kube create namespace "$1" > /dev/null
    kube label namespace "$1" pod-security.kubernetes.io/enforce=restricted > /dev/null
    kube config set-context --current --namespace "$1" > /dev/null
}

write_secret() { kube create secret generic "$1" --from-file "$secrets" --dry-run=client -o yaml | kube apply -f - > /dev/null; }

# apply FILE…: applies manifests with the image tag 'test', because Kubernetes would try to pull 'latest'.
apply() { sed -s -E -e 's/^( +image: [a-z]+)$/\1:test/' -e '$a ---' "$@" | kube apply -f - > /dev/null; }

update() {
    kube rollout restart statefulset/shop deployment/warehouse > /dev/null
    kube rollout status statefulset/shop --timeout 400s > /dev/null
    kube rollout status deployment/warehouse --timeout 120s > /dev/null
}

kill_a_node() {
    local container
    container=$(kube get pod shop-0 -o 'jsonpath={.status.containerStatuses[0].containerID}')
    kill -9 $(find $(cgroup_roots | sed "s|\$|/$net$(machine_of shop-0)|") -path "*/${container##*/}/cgroup.procs" -exec cat {} + | sort -u)
}

# A local volume is bound to its machine. Deleting the volume claim lets the pod start on the spare machine with an empty volume.
drain_a_machine() {
    local machine
    machine=machine$(machine_of shop-1)
    kube drain "$machine" --timeout 120s > /dev/null
    kube delete pvc data-shop-1 --wait=false > /dev/null
    note volume-lost shop-1
    kube delete pod shop-1 --ignore-not-found > /dev/null
    until_ok 180 "shop-1 on another machine" kube wait --for condition=Ready pod/shop-1
    kube uncordon "$machine" > /dev/null
}

cut_off_a_machine() {
    local n
    n=$(machine_of shop-0)
    note cut shop-0
    cut_off "$n"
    sleep "$1"
    reconnect "$n"
    note healed shop-0
}

apply_secrets() {
    write_secret shop
    update
}

volume_of() { kube get pvc "data-$1" -o 'jsonpath={.spec.volumeName}'; }

# replace_pods POD…: gives each pod a new volume in turn. Unlike a rolling update, it goes on as soon as a pod is ready.
replace_pods() {
    local pod old
    kube delete events --all > /dev/null
    for pod; do
        old=$(volume_of "$pod")
        kube delete pvc "data-$pod" --wait=false > /dev/null
        kube delete pod "$pod" > /dev/null
        until_ok 300 "$pod with a new volume" kube wait --for condition=Ready "pod/$pod"
        [ "$(volume_of "$pod")" != "$old" ] || fail "$pod has its old volume"

        # The stop hands over too, and would hide a hook that does not work.
        ! kube get events --field-selector "reason=FailedPreStopHook,involvedObject.name=$pod" -o name | grep -q . \
            || fail "$pod was not drained: $(grep -ah 'PreStop hook failed\|lifecycle hook' "$work"/logs/kubelet* | tail -n 3)"
    done
}

replace_all() { replace_pods shop-{0,1,2}; }
replace_relays() { replace_pods relays-{0,1,2} peers-0; }

has_peers() { kube exec relays-0 -- hypertoken status --json | grep "\"peers\":$1,"; }

say "make the images"
make_images
build_judge

say "start Kubernetes on four machines"
start_machines 4
start_kubernetes "$work/images.tar"
add_volumes 12
use_namespace shop
write_secret shop
apply docker/shop/kubernetes.yaml
service=$(kube get service shop -o 'jsonpath={.spec.clusterIP}')
run_trial
kube delete namespace shop > /dev/null

use_namespace hypertoken
write_secret hypertoken
apply docker/kubernetes/*.yaml
until_ok 300 "seven peers and three relays" has_peers 10
kube delete pod relays-0 > /dev/null
until_ok 120 "the relay with the key on its volume" has_peers 10
say "docker/kubernetes: seven peers and three relays have found each other"

relay=http://$(kube get service relay -o 'jsonpath={.spec.clusterIP}')
until_ok 120 "three ready relays" kube wait --for condition=Ready pod/relays-{0,1,2}
fill_rooms "$relay"
while_writing_rooms replace_relays "$relay"
check_rooms "replace all relays" "$relay"
say "passed"
