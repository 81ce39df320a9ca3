name: release checks

on:
  schedule:
    - cron: '17 2 * * 1'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  release:
    uses: ./.github/workflows/tier.yml
    with:
      tier: release
      minutes: 180

  list:
    runs-on: ubuntu-24.04
    outputs:
      jobs: ${{ steps.list.outputs.jobs }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        run: echo "jobs=$(make --silent -C .ci list_weekly | jq -Rc 'split(" ")')" >>"$GITHUB_OUTPUT"

  weekly:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        job: ${{ fromJSON(needs.list.outputs.jobs) }}
    uses: ./.github/workflows/tier.yml
    with:
      tier: ${{ matrix.job }}
      seed: ${{ github.run_number }}
      minutes: 330
    secrets: inherit
