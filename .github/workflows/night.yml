name: nightly hunt

on:
  schedule:
    - cron: '43 0 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  night:
    uses: ./.github/workflows/tier.yml
    with:
      tier: night
      minutes: 330
