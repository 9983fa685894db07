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
    inputs:
      multiple:
        description: The multiple of the thorough cases, instead of 4. From 12 on, nothing is left to another night.
        required: false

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
        with:
          workspaces: |
            .
            tokio
      - uses: actions/setup-node@v7
        with:
          node-version: 26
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
