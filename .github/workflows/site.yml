# Tests the static site in Chromium, and publishes it on GitHub Pages. This has not run on GitHub yet.
# In the repository's settings, the source of Pages must be "GitHub Actions".
name: site

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: site

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version: "3.15"
          cache: pip
          cache-dependency-path: constraints.txt
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Provide Chromium's sandbox, and fail without Chromium instead of skipping its tests
        run: |
          sudo sysctl --ignore kernel.apparmor_restrict_unprivileged_userns=0
          chromium --version
      - run: make soak JOBS=0 ARGS=tests/site
      - run: make run ARGS="site build/site"
      - uses: actions/upload-pages-artifact@v5
        with:
          path: build/site

  publish:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - id: deploy
        uses: actions/deploy-pages@v5
