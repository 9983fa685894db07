# Checks the specs on every push. A pull request is compared with its base, and a changed verdict is an annotation at the
# changed line. The summary of the run has a diagram of each counterexample.
name: check
on: [push, pull_request]

permissions:
  contents: read

jobs:
  specs:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
        with:
          # A pull request is checked out as a merge, whose first parent is the base.
          fetch-depth: 2
FIND_SOURCE
      - uses: Swatinem/rust-cache@v2
      - name: Build the base
        if: github.event_name == 'pull_request'
        run: |
          git checkout --quiet HEAD^
          if cargo build -r; then
            cp target/release/PROGRAM "$RUNNER_TEMP/base"
            echo "AGAINST=--against=$RUNNER_TEMP/base --against=HEAD^" >> "$GITHUB_ENV"
          fi
          git checkout --quiet --force "$GITHUB_SHA"
      - run: cargo run --release -- check $AGAINST --max-time 10m --total-time 30m --artifacts quorate-out
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: counterexamples
          path: quorate-out
