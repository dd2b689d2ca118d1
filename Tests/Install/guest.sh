#!/bin/bash
# What tools/testing/try-packages runs as root at each boot of its Debian 13 guest: the checks in /job/queue.
#
# A check is a file in checks/ with a function `check`, which runs in /job, may use the functions
# below, and leaves no cluster or package behind. If it also has `prepare PACKAGES JOB`, that runs on
# the host first, in the repository, and puts what the check needs into the folder JOB.
set -euo pipefail
cd /job
export HOME=/root SYSTEMD_PAGER=cat PATH=$PATH:/job/bin

finish() {
    local status=$?
    if [ "$status" -ne 0 ]; then
        journalctl -n 20 -u martlet-server --no-pager
        podman logs --tail 20 martlet || true
        find /var/lib/{martlet,containers/storage/volumes,docker/volumes} /home /root \
            \( -name agent.log -o -name network.log \) -exec tail -n 15 {} + || true
    fi
    echo "guest exit status $status"
    poweroff -ff
}
trap finish EXIT
set -E
trap 'echo "failed at ${BASH_SOURCE[0]}:$LINENO: $BASH_COMMAND" >&2' ERR

step() { echo "[$SECONDS s] $*"; }

# eventually COMMAND...: emulation is slow.
eventually() {
    local end=$((SECONDS + 900))
    until "$@"; do
        ((SECONDS < end)) || { echo "gave up: $*"; return 1; }
        sleep 8
    done
}

answers() {
    [ "$(curl -s -m 20 -H 'Host: localhost' "http://$1/")" = 'The backend says: Hello from Martlet.' ]
}

# api KUBECONFIG PATH
api() {
    local name
    for name in certificate-authority client-certificate client-key; do
        sed -n "s/^.*$name-data: *//p" "$1" | head -n 1 | base64 -d >"$name"
    done
    curl -fsS --cacert certificate-authority --cert client-certificate --key client-key \
        "$(sed -n 's/^ *server: *//p' "$1" | head -n 1 | tr -d '"')$2"
}

# expect TEXT COMMAND...: the command prints exactly that.
expect() {
    local found
    found=$("${@:2}")
    [ "$found" = "$1" ] || { echo "${*:2}: expected '$1', found '$found'"; return 1; }
}

# Whether the present run of the service has said so.
is_ready() {
    journalctl "_SYSTEMD_INVOCATION_ID=$(systemctl show -P InvocationID martlet-server)" |
        grep ' ready: ' >/dev/null
}

# start_service PACKAGE: as the guide to installing says.
start_service() {
    dpkg -i "$1"
    echo 'cluster-init: true' >>/etc/martlet/config.yaml
    # Emulation is slow.
    sed -i 's/\(shutdown-grace-period=\).*/\14m/' /etc/martlet/config.yaml
    systemctl enable --now martlet-server
    eventually is_ready
    export KUBECONFIG=/var/lib/martlet/kubeconfig
    eventually api $KUBECONFIG /api/v1/namespaces/default/serviceaccounts/default >/dev/null
}

remove_service() {
    step "remove the package"
    systemctl stop martlet-server
    martlet reset --delete-data
    dpkg --purge martlet
    [ ! -e /etc/martlet/config.yaml ]
    expect '' find /sys/fs/cgroup /run/systemd -maxdepth 2 -name 'martlet[_-]*' -type d
}

# start_pod NAME: runs the pod of that name in pods.yaml.
start_pod() {
    kubectl create -f pods.yaml -l "app=$1"
    kubectl wait --for=condition=Ready --timeout=15m "pod/$1"
}

# sql QUERY: asks the StatefulSet db of pods.yaml.
sql() { kubectl exec db-0 -- psql -Atc "$1"; }

await_database() {
    kubectl wait '--for=jsonpath={.status.readyReplicas}=1' --timeout=15m statefulset/db
    eventually sql 'select 1'
}

# cgroup_of POD: the folder of its first container.
cgroup_of() {
    local id
    id=$(kubectl get pod "$1" -o 'jsonpath={.status.containerStatuses[0].containerID}')
    find /sys/fs/cgroup/martlet* -name "*${id##*/}*" | grep .
}

# Every pod with its containers and restarts.
containers() {
    kubectl get pods -o 'jsonpath={..uid} {..containerID} {..restartCount} {..running}'
}

# reboot_into FUNCTION COMMAND...: the command reboots, and the check goes on with that function.
reboot_into() {
    sed -i "1s/ .*/ $1/" queue
    echo "guest reboots"
    "${@:2}"
    sleep 900
    return 1
}

[ "$(stat -f -c %T /sys/fs/cgroup)" = cgroup2fs ]
while read -r name entry <queue; do
    step "$name: $entry"
    # shellcheck disable=SC1090
    (source "checks/$name.sh"; "$entry")
    sed -i 1d queue
done
step "done"
