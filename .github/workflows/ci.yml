# The jobs of `.ci/run` on each pull request and on `main`, and each part of `.ci/long` at night.
name: ci
on:
  push:
    branches: [main]
  pull_request:
  merge_group:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      multiple:
        description: The multiple of the thorough cases, instead of 4. From 12 on, nothing is left to another night.
        required: false

permissions:
  contents: read

jobs:
  build:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: Swatinem/rust-cache@v2
      - run: cargo build --profile quick && .ci/select rust --list > /dev/null
      # Cargo compiles a source again if it is newer than the build, as each file of a fresh checkout is.
      # So the archive has the sources too, and this format keeps the fractions of their seconds.
      - run: tar --create --zstd --format=posix --exclude=./.git --file "$RUNNER_TEMP/build.tar.zst" .
      - uses: actions/upload-artifact@v7
        with:
          name: build
          path: ${{ runner.temp }}/build.tar.zst
          compression-level: 0
          retention-days: 1

  run:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        job: [lint, engine, tool, library, python]
    env:
      # As rust-cache sets it for the build. With another value, cargo would compile again.
      CARGO_INCREMENTAL: 0
    steps:
      - uses: actions/checkout@v7
      # Clippy and the type check of tokio/ have builds of their own.
      - if: matrix.job == 'lint'
        uses: Swatinem/rust-cache@v2
        with:
          workspaces: |
            .
            tokio
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/download-artifact@v8
        with:
          name: build
          path: ${{ runner.temp }}
      # The binary links users' Rust with the libraries in its build folder, by their absolute paths.
      # All jobs have their checkout at the same path.
      - run: tar --extract --file "$RUNNER_TEMP/build.tar.zst" && rm "$RUNNER_TEMP/build.tar.zst"
      - run: .ci/run ${{ matrix.job }}

  parts:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    outputs:
      all: ${{ steps.list.outputs.all }}
    steps:
      - uses: actions/checkout@v7
      - id: list
        run: echo "all=$(.ci/long --names | jq --raw-input . | jq --slurp --compact-output .)" >> "$GITHUB_OUTPUT"

  long:
    needs: parts
    runs-on: ubuntu-latest
    # A part takes at most an hour of CPU time after its builds, unless a higher multiple is asked for.
    timeout-minutes: ${{ inputs.multiple && 360 || 120 }}
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.all) }}
    steps:
      - uses: actions/checkout@v7
      - uses: Swatinem/rust-cache@v2
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: .ci/long "$PART"
        env:
          PART: ${{ matrix.part }}
          QUORATE_TEST_MULTIPLE: ${{ inputs.multiple }}
