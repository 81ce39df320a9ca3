name: gate

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: gate-${{ github.ref }}
  cancel-in-progress: true

jobs:
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: rust:1-bookworm
      # Many tests make network namespaces.
      options: --privileged
    steps:
      - uses: actions/checkout@v5
        with:
          # The checks of compatibility build earlier releases.
          fetch-depth: 0
          persist-credentials: false
      - name: Install what the gate does not install itself
        run: |
          apt-get update -qq
          apt-get install -y -qq python3 python3-venv bzip2
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/run
