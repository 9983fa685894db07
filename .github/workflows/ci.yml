# `.ci/run` on each pull request and on `main`, and each part of `.ci/long` at night.
name: ci
on:
  push:
    branches: [main]
  pull_request:
  merge_group:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  run:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - uses: Swatinem/rust-cache@v2
      - run: .ci/run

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
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.all) }}
    steps:
      - uses: actions/checkout@v7
        with:
          # `semver` compares with an earlier commit.
          fetch-depth: 0
      - uses: Swatinem/rust-cache@v2
      - run: .ci/long "$PART"
        env:
          PART: ${{ matrix.part }}
