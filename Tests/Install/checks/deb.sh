#!/bin/bash
# A new installation: the example, the systemd driver, limits and usage.

# limits FOLDER: of a container, its pod, its class and the node.
limits() {
    (cd "$1" && cat memory.{max,swap.max} ../{memory.max,cpu.max,cpu.weight} ../../{.,..}/cpu.weight) | xargs
}

# node_uses PATTERN: of its millicores.
node_uses() {
    local table
    table=$(kubectl top node) && echo "$table" && grep -qE " ${1}m .* [1-9][0-9]*Mi " <<<"$table"
}

# The kernel counts a node's CPU time in ticks, and an idle node may have none in a short window.
check_node_usage() {
    node_uses '[0-9]+'
    systemd-run --unit busy sha256sum /dev/zero
    eventually node_uses '([5-9][0-9]|10[0-9])[0-9]'
    systemctl stop busy
}

check_limits() {
    step "a pod's limits are systemd's, and outlast a reload"
    start_pod limited
    local folder before
    folder=$(cgroup_of limited)
    [[ $folder == *-burstable-pod*.slice/cri-containerd-*.scope ]]
    local wanted="67108864 0 67108864 150000 100000 20 20 $(($(nproc) * 100))"
    expect "$wanted" limits "$folder"
    before=$(containers)
    systemctl daemon-reload
    expect "$wanted" limits "$folder"
    eventually grep -qx 1 "$folder/memory.oom.group"
    step "resize it"
    kubectl patch pod limited --subresource resize \
        -p '{"spec": {"containers": [{"name": "main", "resources": {"limits": {"memory": "128Mi"}}}]}}'
    eventually grep -qx 134217728 "$folder/../memory.max"
    step "the agent restores what systemd clears"
    systemctl set-property --runtime "${folder##*/}" MemoryLow=1M
    eventually grep -qx 1 "$folder/memory.oom.group"
    step "restart the service"
    systemctl restart martlet-server
    eventually is_ready
    step "kubectl top"
    eventually kubectl top pod limited
    check_node_usage
    expect "${wanted//67108864/134217728}" limits "$folder"
    expect "$before" containers
    kubectl delete pod limited
    eventually test ! -e "${folder%/*}"
}

check_oom() {
    step "an OOM kill at the start takes the whole container"
    local end='jsonpath={.status.containerStatuses[0].state.terminated'
    kubectl create -f pods.yaml -l app=greedy
    kubectl wait --for="$end.reason}" --timeout=15m pod/greedy
    expect 1 kubectl logs greedy
    expect '137 OOMKilled' kubectl get pod greedy -o "${end}['exitCode', 'reason']}"
    kubectl delete pod greedy
}

check() {
    start_service martlet_*.deb
    check_limits
    check_oom
    step "run the application"
    martlet apply -f two-tier.yaml
    eventually answers 192.0.2.1
    martlet check
    remove_service
}
