name: Test
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          # The choice of tests follows from the history.
          fetch-depth: 0
      - name: Load the kernel modules that the tests' clusters use
        run: sudo modprobe --all overlay br_netfilter vxlan
      # The tests make namespaces and cgroups, and overlay layers cannot lie on the container's root.
      - name: Run the tests on Debian 12
        run: >-
          docker run --rm --init --privileged --cgroupns host --volume /tmp
          --volume /lib/modules:/lib/modules:ro --volume "$PWD:/source:ro" swift:6.3-bookworm
          sh -c 'cp -r /source /martlet && /martlet/.ci/run'
