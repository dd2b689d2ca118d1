# The manual as a site; tools/docs builds it. It loads nothing from the network, and works from disk.
site_name: Martlet
site_dir: .build/site
hooks: [tools/manual/hooks.py]
watch: [README.md, CHANGELOG.md, SECURITY.md]
plugins:
  - meta
  # A word is also found inside brackets.
  - search: {separator: '[\s\-,:()"]+'}
  - offline
exclude_docs: "*.dot"
extra:
  polyfills: [assets/iframe-worker.js]
theme:
  name: material
  font: false
  features: [navigation.tabs, navigation.sections, navigation.footer, navigation.prune, content.code.copy]
markdown_extensions:
  - pymdownx.superfences
  - toc:
      permalink: true
      # The same anchors as in a checkout.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

# Their indexes list these.
not_in_nav: |
  internals/decisions/
  internals/formats/
nav:
  - Start:
      - README.md
      - overview.md
      - Quick start: quick-start.md
      - guides/install.md
      - known-issues.md
      - Tutorials:
          - tutorials/store.md
          - tutorials/helm.md
          - tutorials/why.md
          - tutorials/hosts.md
  - Guides:
      - Local clusters:
          - guides/local-clusters.md
          - guides/from-kind.md
          - guides/ci.md
      - Applications:
          - guides/images.md
          - guides/networking.md
          - guides/volumes.md
      - Find and undo mistakes:
          - guides/why.md
          - guides/history.md
          - guides/dashboard.md
          - guides/troubleshooting.md
      - Operations:
          - guides/hosts.md
          - guides/host-networks.md
          - guides/users.md
          - Backups and disaster recovery: guides/backups.md
          - guides/upgrade.md
          - runbooks/move-a-cluster.md
      - The store:
          - guides/store.md
          - reference/store-guarantees.md
          - guides/dump.md
          - runbooks/change-members.md
          - runbooks/lost-quorum.md
          - runbooks/full-disk.md
          - runbooks/corrupt-disk.md
          - runbooks/move-from-etcd.md
  - Reference:
      - Commands and configuration:
          - reference/commands.md
          - reference/local-clusters.md
          - reference/configuration.md
          - reference/hosts.md
          - exit-codes.md
      - Kubernetes API:
          - kubernetes-support.md
          - reference/api.md
          - reference/admission.md
          - reference/limits.md
      - Workloads and nodes:
          - reference/workloads.md
          - reference/node.md
          - reference/runtimes.md
          - reference/volumes.md
      - Network:
          - reference/network.md
          - reference/network-policies.md
          - reference/ingress.md
          - reference/ingress-nginx.md
      - Access:
          - security.md
          - reference/access.md
      - Health and recovery:
          - reference/health.md
          - reference/metrics.md
          - reference/history.md
          - reference/undo.md
          - reference/backups.md
          - reference/automatic-changes.md
      - The store:
          - etcd-differences.md
          - etcd-flags.md
          - reference/store.md
          - reference/dump.md
          - reference/replicas.md
          - reference/raft-fuzz.md
          - reference/etcd-migration.md
          - runbooks/run-on-etcd.md
      - Swift:
          - reference/libraries.md
          - tutorials/job-queue.md
          - tutorials/plugin.md
      - Releases and results:
          - changelog.md
          - Earlier releases:
              - releases/0.7.md
              - releases/0.6.md
              - releases/0.5.md
              - releases/0.4.md
              - releases/0.3.md
              - releases/0.2.md
              - releases/0.1.md
          - reference/platforms.md
          - conformance.md
          - PERFORMANCE.md
          - performance/cluster.md
          - performance/real.md
          - performance/features.md
          - performance/kubernetes.md
          - performance/store.md
          - performance/soak.md
  - Internals:
      - internals/README.md
      - internals/architecture.md
      - internals/glossary.md
      - internals/contributing.md
      - Tests:
          - internals/testing.md
          - internals/simulator.md
          - internals/search.md
          - internals/mutants.md
          - internals/lived-in.md
          - internals/benchmarks.md
      - The store:
          - internals/store/requests.md
          - internals/store/durability.md
          - internals/store/membership.md
          - internals/store/availability.md
          - internals/store/etcd-rescue.md
          - internals/etcd-edge-cases.md
          - internals/formats/README.md
      - Plugins:
          - internals/threads.md
          - internals/arm64.md
          - internals/object-cache.md
          - internals/api-server.md
          - internals/node-gate.md
          - internals/controllers.md
          - internals/agent.md
          - internals/disk-writes.md
          - internals/stalls.md
          - internals/why.md
          - internals/plans.md
          - internals/namespace-pause.md
          - internals/access.md
          - internals/notes.md
          - internals/hosts.md
          - internals/backups.md
          - internals/streams.md
          - internals/network.md
