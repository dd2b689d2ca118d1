#!/bin/bash
# An upgrade of the package from release 0.4 or 0.6 restarts no pod, and changes no setting.

# pack RELEASE JOB PROGRAM: packs the programs with that release's unit, scripts and configuration.
# They are not static, so they bring busybox and the libraries that the guest lacks.
pack() {
    local program=$3 tree=$2/tree old=$2/packaging library role
    git archive "$(sed -n "s/^ *$1) commit=\(\w*\).*/\1/p" tools/testing/build-previous)" packaging | tar -xC "$2"
    install -D -t "$tree/usr/bin" "$program"{,-shim} "$(type -P busybox)"
    for library in $(ldd "$program" | grep -o '/lib/[^ ]*'); do
        [ -e "$2/..$library" ] || install -D "$library" "$tree/usr$library"
    done
    mkdir -p "$tree/usr/lib/systemd/system"
    for role in server agent; do
        sed "s/@ROLE@/$role/" "$old/martlet.service" >"$tree/usr/lib/systemd/system/martlet-$role.service"
    done
    install -D -t "$tree/DEBIAN" "$old"/{postinst,prerm}
    if [ "$1" = 0.4 ]; then
        install -D -m 600 -t "$tree/etc/martlet" "$old/config.yaml"
        echo /etc/martlet/config.yaml >"$tree/DEBIAN/conffiles"
    else
        install -d "$tree/etc/martlet"
        install -D -m 644 -t "$tree/usr/share/martlet" "$old/config.yaml"
        install -t "$tree/DEBIAN" "$old/postrm"
    fi
    sed "s/@VERSION@/$1.0/; s/@ARCHITECTURE@/amd64/; /@SIZE@/d" "$old/control" >"$tree/DEBIAN/control"
    dpkg-deb -Znone --build "$tree" "$2/release-$1.deb" >/dev/null
    rm -r "$tree" "$old"
}

prepare() {
    [[ -v MARTLET_TEST_RELEASE_0_4 ]] || tools/testing/build-previous 0.4
    [[ -v MARTLET_TEST_PREVIOUS ]] || tools/testing/build-previous
    need busybox-static
    pack 0.4 "$2" "${MARTLET_TEST_RELEASE_0_4:-.build/previous-0.4/martlet}"
    pack 0.6 "$2" "${MARTLET_TEST_PREVIOUS:-.build/previous/martlet}"
}

inhibitors() { systemd-inhibit --list | awk '/Martlet/ { count++ } END { print count + 0 }'; }

# upgrade_from RELEASE INHIBITORS CGROUP: a node that this release set up holds that many locks on a
# shutdown, and has CGROUP in the path of a pod's cgroup.
upgrade_from() {
    start_service "release-$1.deb"
    martlet --version | grep -F "martlet $1."
    start_pod limited
    local before config
    before=$(containers) config=$(cat /etc/martlet/config.yaml)
    step "upgrade from $1"
    dpkg -i martlet_*.deb
    systemctl restart martlet-server
    eventually is_ready
    eventually kubectl top pod limited
    eventually kubectl exec limited -- true
    expect "$before" containers
    expect "$config" cat /etc/martlet/config.yaml
    expect "$2" inhibitors
    step "the node keeps its cgroup driver"
    kubectl delete pod limited
    start_pod limited
    local folder
    folder=$(cgroup_of limited)
    [[ $folder == *"$3"* ]]
    # The agent restores what systemd clears.
    [ "$1" = 0.4 ] || eventually grep -qx 1 "$folder/memory.oom.group"
    expect $'1\n0' cat "$folder"/memory.{oom.group,swap.max}
    remove_service
}

check() {
    upgrade_from 0.4 0 /burstable/pod
    upgrade_from 0.6 1 -burstable-pod
}
