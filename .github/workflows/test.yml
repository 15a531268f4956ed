name: test
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      image: debian:12
      # The tests create namespaces and boot systemd.
      options: --privileged --init
    steps:
      # The compatibility tests build earlier releases from the history.
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run all --allowed-skips .github/allowed-skips.txt
  # The job above has no container engine, and skips this suite.
  compose:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      # This job allows no skip, so it fails without an engine.
      - run: tests/run compose --allowed-skips /dev/null
