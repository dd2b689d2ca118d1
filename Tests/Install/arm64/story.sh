#!/bin/bash
# The README's story with pages of 4 KiB and of 16 KiB. Each data directory also runs with the other size.

# An amd64 host wrote this release's sample.
prepare() { tar -xf Tests/Releases/0.6.tar.xz --one-top-level="$2/amd64"; }

has_said_ready() {
    systemctl -q is-active story || { cat up.log; exit 1; }
    grep '^ready: ' up.log
}

# up DATA-DIRECTORY [FLAG...]
up() {
    step "martlet up --data-dir $*, with pages of $(getconf PAGESIZE) bytes"
    rm -f up.log
    systemd-run -q -u story -d -p Delegate=yes -p KillMode=mixed -p "StandardOutput=file:$PWD/up.log" \
        martlet up --runtime containerd --nodes 2 --data-dir "$@"
    eventually has_said_ready
    export KUBECONFIG=$PWD/$1/kubeconfig
}

# down DATA-DIRECTORY PAGE-BYTES: stops the cluster, whose files are sound and have such pages.
down() {
    local replica
    systemctl stop story
    for replica in "$1"/replica-[0-9]; do
        martlet-dump "$replica" verify
        expect "$2" page_bytes "$replica/keyspace/data.mdb"
    done
}

page_bytes() { od -An -j40 -N4 -tu4 "$1" | xargs; }

has_new_process() { [ "$(cat "$1")" != "$2" ] && kill -0 "$(cat "$1")"; }

# tell_story DATA-DIRECTORY
tell_story() {
    local time process
    api "$KUBECONFIG" /version | grep -F '"linux/arm64"'
    expect 'arm64 arm64' kubectl get nodes -o 'jsonpath={..nodeInfo.architecture}'
    step "run the application"
    kubectl apply -f two-tier.yaml
    eventually answers 127.0.0.1:8080
    expect aarch64 kubectl exec deployment/backend -- uname -m
    step "undo a mistake"
    time=$(date -u +%FT%T.%3NZ)
    kubectl delete -f two-tier.yaml
    martlet changes -n default
    martlet undo -n default --to "$time" --yes
    kubectl rollout status --timeout=15m deployment/frontend
    eventually answers 127.0.0.1:8080
    step "kill a replica"
    process=$(cat "$1/replica-1.pid")
    kill -9 "$process"
    eventually kubectl --context martlet-2 create configmap "written-in-$1"
    eventually has_new_process "$1/replica-1.pid" "$process"
    eventually kubectl get configmap "written-in-$1"
    martlet backup save "$1.backup" --with-volumes --data-dir "$1"
}

# reopen DATA-DIRECTORY: what was written with the other page size is there, and the pods run again.
reopen() {
    up "$1"
    kubectl get configmap "written-in-$1"
    eventually answers 127.0.0.1:8080
    kubectl create configmap "moved-$1"
}

check() {
    dpkg -i martlet_*.deb
    step "read what amd64 wrote"
    martlet-dump amd64/cluster/replica-1 verify
    martlet store snapshot restore amd64/backup.snapshot --data-dir from-amd64 --replicas 1
    martlet-dump from-amd64/replica-1 keys greeting | grep greeting
    expect 4096 getconf PAGESIZE
    up small
    tell_story small
    down small 4096
    echo "guest wants kernel arm64-16k"
    reboot_into with_large_pages systemctl reboot
}

with_large_pages() {
    expect 16384 getconf PAGESIZE
    reopen small
    down small 4096
    up large --restore small.backup
    kubectl get configmap written-in-small
    tell_story large
    down large 16384
    reboot_into with_small_pages systemctl reboot
}

with_small_pages() {
    expect 4096 getconf PAGESIZE
    reopen large
    down large 16384
    dpkg --purge martlet
}
