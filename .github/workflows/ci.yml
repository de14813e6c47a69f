# Installs the languages' toolchains, and runs .ci/run. The section "CI" of CONTRIBUTING.md describes it.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  check:
    runs-on: ubuntu-latest
    # .ci/run ends by itself at minute 87.
    timeout-minutes: 100
    container:
      image: debian:12
      # The tests kill processes, whose children must be reaped. PostgreSQL and Chromium need shared memory.
      options: --init --shm-size=1g
    steps:
      - name: Install git and micromamba
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates curl git zstd
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
          curl --fail --location --output /usr/local/bin/micromamba \
            https://github.com/mamba-org/micromamba-releases/releases/latest/download/micromamba-linux-64
          chmod +x /usr/local/bin/micromamba

      - uses: actions/checkout@v5
        with:
          # Without a record of passed work, the last 50 commits decide what is checked first.
          fetch-depth: 51
          persist-credentials: false

      - name: Install GCC, CMake and Python
        run: cmake/install_toolchain.sh --python

      - uses: actions/setup-node@v5
        with:
          node-version: 26

      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25

      - name: Install Maven
        env:
          VERSION: 3.10.3
        run: |
          releases=https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven
          curl --fail --location "$releases/$VERSION/apache-maven-$VERSION-bin.tar.gz" | tar -xz -C /usr/local/lib
          ln -s "/usr/local/lib/apache-maven-$VERSION/bin/mvn" /usr/local/bin

      - name: Keep the compiler's cache and the record of passed work
        uses: actions/cache@v4
        with:
          path: |
            ~/.cache/ccache
            ~/.cache/daybook-check
          key: check-${{ github.run_id }}
          restore-keys: check-

      - name: Build and test
        run: .ci/run
