name: release
on:
  push:
    tags: ["v*"]
  # To rebuild a tag with the libraries' latest security fixes.
  workflow_dispatch:
permissions:
  contents: read
jobs:
  package:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    container: debian:12
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v7
      - uses: ./.github/actions/tools
      - run: deploy/package release
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: build/package/release
          if-no-files-found: error
