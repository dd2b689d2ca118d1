#!/bin/bash
# The lived-in cluster through a backup, a restore and a reload of the firewall.

prepare() { Tests/Install/copy-lived-in "$2"; }

check() {
    start_service martlet_*.deb
    lived-in/run 1.7.
    remove_service
}
