name: CI

on:
  push:
    branches: [main]
    tags: ['v*']
  pull_request:

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 150
    container:
      # The release needs no newer glibc than that of this image.
      image: rust:1.100-bookworm
      # The tests mount, and make namespaces and loop devices. Versions are kept on the volume, because it is no overlay.
      options: --privileged --init --volume /dev:/dev --volume /tmp
    env:
      LANG: C.UTF-8
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
      - name: Install the tools of Rust
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          rustup component add clippy rustfmt
          cargo install --locked cargo-nextest
      - run: .ci/run
      - run: ./start.sh campaigns browser
        env:
          WIZEFS_REQUIRE_FUSE: 1
          WIZEFS_REQUIRE_TOOLS: 1
      - if: github.ref_type == 'tag'
        run: ./start.sh release dist
      - if: github.ref_type == 'tag'
        uses: actions/upload-artifact@v6
        with:
          name: release
          path: dist

  publish:
    if: github.ref_type == 'tag'
    needs: check
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --notes 'See CHANGELOG.md.' ./*
        env:
          GH_TOKEN: ${{ github.token }}
