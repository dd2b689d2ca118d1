#!/bin/bash
# A plain user's two clusters, with limits through the cgroups that systemd delegates.

# PostgreSQL, a registry with one image, and the application of test_isolated.
prepare() {
    Tests/Install/copy-postgres "$2/postgres"
    need busybox-static
    cp "$(command -v docker-registry)" "$2/bin"
    PYTHONPATH=Tests/Harness:Tests/EndToEnd/Commands python3 - "$2" <<'END'
import json, pathlib, shutil, sys
from images import Image, Registry
from test_isolated import HOST, application

job = pathlib.Path(sys.argv[1])
registry = Registry()
try:
    registry.push("web:1", Image())
    shutil.copytree(registry.folder / "data", job / "registry")
finally:
    registry.close()
(job / "registry.yml").write_text(json.dumps({
    "version": "0.1", "http": {"addr": "127.0.0.1:5000"},
    "storage": {"filesystem": {"rootdirectory": "/job/registry"}}}))
for name, host in ("one", "localhost"), ("two", HOST):
    (job / f"{name}.yaml").write_text(application(name, f"{host}:5000/web:1"))
END
}

clusters=/home/ada/.local/share/martlet/clusters

# ada COMMAND...: runs it in a new login session of that user.
ada() { runuser -l ada -c "${*@Q}"; }

# starts_with_limits COMMAND...
starts_with_limits() {
    "$@" 2>&1 | tee said
    expect '' sed -n '/not enforced/p' said
}

both_answer() {
    eventually expect one curl -sm 20 http://127.0.0.1:18001
    eventually expect two curl -sm 20 http://127.0.0.1:18002
}

host_network() { nft -s list ruleset && ip -br link && ss -Hltun; }

prepare_guest() {
    dpkg -i martlet_*.deb
    modprobe -a tun br_netfilter
    # The guest has no udev, which does this on other hosts.
    chmod 666 /dev/net/tun
    useradd -m ada
    loginctl enable-linger ada
    systemctl start "user@$(id -u ada)"
    systemd-run -q -u registry /job/bin/docker-registry serve /job/registry.yml
    eventually curl -fs -o /dev/null http://127.0.0.1:5000/v2/
}

check_limit() {
    step "a container that exceeds its memory limit is killed"
    expect $((64 << 20)) kubectl exec deployment/web -- cat /sys/fs/cgroup/memory.max
    kubectl exec deployment/web -- dd if=/dev/zero of=/dev/null bs=200M count=1 || true
    kubectl wait --timeout=15m pod -l app=web \
        '--for=jsonpath={.status.containerStatuses[0].lastState.terminated.reason}=OOMKilled'
}

start_database() {
    step "PostgreSQL runs under its own user"
    kubectl create -f pods.yaml -l app=db
    await_database
    sql 'create table orders as select generate_series(1, 100)'
    expect "$(awk -F: '$1 == "ada" { print $2 + 65534 - 1 }' /etc/subuid)" \
        stat -c %u "$clusters"/two/node-1/storage/pvc-*/pg
}

check() {
    local before name port=18000
    prepare_guest
    before=$(host_network)
    export KUBECONFIG=/home/ada/.kube/config
    for name in one two; do
        step "start $name"
        starts_with_limits ada martlet start --name $name --replicas 1 --publish $((++port)):30080
        kubectl create -f $name.yaml
    done
    both_answer
    check_limit
    start_database

    step "restart both"
    for name in one two; do ada martlet stop $name; done
    for name in one two; do starts_with_limits ada martlet start --name $name; done
    both_answer
    eventually expect 100 sql 'select count(*) from orders'

    step "deleting both leaves no file, rule, port or process"
    for name in one two; do ada martlet delete $name --yes; done
    expect .lock ls -A $clusters
    expect "$before" host_network
    # The scope of a cluster or a session stays for as long as it has a process.
    eventually expect '' find /sys/fs/cgroup/user.slice -name '*.scope' ! -name init.scope

    step "root's isolated cluster"
    unset KUBECONFIG
    starts_with_limits martlet start --name own --isolated --replicas 1
    martlet delete own --yes
    systemctl stop registry
    loginctl disable-linger ada
    dpkg --purge martlet
}
