#!/bin/bash
# PostgreSQL through shutdowns of a new installation. Its preStop hook adds a row each time.

prepare() { Tests/Install/copy-postgres "$2/postgres"; }

is_locked() { systemd-inhibit --list | grep '^Martlet .* delay' >/dev/null; }

# expect_rows ROWS: the database has stopped cleanly, and is back with these.
expect_rows() {
    export KUBECONFIG=/var/lib/martlet/kubeconfig
    eventually is_ready
    await_database
    expect "$1" sql "select string_agg(note, ', ') from notes"
    kubectl logs db-0 | grep 'database system was shut down at'
    eventually is_locked
}

check() {
    start_service martlet_*.deb
    kubectl create -f pods.yaml -l app=db
    await_database
    sql "create table notes as select 'first' as note"
    expect '0' cat "$(cgroup_of db-0)/memory.swap.max"
    eventually is_locked
    call_off
    reboot_into after_logind systemctl reboot
}

call_off() {
    step "the pods come back after a shutdown that fails"
    mkdir -p /run/systemd/system/halt.target.d
    printf '[Unit]\nRequires=missing.service\n' >/run/systemd/system/halt.target.d/fail.conf
    systemctl daemon-reload
    busctl call org.freedesktop.login1 /org/freedesktop/login1 org.freedesktop.login1.Manager Halt b false
    eventually grep 'the shutdown was called off' /var/lib/martlet/node/agent.log
    expect_rows 'first, early hook'
}

after_logind() {
    expect_rows 'first, early hook, early hook'
    step "reboot without logind, as Ctrl-Alt-Del does"
    reboot_into after_systemd systemctl start --no-block --job-mode=replace-irreversibly reboot.target
}

after_systemd() {
    expect_rows 'first, early hook, early hook, late hook'
    expect '' sed -n '/shutdown-grace-period is over\|cannot tell whether/p' /var/lib/martlet/node/agent.log
    [[ $(cgroup_of db-0) == *.scope ]]
    remove_service
}
