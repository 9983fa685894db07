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
      - id: cache
        uses: actions/cache@v4
        with:
          path: ~/.cargo/bin/quorate
          key: quorate-${{ runner.os }}-${{ hashFiles('.github/workflows/check.yml') }}KEY
      - name: Install quorate, without its protocols in Rust
        if: steps.cache.outputs.cache-hit != 'true'
INSTALL
      - name: Check
        env:
          AGAINST: ${{ github.event_name == 'pull_request' && '--against=HEAD^' || '' }}
        run: quorate check $AGAINST --max-time 10m --total-time 30m --artifacts quorate-out
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: counterexamples
          path: quorate-out
