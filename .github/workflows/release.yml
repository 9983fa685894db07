# A tag `v…` builds an archive with the binary for each platform, and attaches them to a draft release. All but Windows
# also get a wheel: models in Python need a Unix system.
name: release
on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

jobs:
  build:
    strategy:
      matrix:
        include:
          - { runner: ubuntu-latest, target: x86_64-unknown-linux-gnu }
          - { runner: ubuntu-24.04-arm, target: aarch64-unknown-linux-gnu }
          - { runner: macos-latest, target: aarch64-apple-darwin }
          - { runner: windows-latest, target: x86_64-pc-windows-msvc }
    runs-on: ${{ matrix.runner }}
    defaults:
      run:
        shell: bash
    env:
      # Where the crates of `new` and `fork` get quorate.
      QUORATE_ORIGIN: ${{ github.server_url }}/${{ github.repository }}#${{ github.sha }}
      TARGET: ${{ matrix.target }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version: "3.12"
      # On Linux the action builds as root, and looks for `--out` from the wrong folder when it restores the owner.
      - run: mkdir dist
      - uses: PyO3/maturin-action@v1
        if: runner.os != 'Windows'
        with:
          working-directory: python
          target: ${{ matrix.target }}
          args: --release --locked --out ../dist
          manylinux: auto
          docker-options: -e QUORATE_ORIGIN
      - run: .ci/archive dist "$TARGET"
        if: runner.os != 'Windows'
      - run: cargo build --release --locked && .ci/archive dist "$TARGET" target/release/quorate.exe
        if: runner.os == 'Windows'
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.target }}
          path: dist

  publish:
    needs: build
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          path: dist
          merge-multiple: true
      - run: gh release create "$GITHUB_REF_NAME" dist/* --draft --verify-tag --repo "$GITHUB_REPOSITORY" --notes "See CHANGELOG.md."
        env:
          GH_TOKEN: ${{ github.token }}
