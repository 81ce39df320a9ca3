# One tier or job of the gate. gate.yml and release.yml say when.
name: tier

on:
  workflow_call:
    inputs:
      tier:
        description: The word for .ci/run
        type: string
        default: ''
      seed:
        description: Another seed than the tier's own
        type: string
        default: ''
      rust:
        description: Another toolchain than the pinned one. Such a job may fail.
        type: string
        default: ''
      minutes:
        type: number
        default: 90
    secrets:
      SIM_DATA_URL:
        required: false

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.minutes }}
    continue-on-error: ${{ inputs.rust != '' }}
    container:
      image: rust:1-bookworm
      # Many tests make network namespaces.
      options: --privileged
    steps:
      - uses: actions/checkout@v5
        with:
          # The checks of compatibility build the last release.
          fetch-depth: 0
          persist-credentials: false
      - name: Install what the gate does not install itself
        run: |
          apt-get update -qq
          apt-get install -y -qq python3 python3-venv bzip2
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      # Pinned tools, the last release's command, and compiled outside crates. No result of a check is among them.
      - uses: actions/cache@v5
        with:
          path: ~/.cache/tom-tools
          key: tools-${{ inputs.tier }}-${{ hashFiles('.ci/**', '**/Cargo.lock', 'Cargo.toml') }}
          restore-keys: tools-${{ inputs.tier }}-
      - name: Fetch the simulator's data sets
        if: inputs.tier == 'data_sets'
        env:
          URL: ${{ secrets.SIM_DATA_URL }}
        run: |
          mkdir "$RUNNER_TEMP/data"
          curl --fail --silent --location "$URL" | tar -x -C "$RUNNER_TEMP/data"
          echo "TOM_SIM_DATA=$RUNNER_TEMP/data" >>"$GITHUB_ENV"
      - run: .ci/run --keep-going ${{ inputs.tier }}
        env:
          TOM_SEED: ${{ inputs.seed }}
          TOM_RUST: ${{ inputs.rust }}
