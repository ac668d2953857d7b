# Runs every check once a week, including those that are too slow for each change.
name: Weekly

on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

env:
  # This is the `rust-version` of Cargo.toml, so that a new compiler's lints cannot fail the run.
  RUSTUP_TOOLCHAIN: "1.100"

jobs:
  all:
    runs-on: ubuntu-24.04
    # The checks install Debian's browsers, and create network namespaces and file systems.
    container:
      image: rust:1.100-bookworm
      options: --privileged --init
    timeout-minutes: 330
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          # The rolling upgrade builds earlier releases from the history.
          fetch-depth: 0
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - uses: actions/setup-go@v6
        with:
          go-version: stable
          cache: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy,rustfmt
      - run: >-
          apt-get update && apt-get install --yes --no-install-recommends
          dnsmasq-base faketime iproute2 nftables openssl strace sudo systemd
      - run: cargo xtask check --all
