# Checks the specs on every push. A failure is an annotation in the spec, and the summary of the run has a diagram of
# each counterexample.
name: check
on: [push, pull_request]

permissions:
  contents: read

jobs:
  specs:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: Swatinem/rust-cache@v2
      - run: cargo run --release -- check --artifacts quorate-out
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: counterexamples
          path: quorate-out
