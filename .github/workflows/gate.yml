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
    uses: ./.github/workflows/tier.yml

  stable:
    uses: ./.github/workflows/tier.yml
    with:
      tier: check
      rust: stable
