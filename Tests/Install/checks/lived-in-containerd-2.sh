#!/bin/bash
# The same as lived-in.sh, on the containerd of Debian's next release.

prepare() {
    local folder=$PWD/.build/containerd-forky
    [ -x "$folder/usr/bin/containerd" ] || unpack_from forky containerd "$folder"
    cp -r "$folder/usr/bin" "$2/containerd-2"
    Tests/Install/copy-lived-in "$2"
}

check() {
    cp containerd-2/* /usr/local/bin
    start_service martlet_*.deb
    lived-in/run 2.
    remove_service
    rm /usr/local/bin/{containerd,containerd-shim-runc-v2,ctr}
}
