#!/bin/bash
# An upgrade of the package from the previous release restarts no pod, and changes no setting.

previous=0.7

# pack JOB PROGRAM: packs the programs with that release's unit, scripts and configuration.
# They are not static, so they bring busybox and the libraries that the guest lacks.
pack() {
    local program=$2 tree=$1/tree old=$1/packaging library role
    git archive "$(sed -n s/^commit=//p tools/testing/build-previous)" packaging | tar -xC "$1"
    install -D -t "$tree/usr/bin" "$program"{,-shim} "$(type -P busybox)"
    for library in $(ldd "$program" | grep -o '/lib/[^ ]*'); do
        [ -e "$1/..$library" ] || install -D "$library" "$tree/usr$library"
    done
    mkdir -p "$tree/usr/lib/systemd/system"
    for role in server agent; do
        sed "s/@ROLE@/$role/" "$old/martlet.service" >"$tree/usr/lib/systemd/system/martlet-$role.service"
    done
    install -D -t "$tree/DEBIAN" "$old"/{postinst,prerm,postrm}
    install -d "$tree/etc/martlet"
    install -D -m 644 -t "$tree/usr/share/martlet" "$old/config.yaml"
    sed "s/@VERSION@/$previous.0/; s/@ARCHITECTURE@/amd64/; /@SIZE@/d" "$old/control" >"$tree/DEBIAN/control"
    dpkg-deb -Znone --build "$tree" "$1/previous.deb" >/dev/null
    rm -r "$tree" "$old"
}

prepare() {
    [[ -v MARTLET_TEST_PREVIOUS ]] || tools/testing/build-previous
    need busybox-static
    pack "$2" "${MARTLET_TEST_PREVIOUS:-.build/previous/martlet}"
}

inhibitors() { systemd-inhibit --list | awk '/Martlet/ { count++ } END { print count + 0 }'; }

check() {
    start_service previous.deb
    martlet --version | grep -F "martlet $previous."
    start_pod limited
    local before config
    before=$(containers) config=$(cat /etc/martlet/config.yaml)
    step "upgrade from $previous"
    dpkg -i martlet_*.deb
    systemctl restart martlet-server
    eventually is_ready
    eventually kubectl top pod limited
    eventually kubectl exec limited -- true
    expect "$before" containers
    expect "$config" cat /etc/martlet/config.yaml
    expect 1 inhibitors
    step "the node keeps its cgroup driver"
    kubectl delete pod limited
    start_pod limited
    local folder
    folder=$(cgroup_of limited)
    [[ $folder == *-burstable-pod* ]]
    # The agent restores what systemd clears.
    eventually grep -qx 1 "$folder/memory.oom.group"
    expect $'1\n0' cat "$folder"/memory.{oom.group,swap.max}
    remove_service
}
