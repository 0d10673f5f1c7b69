# Runs what CI only samples: each part of scripts/thorough but kube, which needs cgroup v1.
name: Thorough

on:
  schedule:
    - cron: "17 2 * * 1,4"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    name: ${{ matrix.part }}
    strategy:
      fail-fast: false
      matrix:
        part: [tests, stalls, upgrades, samples, seeds, whole, stories, days, nodes, mesh, networks, size, daemons, referee, weights, two, five, locks, etcd, consul, etcd-tls, etcd-one, pairs, votes, paths, jobs, spring, node, targets, routing, fuzz, interop, clients, packages, java, reboots, chart]
        include:
          - {part: java, packages: systemd}
          - {part: jobs, packages: cron}
          - {part: targets, packages: victoria-metrics}
          - {part: routing, packages: bind9-dnsutils dnsmasq-base unbound}
          - {part: packages, packages: systemd-container dbus cron lintian}
          - {part: reboots, packages: systemd-container dbus}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: debian:12
      options: --privileged --init # tests make network namespaces and mounts
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git ${{ matrix.packages }}
      - uses: actions/checkout@v7
        with: {fetch-depth: 0} # earlier releases are built from the history
      - uses: ./.github/actions/toolchain
      - run: |
          .ci/install
          scripts/dev/partners/build consul
      - if: matrix.part == 'routing'
        name: Unpack systemd-resolved, whose package would replace resolv.conf
        working-directory: /tmp
        run: |
          apt-get download systemd-resolved
          dpkg -x systemd-resolved_*.deb resolved
          cp resolved/lib/systemd/systemd-resolved /lib/systemd/
      - run: scripts/thorough ${{ matrix.part }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.part }}
          path: |
            target/thorough/
            */target/*-reports/
