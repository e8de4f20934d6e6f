# Runs the suites of `.ci/run`: the essential one for each change, and those of `.ci/run all` every night.
name: test
on:
  pull_request:
  push:
    branches: [main]
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:
    inputs:
      suites: { description: A list in JSON, type: string, required: true }
permissions:
  contents: read
concurrency:
  group: test-${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  suite:
    strategy:
      fail-fast: false
      matrix:
        suite: >-
          ${{ fromJSON(inputs.suites
          || (github.event_name == 'pull_request' || github.event_name == 'push')
          && '["essential"]'
          || '["essential", "system", "chaos", "console", "features"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    # Set-up uses Debian's packages. The tests create namespaces and cgroups, and need a process that reaps orphans.
    container:
      image: debian:12
      options: --privileged --init --shm-size=2g
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates git openssh-client patch procps python3-pip wget
      # Tests build the earlier releases from their commits.
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with: { node-version: 24 }
      - uses: actions/setup-go@40f1582b2485089dde7abd97c1529aa768e1baff # v5.6.0
        with: { go-version: "1.26", cache: false }
      - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
        with: { init-shell: none }
      - run: git config --system safe.directory "*"
      - run: .ci/run ${{ matrix.suite }}
