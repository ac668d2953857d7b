# Runs the tests and linters on every push and pull request. `.ci/run` has further checks.
name: Test

on: [push, pull_request]

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

env:
  # This is the `rust-version` of Cargo.toml, so that a new compiler's lints cannot fail a change.
  RUSTUP_TOOLCHAIN: "1.100"

jobs:
  rust:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, macos-latest, windows-latest]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: rustup toolchain install ${{ env.RUSTUP_TOOLCHAIN }} --profile minimal
      - name: Install the programs that simulate wrong clocks and failing disks
        if: runner.os == 'Linux'
        run: sudo apt-get update && sudo apt-get install --yes faketime strace
      - run: cargo test --release --locked --no-fail-fast
      - run: cargo xtask check --only slow
      - run: cargo xtask check --only examples
        if: runner.os == 'Linux'

  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy,rustfmt
      - run: cargo fmt --all --check
      - run: cargo clippy --workspace --all-targets --locked -- -D warnings --force-warn clippy::too_many_lines
      - run: cargo doc --workspace --no-deps --lib --locked
        env:
          RUSTDOCFLAGS: -D warnings

  javascript:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npm ci
      - run: npm run check
      - run: npm test
