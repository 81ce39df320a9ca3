# Publishes the demo page. spec/src/manual/phone.md says how to turn it on.
name: page

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: page

jobs:
  build:
    if: vars.TOM_PAGES == 'true'
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 22
      - name: Build the page with the gate's compiler
        run: |
          . .ci/build.sh
          use_pinned_compiler
          bindings/js/build
        env:
          TOM_INVITES: ${{ vars.TOM_INVITES }}
      - uses: actions/upload-pages-artifact@v5
        with:
          path: examples/web/dist

  # It runs no code of the repository or its dependencies, since it may write.
  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - id: deploy
        uses: actions/deploy-pages@v5
