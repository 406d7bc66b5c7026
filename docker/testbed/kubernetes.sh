# Builds a Kubernetes cluster on the machines. The control plane and DNS run in the switch's network namespace. Sourced by bash, after
# machines.sh.
require etcd kube-apiserver kube-controller-manager kube-scheduler kube-proxy kubelet kubectl coredns containerd iptables openssl
require /usr/lib/cni/bridge
cgroup_roots() { awk '$3 ~ /^cgroup/ && $2 ~ "^/sys/fs/cgroup" { print $2 }' /proc/mounts; }
[ -n "$(cgroup_roots)" ] || fail "no control groups are mounted at /sys/fs/cgroup"

control=10.77.0.254
export KUBECONFIG=$work/kubeconfig KUBECACHEDIR=$work/kubectl

kube() { outside kubectl "$@"; }

# run_at_switch PROGRAM ARGUMENT…
run_at_switch() { nsenter "--net=/run/netns/$net" "$@" > "$work/logs/$1" 2>&1 < /dev/null & }

start_control_plane() {
    local token
    token=$(openssl rand -hex 16)
    echo "$token,admin,1,system:masters" > "$work/tokens.csv"
    openssl genrsa -out "$work/accounts.key" 2048 2> /dev/null
    kubectl config set-cluster test --server "https://$control:6443" --certificate-authority "$work/certs/apiserver.crt" > /dev/null
    kubectl config set-credentials admin --token "$token" > /dev/null
    kubectl config set-context test --cluster test --user admin > /dev/null
    kubectl config use-context test > /dev/null

    run_at_switch etcd --data-dir "$work/etcd" --unsafe-no-fsync
    run_at_switch kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir "$work/certs" --advertise-address $control \
        --token-auth-file "$work/tokens.csv" --authorization-mode RBAC --kubelet-preferred-address-types InternalIP \
        --service-account-key-file "$work/accounts.key" --service-account-signing-key-file "$work/accounts.key" \
        --service-account-issuer https://kubernetes.default --service-cluster-ip-range 10.96.0.0/24
    until_ok 120 "the API server" kube get --raw /readyz
    run_at_switch kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 \
        --flex-volume-plugin-dir "$work/plugins" \
        --service-account-private-key-file "$work/accounts.key" --root-ca-file "$work/certs/apiserver.crt"
    run_at_switch kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0

    # Only the script calls services by their address. The options keep kube-proxy from changing kernel-wide settings.
    outside ip route add 10.96.0.0/24 dev switch
    run_at_switch kube-proxy --kubeconfig "$KUBECONFIG" --proxy-mode iptables --hostname-override machine1 --oom-score-adj 0 \
        --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0

    # With these typical TTLs, a pod's new address takes up to 30 s to propagate.
    cat > "$work/Corefile" <<END
.:53 {
  bind $control
  kubernetes cluster.local {
    kubeconfig $KUBECONFIG test
    ttl 30
  }
  cache 30
  ready 127.0.0.1:8181
}
END
    run_at_switch coredns -conf "$work/Corefile"
    until_ok 60 "CoreDNS" outside curl -sf http://127.0.0.1:8181/ready
}

configure_node() {
    local n=$1 other
    mkdir -p "$work/$n"/{cni,lib,log,settings}
    outside ip route add "10.244.$n.0/24" via "10.77.0.$n"
    for other in "${machines[@]}"; do
        [ "$other" = "$n" ] || ip -n "$net$n" route add "10.244.$other.0/24" via "10.77.0.$other"
    done

    cat > "$work/$n/cni/pods.conflist" <<END
{ "cniVersion": "0.4.0", "name": "pods", "plugins": [{ "type": "bridge", "bridge": "pods", "isGateway": true,
  "ipam": { "type": "host-local", "subnet": "10.244.$n.0/24", "routes": [{ "dst": "0.0.0.0/0" }] } }] }
END
    cat > "$work/$n/containerd.toml" <<END
version = 2
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "docker.io/library/pause:test"
  restrict_oom_score_adj = true
  disable_hugetlb_controller = true
  cni = { bin_dir = "/usr/lib/cni", conf_dir = "$work/$n/cni" }
END
    cat > "$work/$n/kubelet.yaml" <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
volumePluginDir: $work/$n/plugins
cgroupDriver: cgroupfs
cgroupRoot: /$net$n
failCgroupV1: false
failSwapOn: false
oomScoreAdj: 0
clusterDNS: [$control]
clusterDomain: cluster.local
resolvConf: ""
containerLogMaxSize: 1Gi
imageGCHighThresholdPercent: 100
evictionHard: { memory.available: 100Mi }
authentication: { anonymous: { enabled: true }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
END
}

# Runs in the namespaces of a machine. The kubelet writes to fixed folders and to kernel-wide settings, so it gets copies.
run_node() {
    local n=$1 images=$2 setting group
    hostname "machine$n"
    mount -t tmpfs tmpfs /run
    mount --bind "$work/$n/lib" /var/lib
    mount --bind "$work/$n/log" /var/log
    for setting in vm/{overcommit_memory,panic_on_oom} kernel/{panic,panic_on_oops,keys/root_maxkeys,keys/root_maxbytes}; do
        [ -e "/proc/sys/$setting" ] || continue
        cat "/proc/sys/$setting" > "$work/$n/settings/${setting##*/}"
        mount --bind "$work/$n/settings/${setting##*/}" "/proc/sys/$setting"
    done
    mount --make-rshared /

    for group in $(cgroup_roots); do mkdir -p "$group/$net$n"; done
    for setting in /sys/fs/cgroup/cpuset/cpuset.{cpus,mems}; do
        [ ! -e "$setting" ] || cat "$setting" > "/sys/fs/cgroup/cpuset/$net$n/${setting##*/}"
    done

    containerd -c "$work/$n/containerd.toml" &
    until ctr -n k8s.io images import "$images"; do sleep 1; done
    exec kubelet --config "$work/$n/kubelet.yaml" --kubeconfig "$KUBECONFIG" --node-ip "10.77.0.$n"
}

# Pods have network namespaces of their own, so their processes are found by their control groups.
stop_pods() {
    local n groups
    for n in "${machines[@]}"; do
        ip netns pids "$net$n" | xargs -r kill -9
        groups=$(cgroup_roots | sed "s|\$|/$net$n|")
        find $groups -name cgroup.procs -exec cat {} + | sort -u | xargs -r kill -9
        for _ in $(seq 50); do
            [ -n "$(ls -d $groups)" ] || break
            find $groups -depth -type d -exec rmdir {} + || sleep 0.2
        done
    done
}

# start_kubernetes IMAGES: starts the cluster, and loads an archive of images on each machine.
start_kubernetes() {
    local n
    cleanups+=(stop_pods)
    start_control_plane
    export work net
    export -f run_node cgroup_roots
    for n in "${machines[@]}"; do
        configure_node "$n"
        nsenter "--net=/run/netns/$net$n" unshare --uts --mount --propagation private bash -c 'run_node "$@"' - "$n" "$1" \
            > "$work/logs/kubelet$n" 2>&1 < /dev/null &
    done

    for n in "${machines[@]}"; do
        until_ok 180 "the kubelet of machine$n" kube wait --for condition=Ready "node/machine$n"
    done

    kube apply -f - > /dev/null <<END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: local, annotations: { storageclass.kubernetes.io/is-default-class: "true" } }
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
END
}

# add_volumes COUNT: adds COUNT volumes to each machine. Unlike hostPath volumes, local volumes get the pod's fsGroup.
add_volumes() {
    local n folder
    for n in "${machines[@]}"; do
        for _ in $(seq "$1"); do
            folder=$(mktemp -d "$work/$n/volume-XXXXXX")
            cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: { generateName: machine$n- }
spec:
  storageClassName: local
  capacity: { storage: 2Gi }
  accessModes: [ReadWriteOnce]
  local: { path: $folder }
  nodeAffinity:
    required: { nodeSelectorTerms: [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: In, values: [machine$n] }] }] }
END
        done
    done | kube create -f - > /dev/null
}
