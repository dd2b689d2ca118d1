#!/bin/bash
# What tools/try-packages runs as root in its Debian 13 guest. The arguments choose among the checks.
set -euo pipefail
cd /job

finish() {
    local status=$?
    if [ "$status" -ne 0 ]; then
        journalctl -n 20 -u martlet-server --no-pager
        podman logs --tail 20 martlet || true
        find /var/lib/martlet /var/lib/containers/storage/volumes \( -name agent.log -o -name network.log \) \
            -exec tail -n 15 {} + || true
    fi
    echo "guest exit status $status"
}
trap finish EXIT

step() { echo "[$SECONDS s] $*"; }

# eventually COMMAND...: emulation is slow.
eventually() {
    local end=$((SECONDS + 900))
    until "$@"; do
        ((SECONDS < end)) || { echo "gave up: $*"; return 1; }
        sleep 3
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

is_ready() { journalctl -u martlet-server | grep ' ready: ' >/dev/null; }

check_deb() {
    step "install the package"
    dpkg -i martlet_*.deb
    martlet check
    echo 'cluster-init: true' >/etc/martlet/config.yaml
    systemctl enable --now martlet-server
    eventually is_ready
    step "run the application"
    KUBECONFIG=/var/lib/martlet/kubeconfig martlet apply -f two-tier.yaml
    eventually answers 192.0.2.1
    step "remove the package"
    systemctl stop martlet-server
    martlet reset --delete-data
    dpkg -r martlet
}

# count_ready NUMBER
count_ready() {
    [ "$(podman inspect -f '{{.State.Running}}' martlet)" = true ] || exit 1
    [ "$(podman logs martlet | grep -c '^ready: ')" -eq "$1" ]
}

check_image() {
    step "load the image"
    podman load -q -i martlet-*-image-*.tar
    local image
    image=$(podman images --format '{{.Repository}}:{{.Tag}}')
    { podman run --rm --network none "$image" 2>&1 || true; } | grep 'needs --privileged'
    install -d -o 1000 -g 1000 out
    step "run the image"
    podman run -d --name martlet --privileged --memory 2g -v /lib/modules:/lib/modules:ro \
        -v "$PWD/out:/out" -p 127.0.0.1:6443:6443 -p 127.0.0.1:8080:80 "$image"
    eventually count_ready 1
    [ "$(stat -c %u:%a out/martlet.kubeconfig)" = 1000:600 ]
    step "the node has the container's memory"
    api out/martlet.kubeconfig /api/v1/nodes/martlet | grep -E '"memory": ?"(2Gi|2097152Ki)"' >/dev/null
    step "run the application"
    podman exec -i martlet martlet apply -f - <two-tier.yaml
    eventually answers 127.0.0.1:8080
    step "restart the container"
    podman stop -t 60 martlet
    [ "$(podman inspect -f '{{.State.ExitCode}}' martlet)" = 0 ]
    podman start martlet
    eventually count_ready 2
    eventually answers 127.0.0.1:8080
    podman rm -f -t 0 martlet
}

[ "$(stat -f -c %T /sys/fs/cgroup)" = cgroup2fs ]
ip link add eth0 type dummy
ip address add 192.0.2.1/24 dev eth0
ip link set eth0 up
ip route add default dev eth0
: >/etc/resolv.conf
[ $# -gt 0 ] || set -- image deb
for name; do "check_$name"; done
step "done"
