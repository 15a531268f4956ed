name: test
on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
permissions:
  contents: read
jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        tests: ${{ fromJSON(github.event_name == 'schedule' && '["all", "long"]' || '["ci"]') }}
    runs-on: ubuntu-latest
    timeout-minutes: 180
    container:
      image: debian:12
      # The tests create namespaces and boot systemd.
      options: --privileged --init
    steps:
      # The compatibility tests build earlier releases from the history.
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: ./.github/actions/tools
      - run: .ci/run ${{ matrix.tests }}
  # The job above has no container engine, which this suite needs.
  compose:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      # This job allows no skip, so it fails without an engine.
      - run: tests/run compose --allowed-skips /dev/null
