# Builds a swarm on the machines, with machine1 as its manager. Sourced by bash, after machines.sh.

# on N ARGUMENT…: runs Docker's client for a machine.
on() { docker -H "unix://$work/$1/docker.sock" "${@:2}"; }

start_engine() {
    local n=$1
    : > "$work/$n/resolv.conf"
    nsenter "--net=/run/netns/$net$n" unshare --uts --mount --propagation slave bash -c "
        hostname machine$n
        mount --bind '$work/$n/resolv.conf' /etc/resolv.conf
        exec dockerd --data-root '$work/$n/data' --exec-root '$work/$n/exec' -H 'unix://$work/$n/docker.sock' --pidfile '$work/$n/pid' \
            --storage-driver overlay2 --bip 172.20.$n.1/24 --default-address-pool base=172.2$n.0.0/16,size=24" \
        > "$work/logs/dockerd$n" 2>&1 &
}

stop_engines() {
    local n engines=()
    for n in "${machines[@]}"; do
        on "$n" ps -q | xargs -r timeout 30 docker -H "unix://$work/$n/docker.sock" kill > /dev/null
        engines+=("$(cat "$work/$n/pid")")
    done
    kill "${engines[@]}"
    for n in "${engines[@]}"; do timeout 60 tail --pid "$n" -f /dev/null; done
}

# start_swarm IMAGES: starts an engine on each machine, and loads an archive of images into it.
start_swarm() {
    local n token
    if ! command -v dockerd > /dev/null; then
        RUNLEVEL=1 apt-get install -y --no-install-recommends docker.io iptables > "$work/logs/apt" 2>&1 \
            || fail "docker.io cannot be installed"
    fi

    cleanups+=(stop_engines)
    for n in "${machines[@]}"; do start_engine "$n"; done
    for n in "${machines[@]}"; do
        until_ok 60 "the engine of machine$n" on "$n" version
        on "$n" load -i "$1" > /dev/null
    done

    on 1 swarm init --advertise-addr 10.77.0.1 > /dev/null
    token=$(on 1 swarm join-token -q worker)
    for n in "${machines[@]:1}"; do on "$n" swarm join --token "$token" 10.77.0.1:2377 > /dev/null; done
}

# deploy FILE STACK
deploy() { on 1 stack deploy --resolve-image never -c "$1" "$2" > "$work/deploy" 2>&1 || fail "$1 is refused: $(cat "$work/deploy")"; }

# task_on N SERVICE: prints the id of the service's container on a machine.
task_on() { on "$1" ps -q -f "label=com.docker.swarm.service.name=$2" | grep -m 1 .; }

# are_updated SINCE SERVICE…: whether each service has completed an update that started at or after SINCE.
are_updated() {
    on 1 service inspect -f '{{.UpdateStatus.State}} {{.UpdateStatus.StartedAt.Unix}}' "${@:2}" \
        | awk -v since="$1" -v count=$(($# - 1)) '{ print } $1 == "completed" && $2 >= since { done++ } END { exit done != count }'
}

# replace_volumes SERVICE: replaces each task with one that has a new, empty volume at /data, by the service's own rules for updates.
replace_volumes() {
    local since=$EPOCHSECONDS
    on 1 service update --detach --no-resolve-image --mount-add "type=volume,source=$1-$since,target=/data" "$1" > /dev/null
    until_ok 600 "new volumes for $1" are_updated "$since" "$1"
    [ "$(on 1 service inspect -f '{{range .Spec.TaskTemplate.ContainerSpec.Mounts}}{{.Source}}{{end}}' "$1")" = "$1-$since" ] \
        || fail "$1 has its old volumes"
}
