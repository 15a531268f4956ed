name: tools
description: Installs GCC 16, CMake 4.4 and Node 26, which Debian 12 lacks, below /opt and /usr/local.
runs:
  using: composite
  steps:
    - run: apt-get install -y --no-install-recommends bzip2 libatomic1 libc6-dev
      shell: bash
    - uses: actions/setup-node@v7
      with:
        node-version: 26
    # The tests also use it, for the servers that Debian lacks.
    - uses: mamba-org/setup-micromamba@v3
      with:
        micromamba-binary-path: /usr/local/bin/micromamba
        init-shell: none
    - run: $GITHUB_ACTION_PATH/install
      shell: bash
