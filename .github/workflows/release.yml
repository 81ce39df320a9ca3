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
      # Each week has a new seed, also for a commit that has passed.
      options: --again
      minutes: 330
    secrets: inherit
