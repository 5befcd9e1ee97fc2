# Runs .ci/run on GitHub Actions. This workflow itself has not been run yet.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      image: debian:12
      # The tests create namespaces and cgroups, and need a first process that reaps orphans.
      options: --privileged --init
    steps:
      # Without git, the checkout is an archive that has no history.
      - name: Install git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends git ca-certificates
          git config --system --add safe.directory '*'
      - uses: actions/checkout@v4
        with:
          # The upgrade tests build earlier releases, and lint looks up the files of the first one.
          fetch-depth: 0
          persist-credentials: false
      - run: .ci/run
